//! The REST API.

use kafka_lab::client::admin::Client;
use serde_json::{Value, json};

use super::{MEDIA_TYPE, Registry, cluster, record, with};

const ID: &str = r#"{"name":"id","type":"int"}"#;
const NOTE: &str = r#"{"name":"note","type":"string"}"#;
const OPTIONAL_NOTE: &str = r#"{"name":"note","type":"string","default":""}"#;

fn order(fields: &[&str]) -> Value {
    record("Order", &fields.join(","))
}

#[test]
fn schemas_get_ids_and_versions() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    let (first, second) = (order(&[ID]), order(&[ID, OPTIONAL_NOTE]));
    assert_eq!(registry.ok("POST /subjects/a/versions", first.clone()), json!({ "id": 1 }));
    assert_eq!([&second, &first].map(|schema| registry.register("a", schema.clone())), [2, 1]);
    assert_eq!(registry.register("b%2F%C3%A9", second.clone()), 2);
    let spaced =
        json!({ "schema": first["schema"].as_str().unwrap().replace(',', " ,\n"), "references": [], "id": -1 });
    assert_eq!(registry.ok("POST /subjects/a", spaced)["version"], 1);
    for (path, expected) in [
        ("/subjects", json!(["a", "b/é"])),
        ("/subjects/?subjectPrefix=b", json!(["b/é"])),
        ("/subjects?offset=1&limit=-1&subjectPrefix=:*:", json!(["b/é"])),
        ("/subjects/a/versions?limit=1", json!([1])),
        ("/schemas/ids/2/subjects", json!(["a", "b/é"])),
        ("/schemas/ids/2/versions?limit=1", json!([{ "subject": "a", "version": 2 }])),
        ("/contexts", json!(["."])),
        ("/associations/resources/-/orders", json!([])),
    ] {
        assert_eq!(registry.get(path), expected, "{path}");
    }
    assert_eq!(registry.schema(1), first);
    assert_eq!(registry.get("/schemas/ids/1?fetchMaxId=True")["maxId"], 2);
    let latest = registry.get("/subjects/a/versions/latest");
    assert_eq!([&latest["version"], &latest["id"], &latest["schema"]], [&json!(2), &json!(2), &second["schema"]]);
    assert_eq!(registry.get("/schemas?latestOnly=true&limit=1"), json!([latest]));
    assert_eq!(
        registry.get(&format!("/schemas/guids/{}", latest["guid"].as_str().unwrap()))["schema"],
        second["schema"]
    );
    assert_eq!(registry.get("/subjects/a/versions/1/schema")["name"], "Order");
    registry.ok("PUT /config/other", json!({ "alias": "a" }));
    assert_eq!(registry.get("/subjects/other/versions/-1"), latest);
}

