//! How a schema file finds the files that it imports.

use serde_json::json;

use super::{Browser, records::fill};

const CENTS: &str = "{\"total\":{\"cents\":1250}}\n";

/// `order FILE IMPORT`, `cents FILE` and `euros FILE` write schemas. `total FILE` decodes 1,250 cents with one.
const PROTOBUF: &str = r#"
    proto() { mkdir -p $(dirname $1); echo "syntax = 'proto3'; $2" >$1; }
    order() { proto $1 "import '$2'; message Order { Money total = 1; }"; }
    cents() { proto $1 'message Money { int64 cents = 1; }'; }
    euros() { proto $1 'message Money { sint64 euros = 1; }'; }
    total() { kafka-lab consume t --exit -b $B --value-format "$@"; }
    cd $(mktemp -d -p .)
"#;

#[test]
fn an_import_is_found_in_each_documented_place_unless_two_files_differ() {
    let browser = Browser::dev(&["--topic", "t:1"]);
    fill(&browser, "t", [json!({ "value_hex": "0a0308e209" })]);

    for layout in [
        // The path from the directory of the file, or else of the importing file, or else its last segment.
        "order a/o.proto b/m.proto; cents a/b/m.proto; euros a/m.proto; total a/o.proto",
        "order a/o.proto b/i.proto; proto a/b/i.proto 'import public \"m.proto\";'; cents a/b/m.proto; total a/o.proto",
        "order a/o.proto shop/common/m.proto; cents a/m.proto; total a/o.proto",
        // The path from the working directory, from one above the file, or from each --proto-path.
        "order a/o.proto m.proto; cents m.proto; total a/o.proto",
        "order a/b/o.proto c/m.proto; cents a/c/m.proto; total a/b/o.proto",
        "order a/o.proto m.proto; cents m.proto; euros a/m.proto; total a/o.proto -I .",
        // The two files differ only in a comment, or the import is built in.
        "order a/o.proto m.proto; cents m.proto; cents a/m.proto; echo '// copy' >>m.proto; total a/o.proto",
        "order o.proto m.proto; proto m.proto 'import \"google/protobuf/any.proto\";
            message Money { int64 cents = 1; google.protobuf.Any note = 2; }'; euros any.proto; total o.proto",
    ] {
        assert_eq!(browser.shell(&format!("{PROTOBUF}{layout}")), CENTS, "{layout}");
    }

    let rivals = "order a/o.proto m.proto; cents a/m.proto; euros m.proto; total a/o.proto";
    browser.assert_fails(&format!("{PROTOBUF}{rivals}"), &["both m.proto and a/m.proto", "--proto-path"]);
    let outside_the_roots = "order a/o.proto shop/m.proto; cents a/m.proto; total a/o.proto -I a";
    browser.assert_fails(&format!("{PROTOBUF}{outside_the_roots}"), &["shop/m.proto"]);
}

#[test]
fn a_ref_is_found_by_its_last_segment_unless_two_files_differ() {
    let browser = Browser::dev(&["--schema-registry", "--topic", "t:1"]);
    let produce = |reference: &str, value: &str| {
        let order = json!({ "$ref": reference });
        let topic = super::unique("t");
        format!("echo '{order}' >order.json; kafka-lab produce {topic} --value-schema order.json --value {value} -b $B")
    };
    browser.shell(r#"echo '{"type":"integer"}' >money.json"#);

    for reference in ["../common/money.json", "https://shop.example/v1/money.json"] {
        browser.shell(&produce(reference, "1"));
        browser.assert_fails(&produce(reference, "true"), &["integer"]);
    }

    browser.shell(r#"mkdir v1; echo '{"type":"boolean"}' >v1/money.json"#);
    browser.assert_fails(&produce("https://shop.example/v1/money.json", "1"), &["./v1/money.json and ./money.json"]);
}
