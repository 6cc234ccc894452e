//! Scripted group coordinator tests (`core/testdata/group/*.txt`). The harness drives one coordinator and its log
//! directly. The first word after a command names the client.

mod script;
mod work;

use std::{collections::BTreeMap, fmt::Write as _, sync::Arc};

use lab_common::{
    id::{NodeId, NodeKind},
    sorted::SortedMap,
};
use lab_protocol::{
    config::NodeConfig,
    wire::{batch::Batch, error::ErrorCode, offset_fetch::OffsetFetchResponseGroup},
};
use lab_runtime::{
    machine::{Ctx, Now, Outbox, Output, Time},
    reply::Reply,
};
use lab_storage::disk::MemDisk;

use super::{Effect, GroupCoordinator, GroupResponse, Shard, multi_group::Gathered, record::GroupRecord};
use crate::{
    coordinator::{self, Append, WriteKind},
    metadata::image::MetadataImage,
};

struct World {
    coordinator: GroupCoordinator,
    config: Arc<NodeConfig>,
    disk: MemDisk,
    out: Outbox,
    now_ms: u64,
    log: Vec<Batch>,
    end: i64,
    high_watermark: i64,
    /// Whether the script has paused replication with the `hold` command. While it is paused, the high watermark does
    /// not advance.
    held: bool,
    fail: Option<ErrorCode>,
    /// The member id and generation that each scripted client last received in a JoinGroup response, by client name.
    /// The client's later requests use them by default.
    members: SortedMap<String, (String, i32)>,
    names: BTreeMap<String, String>,
    printed: String,
}

impl World {
    fn new() -> Self {
        let config = Arc::new(NodeConfig { offsets_topic_num_partitions: 1, ..NodeConfig::default() });
        let mut world = Self {
            coordinator: GroupCoordinator::new(Arc::clone(&config), Time::ZERO),
            config,
            disk: MemDisk::new(),
            out: Outbox::new(NodeId(1), 0, true),
            now_ms: 0,
            log: Vec::new(),
            end: 0,
            high_watermark: 0,
            held: false,
            fail: None,
            members: SortedMap::new(),
            names: BTreeMap::new(),
            printed: String::new(),
        };
        world.load();
        world.printed.clear();
        world
    }

    fn with(&mut self, f: impl FnOnce(&mut GroupCoordinator, &mut Ctx, &MetadataImage)) {
        let now = Now { mono: Time::from_ms(self.now_ms), wall_ms: self.now_ms as i64 };
        let mut ctx = Ctx { now, disk: &mut self.disk, out: &mut self.out };
        f(&mut self.coordinator, &mut ctx, &MetadataImage::default());
        for output in self.out.drain().collect::<Vec<_>>() {
            if let Output::Trace { kind, .. } = output {
                let text = self.shorten_member_ids(&kind.text(NodeId(1), &(NodeId(1), NodeKind::Broker)));
                writeln!(self.printed, "  {text}").unwrap();
            }
        }
    }

    fn resign_and_truncate(&mut self) {
        self.with(|c, ctx, image| c.runtime.resigned(ctx, image, 0));
        self.drain();
        let high_watermark = self.high_watermark;
        self.log.retain(|b| b.header.next_offset() <= high_watermark);
        self.end = high_watermark;
    }

    fn load(&mut self) {
        let (log, high_watermark) = (self.log.clone(), self.high_watermark);
        self.with(|c, ctx, image| {
            c.runtime.elected(ctx.now.mono, 0, 1, 0);
            c.runtime.replay(ctx, image, 0, &log, true);
            c.runtime.update_high_watermark(ctx, image, 0, high_watermark);
        });
        self.drain();
    }

