//! Whole pages, which arrange the views, and the page's keyboard and script interfaces.

pub(crate) mod breaking;
pub(crate) mod bridge;
pub(crate) mod browse;
pub(crate) mod campaign;
pub(crate) mod challenge;
pub(crate) mod design;
pub(crate) mod embed;
pub(crate) mod frame;
pub(crate) mod home;
pub(crate) mod interview;
pub(crate) mod keys;
pub(crate) mod live_lesson;
pub(crate) mod plain;
pub(crate) mod sandbox;
pub(crate) mod shell;
pub(crate) mod site;
