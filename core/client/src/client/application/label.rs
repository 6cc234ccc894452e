//! Describes processors in plain English, for readers who do not know the scenario language.

use lab_common::text::exact_duration;
use lab_runtime::view::JoinKind;

use super::{
    expression::{Condition, Field, Template},
    step::{Fold, Join, Processor, Step, Window},
};

impl Step {
    /// Returns an instruction about one record, such as "Write it to payments if its value is over 0".
    pub(super) fn label(&self) -> String {
        let action = match &self.processor {
            Processor::Filter(passes) => format!("Keep it only if {}", condition(passes)),
            Processor::Map(value) => format!("Set the value to {}", template(value)),
            Processor::SelectKey(key) => format!("Set the key to {}", template(key)),
            Processor::Replace(old, new) => format!("Replace “{old}” with “{new}”"),
            Processor::Split => "Split it into words".into(),
            Processor::Parse => "Parse the value as a number".into(),
            Processor::Fail(exception) => format!("Throw {exception}"),
            Processor::Wait(ms) => format!("Work for {}", exact_duration(*ms as i64)),
            Processor::EventTime(time) => match time.fields.first() {
                Some((_, source)) => format!("Take the event time from {}", field(*source)),
                None => format!("Set the event time to {} ms", time.tail),
            },
            Processor::Aggregate(fold, window) => aggregate(*fold, *window),
            Processor::Join(join) => label_join(join),
            Processor::Stage(stage) => stage.label(),
            Processor::Encode(schema) => format!("Serialize with the schema {}", schema.description()),
            Processor::Decode(schema) => format!("Deserialize with the schema {}", schema.description()),
            Processor::To(topic) => format!("Write it to {topic}"),
            Processor::Route(topic) => format!("Divert it to {topic}"),
            Processor::Write { tables, upsert: true } => format!("Upsert into {}", tables.join(" and ")),
            Processor::Write { tables, upsert: false } => format!("Insert into {}", tables.join(" and ")),
            Processor::Publish(queue) => format!("Publish it to {queue}"),
        };
        if self.condition.0.is_empty() { action } else { format!("{action} if {}", condition(&self.condition)) }
    }
}

fn aggregate(fold: Fold, window: Option<Window>) -> String {
    let action = match fold {
        Fold::Count => "Count by key",
        Fold::Sum => "Sum by key",
        Fold::Latest => "Keep the latest value of each key",
    };
    match window {
        None => action.into(),
        Some(Window { size_ms, grace_ms: 0 }) => format!("{action} in {} windows", exact_duration(size_ms)),
        Some(Window { size_ms, grace_ms }) => {
            format!("{action} in {} windows, with {} of grace", exact_duration(size_ms), exact_duration(grace_ms))
        }
    }
}

fn label_join(Join { topic, kind, is_left, window }: &Join) -> String {
    let verb = if *is_left { "Left-join" } else { "Join" };
    match window {
        Some(window) => format!("{verb} it with {topic} within {}", exact_duration(window.size_ms)),
        None if *kind == JoinKind::GlobalTable => format!("{verb} it with the global table {topic}"),
        None => format!("{verb} it with the table {topic}"),
    }
}

fn field(field: Field) -> String {
    match field {
        Field::Key => "its key",
        Field::Value => "its value",
        Field::Topic => "its topic",
        Field::Partition => "its partition",
        Field::Offset => "its offset",
        Field::Id => "its event ID",
        Field::Attempt => "the attempt",
        Field::Joined => "the joined value",
        Field::Word(number) => return format!("word {number} of its value"),
    }
    .into()
}

fn template(template: &Template) -> String {
    let quoted = |text: &str| Some(text.trim()).filter(|text| !text.is_empty()).map(|text| format!("“{text}”"));
    let fields = template.fields.iter().flat_map(|(literal, source)| [quoted(literal), Some(field(*source))]);
    fields.chain([quoted(&template.tail)]).flatten().collect::<Vec<_>>().join(" plus ")
}

fn condition(condition: &Condition) -> String {
    let comparison = |(source, operator, literal): &(Field, &str, String)| {
        let relation = match *operator {
            "=" => "is",
            "!=" => "is not",
            "~" => "contains",
            "!~" => "does not contain",
            "<" => "is under",
            "<=" => "is at most",
            ">" => "is over",
            _ => "is at least",
        };
        format!("{} {relation} {literal}", field(*source))
    };
    condition.0.iter().map(comparison).collect::<Vec<_>>().join(" and ")
}

#[cfg(test)]
mod tests {
    use super::super::step::parse_steps;

    #[test]
    fn labels_have_no_scenario_syntax() {
        let text = "map rejected if word2=jam | map paid {value} | event-time {value}000 | count window=10000 grace=5000 \
                    | encode amount:long unit:string=EUR";
        let labels: Vec<String> = parse_steps(text).unwrap().iter().map(|step| step.label()).collect();
        let expected = [
            "Set the value to “rejected” if word 2 of its value is jam",
            "Set the value to “paid” plus its value",
            "Take the event time from its value",
            "Count by key in 10 s windows, with 5 s of grace",
            "Serialize with the schema amount (long), unit (string, default EUR)",
        ];
        assert_eq!(labels, expected);
    }
}
