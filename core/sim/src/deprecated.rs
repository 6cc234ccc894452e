//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.
#![allow(deprecated, reason = "these names refer to each other")]

use lab_client::client::{ClientConfig, Delivery, FetchedRecord};

use crate::{program::Process, sim::Scenario};

impl Scenario {
    #[deprecated(since = "0.2.0", note = "add `,quiet` to the scenario's text")]
    #[must_use]
    pub fn quiet(mut self) -> Self {
        self.traffic.clear();
        self.loads.clear();
        self.name.push_str(",quiet");
        self
    }

    #[deprecated(since = "0.2.0", note = "add `,linger=MS` to the scenario's text")]
    #[must_use]
    pub fn with_linger(mut self, linger_ms: u64) -> Self {
        for client in &mut self.clients {
            if let ClientConfig::Producer(producer) = client {
                producer.linger_ms = linger_ms;
            }
        }
        self.name = format!("{},linger={linger_ms}", self.name);
        self
    }
}

impl Process {
    #[deprecated(since = "0.2.0", note = "use `take_results`")]
    pub fn take_deliveries(&mut self) -> Vec<Delivery> {
        if let Self::Producer(producer) = self { producer.take_deliveries() } else { Vec::new() }
    }

    #[deprecated(since = "0.2.0", note = "use `take_results`")]
    pub fn take_records(&mut self) -> Vec<FetchedRecord> {
        if let Self::Consumer(consumer) = self { consumer.take_records() } else { Vec::new() }
    }
}
