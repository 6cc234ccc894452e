//! The capacity calculator: a plan for a cluster, and the load that arithmetic predicts for it. [`Trial`] tests the
//! prediction in the simulator.

mod trial;

pub use self::trial::{Measured, Report, Trial};

/// The workload, and the cluster that is meant to carry it. Rates are in MB/s after compression.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Plan {
    pub rate: f64,
    /// The peak rate, as a multiple of the average.
    pub peak: f64,
    pub retention_days: f64,
    pub groups: f64,
    pub replicas: f64,
    pub brokers: f64,
    pub zones: f64,
    /// The rate at which one broker can send.
    pub network: f64,
    pub disk_tb: f64,
}

impl Default for Plan {
    fn default() -> Self {
        Self {
            rate: 50.0,
            peak: 2.0,
            retention_days: 3.0,
            groups: 4.0,
            replicas: 3.0,
            brokers: 3.0,
            zones: 3.0,
            network: 250.0,
            disk_tb: 16.0,
        }
    }
}

/// One input of the calculator.
pub struct Field {
    pub label: &'static str,
    pub min: f64,
    pub max: f64,
    pub is_whole: bool,
    pub of: fn(&mut Plan) -> &mut f64,
}

/// The calculator's inputs. The limits on counts and on the peak are those that a [`Trial`] can run in seconds.
pub const FIELDS: [Field; 9] = [
    Field { label: "Average MB/s", min: 0.1, max: 10_000.0, is_whole: false, of: |plan| &mut plan.rate },
    Field { label: "Peak factor", min: 1.0, max: 5.0, is_whole: false, of: |plan| &mut plan.peak },
    Field { label: "Retention, days", min: 0.01, max: 3650.0, is_whole: false, of: |plan| &mut plan.retention_days },
    Field { label: "Consumer groups", min: 1.0, max: 10.0, is_whole: true, of: |plan| &mut plan.groups },
    Field { label: "Replicas", min: 2.0, max: 5.0, is_whole: true, of: |plan| &mut plan.replicas },
    Field { label: "Brokers", min: 2.0, max: 9.0, is_whole: true, of: |plan| &mut plan.brokers },
    Field { label: "Zones", min: 2.0, max: 9.0, is_whole: true, of: |plan| &mut plan.zones },
    Field { label: "MB/s per broker", min: 1.0, max: 100_000.0, is_whole: false, of: |plan| &mut plan.network },
    Field { label: "Disk TB per broker", min: 0.01, max: 10_000.0, is_whole: false, of: |plan| &mut plan.disk_tb },
];

/// A situation that the cluster must handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Case {
    Average,
    Peak,
    ZoneLost,
}

impl Case {
    pub const ALL: [Self; 3] = [Self::Average, Self::Peak, Self::ZoneLost];

    pub fn label(self) -> &'static str {
        match self {
            Self::Average => "Average",
            Self::Peak => "Peak",
            Self::ZoneLost => "Peak, zone lost",
        }
    }
}

/// The mean traffic of a running broker, in MB/s.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Traffic {
    pub inbound: f64,
    pub outbound: f64,
}

const SECONDS_PER_DAY: f64 = 86_400.0;
const MB_PER_TB: f64 = 1_000_000.0;

impl Plan {
    /// Validates the plan.
    ///
    /// # Errors
    /// A value is outside its range, or the brokers cannot hold the replicas evenly.
    pub fn check(mut self) -> Result<(), String> {
        for Field { label, min, max, is_whole, of } in FIELDS {
            let value = *of(&mut self);
            if !(min..=max).contains(&value) || is_whole && value.fract() != 0.0 {
                let kind = if is_whole { "whole number" } else { "number" };
                return Err(format!("{label} must be a {kind} from {min} to {max}."));
            }
        }
        let Self { replicas, brokers, zones, .. } = self;
        if replicas > brokers {
            return Err(format!("{replicas} replicas need at least {replicas} brokers."));
        }
        if brokers % zones != 0.0 {
            return Err(format!("{brokers} brokers do not divide evenly among {zones} zones."));
        }
        Ok(())
    }

    /// Returns the size of all replicas together, in TB.
    pub fn storage_tb(&self) -> f64 {
        self.stored_tb(self.rate * self.replicas)
    }

    /// Returns the TB that accumulate until retention begins, if the disks grow by `rate` MB/s.
    fn stored_tb(&self, rate: f64) -> f64 {
        rate * self.retention_days * SECONDS_PER_DAY / MB_PER_TB
    }

    /// Each record arrives once at every running replica. It leaves its leader once for every running follower, and
    /// once for every group.
    pub fn traffic(&self, case: Case) -> Traffic {
        let rate = if case == Case::Average { self.rate } else { self.rate * self.peak };
        let running = if case == Case::ZoneLost { 1.0 - 1.0 / self.zones } else { 1.0 };
        let (brokers, replicas) = (self.brokers * running, self.replicas * running);
        Traffic { inbound: rate * replicas / brokers, outbound: rate * (replicas - 1.0 + self.groups) / brokers }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(plan: Plan) -> Report {
        let mut trial = Trial::new(plan).unwrap();
        loop {
            if let Some(report) = trial.advance().unwrap() {
                return report;
            }
        }
    }

    #[test]
    fn the_default_plan_has_the_textbook_figures() {
        let plan = Plan::default();
        assert_eq!(format!("{:.1}", plan.storage_tb()), "38.9");
        assert_eq!(plan.traffic(Case::Average), Traffic { inbound: 50.0, outbound: 100.0 });
        assert_eq!(plan.traffic(Case::ZoneLost).outbound.round(), 250.0);
    }

    #[test]
    fn invalid_plans_name_the_cause() {
        let error = |plan: Plan| plan.check().unwrap_err();
        assert!(error(Plan { rate: f64::NAN, ..Plan::default() }).starts_with("Average MB/s must be"));
        assert!(error(Plan { groups: 1.5, ..Plan::default() }).contains("whole number"));
        assert!(error(Plan { brokers: 4.0, ..Plan::default() }).contains("divide evenly"));
        assert!(error(Plan { replicas: 4.0, ..Plan::default() }).contains("at least 4 brokers"));
    }

    #[test]
    fn the_simulation_confirms_a_sufficient_plan() {
        let plan = Plan { brokers: 6.0, ..Plan::default() };
        let report = run(plan);
        let is_close = |measured: f64, estimated: f64| (0.9..1.2).contains(&(measured / estimated));
        assert!(is_close(report.storage_tb, plan.storage_tb()), "{report:?}");
        for (case, measured) in Case::ALL.into_iter().zip(&report.cases) {
            let estimate = plan.traffic(case);
            assert!(is_close(measured.traffic.inbound, estimate.inbound), "{case:?}: {report:?}");
            assert!(is_close(measured.traffic.outbound, estimate.outbound), "{case:?}: {report:?}");
            assert!(measured.keeps_up(), "{case:?}: {report:?}");
        }
        assert!(report.catch_up_seconds.is_some());
    }

    #[test]
    fn a_plan_for_the_peak_alone_falls_behind_without_a_zone() {
        let report = run(Plan { groups: 6.0, network: 290.0, ..Plan::default() });
        let keeps_up: Vec<bool> = report.cases.iter().map(Measured::keeps_up).collect();
        assert_eq!(keeps_up, [true, true, false], "{report:?}");
    }
}
