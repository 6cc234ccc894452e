//! The result of a search, which grows while that runs.

use lab_break::{Finding, MAX_FAULTS, Verdict, shown, text};
use lab_common::{order::Order, text::count};
use lab_settings::Reading;
use web_sys::Element;
use yew::prelude::*;

use super::{ScreenProps, State, finding, on, reading, replay};
use crate::{
    base::{hooks::use_heading, location, route::BREAK},
    state::breaking::{Edit, Search},
    views::widgets::command::{Command, use_copy_button},
};

#[component]
pub(super) fn Findings(ScreenProps { state }: &ScreenProps) -> Html {
    let heading = use_heading();
    // On a phone, the list is below the finding that it opens.
    use_effect_with((state.selected, heading.clone()), |(_, heading)| {
        heading.cast::<Element>().iter().for_each(|heading| heading.scroll_into_view_with_bool(false));
    });

    let link = state.link().map(|link| location::absolute("", &format!("break={link}")));
    let (copy, copied) =
        use_copy_button(&link.clone().unwrap_or_default().into(), &"Copy a link to this result".into(), "link");
    let share = link.map(|_| html! { <>{ copy }{ copied }</> });

    let Some(read) = state.read() else { return Html::default() };
    let report = &state.report;
    let open = report.findings.get(state.selected);
    let verdict = Verdict::of(read, report, &[]);
    let [nothing, caveat] = text::without_findings(read, report, verdict);
    let title = match (open, &state.search) {
        (Some(finding), _) => text::headline(finding),
        (None, Search::Done) if !state.unwritten().is_empty() => {
            format!("You still have to make {}", count(state.unwritten().len(), "change"))
        }
        (None, Search::Done) => nothing,
        (None, Search::Running) => "Trying faults on your settings".into(),
        (None, _) => "The search did not finish".into(),
    };

    let item = |(index, finding): (usize, &Finding)| {
        html! {
            <button aria-pressed={(index == state.selected).to_string()} onclick={on(state, move || Edit::Select(index))}>
                <b>{ text::title(finding) }</b><small>{ text::faults(finding) }</small>
            </button>
        }
    };
    html! {
        <>
            <h1 ref={heading} tabindex="-1">{ title }</h1>
            { unwritten(state.unwritten()) }
            { status(state, caveat, share) }
            { reading::gaps(state, read) }
            <div class={classes!("bk-result", open.is_none().then_some("is-empty"))}>
                <div class="bk-list">
                    <div role="group" aria-label="Findings">{ for report.findings.iter().enumerate().map(item) }</div>
                    if state.search == Search::Done {
                        { next_step(state, read, verdict) }
                        { text::automatic_commits(read, report).map(|text| html! { <p class="bk-remark">{ text }</p> }) }
                        { limits(state) }
                    }
                </div>
                if let Some(open) = open { { finding::card(state, read, open) } }
            </div>
            { assumptions(state, read) }
        </>
    }
}

/// Renders the `changes` that **Apply** could not write into the text.
fn unwritten(changes: &[String]) -> Html {
    html! {
        if !changes.is_empty() {
            <div class="bk-diff bk-unwritten">
                <small>{ "Your text has no place for these changes, so make them yourself. The result below includes them." }</small>
                <>{ for changes.iter().map(|change| html! { <ins>{ format!("+ {change}") }</ins> }) }</>
            </div>
        }
    }
}

/// Renders what leads on from a complete search: all changes together, or the check of the user's code.
fn next_step(state: &State, read: &Reading, verdict: Verdict) -> Html {
    let findings = &state.report.findings;
    match verdict {
        Verdict::Found => html! {
            <div class="bk-all">
                if findings.len() > 1 { <h2>{ "All changes together" }</h2>{ finding::differences(state, read, findings) } }
                if state.shared.is_none() {
                    <button class="ui-button" onclick={on(state, || Edit::Repair)}>{ "Apply to my settings, and check again" }</button>
                }
            </div>
        },
        Verdict::NothingFound => html! {
            <div class="bk-all">
                <h2>{ "Check your code too" }</h2>
                <Command text={shown::chaos(&read.subjects[0].settings, None)} label="Copy the chaos command" />
            </div>
        },
        Verdict::Incomplete => Html::default(),
    }
}

