//! `kafka-acls`: adds, removes and lists ACLs (`org.apache.kafka.tools.AclCommand`).

use std::fmt::{self, Write};

use lab_common::{
    printable::printable,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    acl::{AclBinding, AclFilter, AclOperation, CLUSTER_NAME, PatternType, Permission, ResourceKind, WILDCARD},
    wire::{
        create_acls::CreateAclsRequest, delete_acls::DeleteAclsRequest, describe_acls::DescribeAclsRequest,
        error::ErrorCode,
    },
};

use super::{
    Run, Spec,
    admin::{Destination, Transport, any_transient, first},
    cluster::{Cluster, Stop, ToolError, check, failed, misused},
    errors::exception,
    flags::Flags,
    streams::Out,
};

pub(super) const ACLS: Spec = Spec {
    name: "kafka-acls",
    about: "Add, remove and list ACLs",
    usage: "--list | --add | --remove [--topic NAME] [--group NAME] [--cluster] [--allow-principal User:NAME] \
            [--operation NAME | --producer | --consumer]",
    flags: "add remove list topic* group* cluster transactional-id* delegation-token* user-principal* \
            resource-pattern-type= operation* allow-principal* deny-principal* allow-host* deny-host* principal* \
            producer consumer idempotent force bootstrap-controller!",
    run: Run::Asks(run),
    format_error: describe_error,
};

/// The flags that name resources, with the type of each.
const RESOURCE_FLAGS: [(&str, ResourceKind); 5] = [
    ("topic", ResourceKind::Topic),
    ("group", ResourceKind::Group),
    ("transactional-id", ResourceKind::TransactionalId),
    ("delegation-token", ResourceKind::DelegationToken),
    ("user-principal", ResourceKind::User),
];

/// The resource half of an ACL (Kafka: `ResourcePattern`).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Pattern {
    kind: ResourceKind,
    name: String,
    pattern_type: PatternType,
}

/// The other half of an ACL (Kafka: `AccessControlEntry`).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    principal: String,
    host: String,
    operation: AclOperation,
    permission: Permission,
}

type Acls = SortedMap<Pattern, SortedSet<Entry>>;

/// Returns the questions that the user must answer before the command runs: one for each resource of a `--remove`
/// without `--force`.
pub(super) fn questions(flags: &Flags) -> Result<Vec<String>, Stop> {
    if action(flags)? != "remove" || flags.has("force") {
        return Ok(Vec::new());
    }
    let question = |(pattern, entries): (Pattern, SortedSet<Entry>)| {
        if entries.is_empty() {
            return format!("Are you sure you want to delete all ACLs for resource filter `{pattern}`? (y/n)\n");
        }
        let entries = lines(&entries);
        format!("Are you sure you want to remove ACLs: \n {entries} from resource filter `{pattern}`? (y/n)\n")
    };
    Ok(requested(flags)?.into_iter().map(question).collect())
}

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    match action(flags)? {
        "add" => add(flags, cluster),
        "remove" => remove(flags, cluster),
        _ => list(flags, cluster, out),
    }
}

fn describe_error(error: &ToolError, _: &str) -> String {
    let text = if error.code == ErrorCode::None { error.text.clone() } else { exception(error) };
    format!("Error while executing ACL command: {text}")
}

/// Checks the combination of flags, and returns the action (`AclCommandOptions.checkArgs`).
fn action(flags: &Flags) -> Result<&'static str, Stop> {
    let action = flags.one_action(&["list", "add", "remove"], ", ");
    let action = action.or_else(|_| misused("Command must include exactly one action: --list, --add, --remove. "))?;
    let has = |flag| flags.has(flag);
    flags.exclude("list", &["producer", "consumer", "allow-host", "allow-principal", "deny-host", "deny-principal"])?;
    for role in ["producer", "consumer"] {
        flags.exclude(role, &["operation", "deny-principal", "deny-host"])?;
    }
    let has_producer_resource = !has("producer") && (has("cluster") || has("transactional-id"));
    if has("principal") && action != "list" {
        misused("The --principal option is only available if --list is set")
    } else if has("producer") && !has("topic") {
        misused("With --producer you must specify a --topic")
    } else if has("idempotent") && !has("producer") {
        misused("The --idempotent option is only available if --producer is set")
    } else if has("consumer") && (!has("topic") || !has("group") || has_producer_resource) {
        misused(
            "With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option \
             should be specified.",
        )
    } else {
        Ok(action)
    }
}

