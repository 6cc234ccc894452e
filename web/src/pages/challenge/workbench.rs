//! The page of one challenge. The editor or the commands stand beside the task or the latest verdict.

use std::rc::Rc;

use lab_grader::report::Verdict;
use yew::prelude::*;

use super::{
    editor::{Editor, EditorHandle},
    header,
    reports::{Reports, use_reports},
    run::{Runner, Status, use_runner},
    tabs::tabs,
    task::{self, Commands, ContentProps},
    use_redraw, verdict,
};
use crate::{
    base::{
        dom,
        handlers::{sets, toggles},
        hooks::use_heading,
        icon::Glyph,
        luck,
    },
    state::{
        challenge::{Content, listings, outcome::Outcome},
        path, saved,
    },
    views::verdict::{RoundView, VerdictProps, headline, output},
};

/// New seeds are below this, so that they are easy to type after `--seed`.
const SEEDS: usize = 10_000;

/// The label and the address of a link.
type Link = (String, String);

struct Page<'a> {
    content: &'a Rc<Content>,
    /// The latest outcome, unless a newer run is in progress or was halted.
    outcome: Option<Rc<Outcome>>,
    /// The seed of the latest outcome, so that a fix is tested against the same faults.
    seed: u64,
    /// What follows on the learner's path, whether or not the challenge is solved.
    next: Option<Link>,
    runner: Runner,
    reports: Reports,
    redraw: Callback<()>,
    editor: EditorHandle,
    /// Whether the code has changed since its last run.
    is_edited: UseStateHandle<bool>,
    /// Whether the editor fills a phone's screen.
    is_expanded: UseStateHandle<bool>,
    hint_presses: UseStateHandle<u32>,
    newest_hint: NodeRef,
}

#[component]
pub(super) fn Workbench(ContentProps { content }: &ContentProps) -> Html {
    let challenge = &content.challenge;
    let heading = use_heading();
    let redraw = use_redraw();
    let editor = (*use_memo((), |()| EditorHandle::default())).clone();
    let runner = use_runner(content, &editor);
    let reports = use_reports(runner.stop.clone());
    let is_edited = use_state_eq(|| false);
    let is_expanded = use_state_eq(|| false);
    let hint_presses = use_state_eq(|| 0);
    let newest_hint = use_node_ref();
    use_effect_with((*hint_presses, newest_hint.clone()), |(presses, hint)| {
        if *presses > 0 {
            dom::focus_node(hint);
        }
    });
    let latest = Outcome::latest(&challenge.name);
    let is_solved = use_memo(latest.clone(), |_| saved::load().challenges.contains(&challenge.name));
    let next = use_memo(*is_solved, |_| path::after_challenge(&saved::load(), &challenge.name));
    let page = Page {
        content,
        seed: latest.as_ref().map_or(1, |outcome| outcome.report.seed),
        outcome: latest.filter(|_| runner.status == Status::Idle),
        next: (*next).clone().map(|next| (next.label, next.address)),
        runner,
        reports,
        redraw,
        editor,
        is_edited,
        is_expanded,
        hint_presses,
        newest_hint,
    };
    let shown = page.outcome.as_ref().filter(|outcome| outcome.is_shown.get());
    let class = classes!(
        "ch-frame",
        (!page.has_editor()).then_some("is-local"),
        shown.map(|_| "has-verdict"),
        page.is_expanded.then_some("is-expanded"),
    );
    html! {
        <main {class}>
            { header(&challenge.title, &heading, page.tools(*is_solved)) }
            { page.work() }
            { page.actions() }
            <div class="ch-stage">
                { tabs(challenge, page.outcome.as_ref(), &page.runner.status, &page.redraw) }
                { shown.map_or_else(|| page.task(), |outcome| page.verdict(outcome)) }
            </div>
            <p class="hide ch-status" role="status">{ page.announcement() }</p>
        </main>
    }
}

