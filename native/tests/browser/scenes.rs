//! Lessons with scenes: walked by keyboard with the primary button, in the simulator and on a live cluster.

use lab_core::id::NodeId;
use lab_lessons::{Lesson, StepKind, lesson};
use serde_json::{Value, json};

use crate::{lessons::view, page::Page, server::Server};

/// One lesson for each scene. A sample walks them at alternating widths, a full run at both.
const LESSONS: [&str; 6] =
    ["keys", "kill-the-leader", "stop-the-world", "kill-the-controller", "last-value", "paid-twice"];

const PRIMARY: &str = "document.querySelector('.ls-action > .is-primary')";
const PLACE: &str = "document.querySelector('[aria-label=Lesson] [aria-label=Lessons] span')?.textContent";
const GOALS: &str = "[...document.querySelectorAll('[aria-label=Goals] li')].map(li => li.dataset.met).join()";
const LEADER: &str = "+document.querySelector('[role=group][aria-label=\"Partition orders-0\"]').dataset.leader";
const ACTIVE_CONTROLLER: &str = "lab.view().nodes.find(n => n.process === 'alive' && n.controller?.active).id";
/// The figures of the what-if table, row by row.
const FIGURES: &str = "[...document.querySelectorAll('.ls-what-if tbody tr')]\
    .filter(row => row.querySelector('th') && !row.querySelector('[role=img]'))\
    .map(row => [...row.querySelectorAll('td')].map(cell => cell.innerText.trim()))";

/// A learner in one lesson.
struct Learner<'a> {
    page: &'a Page,
    lesson: Lesson,
    width: u32,
    /// The box of the primary button in the first step.
    primary_box: Value,
}

impl<'a> Learner<'a> {
    async fn begin(page: &'a Page, name: &str, width: u32) -> Self {
        let mut learner = Self { page, lesson: lesson(name).expect("a lesson"), width, primary_box: Value::Null };
        page.find("complementary", "Lesson").await;
        learner.wait_for_step(0).await;
        page.rest().await;
        learner.primary_box = bounds(page, PRIMARY).await;
        learner
    }

    async fn wait_for_step(&self, index: usize) {
        let place = format!("Step {} of {}", index + 1, self.lesson.steps.len());
        self.page.until(&format!("{}: {place}", self.lesson.name), PLACE, |text| text == &*place).await;
    }

    /// Does what the step asks for, until the primary button offers the next one.
    async fn complete(&self, index: usize) {
        let (page, step) = (self.page, &self.lesson.steps[index]);
        match step.kind {
            StepKind::Predict(_) => {
                page.find("form", "Question").await;
                page.eval("document.querySelector('form[aria-label=Question] input').focus()").await;
                page.press(" ").await;
                page.press_button("Lock in").await;
            }
            StepKind::Act => self.act(&step.scene.as_ref().expect("a scene").lines).await,
            StepKind::Observe => {
                set_speed(page, 16.0).await;
                // A live cluster gets there by itself.
                let waits = format!("{PRIMARY}.ariaDisabled === 'true' || {PRIMARY}.innerText.trim() === 'Next'");
                if page.eval(&waits).await == false {
                    page.eval(&format!("{PRIMARY}.focus()")).await;
                    page.press("Enter").await;
                }
            }
            StepKind::Explain => {}
        }
        let what = format!("{}: the end of step {}", self.lesson.name, step.name);
        page.until(&what, &format!("{PRIMARY}.innerText.trim()"), |label| label == "Next").await;
    }

    /// Presses the scene's button for each line. Time plays from the first one on, so it is slowed until the last.
    async fn act(&self, lines: &[String]) {
        let mut buttons = Vec::new();
        for line in lines {
            buttons.extend(self.button_for(line).await);
        }
        set_speed(self.page, 0.25).await;
        for button in buttons {
            self.page.press_button(&button).await;
        }
        set_speed(self.page, 16.0).await;
    }

