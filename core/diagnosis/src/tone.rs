//! The tone of a state or a sentence, such as good or bad.

/// The meaning of a part's state or of a sentence. A picture gives each tone one colour.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tone {
    #[default]
    Plain,
    Good,
    Bad,
    Leader,
    /// A broker that has become the leader during the step.
    NewLeader,
    Down,
    /// Something that does not exist or run yet.
    Absent,
}
