//! Scripted tests. A block consists of commands, `----`, their output, and a blank line.
//!
//! | command | effect |
//! |---|---|
//! | `declare STATEMENT` | adds a scenario statement, which may contain spaces, to the next `start` |
//! | `start SCENARIO [OPTION...] [seed=N]` | starts a new world |
//! | `replay LINK 20s` | starts the run of a link, such as the fuzzer prints, and plays that much of it |
//! | `run 5s`, `run 300ms` | advances time |
//! | `until KIND [WORD=VALUE...] [limit=30s]` | runs to the next event of that kind and prints it |
//! | `kill 1`, `cut 1 101 one-way`, `heal`, ... | applies an action, in link syntax with spaces |
//! | `produce orders [key=K] value=V [partition=N] [producer=ID]` | produces one record |
//! | `create-topic ...`, `config orders KEY=VALUE...`, `delete orders` | sends an admin request to a live broker |
//! | `reassign orders-0=1,2...`, `reassign orders-0`, `elect orders-0...` | reassigns partitions, cancels that, elects preferred leaders |
//! | `delete-records NODE orders-0 OFFSET` | sends that broker a request to delete the records below OFFSET |
//! | `metadata NODE` | prints the brokers and leaders in that broker's Metadata response |
//! | `kafka-transactions list`, ... | runs a Kafka tool to completion |
//! | `break-disk 1 orders-0`, `mend-disk 1 orders-0` | makes every access to a node's file or directory fail, or undoes that |
//! | `files 1 orders-0` | lists the files in a directory |
//! | `strays` | lists the segments that the nodes have set aside, and counts the records that the topics lack |
//! | `view partitions\|brokers\|quorum\|producers\|consumers\|applications\|groups\|transactions\|links` | prints that part of the cluster view |
//! | `view remote-errors` | prints the error of each replica for which remote storage is failing |
//! | `shares workers` | prints the start offset and the in-flight records of each partition of that share group |
//! | `processed orders` | prints per partition the records processed, processed twice, and committed but never processed |
//! | `log orders-0` | prints each live replica's records (offset, epoch, key, value) and recent truncations |
//! | `events KIND,... [node=ID]` | prints the events of these kinds since the last `events`, in order |
//! | `check` | prints invariant violations |
//! | `converge` | undoes the faults as the fuzzer does, and fails unless the cluster converges |
//! | `trial change-path 1 orders-0 remove` | stops the cluster, and checks that it survives that damage (see [`super::survival`]) |
//! | `exemptions` | prints the exemptions that the checkers have applied since the last `exemptions` |
//! | `watch`, `mark NAME`, `goal EXPRESSION` | starts collecting evidence, names a view, evaluates a goal (see [`crate::goal`]) |
//!
//! `until` and `events` identify an event by its JSON kind (`partition_changed`); `WORD=VALUE` matches one of its
//! fields (`partition=orders-0`, `leader=2`, `node=1`). A node id may also be written `leader:orders-0`,
//! `coordinator:GROUP` or `active` (the active controller).

mod admin;
mod events;
mod show;

use std::fmt::Write as _;

use lab_client::tool::is_tool;
use lab_common::{
    id::{NodeId, TopicPartition},
    text::{duration_ms, thousandths},
};
use lab_runtime::{machine::Time, view::Action};

use self::{
    admin::{config, delete, delete_records, elect, metadata, reassign},
    events::{events, until},
    show::{files, log, processed, shares, strays, view},
};
use super::{Scenario, Session, World, fuzz::scripted::converge, parse_action, survival::scripted_trial};
use crate::goal::{Evidence, Expr, Scope};

/// The simulated time that a test script waits for a Kafka command-line tool to exit. It is longer than the minute
/// after which Kafka's own tools time out.
const TOOL_ENDS_WITHIN_MS: u64 = 90_000;

/// Runs a test script, in which commands alternate with their expected output. Returns the script with the actual
/// output in place of the expected, so the test passes if nothing changed. An error names the line that failed.
pub fn run(text: &str) -> Result<String, String> {
    let mut script = Script::default();
    let mut result = String::new();
    let mut lines = text.lines().enumerate().peekable();
    let mut printed = String::new();
    let mut in_block = false;
    while let Some((number, line)) = lines.next() {
        result.push_str(line);
        result.push('\n');
        if line == "----" {
            result.push_str(&printed);
            printed.clear();
            in_block = false;
            // The expected output ends at the first blank line.
            while lines.next_if(|(_, line)| !line.is_empty()).is_some() {}
        } else if let Some(statement) = line.strip_prefix("declare ") {
            script.declared.push(statement.into());
        } else if !line.is_empty() && !line.starts_with('#') {
            in_block = true;
            script.command(line, &mut printed).map_err(|why| format!("line {}: {line}: {why}", number + 1))?;
        }
    }
    if in_block {
        result.push_str("----\n");
        result.push_str(&printed);
    }
    Ok(result)
}

