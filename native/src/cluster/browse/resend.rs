//! The calls that preview, start, follow and stop the sending of stored records. A run belongs to the server, so it
//! continues when the page is closed, and the next visitor of its topic sees the result.

use std::{
    collections::HashMap,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use lab_browse::resend::{DescribeResend, Preview, PreviewResend, Run, RunState, StartResend, StopResend};
use tracing::warn;

use super::{Routes, Session, session::lock};
use crate::{
    base::failure::{Failure, Outcome},
    client::records::resend,
};

/// The time after which a preview's call returns what it has found.
const SLICE: Duration = Duration::from_millis(300);
const MAX_RUNNING: usize = 4;
/// The number of runs beyond which those that have finished are evicted.
const MAX_KEPT: usize = 100;

/// The latest run of each topic.
type Jobs = Mutex<HashMap<String, Arc<Job>>>;

struct Job {
    run: Mutex<Run>,
    is_stopping: AtomicBool,
}

impl Job {
    fn is_running(&self) -> bool {
        lock(&self.run).state == RunState::Running
    }
}

pub(super) fn routes(routes: Routes) -> Routes {
    let jobs = Arc::new(Jobs::default());
    let [started, described] = [jobs.clone(), jobs.clone()];
    routes
        .call(preview)
        .call(move |session, request| start(session, &started, request))
        .call(move |_, DescribeResend { topic }| Ok(lock(&described).get(&topic).map(|job| lock(&job.run).clone())))
        .call(move |_, request| {
            stop(&jobs, &request);
            Ok(())
        })
}

fn preview(session: &mut Session, PreviewResend(request): PreviewResend) -> Outcome<Preview> {
    let decoder = session.decoder(&request.topic, request.schemas, &request.formats)?;
    resend::preview(&session.browser.target()?, &request, &decoder, Instant::now() + SLICE)
}

fn start(session: &Session, jobs: &Jobs, StartResend { request, planned }: StartResend) -> Outcome<Run> {
    if request.until.is_none() {
        return Err(Failure::usage("a run needs the end that its preview found"));
    }
    let decoder = session.decoder(&request.topic, request.schemas, &request.formats)?;
    let target = session.browser.target()?;
    let connection = session.connection();
    let mut jobs = lock(jobs);
    if jobs.get(&request.topic).is_some_and(|job| job.is_running()) {
        return Err(Failure::usage(format!("records of {} are already being sent", request.topic)));
    }
    if jobs.values().filter(|job| job.is_running()).count() >= MAX_RUNNING {
        return Err(Failure::usage(format!("{MAX_RUNNING} runs are active")).next("Wait for one to finish."));
    }
    if jobs.len() >= MAX_KEPT {
        jobs.retain(|_, job| lock(&job.run).state != RunState::Finished);
    }
    let first = Run { planned, rest: Some(request.clone()), ..Run::default() };
    let job = Arc::new(Job { run: Mutex::new(first.clone()), is_stopping: AtomicBool::new(false) });
    jobs.insert(request.topic.clone(), job.clone());
    thread::spawn(move || {
        let run = resend::send(&target, &request, planned, &decoder, &mut |run| {
            lock(&job.run).clone_from(run);
            !job.is_stopping.load(Ordering::Relaxed)
        });
        if let Some(rest) = &run.rest {
            warn!("resending {}: {} To send the rest: {}", request.topic, run.summary(), rest.command(&connection));
        }
        *lock(&job.run) = run;
    });
    Ok(first)
}

fn stop(jobs: &Jobs, request: &StopResend) {
    let mut jobs = lock(jobs);
    match jobs.get(&request.topic) {
        Some(job) if !request.dismisses => job.is_stopping.store(true, Ordering::Relaxed),
        Some(job) if !job.is_running() => drop(jobs.remove(&request.topic)),
        Some(_) | None => {}
    }
}
