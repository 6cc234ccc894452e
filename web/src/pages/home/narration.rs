//! The home page's first screen below the heading: the picture, the three steps of a failover, and the main button.

use std::rc::Rc;

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::{
    activity::Channel::{Acknowledge, FromController, Handover, Replicate, ToController, Write},
    frame::{Focus, Timers},
};
use lab_runtime::view::{Action, ClusterView, PartitionView};
use yew::prelude::*;

use super::{
    failover::Failover,
    next_stop, real_code_note, settings_note,
    stage::FailoverPicture,
    steps::{self, catching_up},
};
use crate::{
    base::{handlers::handler, icon::Glyph, location, route::CAMPAIGN},
    state::{
        context::{SnapshotProps, sends, use_lab},
        lab::{PlaybackCommand, SandboxCommand},
        model::{self, runs},
        saved::use_saved_progress,
    },
    views::{
        motion::{pace_label, use_focus},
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

#[component]
pub(super) fn Narration(props: &SnapshotProps) -> Html {
    let lab = use_lab();
    let saved = use_saved_progress();
    let followed = use_mut_ref(|| None::<Failover>);
    let snapshot = &props.snapshot;
    let view: &ClusterView = &snapshot.view;
    let name = TopicPartition::new("orders", 0);
    let headlines = model::headlines(view);
    let described = headlines.iter().find(|it| it.partition.name == name).map(|it| it.partition.clone());
    let partition = described.unwrap_or_else(|| PartitionView { leader: -1, ..PartitionView::default() });
    let scheduler = snapshot.playhead.scheduler.borrow();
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
            lab.send(PlaybackCommand::Rest);
        }
    });

    let onact = handler(&(lab.clone(), Rc::clone(&followed)), move |(lab, followed), action: Action| {
        if phase == Phase::Ended {
            *followed.borrow_mut() = None;
        }
        lab.send(SandboxCommand::ActAndPlay(action));
    });
    let toggle = sends(&lab, PlaybackCommand::Toggle);
    let (label, glyph) = if snapshot.playing { ("Pause", "pause") } else { ("Play", "play") };
    let (course, course_title, _) = next_stop(&saved);
    let failover = followed.borrow();
    let stage = FailoverPicture {
        view,
        history: scheduler.history(view.at),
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
            { stage.draw(snapshot, &onact) }
            <div class="hm-steps" aria-live="polite">{ steps::draw(&stage) }{ (phase == Phase::Ended).then(settings_note) }</div>
            <div class="hm-action">
                { main_button(&stage, &onact) }
                if phase == Phase::Ended { <a class="ui-quiet" href={course.clone()}>{ course_title }</a> }
                if phase != Phase::Ended || snapshot.playing {
                    <button class="ui-icon" aria-label={label} title={label} onclick={toggle}><Glyph name={glyph} /></button>
                    { pace_label(snapshot) }
                }
                if phase == Phase::Running { <a class="ui-quiet hm-campaign" href={CAMPAIGN}><Glyph name="bolt" />{ format!("Play “{}”", lab_campaign::TITLE) }</a> }
                if phase != Phase::Ended { <a class="ui-quiet hm-course" href={course}>{ "Go to the course" }</a> }
            </div>
            if phase == Phase::Running { { real_code_note() } }
        </div>
    }
}

/// Renders the main button. It is one element in all phases, so that it keeps the keyboard focus. During the failover
/// it does nothing, so that a double click cannot leave the page.
fn main_button(stage: &FailoverPicture<'_>, onact: &Callback<Action>) -> Html {
    let (content, onclick) = match Phase::of(stage.failover) {
        Phase::Running => {
            let node = NodeId(stage.partition.leader);
            let is_ready = stage.view.node(node).is_some_and(runs) && catching_up(stage).is_none();
            let kill = onact.reform(move |_: MouseEvent| Action::Kill { node });
            (html! { <><Glyph name="bolt" />{ "Kill the leader" }</> }, is_ready.then_some(kill))
        }
        Phase::Outage | Phase::Elected => (html! { <><Glyph name="timer" />{ "Failing over …" }</> }, None),
        Phase::Ended => {
            let open = Callback::from(|_: MouseEvent| location::go(CAMPAIGN));
            (html! { <>{ "Now lose a record" }<Glyph name="arrow" /></> }, Some(open))
        }
    };
    let disabled = onclick.is_none().then_some("true");
    let onclick = onclick.unwrap_or_default();
    html! { <button class="ui-button is-primary" aria-disabled={disabled} {onclick}>{ content }</button> }
}
