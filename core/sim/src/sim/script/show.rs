//! Script output: cluster views, logs and record processing counts.

use std::fmt::Write as _;

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_runtime::{
    trace::EventKind,
    view::{
        AccessView, ApplicationView, BrokerView, ClusterView, ConsumerView, ControllerView, GroupType, GroupView,
        Headline, LinkView, NodeView, ProcessState, ProducerView, RecordView, SecurityView, ShareConsumerView,
        ShareRangeView, TransactionView, UnservedView,
    },
};

use super::{parse_node, parse_partition};
use crate::sim::World;

fn ids(ids: &[NodeId]) -> String {
    ids.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ")
}

pub(super) fn view(view: &ClusterView, what: &str, out: &mut String) -> Result<(), String> {
    let lines: Vec<String> = match what {
        "partitions" => view.headline().iter().map(partition).collect(),
        "brokers" => view.nodes.iter().filter_map(|node| Some(broker(node, node.broker.as_ref()?))).flatten().collect(),
        "quorum" => view.nodes.iter().filter_map(|node| Some(controller(node, node.controller.as_ref()?))).collect(),
        "producers" => view.producers().map(producer).collect(),
        "consumers" => view.consumers().map(consumer).collect(),
        "applications" => view.applications().map(application).collect(),
        "transactions" => view.transactions().map(transaction).collect(),
        "groups" => view.groups().iter().flat_map(group).collect(),
        "access" => view
            .producers()
            .map(|p| access(&p.name, &p.access))
            .chain(view.consumers().map(|c| access(&c.name, &c.access)))
            .collect(),
        "security" => view.security.iter().flat_map(|view| security(view)).collect(),
        "remote-errors" => {
            let replicas = view.nodes.iter().filter_map(|node| node.broker.as_ref()).flat_map(|it| &it.replicas);
            replicas.filter_map(|it| Some(format!("{}  {}", it.name, it.tiered.as_ref()?.error.as_ref()?))).collect()
        }
        "links" => view.links.iter().map(link).collect(),
        _ => return Err(format!("there is no view of {what:?}")),
    };
    lines.iter().for_each(|line| writeln!(out, "{}", line.trim_end()).expect("text grows"));
    Ok(())
}

fn partition(h: &Headline) -> String {
    let p = &h.partition;
    let elr = if p.elr.is_empty() { String::new() } else { format!(", ELR {}", ids(&p.elr)) };
    let moving = |what: &str, of: &[NodeId]| match of {
        [] => String::new(),
        of => format!(", {what} {}", ids(of)),
    };
    let moving = moving("adding", &p.adding) + &moving("removing", &p.removing);
    let (name, isr, replicas) = (&p.name, ids(&p.isr), ids(&p.replicas));
    let (hw, end) = (h.high_watermark, h.log_end_offset);
    format!(
        "{name}  leader {} epoch {}, ISR {isr} of {replicas}{moving}{elr}, high watermark {hw}, log end {end}",
        p.leader, p.leader_epoch
    )
}

/// Returns the lines that the script command `view brokers` prints for one broker: its id and state, then one line per
/// replica with its role and offsets.
fn broker(node: &NodeView, b: &BrokerView) -> Vec<String> {
    let fenced = if b.fenced { ", fenced" } else { "" };
    let mut lines = vec![format!("{}  {:?}{fenced}", node.id, node.process).to_lowercase()];
    lines.extend(b.replicas.iter().map(|r| {
        let role = if r.is_leader { "leads" } else { "follows" };
        let (name, leader, epoch) = (&r.name, r.leader, r.leader_epoch);
        let (hw, end) = (r.high_watermark, r.log_end_offset);
        format!("   {name} {role} (leader {leader}, epoch {epoch}): high watermark {hw}, log end {end}")
    }));
    lines
}

fn controller(node: &NodeView, c: &ControllerView) -> String {
    let leader = c.leader.map_or("nobody".into(), |l| l.to_string());
    let state = format!("{:?}", node.process).to_lowercase();
    format!("{}  {state}, {} in epoch {}, leader {leader}", node.id, c.role.name(), c.epoch)
}

fn producer(p: &ProducerView) -> String {
    let error = p.last_error.as_ref().map(|e| format!(", last error {e}")).unwrap_or_default();
    format!(
        "{}  acked {}, waiting {}, retries {}, failed {}, id {} epoch {}{error}",
        p.name, p.acked, p.waiting, p.retries, p.failed, p.producer_id, p.producer_epoch
    )
}

