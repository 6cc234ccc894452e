//! Numbers the lines of a text, or of the difference between two texts.

use std::time::{Duration, Instant};

use lab_browse::schemas::Line;
use similar::{Algorithm, capture_diff_slices_deadline, group_diff_ops};

/// The number of unchanged lines that are shown before and after a change.
const CONTEXT: usize = 5;
/// The time after which the search settles for a difference that is correct, but longer than necessary.
const SEARCH_TIME: Duration = Duration::from_secs(1);

pub(super) fn whole(text: &str) -> Vec<Line> {
    (1..)
        .zip(text.lines())
        .map(|(number, text)| Line { old: Some(number), new: Some(number), text: text.into() })
        .collect()
}

/// Returns the changed lines with their context, and one line for each gap.
pub(super) fn between(old: &str, new: &str) -> Vec<Line> {
    let (old, new): (Vec<&str>, Vec<&str>) = (old.lines().collect(), new.lines().collect());
    // An item that becomes the last of a JSON list loses its comma, which is no change to the schema.
    let keys = |lines: &[&str]| lines.iter().map(|line| line.trim_end_matches(',').to_owned()).collect::<Vec<_>>();
    let deadline = Some(Instant::now() + SEARCH_TIME);
    let operations = capture_diff_slices_deadline(Algorithm::Patience, &keys(&old), &keys(&new), deadline);
    let gap = |count: usize| {
        let text = lab_common::text::count(count, "unchanged line");
        (count > 0).then_some(Line { old: None, new: None, text })
    };
    let (mut lines, mut shown) = (Vec::new(), 0);
    for change in group_diff_ops(operations, CONTEXT).iter().flatten().flat_map(|it| it.iter_changes(&old, &new)) {
        if let Some(index) = change.old_index() {
            lines.extend(gap(index - shown));
            shown = index + 1;
        }
        let text = change.new_index().map_or(change.value(), |index| new[index]).into();
        lines.push(Line { old: change.old_index().map(|it| it + 1), new: change.new_index().map(|it| it + 1), text });
    }
    lines.extend(gap(old.len() - shown));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(old: &str, new: &str) -> Vec<String> {
        let show = |Line { old, new, text }| format!("{} {} {text}", old.unwrap_or(0), new.unwrap_or(0));
        between(old, new).into_iter().map(show).collect()
    }

    #[test]
    fn a_difference_has_the_changes_their_context_and_the_gaps() {
        let old: String = (1..=40).map(|number| format!("line {number}\n")).collect();
        let lines = shown(&old, &old.replace("line 20\n", "twenty\nmore\n"));
        assert_eq!(lines[..2], ["0 0 14 unchanged lines", "15 15 line 15"]);
        assert_eq!(lines[6..10], ["20 0 line 20", "0 20 twenty", "0 21 more", "21 22 line 21"]);
        assert_eq!(lines[13..], ["25 26 line 25", "0 0 15 unchanged lines"]);
        assert_eq!(shown(&old, &old), ["0 0 40 unchanged lines"]);
    }

    #[test]
    fn a_comma_alone_is_no_change() {
        assert_eq!(shown("a\n]", "a,\nb\n]"), ["1 1 a,", "0 2 b", "2 3 ]"]);
    }
}
