//! `groups seek`. It is no alias of `reset-offsets`, because rpk's `--to` reads a number as a time, not as an offset.

use std::{collections::BTreeSet, path::PathBuf};

use clap::{ArgGroup, Args};
use lab_browse::groups::Plan;
use lab_client::tool::admin::OffsetsFile;
use lab_runtime::command::OffsetReset;

use super::{
    connect,
    reset::{ApplyArgs, read, target_of},
};
use crate::{
    base::failure::{Failure, Outcome, While},
    cli::consume::offset,
    client::{
        admin::Connections,
        groups::{
            self,
            reset::{self, Scope},
        },
    },
};

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("target").args(["to", "to_group", "to_file"]).required(true)))]
pub(in crate::cli) struct SeekArgs {
    /// Group ID
    group: String,
    /// Where to move to: start, end, Unix seconds, milliseconds or nanoseconds, or a time as for `consume --from`
    #[arg(long, value_parser = position, allow_hyphen_values = true)]
    to: Option<OffsetReset>,
    /// Copy the committed offsets of this group
    #[arg(long, value_name = "GROUP")]
    to_group: Option<String>,
    /// Take the offsets from this file, each of whose lines has a topic, a partition and an offset
    #[arg(long, value_name = "FILE")]
    to_file: Option<PathBuf>,
    /// Move only these topics [default: all that have offsets]
    #[arg(long, alias = "topic", value_name = "TOPIC,...", value_delimiter = ',')]
    topics: Vec<String>,
    /// Let --to move a topic in which the group has no committed offset
    #[arg(long)]
    allow_new_topics: bool,
    #[command(flatten)]
    apply: ApplyArgs,
}

fn position(text: &str) -> Result<OffsetReset, String> {
    match (offset(text)?, text.len()) {
        (OffsetReset::Offset(seconds), 10) => Ok(OffsetReset::Timestamp(seconds * 1000)),
        (OffsetReset::Offset(ms), 13) => Ok(OffsetReset::Timestamp(ms)),
        (OffsetReset::Offset(ns), 19) => Ok(OffsetReset::Timestamp(ns / 1_000_000)),
        (OffsetReset::Offset(_), _) => {
            Err("a Unix time has 10, 13 or 19 digits; for an offset, use `groups reset-offsets`".into())
        }
        (position, _) => Ok(position),
    }
}

pub(super) fn run(args: &SeekArgs) -> Outcome {
    let cluster = &mut connect(&args.apply.bootstrap.target()?);
    let plan = match (args.to, &args.to_group, &args.to_file) {
        (Some(position), ..) => args.plan_position(cluster, position)?,
        (_, Some(other), _) => {
            let lines = groups::export(cluster, other, false)?;
            args.plan_lines(cluster, &lines)?
        }
        (.., file) => {
            let file = file.as_ref().expect("one of them is required");
            let text = read(file).doing(|| format!("cannot read offsets from {}", file.display()))?;
            args.plan_lines(cluster, &text)?
        }
    };
    args.apply.run(cluster, &[plan])
}

impl SeekArgs {
    fn plan_position(&self, cluster: &mut Connections, position: OffsetReset) -> Outcome<Plan> {
        let target = target_of(position)?;
        let mut all: Option<Plan> = None;
        for topic in BTreeSet::from_iter(&self.topics) {
            let plan = reset::plan(cluster, &self.group, Scope { topic: Some(topic), partition: None }, target)?;
            if !self.allow_new_topics && plan.changes.iter().all(|change| change.from.is_none()) {
                return Err(Failure::usage(format!("group {} has no committed offset in topic {topic}", self.group))
                    .next("Check both names, or add --allow-new-topics."));
            }

            // One offset commit moves all topics. Only a plan for one topic can follow its end while it waits.
            all = Some(match all {
                Some(earlier) => Plan {
                    changes: [earlier.changes, plan.changes].concat(),
                    notes: [earlier.notes, plan.notes].concat(),
                    moving: None,
                    ..earlier
                },
                None => plan,
            });
        }

        all.map_or_else(|| reset::plan(cluster, &self.group, Scope { topic: None, partition: None }, target), Ok)
    }

    /// Plans the offsets in `lines`, whose fields are separated by spaces, tabs or commas.
    fn plan_lines(&self, cluster: &mut Connections, lines: &str) -> Outcome<Plan> {
        // One string holds all rows, because a string for each would take many times the size of the file.
        let mut csv = String::new();
        let mut missing = BTreeSet::from_iter(self.topics.iter().map(String::as_str));
        for line in lines.lines() {
            let mut fields = line.split([' ', '\t', ',']).filter(|it| !it.is_empty());
            if let Some(topic) = fields.next()
                && (self.topics.is_empty() || self.topics.iter().any(|it| it == topic))
            {
                missing.remove(topic);
                csv.push_str(topic);
                csv.extend(fields.flat_map(|field| [",", field]));
            }
            // A line that is left out stays blank, so that an error has the line number of the file.
            csv.push('\n');
        }
        if let Some(topic) = missing.first() {
            return Err(Failure::usage(format!("there is no offset to copy for topic {topic}")));
        }

        let file = OffsetsFile::parse(&csv, Some(&self.group));
        reset::plan_restore(cluster, &self.group, &file.doing(|| "cannot read the offsets".into())?)
    }
}
