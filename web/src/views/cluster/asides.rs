//! The strip's other contents: the learner's record, the votes of an election, the faulty links, and the key to the marks.

use lab_picture::{
    activity::Ballot,
    motion::{Journey, Stage},
};
use lab_runtime::{
    trace::Names,
    view::{ClusterView, GroupType, LinkView},
};
use yew::prelude::*;

use crate::state::lab::{Aside, Snapshot};

/// The number of an election's latest epochs that are listed.
const MAX_EPOCHS: usize = 3;

pub(super) fn draw(aside: Aside, snapshot: &Snapshot) -> Html {
    let scheduler = snapshot.playhead.scheduler.borrow();
    let now = snapshot.view.at;
    let (label, content) = match aside {
        Aside::Journey => (
            "Your record",
            scheduler.journey(now).map(|(it, stages)| journey(&snapshot.view, it, &stages)).unwrap_or_default(),
        ),
        Aside::Ballots => ("Votes", ballots(scheduler.history(now).ballots())),
    };
    html! { <div class="mp-aside" role="group" aria-label={label} tabindex="0">{ content }</div> }
}

fn journey(view: &ClusterView, journey: &Journey, stages: &[Stage]) -> Html {
    let partition = &journey.partition;
    let destination = match &journey.record.key {
        _ if !stages.contains(&Stage::Assigned) => "it waits in the producer".to_owned(),
        Some(key) => format!("the key {key} goes to {partition}"),
        None => format!("it has no key, and goes to {partition}"),
    };

    let replicas = view.nodes.iter().filter(|node| view.replica(node.id, partition).is_some()).count();
    let committed = if replicas == 1 { "Committed" } else { "Replicated" };
    let mut steps =
        ["Sent", "Appended", committed, "Acknowledged", "Read", "Offset committed"].map(|it| (it.to_owned(), ""));
    for stage in stages {
        let (index, text, class) = match stage {
            Stage::Assigned | Stage::Lost => continue,
            Stage::Sent => (0, None, "is-good"),
            Stage::Appended { offset, .. } => (1, Some(format!("Appended at {offset}")), "is-good"),
            Stage::Replicated => (2, None, "is-good"),
            Stage::Unconfirmed => (3, Some("No acknowledgement".into()), "is-skipped"),
            Stage::Acknowledged => (3, None, "is-good"),
            Stage::Failed => (3, Some("Failed".into()), "is-bad"),
            Stage::Read => (4, None, "is-good"),
            Stage::OffsetCommitted(offset) => (5, Some(format!("Offset {offset} committed")), "is-good"),
        };
        steps[index] = (text.unwrap_or_else(|| steps[index].0.clone()), class);
    }

    // Only a consumer group commits offsets.
    let has_group = view.groups().iter().any(|group| group.group_type != GroupType::Share);
    let mut steps = steps[..steps.len() - usize::from(!has_group)].to_vec();
    if stages.contains(&Stage::Lost) {
        steps.retain(|(_, class)| !class.is_empty());
        steps.push(("Lost".into(), "is-bad"));
    }

    let step = |(text, class): (String, &'static str)| {
        html! {
            <li><span class={classes!("mp-pill", class)}>{ text }</span>if class.is_empty() { <span class="hide">{ ": not yet" }</span> }</li>
        }
    };
    html! {
        <>
            <b>{ format!("Your record {}: {destination}", journey.record.value.as_deref().unwrap_or_default()) }</b>
            <ol class="mp-stages">{ for steps.into_iter().map(step) }</ol>
        </>
    }
}