    async fn button_for(&self, line: &str) -> Option<String> {
        let (verb, target) = line.split_once(' ').expect("a verb and its target");
        let verb = match verb {
            "wait" | "until" => return None,
            "add-consumer" => return Some("Add consumer".into()),
            "remove-consumer" => "Remove",
            "kill" => "Kill",
            "stop" => "Stop",
            "start" => "Start",
            _ => panic!("{}: no button is known for {line:?}", self.lesson.name),
        };
        Some(match target {
            "{leader}" | "{now_leader}" => format!("{verb} broker {}", self.page.eval(LEADER).await),
            "{active}" | "{now_active}" => format!("{verb} controller {}", self.page.eval(ACTIVE_CONTROLLER).await),
            id => {
                let view = view(self.page).await;
                let id = NodeId(id.parse().expect("a client's ID"));
                let consumer = view.consumers().find(|consumer| consumer.id == id).expect("a consumer");
                let is_application = view.applications().any(|application| application.consumer.id == id);
                format!("{verb} {} {}", if is_application { "application" } else { "consumer" }, consumer.name)
            }
        })
    }

    async fn next(&self, index: usize) {
        self.page.press_button("Next").await;
        self.wait_for_step(index + 1).await;
    }

    /// Completes the steps before `end`.
    async fn go_to(&self, end: usize) {
        for index in 0..end {
            self.complete(index).await;
            self.next(index).await;
        }
    }

    /// What is wrong with the screen: time that plays on, small or overflowing text, a moved primary button, console errors.
    async fn problems(&self, index: usize) -> Vec<String> {
        let (page, place) = (self.page, format!("{}-{}-{}", self.lesson.name, self.width, index + 1));
        let mut found = Vec::new();
        if page.eval("steady.stands()").await == false {
            found.push("time plays on after the step has ended".to_owned());
            page.press_button("Pause").await;
        }
        page.rest().await;
        page.screenshot(&format!("scene-{place}")).await;
        let illegible = page.eval(&format!("({})({})", include_str!("legible.js"), self.width)).await;
        found.extend(serde_json::from_value::<Vec<String>>(illegible).expect("a list of texts"));
        let now = bounds(page, PRIMARY).await;
        if now != self.primary_box {
            found.push(format!("the primary button moved from {} to {now}", self.primary_box));
        }
        found.extend(page.console_errors().await);
        if index == self.lesson.steps.len() / 2 {
            found.extend(page.serious_in_both_themes().await);
        }
        found.iter().map(|problem| format!("{place}: {problem}")).collect()
    }

    /// Takes the whole lesson and returns the problems of all its screens.
    async fn walk(&self) -> Vec<String> {
        let (page, name, last) = (self.page, &self.lesson.name, self.lesson.steps.len() - 1);
        let mut problems = Vec::new();
        for index in 0..last {
            self.complete(index).await;
            problems.extend(self.problems(index).await);
            self.next(index).await;
        }
        assert_eq!(page.eval(GOALS).await, vec!["true"; self.lesson.goals.len()].join(","), "{name}");
        page.find("heading", "Lesson complete").await;
        let count = self.lesson.what_if.as_ref().expect("a what-if comparison").figures.len();
        let rows = page.until("the what-if table", FIGURES, |rows| rows != &json!([])).await;
        let rows: Vec<[String; 2]> = serde_json::from_value(rows).expect("two columns");
        assert_eq!(rows.len(), count, "{name}");
        assert!(rows.iter().flatten().all(|cell| !cell.is_empty() && cell != "–"), "{name}: {rows:?}");
        problems.extend(self.problems(last).await);
        problems.extend(page.serious().await.iter().map(|violation| format!("{name}, summary: {violation}")));
        problems
    }
}

async fn bounds(page: &Page, element: &str) -> Value {
    page.eval(&format!("(r => [r.x, r.y, r.width, r.height].map(Math.round))({element}.getBoundingClientRect())")).await
}

/// Sets the value directly, because a phone hides the control. A live cluster has none.
async fn set_speed(page: &Page, speed: f64) {
    let change = format!("select.value = '{speed}', select.dispatchEvent(new Event('change', {{ bubbles: true }}))");
    page.eval(&format!("document.querySelectorAll('select[aria-label=Speed]').forEach(select => ({change}))")).await;
}

