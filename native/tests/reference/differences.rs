//! The pages of differences from Apache Kafka, from `fidelity`.

use lab_sim::fidelity::{Area, Cause, in_area, response_differences};

use crate::markdown::{code_list, escape, table};

#[test]
fn the_pages_are_current() {
    let mut areas = Area::ALL;
    // Readers look for missing features first.
    areas.sort_by_key(|area| *area != Area::Missing);
    let section = |area: Area| {
        let items: String =
            in_area(area).map(|it| format!("- **{}.** {}\n", it.cause.title(), escape(it.text))).collect();
        format!("## {}\n\n{items}\n", area.title())
    };
    let responses = |is_compared: bool| {
        let rows = response_differences().iter().filter(|it| it.is_compared == is_compared);
        let rows = rows.map(|it| [code_list(it.apis.split(", ")), it.cause.title().to_owned(), escape(it.text)]);
        table(["APIs", "Cause", "Difference"], rows)
    };
    let causes = Cause::ALL.map(|cause| [cause.title().to_owned(), cause.meaning().to_owned()]);
    crate::check_page(
        "differences.md",
        &[("causes", table(["Cause", "Meaning"], causes)), ("areas", areas.map(section).concat())],
    );
    crate::check_page("responses.md", &[("responses", responses(true)), ("unverified", responses(false))]);
}
