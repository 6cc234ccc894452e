//! The text that the learner has typed but not submitted, kept by question so that it survives a reload.

use std::cell::Cell;

use crate::base::storage::Storage;

thread_local! {
    /// The question whose text was loaded last.
    static SHOWN: Cell<String> = const { Cell::new(String::new()) };
}

pub(crate) fn load(question: &str) -> String {
    SHOWN.set(question.into());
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

/// Removes the text of the question on screen, which the learner leaves without an answer.
pub(crate) fn discard() {
    save(&SHOWN.take(), "");
}

fn key(question: &str) -> String {
    format!("kafka-lab.typed {question}")
}
