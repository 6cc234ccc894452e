//! Collects what the files say, before defaults and the clients' rules are applied.
//!
//! Lines are numbered from 1 through all files, and [`Draft::place`] gives the file of one.

use crate::{
    Client, Error, Gap, Key, Note, Origin, Part, Place, Setting, Value,
    forms::{Form, spring},
    names::{self, Meaning, Name, Safe},
    syntax::Pair,
    unit::{Given, Trait, Unit},
    values,
};

/// The most notes about lines, so that a long file cannot flood the output.
const MAX_LINE_NOTES: usize = 40;

pub(crate) struct Draft {
    pub(crate) names: Vec<Name>,
    /// The library that the user has named.
    pub(crate) client: Option<Client>,
    pub(crate) units: Vec<Unit>,
    /// Values of the whole cluster, as the description of an internal topic shows them.
    pub(crate) facts: Vec<Setting>,

    pub(crate) forms: Vec<&'static str>,
    pub(crate) notes: Vec<Note>,
    pub(crate) gaps: Vec<Gap>,
    pub(crate) not_simulated: Vec<&'static str>,
    pub(crate) unused_lines: Vec<Place>,

    /// The number of lines before each file.
    offsets: Vec<usize>,
    lines: Vec<LineState>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum LineState {
    Unread,
    Unused,
    /// The line was used, or a note explains why it was not.
    Explained,
}

impl Draft {
    pub(crate) fn new(client: Option<Client>) -> Self {
        Self {
            names: names::all(),
            client,
            units: Vec::new(),
            facts: Vec::new(),
            forms: Vec::new(),
            notes: Vec::new(),
            gaps: Vec::new(),
            not_simulated: Vec::new(),
            unused_lines: Vec::new(),
            offsets: Vec::new(),
            lines: vec![LineState::Explained],
        }
    }

    /// Adds a file with this many `lines`, and returns the number of lines before it.
    pub(crate) fn add_file(&mut self, lines: usize) -> usize {
        let offset = self.lines.len() - 1;
        self.offsets.push(offset);
        self.lines.resize(offset + 1 + lines.max(1), LineState::Unread);
        offset
    }

    pub(crate) fn find(&self, parts: &[Part], text: &str) -> Option<Name> {
        self.names.iter().find(|name| name.text == text && parts.contains(&name.part)).copied()
    }

    /// Adds a topic or a broker, and returns its index.
    pub(crate) fn begin(&mut self, part: Part, form: Form, line: usize) -> usize {
        self.begin_client(part, form, Client::Java, line)
    }

    pub(crate) fn begin_client(&mut self, part: Part, form: Form, client: Client, line: usize) -> usize {
        self.add_form(form.title(client));
        self.units.push(Unit::new(part, form, client, line));
        self.units.len() - 1
    }

    pub(crate) fn add_form(&mut self, title: &'static str) {
        if !self.forms.contains(&title) {
            self.forms.push(title);
        }
    }

    pub(crate) fn put_all(&mut self, unit: usize, pairs: &[Pair]) -> Result<(), Error> {
        pairs.iter().try_for_each(|pair| self.put(unit, pair, 0))
    }

    /// Reads `pair` into a unit. Its key is one of Kafka's names for that part, or else is unused.
    pub(crate) fn put(&mut self, unit: usize, pair: &Pair, rank: i64) -> Result<(), Error> {
        let Unit { part, client, .. } = self.units[unit];
        self.units[unit].anchors.push(pair.clone());

        let name = self.find(&[part], &pair.key);
        let Some(name) = name.filter(|name| client == Client::Librdkafka || !names::is_alias(name.text)) else {
            return self.unknown(&[part], client, pair);
        };
        match name.meaning {
            Meaning::Key(key) => self.put_value(unit, name.text, key, pair, rank, 1),
            // `log.retention.ms` overrides its coarser forms.
            Meaning::TopicDefault(key, scale) => self.put_value(unit, name.text, key, pair, -scale, scale),
            Meaning::NotSimulated(safe) => self.put_not_simulated(unit, name.text, safe, pair),
            Meaning::Marker => {
                self.unused(pair.line);
                Ok(())
            }
        }
    }

