//! Lessons in the dense view, by keyboard alone: to a wrong answer, to the right one, and to its end.
//!
//! Nothing here knows a lesson. Each is walked as its own first right script says; what has a button is done with the
//! button, found by role and name. The same goals are evaluated here, over what the page says of its cluster.
//! A run walks a sample of them. `LESSON=NAME,NAME` walks those, on a phone too, and `LESSON=all` all.

use std::hash::{DefaultHasher, Hash, Hasher};

use lab_core::{
    id::NodeId,
    trace::Event,
    view::{Action, ClusterView},
};
use lab_lessons::{FOLDERS, Lesson, Line, Progress, StepKind, glossary, lesson, read_line};
use serde_json::Value;

use crate::{page::Page, server::Server};

/// How many lessons a sample has. Walking all takes longer than all other tests of the page together.
const SAMPLED: usize = 2;

#[tokio::test]
async fn lessons_are_walked_by_keyboard() {
    let Some(server) = Server::serve() else { return };
    walk_lessons(&server, 1440, 900, &requested().unwrap_or_else(sample)).await;
}

/// In the default lesson a broker is killed and a consumer joins. On a phone their buttons are in a sheet.
#[tokio::test]
async fn lessons_are_walked_on_a_phone() {
    let Some(server) = Server::serve() else { return };
    walk_lessons(&server, 390, 844, &requested().unwrap_or_else(|| vec!["kill-the-coordinator".into()])).await;
}

/// The lessons that `LESSON` names, or all in a full run.
fn requested() -> Option<Vec<String>> {
    match std::env::var("LESSON") {
        Ok(names) if names != "all" => Some(names.split(',').map(String::from).collect()),
        Err(_) if !crate::is_full_run() => None,
        _ => Some(without_scenes(FOLDERS.iter().map(|folder| folder.name)).collect()),
    }
}

/// The sample changes whenever the text of any lesson does.
fn sample() -> Vec<String> {
    let texts: Vec<&str> = FOLDERS.iter().flat_map(|folder| [folder.lesson, folder.words, folder.quiz]).collect();
    let mut names: Vec<&str> = FOLDERS.iter().map(|folder| folder.name).collect();
    names.sort_by_cached_key(|name| {
        let mut hasher = DefaultHasher::new();
        (name, &texts).hash(&mut hasher);
        hasher.finish()
    });
    without_scenes(names.into_iter()).take(SAMPLED).collect()
}

fn without_scenes<'a>(names: impl Iterator<Item = &'a str>) -> impl Iterator<Item = String> {
    names.filter(|name| !lesson(name).expect("a lesson").has_scenes()).map(String::from)
}

async fn walk_lessons(server: &Server, width: u32, height: u32, names: &[String]) {
    let page = Page::open(&server.url("/#course"), width, height).await;
    for name in names {
        println!("{name}, {width} pixels wide");
        let lesson = lesson(name).expect("a lesson");
        assert!(!lesson.has_scenes(), "{name} has scenes: scenes.rs walks those");
        page.goto(&server.url(&format!("/#lesson={name}"))).await;
        Pupil::begin(&page, lesson, width < 900).await.walk().await;
        assert_eq!(page.console_errors().await, Vec::<String>::new(), "{name}");
    }
    page.close().await;
}

/// What the goals of the lesson say of themselves.
const GOALS: &str = "[...document.querySelectorAll('[aria-label=\"Goals\"] li')].map(li => li.dataset.met).join(',')";
/// All that can be read in the picture. The caption tells events in the engine's words, and records are named by their keys.
const LABELS: &str = "[...document.querySelectorAll('#cluster .scroll *')]\
    .filter(e => !e.closest('.hide, .caption, .cap, .btn, select, .key') && e.checkVisibility({visibilityProperty: true}))\
    .flatMap(e => [...e.childNodes].filter(node => node.nodeType === 3).map(node => node.data))";
/// The verdict on an answer.
const VERDICT: &str = "[...document.querySelectorAll('form [role=status]')].map(e => e.innerText).join(' ')";
fn is_step(place: &Value, number: usize) -> bool {
    place.as_str().is_some_and(|place| place.contains(&format!(", step {number} of ")))
}

