//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.

use lab_common::renamed;

use crate::{
    disk::{Disk, DiskError, DiskResult},
    log::{
        Log,
        cleaner::{Cleaning, work::WorkResult},
    },
};

impl DiskError {
    renamed!(may_pass => is_transient(&Self) -> bool);
}

impl Cleaning {
    renamed!(give_up => abort(&mut Self, log: &Log, disk: &mut dyn Disk) -> DiskResult<()>);
    renamed!(worked => handle_work_result(&mut Self, log: &Log, disk: &mut dyn Disk,
        result: &WorkResult) -> DiskResult<()>);
}
