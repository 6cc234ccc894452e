//! The start screen of a lesson on a real cluster. Opening its address starts nothing.

use yew::prelude::*;

use crate::{
    base::{hooks::use_title, icon::Glyph, route::Section},
    pages::site::SiteHeader,
    state::browse::api::has_cluster,
};

#[derive(Clone, PartialEq)]
pub(crate) enum Stage {
    Offered(Callback<MouseEvent>),
    Starting,
    Failed(String),
}

#[derive(Properties, PartialEq)]
pub(crate) struct LiveLessonProps {
    pub name: AttrValue,
    pub stage: Stage,
}

#[component]
pub(crate) fn LiveLesson(LiveLessonProps { name, stage }: &LiveLessonProps) -> Html {
    let lesson = use_memo(name.clone(), |name| lab_lessons::course::lesson(name));
    let title = lesson.as_ref().as_ref().map_or("Lesson", |lesson| &lesson.words.title);
    use_title(title);
    let problem = match (&*lesson, stage) {
        (Err(why), _) => Some(format!("This lesson cannot be opened: {why}.")),
        (_, Stage::Failed(why)) => Some(why.clone()),
        (Ok(lesson), _) if !lesson.native => Some("This lesson needs features that only the simulator has.".into()),
        _ if !has_cluster() => Some("Real brokers need the page of kafka-lab up, which this is not.".into()),
        _ => None,
    };
    html! {
        <div class="ui-site">
            <SiteHeader section={Section::Course} />
            <main class="br-start" id="cluster" tabindex="-1">
                <h1>{ title }</h1>
                if let Some(problem) = problem {
                    <p role="alert">{ problem }</p>
                } else {
                    <p>{ "This lesson runs on real brokers and controllers, which are started for it on free ports. They and their data are removed when you leave this page. Your own cluster is not touched." }</p>
                    if let Stage::Offered(start) = stage {
                        <p><button class="ui-button is-primary" onclick={start}><Glyph name="play" />{ "Start the lesson" }</button></p>
                    } else {
                        <p role="status">{ "Starting the brokers …" }</p>
                    }
                }
                <p><a href={format!("#lesson={name}")}>{ "Take it in the simulator instead" }</a></p>
            </main>
        </div>
    }
}
