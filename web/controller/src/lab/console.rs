//! The console: runs what the user enters or pastes, one command at a time, and keeps the scrollback.

use std::{collections::VecDeque, rc::Rc};

use lab_client::tool::{
    END_OF_INPUT, INTERRUPT, Touched,
    block::{self, Shell, Step},
    tool_of,
};
use lab_common::id::TopicPartition;
use lab_diagnosis::Subject;
use lab_runtime::{
    command::AdminCommand,
    view::{Action, ClientView, ClusterView, RecordView, TerminalCommand},
};

use super::{Command, Effect, Lab, State, Wakeup, is_wait};
use crate::backend::action_label;
use crate::{
    model::{
        self,
        screen::{Line, Screen},
    },
    words,
};

const PRODUCER: &str = "kafka-console-producer";
/// The screen time between two commands of a block, in which the picture shows the first one's effect.
const PACE_MS: u32 = 400;
/// The simulated time before each further tool of a block. A JVM takes about as long to start, and tutorials rely on that.
const TOOL_START_MS: u64 = 1000;
/// A new group waits for `group.initial.rebalance.delay.ms`, which is a little less.
const JOIN_MS: u64 = 3500;

#[derive(Default)]
pub(super) struct Console {
    view: Rc<ConsoleView>,
    shell: Shell,
    /// The commands of the block that have yet to run.
    queue: VecDeque<block::Command>,
    /// The number of the tool before the one that was just started, until the cluster reports the new one.
    superseded: Option<Option<usize>>,
    is_timer_set: bool,
    /// The subject that the latest tool names, until that exists.
    touched: Option<Touched>,
    /// The latest line for the console producer, until a leader has appended it.
    sent: Option<SentRecord>,
}

/// A record whose partition the producer chooses, so the picture can turn to it only once it has arrived.
struct SentRecord {
    line: String,
    /// The partitions of its topic, with their log end offsets when it was sent.
    ends: Vec<(TopicPartition, i64)>,
}

impl SentRecord {
    fn new(command: &str, line: &str, view: &ClusterView) -> Self {
        let topic = Touched::by(command).topic;
        let own = model::headlines(view).into_iter().filter(|it| topic.as_deref() == Some(&*it.partition.name.topic));
        Self { line: line.into(), ends: own.map(|it| (it.partition.name, it.log_end_offset)).collect() }
    }

    fn partition(&self, view: &ClusterView) -> Option<&TopicPartition> {
        let has_it = |(partition, end): &&(TopicPartition, i64)| {
            let logs = model::brokers(view).filter_map(|(_, broker)| broker.replica(partition));
            logs.flat_map(|log| &log.tail).any(|it| it.offset >= *end && self.has_given(it))
        };
        self.ends.iter().find(has_it).map(|(partition, _)| partition)
    }

    /// Whether the line has the value of `record` and its key, if any. Headers and separators may precede the value.
    fn has_given(&self, record: &RecordView) -> bool {
        match &record.key {
            Some(key) => self.line.strip_suffix(&record.value).is_some_and(|start| start.contains(key)),
            None => self.line == record.value || (!record.headers.is_empty() && self.line.ends_with(&record.value)),
        }
    }
}

#[derive(Clone, Default, PartialEq)]
pub struct ConsoleView {
    pub screen: Screen,
    /// Whether a tool is running, and what it then waits for.
    pub runs: bool,
    pub hint: &'static str,
    /// The number of the block's commands that have yet to run.
    pub waiting: usize,
    /// The topic or group that the tool with this number has touched.
    pub subject: Option<(usize, Subject)>,
}

impl Console {
    fn edit(&mut self) -> &mut ConsoleView {
        Rc::make_mut(&mut self.view)
    }

    fn print(&mut self, line: Line) {
        self.edit().screen.add(line);
    }

    fn waiting(&self) -> usize {
        self.queue.iter().filter(|command| !command.text.is_empty()).count()
    }

    /// Ends the block, because a real cluster has rejected a command for this `reason`.
    pub(super) fn reject(&mut self, reason: &str) {
        self.print(Line::Rejected(reason.into()));
        self.cancel();
    }

