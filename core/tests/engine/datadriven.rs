//! The simulator's scripted tests: `core/testdata/sim/*.txt`, in the language of `lab_sim::sim::script`.

use lab_testkit::files;

#[test]
fn scripts_print_their_expected_output() {
    files::compare("sim", |text| lab_sim::sim::script::run(text).map_err(|why| why.to_string()));
}
