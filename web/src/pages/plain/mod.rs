//! The site's plain pages, which read without JavaScript. `cargo xtask site` opens each as `embed.html#plain=PATH` and
//! saves it, so they have the application's own text and templates.
//!
//! That task replaces each `<figure data-scene>` with its picture, and points each link `#ADDRESS` to the plain page of
//! that address. A link `./#ADDRESS` always opens the application.

mod catalog;
mod challenge;
mod lesson;

use lab_lessons::course::catalog::course_entries;
use yew::prelude::*;

use self::catalog::{Content, Page, Step};
use super::site::{self, fetch_contents};
use crate::{base::hooks::use_loaded, state::library, views::widgets::text::filled};

#[derive(Properties, PartialEq)]
pub(crate) struct PlainProps {
    /// The page's path in the site. With an empty path, the component renders the list of all pages as JSON.
    pub path: String,
}

#[component]
pub(crate) fn PlainPage(PlainProps { path }: &PlainProps) -> Html {
    let catalog = use_loaded(async {
        fetch_contents().await;
        let names = course_entries().iter().map(|lesson| lesson.name).chain([library::ANSWERS]);
        library::fetch_all(names.collect(), &|_, _| ()).await?;
        catalog::pages().await
    });
    let Some(catalog) = &*catalog else { return Html::default() };
    let rendered = catalog.as_ref().map_err(String::clone).and_then(|pages| {
        if path.is_empty() {
            return Ok(serde_json::to_string(pages).map_err(|error| error.to_string())?.into());
        }
        article(pages.iter().find(|page| page.path == *path).ok_or("there is no such page")?, pages)
    });
    html! {
        <div key={path.clone()} data-plain={path.clone()}>
            { rendered.unwrap_or_else(|why| html! { <p role="alert">{ why }</p> }) }
        </div>
    }
}

fn article(page: &Page, all: &[Page]) -> Result<Html, String> {
    let content = match &page.content {
        Content::List => list(page, all),
        Content::Lesson(name) => lesson::article(name)?,
        Content::Challenge(content) => challenge::article(content),
        Content::Handbook => site::plain_sheet(&page.address),
    };
    let parent = all.iter().find(|it| it.path == page.parent);
    let scene = page.scene.as_ref().filter(|_| !matches!(page.content, Content::List | Content::Lesson(_)));
    let (button, address) = match (&page.content, scene) {
        (Content::Lesson(_), _) => ("Run this lesson", page.address.clone()),
        (Content::Challenge(_), _) => ("Take the challenge", page.address.clone()),
        (_, Some(step)) => ("Run a related lesson", step.address()),
        _ => ("Open in the lab", page.address.clone()),
    };
    Ok(html! {
        <>
            <div class="pl-top">
                if let Some(parent) = parent { <a class="ui-quiet" href={parent.address.clone()}>{ format!("‹ {}", parent.title) }</a> }
                <a class="ui-button is-primary" href={format!("./{address}")}>{ button }</a>
            </div>
            <article class="ui-card hb-sheet">
                { content }
                if let Some(step) = scene { <section class="hb-section"><h2>{ "In the simulator" }</h2>{ figure(step) }</section> }
            </article>
        </>
    })
}

/// Renders the place of a step's picture, with the button that opens the step live.
fn figure(step: &Step) -> Html {
    html! {
        <div class="pl-scene">
            <figure data-scene={format!("{}/{}", step.lesson, step.name)} data-alt={step.description.clone()} />
            <p><span>{ filled(&step.caption) }</span><a class="ui-button" href={format!("./{}", step.address())}>{ "Open this step live" }</a></p>
        </div>
    }
}

fn heading(label: &str, title: &str, lead: &str) -> Html {
    html! { <><span class="ui-label">{ label }</span><h1>{ filled(title) }</h1><p class="hb-lead">{ filled(lead) }</p></> }
}

/// Renders the links to the pages whose parent is `page`, in their groups.
fn list(page: &Page, all: &[Page]) -> Html {
    let children = Vec::from_iter(all.iter().filter(|it| it.parent == page.path));
    // Hundreds of descriptions would bury the names.
    let is_described = children.len() <= 100;
    let entry = |child: &&Page| {
        html! { <li><a href={child.address.clone()}>{ filled(&child.title) }</a>if is_described { <p>{ filled(&child.description) }</p> }</li> }
    };
    let mut groups: Vec<&str> = Vec::new();
    for child in &children {
        if !groups.contains(&child.group.as_str()) {
            groups.push(&child.group);
        }
    }
    let section = |group: &&str| {
        let members = children.iter().filter(|child| child.group == *group);
        html! {
            <section class="hb-section">
                if !group.is_empty() { <h2>{ *group }</h2> }
                <ul class="pl-list">{ for members.map(entry) }</ul>
            </section>
        }
    };
    html! { <>{ heading("Kafka Lab", &page.title, &page.description) }{ for groups.iter().map(section) }</> }
}
