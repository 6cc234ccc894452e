//! The subjects of the Schema Registry and their versions, read through its REST API.

mod change;
mod difference;

use std::thread;

use lab_browse::{
    Connection,
    schemas::{
        Comparison, DescribeSubject, DescribeVersions, FindSubjects, Line, ListSubjects, MAX_DETAILS, MAX_LINES,
        MAX_NAMES, ReadVersion, Reading, Reference, Subject, SubjectList, SubjectNames, SubjectSummary, Version,
        VersionText, curl, subject_path,
    },
};
use lab_client::tool::admin::describe_topics;
use lab_common::sorted::SortedSet;
use lab_formats::{CompatibilityPolicy, Format, Schema};

use super::{Routes, Session, subjects::schema_ref};
use crate::{
    base::failure::{Failure, Outcome},
    registry::client::{self, Client, ClientError},
};

/// The number of requests that one call sends to the registry at a time.
const CONCURRENCY: usize = 5;
/// Kafka's limit, from `Topic.validate`.
const MAX_TOPIC_LENGTH: usize = 249;

pub(super) fn routes(routes: Routes) -> Routes {
    change::routes(routes).call(find).call(list).call(describe).call(describe_versions).call(read)
}

fn find(session: &mut Session, FindSubjects { search }: FindSubjects) -> Outcome<SubjectNames> {
    let names = matching(session.required_registry()?, &search)?;
    Ok(SubjectNames { matching: names.len(), names: names.into_iter().take(MAX_NAMES).collect() })
}

fn list(session: &mut Session, ListSubjects { search, skip }: ListSubjects) -> Outcome<SubjectList> {
    let names = matching(session.required_registry()?, &search)?;
    let page: Vec<String> = names.iter().skip(skip).take(MAX_DETAILS).cloned().collect();
    let command = curl(&session.connection(), "/subjects");
    Ok(SubjectList { subjects: summaries(session, &page)?, matching: names.len(), command })
}

fn describe(session: &mut Session, DescribeSubject { subject }: DescribeSubject) -> Outcome<Subject> {
    let versions = session.required_registry()?.versions(&subject).map_err(missing(format!("subject {subject:?}")))?;
    Ok(Subject { summary: summaries(session, &[subject])?.remove(0), versions })
}

fn describe_versions(session: &mut Session, request: DescribeVersions) -> Outcome<Vec<Version>> {
    let (registry, DescribeVersions { subject, versions }) = (session.required_registry()?, request);
    if versions.len() > MAX_DETAILS {
        return Err(Failure::usage(format!(
            "{} versions were requested, and the limit is {MAX_DETAILS}",
            versions.len()
        )));
    }
    // A version may have been deleted since it was listed.
    let found = concurrently(&versions, |version| registry.version(&subject, Some(*version)).ok().as_ref().map(brief));
    Ok(found.into_iter().flatten().collect())
}

fn read(session: &mut Session, ReadVersion { subject, version, base, skip }: ReadVersion) -> Outcome<VersionText> {
    let registry = session.required_registry()?;
    let new = Loaded::load(registry, &subject, version)?;
    let old = base.map(|base| Loaded::load(registry, &subject, base)).transpose()?;
    let connection = &session.connection();
    let (lines, command) = match &old {
        None => (difference::whole(&new.text), curl(connection, &new.path())),
        Some(old) => {
            let command = format!("diff -u <({}) <({})", old.print(connection), new.print(connection));
            (difference::between(&old.text, &new.text), command)
        }
    };
    let count = |is_counted: fn(&Line) -> bool| lines.iter().filter(|line| is_counted(line)).count();
    // A user may be allowed to read schemas, but not settings. The default policy is the stricter one.
    let policy = old.as_ref().and_then(|_| registry.policy(&subject).ok()).unwrap_or_default();
    let comparison = old.as_ref().map(|old| Comparison {
        base: brief(&old.version),
        added: count(|line| line.old.is_none() && line.new.is_some()),
        removed: count(|line| line.old.is_some() && line.new.is_none()),
        readings: [new.reading(old, policy), old.reading(&new, policy)].into_iter().flatten().collect(),
    });
    let problem = [&new].into_iter().chain(&old).find_map(|it| {
        let (number, error) = (it.version.version, it.schema.as_ref().err()?);
        Some(format!("Version {number} is shown as it is stored, because it could not be parsed: {error}"))
    });
    let (total, lines) = (lines.len(), lines.into_iter().skip(skip).take(MAX_LINES).collect());
    let notes = new.schema.as_ref().map(Schema::unchecked_declarations).unwrap_or_default();
    Ok(VersionText { version: brief(&new.version), comparison, lines, skip, total, notes, problem, command })
}

