//! The question on screen. It is about the cluster at the moment it was asked, so the simulation pauses for it. If the
//! cluster changes anyway, the question is withdrawn and can be asked again.

use gloo::timers::callback::Timeout;
use lab_core::{id::TopicPartition, seam::Time};
use lab_lessons::{
    Reply, Template,
    cause::cause,
    quiz::{Question, Reveal, Unasked},
};

use super::{
    Lab, State,
    course::{Course, current},
    draft::Draft,
};
use crate::{
    backend::{Backend, Instead},
    pace,
};

/// A question, and what the person did with it.
#[derive(Clone, PartialEq)]
pub struct Asked {
    /// The name of its template.
    pub name: String,
    /// Or why there is none now.
    pub question: Result<Question, Waits>,
    pub draft: Draft,
    pub locked: bool,
    /// After a right answer: which event decided it?
    pub cause: Option<Question>,
    /// What it was asked of, if not of the cluster on screen.
    pub instead: Option<Instead>,
    /// The partition that it speaks of.
    pub about: Option<TopicPartition>,
    /// The cluster that it was asked of.
    pub of: Instant,
    /// The cluster on screen has been advanced to the state that the question describes.
    pub has_premise: bool,
}

/// Why a question is not asked now.
#[derive(Clone, Debug, PartialEq)]
pub struct Waits {
    pub why: String,
    /// By now it can be asked.
    pub over: bool,
    /// Time runs, and the question comes back by itself when it stands: its text, what was chosen until then, and the draft.
    again: Option<(String, Vec<String>, Draft)>,
}

impl Waits {
    /// It waits for a state of the cluster, which may come by itself.
    pub fn may_only_take_time(&self) -> bool {
        !self.over && self.again.is_none()
    }
}

/// A question that may be asked for.
#[derive(Clone, Debug, PartialEq)]
pub struct Offered {
    pub name: String,
    pub concept: String,
    /// What has to be so first.
    pub not_now: Option<String>,
}

/// A moment of a branch, and how much had happened by then.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Instant {
    branch: usize,
    at: Time,
    events: usize,
}

impl Instant {
    fn of(backend: &Backend) -> Self {
        Self { branch: current(backend), at: backend.now(), events: backend.event_count() }
    }
}

impl Asked {
    pub fn is_right(&self) -> bool {
        let Ok(question) = &self.question else { return false };
        self.draft.reply(question.kind).is_some_and(|reply| question.is_right(&reply))
    }
}

impl Course {
    /// What is drawn for the question on screen.
    fn seed(&self, backend: &Backend) -> u64 {
        backend.seed().unwrap_or_default().wrapping_mul(31).wrapping_add(self.count)
    }

    /// Computes a question about the cluster as it is now.
    pub(super) fn ask(&mut self, backend: &Backend, template: &Template) {
        self.count += 1;
        let facts = self.progress.variables(&self.lesson);
        let asked = backend.ask(&self.lesson, template, &facts, &self.progress.evidence, self.seed(backend));
        let (question, instead) = match asked {
            Ok((question, instead)) => (Ok(question), instead),
            Err(Unasked::NotNow(why)) => (Err(Waits { why, over: false, again: None }), None),
            Err(Unasked::Unclear(_)) => {
                let why = "This question has no clear answer in the cluster's current state. Let the cluster settle, then try again.";
                (Err(Waits { why: why.into(), over: true, again: None }), None)
            }
        };
        let (name, of) = (template.name.clone(), Instant::of(backend));
        let draft = question.as_ref().map(Draft::new).unwrap_or_default();
        let about = question.as_ref().ok().and_then(|question| subject(backend, &question.stem));
        self.asked =
            Some(Asked { name, question, draft, locked: false, cause: None, instead, about, of, has_premise: false });
    }

    /// Advances the cluster through the premise of the question that was just asked, if it has one.
    pub(super) fn play_premise(&mut self, backend: &mut Backend) -> Result<(), String> {
        let Some(asked) = &mut self.asked else { return Ok(()) };
        if let Some(premise) = asked.question.as_mut().ok().and_then(|question| question.reveal.take_premise()) {
            perform(backend, &premise)?;
            run_until(backend, backend.now().plus_ms(premise.then_ms));
            (asked.of, asked.has_premise) = (Instant::of(backend), true);
        }
        Ok(())
    }

    /// An open question is about the cluster that is seen, or it is none. While time runs it waits.
    pub(super) fn keep_true(&mut self, backend: &Backend, playing: bool) {
        let Some(asked) = self.asked.as_mut().filter(|asked| !asked.locked && asked.instead.is_none()) else { return };
        match &mut asked.question {
            // From the moment that time runs: a short wait may be over within one frame.
            Ok(question) if playing || asked.of != Instant::of(backend) => {
                let why = if playing {
                    "The question returns when the simulation pauses."
                } else {
                    "The cluster has changed since this question was asked."
                };
                let draft = std::mem::take(&mut asked.draft);
                let chosen = draft.chosen.iter().map(|i| question.options[*i].text.clone()).collect();
                let again = playing.then_some((question.stem.clone(), chosen, draft));
                asked.question = Err(Waits { why: why.into(), over: !playing, again });
            }
            Ok(_) => {}
            // Of the cluster as it is by now. If it is the same question still, what was chosen stays chosen.
            Err(Waits { again: Some(again), .. }) if !playing => {
                let ((stem, chosen, draft), name) = (std::mem::take(again), asked.name.clone());
                let lesson = self.lesson.clone();
                let Some(template) = lesson.quiz(&name) else { return };
                // Under the same number the same is drawn.
                self.count -= 1;
                self.ask(backend, template);
                if let Some(Asked { question: Ok(question), draft: now, .. }) = &mut self.asked
                    && question.stem == stem
                {
                    let place = |text: &String| question.options.iter().position(|option| option.text == *text);
                    // An option that is no longer there takes the choice with it.
                    if let Some(chosen) = chosen.iter().map(place).collect() {
                        *now = Draft { chosen, ..draft };
                    }
                }
            }
            Err(Waits { again: Some(_), .. }) => {}
            Err(waits) => {
                let Some(template) = self.lesson.quiz(&asked.name) else { return };
                let facts = self.progress.variables(&self.lesson);
                let not_now = backend.not_now(&self.lesson, template, &facts, &self.progress.evidence);
                *waits =
                    Waits { over: not_now.is_none(), why: not_now.unwrap_or_else(|| waits.why.clone()), again: None };
            }
        }
    }

