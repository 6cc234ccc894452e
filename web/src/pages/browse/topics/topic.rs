//! The page of one topic: its heading, partitions and records, and the panel beside them.

use std::{cell::RefCell, rc::Rc};

use lab_browse::{
    formats::Formats,
    groups::{TopicGroup, TopicGroups},
    records::ReadRecords,
    resend::Run,
    topics::{DescribeTopic, Topic},
};
use lab_common::text::duration_in_words;
use wasm_bindgen::JsValue;
use yew::prelude::*;

use super::{
    count_bound,
    formats::FormatsDialog,
    is_compacted,
    partitions::Partitions,
    produce::ProducePanel,
    rate,
    record::RecordPanel,
    records::Records,
    resend::{ResendDialog, RunNotice, Selection},
    settings::SettingsPanel,
};
use crate::{
    base::{handlers::edit, icon::Glyph, route::TopicPlace},
    pages::browse::{
        POLL_MS,
        frame::Heading,
        widgets::{loading, problem},
    },
    state::browse::{
        api::{NO_RESPONSE, NOT_FOUND, Problem},
        draft::Draft,
        format::{number, size},
        hooks::{use_cluster, use_poll, use_settled},
        kept,
        listing::Reading,
        place,
        scan::use_scan,
    },
};

/// The content of the panel beside the records.
#[derive(Clone, PartialEq)]
enum Side {
    Closed,
    Record(i32, i64),
    Produce(Rc<Draft>),
    Settings,
}

/// The dialog above the page.
#[derive(Clone, PartialEq)]
pub(super) enum Modal {
    Formats,
    Resend(Rc<Selection>),
}

#[derive(Properties, PartialEq)]
pub(super) struct TopicProps {
    pub name: AttrValue,
    pub place: TopicPlace,
    /// Reports that the topic was changed or deleted.
    pub on_change: Callback<()>,
}

#[component]
pub(super) fn TopicPage(props: &TopicProps) -> Html {
    let described = use_poll(Some(DescribeTopic { topic: props.name.to_string() }), POLL_MS);
    let groups = use_poll(Some(TopicGroups { topic: props.name.to_string() }), POLL_MS).data.unwrap_or_default();
    let failure = described.problem.filter(|problem| problem.status != NO_RESPONSE);
    let is_missing = failure.as_ref().is_some_and(|problem| problem.status == NOT_FOUND);
    let refreshers = [described.refresh, props.on_change.clone()];
    let on_change = Callback::from(move |()| refreshers.iter().for_each(|refresh| refresh.emit(())));
    match described.data.filter(|_| !is_missing) {
        Some(topic) => html! { <Described {topic} {groups} place={props.place.clone()} {failure} {on_change} /> },
        None => html! {
            <>
                <Heading icon="log" title={props.name.clone()} />
                if is_missing {
                    <p role="alert">{ "This cluster has no topic of this name. " }<a href="#topics">{ "Show all topics" }</a></p>
                } else if failure.is_some() {
                    { problem(failure.as_ref()) }
                } else {
                    { loading("the topic") }
                }
            </>
        },
    }
}

#[derive(Properties, PartialEq)]
struct DescribedProps {
    topic: Rc<Topic>,
    groups: Rc<Vec<TopicGroup>>,
    place: TopicPlace,
    /// The failure of the last attempt to refresh `topic`.
    failure: Option<Problem>,
    on_change: Callback<()>,
}

#[component]
fn Described(DescribedProps { topic, groups, place, failure, on_change }: &DescribedProps) -> Html {
    let cluster = use_cluster();
    let name = &topic.summary.name;
    let reading = use_state(|| place::reading(place, kept::formats(&cluster.info, name)));
    let side = use_state(|| place::open_record(place).map_or(Side::Closed, |(it, at)| Side::Record(it, at)));
    let open = if let Side::Record(partition, offset) = *side { Some((partition, offset)) } else { None };
    let scan = use_scan(name, &reading, cluster.clock());
    let kept = use_mut_ref(|| None::<Draft>);
    let modal = use_state(|| None);
    let started = use_state(|| (0, None));
    use_address(place::address(name, &reading, open, &cluster.clock()));
    let listed = ReadRecords { topic: name.clone(), ..(*scan.listing.request).clone() };
    let on_modal = edit(&modal, |modal, open_modal| *modal = Some(open_modal));
    let dialog = modal.as_ref().map(|open_modal| dialog(open_modal, &modal, &reading, &listed, &started));
    let on_close = edit(&side, |side, ()| *side = Side::Closed);
    let on_open = edit(&side, |side, (partition, offset)| *side = Side::Record(partition, offset));
    let (topic, groups, on_change) = (topic.clone(), groups.clone(), on_change.clone());
    let panel = match (*side).clone() {
        Side::Closed => Html::default(),
        Side::Record(partition, offset) => {
            let on_edit = edit(&side, |side, draft| *side = Side::Produce(Rc::new(draft)));
            let close = on_close.clone();
            let on_follow = edit(&reading, move |reading, filter| {
                *reading = Reading { filter, formats: reading.formats.clone(), ..Reading::default() };
                close.emit(());
            });
            let (key, on_close) = (format!("{partition}@{offset}"), on_close.clone());
            html! { <RecordPanel {key} topic={topic.clone()} groups={groups.clone()} {partition} {offset} formats={reading.formats.clone()}
            on_modal={on_modal.clone()} {on_follow} {on_edit} {on_close} /> }
        }
        Side::Produce(draft) => html! {
            <ProducePanel topic={topic.clone()} formats={reading.formats.clone()} {draft} kept={kept.clone()} {on_change}
                on_open={on_open.clone()} on_close={on_close.clone()} />
        },
        Side::Settings => {
            // The topic may have been emptied.
            let on_change = edit(&reading, move |reading, ()| {
                reading.refreshes += 1;
                on_change.emit(());
            });
            html! { <SettingsPanel topic={topic.clone()} {on_change} on_close={on_close.clone()} /> }
        }
    };
    html! {
        <>
            { heading(&topic, &reading.formats, &side, &kept) }
            { problem(failure.as_ref()) }
            <><RunNotice key={started.0} topic={name.clone()} started={started.1.clone()} /></>
            <Partitions topic={topic.clone()} {groups} listing={scan.listing.clone()} />
            <div class="br-split">
                <Records {reading} {scan} {topic} {open} {on_open} {on_close} {on_modal} />
                <>{ panel }</>
            </div>
            <>{ dialog }</>
        </>
    }
}

