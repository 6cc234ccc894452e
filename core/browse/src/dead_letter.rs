//! Reads the headers with which frameworks describe a failed record: its original position, and the cause.

use serde::{Deserialize, Serialize};

/// A record that a framework has moved to a dead-letter or retry topic.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeadLetter {
    pub source: Source,
    /// The topic of the original record.
    pub topic: String,
    pub partition: Option<i32>,
    pub offset: Option<i64>,
    /// The group or connector that failed to process it.
    pub consumer: Option<String>,
    /// The number of attempts, if the framework reports it.
    pub attempts: Option<i64>,
    /// The innermost exception with its message, or else the framework's own message.
    pub cause: String,
    pub stack_trace: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    #[default]
    Spring,
    CloudStream,
    Quarkus,
    Connect,
    Streams,
    ShareGroup,
    /// An application of the lab's scenarios.
    Lab,
}

impl Source {
    pub fn name(self) -> &'static str {
        match self {
            Self::Spring => "Spring for Apache Kafka",
            Self::CloudStream => "Spring Cloud Stream",
            Self::Quarkus => "Quarkus",
            Self::Connect => "Kafka Connect",
            Self::Streams => "Kafka Streams",
            Self::ShareGroup => "a share group",
            Self::Lab => "an application of Kafka Lab",
        }
    }
}

/// The names of one framework's headers. A name is empty if the framework has no such header.
struct Convention {
    source: Source,
    order: Order,
    /// The names of all headers that it adds. One that ends in `-` or `.` stands for all that start with it.
    added: &'static [&'static str],
    /// The beginning of the names that end in `topic`, `partition` and `offset`.
    origin: &'static str,
    consumer: &'static str,
    attempts: &'static str,
    /// The names of the exception's class, message and stack trace. Spring has a second set for a key's exception.
    exceptions: &'static [[&'static str; 3]],
}

/// How a framework arranges the sets of headers of a record that has failed several times.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Order {
    NewestLast,
    NewestFirst,
    /// The newest set is first, but names the previous retry topic. Only the oldest names the original record.
    Retries,
}

/// A record that goes back with `delayed-retry-count` would skip its retries.
const QUARKUS_ADDED: &[&str] = &["dead-letter-", "delayed-retry-", "deserialization-failure-"];

/// A record that goes back with `retry_topic-attempts` would skip its retries.
const SPRING_ADDED: &[&str] = &[
    "kafka_dlt-",
    "kafka_original-",
    "kafka_exception-",
    "kafka_key-exception-",
    "retry_topic-",
    "kafka_deliveryAttempt",
    "kafka_listenerInfo",
    "springDeserializerExceptionKey",
    "springDeserializerExceptionValue",
];