fn add(flags: &Flags, cluster: &mut Cluster<'_, '_>) -> Result<(), Stop> {
    let pattern_type = pattern_type(flags)?;
    if matches!(pattern_type, PatternType::Any | PatternType::Match) {
        return misused(format!(
            "A '--resource-pattern-type' value of '{pattern_type}' is not valid when adding acls."
        ));
    }
    let selected = requested(flags)?;
    if selected.values().any(SortedSet::is_empty) {
        return misused("You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
    }
    let creations = cluster.each(selected, |(pattern, entries), _, cluster, out| {
        let existing = describe(cluster, pattern.filter())?.remove(pattern).unwrap_or_default();
        for entry in entries.intersection(&existing) {
            writeln!(out, "Acl (pattern={pattern}, entry={entry}) already exists.")?;
        }
        let missing: SortedSet<Entry> = entries.difference(&existing).cloned().collect();
        if !missing.is_empty() {
            writeln!(out, "Adding ACLs for resource `{pattern}`: \n {}", lines(&missing))?;
        }
        Ok(Vec::from_iter(missing.into_iter().map(|entry| pattern.bind(entry).to_creation())))
    })?;

    // Each request waits for the controller's commit, so the resources share them.
    let added = cluster.each_batch(&creations.concat(), |creations, _, cluster, _| {
        let request = CreateAclsRequest { creations: creations.to_vec() };
        let response = cluster.request("createAcls", Destination::Any, &request, |response| {
            any_transient(response.results.iter().map(|result| result.error_code))
        })?;
        response.results.into_iter().try_for_each(|result| check(result.error_code, result.error_message.as_deref()))
    });
    added.map(drop)
}

fn remove(flags: &Flags, cluster: &mut Cluster<'_, '_>) -> Result<(), Stop> {
    let is_forced = flags.has("force");
    let confirmed =
        requested(flags)?.into_iter().enumerate().filter(|(at, _)| is_forced || flags.answers.get(*at) == Some(&true));
    let removed = cluster.each(confirmed, |(_, (pattern, entries)), _, cluster, _| {
        let filter = |Entry { principal, host, operation, permission }| {
            AclFilter { principal: Some(principal), host: Some(host), operation, permission, ..pattern.filter() }.into()
        };
        let filters = if entries.is_empty() {
            vec![pattern.filter().into()]
        } else {
            entries.iter().cloned().map(filter).collect()
        };
        let response = cluster.request("deleteAcls", Destination::Any, &DeleteAclsRequest { filters }, |response| {
            first(&response.filter_results, |result| result.error_code)
        })?;
        for result in response.filter_results {
            check(result.error_code, result.error_message.as_deref())?;
            result.matching_acls.into_iter().try_for_each(|acl| check(acl.error_code, acl.error_message.as_deref()))?;
        }
        Ok(())
    });
    removed.map(drop)
}

fn list(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let (patterns, principals) = (patterns(flags)?, principals(flags, "principal")?);
    let mut acls = if patterns.is_empty() { describe(cluster, AclFilter::default())? } else { Acls::new() };
    acls.extend(
        cluster.each(patterns, |pattern, _, cluster, _| describe(cluster, pattern.filter()))?.into_iter().flatten(),
    );
    if principals.is_empty() {
        print_acls(&acls, None, out)?;
    }
    for principal in principals {
        writeln!(out, "ACLs for principal `{}`", printable(principal))?;
        print_acls(&acls, Some(principal), out)?;
    }
    Ok(())
}

fn print_acls(acls: &Acls, principal: Option<&str>, out: &mut Out) -> fmt::Result {
    for (pattern, entries) in acls {
        let shown = lines(entries.iter().filter(|entry| principal.is_none_or(|name| name == entry.principal)));
        if !shown.is_empty() {
            writeln!(out, "Current ACLs for resource `{pattern}`:\n{shown}")?;
        }
    }
    Ok(())
}

fn describe(cluster: &mut Cluster<'_, '_>, filter: AclFilter) -> Result<Acls, Stop> {
    let request = DescribeAclsRequest::from(filter);
    let response = cluster.request("describeAcls", Destination::Any, &request, |response| response.error_code)?;
    check(response.error_code, response.error_message.as_deref())?;
    let mut acls = Acls::new();
    for resource in response.resources {
        let kind = ResourceKind::from_code(resource.resource_type);
        let pattern_type = PatternType::from_code(resource.pattern_type);
        let entries = acls.entry(Pattern { kind, name: resource.resource_name, pattern_type }).or_default();
        entries.extend(resource.acls.into_iter().map(|acl| Entry {
            principal: acl.principal,
            host: acl.host,
            operation: AclOperation::from_code(acl.operation),
            permission: Permission::from_code(acl.permission_type),
        }));
    }
    Ok(acls)
}

/// Returns the ACLs that the flags of `--add` or `--remove` describe (`getResourceFilterToAcls`).
fn requested(flags: &Flags) -> Result<Acls, Stop> {
    let mut patterns = patterns(flags)?;
    if patterns.is_empty() {
        return misused(
            "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or \
             --delegation-token <Delegation Token ID>",
        );
    }
    if flags.has("idempotent") {
        patterns.insert(Pattern::cluster());
    }
    let mut acls = Acls::new();
    for pattern in patterns {
        let operations = operations(flags, pattern.kind)?;
        let (entries, supported) = (entries(flags, &operations)?, pattern.kind.operations());
        if entries.iter().any(|entry| entry.operation != AclOperation::All && !supported.contains(&entry.operation)) {
            let names = supported.iter().map(|operation| operation.name()).collect::<Vec<_>>().join(", ");
            return misused(format!("ResourceType {} only supports operations [{names}, ALL]", pattern.kind));
        }
        if !operations.is_empty() {
            acls.insert(pattern, entries);
        }
    }
    Ok(acls)
}

/// Returns the operations on a resource of this type: those of the `--producer` and `--consumer` roles, or else those
/// of `--operation`, which defaults to All.
fn operations(flags: &Flags, kind: ResourceKind) -> Result<Vec<AclOperation>, Stop> {
    use AclOperation::{All, Create, Describe, IdempotentWrite, Read, Write};
    const ROLES: [(&str, ResourceKind, &[AclOperation]); 5] = [
        ("producer", ResourceKind::Topic, &[Write, Describe, Create]),
        ("producer", ResourceKind::TransactionalId, &[Write, Describe]),
        ("idempotent", ResourceKind::Cluster, &[IdempotentWrite]),
        ("consumer", ResourceKind::Topic, &[Read, Describe]),
        ("consumer", ResourceKind::Group, &[Read]),
    ];
    if flags.has("producer") || flags.has("consumer") {
        let roles = ROLES.iter().filter(|(flag, of, _)| flags.has(flag) && *of == kind);
        Ok(roles.flat_map(|(.., operations)| *operations).copied().collect())
    } else if flags.has("operation") {
        flags.values("operation").map(|name| name.trim().parse().or_else(misused)).collect()
    } else {
        Ok(vec![All])
    }
}

/// Returns an entry for each combination of a principal, a host and one of `operations`.
fn entries(flags: &Flags, operations: &[AclOperation]) -> Result<SortedSet<Entry>, Stop> {
    let mut entries = SortedSet::new();
    for (permission, principal_flag, host_flag) in
        [(Permission::Allow, "allow-principal", "allow-host"), (Permission::Deny, "deny-principal", "deny-host")]
    {
        let any_host = (!flags.has(host_flag)).then_some(WILDCARD);
        for principal in principals(flags, principal_flag)? {
            for host in flags.values(host_flag).map(str::trim).chain(any_host) {
                let entry =
                    |&operation| Entry { principal: principal.into(), host: host.into(), operation, permission };
                entries.extend(operations.iter().map(entry));
            }
        }
    }
    Ok(entries)
}

fn principals<'a>(flags: &'a Flags, flag: &'a str) -> Result<SortedSet<&'a str>, Stop> {
    let principals: SortedSet<&str> = flags.values(flag).map(str::trim).collect();
    match principals.iter().find(|principal| !principal.contains(':')) {
        Some(name) => failed(format!("expected a string in format principalType:principalName but got {name}")),
        None => Ok(principals),
    }
}

fn patterns(flags: &Flags) -> Result<SortedSet<Pattern>, Stop> {
    let pattern_type = pattern_type(flags)?;
    let mut patterns = SortedSet::new();
    for (flag, kind) in RESOURCE_FLAGS {
        patterns.extend(flags.values(flag).map(|name| Pattern { kind, name: name.trim().into(), pattern_type }));
    }
    // As in Kafka, `--cluster` has no effect with any other pattern type.
    if flags.has("cluster") && pattern_type == PatternType::Literal {
        patterns.insert(Pattern::cluster());
    }
    Ok(patterns)
}

fn pattern_type(flags: &Flags) -> Result<PatternType, Stop> {
    flags.value("resource-pattern-type").map_or(Ok(PatternType::Literal), |name| name.parse().or_else(misused))
}

fn lines<'a>(entries: impl IntoIterator<Item = &'a Entry>) -> String {
    entries.into_iter().fold(String::new(), |text, entry| text + &format!("\t{entry}\n"))
}

impl Pattern {
    fn cluster() -> Self {
        Self { kind: ResourceKind::Cluster, name: CLUSTER_NAME.into(), pattern_type: PatternType::Literal }
    }

    fn filter(&self) -> AclFilter {
        let Self { kind, name, pattern_type } = self.clone();
        AclFilter { resource_type: kind, pattern_type, name: Some(name), ..AclFilter::default() }
    }

    fn bind(&self, Entry { principal, host, operation, permission }: Entry) -> AclBinding {
        let Self { kind, name, pattern_type } = self.clone();
        AclBinding { resource_type: kind, pattern_type, name, principal, host, operation, permission }
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kind, name, pattern_type } = self;
        write!(f, "ResourcePattern(resourceType={kind}, name={}, patternType={pattern_type})", printable(name))
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { principal, host, operation, permission } = self;
        let (principal, host) = (printable(principal), printable(host));
        write!(f, "(principal={principal}, host={host}, operation={operation}, permissionType={permission})")
    }
}
