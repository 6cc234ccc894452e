//! The dialog that exports records to a file.

use std::rc::Rc;

use lab_browse::records::{Export, ExportFormat, Seek};
use yew::prelude::*;

use crate::{
    base::{file, handlers::edit},
    pages::browse::widgets::{Dialog, Equivalent, button, problem, quiet_button, segments, write},
    state::browse::{
        format::{counted, excerpt},
        hooks::{Action, use_action, use_cluster},
        listing::Listing,
    },
};

const FORMATS: [(ExportFormat, &str, &str); 2] = [
    (ExportFormat::Json, "JSON lines", "One object per line, which kafka-lab produce --input json reads back."),
    (ExportFormat::Csv, "CSV", "One row per record, for a spreadsheet."),
];
const SCOPES: [&str; 3] = ["This page", "From here on", "From the oldest"];

/// Returns a callback that has the browser download `request`, with its own progress display, and then calls `on_start`.
pub(in crate::pages::browse) fn download(action: &Action, request: Export, on_start: Callback<()>) -> Callback<()> {
    let name = request.file_name();
    let on_done = Callback::from(move |download: lab_browse::records::Download| {
        file::download(&name, download.url.trim_start_matches('/'));
        on_start.emit(());
    });
    write(action, Some(request), on_done)
}

#[derive(Properties, PartialEq)]
pub(super) struct ExportProps {
    pub listing: Rc<Listing>,
}

#[component]
pub(super) fn ExportButton(props: &ExportProps) -> Html {
    // The dialog keeps the page that was shown when it opened.
    let (opened, listing) = (use_state(|| None), props.listing.clone());
    html! {
        <>
            { quiet_button("consumer", "Export", edit(&opened, move |opened, _| *opened = Some(listing.clone()))) }
            if let Some(listing) = (*opened).clone() { <ExportDialog {listing} on_close={edit(&opened, |it, ()| *it = None)} /> }
        </>
    }
}

#[derive(Properties, PartialEq)]
struct DialogProps {
    listing: Rc<Listing>,
    on_close: Callback<()>,
}

#[component]
fn ExportDialog(DialogProps { listing, on_close }: &DialogProps) -> Html {
    let (cluster, action, chosen) = (use_cluster(), use_action(), use_state(|| (0, 0)));
    let ((scope, format), read, count) = (*chosen, &listing.request, listing.rows.len());
    let (seek, limit, amount) = match scope {
        0 if read.seek.is_backward() => {
            (Seek::Before(listing.later.clone()), Some(count), counted(count as i64, "record"))
        }
        0 => (Seek::After(listing.earlier.clone()), Some(count), counted(count as i64, "record")),
        1 => (Seek::After(listing.earlier.clone()), None, "the records from this page to the present end".into()),
        _ => (Seek::Oldest, None, "all records up to the present end".into()),
    };
    let (topic, partition, filter) = (read.topic.clone(), read.partition, read.filter.clone());
    let request = Export {
        topic,
        partition,
        seek,
        filter,
        limit: limit.map(|it| it as u64),
        format: FORMATS[format].0,
        schemas: read.schemas,
        formats: read.formats.clone(),
        latest_per_key: read.latest_per_key,
    };
    let commands = vec![request.command(cluster.connection())];
    html! {
        <Dialog title="Export records" on_close={on_close.clone()}>
            <p class="ui-label">{ "Records" }</p>
            { segments("Records to export", &SCOPES, scope, edit(&chosen, |chosen, index| chosen.0 = index)) }
            <p class="br-note">
                { format!("Exports {amount}, oldest first") }
                if read.latest_per_key { { ", only those that are now the latest of their keys" } }
                { partition.map(|partition| format!(", of partition {partition}")) }
                if !read.filter.is_empty() { { ", with the filter " }<code>{ excerpt(&read.filter, 200) }</code> }{ "." }
            </p>
            <p class="ui-label">{ "Format" }</p>
            { segments("Format", &FORMATS.map(|(_, name, _)| name), format, edit(&chosen, |chosen, index| chosen.1 = index)) }
            <p class="br-note">{ FORMATS[format].2 }</p>
            <Equivalent {commands} open=true />
            { problem(action.problem.as_ref()) }
            <footer>
                { button("", "Cancel", on_close.reform(drop)) }
                <button class="ui-button is-small is-primary" disabled={limit == Some(0)}
                    onclick={download(&action, request, on_close.clone()).reform(drop)}>{ "Download" }</button>
            </footer>
        </Dialog>
    }
}