    fn put_value(
        &mut self,
        unit: usize,
        name: &'static str,
        key: Key,
        pair: &Pair,
        rank: i64,
        scale: i64,
    ) -> Result<(), Error> {
        let Unit { form, client, .. } = self.units[unit];
        self.explain(pair.line);
        let old = self.units[unit].given(key).map(|old| (old.rank, old.value));
        if old.is_some_and(|(old_rank, _)| old_rank > rank) {
            return Ok(());
        }

        let pair = Pair { value: self.resolve(name, pair, form).into(), ..pair.clone() };
        // A topic with -1 replicas gets the brokers' default (KIP-464).
        if key == Key::ReplicationFactor && pair.value == "-1" {
            return Ok(());
        }
        let text = if form.is_spring() { spring::convert(key, &pair, rank) } else { pair.value.clone() };
        let value = self.parse(name, key, &text, client, pair.line)?.map(|value| match value {
            Value::Number(number) => Value::Number(number.saturating_mul(scale).max(-1)),
            word => word,
        });

        if old.is_some_and(|(old_rank, old_value)| old_rank == rank && old_value != value) {
            self.note(pair.line, &format!("`{name}` is set more than once. This line overrides the earlier value."));
        }
        self.units[unit].given[key as usize] = Some(Given { value, name, scale, rank, pair });
        Ok(())
    }

    /// Returns the value that `text` stands for, or `None` if the lab cannot run it.
    fn parse(
        &mut self,
        name: &'static str,
        key: Key,
        text: &str,
        client: Client,
        line: usize,
    ) -> Result<Option<Value>, Error> {
        // Only the presence of a transactional ID matters, so a placeholder without a default is enough.
        if key == Key::Transactions {
            return Ok(values::parse(key, text, client));
        }
        if text.starts_with(['"', '\'']) {
            return Err(self.error(line, &format!("The quotes are part of the value of `{name}`. Remove them.")));
        }

        if values::is_unresolved(text) {
            let problem = format!("`{name}` is a placeholder or an expression, whose value the lab cannot know.");
            match values::decides_findings(key) {
                true => self.gap(name, line, &format!("{problem} Write the value in its place.")),
                false => self.note(line, &problem),
            }
            return Ok(None);
        }
        if key == Key::AutoOffsetReset && text.starts_with("by_duration:") {
            self.gap(name, line, "`auto.offset.reset=by_duration` skips older records, and is not simulated.");
            return Ok(None);
        }

        values::parse(key, text, client).map(Some).ok_or_else(|| {
            let advice = match text {
                _ if text.contains('#') => " In properties, a comment needs its own line.",
                _ if values::parse(key, &text.to_ascii_lowercase(), client).is_some() => " Write it in lower case.",
                _ => "",
            };
            self.error(line, &format!("`{name}` must be {}.{advice}", values::expected(key, client)))
        })
    }

    fn put_not_simulated(&mut self, unit: usize, name: &'static str, safe: Safe, pair: &Pair) -> Result<(), Error> {
        let Unit { form, client, .. } = self.units[unit];
        self.explain(pair.line);
        let text = self.resolve(name, pair, form).to_ascii_lowercase();

        let found = match name {
            "enable.auto.offset.store" if client == Client::Librdkafka => match values::boolean(&text, client) {
                Some(stores) => (!stores).then_some(Trait::ManualStore),
                None if values::is_unresolved(&text) => None,
                None => return Err(self.error(pair.line, &format!("`{name}` must be true or false."))),
            },
            "group.protocol" => (text == "consumer").then_some(Trait::ConsumerProtocol),
            "transaction.timeout.ms" => text.parse().ok().map(Trait::TransactionTimeout),
            "cleanup.policy" | "log.cleanup.policy" => {
                Some(Trait::Compacted(text.trim_matches(['[', ']']) == "compact"))
            }
            _ => None,
        };
        self.units[unit].traits.extend(found.map(|found| (found, pair.line)));
        self.leave_out(name, safe, &text, pair.line);
        Ok(())
    }

