//! A lesson's text, in one CommonMark file per language: `# Title`, then sections that start with `## key: heading`.
//!
//! A section has paragraphs and other blocks, which are shown in order, and items such as `- button: Send`, which are
//! looked up. [`crate::format::markdown`] parses each of them once its `{placeholders}` are filled in. In the built-in course,
//! numbers must be placeholders, so that they cannot contradict the cluster.

mod read;

use lab_common::spelling;

use crate::{
    format::{
        diagnostic::{Diagnostic, Source},
        markdown,
        model::SCENE_LABELS,
    },
    step::read::{PICTURE_LABELS, STEP_LABELS},
};

/// The sections of a lesson that have no labelled lines.
pub(crate) const PROSE_SECTIONS: [&str; 4] = ["takeaway", "done", "simplified", "for-real"];

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Words {
    pub title: String,
    /// The lesson's one-sentence summary: the text between its title and its first section.
    pub summary: String,
    sections: Vec<Section>,
    images: Vec<Image>,
    mistakes: Vec<Mistake>,
}

/// An image that a lesson's text takes from a file.
#[derive(Clone, Debug, PartialEq)]
pub struct Image {
    /// The file's address as it is written, relative to the lesson's directory.
    pub path: String,
    /// The source that [`markdown::parse`] gives it, which is unique among all lessons.
    pub source: String,
    pub line: usize,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct Section {
    key: String,
    heading: String,
    paragraphs: Vec<String>,
    items: Vec<String>,
    line: usize,
    /// The section's lines as they are written, with their numbers.
    lines: Vec<(usize, String)>,
}

#[derive(Clone, Debug, PartialEq)]
struct Mistake {
    line: usize,
    problem: String,
    cure: &'static str,
}

impl Words {
    /// Reads a file in which every list item is looked up.
    pub(crate) fn read(text: &str) -> Self {
        read::read(text, "", &|_, _| false)
    }

    /// Reads a lesson's `en.md`, and adds its mistakes to `troubles`. Unless the lesson `has_scenes`, every item of a
    /// step is the label of a button.
    pub(crate) fn of_lesson(source: &Source<'_>, has_scenes: bool, troubles: &mut Vec<Diagnostic>) -> Self {
        let is_prose = |key: &str, item: &str| {
            PROSE_SECTIONS.contains(&key) || has_scenes && key.starts_with("step.") && !has_step_label(item)
        };
        let mut words = read::read(source.text, source.folder, &is_prose);
        words.title = markdown::plain(&words.title);
        troubles.extend(words.mistakes.drain(..).map(|it| source.at_line(it.line, it.problem, it.cure)));
        words
    }

    pub fn images(&self) -> &[Image] {
        &self.images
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

    /// Returns the first line of section `key` that contains `text`, or else the line of its heading.
    pub(crate) fn line_with(&self, key: &str, text: &str) -> usize {
        let mut lines = self.section(key).into_iter().flat_map(|section| &section.lines);
        lines.find(|(_, line)| line.contains(text)).map_or_else(|| self.line(key), |(number, _)| *number)
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &str> {
        self.sections.iter().map(|section| section.key.as_str())
    }
}

/// Whether `item` starts with the label of a step's line, or with a misspelling of one, which must be reported.
fn has_step_label(item: &str) -> bool {
    let Some((word, _)) = item.split_once(':') else { return false };
    let is_near = |label: &&str| spelling::edits(word, label, label.len() / 5).is_some();
    STEP_LABELS.iter().chain(&PICTURE_LABELS).chain(&SCENE_LABELS).any(is_near)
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

/// Parses the markup of the lab's own messages into spans: plain text, code, bold text, and links to diagram elements.
/// Unlike a lesson's text they are not CommonMark, because they contain names such as `_orders_` without escapes.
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

    fn of_lesson(text: &str) -> Words {
        let mut troubles = Vec::new();
        let words = Words::of_lesson(&Source { folder: "mine", file: "en.md", text }, true, &mut troubles);
        assert!(troubles.is_empty(), "{troubles:?}");
        words
    }

    #[test]
    fn code_comments_and_html_do_not_change_the_structure() {
        let words = of_lesson(
            "# Title\n## step.a: A\n<!--\n## step.b\n\n- hint: No\n-->\n```sh\n# ${HOME}\n```\n<script>x <!-- y -->\n\
             - button: Go\n\nIt is\nwrapped.\n",
        );

        assert_eq!(words.title, "Title");
        assert_eq!(Vec::from_iter(words.keys()), ["step.a"]);
        assert_eq!(words.paragraphs("step.a"), ["```sh\n# $\\{HOME}\n```\n", "<script>x", "It is wrapped."]);
        assert_eq!(words.items("step.a"), ["button: Go"]);
    }

    #[test]
    fn only_labels_and_their_misspellings_are_taken_from_a_list() {
        let words =
            of_lesson("## step.a\n- acks: all\n  - nested\n- buton: Go\n\n* hint: shown\n## takeaway\n1. done: x\n");

        assert_eq!(words.paragraphs("step.a"), ["- acks: all\n  - nested\n", "* hint: shown\n"]);
        assert_eq!(words.items("step.a"), ["buton: Go"]);
        assert_eq!(words.paragraphs("takeaway"), ["1. done: x\n"]);
    }

    #[test]
    fn links_and_images_get_their_full_addresses() {
        let words = of_lesson("## step.a\n[A][x], [x][], [![`B`](b.png)][x]\n\n[x]: https://example.org\n");
        let expected = "[A](<X>), [x](<X>), [![`B`](<mine/b.png>)](<X>)".replace('X', "https://example.org");

        assert_eq!(words.paragraphs("step.a"), [expected]);
        assert_eq!(words.images(), [Image { path: "b.png".into(), source: "mine/b.png".into(), line: 2 }]);
    }
}
