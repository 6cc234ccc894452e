//! Reads, decodes and formats records for the browser and for `consume` and `produce`.
//!
//! A [`Scan`] sends plain Fetch requests instead of running a consumer, because it must read backward and see what a
//! consumer hides: transaction markers, and the outcome of each record's transaction. It joins no group.

mod codec;
mod fetch;
mod lane;
pub(crate) mod lines;
pub(crate) mod offsets;
mod record;
mod scan;
mod states;
mod stream;
mod subjects;

pub(crate) use self::{
    codec::{Decoded, Decoder, Encoder, Role, bytes_of_hex, text_of},
    record::{Entry, Part, Record},
    scan::{Query, Scan, Start, Step},
    states::States,
    stream::stream,
};
