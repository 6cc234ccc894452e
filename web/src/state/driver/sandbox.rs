//! Chooses the Sandbox's run. It stays in memory while the user visits other pages, and in session storage across a reload.

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
};

use lab_diagnosis::moves::Preset;
use lab_runtime::machine::Time;

use super::ctx;
use crate::{
    base::route::{self, SANDBOX},
    state::{
        backend::{Session, Sim},
        lab::{Lab, Replay, SandboxCommand, simulate},
        saved::run,
        settings::Settings,
        ui::Dock,
    },
};

thread_local! {
    /// The cluster that the Sandbox page showed last. It is kept so that the user can visit another page and return to
    /// the same run.
    static CURRENT: RefCell<Option<Lab>> = const { RefCell::new(None) };
    /// The preset whose link the user has just pressed.
    static CHOSEN: Cell<Option<&'static Preset>> = const { Cell::new(None) };
    /// The narrative whose link the user has just pressed, with that address.
    static NARRATIVE: RefCell<Option<(String, Rc<Replay>)>> = const { RefCell::new(None) };
}

/// Lets the run at `address` play with the narrative of `replay` when it opens.
pub(crate) fn narrate_when_opened(address: &str, replay: Rc<Replay>) {
    let address = address.trim_start_matches('#');
    run::mark_own(address);
    NARRATIVE.set(Some((address.into(), replay)));
    run::set_tools_open(false);
}

/// Lets `preset` open on its subject, and play. Opened by its address alone, a scenario stays paused for scripts.
pub(crate) fn play_when_opened(preset: &'static Preset) {
    CHOSEN.set(Some(preset));
    run::set_tools_open(false);
}

/// Opens the Sandbox page at the URL fragment `address`, and starts the simulation that this fragment describes
/// from the beginning. Any run saved for that fragment is discarded.
pub(crate) fn restart_at(lab: &Lab, address: &str) {
    lab.send(SandboxCommand::StopAutosave);
    CURRENT.take();
    run::remove(address);
    run::set_current(address);
    let location = gloo::utils::window().location();
    let fragment = run::fragment_of(address);
    if location.hash().is_ok_and(|hash| hash.trim_start_matches('#') == fragment) {
        run::mark_history(address);
        let _ = location.reload();
    } else {
        let _ = location.set_hash(fragment);
    }
}

/// Opens the Sandbox for a URL fragment: `sandbox` for the default or last shown run, `scenario=...` for a given
/// scenario, or `s=...` for a shared run. Returns the cluster, and an error or warning for the user if there is
/// one.
pub(super) fn open(fragment: &str) -> (Lab, Option<String>) {
    let (fragment, commands) = route::split_console(fragment);
    let opened = match run::to_resume(fragment) {
        Some(address) => resume_run(&address),
        // Pressing a preset again leads back to what the user did there.
        None if CHOSEN.get().is_some() && has_work(fragment) => resume_run(fragment),
        None => start_run(&vacant_address(fragment)),
    };
    let (lab, message) = opened.unwrap_or_else(|error| {
        let fallback = resume_run(&run::current()).or_else(|_| start_run(SANDBOX));
        (fallback.expect("the default scenario exists").0, Some(format!("{error}. Opened the sandbox instead.")))
    });
    if let Some((_, replay)) = NARRATIVE.take().filter(|(address, _)| address == fragment) {
        lab.send(SandboxCommand::Narrate(replay));
    }
    if commands.is_some() {
        run::set_tools_open(true);
        lab.workspace().dock = Some(Dock::Console);
        lab.workspace().prepared_commands = commands;
    }

    let address = lab.workspace().address.clone().unwrap_or_default();
    run::mark_history(&address);
    run::set_current(&address);
    CURRENT.set(Some(lab.clone()));
    (lab, message)
}

/// Resumes the Sandbox simulation that was started from the URL fragment `address`. Looks in memory, then in
/// session storage, and otherwise starts it afresh. Also returns a warning for the user, if there is one.
fn resume_run(address: &str) -> Result<(Lab, Option<String>), String> {
    let in_memory = CURRENT.with_borrow(Clone::clone);
    let in_memory = in_memory.filter(|lab| lab.workspace().address.as_deref() == Some(address));
    let stored = || {
        let (session, head) = run::load(address)?;
        let mut sim = Sim::from_link(&session).ok()?;
        sim.restore_head(head);
        run::load_branches(address).iter().for_each(|branches| sim.restore_branches(branches));
        let lab = of_run(sim, address);
        lab.send(SandboxCommand::Preview(head));
        Some(lab)
    };
    in_memory.or_else(stored).map_or_else(|| start_run(address), |lab| Ok((lab, None)))
}

/// Whether a run is stored under `address` in which something was done.
fn has_work(address: &str) -> bool {
    let session = run::load(address).and_then(|(link, _)| Session::from_link(&link).ok());
    session.is_some_and(|it| !it.actions.is_empty()) || run::load_branches(address).is_some()
}

/// Returns the address under which a new run of `fragment` can be stored. The Back button still leads to earlier ones.
fn vacant_address(fragment: &str) -> String {
    run::addresses(fragment).find(|address| !has_work(address)).expect("the numbers have no end")
}

fn start_run(address: &str) -> Result<(Lab, Option<String>), String> {
    run::remove(address);
    let (sim, warning) = simulate(run::fragment_of(address))?;
    Ok((of_run(sim, address), warning))
}

fn of_run(sim: Sim, address: &str) -> Lab {
    // A cluster opens before the first render, which would apply the settings.
    Settings::load().apply();
    let lab = Lab::of_run(&ctx(), sim, address, CHOSEN.take());
    lab.workspace().shared_at = shared_at(run::fragment_of(address));
    lab
}

fn shared_at(address: &str) -> Option<Time> {
    let link = address.strip_prefix("s=")?;
    if run::is_own(address) {
        return None;
    }
    let link = link.split_once("&if=").map_or(link, |(link, _)| link);
    Some(Session::from_link(link).ok()?.cursor)
}