fn ballots(all: &[Ballot]) -> Html {
    let ballot = |it: &Ballot| {
        let kind = if it.is_pre_vote { "pre-vote" } else { "vote" };
        let (answer, class, title) = match &it.rejection {
            None => ("for", "is-good", format!("{} granted the {kind} of {}", it.voter, it.candidate)),
            Some(reason) => {
                ("against", "is-bad", format!("{} rejected the {kind} of {}: {reason}", it.voter, it.candidate))
            }
        };
        html! { <span class={classes!("mp-pill", class)} {title}>{ format!("{} {answer} {}", it.voter, it.candidate) }</span> }
    };
    let phase = |ballots: &[Ballot]| {
        html! {
            <><span>{ if ballots[0].is_pre_vote { "Pre-vote" } else { "Vote" } }</span>{ for ballots.iter().map(ballot) }</>
        }
    };
    let epoch = |ballots: &&[Ballot]| {
        let votes = || ballots.iter().filter(|it| !it.is_pre_vote);
        let is_mutual = votes().any(|a| votes().any(|b| a.voter == b.candidate && b.voter == a.candidate));
        // A pre-vote that wins no majority is repeated in the same epoch.
        let question = |it: &Ballot| (it.candidate, it.voter, it.is_pre_vote);
        let mut latest: Vec<Ballot> = Vec::new();
        for ballot in *ballots {
            latest.retain(|it| question(it) != question(ballot));
            latest.push(ballot.clone());
        }

        html! {
            <p class="mp-round">
                <b>{ format!("Epoch {}", ballots[0].epoch) }</b>
                { for latest.chunk_by(|a, b| a.is_pre_vote == b.is_pre_vote).map(phase) }
                if is_mutual && votes().all(|it| it.rejection.is_some()) { <b>{ "Split vote" }</b> }
            </p>
        }
    };
    let epochs: Vec<&[Ballot]> = all.chunk_by(|a, b| a.epoch == b.epoch).collect();
    epochs[epochs.len().saturating_sub(MAX_EPOCHS)..].iter().map(epoch).collect()
}

/// Lists the faulty links, including those that have no wire. Without space, the list is only for screen readers.
pub(super) fn links(view: &ClusterView, has_space: bool) -> Html {
    let text = |link: &LinkView| {
        let a = view.name(link.a);
        let b = view.name(link.b);
        match link.cut {
            true if link.one_way => format!("Cut: {a} cannot reach {b}"),
            true => format!("Cut: {a} and {b}"),
            false => format!("{} ms slower: {a} and {b}", link.extra_ms),
        }
    };
    let faulty: Vec<&LinkView> = view.links.iter().filter(|link| link.cut || link.extra_ms > 0).collect();
    html! {
        if !faulty.is_empty() {
            <ul class={if has_space { "mp-aside cl-links" } else { "hide" }} aria-label="Links" data-part="link" tabindex={has_space.then_some("0")}>
                { for faulty.into_iter().map(|link| html! { <li class="mp-pill is-bad">{ text(link) }</li> }) }
            </ul>
        }
    }
}

/// Explains the marks.
pub(super) fn key(view: &ClusterView, can_edit: bool) -> Html {
    let has_transactions = view.nodes.iter().flat_map(|node| &node.broker).any(|it| !it.transactions.is_empty());
    let mark = |class: &'static str, text: &'static str| html! { <span><i {class} />{ text }</span> };
    html! {
        <div class="mp-key">
            if can_edit { <p>{ "Press a partition or a group to follow it, or a wire to cut it." }</p> }
            <p>
                { mark("mp-tile key-1", "Record") }{ mark("mp-tile key-1 is-open", "Not committed") }
                { mark("mp-gap", "Not replicated here") }
                { mark("mp-pin is-watermark", "High watermark") }
                { mark("mp-pin is-committed", "Committed offset") }{ mark("mp-pin is-committed is-earlier", "Further back") }
                { mark("mo-ring", "Time-out") }
                if has_transactions {
                    { mark("mp-tile key-1 is-open is-transactional", "Open transaction") }{ mark("mp-tile is-marker", "Marker") }
                    { mark("mp-pin is-stable", "Last stable offset") }
                }
            </p>
        </div>
    }
}
