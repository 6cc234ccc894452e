//! The campaign "Lose a record": a level, or the list of all levels, which is also the ending. `lab-campaign` has the
//! rules and every text about a level.

mod ending;
mod level;
mod panel;
mod share;

use lab_campaign::{Level, OFFER, TITLE, levels};
use yew::prelude::*;

use self::{ending::Ending, level::LevelPage};
use crate::{
    base::{
        hooks::use_title,
        icon::Glyph,
        route::{CAMPAIGN, CampaignPlace},
    },
    state::saved::{self, SavedProgress},
};

#[derive(Properties, PartialEq)]
pub(crate) struct CampaignProps {
    pub place: CampaignPlace,
}

#[component]
pub(crate) fn CampaignPage(CampaignProps { place }: &CampaignProps) -> Html {
    let redraw = use_force_update();
    // A win must not move the player on, so the first open level is chosen once for each address.
    let shown = *use_memo(*place, |place| match place {
        CampaignPlace::Next => first_open(&saved::load()),
        CampaignPlace::Level { number, .. } => levels().get(number - 1),
        CampaignPlace::Levels => None,
    });
    use_title(&shown.map_or(TITLE.into(), |level| format!("{TITLE}: {}", level.title)));

    let saved = saved::load();
    let body = match shown {
        Some(level) => {
            let onwin = Callback::from(move |moves| {
                saved::mark_won(&level.name, moves);
                redraw.force_update();
            });
            let rival = if let CampaignPlace::Level { moves, .. } = place { *moves } else { None };
            html! { <LevelPage key={level.number} {level} {rival} {onwin} /> }
        }
        None => html! { <Ending key="ending" saved={saved.clone()} /> },
    };
    html! {
        <div class="ui-site lr-page">
            <header class="lr-header">
                <a class="ui-brand" href="#" aria-label="Kafka Lab home"><svg aria-hidden="true"><use href="#logo" /></svg><span>{ "Kafka Lab" }</span></a>
                <span class="lr-name">{ TITLE }</span>
                { strip(shown, &saved) }
            </header>
            <>{ body }</>
        </div>
    }
}

/// Renders the course page's link to the campaign.
pub(crate) fn offer(saved: &SavedProgress) -> Html {
    html! {
        <a class="ui-card lr-offer" href={CAMPAIGN}>
            <Glyph name="bolt" />
            <p><b>{ TITLE }</b>{ " " }<span>{ OFFER }</span></p>
            <small>{ format!("{} of {} won", won(saved).count(), levels().len()) }</small>
        </a>
    }
}

/// Renders the link from a lesson to the level that it explains, if there is one.
pub(crate) fn link_from(lesson: &str) -> Html {
    let link = |level: &Level| {
        html! { <a class="ui-quiet ls-challenge" href={address(level)}><Glyph name="bolt" />{ format!("{TITLE}: play “{}”", level.title) }</a> }
    };
    levels().iter().filter(|level| level.lesson == lesson).map(link).collect()
}

fn address(level: &Level) -> String {
    CampaignPlace::Level { number: level.number, moves: None }.address()
}

/// Iterates over the fewest moves of each level that the player has won.
fn won(saved: &SavedProgress) -> impl Iterator<Item = usize> {
    levels().iter().filter_map(|level| saved.campaign.get(&level.name).copied())
}

fn first_open(saved: &SavedProgress) -> Option<&'static Level> {
    levels().iter().find(|level| !saved.campaign.contains_key(&level.name))
}

/// Renders a link to each level. A phone has space only for the neighbours of the one that is `shown`.
fn strip(shown: Option<&Level>, saved: &SavedProgress) -> Html {
    let link = |level: &Level| {
        let is_shown = shown == Some(level);
        let is_won = saved.campaign.contains_key(&level.name);
        let is_far = shown.is_none_or(|shown| shown.number.abs_diff(level.number) > 1);
        let name = format!("Level {}: {}{}", level.number, level.title, if is_won { ", won" } else { "" });
        html! {
            <a class={classes!(is_won.then_some("is-won"), is_far.then_some("is-far"))} href={address(level)} title={name.clone()}
                aria-label={(!is_shown).then_some(name)} aria-current={is_shown.then_some("page")}>
                if is_shown { { format!("{} ", level.number) }<span>{ &level.title }</span> }
                else if is_won { <Glyph name="done" /> }
                else { { level.number } }
            </a>
        }
    };
    html! {
        <nav class="lr-strip" aria-label="Levels">
            { for levels().iter().map(link) }
            <a href={CampaignPlace::Levels.address()} aria-label="All levels" title="All levels" aria-current={shown.is_none().then_some("page")}><Glyph name="menu" /></a>
        </nav>
    }
}
