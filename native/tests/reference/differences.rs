//! The page of differences from Apache Kafka, from `fidelity`.

use lab_core::fidelity::{Area, known_differences, of_area};

use crate::markdown::{code_list, escape, table};

#[test]
fn the_page_is_current() {
    let mut areas = Area::ALL;
    // Readers look for missing features first.
    areas.sort_by_key(|area| *area != Area::Missing);
    let section = |area: Area| {
        let items: String = of_area(area).map(|text| format!("- {}\n", escape(text))).collect();
        format!("## {}\n\n{items}\n", area.title())
    };
    let responses = known_differences().map(|(apis, reason)| [code_list(apis.split(", ")), escape(reason)]);
    crate::check_page(
        "differences.md",
        &[("areas", areas.map(section).concat()), ("responses", table(["APIs", "Difference"], responses))],
    );
}
