//! The controls and small displays that the browser's pages share.

mod dialog;

use std::rc::Rc;

pub(super) use dialog::{Confirm, Dialog, Panel};
use lab_browse::Call;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::{
    base::{
        handlers::{edit, field_index, field_value},
        icon::Glyph,
    },
    state::browse::{
        api::{self, Problem},
        content::{TokenKind, pieces},
        format::{counted, number, prefix, visible},
        hooks::{Action, use_cluster},
    },
    views::widgets::command::Command,
};

const BLOCK_CHARACTERS: usize = 8000;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Tone {
    Ok,
    Warn,
    Blue,
}

impl Tone {
    fn class(self) -> &'static str {
        match self {
            Self::Ok => "br-ok",
            Self::Warn => "br-warn",
            Self::Blue => "br-blue",
        }
    }
}

/// Returns a callback that sends `request`, if there is one, and passes the response to `on_done`.
pub(super) fn write<C: Call>(action: &Action, request: Option<C>, on_done: Callback<C::Response>) -> Callback<()> {
    let (action, request) = (action.clone(), request.map(Rc::new));
    Callback::from(move |()| {
        let (Some(request), on_done) = (request.clone(), on_done.clone()) else { return };
        action.run(async move { api::call(&*request).await.map(|response| on_done.emit(response)) });
    })
}

/// Renders `text`, in which hidden characters become visible escapes, with a bounded number of elements.
pub(super) fn code(text: &str, is_json: bool) -> Html {
    let piece = |(kind, text): (TokenKind, String)| match kind {
        TokenKind::Plain => blocks(text),
        TokenKind::String => html! { <b>{ blocks(text) }</b> },
        TokenKind::Literal => html! { <i>{ text }</i> },
        TokenKind::Escape => html! { <mark>{ text }</mark> },
    };
    html! { <pre class={classes!("br-code", is_json.then_some("is-json"))}>{ for pieces(text, is_json).into_iter().map(piece) }</pre> }
}

/// Splits a long text into blocks, of which the browser lays out only those in view.
fn blocks(text: String) -> Html {
    let (mut blocks, mut rest) = (Vec::new(), text.as_str());
    while prefix(rest, BLOCK_CHARACTERS).len() < rest.len() {
        let block = prefix(rest, BLOCK_CHARACTERS);
        let (block, after) = rest.split_at(block.rfind('\n').map_or(block.len(), |end| end + 1));
        // The first block continues the line before it.
        blocks.push(html! { <span class={(!blocks.is_empty()).then_some("br-lazy")}>{ block }</span> });
        rest = after;
    }
    if blocks.is_empty() {
        text.into()
    } else {
        html! { <>{ for blocks }{ rest }</> }
    }
}

pub(super) fn flag(tone: Tone, glyph: &'static str, text: &str) -> Html {
    html! { <span class={classes!("br-flag", tone.class())}><Glyph name={glyph} />{ text }</span> }
}

/// Draws `values`, oldest first, on a scale from 0 to their maximum.
pub(super) fn sparkline(values: &[f64], tone: Option<Tone>) -> Html {
    if values.len() < 2 {
        return Html::default();
    }
    let (top, step) = (values.iter().copied().fold(f64::MIN_POSITIVE, f64::max), 42.0 / (values.len() - 1) as f64);
    let point =
        |(index, value): (usize, &f64)| format!("{:.1},{:.1} ", 1.0 + index as f64 * step, 20.0 - 16.0 * value / top);
    html! {
        <svg class={classes!("br-spark", tone.map(Tone::class))} width="44" height="22" aria-hidden="true">
            <polyline points={values.iter().enumerate().map(point).collect::<String>()} />
        </svg>
    }
}

pub(super) fn problem(problem: Option<&Problem>) -> Html {
    let Some(problem) = problem else { return Html::default() };
    let text = problem.message.lines().map(visible).collect::<Vec<_>>().join("\n");
    html! { <p class="br-problem" role="alert"><Glyph name="alert" /><span>{ text }</span></p> }
}

pub(super) fn loading(what: &str) -> Html {
    html! { <p class="br-empty" role="status">{ format!("Loading {what} …") }</p> }
}

/// Renders a small secondary button, without a glyph if that is empty.
pub(super) fn button(glyph: &'static str, label: &str, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <button type="button" class="ui-button is-small" {onclick}>if !glyph.is_empty() { <Glyph name={glyph} /> }{ label }</button>
    }
}

pub(super) fn quiet_button(glyph: &'static str, label: &str, onclick: Callback<MouseEvent>) -> Html {
    step_button(glyph, label, Some(onclick))
}

/// Renders a quiet button that keeps the focus when it runs out of steps, which `None` stands for.
pub(super) fn step_button(glyph: &'static str, label: &str, onclick: Option<Callback<MouseEvent>>) -> Html {
    let class = classes!("ui-quiet", (glyph == "right").then_some("is-forward"));
    html! { <button type="button" {class} aria-disabled={onclick.is_none().then_some("true")} {onclick}><Glyph name={glyph} />{ label }</button> }
}

