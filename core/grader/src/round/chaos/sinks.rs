//! Counts each input in each sink, and decides when it has arrived. One sink must not hide what another lacks.

use lab_common::sorted::SortedMap;

use super::Chaos;
use crate::round::state::{State, count};

/// The words that name only topics of dead letters. Others, such as `failed` and `rejected`, also name ordinary events.
const DEAD_LETTER_WORDS: [&str; 4] = ["dlt", "dlq", "deadletter", "deadletters"];

/// A place where the program's results end up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sink {
    Topic(String),
    /// The output of the `--check` command.
    Check,
    /// `KAFKA_LAB_EFFECT_URL`
    Endpoint,
}

impl Sink {
    /// Returns its name in `--require`.
    pub fn name(&self) -> &str {
        match self {
            Self::Topic(name) => name,
            Self::Check => "check",
            Self::Endpoint => "endpoint",
        }
    }

    fn describe(&self) -> &str {
        match self {
            Self::Topic(name) => name,
            Self::Check => "the sink of --check",
            Self::Endpoint => "the endpoint",
        }
    }

    /// Whether its name has one of those words, as `orders.dlt`, `ordersDLQ` and `dead-letter-orders` do.
    fn is_named_for_dead_letters(&self) -> bool {
        let mut spaced = String::new();
        let mut previous = ' ';
        for letter in self.name().chars() {
            if letter.is_ascii_uppercase() && previous.is_ascii_lowercase() {
                spaced.push(' ');
            }
            spaced.push(if letter.is_ascii_alphabetic() { letter.to_ascii_lowercase() } else { ' ' });
            previous = letter;
        }

        spaced.replace("dead letter", "deadletter").split(' ').any(|word| DEAD_LETTER_WORDS.contains(&word))
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// It needs every input that is not a dead letter.
    Every,
    /// It takes some of the inputs.
    Part,
    DeadLetters,
}

struct Tally {
    sink: Sink,
    purpose: Purpose,
    /// The number of copies of each input that it has.
    copies: SortedMap<usize, usize>,
}

impl Tally {
    fn of(&self, record: usize) -> usize {
        self.copies.get(&record).copied().unwrap_or_default()
    }

    /// Whether it counts. Every program is offered the endpoint, and few use it.
    fn is_used(&self) -> bool {
        self.sink != Sink::Endpoint || self.purpose == Purpose::Every || !self.copies.is_empty()
    }
}

#[derive(Default)]
pub(in crate::round) struct Sinks(Vec<Tally>);

impl Sinks {
    pub(super) fn new(chaos: &Chaos) -> Self {
        let tally = |sink: Sink| {
            let purpose = match &sink {
                _ if chaos.required.contains(&sink) => Purpose::Every,
                Sink::Topic(name) if chaos.dead_letters.contains(name) => Purpose::DeadLetters,
                _ if chaos.dead_letters.is_empty() && sink.is_named_for_dead_letters() => Purpose::DeadLetters,
                _ => Purpose::Part,
            };
            Tally { sink, purpose, copies: SortedMap::new() }
        };
        Self(chaos.sinks().into_iter().map(tally).collect())
    }

    fn with(&self, purpose: Purpose) -> impl Iterator<Item = &Tally> + Clone {
        self.0.iter().filter(move |tally| tally.purpose == purpose && tally.is_used())
    }

    pub(super) fn has(&self, sink: &Sink, record: usize) -> bool {
        self.0.iter().any(|tally| tally.sink == *sink && tally.of(record) > 0)
    }

    /// Notes a copy of `record` in `sink`. Returns how often it has now arrived, which is 0 while a sink that needs it
    /// lacks it.
    pub(super) fn add(&mut self, sink: &Sink, record: usize) -> usize {
        let tally = self.0.iter_mut().find(|tally| tally.sink == *sink).expect("only named sinks are read");
        *tally.copies.entry(record).or_default() += 1;

        let copies = |purpose| self.with(purpose).map(move |tally| tally.of(record));
        let dead: usize = copies(Purpose::DeadLetters).sum();
        let most = copies(Purpose::Every).chain(copies(Purpose::Part)).max().unwrap_or_default();
        match copies(Purpose::Every).min() {
            Some(0) if dead == 0 => 0,
            // It failed between two sinks.
            Some(0) => most.max(dead),
            Some(_) | None => most + dead,
        }
    }

    /// Names the sinks that lack `record`, if another has it.
    pub(in crate::round) fn lacking(&self, record: usize) -> Option<String> {
        let lacking = self.with(Purpose::Every).filter(|tally| tally.of(record) == 0).map(|it| it.sink.describe());
        self.0.iter().any(|tally| tally.of(record) > 0).then(|| Vec::from_iter(lacking).join(" and "))
    }

    /// Returns why the sinks' contents are no evidence for a pass, if they are not.
    fn doubt(&self, chaos: &Chaos) -> Option<String> {
        let mut mains = self.with(Purpose::Every).chain(self.with(Purpose::Part));
        // A test of the error handling names the dead-letter topic as its only --output.
        let has_main = mains.clone().next().is_some() || !chaos.dead_letters.is_empty();
        if has_main && mains.all(|tally| tally.copies.is_empty()) {
            return Some("Every input was dead-lettered, so the run shows nothing. Give the program input that it accepts, with --value.".into());
        }
        if let Some(name) = self.excused_by_name(chaos) {
            return Some(format!(
                "The verdict depends on whether {name} holds dead letters. If it does, name it with --dead-letter. Otherwise name the sinks that need every input with --require."
            ));
        }
        if !chaos.required.is_empty() {
            return None;
        }

        let parts = Vec::from_iter(self.with(Purpose::Part));
        for (index, tally) in parts.iter().enumerate() {
            let name = tally.sink.describe();
            if tally.copies.is_empty() {
                return Some(format!(
                    "No input reached {name}. If that is intended, name it with --dead-letter, or the other sinks with --require."
                ));
            }
            if let Some(other) = parts[..index].iter().find(|it| it.copies.keys().any(|record| tally.of(*record) > 0)) {
                return Some(format!(
                    "Some inputs are in both {} and {name}, so one may hide a loss in the other. Name those that need every input, as in --require {},{}.",
                    other.sink.describe(),
                    other.sink.name(),
                    tally.sink.name()
                ));
            }
        }
        None
    }

