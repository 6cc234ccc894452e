//! The course page: a learning path as chapters or as a list, and the index of all lessons by module.

mod chapters;

use lab_lessons::course::{self, CORE, Entry, LearningPath, OWN, PathChallenge, catalog::course_entries, paths};
use web_sys::Element;
use yew::prelude::*;

use super::{counted, lesson_address, progress::Progress, search::SearchField, show_top};
use crate::{
    base::{handlers::handler, icon::Glyph, route::PROGRESS},
    pages::campaign,
    state::{
        challenge::{self, Listing},
        path::{self, Stop},
        saved::{self, SavedProgress, Status, use_saved_progress},
    },
};

/// The most key terms that are listed under a lesson's title.
const MAX_TERMS: usize = 4;
/// The name that `#course=NAME` has for the index of all lessons.
const INDEX: &str = "all";

#[derive(Properties, PartialEq)]
pub(super) struct CourseProps {
    /// The name of the learning path (a selection of lessons for one goal) to show, or [`INDEX`]. If it is empty,
    /// the page shows the teacher's course, or else the core path.
    pub path: String,
}

#[component]
pub(super) fn CoursePage(props: &CourseProps) -> Html {
    let (mut saved, heading) = (use_saved_progress(), use_node_ref());
    saved.path = saved::load().path;
    let redraw = use_force_update();
    let opened = use_state_eq(|| None::<usize>);
    let named = course::path(&props.path);
    let own = course::path(OWN);
    let shown = if props.path != INDEX { named.or(own).or(course::path(CORE)) } else { None };
    // Unless the address names a path, the page continues the one that the learner follows.
    let followed = named.or(saved.learning_path());
    let next = path::next(&saved, followed);
    use_effect_with((props.path.clone(), followed, heading.clone()), |(_, _, heading)| show_top(heading));
    let with_chapters = shown.filter(|path| path.chapters().next().is_some());
    let is_next_in_chapter = with_chapters.is_some() && with_chapters == followed && next.is_some();
    let is_unknown = named.is_none() && !props.path.is_empty() && ![INDEX, PROGRESS].contains(&&*props.path);
    // Opening a lesson or challenge from a path's page chooses that path.
    let choose = move |event: MouseEvent| {
        let links = "a[href^='#lesson='], a[href^='#challenge=']";
        let link = event.target_dyn_into::<Element>().and_then(|it| it.closest(links).ok()?);
        named.filter(|_| link.is_some()).into_iter().for_each(|path| saved::follow_path(Some(path.name)));
    };
    let follow = Callback::from(move |path: Option<&'static str>| {
        saved::follow_path(path);
        redraw.force_update();
    });
    let body = match (with_chapters, shown) {
        (Some(path), _) => {
            let on_open = handler(&opened, |opened, index: usize| opened.set(Some(index)));
            chapters::chapters(path, next.filter(|_| is_next_in_chapter), *opened, &on_open, &saved)
        }
        (None, Some(path)) => path_stops(path, next, &saved),
        (None, None) => index(next, &saved),
    };
    html! {
        <main class="ui-page co-page" onclick={choose}>
            <div class="co-head">
                <h1 tabindex="-1" ref={heading}>{ shown.map_or("All lessons", |path| path.title) }</h1>
                <p>{ shown.map(|path| path.summary).unwrap_or_default() }</p>
                { standing(shown, &saved) }
                <SearchField />
            </div>
            <details class="co-saving" open={props.path == PROGRESS}><summary>{ "Save or restore your progress" }</summary><Progress /></details>
            if is_unknown {
                <p class="co-notice" role="alert">{ "This link names a learning path that does not exist. Choose one below." }</p>
            }
            if !is_next_in_chapter {
                <div class="co-following">
                    { resume_card(next, followed, &saved) }
                    if named.or(own).is_none() { { follow_button(followed, &follow) } }
                </div>
            }
            if let Some(lesson) = followed.and_then(|path| path::unfinished_outside(&saved, path)) {
                <p class="co-unfinished">
                    { status_icon(Status::InProgress) }
                    <span>{ "Also in progress: " }<a href={lesson_address(lesson)}>{ lesson.title }</a></span>
                </p>
            }
            { body }
            if let Some(path) = shown { { other_paths(path) } }
            if own.is_none() { { campaign::offer(&saved) } }
        </main>
    }
}