    /// Drops the rest of the block, and says so.
    pub(super) fn cancel(&mut self) {
        self.superseded = None;
        if self.waiting() > 0 {
            self.print(Line::Note(block::REST_NOT_RUN.into()));
        }
        self.queue.clear();
    }
}

impl State {
    /// Brings the console up to date with the `typed` tool, and sets the timer for a block's next command.
    pub(super) fn follow_console(
        &mut self,
        view: &ClusterView,
        typed: Option<&Rc<TerminalCommand>>,
    ) -> Rc<ConsoleView> {
        let console = &mut self.console;
        console.superseded.take_if(|number| *number != typed.map(|it| it.number));
        let typed = if console.superseded.is_none() { typed } else { None };

        if let Some(typed) = typed {
            if console.view.screen.is_behind(typed) {
                console.edit().screen.follow(typed);
            }
            if let Some(subject) = console.touched.as_ref().and_then(|touched| subject(touched, view)) {
                console.edit().subject = Some((typed.number, subject));
                console.touched = None;
            }
            if let Some(partition) = console.sent.as_ref().and_then(|sent| sent.partition(view)).cloned() {
                console.edit().subject = Some((typed.number, Subject::Partition(partition)));
                console.sent = None;
            }
        }

        let runs = typed.is_some_and(|it| it.runs) || console.superseded.is_some();
        let hint = match typed.filter(|it| it.runs && !it.line.contains(" <<< ")).and_then(|it| tool_of(&it.line)) {
            Some(PRODUCER) => "Each line that you enter is a record. Ctrl+C ends the producer.",
            Some(tool) if is_consumer(tool) => "The consumer waits for records. Ctrl+C ends it.",
            _ => "",
        };
        if runs != console.view.runs || hint != console.view.hint || console.waiting() != console.view.waiting {
            console.edit().runs = runs;
            console.edit().hint = hint;
            console.edit().waiting = console.waiting();
        }

        let is_busy = runs || self.playback.is_fast_forwarding();
        if !is_busy && !console.queue.is_empty() && !std::mem::replace(&mut console.is_timer_set, true) {
            self.ctx.emit(Effect::SetTimer { after_ms: PACE_MS, then: Wakeup::NextCommand });
        }
        console.view.clone()
    }

    /// Returns the name of the tool that is running.
    fn running_tool(&self) -> Option<&'static str> {
        tool_of(&self.backend.typed().filter(|typed| typed.runs)?.line)
    }
}

/// Returns the group or else the partition that `touched` names, if the cluster has it.
fn subject(touched: &Touched, view: &ClusterView) -> Option<Subject> {
    let brokers = || model::brokers(view).map(|(_, broker)| broker);
    let group = touched.group.clone().filter(|name| brokers().flat_map(|it| &it.groups).any(|it| it.id == *name));
    let partition = touched.topic.as_ref().map(|topic| TopicPartition::new(topic, touched.partition.unwrap_or(0)));

    let partition = partition.filter(|name| brokers().any(|it| it.replica(name).is_some()));
    group.map(Subject::Group).or(partition.map(Subject::Partition))
}

fn is_consumer(tool: &str) -> bool {
    tool.starts_with("kafka-console-") && tool.ends_with("consumer")
}

/// The console's field and buttons.
#[derive(Clone)]
pub enum ConsoleCommand {
    /// Takes what the user has entered or pasted.
    Enter(String),
    /// Sends a line or a control character to the running tool.
    SendToTool(String),
    /// Drops the commands of a block that have not run yet.
    CancelBlock,
    Print(Line),
}

impl Command for ConsoleCommand {
    type Output = ();

    fn run(self, lab: &Lab) {
        match self {
            Self::Enter(text) => lab.enter(&text),
            Self::SendToTool(line) => lab.send_to_tool(&line),
            Self::CancelBlock => lab.change(|state| state.console.cancel()),
            Self::Print(line) => lab.print(line),
        }
    }
}

