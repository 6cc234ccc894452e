//! `groups reset-offsets`, `groups export-offsets` and `groups restore-offsets`.
//!
//! `docs/reference/files.md` describes the file of offsets.

use std::{
    fs::File,
    io::{self, Read},
    path::{Path, PathBuf},
};

use clap::Args;
use lab_browse::groups::{Change, Method, Plan};
use lab_client::tool::admin::{OffsetsFile, ResetTarget};
use lab_runtime::command::OffsetReset;
use serde_json::json;

use super::{connect, number};
use crate::{
    base::{
        clock::Clock,
        failure::{Failure, Outcome, While},
        text::{Comments, decode},
    },
    cli::{Bootstrap, consume::offset, print},
    client::{
        admin::Connections,
        groups::{
            self,
            reset::{self, Scope},
        },
    },
};

const MAX_FILE_BYTES: u64 = 64 << 20;

#[derive(Debug, Args)]
pub(in crate::cli) struct ResetArgs {
    /// Group ID
    group: String,
    /// Where to reset to: earliest, latest, an offset, or a time as for `consume --from`
    #[arg(long, value_parser = offset, allow_hyphen_values = true, required_unless_present = "shift_by")]
    to: Option<OffsetReset>,
    /// Move each offset by this number instead. A negative number moves it backward
    #[arg(long, value_name = "N", allow_negative_numbers = true, conflicts_with = "to")]
    shift_by: Option<i64>,
    /// Reset only this topic [default: all topics with committed offsets]
    #[arg(long, short = 't')]
    topic: Option<String>,
    /// Reset only this partition of the topic
    #[arg(long, short = 'p', requires = "topic")]
    partition: Option<i32>,
    #[command(flatten)]
    apply: ApplyArgs,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct RestoreArgs {
    /// Group IDs
    #[arg(required = true, value_name = "GROUP")]
    groups: Vec<String>,
    /// The CSV file of export-offsets or of kafka-consumer-groups --export, or - for standard input
    #[arg(long, value_name = "FILE")]
    from_file: PathBuf,
    #[command(flatten)]
    apply: ApplyArgs,
}

#[derive(Debug, Args)]
pub(super) struct ApplyArgs {
    /// Show the new offsets without committing them
    #[arg(long)]
    dry_run: bool,
    /// If the group has members, wait up to 10 minutes, and commit as soon as it is empty
    #[arg(long)]
    wait: bool,
    /// If the group has members, remove them first. Running consumers rejoin, and continue from the new offsets
    #[arg(long, conflicts_with = "wait")]
    remove_members: bool,
    #[command(flatten)]
    pub(super) bootstrap: Bootstrap,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

pub(super) fn reset(args: &ResetArgs) -> Outcome {
    let target = args.to.map_or(Ok(ResetTarget::Shift(args.shift_by.unwrap_or_default())), target_of)?;
    let cluster = &mut connect(&args.apply.bootstrap.target()?);
    let scope = Scope { topic: args.topic.as_deref(), partition: args.partition };
    let plan = reset::plan(cluster, &args.group, scope, target)?;

    // An offset beyond the end means the end, so a time without its @ would skip every record.
    if let Some(OffsetReset::Offset(number)) = args.to
        && is_recent_time(number)
        && plan.changes.iter().all(|it| it.to < number / 2)
    {
        return Err(Failure::usage(format!("--to {number} is an offset far beyond the end, and looks like a time"))
            .next("Write @ and Unix milliseconds, or `latest`."));
    }
    args.apply.run(cluster, &[plan])
}

pub(super) fn target_of(position: OffsetReset) -> Outcome<ResetTarget> {
    Ok(match position {
        OffsetReset::Earliest => ResetTarget::Earliest,
        OffsetReset::Latest => ResetTarget::Latest,
        OffsetReset::Offset(offset) => ResetTarget::Offset(offset),
        OffsetReset::Timestamp(at) => ResetTarget::Time(at),
        OffsetReset::ByDuration(ms) => ResetTarget::Time(Clock::start().now().wall_ms.saturating_sub_unsigned(ms)),
        OffsetReset::None => return Err(Failure::new("cannot reset offsets to none")),
    })
}

/// Whether `number` is within a year of the present, as Unix seconds or milliseconds.
fn is_recent_time(number: i64) -> bool {
    let now_ms = Clock::start().now().wall_ms;
    [number, number.saturating_mul(1000)].iter().any(|ms| ms.abs_diff(now_ms) < 365 * 86_400_000)
}

pub(super) fn export(bootstrap: &Bootstrap, names: &[String]) -> Outcome {
    let cluster = &mut connect(&bootstrap.target()?);
    let csv: String =
        names.iter().map(|group| groups::export(cluster, group, names.len() > 1)).collect::<Outcome<_>>()?;
    groups::hidden_offsets_note(cluster).inspect(|note| print::note(note));
    print!("{csv}");
    Ok(())
}

pub(super) fn restore(args: &RestoreArgs) -> Outcome {
    let only_group = args.groups.first().filter(|_| args.groups.len() == 1).map(String::as_str);
    let file = read(&args.from_file).and_then(|text| OffsetsFile::parse(&text, only_group).map_err(io::Error::other));
    let file = file.doing(|| format!("cannot read offsets from {}", args.from_file.display()))?;
    let cluster = &mut connect(&args.apply.bootstrap.target()?);
    let plans: Vec<Plan> =
        args.groups.iter().map(|group| reset::plan_restore(cluster, group, &file)).collect::<Outcome<_>>()?;
    args.apply.run(cluster, &plans)
}

pub(super) fn read(path: &Path) -> io::Result<String> {
    let source: Box<dyn Read> =
        if path == Path::new("-") { Box::new(io::stdin()) } else { Box::new(File::open(path)?) };
    let mut bytes = Vec::new();
    if source.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)? as u64 > MAX_FILE_BYTES {
        return Err(io::Error::other(format!("it is larger than {} MiB", MAX_FILE_BYTES >> 20)));
    }
    decode(&bytes).checked(Comments::None).map_err(io::Error::other)
}

impl ApplyArgs {
    pub(super) fn run(&self, cluster: &mut Connections, plans: &[Plan]) -> Outcome {
        let method = match (self.wait, self.remove_members) {
            (true, _) => Method::WhenEmpty,
            (_, true) => Method::RemoveMembers,
            _ => Method::Now,
        };
        if method == Method::Now {
            plans.iter().try_for_each(|plan| reset::check_empty(cluster, &plan.group))?;
        }
        // Each group has its own offset commit, so a later one must not fail for a reason that is known now.
        if plans.len() > 1 && !self.dry_run {
            plans.iter().try_for_each(|plan| reset::check_possible(cluster, plan, method))?;
        }

        // Printing comes last, so that a closed pipe cannot leave some of the groups out.
        let mut applied = Vec::new();
        let mut outcome = Ok(());
        for plan in plans {
            match self.apply(cluster, plan, method) {
                Ok(changes) => applied.push(Plan { changes, ..plan.clone() }),
                Err(failure) => {
                    outcome = Err(failure);
                    break;
                }
            }
        }
        for plan in &applied {
            if plans.len() > 1 && !self.json {
                print::line(&format!("group {}:", plan.group));
            }
            self.print(plan);
        }
        outcome
    }

    fn apply(&self, cluster: &mut Connections, plan: &Plan, method: Method) -> Outcome<Vec<Change>> {
        plan.notes.iter().for_each(|note| print::note(note));
        if self.dry_run {
            return Ok(plan.changes.clone());
        }
        if self.wait && reset::check_empty(cluster, &plan.group).is_err() {
            print::note(&format!("waiting until group {} has no members", plan.group));
        }
        reset::apply(cluster, plan, method)
    }

    fn print(&self, Plan { group, changes, .. }: &Plan) {
        if self.json {
            let value =
                |it: &Change| json!({ "topic": it.topic, "partition": it.partition, "from": it.from, "to": it.to });
            let offsets: Vec<_> = changes.iter().map(value).collect();
            return print::json(&json!({ "group": group, "dry_run": self.dry_run, "offsets": offsets }));
        }
        let row = |it: &Change| vec![it.topic.clone(), it.partition.to_string(), number(it.from), it.to.to_string()];
        let to = if self.dry_run { "WOULD BE" } else { "NOW" };
        print::table(&["TOPIC", "PARTITION", "BEFORE", to], &changes.iter().map(row).collect::<Vec<_>>());
    }
}