/// Renders how far the learner is on `path`, or the size of the whole course.
fn standing(path: Option<&LearningPath>, saved: &SavedProgress) -> Html {
    let Some(path) = path else {
        return html! { <small>{ format!("{} in {}", counted(course_entries().len(), "lesson"), counted(modules().count(), "module")) }</small> };
    };
    let left = Vec::from_iter(path.entries().into_iter().filter(|lesson| !is_finished(saved.status(lesson))));
    html! {
        <small>
            { format!("{} of {} done", path.lessons.len() - left.len(), counted(path.lessons.len(), "lesson")) }
            if !left.is_empty() { <span class="co-wide">{ format!(" · {} left", duration(minutes(&left))) }</span> }
        </small>
    }
}

fn is_finished(status: Status) -> bool {
    matches!(status, Status::Done | Status::TestedOut)
}

/// Renders the button that leaves the followed path for the whole course, or else chooses the core path.
fn follow_button(followed: Option<&LearningPath>, follow: &Callback<Option<&'static str>>) -> Html {
    let (label, chosen) = match followed {
        Some(path) => (format!("Stop following “{}”", path.title), None),
        None => ("Follow the core path".to_owned(), Some(CORE)),
    };
    html! { <button class="ui-quiet" onclick={follow.reform(move |_: MouseEvent| chosen)}>{ label }</button> }
}

/// Renders the links to the paths other than `shown`, and to the index.
fn other_paths(shown: &LearningPath) -> Html {
    let link = |path: &LearningPath| {
        html! { <a class="ui-button co-wide" href={format!("#course={}", path.name)}><Glyph name={path.icon} />{ path.title }</a> }
    };
    html! {
        <nav class="co-others" aria-label="Other paths">
            <span class="co-wide">{ "Other paths" }</span>
            { for paths().iter().filter(|path| path.name != shown.name).map(link) }
            <a class="ui-button" href={format!("#course={INDEX}")}>
                <span class="co-wide">{ format!("All {} lessons", course_entries().len()) }</span>
                <span class="co-narrow">{ format!("Other paths, and all {} lessons", course_entries().len()) }</span>
                <Glyph name="right" />
            </a>
        </nav>
    }
}

/// Renders every path, the link to the challenges, and every lesson with its key terms.
fn index(next: Option<Stop>, saved: &SavedProgress) -> Html {
    html! {
        <>
            <div class="co-section"><h2>{ "Learning paths" }</h2></div>
            <ul class="co-grid co-paths" aria-label="Learning paths">{ for paths().iter().map(|path| path_card(path, saved)) }</ul>
            { challenges_card(saved) }
            <div class="co-section"><h2>{ "Lessons by module" }</h2>{ legend() }</div>
            <nav class="co-grid" aria-label="Lessons">
                { for modules().enumerate().map(|(index, lessons)| module_card(index + 1, lessons, next, saved)) }
            </nav>
        </>
    }
}

/// Returns the course's lessons in order, as one slice per module.
fn modules() -> impl Iterator<Item = &'static [Entry]> {
    course_entries().chunk_by(|a, b| a.module == b.module)
}

fn resume_card(next: Option<Stop>, path: Option<&LearningPath>, saved: &SavedProgress) -> Html {
    let (label, steps) = match next {
        Some(Stop::Lesson(lesson)) => {
            let (is_started, step) = (saved.status(lesson) == Status::InProgress, saved.resume_step(lesson));
            let detail = match is_started {
                true => format!("step {} of {}", step + 1, lesson.steps),
                false => format!("{} min", lesson.minutes),
            };
            let class =
                |i: usize| if i < step { Some("is-done") } else { (is_started && i == step).then_some("is-current") };
            let place = path.and_then(|path| path_place(path, lesson.name)).unwrap_or_else(|| lesson.module.into());
            (format!("{place} · {detail}"), (0..lesson.steps).map(class).collect())
        }
        Some(Stop::Challenge(challenge)) => (format!("Challenge · about {} min", challenge.minutes), vec![None]),
        None => {
            let finished = |path: &LearningPath| format!("You have finished “{}”", path.title);
            (path.map_or_else(|| progress(&Vec::from_iter(course_entries()), saved), finished), vec![Some("is-done")])
        }
    };
    let (title, action, href) = match next {
        Some(stop) => (stop.title(), resume_label(path, saved), stop.address()),
        None => ("Practise for an interview", "Practise", "#interview".into()),
    };
    html! {
        <section class="ui-card co-resume" aria-label="Up next">
            { picture() }
            <div><span class="ui-label">{ label }</span><h2 id="co-next">{ title }</h2>{ step_bar(steps) }</div>
            <a class="ui-button is-primary" {href} aria-describedby="co-next">{ action }<Glyph name="arrow" /></a>
        </section>
    }
}

