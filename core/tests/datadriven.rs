//! The simulator's scripted tests: `core/testdata/sim/*.txt`, in the language of `lab_core::sim::script`.

use lab_testkit::files;

#[test]
fn stories_end_as_they_are_written() {
    files::compare("sim", |text| lab_core::sim::script::run(text).map_err(|why| why.to_string()));
}
