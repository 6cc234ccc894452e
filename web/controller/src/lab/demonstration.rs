//! Plays the outcome of a question on a branch or a copy: after Lock in, before the verdict, and again for "Show me".

use lab_common::id::TopicPartition;
use lab_lessons::{
    format::{markdown, scene::Part},
    interview,
    run::changes::{Change, Changes},
    step::{StepRun, picture::Tone},
};
use lab_runtime::{machine::Time, view::ClusterView};

use super::{
    Callout,
    asking::{ActiveQuestion, Phase},
    course::{OpenLesson, current},
    question::perform,
};
use crate::{backend::Backend, model::application::with_labels};

/// The most screen time in which the clock runs through a demonstration. Its decisions hold the clock as usual.
const RUNNING_MS: u64 = 6000;
/// The most screen time that an outcome takes in a question's picture.
const PICTURE_MS: f64 = 3500.0;
const MAX_CHANGES: usize = 4;

pub(super) struct Demonstration {
    pub from: Time,
    pub to: Time,

    changes: Changes,
    is_over: bool,
}

/// The progress of a demonstration.
#[derive(Clone, PartialEq)]
pub struct Watch {
    /// The changes up to the playback position.
    pub changes: Vec<Change>,
    pub percent: u64,
}

impl Demonstration {
    /// Performs the outcome of `active` on `backend`, and marks it in the question's picture. With `has_motion`, the
    /// backend is then rewound for playing.
    pub(super) fn perform(
        backend: &mut Backend,
        active: &mut ActiveQuestion,
        about: Option<TopicPartition>,
        has_motion: bool,
    ) -> Result<Self, String> {
        let mut reveal = active.question.as_ref().map(|it| it.reveal.clone()).unwrap_or_default();
        reveal.take_premise().map_or(Ok(()), |premise| perform(backend, &premise))?;
        let from = backend.now();
        let seen = backend.event_count();
        perform(backend, &reveal)?;

        let events = backend.events_since(seen);
        active.mark_picture(|picture| picture.with_outcome(&events, &backend.view()));
        let mut changes = Changes::since(from, about);
        changes.observe(&events);
        let to = backend.now();
        if has_motion {
            backend.seek(from);
        }
        Ok(Self { from, to, changes, is_over: false })
    }

    /// Returns to the start, to play again.
    pub(super) fn rewind(&mut self, backend: &mut Backend) {
        backend.seek(self.from);
        self.is_over = false;
    }

    /// Plays for `elapsed_ms` beside a question's picture, which has no flights to wait for. Returns `false` if it is over.
    pub(super) fn play(&self, backend: &mut Backend, elapsed_ms: f64) -> bool {
        let rate = (self.to.ms_since(self.from) as f64 / PICTURE_MS).max(1.0);
        if !self.is_over {
            backend.run_until(backend.now().plus_ms((elapsed_ms * rate).ceil() as u64).min(self.to));
        }
        !self.is_over
    }

    /// Withholds the verdict of `active` until the cluster has reached the outcome, and the picture no longer `is_moving`.
    /// Returns `false` if that had happened before.
    pub(super) fn follow(&mut self, active: &mut ActiveQuestion, view: &ClusterView, is_moving: bool) -> bool {
        if self.is_over {
            return false;
        }
        self.is_over = view.at >= self.to && !is_moving;
        let percent = 100 * view.at.ms_since(self.from) / self.to.ms_since(self.from).max(1);
        active.watch = Some(Watch { changes: self.changes.list(view, MAX_CHANGES), percent });
        active.phase = if self.is_over { Phase::Judged } else { Phase::Playing };
        true
    }

    pub(super) fn of_step_run(run: &StepRun, about: Option<TopicPartition>) -> Self {
        let mut changes = Changes::since(run.starts_at(), about);
        changes.observe(run.ending.world.events_since(run.premise.progress.evidence.seen() as usize));
        Self { from: run.starts_at(), to: run.ends_at(), changes, is_over: false }
    }
}

