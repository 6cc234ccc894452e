//! The Sandbox's cluster. It stays in memory while the user visits other pages, together with the state of its panels.

use std::cell::{Cell, RefCell, RefMut};

use lab_diagnosis::moves::Preset;
use lab_runtime::{machine::Time, view::Action};

use super::{Lab, Snapshot, autosave::Autosave, open::SEED, round::ReplayedRound, run_until::RunTarget};
use crate::{
    base::route::SANDBOX,
    state::{
        backend::{Backend, Scenario, Session, Sim},
        model::screen::Screen,
        saved::run,
        settings::{Settings, less_motion},
        ui::Dock,
    },
};

/// The scenario that `#sandbox` opens. The scenario called `sandbox` stays as it is, because released links name it.
const DEFAULT_SCENARIO: &str = "shop";

thread_local! {
    /// The cluster that the Sandbox page showed last. It is kept so that the user can visit another page and return to
    /// the same run.
    static CURRENT: RefCell<Option<Lab>> = const { RefCell::new(None) };
    /// The preset whose link the user has just pressed.
    static CHOSEN: Cell<Option<&'static Preset>> = const { Cell::new(None) };
}

/// UI state that belongs to one cluster, such as the console's scrollback and which panels are open. It is stored with
/// the cluster, so it is not lost when the panels that show it are closed.
#[derive(Default)]
pub(crate) struct Workspace {
    /// The key under which this run of the free-play Sandbox is saved: its starting URL fragment, such as
    /// `scenario=groups`. `None` for lessons, practice interviews and live clusters.
    pub address: Option<String>,
    /// The simulated time at which a share link opened this run. `None` if no link was used, or if the link was created
    /// in this browser tab.
    pub shared_at: Option<Time>,
    /// The round of a challenge that this cluster replays, if any.
    pub round: Option<ReplayedRound>,
    pub preset: Option<&'static Preset>,
    pub dock: Option<Dock>,
    pub console: Screen,
    /// The user's unapplied edits to the scenario text in the Build dialog, where the user defines a cluster.
    pub draft: Option<String>,
}

