//! The search: runs the plans, tells findings from limits, and finds each finding's repair.

use std::{rc::Rc, sync::OnceLock};

use lab_common::{order::Order, sorted::SortedMap};
use lab_settings::{Key, Settings};

use crate::{
    Change, Finding, HarmKind, Plan, Repair, Report, narrative,
    plan::PLANS,
    repair,
    run::{self, Run},
    scenario, text,
};

/// How long a repair's narrative lasts beyond the time of the harm, which is enough for a retry.
const RECOVERY_MS: u64 = 2000;

/// A harm in a plan, under the subject with this index.
#[derive(Clone, Copy)]
struct Case {
    subject: usize,
    plan: &'static Plan,
    kind: HarmKind,
}

/// Calls a function once with each index below a number, on as many threads as it likes.
pub type Threads<'a> = &'a dyn Fn(usize, &(dyn Fn(usize) + Sync));

/// Searches the plans of up to `max_faults` faults under each of `subjects`. `on_progress` gets the report so far after
/// each simulation. `threads` make the search faster, and do not change its findings.
pub fn search(
    subjects: &[Settings],
    max_faults: u32,
    threads: Option<Threads>,
    on_progress: &mut dyn FnMut(&Report),
) -> Result<Report, String> {
    let all = PLANS.iter().filter(|plan| plan.faults <= max_faults);
    let applying = Vec::from_iter(all.filter(|plan| subjects.iter().any(|settings| plan.applies_to(settings))));
    let report = Report { max_faults, plans: applying.len(), ..Report::default() };
    let mut search = Search { subjects, threads, runs: SortedMap::new(), report, on_progress };

    subjects.iter().for_each(|settings| search.run_ahead(settings));
    let cases = search.run_plans(&applying)?;
    search.repair_all(cases)?;
    search.find_other_effects()?;
    search.report.is_complete = true;
    Ok(search.report)
}

struct Search<'a> {
    subjects: &'a [Settings],
    threads: Option<Threads<'a>>,
    /// The runs so far, by their plan and their scenario without faults.
    runs: SortedMap<(&'static str, String), Rc<Run>>,
    report: Report,
    on_progress: &'a mut dyn FnMut(&Report),
}

impl Case {
    fn of(finding: &Finding) -> Self {
        Self { subject: finding.subjects[0], plan: finding.plan(), kind: finding.harm.kind }
    }

    /// Fewer faults come first, then routine plans, and then worse harms.
    fn rank(self) -> impl Ord {
        (self.plan.faults, self.plan.is_rare, self.kind, self.plan.place)
    }

    fn has_harm_of(self, finding: &Finding) -> bool {
        finding.harm.kind == self.kind && finding.harm.place == self.plan.place
    }

    fn is_named_as(self, finding: &Finding) -> bool {
        finding.harm.kind == self.kind && finding.plan == self.plan.name
    }
}

fn keys_of(finding: &Finding) -> Option<Vec<Key>> {
    Some(finding.repair.as_ref()?.changes.iter().map(|change| change.key).collect())
}

