//! Opens the cluster that the page's address names.

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
};

use lab_common::id::TopicPartition;
use lab_lessons::format::model::Lesson;
use lab_runtime::machine::Time;

use super::{ctx, sandbox};
use crate::{
    base::{location, route::SANDBOX},
    state::{
        backend::{Backend, Sim, connect},
        challenge::{listing, outcome::Outcome},
        lab::{ConsoleCommand, Lab, Notification, QuizCommand, ReplayedRound, SEED},
    },
};

thread_local! {
    /// Whether the next Sandbox or live cluster opens with a question.
    static WANTS_QUIZ: Cell<bool> = const { Cell::new(false) };
    /// The last view of the live cluster, whose console the next one continues.
    static LAST_LIVE: RefCell<Option<Lab>> = const { RefCell::new(None) };
}

/// Creates a `Lab` for the URL `fragment`. Also returns an error or warning to show to the user, if any.
pub(crate) fn open(fragment: &str) -> (Lab, Option<String>) {
    let fragment = fragment.trim_start_matches('#');
    let (lab, message) = match fragment.split_once('=') {
        None if fragment == "live" => (resume_live(), None),
        Some(("live&lesson", name)) => live_lesson(name),
        None if fragment == SANDBOX => sandbox::open(fragment),
        Some(("s" | "scenario", _)) => sandbox::open(fragment),
        Some(("round", challenge)) => round(challenge),
        _ => Lab::open(&ctx(), fragment),
    };

    lab.perform_effects();
    (lab, message)
}

/// Returns a notification with the link to a run that opening this lesson has replaced, if there is one.
pub(crate) fn replaced_run(lab: &Lab) -> Option<Notification> {
    let link = location::absolute("", &format!("s={}", lab.replaced_run()?));
    let text = "This lesson has changed since your last visit. This link opens the cluster that you left: ";
    Some(Notification { link: Some(link), ..Notification::plain(text) })
}

/// Leaves the lesson for the Sandbox, and poses a question there. A lesson's real cluster ends with its page.
pub(crate) fn quiz_me_afterwards(lab: &Lab) {
    match if lab.is_live() { Ok(SANDBOX.into()) } else { lab.cluster(Backend::share) } {
        Ok(address) => {
            WANTS_QUIZ.set(true);
            location::go(&address);
        }
        Err(why) => lab.notify_error(why),
    }
}

/// Poses that question or resumes a quiz, once the cluster has been replayed or has connected.
pub(crate) fn quiz_me_if_wanted(lab: &Lab) {
    if WANTS_QUIZ.take() { lab.send(QuizCommand::PoseQuestion) } else { lab.send(QuizCommand::Resume) }
}

/// Opens the live cluster with the scrollback that the user left there.
fn resume_live() -> Lab {
    let lab = live(None);
    if let Some(last) = LAST_LIVE.replace(Some(lab.clone())) {
        for line in &last.snapshot().console.screen.lines {
            lab.send(ConsoleCommand::Print(line.clone()));
        }
    }
    lab
}

fn live_lesson(name: &str) -> (Lab, Option<String>) {
    let name: String = name.chars().take(40).collect();
    match lab_lessons::course::lesson(&name) {
        Ok(lesson) => (live(Some(lesson)), None),
        Err(why) => (live(None), Some(format!("This lesson cannot be opened: {why}. Showing the cluster without it."))),
    }
}

fn live(lesson: Option<Lesson>) -> Lab {
    let slot: Rc<RefCell<Option<Lab>>> = Rc::default();
    let changed = {
        let slot = Rc::clone(&slot);
        Rc::new(move || slot.borrow().iter().for_each(Lab::live_changed))
    };

    let name = lesson.as_ref().map(|lesson| lesson.name.clone());
    let lab = Lab::of_live(&ctx(), connect(name, changed), lesson);
    *slot.borrow_mut() = Some(lab.clone());
    lab
}

/// Opens the selected round of the latest run of `challenge`, at the selected event.
fn round(challenge: &str) -> (Lab, Option<String>) {
    let back = listing(challenge).map_or_else(|| "#challenges".into(), |listing| listing.address());
    let sandbox = || Lab::new(&ctx(), Backend::Sim(Box::new(Sim::sandbox(SEED).expect("the default scenario exists"))));
    let outcome = Outcome::latest(challenge);
    let Some((outcome, session)) = outcome.as_ref().and_then(|outcome| Some((outcome, outcome.session()?))) else {
        // A round's session does not survive a reload.
        let _ = gloo::utils::window().location().replace(&back);
        return (sandbox(), None);
    };

    // Events have whole milliseconds, and the cursor must not stop short of the selected one.
    let cursor = outcome.selected_ms().map_or(session.cursor, |ms| Time::from_ms(ms + 1).min(session.cursor));
    let partition = outcome.explanation().place().map(|at| TopicPartition::new(&at.topic, at.partition));
    let round = ReplayedRound { name: outcome.round().name.clone(), back, partition };
    match Sim::session(session) {
        Ok(sim) => (Lab::of_round(&ctx(), sim, cursor, round), None),
        Err(why) => (sandbox(), Some(format!("This round cannot be replayed: {why}."))),
    }
}
