//! The page of the report of a challenge or of `chaos`, read from the types' source.

use crate::types::Types;

#[test]
fn the_page_is_current() {
    let fields = Types::read(&["core/grader/src/report.rs"]).sections("Report", &mut Vec::new());
    crate::check_page("reports.md", &[("fields", fields)]);
}
