//! Grades a JavaScript program against the simulator. The program runs in `static/challenge/runtime.js`.

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
};

use lab_grader::{
    Challenge,
    report::RoundReport,
    simulated::{Next, Simulation},
};
use lab_sim::sim::Session;
use wasm_bindgen_futures::spawn_local;

use crate::{
    base::{lenient::to_json, script::Script},
    state::library,
};

/// A round's result, and the session that replays its cluster unless the round was skipped.
pub(crate) type GradedRound = (RoundReport, Option<Session>);

/// A run in progress. Dropping it stops the program.
pub(crate) struct Grading(Rc<RunControl>);

#[derive(Default)]
struct RunControl {
    is_stopped: Cell<bool>,
    runtime: RefCell<Option<Script>>,
}

impl Grading {
    /// Runs `code` through every round. `on_round` receives each result, or else the error that ends the run.
    pub(crate) fn begin(
        challenge: Rc<Challenge>,
        code: String,
        seed: u64,
        on_round: impl Fn(Result<GradedRound, String>) + 'static,
    ) -> Self {
        let shared = Rc::new(RunControl::default());
        let grading = Self(Rc::clone(&shared));
        spawn_local(async move {
            let mut is_broken = false;
            for (index, round) in challenge.rounds.iter().enumerate() {
                let result = match is_broken {
                    true => Ok((lab_grader::skipped(round), None)),
                    false => shared.run_round(&challenge, index, seed, &code).await,
                };
                shared.dispose();
                if shared.is_stopped.get() {
                    return;
                }
                let Ok((report, _)) = &result else { return on_round(result) };
                is_broken |= report.stops_run();
                on_round(result);
            }
        });
        grading
    }
}

impl Drop for Grading {
    fn drop(&mut self) {
        self.0.is_stopped.set(true);
        self.0.dispose();
    }
}

impl RunControl {
    async fn run_round(
        &self,
        challenge: &Challenge,
        index: usize,
        seed: u64,
        code: &str,
    ) -> Result<GradedRound, String> {
        let module = library::import("challenge/runtime.js").await?;
        let runtime = module.call_async("createRuntime", &[code.into()]).await?;
        self.runtime.replace(Some(runtime.clone()));
        let mut simulation = Simulation::new(challenge, index, seed);
        while !self.is_stopped.get() {
            match simulation.advance() {
                Next::Step(step) => {
                    let reply = runtime.call_async("step", &[to_json(&step).into()]).await?;
                    let reply = serde_json::from_str(&reply.0.as_string().unwrap_or_default());
                    simulation.stepped(reply.map_err(|why| format!("the program's output is malformed ({why})"))?);
                }
                Next::Kill(run) => drop(runtime.call("kill", &[run.into()])?),
                Next::Done => {
                    let (report, session) = simulation.finish();
                    return Ok((report, Some(session)));
                }
            }
        }
        Err("the run was stopped".into())
    }

    fn dispose(&self) {
        if let Some(runtime) = self.runtime.take() {
            let _ = runtime.call("dispose", &[]);
        }
    }
}
