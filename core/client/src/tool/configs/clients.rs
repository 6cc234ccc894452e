//! `kafka-configs` for users, client ids and IP addresses: their quotas, and users' SCRAM credentials (Kafka:
//! `ConfigCommand`).

use std::fmt::Write as _;

use lab_common::printable::printable;
use lab_protocol::{
    security::{Login, Mechanism, Secret, scram},
    wire::{
        alter_client_quotas::{AlterClientQuotasRequest, EntityData, EntryData, OpData},
        alter_user_scram_credentials::{AlterUserScramCredentialsRequest, ScramCredentialDeletion},
        describe_client_quotas::{ComponentData, DescribeClientQuotasRequest},
        describe_user_scram_credentials::{CredentialInfo, DescribeUserScramCredentialsRequest, UserName},
        error::ErrorCode,
    },
};

use crate::{
    client::{scram_code, upsertion},
    tool::{
        admin::{Destination, Transport},
        cluster::{Cluster, Stop, check, failed},
        flags::Flags,
        streams::Out,
    },
};

const QUOTAS: [&str; 4] =
    ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"];

const IP_QUOTAS: [&str; 1] = ["connection_creation_rate"];

/// The user, client id or IP address that a command names.
pub(super) struct Part<'a> {
    /// `user`, `client` or `ip`.
    kind: &'a str,
    /// Empty for the default entity, and `None` for all entities.
    name: Option<&'a str>,
}

impl Part<'_> {
    fn entity_type(&self) -> String {
        if self.kind == "client" { "client-id" } else { self.kind }.into()
    }

    fn entity_name(&self) -> Option<String> {
        self.name.filter(|name| !name.is_empty()).map(str::to_owned)
    }
}

/// Returns the user, client id or IP address that the command names, or nothing if it is about another type of entity.
/// As in Kafka, the names belong to the types in order.
pub(super) fn parts(flags: &Flags) -> Result<Vec<Part<'_>>, Stop> {
    let shorthands = ["user", "client", "ip", "user-defaults", "client-defaults", "ip-defaults"];
    let types: Vec<&str> = flags.values("entity-type").collect();
    let names: Vec<_> = flags.in_order(&["entity-name", "entity-default"]).collect();
    if names.len() > types.len().max(1) {
        return failed("More entity names specified than entity types");
    }
    let is_ours = |kind: &&str| matches!(*kind, "users" | "clients" | "ips");
    if types.len() > 1 && !types.iter().all(is_ours) {
        return failed("Only 'users' and 'clients' entity types may be specified together");
    }
    let mut parts = Vec::new();
    for (flag, name) in flags.in_order(&shorthands) {
        flags.exclude(flag, &["entity-type", "entity-name", "entity-default"])?;
        parts.push(Part { kind: flag.trim_end_matches("-defaults"), name: Some(name) });
    }
    for (i, kind) in types.into_iter().filter(is_ours).enumerate() {
        parts.push(Part { kind: kind.trim_end_matches('s'), name: names.get(i).map(|(_, name)| *name) });
    }
    if parts.is_empty() {
        return Ok(parts);
    }
    if flags.in_order(&["entity-name", "user", "client", "ip"]).any(|(_, name)| name.is_empty()) {
        return failed("The entity name must not be empty");
    }
    if parts.iter().enumerate().any(|(i, part)| parts[..i].iter().any(|earlier| earlier.kind == part.kind)) {
        return failed("Duplicate entity type(s) specified");
    }
    let has_ip_and_other = parts.len() > 1 && parts.iter().any(|part| part.kind == "ip");
    if has_ip_and_other || ["topic", "broker", "group", "broker-defaults"].iter().any(|flag| flags.has(flag)) {
        return failed("Only 'users' and 'clients' entity types may be specified together");
    }
    Ok(parts)
}

