//! Tests of the share coordinator's batch merging.

use lab_protocol::wire::read_share_group_state::StateBatch;

use super::state::combine;

/// Compares `combine` with a model that keeps the highest (delivery count, state) for each offset.
#[test]
fn combined_batches_have_the_highest_count_and_state_of_each_offset() {
    let mut rng = fastrand::Rng::with_seed(1);
    for _ in 0..500 {
        let batch = |_| {
            let first_offset = rng.i64(0..20);
            StateBatch {
                first_offset,
                last_offset: first_offset + rng.i64(-1..8),
                delivery_state: rng.i8(0..3) * 2,
                delivery_count: rng.i16(1..3),
            }
        };
        let batches: Vec<StateBatch> = (0..6).map(batch).collect();
        let start_offset = rng.i64(0..10);
        let combined = combine(&batches, start_offset);
        let at = |batches: &[StateBatch], offset| {
            let covering = batches.iter().filter(|b| (b.first_offset..=b.last_offset).contains(&offset));
            covering.map(|b| (b.delivery_count, b.delivery_state)).max()
        };
        for offset in 0..30 {
            assert_eq!(at(&combined, offset), at(&batches, offset).filter(|_| offset >= start_offset), "{batches:?}");
        }
        for pair in combined.windows(2) {
            assert!(pair[0].last_offset < pair[1].first_offset);
            assert!(at(&combined, pair[0].last_offset) != at(&combined, pair[0].last_offset + 1), "{combined:?}");
        }
    }
}

/// Kafka overflows on this input, and fails the write.
#[test]
fn a_batch_that_ends_at_the_largest_offset_is_merged() {
    let open = StateBatch { first_offset: 0, last_offset: i64::MAX, delivery_state: 0, delivery_count: 0 };
    let archived = StateBatch { first_offset: 7, last_offset: 7, delivery_state: 4, delivery_count: 1 };
    let starts: Vec<(i64, i8)> =
        combine([&archived, &open], 0).iter().map(|batch| (batch.first_offset, batch.delivery_state)).collect();
    assert_eq!(starts, [(0, 0), (7, 4), (8, 0)]);
}
