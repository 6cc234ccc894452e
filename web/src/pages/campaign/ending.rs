//! The list of all levels. It has the fault, the defence and the lesson of each one that the player has won.

use lab_campaign::{Level, levels};
use lab_common::text::count;
use lab_lessons::course::entry;
use yew::prelude::*;

use super::{address, first_open, share::ChallengeButton, won};
use crate::{
    base::{
        hooks::use_heading,
        icon::Glyph,
        route::{BREAK, CampaignPlace, lesson_address},
    },
    pages::breaking,
    state::saved::SavedProgress,
    views::widgets::markdown::formatted,
};

const CONCLUSION: &str = "Begin with three replicas in three racks, `acks=all` and `min.insync.replicas=2`. Flushing every write is rarely \
    worth its cost. Can your own service lose a record?";
const TIMEOUTS: &str = "Every turn ran the lab's real broker code, on a simulated network and disks. Two timeouts were shortened: `replica.lag.time.max.ms` from 30 to \
    10 seconds, and `session.timeout.ms` from 45 to 6.";

#[derive(Properties, PartialEq)]
pub(super) struct EndingProps {
    pub saved: SavedProgress,
}

#[component]
pub(super) fn Ending(EndingProps { saved }: &EndingProps) -> Html {
    let heading = use_heading();
    let open = first_open(saved);
    let par: usize = levels().iter().map(|level| level.par).sum();
    let score = match open {
        Some(_) => format!("You have won {} of {} levels", won(saved).count(), levels().len()),
        None => format!(
            "You won all {} levels with {}. Par is {par}.",
            levels().len(),
            count(won(saved).sum::<usize>(), "move")
        ),
    };

    html! {
        <main class="lr-level lr-ending">
            <h1 tabindex="-1" ref={heading}>{ "How Kafka " }<em>{ "loses or duplicates" }</em>{ " a record" }</h1>
            <ol>{ for levels().iter().map(|level| row(level, saved.campaign.contains_key(&level.name))) }</ol>
            <section class="lr-panel is-defended" aria-label="Result">
                <div class="lr-story">
                    <h2>{ score }</h2>
                    <p>{ formatted(if open.is_some() { "Each win adds its fault, its defence and its lesson to this list." } else { CONCLUSION }) }</p>
                    <p class="lr-aside">{ formatted(TIMEOUTS) }</p>
                </div>
                <div class="lr-controls">
                    if let Some(level) = open {
                        <a class="ui-button is-primary" href={address(level)}>{ format!("Level {}", level.number) }<Glyph name="right" /></a>
                    } else {
                        <a class="ui-button is-primary" href={BREAK}>{ breaking::TITLE }<Glyph name="right" /></a>
                    }
                    <ChallengeButton class="lr-quiet" place={CampaignPlace::Next} />
                </div>
            </section>
        </main>
    }
}

fn row(level: &Level, is_won: bool) -> Html {
    html! {
        <li class={classes!(is_won.then_some("is-won"))}>
            <b>{ level.number }</b>
            <a href={address(level)}>{ formatted(if is_won { &level.fault } else { &level.title }) }</a>
            if is_won {
                <p>
                    <Glyph name="shield" /><span class="hide">{ "Defence: " }</span><strong>{ formatted(level.defence_name()) }</strong>
                    if let Some(lesson) = entry(&level.lesson) {
                        <a href={lesson_address(lesson)} aria-label={format!("Lesson: {}", lesson.title.replace('`', ""))}>{ "Lesson" }</a>
                    }
                </p>
            }
        </li>
    }
}
