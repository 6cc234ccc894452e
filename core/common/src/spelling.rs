//! Finds the name that a user meant, for messages such as "did you mean".

/// Returns the one of the `known` names that is the fewest [`edits`] from `name`, and at most `max_edits`. Case and
/// punctuation do not count. Of equally near names, it returns the first in alphabetical order.
pub fn nearest<'a>(name: &str, known: impl IntoIterator<Item = &'a str>, max_edits: usize) -> Option<&'a str> {
    let name = plain(name);
    let near = known.into_iter().filter_map(|known| Some((edits(&name, &plain(known), max_edits)?, known)));
    near.min().map(|(_, known)| known)
}

/// Returns how many characters must be inserted, deleted, replaced or exchanged to turn `a` into `b`, or `None` if
/// that is more than `max_edits`.
pub fn edits(a: &str, b: &str, max_edits: usize) -> Option<usize> {
    // The distance is at least the difference in length, so a very long text costs no comparisons.
    if a.chars().count().abs_diff(b.chars().count()) > max_edits {
        return None;
    }
    Some(strsim::damerau_levenshtein(a, b)).filter(|edits| *edits <= max_edits)
}

fn plain(name: &str) -> String {
    name.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_name_within_the_limit_is_meant() {
        for (name, max_edits, meant) in [
            ("akcs", 1, Some("acks")),
            ("LINGER_MS", 0, Some("linger.ms")),
            ("lingr", 2, None),
            ("lingr", 3, Some("linger.ms")),
            ("ack", 1, Some("acks")),
        ] {
            assert_eq!(nearest(name, ["rack", "linger.ms", "acks"], max_edits), meant, "{name}");
        }
    }
}
