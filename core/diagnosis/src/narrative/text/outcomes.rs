//! The endings that say what an action has led to, where that is neither a harm nor a change of the cluster's metadata.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::EventKind,
    view::{Action, ProcessState, RemoteStorageFault},
};

use super::{Effect, Harm, HarmKind, NarrativeWriter, Step, Symptom, Tone, blockage, words};
use crate::{
    cluster::{leader_log, serves},
    narrative::application::{MAX_SYMPTOMS, REPLAY_MS, Resumption},
    status::{security, tiered},
};

impl NarrativeWriter<'_> {
    pub(super) fn outcomes(&self, harms: &[Harm]) -> Vec<Step> {
        let mut steps = Vec::from_iter(self.resumptions().find_map(|(consumer, how)| self.resumption(consumer, how)));
        steps.extend(self.exactly_once(harms));

        // These describe the present, which a later action may have changed.
        let is_latest = self.later.iter().all(|it| it.began > self.view.at || (!it.is_by_user && it.note.is_none()));
        if is_latest && (self.narrative.is_by_user || self.narrative.note.is_some()) {
            steps.extend(
                [self.single_replica(), self.denial(), self.throttle(), self.upload_backlog()].into_iter().flatten(),
            );
        }
        steps
    }

    /// Whether a static member has returned without a rebalance.
    pub(super) fn kept_assignment(&self) -> bool {
        self.resumptions().any(|(_, how)| matches!(how, Resumption::KeptAssignment { .. }))
    }

    fn resumptions(&self) -> impl Iterator<Item = (NodeId, &Resumption)> {
        self.symptoms().filter_map(|(_, it)| match it {
            Symptom::Resumed { consumer, how } => Some((*consumer, how)),
            _ => None,
        })
    }

    fn resumption(&self, consumer: NodeId, how: &Resumption) -> Option<Step> {
        let name = words::client(self.view, consumer);
        let text = match how {
            Resumption::KeptAssignment { group } => {
                format!("Group {group} did not rebalance: {name} has the same partitions as before.")
            }
            Resumption::Restored { changelog, records: 0 } => {
                format!("{name} took over a task with no record to restore from {changelog}.")
            }
            Resumption::Restored { changelog, records } => {
                format!("{name} restored a state store from {} in {changelog}.", words::count(records, "record"))
            }
            Resumption::Replayed { partition, .. } => {
                // The count is complete only once the replay is over, and if every read was kept.
                let is_complete = self.view.at.ms_since(self.narrative.began) >= REPLAY_MS
                    && self.narrative.symptoms.len() < MAX_SYMPTOMS;
                leader_log(self.view, partition)?.cleaned_to.filter(|_| is_complete)?;

                let (records, last) = self.replayed();
                let records = words::count(records, "record");
                format!("{name} read up to offset {last}, but got only {records}: compaction had removed the others.")
            }
        };
        Some(self.ending(words::part(self.view, consumer), text, Tone::Good))
    }

    /// Returns the number of records that were read again, and the highest offset among them.
    fn replayed(&self) -> (u64, i64) {
        let mut records = 0;
        let mut highest = 0;
        for (_, how) in self.resumptions() {
            if let Resumption::Replayed { first, last, .. } = how {
                records += last.abs_diff(*first) + 1;
                highest = highest.max(*last);
            }
        }
        (records, highest)
    }

    /// An offset that was not committed belongs to an aborted transaction, and so does the record's output (KIP-98).
    fn exactly_once(&self, harms: &[Harm]) -> Option<Step> {
        let reader = harms.iter().find(|it| it.kind == HarmKind::ReadTwice)?.client?;
        harms.iter().find(|it| it.kind == HarmKind::Aborted)?;
        // A topology's steps may also write outside Kafka.
        let mut applications = self.view.applications().filter(|it| it.topology.is_none());
        let into = &applications.find(|it| it.consumer.id == reader && it.producer.transactional_id.is_some())?.into;

        let text = format!("With read_committed, {into} has no duplicate: the first attempt was aborted.");
        Some(self.ending(words::part(self.view, reader), text, Tone::Good))
    }

    /// A write with `acks=all` waits only for the current ISR (`Partition.checkEnoughReplicasReachOffset`).
    fn single_replica(&self) -> Option<Step> {
        self.view.writers().find(|it| it.acks == "all" && it.process == ProcessState::Alive)?;
        let has_shrunk = |name| self.all(Effect::IsrShrunk).any(|it| it.event.kind.partition() == Some(name));
        let mut alone = blockage::partitions(self.view).filter(|it| it.isr.len() == 1 && it.min_insync_replicas == 1);
        let partition = alone.find(|it| has_shrunk(&it.name) && serves(self.view, NodeId(it.leader)))?;

        let name = &partition.name;
        let leader = partition.leader;
        let text =
            format!("With min.insync.replicas=1, broker {leader} alone now acknowledges acks=all writes to {name}.");
        self.loss().is_none().then(|| self.ending(format!("replica:{name}@{leader}"), text, Tone::Plain))
    }

    fn denial(&self) -> Option<Step> {
        let removes_acl = |line: &str| line.starts_with("kafka-acls") && line.contains("--remove");
        self.narrative.actions.iter().find(|it| matches!(&it.kind, EventKind::Typed { line } if removes_acl(line)))?;
        let client = self.view.clients.iter().find(|it| security::access(it).is_denied)?;

        let access = security::access(client);
        let exception = access.error.as_ref()?.split(':').next()?;
        let text = format!("No ACL allows the requests of {}, so it gets a {exception}.", client.who().name);
        Some(self.ending(words::part(self.view, client.who().id), text, Tone::Bad))
    }

    /// A quota delays only the clients that share it (KIP-13).
    fn throttle(&self) -> Option<Step> {
        let Some(Action::Load { producer: Some(id), .. }) = self.narrative.note else { return None };
        let producers = || self.view.producers().filter(|it| it.process == ProcessState::Alive);
        let name = &producers().find(|it| it.id == id && it.access.throttle_ms > 0)?.name;

        let other = producers().find(|it| it.access.throttled_ms == 0);
        let other = other.map_or_else(String::new, |it| format!(" {} is not throttled.", it.name));
        let text = format!("{name} exceeds its quota, so the broker throttles it, and its records wait.{other}");
        Some(self.ending(words::part(self.view, id), text, Tone::Plain))
    }

    /// A local segment is deleted only after its upload (`UnifiedLog.deletableSegments`, KIP-405).
    fn upload_backlog(&self) -> Option<Step> {
        let fault = RemoteStorageFault::Cut;
        self.view.remote_storage.as_ref().filter(|it| it.fault == fault)?;
        self.narrative.actions.iter().find(|it| it.kind == EventKind::RemoteStorageFault { fault })?;
        let log = tiered::leaders(self.view).find(|it| it.tiered.as_ref().is_some_and(|it| it.backlog_segments > 0))?;

        let text =
            format!("The closed segments of {} cannot be uploaded, so they stay on the brokers' disks.", log.name);
        Some(self.ending(format!("partition:{}", log.name), text, Tone::Plain))
    }

    fn ending(&self, part: String, text: String, tone: Tone) -> Step {
        Step { at: self.narrative.began, event: None, part, text, tone }
    }
}
