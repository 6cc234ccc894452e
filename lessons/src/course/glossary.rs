//! The glossary of Kafka terms used by the lessons and the cluster diagram: `glossary.md`, and `messages.md` for
//! protocol messages.
//!
//! `docs/develop/course-files.md` describes the format.

use std::sync::LazyLock;

use crate::course::catalog;

/// A term and its definition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Word {
    pub name: &'static str,
    /// The other ways to write the term, separated by commas: its inflections, synonyms, and the abbreviations used in
    /// the cluster diagram.
    pub also: &'static str,
    pub means: &'static str,
    /// Whether the term is the name of a Kafka protocol message, such as Produce. Such terms explain the messages in
    /// the web page's cluster diagram. They are not linked in lesson text, where the same words often have their
    /// everyday meaning.
    pub is_message: bool,
    /// Whether the term may appear in lesson text only after a lesson step has introduced it, for example in bold. The
    /// lesson checker reports any earlier use.
    pub needs_introduction: bool,
}

/// The Markdown horizontal rule that splits `glossary.md` in two. Terms above it must be introduced by a lesson before
/// they are used. Terms below it may be used anywhere.
const FURTHER_TERMS: &str = "\n---\n";

/// The glossary aliases that name a symbol in the web page's cluster diagram, not a Kafka concept. For example, `crown`
/// is the icon that marks a leader. These aliases are omitted when a term's synonyms are displayed.
const STAGE_SYMBOLS: [&str; 1] = ["crown"];

static WORDS: LazyLock<Vec<Word>> = LazyLock::new(|| parse(&catalog::get().glossary, &catalog::get().messages));

/// Each spelling that is marked in lesson text, with its term, by its first byte in lower case.
static FORMS: LazyLock<Vec<Vec<(&str, &Word)>>> = LazyLock::new(|| {
    let mut forms = vec![Vec::new(); 256];
    for word in WORDS.iter().filter(|word| !word.is_message) {
        for form in std::iter::once(word.name).chain(word.forms()) {
            forms[first_byte(form)].push((form, word));
        }
    }
    forms
});

fn first_byte(text: &str) -> usize {
    text.bytes().next().map_or(0, |byte| byte.to_ascii_lowercase().into())
}

/// Returns all glossary terms in teaching order.
pub fn words() -> &'static [Word] {
    &WORDS
}

/// Returns the glossary term whose name, inflection, synonym or abbreviation is exactly `form`.
pub fn word(form: &str) -> Option<&'static Word> {
    WORDS.iter().find(|word| word.name == form || word.forms().any(|also| also == form))
}

/// Returns the term that a code span such as `acks=all` or `read_committed` stands for.
pub fn of_code(code: &str) -> Option<&'static Word> {
    word(code).or_else(|| word(code.split_once('=')?.0)).filter(|word| !word.is_message)
}

impl Word {
    /// Whether this glossary term may be used in the lesson with the number `lesson`. Returns true if the term needs no
    /// introduction, or if that lesson or an earlier one introduces it.
    pub fn is_known_in(&self, lesson: u32) -> bool {
        let mut explained =
            catalog::course_entries().iter().filter(|entry| entry.number <= lesson).flat_map(|entry| entry.introduces);
        !self.needs_introduction || explained.any(|form| self.name == *form || self.forms().any(|also| also == *form))
    }

    /// Returns the term's synonyms and abbreviations, for display beside its definition. Omits inflections such as
    /// plurals, and the names of symbols in the web page's cluster diagram.
    pub fn aliases(&self) -> Vec<&'static str> {
        let base = |form: &str| form.trim_end_matches(['s', 'e', 'd']).replace('-', " ");
        let mut aliases: Vec<&str> = Vec::new();
        for form in self.forms().filter(|form| !STAGE_SYMBOLS.contains(form)) {
            if aliases.iter().chain([&self.name]).all(|known| base(known) != base(form)) {
                aliases.push(form);
            }
        }
        aliases
    }

    /// Returns the other ways in which this term may be written: its inflections, synonyms and abbreviations.
    pub(crate) fn forms(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.also.split(", ").filter(|form| !form.is_empty())
    }
}

/// Returns the terms in the texts of `glossary.md` and `messages.md`.
fn parse(glossary: &'static str, messages: &'static str) -> Vec<Word> {
    let (basic, further) = glossary.split_once(FURTHER_TERMS).unwrap_or((glossary, ""));

    let basic = read(basic).map(|word| Word { needs_introduction: true, ..word });
    let messages = read(messages).map(|word| Word { is_message: true, ..word });
    basic.chain(read(further)).chain(messages).collect()
}