fn resume_label(path: Option<&LearningPath>, saved: &SavedProgress) -> &'static str {
    let is_new = path::stops(path).iter().all(|stop| stop.status(saved) == Status::NotStarted);
    if is_new { "Start" } else { "Continue" }
}

/// Returns a lesson's place on a path, such as "Kafka in an hour, 2 of 8", or `None` if it is not on the path.
pub(crate) fn path_place(path: &LearningPath, lesson: &str) -> Option<String> {
    let index = path.lessons.iter().position(|name| *name == lesson)?;
    Some(format!("{}, {} of {}", path.title, index + 1, path.lessons.len()))
}

/// Renders the decorative picture on the course page's "Up next" card: a leader's log above those of two followers.
fn picture() -> Html {
    const KEYS: [&str; 5] = ["key-0", "key-1", "key-0", "key-2", "key-1"];
    let replica = |row: usize| {
        html! {
            <span>
                <Glyph name={if row == 0 { "crown" } else { "broker" }} />
                { for KEYS[..KEYS.len() - row].iter().map(|key| html! { <i class={*key} /> }) }
            </span>
        }
    };
    html! { <span class="co-picture" aria-hidden="true">{ for (0..3).map(replica) }</span> }
}

fn step_bar(classes: Vec<Option<&'static str>>) -> Html {
    html! { <div class="ui-steps" aria-hidden="true">{ for classes.into_iter().map(|class| html! { <i {class} /> }) }</div> }
}

fn path_card(path: &LearningPath, saved: &SavedProgress) -> Html {
    html! {
        <li>
            <a class="ui-card co-path" href={format!("#course={}", path.name)}>
                <div class="co-path-head">
                    <span class="ui-badge"><Glyph name={path.icon} /></span>
                    <div><h3>{ path.title }</h3><small>{ path_size(path) }</small></div>
                </div>
                <p>{ path.summary }</p>
                { path_progress(path, saved) }
            </a>
        </li>
    }
}

/// Renders a bar with one segment for each stop, which shows its status.
fn status_bar(stops: &[Stop], saved: &SavedProgress) -> Html {
    let class = |stop: &Stop| match stop.status(saved) {
        Status::Done => Some("is-done"),
        Status::TestedOut => Some("is-tested"),
        Status::InProgress => Some("is-current"),
        Status::NotStarted => None,
    };
    step_bar(stops.iter().map(class).collect())
}

fn path_progress(path: &LearningPath, saved: &SavedProgress) -> Html {
    let mut text = progress(&path.entries(), saved);
    if let all @ 1.. = path.challenges().count() {
        let solved = path.challenges().filter(|it| saved.challenges.contains(it.name)).count();
        text += &format!(" · {solved} of {all} solved");
    }
    html! { <div class="co-path-foot">{ status_bar(&path::stops(Some(path)), saved) }<small>{ text }</small></div> }
}

/// Renders a path's lessons, numbered, each with the challenges that follow it on the path.
fn path_stops(path: &LearningPath, next: Option<Stop>, saved: &SavedProgress) -> Html {
    let row = |lesson: &'static Entry| {
        let challenges = path.challenges().filter(|it| it.after == lesson.name);
        let challenges = challenges.filter_map(|it| Some(challenge_row(challenge::listing(it.name)?, Some(it), saved)));
        html! { <li>{ lesson_row(lesson, next, saved) }{ for challenges }</li> }
    };
    html! {
        <nav class="ui-card co-module co-sequence" aria-label="Lessons">
            <div class="co-module-head">{ legend() }{ path_progress(path, saved) }</div>
            <ol>{ for path.entries().into_iter().map(row) }</ol>
        </nav>
    }
}

/// Renders a module's lessons, each with its challenges.
fn module_card(number: usize, all: &'static [Entry], next: Option<Stop>, saved: &SavedProgress) -> Html {
    let name = all[0].module;
    let lessons = Vec::from_iter(all);
    let is_started = lessons.iter().any(|lesson| saved.status(lesson) != Status::NotStarted);
    let summary = if is_started { progress(&lessons, saved) } else { duration(minutes(&lessons)) };
    let row = |lesson: &'static Entry| {
        let challenges = challenge::after_lesson(lesson.name);
        html! { <li>{ lesson_row(lesson, next, saved) }{ for challenges.map(|it| challenge_row(it, None, saved)) }</li> }
    };
    html! {
        <section class="ui-card co-module">
            <div class="co-module-head"><h3><span>{ number }</span>{ " " }{ name }</h3><small>{ summary }</small></div>
            <ol aria-label={name}>{ for lessons.into_iter().map(row) }</ol>
        </section>
    }
}

