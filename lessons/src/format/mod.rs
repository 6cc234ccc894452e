//! The files that an author writes, and the validated lesson that they are read into.

pub mod citation;
pub(crate) mod diagnostic;
pub mod exercise;
pub(crate) mod fill;
pub(crate) mod line;
pub mod markdown;
pub(crate) mod model;
pub(crate) mod raw;
pub(crate) mod scene;
pub(crate) mod words;
