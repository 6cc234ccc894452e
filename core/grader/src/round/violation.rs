//! The kinds of violation, and their names in a report.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ViolationKind {
    /// A record never arrived, or a table lacks its key.
    Lost,
    /// A record arrived more often than the challenge allows.
    Duplicated,
    /// The records of a key lost their order.
    Reordered,
    /// The program sent a value that does not belong at its destination.
    Unexpected,
    /// The program posted the wrong text for an Avro record.
    Misread,
    /// The program exited at an Avro record whose schema had changed.
    Undecoded,
    /// An output record has another key than its input.
    WrongKey,
    /// A dead letter has another value than its input.
    Altered,
    /// The program reported a record as failed, although Kafka did not reject it.
    FalseAlarm,
    /// A table has an old value for a key.
    Stale,
    /// An offset commit passed a record that the program never fetched.
    Skipped,
    /// The program stopped making progress.
    Stalled,
    /// The program exceeded the round's time limit.
    TooSlow,
    /// The program exited before it connected to Kafka.
    Crashed,
    /// The program kept exiting without making progress.
    CrashLoop,
    /// The program printed too much.
    Flooded,
    /// The program did not connect to Kafka in time.
    NoConnection,
    /// A producer stored every record, but exited with an error.
    ExitStatus,
    /// The program did not use the challenge's consumer group.
    NoGroup,
    /// On SIGTERM, the program did not exit or did not leave its group.
    NoLeave,
    /// The program kept leaving its group without committing what it had fetched.
    RebalanceLoop,
    /// The program left a transaction open.
    OpenTransaction,
}

impl ViolationKind {
    /// The kinds that mean that the program does not work at all.
    pub(crate) const BROKEN: [Self; 5] =
        [Self::Crashed, Self::CrashLoop, Self::Flooded, Self::NoConnection, Self::Stalled];

    /// Whether a correct program can cause it on a machine that is too busy.
    pub(crate) fn is_time_limit(self) -> bool {
        matches!(self, Self::Stalled | Self::NoConnection | Self::RebalanceLoop)
    }

    /// Returns the text of [`Violation::kind`](crate::report::Violation::kind), which is part of the report's format.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Lost => "lost",
            Self::Duplicated => "duplicated",
            Self::Reordered => "reordered",
            Self::Unexpected => "unexpected",
            Self::Misread => "misread",
            Self::Undecoded => "undecoded",
            Self::WrongKey => "wrong-key",
            Self::Altered => "altered",
            Self::FalseAlarm => "false-alarm",
            Self::Stale => "stale",
            Self::Skipped => "skipped",
            Self::Stalled => "stalled",
            Self::TooSlow => "too-slow",
            Self::Crashed => "crashed",
            Self::CrashLoop => "crash-loop",
            Self::Flooded => "flooded",
            Self::NoConnection => "no-connection",
            Self::ExitStatus => "exit-status",
            Self::NoGroup => "no-group",
            Self::NoLeave => "no-leave",
            Self::RebalanceLoop => "rebalance-loop",
            Self::OpenTransaction => "open-transaction",
        }
    }
}
