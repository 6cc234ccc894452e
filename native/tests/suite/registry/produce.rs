//! `produce` with a schema from a file.

use std::{fs, process::Output};

use kafka_lab::testing::TestCluster;
use serde_json::json;
use tempfile::TempDir;

use super::{
    Registry, cluster,
    lab::{lab, stderr},
};

/// A directory of schema files, with a cluster and its registry.
struct Project {
    registry: Registry,
    cluster: TestCluster,
    dir: TempDir,
}

impl Project {
    fn new(files: &[(&str, &str)]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = dir.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        let cluster = cluster();
        Self { registry: Registry::start(&cluster), cluster, dir }
    }

    /// Runs `produce` with these arguments and this standard input.
    fn produce(&self, arguments: &str, input: &str) -> Output {
        let path = self.dir.path().join("input");
        fs::write(&path, input).unwrap();
        let mut command = lab(&["produce", "--bootstrap", self.cluster.bootstrap_servers()]);
        command.args(["--schema-registry-url", &self.registry.url]).args(arguments.split(' '));
        command.current_dir(self.dir.path()).stdin(fs::File::open(path).unwrap()).output().unwrap()
    }
}

#[test]
fn a_pattern_that_is_not_checked_is_reported_once() {
    let project = Project::new(&[("twice.json", r#"{"type":"string","pattern":"^(.)\\1$"}"#)]);
    let line = r#"{"value":"\"ab\""}"#;
    for (arguments, input) in [
        ("t --value-schema twice.json", "\"ab\"\n\"cd\"\n"),
        ("t --value-schema twice.json --value \"ab\"", ""),
        ("t --value-schema twice.json --input json", &format!("{line}\n{line}\n")),
    ] {
        let output = project.produce(arguments, input);
        assert!(output.status.success(), "{output:?}");
        assert_eq!(stderr(&output).matches("not fully validated").count(), 1, "{output:?}");
    }
}

#[test]
fn a_file_is_registered_with_those_that_it_imports() {
    let project = Project::new(&[
        ("order.proto", r#"syntax = "proto3"; import "bank/money.proto"; message Order { Money total = 1; }"#),
        (
            "bank/money.proto",
            r#"syntax = "proto3"; import "unit.proto"; message Money { int64 cents = 1; Unit unit = 2; }"#,
        ),
        ("unit.proto", r#"syntax = "proto3"; enum Unit { EUR = 0; }"#),
        ("order.AVSC", r#"{"type":"record","name":"Order","fields":[{"name":"total","type":"bank.Money"}]}"#),
        ("m.avro", r#"{"type":"record","name":"bank.Money","fields":[{"name":"cents","type":"long"}]}"#),
        ("avro.json", r#"{"type":"record","name":"Bill","fields":[{"name":"total","type":"bank.Money"}]}"#),
        ("order.json", r#"{"type":"object","properties":{"total":{"$ref":"money.json"}}}"#),
        ("money.json", r#"{"type":"object","required":["cents"]}"#),
    ]);
    for (topic, file, import) in [
        ("a", "order.proto", "bank/money.proto"),
        ("b", "order.AVSC", "bank.Money"),
        ("c", "avro.json", "bank.Money"),
        ("d", "order.json", "money.json"),
        ("a", "order.proto", "bank/money.proto"),
    ] {
        let output = project.produce(&format!("{topic} --value-schema {file}"), "{\"total\":{\"cents\":5}}\n");
        assert!(output.status.success(), "{output:?}");
        let latest = project.registry.get(&format!("/subjects/{topic}-value/versions/latest"));
        assert_eq!(latest["references"], json!([{ "name": import, "subject": import, "version": 1 }]));
        assert_eq!(latest["version"], 1);
    }
}

#[test]
fn nothing_is_registered_if_an_import_is_missing_circular_or_ambiguous() {
    let money = r#"{"type":"fixed","name":"Money","size":8}"#;
    let project = Project::new(&[
        ("a.proto", r#"syntax = "proto3"; import "b.proto"; message A {}"#),
        ("b.proto", r#"syntax = "proto3"; import "a.proto"; message B {}"#),
        ("c.proto", r#"syntax = "proto3"; import "d.proto"; import "gone.proto"; message C { Gone gone = 1; }"#),
        ("d.proto", r#"syntax = "proto3"; message D {}"#),
        ("list.avsc", r#"{"type":"array","items":"Money"}"#),
        ("new.avsc", money),
        ("old.avsc", money),
    ]);
    for (file, expected) in
        [("a.proto", "imports itself"), ("c.proto", "provides \"gone.proto\""), ("list.avsc", "old.avsc provide Money")]
    {
        let output = project.produce(&format!("t --value-schema {file}"), "");
        assert!(!output.status.success() && stderr(&output).contains(expected), "{output:?}");
    }
    assert_eq!(project.registry.get("/subjects"), json!([]));
}

#[test]
fn nothing_is_registered_if_another_argument_is_wrong() {
    let project = Project::new(&[
        ("long.avsc", r#""long""#),
        ("text.avsc", r#""string""#),
        ("broken.avsc", r#"{"type":"record"}"#),
        ("a.proto", r#"syntax = "proto3"; message A {}"#),
    ]);
    assert!(project.produce("t --value-schema long.avsc --value 1", "").status.success());

    for (arguments, expected) in [
        ("u --key-schema long.avsc --value-schema missing.avsc", "missing.avsc"),
        ("u --key-schema long.avsc --value-schema broken.avsc", "broken.avsc is not valid"),
        ("u --key-schema long.avsc --value-subject unknown", "cannot get subject unknown"),
        ("u --key-schema long.avsc --key ana", "--key: the key does not match"),
        ("u --value-schema long.avsc --value tea", "--value: the value does not match"),
        ("u --value-schema a.proto --value-message B", "--value-message"),
        ("a,b --value-schema long.avsc", "topic name is invalid"),
        ("t --key-schema long.avsc --partition 9", "no partition 9"),
        ("t --key-schema long.avsc --value-schema text.avsc", "incompatible"),
    ] {
        let output = project.produce(arguments, "");
        assert!(!output.status.success() && stderr(&output).contains(expected), "{arguments}: {output:?}");
        assert_eq!(project.registry.get("/subjects"), json!(["t-value"]), "{arguments}");
    }

    let mut chaos = lab(&["chaos", "--input", "u", "--value-schema", "long.avsc", "--value", "tea"]);
    chaos.args(["--schema-registry-url", &project.registry.url, "--", "true"]).current_dir(project.dir.path());
    assert_eq!(chaos.output().unwrap().status.code(), Some(2));
    assert_eq!(project.registry.get("/subjects"), json!(["t-value"]));

    let both = project.produce("t --key-schema text.avsc --key \"k\" --value-schema long.avsc --value 2", "");
    assert!(both.status.success(), "{both:?}");
    assert_eq!(project.registry.get("/subjects"), json!(["t-key", "t-value"]));
}
