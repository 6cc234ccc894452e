//! The text that the learner has typed but not submitted, kept by question so that it survives a reload.

use crate::base::storage::Storage;

pub(crate) fn load(question: &str) -> String {
    Storage::Session.get(&key(question)).unwrap_or_default()
}

/// Stores `text`, or removes the entry if that is empty.
pub(crate) fn save(question: &str, text: &str) {
    if text.is_empty() {
        Storage::Session.remove(&key(question));
    } else {
        Storage::Session.set(&key(question), text.into());
    }
}

fn key(question: &str) -> String {
    format!("kafka-lab.typed {question}")
}
