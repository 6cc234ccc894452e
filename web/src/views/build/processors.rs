//! The cluster builder's short reference of the processors that an application's `steps` can contain.

use yew::prelude::*;

/// The cluster builder's help for processors, the steps that an application applies to each record. Each entry is
/// (examples, what they do). Examples are separated by ` · `.
const PROCESSORS: [(&str, &str); 12] = [
    ("filter value>0", "Keeps the records that match. The operators are =, !=, <, <=, >, >=, ~ (contains) and !~."),
    ("map paid {value} · select-key {word1} · replace old new", "Changes the value or the key."),
    ("split", "Turns each word of the value into a record."),
    ("parse · fail if key=ana", "Throws an exception: parse does so unless the value is a number."),
    ("wait 500", "Takes that many milliseconds."),
    ("count · sum · latest", "Aggregates by key in a state store, which the changelog topic backs up."),
    ("count window=5000 grace=0 · event-time {word1}", "Aggregates in tumbling windows, by the record's timestamp."),
    ("join customers", "Looks up the key in that topic, and sets {joined}."),
    ("encode amount:int · decode amount:int", "Serializes or deserializes the value, using the schema registry."),
    ("to payments · route payments if value>100", "Writes to a topic. After route, no further processor runs."),
    ("insert invoices · upsert invoices", "Writes a row to a table."),
    ("publish jobs", "Sends a message to a queue."),
];

pub(super) fn help() -> Html {
    let entry = |(examples, effect): (&'static str, &'static str)| {
        html! { <><dt>{ for examples.split(" · ").map(|it| html! { <code>{ it }</code> }) }</dt><dd>{ effect }</dd></> }
    };
    html! {
        <details class="processors">
            <summary>{ "Processors and error handling" }</summary>
            <p>{ "In steps, separate processors with a vertical bar, as in " }<code>{ "parse | insert invoices" }</code>
                { ". The source is topics, requests, table:NAME or queue:NAME." }</p>
            <dl>{ for PROCESSORS.map(entry) }</dl>
            <p>{ "A record that fails gets its attempts in place, then moves through the retry-topics to the dead-letter topic. \
                  Without a dead-letter topic, on-error decides. Add each topic, table and queue that you name." }</p>
        </details>
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::backend::Draft;

    #[test]
    fn every_example_is_a_valid_processor() {
        let declared = "topic orders\ntopic payments\ntopic customers\ntable invoices\nqueue jobs";
        for example in PROCESSORS.iter().flat_map(|(examples, _)| examples.split(" · ")) {
            let text = format!("{declared}\napplication T1 exactly-once=off steps=\"{example} | to payments\"");
            assert_eq!(Draft::new(&text).wrong(), None, "{example}");
        }
    }
}
