//! The offsets file of `kafka-consumer-groups --export` and `--from-file` (Kafka: `CsvUtils`).

use lab_common::{id::TopicPartition, printable::printable, sorted::SortedMap};

use super::Offsets;

/// The length above which Kafka's CSV library quotes a field without examining it.
const MAX_UNQUOTED: usize = 24;
/// The most characters of the file that an error message repeats.
const MAX_EXCERPT: usize = 60;
/// The most offsets and groups in a file. In memory, each takes many times the length of its line.
const MAX_OFFSETS: usize = 1_000_000;
const MAX_GROUPS: usize = 100_000;

/// The offsets of groups in Kafka's CSV format. Each line is `GROUP,TOPIC,PARTITION,OFFSET`, or
/// `TOPIC,PARTITION,OFFSET` in a file for one group.
#[derive(Clone, Debug)]
pub struct OffsetsFile {
    groups: SortedMap<String, Offsets>,
}

impl OffsetsFile {
    /// Returns the line for one offset, with its line break.
    pub fn line(group: Option<&str>, partition: &TopicPartition, offset: i64) -> String {
        let field = |text: &str| match printable(text) {
            text if text.encode_utf16().count() > MAX_UNQUOTED || text.contains(|c| c <= ',' || c == '\\') => {
                format!("\"{}\",", text.replace('"', "\"\""))
            }
            text => format!("{text},"),
        };
        let (group, topic) = (group.map(field).unwrap_or_default(), field(&partition.topic));
        format!("{group}{topic}{},{offset}\n", partition.partition)
    }

    /// Parses a file's `text`. Lines without a group belong to `only_group`. The error names the line and its fault.
    pub fn parse(text: &str, only_group: Option<&str>) -> Result<Self, String> {
        Self::parse_within(text, only_group, MAX_OFFSETS, MAX_GROUPS)
    }

    fn parse_within(
        text: &str,
        only_group: Option<&str>,
        max_offsets: usize,
        max_groups: usize,
    ) -> Result<Self, String> {
        let lines = text.lines().flat_map(|line| line.split('\r'));
        // A spreadsheet pads its rows with separators.
        let lines = lines.map(|line| line.trim().trim_end_matches(','));

        let mut offsets = 0;
        let (mut groups, mut names_groups) = (SortedMap::<String, Offsets>::new(), None);
        for (line, number) in lines.zip(1..).filter(|(line, _)| !line.is_empty()) {
            // Only the group can contain a comma, so the line is split from the right.
            let mut fields: Vec<String> = line.rsplitn(4, ',').map(unquoted).collect();
            // As in Kafka, the first line decides the format of all.
            let has_group = *names_groups.get_or_insert(only_group.is_none() || fields.len() == 4);
            let group = if has_group { fields.pop() } else { only_group.map(str::to_owned) };
            let (partition, offset) = parse_offset(&fields, line).map_err(|why| {
                format!("line {number} is not {}TOPIC,PARTITION,OFFSET: {why}", if has_group { "GROUP," } else { "" })
            })?;

            let replaced = groups.entry(group.unwrap_or_default()).or_default().insert(partition, offset);
            offsets += usize::from(replaced.is_none());
            if offsets > max_offsets || groups.len() > max_groups {
                return Err(format!(
                    "line {number} exceeds the limit of {max_offsets} offsets or {max_groups} groups; split the file"
                ));
            }
        }
        Ok(Self { groups })
    }

    /// Returns the offsets of `group`, or `None` if the file has none.
    pub fn of(&self, group: &str) -> Option<&Offsets> {
        // `line` escapes the control characters of a group ID.
        self.groups.get(group).or_else(|| self.groups.get(printable(group).as_ref()))
    }
}

fn unquoted(field: &str) -> String {
    match field.trim().strip_prefix('"').and_then(|field| field.strip_suffix('"')) {
        Some(quoted) => quoted.replace("\"\"", "\""),
        None => field.trim().to_owned(),
    }
}

