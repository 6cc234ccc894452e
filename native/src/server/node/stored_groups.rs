//! Finds the streams groups (KIP-1071) in a data directory's replicas of `__consumer_offsets`, without writing to them.

use std::{collections::BTreeSet, fs, path::Path};

use bytes::Bytes;

use super::stored_metadata::{files, read_segment};

/// The key types of a streams group's records, from `StreamsGroupMetadataKey` to `StreamsGroupTopologyKey`.
const STREAMS_KEY_TYPES: std::ops::RangeInclusive<i16> = 17..=23;

/// Returns the IDs of the streams groups that have a record which no later tombstone deletes.
pub(super) fn streams_groups(data_dir: &Path) -> BTreeSet<String> {
    let is_replica = |entry: &fs::DirEntry| {
        let name = entry.file_name();
        name.to_str().and_then(|name| name.strip_prefix("__consumer_offsets-")?.parse::<u32>().ok()).is_some()
    };
    let replicas = fs::read_dir(data_dir).into_iter().flatten().flatten().filter(is_replica);
    replicas.flat_map(|replica| live_keys(&replica.path())).filter_map(|key| streams_group_of(&key)).collect()
}

/// Returns the keys of streams groups that have a value at the end of the log in `dir`. Like recovery, it stops at the
/// first damaged batch.
fn live_keys(dir: &Path) -> BTreeSet<Bytes> {
    let mut live = BTreeSet::new();
    files(dir, "log").iter().try_for_each(|(_, path)| {
        read_segment(path, 0, |batch| {
            for record in batch.records().map_while(Result::ok) {
                let Some(key) = record.key.filter(|key| streams_group_of(key).is_some()) else { continue };
                if record.value.is_some() {
                    live.insert(Bytes::copy_from_slice(&key));
                } else {
                    live.remove(&key);
                }
            }
        })
    });
    live
}

/// Returns the group ID in `key`, if it is the key of a streams group's record. Each such key starts with its type and
/// the group ID.
fn streams_group_of(key: &[u8]) -> Option<String> {
    let (_, rest) =
        key.split_first_chunk().filter(|(kind, _)| STREAMS_KEY_TYPES.contains(&i16::from_be_bytes(**kind)))?;
    let (len, rest) = rest.split_first_chunk()?;
    Some(String::from_utf8_lossy(rest.get(..usize::from(u16::from_be_bytes(*len)))?).into_owned())
}