impl Search<'_> {
    fn run(&mut self, settings: &Settings, plan: &'static Plan) -> Result<Rc<Run>, String> {
        let key = (plan.name, scenario::write(settings, plan));
        if let Some(run) = self.runs.get(&key) {
            return Ok(run.clone());
        }

        let run = Rc::new(run::run(&key.1, settings, plan)?);
        self.runs.insert(key, run.clone());
        self.report.runs += 1;
        (self.on_progress)(&self.report);
        Ok(run)
    }

    /// Runs all plans under `settings` at once, if there are threads. A run that fails does so again when it is needed.
    fn run_ahead(&mut self, settings: &Settings) {
        let Some(threads) = self.threads else { return };
        let plans = PLANS.iter().filter(|plan| plan.faults <= self.report.max_faults && plan.applies_to(settings));
        let jobs = plans.map(|plan| (plan, scenario::write(settings, plan), OnceLock::new()));
        let jobs = Vec::from_iter(jobs.filter(|(plan, start, _)| !self.runs.contains_key(&(plan.name, start.clone()))));

        threads(jobs.len(), &|index| {
            let (plan, start, result) = &jobs[index];
            result.get_or_init(|| run::run(start, settings, plan));
        });
        for (plan, start, result) in jobs {
            if let Some(Ok(run)) = result.into_inner() {
                self.runs.insert((plan.name, start), Rc::new(run));
                self.report.runs += 1;
            }
        }
        (self.on_progress)(&self.report);
    }

    /// Returns the harms of `plan` under `settings`, the worst first, that the recommended settings avoid.
    fn weaknesses(&mut self, settings: &Settings, plan: &'static Plan) -> Result<Vec<HarmKind>, String> {
        let mut kinds = Vec::from_iter(self.run(settings, plan)?.measures.harms.iter().map(|harm| harm.kind));
        if !kinds.is_empty() {
            let baseline = self.run(&Settings::recommended(), plan)?;
            kinds.retain(|kind| baseline.measures.harm(*kind).is_none());
        }
        Ok(kinds)
    }

    /// Runs every plan under the user's settings, and reports the first case of each harm. Returns all cases that are no limit.
    fn run_plans(&mut self, plans: &[&'static Plan]) -> Result<Vec<Case>, String> {
        let mut cases = Vec::new();
        for &plan in plans {
            for (subject, settings) in self.subjects.iter().enumerate().filter(|(_, it)| plan.applies_to(it)) {
                let weaknesses = self.weaknesses(settings, plan)?;
                for harm in &self.run(settings, plan)?.measures.harms {
                    let case = Case { subject, plan, kind: harm.kind };
                    if weaknesses.contains(&case.kind) {
                        cases.push(case);
                        if !self.report.findings.iter().any(|finding| case.has_harm_of(finding)) {
                            self.add(case)?;
                        }
                    } else if !self.report.limits.iter().any(|limit| case.is_named_as(limit)) {
                        let limit = self.finding(case)?;
                        self.report.limits.push(limit);
                    }
                }
            }
            self.report.plans_run += 1;
        }
        Ok(cases)
    }

    fn finding(&mut self, Case { subject, plan, kind }: Case) -> Result<Finding, String> {
        let settings = &self.subjects[subject];
        let run = self.run(settings, plan)?;
        let harm = run.measures.harm(kind).expect("the case comes from this run").clone();
        Ok(Finding {
            plan: plan.name.into(),
            subjects: vec![subject],
            narrative: narrative::narrate(&run, harm.at, text::ending(plan, &harm, &run.measures, settings))?,
            harm,
            measures: run.measures.clone(),
            scenario: run.scenario.clone(),
            repair: None,
        })
    }

    /// Adds the finding of `case` at its rank, and returns its index.
    fn add(&mut self, case: Case) -> Result<usize, String> {
        let finding = self.finding(case)?;
        let index = self.report.findings.partition_point(|other| Case::of(other).rank() <= case.rank());

        self.report.findings.insert(index, finding);
        (self.on_progress)(&self.report);
        Ok(index)
    }

    /// Leaves one finding for each harm and repair, with all subjects that need this repair.
    fn repair_all(&mut self, mut cases: Vec<Case>) -> Result<(), String> {
        cases.order_by_key(|case| case.rank());
        for case in cases {
            let listed =
                self.report.findings.iter().position(|it| case.is_named_as(it) && it.subjects[0] == case.subject);
            if listed.is_none() && self.is_repaired_already(case)? {
                continue;
            }

            let changes = self.fewest_changes(case)?;
            let is_same =
                |it: &Finding| case.is_named_as(it) && it.repair.as_ref().is_some_and(|it| it.changes == changes);
            if let Some(same) = self.report.findings.iter().position(is_same) {
                self.report.findings[same].subjects.push(case.subject);
                continue;
            }

            let repair = self.repair(case, changes)?;
            let index = listed.map_or_else(|| self.add(case), Ok)?;
            self.report.findings[index].repair = Some(repair);
        }
        Ok(())
    }

    /// Notes for each repair which other findings it removes from all of their subjects.
    fn find_other_effects(&mut self) -> Result<(), String> {
        let findings = self.report.findings.clone();
        for (index, finding) in findings.iter().enumerate() {
            let keys = keys_of(finding).unwrap_or_default();
            for (other_index, other) in findings.iter().enumerate().filter(|(other, _)| *other != index) {
                let mut is_removed = other.subjects.iter().all(|subject| finding.subjects.contains(subject));
                for &subject in &other.subjects {
                    is_removed = is_removed && self.removes(&keys, Case { subject, ..Case::of(other) })?;
                }

                if let Some(repair) = self.report.findings[index].repair.as_mut().filter(|_| is_removed) {
                    repair.also_removes.push(other_index);
                }
            }
        }
        Ok(())
    }

    fn is_repaired_already(&mut self, case: Case) -> Result<bool, String> {
        let alike =
            self.report.findings.iter().filter(|it| case.has_harm_of(it) && it.subjects.contains(&case.subject));
        for keys in Vec::from_iter(alike.filter_map(keys_of)) {
            if self.removes(&keys, case)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn repair(&mut self, case: Case, changes: Vec<Change>) -> Result<Repair, String> {
        let settings = &self.subjects[case.subject];
        let keys = Vec::from_iter(changes.iter().map(|change| change.key));
        let run = self.run(&repair::apply(settings, &keys).expect("the changes have been tried"), case.plan)?;

        let harm =
            self.run(settings, case.plan)?.measures.harm(case.kind).expect("the case comes from this run").clone();
        let end = harm.at.plus_ms(RECOVERY_MS).min(run.end);
        Ok(Repair {
            changes,
            narrative: narrative::narrate(&run, end, text::repaired_ending(&harm).into())?,
            scenario: run.scenario.clone(),
            measures: run.measures.clone(),
            also_removes: Vec::new(),
        })
    }

    /// Returns one change that repairs `case`, or else changes of which none can be left out.
    fn fewest_changes(&mut self, case: Case) -> Result<Vec<Change>, String> {
        let settings = &self.subjects[case.subject];
        let change = |key| Change { key, from: settings.get(key).value, to: repair::target(settings, key) };

        let [decisive, all] = repair::differences(settings);
        for &key in &decisive {
            if self.repairs(&[key], case)? {
                return Ok(vec![change(key)]);
            }
        }

        for mut keys in [decisive, all] {
            if !self.repairs(&keys, case)? {
                continue;
            }
            for key in keys.clone().into_iter().rev() {
                let fewer = Vec::from_iter(keys.iter().copied().filter(|other| *other != key));
                if self.repairs(&fewer, case)? {
                    keys = fewer;
                }
            }
            return Ok(keys.into_iter().map(change).collect());
        }
        Err(format!(
            "No change towards the recommended settings repairs the plan {}. Please report this.",
            case.plan.name
        ))
    }

    /// Whether changing `keys` removes the harm of `case`, and puts no other in its place.
    fn removes(&mut self, keys: &[Key], case: Case) -> Result<bool, String> {
        let settings = &self.subjects[case.subject];
        let Some(repaired) = repair::apply(settings, keys) else { return Ok(false) };

        let before = self.weaknesses(settings, case.plan)?;
        Ok(self.weaknesses(&repaired, case.plan)?.iter().all(|kind| *kind != case.kind && before.contains(kind)))
    }

    /// Whether changing `keys` removes the harm of `case`, and makes no other plan end worse.
    fn repairs(&mut self, keys: &[Key], case: Case) -> Result<bool, String> {
        let settings = &self.subjects[case.subject];
        let Some(repaired) = repair::apply(settings, keys) else { return Ok(false) };
        if !self.removes(keys, case)? {
            return Ok(false);
        }

        // A change can make further plans apply, as more replicas do.
        let max_faults = self.report.max_faults;
        self.run_ahead(&repaired);
        for plan in PLANS.iter().filter(|plan| plan.faults <= max_faults && plan.applies_to(&repaired)) {
            let before = if plan.applies_to(settings) { self.weaknesses(settings, plan)? } else { Vec::new() };
            let is_no_worse = |kind: &HarmKind| before.first().is_some_and(|worst| worst <= kind);
            if !self.weaknesses(&repaired, plan)?.iter().all(is_no_worse) {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
