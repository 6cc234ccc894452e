//! Tests of the lists of differences.

use super::*;

#[test]
fn missing_apis_are_not_served() {
    let missing: String = of_area(Area::Missing).collect();
    let named = ApiKey::ALL.iter().filter(|key| missing.split(|c: char| !c.is_alphanumeric()).any(|w| w == key.name()));
    for key in named {
        assert!(
            key.advertised(Listener::Broker).is_none(),
            "{} is served, but is listed as not implemented",
            key.name()
        );
    }
}

#[test]
fn every_known_difference_has_a_reason() {
    assert!(known_differences().count() > 0);
    assert!(known_differences().all(|(apis, reason)| !apis.is_empty() && reason.ends_with('.')));
}

#[test]
fn rows_with_the_same_description_are_merged() {
    let table = "# A | B\n\nFetch:no-id | a | b | c | Choice | One.\nFetch:no-id Produce | d | e | f | Choice | One.\n\
                 Fetch | Not built | Two.\n";
    let one =
        ResponseDifference { apis: "Fetch, Produce".into(), text: "One.", cause: Cause::Choice, is_compared: true };
    let two = ResponseDifference { apis: "Fetch".into(), text: "Two.", cause: Cause::NotBuilt, is_compared: false };
    assert_eq!(merge_rows(table), [one, two]);
}

#[test]
fn every_area_has_an_entry() {
    assert!(Area::ALL.iter().all(|area| of_area(*area).next().is_some()));
}
