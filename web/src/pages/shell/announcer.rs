//! The log for screen readers. It announces each callout once, and single events only while the user steps through them.

use std::rc::Rc;

use lab_common::id::TopicPartition;
use lab_runtime::machine::Time;
use yew::prelude::*;

use crate::state::{
    context::use_lab,
    lab::{Callout, Lab, Snapshot},
};

/// The maximum number of announcements kept in the screen reader's live region. The oldest are removed.
const KEPT: usize = 20;
/// The wall-clock time after which a callout is announced again if only its count has changed.
const RECOUNT_MS: f64 = 15_000.0;

#[derive(Properties, PartialEq)]
pub(crate) struct AnnouncerProps {
    pub snapshot: Rc<Snapshot>,
    /// The partition that is open in the picture, or `None` if the page has a live region of its own.
    pub focus: Option<TopicPartition>,
}

#[derive(Default)]
struct Log {
    announcements: Vec<(usize, AttrValue)>,
    /// The callouts on screen as they were announced, each with the wall-clock time of that.
    announced: Vec<(Callout, f64)>,
    jumps: u64,
    now: Time,
}

impl Log {
    fn add(&mut self, text: String) {
        let number = self.announcements.last().map_or(0, |(number, _)| number + 1);
        self.announcements.push((number, text.into()));
        self.announcements.drain(..self.announcements.len().saturating_sub(KEPT));
    }

    /// Announces those of `callouts` that are new. A count that keeps growing must not drown out the rest.
    fn follow(&mut self, callouts: &[Callout], is_moving: bool) {
        let now_ms = js_sys::Date::now();
        let words = |callout: &Callout| callout.text.replace(|letter: char| letter.is_ascii_digit(), "");
        let before = std::mem::take(&mut self.announced);

        for callout in callouts {
            let known = before.iter().find(|(earlier, announced_ms)| {
                let is_recent = is_moving && now_ms - announced_ms < RECOUNT_MS;
                earlier.event == callout.event
                    && (earlier.text == callout.text
                        || is_recent
                            && earlier.part.is_some()
                            && earlier.part == callout.part
                            && words(earlier) == words(callout))
            });
            if known.is_none() {
                self.add(callout.text.replace('`', ""));
            }
            self.announced.push(known.cloned().unwrap_or_else(|| (callout.clone(), now_ms)));
        }
    }
}

#[component]
pub(crate) fn Announcer(AnnouncerProps { snapshot, focus }: &AnnouncerProps) -> Html {
    let lab = use_lab();
    let log = use_mut_ref(|| Log { now: snapshot.now, ..Log::default() });
    let mut log = log.borrow_mut();

    let has_stepped = snapshot.jumps != log.jumps && snapshot.now != log.now && !snapshot.is_animated;
    log.jumps = snapshot.jumps;
    log.now = snapshot.now;
    if snapshot.hides_diagnosis() {
        // The log can be read again, and its earlier sentences explain what the question asks.
        log.announcements.clear();
    } else if has_stepped
        && let Some(text) = lab.history(|history| Some(history.until(snapshot.now).last()?.text(&*snapshot.view)))
    {
        log.add(text);
    }
    if let Some(focus) = focus.as_ref().filter(|_| !snapshot.hides_diagnosis()) {
        log.follow(&callouts(&lab, snapshot, focus), snapshot.is_animated);
    }

    html! {
        <div class="hide" role="log" aria-label="Announcements" aria-live="polite">
            { for log.announcements.iter().map(|(number, text)| html! { <p key={*number}>{ text }</p> }) }
        </div>
    }
}

/// Returns the callouts on screen: those of a directed step, or else those of the diagnosis.
fn callouts(lab: &Lab, snapshot: &Snapshot, focus: &TopicPartition) -> Vec<Callout> {
    let Some(step) = snapshot.course.as_ref().and_then(|course| course.directed.as_ref()) else {
        // A question's premise must not be explained. Its form announces the verdict.
        let has_question =
            snapshot.interview.is_some() || snapshot.course.as_ref().is_some_and(|course| course.active.is_some());
        return if has_question || snapshot.narrative.is_some() {
            Vec::new()
        } else {
            lab.narration(snapshot, focus).narratives.concat()
        };
    };
    let notes = step.picture.rows.iter().flat_map(|row| &row.notes).filter(|note| note.is_due);
    notes
        .map(|note| Callout { part: None, text: note.text.clone(), tone: note.tone, event: None, at: Some(note.at) })
        .collect()
}
