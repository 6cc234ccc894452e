//! Tests each kind of anomaly on a short history, and compares random histories with a record-by-record model.

use super::{Kind::*, Operation::*, *};

const PARTITION: PartitionId = PartitionId { topic_id: [1; 16], index: 0 };

fn id(sequence: u64) -> RecordId {
    RecordId { source: 1, sequence }
}

fn at(offset: i64, leader_epoch: i32) -> Position {
    Position { partition: PARTITION, offset, leader_epoch }
}

fn records(first: u64, count: u32, offset: i64, leader_epoch: i32) -> Records {
    Records { first: id(first), count, at: at(offset, leader_epoch) }
}

fn log(start: i64, end: i64, epochs: &[(i32, i64)]) -> Log<'_> {
    Log { partition: PARTITION, start, end, epochs, ..Log::default() }
}

fn send(sequence: u64, transaction: Option<u32>) -> Operation<'static> {
    Send { record: id(sequence), transaction }
}

fn store(sequence: u64, offset: i64, transaction: Option<u32>) -> Operation<'static> {
    Store { record: id(sequence), at: at(offset, 0), transaction }
}

fn deliver(sequence: u64, offset: i64) -> Operation<'static> {
    Deliver { reader: 0, record: id(sequence), at: at(offset, 0) }
}

