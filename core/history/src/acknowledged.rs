//! Compares the acknowledged records of one partition with its log.

use crate::{
    Anomaly, Kind, Log, PartitionId, Position, RecordId, Records, operation::epochs_differ, shared_map::SharedMap,
};

#[derive(Clone, Debug)]
pub(crate) struct Acknowledged {
    pub partition: PartitionId,
    /// The acknowledged records by (first offset, operation number). After a failover, they may overlap.
    runs: SharedMap<(i64, u64), Run>,
    /// The records that the latest observation found missing, and those found missing before their offsets were
    /// deleted.
    lost: Vec<Records>,
    /// The log start offset at the latest observation.
    log_start: i64,
    /// Whether the latest observation still decides the fate of every record.
    is_current: bool,
}

/// [`Records`] without the partition and offset, which the map already has.
#[derive(Clone, Copy, Debug)]
struct Run {
    first: RecordId,
    count: u32,
    leader_epoch: i32,
}

impl Acknowledged {
    pub(crate) fn new(partition: PartitionId) -> Self {
        Self { partition, runs: SharedMap::default(), lost: Vec::new(), log_start: 0, is_current: false }
    }

    /// Adds the acknowledgement in operation `number`. If `may_merge`, it extends the preceding records where possible,
    /// so that a steady producer needs one entry per leader epoch.
    pub(crate) fn add(&mut self, number: u64, mut new: Records, may_merge: bool) -> Option<Anomaly> {
        self.is_current = false;
        new.at.offset = new.at.offset.max(-1);
        let is_placed = new.at.offset >= 0;
        let before = self.runs.before((if is_placed { new.end() } else { 0 }, 0)).map(|entry| self.expand(entry));
        let Some((old_number, old)) = before.filter(|(_, old)| (old.at.offset >= 0) == is_placed) else {
            self.insert(number, new);
            return None;
        };
        let continues = may_merge
            && (old.first.plus(old.count.into()), old.at.leader_epoch) == (new.first, new.at.leader_epoch)
            && (!is_placed || old.end() == new.at.offset);
        match old.count.checked_add(new.count).filter(|_| continues) {
            Some(count) => self.insert(old_number, Records { count, ..old }),
            None => self.insert(number, new),
        }
        let (from, to) = (old.at.offset.max(new.at.offset), old.end().min(new.end()));
        (is_placed && from < to).then(|| {
            let old = old.slice(from, to);
            Anomaly::in_log(Kind::OffsetReused, new.slice(from, to)).against(old.first, old.at)
        })
    }

    /// Returns the acknowledged records that `log` lacks. They replace the earlier result, because a second unclean
    /// election can restore records.
    pub(crate) fn observe(&mut self, log: &Log<'_>) -> Vec<Anomaly> {
        let start = log.start.max(0);
        let mut missing = Vec::new();
        for (_, records) in self.all().filter(|(_, records)| records.at.offset >= 0) {
            let mut from = records.at.offset.max(start);
            while from < records.end() {
                let (is_held, until) = holds(log, &records, from);
                let to = until.min(records.end());
                missing.extend((!is_held).then(|| records.slice(from, to)));
                from = to;
            }
        }
        self.keep_lost_below(start);
        self.lost.extend(&missing);
        (self.log_start, self.is_current) = (start, true);
        missing.into_iter().map(|records| Anomaly::in_log(Kind::Lost, records)).collect()
    }

    pub(crate) fn invalidate(&mut self) {
        self.is_current = false;
    }

    pub(crate) fn discard(&mut self, from: i64) {
        self.runs.retain(|(offset, _), _| offset.max(0) < from);
        let crossing: Vec<_> = self.all().filter(|(_, it)| it.at.offset >= 0 && it.end() > from).collect();
        for (number, records) in crossing {
            self.insert(number, records.slice(records.at.offset, from));
        }
        self.keep_lost_below(from);
    }

    /// Adds the records that are lost, and those that no observation has decided, to `found`.
    pub(crate) fn report(&self, found: &mut Vec<Anomaly>) {
        found.extend(self.lost.iter().map(|lost| Anomaly::in_log(Kind::Lost, *lost)));
        let mut unknown = |records| found.push(Anomaly::in_log(Kind::Unknown, records));
        for (_, records) in self.all() {
            if records.at.offset < 0 {
                unknown(records);
            } else if !self.is_current {
                let mut from = records.at.offset.max(self.log_start);
                for lost in &self.lost {
                    let offset = lost.at.offset;
                    if (from..records.end()).contains(&offset) && records.agree_at(lost, offset) {
                        (from < offset).then(|| unknown(records.slice(from, offset)));
                        from = lost.end();
                    }
                }
                (from < records.end()).then(|| unknown(records.slice(from, records.end())));
            }
        }
    }

    /// Iterates over the acknowledgements in offset order, each with the number of its operation.
    pub(crate) fn all(&self) -> impl Iterator<Item = (u64, Records)> {
        self.runs.since((i64::MIN, 0)).map(|entry| self.expand(entry))
    }

    fn keep_lost_below(&mut self, end: i64) {
        self.lost.retain(|lost| lost.at.offset < end);
        self.lost.iter_mut().for_each(|lost| *lost = lost.slice(lost.at.offset, lost.end().min(end)));
    }

    fn insert(&mut self, number: u64, Records { first, count, at }: Records) {
        self.runs.insert((at.offset, number), Run { first, count, leader_epoch: at.leader_epoch });
    }

    fn expand(&self, &((offset, number), run): &((i64, u64), Run)) -> (u64, Records) {
        let at = Position { partition: self.partition, offset, leader_epoch: run.leader_epoch };
        (number, Records { first: run.first, count: run.count, at })
    }
}

/// Returns whether `log` holds the record that `acknowledged` has at `offset`, and a greater offset up to which the
/// result stays the same.
fn holds(log: &Log<'_>, acknowledged: &Records, offset: i64) -> (bool, i64) {
    if offset >= log.end {
        return (false, i64::MAX);
    }
    let later = log.epochs.iter().position(|(_, start)| *start > offset).unwrap_or(log.epochs.len());
    let epoch = log.epochs[..later].last().map_or(-1, |(epoch, _)| *epoch);
    let until = log.epochs.get(later).map_or(log.end, |(_, start)| log.end.min(*start));
    // A replica that copied a compacted log starts each epoch at its first surviving batch, which may be too late.
    let may_start_late = log.is_compacted && epoch < acknowledged.at.leader_epoch;
    if epochs_differ(epoch, acknowledged.at.leader_epoch) && !may_start_late {
        return (false, until);
    }
    let Some(records) = log.records else { return (true, until) };
    match records.get(records.partition_point(|it| it.end() <= offset)).filter(|it| it.end() > offset) {
        Some(next) if next.at.offset <= offset => (next.agree_at(acknowledged, offset), until.min(next.end())),
        next => (log.is_compacted, next.map_or(until, |next| until.min(next.at.offset))),
    }
}
