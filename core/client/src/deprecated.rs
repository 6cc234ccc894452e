//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.

use lab_common::renamed;

use crate::{client::Producer, tool::Tool};

impl Producer {
    renamed!(given_up => failed_records(&Self) -> u64);
}

impl Tool {
    renamed!(said => console_output(&Self) -> &str);
    renamed!(trouble => retry_cause(&Self) -> Option<String>);
}
