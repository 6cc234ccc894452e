//! Applies repairs to the user's text: replaces a value in its line, or adds an entry beside another.

use std::ops::Range;

use lab_common::order::Order;

use crate::{
    Error, File, Key, Options, Part, Value, Word,
    draft::Draft,
    forms::{self, Form},
    reading,
    spelling::{self, Spelling},
    syntax::{Pair, Syntax},
    unit::Unit,
};

/// A new value for a key of the [`Source`](crate::Source) with this index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rewrite {
    pub source: usize,
    pub key: Key,
    pub value: Value,
}

pub struct Rewritten {
    pub texts: Vec<String>,
    /// The changes that have no place in the text, such as the number of brokers, or a value in a tool's output.
    pub left: Vec<Rewrite>,
}

/// Text that replaces a range of a line.
#[derive(PartialEq, Eq)]
struct Patch {
    line: usize,
    range: Range<usize>,
    text: String,
}

impl Patch {
    fn overlaps(&self, other: &Self) -> bool {
        self.line == other.line && self.range.start < other.range.end && other.range.start < self.range.end
    }
}

pub fn rewrite(files: &[File], options: &Options, rewrites: &[Rewrite]) -> Result<Rewritten, Error> {
    let draft = reading::draft(files, options)?;
    let normalized = Vec::from_iter(files.iter().map(|file| forms::normalize(file.text)));
    let mut texts = Vec::from_iter(normalized.iter().map(|text| Vec::from_iter(text.split('\n').map(String::from))));

    let mut patches: Vec<Patch> = Vec::new();
    let mut left = Vec::new();
    for &rewrite in rewrites {
        match patch(&draft, &texts, rewrite) {
            // Brokers and profiles often share a line.
            Some(patch) if patches.contains(&patch) => {}
            Some(patch) if !patches.iter().any(|other| patch.overlaps(other)) => patches.push(patch),
            _ => left.push(rewrite),
        }
    }

    patches.order_by_key(|patch| (patch.range.start, patch.range.end));
    for Patch { line, range, text } in patches.into_iter().rev() {
        let (file, line) = draft.place(line).expect("a patch is in a file");
        texts[file][line - 1].replace_range(range, &text);
    }
    Ok(Rewritten { texts: texts.iter().map(|lines| lines.join("\n")).collect(), left })
}

fn patch(draft: &Draft, texts: &[Vec<String>], Rewrite { source, key, value }: Rewrite) -> Option<Patch> {
    let unit = draft.units.get(source)?;
    let spelling = spelling::of(key, unit, draft);
    let line_of = |pair: &Pair| draft.place(pair.line).and_then(|(file, line)| texts[file].get(line - 1));
    let value = match key {
        Key::Commit => Value::Word(Word::False),
        Key::Brokers | Key::Racks => return None,
        _ => value,
    };

    match unit.given(key) {
        Some(given) => replace(line_of(&given.pair)?, &given.pair, &spelling, value),
        None if is_outside_config(unit, key) => None,
        None => unit.anchors.iter().find_map(|anchor| insert(line_of(anchor)?, anchor, &spelling, value)),
    }
}

/// Whether `key` does not stand among the other entries of `unit`.
fn is_outside_config(unit: &Unit, key: Key) -> bool {
    unit.part == Part::Topic && key == Key::ReplicationFactor && unit.form != Form::Properties
}

fn replace(line: &str, pair: &Pair, spelling: &Spelling, value: Value) -> Option<Patch> {
    let key = find_key(line, pair)?;
    let start = key.end + words(&line[key.end..], &pair.value).next()?;

    let text = spelling.value(value);
    let is_quoted = line[..start].ends_with(['"', '\'']);
    let text = match (pair.value.as_str(), value) {
        _ if is_quoted || !pair.syntax.is_code() => text,
        ("True" | "False", _) => lab_common::text::capitalize(&text),
        ("true" | "false", _) | (_, Value::Number(_)) => text,
        _ => format!("{0}{text}{0}", quote_before(line, &key).unwrap_or("\"")),
    };
    Some(Patch { line: pair.line, range: start..start + pair.value.len(), text })
}

/// Adds an entry before `anchor`.
fn insert(line: &str, anchor: &Pair, spelling: &Spelling, value: Value) -> Option<Patch> {
    let key = find_key(line, anchor)?;
    let name = spelling.name.strip_prefix(&anchor.parent)?;
    let text = spelling.value(value);
    let quote = quote_before(line, &key).unwrap_or_default();
    let start = key.start - quote.len();
    let before = &line[..start];
    let is_first = before.trim().is_empty();

    let entry = match anchor.syntax {
        Syntax::Properties => format!("{quote}{name}={text}{quote}\n{before}"),
        Syntax::Yaml if is_first => format!("{name}: {text}\n{before}"),
        Syntax::Flow | Syntax::Dictionary if line[key.end..].strip_prefix(quote)?.trim_start().starts_with(':') => {
            let separator = if is_first { format!("\n{before}") } else { " ".into() };
            let text = if matches!(value, Value::Number(_)) { text } else { format!("{quote}{text}{quote}") };
            let has_quotes = !quote.is_empty() || anchor.syntax == Syntax::Flow;
            has_quotes.then(|| format!("{quote}{name}{quote}: {text},{separator}"))?
        }
        Syntax::Setter if before.ends_with(".set(") => format!("{quote}{name}{quote}, {quote}{text}{quote}).set("),
        Syntax::Subscript if !before.trim().contains(' ') => {
            format!("{quote}{name}{quote}] = {quote}{text}{quote}\n{before}")
        }
        _ => return None,
    };
    Some(Patch { line: anchor.line, range: start..start, text: entry })
}

/// Returns where the key of `pair` stands in its line, if that is certain and the line is meant to be edited.
fn find_key(line: &str, pair: &Pair) -> Option<Range<usize>> {
    let mut found =
        words(line, &pair.written).filter(|at| !line[..*at].ends_with(['.', '{']) || pair.syntax == Syntax::Flow);
    let start = found.next().filter(|_| pair.syntax != Syntax::Fixed)?;
    // In a line of properties, the key comes first, and a placeholder may repeat it.
    let is_certain = pair.syntax == Syntax::Properties || pair.syntax == Syntax::Yaml || found.next().is_none();
    is_certain.then_some(start..start + pair.written.len())
}

/// Returns each position of `word` in `text` at which it is not part of a longer word.
fn words<'a>(text: &'a str, word: &'a str) -> impl Iterator<Item = usize> {
    let is_inner = |c: char| c.is_alphanumeric() || c == '_';
    let positions = text.match_indices(word).map(|(at, _)| at).filter(|_| !word.is_empty());
    positions.filter(move |&at| !text[..at].ends_with(is_inner) && !text[at + word.len()..].starts_with(is_inner))
}

fn quote_before(line: &str, key: &Range<usize>) -> Option<&'static str> {
    ["\"", "'"].into_iter().find(|quote| line[..key.start].ends_with(quote))
}
