//! `kafka-lab tool kafka-topics --list`: Kafka's own tools with their own flags, without Java.

use std::io::BufRead;

use clap::Args;
use lab_core::tool::{END_OF_INPUT, is_tool};
use tokio::sync::mpsc::unbounded_channel;

use super::Bootstrap;
use crate::{
    failure::{Failure, Outcome},
    terminal,
};

#[derive(Debug, Args)]
pub(super) struct ToolArgs {
    /// The tool and its flags, as in kafka-topics --list
    #[arg(trailing_var_arg = true, allow_hyphen_values = true, required = true, value_name = "TOOL")]
    words: Vec<String>,
}

pub(super) fn run(args: &ToolArgs) -> Outcome {
    let line = args.words.iter().map(|word| quote(word)).collect::<Vec<_>>().join(" ");
    if !is_tool(&line) {
        return Err(Failure::usage(format!("{} is no tool of Kafka's that the lab has", args.words[0])));
    }
    // Here the cluster is where the line says.
    let named = args.words.iter().skip_while(|word| *word != "--bootstrap-server").nth(1).cloned();
    let bootstrap = Bootstrap { bootstrap: named, dir: None }.address()?;
    let (typed, lines) = unbounded_channel();
    std::thread::spawn(move || {
        let all = std::io::stdin().lock().lines().map_while(Result::ok).chain([END_OF_INPUT.to_owned()]);
        for line in all {
            if typed.send(line).is_err() {
                return;
            }
        }
        // Who types nothing more still reads.
        std::thread::park();
    });
    let printed = std::cell::Cell::new(0);
    terminal::run(&bootstrap, &line, lines, |said, runs| {
        // What is not whole yet may be said again.
        let end = if runs { said.rfind('\n').map_or(0, |at| at + 1) } else { said.len() };
        print!("{}", said.get(printed.get()..end).unwrap_or_default());
        printed.set(end.max(printed.get()));
    })
}

/// As the line is split again.
fn quote(word: &str) -> String {
    let quote = if word.contains('\'') { '"' } else { '\'' };
    if word.is_empty() || word.contains([' ', '\t', '"', '\'']) { format!("{quote}{word}{quote}") } else { word.into() }
}