impl Lab {
    /// Takes what the user has entered: the input of the running tool, or else a block of commands.
    fn enter(&self, text: &str) {
        let running = self.read(State::running_tool);
        let mut shell = self.read(|state| state.console.shell.clone());
        shell.is_real = self.is_live();
        shell.addresses = self.view().nodes.iter().map(|node| node.address.clone()).collect();
        let commands = shell.read(text);

        // A consumer reads no input, and a tool's command is not meant as a record.
        let starts_tool = commands.iter().any(|command| match &command.step {
            Step::Other(line) => words::as_tool(line).is_some(),
            step => matches!(step, Step::Tool(_)),
        });
        if running.is_some_and(|tool| !is_consumer(tool)) && !starts_tool {
            return text.split('\n').for_each(|line| self.send_to_tool(line.trim_end_matches('\r')));
        }

        let is_behind_block = self.read(|state| !state.console.queue.is_empty());
        self.change(|state| {
            state.console.shell = shell;
            state.console.queue.extend(commands);
        });
        match running {
            Some(tool) if starts_tool => self.end_tool(tool),
            // The commands wait behind those of an earlier block.
            _ if is_behind_block => {}
            _ => self.run_next_command(false),
        }
    }

    /// Ends the running `tool` to make way for the next one.
    fn end_tool(&self, tool: &str) {
        let advice = if is_consumer(tool) { " Start it again afterwards, with --from-beginning." } else { "" };
        self.print(Line::Note(format!("This console runs one tool at a time, so {tool} ends here.{advice}")));

        if let Err(why) = self.type_line(if is_consumer(tool) { INTERRUPT } else { END_OF_INPUT }) {
            self.print(Line::Rejected(why));
        }
    }

    /// Sends a line or a control character to the running tool.
    fn send_to_tool(&self, line: &str) {
        self.print(Line::Command(line.replace(INTERRUPT, "^C").replace(END_OF_INPUT, "^D")));
        if ![INTERRUPT, END_OF_INPUT].contains(&line) && self.read(State::running_tool) == Some(PRODUCER) {
            let view = self.view();
            self.change(|state| {
                state.console.sent = state.backend.typed().map(|it| SentRecord::new(&it.line, line, &view))
            });
        }
        if let Err(why) = self.type_line(line) {
            self.print(Line::Rejected(why));
        }
    }

    fn print(&self, line: Line) {
        self.change(|state| state.console.print(line));
    }

    pub(super) fn continue_block(&self) {
        let is_busy = self.change(|state| {
            state.console.is_timer_set = false;
            state.running_tool().is_some() || state.playback.is_fast_forwarding()
        });
        if !is_busy {
            self.run_next_command(true);
        }
    }

    fn run_next_command(&self, follows_another: bool) {
        let Some(block::Command { text, notes, step }) = self.change(|state| state.console.queue.pop_front()) else {
            return;
        };
        if !text.is_empty() {
            self.print(Line::Command(text));
        }
        notes.into_iter().for_each(|note| self.print(Line::Note(note)));

        let result = match step {
            Step::Tool(line) => self.start_tool(&line, follows_another),
            Step::Other(line) if let Some(line) = words::as_tool(&line) => {
                self.print(Line::Note(line.clone()));
                self.start_tool(&line, follows_another)
            }
            Step::Other(line) => self.execute(&line).map(|output| self.print(Line::Output(output))),
            Step::Skip(why) => return self.print(Line::Note(why)),
            Step::Stop(why) => Err(why),
            Step::StopOnFailure(why) if self.has_tool_failed() => Err(why),
            Step::StopOnFailure(_) => Ok(()),
        };
        if let Err(why) = result {
            self.print(Line::Rejected(why));
            self.send(ConsoleCommand::CancelBlock);
        }
    }

    fn has_tool_failed(&self) -> bool {
        self.change(|state| {
            let last = state.backend.world().zip(state.backend.typed());
            last.is_some_and(|(world, typed)| !world.has_command_succeeded(typed.number))
        })
    }

