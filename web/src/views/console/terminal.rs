//! The console: Kafka's CLI tools, and the lab's own commands for faults in nodes and links.

use std::{cell::RefCell, rc::Rc};

use lab_client::tool::{END_OF_INPUT, INTERRUPT, is_tool};
use lab_runtime::{
    command::AdminCommand,
    view::{Action, ClientView, TerminalCommand},
};
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use super::completion::complete;
use crate::state::{
    context::use_lab,
    lab::{Lab, is_wait},
    model::{
        self,
        screen::{Change, Line, Screen},
    },
    words,
};

const GREETING: &str = "Kafka's command-line tools work here: try kafka-topics --describe, or type kafka- and press Tab. Type help for the lab's own commands, such as kill 1 and cut 1 2.";

const NO_SHELL: &str =
    "This console is not a shell: it has no pipes or files. Use the tool's own flags, such as --topic.";

/// Executes a console command that is not a Kafka tool, such as `kill 1` or `help`, and returns the line to print.
fn execute(lab: &Lab, command: &str) -> Line {
    match command {
        "help" => Line::Output(words::help(&lab.view())),
        "play" => {
            lab.play(true);
            Line::Output("playing".into())
        }
        line if is_wait(line) => match lab.run_on(line) {
            Ok(()) => Line::Output("running until the condition holds".into()),
            Err(error) => Line::Rejected(error),
        },
        line => match words::parse(line, &lab.view()).and_then(|action| lab.act(&action).map(|()| action)) {
            Ok(action) => Line::Output(confirmation(lab, &action)),
            Err(error) => Line::Rejected(error),
        },
    }
}

