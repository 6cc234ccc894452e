//! The strip of the user's own cluster: one sentence below the previous one, and the moves that follow from it.

use lab_drawing::style::tone_class;
use std::rc::Rc;

use lab_diagnosis::{moves::Move, status::Level};
use lab_picture::{
    activity::{Channel, Transfer},
    motion::Stage,
    rows::Tone,
};
use lab_runtime::{machine::Time, trace::Names, view::ClusterView};
use yew::prelude::*;

use super::{asides, buttons::use_controls, callouts::note};
use crate::{
    base::icon::Glyph,
    state::{
        context::{use_choose, use_click, use_lab},
        lab::{Aside, Callout, Lab, Narration, PlaybackCommand, SandboxCommand, Snapshot},
        model,
        ui::{Dialog, Ui, UiAction},
    },
    views::{
        motion::use_telling,
        widgets::menu::{Menu, MenuItem},
    },
};

#[derive(Clone, Properties, PartialEq)]
pub(super) struct SentenceProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
    pub narration: Rc<Narration>,
}

#[component]
pub(super) fn Sentence(props: &SentenceProps) -> Html {
    let SentenceProps { snapshot, ui, narration } = props;
    use_telling(ui);
    let lab = use_lab();
    let choose = use_choose();
    let can_edit = use_controls().can_edit;

    let waiting = snapshot.awaited.map(|moment| moment.waiting_text(&snapshot.view));

    let steps = narration.latest();
    let produced_at =
        if narration.aside == Some(Aside::Journey) { journey_start(snapshot, steps.last()) } else { None };
    let visible = match produced_at {
        Some(_) if produced_at >= steps.last().and_then(|step| step.at) => 0,
        Some(_) => 1,
        None => steps.len().min(2),
    };
    let all: Vec<&Callout> = narration.callouts().collect();
    let (earlier, current) = all.split_at(all.len() - visible);

    let (label, face) = match current.last() {
        Some(step) => (
            format!("Step {}: all steps, and the legend", steps.len()),
            html! { <b class={classes!("mp-number", tone_class(step.tone))}>{ steps.len() }</b> },
        ),
        None => ("All steps, and the legend".to_owned(), html! { <Glyph name="info" /> }),
    };
    let lacks_topic = model::headlines(&snapshot.view).iter().all(|it| model::is_internal(&it.partition))
        && snapshot.view.running_controller().is_some();
    html! {
        <div class="mp-strip is-sentence">
            <Menu {label} class="mp-steps" {face} is_wide=true><AllSteps ..props.clone() /></Menu>
            <div class="hide">{ for earlier.iter().map(|step| note(step, None, None)) }{ asides::links(&snapshot.view, false) }</div>
            <div class="mp-sentences">
                if produced_at.is_some() { { asides::draw(Aside::Journey, snapshot) } }
                else if steps.is_empty() { { for at_rest(&lab, snapshot, ui).into_iter().map(|text| html! { <p>{ text }</p> }) } }
                <>{ for current.iter().map(|step| note(step, None, Some(&choose))) }</>
            </div>
            if can_edit { <NextMoves moves={lab.next_moves(snapshot, &ui.partition, &ui.subject())} {waiting} {lacks_topic} is_paused={!snapshot.playing && !lab.is_live()} /> }
        </div>
    }
}

/// Returns when the user's record was produced. Returns `None` if it arrived safely and the `latest` step is later bad news,
/// which would then seem to be about that record.
fn journey_start(snapshot: &Snapshot, latest: Option<&Callout>) -> Option<Time> {
    let scheduler = snapshot.playhead.scheduler.borrow();
    let (journey, stages) = scheduler.journey(snapshot.view.at)?;
    let is_safe = stages.contains(&Stage::Replicated) && !stages.contains(&Stage::Lost);
    let is_bad_news = latest.is_some_and(|step| step.tone == Tone::Bad && step.at > Some(journey.at));
    (!is_safe || !is_bad_news).then_some(journey.at)
}

/// Returns up to two sentences for a cluster without a narrative, the main one last.
fn at_rest(lab: &Lab, snapshot: &Snapshot, ui: &Ui) -> Vec<String> {
    let claim = lab.untouched_preset(snapshot).map(|preset| preset.claim.to_owned());
    let health = &lab.diagnosis(snapshot, &ui.partition).health;
    if health.level != Level::Healthy {
        return [format!("{}: {}.", health.symptom, health.cause)].into_iter().chain(claim).collect();
    }

    let scheduler = snapshot.playhead.scheduler.borrow();
    let mut hops: Vec<String> =
        scheduler.introduction(snapshot.view.at).iter().filter_map(|hop| explain(&snapshot.view, hop)).collect();
    hops.dedup();
    if !hops.is_empty() {
        return hops.split_off(hops.len().saturating_sub(2));
    }

    let partition = &ui.partition;
    let open = model::headline(&snapshot.view, partition);
    vec![claim.unwrap_or_else(|| match open {
        Some(open) => format!("Broker {} leads {partition}, so all its writes go there.", open.partition.leader),
        None => "A topic's partitions appear here once it is created.".to_owned(),
    })]
}

