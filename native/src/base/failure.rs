//! The error type of commands: a cause, a next step and an exit code.

use std::fmt;

use lab_common::printable::printable;
use lab_protocol::wire::error::ErrorCode;

/// The exit code of a usage error.
const USAGE_CODE: u8 = 2;
/// The text between the cause and the next step when a failure is displayed.
const STEP_SEPARATOR: &str = "\n  ";

/// A command's error, which `main` prints to stderr without a backtrace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    cause: String,
    next: Option<String>,
    code: u8,
    /// The error with which a broker rejected the operation, if one did.
    pub(crate) kafka_error: Option<ErrorCode>,
}

/// The result of a `kafka-lab` command or of one of its steps. The error is a `Failure` to show to the user.
pub type Outcome<T = ()> = Result<T, Failure>;

impl Failure {
    /// Creates a failure with exit code 1.
    pub fn new(cause: impl Into<String>) -> Self {
        Self { cause: cause.into(), next: None, code: 1, kafka_error: None }
    }

    /// Creates a usage error, with exit code 2.
    pub fn usage(cause: impl Into<String>) -> Self {
        Self { cause: cause.into(), next: None, code: USAGE_CODE, kafka_error: None }
    }

    /// Creates a failure that ends the program with status `code` and no message, for example after a signal.
    pub fn exit(code: u8) -> Self {
        Self { cause: String::new(), next: None, code, kafka_error: None }
    }

    /// Returns this failure with `code` as the process's exit status.
    #[must_use]
    pub(crate) fn with_code(self, code: u8) -> Self {
        Self { code, ..self }
    }

    /// Returns this failure with control characters, including line breaks, escaped in its messages. Use it when a
    /// message quotes untrusted text, such as a name or a broker's error.
    #[must_use]
    pub fn escaped(self) -> Self {
        let escape = |text: String| printable(&text).into_owned();
        Self { cause: escape(self.cause), next: self.next.map(escape), ..self }
    }

    /// Adds a sentence that tells the user what to do next. It is printed on its own line below the cause.
    #[must_use]
    pub fn next(mut self, step: impl Into<String>) -> Self {
        self.next = Some(step.into());
        self
    }

    /// Says what the failure has left undone, before its next step.
    #[must_use]
    pub(crate) fn with_effect(mut self, effect: &str) -> Self {
        self.next = Some(self.next.map_or_else(|| effect.into(), |step| format!("{effect} {step}")));
        self
    }

    pub fn code(&self) -> u8 {
        self.code
    }

    pub fn cause(&self) -> &str {
        &self.cause
    }

    /// Whether this is a usage error, which means that the request itself is invalid.
    pub(crate) fn is_usage(&self) -> bool {
        self.code == USAGE_CODE
    }

    /// Returns the cause and the next step on one line, as the page shows them.
    pub(crate) fn one_line(&self) -> String {
        // A cause that quotes another failure, as `While::doing` makes it do, includes that failure's next step.
        let cause = self.cause.replacen(STEP_SEPARATOR, ". ", 1);
        match &self.next {
            Some(next) => format!("{cause}. {next}"),
            None => cause,
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.cause)?;
        match &self.next {
            Some(next) => write!(f, "{STEP_SEPARATOR}{next}"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for Failure {}

/// An extension trait for `Result`. Its `doing` method converts any error into a [`Failure`] that also names the
/// operation that failed.
pub(crate) trait While<T> {
    fn doing(self, what: impl FnOnce() -> String) -> Outcome<T>;
}

impl<T, E: fmt::Display> While<T> for Result<T, E> {
    fn doing(self, what: impl FnOnce() -> String) -> Outcome<T> {
        self.map_err(|error| Failure::new(format!("{}: {error}", what())))
    }
}
