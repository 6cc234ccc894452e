//! Compares runs with and without one setting over many seeds, to separate the setting's effect from chance.

use std::rc::Rc;

use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::{
    backend::{MEASURES, Measure, RunningWorker, SeedResult, Session, Task},
    context::use_lab,
};

pub const SEEDS: u64 = 50;
const WIDTH: f64 = 560.0;
const DOT: f64 = 8.0;
/// The right margin of the dot plot, in pixels. Dots with equal values form stacks that spill over to the right, and
/// the margin leaves room for them at the largest value.
const RIGHT_MARGIN: f64 = 9.0 * DOT;
/// The maximum number of dots in one stack of a dot plot, where each dot is the result of one random seed. Further dots
/// with the same value start a new stack to the right.
const MAX_STACK_HEIGHT: usize = 6;

#[derive(Properties, PartialEq)]
pub struct SeedsProps {
    pub setting: String,
    /// The simulation to repeat with each random seed: its scenario and the user's actions, encoded as in a share link.
    pub session: String,
}

#[derive(Default)]
struct Runs {
    ended: Vec<SeedResult>,
    trouble: Option<String>,
}

enum RunsUpdate {
    Begin,
    Ended(Result<SeedResult, String>),
}

impl Reducible for Runs {
    type Action = RunsUpdate;

    fn reduce(self: Rc<Self>, told: RunsUpdate) -> Rc<Self> {
        let mut ended = self.ended.clone();
        match told {
            RunsUpdate::Begin => Self::default().into(),
            RunsUpdate::Ended(Ok(run)) => {
                ended.push(run);
                Self { ended, trouble: None }.into()
            }
            RunsUpdate::Ended(Err(why)) => Self { ended, trouble: Some(why) }.into(),
        }
    }
}

#[component]
pub fn Seeds(props: &SeedsProps) -> Html {
    let lab = use_lab();
    let runs = use_reducer(Runs::default);
    let chosen = use_state(|| None::<usize>);
    {
        let runs = runs.dispatcher();
        use_effect_with((props.setting.clone(), props.session.clone()), move |(setting, session)| {
            runs.dispatch(RunsUpdate::Begin);
            let first = lab.snapshot().seed.unwrap_or(0);
            let seeds = (0..SEEDS).map(|i| first.wrapping_add(i)).collect();
            let task = Task { session: session.clone(), setting: setting.clone(), seeds };
            let told = runs.clone();
            let working = RunningWorker::begin(&task, move |ended| told.dispatch(RunsUpdate::Ended(ended)));
            if let Err(why) = &working {
                runs.dispatch(RunsUpdate::Ended(Err(why.clone())));
            }
            move || drop(working)
        });
    }
    if let Some(why) = &runs.trouble {
        return html! { <p class="warn" role="alert">{ why }</p> };
    }
    let which = chosen.unwrap_or_else(|| most_changed(&runs.ended));
    let onchange = {
        let chosen = chosen.clone();
        Callback::from(move |event: Event| {
            chosen.set(event.target_unchecked_into::<HtmlSelectElement>().value().parse().ok());
        })
    };
    let done = runs.ended.len() as u64;
    html! {
        <section class="seeds" aria-label="Results across seeds">
            { plot(&runs.ended, &MEASURES[which], props) }
            <div class="told">
                <p class="small">
                    if done < SEEDS {
                        <><progress max={SEEDS.to_string()} value={done.to_string()} aria-label="Seeds completed" />{ format!(" {done} of {SEEDS} seeds. ") }</>
                    }
                    <label for="measure">{ "Metric " }</label>
                    <select id="measure" class="field" {onchange}>
                        { for MEASURES.iter().enumerate().map(|(i, measure)| html! {
                            <option key={i} value={i.to_string()} selected={i == which}>{ measure.name }</option>
                        }) }
                    </select>
                </p>
                <p role="status">{ if done == SEEDS { summary(&runs.ended, &MEASURES[which], &props.setting) } else { String::new() } }</p>
            </div>
        </section>
    }
}

