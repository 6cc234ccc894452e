//! The `link` row: the present rates of its streams, their limits, and what waits in its actors.

use lab_sim::goal::{Expr, occurrences};

use super::Context;
use crate::step::{
    fields,
    picture::{Rate, Stream, StreamEndpoint, Tone, Traffic},
    traffic,
    traffic::{Measure, PER_SECOND},
};

/// The time over which events are averaged, which is that of a broker's `sent_rate`.
const WINDOW_SECONDS: i64 = 3;

impl Context<'_> {
    pub(super) fn traffic(&self, key: &str, declared: &traffic::Traffic) -> Traffic {
        let limit = |name: &str| {
            let mut limits = declared.limits.iter().filter(|(_, limited)| limited == name);
            limits.find_map(|(limit, _)| self.rate(key, limit, false))
        };

        let mut endpoints = Vec::new();
        for traffic::StreamEndpoint { card: item, stage, pile } in &declared.endpoints {
            let mut endpoint = StreamEndpoint { card: self.card(key, item), stage: *stage, pile: None, limit: None };
            if self.is_present(item) {
                endpoint.pile = pile.as_ref().map(|(waiting, most)| (self.amount(waiting), self.amount(most)));
                endpoint.limit = limit(&item.name);
            } else {
                // It keeps its place, so that nothing moves when it appears.
                endpoint.card.participant.tone = Tone::Absent;
                endpoint.card.participant.state = self.lesson.words.label(key, "none").unwrap_or_default().into();
                endpoint.card.gauge = None;
            }
            endpoints.push(endpoint);
        }

        let mut streams = Vec::new();
        for &(ref stream, [from, to]) in &declared.streams {
            let ends = [from, to].map(|end| endpoints[end].card.participant.tone);
            let rate = self.rate(key, stream, ends.contains(&Tone::Down));
            if let Some(rate) = rate.filter(|_| !ends.contains(&Tone::Absent)) {
                streams.push(Stream { from, to, rate, limit: limit(&stream.item.name) });
            }
        }
        Traffic { endpoints, streams, full_rate: self.amount(&declared.full_rate).max(1) }
    }

    /// Draws a stream or limit that has a value, from its line `- NAME: Label | If good | If bad`.
    fn rate(&self, key: &str, traffic::Rate { item, measure }: &traffic::Rate, is_down: bool) -> Option<Rate> {
        if !self.is_present(item) {
            return None;
        }
        let value = match measure {
            // An average would show traffic for some seconds after a crash.
            _ if is_down => 0,
            Measure::Value(value) => self.value(value).as_int()?,
            Measure::Events { at, size } => self.per_second(at, size.as_ref().map_or(1, |size| self.amount(size))),
        };

        let texts = fields(self.lesson.words.label(key, &item.name).unwrap_or_default());
        let tone = self.tone(item);
        let at = match tone {
            Tone::Bad => 2,
            Tone::Good => 1,
            _ => 0,
        };
        let text = texts.get(at).filter(|text| !text.is_empty()).or(texts.first()).unwrap_or(&"");
        let text = text.replace(&format!("{{{PER_SECOND}}}"), &value.to_string());
        Some(Rate { value: value.max(0), text: self.variables.fill_known_sentences(&text), tone })
    }

    fn per_second(&self, pattern: &Expr, record_size: i64) -> i64 {
        let events = occurrences(pattern, &self.variables.scope(&self.progress.evidence)).unwrap_or_default();
        let mut records = 0;
        for event in events.iter().filter(|it| self.view.at.ms_since(it.at) < WINDOW_SECONDS as u64 * 1000) {
            let number = |field: &str| event.field(field).as_int();
            let appended = || Some(number("last")? - number("offset")? + 1);
            records += number("records").or_else(appended).unwrap_or(1);
        }

        // Only a stream without any records may look idle.
        (record_size.saturating_mul(records).saturating_add(WINDOW_SECONDS / 2) / WINDOW_SECONDS).max(records.min(1))
    }

    fn amount(&self, expr: &Expr) -> i64 {
        self.value(expr).as_int().unwrap_or_default().max(0)
    }
}
