//! The commands that a cluster's picture sends.

use std::rc::Rc;

use lab_diagnosis::moves::Move;
use lab_picture::frame::Focus;
use lab_runtime::{machine::Time, view::Action};

use crate::lab::{Command, Lab, NarrativeScope, Replay};

/// The controls of the Sandbox, and of any other picture of a cluster. A rejection becomes a notification.
#[derive(Clone)]
pub enum SandboxCommand {
    /// Performs an action, such as killing a broker.
    Act(Action),
    /// Performs an action, and resumes playback to show its effect.
    ActAndPlay(Action),
    /// Performs a suggested move, and plays what follows.
    MakeMove(Box<Move>),
    /// Cancels the move that is waiting for its moment.
    CancelMove,
    /// Plays the run with the narrative of a finding of Break my settings.
    Narrate(Rc<Replay>),
    /// Extends the timeline of a resumed run to the time that it had reached before.
    Preview(Time),
    StopAutosave,
    /// Sets what the picture on screen can draw.
    SetFocus(Option<Focus>),
    /// Sets which narratives the picture on screen shows.
    SetNarrativeScope(Option<NarrativeScope>),
}

impl Command for SandboxCommand {
    type Output = ();

    fn run(self, lab: &Lab) {
        match self {
            Self::Act(action) => {
                if let Err(error) = lab.act(&action) {
                    lab.notify_error(error);
                }
            }
            Self::ActAndPlay(action) => lab.act_on_scene(&action),
            Self::MakeMove(next) => {
                next.actions.iter().for_each(|action| lab.act_on_scene(action));
                if let Some(deferred) = &next.deferred {
                    lab.defer(deferred);
                }
                if next.wait_ms > 0 {
                    lab.change(|state| state.playback.skip_to(state.backend.now().plus_ms(next.wait_ms)));
                }
            }
            Self::CancelMove => lab.change(|state| state.waiting = None),
            Self::Narrate(replay) => lab.narrate(replay),
            Self::Preview(head) => lab.0.state.borrow_mut().preview(head),
            Self::StopAutosave => lab.0.state.borrow_mut().autosave = None,
            Self::SetFocus(focus) => lab.set_focus(focus),
            Self::SetNarrativeScope(scope) => lab.set_narrative_scope(scope),
        }
    }
}

impl Lab {
    /// Performs `action` and resumes playback to show its effect.
    pub(in crate::lab) fn act_on_scene(&self, action: &Action) {
        // Resume first. On a paused cluster the action would complete its step immediately, and nothing would pause
        // playback again.
        let was_playing = self.read(|state| state.playback.is_playing());
        self.change(|state| state.playback.resume(&state.backend));
        if let Err(why) = self.act(action) {
            self.change(|state| state.playback.set_playing(was_playing));
            self.notify_error(why);
        }
    }
}
