//! The dialog that previews and starts the sending of stored records, and the notice of its progress and result.

use std::rc::Rc;

use lab_browse::{
    records::{Cursor, held_back_note},
    resend::{
        Choice, Contents, Control, ControlResend, DescribeResend, Obstacle, Preview, Resend, Routes, Run, RunState,
        StartResend, Treatment,
    },
};
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::{
    base::{handlers::edit, icon::Glyph, route::record_address},
    pages::browse::{
        POLL_MS,
        frame::focus_heading,
        widgets::{
            CommandButton, Confirm, Tone, flag, icon_button, problem, quiet_button, segments, text_field, write,
        },
    },
    state::browse::{
        api::NO_RESPONSE,
        format::{counted, excerpt, number},
        hooks::{use_action, use_cluster, use_poll},
        resend::{Previewed, use_preview},
    },
};

/// The pause between two calls for the progress of a run.
const PROGRESS_MS: u32 = 300;
const MAX_LISTED_ROUTES: usize = 8;

/// The records from which the dialog starts.
#[derive(Clone, PartialEq)]
pub(super) struct Selection {
    pub request: Resend,
    /// The start of the listed page, from which the user may send instead.
    pub here: Option<Cursor>,
    pub has_dead_letters: bool,
}

#[derive(Properties, PartialEq)]
pub(super) struct ResendProps {
    pub selection: Rc<Selection>,
    pub on_start: Callback<Run>,
    pub on_close: Callback<()>,
}

#[component]
pub(super) fn ResendDialog(ResendProps { selection, on_start, on_close }: &ResendProps) -> Html {
    let cluster = use_cluster();
    let action = use_action();
    let form =
        use_state(|| Resend { to: (!selection.has_dead_letters).then(String::new), ..selection.request.clone() });
    let request = Resend { to: form.to.as_ref().map(|to| to.trim().into()), ..(*form).clone() };
    let has_target = request.to.as_deref() != Some("");
    let previewed = use_preview(has_target.then(|| request.clone()));
    let complete = previewed.as_ref().filter(|it| it.is_complete).map(|it| &it.preview);
    let planned = complete.map_or(0, |preview| preview.routes.records());
    let start = complete
        .filter(|preview| preview.obstacles.is_empty() && planned > 0)
        .map(|preview| StartResend { request: preview.fixed(&request), planned });
    let shown = start.as_ref().map_or(&request, |start| &start.request);
    let commands = Vec::from_iter(has_target.then(|| shown.command(cluster.connection())));
    let verb = if start.is_some() { format!("Send {}", counted(planned as i64, "record")) } else { "Send".into() };
    let title = match request.only_record() {
        Some((partition, offset)) => format!("Resend {}-{partition} offset {}", request.topic, number(offset)),
        None => format!("Resend records of {}", request.topic),
    };

    // A decision keeps its control after it has removed its obstacle.
    let offered = use_mut_ref(Vec::new);
    let needed = complete.iter().flat_map(|preview| &preview.obstacles).filter_map(|obstacle| obstacle.choice);
    for choice in needed.chain(complete.is_some_and(Preview::may_repeat).then_some(Choice::Sent)) {
        if !offered.borrow().contains(&choice) {
            offered.borrow_mut().push(choice);
        }
    }

    let is_returning = form.to.is_none() || complete.is_some_and(|preview| preview.returning > 0);
    html! {
        <Confirm {title} {verb} is_ready={start.is_some()} on_confirm={write(&action, start, on_start.clone())} {action}
            on_close={on_close.clone()} {commands}>
            if let Some(here) = &selection.here { { scope(&form, here) } }
            <p class="ui-label">{ "Destination" }</p>
            { segments("Destination", &["The original topic", "Another topic"], usize::from(form.to.is_some()),
                edit(&form, |form, index: usize| form.to = (index == 1).then(|| form.to.take().unwrap_or_default()))) }
            if let Some(to) = &form.to {
                <div class="br-line br-target">{ text_field("Destination topic", to, "The topic's name", edit(&form, |form, to| form.to = Some(to))) }</div>
            }
            <div class="br-target">
                if is_returning || form.keeps_headers {
                    { tick("Keep the headers that describe the failure", form.keeps_headers, edit(&form, |it, _| it.keeps_headers ^= true)) }
                }
                { tick("Choose partitions by key, instead of keeping them", form.by_key, edit(&form, |it, _| {
                    it.by_key ^= true;
                    it.keeps_partitions = false;
                })) }
                { tick("Keep the original timestamps", form.keeps_timestamps, edit(&form, |it, _| it.keeps_timestamps ^= true)) }
            </div>
            <div class="br-preview" role="status">if has_target { { preview(previewed.as_deref()) } }</div>
            { for offered.borrow().iter().map(|choice| decision(*choice, &form)) }
        </Confirm>
    }
}

