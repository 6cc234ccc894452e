//! An ordered map and an ordered set with the interface of `BTreeMap` and `BTreeSet`, in a fraction of their code.
//!
//! The compiler generates a collection's code again for each type of key and value, and the project has hundreds of such
//! types. A B-tree brings its rebalancing each time, and every `collect()` into one brings a sort as well. These types
//! are sorted vectors, which are cut into chunks so that an insertion into a large map moves few entries.
//!
//! They iterate, compare, hash, print and serialize exactly as the B-trees do.

mod entry;
mod iter;
mod map;
mod set;

#[cfg(test)]
mod tests;

pub use self::{
    entry::{Entry, OccupiedEntry, VacantEntry},
    map::SortedMap,
    set::SortedSet,
};
