//! A ratchet on tuples of unrelated bindings: `let (a, b) = (x, y);` and `(a, b) = (x, y);`.
//!
//! A table has the number that each directory may have outside its tests. That number can only fall.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use proc_macro2::{Delimiter, TokenStream, TokenTree};

const TABLE: &str = "xtask/src/tidy/tuples.txt";
const RULE: &str = "no tuples of unrelated bindings (STYLE.md): write one statement for each binding of \
                    `let (a, b) = (x, y);` or `(a, b) = (x, y);`, or use `mem::swap`";

/// The start of the identifier that is put before each line, because tokens do not know their positions.
/// Inside a string or comment of several lines it is no token, so code after its end is reported at an earlier line.
const LINE_MARKER: &str = "__tidy_line_";

/// A file, and the lines on which its tuples of bindings start.
pub(super) type Found = (PathBuf, Vec<usize>);

/// Returns the tuples of bindings in `text`, the content of `file`, or `None` if it has none outside tests.
pub(super) fn find(file: &Path, text: &str) -> Option<Found> {
    if file.extension()? != "rs" || is_test(file) {
        return None;
    }
    let mut marked = String::new();
    for (index, line) in super::without_tests(text).lines().enumerate() {
        marked += &format!("{LINE_MARKER}{} {line}\n", index + 1);
    }
    // The caller reports a file that cannot be split into tokens.
    let code = marked.parse().ok()?;
    let mut lines = Vec::new();
    scan(code, &mut 0, &mut lines);
    lines.sort_unstable();
    (!lines.is_empty()).then(|| (file.to_owned(), lines))
}

/// Compares `found` with the table, and returns a message for each difference. With `REWRITE=1`, first lowers the
/// table's numbers.
pub(super) fn check(root: &Path, found: &[Found]) -> Result<Vec<String>> {
    let path = root.join(TABLE);
    let text = std::fs::read_to_string(&path).with_context(|| format!("cannot read {TABLE}"))?;
    let mut table = Table::parse(&text)?;
    if std::env::var_os("REWRITE").is_some() {
        table.lower(found);
        std::fs::write(&path, table.to_text()).with_context(|| format!("cannot write {TABLE}"))?;
    }
    Ok(table.compare(found))
}

/// The allowed number of tuples in each directory. A file counts towards the innermost directory that is listed.
struct Table {
    comment: String,
    rows: Vec<(String, usize)>,
}

impl Table {
    fn parse(text: &str) -> Result<Self> {
        let mut table = Self { comment: String::new(), rows: Vec::new() };
        for line in text.lines().filter(|line| !line.is_empty()) {
            if line.starts_with('#') {
                table.comment += &format!("{line}\n");
                continue;
            }
            let malformed = || format!("{TABLE}: `{line}` must be a directory and a number");
            let (directory, allowed) = line.split_once(' ').with_context(malformed)?;
            table.rows.push((directory.into(), allowed.parse().with_context(malformed)?));
        }
        Ok(table)
    }

    fn to_text(&self) -> String {
        let mut text = self.comment.clone();
        for (directory, allowed) in &self.rows {
            text += &format!("{directory} {allowed}\n");
        }
        text
    }

    fn lower(&mut self, found: &[Found]) {
        for row in 0..self.rows.len() {
            let actual = count(&self.files_of(Some(row), found));
            let (_, allowed) = &mut self.rows[row];
            *allowed = actual.min(*allowed);
        }
    }

    fn compare(&self, found: &[Found]) -> Vec<String> {
        let mut complaints = Vec::new();
        for (row, (directory, allowed)) in self.rows.iter().enumerate() {
            let files = self.files_of(Some(row), found);
            let actual = count(&files);
            if actual > *allowed {
                complaints.push(format!("{directory}: {RULE}. Found {actual}, allowed {allowed}:{}", list(&files)));
            } else if actual < *allowed {
                complaints.push(format!(
                    "{TABLE}: lower the number of {directory} from {allowed} to {actual}, with `REWRITE=1 cargo xtask tidy`"
                ));
            }
        }
        let unlisted = self.files_of(None, found);
        if !unlisted.is_empty() {
            complaints.push(format!("{RULE}. A directory that is not in {TABLE} may have none:{}", list(&unlisted)));
        }
        complaints
    }