/// Returns the text that the console prints after it accepts `action`. If the action sends a request, the text says
/// "Requested" instead of "done", because the cluster may still reject it.
fn confirmation(lab: &Lab, action: &Action) -> String {
    if let Action::Configure { node, key, value } = action
        && let Some(client) = lab.view().clients.iter().map(ClientView::who).find(|client| client.id == *node)
    {
        return format!("Set {key}={value}. It applies from the next start of {}.", client.name);
    }
    let Some(request) = model::needs_time(action) else { return "done".into() };
    let when = if lab.is_live() { "" } else { " It is sent when the simulation runs." };
    match action {
        Action::AddBroker { .. } if !lab.is_live() => {
            let id = model::brokers(&lab.view()).map(|(node, _)| node.id).max().unwrap_or_default();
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

#[derive(Properties, PartialEq)]
pub struct TerminalProps {
    /// Whether the input field takes the focus when the console appears.
    #[prop_or(true)]
    pub focus: bool,
    /// The latest Kafka tool command, such as `kafka-topics`, with its output so far. `None` if no tool has been run.
    pub typed: Option<Rc<TerminalCommand>>,
}

#[component]
pub fn Terminal(props: &TerminalProps) -> Html {
    let lab = use_lab();
    let screen = use_screen(props.typed.clone());
    // The current position in the command history.
    let ago = use_mut_ref(|| 0);
    let (input, output) = (use_node_ref(), use_node_ref());
    {
        let input = input.clone();
        use_effect_with(props.focus, move |focus| {
            if let Some(input) = input.cast::<HtmlInputElement>().filter(|_| *focus) {
                let _ = input.focus();
            }
        });
    }
    {
        let output = output.clone();
        use_effect_with(screen.clone(), move |_| {
            if let Some(output) = output.cast::<Element>() {
                output.set_scroll_top(output.scroll_height());
            }
        });
    }
    let runs = props.typed.as_ref().is_some_and(|typed| typed.runs);
    let send = sender(&lab, &screen, runs);
    let onsubmit = {
        let (input, send, ago) = (input.clone(), send.clone(), ago.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let Some(input) = input.cast::<HtmlInputElement>() else { return };
            *ago.borrow_mut() = 0;
            send.emit(input.value());
            input.set_value("");
        })
    };
    let onkeydown = keys(&lab, &screen, &ago, runs.then(|| send.clone()));
    let stop = send.reform(|_: MouseEvent| INTERRUPT.to_owned());
    html! {
        <div class="console" style="display:flex;flex-direction:column;flex:1;min-height:0">
            <div class="lines" ref={output} role="log" aria-label="Output" tabindex="0">
                <div>{ GREETING }</div>
                { for screen.lines.iter().enumerate().map(|(i, line)| print(i, line)) }
            </div>
            <form {onsubmit}>
                <span class="mono" aria-hidden="true">{ ">" }</span>
                <input class="field" ref={input} {onkeydown} aria-label="Command" autocomplete="off" autocapitalize="off" spellcheck="false" />
                if runs { <button type="button" class="btn low" onclick={stop} title="Ctrl+C">{ "Interrupt" }</button> }
                <button class="btn low">{ if runs { "Send" } else { "Run" } }</button>
            </form>
        </div>
    }
}

/// Whether a line uses a pipe, a redirection or a command separator.
fn wants_shell(line: &str) -> bool {
    line.split_whitespace().any(|word| ["|", ">", ">>", "<", "&&", "||", ";", "&"].contains(&word))
}

/// A hook that returns the console's scrollback, and updates it whenever `typed` changes. `typed` is the latest Kafka
/// tool command with its output so far. The scrollback is stored with the cluster, so it survives closing the console.
#[hook]
fn use_screen(typed: Option<Rc<TerminalCommand>>) -> UseReducerHandle<Screen> {
    let lab = use_lab();
    let screen = use_reducer(|| lab.workspace().console.clone());
    use_effect_with(screen.clone(), move |screen| lab.workspace().console = Screen::clone(screen));
    let change = screen.dispatcher();
    use_effect_with(typed, move |typed| {
        if let Some(typed) = typed {
            change.dispatch(Change::Typed(typed.clone()));
        }
    });
    screen
}

fn print(key: usize, line: &Line) -> Html {
    match line {
        Line::Command(text) => html! { <div {key} class="cmd">{ format!("> {text}") }</div> },
        Line::Output(text) => html! { <div {key}>{ text }</div> },
        Line::Rejected(text) => html! { <div {key} class="bad">{ text }</div> },
        Line::Tool(typed) => html! {
            <div {key}><div class="cmd">{ format!("> {}", typed.line) }</div><pre>{ typed.said.trim_end() }</pre></div>
        },
    }
}

/// Returns the callback for a line entered in the console. If a Kafka tool is running (`runs`), the line becomes that
/// tool's input. Otherwise it is executed as a new command.
fn sender(lab: &Lab, screen: &UseReducerHandle<Screen>, runs: bool) -> Callback<String> {
    let (lab, screen) = (lab.clone(), screen.dispatcher());
    Callback::from(move |text: String| {
        let tool = if runs { None } else { words::as_tool(&text) };
        let line = tool.as_deref().unwrap_or(text.trim());
        if !runs && (!is_tool(line) || wants_shell(line)) {
            let output = if is_tool(line) { Line::Rejected(NO_SHELL.into()) } else { execute(&lab, line) };
            return screen.dispatch(Change::Add(vec![Line::Command(line.into()), output]));
        }
        screen.dispatch(Change::Add(vec![if runs {
            Line::Command(text.replace(INTERRUPT, "^C").replace(END_OF_INPUT, "^D"))
        } else {
            Line::Tool(Rc::new(TerminalCommand { line: line.into(), runs: true, ..TerminalCommand::default() }))
        }]));
        if let Err(why) = lab.type_line(if runs { &text } else { line }) {
            screen.dispatch(Change::Add(vec![Line::Rejected(why)]));
        }
    })
}

/// Returns the console's key handler. Tab completes a word, the up and down arrows browse the command history, and
/// Ctrl+C and Ctrl+D are sent to the running Kafka tool.
///
/// `ago` tracks how many commands back the user has browsed. `running` sends input to the running tool, and is `None`
/// if there is none.
fn keys(
    lab: &Lab,
    screen: &UseReducerHandle<Screen>,
    ago: &Rc<RefCell<usize>>,
    running: Option<Callback<String>>,
) -> Callback<KeyboardEvent> {
    let (lab, screen, ago) = (lab.clone(), screen.clone(), ago.clone());
    Callback::from(move |event: KeyboardEvent| {
        let Some(input) = event.target_dyn_into::<HtmlInputElement>() else { return };
        match (event.key().as_str(), &running) {
            ("c", Some(send)) if event.ctrl_key() && input.selection_start() == input.selection_end() => {
                send.emit(INTERRUPT.into())
            }
            ("d", Some(send)) if event.ctrl_key() => send.emit(END_OF_INPUT.into()),
            ("Tab", None) if !event.shift_key() => {
                let Some((line, choices)) = complete(&input.value(), &lab.view()) else { return };
                input.set_value(&line);
                if !choices.is_empty() {
                    screen.dispatch(Change::Add(vec![Line::Output(choices.join("  "))]));
                }
            }
            ("ArrowUp", _) => {
                let mut ago = ago.borrow_mut();
                if let Some(text) = screen.command(*ago + 1) {
                    input.set_value(text);
                    *ago += 1;
                }
            }
            ("ArrowDown", _) => {
                let mut ago = ago.borrow_mut();
                *ago = ago.saturating_sub(1);
                input.set_value(screen.command(*ago).unwrap_or_default());
            }
            _ => return,
        }
        event.prevent_default();
    })
}