#[derive(Default)]
struct Script {
    world: Option<World>,
    /// The index of the first simulation event that the script's next `events` command examines. Each `events` command
    /// prints only what happened since the previous one.
    seen: usize,
    evidence: Option<Evidence>,
    /// The scenario statements from the script's `declare` commands. The next `start` command adds them to the scenario
    /// that it starts.
    declared: Vec<String>,
}

impl Script {
    fn command(&mut self, line: &str, out: &mut String) -> Result<(), String> {
        let mut words: Vec<String> = line.split_whitespace().map(String::from).collect();
        let verb = words.remove(0);
        let names_node = words.first().is_some_and(|word| word.parse::<i32>().is_ok());
        if verb == "start" && !names_node {
            words.append(&mut self.declared);
            self.world = Some(start(&words)?);
            self.seen = 0;
            return Ok(());
        }
        if verb == "replay" {
            self.world = Some(replay(&words)?);
            self.seen = 0;
            return Ok(());
        }
        let world = self.world.as_mut().ok_or("begin with start")?;
        for word in &mut words {
            if verb != "goal" {
                resolve(world, word)?;
            }
        }
        match verb.as_str() {
            "watch" => {
                self.evidence = Some(Evidence::begin(&world.view()));
                Ok(())
            }
            "mark" | "goal" => mark_or_evaluate(self.evidence.as_mut().ok_or("begin with watch")?, world, line, out),
            "run" => advance(world, self.evidence.as_mut(), &words, out),
            "until" => until(world, &words, out),
            "produce" => produce(world, &words),
            "config" => config(world, &words, out),
            "metadata" => metadata(world, &words, out),
            "delete-records" => delete_records(world, &words, out),
            "reassign" => reassign(world, &words, out),
            "elect" => elect(world, &words, out),
            "delete" => delete(world, &words, out),
            "break-disk" => break_disk(world, &words, Some("input/output error")),
            "mend-disk" => break_disk(world, &words, None),
            "strays" => strays(world, out),
            "files" => files(world, &words, out),
            "view" => view(&world.view(), words.first().map_or("", String::as_str), out),
            "processed" => {
                processed(world, words.first().ok_or("processed needs a topic")?, out);
                Ok(())
            }
            "shares" => shares(&world.view(), words.first().ok_or("shares needs a group")?, out),
            "log" => log(&world.view(), words.first().ok_or("log needs a partition, such as orders-0")?, out),
            "events" => {
                events(world, self.seen, &words, out)?;
                self.seen = world.events().len();
                Ok(())
            }
            "check" => {
                check(world, out);
                Ok(())
            }
            "converge" => converge(world),
            "trial" => trial(world, &words, out),
            "exemptions" => {
                exemptions(world, out);
                Ok(())
            }
            _ if is_tool(line) => tool(world, line, out),
            _ => {
                let action = parse_action(&[&[verb], &words[..]].concat().join(":"));
                world.act(&action.map_err(|why| format!("the action {why}"))?)
            }
        }
    }
}

fn advance(
    world: &mut World,
    evidence: Option<&mut Evidence>,
    words: &[String],
    out: &mut String,
) -> Result<(), String> {
    let ms = duration_ms(words.first().ok_or("run needs a duration, such as 5s")?)?;
    match evidence {
        Some(evidence) => world.run_observed(ms, evidence),
        None => world.run_for(ms),
    }
    writeln!(out, "at {}", thousandths(world.now().as_ms())).expect("text grows");
    Ok(())
}

fn start(words: &[String]) -> Result<World, String> {
    let (seeds, output): (Vec<&str>, Vec<&str>) =
        words.iter().map(String::as_str).partition(|w| w.starts_with("seed="));
    let seed =
        seeds.last().map_or(Ok(1), |seed| seed["seed=".len()..].parse().map_err(|_| "the seed is not a number"))?;
    Ok(World::new(Scenario::parse(&output.join(","))?, seed))
}

fn replay(words: &[String]) -> Result<World, String> {
    let [link, duration] = words else { return Err("replay needs a link and a duration, such as 5s".into()) };
    let session = Session::from_link(link).map_err(|error| error.to_string())?;
    World::from_session(&Session { cursor: Time::from_ms(duration_ms(duration)?), ..session })
}

fn tool(world: &mut World, line: &str, out: &mut String) -> Result<(), String> {
    world.act(&Action::Type { line: line.into() })?;
    let late = world.now().plus_ms(TOOL_ENDS_WITHIN_MS);
    while world.typed().is_some_and(|typed| typed.runs) {
        if world.now() > late {
            return Err("the tool did not exit in time".into());
        }
        world.run_for(10);
    }
    let output = world.typed().map(|typed| typed.said).unwrap_or_default();
    // A blank line would end the expected output.
    output
        .lines()
        .map(str::trim_end)
        .filter(|line| !line.is_empty())
        .for_each(|l| writeln!(out, "{l}").expect("text grows"));
    Ok(())
}

