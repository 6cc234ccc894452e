//! The tools of a lesson's author: `lesson check` and `lesson new --from`.

pub mod check;
pub mod from_session;
