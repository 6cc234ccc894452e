//! The capacity calculator: a form for a plan, its estimate, and the result of simulating it.

use gloo::timers::callback::Interval;
use lab_lessons::run::sizing::{Case, FIELDS, Field, Measured, Plan, Report, Trial};
use yew::prelude::*;

use super::{TIGHT, bar};
use crate::base::{
    handlers::{field_value, sets},
    icon::Glyph,
};

#[derive(Clone, Debug, PartialEq)]
enum Test {
    Untested,
    /// The simulated seconds so far, and the case that is running.
    Running(u64, Option<Case>),
    Ended(Result<Report, String>),
}

#[derive(Properties, PartialEq)]
pub(super) struct CalculatorProps {
    pub is_estimate_lit: bool,
}

#[component]
pub(super) fn Calculator(props: &CalculatorProps) -> Html {
    let texts = use_state(|| FIELDS.map(|field| (field.of)(&mut Plan::default()).to_string()));
    let test = use_state_eq(|| Test::Untested);
    let mut plan = Plan::default();
    for (field, text) in FIELDS.iter().zip(texts.iter()) {
        *(field.of)(&mut plan) = text.trim().parse().unwrap_or(f64::INFINITY);
    }
    let (is_running, show) = (matches!(*test, Test::Running(..)), test.setter());
    use_effect_with(is_running.then_some(plan), move |plan| {
        let timer = plan.map(|plan| simulate(plan, show));
        move || drop(timer)
    });
    let input = |(index, Field { label, min, max, is_whole, .. }): (usize, &Field)| {
        let (value, texts, test) = (texts[index].clone(), texts.clone(), test.setter());
        let oninput = move |event: InputEvent| {
            let mut edited = (*texts).clone();
            edited[index] = field_value(&event);
            texts.set(edited);
            test.set(Test::Untested);
        };
        let step = if *is_whole { "1" } else { "any" };
        html! { <label><small>{ *label }</small><input class="field" type="number" min={min.to_string()} max={max.to_string()} {step} {value} {oninput} /></label> }
    };
    let start = sets(&test, if is_running { Test::Untested } else { Test::Running(0, Some(Case::Average)) });
    let report = if let Test::Ended(Ok(report)) = &*test { Some(report) } else { None };
    html! {
        <div class="sc-sizing is-calculator">
            <section class="sc-card sz-form" data-part="calculator" role="group" aria-label="Capacity plan">{ for FIELDS.iter().enumerate().map(input) }</section>
            <section class={classes!("sc-card", "sz-estimate", props.is_estimate_lit.then_some("is-lit"))} data-part="estimate" role="group" aria-label="Estimate">
                if let Err(why) = plan.check() { <p class="sc-warning" role="alert">{ why }</p> } else {
                    { totals(&plan, report) }
                    { per_broker(&plan, report) }
                    <div class="sz-test">
                        <button type="button" class="ui-button" onclick={start}><Glyph name={if is_running { "x" } else { "play" }} />{ if is_running { "Cancel the test" } else { "Test this plan" } }</button>
                        if let Test::Running(seconds, _) = *test { <progress max={Trial::MAX_SECONDS.to_string()} value={seconds.to_string()} aria-label="Simulated time" /> }
                        <p role="status">{ status(&test) }</p>
                    </div>
                }
            </section>
        </div>
    }
}

/// Simulates `plan` one second per tick, until the returned timer is dropped.
fn simulate(plan: Plan, show: UseStateSetter<Test>) -> Interval {
    let mut trial = Some(Trial::new(plan));
    Interval::new(0, move || {
        let Some(current) = trial.take() else { return };
        match current.and_then(|mut current| Ok((current.advance()?, current))) {
            Ok((None, current)) => {
                show.set(Test::Running(current.elapsed_seconds(), current.case()));
                trial = Some(Ok(current));
            }
            Ok((Some(report), _)) => show.set(Test::Ended(Ok(report))),
            Err(why) => show.set(Test::Ended(Err(why))),
        }
    })
}

