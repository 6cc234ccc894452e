//! The declaration of a `link` row, and the order of its actors along the flow.

use lab_sim::goal::Expr;

use super::Card;

/// The placeholder for the rate in the label of a stream or limit.
pub(super) const PER_SECOND: &str = "per_second";

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Traffic {
    pub endpoints: Vec<StreamEndpoint>,
    /// Each stream, with the indices of its sender and receiver.
    pub streams: Vec<(Rate, [usize; 2])>,
    /// Each limit, with the name of the actor or stream that it limits.
    pub limits: Vec<(Rate, String)>,
    pub full_rate: Expr,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct StreamEndpoint {
    pub card: Card,
    pub stage: usize,
    /// The number of waiting records, and the most that are drawn.
    pub pile: Option<(Expr, Expr)>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Rate {
    /// Its name and conditions.
    pub item: Card,
    pub measure: Measure,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Measure {
    Value(Expr),
    /// The records per second of the recent events that match `at`, or their bytes if a record has a `size`.
    Events {
        at: Expr,
        size: Option<Expr>,
    },
}

impl Traffic {
    /// Puts each receiver one stage after its sender, and the actors without a stream last. Returns whether that is
    /// possible, which it is not with a loop, or with a stream that would pass an actor.
    pub(super) fn arrange(&mut self) -> bool {
        let endpoints = &mut self.endpoints;
        for _ in 0..endpoints.len() {
            for &(_, [from, to]) in &self.streams {
                endpoints[to].stage = endpoints[to].stage.max(endpoints[from].stage + 1);
                endpoints[from].stage = endpoints[to].stage - 1;
            }
        }

        let last = self.streams.iter().map(|(_, [_, to])| endpoints[*to].stage + 1).max().unwrap_or_default();
        for (index, endpoint) in endpoints.iter_mut().enumerate() {
            if !self.streams.iter().any(|(_, ends)| ends.contains(&index)) {
                endpoint.stage = last;
            }
        }
        self.streams.iter().all(|(_, [from, to])| endpoints[*from].stage + 1 == endpoints[*to].stage)
    }
}
