//! Plays the outcome of a question on a branch of its own: after Lock in, before the verdict, and again for "Show me".

use lab_common::id::TopicPartition;
use lab_lessons::{
    Change, Changes, Inline, Part,
    directed::{Take, picture::Tone},
    inline, interview,
};
use lab_runtime::{machine::Time, view::ClusterView};

use super::{
    Callout,
    course::{Course, current},
    question::{ActiveQuestion, perform},
};
use crate::state::{backend::Backend, model::application::with_labels};

/// The most screen time in which the clock runs through a demonstration. Its decisions hold the clock as usual.
const RUNNING_MS: u64 = 6000;
const MAX_CHANGES: usize = 4;

pub(super) struct Demonstration {
    from: Time,
    to: Time,

    changes: Changes,
    is_over: bool,
}

/// The progress of a demonstration.
#[derive(Clone, PartialEq)]
pub(crate) struct Watch {
    /// The changes up to the playback position.
    pub changes: Vec<Change>,
    pub percent: u64,
    pub is_over: bool,
}

impl Demonstration {
    pub(super) fn of_take(take: &Take, about: Option<TopicPartition>) -> Self {
        let mut changes = Changes::since(take.starts_at(), about);
        changes.observe(take.ending.world.events_since(take.premise.progress.evidence.seen() as usize));
        Self { from: take.starts_at(), to: take.ends_at(), changes, is_over: false }
    }
}

impl ActiveQuestion {
    /// Whether the answer is locked in, and its verdict waits for the simulation.
    pub(crate) fn is_watching(&self) -> bool {
        self.watch.as_ref().is_some_and(|watch| !watch.is_over)
    }

    /// Whether the answer is locked in, and there is an outcome to play.
    pub(crate) fn has_outcome(&self) -> bool {
        let reveal = self.question.as_ref().ok().map(|question| &question.reveal);
        self.locked && self.instead.is_none() && reveal.is_some_and(|it| !it.actions.is_empty() || it.then_ms > 0)
    }

    /// Returns the numbered evidence for the verdict. Without sentences of its own, a question lists the events.
    pub(crate) fn evidence(&self) -> Vec<(String, Option<Part>)> {
        let (Ok(question), Some(watch)) = (&self.question, self.watch.as_ref().filter(|it| it.is_over)) else {
            return Vec::new();
        };
        if question.evidence.is_empty() {
            return watch.changes.iter().map(|it| (it.text.clone(), Some(Part::parse(&it.part)))).collect();
        }
        question.evidence.iter().map(|text| (text.clone(), Part::first_in(text))).collect()
    }

    /// Returns the evidence as callouts, once the outcome has played.
    pub(crate) fn callouts(&self) -> Option<Vec<Callout>> {
        let callout = |(text, part): (String, Option<Part>)| {
            let unlinked = inline(&text).into_iter().map(|piece| match piece {
                Inline::Plain(text) | Inline::Strong(text) | Inline::Tie { text, .. } => text,
                Inline::Code(code) => format!("`{code}`"),
            });
            Callout { part, text: unlinked.collect(), tone: Tone::Plain, event: None, at: None }
        };
        let callouts: Vec<Callout> = self.evidence().into_iter().map(callout).collect();
        // Until the question is answered, a callout on its premise could give the answer away.
        (!callouts.is_empty() || !self.locked).then_some(callouts)
    }
}

impl Course {
    /// Forks the simulation where the question was asked, and records its outcome there. With `has_motion`, the branch
    /// is then rewound for playing. Returns `false` if there is nothing to play.
    pub(super) fn demonstrate(&mut self, backend: &mut Backend, has_motion: bool) -> Result<bool, String> {
        let Some(ActiveQuestion { question: Ok(question), of, instead: None, about, .. }) = &self.active else {
            return Ok(false);
        };
        let (mut reveal, about) =
            (question.reveal.clone(), about.clone().or_else(|| self.progress.about(&self.lesson)));
        if reveal.actions.is_empty() && reveal.then_ms == 0 {
            return Ok(false);
        }
        let here = (current(backend), backend.now());
        if here.0 != of.branch {
            backend.switch(of.branch)?;
        }
        backend.seek(of.at);
        backend.fork()?;
        self.back_to.get_or_insert(here);
        reveal.take_premise().map_or(Ok(()), |premise| perform(backend, &premise))?;
        let (from, seen) = (backend.now(), backend.event_count());
        perform(backend, &reveal)?;
        let mut changes = Changes::since(from, about);
        changes.observe(&backend.events_since(seen));
        self.demonstration = Some(Demonstration { from, to: backend.now(), changes, is_over: false });
        if has_motion {
            backend.seek(from);
        }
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

    pub(super) fn skip_demonstration(&self, backend: &mut Backend) {
        self.demonstration.iter().for_each(|it| backend.seek(it.to));
    }

    pub(super) fn follow_demonstration(&mut self, backend: &Backend, view: &ClusterView) {
        let is_moving = self.is_showing_take() && self.is_in_reel();
        let (Some(it), Some(active)) = (&mut self.demonstration, &mut self.active) else { return };
        if !it.is_over {
            it.is_over = backend.now() >= it.to && !is_moving;
            let percent = 100 * backend.now().ms_since(it.from) / it.to.ms_since(it.from).max(1);
            let mut changes = it.changes.list(view, MAX_CHANGES);
            for change in &mut changes {
                change.text = with_labels(&change.text, view, &self.lesson);
            }
            active.watch = Some(Watch { changes, percent, is_over: it.is_over });
        }
    }

    /// Returns the partition that the demonstration is about, if the question names or creates one.
    pub(super) fn demonstrated_partition(&self) -> Option<TopicPartition> {
        let active = self.active.as_ref().filter(|_| self.demonstration.is_some())?;
        let own = interview::own_topic(self.lesson.quiz(&active.name)?).map(|topic| TopicPartition::new(topic, 0));
        own.or_else(|| active.about.clone())
    }
}
