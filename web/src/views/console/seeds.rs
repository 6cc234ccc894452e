//! Compares runs with and without one setting over many seeds, to separate the setting's effect from chance.

use std::rc::Rc;

use lab_common::sorted::SortedMap;
use lab_controller::panels::seeds::{most_changed, summary};
use yew::prelude::*;

use crate::{
    base::handlers::{field_value, handler},
    state::{
        backend::{Job, MEASURES, Measure, RunningWorker, SeedResult, Session, Task},
        context::use_lab,
        saved::run,
    },
};

pub(crate) const SEEDS: u64 = 50;
const WIDTH: f64 = 560.0;
const DOT: f64 = 8.0;
/// The right margin of the dot plot, in pixels. Dots with equal values form stacks that spill over to the right, and
/// the margin leaves room for them at the largest value.
const RIGHT_MARGIN: f64 = 9.0 * DOT;
/// The maximum number of dots in one stack of a dot plot, where each dot is the result of one random seed. Further dots
/// with the same value start a new stack to the right.
const MAX_STACK_HEIGHT: usize = 6;

#[derive(Properties, PartialEq)]
pub(crate) struct SeedsProps {
    pub setting: String,
    /// The simulation to repeat with each random seed: its scenario and the user's actions, encoded as in a share link.
    pub session: String,
}

#[derive(Default)]
struct Runs {
    ended: Vec<SeedResult>,
    error: Option<String>,
}

enum RunsUpdate {
    Begin,
    Ended(Result<SeedResult, String>),
}

impl Reducible for Runs {
    type Action = RunsUpdate;

    fn reduce(self: Rc<Self>, update: RunsUpdate) -> Rc<Self> {
        let mut ended = self.ended.clone();
        match update {
            RunsUpdate::Begin => Self::default().into(),
            RunsUpdate::Ended(Ok(run)) => {
                ended.push(run);
                Self { ended, error: None }.into()
            }
            RunsUpdate::Ended(Err(why)) => Self { ended, error: Some(why) }.into(),
        }
    }
}

#[component]
pub(crate) fn Seeds(props: &SeedsProps) -> Html {
    let lab = use_lab();
    let runs = use_reducer(Runs::default);
    let chosen = use_state(|| None::<usize>);
    use_effect_with(
        (props.setting.clone(), props.session.clone(), runs.dispatcher()),
        move |(setting, session, runs)| {
            runs.dispatch(RunsUpdate::Begin);
            let first = lab.snapshot().seed.unwrap_or(0);
            let seeds = (0..SEEDS).map(|i| first.wrapping_add(i)).collect();
            let task = Task { session: session.clone(), setting: setting.clone(), seeds };
            let dispatcher = runs.clone();
            let working =
                RunningWorker::begin(&Job::Seeds(task), move |ended| dispatcher.dispatch(RunsUpdate::Ended(ended)));
            if let Err(why) = &working {
                runs.dispatch(RunsUpdate::Ended(Err(why.clone())));
            }
            move || drop(working)
        },
    );
    if let Some(why) = &runs.error {
        return html! { <p class="warn" role="alert">{ why }</p> };
    }
    let which = chosen.unwrap_or_else(|| most_changed(&runs.ended));
    let onchange = handler(&chosen, |chosen, event: Event| chosen.set(field_value(&event).parse().ok()));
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

/// Renders a dot plot of the metric `measure`, with one dot for each finished simulation run. One row shows the runs
/// with the original settings, and the other those with the changed setting. Each dot links to its run. A run whose
/// value is unknown has no dot.
fn plot(ended: &[SeedResult], measure: &Measure, props: &SeedsProps) -> Html {
    let all = ended.iter().flat_map(|(_, outcomes)| outcomes).filter_map(|outcome| measure.value(outcome));
    let most = all.max().unwrap_or(0).max(1);
    let row = |side: usize, name: &str| {
        let mut stacks = SortedMap::<usize, usize>::new();
        let dots = ended.iter().filter_map(|(seed, outcomes)| Some((seed, measure.value(&outcomes[side])?)));
        let dots = dots.map(|(seed, value)| {
            let column = (value as f64 / most as f64 * (WIDTH - RIGHT_MARGIN) / DOT) as usize;
            let before = stacks.entry(column).or_default();
            let (x, y) = ((column + *before / MAX_STACK_HEIGHT) as f64 * DOT, (*before % MAX_STACK_HEIGHT) as f64 * DOT);
            *before += 1;
            let says = format!("seed {seed}: {value}");
            let href = address(props, *seed, side);
            let onclick = handler(&href, |href, _| run::mark_own(href.trim_start_matches('#')));
            html! {
                <a key={*seed} {href} {onclick} title={says.clone()} aria-label={says} style={format!("left:{x}px;bottom:{y}px")}></a>
            }
        });
        let dots: Vec<Html> = dots.collect();
        let unknown = ended.len() - dots.len();
        let tallest = stacks.values().copied().max().unwrap_or(1).min(MAX_STACK_HEIGHT) as f64 * DOT;
        html! {
            <div class="row">
                <span class="mono">{ name }if unknown > 0 { { format!(" ({unknown} unknown)") } }</span>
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
