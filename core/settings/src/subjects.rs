//! Combines the clients, topics and brokers of the input. It does not show which client uses which topic, so each
//! combination is checked. Units with equal values count as one.

use strum::VariantArray;

use crate::{
    Client, Error, Key, Options, Part, Place, Settings, Value, Word, defaults,
    draft::Draft,
    forms::Form,
    rules,
    spelling::{self, Spelling},
    unit::{Trait, Unit},
};

/// The most combinations that one search checks.
pub(crate) const MAX_SUBJECTS: usize = 500;

/// A client, a topic or a broker of the input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Source {
    pub part: Part,
    pub place: Option<Place>,
    /// The name of a topic, or of a service in Compose.
    pub name: Option<String>,
    pub profiles: Option<String>,
    pub client: Option<Client>,
    spellings: Vec<Spelling>,
}

/// Settings to check, and the sources that have them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subject {
    pub settings: Settings,
    /// The indexes of the sources of each part.
    pub(crate) groups: [Vec<usize>; 4],
    /// The topic's keys that it takes from the brokers.
    pub(crate) inherited: Vec<Key>,
}

impl Source {
    pub(crate) fn of(unit: &Unit, draft: &Draft) -> Self {
        let is_own = |key: &&Key| key.part() == unit.part || (key.part(), unit.part) == (Part::Topic, Part::Broker);
        Self {
            part: unit.part,
            place: draft.place(unit.line),
            name: unit.name.clone(),
            profiles: unit.profiles.clone(),
            client: matches!(unit.part, Part::Producer | Part::Consumer).then_some(unit.client),
            spellings: Key::VARIANTS.iter().filter(is_own).map(|&key| spelling::of(key, unit, draft)).collect(),
        }
    }

    /// Returns the entry that gives `key` this `value`, in the source's own syntax. It is built from tables, and never
    /// from the input.
    pub fn spell(&self, key: Key, value: Value) -> Option<String> {
        Some(self.spellings.iter().find(|it| it.key == key)?.entry(value))
    }

    /// Returns the line that sets `key`.
    pub fn place_of(&self, key: Key) -> Option<Place> {
        self.spellings.iter().find(|it| it.key == key)?.place
    }
}

impl Subject {
    /// Returns the indexes of the sources of `part`, which are none if it is assumed.
    pub fn sources(&self, part: Part) -> &[usize] {
        &self.groups[part as usize]
    }

    /// Returns the indexes of the sources in which a repair changes `key`.
    pub fn sources_of(&self, key: Key) -> &[usize] {
        self.sources(if self.inherited.contains(&key) { Part::Broker } else { key.part() })
    }
}

pub(crate) fn combine(draft: &mut Draft, options: &Options) -> Result<Vec<Subject>, Error> {
    let [producers, consumers] = [Part::Producer, Part::Consumer].map(|part| groups(draft, part));
    let clusters = clusters(draft);
    if producers.len() * consumers.len() * clusters.len() > MAX_SUBJECTS {
        let text = format!("The clients and topics have more than {MAX_SUBJECTS} different combinations. Give fewer.");
        return Err(Error::new(None, text));
    }

    let mut subjects = Vec::new();
    for [topics, brokers] in &clusters {
        for producer in &producers {
            for consumer in &consumers {
                subjects.push(subject(draft, [producer, consumer, topics, brokers].map(Vec::clone), options)?);
            }
        }
    }

    // Only a transactional producer uses the transaction log.
    if subjects.iter().all(|it| it.settings.get(Key::Transactions).value != Value::Word(Word::True)) {
        draft.gaps.retain(|gap| !gap.key.starts_with("transaction.state.log."));
    }
    Ok(subjects)
}

/// Returns the units of `part` in groups with equal values, or one empty group if there are none.
fn groups(draft: &Draft, part: Part) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for (index, unit) in draft.units.iter().enumerate().filter(|(_, unit)| unit.part == part) {
        let found = groups.iter().position(|group| draft.units[group[0]].is_like(unit));
        match found {
            Some(found) => groups[found].push(index),
            None if groups.len() <= MAX_SUBJECTS => groups.push(vec![index]),
            None => break,
        }
    }

    if groups.is_empty() { vec![Vec::new()] } else { groups }
}

/// Returns each group of topics with each group of brokers. A running cluster's topic has its own brokers.
fn clusters(draft: &Draft) -> Vec<[Vec<usize>; 2]> {
    let brokers = groups(draft, Part::Broker);
    let is_running = |group: &Vec<usize>| group.first().is_some_and(|&unit| draft.units[unit].form == Form::Running);
    let (running, mut topics): (Vec<_>, Vec<_>) = groups(draft, Part::Topic).into_iter().partition(is_running);
    if topics.is_empty() && !brokers[0].is_empty() {
        topics.push(Vec::new());
    }

    let pasted = topics.iter().flat_map(|topics| brokers.iter().map(|brokers| [topics.clone(), brokers.clone()]));
    running.into_iter().map(|topic| [topic, Vec::new()]).chain(pasted).collect()
}

fn subject(draft: &mut Draft, groups: [Vec<usize>; 4], options: &Options) -> Result<Subject, Error> {
    let [producer, consumer, topic, broker] = groups.each_ref().map(|group| Some(&draft.units[*group.first()?]));
    let mut settings = Settings::recommended();
    for unit in producer.into_iter().chain(consumer) {
        defaults::client(&mut settings, unit, draft)?;
    }
    defaults::cluster(&mut settings, topic.filter(|it| it.form != Form::Running), broker, draft);

    let running = topic.filter(|it| it.form == Form::Running).map(|it| &it.facts);
    for setting in running.unwrap_or(&draft.facts).iter().chain(&options.overrides) {
        rules::check_value(setting)?;
        settings.set(setting.key, setting.value, setting.origin);
    }
    rules::producer(&mut settings, producer)?;
    rules::consumer(&settings, consumer, draft)?;
    let impatient = producer.filter(|unit| rules::has_few_retries(&settings, unit.client)).map(|unit| unit.line);

    let is_inherited = |key: &Key| match topic {
        Some(topic) => topic.given(*key).is_none() && broker.is_some_and(|broker| broker.given(*key).is_some()),
        None => true,
    };
    let inherited =
        Key::VARIANTS.iter().copied().filter(|key| key.part() == Part::Topic).filter(is_inherited).collect();
    if let Some(line) = impatient {
        let text = "Only `retries` limits how long this library repeats a send, and they may end before a failover does. \
                    The simulated producer uses none while it has no leader. Let them last 30 s.";
        draft.gap(Key::Retries.name(), line, text);
    }
    for note in rules::cluster(&mut settings)? {
        draft.note_at(note.place, &note.text);
    }
    Ok(Subject { settings, groups, inherited })
}

/// Drops each topic that consists of keys among a client's, if the input describes a real topic or brokers.
pub(crate) fn drop_topics_of_clients(draft: &mut Draft) {
    let is_doubtful = |unit: &Unit| unit.has(Trait::BesideClient).is_some();
    if !draft.units.iter().any(|unit| matches!(unit.part, Part::Topic | Part::Broker) && !is_doubtful(unit)) {
        return;
    }

    let dropped: Vec<Unit> = draft.units.extract_if(.., |unit| is_doubtful(unit)).collect();
    for pair in dropped.iter().flat_map(|unit| &unit.anchors) {
        if let Some(name) = draft.find(&[Part::Topic], &pair.key) {
            draft.ignore_topic_key(name, pair);
        }
    }
}
