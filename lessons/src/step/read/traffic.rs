//! Reads and validates a `link` row.

use crate::{
    format::model::Reader,
    step::{
        raw::{RawItem, RawRow},
        traffic::{Measure, Rate, StreamEndpoint, Traffic},
    },
};

impl Reader<'_> {
    pub(super) fn traffic(&mut self, row: &RawRow, names: &[String]) -> Option<Traffic> {
        let full_rate = self.required_expr(&row.kind, &row.max, "max", names)?;
        let mut traffic = Traffic { endpoints: Vec::new(), streams: Vec::new(), limits: Vec::new(), full_rate };
        let is_stream = |item: &RawItem| item.from.is_some() || item.to.is_some();
        let mut known: Vec<&str> = Vec::new();

        for item in row.items.iter().filter(|item| !is_stream(item) && item.limits.is_none()) {
            let pile = match self.optional(&item.waiting, names) {
                Some(waiting) => Some((waiting, self.required_expr(&item.name, &item.max, "max", names)?)),
                None => None,
            };
            traffic.endpoints.push(StreamEndpoint { card: self.card(item, names), stage: 0, pile });
            known.push(item.name.get_ref());
        }

        for item in row.items.iter().filter(|item| is_stream(item)) {
            let actors = &known[..traffic.endpoints.len()];
            let from = self.required(&item.name, &item.from, "from")?;
            let to = self.required(&item.name, &item.to, "to")?;
            let ends = [self.one_of(from, actors)?, self.one_of(to, actors)?];
            traffic.streams.push((self.rate(item, names)?, ends));
            known.push(item.name.get_ref());
        }

        for item in &row.items {
            let Some(limited) = &item.limits else { continue };
            if is_stream(item) {
                self.report(
                    self.lesson,
                    limited,
                    "a stream cannot also be a limit",
                    "give the limit an item of its own",
                );
            }
            self.one_of(limited, &known)?;
            traffic.limits.push((self.rate(item, names)?, limited.get_ref().clone()));
        }

        let is_arranged = traffic.arrange();
        if !is_arranged {
            let problem = "the streams form a loop, or one of them bypasses an actor";
            self.report(self.lesson, &row.kind, problem, "draw that stream in another row");
        }
        Some(traffic)
    }

    fn rate(&mut self, item: &RawItem, names: &[String]) -> Option<Rate> {
        let measure = match &item.at {
            Some(at) => Measure::Events { at: self.pattern(at, names)?.0, size: self.optional(&item.value, names) },
            None => Measure::Value(self.required_expr(&item.name, &item.value, "value", names)?),
        };
        Some(Rate { item: self.plain_card(item, names), measure })
    }
}
