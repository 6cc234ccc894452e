//! The drawing parts behind the scenes, the Sandbox and the other views.

pub(crate) mod chip;
pub(crate) mod command;
pub(crate) mod group;
pub(crate) mod health;
pub(crate) mod markdown;
pub(crate) mod meaning;
pub(crate) mod menu;
pub(crate) mod mirror;
pub(crate) mod parts;
pub(crate) mod project;
pub(crate) mod record;
pub(crate) mod text;