async fn walk_lessons(width: u32, height: u32, parity: usize) {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), width, height).await;
    let mut problems = Vec::new();
    for (index, name) in LESSONS.into_iter().enumerate() {
        if index % 2 == parity || crate::is_full_run() {
            page.goto(&server.url(&format!("/#lesson={name}"))).await;
            problems.extend(Learner::begin(&page, name, width).await.walk().await);
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    page.close().await;
}

#[tokio::test]
async fn lessons_are_walked_on_a_desktop() {
    walk_lessons(1440, 900, 0).await;
}

#[tokio::test]
async fn lessons_are_walked_on_a_phone() {
    walk_lessons(390, 844, 1).await;
}

/// Notes each drawing of a record in flight until the log has one: its key, its value and its position.
const WATCH_FLIGHTS: &str = "window.flights = []; new MutationObserver(() => { \
        const chip = document.querySelector('.sc-flying .sc-record'), box = chip?.getBoundingClientRect(); \
        if (chip && !document.querySelector('[title^=\"Offset 0:\"]')) \
            flights.push([chip.dataset.part, chip.querySelector('b').textContent, `${box.x} ${box.y}`]); \
    }).observe(document.querySelector('#cluster'), { subtree: true, childList: true, attributes: true })";

#[tokio::test]
async fn a_record_travels_to_the_log_unless_motion_is_reduced() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=keys"), 1440, 900).await;
    let produce = async || {
        page.eval(WATCH_FLIGHTS).await;
        page.act("produce orders ana paid").await;
        page.press_button("Play").await;
        page.find("button", "Offset 0: key ana, value paid").await;
        serde_json::from_value::<Vec<[String; 3]>>(page.eval("flights").await).expect("key, value and position")
    };
    let flights = produce().await;
    assert!(flights.iter().all(|[key, value, _]| key == "key:ana" && value == "paid"), "{flights:?}");
    assert!(flights.iter().any(|[.., position]| *position != flights[0][2]), "the record did not move: {flights:?}");

    page.goto(&server.url("/#course")).await;
    page.eval("localStorage.clear()").await;
    page.look(1440, 900, &[("prefers-reduced-motion", "reduce")]).await;
    page.goto(&server.url("/#lesson=keys")).await;
    assert_eq!(produce().await, Vec::<[String; 3]>::new());
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_step_is_inspected_replayed_and_resumed() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=kill-the-leader"), 1440, 900).await;
    let learner = Learner::begin(&page, "kill-the-leader", 1440).await;
    learner.go_to(2).await;

    let scene = "document.querySelector('.sc-scene')";
    page.rest().await;
    let before = bounds(&page, scene).await;
    page.press_button("Inspect").await;
    page.find("complementary", "Inspector").await;
    for name in ["Timeline", "Console", "Protocol messages"] {
        page.find("region", name).await;
    }
    let violations = page.serious().await;
    assert_eq!(bounds(&page, scene).await, before, "the scene moved");
    page.press_button("Close the inspector").await;

    let follower = page.eval(LEADER).await.as_i64().expect("a leader") % 3 + 1;
    let state = format!("lab.view().nodes.find(n => n.id === {follower}).process");
    set_speed(&page, 1.0).await;
    page.press_button(&format!("Kill broker {follower}")).await;
    assert_eq!(page.eval(&state).await, "down");
    page.press_button("Replay step").await;
    assert_eq!(page.eval(&state).await, "alive");
    learner.complete(2).await;
    learner.next(2).await;

    let cluster = "JSON.stringify([lab.view().at, lab.view().nodes.map(n => n.process)])";
    let before = page.eval(cluster).await;
    page.reload().await;
    learner.wait_for_step(3).await;
    assert_eq!(page.eval(cluster).await, before);
    learner.complete(3).await;
    assert_eq!(violations, Vec::<String>::new(), "with the inspector open");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_live_cluster_elects_a_new_leader_in_the_scene() {
    let Some(cluster) = Server::up() else { return };
    let page = Page::open(&cluster.url("/#live&lesson=kill-the-leader"), 1440, 900).await;
    let learner = Learner::begin(&page, "kill-the-leader", 1440).await;
    learner.go_to(2).await;
    let old = page.eval(LEADER).await;
    learner.complete(2).await;
    learner.next(2).await;
    learner.complete(3).await;
    page.until("an election without loss", GOALS, |goals| goals == "true,true,false,false").await;
    page.until("the new leader", LEADER, |leader| leader.as_i64() > Some(0) && *leader != old).await;
    let status = cluster.status();
    let node = status["nodes"].as_array().and_then(|nodes| nodes.iter().find(|node| node["id"] == old));
    assert_eq!(node.expect("the old leader")["state"], "down", "the real process was killed");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