fn consumer(c: &ConsumerView) -> String {
    let at = c.positions.iter().map(|p| format!("{} at {}", p.name, p.position));
    let work = match &c.working_on {
        Some((partition, offset)) => format!("; {} to process, now offset {offset} of {partition}", c.unprocessed),
        None => String::new(),
    };
    let error = c.last_error.as_ref().filter(|_| c.process == ProcessState::Down);
    let error = error.map(|e| format!("; ended: {e}")).unwrap_or_default();
    let state = c.share.as_ref().map_or_else(|| at.collect::<Vec<_>>().join(", "), acknowledgements);
    format!("{}  read {}: {state}{work}{error}", c.name, c.read)
}

fn acknowledgements(share: &ShareConsumerView) -> String {
    let ShareConsumerView { accepted, released, rejected, renewed, acknowledge_errors, .. } = share;
    let failed = share.last_acknowledge_error.as_ref().map(|e| format!(", failed {acknowledge_errors} ({e})"));
    let (held, failed) = (share.held.len(), failed.unwrap_or_default());
    format!("holds {held}, accepted {accepted}, released {released}, rejected {rejected}, renewed {renewed}{failed}")
}

pub(super) fn shares(view: &ClusterView, group: &str, out: &mut String) -> Result<(), String> {
    let partitions = view.share_partitions(group);
    if partitions.is_empty() {
        return Err(format!("no broker has state for the share group {group}"));
    }
    let range = |r: &ShareRangeView| {
        format!(", {}-{} {} (delivery count {})", r.first, r.last, r.state.name(), r.delivery_count)
    };
    for p in partitions {
        let ranges: String = p.ranges.iter().map(range).collect();
        writeln!(out, "{}  starts at {}{ranges}", p.name, p.start_offset).expect("text grows");
    }
    Ok(())
}

fn application(a: &ApplicationView) -> String {
    let (name, p) = (&a.consumer.name, &a.producer);
    let error = a.consumer.last_error.as_ref().filter(|_| a.consumer.process == ProcessState::Down);
    let error = error.map(|e| format!("; ended: {e}")).unwrap_or_default();
    format!(
        "{name}  {} payments, {} of them again; transactions: {} committed, {} aborted, now {}; id {} epoch {}{error}",
        a.effects,
        a.effects_again,
        a.committed,
        a.aborted,
        p.transaction.name(),
        p.producer_id,
        p.producer_epoch
    )
}

fn transaction((coordinator, t): (NodeId, &TransactionView)) -> String {
    let partitions: Vec<_> = t.partitions.iter().map(ToString::to_string).collect();
    let (id, state, producer, epoch) = (&t.transactional_id, &t.state, t.producer_id, t.producer_epoch);
    format!("{id}  {state}, coordinator {coordinator}, id {producer} epoch {epoch}: {}", partitions.join(" "))
}

/// Returns the lines that the script command `view groups` prints for one consumer group: its state, then each member's
/// partitions, then its committed offsets.
fn group(g: &GroupView) -> Vec<String> {
    let (id, state, generation, lag) = (&g.id, g.state.name(), g.generation, g.lag);
    let unit = if g.group_type.is_classic() { "generation".into() } else { format!("{} epoch", g.group_type.name()) };
    let mut lines = vec![format!("{id}  {state}, {unit} {generation}, coordinator {}, lag {lag}", g.coordinator)];
    lines.extend(g.members.iter().map(|m| {
        let reads: Vec<_> = m.partitions.iter().map(|p| p.name.to_string()).collect();
        format!("   {} reads {}", m.client_id, reads.join(" "))
    }));
    let committed: Vec<_> = g.committed.iter().map(|(p, offset)| format!("{p} {offset}")).collect();
    if g.group_type != GroupType::Share {
        lines.push(format!("   committed {}", committed.join(", ")));
    }
    lines
}

fn access(name: &str, access: &AccessView) -> String {
    let AccessView { listener, protocol, mechanism, principal, throttle_ms, throttled_ms, error, .. } = access;
    let how = [listener.as_str(), protocol.name(), mechanism, principal].into_iter().filter(|word| !word.is_empty());
    let throttled = (*throttled_ms > 0).then(|| format!(", throttle {throttle_ms} ms of {throttled_ms} ms in total"));
    let error = error.as_ref().map(|error| format!(", {error}"));
    format!(
        "{name}  {}{}{}",
        how.collect::<Vec<_>>().join(" "),
        throttled.unwrap_or_default(),
        error.unwrap_or_default()
    )
}

