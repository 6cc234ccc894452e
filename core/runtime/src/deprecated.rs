//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.
#![allow(deprecated, reason = "these names refer to each other")]

use std::ops::Deref;

use lab_common::id::{NodeId, TopicPartition};

use crate::view::{ClientView, ClusterView, ConnectedClient, PartitionView, PositionView, ReplicaView};

impl ClusterView {
    #[deprecated(since = "0.2.0", note = "use `connected_clients`")]
    pub fn clients(&self) -> Vec<ConnectedClient> {
        self.connected_clients()
    }
}

impl ClientView {
    #[deprecated(since = "0.2.0", note = "use `NodeId::FIRST_CLIENT`")]
    pub const FIRST_ID: i32 = NodeId::FIRST_CLIENT;

    #[deprecated(since = "0.2.0", note = "use `ConnectedClient::id_of`")]
    pub fn id_of(client_id: &str, address: &str) -> NodeId {
        ConnectedClient::id_of(client_id, address)
    }
}

/// These views had the fields `topic` and `partition`, which are now inside `name`. They can still be read directly.
macro_rules! deref_to_name {
    ($($view:ty),*) => {$(
        impl Deref for $view {
            type Target = TopicPartition;

            fn deref(&self) -> &TopicPartition {
                &self.name
            }
        }
    )*};
}
deref_to_name!(PartitionView, PositionView, ReplicaView);
