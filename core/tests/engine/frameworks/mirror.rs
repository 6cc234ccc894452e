//! MirrorMaker 2: offset syncs, translation and checkpoints.

use lab_client::client::{SyncStore, SyncWriter};
use lab_runtime::view::{Action, OffsetPair};

use super::{Case, cluster::Cluster, compare};

/// The time at which MirrorMaker starts, which is after the input has been written.
const MIRROR_START_MS: u64 = 30_000;

#[test]
fn offsets_are_translated_as_by_mirror_maker() {
    compare("mirror", |case| if case.setting("records").is_some() { run_clusters(case) } else { run_rules(case) });
}

fn number(case: &Case<'_>, key: &str, default: i64) -> i64 {
    case.setting(key).map_or(default, |value| value.parse().unwrap())
}

fn run_rules(case: &Case<'_>) -> Vec<String> {
    let (mut writer, mut store) = (SyncWriter::new(number(case, "offset.lag.max", 100)), SyncStore::default());
    let (mut emitted, mut checkpoint) = (0, None);
    let run = |line: &&str| {
        let mut words = line.split(' ');
        let (verb, numbers) = (words.next().unwrap(), words.map(|word| word.parse().unwrap()).collect::<Vec<i64>>());
        let syncs: Vec<OffsetPair> = match (verb, &numbers[..]) {
            ("copy", &[upstream, downstream, count]) => {
                let copies = (0..count).map(|i| OffsetPair { upstream: upstream + i, downstream: downstream + i });
                copies.filter_map(|copy| writer.record(copy)).collect()
            }
            ("flush", []) => writer.flush().into_iter().collect(),
            ("commit", &[offset]) => {
                let translated = store.translate(offset).map_or("none".into(), |offset| offset.to_string());
                let next = store.checkpoint(checkpoint, offset);
                checkpoint = next.or(checkpoint);
                return format!("{offset} -> {translated}{}", if next.is_some() { ", checkpoint" } else { "" });
            }
            _ => panic!("unknown input: {line}"),
        };
        emitted += syncs.len();
        syncs.into_iter().for_each(|sync| store.add(sync));
        let stored: Vec<_> =
            store.syncs().iter().map(|sync| format!("{}:{}", sync.upstream, sync.downstream)).collect();
        format!("emitted {emitted}, stored [{}]", stored.join(" "))
    };
    case.input.iter().map(run).collect()
}

fn run_clusters(case: &Case<'_>) -> Vec<String> {
    let offsets: Vec<&str> = case.input.iter().map(|line| line.strip_prefix("commit ").unwrap()).collect();
    let groups: Vec<String> = offsets.iter().map(|offset| format!("at-{offset}")).collect();
    let mut cluster = Cluster::start(&format!(
        "topic orders partitions=1 rf=1
         producer P1
         accident \"admin delete-records orders-0 {}\" at={}
         mirror orders groups=\"{}\" offset.lag.max={} from={MIRROR_START_MS}
         mirror.sync.group.offsets.enabled=true, mirror.offset.flush.interval.ms=3600000
         mirror.sync.group.offsets.interval.seconds=1, mirror.emit.checkpoints.interval.seconds=1",
        number(case, "deleted", 0),
        MIRROR_START_MS - 1000,
        groups.join(","),
        number(case, "offset.lag.max", 100),
    ));
    for index in 0..number(case, "records", 0) {
        cluster.produce(None, "orders", ("key", &index.to_string()), 1);
    }
    cluster.world.run_for(MIRROR_START_MS);
    for (group, offset) in groups.iter().zip(&offsets) {
        let options = format!("--group {group} --topic orders --to-offset {offset}");
        let line = format!("kafka-consumer-groups --reset-offsets {options} --execute");
        cluster.world.act(&Action::Type { line }).unwrap();
        cluster.world.run_for(5000);
    }
    let end = cluster.eval("backup.t(\"primary.orders\").total");
    let synced = groups.iter().zip(&offsets).map(|(group, offset)| {
        format!("{offset} -> {}", cluster.eval(&format!("backup.group(\"{group}\").committed(\"primary.orders\", 0)")))
    });
    std::iter::once(format!("the remote topic ends at {end}")).chain(synced).collect()
}