fn security(view: &SecurityView) -> Vec<String> {
    let listeners = view
        .listeners
        .iter()
        .map(|l| format!("listener {}:{} {} {}", l.name, l.port, l.protocol.name(), l.mechanisms.join(",")));
    let users = view.scram_users.iter().map(|user| format!("SCRAM user {user}"));
    let acls = view.acls.iter().map(|acl| {
        let (permission, pattern) =
            (if acl.allow { "allow" } else { "deny" }, if acl.prefixed { " prefixed" } else { "" });
        format!("{permission} {} {} {} {}{pattern}", acl.principal, acl.operation, acl.resource_type, acl.name)
    });
    let quotas = view.quotas.iter().map(|quota| format!("quota {} {}={}", quota.entity, quota.key, quota.value));
    listeners.chain(users).chain(acls).chain(quotas).collect()
}

fn link(l: &LinkView) -> String {
    let way = if l.one_way { "one way" } else { "both ways" };
    let cut = if l.cut { format!("cut {way}") } else { format!("{} ms slower", l.extra_ms) };
    format!("{}-{} {cut}", l.a, l.b)
}

pub(super) fn files(world: &mut World, words: &[String], out: &mut String) -> Result<(), String> {
    let [node, dir] = words else { return Err("files needs a node and a directory".into()) };
    let disk = world.disk_mut(parse_node(node)?)?;
    let names = disk.files().filter_map(|(path, _)| path.strip_prefix(dir.as_str())?.strip_prefix('/'));
    let names: Vec<&str> = names.filter(|name| !name.contains('/')).collect();
    writeln!(out, "{}", if names.is_empty() { "none".into() } else { names.join(" ") }).expect("text grows");
    Ok(())
}

/// Prints the segments that each node has set aside, with their sizes, and the number of records that the topics lack.
pub(super) fn strays(world: &World, out: &mut String) -> Result<(), String> {
    let before = out.len();
    for node in &world.nodes {
        let is_stray = |path: &str| path.contains("-stray/") && (path.ends_with(".log") || path.ends_with(".damaged"));
        for (path, bytes) in node.disk.files().filter(|(path, _)| is_stray(path)) {
            writeln!(out, "{}  {path}, {bytes} bytes", node.id).expect("text grows");
        }
    }
    if out.len() == before {
        out.push_str("nothing is set aside\n");
        return Ok(());
    }

    let view = world.view();
    let directories = view.nodes.iter().filter_map(|node| node.broker.as_ref()).flat_map(|it| &it.unserved);
    writeln!(out, "the topics lack {}", UnservedView::count(directories)).expect("text grows");
    Ok(())
}

/// Prints one line per partition of `topic` to `out`: how many records consumers processed, the offsets processed more
/// than once, and the offsets committed without being processed.
pub(super) fn processed(world: &World, topic: &str, out: &mut String) {
    let view = world.view();
    let groups = view.groups();
    for h in view.headline().iter().filter(|h| h.partition.name.topic == topic) {
        let name = &h.partition.name;
        let mut times: SortedMap<i64, u32> = (0..h.log_end_offset).map(|offset| (offset, 0)).collect();
        for event in world.events_since(0) {
            if let EventKind::RecordProcessed { partition, offset } = &event.kind
                && partition == name
            {
                *times.entry(*offset).or_default() += 1;
            }
        }
        let committed = groups.iter().flat_map(|g| &g.committed).filter(|(p, _)| p == name).map(|(_, offset)| *offset);
        let committed = committed.max().unwrap_or(0);
        let list = |matches: &dyn Fn(i64, u32) -> bool| {
            let offsets: Vec<_> =
                times.iter().filter(|&(&o, &n)| matches(o, n)).map(|(offset, _)| offset.to_string()).collect();
            if offsets.is_empty() { "none".into() } else { offsets.join(" ") }
        };
        let once = times.values().filter(|&&n| n > 0).count();
        let (twice, never) = (list(&|_, n| n > 1), list(&|offset, n| n == 0 && offset < committed));
        writeln!(out, "{name}  {once} processed, more than once: {twice}, committed and never: {never}")
            .expect("text grows");
    }
}

pub(super) fn log(view: &ClusterView, partition: &str, out: &mut String) -> Result<(), String> {
    let partition = parse_partition(partition)?;
    let record = |r: &RecordView| {
        let key = r.key.as_ref().map(|k| format!("{k}=")).unwrap_or_default();
        format!("{}:e{} {key}{}", r.offset, r.epoch, r.value)
    };
    let records = |records: &[RecordView]| records.iter().map(record).collect::<Vec<_>>().join(", ");
    for node in &view.nodes {
        if let Some(r) = node.broker.as_ref().and_then(|broker| broker.replica(&partition)) {
            let state = format!("{:?}", node.process).to_lowercase();
            writeln!(out, "{} ({state})  {}", node.id, records(&r.tail)).expect("text grows");
            if !r.cut.is_empty() {
                writeln!(out, "   cut off: {}", records(&r.cut)).expect("text grows");
            }
        }
    }
    Ok(())
}
