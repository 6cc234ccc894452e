//! The request faults of a cluster. They last until they are removed or the cluster stops, also across a broker's
//! restart.

use std::{fs, path::PathBuf};

use lab_grader::fault::{FaultRule, RequestFault};
use serde::{Deserialize, Serialize};

use super::Supervisor;
use crate::server::node::{channel::Order, faults::CountedFault};

const MAX_FAULTS: usize = 100;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FaultChange {
    List,
    Add(FaultRule),
    /// Removes the rule with this ID.
    Delete(usize),
    Clear,
}

/// A request fault that is set on a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActiveFault {
    /// Its number, from 1, in the order in which the rules were added. The first rule that fires on a request applies.
    pub id: usize,
    #[serde(flatten)]
    pub fault: RequestFault,
    /// The number of requests that it has affected.
    pub fired: u64,
}

/// A rule as the commands and the HTTP routes list it. Its JSON extends that of [`ActiveFault`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ListedFault {
    pub id: usize,
    #[serde(flatten)]
    pub fault: FaultRule,
    pub fired: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

impl ListedFault {
    pub(crate) fn into_active(self) -> ActiveFault {
        ActiveFault { id: self.id, fault: self.fault.into_basic(), fired: self.fired }
    }
}

impl Supervisor {
    /// Applies `change`, and returns the faults that are then set.
    pub(super) fn change_faults(&mut self, change: FaultChange) -> Result<Vec<ListedFault>, String> {
        match change {
            FaultChange::List => {}
            FaultChange::Add(_) if self.faults.len() == MAX_FAULTS => {
                return Err(format!("a cluster has at most {MAX_FAULTS} request faults; clear them first"));
            }
            FaultChange::Add(fault) => {
                let fault = fault.checked()?;
                let counter = self.counters().join(self.clock.time().0.to_string());
                let created = fs::create_dir_all(self.counters()).and_then(|()| fs::write(&counter, ""));
                created.map_err(|error| format!("cannot create {}: {error}", counter.display()))?;
                self.last_fault_id += 1;
                self.faults.push(CountedFault { id: self.last_fault_id, fault, counter });
                self.send_faults();
            }
            FaultChange::Delete(id) => {
                let index = self.faults.iter().position(|fault| fault.id == id);
                let deleted = self.faults.remove(index.ok_or_else(|| format!("no request fault has the ID {id}"))?);
                // A file that stays behind is removed with its directory.
                let _ = fs::remove_file(deleted.counter);
                self.send_faults();
            }
            FaultChange::Clear => {
                self.clear_faults();
                self.send_faults();
            }
        }
        let describe = |it: &CountedFault| ListedFault {
            id: it.id,
            fault: it.fault.clone(),
            fired: it.fired(),
            warning: it.fault.warning(),
        };
        Ok(self.faults.iter().map(describe).collect())
    }

    fn send_faults(&self) {
        self.nodes.values().for_each(|node| node.order(Order::Faults { faults: self.faults.clone() }));
    }

    pub(super) fn clear_faults(&mut self) {
        self.faults.clear();
        self.last_fault_id = 0;
        // There is none unless a fault was added.
        let _ = fs::remove_dir_all(self.counters());
    }

    fn counters(&self) -> PathBuf {
        self.layout.dir.join("fault-counters")
    }
}
