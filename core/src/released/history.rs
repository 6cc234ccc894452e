//! The released names of `lab-history`.

pub mod history {
    pub use lab_history::{
        Anomaly, Checker, Kind, Log, Numbering, Operation, PartitionId, Position, RecordId, Records, Sink,
    };

    pub mod shared_map {
        pub use lab_history::shared_map::SharedMap;
    }
}
