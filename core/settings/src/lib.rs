//! Reads a service's Kafka settings as people write them, for Break my settings.
//!
//! A value leaves the reader only as a [`Key`] with a [`Value`], and neither can hold text. The only text that it passes
//! on is the name of a topic, a service or a profile, so no secret can reach a link, storage or the output.
#![forbid(unsafe_code)]

mod client;
mod key;
mod settings;

mod reading;

mod forms;
mod syntax;

mod draft;
mod names;
mod unit;
mod values;

mod defaults;
mod rules;
mod subjects;

mod link;
mod rewrite;
mod spelling;

mod examples;

pub use client::Client;
pub use examples::{EXAMPLES, Example, FORMS};
pub use key::{Key, Part, Value, Word};
pub use link::{from_link, to_link};
pub use reading::{Error, File, Gap, MAX_BYTES, MAX_FILES, Note, Options, Place, Reading, Topic, read};
pub use rewrite::{Rewrite, Rewritten, rewrite};
pub use settings::{Origin, Setting, Settings};
pub use subjects::{Source, Subject};