impl Lab {
    pub(crate) fn workspace(&self) -> RefMut<'_, Workspace> {
        self.0.workspace.borrow_mut()
    }

    /// Returns the preset that the cluster runs, until an action or another setting may have changed what it does.
    pub(crate) fn untouched_preset(&self, snapshot: &Snapshot) -> Option<&'static Preset> {
        let is_harmless = |(_, action): &(Time, Action)| match action {
            Action::Produce { .. } => true,
            Action::Type { line } => lab_client::tool::is_inspection(line),
            _ => false,
        };
        let is_untouched =
            self.read(|state| state.backend.world().is_some_and(|it| it.actions().iter().all(is_harmless)));
        self.workspace().preset.filter(|_| is_untouched && snapshot.baseline.is_none())
    }

    /// Lets `preset` open on its subject, and play. Opened by its address alone, a scenario stays paused for scripts.
    pub(crate) fn play_when_opened(preset: &'static Preset) {
        CHOSEN.set(Some(preset));
        run::set_tools_open(false);
    }

    /// Opens the Sandbox page at the URL fragment `address`, and starts the simulation that this fragment describes
    /// from the beginning. Any run saved for that fragment is discarded.
    pub(crate) fn restart_at(&self, address: &str) {
        self.0.state.borrow_mut().autosave = None;
        CURRENT.take();
        run::remove(address);
        run::set_current(address);
        let location = gloo::utils::window().location();
        if location.hash().is_ok_and(|hash| hash.trim_start_matches('#') == address) {
            run::mark_history(address);
            let _ = location.reload();
        } else {
            let _ = location.set_hash(address);
        }
    }

    /// Opens the Sandbox for a URL fragment: `sandbox` for the default or last shown run, `scenario=...` for a given
    /// scenario, or `s=...` for a shared run. Returns the cluster, and an error or warning for the user if there is
    /// one.
    pub(super) fn open_sandbox(fragment: &str) -> (Self, Option<String>) {
        let opened = match run::to_resume(fragment) {
            Some(address) => Self::resume_run(&address),
            None => Self::start_run(fragment),
        };
        let (lab, message) = opened.unwrap_or_else(|error| {
            let fallback = Self::resume_run(&run::current()).or_else(|_| Self::start_run(SANDBOX));
            (fallback.expect("the default scenario exists").0, Some(format!("{error}. Opened the sandbox instead.")))
        });
        let address = lab.workspace().address.clone().unwrap_or_default();
        run::mark_history(&address);
        run::set_current(&address);
        CURRENT.set(Some(lab.clone()));
        (lab, message)
    }

    /// Resumes the Sandbox simulation that was started from the URL fragment `address`. Looks in memory, then in
    /// session storage, and otherwise starts it afresh. Also returns a warning for the user, if there is one.
    fn resume_run(address: &str) -> Result<(Self, Option<String>), String> {
        let in_memory = CURRENT.with_borrow(Clone::clone);
        let in_memory = in_memory.filter(|lab| lab.workspace().address.as_deref() == Some(address));
        let stored = || {
            let (session, head) = run::load(address)?;
            let mut sim = Sim::from_link(&session).ok()?;
            sim.restore_head(head);
            let lab = Self::of_run(sim, address);
            lab.0.state.borrow_mut().preview(head);
            Some(lab)
        };
        in_memory.or_else(stored).map_or_else(|| Self::start_run(address), |lab| Ok((lab, None)))
    }

    fn start_run(address: &str) -> Result<(Self, Option<String>), String> {
        run::remove(address);
        let (sim, warning) = match address.split_once('=') {
            Some(("s", link)) => {
                (Sim::from_link(link).map_err(|error| format!("This link cannot be opened: {error}"))?, None)
            }
            Some((_, scenario)) => {
                let sim = Sim::scenario(scenario, SEED)
                    .map_err(|error| format!("This scenario cannot be opened: {error}"))?;
                let warning = sim.world().scenario().warnings().first().map(|text| format!("Warning: {text}"));
                (sim, warning)
            }
            None => (Sim::scenario(DEFAULT_SCENARIO, SEED)?, None),
        };
        Ok((Self::of_run(sim, address), warning))
    }

    /// Creates the page's handle to `sim`, a free-play (Sandbox) simulation. The simulation is saved automatically
    /// under the URL fragment `address`.
    fn of_run(sim: Sim, address: &str) -> Self {
        let (session, unreached) = (sim.link(), sim.unreached());
        let lab = Self::new(Backend::Sim(Box::new(sim)));
        let recorded = Session::from_link(&session).ok();
        let preset = recorded.as_ref().and_then(|it| preset_of(&it.scenario));
        let is_chosen = CHOSEN.take().is_some_and(|chosen| Some(chosen) == preset);
        // A run in which the user has acted stays at the moment where it was left.
        let plays = (address == SANDBOX || is_chosen) && recorded.is_some_and(|it| it.actions.is_empty());

        lab.0.state.borrow_mut().autosave = Some(Autosave::new(address, session));
        if let Some(cursor) = unreached {
            lab.0.state.borrow_mut().playback.run_to(RunTarget::at(cursor));
        } else if plays && allows_motion() {
            let state = &mut *lab.0.state.borrow_mut();
            state.playback.press(true, state.backend.now());
            if preset.is_some_and(|preset| preset.name == DEFAULT_SCENARIO) {
                state.timeline.player.playhead.scheduler.borrow_mut().introduce_after(state.backend.now());
            }
        }

        *lab.workspace() =
            Workspace { address: Some(address.into()), shared_at: shared_at(address), preset, ..Workspace::default() };
        lab
    }
}

/// Returns the preset whose name or unedited text is `scenario`.
fn preset_of(scenario: &str) -> Option<&'static Preset> {
    let built_in = Scenario::built_in().iter().find(|(_, text)| *text == scenario);
    Preset::named(built_in.map_or(scenario, |(name, _)| name))
}

fn allows_motion() -> bool {
    // A cluster opens before the first render, which would apply the settings.
    Settings::load().apply();
    !less_motion()
}

fn shared_at(address: &str) -> Option<Time> {
    let link = address.strip_prefix("s=").filter(|_| !run::is_own(address))?;
    let link = link.split_once("&if=").map_or(link, |(link, _)| link);
    Some(Session::from_link(link).ok()?.cursor)
}
