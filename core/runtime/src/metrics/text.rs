//! Writes the metrics in the OpenMetrics text format.

use std::fmt::{self, Write};

use super::{Labels, MAX_SERIES, METRICS, Source};

/// Appends every metric of `sources` to `out`, without the final `# EOF`. A metric's series beyond [`MAX_SERIES`] are
/// omitted, and counted in `kafka_lab_omitted_series`.
pub fn write_text(sources: &[Source<'_>], out: &mut String) {
    let mut omitted = 0;
    for metric in METRICS {
        let (family, kind) = metric.name.strip_suffix("_total").map_or((metric.name, "gauge"), |it| (it, "counter"));
        let _ = writeln!(out, "# HELP {family} {}.\n# TYPE {family} {kind}", metric.help);
        let (mut count, mut prefix) = (0_usize, None);
        metric.for_each(sources, &mut |labels, value| {
            count += 1;
            if count <= MAX_SERIES {
                write_series(out, metric.name, labels, value, &mut prefix);
            }
        });
        omitted += count.saturating_sub(MAX_SERIES);
    }
    let name = "kafka_lab_omitted_series";
    let _ = writeln!(out, "# HELP {name} Series over the limit for one metric.\n# TYPE {name} gauge\n{name} {omitted}");
}

/// Writes one line. Successive lines usually differ only in their partition and value, so `prefix` keeps the text before
/// those, with the labels that it holds.
fn write_series<'a>(
    out: &mut String,
    name: &str,
    labels: Labels<'a>,
    value: i64,
    prefix: &mut Option<(Labels<'a>, String)>,
) {
    let shared = Labels { partition: None, ..labels };
    prefix.take_if(|(known, _)| *known != shared);
    out.push_str(&prefix.get_or_insert_with(|| (shared, format!("{name}{{{shared}"))).1);
    let _ = match labels.partition {
        Some(partition) => writeln!(out, ",partition=\"{partition}\"}} {value}"),
        None => writeln!(out, "}} {value}"),
    };
}

impl fmt::Display for Labels<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "node=\"{}\"", self.node.0)?;
        for (name, value) in [("consumergroup", self.group), ("topic", self.topic), ("current_state", self.state)] {
            match value {
                // A group ID may be any text.
                Some(value) if value.contains(['\\', '"', '\n']) => {
                    let escaped = value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
                    write!(f, ",{name}=\"{escaped}\"")?;
                }
                Some(value) => write!(f, ",{name}=\"{value}\"")?,
                None => {}
            }
        }
        self.partition.map_or(Ok(()), |partition| write!(f, ",partition=\"{partition}\""))
    }
}

#[cfg(test)]
mod tests {
    use lab_common::id::{NodeId, TopicPartition};

    use super::*;
    use crate::view::{BrokerView, GroupView, UnservedRecords, UnservedView};

    #[test]
    fn a_record_that_several_brokers_have_set_aside_counts_once() {
        let brokers = [(1, 5, 8), (1, 5, 9), (2, 5, 7)].map(|(leader_epoch, start_offset, end_offset)| {
            let unserved = vec![UnservedRecords {
                leader_epoch,
                start_offset,
                end_offset,
                records: end_offset.abs_diff(start_offset),
            }];
            let unserved = vec![UnservedView { partition: TopicPartition::new("t", 0), topic_id: None, unserved }];
            BrokerView { unserved, stats: Some(Box::default()), ..BrokerView::default() }
        });
        let sources: Vec<_> = (1..)
            .zip(&brokers)
            .map(|(id, it)| Source { node: NodeId(id), broker: Some(it), controller: None })
            .collect();

        let mut text = String::new();
        write_text(&sources, &mut text);
        let series: Vec<_> = text.lines().filter_map(|it| it.strip_prefix("kafka_lab_unserved_records")).collect();
        assert_eq!(series, [r#"{node="1"} 3"#, r#"{node="2"} 1"#, r#"{node="3"} 2"#]);
    }

    #[test]
    fn group_ids_are_escaped_and_series_are_bounded() {
        let committed = (0..MAX_SERIES as i32 + 2).map(|index| (TopicPartition::new("t", index), 7)).collect();
        let group = GroupView { id: "a\"\\\nb".into(), committed, ..GroupView::default() };
        let broker = BrokerView { groups: vec![group], ..BrokerView::default() };
        let mut text = String::new();
        write_text(&[Source { node: NodeId(1), broker: Some(&broker), controller: None }], &mut text);
        let offsets: Vec<_> = text.lines().filter(|it| it.starts_with("kafka_consumergroup_current_offset")).collect();
        assert!(offsets[0].ends_with(r#"{node="1",consumergroup="a\"\\\nb",topic="t",partition="0"} 7"#));
        assert_eq!(offsets.len(), MAX_SERIES);
        assert!(text.ends_with("kafka_lab_omitted_series 2\n"));
    }
}
