//! A client's most recent error.

use std::ops::Deref;

use lab_protocol::wire::error::ErrorCode;

/// The text of an error, with its code if it came from a response.
#[derive(Clone, Debug)]
pub(super) struct LastError {
    pub code: Option<ErrorCode>,
    pub text: String,
}

impl LastError {
    pub(super) fn of(code: ErrorCode) -> Self {
        Self { code: Some(code), text: code.name().into() }
    }

    pub(super) fn new(text: impl Into<String>) -> Self {
        Self { code: None, text: text.into() }
    }
}

impl Deref for LastError {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}
