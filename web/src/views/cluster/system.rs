//! The scene Pipeline: the wired picture of all applications, with their buttons.

use std::{collections::BTreeMap, rc::Rc};

use lab_picture::system::{Source, System, is_relevant};
use lab_runtime::view::ApplicationView;
use yew::prelude::*;

use super::{Cx, buttons::ProcessButtons};
use crate::views::directed::SystemView;

/// More parts of either kind are folded into a count.
const MAX_PARTS: usize = 12;

impl Cx<'_> {
    pub(super) fn system(&self) -> Html {
        let unlabelled = BTreeMap::new();
        let labels = self.lesson.as_ref().map_or(&unlabelled, |lesson| &lesson.labels);
        let mut system = self.lab.history(|history| {
            let events = Vec::from_iter(history.until(self.view.at).iter().filter(|it| is_relevant(&it.kind)));
            System::of(&Source { view: self.view, events: &events, labels, chosen: &[], planned_writes: &[] })
        });
        let more = [
            self.fold(&mut system.actors, MAX_PARTS, "client"),
            self.fold(&mut system.data_stores, MAX_PARTS, "partition"),
        ];

        let extras = Vec::from_iter(self.view.applications().map(|it| (it.consumer.name.clone(), self.extras(it))));
        let noted = self.callouts.iter().filter(|it| it.at.is_none()).filter_map(|it| it.part.as_ref());
        let lit = Vec::from_iter(self.props.pointed.iter().chain(&self.props.highlights).chain(noted).cloned());
        let snapshot = &self.props.snapshot;
        html! {
            <>
                <SystemView system={Rc::new(system)} frame={snapshot.frame.clone()} {lit} {extras} view={snapshot.view.clone()} />
                { for more }
            </>
        }
    }

    fn extras(&self, application: &ApplicationView) -> Html {
        let consumer = &application.consumer;
        let name = format!("application {}", consumer.name);
        let lines = self.application_details(application).into_iter().map(|line| html! { <small>{ line }</small> });
        html! {
            <div class="sy-controls" role="group" aria-label={format!("Application {}", consumer.name)} data-node={consumer.id.to_string()}>
                <ProcessButtons node={consumer.id} name={name.clone()} process={consumer.process} />
                <details><summary aria-label={format!("Details of {name}")}>{ "Details" }</summary>{ for lines }</details>
            </div>
        }
    }
}
