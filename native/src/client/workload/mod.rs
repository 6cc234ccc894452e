//! A scenario on a real cluster. `topics` sets up its initial state, and `clients` runs its clients, of which `member`
//! is one consumer.

pub(crate) mod clients;
mod member;
pub(crate) mod topics;
