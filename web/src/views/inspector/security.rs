//! The inspector's section for a secured cluster: its listeners, clients, ACLs and quotas.

use lab_runtime::view::{ClientView, SecurityView};
use yew::prelude::*;

use crate::state::{
    lab::{Lab, Snapshot},
    model::security,
};

pub(super) fn sections(lab: &Lab, snapshot: &Snapshot, settings: &SecurityView) -> Html {
    let view = &snapshot.view;
    let client = |client: &ClientView| {
        let (who, access) = (client.who(), security::access(client));
        let (rate, error) = lab.history(|history| {
            let events = history.until(snapshot.now);
            (security::byte_rate(view, events, who.id), security::error(events, client))
        });
        let encryption = if access.protocol.uses_tls() { "TLS (model)" } else { "not encrypted" };
        let facts = [security::principal(access), &access.mechanism, encryption, &security::rate_text(rate)];
        let facts: Vec<&str> = facts.into_iter().filter(|fact| !fact.is_empty()).collect();
        let delay = (access.throttle_ms > 0).then(|| format!("Throttled for {} ms", access.throttle_ms));
        html! {
            <li><b>{ who.name }</b>{ format!(" {}", facts.join(", ")) }
                { for error.into_iter().chain(delay).map(|text| html! { <p class="warn">{ text }</p> }) }</li>
        }
    };
    let line = |text: String| html! { <li>{ text }</li> };
    let listeners = settings
        .listeners
        .iter()
        .map(|it| line(format!("{}, port {}: {} {}", it.name, it.port, it.protocol.name(), it.mechanisms.join(", "))));
    let acls = settings.acls.iter().map(|acl| line(security::acl_cells(acl).join(" ")));
    let super_users = settings.super_users.iter().map(|user| line(format!("Super user {user}")));
    let quotas = settings.quotas.iter().map(|quota| line(security::quota_cells(quota).join(" ")));
    html! {
        <>
            { section("Listeners", listeners.collect()) }
            { section("Clients", view.clients.iter().map(client).collect()) }
            if settings.authorizer { { section("ACLs", acls.chain(super_users).collect()) } }
            { section("Quotas", quotas.collect()) }
        </>
    }
}

fn section(title: &'static str, items: Vec<Html>) -> Html {
    html! {
        <section class="block">
            <h3>{ title }</h3>
            if items.is_empty() { <p class="small dim">{ "none" }</p> } else { <ul class="small mid security">{ for items }</ul> }
        </section>
    }
}
