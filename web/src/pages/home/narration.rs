//! The home page's first screen below the heading: the picture, the three steps of a failover, and the main button.

use std::rc::Rc;

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::{
    activity::Channel::{Acknowledge, FromController, Handover, Replicate, ToController, Write},
    frame::{Focus, Timers},
};
use lab_runtime::view::{Action, ClusterView, PartitionView, ProcessState};
use web_sys::HtmlElement;
use yew::prelude::*;

use super::{
    failover::{Failover, Outcome},
    next_stop, real_code_note,
    stage::Stage,
};
use crate::{
    base::{icon::Glyph, pace},
    state::{
        context::use_lab,
        lab::{Lab, Snapshot},
        memory::{Memory, use_memory},
        model::{self, count, runs},
    },
    views::{
        motion::{pace_label, use_focus, use_revision},
        widgets::{health::HealthLine, mirror},
    },
};

#[derive(Clone, Copy, PartialEq)]
enum Phase {
    Running,
    Outage,
    Elected,
    Ended,
}

impl Phase {
    fn of(failover: Option<&Failover>) -> Self {
        match failover {
            None => Self::Running,
            Some(failover) if failover.outcome.is_some() => Self::Ended,
            Some(failover) if failover.election.is_some() => Self::Elected,
            Some(_) => Self::Outage,
        }
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct NarrationProps {
    pub snapshot: Rc<Snapshot>,
}

#[component]
pub(super) fn Narration(props: &NarrationProps) -> Html {
    let lab = use_lab();
    let memory = use_memory();
    let main_ref = use_node_ref();
    let followed = use_mut_ref(|| None::<Failover>);
    let snapshot = &props.snapshot;
    let view: &ClusterView = &snapshot.view;
    let name = TopicPartition::new("orders", 0);
    let headlines = model::headlines(view);
    let described = headlines.iter().find(|it| it.partition.name == name).map(|it| it.partition.clone());
    let partition = described.unwrap_or_else(|| PartitionView { leader: -1, ..PartitionView::default() });
    let film = snapshot.playhead.film.borrow();
    let revision = use_revision();
    let channels = vec![Write, Replicate, Acknowledge, ToController, FromController, Handover];
    use_focus(Focus { channels: Some(channels), partitions: Some(vec![name.clone()]) });

    lab.history(|history| {
        let mut failover = followed.borrow_mut();
        match failover.as_mut() {
            Some(failover) => failover.follow(view, &partition, history),
            None => *failover = Failover::begin(view, &partition, history),
        }
    });
    let phase = Phase::of(followed.borrow().as_ref());
    use_effect_with((lab.clone(), phase), |(lab, phase)| {
        if *phase == Phase::Ended {
            lab.rest();
        }
    });

    let onact = Callback::from({
        let lab = lab.clone();
        let followed = Rc::clone(&followed);
        move |action: Action| {
            if phase == Phase::Ended {
                *followed.borrow_mut() = None;
            }
            lab.act_on_scene(&action);
        }
    });
    let again = Callback::from({
        let lab = lab.clone();
        let followed = Rc::clone(&followed);
        let main_ref = main_ref.clone();
        move |_: MouseEvent| {
            *followed.borrow_mut() = None;
            restart_brokers(&lab);
            // The pressed button is about to disappear, and would take the keyboard focus with it.
            if let Some(button) = main_ref.cast::<HtmlElement>() {
                let _ = button.focus();
            }
        }
    });
    let toggle = Callback::from(move |_: MouseEvent| lab.toggle());
    let (label, glyph) = if snapshot.playing { ("Pause", "pause") } else { ("Play", "play") };
    let failover = followed.borrow();
    let stage = Stage {
        view,
        history: film.history(view.at),
        timers: Timers::of(view),
        partition: &partition,
        failover: failover.as_ref(),
    };
    html! {
        <div class="ui-page hm-narration">
            <div class="hide">
                <HealthLine snapshot={snapshot.clone()} focus={name} />
                { mirror::brokers(view, &headlines, &[]) }
                { mirror::partitions(&headlines, false) }
            </div>
            { stage.draw(snapshot, revision, &onact) }
            <div class="hm-steps" aria-live="polite">{ steps(&stage) }</div>
            <div class="hm-action">
                { main_button(&stage, &memory, &onact, &main_ref) }
                if phase == Phase::Ended { <button class="ui-quiet" onclick={again}><Glyph name="replay" />{ "Break it again" }</button> }
                if phase != Phase::Ended || snapshot.playing {
                    <button class="ui-icon" aria-label={label} title={label} onclick={toggle}><Glyph name={glyph} /></button>
                    { pace_label(snapshot) }
                }
            </div>
            if phase == Phase::Running { { real_code_note() } }
        </div>
    }
}

fn restart_brokers(lab: &Lab) {
    let view = lab.view();
    for (node, _) in model::brokers(&view).filter(|(node, _)| node.process == ProcessState::Down) {
        lab.act_or_notify(&Action::Start { node: node.id });
    }
    lab.play(true);
}

/// Returns a running broker that has not rejoined the ISR yet.
fn catching_up(stage: &Stage<'_>) -> Option<NodeId> {
    let mut outside = stage.partition.replicas.iter().copied().filter(|id| !stage.partition.isr.contains(id));
    outside.find(|id| stage.view.node(*id).is_some_and(runs))
}

/// Renders the main button. It is one element in all phases, so that it keeps the keyboard focus. During the failover
/// it does nothing, so that a double click cannot leave the page.
fn main_button(stage: &Stage<'_>, memory: &Memory, onact: &Callback<Action>, node_ref: &NodeRef) -> Html {
    let (content, onclick) = match Phase::of(stage.failover) {
        Phase::Running => {
            let node = NodeId(stage.partition.leader);
            let is_ready = stage.view.node(node).is_some_and(runs) && catching_up(stage).is_none();
            let kill = onact.reform(move |_: MouseEvent| Action::Kill { node });
            (html! { <><Glyph name="bolt" />{ "Kill the leader" }</> }, is_ready.then_some(kill))
        }
        Phase::Outage | Phase::Elected => (html! { <><Glyph name="timer" />{ "Failing over …" }</> }, None),
        Phase::Ended => {
            let (address, title, _) = next_stop(memory);
            let open = Callback::from(move |_: MouseEvent| drop(gloo::utils::window().location().set_hash(&address)));
            (html! { <>{ title }<Glyph name="arrow" /></> }, Some(open))
        }
    };
    let disabled = onclick.is_none().then_some("true");
    let onclick = onclick.unwrap_or_default();
    html! { <button class="ui-button is-primary" ref={node_ref.clone()} aria-disabled={disabled} {onclick}>{ content }</button> }
}

/// Renders the steps of the failover so far, or what the picture shows before it.
fn steps(stage: &Stage<'_>) -> Html {
    let leader = stage.partition.leader;
    let Some(failover) = stage.failover else {
        let text = match catching_up(stage) {
            _ if leader < 0 => "The partition has no leader. Start a broker.".to_owned(),
            Some(broker) => format!("Broker {broker} is catching up with the leader."),
            None => format!("The producer sends orders to broker {leader}, the leader. The followers replicate them."),
        };
        return html! { <p>{ text }</p> };
    };
    let is_lossless = failover.outcome.is_none_or(|outcome| outcome.lost == 0);
    let second = match failover.election {
        Some(election) if election.leader == failover.victim => "It restarted, and the controller elected it again.",
        Some(_) if is_lossless => "Its heartbeats stopped, so the controller elected an up-to-date follower.",
        Some(_) => "Its heartbeats stopped, so the controller elected a follower that was behind.",
        None if leader < 0 => "The controller has no up-to-date follower to elect. Start a broker.",
        None => "Its heartbeats stopped. The controller waits for the broker session to expire.",
    };
    html! {
        <ol>
            <li><b aria-hidden="true">{ "1" }</b><span>{ format!("You killed broker {}, the leader.", failover.victim) }</span></li>
            <li><b aria-hidden="true">{ "2" }</b><span>{ second }</span></li>
            { failover.outcome.map(ending) }
        </ol>
    }
}

fn ending(outcome: Outcome) -> Html {
    let (class, loss) = match outcome.lost {
        0 => ("is-good", "No acknowledged record was lost.".to_owned()),
        lost => ("is-bad", format!("The cluster lost {}.", count(lost as usize, "acknowledged record"))),
    };
    let takeover = format!("Broker {} took over in {}. ", outcome.leader, pace::tenths(outcome.took_ms));
    html! { <li {class}><b aria-hidden="true">{ "3" }</b><strong><span>{ takeover }</span><span>{ loss }</span></strong></li> }
}
