//! The formats in which `consume` prints a record.

use std::{
    io::IsTerminal,
    sync::{
        Once,
        atomic::{AtomicUsize, Ordering},
    },
};

use lab_browse::{
    Filter,
    records::{ExportFormat, State},
};
use lab_common::printable::printable;

use super::{ConsumeArgs, Template, print};
use crate::{
    base::failure::{Failure, Outcome},
    client::records::{Decoded, Decoder, Part, Record, lines},
};

/// The number of records for which the reason why they are not decoded is reported.
const MAX_WARNINGS: usize = 10;

const DECODING_CHOICES: &str = "Pass --schema-registry-url or its format, or --no-decode to test the stored bytes.";

pub(super) struct Output {
    topic: String,
    /// The format, or `None` for one value on each line.
    pub(super) format: Option<ExportFormat>,
    labels_transactions: bool,
    to_terminal: bool,
    decodes: bool,
    /// Whether the reader relies on decoded records, unlike a person at a terminal who gets them by default.
    requires_decoding: bool,
    /// Whether the filter is meant to see decoded fields, which `--no-decode` turns off.
    filters_decoded: bool,
    commits: bool,
    template: Option<Template>,
    /// Whether the user may expect a pipe to be decoded, as a terminal is.
    may_expect_decoding: bool,
    /// Whether the user has chosen how to treat the records of transactions.
    expects_transactions: bool,
    warnings: AtomicUsize,
    /// The number of batches that were corrupt, and of records that were printed in another form than was asked for.
    corrupt: AtomicUsize,
    undecoded: AtomicUsize,
    /// The hints about schemas, the filter and transactions, each of which is printed once.
    schema_hint: Once,
    filter_hint: Once,
    transaction_hint: Once,
}

impl Output {
    pub(super) fn of(args: &ConsumeArgs) -> Self {
        let formats = [(args.json, ExportFormat::Json), (args.csv, ExportFormat::Csv), (args.raw, ExportFormat::Raw)];
        Self {
            topic: args.topic.to_string(),
            format: formats.into_iter().find(|(is_set, _)| *is_set).map(|(_, format)| format),
            labels_transactions: args.transactions,
            to_terminal: std::io::stdout().is_terminal(),
            decodes: args.decodes(),
            requires_decoding: args.decodes() && args.requests_decoding(),
            filters_decoded: !args.no_decode,
            may_expect_decoding: !args.no_decode && !args.raw,
            commits: args.group.is_some(),
            template: args.template.clone().or_else(|| args.key_separator.as_ref().map(Template::with_key)),
            expects_transactions: args.transactions || args.isolation_level.is_some(),
            warnings: AtomicUsize::new(0),
            corrupt: AtomicUsize::new(0),
            undecoded: AtomicUsize::new(0),
            schema_hint: Once::new(),
            filter_hint: Once::new(),
            transaction_hint: Once::new(),
        }
    }

    /// Returns the output for a record that has passed `filter`. Fails if the filter or the output needs a schema
    /// while the registry cannot be used.
    pub(super) fn line(&self, record: &Record<'_>, filter: &Filter) -> Result<Vec<u8>, String> {
        // The record may have passed only because of an outage, which may be over.
        let is_match = record.problem.is_some() || self.selects(record, filter)?;
        if self.requires_decoding {
            record.value.decoded();
            if self.shows_keys() {
                record.key.decoded();
            }
        }
        match record.outage() {
            Some(why) => Err(why.to_owned()),
            None if is_match => Ok(self.format(record)),
            None => Ok(Vec::new()),
        }
    }

    /// Whether `record` is printed. Fails if a group would commit it unprinted, although it may be a match.
    pub(super) fn selects(&self, record: &Record<'_>, filter: &Filter) -> Result<bool, String> {
        match record.test(filter) {
            Ok(is_match) => Ok(is_match),
            Err(why) if record.outage().is_some() => Err(why),
            Err(why) if self.commits && self.filters_decoded && !filter.matches(record) => {
                let untested = || format!("the filter cannot test it: {why}. {DECODING_CHOICES}");
                let is_match = record.test_with_binary_key(filter).ok_or_else(untested)?;
                let hint = "has a binary key, of which the filter sees only the stored bytes; --key-format decodes it";
                self.filter_hint.call_once(|| self.note(record, hint));
                Ok(is_match)
            }
            Err(_) => Ok(filter.matches(record)),
        }
    }

    /// Fails if the filter has met a record whose fields it could not see, because the result may then be wrong.
    pub(super) fn check_tested(&self, decoder: &Decoder) -> Outcome {
        let Some(cause) = decoder.untested().filter(|_| self.filters_decoded) else { return Ok(()) };
        Err(Failure::new(format!("the result may be wrong, because {cause}")).next(DECODING_CHOICES))
    }

    /// Fails if the output lacks records, or has some that its reader would take for decoded ones.
    pub(super) fn check_complete(&self) -> Outcome {
        match [&self.corrupt, &self.undecoded].map(|count| count.load(Ordering::Relaxed)) {
            [0, 0] => Ok(()),
            [0, undecoded] => Err(Failure::new(format!("{undecoded} record(s) could not be decoded"))
                .next("They were printed as they are stored. --json marks each of them instead.")),
            [corrupt, _] => {
                Err(Failure::new(format!("{corrupt} batch(es) are corrupt; all other records were printed")))
            }
        }
    }

