//! Tab completion for the console.

use std::collections::BTreeSet;

use lab_core::{tool, view::ClusterView};

use crate::{model::rack::racks, words::VERBS};

/// Completes the last word of `line` as far as it is unambiguous. Returns the new line and any remaining candidates, or
/// `None` if nothing matches.
pub fn complete(line: &str, view: &ClusterView) -> Option<(String, Vec<String>)> {
    let names = |kind: &str| {
        let names = match kind {
            "topic" => view.headline().into_iter().map(|line| line.partition.name.topic).collect(),
            "group" => view.groups().into_iter().map(|group| group.id).collect(),
            _ => BTreeSet::new(),
        };
        names.into_iter().collect()
    };
    let mut choices = tool::complete(line, names);
    if !line.is_empty() && !line.contains(' ') {
        choices.extend(VERBS.split(' ').filter(|verb| verb.starts_with(line)).map(str::to_owned));
    }
    if let Some(("add-broker" | "lose-rack", begun)) = line.split_once(' ') {
        choices.extend(racks(view).into_iter().filter_map(|rack| rack.name).filter(|name| name.starts_with(begun)));
    }
    let begun = line.rsplit(' ').next().unwrap_or_default();
    let common = choices.iter().skip(1).fold(choices.first()?.clone(), |common, choice| {
        common.chars().zip(choice.chars()).take_while(|(a, b)| a == b).map(|(a, _)| a).collect()
    });
    let before = &line[..line.len() - begun.len()];
    match choices.len() {
        1 => Some((format!("{before}{common} "), Vec::new())),
        _ => Some((format!("{before}{}", if common.len() > begun.len() { &common } else { begun }), choices)),
    }
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::backend::Sim;

    #[test]
    fn add_broker_and_its_rack_are_completed() {
        let view = Sim::after("two-racks", &[]).view();
        assert_eq!(complete("add-b", &view), Some(("add-broker ".into(), Vec::new())));
        assert_eq!(complete("add-broker ", &view), Some(("add-broker ".into(), vec!["a".into(), "b".into()])));
    }
}