const CONVENTIONS: [Convention; 9] = [
    // `DeadLetterPublishingRecoverer`
    Convention {
        source: Source::Spring,
        order: Order::NewestLast,
        added: SPRING_ADDED,
        origin: "kafka_dlt-original-",
        consumer: "kafka_dlt-original-consumer-group",
        attempts: "",
        exceptions: &[
            ["kafka_dlt-exception-fqcn", "kafka_dlt-exception-message", "kafka_dlt-exception-stacktrace"],
            ["kafka_dlt-key-exception-fqcn", "kafka_dlt-key-exception-message", "kafka_dlt-key-exception-stacktrace"],
        ],
    },
    // `DeadLetterPublishingRecovererFactory`, for retry topics
    Convention {
        source: Source::Spring,
        order: Order::NewestLast,
        added: SPRING_ADDED,
        origin: "kafka_original-",
        consumer: "kafka_dlt-original-consumer-group",
        attempts: "",
        exceptions: &[
            ["kafka_exception-fqcn", "kafka_exception-message", "kafka_exception-stacktrace"],
            ["kafka_key-exception-fqcn", "kafka_key-exception-message", "kafka_key-exception-stacktrace"],
        ],
    },
    // `KafkaMessageChannelBinder`
    Convention {
        source: Source::CloudStream,
        order: Order::NewestLast,
        added: &[
            "x-original-topic",
            "x-original-partition",
            "x-original-offset",
            "x-original-timestamp",
            "x-original-timestamp-type",
            "x-exception-",
        ],
        origin: "x-original-",
        consumer: "",
        attempts: "",
        exceptions: &[["x-exception-fqcn", "x-exception-message", "x-exception-stacktrace"]],
    },
    // SmallRye Reactive Messaging's `KafkaDeadLetterQueue`
    Convention {
        source: Source::Quarkus,
        order: Order::NewestFirst,
        added: QUARKUS_ADDED,
        origin: "dead-letter-",
        consumer: "",
        attempts: "",
        exceptions: &[
            ["dead-letter-cause-class-name", "dead-letter-cause", ""],
            ["dead-letter-exception-class-name", "dead-letter-reason", ""],
        ],
    },
    // SmallRye Reactive Messaging's `KafkaDelayedRetryTopic`, which also writes the dead letter after the last retry
    Convention {
        source: Source::Quarkus,
        order: Order::Retries,
        added: QUARKUS_ADDED,
        origin: "delayed-retry-",
        consumer: "",
        attempts: "delayed-retry-count",
        exceptions: &[
            ["delayed-retry-cause-class-name", "delayed-retry-cause", ""],
            ["delayed-retry-exception-class-name", "delayed-retry-reason", ""],
        ],
    },
    // KIP-298
    Convention {
        source: Source::Connect,
        order: Order::NewestLast,
        added: &["__connect.errors."],
        origin: "__connect.errors.",
        consumer: "__connect.errors.connector.name",
        attempts: "",
        exceptions: &[[
            "__connect.errors.exception.class.name",
            "__connect.errors.exception.message",
            "__connect.errors.exception.stacktrace",
        ]],
    },
    // KIP-1034
    Convention {
        source: Source::Streams,
        order: Order::NewestLast,
        added: &["__streams.errors."],
        origin: "__streams.errors.",
        consumer: "",
        attempts: "",
        exceptions: &[["__streams.errors.exception", "__streams.errors.message", "__streams.errors.stacktrace"]],
    },
    // KIP-1191
    Convention {
        source: Source::ShareGroup,
        order: Order::NewestLast,
        added: &["__dlq.errors."],
        origin: "__dlq.errors.",
        consumer: "__dlq.errors.group",
        attempts: "__dlq.errors.delivery.count",
        exceptions: &[["", "__dlq.errors.message", ""]],
    },
    Convention {
        source: Source::Lab,
        order: Order::NewestLast,
        added: &["original-topic", "original-partition", "original-offset", "attempts", "exception", "retry-at"],
        origin: "original-",
        consumer: "",
        attempts: "attempts",
        exceptions: &[["exception", "", ""]],
    },
];

/// A header's name and value.
pub type Header<'a> = (&'a [u8], Option<&'a [u8]>);