/// What stands there in a lesson's step.
fn place(lesson: &Lesson, step: usize) -> String {
    if lesson.boss {
        format!("Incident, {}", lesson.module)
    } else {
        format!("Lesson {}, step {step} of {}", lesson.number, lesson.steps.len())
    }
}

/// How far a lesson is.
const PLACE: &str = "document.querySelector('[aria-label=Lesson] .over, .iv-place')?.innerText ?? ''";
/// Nothing in a lesson is waited for longer, in the cluster's time.
const PLAYED_WITHIN_MS: u64 = 600_000;

/// Somebody who takes a lesson, and who is watched.
struct Pupil<'a> {
    page: &'a Page,
    lesson: Lesson,
    phone: bool,
    progress: Progress,
    view: ClusterView,
}

impl<'a> Pupil<'a> {
    async fn begin(page: &'a Page, lesson: Lesson, phone: bool) -> Self {
        page.find("complementary", "Lesson").await;
        let first = place(&lesson, 1);
        page.until(&first, PLACE, |place| place == &*first).await;
        let view = view(page).await;
        let progress = Progress::begin(&lesson, &view);
        let pupil = Self { page, lesson, phone, progress, view };
        // On a phone tabs ask for these.
        for region in ["inspector", "timeline"].into_iter().filter(|_| !phone) {
            let shown = pupil.progress.shown(&pupil.lesson).contains(&region);
            let (role, name) =
                if region == "inspector" { ("complementary", "Inspector") } else { ("region", "Timeline") };
            assert_eq!(page.try_find(role, name).await.is_some(), shown, "{}: {region}", pupil.lesson.name);
        }
        let met = page.eval(GOALS).await;
        assert!(met.as_str().is_some_and(|met| met.contains("false")), "{}: met at once: {met}", pupil.lesson.name);
        assert_eq!(page.serious().await, Vec::<String>::new(), "{}", pupil.lesson.name);
        pupil
    }

    async fn walk(mut self) {
        let script = self.lesson.scripts.iter().find(|script| script.fails.is_none()).expect("a right script").clone();
        self.picture().await;
        let mut lines = script.lines.iter().peekable();
        while let Some(text) = lines.next() {
            self.look().await;
            let is_answer = text.starts_with("answer ");
            self.next_steps(is_answer).await;
            let line = self.read(text);
            let Line::Act(action) = line else {
                self.other(line, text).await;
                continue;
            };
            // A button may do several things at once.
            let Some((label, does)) = self.offered(&action) else {
                self.act(&action, text).await;
                continue;
            };
            self.press(&label).await;
            while let Some(text) = lines.peek() {
                let Line::Act(next) = self.read(text) else { break };
                if !does.contains(&next) {
                    break;
                }
                lines.next();
            }
        }
        self.run_on("all goals", "wait 500ms", |pupil| pupil.progress.goals(&pupil.lesson).iter().all(|goal| goal.met))
            .await;
        self.next_steps(false).await;
        let name = &self.lesson.name;
        let last = place(&self.lesson, self.lesson.steps.len());
        assert_eq!(self.page.eval(PLACE).await, last, "{name}: every step was done");
        let met: Vec<&str> = self.lesson.goals.iter().map(|_| "true").collect();
        self.page.until("all goals are met on the page", GOALS, |goals| goals == &*met.join(",")).await;
        let done = "document.querySelector('.passed [role=status]')?.innerText ?? ''";
        self.page.until("what it meant", done, |done| done.as_str().is_some_and(|done| !done.is_empty())).await;
        self.picture().await;
        assert_eq!(self.page.serious().await, Vec::<String>::new(), "{name}");
    }

    /// Takes in what happened on the page since.
    async fn look(&mut self) {
        // A tool in the console has time run until it has answered.
        self.page.until("time to stand", "steady.stands()", |stands| stands == true).await;
        self.view = view(self.page).await;
        let seen = self.progress.evidence.seen();
        assert!(self.view.events >= seen, "{}: the page went back by itself", self.lesson.name);
        let text = self.page.eval(&format!("JSON.stringify(lab.events({seen}))")).await;
        let events: Vec<Event> = serde_json::from_str(text.as_str().unwrap_or_default()).expect("events");
        self.progress.observe(&self.lesson, &self.view, &events);
    }

