//! The rows that a lesson declares: messages, cards, lines, shelves, plots and bands.

use lab_common::order::Order;
use lab_sim::goal::{Expr, Value, occurrences};

use super::Context;
use crate::{
    step,
    step::{
        MAX_COLUMNS, RowKind, Track, fields,
        marks::shortened,
        picture::{Band, Body, Card, Hop, Line, Messages, Participant, Period, Plot, Shelf, Tile, TileKind, Tone},
        text::with_event,
    },
};

/// Earlier messages are folded.
const MAX_HOPS: usize = 4;

/// Returns the expressions of a row that are sampled over time.
pub(in crate::step) fn series(row: &RowKind) -> Vec<&Expr> {
    match row {
        RowKind::Plot { value, .. } => vec![value],
        RowKind::Bands(bands) => bands.iter().map(|track| &track.value).collect(),
        RowKind::Messages { .. }
        | RowKind::Cards(_)
        | RowKind::Shelf { .. }
        | RowKind::Lines { .. }
        | RowKind::Traffic(_) => Vec::new(),
    }
}

impl Context<'_> {
    pub(super) fn declared(&self, index: usize) -> (Participant, Body) {
        let row = &self.spec.rows[index];
        let key = format!("row.{}", row.name);
        let words = &self.lesson.words;
        let mut participant = Participant {
            part: format!("row:{}", row.name),
            name: self.variables.fill(words.heading(&key)),
            state: self.variables.fill_known_sentences(words.label(&key, "state").unwrap_or_default()),
            tone: Tone::Plain,
        };
        let first_series = self.spec.rows[..index].iter().map(|row| series(&row.kind).len()).sum::<usize>();
        let length_ms = self.plan.ends_at.ms_since(self.plan.opening.view.at);
        let body = match &row.kind {
            RowKind::Messages { left, right, hops } => {
                participant = self.side(left);
                Body::Messages(self.messages(&key, self.side(right), hops))
            }
            RowKind::Cards(cards) => Body::Cards(self.present(cards).map(|card| self.card(&key, card)).collect()),
            RowKind::Lines { values, items } => Body::Lines(self.lines(&key, values.as_ref(), items)),
            RowKind::Shelf { part, keys, values, bad } => {
                if let Some(part) = part {
                    participant.part = self.plan.opening.variables.fill(part);
                }
                Body::Shelf(self.shelf(keys.as_ref(), values, bad.as_ref()))
            }
            RowKind::Traffic(traffic) => Body::Traffic(self.traffic(&key, traffic)),
            RowKind::Plot { below, .. } => {
                let points = self.samples(first_series).filter_map(|(ms, value)| Some((ms, value.as_int()?))).collect();
                Body::Plot(Plot { points, length_ms, below: below.as_ref().and_then(|it| self.value(it).as_int()) })
            }
            RowKind::Bands(bands) => {
                let band = |(at, track): (usize, &Track)| {
                    let texts = fields(words.label(&key, &track.name).unwrap_or_default());
                    let none = texts.get(1).copied().or(words.label(&key, "none")).unwrap_or("None");
                    let periods = self.periods(first_series + at, none);
                    let scale = self.scale(track, first_series + at);
                    Band { name: self.plan.opening.variables.fill(texts[0]), length_ms, periods, scale }
                };
                Body::Bands(bands.iter().enumerate().map(band).collect())
            }
        };
        (participant, body)
    }

    fn side(&self, part: &str) -> Participant {
        let part = self.plan.opening.variables.fill(part);
        let mut participant = self.participant(&part);
        self.rename(&mut participant, &part);
        participant
    }

    fn messages(&self, key: &str, other: Participant, declared: &[step::Hop]) -> Messages {
        // The patterns name the participants of the premise, also if a variable has changed since.
        let premise = &self.plan.opening.variables;
        let evidence = &self.progress.evidence;
        let mut events = Vec::new();
        for (index, hop) in declared.iter().enumerate() {
            let matching = occurrences(&hop.at, &premise.scope(evidence)).unwrap_or_default();
            events.extend(matching.into_iter().filter(|it| it.event >= self.plan.opening.since).map(|it| (it, index)));
        }
        events.order_by_key(|(event, index)| (event.event, *index));
        let folded = events.len().saturating_sub(MAX_HOPS);
        let hops = events[folded..].iter().map(|(event, index)| {
            let hop = &declared[*index];
            let variables = with_event(&self.variables, event);
            let texts = fields(self.lesson.words.label(key, &hop.name).unwrap_or_default());
            Hop {
                event: event.event,
                at: event.at,
                heading: hop.heading,
                texts: [0, 1, 2].map(|at| variables.fill(texts.get(at).unwrap_or(&""))),
                is_lost: hop.lost.as_ref().is_some_and(|lost| variables.holds(lost, evidence)),
                tone: hop.tone,
            }
        });
        Messages { other, folded, hops: hops.collect() }
    }

    /// Returns the cards or lines whose condition `when` holds.
    fn present<'c>(&self, items: &'c [step::Card]) -> impl Iterator<Item = &'c step::Card> {
        items.iter().filter(|item| self.is_present(item))
    }

    pub(super) fn is_present(&self, item: &step::Card) -> bool {
        item.when.as_ref().is_none_or(|when| self.value(when).is_true())
    }

    pub(super) fn tone(&self, item: &step::Card) -> Tone {
        let holds = |condition: &Option<Expr>| condition.as_ref().is_some_and(|it| self.value(it).is_true());
        match () {
            () if holds(&item.bad) => Tone::Bad,
            () if holds(&item.good) => Tone::Good,
            () => Tone::Plain,
        }
    }

    /// Returns a line for each item of the list `values`, and then for each of `items` whose placeholders have values.
    fn lines(&self, key: &str, values: Option<&Expr>, items: &[step::Card]) -> Vec<Line> {
        let listed = match values.map(|it| self.value(it)) {
            Some(Value::List(values)) => values,
            _ => Vec::new(),
        };
        let listed = listed.iter().map(|it| Line { name: String::new(), text: it.to_string(), tone: Tone::Plain });
        let line = |item: &step::Card| {
            let text = self.lesson.words.label(key, &item.name).filter(|text| self.variables.knows(text))?;
            Some(Line { name: item.name.clone(), text: self.variables.fill(text), tone: self.tone(item) })
        };
        listed.chain(self.present(items).filter_map(line)).collect()
    }

    /// Draws a card from its line `- NAME: Title | State | State when good | State when bad`.
    pub(super) fn card(&self, key: &str, card: &step::Card) -> Card {
        let texts = fields(self.lesson.words.label(key, &card.name).unwrap_or_default());
        let tone = self.tone(card);
        let at = match tone {
            Tone::Bad => 3,
            Tone::Good => 2,
            _ => 1,
        };
        let state = texts.get(at).filter(|text| !text.is_empty()).or(texts.get(1)).unwrap_or(&"");
        let mut participant = self.participant(&self.plan.opening.variables.fill(&card.part));
        participant.name = self.plan.opening.variables.fill(texts[0]);
        if participant.tone == Tone::Plain || tone != Tone::Plain {
            participant.state = self.variables.fill_known_sentences(state);
        }
        if participant.tone == Tone::Plain {
            participant.tone = tone;
        }
        let share = |(value, max): &(Expr, Expr)| {
            let value = self.value(value).as_int().unwrap_or_default();
            value.saturating_mul(100).checked_div(self.value(max).as_int().unwrap_or_default()).unwrap_or_default()
        };
        let gauge = card.gauge.as_ref().map(|gauge| share(gauge).clamp(0, 100));
        Card { name: card.name.clone(), participant, gauge, chips: Vec::new() }
    }

    pub(super) fn shelf(&self, keys: Option<&Expr>, values: &Expr, bad: Option<&Expr>) -> Shelf {
        let [keys, values, bad] = [keys, Some(values), bad].map(|list| match list.map(|it| self.value(it)) {
            Some(Value::List(items)) => items,
            _ => Vec::new(),
        });
        let tile = |(at, value): (usize, &Value)| Tile {
            offset: at as i64,
            key: keys.get(at).filter(|key| !key.is_none()).map(ToString::to_string),
            value: if value.is_none() { "…".into() } else { shortened(&value.to_string()) },
            kind: match () {
                () if bad.get(at).is_some_and(Value::is_true) => TileKind::Wrong,
                () if value.is_none() => TileKind::Open,
                () => TileKind::Record,
            },
        };
        let folded = values.len().saturating_sub(MAX_COLUMNS as usize);
        Shelf { folded, tiles: values.iter().enumerate().skip(folded).map(tile).collect() }
    }

    /// Returns the samples of one series up to the playback position, with the milliseconds since the premise.
    fn samples(&self, series: usize) -> impl Iterator<Item = (u64, &Value)> {
        let opening = &self.plan.opening;
        let past = opening.samples.iter().take_while(|(at, _)| *at <= self.view.at);
        past.map(move |(at, values)| (at.ms_since(opening.view.at), &values[series]))
    }

    /// Returns the least top of the scale of `track`, if its values are quantities rather than states or identities.
    fn scale(&self, track: &Track, series: usize) -> Option<i64> {
        let values = || self.plan.opening.samples.iter().map(|(_, values)| &values[series]).filter(|it| !it.is_none());
        // A state store or a table holds its numbers as text.
        let is_number = |value: &Value| match value {
            Value::Text(text) => text.parse::<i64>().is_ok(),
            _ => matches!(value, Value::Int(_)),
        };
        if !values().all(is_number) {
            return None;
        }
        if let Some(max) = &track.max {
            return Some(self.value(max).as_int().unwrap_or(1));
        }

        (values().next().is_some() && !track.is_identity).then_some(1)
    }

    fn periods(&self, series: usize, none: &str) -> Vec<Period> {
        let mut periods: Vec<Period> = Vec::new();
        for (ms, value) in self.samples(series) {
            let text = if value.is_none() { none.to_owned() } else { value.to_string() };
            if let Some(last) = periods.last_mut() {
                last.to_ms = ms;
            }
            if periods.last().is_none_or(|last| last.text != text) {
                periods.push(Period { from_ms: ms, to_ms: ms, text, is_gap: value.is_none() });
            }
        }
        periods
    }
}
