//! The verdict on a graded program: the rounds, and for one of them the events that explain its outcome.

mod cards;
mod lanes;
mod rounds;
mod timeline;

use std::rc::Rc;

use lab_common::text::capitalize;
use lab_drawing::rows::{Setting, Staging};
use lab_grader::report::{Report, Verdict};
use yew::prelude::*;

pub(crate) use self::{
    cards::output,
    rounds::{Rounds, round_icon},
};
use crate::{
    base::{dom, handlers::toggles, hooks::use_size},
    state::challenge::{
        outcome::{Outcome, Selection},
        picture::{event_at, picture},
    },
    views::drawing::PictureView,
};

/// The length at which a report's text is cut. The grader writes single sentences, but a file may hold anything.
const MAX_TEXT_CHARS: usize = 600;

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct VerdictProps {
    pub outcome: Rc<Outcome>,
    /// The outcome's current selection, so that a change renders again.
    pub selection: Selection,
    pub on_select: Callback<Selection>,
    /// What follows the explanation.
    #[prop_or_default]
    pub children: Html,
}

impl VerdictProps {
    /// Returns the index of the selected event, or the number of events at the end of the round.
    fn position(&self) -> usize {
        self.selection.event.unwrap_or(self.outcome.round().events.len())
    }

    /// Returns a callback that shows the swimlanes at a position in the round.
    fn seek(&self) -> Callback<usize> {
        let (selection, count) = (self.selection, self.outcome.round().events.len());
        self.on_select.reform(move |event: usize| Selection {
            event: (event < count).then_some(event),
            is_detailed: true,
            ..selection
        })
    }
}

/// Renders the selected round: its picture and explanation or, in detail, its output, swimlanes and timeline.
#[component]
pub(crate) fn RoundView(props: &VerdictProps) -> Html {
    let scroller = use_node_ref();
    let moment = use_node_ref();
    let is_why_open = use_state_eq(|| false);
    let why_presses = use_state_eq(|| 0_u32);
    let (width, _) = use_size(&scroller);
    // The causes may be out of view, and the pressed button may be replaced.
    use_effect_with((*why_presses, moment.clone()), |(presses, moment)| {
        if *presses > 0 {
            dom::focus_node(moment);
        }
    });
    let explanation = props.outcome.explanation();
    let round = explanation.round;
    let position = props.position();
    let seek = props.seek();
    let toggle_why = toggles(&is_why_open);
    let why = Callback::from({
        let seek = seek.clone();
        let is_why_open = is_why_open.setter();
        move |event: usize| {
            is_why_open.set(true);
            seek.emit(event);
            why_presses.set(*why_presses + 1);
        }
    });
    let is_detailed = props.selection.is_detailed;
    let has_swimlanes = is_detailed && !round.events.is_empty();
    // If the program is broken, its output is the explanation.
    let is_broken = round.stops_run() || explanation.violation.is_some_and(|it| it.record.is_none());
    html! {
        <section class="vd-round" aria-label={format!("Round {}", round.name)}>
            <div class="vd-scroll" ref={scroller} tabindex="0" role="group" aria-label="Explanation">
                <h2 class="vd-headline">{ headline(&props.outcome) }</h2>
                { rounds::violations(props) }
                if is_detailed { { output(&round.output) } }
                if has_swimlanes {
                    { lanes::lanes(&explanation, position, width, &seek) }
                    <div class="vd-moment" ref={moment} tabindex="-1" role="group" aria-label="Selected event">
                        { cards::moment(&explanation, position, *is_why_open, toggle_why, &why) }
                    </div>
                } else if let Some(picture) = picture(&explanation) {
                    <PictureView staging={Rc::new(Staging { picture, setting: Setting::Report, ..Staging::default() })} onseek={why.reform(event_at)} />
                }
                { cards::steps(&explanation, position, &why) }
                if is_broken && !is_detailed && !round.output.is_empty() { { output(&round.output) } }
                { cards::notes(round) }
                { cards::repeat(&props.outcome.report, round) }
                { props.children.clone() }
            </div>
            if has_swimlanes { <timeline::Timeline ..props.clone() /> }
        </section>
    }
}

/// Returns the result of a whole run, such as "1 of 3 rounds failed".
pub(crate) fn result(report: &Report) -> String {
    let count = report.rounds.iter().filter(|round| round.verdict == report.verdict).count();
    let word = verdict_word(report.verdict);
    match (report.rounds.len(), report.verdict) {
        (1, Verdict::Inconclusive) => "The round is inconclusive".into(),
        (1, _) => format!("The round {word}"),
        (all, _) => format!("{count} of {all} rounds {word}"),
    }
}

fn verdict_word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Passed => "passed",
        Verdict::Failed => "failed",
        Verdict::Inconclusive => "inconclusive",
    }
}

/// Renders the summary of the selected round, after the run's result if the round is one of those that decided it.
pub(crate) fn headline(outcome: &Outcome) -> Html {
    let round = outcome.round();
    let lead = match round.verdict == outcome.report.verdict {
        true => result(&outcome.report),
        false => format!("Round {}", verdict_word(round.verdict)),
    };
    let summary = clipped(outcome.violation().map_or(&round.summary, |it| &it.summary));
    html! { <><b class={format!("is-{}", verdict_word(round.verdict))}>{ lead }{ ": " }</b>{ summary }</> }
}

fn clipped(text: &str) -> String {
    match text.char_indices().nth(MAX_TEXT_CHARS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into(),
    }
}

/// Formats a kind of violation or a round's name as a label: `crash-loop` becomes "Crash loop".
pub(crate) fn kind_label(kind: &str) -> String {
    capitalize(&kind.chars().take(40).collect::<String>().replace('-', " "))
}
