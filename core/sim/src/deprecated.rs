//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.
#![allow(deprecated, reason = "these names refer to each other")]

use bytes::Bytes;
use lab_client::client::{ClientConfig, Delivery, FetchedRecord};
use lab_common::id::{ConnId, NodeId};
use lab_runtime::seam::Time;
use lab_server::broker::Broker;
use lab_storage::disk::MemDisk;

use crate::{
    goal::{Evidence, ProcessingAnomaly},
    program::Process,
    sim::{
        Scenario, World,
        check::{Checks, Findings},
    },
};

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

impl Evidence {
    #[deprecated(since = "0.3.0", note = "renamed to `processing_anomalies`")]
    pub fn mishaps(&self) -> Vec<ProcessingAnomaly> {
        self.processing_anomalies()
    }
}

impl Checks {
    #[deprecated(since = "0.3.0", note = "renamed to `on_response`")]
    pub fn answered(
        &mut self,
        (id, process, disk): (NodeId, &Process, &MemDisk),
        conn: ConnId,
        frame: &Bytes,
        found: &mut Findings,
    ) {
        self.on_response((id, process, disk), conn, frame, found)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `on_request`")]
    pub fn asked(&mut self, id: NodeId, process: &Process, conn: ConnId, frame: &Bytes, now: Time) {
        self.on_request(id, process, conn, frame, now)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `check_acknowledged`")]
    pub fn at_rest(&mut self, id: NodeId, broker: &Broker, disk: &MemDisk, found: &mut Findings) {
        self.check_acknowledged(id, broker, disk, found)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `election_requested`")]
    pub fn election_asked_for(&mut self) {
        self.election_requested()
    }
}

impl World {
    #[deprecated(since = "0.3.0", note = "renamed to `request`")]
    pub fn ask(&mut self, server: NodeId, frame: Bytes, limit_ms: u64) -> crate::sim::ExternalResponse {
        self.request(server, frame, limit_ms)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `request_as`")]
    pub fn ask_as(
        &mut self,
        principal: &str,
        server: NodeId,
        frame: Bytes,
        limit_ms: u64,
    ) -> crate::sim::ExternalResponse {
        self.request_as(principal, server, frame, limit_ms)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `check_quiescent`")]
    pub fn check_at_rest(&mut self, limit_ms: u64) {
        self.check_quiescent(limit_ms)
    }
}
