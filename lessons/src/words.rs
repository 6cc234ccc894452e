//! A lesson's text, in one file per language: `# Title`, then sections that start with `## key: heading`.
//!
//! A section has paragraphs and list items, which start with `- ` or `1. `. Inline markup is `code`, **strong**,
//! `[text](part)` for a link to a part of the scene, and `{placeholders}`. In the built-in course, numbers must be
//! placeholders, so that they cannot contradict the cluster.

use crate::diagnostic::{Diagnostic, Source};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Words {
    pub title: String,
    /// The lesson's one-sentence summary: the text between its title and its first section.
    pub summary: String,
    sections: Vec<Section>,
}

#[derive(Clone, Debug, PartialEq)]
struct Section {
    key: String,
    heading: String,
    paragraphs: Vec<String>,
    items: Vec<String>,
    line: usize,
}

impl Words {
    pub(crate) fn read(text: &str) -> Self {
        // As in Markdown, a line ends with LF, CRLF or CR.
        let lines = text.trim_start_matches('\u{feff}').lines().flat_map(|line| line.trim_end().split('\r'));

        let mut words = Self::default();
        let mut open = false;
        for (number, line) in lines.enumerate() {
            // On some keyboards, the modifier for `#` also turns the next space into a no-break space.
            let line = line.trim().replace("#\u{a0}", "# ");
            let line = line.as_str();
            if let Some(rest) = line.strip_prefix("## ") {
                let (key, heading) = rest.split_once(':').unwrap_or((rest, ""));
                let (key, heading) = (key.trim().to_string(), heading.trim().to_string());
                let section = Section { key, heading, paragraphs: Vec::new(), items: Vec::new(), line: number + 1 };
                words.sections.push(section);
                open = false;
            } else if let Some(title) = line.strip_prefix("# ") {
                words.title = title.to_string();
            } else if line.is_empty() {
                open = false;
            } else if let Some(section) = words.sections.last_mut() {
                let numbered = line.split_once(". ").filter(|(n, _)| n.parse::<u8>().is_ok()).map(|(_, text)| text);
                if let Some(item) = line.strip_prefix("- ").or(numbered) {
                    section.items.push(item.to_string());
                    open = true;
                } else if open && !section.items.is_empty() {
                    extend(section.items.last_mut(), line);
                } else if open {
                    extend(section.paragraphs.last_mut(), line);
                } else {
                    section.paragraphs.push(line.to_string());
                    open = true;
                }
            } else {
                extend(Some(&mut words.summary), line);
            }
        }
        words
    }

    fn section(&self, key: &str) -> Option<&Section> {
        self.sections.iter().find(|section| section.key == key)
    }

    pub fn has(&self, key: &str) -> bool {
        self.section(key).is_some()
    }

    /// Returns the heading of the section `key`, or an empty string if there is none.
    pub fn heading(&self, key: &str) -> &str {
        self.section(key).map_or("", |section| &section.heading)
    }

    pub fn paragraphs(&self, key: &str) -> &[String] {
        self.section(key).map_or(&[], |section| &section.paragraphs)
    }

    pub fn items(&self, key: &str) -> &[String] {
        self.section(key).map_or(&[], |section| &section.items)
    }

    /// Looks in section `key` for the first list item of the form `- label: text`, and returns its text. Returns `None`
    /// if no item has the given `label`.
    pub fn label(&self, key: &str, label: &str) -> Option<&str> {
        self.labels(key, label).next()
    }

    /// Returns the text of every list item `- label: text` in section `key` that has the given `label`.
    pub fn labels<'a>(&'a self, key: &str, label: &str) -> impl Iterator<Item = &'a str> {
        self.items(key).iter().filter_map(move |item| item.strip_prefix(label)?.strip_prefix(": "))
    }

    /// Like [`Self::label`], but the error asks for the missing line.
    pub(crate) fn required(&self, key: &str, label: &str) -> Result<&str, String> {
        self.label(key, label).ok_or_else(|| format!("{key} needs a line `- {label}: ...`"))
    }

    /// Checks that every list item of section `key` has one of the `labels`, so that a misspelled one is not dropped.
    pub(crate) fn expect_labels(&self, key: &str, labels: &[&str]) -> Result<(), String> {
        let is_known = |item: &&String| item.split_once(": ").is_some_and(|(label, _)| labels.contains(&label));
        match self.items(key).iter().find(|item| !is_known(item)) {
            Some(item) => Err(format!("the line {item:?} of {key} has no known label; use {}", labels.join(", "))),
            None => Ok(()),
        }
    }

    /// Checks that every section has a key of its own among `known`, in which `PREFIX.NAME` stands for any name.
    pub(crate) fn expect_sections(&self, known: &[&str]) -> Result<(), String> {
        for (index, key) in self.keys().enumerate() {
            let general = key.split_once('.').map_or_else(|| key.to_owned(), |(prefix, _)| format!("{prefix}.NAME"));
            if !known.contains(&general.as_str()) {
                return Err(format!("unknown section {key:?}; use {}", known.join(", ")));
            }
            if self.keys().take(index).any(|earlier| earlier == key) {
                return Err(format!("there are two sections {key:?}; rename one"));
            }
        }
        Ok(())
    }

    pub(crate) fn line(&self, key: &str) -> usize {
        self.section(key).map_or(1, |section| section.line)
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &str> {
        self.sections.iter().map(|section| section.key.as_str())
    }
}

