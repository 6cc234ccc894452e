//! `docs/reference/views.md`: the JSON of `window.lab.view()` and `window.lab.events()`, read from the types' source.

use std::collections::{BTreeMap, BTreeSet};

use lab_sim::sim::{Session, World};
use syn::Item;

use crate::{check_page, types::Types};

/// The crates that define views and events.
const SOURCES: [&str; 3] = ["core/protocol/src", "core/common/src", "core/runtime/src"];

/// Fails unless `page` has every field of `json`. Searching is slow, so `is_map` keeps the result for each key.
fn assert_described(json: &serde_json::Value, page: &str, is_map: &mut BTreeMap<String, bool>) {
    for (key, value) in json.as_object().into_iter().flatten() {
        if !is_map.contains_key(key) {
            assert!(page.contains(&format!("`{key}`")), "the reference has no field {key}");
            let found = page.contains(&format!("`{key}`: map")) || page.contains(&format!("`{key}` | map"));
            is_map.insert(key.clone(), found);
        }
        // The keys of a map are data.
        if !is_map[key] {
            assert_described(value, page, is_map);
        }
    }
    for item in json.as_array().into_iter().flatten() {
        assert_described(item, page, is_map);
    }
}

#[test]
fn the_page_is_current_and_describes_what_a_simulation_returns() {
    let (types, mut seen) = (Types::read(&SOURCES), Vec::new());
    let (view, events) = (types.sections("ClusterView", &mut seen), types.sections("Event", &mut seen));
    let session = Session::from_link("1/groups/7/c40000000/20000000:kill:1/30000000:start:1~bbe0").unwrap();
    let (world, page) = (World::from_session(&session).unwrap(), format!("{view}{events}"));
    let mut is_map = BTreeMap::new();
    assert_described(&serde_json::to_value(world.view()).unwrap(), &page, &mut is_map);
    let mut kinds = BTreeSet::new();
    for event in world.events_since(0).step_by(7) {
        let json = serde_json::to_value(event).unwrap();
        kinds.insert(json["kind"].to_string());
        assert_described(&json, &page, &mut is_map);
    }
    for kind in kinds {
        assert!(page.contains(&format!("`{kind}`")), "the reference has no event {kind}");
    }
    check_page("views.md", &[("view", view), ("events", events)]);
}

/// The fields of an event's kind stand beside its own, so a field of the same name would replace one of those.
#[test]
fn no_kind_of_event_repeats_a_field_of_the_event() {
    let types = Types::read(&SOURCES);
    for name in ["EventKind", "PipelineEvent", "GroupEvent", "SecurityEvent"] {
        let Item::Enum(kinds) = &types.0[name] else { panic!("{name} is an enum") };
        for kind in &kinds.variants {
            for [field, ..] in types.fields(&kind.fields, &mut Vec::new()) {
                let field = field.trim_matches(['`', '?']);
                assert!(!["id", "at", "node", "cause", "kind"].contains(&field), "{name}::{} has {field}", kind.ident);
            }
        }
    }
}