/// A hook that keeps `address` in the address bar, without an entry in the history for each change.
#[hook]
fn use_address(address: String) {
    let hash = || gloo::utils::window().location().hash().unwrap_or_default();
    let shown = use_mut_ref(|| (address.clone(), hash()));
    let settled = use_settled(address);
    use_effect_with(settled, move |address| {
        let (known, written) = shown.borrow().clone();
        // The user may just have followed a link, which must not be overwritten.
        if *address != known && hash() == written {
            let _ = gloo::utils::history().replace_state_with_url(&JsValue::NULL, "", Some(address));
            shown.replace((address.clone(), hash()));
        }
    });
}

/// Renders the dialog of `open_modal`. `started` counts the runs that it has started, and has the last one.
fn dialog(
    open_modal: &Modal,
    modal: &UseStateHandle<Option<Modal>>,
    reading: &UseStateHandle<Reading>,
    listed: &ReadRecords,
    started: &UseStateHandle<(u32, Option<Rc<Run>>)>,
) -> Html {
    let on_close = edit(modal, |modal, ()| *modal = None);
    match open_modal {
        Modal::Formats => {
            let request = ReadRecords { formats: reading.formats.clone(), ..listed.clone() };
            html! { <FormatsDialog {request} on_apply={edit(reading, |it, formats| it.formats = formats)} {on_close} /> }
        }
        Modal::Resend(selection) => {
            let close = on_close.clone();
            let on_start = edit(started, move |started, run| {
                *started = (started.0 + 1, Some(Rc::new(run)));
                close.emit(());
            });
            html! { <ResendDialog selection={selection.clone()} {on_start} {on_close} /> }
        }
    }
}

fn heading(
    topic: &Rc<Topic>,
    formats: &Formats,
    side: &UseStateHandle<Side>,
    kept: &Rc<RefCell<Option<Draft>>>,
) -> Html {
    let (is_producing, has_settings) = (matches!(**side, Side::Produce(_)), **side == Side::Settings);
    // An untouched draft gives way to the formats that have been chosen since.
    let edited = kept
        .borrow()
        .clone()
        .filter(|it| !it.key.text.is_empty() || !it.value.text.is_empty() || !it.headers.is_empty());
    let draft = Rc::new(edited.unwrap_or_else(|| Draft::new(topic, formats)));
    let toggle =
        |is_open: bool, to: Side| edit(side, move |side, _| *side = if is_open { Side::Closed } else { to.clone() });
    html! {
        <Heading icon="log" title={topic.summary.name.clone()} summary={summary(topic)}>
            <button class="ui-button" aria-expanded={has_settings.to_string()} onclick={toggle(has_settings, Side::Settings)}>
                <Glyph name="sliders" />{ "Settings" }
            </button>
            <button class="ui-button is-primary" aria-expanded={is_producing.to_string()} onclick={toggle(is_producing, Side::Produce(draft))}>
                <Glyph name="producer" />{ "Produce" }
            </button>
        </Heading>
    }
}

fn summary(topic: &Topic) -> Html {
    let it = &topic.summary;
    let expires = it.cleanup_policy.as_ref().is_some_and(|policy| policy.contains("delete"));
    let facts = [
        it.records.map(|records| (count_bound(it), number(records), if records == 1 { " record" } else { " records" })),
        it.size_bytes.map(|bytes| ("", size(bytes), "")),
        rate(it).map(|rate| ("", rate, " per second")),
        is_compacted(it).then(|| ("", "compacted".into(), "")),
        it.retention_ms.filter(|ms| expires && *ms >= 0).map(|ms| ("kept for ", duration_in_words(ms), "")),
        topic.value_schema.as_ref().map(|schema| ("", schema.format.clone(), "")),
    ];
    let fact = |(index, (before, value, after)): (usize, (&str, String, &str))| {
        html! { <>{ if index > 0 { " · " } else { "" } }{ before }<b>{ value }</b>{ after }</> }
    };
    facts.into_iter().flatten().enumerate().map(fact).collect()
}
