//! A partition's log: as a compact `strip` of a given `size`, or as one large tile for each `record`.

pub(crate) mod interactive;
pub(crate) mod record;
pub(crate) mod size;
pub(crate) mod strip;
