//! Checking, registering and deleting schemas, and the risks of an accepted change.

use lab_browse::schemas::{
    CheckSchema, CopyVersion, DeleteSchema, DescribeSubject, ReadVersion, RegisterSchema, Verdict,
};

use super::Browser;

/// A subject that needs escaping in a URL and in a shell.
const SUBJECT: &str = "a/b 'c'?$(d)";

fn schema(schema_type: &str, text: &str) -> RegisterSchema {
    RegisterSchema { subject: SUBJECT.into(), schema_type: schema_type.into(), text: text.into(), references: vec![] }
}

fn order(fields: &str) -> RegisterSchema {
    schema("PROTOBUF", &format!("syntax = \"proto3\"; message Order {{ {fields} }}"))
}

#[test]
fn a_schema_is_checked_registered_and_deleted() {
    let browser = Browser::dev(&["--schema-registry", "0"]);
    let connection = browser.connection();
    let check = |schema: &RegisterSchema| browser.call(&CheckSchema(schema.clone()));
    let versions = || browser.try_call(&DescribeSubject { subject: SUBJECT.into() }).map(|it| it.versions).ok();
    let first = order("int32 cents = 1;");
    assert_eq!((check(&first).verdict, versions()), (Verdict::First, None));
    assert_eq!(browser.call(&first).version, 1);
    assert_eq!(check(&browser.call(&CopyVersion { subject: SUBJECT.into(), version: 1 })).verdict, Verdict::Known(1));
    browser.assert_rejects(&CheckSchema(order("int32")), 400, "not valid");
    let incompatible = order("string cents = 1;");
    assert!(matches!(check(&incompatible).verdict, Verdict::Incompatible(reasons) if !reasons.is_empty()));
    browser.assert_rejects(&incompatible, 400, "40901");

    // The registry accepts a renumbered field, although the old records then lose its value.
    let renumbered = order("int32 cents = 2;");
    let checked = check(&renumbered);
    assert!(
        checked.verdict == Verdict::Compatible("BACKWARD".into()) && checked.warnings[0].contains("cents"),
        "{checked:?}"
    );
    browser.shell(&renumbered.command(&connection));
    let compare = ReadVersion { subject: SUBJECT.into(), version: 2, base: Some(1), skip: 0 };
    let reading = browser.call(&compare).comparison.unwrap().readings.remove(0);
    assert!(reading.violation.is_none() && !reading.risks.is_empty(), "{reading:?}");

    browser.call(&DeleteSchema { subject: SUBJECT.into(), version: Some(2), is_permanent: false });
    assert_eq!(versions(), Some(vec![1]));
    browser.shell(&DeleteSchema { subject: SUBJECT.into(), version: None, is_permanent: true }.command(&connection));
    let url = connection.schema_registry_url.unwrap();
    assert_eq!(browser.shell(&format!("curl -sS '{url}/subjects?deleted=true'")), "[]");

    // The comparison follows the subject's policy.
    let open = |properties: &str| schema("JSON", &format!(r#"{{"type": "object", "properties": {{{properties}}}}}"#));
    browser.shell(&format!(r#"curl -fsS -X PUT {url}/config --json '{{"compatibilityPolicy": "LENIENT"}}'"#));
    browser.call(&open(""));
    browser.call(&open(r#""note": {"type": "string"}"#));
    assert_eq!(browser.call(&compare).comparison.unwrap().readings[0].violation, None);
}
