//! Kafka's tools as core has them ([`lab_core::tool`]), on a real cluster: for the live page's console.

use lab_core::{
    client::AdminConfig,
    id::NodeId,
    tool::{INTERRUPT, ToolConfig, is_tool},
    view::Typed,
};
use tokio::{
    select,
    sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel},
};

use crate::{
    admin,
    clients::{RunningTool, block_on},
    failure::Outcome,
    node::random_u64,
};

/// One terminal: what is typed goes to the tool that runs there, or starts one.
#[derive(Debug, Default)]
pub struct Terminal {
    running: Option<UnboundedSender<String>>,
    commands: usize,
}

impl Terminal {
    /// `tell` hears of every change of the newest command.
    ///
    /// # Errors
    /// The line does not begin with a tool.
    pub fn type_line(
        &mut self,
        bootstrap: &str,
        line: String,
        tell: impl Fn(Typed) + Send + 'static,
    ) -> Result<(), String> {
        let line = match &self.running {
            Some(running) => match running.send(line) {
                Ok(()) => return Ok(()),
                // The tool has ended meanwhile.
                Err(unsent) => unsent.0,
            },
            None => line,
        };
        if !is_tool(&line) {
            return Err(format!("{line:?} does not begin with a tool of Kafka's"));
        }
        let (lines, typed) = unbounded_channel();
        self.running = Some(lines);
        let (bootstrap, number) = (bootstrap.to_owned(), self.commands);
        self.commands += 1;
        tokio::task::spawn_blocking(move || {
            let said = |said: &str, runs| tell(Typed { number, line: line.clone(), said: said.to_owned(), runs });
            if let Err(failure) = run(&bootstrap, &line, typed, said) {
                said(&failure.to_string(), false);
            }
        });
        Ok(())
    }
}

/// Runs one command to its end, given the lines that are typed to it. `tell` hears all that it has said whenever there is more,
/// and whether it still runs. When nobody types any more, it is interrupted.
pub fn run(bootstrap: &str, line: &str, mut typed: UnboundedReceiver<String>, tell: impl Fn(&str, bool)) -> Outcome {
    let client = AdminConfig {
        id: NodeId(NodeId::FIRST_CLIENT),
        bootstrap: admin::endpoints(bootstrap)?,
        seed: random_u64(),
        ..AdminConfig::default()
    };
    block_on(async {
        let tool = RunningTool::start(ToolConfig { client, line: line.to_owned() });
        // Also one that says nothing yet is known to run: what is typed next is for it.
        let mut told = None;
        loop {
            let (said, runs) = tool.said();
            if told.as_ref() != Some(&said) || !runs {
                tell(&said, runs);
                told = Some(said);
            }
            if !runs {
                return Ok(());
            }
            select! {
                line = typed.recv(), if !typed.is_closed() || !typed.is_empty() => {
                    tool.type_line(line.unwrap_or_else(|| INTERRUPT.into()));
                }
                () = tool.stirred() => {}
            }
        }
    })
}
