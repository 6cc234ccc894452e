//! Parts that several views draw.

pub(crate) mod chip;
pub(crate) mod group;
pub(crate) mod health;
pub(crate) mod text;
