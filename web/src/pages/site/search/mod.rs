//! Search over lessons, terms, settings, errors and interview questions. It uses only compiled-in data, so it works offline.
//!
//! `field` is part of the first screen. The rest runs only after the field gets the focus: `results` renders what `index`
//! ranks, `catalog` lists what can be found, and `text` splits and compares words.

mod catalog;
mod field;
mod index;
mod results;
mod text;

pub(super) use field::SearchField;

/// The maximum number of characters that the user can type into the search field, or into the handbook's filter field.
pub(super) const MAX_QUERY_CHARS: usize = 100;
