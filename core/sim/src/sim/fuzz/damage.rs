//! The last fault of a run with safeguards: damage to any files or directories of the stopped cluster (`survival`).

use lab_common::{id::NodeId, random, sorted::SortedSet};
use lab_runtime::{
    command::AdminCommand,
    view::{Action, PathChange},
};
use lab_server::metadata::image::ConfigResource;

use super::Fuzz;
use crate::{
    program::Process,
    sim::{
        paths::ROOT,
        survival::{Conditions, Damage, Records, Stopped, is_checked, partly_removed},
    },
};

/// The settings with which a topic deletes no more records by itself.
const KEEP_ALL: [(&str, &str); 3] =
    [("retention.ms", "-1"), ("retention.bytes", "-1"), ("min.compaction.lag.ms", "86400000")];

/// The time in which the brokers apply those settings, and finish the deletions that they have begun.
const SETTLE_MS: u64 = 30_000;

/// The time for which producers write while the broker with the stale replicas is down.
const STALE_MS: u64 = 3000;

impl Fuzz {
    /// Keeps a copy of the files of `node`, which the last fault may put back.
    pub(super) fn back_up(&mut self, node: NodeId) {
        if self.world.scenario().has_safeguards {
            self.act(Action::ChangePath { node, path: ROOT.into(), change: PathChange::Backup });
        }
    }

    /// Runs one trial of random damage on the converged cluster, if it has safeguards.
    pub(super) fn survive_damage(&mut self) -> Result<(), String> {
        if !self.world.scenario().has_safeguards || !self.world.violations().is_empty() {
            return Ok(());
        }
        self.keep_all_records()?;
        let mut removed = Records::new();
        if self.rng.u8(..3) == 0 {
            // The broker that stays behind may lead again, and may have compacted further than the others.
            removed = partly_removed(&self.world);
            self.leave_broker_behind().ok_or("stopped before the end")?;
        }

        let conditions = Conditions {
            is_crash: self.rng.u8(..4) == 0,
            has_late_broker: self.rng.u8(..4) == 0,
            has_second_damage: self.rng.u8(..3) == 0,
            ..Conditions::default()
        };
        let mut stopped = Stopped::after(&mut self.world, conditions);
        stopped.excuse(&mut self.world, &removed);
        self.faults += 1;
        while self.world.halted().is_none() {
            let damage = Damage::random(&self.world, &self.servers(), &mut self.rng);
            // A copy of the world gets the writes. It is kept only if the run's link has to show them.
            let mut written = self.world.clone();
            let result = stopped.trial_with_writes(&mut written, &damage, &mut self.rng.clone()).unwrap_or(Ok(()));
            if result.is_err() || written.halted().is_some() {
                self.world = written;
                return result;
            }

            if let Some(result) = stopped.trial(&mut self.world, &damage, &mut self.rng) {
                return result;
            }
        }
        Ok(())
    }

    /// Gives each checked topic the settings of [`KEEP_ALL`]. Every request opens a connection, which a
    /// `connection_creation_rate` quota may close (KIP-612), so those without effect are sent again.
    fn keep_all_records(&mut self) -> Result<(), String> {
        let mut missing = self.missing_settings();
        loop {
            for command in &missing {
                self.act(Action::Admin { command: command.clone() });
            }
            self.advance_to(self.world.now().plus_ms(SETTLE_MS)).ok_or("stopped before the end")?;

            let sent = std::mem::replace(&mut missing, self.missing_settings());
            let Some(command) = missing.first() else { return Ok(()) };
            if missing == sent {
                return Err(format!(
                    "a converged cluster accepts settings: `{}` had no effect",
                    command.words().join(" ")
                ));
            }
        }
    }

    /// Returns a command for each setting of [`KEEP_ALL`] that no broker has for a checked topic.
    fn missing_settings(&self) -> Vec<AdminCommand> {
        let is_set = |topic: &str, key, value| {
            self.world.nodes.iter().any(|node| match &node.process {
                Some(Process::Broker(broker)) => {
                    broker.image().config(&ConfigResource::topic(topic), key) == Some(value)
                }
                _ => false,
            })
        };

        let mut missing = Vec::new();
        let topics = self.world.view().headline().into_iter().map(|it| it.partition.name.topic);
        for topic in topics.filter(|topic| is_checked(topic)).collect::<SortedSet<_>>() {
            for (key, value) in KEEP_ALL.into_iter().filter(|(key, value)| !is_set(&topic, *key, *value)) {
                missing.push(AdminCommand::Config { topic: topic.clone(), key: key.into(), value: value.into() });
            }
        }
        missing
    }

    /// Stops one of several brokers, and writes records that its replicas miss.
    fn leave_broker_behind(&mut self) -> Option<()> {
        let brokers = &self.world.scenario().brokers;
        if brokers.len() < 2 {
            return Some(());
        }
        let node = brokers[random::index(&mut self.rng, brokers.len())];
        self.act(Action::Stop { node });

        for records_per_second in [5, 0] {
            for producer in self.producers() {
                self.load(producer, records_per_second);
            }
            self.advance_to(self.world.now().plus_ms(STALE_MS))?;
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{Session, World};

    #[test]
    fn retention_is_turned_off_although_a_quota_closes_connections() {
        let scenario = "brokers=1,topic a rf=1,topic b rf=1,topic c rf=1,retention.ms=10000,quota.window.num=5,\
                        quota ips/<default> connection_creation_rate=1";
        let mut fuzz = Fuzz::of(World::from_session(&Session::new(scenario, 1)).unwrap());
        fuzz.world.run_for(20_000);
        let expiring = |fuzz: &Fuzz| {
            let replicas = fuzz.world.view().nodes.into_iter().filter_map(|it| it.broker).flat_map(|it| it.replicas);
            replicas.filter(|it| it.retention_ms == Some(10_000)).count()
        };
        assert!(expiring(&fuzz) >= 3);

        assert_eq!(fuzz.keep_all_records(), Ok(()));
        assert_eq!(expiring(&fuzz), 0);
        assert!(fuzz.world.actions().len() > 3 * KEEP_ALL.len(), "no request was lost");
    }
}
