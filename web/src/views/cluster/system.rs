//! The scene Pipeline: the wired picture of all applications, with their buttons.

use std::{collections::BTreeMap, rc::Rc};

use lab_drawing::rows::{Setting, Staging};
use lab_picture::{
    rows::{Body, Participant, Picture, Row},
    system::{ROW, Source, System, is_relevant},
};
use lab_runtime::view::ApplicationView;
use yew::prelude::*;

use super::{MapContext, buttons::ProcessButtons};
use crate::views::drawing::MovingPicture;

/// More parts of either kind are folded into a count.
const MAX_PARTS: usize = 12;

impl MapContext<'_> {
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

        let buttons = system.actors.iter().map(|actor| {
            let own = self.view.applications().filter(|it| actor.clients.iter().any(|(id, _)| *id == it.consumer.id));
            (actor.name.clone(), own.map(|application| self.extras(application)).collect())
        });
        let buttons = Vec::from_iter(buttons);
        let noted = self.callouts.iter().filter(|it| it.at.is_none()).filter_map(|it| it.part.as_ref());
        let lit = Vec::from_iter(self.props.pointed.iter().chain(&self.props.highlights).chain(noted).cloned());
        let snapshot = &self.props.snapshot;
        let body = Body::System(Rc::new(system));
        let row = Row { id: ROW.into(), participant: Participant::default(), axis: None, body, notes: Vec::new() };
        let picture = Picture { rows: vec![row] };
        let staging = Staging { picture, frame: snapshot.frame.clone(), setting: Setting::Map, ..Staging::default() };
        html! { <><MovingPicture staging={Rc::new(staging)} {buttons} {lit} view={snapshot.view.clone()} />{ for more }</> }
    }

    fn extras(&self, application: &ApplicationView) -> Html {
        let consumer = &application.consumer;
        let name = format!("application {}", consumer.name);
        let lines = self.application_details(application).into_iter().map(|line| html! { <small>{ line }</small> });
        html! {
            <div class="sy-controls" role="group" aria-label={format!("Application {}", consumer.name)} data-node={consumer.id.to_string()}>
                <ProcessButtons node={consumer.id} name={name.clone()} process={consumer.process} />
                <details><summary aria-label={format!("Details of {name}")}>{ "Details" }</summary><div>{ for lines }</div></details>
            </div>
        }
    }
}