    /// Goes on as long as the present step is done; with `wait`, plays until the step with a question has come.
    async fn next_steps(&mut self, wait: bool) {
        while self.progress.step + 1 < self.lesson.steps.len() {
            let asks = matches!(self.lesson.steps[self.progress.step].kind, StepKind::Predict(_));
            if !self.progress.step_done(&self.lesson) {
                if !wait || asks {
                    return;
                }
                self.run_on("the step", "wait 500ms", |pupil| pupil.progress.step_done(&pupil.lesson)).await;
            }
            self.press("Next step").await;
            self.progress.step += 1;
            let place = format!("step {} of", self.progress.step + 1);
            self.page.until(&place, PLACE, |text| text.as_str().is_some_and(|text| text.contains(&place))).await;
            self.picture().await;
        }
    }

    fn read(&self, text: &str) -> Line {
        let variables = self.progress.variables(&self.lesson);
        let names: Vec<&str> = variables.0.keys().map(String::as_str).collect();
        let filled = if text.starts_with("until ") { text.to_owned() } else { variables.fill(text) };
        read_line(&filled, &names).unwrap_or_else(|why| panic!("{}: {text}: {why}", self.lesson.name))
    }

    /// The button of the present step that does this, and all that it does.
    fn offered(&self, action: &Action) -> Option<(String, Vec<Action>)> {
        self.progress.offers(&self.lesson).into_iter().find_map(|(label, lines)| {
            let does = lines.ok()?.into_iter().map(|line| match line {
                Line::Act(action) => Some(action),
                _ => None,
            });
            let does = does.collect::<Option<Vec<Action>>>()?;
            does.contains(action).then_some((label, does))
        })
    }

    /// What the button is called that does this to a node or a client.
    fn button(&self, verb: &str, node: NodeId) -> String {
        match self.view.consumers().find(|consumer| consumer.id == node) {
            Some(_) if self.view.applications().any(|it| it.consumer.id == node) => {
                format!("{verb} application {node}")
            }
            Some(consumer) => format!("{verb} consumer {}", consumer.name),
            None if self.view.producers().any(|producer| producer.id == node) => format!("{verb} producer {node}"),
            None if node.0 > 100 => format!("{verb} controller {node}"),
            None => format!("{verb} broker {node}"),
        }
    }

    /// Does it with what the stage has for it.
    async fn act(&self, action: &Action, text: &str) {
        match action {
            Action::Kill { node } => self.press(&self.button("Kill", *node)).await,
            Action::Stop { node } => self.press(&self.button("Stop", *node)).await,
            Action::Start { node } => self.press(&self.button("Start", *node)).await,
            Action::Pause { node } => self.press(&self.button("Pause", *node)).await,
            Action::Resume { node } => self.press(&self.button("Resume", *node)).await,
            Action::AddConsumer { consumer } => {
                // One that ran before stands in its group and is started again; others are added to theirs.
                let group = consumer.and_then(|id| self.view.consumers().find(|c| c.id == id)?.group_id.clone());
                let again = consumer.map(|id| self.button("Start", id));
                let added = group.map(|group| format!("Add consumer to {group}"));
                for name in again.into_iter().chain(added) {
                    if self.page.try_find("button", &name).await.is_some() {
                        return self.press(&name).await;
                    }
                }
                self.press("Add consumer").await;
            }
            Action::RemoveConsumer { consumer } => self.press(&self.button("Remove", *consumer)).await,
            Action::Produce { partition: None, key, value, .. } => {
                self.write("Key", key.as_deref().unwrap_or_default()).await;
                self.write("Value", value).await;
                // As one sends a form.
                self.page.press("Enter").await;
            }
            // Nobody helps in an incident; what the stage has no button for is typed.
            _ if self.lesson.boss => {
                if self.page.try_find("textbox", "Command").await.is_none() {
                    self.page.press("/").await;
                }
                self.write("Command", &self.progress.variables(&self.lesson).fill(text)).await;
                self.page.press("Enter").await;
            }
            other => {
                // The third hint does what it says.
                for _ in 0..3 {
                    self.press("Hint").await;
                }
                let help = self.page.try_find("button", "Do it for me").await;
                assert!(help.is_some(), "{}: no button does {other:?}; let the step offer it", self.lesson.name);
                self.press("Do it for me").await;
            }
        }
    }

