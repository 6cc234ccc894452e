//! Tests of the lists of differences.

use super::*;

#[test]
fn missing_apis_are_not_served() {
    let missing: String = in_area(Area::Missing).map(|it| it.text).collect();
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
    assert!(!response_differences().is_empty());
    assert!(response_differences().iter().all(|it| !it.apis.is_empty() && it.text.ends_with('.')));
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
    assert!(Area::ALL.iter().all(|area| in_area(*area).next().is_some()));
}
