//! `fault`: request faults on a running cluster of `up` or `dev`.

use clap::{ArgGroup, Args, Subcommand};
use lab_grader::fault::FaultRule;

use super::{Dir, print};
use crate::{
    base::failure::{Failure, Outcome},
    cluster::supervisor::{
        control,
        faults::{FaultChange, ListedFault},
    },
};

#[derive(Debug, Subcommand)]
pub(super) enum FaultCommand {
    /// Fail or delay matching requests, or drop their responses
    Add(AddArgs),
    /// List the request faults, and how often each has fired
    List(On),
    /// Remove one request fault
    Delete {
        /// ID of the fault, as `fault list` shows it
        id: usize,
        #[command(flatten)]
        on: On,
    },
    /// Remove all request faults
    Clear(On),
}

#[derive(Debug, Args)]
pub(super) struct On {
    #[command(flatten)]
    dir: Dir,
    /// Print the cluster's request faults as JSON
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("effect").required(true))]
pub(super) struct AddArgs {
    /// Kafka's name of the API, such as Produce or OffsetCommit
    #[arg(long, value_name = "NAME")]
    api: String,
    /// Match only requests with this client.id
    #[arg(long, value_name = "ID")]
    client_id: Option<String>,
    /// Match only requests that name this topic
    #[arg(long)]
    topic: Option<String>,
    /// Match only requests that name this partition of the topic
    #[arg(long, value_name = "N", requires = "topic")]
    partition: Option<i32>,
    /// Let this many matching requests pass first
    #[arg(long, value_name = "N")]
    skip: Option<u64>,
    /// Fire on this fraction of the matching requests, evenly spaced: 0.25 is the first, the fifth, and so on
    /// [default: 1]
    #[arg(long, value_name = "FRACTION")]
    rate: Option<f64>,
    /// Fire only this many times in the whole cluster [default: until cleared]
    #[arg(long, value_name = "N")]
    count: Option<u64>,
    /// Respond with this error, such as NOT_ENOUGH_REPLICAS or 19, as a broker would
    #[arg(long, value_name = "CODE", group = "effect", allow_negative_numbers = true)]
    error: Option<String>,
    /// Perform the request after this many milliseconds
    #[arg(long, value_name = "MS", group = "effect")]
    delay: Option<u64>,
    /// Perform the request, then close the connection instead of responding
    #[arg(long, group = "effect")]
    drop_response: bool,
    #[command(flatten)]
    on: On,
}

pub(super) fn run(command: FaultCommand) -> Outcome {
    let (dir, change, json) = match command {
        FaultCommand::Add(args) => {
            let AddArgs { api, client_id, topic, partition, skip, rate, count, error, delay, drop_response, on } = args;
            let fault = FaultRule {
                api,
                client_id,
                topic,
                partition,
                skip,
                rate,
                count,
                error,
                delay_ms: delay,
                drop_response,
            };
            let fault = fault.checked().map_err(Failure::usage)?;
            if let Some(warning) = fault.warning() {
                eprintln!("warning: {warning}");
            }
            (on.dir.path_to_change()?, FaultChange::Add(fault), on.json)
        }
        FaultCommand::List(on) => (on.dir.path(), FaultChange::List, on.json),
        FaultCommand::Delete { id, on } => (on.dir.path_to_change()?, FaultChange::Delete(id), on.json),
        FaultCommand::Clear(on) => (on.dir.path_to_change()?, FaultChange::Clear, on.json),
    };
    let faults = control::change_faults(&dir, change)?;
    if json {
        print::json(&faults);
    } else if faults.is_empty() {
        println!("no request faults");
    } else {
        let rows: Vec<_> = faults.into_iter().map(row).collect();
        print::table(&["ID", "API", "CLIENT", "TOPIC", "EFFECT", "FIRED"], &rows);
    }
    Ok(())
}

fn row(ListedFault { id, fault, fired, .. }: ListedFault) -> Vec<String> {
    let any = |name: Option<String>| name.unwrap_or_else(|| "any".into());
    let partition = fault.partition.map(|index| format!(", partition {index}")).unwrap_or_default();
    let skip = fault.skip.map(|skip| format!(", skip {skip}")).unwrap_or_default();
    let rate = fault.rate.map(|rate| format!(", rate {rate}")).unwrap_or_default();
    let effect = fault.error.or(fault.delay_ms.map(|ms| format!("delay {ms} ms")));
    let effect = effect.unwrap_or_else(|| "drop the response".into());
    let fired = fault.count.map_or_else(|| fired.to_string(), |count| format!("{fired} of {count}"));
    let topic = any(fault.topic) + &partition;
    vec![id.to_string(), fault.api, any(fault.client_id), topic, format!("{effect}{skip}{rate}"), fired]
}
