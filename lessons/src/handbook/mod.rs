//! The handbook's pages, one per module, read from `handbook/SLUG.md` and `handbook/SLUG.svg`.
//!
//! The page downloads these files when it needs them, so they are not part of its first load.
//!
//! `docs/develop/course-files.md` describes the format.

pub mod error_pages;
pub mod pasted;
pub mod tasks;
pub mod worked_designs;

use std::collections::BTreeMap;

use crate::{
    course,
    course::{
        glossary,
        glossary::Word,
        library::{Entry, entry},
    },
    format::{citation::Citations, words::Words},
};

/// The handbook's reference page for one course module: a summary, a diagram, key terms, settings and comparison
/// tables. Texts may contain `code` and **bold** marks.
#[derive(Clone, Debug, PartialEq)]
pub struct Page {
    /// The name, as given in `course.toml`, of the course module (group of lessons) that this page summarizes.
    pub module: String,
    pub summary: String,
    /// The diagram's SVG markup.
    pub diagram: String,
    /// A description of the page's diagram for screen readers (alt text).
    pub diagram_text: String,
    pub terms: Vec<&'static Word>,
    pub settings: Vec<Setting>,
    pub comparisons: Vec<Comparison>,
}

/// A Kafka setting listed on a handbook page, with a description of its trade-off. Its default value is not stored, but
/// looked up when the page is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// The component that the setting configures: `broker`, `topic`, `producer` or `consumer`.
    pub scope: String,
    pub name: String,
    pub trade_off: String,
}

/// A table on a handbook page that compares alternatives, such as `acks=0`, `acks=1` and `acks=all`.
#[derive(Clone, Debug, PartialEq)]
pub struct Comparison {
    /// The name that identifies this comparison table in the web page's URL, as in `#handbook=MODULE/NAME`.
    pub name: String,
    pub title: String,
    /// The paragraphs of text that the handbook page shows above this comparison table.
    pub notes: Vec<String>,
    pub columns: Vec<String>,
    /// Each row's heading and its cells, one per column.
    pub rows: Vec<(String, Vec<String>)>,
    pub lessons: Vec<&'static Entry>,
    pub citations: Citations,
}

/// Converts a course module's name to the form used in URLs and file names, such as `consumer-groups` for "Consumer
/// groups".
pub fn slug(module: &str) -> String {
    module.to_lowercase().replace(',', "").replace(' ', "-")
}

/// Parses the handbook page of every course module. `files` maps each file name in the `handbook` directory to its
/// content. An error names the file and the problem.
pub fn parse(files: &BTreeMap<String, String>) -> Result<Vec<Page>, String> {
    let read = |module: course::Module| {
        let slug = slug(&module.name);
        let file = |extension: &str| {
            let name = format!("{slug}.{extension}");
            files.get(&name).ok_or_else(|| format!("handbook/{name} is missing; every module needs it"))
        };
        page(&module.name, file("md")?, file("svg")?).map_err(|error| format!("handbook/{slug}.md: {error}"))
    };
    course::modules().into_iter().map(read).collect()
}

/// Returns the compiled-in handbook files as a map from file name to content, for [`parse`]. A binary includes the
/// files only if it calls this function.
#[inline]
pub fn compiled_files() -> BTreeMap<String, String> {
    course::library::HANDBOOK.iter().map(|(name, text)| ((*name).into(), (*text).into())).collect()
}

fn page(module: &str, text: &str, diagram: &str) -> Result<Page, String> {
    let words = Words::read(text);
    words.expect_sections(&["diagram", "terms", "settings", "compare.NAME"])?;
    if words.title != module || words.summary.is_empty() || words.heading("diagram").is_empty() {
        return Err(format!("start with `# {module}`, a summary and `## diagram: TEXT ALTERNATIVE`"));
    }
    let term =
        |name: &String| glossary::word(name).ok_or_else(|| format!("unknown term {name:?}; add it to glossary.md"));
    let comparisons = words.keys().filter(|key| key.starts_with("compare."));
    let comparison = |key| words.required(key, "columns").and_then(|_| section(&words, key));
    Ok(Page {
        module: module.into(),
        summary: words.summary.clone(),
        diagram: diagram.into(),
        diagram_text: words.heading("diagram").into(),
        terms: words.items("terms").iter().map(term).collect::<Result<_, _>>()?,
        settings: words.items("settings").iter().map(|item| setting(item)).collect::<Result<_, _>>()?,
        comparisons: comparisons.map(comparison).collect::<Result<_, _>>()?,
    })
}

fn setting(item: &str) -> Result<Setting, String> {
    let parts = item.split_once(": ").and_then(|(head, trade_off)| Some((head.split_once(' ')?, trade_off)));
    let ((scope, name), trade_off) = parts.ok_or_else(|| format!("{item:?} is not `SCOPE NAME: TRADE-OFF`"))?;
    Ok(Setting { scope: scope.into(), name: name.into(), trade_off: trade_off.into() })
}

/// Reads the section `key`, of the form `KIND.NAME`, which has paragraphs and may have a table.
pub(crate) fn section(words: &Words, key: &str) -> Result<Comparison, String> {
    words.expect_labels(key, &["columns", "row", "see", "source"])?;
    let cells = |line: &str| line.split(" | ").map(String::from).collect::<Vec<_>>();
    let columns = words.label(key, "columns").map(cells).unwrap_or_default();
    let row = |line: &str| match line.split_once(" | ").map(|(heading, rest)| (heading.to_owned(), cells(rest))) {
        Some(row) if row.1.len() == columns.len() => Ok(row),
        _ => Err(format!("the row {line:?} needs a heading and {} cells", columns.len())),
    };
    let lesson =
        |name: &str| entry(name).ok_or_else(|| format!("unknown lesson {name:?}; use a name from course.toml"));
    Ok(Comparison {
        name: key.split_once('.').map_or(key, |(_, name)| name).into(),
        citations: Citations::read(words, key)?,
        title: words.heading(key).into(),
        notes: words.paragraphs(key).to_vec(),
        rows: words.labels(key, "row").map(row).collect::<Result<_, _>>()?,
        lessons: words.labels(key, "see").map(lesson).collect::<Result<_, _>>()?,
        columns,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_module_has_a_complete_page() {
        let files = compiled_files();
        let pages = parse(&files).unwrap();
        let mut diagrams = Vec::new();
        for page in &pages {
            for table in &page.comparisons {
                let file = |number: u8| files.get(&format!("{}.{}.{number}.svg", slug(&page.module), table.name));
                diagrams.extend((1..u8::MAX).map_while(file));
            }
        }
        assert!(diagrams.iter().all(|svg| svg.contains("role=\"img\"") && svg.contains("aria-label=")));
        let expected = 2 * pages.len() + diagrams.len() + tasks::FILES.len();
        assert_eq!(files.len(), expected, "a file in handbook/ belongs to no module");
        for page in pages {
            let is_complete = !page.terms.is_empty() && !page.settings.is_empty() && !page.comparisons.is_empty();
            assert!(is_complete && page.diagram.starts_with("<svg "), "{}", page.module);
        }
    }

    #[test]
    fn mistakes_are_named() {
        for (section, expected) in [
            ("terms\n- nonsense", "unknown term \"nonsense\""),
            ("settings\n- acks", "SCOPE NAME"),
            ("compare.a: A\n- columns: B\n- see: nonsense", "unknown lesson \"nonsense\""),
            ("compare.a: A\n- columns: B | C\n- row: D | E", "2 cells"),
            ("term", "unknown section"),
        ] {
            let error = page("M", &format!("# M\nSummary.\n## diagram: Text.\n## {section}"), "").unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