    /// Runs the coordinator until it is idle: appends its pending records, replicates them unless replication is
    /// paused, and adds its responses to the test's transcript.
    fn drain(&mut self) {
        loop {
            if !self.held && self.high_watermark < self.end {
                self.high_watermark = self.end;
                let high_watermark = self.end;
                self.with(|c, ctx, image| c.runtime.update_high_watermark(ctx, image, 0, high_watermark));
            }
            let effects = self.coordinator.runtime.take_effects();
            if effects.is_empty() {
                return;
            }
            for effect in effects {
                match effect {
                    coordinator::Effect::Append(append) => {
                        let end = match self.fail.take_if(|_| !append.records.is_empty()) {
                            Some(error) => Err(error),
                            None => Ok(self.append(&append)),
                        };
                        self.with(|c, ctx, image| c.runtime.appended(ctx, image, append, end));
                    }
                    coordinator::Effect::Own(Effect::Answer(reply, outcome)) => self.print_response(&reply, outcome),
                    coordinator::Effect::Own(Effect::Marked(_, result)) => {
                        writeln!(self.printed, "marked {}", name(result.err().unwrap_or(ErrorCode::None).code()))
                            .unwrap();
                    }
                    coordinator::Effect::Own(Effect::Gathered(id, part)) => {
                        match self.coordinator.gathered(id, part, None) {
                            Some(Gathered::Deleted(reply, response)) => {
                                for r in response.results {
                                    self.print_line(&reply, &format!("{} {}", r.group_id, name(r.error_code)));
                                }
                            }
                            Some(Gathered::Fetched(reply, groups)) => {
                                groups.iter().for_each(|g| self.print_fetch(&reply, g))
                            }
                            None => {}
                        }
                    }
                    coordinator::Effect::Own(Effect::ShareState(call)) => {
                        panic!("these scripts have no share groups: {call:?}")
                    }
                }
            }
        }
    }

    fn append(&mut self, append: &Append<Shard>) -> Option<i64> {
        let batch = append.batch(self.now_ms as i64)?;
        if let WriteKind::End { marker, .. } = append.within {
            let kind = if marker.committed { "committed" } else { "aborted" };
            writeln!(self.printed, "  log {}: producer {} {kind}", self.end, marker.producer_id).unwrap();
            self.end += 1;
        }
        for record in &append.records {
            let text = match record {
                GroupRecord::Group(key, Some(v)) => {
                    format!("group {} generation {} of {} members", key.group, v.generation, v.members.len())
                }
                GroupRecord::Group(key, None) => format!("group {} tombstone", key.group),
                GroupRecord::Offset(k, Some(v)) => {
                    format!("offset {} {}-{} {}", k.group, k.topic, k.partition, v.offset)
                }
                GroupRecord::Offset(k, None) => format!("offset {} {}-{} tombstone", k.group, k.topic, k.partition),
                GroupRecord::Modern(record) => format!("{record:?}"),
                GroupRecord::Unknown(kind) => format!("unknown {kind}"),
            };
            writeln!(self.printed, "  log {}: {text}", self.end).unwrap();
            self.end += 1;
        }
        let first = self.end - i64::from(batch.record_count());
        let batch = batch.at(first, 1);
        self.log.push(Batch::parse(&batch.build()).unwrap());
        Some(self.end)
    }

    /// Returns `text` with each member id replaced by a short, stable name. A member id ends in a random UUID. The
    /// short name replaces the UUID with a sequence number, such as `A.1` for the first member id of client `A`.
    fn shorten_member_ids(&mut self, text: &str) -> String {
        let mut text = text.to_owned();
        for (id, short) in &self.names {
            text = text.replace(id, short);
        }
        // Assign a short name to each new member id.
        while let Some((from, to)) = find_uuid(&text) {
            let prefix = text[..from].rsplit([' ', ',', '=']).next().unwrap_or("").trim_end_matches('-').to_owned();
            let id = text[from - prefix.len() - 1..to].to_owned();
            let prefix = format!("{prefix}.");
            let number = 1 + self.names.values().filter(|n| n.starts_with(&prefix)).count();
            let short = format!("{prefix}{number}");
            text = text.replace(&id, &short);
            self.names.insert(id, short);
        }
        text
    }

    fn print_line(&mut self, reply: &Reply, text: &str) {
        let text = self.shorten_member_ids(text);
        writeln!(self.printed, "{}: {text}", reply.client_id.as_deref().unwrap_or("?")).unwrap();
    }

