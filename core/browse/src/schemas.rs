//! The calls that list the subjects of a Schema Registry, and show, compare, register and delete their versions.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{Connection, Done, api::call, command::quote};

/// The maximum number of names in a [`SubjectNames`].
pub const MAX_NAMES: usize = 100;
/// The maximum number of subjects or versions in one response, each of which takes requests to the registry.
pub const MAX_DETAILS: usize = 25;
/// The maximum number of lines in a [`VersionText`].
pub const MAX_LINES: usize = 500;

/// Returns the first names that contain `search`, in any case.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FindSubjects {
    pub search: String,
}
call!(FindSubjects, "schemas/find", reads, SubjectNames);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubjectNames {
    pub names: Vec<String>,
    pub matching: usize,
}

/// Describes the subjects whose name contains `search`, after skipping `skip` of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ListSubjects {
    pub search: String,
    pub skip: usize,
}
call!(ListSubjects, "schemas/list", reads, SubjectList);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubjectList {
    pub subjects: Vec<SubjectSummary>,
    pub matching: usize,
    pub command: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubjectSummary {
    pub name: String,
    /// `None` if the registry did not return it, like `compatibility`.
    pub latest: Option<Version>,
    /// The subject's level, or else the global one, such as `BACKWARD`.
    pub compatibility: Option<String>,
    /// The existing topic whose keys or values the subject describes under `TopicNameStrategy`.
    pub topic: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Version {
    pub version: i32,
    pub id: i32,
    /// `Avro`, `Protobuf` or `JSON Schema`.
    pub format: String,
    pub references: Vec<Reference>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reference {
    pub name: String,
    pub subject: String,
    pub version: i32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DescribeSubject {
    pub subject: String,
}
call!(DescribeSubject, "schemas/describe", reads, Subject);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subject {
    pub summary: SubjectSummary,
    /// The versions that are not deleted, in ascending order.
    pub versions: Vec<i32>,
}

/// Returns up to [`MAX_DETAILS`] of a subject's versions, without their texts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DescribeVersions {
    pub subject: String,
    pub versions: Vec<i32>,
}
call!(DescribeVersions, "schemas/versions", reads, Vec<Version>);

/// Returns the indented text of a version, or its difference from the version `base`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ReadVersion {
    pub subject: String,
    pub version: i32,
    pub base: Option<i32>,
    /// The number of lines to skip.
    pub skip: usize,
}
call!(ReadVersion, "schemas/read", reads, VersionText);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VersionText {
    pub version: Version,
    pub comparison: Option<Comparison>,
    pub lines: Vec<Line>,
    /// The number of lines before those in this response.
    pub skip: usize,
    /// The number of lines, including those that are not in this response.
    pub total: usize,
    /// A sentence for each declaration that was accepted without a check.
    pub notes: Vec<String>,
    /// The reason why a schema could not be parsed, in which case its text is shown as it is stored.
    pub problem: Option<String>,
    pub command: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparison {
    pub base: Version,
    pub added: usize,
    pub removed: usize,
    /// Whether each of the two versions can read data of the other. It is empty if one could not be parsed.
    pub readings: Vec<Reading>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading {
    pub reader: i32,
    pub writer: i32,
    /// The first reason why the reader fails.
    pub violation: Option<String>,
    /// The ways in which the reader can fail although the registry's rules accept the change.
    pub risks: Vec<String>,
}

/// A line with its numbers in the base and in the requested version. An added line lacks the first, and a removed line
/// the second. A line with neither stands for unchanged lines that are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    pub old: Option<usize>,
    pub new: Option<usize>,
    pub text: String,
}

/// Returns a version in the form in which it can be edited and registered as the next one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CopyVersion {
    pub subject: String,
    pub version: i32,
}
call!(CopyVersion, "schemas/copy", reads, RegisterSchema);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RegisterSchema {
    pub subject: String,
    /// The registry's `schemaType`: `AVRO`, `PROTOBUF` or `JSON`.
    pub schema_type: String,
    pub text: String,
    pub references: Vec<Reference>,
}
call!(RegisterSchema, "schemas/register", writes, Version);

impl RegisterSchema {
    pub fn command(&self, connection: &Connection) -> String {
        let mut body = json!({ "schemaType": self.schema_type, "schema": self.text });
        if !self.references.is_empty() {
            body["references"] = json!(self.references);
        }
        let options = "-H 'Content-Type: application/vnd.schemaregistry.v1+json' --data-binary @-";
        let curl = curl(connection, &format!("{}/versions", subject_path(&self.subject)));
        format!("printf '%s' {} | {curl} {options}", quote(&body.to_string()))
    }
}

/// Returns the registry's verdict on a schema without registering it. Fails with the reason if the schema is not valid.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckSchema(pub RegisterSchema);
call!(CheckSchema, "schemas/check", reads, SchemaCheck);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SchemaCheck {
    pub verdict: Verdict,
    /// The risks of an accepted change, and the declarations that were not checked.
    pub warnings: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// The subject has no version yet.
    #[default]
    First,
    /// The subject already has the schema, as this version.
    Known(i32),
    /// The subject's compatibility level, which is given, accepts the schema.
    Compatible(String),
    /// The registry rejects the schema, for these reasons.
    Incompatible(Vec<String>),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeleteSchema {
    pub subject: String,
    /// The version, or `None` for the whole subject.
    pub version: Option<i32>,
    /// Whether to follow the soft delete, after which records can still be decoded, with a permanent one.
    pub is_permanent: bool,
}
call!(DeleteSchema, "schemas/delete", writes, Done);

impl DeleteSchema {
    /// Returns the paths of the DELETE requests, in their order.
    pub fn paths(&self) -> Vec<String> {
        let version = self.version.map(|version| format!("/versions/{version}")).unwrap_or_default();
        let soft = subject_path(&self.subject) + &version;
        let permanent = self.is_permanent.then(|| format!("{soft}?permanent=true"));
        [soft].into_iter().chain(permanent).collect()
    }

    pub fn command(&self, connection: &Connection) -> String {
        let commands = self.paths().into_iter().map(|path| curl(connection, &path) + " --fail-with-body -X DELETE");
        commands.collect::<Vec<_>>().join(" && ")
    }
}

/// Returns the command that requests `path` from the registry.
pub fn curl(connection: &Connection, path: &str) -> String {
    format!("curl -sS {}", quote(&format!("{}{path}", connection.schema_registry_url.as_deref().unwrap_or_default())))
}

/// Returns a subject's path in the REST API.
pub fn subject_path(subject: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    // A client would resolve the segments `.` and `..` (RFC 3986, section 5.2.4).
    let escaped = if matches!(subject, "." | "..") { NON_ALPHANUMERIC } else { RESERVED };
    format!("/subjects/{}", utf8_percent_encode(subject, escaped))
}