fn break_disk(world: &mut World, words: &[String], why: Option<&'static str>) -> Result<(), String> {
    let [node, path] = words else { return Err("expected a node and a path".into()) };
    world.disk_mut(parse_node(node)?)?.break_file(path, why);
    Ok(())
}

fn check(world: &mut World, out: &mut String) {
    world.check_quiescent(45_000);
    match world.violations() {
        [] => out.push_str("every promise holds\n"),
        broken => broken.iter().for_each(|b| writeln!(out, "BROKEN {b}").expect("text grows")),
    }
}

fn trial(world: &mut World, words: &[String], out: &mut String) -> Result<(), String> {
    let action = parse_action(&words.join(":")).map_err(|why| format!("the action {why}"))?;
    writeln!(out, "{}", scripted_trial(world, action)?).expect("text grows");
    Ok(())
}

fn exemptions(world: &mut World, out: &mut String) {
    let applied = std::mem::take(&mut world.exempted);
    if applied.is_empty() {
        out.push_str("no exemption\n");
    }
    for name in applied {
        writeln!(out, "exemption: {name}").expect("text grows");
    }
}

/// Brings the cluster's history in `evidence` up to date, then runs a `mark` or `goal` script command. `mark NAME`
/// saves the cluster's state under that name. `goal EXPRESSION` prints the expression's value.
fn mark_or_evaluate(evidence: &mut Evidence, world: &World, line: &str, out: &mut String) -> Result<(), String> {
    evidence.observe(&world.view(), world.events_since(evidence.seen() as usize));
    match line.split_once(' ') {
        Some(("mark", name)) => evidence.mark(name),
        Some((_, text)) => goal(evidence, text, out),
        None => return Err("expected a name or an expression".into()),
    }
    Ok(())
}

fn goal(evidence: &mut Evidence, text: &str, out: &mut String) {
    let expr = Expr::parse(text, &[]);
    if let Ok(expr) = &expr {
        evidence.watch(expr);
        // Observe again, so that a newly watched condition is tracked from now on.
        let view = evidence.view().clone();
        evidence.observe(&view, []);
    }
    match expr.and_then(|expr| expr.eval(&Scope::new(evidence))) {
        Ok(value) => writeln!(out, "{value}"),
        Err(error) => writeln!(out, "{}^ {error}", " ".repeat("goal ".len() + error.at)),
    }
    .expect("text grows");
}

/// Resolves a symbolic node id in a script argument, in place. `active` becomes the id of the active controller, and
/// `leader:orders-0` the id of that partition's leader; other words are unchanged.
fn resolve(world: &World, word: &mut String) -> Result<(), String> {
    if word == "active" {
        let view = world.view();
        *word = view.active_controller().ok_or("no controller is active")?.id.to_string();
    } else if let Some(group) = word.strip_prefix("coordinator:") {
        let found = world.view().groups().into_iter().find(|it| it.id == group);
        *word = found.ok_or("there is no such group")?.coordinator.to_string();
    } else if let Some(partition) = word.strip_prefix("leader:") {
        let partition = parse_partition(partition)?;
        let headline = world.view().headline();
        let found = headline.iter().find(|h| h.partition.name == partition);
        *word = found.ok_or("there is no such partition")?.partition.leader.to_string();
    }
    Ok(())
}

fn parse_partition(text: &str) -> Result<TopicPartition, String> {
    let (topic, partition) = text.rsplit_once('-').ok_or("a partition is written orders-0")?;
    Ok(TopicPartition::new(topic, partition.parse().map_err(|_| "a partition ends in a number")?))
}

fn parse_node(text: &str) -> Result<NodeId, String> {
    text.parse().map(NodeId).map_err(|_| format!("{text:?} is not a node id"))
}

fn produce(world: &mut World, words: &[String]) -> Result<(), String> {
    let topic = words.first().ok_or("produce needs a topic")?.clone();
    let (mut producer, mut partition, mut key, mut value) = (None, None, None, String::new());
    for word in &words[1..] {
        match word.split_once('=') {
            Some(("key", text)) => key = Some(text.to_string()),
            Some(("value", text)) => value = text.to_string(),
            Some(("partition", n)) => partition = Some(n.parse().map_err(|_| "the partition is not a number")?),
            Some(("producer", n)) => producer = Some(NodeId(n.parse().map_err(|_| "the producer is not a number")?)),
            _ => return Err(format!("unknown argument {word:?}; write key=, value=, partition= or producer=")),
        }
    }
    world.act(&Action::Produce { producer, topic, partition, key, value })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_that_makes_no_sense_is_named() {
        for (script, why) in [
            ("run 5s\n", "line 1: run 5s: begin with start"),
            ("start atlantis\n", "no scenario \"atlantis\""),
            ("start sandbox\n\nexplode 1\n", "line 3: explode 1: the action begins with a verb"),
            ("start sandbox\nrun 5 minutes\n", "is not a duration"),
            ("start sandbox\nkill 77\n", "there is no node 77"),
        ] {
            let error = run(script).unwrap_err();
            assert!(error.contains(why), "{script:?}: {error}");
        }
    }
}
