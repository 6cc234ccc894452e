//! The regular expressions of JSON Schema.

use fastrand::Rng;
use lab_formats::Format::Json;
use lab_formats::Schema;
use serde_json::json;

use crate::{assert_fails, parse};

fn schema(pattern: &str) -> Schema {
    parse(Json, &json!({"pattern": pattern}).to_string())
}

#[track_caller]
fn matches(schema: &Schema, text: &str) -> bool {
    let result = schema.encode_with_notes(1, &json!(text).to_string(), None);
    match &result {
        Ok(encoded) => assert!(encoded.notes.is_empty(), "{schema:?}"),
        Err(error) => assert!(error.to_string().contains("must be a match"), "{error} for {schema:?}"),
    }
    result.is_ok()
}

#[test]
fn patterns_follow_ecma_262() {
    for (pattern, valid, invalid) in [
        (r"^\p{L}+$", "Größe", "123"),
        (r"^[\p{Script=Greek}\d]\P{Lu}$", "λx", "λX"),
        (r"^\p{L}{1,255}$", &*"é".repeat(255), &*"é".repeat(256)),
        ("^[a-z]{1,5000}$", &"a".repeat(5000), &"a".repeat(5001)),
        (r"^\s+$", " \u{a0}\u{2003}\u{feff}", "\u{85}"),
        (r"^[^\S]\S$", "\u{3000}a", "\u{3000}\u{a0}"),
        (r"^\d\w$", "1a", "১é"),
        (r"^(?=.*\d)(?!.*\s).{4,}$", "abc1", "ab 1"),
        (r"(?<=€)\d(?<!0)", "€5", "€0 5"),
        (r"^(?:(?!ab(?=c)).)*$", "abd", "xabc"),
        (r"^[\w-.]+[[]{a}\/$", "a-.[{a}/", "a,[{a}/"),
        (r"^\cJ\x41\u00e9\ud83d\ude00[\b]$", "\nAé😀\u{8}", "\nAe😀\u{8}"),
        (r"^(?<ahead>a)(?i:b[^c-d])e$", "aBxe", "aBDe"),
        (r"(?i)^a(?-i)b$", "Ab", "AB"),
        ("^[[:alpha:]]$", "a", ":"),
        ("^(a?){4000000000}$", "aaa", "b"),
        (r"^(\w+\s?)*$", &"word ".repeat(2000), &format!("{}!", "a".repeat(10_000))),
    ] {
        assert!(matches(&schema(pattern), valid), "{pattern} on {valid}");
        assert!(!matches(&schema(pattern), invalid), "{pattern} on {invalid}");
    }
}

#[test]
fn every_line_terminator_ends_a_line() {
    for end in ["\n", "\r", "\u{2028}", "\u{2029}"] {
        assert!(!matches(&schema("^.+$"), &format!("a{end}")), "{end:?}");
        assert!(matches(&schema("(?m)^b$"), &format!("a{end}b{end}c")), "{end:?}");
        assert!(matches(&schema("^(?s:.).$"), &format!("{end}a")), "{end:?}");
        assert!(!matches(&schema("^(?s:.).$"), &format!("a{end}")), "{end:?}");
    }
}

#[test]
fn a_class_may_be_empty_or_start_with_a_bracket() {
    for (pattern, valid, invalid) in [
        ("^[^]+$", "a\n]", ""),
        ("^[^][0-9]$", "a1", "a"),
        ("^(?:[]|[ab])$", "a", "|"),
        (r"^[^]\]$", "a]", "a"),
        (r"^\[[^]]+]$", "[ab]", "[a]]"),
        ("^[]a]+$", "]a", "b"),
        ("^[^][]+$", "ab", "a["),
    ] {
        assert!(matches(&schema(pattern), valid), "{pattern} on {valid}");
        assert!(!matches(&schema(pattern), invalid), "{pattern} on {invalid}");
    }
}