    /// Returns a topic that only its name makes one of dead letters, if that role excuses an input. The input is then
    /// missing from a required sink, or is in a second sink, where one copy may hide the loss of another.
    fn excused_by_name(&self, chaos: &Chaos) -> Option<&str> {
        let is_excused = |record: &usize| {
            if chaos.required.is_empty() {
                self.0.iter().filter(|tally| tally.of(*record) > 0).count() > 1
            } else {
                self.with(Purpose::Every).any(|tally| tally.of(*record) == 0)
            }
        };

        let mut inferred = self.with(Purpose::DeadLetters).filter(|_| chaos.dead_letters.is_empty());
        inferred.find(|tally| tally.copies.keys().any(is_excused)).map(|tally| tally.sink.name())
    }
}

impl State {
    /// Reports what each sink has, and makes the run inconclusive if that shows too little.
    pub(super) fn weigh_sinks(&mut self, chaos: &Chaos) {
        let traffic = self.frames();
        let inputs = count(self.records.iter().filter(|record| !record.places.is_empty()).count(), "input");
        let describe = |tally: &Tally| {
            let kind = if tally.purpose == Purpose::DeadLetters { "Dead letters in" } else { "In" };
            let repeated = tally.copies.values().filter(|copies| **copies > 1).count();
            format!(
                "{kind} {}: {} of {inputs}, {repeated} of them more than once.",
                tally.sink.describe(),
                tally.copies.len()
            )
        };

        let notes = Vec::from_iter(traffic.sinks.0.iter().filter(|tally| tally.is_used()).map(describe));
        let doubt = traffic.sinks.doubt(chaos).filter(|_| traffic.matched > 0);
        self.notes.extend(notes);
        self.doubt = self.doubt.take().or(doubt);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        report::Verdict::{Failed, Inconclusive, Passed},
        round::chaos::tests::{fed, started},
    };

    #[test]
    fn a_name_does_not_excuse_an_input_in_two_sinks() {
        for (dead_letters, is_doubted) in [(vec![], true), (vec!["in-dlq".to_owned()], false)] {
            let outputs = vec!["rows".into(), "in-dlq".into()];
            let chaos = Chaos { outputs, dead_letters, allows_duplicates: true, ..fed() };
            let mut sinks = Sinks::new(&chaos);
            for name in &chaos.outputs {
                sinks.add(&Sink::Topic(name.clone()), 0);
            }
            assert_eq!(sinks.doubt(&chaos).is_some(), is_doubted);
        }
    }

    #[test]
    fn no_sink_hides_what_another_lacks() {
        // Each digit is a copy of that input. The topic `declared` is named with --dead-letter.
        for (contents, required, expected, words) in [
            ("rows=012 bills=01", "", Inconclusive, "--require rows,bills"),
            ("rows=012 bills=012", "rows bills", Passed, "arrived once"),
            ("rows=012 bills=01", "rows bills", Failed, "chaos-3"),
            ("rows=0122 bills=012", "rows bills", Failed, "more than once"),
            ("rows=012 bills=01 declared=2", "rows bills", Passed, "arrived once"),
            ("rows=012 bills=01 in.DLT=2", "rows bills", Inconclusive, "name it with --dead-letter"),
            ("rows=012 bills=01 bill-failed=2", "rows bills", Failed, "chaos-3"),
            ("rows=012 payment-failed=01", "", Inconclusive, "--require rows,payment-failed"),
            ("rows=012 ordersDLQ= DeadLetterQueue= dead-letters-2=", "", Passed, "arrived once"),
            ("rows=012 midlt=", "", Inconclusive, "No input reached midlt"),
            ("rows=012 large=1", "rows", Passed, "arrived once"),
            ("eu=01 us=2 in-dlq=", "", Passed, "arrived once"),
            ("bills=012 in.dlt=2", "", Failed, "more than once"),
            ("bills= in.dlt=012", "", Inconclusive, "dead-lettered"),
            ("bills= in.dlt=012", "bills", Inconclusive, "dead-lettered"),
            ("bin=012 bills=", "", Inconclusive, "No input reached bills"),
            ("in.dlt=012", "", Passed, "arrived once"),
        ] {
            let sinks = Vec::from_iter(contents.split(' ').map(|it| it.split_once('=').unwrap()));
            let outputs = sinks.iter().map(|(name, _)| name.to_string()).collect();
            let required = required.split_whitespace().map(|name| Sink::Topic(name.into())).collect();
            let dead_letters = Vec::from_iter(contents.contains("declared").then(|| "declared".to_owned()));
            let chaos = Chaos { outputs, required, dead_letters, ..fed() };
            let lab = started(&chaos, 1, 3);
            let mut state = lab.state();
            for (name, copies) in sinks {
                for digit in copies.bytes() {
                    state.match_sink(&Sink::Topic(name.into()), &[(digit - b'0').into()], None, None);
                }
            }

            state.has_stalled = true;
            state.weigh_sinks(&chaos);
            state.finish(None);
            let report = state.report.take().unwrap();
            assert!(report.verdict == expected && report.summary.contains(words), "{contents}: {}", report.summary);
        }
    }
}