impl Page<'_> {
    fn has_editor(&self) -> bool {
        self.content.starter.is_some()
    }

    /// Returns a callback that runs the code with a seed.
    fn run(&self) -> Callback<u64> {
        let is_edited = self.is_edited.setter();
        let is_expanded = self.is_expanded.setter();
        self.runner.start.reform(move |seed| {
            is_edited.set(false);
            is_expanded.set(false);
            seed
        })
    }

    /// Returns the state of the run for screen readers, because the focus stays in the editor or on the button.
    fn announcement(&self) -> Html {
        match &self.runner.status {
            Status::Running(ended) => {
                format!("Running round {} of {}", ended.len() + 1, self.content.challenge.rounds.len()).into()
            }
            Status::Halted { title, reason, .. } => format!("{title} {reason}").into(),
            Status::Idle => self.outcome.as_deref().map(headline).unwrap_or_default(),
        }
    }

    fn tools(&self, is_solved: bool) -> Html {
        let reset = {
            let editor = self.editor.clone();
            let starter = self.content.starter.clone().unwrap_or_default();
            move |_| drop(editor.call("reset", &[starter.as_str().into()]))
        };
        html! {
            <>
                if is_solved { <b class="ch-solved"><Glyph name="done" /><span>{ "Solved" }</span></b> }
                if self.has_editor() {
                    <small>{ "main.js · KafkaJS" }</small>
                    <button class="ui-icon" aria-label="Reset" title="Reset to the starter. Ctrl+Z restores your code." onclick={reset}>
                        <Glyph name="replay" />
                    </button>
                    <button class="ui-icon ch-expand" aria-label="Expand the editor" aria-pressed={self.is_expanded.to_string()}
                        onclick={toggles(&self.is_expanded)}><Glyph name="down" /></button>
                }
            </>
        }
    }

    fn work(&self) -> Html {
        let content = Rc::clone(self.content);
        let seed = self.seed;
        if !self.has_editor() {
            return html! { <section class="ch-side"><h2>{ "Solve it on your machine" }</h2><Commands {content} /></section> };
        }
        html! { <Editor {content} handle={self.editor.clone()} on_run={self.run().reform(move |()| seed)} on_edit={sets(&self.is_edited, true)} /> }
    }

    fn task(&self) -> Html {
        let halt = match &self.runner.status {
            // Once the code has been edited, only the editor knows whether it can run.
            Status::Halted { title, reason, output: printed } if printed.is_some() || !*self.is_edited => html! {
                <>
                    <div class="ui-health is-outage ch-halt"><Glyph name="alert" /><p><b>{ *title }</b>{ " " }{ reason }</p></div>
                    if let Some(text) = printed { <details class="ch-more"><summary>{ "Show the output" }</summary>{ output(text) }</details> }
                </>
            },
            Status::Running(_) => {
                html! { <div class="ui-health is-degraded" aria-hidden="true"><p>{ self.announcement() }{ "…" }</p></div> }
            }
            _ => Html::default(),
        };
        // A new key scrolls the pane back to the top, where the status of a run is shown.
        html! {
            <div key={u8::from(self.runner.status == Status::Idle)} class="vd-scroll" tabindex="0" role="group" aria-label="Task">
                { halt }
                { task::statement(self.content) }
                { task::help(self.content, &self.newest_hint) }
                if self.has_editor() {
                    <details class="ch-more">
                        <summary>{ "Solve it on your machine, in any language" }</summary>
                        <Commands content={Rc::clone(self.content)} />
                        { self.reports.picker(false) }
                    </details>
                    { task::client_note() }
                }
                if let Some((label, href)) = self.next.clone() { <a class="ui-quiet ch-next" {href}>{ label }<Glyph name="arrow" /></a> }
            </div>
        }
    }

    fn verdict(&self, outcome: &Rc<Outcome>) -> Html {
        let new_seed = self.run().reform(|_| luck::random_index(SEEDS) as u64);
        let children = html! {
            <p class="ch-run">
                <span>{ verdict::run_label(outcome) }</span>
                if self.has_editor() { <button class="ui-quiet" onclick={new_seed}><Glyph name="bolt" />{ "Run with a new seed" }</button> }
            </p>
        };
        let props = VerdictProps { children, ..verdict::props(outcome, &self.redraw) };
        html! {
            <>
                if let Some(note) = verdict::pass_note(&outcome.report) { <p class="ch-pass">{ note }</p> }
                <RoundView key={outcome.number} ..props />
            </>
        }
    }

    /// Returns where to go after a pass: along the learner's path, or else to the next challenge.
    fn next_link(&self) -> Link {
        let following = listings().iter().skip_while(|it| it.name != self.content.challenge.name).nth(1);
        let following = following.map(|it| (format!("Next challenge: {}", it.title), it.address()));
        self.next.clone().or(following).unwrap_or_else(|| ("All challenges".into(), "#challenges".into()))
    }

    fn actions(&self) -> Html {
        let seed = self.seed;
        let has_passed =
            self.outcome.as_ref().is_some_and(|it| it.report.complete && it.report.verdict == Verdict::Passed);
        let next_link = (has_passed && !*self.is_edited).then(|| self.next_link());
        let is_done = next_link.is_some();
        let (glyph, label, onclick) = match self.runner.status {
            Status::Running(_) => ("stop", "Stop", self.runner.stop.reform(|_| ())),
            _ => ("play", "Run", self.run().reform(move |_| seed)),
        };
        html! {
            <div class="ch-actions">
                { self.reports.error() }
                if let Some((label, href)) = next_link { <a class="ui-button is-primary ch-onward" {href}><span>{ label }</span><Glyph name="arrow" /></a> }
                if self.has_editor() {
                    <button class={if is_done { "ui-quiet" } else { "ui-button is-primary" }} title="Ctrl+Enter runs the code" {onclick}>
                        <Glyph name={glyph} />{ label }
                    </button>
                } else {
                    { self.reports.picker(!is_done) }
                }
                if !is_done { { self.hint_button() } }
                if let Some(outcome) = &self.outcome { { verdict::output_button(outcome, &self.redraw) } }
            </div>
        }
    }

    /// Renders the button that reveals the next hint, and shows it with the task.
    fn hint_button(&self) -> Html {
        let content = Rc::clone(self.content);
        let outcome = self.outcome.clone();
        let presses = self.hint_presses.clone();
        let is_expanded = self.is_expanded.setter();
        let onclick = move |_| {
            content.reveal_hint();
            if let Some(outcome) = &outcome {
                outcome.is_shown.set(false);
            }
            is_expanded.set(false);
            presses.set(*presses + 1);
        };
        html! { <button class="ui-quiet" {onclick}><Glyph name="bulb" />{ "Hint" }</button> }
    }
}