#[test]
fn a_possessive_quantifier_is_not_taken_for_a_repetition() {
    for pattern in [r"^\d{2}+$", r"^\d?+$", r"^\d*+1$", r"^\d++1$"] {
        assert_eq!(schema(pattern).encode_with_notes(1, "\"1111\"", None).unwrap().notes.len(), 1, "{pattern}");
    }
    assert!(matches(&schema(r"^\++[*]+\p{L}+$"), "++**ab"));
}

#[test]
fn a_pattern_that_cannot_be_evaluated_leaves_a_note() {
    let deep = format!("{}a{}", "(".repeat(500), ")".repeat(500));
    for pattern in [r"(a)\1", "(?>a)", r"\p{Unknown}", "[a-z&&b]", &r"\p{L}".repeat(100), &deep] {
        let notes = schema(pattern).encode_with_notes(1, "\"1\"", None).unwrap().notes;
        assert!(notes.len() == 1 && notes[0].contains(&format!("the pattern {}", &pattern[..5])), "{notes:?}");
        assert!(schema(pattern).encode_with_notes(1, "1", None).unwrap().notes.is_empty());
    }
}

#[test]
fn nested_repetitions_take_linear_time() {
    for pattern in [r"^(?:\w+:|.)*$", r"^(?:(?:[a-z]+\.)+|[a-z0-9])+$", r"^(?:(?:a.*>)?a)*$", r"(?=^(?::\w+|.)*$)"] {
        assert!(matches(&schema(pattern), &"a".repeat(5000)), "{pattern}");
        assert!(!matches(&schema(pattern), &format!("{}\n", "a".repeat(5000))), "{pattern}");
    }
}

#[test]
fn a_search_stops_at_the_limit_on_steps() {
    assert_fails(schema("a{9000}b").encode(1, &json!("a".repeat(9000)).to_string(), None), "too many steps");
}

fn random_pattern(random: &mut Rng, depth: usize) -> String {
    let atoms = ["a", "b", "A", "é", ".", "[^a]", "[a-b]", r"\w", r"\W", r"\n"];
    let mut pattern = String::new();
    for _ in 0..random.u8(1..4) {
        match random.u8(..if depth < 3 { 8 } else { 6 }) {
            0 => {
                pattern += random.choice(["^", "$", r"\b", "|"]).unwrap();
                continue;
            }
            1..6 => pattern += random.choice(atoms).unwrap(),
            _ => {
                pattern += random.choice(["(", "(?:", "(?i:", "(?m:", "(?s:"]).unwrap();
                pattern += &random_pattern(random, depth + 1);
                pattern += ")";
            }
        }
        pattern += random.choice(["", "", "", "*", "+", "?", "*?", "{2}", "{1,3}", "{2,}"]).unwrap();
    }
    pattern
}

#[test]
fn the_search_agrees_with_regex_lite_in_both_directions() {
    let mut random = Rng::with_seed(1);
    for _ in 0..if std::env::var_os("LAB_FULL").is_some() { 20_000 } else { 600 } {
        let pattern = format!("^(?:{})$", random_pattern(&mut random, 0));
        let oracle = regex_lite::Regex::new(&pattern).unwrap();
        let schemas = [schema(&pattern), schema(&format!("(?={pattern})")), schema(&format!("(?<={pattern})"))];
        for _ in 0..10 {
            let text: String =
                (0..random.u8(..5)).map(|_| random.choice("aaabbAé\n".chars().collect::<Vec<_>>()).unwrap()).collect();
            for schema in &schemas {
                assert_eq!(matches(schema, &text), oracle.is_match(&text), "{schema:?} on {text:?}");
            }
        }
    }
}

#[test]
fn a_damaged_pattern_never_panics() {
    let mut random = Rng::with_seed(1);
    let parts = Vec::from_iter(r"( ) (? (?< (?= (?<! > [ ] [: ^ - \ \p \u \x \c { } 1 , : i é d800 * | \B".split(' '));
    for _ in 0..5000 {
        let pattern: String = (0..random.u8(1..8)).map(|_| parts[random.usize(..parts.len())]).collect();
        if let Ok(schema) = Schema::parse(Json, &json!({"pattern": pattern}).to_string(), &[]) {
            let _ = schema.encode(1, "\"é1 i\"", None);
        }
    }
}
