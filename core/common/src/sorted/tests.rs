//! Compares the collections with the standard library's B-trees.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    ops::Bound,
};

use fastrand::Rng;

use super::{SortedMap, SortedSet, map::CHUNK};
use crate::work;

fn bound(rng: &mut Rng, key: u16) -> Bound<u16> {
    [Bound::Included(key), Bound::Excluded(key), Bound::Unbounded][rng.usize(..3)]
}

/// Reads `entries` from both ends, in an order that depends only on `seed`.
fn from_both_ends<T>(seed: u64, mut entries: impl DoubleEndedIterator<Item = T>) -> Vec<T> {
    let mut rng = Rng::with_seed(seed);
    std::iter::from_fn(|| if rng.bool() { entries.next() } else { entries.next_back() }).collect()
}

/// Applies one random operation to both maps, and compares the results.
fn step(rng: &mut Rng, keys: u16, ours: &mut SortedMap<u16, u64>, theirs: &mut BTreeMap<u16, u64>) {
    let key = rng.u16(..keys);
    let value = rng.u64(..1 << 40);
    let end = key + rng.u16(1..=keys);
    let range = (bound(rng, key), bound(rng, end));
    match rng.u16(..1000) {
        0..400 => assert_eq!(ours.insert(key, value), theirs.insert(key, value)),
        400..500 => assert_eq!(ours.entry(key).or_insert(value), theirs.entry(key).or_insert(value)),
        500..600 => {
            let above = theirs.last_key_value().map_or(0, |(last, _)| last + 1);
            assert_eq!(ours.insert(above, value), theirs.insert(above, value));
        }
        600..800 => assert_eq!(ours.remove(&key), theirs.remove(&key)),
        800..850 => assert_eq!(ours.pop_first(), theirs.pop_first()),
        850..900 => assert_eq!(ours.pop_last(), theirs.pop_last()),
        900..970 => assert_eq!(ours.get_mut(&key), theirs.get_mut(&key)),
        970..980 => assert_eq!(from_both_ends(value, ours.range(range)), from_both_ends(value, theirs.range(range))),
        980..990 => assert!(ours.range_mut(range).eq(theirs.range_mut(range))),
        990..999 => {
            let mut our_upper = ours.split_off(&key);
            let mut their_upper = theirs.split_off(&key);
            assert_eq!(our_upper.len(), their_upper.len());
            assert_eq!(our_upper.first_key_value(), their_upper.first_key_value());
            assert_eq!(ours.last_key_value(), theirs.last_key_value());
            ours.append(&mut our_upper);
            theirs.append(&mut their_upper);
        }
        _ => {
            let is_taken = |other: &u16, _: &mut u64| other.abs_diff(key) < keys / 8;
            assert_eq!(ours.take_if(is_taken), theirs.extract_if(.., is_taken).collect::<Vec<_>>());
        }
    }
    assert_eq!(ours.len(), theirs.len());
}

#[test]
fn a_map_behaves_as_a_b_tree() {
    let hasher = BuildHasherDefault::<DefaultHasher>::default();
    for (seed, keys) in [(1, 3), (2, 200), (3, 3000)] {
        let mut rng = Rng::with_seed(seed);
        let mut ours = SortedMap::new();
        let mut theirs = BTreeMap::new();
        for _ in 0..20_000 {
            step(&mut rng, keys, &mut ours, &mut theirs);
        }
        assert!(keys < 3000 || ours.len() > 4 * CHUNK, "the map must have several chunks");
        assert_eq!(from_both_ends(seed, ours.iter()), from_both_ends(seed, theirs.iter()));
        assert_eq!(format!("{ours:?}"), format!("{theirs:?}"));
        assert_eq!(hasher.hash_one(&ours), hasher.hash_one(&theirs));
        assert_eq!(ours, theirs.into_iter().collect(), "chunks do not matter");
    }
}

#[test]
fn a_set_behaves_as_a_b_tree() {
    let mut rng = Rng::with_seed(1);
    for _ in 0..500 {
        let items: [Vec<u8>; 2] = std::array::from_fn(|_| (0..rng.usize(..6)).map(|_| rng.u8(..6)).collect());
        let [a, b] = items.clone().map(SortedSet::from_iter);
        let [x, y] = items.map(BTreeSet::from_iter);
        assert!(a.intersection(&b).eq(x.intersection(&y)));
        assert!(a.difference(&b).eq(x.difference(&y)));
        assert_eq!(a.is_subset(&b), x.is_subset(&y));
        assert_eq!(a.cmp(&b), x.cmp(&y));
        assert_eq!(format!("{a:?}"), format!("{x:?}"));
    }
}

#[test]
fn scans_and_copies_count_as_work() {
    let mut map: SortedMap<u32, u32> = (0..300).map(|key| (key, key)).collect();
    assert_eq!(work::measure(|| assert!(map.contains_key(&7))), 1);
    assert_eq!(work::measure(|| assert_eq!(map.values().min(), Some(&0))), 300);
    assert_eq!(work::measure(|| assert_eq!(map.range(290..).count(), 10)), 11);
    assert_eq!(work::measure(|| map.retain(|_, _| true)), 300);
    assert_eq!(work::measure(|| drop(map.clone())), 300);
    assert_eq!(work::measure(|| work::debug_check(|| drop(map.clone()))), 0);
}