#[test]
fn bad_requests_get_confluents_error_codes() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    registry.register("a", order(&[ID]));
    let reference = json!([{ "name": "X", "subject": "x", "version": 1 }]);
    let nested = format!(r#"{}"int"{}"#, r#"{"type":"array","items":"#.repeat(5000), "}".repeat(5000));
    for (code, line, body) in [
        (40401, "GET /subjects/b/versions", Value::Null),
        (40401, "POST /subjects/b", order(&[ID])),
        (40402, "GET /subjects/a/versions/2", Value::Null),
        (40403, "GET /schemas/ids/2", Value::Null),
        (40403, "POST /subjects/a", order(&[NOTE])),
        (40408, "GET /config/a", Value::Null),
        (40409, "GET /mode/a", Value::Null),
        (42201, "POST /subjects/a/versions", json!({ "schema": "{" })),
        (42201, "POST /subjects/a/versions", json!({ "schema": nested })),
        (42201, "POST /subjects/a/versions", with(order(&[ID]), "schemaType", "XML")),
        (42201, "POST /subjects/a/versions", with(order(&[NOTE]), "references", reference)),
        (42201, "POST /subjects/b/versions", order(&[r#"{"name":"id","type":"int","default":"one"}"#])),
        (42202, "GET /subjects/a/versions/0", Value::Null),
        (42203, "PUT /config", json!({ "compatibility": "SIDEWAYS" })),
        (42203, "PUT /config", json!({ "compatibilityLevel": "FULL" })),
        (42204, "PUT /mode", json!({ "mode": "FAST" })),
        (42205, "POST /subjects/:.team:a/versions", order(&[ID])),
        (42205, "POST /subjects/b/versions", with(order(&[ID]), "ruleSet", json!({ "domainRules": [{}] }))),
        (42205, "PUT /config", json!({ "compatibility": "FULL", "compatibilityGroup": "major" })),
        (42205, "PUT /config", json!({ "alias": "a" })),
        (42205, "GET /exporters", Value::Null),
        (42208, "POST /subjects/a%0A/versions", order(&[ID])),
        (42208, "DELETE /subjects//versions", Value::Null),
        (42209, "POST /subjects/b/versions", json!({ "schema": " ".repeat((1 << 20) + 1) })),
        (400, "POST /subjects/b/versions", json!({ "schema": { "type": "int" } })),
        (400, "GET /subjects?limit=many", Value::Null),
        (404, "GET /subject", Value::Null),
        (405, "GET /subjects/a", Value::Null),
    ] {
        registry.fails(code, line, body);
    }
    assert_eq!(registry.get("/schemas").as_array().unwrap().len(), 1);
}

#[test]
fn the_headers_of_a_request_are_checked() {
    let cluster = cluster();
    let registry = Registry::start_with(&cluster, &["--schema-registry-host", "registry"]);
    for (header, status, media_type) in [
        (("Accept", "application/json"), 200, "application/json"),
        (("Accept", "text/html, */*;q=0.8"), 200, MEDIA_TYPE),
        (("Accept", "text/html"), 406, MEDIA_TYPE),
        (("Content-Type", "application/json; charset=UTF-8"), 200, MEDIA_TYPE),
        (("Content-Type", "text/plain"), 415, MEDIA_TYPE),
        (("Host", "registry:8081"), 200, MEDIA_TYPE),
        (("Host", "other.example"), 421, MEDIA_TYPE),
        (("Origin", "http://other.example"), 403, MEDIA_TYPE),
    ] {
        let response = registry.send("PUT /config", &[header], r#"{"compatibility":"FULL"}"#).unwrap();
        assert_eq!(response.status(), status, "{header:?}");
        assert_eq!(response.headers()["Content-Type"], media_type, "{header:?}");
    }
}

#[test]
fn each_level_compares_the_right_versions() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    registry.ok("PUT /config", json!({ "compatibility": "NONE" }));
    let optional_id = r#"{"name":"id","type":"int","default":0}"#;
    registry.register("a", order(&[ID]));
    registry.register("a", order(&[optional_id, OPTIONAL_NOTE]));
    // These cannot read version 1, cannot be read by version 1, cannot read version 2, and cannot be read by it.
    let schemas = [
        order(&[ID, NOTE]),
        order(&[]),
        order(&[ID, r#"{"name":"unit","type":"int"}"#]),
        order(&[r#"{"name":"id","type":"long"}"#]),
    ];
    for (level, expected) in [
        ("NONE", [true, true, true, true]),
        ("BACKWARD", [true, true, false, true]),
        ("BACKWARD_TRANSITIVE", [false, true, false, true]),
        ("FORWARD", [true, true, true, false]),
        ("FORWARD_TRANSITIVE", [true, false, true, false]),
        ("FULL", [true, true, false, false]),
        ("FULL_TRANSITIVE", [false, false, false, false]),
    ] {
        assert_eq!(registry.ok("PUT /config/a", json!({ "compatibility": level })), json!({ "compatibility": level }));
        let test = |schema| registry.ok("POST /compatibility/subjects/a/versions", schema)["is_compatible"] == true;
        assert_eq!(schemas.clone().map(test), expected, "{level}");
    }
    let test = |version| registry.ok(&format!("POST /compatibility/subjects/a/versions/{version}"), schemas[0].clone());
    assert_eq!(test("latest"), json!({ "is_compatible": true }));
    let reason = test("1?verbose=true")["messages"][0].as_str().unwrap().to_owned();
    assert!(reason.contains("field note") && reason.contains("READER_FIELD_MISSING_DEFAULT_VALUE"), "{reason}");
    assert!(registry.fails(40901, "POST /subjects/a/versions", schemas[0].clone()).contains(&reason));
    assert_eq!(registry.delete("/config/a"), json!({ "compatibilityLevel": "FULL_TRANSITIVE" }));
    assert_eq!(registry.get("/config/a?defaultToGlobal=true"), json!({ "compatibilityLevel": "NONE" }));
}

#[test]
fn normalization_ignores_the_order_of_keywords() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    let schema = |text: &str| json!({ "schemaType": "JSON", "schema": text });
    let (first, second) = (schema(r#"{"type":"string","title":"T"}"#), schema(r#"{"title":"T","type":"string"}"#));
    let id = registry.register("a", first.clone());
    registry.fails(40403, "POST /subjects/a", second.clone());
    assert_eq!(registry.ok("POST /subjects/a?normalize=True", second.clone())["id"], id);
    registry.ok("PUT /config/b", json!({ "normalize": true }));
    assert_eq!(registry.register("b", first), registry.register("b", second));
    assert_eq!(registry.get("/subjects/b/versions"), json!([1]));
}

#[test]
fn normalization_does_not_store_a_schema_that_cannot_be_parsed() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    let proto = |text: &str| json!({ "schemaType": "PROTOBUF", "schema": format!("syntax = \"proto3\"; {text}") });
    let to = |name: &str, version: i32| json!({ "name": format!("{name}.proto"), "subject": name, "version": version });
    registry.register("m", proto("message M {}"));
    registry.register("m", proto("message M {} message N {}"));
    registry.register("b", with(proto("import \"m.proto\"; message B {}"), "references", json!([to("m", 1)])));
    let order = proto("import \"m.proto\"; import \"b.proto\"; message O { N n = 1; }");
    let order = with(order, "references", json!([to("m", 2), to("b", 1)]));
    registry.fails(42201, "POST /subjects/o/versions?normalize=true", order.clone());
    registry.register("o", order);
}

#[test]
fn an_import_cannot_change_a_deleted_id_through_a_reference() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    registry.register("x", record("X", ""));
    let references = json!([{ "name": "X", "subject": "x", "version": 1 }]);
    let referrer = with(record("Y", r#"{"name":"x","type":"X"}"#), "references", references);
    let id = registry.register("y", referrer.clone());
    registry.purge("y");
    registry.purge("x");
    registry.register("x", record("X", r#"{"name":"n","type":"int"}"#));
    registry.ok("PUT /mode/y", json!({ "mode": "IMPORT" }));
    registry.fails(42205, "POST /subjects/y/versions", with(referrer, "id", id));
}

#[test]
fn deletion_has_two_stages_and_respects_references() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    let proto = |text: &str| json!({ "schemaType": "PROTOBUF", "schema": format!("syntax = \"proto3\"; {text}") });
    let money = proto("message Money { int64 cents = 1; }");
    let references = |version| json!([{ "name": "money.proto", "subject": "money", "version": version }]);
    let order = with(proto("import \"money.proto\"; message Order { Money total = 1; }"), "references", references(-1));
    assert_eq!([registry.register("money", money.clone()), registry.register("order", order.clone())], [1, 2]);
    assert_eq!(registry.get("/schemas/ids/2")["references"], references(1));
    assert_eq!(registry.get("/subjects/money/versions/1/referencedby"), json!([2]));
    let fails = |code, line: &str| registry.fails(code, line, Value::Null);
    fails(42206, "DELETE /subjects/money");
    fails(40405, "DELETE /subjects/order?permanent=true");
    fails(40407, "DELETE /subjects/order/versions/1?permanent=true");
    assert_eq!(registry.delete("/subjects/order/versions/latest"), 1);
    fails(40406, "DELETE /subjects/order/versions/1");
    fails(40404, "DELETE /subjects/order");
    fails(40401, "GET /subjects/order/versions");
    assert_eq!(registry.get("/subjects?deletedOnly=true"), json!(["order"]));
    assert_eq!(registry.ok("POST /subjects/order?deleted=true", order)["id"], 2);
    assert_eq!(registry.delete("/subjects/money"), json!([1]));
    // The soft-deleted schema stays usable, so the one that it refers to must stay too.
    assert!(!registry.get("/schemas/ids/2?format=serialized")["schema"].as_str().unwrap().contains(' '));
    fails(42206, "DELETE /subjects/money?permanent=true");
    assert_eq!(registry.register("money", money), 1);
    assert_eq!(registry.get("/subjects/money/versions?deleted=true"), json!([1, 2]));
    assert_eq!(registry.delete("/subjects/order?permanent=true"), json!([1]));
    fails(40403, "GET /schemas/ids/2");
    assert_eq!(registry.delete("/subjects/money/versions/1?permanent=true"), 1);
    assert_eq!(registry.get("/schemas/ids/1/versions?deleted=true"), json!([{ "subject": "money", "version": 2 }]));
}

#[test]
fn modes_allow_an_import_or_forbid_changes() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    let imported = |schema, id, version| with(with(schema, "id", id), "version", version);
    let mode = |name| json!({ "mode": name });
    registry.register("a", order(&[ID]));
    registry.fails(42205, "POST /subjects/b/versions", imported(order(&[NOTE]), 40, 7));
    registry.fails(42205, "PUT /mode", mode("IMPORT"));
    assert_eq!(registry.ok("PUT /mode/b", mode("IMPORT")), mode("IMPORT"));
    // An import skips the compatibility check.
    assert_eq!(registry.register("b", imported(order(&[NOTE]), 40, 7)), 40);
    assert_eq!(registry.register("b", imported(order(&[]), 20, 3)), 20);
    for rejected in [imported(order(&[NOTE]), 1, 8), imported(order(&[ID]), 41, 7), order(&[ID])] {
        registry.fails(42205, "POST /subjects/b/versions", rejected);
    }
    assert_eq!(registry.get("/subjects/b/versions/latest")["id"], 40);
    assert_eq!(registry.register("a", order(&[ID, OPTIONAL_NOTE])), 41);

    registry.ok("PUT /mode", mode("READONLY"));
    assert_eq!(registry.register("a", order(&[ID])), 1);
    registry.fails(42205, "POST /subjects/a/versions", order(&[]));
    registry.fails(42205, "DELETE /subjects/a", Value::Null);
    registry.fails(42205, "PUT /config", json!({ "compatibility": "NONE" }));
    registry.delete("/subjects/b/versions/3");
    registry.ok("PUT /mode", mode("READONLY_OVERRIDE"));
    registry.fails(42205, "DELETE /subjects/b", Value::Null);
    assert_eq!(registry.delete("/mode/b"), mode("IMPORT"));
}

#[test]
fn the_server_describes_itself() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    let metadata = Client::connect(cluster.bootstrap_servers()).unwrap().metadata(Some(&[])).unwrap();
    assert_eq!(registry.get("/v1/metadata/id")["scope"]["clusters"]["kafka-cluster"], metadata.cluster_id.unwrap());
    assert_eq!(registry.get("/v1/metadata/version")["version"], "8.3.1");
}

#[test]
fn a_schema_is_served_with_its_version() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    assert_eq!(["a", "b"].map(|subject| registry.register(subject, order(&[ID]))), [1, 1]);
    let version = registry.get("/subjects/a/versions/1");
    assert!(version["deleted"] == false && version["ts"].as_i64().unwrap() > 0, "{version}");
    assert_eq!(with(Registry::start(&cluster).get("/schemas/ids/1"), "id", 1), version);
    registry.delete("/subjects/a");
    assert_eq!(registry.get("/schemas/ids/1")["subject"], "b");
    assert_eq!(registry.get("/schemas/ids/1?subject=a")["deleted"], true);
}

#[test]
fn schemas_are_listed_with_their_aliases() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    registry.register("a", order(&[ID]));
    registry.ok("PUT /config/other", json!({ "alias": "a" }));
    assert_eq!(registry.get("/schemas?subjectPrefix=o"), json!([]));
    let expected = with(registry.get("/subjects/a/versions/1"), "aliases", json!(["other"]));
    assert_eq!(registry.get("/schemas?subjectPrefix=o&aliases=true"), json!([expected]));
}

#[test]
fn the_default_context_is_the_whole_registry_and_null_clears_a_mode() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    registry.ok("PUT /config/:.:", json!({ "compatibility": "FULL" }));
    assert_eq!(registry.get("/config"), json!({ "compatibilityLevel": "FULL" }));
    registry.ok("PUT /mode/a", json!({ "mode": "READONLY" }));
    registry.fails(42204, "PUT /mode/a", json!({}));
    registry.ok("PUT /mode/a", json!({ "mode": null }));
    registry.fails(40409, "GET /mode/a", Value::Null);
}

#[test]
fn an_import_reuses_a_deleted_version_but_not_its_id() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    let imported = |name, id| with(with(record(name, ""), "id", id), "version", 1);
    registry.register("x", record("X", ""));
    let references = json!([{ "name": "X", "subject": "x", "version": 1 }]);
    registry.register("y", with(record("Y", r#"{"name":"x","type":"X"}"#), "references", references));
    registry.delete("/subjects/y");
    registry.delete("/subjects/x");
    registry.ok("PUT /mode", json!({ "mode": "IMPORT" }));
    registry.fails(42206, "POST /subjects/x/versions", imported("Z", 9));
    assert_eq!(registry.register("y", imported("Z", 9)), 9);
    assert_eq!(registry.get("/subjects/y/versions/1")["id"], 9);
    registry.fails(42205, "POST /subjects/w/versions", imported("W", 2));
}