/// Returns the index in `MEASURES` of the metric to plot by default: the one that the changed setting affected for the
/// most seeds. `ended` holds each seed's outcome without and with the change.
fn most_changed(ended: &[SeedResult]) -> usize {
    let changed = |measure: &Measure| ended.iter().filter(|(_, [a, b])| (measure.of)(a) != (measure.of)(b)).count();
    // Reversed so that the first wins a tie, because `max_by_key` returns the last.
    (0..MEASURES.len()).rev().max_by_key(|i| changed(&MEASURES[*i])).unwrap_or(0)
}

fn sorted(ended: &[SeedResult], measure: &Measure, side: usize) -> Vec<u64> {
    let mut values: Vec<u64> = ended.iter().map(|(_, outcomes)| (measure.of)(&outcomes[side])).collect();
    values.sort_unstable();
    values
}

fn summary(ended: &[SeedResult], measure: &Measure, setting: &str) -> String {
    let says = |side: usize| {
        let values = sorted(ended, measure, side);
        format!("{} (from {} to {})", values[values.len() / 2], values[0], values[values.len() - 1])
    };
    let count = |better: fn(&u64, &u64) -> bool| {
        ended.iter().filter(|(_, [a, b])| better(&(measure.of)(b), &(measure.of)(a))).count()
    };
    format!(
        "{}: at baseline, the median is {}; with {setting}, {}. Lower on {} seeds, higher on {}.",
        measure.name,
        says(0),
        says(1),
        count(|b, a| b < a),
        count(|b, a| b > a)
    )
}

/// Renders a dot plot of the metric `measure`, with one dot for each finished simulation run. One row shows the runs
/// with the original settings, and the other those with the changed setting. Each dot links to its run.
fn plot(ended: &[SeedResult], measure: &Measure, props: &SeedsProps) -> Html {
    let all = ended.iter().flat_map(|(_, outcomes)| outcomes).map(measure.of);
    let most = all.max().unwrap_or(0).max(1);
    let row = |side: usize, name: &str| {
        let mut stacks = std::collections::BTreeMap::<usize, usize>::new();
        let dots = ended.iter().map(|(seed, outcomes)| {
            let value = (measure.of)(&outcomes[side]);
            let column = (value as f64 / most as f64 * (WIDTH - RIGHT_MARGIN) / DOT) as usize;
            let before = stacks.entry(column).or_default();
            let (x, y) = ((column + *before / MAX_STACK_HEIGHT) as f64 * DOT, (*before % MAX_STACK_HEIGHT) as f64 * DOT);
            *before += 1;
            let says = format!("seed {seed}: {value}");
            let href = address(props, *seed, side);
            let onclick = {
                let href = href.clone();
                move |_| crate::memory::run::mark_own(href.trim_start_matches('#'))
            };
            html! {
                <a key={*seed} {href} {onclick} title={says.clone()} aria-label={says} style={format!("left:{x}px;bottom:{y}px")}></a>
            }
        });
        let dots: Vec<Html> = dots.collect();
        let tallest = stacks.values().copied().max().unwrap_or(1).min(MAX_STACK_HEIGHT) as f64 * DOT;
        html! {
            <div class="row">
                <span class="mono">{ name }</span>
                <div class="dots" role="group" aria-label={format!("{}, {name}", measure.name)} style={format!("width:{WIDTH}px;height:{tallest}px")}>{ dots }</div>
            </div>
        }
    };
    html! {
        <div class="plot">
            { row(0, "baseline") }
            { row(1, &props.setting) }
            <div class="row"><span></span><p class="scale small dim" style={format!("width:{}px", WIDTH - RIGHT_MARGIN)}><span>{ "0" }</span><span>{ most }</span></p></div>
        </div>
    }
}

fn address(props: &SeedsProps, seed: u64, side: usize) -> String {
    let Ok(mut session) = Session::from_link(&props.session) else { return "#".into() };
    session.seed = seed;
    let and = if side == 0 { String::new() } else { format!("&if={}", js_sys::encode_uri_component(&props.setting)) };
    format!("#s={}{and}", session.to_link())
}
