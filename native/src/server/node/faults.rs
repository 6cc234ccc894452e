//! The request faults of one broker. Their counts are for the whole cluster, whose nodes may be separate processes.

use std::{
    fs::{self, OpenOptions},
    io::{Seek, Write},
    path::PathBuf,
};

use lab_common::id::Uuid;
use lab_grader::fault::{Injector, RequestFault, Target};
use serde::{Deserialize, Serialize};

use super::{machine::Viewed, tape::Taped};

/// A request fault, with the file that counts its firings. A node appends one byte for each, which is atomic.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CountedFault {
    pub(crate) fault: RequestFault,
    pub(crate) counter: PathBuf,
}

impl CountedFault {
    pub(crate) fn fired(&self) -> u64 {
        fs::metadata(&self.counter).map_or(0, |file| file.len()).min(self.fault.count.unwrap_or(u64::MAX))
    }

    /// Counts a firing, and returns whether it is within the rule's count. A cleared rule has no file.
    fn claim(&self) -> bool {
        let file = OpenOptions::new().append(true).open(&self.counter);
        let number = file.and_then(|mut file| file.write_all(b".").and_then(|()| file.stream_position()));
        number.is_ok_and(|number| self.fault.count.is_none_or(|count| number <= count))
    }
}

pub(super) fn set<M: Viewed>(injector: &mut Injector<Taped<M>>, faults: Vec<CountedFault>) {
    injector.set_rules(faults.into_iter().map(|it| (it.fault.clone(), Box::new(move || it.claim()) as _)));
}

impl<M: Viewed> Target for Taped<M> {
    fn topic_id(&self, name: &str) -> Option<Uuid> {
        self.machine.metadata().topic_id(name)
    }
}