    fn print_response(&mut self, reply: &Reply, response: GroupResponse) {
        let who = reply.client_id.clone().unwrap_or_default();
        let text = match response {
            GroupResponse::Join(r) => {
                if !r.member_id.is_empty() && (r.error_code == 0 || r.error_code == ErrorCode::MemberIdRequired.code())
                {
                    self.members.insert(who, (r.member_id.clone(), r.generation_id));
                }
                if r.error_code != 0 {
                    format!("join {} {}", name(r.error_code), r.member_id)
                } else {
                    let members: Vec<&str> = r.members.iter().map(|m| m.member_id.as_str()).collect();
                    let skip = if r.skip_assignment { " skip-assignment" } else { "" };
                    format!(
                        "joined generation {} as {} by {} leader {} members {}{skip}",
                        r.generation_id,
                        r.member_id,
                        r.protocol_name.unwrap_or_default(),
                        r.leader,
                        members.join(",")
                    )
                }
            }
            GroupResponse::Sync(r) if r.error_code == 0 => format!("synced {}", String::from_utf8_lossy(&r.assignment)),
            GroupResponse::Sync(r) => format!("sync {}", name(r.error_code)),
            GroupResponse::Heartbeat(r) => format!("heartbeat {}", name(r.error_code)),
            GroupResponse::Leave(r) if r.members.is_empty() => format!("leave {}", name(r.error_code)),
            GroupResponse::Leave(r) => {
                let one = |m: &lab_protocol::wire::leave_group::MemberResponse| {
                    let instance = m.group_instance_id.clone().unwrap_or_default();
                    format!("{}/{instance} {}", m.member_id, name(m.error_code))
                };
                format!("leave {}", r.members.iter().map(one).collect::<Vec<_>>().join(", "))
            }
            GroupResponse::OffsetCommit(r) => {
                let all = r.topics.iter().flat_map(|t| {
                    t.partitions.iter().map(|p| format!("{}-{} {}", t.name, p.partition_index, name(p.error_code)))
                });
                format!("commit {}", all.collect::<Vec<_>>().join(", "))
            }
            GroupResponse::TxnOffsetCommit(r) => {
                let all = r.topics.iter().flat_map(|t| {
                    t.partitions.iter().map(|p| format!("{}-{} {}", t.name, p.partition_index, name(p.error_code)))
                });
                format!("txn-commit {}", all.collect::<Vec<_>>().join(", "))
            }
            GroupResponse::OffsetDelete(r) => {
                let all = r.topics.iter().flat_map(|t| {
                    t.partitions.iter().map(|p| format!("{}-{} {}", t.name, p.partition_index, name(p.error_code)))
                });
                format!("delete-offsets {} {}", name(r.error_code), all.collect::<Vec<_>>().join(", "))
            }
            other => format!("{other:?}"),
        };
        self.print_line(reply, &text);
    }

    fn print_fetch(&mut self, reply: &Reply, group: &OffsetFetchResponseGroup) {
        let all = group.topics.iter().flat_map(|t| {
            t.partitions.iter().map(|p| {
                let offset = p.committed_offset;
                let offset = if p.error_code == 0 { offset.to_string() } else { name(p.error_code).to_owned() };
                format!("{}-{} {offset}", t.name, p.partition_index)
            })
        });
        let text = format!("offsets {} {}", name(group.error_code), all.collect::<Vec<_>>().join(", "));
        self.print_line(reply, &text);
    }
}

fn find_uuid(text: &str) -> Option<(usize, usize)> {
    let bytes = text.as_bytes();
    (1..text.len().saturating_sub(35)).find_map(|from| {
        let shape = |(i, &b): (usize, &u8)| {
            if matches!(i, 8 | 13 | 18 | 23) { b == b'-' } else { b.is_ascii_hexdigit() }
        };
        (bytes[from - 1] == b'-' && bytes[from..from + 36].iter().enumerate().all(shape)).then_some((from, from + 36))
    })
}

fn name(code: i16) -> &'static str {
    match ErrorCode::from_code(code) {
        ErrorCode::None => "ok",
        error => error.name(),
    }
}

#[test]
fn groups_do_as_it_is_written() {
    lab_testkit::run_scripts("group", || {
        let mut world = World::new();
        move |command| {
            world.run(command);
            std::mem::take(&mut world.printed)
        }
    });
}
