//! The console: Kafka's CLI tools, and the lab's own commands for faults in nodes and links.

use std::{cell::RefCell, rc::Rc};

use lab_client::tool::{END_OF_INPUT, INTERRUPT, block};
use lab_common::text::count;
use lab_controller::panels::completion::complete;
use web_sys::{Element, HtmlTextAreaElement};
use yew::prelude::*;

use crate::{
    base::handlers::on_submit,
    state::{
        context::{sends, use_choose, use_lab},
        lab::{ConsoleCommand, ConsoleView, Lab},
        model::screen::Line,
        ui::UiAction,
    },
};

const GREETING: &str = "Kafka's command-line tools work here: paste a tutorial's commands, try kafka-topics --describe, or type kafka- and press Tab. Type help for the lab's own commands, such as kill 1 and cut 1 2.";

#[derive(Properties, PartialEq)]
pub(crate) struct TerminalProps {
    pub console: Rc<ConsoleView>,
}

#[component]
pub(crate) fn Terminal(TerminalProps { console }: &TerminalProps) -> Html {
    let lab = use_lab();
    let choose = use_choose();
    // The current position in the command history.
    let ago = use_mut_ref(|| 0);
    let (input, output) = (use_node_ref(), use_node_ref());

    let prepared = lab.clone();
    use_effect_with(input.clone(), move |input| {
        let Some(input) = input.cast::<HtmlTextAreaElement>() else { return };
        let _ = input.focus();
        let commands = prepared.workspace().prepared_commands.take();
        commands.iter().for_each(|commands| fill(&input, commands));
        input.set_scroll_top(0);
    });
    use_effect_with((console.clone(), output.clone()), |(_, output)| {
        output.cast::<Element>().iter().for_each(|output| output.set_scroll_top(output.scroll_height()));
    });

    // A console that is opened again leaves the picture as it is.
    let earlier = use_memo((), |()| console.subject.clone());
    use_effect_with(console.subject.clone().filter(|it| Some(it) != (*earlier).as_ref()), move |subject| {
        subject.iter().for_each(|(_, subject)| choose.dispatch(UiAction::Follow(Some(subject.clone()))));
    });

    let onsubmit = on_submit(&(lab.clone(), input.clone(), ago.clone()), |(lab, input, ago)| {
        input.cast::<HtmlTextAreaElement>().iter().for_each(|input| submit(lab, input, ago));
    });
    let oninput = |event: InputEvent| event.target_dyn_into::<HtmlTextAreaElement>().iter().for_each(fit);
    let onkeydown = keys(&lab, console, &ago);

    html! {
        <div class="console">
            <div class="lines" ref={output} role="log" aria-label="Output" tabindex="0">
                <div>{ GREETING }</div>
                { for console.screen.lines.iter().enumerate().map(|(i, line)| print(i, line)) }
            </div>
            if console.waiting > 0 {
                <p class="waiting">
                    <span>{ count(console.waiting, "more command") }{ if console.runs { " will run when this one ends. Interrupt ends it now." } else { " to run" } }</span>
                    <button type="button" class="btn low" onclick={sends(&lab, ConsoleCommand::CancelBlock)}>{ "Cancel the rest" }</button>
                </p>
            }
            <form {onsubmit}>
                <span class="mono" aria-hidden="true">{ ">" }</span>
                <textarea class="field" rows="1" wrap="off" ref={input} {onkeydown} {oninput} aria-label="Command" placeholder={console.hint} autocomplete="off" autocapitalize="off" spellcheck="false" enterkeyhint="go" />
                if console.runs { <button type="button" class="btn low" onclick={sends(&lab, ConsoleCommand::SendToTool(INTERRUPT.into()))} title="Ctrl+C">{ "Interrupt" }</button> }
                <button class="btn low">{ if console.runs { "Send" } else { "Run" } }</button>
            </form>
        </div>
    }
}

fn submit(lab: &Lab, input: &HtmlTextAreaElement, ago: &RefCell<usize>) {
    ago.replace(0);
    let text = input.value();
    fill(input, "");
    // If the button kept the focus, the next line's letters would be the page's shortcuts.
    let _ = input.focus();
    lab.send(ConsoleCommand::Enter(text.trim_end_matches('\n').into()));
}

fn fill(input: &HtmlTextAreaElement, text: &str) {
    input.set_value(text);
    fit(input);
}

/// Gives the field a row for each of its lines. The style sheet limits its height.
fn fit(input: &HtmlTextAreaElement) {
    input.set_rows(input.value().split('\n').count() as u32);
}

fn print(key: usize, line: &Line) -> Html {
    match line {
        Line::Command(text) => html! { <div {key} class="cmd">{ format!("> {}", text.replace('\n', "\n> ")) }</div> },
        Line::Output(text) => html! { <div {key}>{ text }</div> },
        Line::Note(text) => html! { <div {key} class="note">{ text }</div> },
        Line::Rejected(text) => html! { <div {key} class="bad">{ text }</div> },
        Line::Tool(typed) => {
            html! { <div {key}><pre>{ typed.said.trim_end() }</pre></div> }
        }
    }
}

/// Returns the console's key handler. Enter runs the text unless it is unfinished, Tab completes a word, the up and down
/// arrows browse the command history, and Ctrl+C and Ctrl+D are sent to the running Kafka tool.
///
/// `ago` tracks how many commands back the user has browsed.
fn keys(lab: &Lab, console: &Rc<ConsoleView>, ago: &Rc<RefCell<usize>>) -> Callback<KeyboardEvent> {
    let (lab, console, ago) = (lab.clone(), console.clone(), ago.clone());
    Callback::from(move |event: KeyboardEvent| {
        let Some(input) = event.target_dyn_into::<HtmlTextAreaElement>() else { return };
        let text = input.value();
        // Within a block, the arrows move the caret.
        let has_history = !text.contains('\n') || console.screen.command(*ago.borrow()) == Some(&text);

        match (event.key().as_str(), console.runs) {
            ("Enter", runs) if !event.shift_key() && !event.is_composing() => {
                // After a blank line, the console says what is missing.
                if !runs && block::is_unfinished(&text) && !text.ends_with('\n') {
                    return;
                }
                submit(&lab, &input, &ago);
            }
            ("c", true) if event.ctrl_key() && input.selection_start() == input.selection_end() => {
                lab.send(ConsoleCommand::SendToTool(INTERRUPT.into()));
            }
            ("d", true) if event.ctrl_key() => lab.send(ConsoleCommand::SendToTool(END_OF_INPUT.into())),
            ("Tab", false) if !event.shift_key() && !text.contains('\n') => {
                let Some((line, choices)) = complete(&text, &lab.view()) else { return };
                input.set_value(&line);
                if !choices.is_empty() {
                    lab.send(ConsoleCommand::Print(Line::Output(choices.join("  "))));
                }
            }
            ("ArrowUp", _) if has_history => {
                let mut ago = ago.borrow_mut();
                if let Some(text) = console.screen.command(*ago + 1) {
                    fill(&input, text);
                    *ago += 1;
                }
            }
            ("ArrowDown", _) if has_history => {
                let mut ago = ago.borrow_mut();
                *ago = ago.saturating_sub(1);
                fill(&input, console.screen.command(*ago).unwrap_or_default());
            }
            _ => return,
        }
        event.prevent_default();
    })
}
