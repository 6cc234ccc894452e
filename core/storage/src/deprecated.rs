//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.

use crate::{
    disk::{Disk, DiskError, DiskResult},
    log::{
        Log,
        cleaner::{Cleaning, work::WorkResult},
    },
};

impl DiskError {
    #[deprecated(since = "0.3.0", note = "renamed to `is_transient`")]
    pub fn may_pass(&self) -> bool {
        self.is_transient()
    }
}

impl Cleaning {
    #[deprecated(since = "0.3.0", note = "renamed to `abort`")]
    pub fn give_up(&mut self, log: &Log, disk: &mut dyn Disk) -> DiskResult<()> {
        self.abort(log, disk)
    }

    #[deprecated(since = "0.3.0", note = "renamed to `handle_work_result`")]
    pub fn worked(&mut self, log: &Log, disk: &mut dyn Disk, result: &WorkResult) -> DiskResult<()> {
        self.handle_work_result(log, disk, result)
    }
}
