//! The commands that move or stop time.

use lab_runtime::machine::Time;

use crate::{
    backend::{Ability, EventStep},
    lab::{Command, Lab},
};

/// The controls of time: the play bar, the timeline and the scrubbers.
#[derive(Clone)]
pub enum PlaybackCommand {
    Play,
    /// Pauses, and freezes the picture with its flights.
    Pause,
    /// Pauses, and settles the picture.
    Rest,
    /// Pauses if playing, and otherwise plays.
    Toggle,
    SetSpeed(f64),
    /// Changes to the next faster speed for 1, and to the next slower one for -1.
    ShiftSpeed(isize),
    /// Moves to a time that has been simulated.
    Seek(Time),
    /// Pauses at this screen time.
    Scrub(f64),
    /// Pauses at the next or previous event.
    Step(EventStep),
    /// Pauses a directed step at this time.
    SeekInStep(Time),
    /// Pauses a directed step at this share of its screen time.
    ScrubStep(f64),
    /// Moves to a directed step's next visible change, or to the previous one.
    StepThroughChanges {
        is_later: bool,
    },
    /// Pauses an embedded clip at this time.
    SeekInClip(Time),
    /// Pauses an embedded clip at this screen time.
    ScrubInClip(f64),
    /// Shows or hides routine traffic, such as heartbeats.
    ShowBackground(bool),
    /// Starts a new branch at the time on screen.
    Fork,
    SwitchBranch(usize),
}

impl Command for PlaybackCommand {
    type Output = ();

    fn run(self, lab: &Lab) {
        match self {
            Self::Play => lab.play(true),
            Self::Pause => lab.play(false),
            Self::Rest => lab.change(|state| state.playback.pause()),
            Self::Toggle => lab.play(!lab.read(|state| state.playback.is_playing())),
            Self::SetSpeed(speed) => lab.change(|state| state.playback.set_speed(speed)),
            Self::ShiftSpeed(by) => lab.change(|state| state.playback.shift_speed(by)),
            Self::Seek(to) => lab.seek(to),
            Self::Scrub(screen) => lab.scrub(screen),
            Self::Step(step) => lab.step(step),
            Self::SeekInStep(to) => lab.seek_in_step(to),
            Self::ScrubStep(share) => lab.scrub_step(share),
            Self::StepThroughChanges { is_later } => lab.move_in_step(&|course, backend| {
                _ = course.seek_on_screen(backend, &|scheduler, screen| scheduler.neighbour(screen, is_later))
            }),
            Self::SeekInClip(to) => lab.seek_in_clip(to),
            Self::ScrubInClip(screen) => lab.scrub_in_clip(screen),
            Self::ShowBackground(background) => lab.change(|state| state.timeline.set_background(background)),
            Self::Fork => lab.try_change(|state| state.backend.fork().map(|_| state.timeline.invalidate())),
            Self::SwitchBranch(branch) => lab.switch(branch),
        }
    }
}

impl Lab {
    pub(in crate::lab) fn play(&self, playing: bool) {
        if let Some(why) = self.cluster(|cluster| cluster.unavailable_reason(Ability::Rewind)) {
            return self.notify_error(why);
        }
        if playing {
            // Play cannot resume a halted simulation, so the reason is shown again.
            self.0.listeners.reset_halt();
        }
        self.change(|state| {
            state.playback.press(playing, state.backend.now());
            state.timeline.player.freeze();
        });
    }

    pub(in crate::lab) fn seek(&self, to: Time) {
        if let Some(why) = self.cluster(|cluster| cluster.unavailable_reason(Ability::Rewind)) {
            return self.notify_error(why);
        }
        self.change(|state| {
            state.playback.seek(&mut state.backend, to);
            state.timeline.note_jump();
        });
    }

    fn step(&self, step: EventStep) {
        if let Some(why) = self.cluster(|cluster| cluster.unavailable_reason(Ability::Rewind)) {
            return self.notify_error(why);
        }
        let stepped = self.change(|state| {
            state.playback.pause();
            if let Some(course) = &mut state.course {
                course.note_event_step();
            }
            state.timeline.step(&mut state.backend, step)
        });
        if let Some(why) = self.read(|state| state.backend.halted()).or(stepped.err()) {
            self.notify_error(why);
        }
    }

    pub(super) fn switch(&self, branch: usize) {
        self.try_change(|state| {
            state.playback.pause();
            state.timeline.note_other_run();
            state.backend.switch(branch)
        });
    }
}
