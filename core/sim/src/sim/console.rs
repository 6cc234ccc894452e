//! The simulated terminal: typed command lines and the tools that run them.

use lab_client::{
    client::AdminConfig,
    tool::{ToolConfig, is_tool},
};
use lab_common::{hash::child_seed, id::NodeId};
use lab_runtime::{command::Command, machine::Input, trace::EventKind, view::TerminalCommand};

use super::{World, network::NodeIndex, node::Node, process::Role};
use crate::program::{Process, Program};

impl World {
    /// Returns the last Kafka tool command typed into the simulated terminal, with its output so far. Returns `None` if
    /// none has been typed.
    pub fn typed(&self) -> Option<TerminalCommand> {
        let (number, line) = self.lines.iter().enumerate().next_back()?;
        let node = self.nodes.iter().find(|node| node.role == Role::Tool(number))?;
        let output = match &node.process {
            Some(Process::Tool(tool)) => tool.console_output(),
            _ => &node.last_view.output,
        };
        Some(TerminalCommand { number, line: line.clone(), said: output.into(), runs: node.process.is_some() })
    }

    /// Whether the tool with this [number](TerminalCommand::number) has exited with status 0.
    pub fn has_command_succeeded(&self, number: usize) -> bool {
        self.nodes.iter().any(|node| node.role == Role::Tool(number) && node.last_view.has_succeeded)
    }

    /// Handles a line typed into the simulated terminal. If a Kafka tool is running, the line is its input. Otherwise
    /// the line must name a tool, which is started on a new node.
    pub(super) fn type_line(&mut self, line: &str) -> Result<(), String> {
        let running = self.nodes.iter().rposition(|n| matches!(n.role, Role::Tool(_)) && n.process.is_some());
        if let Some(tool) = running {
            self.dispatch_or_queue(tool, Input::Command(Command::Type(line.into())));
            return Ok(());
        }
        if !is_tool(line) {
            return Err(format!("{line:?} does not begin with the name of a Kafka tool"));
        }
        // Append the node, so that existing node indexes stay valid.
        let id = NodeId(NodeId::FIRST_CLIENT + self.lines.len() as i32);
        self.nodes.push(Node::new(id, Role::Tool(self.lines.len()), self.tracing));
        self.lines.push(line.into());
        let ix = self.nodes.len() - 1;
        let typed = self.record_event(ix, None, || EventKind::Typed { line: line.into() });
        self.nodes[ix].ended_by = Some(typed);
        self.start_process(ix)
    }

    /// Builds the Kafka tool program that node `ix` runs. `line` is the index of its command in the list of typed
    /// command lines.
    pub(super) fn tool(&self, ix: NodeIndex, line: usize) -> Program {
        let id = self.nodes[ix].id;
        let (seed, (bootstrap, security, users)) = (child_seed(self.seed, id.0 as u64), self.scenario.console());
        let client = AdminConfig { id, seed, bootstrap, security, ..AdminConfig::default() };
        Program::Tool(Box::new(ToolConfig { client, line: self.lines[line].clone(), users }))
    }
}
