//! Search over lessons, terms, settings, errors and interview questions. It needs no server, so it works offline.
//!
//! `field` is part of the first screen. The rest runs only after the field gets the focus: `results` renders what `index`
//! chooses, `query` tells a name from a sentence, `catalog` lists what can be found, `ranking` scores it, `logs` finds it in
//! pasted text, and `text` splits and compares words.

mod catalog;
mod field;
mod index;
mod logs;
mod query;
mod ranking;
mod results;
mod text;

pub(super) use field::SearchField;

/// The length of the handbook's filter, and of a name or a log line that is ranked by its words.
pub(super) const MAX_QUERY_CHARS: usize = 100;
/// The length of the search field, which is enough for a stack trace with its causes.
const MAX_PASTED_CHARS: usize = 50_000;
