//! The content of a `link` row: actors, the rates of the streams between them, and the limits on those streams.

use super::{Card, Tone};

#[derive(Clone, Debug, PartialEq)]
pub struct Traffic {
    pub endpoints: Vec<StreamEndpoint>,
    pub streams: Vec<Stream>,
    /// The rate that a wire of the full width stands for.
    pub full_rate: i64,
}

/// An actor at which streams begin or end.
#[derive(Clone, Debug, PartialEq)]
pub struct StreamEndpoint {
    pub card: Card,
    /// Its position along the flow. Each stream leads from one stage to the next.
    pub stage: usize,
    /// The number of records that wait in it, and the number for which it has space.
    pub pile: Option<(i64, i64)>,
    /// The limit that its outgoing streams share.
    pub limit: Option<Rate>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Stream {
    /// The indices of its endpoints.
    pub from: usize,
    pub to: usize,
    pub rate: Rate,
    pub limit: Option<Rate>,
}

/// A measured or permitted rate, with its label.
#[derive(Clone, Debug, PartialEq)]
pub struct Rate {
    pub value: i64,
    pub text: String,
    pub tone: Tone,
}

impl Traffic {
    pub(super) fn marks(&self) -> Vec<String> {
        let limit = |limit: Option<&Rate>| limit.map(|it| format!(", {}", it.text)).unwrap_or_default();
        let mut marks = Vec::new();
        for endpoint in &self.endpoints {
            marks.push(format!("{}{}", endpoint.card, limit(endpoint.limit.as_ref())));
        }
        for stream in &self.streams {
            let [from, to] = [stream.from, stream.to].map(|index| &self.endpoints[index].card.participant.name);
            marks.push(format!("{from} to {to}: {}{}", stream.rate.text, limit(stream.limit.as_ref())));
        }
        marks
    }
}
