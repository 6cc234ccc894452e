//! The goal function `metric`, which reads the values that `/metrics` exports.

use lab_runtime::metrics::{Labels, METRICS, Metric, Source};

use super::{Expr, GoalError, Value, closest, expr::Node, functions::Call};

/// The labels by which `metric` can select series.
pub(super) const LABELS: &[&str] = &["node", "topic", "partition", "group"];

impl Expr {
    /// Whether the expression reads at least one metric, and nothing else about the cluster, as an alert rule must.
    pub fn reads_only_metrics(&self) -> bool {
        let (mut has_metric, mut has_other) = (false, false);
        self.visit(&mut |expr| match &expr.node {
            Node::Call { on: None, name, .. } if name == "metric" => has_metric = true,
            Node::Call { on: None, name, .. } if name == "min" || name == "max" => {}
            Node::Call { .. } | Node::Name(_) | Node::Field(..) | Node::Event { .. } => has_other = true,
            _ => {}
        });
        has_metric && !has_other
    }
}

/// Returns the sum of the matching series of the running nodes, or `None` if there is no such series.
pub(super) fn sum(call: &Call<'_, '_>) -> Result<Option<i64>, GoalError> {
    let (mut name, mut at, mut requested) = (String::new(), 0, Vec::new());
    for arg in call.args {
        let value = arg.value.value(call.scope)?;
        match &arg.name {
            Some(label) => requested.push((label.as_str(), value)),
            None => (name, at) = (value.to_string(), arg.value.at),
        }
    }
    let metric = Metric::named(&name).or_else(|| in_stored_goal(&name)).ok_or_else(|| unknown(at, &name))?;
    let sources = Source::running(&call.scope.evidence.view);
    let (mut sum, mut series) = (None, 0);
    metric.for_each(&sources, &mut |labels, value| {
        series += 1;
        if requested.iter().all(|(name, requested)| label(&labels, name) == *requested) {
            sum = Some(value.saturating_add(sum.unwrap_or(0)));
        }
    });
    call.scope.budget.spend(series)?;
    Ok(sum)
}

/// Returns the metric that `name` meant in a lesson or link that was stored with release 0.8.0 or earlier.
fn in_stored_goal(name: &str) -> Option<&'static Metric> {
    let mut renamed = ["current_epoch", "current_leader", "high_watermark", "log_end_offset"].into_iter();
    let is_meant = |ending: &&str| {
        let stored = format!("_kafka_server_raftmetrics_{}", ending.replace('_', ""));
        stored.ends_with(&format!("_{name}"))
    };
    Metric::named(&format!("raftmetrics_{}", renamed.find(is_meant)?))
}

fn label(labels: &Labels<'_>, name: &str) -> Value {
    match name {
        "node" => labels.node.into(),
        "topic" => labels.topic.into(),
        "partition" => labels.partition.into(),
        _ => labels.group.into(),
    }
}

fn unknown(at: usize, name: &str) -> GoalError {
    let suffixes = |full: &'static str| full.match_indices('_').map(move |(at, _)| &full[at + 1..]).chain([full]);
    let known = METRICS.iter().flat_map(|metric| suffixes(metric.name)).filter(|it| Metric::named(it).is_some());
    let cure =
        closest(name, known).map_or_else(|| "use a name from /metrics".into(), |it| format!("did you mean {it:?}?"));
    GoalError::new(at, format!("no single metric is named {name:?}"), cure)
}