/// Renders the two answers to `choice`, of which neither is selected at first.
fn decision(choice: Choice, form: &UseStateHandle<Resend>) -> Html {
    let (label, answers, chosen) = match choice {
        Choice::Contents => {
            ("If they differ, send", ["The original", "The dead letter"], form.if_different.map(|it| it as usize))
        }
        Choice::Partition => (
            "Partition",
            ["That of the key", "The same number"],
            [form.by_key, form.keeps_partitions].iter().position(|it| *it),
        ),
        Choice::Superseded => (
            "If the key has a newer value",
            ["Keep that value", "Replace it"],
            form.if_superseded.map(|it| it as usize),
        ),
        Choice::Sent => {
            ("If it was sent before", ["Leave it out", "Send it again"], form.if_sent.map(|it| it as usize))
        }
    };
    let on_choose = edit(form, move |form, index: usize| match choice {
        Choice::Contents => form.if_different = Some(Contents::ALL[index]),
        Choice::Superseded => form.if_superseded = Some(Treatment::ALL[index]),
        Choice::Sent => form.if_sent = Some(Treatment::ALL[index]),
        Choice::Partition => {
            form.by_key = index == 0;
            form.keeps_partitions = index == 1;
        }
    });
    html! { <><p class="ui-label">{ label }</p>{ segments(label, &answers, chosen.unwrap_or(answers.len()), on_choose) }</> }
}

fn tick(label: &'static str, checked: bool, onchange: Callback<Event>) -> Html {
    html! { <label class="br-tick"><input type="checkbox" {checked} {onchange} />{ label }</label> }
}

fn scope(form: &UseStateHandle<Resend>, here: &Cursor) -> Html {
    let here = here.clone();
    let on_choose =
        edit(form, move |form, index: usize| form.from = if index == 0 { Vec::new() } else { here.clone() });
    html! {
        <>
            <p class="ui-label">{ "Records" }</p>
            { segments("Records to send", &["From the oldest", "From this page on"], usize::from(!form.from.is_empty()), on_choose) }
            <p class="br-note">
                { "All committed records up to the present end" }
                { form.partition.map(|partition| format!(", of partition {partition}")) }
                if !form.filter.is_empty() { { ", with the filter " }<code>{ excerpt(&form.filter, 200) }</code> }{ "." }
            </p>
        </>
    }
}

fn preview(previewed: Option<&Previewed>) -> Html {
    let Some(Previewed { request, preview, is_complete, problem: failure }) = previewed else {
        return html! { <p class="br-note">{ "Counting the records …" }</p> };
    };
    let Preview { routes, obstacles, scanned, remaining, .. } = preview;
    let obstacle = |Obstacle { reason, records, first: (partition, offset), .. }: &Obstacle| {
        let first = if *records == 1 { "" } else { "the first " };
        let text = format!(
            "{} cannot be sent, {first}at {}-{partition} offset {}: {}.",
            counted(*records as i64, "record"),
            request.topic,
            number(*offset),
            excerpt(reason.trim_end_matches('.'), 400)
        );
        html! { <p class="br-note">{ flag(Tone::Warn, "alert", &text) }</p> }
    };
    if failure.is_some() {
        return problem(failure.as_ref());
    }
    html! {
        <>
            { destinations(routes) }
            { for obstacles.iter().map(obstacle) }
            if let Some(difference) = &preview.difference {
                <dl class="br-pairs">
                    <dt>{ "Dead letter" }</dt><dd class="br-mono">{ excerpt(&difference.letter, 300) }</dd>
                    <dt>{ "Original" }</dt><dd class="br-mono">{ excerpt(&difference.original, 300) }</dd>
                </dl>
            }
            if !is_complete {
                <p class="br-note">
                    <progress aria-label="Preview" max={(scanned + remaining).to_string()} value={scanned.to_string()} />
                    { format!(" Scanned {} of {} records.", number(*scanned as i64), number((scanned + remaining) as i64)) }
                    if preview.searched > 0 { { format!(" Searched {} in the destination.", number(preview.searched as i64)) } }
                </p>
            } else if !obstacles.is_empty() {
                if obstacles.iter().any(|it| it.choice.is_none()) {
                    <p class="br-note">{ "Nothing is sent while a record cannot be. Narrow the filter, or change the destination." }</p>
                }
            } else if routes.0.is_empty() && preview.skipped == 0 {
                <p class="br-note">{ "No committed record is selected. " }{ held_back_note(preview.held_back) }</p>
            } else {
                <p class="br-note">
                    { "Keys and values keep their bytes. " }
                    { for preview.notes().into_iter().map(|note| excerpt(&note, 600) + " ") }
                    { format!("The records also stay in {}.", request.topic) }
                </p>
            }
        </>
    }
}