    /// The lesson's questions, and which of them can be asked now.
    pub(super) fn questions(&self, backend: &Backend) -> Vec<Offered> {
        let facts = self.progress.variables(&self.lesson);
        let offered = |template: &Template| Offered {
            name: template.name.clone(),
            concept: template.concept.clone(),
            not_now: backend.not_now(&self.lesson, template, &facts, &self.progress.evidence),
        };
        self.lesson.quizzes.iter().map(offered).collect()
    }
}

/// The partition that a question names, so that the stage can draw it large.
fn subject(backend: &Backend, stem: &str) -> Option<TopicPartition> {
    let names = backend.view().headline().into_iter().map(|headline| headline.partition.name);
    names.into_iter().find(|name| {
        stem.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c)).any(|word| word == name.to_string())
    })
}

impl Lab {
    /// Asks of the cluster as it is now, which stands still for it.
    pub fn ask(&self, quiz: &str) {
        // Not of a run with another setting, nor of an answer that is shown.
        self.back_to_my_run();
        self.change(|state| {
            let State { course: Some(course), backend, playing, .. } = state else { return };
            let lesson = course.lesson.clone();
            if let Some(template) = lesson.quiz(quiz) {
                *playing = false;
                course.ask(backend, template);
            }
        });
    }

    pub fn lock_in(&self) {
        self.change(|state| {
            let State { course: Some(course), interview, .. } = state else { return };
            let Some(asked) = course.asked.as_mut().filter(|asked| !asked.locked) else { return };
            let Ok(question) = &asked.question else { return };
            let Some(reply) = asked.draft.reply(question.kind) else { return };
            if interview.as_ref().is_some_and(|interview| !interview.may_lock()) {
                return;
            }
            let text = match reply {
                Reply::Number(typed) => typed.to_string(),
                Reply::Options(chosen) => {
                    chosen.iter().map(|i| question.options[*i].text.as_str()).collect::<Vec<_>>().join("; ")
                }
            };
            let right = asked.is_right();
            asked.locked = true;
            course.progress.answered(&asked.name, &text, right);
            if let Some(interview) = interview {
                interview.answered(course, text, right);
            }
        });
        // The verdict is on screen first: this takes a moment.
        let lab = self.clone();
        Timeout::new(100, move || lab.find_cause()).forget();
    }

    /// Asks which event decided a right answer.
    fn find_cause(&self) {
        self.change(|state| {
            let State { course: Some(course), backend, .. } = state else { return };
            let seed = course.seed(backend);
            let facts = course.progress.variables(&course.lesson);
            let Some(asked) = course.asked.as_mut().filter(|asked| asked.locked && asked.cause.is_none()) else {
                return;
            };
            let Some(template) = course.lesson.quiz(&asked.name).filter(|_| asked.is_right()) else { return };
            // The search replays the question's lines, so it needs the cluster that they started from.
            if asked.of == Instant::of(backend) && !asked.has_premise {
                let evidence = &course.progress.evidence;
                let find = |world| cause(&course.lesson, template, &facts, evidence, world, seed);
                asked.cause = backend.world().and_then(find);
            }
        });
    }

    /// Plays on a branch of its own what the question's fork did, from where it was asked.
    pub fn show_me(&self) {
        let result = self.change(|state| {
            let State { course: Some(course), backend, playing, attention_until, story, jumps, .. } = state else {
                return Ok(());
            };
            let Some(Asked { question: Ok(question), of, .. }) = &course.asked else { return Ok(()) };
            let here = (current(backend), backend.now());
            if here.0 != of.branch {
                backend.switch(of.branch)?;
            }
            backend.seek(of.at);
            backend.fork()?;
            course.back_to.get_or_insert(here);
            perform(backend, &question.reveal)?;
            story.clear();
            *jumps += 1;
            *playing = true;
            *attention_until = backend.now().plus_ms(pace::ATTENTION_MS);
            Ok::<(), String>(())
        });
        if let Err(why) = result {
            self.say(why);
        }
    }

    /// Leaves the branch of an answer.
    pub fn back_to_my_run(&self) {
        self.stop_watching();
        let back = self.0.state.borrow_mut().course.as_mut().and_then(|course| course.back_to.take());
        if let Some((branch, at)) = back {
            self.switch(branch);
            self.seek(at);
        }
    }
}

/// Performs a question's actions, skipping the waits between them.
fn perform(backend: &mut Backend, reveal: &Reveal) -> Result<(), String> {
    for (after_ms, action) in &reveal.actions {
        run_until(backend, backend.now().plus_ms(*after_ms));
        backend.act(action)?;
    }
    Ok(())
}

/// Runs the simulation to `to`, however many events that takes.
fn run_until(backend: &mut Backend, to: Time) {
    let mut before = None;
    while backend.now() < to && before != Some(backend.now()) {
        before = Some(backend.now());
        backend.run_until(to);
    }
}