    /// Returns the files that count towards `row`, or with `None`, towards no row.
    fn files_of<'a>(&self, row: Option<usize>, found: &'a [Found]) -> Vec<&'a Found> {
        found.iter().filter(|(file, _)| self.row_of(file) == row).collect()
    }

    fn row_of(&self, file: &Path) -> Option<usize> {
        let containing = self.rows.iter().enumerate().filter(|(_, (directory, _))| file.starts_with(directory));
        containing.max_by_key(|(_, (directory, _))| directory.len()).map(|(row, _)| row)
    }
}

fn count(files: &[&Found]) -> usize {
    files.iter().map(|(_, lines)| lines.len()).sum()
}

fn list(files: &[&Found]) -> String {
    let mut text = String::new();
    for (file, lines) in files {
        let lines: Vec<String> = lines.iter().map(usize::to_string).collect();
        text += &format!("\n    {}:{}", file.display(), lines.join(", "));
    }
    text
}

fn is_test(file: &Path) -> bool {
    let module = file.with_extension("");
    module.iter().any(|part| part == "tests" || part.to_string_lossy().ends_with("_tests"))
}

/// A token, as far as the rule distinguishes them.
#[derive(Clone, Copy, PartialEq)]
enum Token {
    Let,
    /// Parentheses around at least two elements.
    Tuple,
    Block,
    Punct(char),
    Other,
}

/// Adds the lines of the tuples of bindings in `code` to `found`. `line` is the number in the latest line marker.
fn scan(code: TokenStream, line: &mut usize, found: &mut Vec<usize>) {
    use Token::{Block, Let, Other, Punct, Tuple};

    // The start and the end of `code` delimit a statement, as a semicolon does.
    let mut tokens = vec![Punct(';')];
    let mut lines = vec![*line];
    for tree in code {
        if let Some(number) = marked_line(&tree) {
            *line = number;
            continue;
        }
        lines.push(*line);
        tokens.push(match &tree {
            TokenTree::Ident(name) if name == "let" => Let,
            TokenTree::Punct(punct) => Punct(punct.as_char()),
            TokenTree::Group(group) if group.delimiter() == Delimiter::Brace => Block,
            TokenTree::Group(group) if group.delimiter() == Delimiter::Parenthesis && is_list(group.stream()) => Tuple,
            _ => Other,
        });
        if let TokenTree::Group(group) = tree {
            scan(group.stream(), line, found);
        }
    }
    tokens.push(Punct(';'));

    for at in 0..tokens.len() {
        match tokens[at..] {
            // `if let` and `let else` do not end here. They test several values at once, which is allowed.
            [Let, Tuple, Punct('='), Tuple, Punct(';'), ..]
            | [Let, Tuple, Punct(':'), Tuple, Punct('='), Tuple, Punct(';'), ..] => found.push(lines[at]),
            // An assignment follows a statement, the arrow of a match arm, or the parameters of a closure.
            [Punct(';' | '>' | '|') | Block, Tuple, Punct('='), Tuple, Punct(';' | ','), ..] => {
                found.push(lines[at + 1])
            }
            _ => {}
        }
    }
}

fn marked_line(tree: &TokenTree) -> Option<usize> {
    let TokenTree::Ident(name) = tree else { return None };
    name.to_string().strip_prefix(LINE_MARKER)?.parse().ok()
}