/// Applies `changes`, which are keys with their new values, or with `None` to delete them.
pub(super) fn alter(
    parts: &[Part<'_>],
    changes: &[(&str, Option<&str>)],
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    if parts.iter().any(|part| part.name.is_none()) {
        return failed(
            "An entity-name or default entity must be specified with --alter of users, clients, brokers or ips",
        );
    }
    let is_user = matches!(parts, [Part { kind: "user", .. }]);
    let kind = parts[0].kind;
    let quotas: &[&str] = if kind == "ip" { &IP_QUOTAS } else { &QUOTAS };
    let keys = || changes.iter().map(|(key, _)| *key);
    let is_known = |key: &&str| quotas.contains(key) || (is_user && scram_mechanism(key).is_some());
    if !keys().all(|key| is_known(&key)) {
        if kind == "ip" {
            let unknown = keys().filter(|key| !is_known(key)).collect::<Vec<_>>().join(", ");
            return failed(format!(
                "Only connection quota configs can be added for 'ips' using --bootstrap-server. Unexpected config \
                 names: {}",
                printable(&unknown)
            ));
        }
        // An unknown name may be part of a password that lacks its brackets, so it is not printed.
        let scram = if is_user { ", SCRAM-SHA-256 and SCRAM-SHA-512" } else { "" };
        return failed(format!("Unexpected config name for '{kind}s'. The configs are {}{scram}", quotas.join(", ")));
    }
    match parts[0].entity_name() {
        _ if keys().all(|key| quotas.contains(&key)) => alter_quotas(parts, changes, cluster)?,
        _ if keys().any(|key| quotas.contains(&key)) => {
            return failed("Cannot alter both quota and SCRAM credential configs simultaneously for 'users'.");
        }
        Some(user) => alter_credentials(&user, changes, cluster)?,
        None => return failed("The use of --entity-default or --user-defaults is not allowed with SCRAM credentials."),
    }
    match parts[0].entity_name() {
        Some(name) => writeln!(out, "Completed updating config for {kind} {}.", printable(&name))?,
        None => writeln!(out, "Completed updating default config for {kind}s in the cluster.")?,
    }
    Ok(())
}

fn alter_quotas(
    parts: &[Part<'_>],
    changes: &[(&str, Option<&str>)],
    cluster: &mut Cluster<'_, '_>,
) -> Result<(), Stop> {
    let op = |&(key, text): &(&str, Option<&str>)| match text.unwrap_or("0").parse::<f64>() {
        Ok(value) if value.is_finite() => Ok(OpData { key: key.into(), value, remove: text.is_none() }),
        _ => failed(format!("Cannot parse quota configuration value for {key}: {}", text.unwrap_or_default())),
    };
    let entity = |part: &Part<'_>| EntityData { entity_type: part.entity_type(), entity_name: part.entity_name() };
    let ops = changes.iter().map(op).collect::<Result<_, _>>()?;
    let entries = vec![EntryData { entity: parts.iter().map(entity).collect(), ops }];
    let request = AlterClientQuotasRequest { entries, validate_only: false };
    let response = cluster.request("alterClientQuotas", Destination::Controller, &request, |response| {
        response.entries.first().map_or(0, |entry| entry.error_code)
    })?;
    response.entries.iter().try_for_each(|entry| check(entry.error_code, entry.error_message.as_deref()))
}

fn scram_mechanism(key: &str) -> Option<Mechanism> {
    Mechanism::from_name(key).filter(|mechanism| matches!(mechanism, Mechanism::ScramSha256 | Mechanism::ScramSha512))
}

fn alter_credentials(user: &str, changes: &[(&str, Option<&str>)], cluster: &mut Cluster<'_, '_>) -> Result<(), Stop> {
    let (mut deletions, mut logins) = (Vec::new(), Vec::new());
    for (mechanism, value) in changes.iter().filter_map(|(key, value)| Some((scram_mechanism(key)?, *value))) {
        match value.map(credential) {
            None => deletions.push(ScramCredentialDeletion { name: user.into(), mechanism: scram_code(mechanism) }),
            Some(Some((iterations, password))) => {
                logins.push((Login { mechanism, username: user.into(), secret: Secret::new(password) }, iterations));
            }
            Some(None) => {
                let (name, least, most) = (mechanism.name(), scram::MIN_ITERATIONS, scram::MAX_ITERATIONS);
                return failed(format!(
                    "Invalid credential property {name}: expected [password=PASSWORD] or \
                     [iterations=N,password=PASSWORD], with N from {least} to {most}"
                ));
            }
        }
    }
    let mut rng = fastrand::Rng::with_seed(cluster.memory.seed);
    let request = |_| {
        let upsertions = logins.iter().map(|(login, iterations)| upsertion(login, *iterations, &mut rng)).collect();
        AlterUserScramCredentialsRequest { deletions, upsertions }
    };
    let (call, to) = ("alterUserScramCredentials", Destination::Controller);
    let response =
        cluster.request_with(i16::MAX, call, to, request, |r| r.results.first().map_or(0, |r| r.error_code))?;
    response.results.iter().try_for_each(|result| check(result.error_code, result.error_message.as_deref()))
}

/// Parses `password=PASSWORD` or `iterations=N,password=PASSWORD`.
fn credential(text: &str) -> Option<(i32, &str)> {
    let (iterations, rest) = match text.strip_prefix("iterations=") {
        Some(rest) => rest.split_once(',').and_then(|(number, rest)| Some((number.parse().ok()?, rest)))?,
        None => (scram::MIN_ITERATIONS, text),
    };
    let password = rest.strip_prefix("password=").filter(|password| !password.is_empty())?;
    (scram::MIN_ITERATIONS..=scram::MAX_ITERATIONS).contains(&iterations).then_some((iterations, password))
}

pub(super) fn describe(parts: &[Part<'_>], cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let component = |part: &Part<'_>| {
        let match_type = part.name.map_or(2, |name| name.is_empty().into());
        ComponentData { entity_type: part.entity_type(), match_type, match_: part.entity_name() }
    };
    let request = DescribeClientQuotasRequest { components: parts.iter().map(component).collect(), strict: true };
    let response = cluster.request("describeClientQuotas", Destination::Any, &request, |r| r.error_code)?;
    check(response.error_code, response.error_message.as_deref())?;
    for entry in response.entries.unwrap_or_default() {
        let part = |(kind, word): (&str, &str)| {
            let name = &entry.entity.iter().find(|part| part.entity_type == kind)?.entity_name;
            Some(name.as_ref().map_or_else(|| format!("the default {word}"), |name| format!("{word} '{name}'")))
        };
        let entity: Vec<_> = [("user", "user-principal"), ("client-id", "client-id"), ("ip", "ip")]
            .into_iter()
            .filter_map(part)
            .collect();
        let values: Vec<_> = entry.values.iter().map(|it| format!("{}={}", it.key, java_double(it.value))).collect();
        writeln!(out, "{}", printable(&format!("Quota configs for {} are {}", entity.join(", "), values.join(", "))))?;
    }
    match parts {
        [Part { kind: "user", name }] if *name != Some("") => describe_credentials(*name, cluster, out),
        _ => Ok(()),
    }
}

fn describe_credentials(user: Option<&str>, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let request = DescribeUserScramCredentialsRequest { users: user.map(|name| vec![UserName { name: name.into() }]) };
    let response = cluster.request("describeUserScramCredentials", Destination::Any, &request, |r| r.error_code)?;
    check(response.error_code, response.error_message.as_deref())?;
    for result in response.results.iter().filter(|result| result.error_code != ErrorCode::ResourceNotFound.code()) {
        check(result.error_code, result.error_message.as_deref())?;
        let info = |info: &CredentialInfo| {
            format!("SCRAM-SHA-{}=iterations={}", if info.mechanism == 1 { 256 } else { 512 }, info.iterations)
        };
        let infos = result.credential_infos.iter().map(info).collect::<Vec<_>>().join(", ");
        writeln!(out, "SCRAM credential configs for user-principal '{}' are {infos}", printable(&result.user))?;
    }
    Ok(())
}

/// Formats a positive number as Java's `Double.toString` does.
fn java_double(value: f64) -> String {
    if (1e-3..1e7).contains(&value) {
        return format!("{value:?}");
    }
    let text = format!("{value:E}");
    if text.contains('.') { text } else { text.replace('E', ".0E") }
}
