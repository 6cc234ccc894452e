//! An `aria-live="polite"` log of events for screen readers: at most one message per 1.5 s while playing, and one per
//! step otherwise.

use std::rc::Rc;

use yew::prelude::*;

use crate::state::{context::use_lab, lab::Snapshot};

/// The minimum wall-clock milliseconds between two screen reader announcements during playback.
const QUIET_MS: f64 = 1500.0;
/// The maximum number of announcements kept in the screen reader's live region. The oldest are removed.
const KEPT: usize = 20;

#[derive(Properties, PartialEq)]
pub struct AnnouncerProps {
    pub snapshot: Rc<Snapshot>,
}

#[derive(Default)]
struct Memory {
    position: usize,
    jumps: u64,
    last_ms: f64,
    count: usize,
}

#[component]
pub fn Announcer(props: &AnnouncerProps) -> Html {
    let lab = use_lab();
    let announcements = use_state(Vec::<(usize, AttrValue)>::new);
    let memory = use_mut_ref(Memory::default);
    {
        let announcements = announcements.clone();
        use_effect_with(props.snapshot.clone(), move |s: &Rc<Snapshot>| {
            let mut memory = memory.borrow_mut();
            let now_ms = js_sys::Date::now();
            let stepped = s.jumps != memory.jumps;
            if !stepped && now_ms - memory.last_ms < QUIET_MS {
                return;
            }
            let names = s.view.as_ref();
            let text = lab.history(|history| {
                let events = history.until(s.now);
                if stepped && !s.playing {
                    return events.last().map(|event| event.text(names));
                }
                let new = events.get(memory.position.min(events.len())..).unwrap_or_default();
                let notable: Vec<_> = new.iter().filter(|e| e.kind.is_interesting()).collect();
                let last = notable.last()?;
                let more = notable.len() - 1;
                Some(if more > 0 { format!("{}; {more} more changes", last.text(names)) } else { last.text(names) })
            });
            memory.position = s.position.0;
            memory.jumps = s.jumps;
            if let Some(text) = text {
                memory.last_ms = now_ms;
                memory.count += 1;
                let mut all = (*announcements).clone();
                all.push((memory.count, text.into()));
                let surplus = all.len().saturating_sub(KEPT);
                all.drain(..surplus);
                announcements.set(all);
            }
        });
    }
    html! {
        <div class="hide" role="log" aria-label="Announcements" aria-live="polite">
            { for announcements.iter().map(|(i, text)| html! { <p key={*i}>{ text }</p> }) }
        </div>
    }
}
