//! The metrics that the dashboard samples.

use std::collections::BTreeMap;

use lab_core::{
    id::NodeId,
    metrics::{Labels, Metric, Source},
    view::ClusterView,
};

/// The dashboard's metrics at one instant. `None` means that no running node reports the metric.
#[derive(Debug, PartialEq)]
pub(crate) struct Sample {
    pub seconds: f64,
    pub under_replicated: Option<i64>,
    pub under_min_isr: Option<i64>,
    pub offline: Option<i64>,
    pub active_controllers: Option<i64>,
    pub fenced: Option<i64>,
    pub leaders: BTreeMap<NodeId, i64>,
    /// Each broker's count of the records that were appended to topics other than the internal ones.
    pub records: BTreeMap<NodeId, i64>,
    pub lags: BTreeMap<String, i64>,
}

impl Sample {
    pub(crate) fn of(view: &ClusterView) -> Self {
        let sources = Source::running(view);
        let total = |name| sum_by(&sources, name, |_| Some(())).remove(&());
        let is_internal = |labels: &Labels<'_>| labels.topic.is_some_and(|topic| topic.starts_with("__"));
        Self {
            seconds: view.at.as_ms() as f64 / 1000.0,
            under_replicated: total("underreplicatedpartitions"),
            under_min_isr: total("underminisrpartitioncount"),
            offline: total("offlinepartitionscount"),
            active_controllers: total("activecontrollercount"),
            fenced: total("fencedbrokercount"),
            leaders: sum_by(&sources, "leadercount", |labels| Some(labels.node)),
            records: sum_by(&sources, "messagesin_total", |labels| (!is_internal(labels)).then_some(labels.node)),
            lags: sum_by(&sources, "consumergroup_lag", |labels| labels.group.map(String::from)),
        }
    }

    /// Returns the records per second since `before`. A counter restarts at zero with its broker.
    pub(crate) fn rate(&self, before: &Self) -> Option<i64> {
        let increase = |(node, count): (&NodeId, &i64)| Some((count - before.records.get(node)?).max(0));
        let records = self.records.iter().filter_map(increase).reduce(|a, b| a + b)?;
        Some((records as f64 / (self.seconds - before.seconds)).round() as i64)
    }
}

/// Sums a metric's series by `key`, omitting those that have none.
fn sum_by<K: Ord>(sources: &[Source<'_>], name: &str, key: impl Fn(&Labels<'_>) -> Option<K>) -> BTreeMap<K, i64> {
    let mut sums = BTreeMap::new();
    Metric::named(name).expect("the dashboard's metrics exist").for_each(sources, &mut |labels, value| {
        key(&labels).into_iter().for_each(|key| *sums.entry(key).or_default() += value);
    });
    sums
}
