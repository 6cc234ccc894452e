//! Reads JSON in place, without building a tree. Numbers keep their digits and fields their order, and a scan allocates
//! nothing. These functions do not validate: they stop where the text stops making sense.

use std::borrow::Cow;

use memchr::memchr2;

/// The deepest level that [`pretty`] indents, which keeps its output in proportion to its input.
const MAX_INDENT: usize = 20;

/// Returns the members of the object `json`, each as the JSON of its name and of its value.
pub fn members(json: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    let mut rest = json.trim_ascii_start().strip_prefix(b"{");
    std::iter::from_fn(move || {
        let (name, after) = split_value(rest.take()?).filter(|(name, _)| name[0] == b'"')?;
        let (value, after) = split_value(after.trim_ascii_start().strip_prefix(b":")?)?;
        rest = after.trim_ascii_start().strip_prefix(b",");
        Some((name, value))
    })
}

/// Returns the JSON of each element of the array `json`.
pub fn elements(json: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut rest = json.trim_ascii_start().strip_prefix(b"[");
    std::iter::from_fn(move || {
        let (value, after) = split_value(rest.take()?)?;
        rest = after.trim_ascii_start().strip_prefix(b",");
        Some(value)
    })
}

/// Returns the content of a JSON string, or any other value as it is.
pub fn text(json: &[u8]) -> Cow<'_, [u8]> {
    match json {
        [b'"', inner @ .., b'"'] if !inner.contains(&b'\\') => inner.into(),
        [b'"', ..] => serde_json::from_slice::<String>(json).map_or(json.into(), |text| text.into_bytes().into()),
        _ => json.into(),
    }
}

/// Returns the brackets, braces, strings and other scalars of `json` in one pass, without commas and colons.
pub fn tokens(json: &str) -> impl Iterator<Item = &str> {
    let mut rest = json;
    std::iter::from_fn(move || {
        rest = rest.trim_start_matches(|it: char| it.is_ascii_whitespace() || matches!(it, ',' | ':'));
        let length = match rest.as_bytes().first()? {
            b'[' | b']' | b'{' | b'}' => 1,
            _ => split_value(rest.as_bytes())?.0.len(),
        };
        let (token, after) = rest.split_at(length);
        rest = after;
        Some(token)
    })
}

/// Splits off the first value, which is never empty.
fn split_value(json: &[u8]) -> Option<(&[u8], &[u8])> {
    let json = json.trim_ascii_start();
    let end = match json.first()? {
        b'"' => string_end(json, 0)?,
        b'{' | b'[' => container_end(json)?,
        _ => json.iter().position(|byte| matches!(byte, b',' | b'}' | b']' | ..=b' ')).unwrap_or(json.len()),
    };
    (end > 0).then(|| json.split_at(end))
}

/// Returns the index after the string that opens at `start`.
pub fn string_end(json: &[u8], start: usize) -> Option<usize> {
    let mut at = start + 1;
    loop {
        at += memchr2(b'"', b'\\', json.get(at..)?)?;
        if json[at] == b'"' {
            return Some(at + 1);
        }
        at += 2;
    }
}

fn container_end(json: &[u8]) -> Option<usize> {
    let mut at = 0;
    let mut depth = 0_usize;
    loop {
        match json.get(at)? {
            b'"' => at = string_end(json, at)? - 1,
            b'{' | b'[' => depth += 1,
            b'}' | b']' if depth == 1 => return Some(at + 1),
            b'}' | b']' => depth -= 1,
            _ => {}
        }
        at += 1;
    }
}

/// Indents `json`, which may be truncated.
pub fn pretty(json: &str) -> String {
    let mut out = String::with_capacity(json.len() * 2);
    let mut depth = 0_usize;
    let mut rest = json;
    let new_line = |out: &mut String, depth: usize| {
        out.push('\n');
        out.extend(std::iter::repeat_n("  ", depth.min(MAX_INDENT)));
    };
    while let Some(first) = rest.chars().next() {
        let len = if first == '"' { string_end(rest.as_bytes(), 0).unwrap_or(rest.len()) } else { first.len_utf8() };
        let (token, after) = rest.split_at(len);
        rest = after.trim_ascii_start();
        if matches!(first, '}' | ']') && !out.ends_with(['{', '[']) {
            depth = depth.saturating_sub(1);
            new_line(&mut out, depth);
        }
        out += if first.is_ascii_whitespace() { "" } else { token };
        match first {
            '{' | '[' if !rest.starts_with(['}', ']']) => {
                depth += 1;
                new_line(&mut out, depth);
            }
            ',' => new_line(&mut out, depth),
            ':' => out.push(' '),
            _ => {}
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLE: &str = r#" {"z": 12345678901234567890.10,"a\"": [{"s":"]},é\\"}, []] ,"e":{}}"#;

    #[test]
    fn indenting_keeps_digits_order_and_strings() {
        let expected = "{\n  \"z\": 12345678901234567890.10,\n  \"a\\\"\": [\n    {\n      \"s\": \"]},é\\\\\"\n    },\n    \
                        []\n  ],\n  \"e\": {}\n}";
        assert_eq!(pretty(SAMPLE), expected);
    }

    #[test]
    fn tokens_keep_digits_and_escapes() {
        let expected = r#"{ "z" 12345678901234567890.10 "a\"" [ { "s" "]},é\\" } [ ] ] "e" { } }"#;
        assert_eq!(tokens(SAMPLE).collect::<Vec<_>>().join(" "), expected);
    }

    #[test]
    fn truncated_text_yields_its_complete_members() {
        let names = |json: &[u8]| members(json).map(|(name, _)| text(name).into_owned()).collect::<Vec<_>>();
        let all = names(SAMPLE.as_bytes());
        assert_eq!(all, [&b"z"[..], b"a\"", b"e"]);
        for (end, _) in SAMPLE.char_indices() {
            assert!(all.starts_with(&names(&SAMPLE.as_bytes()[..end])));
            assert!(pretty(SAMPLE).starts_with(pretty(&SAMPLE[..end]).trim_end()));
        }
    }
}