fn destinations(routes: &Routes) -> Html {
    let (listed, others) = routes.0.split_at(routes.0.len().min(MAX_LISTED_ROUTES));
    let row =
        |name: String, records: u64| html! { <><dt>{ name }</dt><dd>{ counted(records as i64, "record") }</dd></> };
    html! {
        if !listed.is_empty() {
            <dl class="br-pairs">
                { for listed.iter().map(|route| row(format!("To {}", route.name()), route.records)) }
                if !others.is_empty() {
                    { row(format!("To {}", counted(others.len() as i64, "other partition")), others.iter().map(|it| it.records).sum()) }
                }
            </dl>
        }
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct NoticeProps {
    pub topic: AttrValue,
    /// The run that the page has just started.
    pub started: Option<Rc<Run>>,
}

/// Shows the topic's latest run.
#[component]
pub(super) fn RunNotice(props: &NoticeProps) -> Html {
    let cluster = use_cluster();
    let action = use_action();
    let node = use_node_ref();
    let stopping = use_state(|| None);
    let known = use_mut_ref(|| props.started.as_deref().cloned());
    let was_running = known.borrow().as_ref().is_some_and(|run| run.state == RunState::Running);
    let polled = use_poll(
        Some(DescribeResend { topic: props.topic.to_string() }),
        if was_running { PROGRESS_MS } else { POLL_MS },
    );
    let is_gone = polled.data.as_deref() == Some(&None);
    // A server that was stopped during a run cannot report it, so the page keeps the last progress.
    let is_lost = was_running && (is_gone || polled.problem.as_ref().is_some_and(|it| it.status == NO_RESPONSE));
    if let Some(run) = polled.data.as_deref().filter(|_| !is_lost) {
        known.replace(run.clone());
    }
    let Some(run) = known.borrow().clone() else { return Html::default() };
    let is_running = run.state == RunState::Running && !is_lost;
    // Each button disappears once it has had its effect, so the focus moves beforehand.
    let control = |control: Control| {
        let request = ControlResend { topic: props.topic.to_string(), run: run.id, control };
        let node = node.clone();
        let stopping = stopping.setter();
        write(&action, Some(request), polled.refresh.clone()).reform(move |_: MouseEvent| {
            stopping.set((control == Control::Stop).then_some(run.id));
            match (control, node.cast::<HtmlElement>()) {
                (Control::Stop | Control::Resume, Some(notice)) => drop(notice.focus()),
                _ => focus_heading(),
            }
        })
    };
    let rest = if is_running { None } else { run.rest.as_ref() };
    let is_good = is_running || (run.state == RunState::Finished && run.sent.records() == run.planned);
    html! {
        <section class={classes!("br-run", (!is_good).then_some("is-problem"))} aria-label="Resend" tabindex="-1" ref={node.clone()}>
            <Glyph name={if is_running { "producer" } else if is_good { "check" } else { "alert" }} />
            <p role="status">{ outcome(&run, is_lost) }</p>
            if is_running {
                <progress aria-label="Sent" max={run.planned.to_string()} value={run.sent.records().to_string()} />
                { quiet_button("stop", if *stopping == Some(run.id) { "Stopping" } else { "Stop" }, control(Control::Stop)) }
            }
            if let Some((topic, partition, offset)) = run.last.as_ref().filter(|_| !is_running) {
                <a href={record_address(topic, *partition, *offset)}>{ if run.sent.records() == 1 { "Show it" } else { "Show the last" } }</a>
            }
            if let Some(rest) = rest {
                if !is_lost { { quiet_button("play", "Send the rest", control(Control::Resume)) } }
                <CommandButton command={rest.command(cluster.connection())} />
            }
            // This keeps its space during a run, so that a second click on Stop does not hit it.
            <span class="br-dismiss">if !is_running && !is_lost { { icon_button("x", "Dismiss", control(Control::Dismiss)) } }</span>
            { problem(action.problem.as_ref()) }
        </section>
    }
}

fn outcome(run: &Run, is_lost: bool) -> Html {
    let mut topics = Vec::from_iter(run.sent.0.iter().map(|route| route.topic.as_str()));
    topics.dedup();
    let place = match (&run.sent.0[..], &topics[..]) {
        ([], _) => String::new(),
        ([only], _) => format!(" Stored in {}.", only.name()),
        (_, [_] | [_, _]) => format!(" Stored in {}.", topics.join(" and ")),
        _ => format!(" Stored in {} topics.", topics.len()),
    };
    let detail = match &run.state {
        _ if is_lost => {
            " The server has stopped reporting, and may have sent more. The command continues from this count.".into()
        }
        RunState::Failed(why) => format!(" {}", excerpt(why, 1000)),
        RunState::Running | RunState::Finished | RunState::Stopped => String::new(),
    };
    html! { <><b>{ run.summary() }</b>{ place }{ detail }</> }
}
