//! The released names of `lab-storage`.

pub mod disk {
    pub use lab_storage::disk::{
        Disk, DiskError, DiskResult, Durability, FileId, FileSlice, MemDisk, Part, SyncTarget, mount, mount_of,
    };

    pub mod suite {
        pub use lab_storage::disk::suite::check;
    }
}

pub mod log {
    pub use lab_storage::log::{
        AbortedTxn, AppendError, Appended, Backlog, BatchMetadata, ClosedSegment, CopyError, EpochCache, Fetched,
        Flush, Log, LogConfig, LogCopy, LookupError, OpenFrom, Origin, ProducerEntry, ProducerStates, ReadError,
        RecordRules, Recovery, RemoteState, RetentionResult, SegmentData, SegmentSummary, Tiering, TimestampOffset,
        ValidBatch,
    };

    #[deprecated(since = "0.3.0", note = "renamed to `rejection`")]
    pub use self::rejection as refusal;

    pub mod checkpoint {
        pub use lab_storage::log::checkpoint::{
            CLEAN_SHUTDOWN, CLEANER_OFFSET, LOG_START_OFFSET, RECOVERY_POINT, REPLICATION_OFFSET, partition_metadata,
            read_offsets, read_partition_metadata, take_clean_shutdown, take_clean_shutdown_at, write_clean_shutdown,
            write_clean_shutdown_at, write_offsets, write_partition_metadata,
        };
    }

    pub mod cleaner {
        pub use lab_storage::log::cleaner::{Cleanable, Cleaned, Cleaning, KeyHash, OffsetMap, Step, unreadable};

        pub mod work {
            pub use lab_storage::log::cleaner::work::{ClassifiedBatch, Filter, Filtered, Keys, Work, WorkResult};

            #[deprecated(since = "0.3.0", note = "renamed to `WorkResult`")]
            pub use lab_storage::log::cleaner::work::WorkResult as Worked;
            #[deprecated(since = "0.3.0", note = "renamed to `ClassifiedBatch`")]
            pub type Judged = ClassifiedBatch;
        }
    }

    pub mod rejection {
        pub use lab_storage::log::rejection::{
            Rejection, batch_len, is_transactional, request_level_rejection, single_batch,
        };

        #[deprecated(since = "0.3.0", note = "renamed to `Rejection`")]
        pub type Refusal = Rejection;
        #[deprecated(since = "0.3.0", note = "renamed to `request_level_rejection`")]
        pub use lab_storage::log::rejection::request_level_rejection as throws_early;
        #[deprecated(since = "0.3.0", note = "renamed to `single_batch`")]
        pub use lab_storage::log::rejection::single_batch as the_batch;
    }

    pub mod remote_index {
        pub use lab_storage::log::remote_index::{
            checksum, first_record, offset_after, position_before, position_of_time,
        };
    }

    pub mod validator {
        pub use lab_storage::log::validator::{BadRecords, Origin, RecordRules, ValidBatch, validate};
    }
}
