//! The page's state: the cluster, the models derived from its views, and the learner's progress. Nothing here draws.

pub(crate) mod backend;
pub(crate) mod breaking;
pub(crate) mod browse;
pub(crate) mod challenge;
pub(crate) mod context;
pub(crate) mod driver;
pub(crate) mod embedding;
pub(crate) mod history;
pub(crate) mod lab;
pub(crate) mod library;
pub(crate) mod model;
pub(crate) mod path;
pub(crate) mod saved;
pub(crate) mod settings;
pub(crate) mod typed;
pub(crate) mod ui;
pub(crate) mod words;
