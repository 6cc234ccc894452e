//! Small building blocks that every other crate uses: identifiers, time, hashing, seeded randomness, sorted
//! collections and mutation hooks.
#![forbid(unsafe_code)]

pub mod checked;
pub mod decoded;
pub mod hash;
pub mod id;
pub mod mutations;
pub mod order;
pub mod part;
pub mod pattern;
pub mod printable;
pub mod random;
pub mod secrets;
pub mod sorted;
pub mod spelling;
pub mod text;
pub mod time;
pub mod work;
