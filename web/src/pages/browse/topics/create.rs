//! The dialog that creates a topic.

use lab_browse::topics::CreateTopic;
use yew::prelude::*;

use crate::{
    base::{handlers::edit, location::go, route::topic_address},
    pages::browse::widgets::{Confirm, icon_button, quiet_button, text_field, write},
    state::browse::hooks::{use_action, use_cluster},
};

#[derive(Clone, Default)]
struct Form {
    name: String,
    partitions: String,
    replication_factor: String,
    settings: Vec<(String, String)>,
}

impl Form {
    fn request(&self) -> Result<CreateTopic, &'static str> {
        fn count<T: std::str::FromStr>(text: &str) -> Result<Option<T>, T::Err> {
            Some(text.trim()).filter(|text| !text.is_empty()).map(str::parse).transpose()
        }
        let settings = self.settings.iter().filter(|(name, value)| !name.is_empty() || !value.is_empty());
        Ok(CreateTopic {
            topic: self.name.trim().into(),
            partitions: count(&self.partitions).map_err(|_| "The number of partitions must be a whole number.")?,
            replication_factor: count(&self.replication_factor)
                .map_err(|_| "The replication factor must be a whole number, at most the number of brokers.")?,
            settings: settings.map(|(name, value)| (name.trim().into(), value.trim().into())).collect(),
        })
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct CreateProps {
    pub on_close: Callback<()>,
    pub on_change: Callback<()>,
}

#[component]
pub(super) fn CreateDialog(props: &CreateProps) -> Html {
    let (cluster, action, form) = (use_cluster(), use_action(), use_state(Form::default));
    let request = form.request().ok().filter(|request| !request.topic.is_empty());
    let commands = Vec::from_iter(request.as_ref().map(|request| request.command(cluster.connection())));
    let (on_close, on_change, address) =
        (props.on_close.clone(), props.on_change.clone(), topic_address(form.name.trim()));
    let on_done = Callback::from(move |_| {
        on_close.emit(());
        on_change.emit(());
        go(&address);
    });
    let field = |label: &str, value: &str, hint: &str, on_input| html! { <label>{ label }{ text_field(label, value, hint, on_input) }</label> };
    let setting = |(index, (name, value)): (usize, &(String, String))| {
        html! {
            <div class="br-line">
                { text_field("Setting name", name, "cleanup.policy", edit(&form, move |form, text| form.settings[index].0 = text)) }
                { text_field("Setting value", value, "compact", edit(&form, move |form, text| form.settings[index].1 = text)) }
                { icon_button("x", "Remove the setting", edit(&form, move |form, _| drop(form.settings.remove(index)))) }
            </div>
        }
    };
    html! {
        <Confirm title="New topic" verb="Create topic" is_ready={request.is_some()} on_confirm={write(&action, request, on_done)}
            {action} on_close={props.on_close.clone()} {commands}>
            { field("Name", &form.name, "", edit(&form, |form, text| form.name = text)) }
            <div class="br-line">
                { field("Partitions", &form.partitions, "The cluster's default", edit(&form, |form, text| form.partitions = text)) }
                { field("Replication factor", &form.replication_factor, "The cluster's default", edit(&form, |form, text| form.replication_factor = text)) }
            </div>
            <p class="br-note br-warn" role="status">{ form.request().err().unwrap_or_default() }</p>
            <div class="ui-label">{ "Settings" }{ quiet_button("plus", "Add a setting", edit(&form, |form, _| form.settings.push(Default::default()))) }</div>
            { for form.settings.iter().enumerate().map(setting) }
        </Confirm>
    }
}