    async fn other(&mut self, line: Line, text: &str) {
        match line {
            Line::Wait(ms) => {
                let until = self.view.at.plus_ms(ms);
                self.run_on(text, text, |pupil| pupil.view.at >= until).await;
            }
            Line::Until(condition) => {
                self.run_on(text, text, |pupil| {
                    let variables = pupil.progress.variables(&pupil.lesson);
                    variables.holds(&condition, &pupil.progress.evidence)
                })
                .await;
            }
            Line::Step(count) => {
                for _ in 0..count {
                    self.page.press("ArrowRight").await;
                }
                self.progress.evidence.learner.stepped += count;
            }
            Line::Mark(name) => self.progress.evidence.mark(&name),
            Line::Answer { quiz, .. } => {
                // Its step began before the cluster was as the question needs it.
                if self.page.try_find("button", "Ask me now").await.is_some() {
                    self.press("Ask me now").await;
                }
                self.answer(false).await;
                self.show_me().await;
                // Asked anew by going on and coming back.
                self.press("Next step").await;
                self.press("Back").await;
                let text = self.answer(true).await;
                self.progress.answered(&quiz, &text, true);
            }
            Line::Act(_) | Line::Try(_) => unreachable!("acts are done elsewhere"),
        }
    }

    /// Answers until the verdict is the wanted one: nothing says before which option is right.
    async fn answer(&self, right: bool) -> String {
        let mut tried: Vec<Value> = Vec::new();
        for _ in 0..12 {
            self.page.find("form", "Question").await;
            let options = "[...document.querySelectorAll('form[aria-label=Question] input')]";
            let texts = self.page.eval(&format!("{options}.map(i => i.closest('label').innerText)")).await;
            let texts = texts.as_array().cloned().unwrap_or_default();
            let count = texts.len();
            assert!(count >= 2, "{}: a question without a choice", self.lesson.name);
            // They are shuffled each time.
            let option = texts.iter().position(|text| !tried.contains(text)).unwrap_or_default();
            let text = texts[option].clone();
            tried.push(text.clone());
            self.page.eval(&format!("{options}[{option}].focus()")).await;
            self.page.press(" ").await;
            self.page.until("the choice", &format!("{options}[{option}].checked"), |checked| checked == true).await;
            self.press("Lock in").await;
            let wanted = |verdict: &Value, word: &str| verdict.as_str().is_some_and(|text| text.contains(word));
            let verdict =
                self.page.until("a verdict", VERDICT, |v| v.as_str().is_some_and(|text| !text.is_empty())).await;
            self.page.rest().await;
            assert_ne!(wanted(&verdict, "Correct."), wanted(&verdict, "Not quite."), "{verdict}");
            let reasons = "[...document.querySelectorAll('form .because')].filter(e => e.innerText).length";
            assert_eq!(self.page.eval(reasons).await, count, "{}: every option says why", self.lesson.name);
            if wanted(&verdict, "Correct.") == right {
                self.picture_of("verdict").await;
                assert_eq!(self.page.serious().await, Vec::<String>::new(), "{}", self.lesson.name);
                return text.as_str().unwrap_or_default().to_owned();
            }
            self.press("Next step").await;
            self.press("Back").await;
        }
        panic!("{}: no option is {}", self.lesson.name, if right { "right" } else { "wrong" });
    }

    /// Sees the answer happen, and comes back to where one was.
    async fn show_me(&self) {
        let before = self.page.eval("lab.view().at").await;
        self.press("Show me").await;
        self.page.find("button", "Back to my run").await;
        self.press("Back to my run").await;
        let what = format!("{}: one's own run at {before}", self.lesson.name);
        self.page.until(&what, "lab.view().at", |at| *at == before).await;
    }