/// Parses the last three fields of `line`, which are given in reverse order.
fn parse_offset(fields: &[String], line: &str) -> Result<(TopicPartition, i64), String> {
    let excerpt = |text: &str| format!("\"{}\"", printable(&text.chars().take(MAX_EXCERPT).collect::<String>()));
    let [offset, index, topic] = fields else {
        return Err(match line.contains([';', '\t']) {
            true => "its fields must be separated by commas".into(),
            false => format!("{} has another number of fields", excerpt(line)),
        });
    };
    if topic.is_empty() || !topic.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte)) {
        return Err(format!("{} is not a topic name", excerpt(topic)));
    }
    if index.eq_ignore_ascii_case("partition") {
        return Err("the file must have no header".into());
    }
    let not_a_number =
        |what: &str, text: &str| format!("the {what} {} is not a whole number of 0 or more", excerpt(text));
    let partition = index.parse().ok().filter(|index| *index >= 0).ok_or_else(|| not_a_number("partition", index))?;
    let number = offset.parse().ok().filter(|offset| *offset >= 0).ok_or_else(|| not_a_number("offset", offset))?;
    Ok((TopicPartition::new(topic, partition), number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parsing_stops_at_the_line_that_exceeds_a_limit() {
        for text in ["a,t,0,1\na,t,1,1\na,t,2,1\nbad", "a,t,0,1\na,t,0,2\nb,t,0,1\nbad"] {
            let error = OffsetsFile::parse_within(text, None, 2, 1).unwrap_err();
            assert!(error.starts_with("line 3 exceeds"), "{error}");
        }
    }

    #[test]
    fn exported_lines_are_read_again() {
        let partition = TopicPartition::new("a-topic-with-a-very-long-name", 1);
        let exported = OffsetsFile::line(Some("a,\"b\""), &partition, 7);
        assert_eq!(exported, "\"a,\"\"b\"\"\",\"a-topic-with-a-very-long-name\",1,7\n");
        for group in ["a,\"b\"", " padded ", "two\nlines"] {
            let file = OffsetsFile::parse(&OffsetsFile::line(Some(group), &partition, 7), None).unwrap();
            assert_eq!(file.of(group), Some(&Offsets::from([(partition.clone(), 7)])));
        }
    }

    #[test]
    fn files_from_editors_and_spreadsheets_are_read() {
        let expected = Offsets::from([(TopicPartition::new("t", 0), 1), (TopicPartition::new("t", 1), 2)]);
        for text in ["t,0,1\r\nt,1,2\r\n", "t,0,1\rt,1,2\r", " t , 0 , 1\n\"t\",\"1\",\"2\"", "t,0,1,\n,,,\nt,1,2,"] {
            assert_eq!(OffsetsFile::parse(text, Some("g")).unwrap().of("g"), Some(&expected));
        }
    }

    #[test]
    fn an_invalid_line_is_named_with_its_fault() {
        for (line, why) in [
            ("t,0", "\"t,0\" has another number of fields"),
            ("t,0,1,200", "\"t,0,1,200\" has another number of fields"),
            ("t;0;1", "its fields must be separated by commas"),
            ("t,0,-1", "the offset \"-1\" is not a whole number of 0 or more"),
            ("t,x,1", "the partition \"x\" is not a whole number of 0 or more"),
            ("t\u{1b},0,1", "\"t\\u{1b}\" is not a topic name"),
            ("topic,partition,offset", "the file must have no header"),
        ] {
            let error = OffsetsFile::parse(&format!("t,0,1\r\n\n{line}"), Some("g")).unwrap_err();
            assert_eq!(error, format!("line 3 is not TOPIC,PARTITION,OFFSET: {why}"));
        }
        assert!(OffsetsFile::parse("t,0,1", None).unwrap_err().starts_with("line 1 is not GROUP,TOPIC,"));
    }
}