    fn start_tool(&self, line: &str, follows_another: bool) -> Result<(), String> {
        self.change(|state| {
            if follows_another && state.backend.world().is_some() && state.backend.halted().is_none() {
                state.backend.run_until(state.backend.now().plus_ms(TOOL_START_MS));
            }

            state.console.superseded = Some(state.backend.typed().map(|typed| typed.number));
            state.console.touched = Some(Touched::by(line));
            state.console.sent = None;
            let typed = TerminalCommand { line: line.into(), runs: true, ..TerminalCommand::default() };
            state.console.print(Line::Tool(Rc::new(typed)));
        });
        self.type_line(line)?;

        // Playback would show the wait of a new group in slow motion, during which the console looks stuck.
        self.change(|state| {
            let limit = state.backend.now().plus_ms(JOIN_MS);
            let is_joining = |state: &State| {
                let is_silent = state.backend.typed().is_some_and(|typed| typed.said.is_empty());
                is_silent && state.running_tool().is_some_and(is_consumer) && state.backend.halted().is_none()
            };
            while state.backend.world().is_some() && state.backend.now() < limit && is_joining(state) {
                state.backend.run_until(state.backend.now().plus_ms(100));
            }
            state.timeline.note_jump();
        });
        Ok(())
    }

    /// Executes one of the lab's own commands, such as `kill 1` or `help`, and returns the text to print.
    fn execute(&self, command: &str) -> Result<String, String> {
        let verb = command.split([' ', ':']).next().unwrap_or_default();
        match command {
            _ if verb == "help" => words::help(command["help".len()..].trim(), &self.view()),
            "play" => {
                self.play(true);
                Ok("playing".into())
            }
            line if is_wait(line) => self
                .run_on(line)
                .map(|()| if verb == "until" { "Running until the condition holds." } else { "Waiting." }.into()),
            line => match words::parse(line, &self.view()) {
                Ok(action) => self.act(&action).map(|()| self.confirmation(&action)),
                Err(why) if words::VERBS.split_whitespace().any(|known| known == verb) => Err(why),
                Err(_) => Err(block::unknown(verb)),
            },
        }
    }

    /// Returns the text that the console prints after it accepts `action`. If the action sends a request, the text says
    /// "Requested" instead of "done", because the cluster may still reject it.
    fn confirmation(&self, action: &Action) -> String {
        if let Action::Configure { node, key, value } = action
            && let Some(client) = self.view().clients.iter().map(ClientView::who).find(|client| client.id == *node)
        {
            return format!("Set {key}={value}. It applies from the next start of {}.", client.name);
        }
        let Some(request) = model::needs_time(action) else {
            // A real cluster's picture shows the effect only after a moment.
            return if self.is_live() {
                format!("Sent to the cluster: {}.", action_label(&self.view(), action))
            } else {
                "done".into()
            };
        };
        let when = if self.is_live() { "" } else { " It is sent when the simulation runs." };
        match action {
            Action::AddBroker { .. } if !self.is_live() => {
                let id = model::brokers(&self.view()).map(|(node, _)| node.id).max().unwrap_or_default();
                format!(
                    "Started broker {id}. It registers when the simulation runs, and holds no replicas until you reassign one."
                )
            }
            Action::Admin { command: AdminCommand::Reassign { partition, .. } } => format!(
                "Requested {request}.{when} New replicas catch up before old ones are removed. \
             To follow it, run: kafka-topics --describe --topic {}",
                partition.topic
            ),
            Action::Admin { command: AdminCommand::DeleteRecords { partition, .. } } => format!(
                "Requested {request}.{when} To check it, run: kafka-get-offsets --topic {} --time earliest",
                partition.topic
            ),
            _ => format!("Requested {request}."),
        }
    }

    /// Runs `line` as a Kafka CLI tool command, or sends it as input to the running tool. Simulated time advances until
    /// the tool finishes, even if playback was paused.
    fn type_line(&self, line: &str) -> Result<(), String> {
        self.act(&Action::Type { line: line.into() })?;
        self.change(|state| state.playback.wait_for_tool(&mut state.backend));
        Ok(())
    }
}