/// Renders the range of a page that has up to `length` of `total` items, and buttons that send another `skip`.
pub(super) fn pager(noun: &str, skip: usize, length: usize, total: usize, on_page: &Callback<usize>) -> Html {
    let all = counted(total as i64, noun);
    if skip == 0 && total <= length {
        return html! { <p>{ all }</p> };
    }
    let turn = |to: Option<usize>| to.map(|to| on_page.reform(move |_| to));
    let [first, last] = [skip + 1, skip + length].map(|index| number(index.min(total) as i64));
    html! {
        <>
            <p>{ format!("{first} to {last} of {all}") }</p>
            { step_button("left", "Previous", turn(skip.checked_sub(length))) }
            { step_button("right", "Next", turn(Some(skip + length).filter(|next| *next < total))) }
        </>
    }
}

pub(super) fn icon_button(glyph: &'static str, label: &str, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <button type="button" class="ui-icon" aria-label={label.to_owned()} title={label.to_owned()} {onclick}><Glyph name={glyph} /></button>
    }
}

pub(super) fn segments(
    label: &'static str,
    options: &[&'static str],
    current: usize,
    on_choose: Callback<usize>,
) -> Html {
    choice("br-seg", label, options, current, &on_choose)
}

pub(super) fn choice(
    class: &'static str,
    label: &'static str,
    options: &[&str],
    current: usize,
    on_choose: &Callback<usize>,
) -> Html {
    let option = |(index, name): (usize, &&str)| {
        html! { <button type="button" aria-pressed={(index == current).to_string()} onclick={on_choose.reform(move |_| index)}>{ *name }</button> }
    };
    html! { <div {class} role="group" aria-label={label}>{ for options.iter().enumerate().map(option) }</div> }
}

pub(super) fn text_field(label: &str, value: &str, placeholder: &str, on_input: Callback<String>) -> Html {
    let oninput = on_input.reform(|event: InputEvent| field_value(&event));
    html! {
        <input class="br-field br-mono" aria-label={label.to_owned()} placeholder={placeholder.to_owned()} value={value.to_owned()}
            spellcheck="false" autocomplete="off" autocapitalize="off" {oninput} />
    }
}

pub(super) fn select(label: &str, options: &[String], current: usize, on_choose: Callback<usize>) -> Html {
    html! { <Select label={label.to_owned()} options={options.to_vec()} {current} {on_choose} /> }
}

#[derive(Properties, PartialEq)]
struct SelectProps {
    label: AttrValue,
    options: Vec<String>,
    current: usize,
    on_choose: Callback<usize>,
}

#[component]
fn Select(props: &SelectProps) -> Html {
    let node = use_node_ref();
    // The attribute `selected` has no effect once the user has chosen.
    use_effect({
        let (node, current) = (node.clone(), props.current as i32);
        move || {
            if let Some(select) = node.cast::<HtmlSelectElement>().filter(|it| it.selected_index() != current) {
                select.set_selected_index(current);
            }
        }
    });
    let chosen = |event: Event| field_index(&event);
    html! {
        <select class="br-field" aria-label={props.label.clone()} ref={node} onchange={props.on_choose.reform(chosen)}>
            { for props.options.iter().map(|option| html! { <option>{ option }</option> }) }
        </select>
    }
}

/// Explains why writes are off, if they are.
#[component]
pub(super) fn ReadOnlyNote() -> Html {
    if use_cluster().can_write() {
        return Html::default();
    }
    html! {
        <p class="br-locked">
            <Glyph name="lock" />
            <span>
                <b>{ "Read-only. " }</b>{ "This page changes nothing on an attached cluster, unless you start " }
                <code>{ "kafka-lab attach" }</code>{ " with " }<code>{ "--allow-writes" }</code>{ "." }
            </span>
        </p>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct EquivalentProps {
    pub commands: Vec<String>,
    #[prop_or_default]
    pub open: bool,
}

/// Shows the shell commands that do the same as an action of the page.
#[component]
pub(super) fn Equivalent(props: &EquivalentProps) -> Html {
    if props.commands.is_empty() {
        return Html::default();
    }
    html! {
        <details class="br-equivalent" open={props.open}>
            <summary>{ "Equivalent command" }</summary>
            { for props.commands.iter().map(|text| html! { <Command text={text.clone()} label="Copy the command" /> }) }
        </details>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct CommandButtonProps {
    pub command: String,
}

/// Renders a button that opens the command which prints what a table shows.
#[component]
pub(super) fn CommandButton(props: &CommandButtonProps) -> Html {
    let (opened, command) = (use_state(|| None), props.command.clone());
    html! {
        <>
            { quiet_button("terminal", "Command", edit(&opened, move |opened, _| *opened = Some(command.clone()))) }
            if let Some(text) = (*opened).clone() {
                <Dialog title="Equivalent command" on_close={edit(&opened, |opened, ()| *opened = None)}>
                    <Command {text} label="Copy the command" />
                </Dialog>
            }
        </>
    }
}
