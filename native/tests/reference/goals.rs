//! The reference of the goal language: every name of its vocabulary, with its description from `goal_terms.txt`.

use lab_sim::goal::{Expr, Words, vocabulary};

use crate::markdown::{code, code_list, examples, table};

/// The documentation of one property, function or event of the expression language for lesson goals, read from
/// `goal_terms.txt`.
struct Term {
    section: &'static str,
    usage: &'static str,
    description: &'static str,
}

#[test]
fn the_page_is_current() {
    let mut terms = terms();
    let (mut properties, mut functions, mut events) = (String::new(), String::new(), String::new());
    for Words { of, words } in vocabulary() {
        // A heading such as `a broker, brokers[1]` ends with an example.
        let (section, example) = of.split_once(", ").unwrap_or((of, ""));
        let described = words.iter().map(|word| (word, take(&mut terms, section, word)));
        let row = |(_, term): (_, Term)| [code(term.usage), term.description.into()];
        match section {
            "functions" => functions = table(["Function", "Result"], described.map(row)),
            "events" => events = table(["Event", "Occurs when", "Fields"], described.map(event_row)),
            _ => {
                let example = if example.is_empty() { String::new() } else { format!("Example: `{example}`\n\n") };
                let rows = table(["Property", "Value"], described.map(row));
                properties += &format!("### {}{}\n\n{example}{rows}\n", section[..1].to_uppercase(), &section[1..]);
            }
        }
    }
    let unused: Vec<&str> = terms.iter().map(|term| term.usage).collect();
    assert!(unused.is_empty(), "goal_terms.txt describes {unused:?}, which the language does not have");
    crate::check_page("goals.md", &[("properties", properties), ("functions", functions), ("events", events)]);
}

#[test]
fn the_examples_parse() {
    for example in examples(&crate::template("goals.md"), "goal").iter().flat_map(|block| block.lines()) {
        Expr::parse(example, &[]).unwrap_or_else(|error| panic!("{example}: {error}"));
    }
}

/// Returns the reference table's row for an event of the goal language: its usage, description and fields. `word` is
/// the event in the form `Name{field, field}`, and `term` is its documentation.
fn event_row((word, term): (&String, Term)) -> [String; 3] {
    let (_, fields) = word.trim_end_matches('}').split_once('{').expect("an event has braces");
    [code(term.usage), term.description.into(), code_list(fields.split(", "))]
}

fn terms() -> Vec<Term> {
    let mut section = "";
    let mut terms = Vec::new();
    for line in include_str!("goal_terms.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match line.split_once(" | ") {
            Some((usage, description)) => terms.push(Term { section, usage, description }),
            None => section = line.trim_end_matches(':'),
        }
    }
    terms
}

/// Removes and returns the entry of `terms` that documents `word` in `section`. Panics if there is none.
fn take(terms: &mut Vec<Term>, section: &str, word: &str) -> Term {
    let index = terms.iter().position(|term| term.section == section && name(term.usage) == name(word));
    terms.remove(index.unwrap_or_else(|| panic!("describe {word} under \"{section}:\" in goal_terms.txt")))
}

/// Returns the name in `usage`, an example of a term that lesson goals can use. Cuts off any arguments or fields, but
/// keeps the `(`, because `lag` and `lag(...)` are different terms.
fn name(usage: &str) -> &str {
    usage.split_inclusive('(').next().and_then(|name| name.split('{').next()).unwrap_or(usage)
}
