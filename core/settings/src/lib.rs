//! Reads a service's Kafka settings as people write them, for Break my settings.
//!
//! Only a [`Key`] with a [`Value`] leaves the reader, and neither can hold text. No secret can therefore reach a link,
//! storage or the output.
#![forbid(unsafe_code)]

mod key;
mod settings;

mod reading;

mod forms;
mod syntax;

mod draft;
mod names;
mod values;

mod defaults;
mod rules;
mod spelling;

mod examples;

pub use examples::{EXAMPLES, Example, FORMS};
pub use key::{Key, Part, Value, Word};
pub use reading::{Error, File, MAX_BYTES, MAX_FILES, Note, Reading, read};
pub use settings::{Origin, Setting, Settings};
