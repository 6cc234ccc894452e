//! `kafka-groups`: lists groups of every type (KIP-1043; `org.apache.kafka.tools.GroupsCommand`).

use std::fmt::Write;

use lab_common::{printable::printable, text::capitalize};

use super::{
    Run, Spec, admin,
    cluster::{Cluster, Stop, failed, misused},
    flags::Flags,
    streams::{MAX_WIDTH, Out},
};

pub(super) const GROUPS: Spec = Spec {
    name: "kafka-groups",
    about: "List groups of all types",
    usage: "--list [--consumer | --share | --streams | [--group-type TYPE] [--protocol PROTOCOL]]",
    flags: "list group-type= protocol= consumer share streams",
    run: Run::Asks(run),
    format_error: |error, _| format!("Error while executing groups command : {}", error.text),
};

const TYPES: [&str; 4] = ["classic", "consumer", "share", "streams"];

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    if !flags.has("list") {
        return misused("Command must include exactly one action: --list.");
    }
    for shorthand in ["consumer", "share", "streams"] {
        flags.exclude(shorthand, &["consumer", "share", "streams", "group-type", "protocol"])?;
    }
    let requested = flags.value("group-type").or_else(|| ["share", "streams"].into_iter().find(|flag| flags.has(flag)));
    if requested.is_some_and(|requested| !TYPES.iter().any(|known| known.eq_ignore_ascii_case(requested))) {
        return failed(format!("--group-type must be one of {}.", TYPES.join(", ")));
    }
    let mut rows = vec![["GROUP", "TYPE", "PROTOCOL"].map(String::from)];
    for (group, _) in admin::list_groups(cluster)? {
        // A group without a protocol only stores the offsets of consumers that assign partitions themselves.
        let is_of_consumers = matches!(group.protocol_type.as_str(), "" | "consumer");
        if requested.is_none_or(|requested| requested.eq_ignore_ascii_case(&group.group_type))
            && flags.value("protocol").is_none_or(|protocol| protocol == group.protocol_type)
            && (is_of_consumers || !flags.has("consumer"))
        {
            rows.push(
                [group.group_id, capitalize(&group.group_type), group.protocol_type].map(|c| printable(&c).into()),
            );
        }
    }
    let width = rows.iter().flatten().map(|cell| cell.chars().count()).max().unwrap_or_default().clamp(20, MAX_WIDTH);
    for [group, kind, protocol] in rows {
        writeln!(out, "{group:width$} {kind:width$} {protocol}")?;
    }
    Ok(())
}