impl ActiveQuestion {
    /// Whether the answer is locked in, and there is an outcome to play.
    pub fn has_outcome(&self) -> bool {
        let reveal = self.question.as_ref().ok().map(|question| &question.reveal);
        !self.is_open() && self.instead.is_none() && reveal.is_some_and(|it| !it.actions.is_empty() || it.then_ms > 0)
    }

    /// Returns the numbered evidence for the verdict. Without sentences of its own, a question lists the events.
    pub fn evidence(&self) -> Vec<(String, Option<Part>)> {
        let (Ok(question), Some(watch)) = (&self.question, self.watch.as_ref().filter(|_| self.is_judged())) else {
            return Vec::new();
        };
        if question.evidence.is_empty() {
            return watch.changes.iter().map(|it| (it.text.clone(), Some(Part::parse(&it.part)))).collect();
        }
        question.evidence.iter().map(|text| (text.clone(), Part::first_in(text))).collect()
    }

    /// Returns the evidence as callouts, once the outcome has played.
    pub fn callouts(&self) -> Option<Vec<Callout>> {
        let callout = |(text, part): (String, Option<Part>)| Callout {
            part,
            text: markdown::unlinked(&text),
            tone: Tone::Plain,
            event: None,
            at: None,
        };
        let callouts: Vec<Callout> = self.evidence().into_iter().map(callout).collect();
        // Until the question is answered, a callout on its premise could give the answer away.
        (!callouts.is_empty() || self.is_open()).then_some(callouts)
    }
}

impl OpenLesson {
    /// Forks the simulation where the question was asked, and records its outcome there. With `has_motion`, the branch
    /// is then rewound for playing. Returns `false` if there is nothing to play.
    pub(super) fn demonstrate(&mut self, backend: &mut Backend, has_motion: bool) -> Result<bool, String> {
        let Some(active) = self.active.as_mut().filter(|active| active.has_outcome()) else { return Ok(false) };
        let of = active.of;
        let about = active.about.clone().or_else(|| self.progress.about(&self.lesson));
        let here = (current(backend), backend.now());
        if here.0 != of.branch {
            backend.switch(of.branch)?;
        }
        backend.seek(of.at);
        backend.fork()?;
        self.back_to.get_or_insert(here);
        self.demonstration = Some(Demonstration::perform(backend, active, about, has_motion)?);
        Ok(true)
    }

    /// Returns the multiple of real time at which a demonstration is playing, so that a long one takes seconds.
    pub(super) fn demonstration_rate(&self) -> Option<u32> {
        let it = self.demonstration.as_ref().filter(|it| !it.is_over)?;
        Some(it.to.ms_since(it.from).div_ceil(RUNNING_MS).max(1) as u32)
    }

    /// Keeps a demonstration from playing beyond its end. Returns whether it has just reached that.
    pub(super) fn stop_at_outcome(&self, backend: &mut Backend) -> bool {
        let Some(it) = self.demonstration.as_ref().filter(|it| !it.is_over) else { return false };
        if backend.now() > it.to {
            backend.seek(it.to);
        }
        backend.now() == it.to
    }

    pub(super) fn follow_demonstration(&mut self, view: &ClusterView) {
        let is_moving = self.is_showing_step_run() && self.has_motion_left();
        let (Some(it), Some(active)) = (&mut self.demonstration, &mut self.active) else { return };
        let has_advanced = it.follow(active, view, is_moving);
        for change in active.watch.iter_mut().filter(|_| has_advanced).flat_map(|watch| &mut watch.changes) {
            change.text = with_labels(&change.text, view, &self.lesson);
        }
    }

    /// Returns the partition that the demonstration is about, if the question names or creates one.
    pub(super) fn demonstrated_partition(&self) -> Option<TopicPartition> {
        let active = self.active.as_ref().filter(|_| self.demonstration.is_some())?;
        let own = interview::own_topic(self.lesson.quiz(&active.name)?).map(|topic| TopicPartition::new(topic, 0));
        own.or_else(|| active.about.clone())
    }
}
