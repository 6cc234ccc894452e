//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.

use crate::{client::Producer, tool::Tool};

impl Producer {
    #[deprecated(since = "0.3.0", note = "renamed to `failed_records`")]
    pub fn given_up(&self) -> u64 {
        self.failed_records()
    }
}

impl Tool {
    #[deprecated(since = "0.3.0", note = "renamed to `console_output`")]
    pub fn said(&self) -> &str {
        self.console_output()
    }

    #[deprecated(since = "0.3.0", note = "renamed to `retry_cause`")]
    pub fn trouble(&self) -> Option<String> {
        self.retry_cause()
    }
}