fn check(operations: &[Operation<'_>]) -> Checker {
    let mut checker = Checker::default();
    operations.iter().for_each(|operation| drop(checker.apply(*operation)));
    checker
}

/// Returns each anomaly as (kind, sequence number of its first record, number of records).
fn brief(anomalies: Vec<Anomaly>) -> Vec<(Kind, u64, u32)> {
    anomalies.iter().map(|it| (it.kind, it.record.sequence, it.count)).collect()
}

#[test]
fn overwritten_records_are_unknown_until_the_log_shows_them_lost() {
    let mut checker = check(&[Acknowledge(records(0, 10, 0, 0))]);
    let reused = checker.apply(Acknowledge(records(10, 6, 6, 1)));
    assert_eq!(reused[0].other, Some((id(6), at(6, 0))));
    assert_eq!(brief(reused), [(OffsetReused, 10, 4)]);
    assert_eq!(brief(checker.anomalies()), [(Unknown, 0, 10), (Unknown, 10, 6)]);
    assert_eq!(brief(checker.apply(ObserveLog(log(0, 12, &[(0, 0), (1, 6)])))), [(Lost, 6, 4)]);
    assert_eq!(brief(checker.anomalies()), [(Lost, 6, 4)]);
    checker.apply(Unavailable { partition: PARTITION });
    assert_eq!(brief(checker.anomalies()), [(Lost, 6, 4), (Unknown, 0, 6), (Unknown, 10, 6)]);
}

#[test]
fn a_loss_outlasts_retention_but_not_the_return_of_the_records() {
    let lossy = check(&[Acknowledge(records(0, 10, 0, 0)), ObserveLog(log(0, 6, &[(0, 0)]))]);
    for (later, lost) in [(log(50, 60, &[(1, 50)]), 4), (log(0, 10, &[(0, 0)]), 0)] {
        let mut checker = lossy.clone();
        checker.apply(ObserveLog(later));
        assert_eq!((checker.count(Lost), checker.count(Unknown)), (lost, 0));
    }
}

#[test]
fn a_log_is_compared_by_identity_and_topic_id() {
    let held = [records(0, 2, 0, 0), records(70, 1, 2, 0), records(4, 1, 4, 0)];
    let mut checker = check(&[Acknowledge(records(0, 5, 0, 0))]);
    let read = Log { records: Some(&held), ..log(0, 5, &[]) };
    assert_eq!(checker.apply(ObserveLog(Log { partition: PartitionId::default(), ..read })), []);
    assert_eq!(checker.count(Unknown), 5);
    assert_eq!(brief(checker.apply(ObserveLog(read))), [(Lost, 2, 1), (Lost, 3, 1)]);
    assert_eq!(brief(checker.apply(ObserveLog(Log { is_compacted: true, ..read }))), [(Lost, 2, 1)]);
    checker.apply(Discard { partition: PARTITION, from: 2 });
    assert_eq!((checker.apply(ObserveLog(read)), checker.anomalies()), (vec![], vec![]));
}

#[test]
fn an_acknowledgement_without_an_offset_stays_unknown() {
    let acks = [records(0, 2, -1, -1), records(2, 3, -1, -1)].map(Acknowledge);
    assert_eq!(brief(check(&[acks[0], acks[1], ObserveLog(log(0, 9, &[]))]).anomalies()), [(Unknown, 0, 5)]);
}

#[test]
fn a_steady_producer_needs_one_entry() {
    let acks: Vec<_> = (0..1000).map(|n| Acknowledge(records(n, 1, n as i64, 0))).collect();
    assert_eq!(brief(check(&acks).anomalies()), [(Unknown, 0, 1000)]);
}

#[test]
fn only_committed_copies_are_duplicates() {
    let mut checker = check(&[store(0, 0, None), store(0, 0, None), store(0, 1, Some(1)), store(0, 2, Some(2))]);
    checker.apply(EndTransaction { transaction: 1, committed: false });
    assert_eq!(checker.anomalies(), []);
    checker.apply(EndTransaction { transaction: 2, committed: true });
    let found: Vec<_> = checker.anomalies().iter().map(|it| (it.kind, it.at, it.other)).collect();
    assert_eq!(found, [(Duplicated, at(2, 0), Some((id(0), at(0, 0))))]);
}

#[test]
fn order_is_judged_by_first_copies_within_a_source() {
    let mut checker = check(&[store(0, 0, None), store(2, 1, None)]);
    assert_eq!(brief(checker.apply(store(1, 2, None))), [(Reordered, 2, 1)]);
    assert_eq!(checker.apply(Store { record: RecordId::unordered(0), at: at(3, 0), transaction: None }), []);
    assert_eq!(brief(checker.anomalies()), [(Reordered, 2, 1)]);
    let again = check(&[deliver(0, 0), deliver(1, 1), deliver(0, 0), deliver(2, 2)]);
    assert_eq!(brief(again.anomalies()), [(Duplicated, 0, 1)]);
    assert_eq!(brief(check(&[deliver(1, 0), deliver(0, 1)]).anomalies()), [(Reordered, 1, 1)]);
}

#[test]
fn reading_the_aborted_copy_of_a_record_is_an_aborted_read() {
    let abort = EndTransaction { transaction: 1, committed: false };
    for (offset, expected) in [(0, 1), (2, 0)] {
        let checker = check(&[store(0, 0, Some(1)), store(0, 2, None), deliver(0, offset), abort]);
        assert_eq!(checker.count(AbortedRead), expected);
    }
    assert_eq!(brief(check(&[send(0, Some(1)), deliver(0, 0), abort]).anomalies()), [(AbortedRead, 0, 1)]);
}

#[test]
fn a_copy_has_no_outcome_until_its_transaction_ends() {
    for committed in [true, false] {
        let mut checker = check(&[store(0, 0, Some(1))]);
        assert_eq!(checker.is_committed(id(0), at(0, 0)), None);
        checker.apply(EndTransaction { transaction: 1, committed });
        assert_eq!(checker.is_committed(id(0), at(0, 0)), Some(committed));
        assert_eq!(checker.is_committed(id(0), Position::UNKNOWN), Some(committed));
        assert_eq!(checker.is_committed(id(1), at(1, 0)), Some(true));
    }
}

#[test]
fn a_skipped_record_is_lost_once_and_its_history_explains_why() {
    let commit = CommitOffset { reader: 0, partition: PARTITION, offset: 2 };
    let (ack, process) = (Acknowledge(records(1, 1, 1, 0)), Process { reader: 0, record: id(0), at: at(0, 0) });
    let sends = [0, 1, 2].map(|n| send(n, None));
    let rest = [ack, deliver(0, 0), deliver(1, 1), deliver(2, 2), commit, process, ObserveLog(log(0, 3, &[]))];
    let mut checker = check(&[&sends[..], &rest].concat());
    assert_eq!(brief(checker.anomalies()), [(Lost, 1, 1)]);
    assert_eq!(checker.history(id(1)), [(1, sends[1]), (3, ack), (5, deliver(1, 1)), (7, commit)]);
    checker.apply(Expect { sink: Sink::Processed(0), is_final: false });
    assert_eq!(brief(checker.anomalies()), [(Lost, 1, 1), (Unknown, 2, 1)]);
}

#[test]
fn a_sink_expects_the_sends_that_neither_failed_nor_aborted() {
    let checker = check(&[
        send(0, None),
        send(1, None),
        Fail { record: id(1) },
        send(2, Some(1)),
        EndTransaction { transaction: 1, committed: false },
        send(3, Some(2)),
        store(9, 0, None),
        Expect { sink: Sink::Log, is_final: true },
    ]);
    assert_eq!(brief(checker.anomalies()), [(Lost, 0, 1), (Unknown, 3, 1), (Unexpected, 9, 1)]);
}

#[test]
fn random_failovers_lose_what_a_model_of_the_log_loses() {
    for seed in 0..200 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let (mut checker, mut model, mut epochs, mut sent) = (Checker::default(), Vec::new(), vec![(0, 0)], 0);
        for step in 1..60 {
            if rng.u8(..8) == 0 {
                model.truncate(rng.u32(..=model.len() as u32) as usize);
                epochs.retain(|(_, start)| *start < model.len() as i64);
                epochs.push((step, model.len() as i64));
            }
            let count = rng.u32(1..4);
            checker.apply(Acknowledge(records(sent, count, model.len() as i64, epochs[epochs.len() - 1].0)));
            model.extend(sent..sent + u64::from(count));
            sent += u64::from(count);
        }
        let found = checker.apply(ObserveLog(log(0, model.len() as i64, &epochs)));
        let mut lost: Vec<u64> = brief(found).iter().flat_map(|&(_, first, n)| first..first + u64::from(n)).collect();
        lost.sort_unstable();
        assert_eq!(lost, (0..sent).filter(|n| !model.contains(n)).collect::<Vec<_>>(), "seed {seed}");
        checker.apply(Unavailable { partition: PARTITION });
        assert_eq!(checker.count(Unknown), model.len() as u64, "seed {seed}");
    }
}

#[test]
fn extreme_offsets_do_not_panic() {
    let offsets = [i64::MIN, -1, 0, i64::MAX - 1, i64::MAX];
    let mut checker = check(&offsets.map(|offset| Acknowledge(records(u64::MAX, u32::MAX, offset, 0))));
    let held = offsets.map(|offset| records(3, u32::MAX, offset, 0));
    for (start, end) in offsets.iter().flat_map(|start| offsets.map(|end| (*start, end))) {
        checker.apply(ObserveLog(Log { records: Some(&held), ..log(start, end, &[(1, end), (0, start)]) }));
        checker.apply(Unavailable { partition: PARTITION });
        assert!(checker.count(Unknown) > 0 && !checker.history(id(u64::MAX)).is_empty());
    }
    checker.apply(Discard { partition: PARTITION, from: i64::MIN });
    assert_eq!(checker.anomalies(), []);
}