    fn format(&self, record: &Record<'_>) -> Vec<u8> {
        let record = if self.decodes { record } else { &record.as_stored() };
        // JSON and CSV say of each record whether it was decoded.
        if record.problem.is_some() {
            self.corrupt.fetch_add(1, Ordering::Relaxed);
        } else if self.requires_decoding && self.format.is_none() && self.has_undecoded_part(record) {
            self.undecoded.fetch_add(1, Ordering::Relaxed);
        }
        self.hint_at_schemas(record);
        self.hint_at_transactions(record);
        // JSON has a field for the reason.
        if self.format != Some(ExportFormat::Json) {
            self.warn(record);
        }
        let mut line = match self.format {
            Some(format) => lines::line(format, &self.topic, record),
            None if let Some(template) = &self.template => template.fill(&self.topic, record),
            None if record.state != State::Plain && (self.labels_transactions || record.problem.is_some()) => {
                let value = record.value.shown().map(|value| [b" ", value].concat()).unwrap_or_default();
                [b"[", record.state.name().as_bytes(), b"]", &value, b"\n"].concat()
            }
            None => [record.value.shown().unwrap_or_default(), b"\n"].concat(),
        };
        if self.to_terminal && self.format != Some(ExportFormat::Json) {
            if self.format == Some(ExportFormat::Csv) {
                line.splice(line.len() - 2.., *b"\n");
            }
            line = for_terminal(&line).into();
        }
        line
    }

    fn has_undecoded_part(&self, record: &Record<'_>) -> bool {
        let has_failed = |part: &Part<'_>| part.decoded().is_some_and(|it| it.text.is_err());
        has_failed(&record.value) || self.shows_keys() && has_failed(&record.key)
    }

    fn shows_keys(&self) -> bool {
        self.format.is_some() || self.template.is_some()
    }

    fn hint_at_schemas(&self, record: &Record<'_>) {
        let has_id = record.value.names_schema() || (self.shows_keys() && record.key.names_schema());
        let hint = if record.value.is_foreign() || (self.shows_keys() && record.key.is_foreign()) {
            "is printed as it is stored, because the topic uses no schema with its ID; --schemas any tries every schema"
        } else if has_id && !self.decodes && self.may_expect_decoding {
            "is printed as it is stored; --decode prints records with a schema as JSON"
        } else {
            return;
        };
        self.schema_hint.call_once(|| self.note(record, hint));
    }

    /// Warns of records that a copy of the output would commit, or whose outcome a copy cannot know.
    fn hint_at_transactions(&self, record: &Record<'_>) {
        let has_state = matches!(self.format, Some(ExportFormat::Json | ExportFormat::Csv));
        let hint = match record.state {
            _ if self.expects_transactions => return,
            State::Open | State::Unstable if self.format == Some(ExportFormat::Json) => {
                "is in a transaction that is not known to be committed, so `produce --input json` stops at it; \
                 --isolation-level read_committed waits for the outcome"
            }
            State::Aborted | State::Open | State::Unstable if !has_state => {
                "is in a transaction, and aborted and open records are printed too; --isolation-level read_committed \
                 leaves them out"
            }
            _ => return,
        };
        self.transaction_hint.call_once(|| self.note(record, hint));
    }

    fn note(&self, record: &Record<'_>, text: &str) {
        print::note(&format!("{}-{} offset {} {text}", self.topic, record.partition, record.offset));
    }

    fn warn(&self, record: &Record<'_>) {
        let decoded = (self.format != Some(ExportFormat::Raw)).then(|| record.value.decoded()).flatten();
        let why = match (record.problem, decoded) {
            (Some(why), _) => format!("is corrupt: {why}"),
            (_, Some(Decoded { text: Err(why), .. })) => format!("is printed as it is stored: {why}"),
            _ => return,
        };
        match self.warnings.fetch_add(1, Ordering::Relaxed) {
            ..MAX_WARNINGS => self.note(record, &why),
            MAX_WARNINGS => print::note("further records cannot be decoded either; --json shows the reason for each"),
            _ => {}
        }
    }
}

/// Converts a record value to text that is safe to print on a terminal. Escapes invalid UTF-8, and control characters
/// other than tab and line feed.
fn for_terminal(value: &[u8]) -> String {
    let mut text = String::with_capacity(value.len());
    for chunk in value.utf8_chunks() {
        for piece in chunk.valid().split_inclusive(['\t', '\n']) {
            let body = piece.trim_end_matches(['\t', '\n']);
            text += &printable(body);
            text += &piece[body.len()..];
        }
        text += &chunk.invalid().escape_ascii().to_string();
    }
    text
}

#[cfg(test)]
mod tests {
    use super::for_terminal;

    #[test]
    fn a_terminal_gets_no_control_sequences() {
        assert_eq!(for_terminal(b"a\tb\n\x1b[2J\r\xe4 \xc3\xa4"), "a\tb\n\\u{1b}[2J\\r\\xe4 ä");
    }
}