    /// Lets time pass by a line of the console until something is the case: what comes next is done at that very moment.
    async fn run_on(&mut self, what: &str, line: &str, ready: impl Fn(&Self) -> bool) {
        self.look().await;
        let (last, mut before) = (self.view.at.plus_ms(PLAYED_WITHIN_MS), None);
        while !ready(self) {
            assert!(
                self.view.at < last && before.replace(self.view.at) != Some(self.view.at),
                "{}: waited in vain for {what} at {} ms in step {}; goals {:?}",
                self.lesson.name,
                self.view.at.as_ms(),
                self.lesson.steps[self.progress.step].name,
                self.progress.goals(&self.lesson)
            );
            self.page.act(line).await;
            self.look().await;
        }
    }

    /// Moves the focus to a button and presses it, as Tab and Enter do.
    async fn press(&self, name: &str) {
        let button = self.page.find("button", name).await;
        let disabled = button.call("function() { return this.disabled; }").await;
        assert_eq!(disabled, false, "{}: {name} cannot be pressed", self.lesson.name);
        button.focus().await;
        self.page.press("Enter").await;
    }

    async fn write(&self, field: &str, text: &str) {
        let field = self.page.find("textbox", field).await;
        field.call("function() { this.focus(); this.select(); }").await;
        if text.is_empty() {
            self.page.press("Backspace").await;
        }
        for letter in text.chars() {
            self.page.press(&letter.to_string()).await;
        }
    }

    async fn picture(&self) {
        self.every_word_is_explained().await;
        assert_eq!(
            self.page.misfits().await,
            Vec::<String>::new(),
            "{}, step {}",
            self.lesson.name,
            self.progress.step + 1
        );
        self.picture_of(&self.lesson.steps[self.progress.step].name).await;
    }

    /// What is drawn can be asked what it means, and what is written there was introduced.
    async fn every_word_is_explained(&self) {
        let words = "[...document.querySelectorAll('[data-word]')].map(e => e.dataset.word)";
        let words = self.page.eval(words).await.as_array().cloned().unwrap_or_default();
        assert!(!words.is_empty(), "{}: nothing says what it is", self.lesson.name);
        for word in words.iter().filter_map(Value::as_str) {
            assert!(glossary::word(word).is_some(), "{}: lessons/glossary.md lacks {word}", self.lesson.name);
        }
        let labels = self.page.eval(LABELS).await;
        for label in labels.as_array().into_iter().flatten().filter_map(Value::as_str) {
            let is_early = |piece: &glossary::Piece| matches!(piece, glossary::Piece::Word(_, word) if !word.is_known_in(self.lesson.number));
            let is_early = glossary::find(label, &mut Vec::new()).iter().any(is_early);
            assert!(!is_early, "{}: no lesson so far explains {label:?} on the stage", self.lesson.name);
        }
    }

    async fn picture_of(&self, what: &str) {
        let size = if self.phone { "phone" } else { "lesson" };
        self.page.screenshot(&format!("{size}-{:02}-{}-{what}", self.lesson.number, self.progress.step + 1)).await;
    }
}

/// Whoever loads the page again goes on at the step, the instant and the answers where it was.
#[tokio::test]
async fn a_reload_goes_on_where_one_was() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=kill-the-coordinator"), 1440, 900).await;
    let press = async |name: &str| page.press_button(name).await;
    page.until("the lesson", PLACE, |place| is_step(place, 1)).await;
    // Its question comes back by itself, however few frames time ran.
    page.act("wait 1ms").await;
    page.find("form", "Question").await;
    page.eval("localStorage.clear()").await;
    page.reload().await;
    press("Skip step").await;
    page.until("the second step", PLACE, |place| is_step(place, 2)).await;
    // Done at the lesson's first instant, and it counts all the same.
    let coordinator = page.eval("lab.view().nodes.find(n => n.broker?.groups.length).id").await;
    page.act(&format!("kill {coordinator}; wait 15s")).await;
    let here =
        format!("JSON.stringify([lab.view().at, lab.view().events, lab.view().nodes.map(n => n.process), {GOALS}])");
    let before = page.eval(&here).await;
    assert!(before.as_str().is_some_and(|here| here.contains("true")), "no goal is met: {before}");
    page.reload().await;
    page.until("the same step", PLACE, |place| is_step(place, 2)).await;
    page.until("the same cluster and goals", &here, |now| *now == before).await;
    press("Begin this lesson again").await;
    page.until("the first step", PLACE, |place| is_step(place, 1)).await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