fn extend(text: Option<&mut String>, line: &str) {
    if let Some(text) = text {
        if !text.is_empty() {
            text.push(' ');
        }
        text.push_str(line);
    }
}

/// A span of text with its inline formatting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Inline {
    Plain(String),
    Code(String),
    Strong(String),
    /// Text that links to an element of the lesson's diagram, written `[text](part)`, as in `[broker 2](broker:2)`.
    Tie {
        text: String,
        part: String,
    },
}

/// Parses the inline markup of lesson text into spans: plain text, code, bold text, and links to diagram elements.
pub fn inline(text: &str) -> Vec<Inline> {
    let with_ties = |piece| match piece {
        Inline::Plain(text) => ties(&text),
        other => vec![other],
    };
    emphasis(text).into_iter().flat_map(with_ties).collect()
}

fn ties(text: &str) -> Vec<Inline> {
    let tie = || {
        let (before, after) = text.split_once("](")?;
        Some((before.rsplit_once('[')?, after.split_once(')')?))
    };
    let plain = |text: &str| (!text.is_empty()).then(|| Inline::Plain(text.into()));
    let Some(((before, words), (part, after))) = tie() else { return plain(text).into_iter().collect() };
    let tie = Inline::Tie { text: words.into(), part: part.into() };
    plain(before).into_iter().chain([tie]).chain(ties(after)).collect()
}

fn emphasis(text: &str) -> Vec<Inline> {
    let mut pieces = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let next = ["`", "**"].iter().filter_map(|mark| Some((rest.find(mark)?, *mark))).min();
        let Some((at, mark)) = next else { break };
        let Some(end) = rest[at + mark.len()..].find(mark) else { break };
        if at > 0 {
            pieces.push(Inline::Plain(rest[..at].into()));
        }
        let inner = rest[at + mark.len()..at + mark.len() + end].to_string();
        // Spans do not nest, so a setting in bold is only bold.
        pieces.push(if mark == "`" { Inline::Code(inner) } else { Inline::Strong(inner.replace('`', "")) });
        rest = &rest[at + end + 2 * mark.len()..];
    }
    if !rest.is_empty() {
        pieces.push(Inline::Plain(rest.into()));
    }
    pieces
}

/// Returns a diagnostic for each number written in digits in a lesson's text file. Such a number may contradict the
/// running cluster, so it should be a `{placeholder}` instead. Digits in code, in placeholders and in names, such as
/// KIP-848 or Kafka 4.4.0, are allowed.
pub(crate) fn hard_coded_numbers(source: &Source<'_>) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    for (number, line) in source.text.lines().enumerate() {
        if line.starts_with("## ") && !line.contains(": ") {
            continue;
        }
        let line = line.strip_prefix("## ").and_then(|l| l.split_once(": ")).map_or(line, |(_, heading)| heading);
        let item = line.trim_start().split_once(". ").filter(|(n, _)| n.parse::<u8>().is_ok());
        let line = item.map_or(line, |(_, text)| text);
        let mut plain = String::new();
        let mut until = None;
        for c in line.chars() {
            match (until, c) {
                (None, '`') => until = Some('`'),
                (None, '{') => until = Some('}'),
                (Some(end), c) if c == end => until = None,
                (None, c) => plain.push(c),
                (Some(_), _) => {}
            }
        }
        for word in plain.split_whitespace() {
            let word = word.trim_matches(|c: char| c.is_ascii_punctuation());
            let is_release = word.split('.').map(|part| part.parse::<u8>().is_ok()).eq([true; 3]);
            let named = is_release || word.starts_with(|c: char| c.is_alphabetic());
            if word.contains(|c: char| c.is_ascii_digit()) && !named {
                let cure = "name the value under [facts] or [live] and write {its_name}, or spell it out as a word";
                found.push(source.at_line(
                    number + 1,
                    format!("{word:?} is a hard-coded number that may contradict the cluster's state"),
                    cure,
                ));
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_ending_gives_the_same_text_and_line_numbers() {
        let text = "# Title\n\nSummary.\n\n## step.a: First\nOne\nparagraph.\n\nAnother.\n- An item\n";
        let expected = Words::read(text);
        assert_eq!(expected.paragraphs("step.a"), ["One paragraph.", "Another."]);

        for ending in ["\r\n", "\r", "\r\r\n"] {
            assert_eq!(Words::read(&text.replace('\n', ending)), expected, "{ending:?}");
        }
    }
}