fn status(test: &Test) -> String {
    let outage = Trial::OUTAGE_SECONDS;
    match test {
        Test::Untested => "Runs it on a separate, scaled-down cluster.".into(),
        Test::Running(_, case) => format!("Simulating: {}", case.map_or("The zone returns", Case::label)),
        Test::Ended(Err(why)) => why.clone(),
        Test::Ended(Ok(Report { catch_up_seconds: Some(seconds), .. })) => {
            format!("After an outage of {outage} s, everything caught up in {seconds} s at average load.")
        }
        Test::Ended(Ok(_)) => {
            format!("After an outage of {outage} s, the cluster did not catch up in {} s.", Trial::MAX_CATCH_UP_SECONDS)
        }
    }
}

fn number(value: f64) -> String {
    if value >= 99.95 { format!("{value:.0}") } else { format!("{value:.1}").trim_end_matches(".0").into() }
}

fn totals(plan: &Plan, report: Option<&Report>) -> Html {
    let (average, measured) = (plan.traffic(Case::Average), report.and_then(|report| report.cases.first()));
    let figure = |label: &str, unit: &str, estimate: f64, measured: Option<f64>| {
        html! {
            <div>
                <small>{ label.to_owned() }</small><b>{ format!("{} {unit}", number(estimate)) }</b>
                if let Some(measured) = measured { <small class="sc-active">{ format!("measured {}", number(measured)) }</small> }
            </div>
        }
    };
    html! {
        <div class="sz-figures">
            { figure("Storage", "TB", plan.storage_tb(), report.map(|report| report.storage_tb)) }
            { figure("Inbound", "MB/s", average.inbound * plan.brokers, measured.map(|it| it.traffic.inbound * plan.brokers)) }
            { figure("Outbound", "MB/s", average.outbound * plan.brokers, measured.map(|it| it.traffic.outbound * plan.brokers)) }
        </div>
    }
}

fn per_broker(plan: &Plan, report: Option<&Report>) -> Html {
    let row = |label: &str, used: String, share: f64, measured: Html| {
        html! {
            <tr>
                <th scope="row">{ label.to_owned() }</th>
                <td>{ used }</td>
                <td><b class={(share > TIGHT).then_some("sc-warning")}>{ format!("{:.0}%", 100.0 * share) }</b>{ bar(share) }</td>
                if report.is_some() { <td>{ measured }</td> }
            </tr>
        }
    };
    let verdict = |measured: &Measured| {
        html! {
            <>
                { format!("{} MB/s ", number(measured.traffic.outbound)) }
                if measured.keeps_up() { <span class="sc-good">{ "keeps up" }</span> } else { <span class="sc-warning">{ format!("{} s behind", number(measured.behind_seconds)) }</span> }
            </>
        }
    };
    let case = |(index, case): (usize, Case)| {
        let (outbound, measured) = (plan.traffic(case).outbound, report.and_then(|report| report.cases.get(index)));
        row(
            case.label(),
            format!("{} MB/s out", number(outbound)),
            outbound / plan.network,
            measured.map(verdict).unwrap_or_default(),
        )
    };
    let disk = plan.storage_tb() / plan.brokers;
    let measured_disk =
        html! { if let Some(report) = report { { format!("{} TB", number(report.storage_tb / plan.brokers)) } } };
    html! {
        <table aria-label="Load per broker">
            <thead><tr><th scope="col">{ "Per broker" }</th><th scope="col">{ "Estimate" }</th><th scope="col">{ "Of capacity" }</th>if report.is_some() { <th scope="col">{ "Measured" }</th> }</tr></thead>
            <tbody>
                { row("Disk", format!("{} TB", number(disk)), disk / plan.disk_tb, measured_disk) }
                { for Case::ALL.into_iter().enumerate().map(case) }
            </tbody>
        </table>
    }
}