/// Whether `code` has a comma with another token after it.
fn is_list(code: TokenStream) -> bool {
    let is_comma = |tree: &TokenTree| matches!(tree, TokenTree::Punct(punct) if punct.as_char() == ',');
    let tokens = code.into_iter().filter(|tree| marked_line(tree).is_none());
    tokens.skip_while(|tree| !is_comma(tree)).nth(1).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(code: &str) -> Vec<usize> {
        find(Path::new("a.rs"), code).map_or_else(Vec::new, |(_, lines)| lines)
    }

    fn found(file: &str, lines: &[usize]) -> Found {
        (file.into(), lines.to_vec())
    }

    #[test]
    fn both_forms_are_found_with_their_lines() {
        assert_eq!(lines("//! A.\nfn f() {\nlet (a, mut b) =\n(x, y);\n(a, s.b) = (\nx,\ny,\n);\n}"), [3, 5]);
        assert_eq!(lines("let (a, b): (u8, _) = (x, y);"), [1]);
        assert_eq!(lines("if c { (a, b) = (b, a) }\n(a, b) = (x, y);"), [1, 2]);
        assert_eq!(lines("match c { 0 => (a, b) = (x, y),\n_ => f(|| (a, b) = (x, y)) }"), [1, 2]);
        assert_eq!(lines("let text = \"one \\\ntwo\nthree\"; /* four\n*/\nlet (a, b) = (x, y);"), [5]);
    }

    #[test]
    fn other_uses_of_tuples_are_allowed() {
        for code in [
            "let (a, b) = f(x, y); (a, b) = f(x, y); let pair = (x, y);",
            "let (a, b) = (x, y).into(); let (a,) = (x,);",
            "let pair: (u8, u8) = (x, y); const PAIR: (u8, u8) = (1, 2);",
            "let (Some(a), Some(b)) = (x, y) else { return };",
            "if let (Some(a), 1) = (x, y) {}",
            "(a, b) == (x, y); (a, b) <= (x, y); match c { (a, b) => (x, y), }",
            "f(\"let (a, b) = (x, y);\"); // let (a, b) = (x, y);",
        ] {
            assert!(lines(code).is_empty(), "{code}");
        }
    }

    #[test]
    fn tests_are_exempt() {
        let code = "let (a, b) = (x, y);";
        for file in ["a/tests/b.rs", "a/tests.rs", "a/property_tests.rs", "a.md"] {
            assert_eq!(find(Path::new(file), code), None, "{file}");
        }
        assert!(lines(&format!("\n#[cfg(test)]\nmod tests {{ {code} }}")).is_empty());
    }

    #[test]
    fn a_count_must_equal_that_of_the_innermost_directory() {
        let table = Table::parse("a 2\na/clean 0\n").unwrap();
        assert!(table.compare(&[found("a/cleaner.rs", &[1, 2])]).is_empty());

        let grown = table.compare(&[found("a/b.rs", &[1, 2]), found("a/clean/c.rs", &[7, 9])]);
        assert!(matches!(&grown[..], [it] if it.contains(RULE) && it.ends_with("a/clean/c.rs:7, 9")), "{grown:?}");
        let fallen = table.compare(&[found("a/b.rs", &[1])]);
        assert!(matches!(&fallen[..], [it] if it.contains("of a from 2 to 1")), "{fallen:?}");
        let unlisted = table.compare(&[found("a/b.rs", &[1, 2]), found("new/c.rs", &[3])]);
        assert!(matches!(&unlisted[..], [it] if it.ends_with("new/c.rs:3")), "{unlisted:?}");
    }

    #[test]
    fn a_rewrite_only_lowers() {
        let mut table = Table::parse("# Comment.\na 5\nb 1\n").unwrap();
        table.lower(&[found("a/x.rs", &[1]), found("b/x.rs", &[1, 2]), found("c/x.rs", &[1])]);
        assert_eq!(table.to_text(), "# Comment.\na 1\nb 1\n");
    }

    #[test]
    fn a_malformed_table_is_rejected() {
        assert!(Table::parse("a\n").is_err());
        assert!(Table::parse("a many\n").is_err());
    }
}