impl DeadLetter {
    /// Returns the description in `headers`, if they name an original topic.
    ///
    /// A record that has failed several times may have several sets of headers. The cause is that of the last failure.
    pub fn of(headers: &[Header<'_>]) -> Option<Self> {
        let convention = last_convention(headers)?;
        let newest = if convention.order == Order::NewestLast { headers } else { first_set(headers, convention) };
        let history = if convention.order == Order::Retries { headers } else { newest };

        let mut origins = history.iter().rev().filter_map(|header| origin_in(*header));
        let (_, topic) = origins.find(|(it, _)| it.origin == convention.origin)?;
        let position = |name: &str| integer(history, &format!("{}{name}", convention.origin)).filter(|it| *it >= 0);

        let mut exceptions =
            convention.exceptions.iter().map(|names| names.map(|name| text(newest, name).unwrap_or_default()));
        let [class, message, stack_trace] =
            exceptions.find(|it| it.iter().any(|it| !it.is_empty())).unwrap_or_default();
        let cause = match exceptions_in(&stack_trace).pop() {
            Some(innermost) if innermost.is_cause => innermost.heading,
            _ if class.is_empty() || message.is_empty() => class + &message,
            _ => format!("{class}: {message}"),
        };
        Some(Self {
            source: convention.source,
            topic: topic.into(),
            partition: position("partition").and_then(|number| number.try_into().ok()),
            offset: position("offset"),
            consumer: text(newest, convention.consumer),
            // Quarkus counts only the retries.
            attempts: integer(history, convention.attempts)
                .map(|count| count.saturating_add(i64::from(convention.order == Order::Retries))),
            cause,
            stack_trace,
        })
    }

    /// Whether the framework has added the header `name`, so that the original record did not have it.
    pub fn has_added(&self, name: &str) -> bool {
        let mut added = CONVENTIONS.iter().filter(|it| it.source == self.source).flat_map(|it| it.added);
        added.any(|it| if it.ends_with(['-', '.']) { name.starts_with(it) } else { name == *it })
    }

    /// Returns the cause without the exception's package, for a table.
    pub fn short_cause(&self) -> &str {
        without_package(&self.cause)
    }
}

/// Returns an exception's class and message without the class's package. Other text stays as it is.
pub fn without_package(exception: &str) -> &str {
    let class = exception.split(':').next().unwrap_or_default();
    let is_class = class.chars().all(|c| c.is_alphanumeric() || "._$".contains(c)) && !class.ends_with('.');
    &exception[class.rfind('.').filter(|_| is_class).map_or(0, |dot| dot + 1)..]
}

/// Returns the framework that has handled the last failure.
fn last_convention(headers: &[Header<'_>]) -> Option<&'static Convention> {
    let mut named = headers.iter().filter_map(|header| Some(origin_in(*header)?.0));
    let last = named.clone().next_back()?;
    match last.order {
        Order::NewestLast => Some(last),
        Order::NewestFirst | Order::Retries => named.find(|it| it.source == last.source),
    }
}

/// Returns the headers before the first one that `convention` repeats. A later set must not supply what the first
/// lacks, such as the cause of an exception.
fn first_set<'a>(headers: &'a [Header<'a>], convention: &Convention) -> &'a [Header<'a>] {
    let topic = format!("{}topic", convention.origin);
    let repeated_at = |name: &str| {
        let mut indexes = (0..headers.len()).filter(|index| !name.is_empty() && headers[*index].0 == name.as_bytes());
        indexes.nth(1)
    };

    let names = convention.exceptions.iter().flatten().copied().chain([topic.as_str()]);
    &headers[..names.filter_map(repeated_at).min().unwrap_or(headers.len())]
}

fn last_value<'a>(headers: &[Header<'a>], name: &str) -> Option<&'a [u8]> {
    headers.iter().rfind(|(it, _)| !name.is_empty() && *it == name.as_bytes())?.1
}

fn text(headers: &[Header<'_>], name: &str) -> Option<String> {
    last_value(headers, name).map(|value| String::from_utf8_lossy(value).into_owned())
}

fn integer(headers: &[Header<'_>], name: &str) -> Option<i64> {
    binary_number(name.as_bytes(), last_value(headers, name)?).or_else(|| text(headers, name)?.parse().ok())
}

/// Returns the topic that `header` names as a record's origin, if it is such a header.
pub fn original_topic(header: Header<'_>) -> Option<&str> {
    origin_in(header).map(|(_, topic)| topic)
}

fn origin_in((name, value): Header<'_>) -> Option<(&'static Convention, &str)> {
    let origin = name.strip_suffix(b"topic")?;
    let convention = CONVENTIONS.iter().find(|it| it.origin.as_bytes() == origin)?;
    Some((convention, str::from_utf8(value?).ok().filter(|topic| is_topic_name(topic))?))
}

/// Kafka's rule, from `Topic.validate`.
fn is_topic_name(text: &str) -> bool {
    (1..=249).contains(&text.len()) && text.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
}

/// Returns the number in a header that Spring writes as big-endian bytes.
pub fn binary_number(name: &[u8], value: &[u8]) -> Option<i64> {
    let name = str::from_utf8(name).ok()?;
    let is_number = ["-partition", "-offset", "-timestamp", "-attempts"].iter().any(|end| name.ends_with(end));
    let is_springs = SPRING_ADDED.iter().chain(&["x-original-"]).any(|start| name.starts_with(start));
    // Other producers write the same headers as text.
    if !is_number || !is_springs || value.len() > 8 || value.iter().all(u8::is_ascii_digit) {
        return None;
    }
    let (first, rest) = value.split_first()?;
    Some(rest.iter().fold(i64::from(*first as i8), |number, byte| number << 8 | i64::from(*byte)))
}

/// One exception of a Java stack trace.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Exception<'a> {
    /// The class and the message, which may have several lines.
    pub heading: String,
    /// Whether it caused the exception before it.
    pub is_cause: bool,
    /// The lines below the heading, including those of suppressed exceptions.
    pub frames: Vec<&'a str>,
}

/// Splits the output of Java's `Throwable.printStackTrace` into its exceptions, outermost first.
pub fn exceptions_in(stack_trace: &str) -> Vec<Exception<'_>> {
    let mut exceptions: Vec<Exception<'_>> = Vec::new();
    for line in stack_trace.lines() {
        match (line.strip_prefix("Caused by: "), exceptions.last_mut()) {
            (Some(heading), _) => {
                exceptions.push(Exception { heading: heading.into(), is_cause: true, frames: vec![] })
            }
            (None, None) => exceptions.push(Exception { heading: line.into(), ..Exception::default() }),
            (None, Some(last)) if last.frames.is_empty() && !line.starts_with('\t') => {
                last.heading.push('\n');
                last.heading.push_str(line);
            }
            (None, Some(last)) => last.frames.push(line.strip_prefix('\t').unwrap_or(line)),
        }
    }
    exceptions
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRACE: &str = "a.Outer: failed\n\tat a.A.b(A.java:1)\n\tSuppressed: a.Other\n\tCaused by: a.Noise\n\
                         Caused by: a.b.Inner: bad\ninput\n\tat a.A.c(A.java:2)\n\t... 1 more\n";

    fn parse(headers: &[(&str, &[u8])]) -> Option<DeadLetter> {
        DeadLetter::of(&Vec::from_iter(headers.iter().map(|(name, value)| (name.as_bytes(), Some(*value)))))
    }

    #[test]
    fn the_cause_is_the_innermost_exception_that_was_not_suppressed() {
        let letter = parse(&[("__streams.errors.topic", b"t"), ("__streams.errors.stacktrace", TRACE.as_bytes())]);
        assert_eq!(letter.unwrap().short_cause(), "Inner: bad\ninput");
        assert_eq!(Vec::from_iter(exceptions_in(TRACE).iter().map(|it| it.frames.len())), [3, 2]);
        let letter = parse(&[("__dlq.errors.topic", b"t"), ("__dlq.errors.message", b"Offset rejected by client.")]);
        assert_eq!(letter.unwrap().short_cause(), "Offset rejected by client.");
    }

    #[test]
    fn the_last_failure_counts() {
        let letter = parse(&[
            ("__connect.errors.topic", b"first"),
            ("kafka_dlt-original-topic", b"second"),
            ("kafka_dlt-original-offset", &[0; 8]),
            ("kafka_dlt-original-topic", b"third"),
            ("kafka_dlt-original-offset", &4712_i64.to_be_bytes()),
        ]);
        let letter = letter.unwrap();
        assert_eq!((letter.topic.as_str(), letter.partition, letter.offset), ("third", None, Some(4712)));
        assert!(letter.has_added("retry_topic-attempts") && !letter.has_added("__connect.errors.topic"));
    }

    #[test]
    fn quarkus_puts_the_last_failure_first() {
        let parse_text = |prefix: &str, text: &str| {
            let pairs = text.split(' ').map(|pair| pair.split_once('=').unwrap());
            let pairs = Vec::from_iter(pairs.map(|(name, value)| (format!("{prefix}{name}"), value)));
            parse(&Vec::from_iter(pairs.iter().map(|(name, value)| (name.as_str(), value.as_bytes())))).unwrap()
        };
        let sets = "exception-class-name=New reason=new topic=second partition=1 offset=7 \
                    exception-class-name=Old reason=old cause-class-name=Inner cause=older topic=first partition=0 offset=3";

        let letter = parse_text("dead-letter-", sets);
        assert_eq!((letter.cause.as_str(), letter.topic.as_str(), letter.offset), ("New: new", "second", Some(7)));

        let letter = parse_text("delayed-retry-", &format!("{sets} count=0 count=1"));
        assert_eq!((letter.cause.as_str(), letter.topic.as_str(), letter.offset), ("New: new", "first", Some(3)));
        assert!(letter.attempts == Some(2) && letter.has_added("delayed-retry-count"), "{letter:?}");
    }

    #[test]
    fn a_position_may_be_binary_or_text() {
        for (start, offset) in
            [("x-original", &12_i64.to_be_bytes()[..]), ("x-original", b"12"), ("dead-letter", b"12")]
        {
            let letter = parse(&[(&format!("{start}-topic"), b"t"), (&format!("{start}-offset"), offset)]).unwrap();
            assert!(letter.offset == Some(12) && letter.has_added(&format!("{start}-offset")), "{letter:?}");
        }
    }

    #[test]
    fn invalid_headers_name_nothing() {
        assert_eq!(parse(&[("kafka_dlt-original-topic", b"a/b"), ("topic", b"t")]), None);
        for partition in [&b""[..], &[0xff; 4], &[1; 8], &[0; 9]] {
            let letter = parse(&[("kafka_dlt-original-topic", b"t"), ("kafka_dlt-original-partition", partition)]);
            assert_eq!(letter.unwrap().partition, None);
        }
    }
}