fn read(text: &'static str) -> impl Iterator<Item = Word> {
    text.split("\n## ").skip(1).filter_map(|section| {
        let (name, rest) = section.split_once('\n')?;
        let (also, means) = match rest.strip_prefix("also: ") {
            Some(rest) => rest.split_once('\n')?,
            None => ("", rest),
        };
        Some(Word { name, also, means: means.trim(), is_message: false, needs_introduction: false })
    })
}

/// A span of lesson text as returned by [`find`]: either plain text, or a glossary term with its definition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Piece<'a> {
    Text(&'a str),
    /// The first occurrence of a glossary term, as (the term as spelled in the text, its glossary entry).
    Word(&'a str, &'static Word),
}

/// Splits `text` into plain spans and glossary terms, preferring the longest match.
///
/// `known` holds the names of the terms already seen, which stay plain text. Each new term is added to `known`, so only
/// its first occurrence is marked.
pub fn find<'a>(text: &'a str, known: &mut Vec<&'static str>) -> Vec<Piece<'a>> {
    let (mut pieces, mut from, mut at) = (Vec::new(), 0, 0);
    while at < text.len() {
        let begins = at == 0 || !text[..at].ends_with(is_letter);
        let found = if begins { longest(&text[at..]) } else { None };
        if let Some((form, word)) = found.filter(|(_, word)| !known.contains(&word.name)) {
            known.push(word.name);
            pieces.extend((from < at).then(|| Piece::Text(&text[from..at])));
            pieces.push(Piece::Word(&text[at..at + form], word));
            from = at + form;
        }
        // Skip the whole match even for a known term, so that "group leader" does not also match "leader".
        at += found.map_or_else(|| text[at..].chars().next().map_or(1, char::len_utf8), |(form, _)| form);
    }
    pieces.extend((from < text.len()).then(|| Piece::Text(&text[from..])));
    pieces
}

/// Finds the longest glossary term at the start of `text`. Any spelling of a term matches, ignoring ASCII case, but the
/// match must end at a word boundary. Returns (the length of the match in bytes, the term), or `None` if no term
/// matches.
fn longest(text: &str) -> Option<(usize, &'static Word)> {
    let fits = |form: &str| {
        let begins = text.get(..form.len()).is_some_and(|start| start.eq_ignore_ascii_case(form));
        begins && !text[form.len()..].starts_with(is_letter)
    };
    let fitting = FORMS[first_byte(text)].iter().filter(|(form, _)| fits(form));
    fitting.map(|(form, word)| (form.len(), *word)).max_by_key(|(length, _)| *length)
}

fn is_letter(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == '='
}

#[cfg(test)]
mod tests {

    use lab_common::sorted::SortedSet;

    use super::*;

    #[test]
    fn every_word_has_its_own_forms_and_a_short_meaning() {
        let mut seen = SortedSet::new();
        for word in words() {
            assert!((5..=45).contains(&word.means.split_whitespace().count()), "{}: {}", word.name, word.means);
            for form in std::iter::once(word.name).chain(word.forms()) {
                assert!(seen.insert(form), "{form} stands for two words");
            }
        }
        assert!(seen.len() > 50);
    }

    #[test]
    fn further_terms_are_known_from_the_first_lesson() {
        let known = |form| word(form).unwrap().is_known_in(1);
        assert!(known("page cache") && known("DLQ") && known("Produce"));
        assert!(!known("tombstone"));
    }

    #[test]
    fn a_word_is_found_once_whole_and_at_its_longest() {
        let mut known = Vec::new();
        let found = |text, known: &mut Vec<_>| -> Vec<&'static str> {
            let pieces = find(text, known);
            pieces
                .iter()
                .filter_map(|piece| if let Piece::Word(_, word) = piece { Some(word.name) } else { None })
                .collect()
        };
        assert_eq!(found("The group leader leads no partitions.", &mut known), ["group leader", "partition"]);
        assert_eq!(found("Partition 0 has a Leader, HW 3; keyless", &mut known), ["leader", "high watermark"]);
        let text = "Größe: high watermark, ISR.";
        let whole: String = find(text, &mut known)
            .iter()
            .map(|piece| match piece {
                Piece::Text(text) | Piece::Word(text, _) => *text,
            })
            .collect();
        assert_eq!(whole, text);
    }
}
