//! The request faults of one broker. Their counts are for the whole cluster, whose nodes may be separate processes.

use std::{
    fs::{self, OpenOptions},
    io::{Seek, Write},
    path::PathBuf,
};

use lab_common::id::Uuid;
use lab_grader::fault::{FaultRule, Injector, SharedRule, Target};
use serde::{Deserialize, Serialize};

use super::{machine::Viewed, recorder::Recorded};

/// A request fault, with the file that counts the requests that match it. A node appends one byte for each, which is
/// atomic.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CountedFault {
    pub(crate) id: usize,
    pub(crate) fault: FaultRule,
    pub(crate) counter: PathBuf,
}

impl CountedFault {
    pub(crate) fn fired(&self) -> u64 {
        self.fault.fired(fs::metadata(&self.counter).map_or(0, |file| file.len()))
    }

    /// Counts a matching request, and returns its number. A deleted rule has no file.
    fn count_match(&self) -> Option<u64> {
        let mut file = OpenOptions::new().append(true).open(&self.counter).ok()?;
        file.write_all(b".").ok()?;
        file.stream_position().ok()
    }
}

pub(super) fn set<M: Viewed>(injector: &mut Injector<Recorded<M>>, faults: Vec<CountedFault>) {
    injector.set_rules(faults.into_iter().map(|it| SharedRule {
        id: it.id,
        fault: it.fault.clone(),
        count_match: Box::new(move || it.count_match()),
    }));
}

impl<M: Viewed> Target for Recorded<M> {
    fn topic_id(&self, name: &str) -> Option<Uuid> {
        self.machine.metadata().topic_id(name)
    }
}