    /// Lists a key as not simulated, and as a gap unless its value `text` is `safe`.
    pub(crate) fn leave_out(&mut self, name: &'static str, safe: Safe, text: &str, line: usize) {
        if !self.not_simulated.contains(&name) {
            self.not_simulated.push(name);
        }
        if !safe.allows(text) {
            self.gap(name, line, &format!("This value of `{name}` can harm records, and is not simulated."));
        }
    }

    /// Returns the value of `pair`, or the default of its placeholder. The environment is never read.
    pub(crate) fn resolve<'a>(&mut self, name: &'static str, pair: &'a Pair, form: Form) -> &'a str {
        let mut text = pair.value.trim();
        // The limit keeps deeply nested placeholders from taking quadratic time.
        for _ in 0..values::MAX_PLACEHOLDER_DEPTH {
            let Some((_, Some(default))) = values::placeholder(text, form) else { break };
            text = default;
            self.note(pair.line, &format!("`{name}` is a placeholder, so its default was used."));
        }
        text
    }

    /// Handles a key that none of `parts` has.
    pub(crate) fn unknown(&mut self, parts: &[Part], client: Client, pair: &Pair) -> Result<(), Error> {
        // A key that differs only in its case or punctuation may be valid in another tool.
        let near = names::nearest(&self.names, parts, &pair.key);
        match near.filter(|near| names::squash(near) != names::squash(&pair.key)) {
            Some(near) if client == Client::Librdkafka => {
                let text = format!("librdkafka does not start with an unknown key. Did you mean `{near}`?");
                return Err(self.error(pair.line, &text));
            }
            Some(near) => {
                self.note(pair.line, &format!("This key is unknown, and has no effect. Did you mean `{near}`?"));
            }
            None => self.unused(pair.line),
        }
        Ok(())
    }

    /// Handles a topic's key among a client's. The program may create its topic from it, so a weak value is a gap.
    pub(crate) fn ignore_topic_key(&mut self, name: Name, pair: &Pair) {
        let text = format!("A client ignores `{}`. It takes effect only on the topic or the brokers.", name.text);
        match name.may_harm(&pair.value) {
            true => {
                self.gap(name.text, pair.line, &format!("{text} Give the topic's settings apart from the client's."))
            }
            false => self.note(pair.line, &text),
        }
    }

    pub(crate) fn state(&self, line: usize) -> LineState {
        self.lines.get(line).copied().unwrap_or(LineState::Unread)
    }

    pub(crate) fn unused(&mut self, line: usize) {
        if let Some(state @ LineState::Unread) = self.lines.get_mut(line) {
            *state = LineState::Unused;
        }
    }

    pub(crate) fn explain(&mut self, line: usize) {
        if let Some(state) = self.lines.get_mut(line) {
            *state = LineState::Explained;
        }
    }

    pub(crate) fn note(&mut self, line: usize, text: &str) {
        self.explain(line);
        if self.notes.len() < MAX_LINE_NOTES {
            self.note_at(self.place(line), text);
        } else {
            self.note_at(None, "More lines need a note than can be listed. Paste less at a time.");
        }
    }

    pub(crate) fn note_at(&mut self, place: Option<Place>, text: &str) {
        let note = Note { place, text: text.into() };
        if !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }

    /// Records that `line` concerns `key` and could change the verdict, but is in no run.
    pub(crate) fn gap(&mut self, key: &'static str, line: usize, text: &str) {
        self.explain(line);
        let gap = Gap { key, note: Note { place: self.place(line), text: text.into() } };
        let has_space = self.gaps.len() < MAX_LINE_NOTES || self.gaps.iter().all(|other| other.key != key);
        if has_space && !self.gaps.contains(&gap) {
            self.gaps.push(gap);
        }
    }

    /// Returns the file of `line`, and its number there. Line 0 is in no file.
    pub(crate) fn place(&self, line: usize) -> Option<Place> {
        let file = self.offsets.iter().rposition(|offset| *offset < line)?;
        Some((file, line - self.offsets[file]))
    }

    pub(crate) fn origin(&self, line: usize) -> Origin {
        self.place(line).map_or(Origin::Assumed, |(file, line)| Origin::Line { file, line })
    }

    pub(crate) fn error(&self, line: usize, text: &str) -> Error {
        Error::new(self.place(line), text)
    }
}
