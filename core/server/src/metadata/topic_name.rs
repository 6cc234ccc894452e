//! Topic name validation (`org.apache.kafka.common.internals.Topic`).

const MAX_LENGTH: usize = 249;

/// Returns Kafka's error message for an invalid topic name, or `None` if the name is valid.
pub fn invalid(name: &str) -> Option<String> {
    let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    if name.is_empty() {
        Some("the empty string is not allowed".into())
    } else if name == "." || name == ".." {
        Some(format!("'{name}' is not allowed"))
    } else if name.encode_utf16().count() > MAX_LENGTH {
        Some(format!("the length of '{name}' is longer than the max allowed length {MAX_LENGTH}"))
    } else if !name.chars().all(allowed) {
        Some(format!("'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'"))
    } else {
        None
    }
}

/// Whether two different topic names would produce the same metric name, in which `.` is written as `_`.
pub fn collide(a: &str, b: &str) -> bool {
    let unified = |name: &str| name.replace('.', "_");
    a != b && a.contains(['.', '_']) && unified(a) == unified(b)
}
