//! The sources of a model answer, a handbook table, an error page or a worked design.
//!
//! `docs/develop/course-files.md` describes the format.

use crate::format::words::Words;

/// A line `- source: TEXT` or `- asked: TEXT`, which may end in ` | ADDRESS`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Citation {
    pub text: String,
    pub url: Option<String>,
}

/// The citations of one text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Citations {
    /// The evidence for the text's facts.
    pub sources: Vec<Citation>,
    /// The public places in which the question was asked.
    pub asked: Vec<Citation>,
}

impl Citations {
    /// Reads the citations of the section `key`.
    pub(crate) fn read(words: &Words, key: &str) -> Result<Self, String> {
        let read = |label| words.labels(key, label).map(citation).collect::<Result<Vec<_>, _>>();
        Ok(Self { sources: read("source")?, asked: read("asked")? })
    }
}

fn citation(line: &str) -> Result<Citation, String> {
    let Some((text, url)) = line.rsplit_once(" | ") else { return Ok(Citation { text: line.into(), url: None }) };
    if !(url.starts_with("https://") || url.starts_with("http://")) || url.contains(' ') {
        return Err(format!("{url:?} is not an address; write `TEXT | https://...`"));
    }
    Ok(Citation { text: text.into(), url: Some(url.into()) })
}
