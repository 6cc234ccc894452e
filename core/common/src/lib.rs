//! Small building blocks that every other crate uses: identifiers, time, hashing, seeded randomness and mutation hooks.
#![forbid(unsafe_code)]

pub mod hash;
pub mod id;
pub mod part;
pub mod pattern;
pub mod printable;
pub mod random;
pub mod time;
pub mod zoo;