fn lesson_row(lesson: &'static Entry, next: Option<Stop>, saved: &SavedProgress) -> Html {
    let status = saved.status(lesson);
    let subtitle = match (lesson.boss, status) {
        (true, Status::Done) => "Solved".into(),
        (true, _) => "An incident to diagnose and fix".into(),
        (false, _) => lesson.terms[..lesson.terms.len().min(MAX_TERMS)].join(", "),
    };
    let is_current = status == Status::InProgress && next == Some(Stop::Lesson(lesson));
    html! {
        <a href={lesson_address(lesson)} aria-current={is_current.then_some("step")}>
            { status_icon(status) }
            <span>{ lesson.title }</span>
            <small>{ format!("{} min", lesson.minutes) }</small>
            <small class="co-terms">{ subtitle }</small>
            <span class="hide">{ status_name(status) }</span>
        </a>
    }
}

/// Renders a link to a challenge. On a path, it also says how long the challenge takes and where it is solved.
fn challenge_row(listing: &Listing, on_path: Option<&PathChallenge>, saved: &SavedProgress) -> Html {
    let is_solved = saved.challenges.contains(&listing.name);
    html! {
        <a class="co-challenge" href={listing.address()}>
            if is_solved { { status_icon(Status::Done) } } else { <Glyph name="app" class="co-state" /> }
            <span>{ "Challenge: " }{ &listing.title }</span>
            if let Some(challenge) = on_path {
                <small class="co-terms">{ challenge_detail(challenge) }</small>
            }
            if is_solved { <span class="hide">{ "Solved" }</span> }
        </a>
    }
}

fn challenge_detail(on_path: &PathChallenge) -> String {
    let is_in_browser = challenge::listing(on_path.name).is_some_and(|listing| listing.browser);
    format!("About {} min, {}", on_path.minutes, if is_in_browser { "in the browser" } else { "on your machine" })
}

fn challenges_card(saved: &SavedProgress) -> Html {
    let all = challenge::listings();
    let solved = all.iter().filter(|listing| saved.challenges.contains(&listing.name)).count();
    html! {
        <a class="ui-card co-path co-challenges" href="#challenges">
            <span class="ui-badge"><Glyph name="app" /></span>
            <div><h2>{ "Challenges" }</h2><p>{ "Write a producer or a consumer, and the lab grades it under faults." }</p></div>
            <small>{ format!("{solved} of {} solved", all.len()) }</small>
        </a>
    }
}

fn legend() -> Html {
    let item = |status| html! { <li>{ status_icon(status) }{ status_name(status) }</li> };
    html! { <ul class="co-legend" aria-label="Lesson states">{ for [Status::Done, Status::TestedOut, Status::InProgress].map(item) }</ul> }
}

fn status_name(status: Status) -> &'static str {
    match status {
        Status::NotStarted => "Not started",
        Status::InProgress => "In progress",
        Status::TestedOut => "Tested out",
        Status::Done => "Done",
    }
}

fn status_icon(status: Status) -> Html {
    let name = match status {
        Status::NotStarted => "todo",
        Status::InProgress => "half",
        Status::TestedOut => "tested",
        Status::Done => "done",
    };
    html! { <Glyph {name} class={classes!("co-state", format!("co-{name}"))} /> }
}

/// Returns the number and the time of a path's lessons, and separately those of its challenges.
fn path_size(path: &LearningPath) -> String {
    let (lessons, minutes) = (size(&path.entries()), path.challenges().map(|challenge| challenge.minutes).sum());
    match path.challenges().count() {
        0 => lessons,
        count => format!("{lessons}, plus {} · about {}", counted(count, "challenge"), duration(minutes)),
    }
}

fn size(lessons: &[&Entry]) -> String {
    format!("{} · {}", counted(lessons.len(), "lesson"), duration(minutes(lessons)))
}

fn minutes(lessons: &[&Entry]) -> u32 {
    lessons.iter().map(|lesson| lesson.minutes).sum()
}

fn duration(minutes: u32) -> String {
    match (minutes / 60, minutes % 60) {
        _ if minutes <= 60 => format!("{minutes} min"),
        (hours, 0) => format!("{hours} h"),
        (hours, minutes) => format!("{hours} h {minutes} min"),
    }
}

fn progress(lessons: &[&Entry], saved: &SavedProgress) -> String {
    let count = |status| lessons.iter().filter(|lesson| saved.status(lesson) == status).count();
    match (count(Status::Done), count(Status::TestedOut)) {
        (done, 0) => format!("{done} of {} done", lessons.len()),
        (done, tested_out) => format!("{done} done, {tested_out} tested out"),
    }
}
