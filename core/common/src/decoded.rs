//! Finds the bytes of a file that were not text. A decoder replaces each of them with U+FFFD, which does no harm in a
//! comment, but would change a value such as a password.

use regex_lite::Regex;
use thiserror::Error;

/// A byte that is not text, outside a comment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("line {line}: {}", Self::ADVICE)]
pub struct NotText {
    /// Counted from 1.
    pub line: usize,
}

impl NotText {
    /// The message without its line.
    pub const ADVICE: &str = "a byte is not text; save the file as UTF-8";
}

/// The comments that a file's format has.
#[derive(Clone, Copy, Debug)]
pub enum Comments {
    None,
    /// `//` and `/* */`, as in schemas and JAAS files.
    Slashes,
    /// A line that starts with `#`, as in the properties of librdkafka.
    HashLines,
    /// All text outside the blocks.
    Pem,
    Toml,
    Markdown,
}

impl Comments {
    /// Returns a pattern that captures a comment. It also matches a string or a block, so that no comment starts inside one.
    fn pattern(self) -> Option<&'static str> {
        match self {
            Self::None => None,
            Self::Slashes => Some(r#"(//[^\r\n]*|(?s:/\*.*?\*/))|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'"#),
            Self::HashLines => Some(r"(?m)^[ \t]*(#.*)"),
            Self::Pem => Some(r"(?s)-----BEGIN .*?-----END |([^-]+)"),
            Self::Toml => {
                Some(r#"(#[^\r\n]*)|(?s:"""(?:\\.|[^\\])*?"{3,5}|'''.*?'{3,5})|"(?:\\.|[^"\\\n])*"|'[^'\n]*'"#)
            }
            Self::Markdown => Some(r"(?s)(<!--.*?-->)"),
        }
    }
}

/// Fails if the decoded `text` has U+FFFD outside its `comments`.
pub fn check(text: &str, comments: Comments) -> Result<(), NotText> {
    let pattern = comments.pattern().map(|pattern| Regex::new(pattern).expect("the pattern is valid"));
    let matches = pattern.iter().flat_map(|pattern| pattern.captures_iter(text));
    let mut comments = matches.filter_map(|found| Some(found.get(1)?.range())).peekable();

    for (at, _) in text.match_indices(char::REPLACEMENT_CHARACTER) {
        while comments.peek().is_some_and(|comment| comment.end <= at) {
            comments.next();
        }
        if !comments.peek().is_some_and(|comment| comment.contains(&at)) {
            return Err(NotText { line: text[..at].replace("\r\n", "\n").split(['\r', '\n']).count() });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_comment_may_have_a_byte_that_is_not_text() {
        for (comments, text, line) in [
            (Comments::None, "a\r\nb\rc\n# ?", Some(4)),
            (Comments::Slashes, "// it's ?\na /* ?\n? */ \"\\\"\" // ?", None),
            (Comments::Slashes, "/* ? */\na = \"http://?\"", Some(2)),
            (Comments::Slashes, "a = '//?'", Some(1)),
            (Comments::HashLines, " # ?\na=b#?", Some(2)),
            (Comments::Toml, "# ?\na = '\\' # ?\nb = \"\"\"\"c\"\"\"\" # \"?\"", None),
            (Comments::Toml, "a = \"\"\"\n# ?\"\"\"", Some(2)),
            (Comments::Toml, "a = '''\n# ?'''", Some(2)),
            (Comments::Pem, "?\n-----BEGIN A-----\nb\n-----END A-----\n?", None),
            (Comments::Pem, "?\n-----BEGIN A-----\n?\n-----END A-----", Some(3)),
            (Comments::Markdown, "<!-- ?\n? -->\n# ?", Some(3)),
        ] {
            let checked = check(&text.replace('?', "\u{fffd}"), comments);
            assert_eq!(checked.err().map(|error| error.line), line, "{text}");
        }
    }
}