fn status(state: &State, caveat: String, share: Option<Html>) -> Html {
    let report = &state.report;
    let found = count(report.findings.len(), "finding");
    let plans = format!("{} of {}", report.plans_run, count(report.plans, "plan"));
    let text = match &state.search {
        Search::Done if report.findings.is_empty() => caveat,
        Search::Done => format!("{found} with up to {}.", count(report.max_faults, "fault")),
        Search::Running if report.plans == 0 => "Starting the simulator.".into(),
        Search::Running if report.plans_run < report.plans => format!("{found} so far."),
        Search::Running => format!("{found} so far. Looking for the smallest repairs."),
        Search::Failed(why) => format!("The search failed: {}.", why.trim_end_matches('.')),
        Search::Cancelled | Search::NotStarted => format!("Cancelled after {plans}, with {found}. There may be more."),
    };

    // A progress bar without a value keeps moving, which suits the repairs, whose number of runs is unknown.
    let value = (report.plans_run < report.plans).then(|| report.plans_run.to_string());
    let max_faults = Some(state.max_faults);
    let back = match state.shared {
        Some(_) => "Check your own settings",
        None if state.is_repaired => "See the changed settings",
        None => "Edit the settings",
    };
    let applied = (state.is_repaired && state.unwritten().is_empty()).then_some("The changes are applied. ");
    html! {
        <div class="bk-lead">
            <span role="status">{ applied }{ text }</span>{ " " }
            if state.search == Search::Running {
                <progress aria-label="Search" max={report.plans.to_string()} {value} />
                <button class="bk-link" onclick={on(state, || Edit::Cancel)}>{ "Cancel" }</button>
            } else {
                if state.search != Search::Done { <button class="bk-link" onclick={on(state, move || Edit::Start { max_faults })}>{ "Search again" }</button>{ " · " } }
                <a href={BREAK}>{ back }</a>
                { share }
            }
        </div>
    }
}

fn limits(state: &State) -> Html {
    let report = &state.report;
    let limit = |limit: &Finding| {
        let text = format!("{}.", text::headline(limit));
        html! { <li><b>{ count(limit.plan().faults, "fault") }</b><span>{ text }{ " " }{ replay::link("", &replay::of(limit), "Play it".into()) }</span></li> }
    };
    html! {
        <details class="bk-limits" open={report.findings.is_empty()}>
            <summary>{ text::LIMITS }</summary>
            <ul>
                { for report.limits.iter().map(limit) }
                if report.max_faults < MAX_FAULTS {
                    <li><b>{ "More" }</b><span><button class="bk-link" onclick={on(state, || Edit::Start { max_faults: Some(MAX_FAULTS) })}>{ format!("Search with up to {MAX_FAULTS} faults") }</button></span></li>
                }
            </ul>
        </details>
    }
}

fn assumptions(state: &State, read: &Reading) -> Html {
    let mut assumed = shown::assumed(read);
    assumed.extend(state.options.overrides.iter().filter(|it| it.key.is_principal() && state.shared.is_none()));
    assumed.order_by_key(|it| it.key);
    assumed.dedup_by_key(|it| it.key);
    html! {
        <>
            if !assumed.is_empty() {
                <div class="bk-assumed" role="group" aria-label="Assumptions">
                    <b>{ "Assumed or chosen:" }</b>
                    <>{ for assumed.into_iter().map(|setting| reading::choice(state, setting, true)) }</>
                </div>
            }
            { reading::remarks(state, read) }
            <details class="bk-limits bk-read"><summary>{ reading::heading(read) }</summary>{ reading::settings(state, read, true) }</details>
            <details class="bk-limits">
                <summary>{ "How the runs differ from your system" }</summary>
                { for shown::simplifications(read).into_iter().map(|text| html! { <p>{ text }</p> }) }
            </details>
        </>
    }
}
