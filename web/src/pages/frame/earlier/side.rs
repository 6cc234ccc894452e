//! The panel beside a scene: a diagram of something that no scene draws, or a node's configuration files.

use lab_common::id::{NodeId, NodeKind};
use lab_lessons::format::{model::Lesson, scene::Part};
use lab_runtime::{
    trace::Names,
    view::{ClusterView, NodeView},
};
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::{lab::OpenLessonView, model},
    views::widgets::markdown::formatted,
};

pub(crate) fn panel(lesson: &Lesson, course: &OpenLessonView, view: &ClusterView, pointed: Option<&Part>) -> Html {
    let highlights = &course.scene.highlights;
    let lit = |part: &Part| highlights.iter().chain(pointed).any(|it| it.matches(part)).then_some("is-lit");
    let configured = highlights.iter().find(|part| part.kind == "properties");
    let node = configured.and_then(|part| view.node(NodeId(part.name.as_ref()?.parse().ok()?)));
    match (lesson.steps.get(course.step).and_then(|step| step.scene.as_ref()?.diagram.as_ref()), node) {
        (Some(key), _) => diagram(lesson, course, key, &lit),
        (None, Some(node)) => properties(view, node),
        (None, None) => Html::default(),
    }
}

fn diagram(lesson: &Lesson, course: &OpenLessonView, key: &str, lit: &dyn Fn(&Part) -> Option<&'static str>) -> Html {
    let item = |item: &String| {
        let item = course.variables.fill(item);
        let (label, text) = item.split_once(": ")?;
        let fields: Vec<&str> = text.split(" | ").collect();
        Some(match fields[..] {
            [name, title, detail] if label == "box" => {
                let part = Part { kind: "box".into(), name: Some(name.into()) };
                html! { <li class={classes!("ls-box", lit(&part))} data-part={part.to_string()}><b>{ formatted(title) }</b><small>{ formatted(detail) }</small></li> }
            }
            _ => {
                html! { <li class={classes!("ls-arrow", (label == "up").then_some("is-up"))}><Glyph name="arrow" /><span>{ formatted(text) }</span></li> }
            }
        })
    };
    let title = course.variables.fill(lesson.words.heading(key));
    html! {
        <section class="ls-side is-model" aria-label={title.clone()} tabindex="0">
            <h2>{ title }</h2><small>{ "A simplified model" }</small>
            <ol>{ for lesson.words.items(key).iter().filter_map(item) }</ol>
        </section>
    }
}

/// Renders the settings by which `node` identifies itself. One that keeps it from working is marked.
fn properties(view: &ClusterView, node: &NodeView) -> Html {
    let line = |key: &str, value: String, is_wrong: bool| {
        html! { <li class={is_wrong.then_some("is-wrong")}>if is_wrong { <Glyph name="alert" /> }<code>{ format!("{key}=") }<wbr /><b>{ value }</b></code></li> }
    };
    let is_broker = node.kind != NodeKind::Controller;
    let expected = model::controllers(view).find_map(|it| it.cluster_id.clone());
    let voters: Vec<&str> = model::controllers(view).map(|it| it.address.as_str()).take(3).collect();
    let advertised = format!("PLAINTEXT://{}", node.wrong_address.as_ref().unwrap_or(&node.address));
    let title = format!("The files of {}", view.name(node.id));
    html! {
        <section class="ls-side" aria-label={title.clone()} data-part={format!("properties:{}", node.id)} tabindex="0">
            <h2>{ title }</h2>
            <h3>{ "server.properties" }</h3>
            <ul class="ls-file">
                { line("process.roles", if is_broker { "broker" } else { "controller" }.into(), false) }
                { line("node.id", node.id.to_string(), false) }
                { line("controller.quorum.bootstrap.servers", voters.join(","), false) }
                if is_broker { { line("advertised.listeners", advertised, node.wrong_address.is_some()) } }
            </ul>
            if let (Some(own), Some(expected)) = (&node.cluster_id, expected) {
                <h3>{ "meta.properties" }</h3>
                <ul class="ls-file">{ line("cluster.id", own.clone(), *own != expected) }</ul>
                if is_broker { <h3>{ "On the controllers" }</h3><ul class="ls-file">{ line("cluster.id", expected, false) }</ul> }
            }
        </section>
    }
}
