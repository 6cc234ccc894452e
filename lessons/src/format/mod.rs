//! The files that an author writes, and the validated lesson that they are read into.

pub mod citation;
pub mod diagnostic;
pub mod exercise;
pub mod fill;
pub mod line;
pub mod markdown;
pub mod model;
pub(crate) mod raw;
pub mod scene;
pub mod words;
