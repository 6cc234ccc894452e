//! One line under the stage: the last thing that happened, in words, and what the marks mean.

use std::rc::Rc;

use lab_core::{
    trace::{Event, EventKind},
    view::{ClusterView, InTransaction},
};
use lab_lessons::glossary::{self, Piece};
use yew::prelude::*;

use super::{chip::Chip, shown};
use crate::{
    context::{use_choose, use_click, use_lab},
    lab::{Place, Snapshot},
    model,
    ui::{Choose, Dialog},
};

#[derive(Properties, PartialEq)]
pub struct CaptionProps {
    pub snapshot: Rc<Snapshot>,
    #[prop_or_default]
    pub legend: bool,
    #[prop_or("caption")]
    pub class: &'static str,
}

#[component]
pub fn Caption(props: &CaptionProps) -> Html {
    let (lab, choose) = (use_lab(), use_choose());
    let (view, course) = (&props.snapshot.view, props.snapshot.course.as_deref());
    let is_secret = |event: &Event| event.at < props.snapshot.acts_from && event.kind.is_action();
    let tells = |event: &Event| shown::tells(view, course, event) && !is_secret(event);
    let event = lab.story(|story| story.caption(props.snapshot.now, tells).cloned());
    let forgotten = lab.story(|story| story.has_forgotten(props.snapshot.now));
    let words = event.map(|event| {
        let why = {
            let id = event.id;
            Callback::from(move |_| choose.dispatch(Choose::Why(id)))
        };
        let chip = match &event.kind {
            EventKind::Sent(frame) => html! {
                <svg width="44" height="18" aria-hidden="true"><Chip api_key={frame.api_key} response={frame.response} records={frame.records} hot=true x=19.0 y=9.0 /></svg>
            },
            _ => Html::default(),
        };
        let lesson = course.map(|course| course.number);
        html! {
            <>
                { chip }
                <Sentence text={event.text(view.as_ref())} {lesson} />
                <button class="btn low quiet why" onclick={why}>{ "Why?" }</button>
            </>
        }
    });
    let waits = (!props.snapshot.waits.is_empty()).then(|| {
        let run = {
            let lab = lab.clone();
            Callback::from(move |_: MouseEvent| lab.play(true))
        };
        html! {
            <>
                <span class="words" role="status"><b>{ "Asked for: " }</b>{ model::together(&props.snapshot.waits) }{ ". It is done when time runs." }</span>
                <button class="btn low" onclick={run}>{ "Let it run" }</button>
            </>
        }
    });
    let idle = props.snapshot.idle.then(|| {
        html! { <span class="words" role="status"><b>{ "Nothing happens by itself now: " }</b>{ "time stopped. Do something, or press Play to go on waiting." }</span> }
    });
    // The last event may be the answer.
    let is_asked =
        |place: &Place| matches!(place, Place::Asking { asked, .. } if !asked.locked && asked.question.is_ok());
    let secret = props.snapshot.interview.as_ref().is_some_and(|interview| is_asked(&interview.place));
    let secret =
        secret.then(|| html! { <span class="dim">{ "What happened last is told when you have answered." }</span> });
    html! {
        <div class={props.class}>
            { waits.or(idle).or(secret).or(words).unwrap_or_else(|| html! { <span class="dim">{ if forgotten { "What happened here is not told any more: there was too much." } else { "Nothing has happened yet." } }</span> }) }
            if props.legend { <Legend marks={marks(view)} /> }
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct SentenceProps {
    text: AttrValue,
    /// Its number.
    lesson: Option<u32>,
}

/// "Broker 2 answers broker 3: ..." is bold up to the colon. In a lesson, a word that only a later one explains says what it means
/// when it is pointed at or touched.
#[component]
fn Sentence(props: &SentenceProps) -> Html {
    let marked = |text: &str| -> Html {
        let Some(lesson) = props.lesson else { return html! { { text } } };
        let piece = |piece| match piece {
            Piece::Word(form, word) if !word.is_known_in(lesson) => {
                html! { <span class="word plain" data-word={word.name}>{ form }</span> }
            }
            Piece::Word(text, _) | Piece::Text(text) => html! { { text } },
        };
        glossary::find(text, &mut Vec::new()).into_iter().map(piece).collect()
    };
    let (head, rest) = props.text.split_at(props.text.find(": ").map_or(props.text.len(), |colon| colon + 2));
    html! { <span class="words" title={&props.text}><b>{ marked(head) }</b>{ marked(rest) }</span> }
}

/// What of transactions stands in some log's newest records.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
struct Marks {
    aborted: bool,
    marker: bool,
}

fn marks(view: &ClusterView) -> Marks {
    let replicas = view.nodes.iter().filter_map(|node| node.broker.as_ref()).flat_map(|broker| &broker.replicas);
    let plain = replicas.filter(|replica| !replica.name.topic.starts_with("__"));
    plain.flat_map(|replica| &replica.tail).fold(Marks::default(), |marks, record| Marks {
        aborted: marks.aborted || record.transaction == InTransaction::Aborted,
        marker: marks.marker || record.transaction.is_marker(),
    })
}

#[derive(Properties, PartialEq)]
struct LegendProps {
    marks: Marks,
}

#[component]
fn Legend(props: &LegendProps) -> Html {
    let words = use_click(|| Choose::Dialog(Some(Dialog::Words)));
    html! {
        <span class="legend">
            <button class="btn low quiet" onclick={words}>{ "Words" }</button>
            <span data-word="committed"><svg width="8" height="12" aria-hidden="true"><rect class="rec" width="8" height="12" /></svg>{ "committed" }</span>
            <span data-word="committed"><svg width="8" height="12" aria-hidden="true"><rect class="rec-o" x=".6" y=".6" width="6.8" height="10.8" /></svg>{ "appended" }</span>
            // Both are crossed out: records that do not count, and records that are gone.
            <span data-word={if props.marks.aborted { "transaction" } else { "truncated" }}><svg width="9" height="12" aria-hidden="true"><rect class="rec-x" x=".6" y=".6" width="7" height="10.8" /><path class="strike" d="M-1 6h11" /></svg>{ if props.marks.aborted { "aborted" } else { "truncated" } }</span>
            if props.marks.marker { <span data-word="transaction marker"><b>{ "✓ ×" }</b>{ "markers" }</span> }
        </span>
    }
}