fn explain(view: &ClusterView, hop: &Transfer) -> Option<String> {
    let waits_for_isr = || view.producers().any(|it| it.id == hop.receiver && it.acks == "all");
    Some(match hop.channel {
        Channel::Write => format!(
            "{} sends a record to broker {}, the leader of {}.",
            view.name(hop.sender),
            hop.receiver,
            hop.partition.as_ref()?
        ),
        Channel::Replicate => "The followers fetch it. It is not committed yet.".into(),
        Channel::Acknowledge if !hop.offsets.is_empty() && waits_for_isr() => {
            "Every in-sync replica has it, so it is acknowledged and can be read.".into()
        }
        _ => return None,
    })
}

/// Lists what the strip has no space for. As a component, it is computed only while its menu is open.
#[component]
fn AllSteps(SentenceProps { snapshot, narration, .. }: &SentenceProps) -> Html {
    let choose = use_choose();
    let can_edit = use_controls().can_edit;

    let narratives = narration.narratives.iter().map(|narrative| {
        let steps = narrative.iter().zip(1..).map(|(step, number)| {
            let label = format!("{number}. {}", step.text);
            let choose = choose.clone();
            match step.event {
                Some(event) => html! { <MenuItem {label} onclick={move |_| choose.dispatch(UiAction::Why(event))} /> },
                None => html! { <p>{ label }</p> },
            }
        });
        html! { <><>{ for steps }</><hr /></> }
    });
    html! {
        <>
            <>{ for narratives }</>
            { narration.aside.map(|aside| asides::draw(aside, snapshot)) }
            { asides::links(&snapshot.view, true) }
            { asides::key(&snapshot.view, can_edit) }
        </>
    }
}

#[derive(Properties, PartialEq)]
struct NextMovesProps {
    moves: Vec<Move>,
    /// What the move that was pressed is waiting for.
    waiting: Option<String>,
    /// Whether the cluster has no topic, and could create one. That then comes before any move.
    lacks_topic: bool,
    is_paused: bool,
}

#[component]
fn NextMoves(NextMovesProps { moves, waiting, lacks_topic, is_paused }: &NextMovesProps) -> Html {
    let lab = use_lab();
    let new_topic = use_click(|| UiAction::Dialog(Some(Dialog::Topic)));
    let button = |(index, next): (usize, &Move)| {
        let lab = lab.clone();
        let pressed = next.clone();
        // A part's own button can have the same text, and scripts find that one by its name.
        html! {
            <button key={next.label.clone()} class={classes!("ui-button", (index == 0 && !lacks_topic).then_some("is-primary"))} title={next.hint.clone()}
                aria-label={is_on_part(&next.label).then(|| format!("{} now", next.label))} onclick={move |_| lab.send(SandboxCommand::MakeMove(Box::new(pressed.clone())))}>{ &next.label }</button>
        }
    };
    let buttons: Html = moves.iter().enumerate().map(button).collect();

    html! {
        <div class="mp-moves" role="group" aria-label="Next moves" tabindex="-1" data-holds-focus="">
            if let Some(waiting) = waiting {
                <p role="status">{ waiting }</p>
                <button class="ui-button" aria-label="Cancel the move" onclick={move |_| lab.send(SandboxCommand::CancelMove)}>{ "Cancel" }</button>
            } else {
                if *lacks_topic { <button class="ui-button is-primary" onclick={new_topic}>{ "Create a topic" }</button> }
                { buttons }
                if moves.is_empty() && !lacks_topic && *is_paused { <button class="ui-button is-primary" onclick={move |_| lab.send(PlaybackCommand::Play)}>{ "See what follows" }</button> }
            }
        </div>
    }
}

/// Whether a move's `label` is also the name of a button on the map.
fn is_on_part(label: &str) -> bool {
    ["Start ", "Resume ", "Reconnect ", "Restore ", "Switch ", "Slow ", "Kill consumer ", "Kill application "]
        .iter()
        .any(|verb| label.starts_with(verb))
}