/// A version with its text as the page shows it.
struct Loaded {
    version: client::Version,
    schema: Result<Schema, ClientError>,
    text: String,
}

impl Loaded {
    fn load(registry: &Client, subject: &str, number: i32) -> Outcome<Self> {
        let version = registry.version(subject, Some(number));
        let version = version.map_err(missing(format!("version {number} of the subject {subject:?}")))?;
        let schema = registry.parse(&version);
        let text = schema.as_ref().map_or_else(|_| version.schema.clone(), Schema::pretty);
        Ok(Self { version, schema, text })
    }

    fn reading(&self, writer: &Self, policy: CompatibilityPolicy) -> Option<Reading> {
        let schema = self.schema.as_ref().ok()?;
        let written = writer.schema.as_ref().ok()?;
        let violation = schema.violations_reading_with(written, policy).first().map(ToString::to_string);
        let risks = if violation.is_none() { schema.risks_with(written, policy) } else { Vec::new() };
        Some(Reading { reader: self.version.version, writer: writer.version.version, violation, risks })
    }

    fn path(&self) -> String {
        format!("{}/versions/{}", subject_path(&self.version.subject), self.version.version)
    }

    /// Returns a command that prints the schema on several lines.
    fn print(&self, connection: &Connection) -> String {
        let indent = if self.version.format == Format::Protobuf { "" } else { " | jq ." };
        curl(connection, &format!("{}/schema", self.path())) + indent
    }
}

/// Returns the conversion of an error in a request for `what`.
fn missing(what: String) -> impl FnOnce(ClientError) -> Failure {
    move |error| if error.is_not_found() { Failure::usage(format!("the registry has no {what}")) } else { error.into() }
}

fn matching(registry: &Client, search: &str) -> Outcome<Vec<String>> {
    let (mut names, search) = (registry.subjects()?, search.trim().to_lowercase());
    names.retain(|name| name.to_lowercase().contains(&search));
    Ok(names)
}

fn summaries(session: &mut Session, names: &[String]) -> Outcome<Vec<SubjectSummary>> {
    let candidates: SortedSet<&str> = names.iter().filter_map(|name| topic_of(name)).collect();
    // The subjects are worth showing even if the brokers are down.
    let topics = describe_topics(&mut session.cluster, Some(&Vec::from_iter(candidates))).unwrap_or_default();
    let exists = |name: &&str| topics.iter().any(|it| it.error_code == 0 && it.name.as_deref() == Some(name));
    let registry = session.required_registry()?;
    Ok(concurrently(names, |name| SubjectSummary {
        name: name.clone(),
        latest: registry.version(name, None).ok().as_ref().map(brief),
        compatibility: registry.compatibility(name).ok().map(|level| level.to_string()),
        topic: topic_of(name).filter(exists).map(String::from),
    }))
}

/// Returns the topic for which `TopicNameStrategy`, the serializers' default, would choose this subject.
fn topic_of(subject: &str) -> Option<&str> {
    let topic = subject.strip_suffix("-value").or_else(|| subject.strip_suffix("-key"))?;
    (1..=MAX_TOPIC_LENGTH).contains(&topic.len()).then_some(topic)
}

fn brief(version: &client::Version) -> Version {
    let reference =
        |it: &client::Reference| Reference { name: it.name.clone(), subject: it.subject.clone(), version: it.version };
    let references = version.references.iter().map(reference).collect();
    Version {
        version: version.version,
        id: version.id,
        format: schema_ref(version.id, version.format, None).format,
        references,
    }
}

/// Maps `items` on several threads, so that the latency of a remote registry does not add up.
fn concurrently<T: Sync, R: Send>(items: &[T], map: impl Fn(&T) -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let chunks = items.chunks(items.len().div_ceil(CONCURRENCY).max(1));
        let threads: Vec<_> = chunks.map(|chunk| scope.spawn(|| chunk.iter().map(&map).collect::<Vec<_>>())).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("a request does not panic")).collect()
    })
}