/// A second tab goes on where the first was, and the first where the second came to.
#[tokio::test]
async fn two_tabs_share_their_place() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=read-again"), 1440, 900).await;
    for (address, skip) in [("/#lesson=read-again", "Skip step"), ("/#interview", "Skip question")] {
        page.goto(&server.url(address)).await;
        if address == "/#interview" {
            page.press_button("Begin").await;
        }
        let go_on = async || {
            page.find("button", skip).await;
            let before = page.eval(PLACE).await;
            page.press_button(skip).await;
            page.until("the next place", PLACE, |place| *place != before).await
        };
        let first = go_on().await;
        let second = page
            .in_another_tab(&server.url(address), async || {
                page.until("the place of the first tab", PLACE, |place| *place == first).await;
                go_on().await
            })
            .await;
        // A browser without a window does not always say that somebody is back.
        let back = format!("dispatchEvent(new Event('focus')), {PLACE}");
        page.until("the place of the second tab", &back, |place| *place == second).await;
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

pub async fn view(page: &Page) -> ClusterView {
    let text = page.until("a cluster", "JSON.stringify(window.lab?.view() ?? null)", |v| v != "null").await;
    serde_json::from_str(text.as_str().unwrap_or_default()).expect("a view")
}

/// A lesson about groups on real processes: a question asked of a cluster that stands in, members that come and go for real,
/// and the same goals.
#[tokio::test]
async fn live_lesson_shares_partitions_among_real_members() {
    let Some(cluster) = Server::up() else { return };
    let page = Page::open(&cluster.url("/#live&lesson=groups-share-partitions"), 1440, 900).await;
    page.until("the lesson", PLACE, |place| is_step(place, 1)).await;
    let press = async |name: &str| page.press_button(name).await;
    let step = async |number: usize| {
        press("Next step").await;
        page.until(&format!("step {number}"), PLACE, |place| is_step(place, number)).await;
    };
    let members = async |wanted: &str| {
        let names = "(lab.view().nodes.flatMap(n => n.broker?.groups ?? []).find(g => g.id === 'billing' && \
            g.state === 'Stable')?.members ?? []).map(m => m.client_id + m.partitions.length).sort().join(' ')";
        page.until(&format!("members {wanted}"), names, |names| names == wanted).await;
    };
    members("A4").await;

    // It cannot be tried here, so it is asked of a simulated cluster, which is named.
    let note = "document.querySelector('form[aria-label=Question] legend')?.nextElementSibling?.innerText ?? ''";
    page.until("what it is asked of", note, |note| {
        note.as_str().is_some_and(|note| note.contains("simulated cluster, the lesson's scenario fan-out"))
    })
    .await;
    page.eval("document.querySelector('form[aria-label=Question] input').focus()").await;
    page.press(" ").await;
    press("Lock in").await;
    page.until("a verdict", VERDICT, |v| v.as_str().is_some_and(|text| text.contains("The simulated cluster"))).await;
    page.find("link", "Watch it in the simulator").await;
    assert_eq!(page.serious().await, Vec::<String>::new());

    step(2).await;
    press("Add consumer").await;
    members("A2 B2").await;
    step(3).await;
    for name in ["Consumer C", "Consumer D", "Consumer E"] {
        press("Add consumer").await;
        // The button means the next one as soon as the page has heard of this one.
        page.find("listitem", name).await;
    }
    members("A1 B1 C1 D1 E0").await;
    step(4).await;
    press("Remove consumer B").await;
    members("A1 C1 D1 E1").await;
    page.until("all goals", GOALS, |goals| goals == "true,true,true").await;
    page.screenshot("lesson-live").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
