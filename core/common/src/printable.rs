//! Makes text from clients safe to print on a terminal or in a log line.

use std::borrow::Cow;

/// Escapes control characters, line breaks included, as `\n` or `\u{1b}`. All other text is unchanged.
pub fn printable(text: &str) -> Cow<'_, str> {
    if !text.contains(needs_escape) {
        return Cow::Borrowed(text);
    }
    let mut escaped = String::with_capacity(text.len() + 8);
    for c in text.chars() {
        if needs_escape(c) {
            escaped.extend(c.escape_default());
        } else {
            escaped.push(c);
        }
    }
    Cow::Owned(escaped)
}

/// Whether `c` must be escaped: a control character, a Unicode line or paragraph separator, or a bidirectional override
/// that reorders the rest of a line.
fn needs_escape(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::printable;

    #[test]
    fn only_control_characters_change() {
        assert_eq!(printable("a\x1b[2J\r\nb\t\u{9b}\u{202e}"), r"a\u{1b}[2J\r\nb\t\u{9b}\u{202e}");
        assert_eq!(printable(r#"däta "名" \n"#), r#"däta "名" \n"#);
    }
}
