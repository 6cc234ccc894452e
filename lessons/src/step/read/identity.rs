//! Distinguishes numbers that identify something, which stay a band, from quantities, which are drawn as a line.

use crate::format::raw::RawLesson;

/// The properties, event fields and functions whose numbers are node IDs, or the numbers of partitions or directories.
const IDENTITIES: &str = "id ids node broker brokers leader previous coordinator voters replicas isr elr adding removing \
    by partition offsets_partition state_partition partition_of crc32_partition_of task_of tasks directory \
    future_directory producer_id";
/// The functions that return one or some of their arguments.
const SELECTORS: [&str; 10] = ["", "if", "first", "last", "min", "max", "sort", "reverse", "unique", "now"];
/// The most expressions that are followed, because invalid values may be defined by each other.
const MAX_FOLLOWED: usize = 200;

/// Whether the result of `expression` can be traced to an identity, such as a broker ID.
pub(super) fn is_identity(lesson: &RawLesson, expression: &str) -> bool {
    let mut unread = vec![expression];
    for _ in 0..MAX_FOLLOWED {
        let Some(text) = unread.pop().map(str::trim) else { break };
        let outer = outermost(text);
        let (head, inner) = match outer.rfind(['(', '[']).filter(|_| outer.ends_with([')', ']'])) {
            Some(open) => (&text[..open], &text[open + 1..text.len() - 1]),
            None => (text, ""),
        };
        let definition = lesson.facts.iter().chain(&lesson.live).find(|(name, _)| *name == text);

        if let Some(comma) = outer.find(',') {
            unread.extend([&text[..comma], &text[comma + 1..]]);
        } else if let Some(at) = outer.find(" for ") {
            let list = text[at..outer[at..].find(" if ").map_or(text.len(), |end| at + end)].split_once(" in ");
            let each = text[..at].trim();
            // A comprehension that only filters has the items of its list.
            unread.push(list.filter(|(item, _)| item.rsplit(' ').next() == Some(each)).map_or(each, |(_, list)| list));
        } else if outer.contains(['+', '-', '*', '/', '%', '=', '<', '>', '&', '|']) || outer.contains(" in ") {
            // Arithmetic gives a quantity, and a condition is not the result.
        } else if let Some((_, definition)) = definition {
            unread.push(definition.get_ref());
        } else if !inner.is_empty() && SELECTORS.contains(&head) {
            unread.push(inner);
        } else if outer.ends_with(']') {
            unread.push(head);
        } else if IDENTITIES.split(' ').any(|name| head.rsplit('.').next() == Some(name)) {
            return true;
        }
    }
    false
}

/// Returns `text` with the bytes inside brackets and strings blanked out.
fn outermost(text: &str) -> String {
    let mut outer = String::new();
    let mut depth = 0;
    let mut is_quoted = false;
    for byte in text.bytes() {
        is_quoted ^= byte == b'"';
        depth -= i32::from(!is_quoted && b")]}".contains(&byte));
        outer.push(if depth > 0 || is_quoted || !byte.is_ascii_graphic() { ' ' } else { char::from(byte) });
        depth += i32::from(!is_quoted && b"([{".contains(&byte));
    }
    outer
}
