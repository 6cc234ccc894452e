//! Checks of a scenario as a whole: its total size and load, and topics that it uses without declaring them.

use lab_common::sorted::{SortedMap, SortedSet};
use lab_runtime::view::Action;

use super::Scenario;
use crate::{
    goal::closest,
    sim::limits::{MAX_PARTITIONS, check_load},
};

impl Scenario {
    pub(super) fn check_totals(&self) -> Result<(), String> {
        self.check_group_configs()?;
        self.security.check()?;
        self.check_mirror()?;
        let partitions: i64 = self.topics.iter().map(|topic| i64::from(topic.partitions)).sum();
        if partitions > MAX_PARTITIONS {
            return Err(format!("the topics have {partitions} partitions in total; write at most {MAX_PARTITIONS}"));
        }
        // A producer's later load on a topic replaces its earlier one, so only the heaviest counts.
        let mut heaviest: SortedMap<_, (u32, u32)> = SortedMap::new();
        let bytes = |(rate, size): (u32, u32)| (u64::from(rate) * u64::from(size), rate);
        for load in &self.loads {
            let known = heaviest.entry((load.producer, &load.topic)).or_default();
            *known = std::cmp::max_by_key(*known, (load.records_per_second, load.size_bytes), |load| bytes(*load));
        }
        let traffic = self.traffic.iter().map(|traffic| ((1000 / traffic.every_ms) as u32, 0));
        check_load(heaviest.into_values().chain(traffic)).map_err(|why| format!("the scenario {why}"))
    }

    /// Returns a warning for each setting that does not take effect as it is written, and for each topic that receives
    /// traffic or load but is never created. The latter is not an error, because the user may create it later.
    pub fn warnings(&self) -> Vec<String> {
        let actions = self.accidents.iter().flat_map(|accident| &accident.one_of).flatten();
        let created =
            actions.filter_map(|a| if let Action::CreateTopic { topic, .. } = a { Some(topic) } else { None });
        let declared: SortedSet<&String> = self.topics.iter().map(|topic| &topic.name).chain(created).collect();
        let used: SortedSet<&String> = self
            .traffic
            .iter()
            .filter(|traffic| !traffic.producers.is_empty())
            .map(|traffic| &traffic.topic)
            .chain(self.loads.iter().map(|load| &load.topic))
            .collect();
        let warning = |topic: &&String| {
            let advice = match closest(topic, declared.iter().map(|name| name.as_str())) {
                Some(known) => format!("did you mean {known:?}?"),
                None => "declare it with a `topic` line, or create it while the cluster runs".into(),
            };
            format!("records are sent to topic {topic:?}, which the scenario does not declare; {advice}")
        };
        self.setting_warnings().into_iter().chain(used.difference(&declared).map(warning)).collect()
    }
}
