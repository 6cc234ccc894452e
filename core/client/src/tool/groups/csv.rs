//! The offsets file of `--export` and `--from-file` (Kafka: `CsvUtils`). Each line is `GROUP,TOPIC,PARTITION,OFFSET`,
//! without the group if the command names exactly one.

use std::collections::BTreeMap;

use lab_common::{id::TopicPartition, printable::printable};

use crate::tool::admin::Offsets;

/// The length above which Kafka's CSV library quotes a field without examining it.
const MAX_UNQUOTED: usize = 24;

pub(super) fn line(group: Option<&str>, partition: &TopicPartition, offset: i64) -> String {
    let field = |text: &str| match printable(text) {
        text if text.len() > MAX_UNQUOTED || text.contains(|c| c <= ',') => {
            format!("\"{}\",", text.replace('"', "\"\""))
        }
        text => format!("{text},"),
    };
    format!("{}{}{},{offset}\n", group.map(field).unwrap_or_default(), field(&partition.topic), partition.partition)
}

/// Returns the offsets of each group in `text`. Lines without a group belong to `only_group`.
pub(super) fn parse(text: &str, only_group: Option<&str>) -> Result<BTreeMap<String, Offsets>, String> {
    let mut groups: BTreeMap<String, Offsets> = BTreeMap::new();
    for (line, number) in text.lines().zip(1..).filter(|(line, _)| !line.trim().is_empty()) {
        let Some((group, partition, offset)) = parse_line(line, only_group) else {
            let group = if only_group.is_some() { "" } else { "GROUP," };
            return Err(format!("line {number} is not {group}TOPIC,PARTITION,OFFSET"));
        };
        groups.entry(group).or_default().insert(partition, offset);
    }
    Ok(groups)
}

/// Parses from the right, because only the group can contain a comma.
fn parse_line(line: &str, only_group: Option<&str>) -> Option<(String, TopicPartition, i64)> {
    let unquoted = |field: &str| match field.strip_prefix('"').and_then(|field| field.strip_suffix('"')) {
        Some(quoted) => quoted.replace("\"\"", "\""),
        None => field.to_owned(),
    };
    let mut fields = line.rsplitn(4, ',').map(unquoted);
    let offset = fields.next()?.trim().parse().ok().filter(|offset| *offset >= 0)?;
    let (index, topic) = (fields.next()?.trim().parse().ok()?, fields.next()?);
    let group = fields.next().or_else(|| only_group.map(str::to_owned))?;
    Some((group, TopicPartition::new(&topic, index), offset))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exported_lines_are_read_again() {
        let partition = TopicPartition::new("a-topic-with-a-very-long-name", 1);
        let exported = line(Some("a,\"b\""), &partition, 7);
        assert_eq!(exported, "\"a,\"\"b\"\"\",\"a-topic-with-a-very-long-name\",1,7\n");
        assert_eq!(parse(&exported, None).unwrap()["a,\"b\""], Offsets::from([(partition, 7)]));
    }

    #[test]
    fn an_invalid_line_is_named() {
        for text in ["t,0,1\r\n\nt,0", "t,0,1\n\nt,0,-1", "t,0,1\n\nt,x,1"] {
            assert_eq!(parse(text, Some("g")).unwrap_err(), "line 3 is not TOPIC,PARTITION,OFFSET");
        }
        assert_eq!(parse("t,0,1", None).unwrap_err(), "line 1 is not GROUP,TOPIC,PARTITION,OFFSET");
    }
}
