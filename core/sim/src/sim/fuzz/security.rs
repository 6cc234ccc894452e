//! The family `any-security`: clients log in with PLAIN or SCRAM and have short sessions, while an administrator
//! changes their ACLs and quotas. Slow links, pauses and throttling make requests arrive after a session has expired.

use lab_common::{random, sorted::SortedSet};
use lab_protocol::acl::{AclBinding, Permission, ResourceKind};
use lab_runtime::view::Action;

use super::{Fuzz, any::Generator};
use crate::{program::Process, sim::Scenario};

/// The users of the clients, who begin with every permission that they need.
const USERS: [&str; 3] = ["alice", "bob", "carol"];
const ACL_TOOL: &str = "kafka-acls";
/// The permissions that the administrator denies, as flags of `kafka-acls`.
const DENIED: [&str; 8] = [
    "--operation Write --topic orders",
    "--operation Read --topic orders",
    "--operation Read --topic ord --resource-pattern-type prefixed",
    "--operation All --topic *",
    "--operation Write --topic payments",
    "--operation Read --group billing",
    "--operation All --group *",
    "--operation Write --transactional-id *",
];
/// The resources on which the administrator revokes a user's permissions.
const GRANTED: [&str; 3] = ["--topic *", "--group *", "--transactional-id *"];
const QUOTAS: [(&str, [&str; 3]); 3] = [
    ("producer_byte_rate", ["1000", "5000", "50000"]),
    ("consumer_byte_rate", ["5000", "20000", "100000"]),
    ("request_percentage", ["0.2", "1", "5"]),
];

impl Generator {
    pub(super) fn security(&mut self) {
        let scenario = Scenario::parse(&self.text).expect("a generated scenario is valid");
        let bits = if self.rng.bool() { 256 } else { 512 };
        self.text.push_str(",listener PASSWORDS protocol=SASL_SSL mechanisms=PLAIN");
        self.text.push_str(&format!(",listener HASHES protocol=SASL_PLAINTEXT mechanisms=SCRAM-SHA-{bits}"));
        self.text
            .push_str(",user admin scram=off,user guest scram=off,console admin,authorizer=on,super.users=User:admin");
        for user in USERS {
            self.text.push_str(&format!(",user {user},acl {user} allow=all topic=* group=* transactional-id=*"));
            if self.rng.u8(..100) < 30 {
                let quota = quota(&mut self.rng);
                self.text.push_str(&format!(",quota users/{user} {quota}"));
            }
        }
        // A server rejects a second re-authentication within a second.
        self.option(85, "connections.max.reauth.ms", &["2000", "5000", "15000"]);
        self.option(30, "quota.window.num", &["2", "5"]);
        if self.rng.u8(..100) < 30 {
            self.text.push_str(",quota ips/<default> connection_creation_rate=1");
        }
        for name in scenario.clients.iter().map(|client| client.name()) {
            self.option(50, &format!("{name}.listener"), &["HASHES"]);
            self.option(100, &format!("{name}.user"), &USERS);
        }
    }
}

/// Returns a random client quota, as `KEY=VALUE`.
fn quota(rng: &mut fastrand::Rng) -> String {
    let (key, values) = QUOTAS[random::index(rng, QUOTAS.len())];
    format!("{key}={}", values[random::index(rng, values.len())])
}

impl Fuzz {
    /// Injects a random fault of this family, and returns the actions that undo it. They may fail or come too late, so
    /// [`Self::restore_acls`] has the last word.
    pub(super) fn inject_security_fault(&mut self) -> Vec<Action> {
        let user = USERS[random::index(&mut self.rng, USERS.len())];
        let (add, remove) = (format!("{ACL_TOOL} --add"), format!("{ACL_TOOL} --remove --force"));
        let (line, undo) = match self.rng.u8(..10) {
            0..=3 => {
                let user = if self.rng.u8(..3) == 0 { "*" } else { user };
                let acl =
                    format!("--deny-principal User:{user} {}", DENIED[random::index(&mut self.rng, DENIED.len())]);
                (format!("{add} {acl}"), Some(format!("{remove} {acl}")))
            }
            4 | 5 => {
                let resource = GRANTED[random::index(&mut self.rng, GRANTED.len())];
                let acl = format!("--allow-principal User:{user} --operation All {resource}");
                (format!("{remove} {acl}"), Some(format!("{add} {acl}")))
            }
            6 | 7 => {
                let entity = if self.rng.bool() { format!("--user {user}") } else { "--client-defaults".into() };
                (format!("kafka-configs --alter {entity} --add-config {}", quota(&mut self.rng)), None)
            }
            8 => ("kafka-topics --create --topic forbidden --command-config guest.properties".into(), None),
            _ => {
                self.reauthenticate(user);
                return Vec::new();
            }
        };
        if self.world.typed().is_some_and(|typed| typed.runs) || !self.act(Action::Type { line }) {
            return Vec::new();
        }
        self.faults += 1;
        undo.map(|line| Action::Type { line }).into_iter().collect()
    }

    fn reauthenticate(&mut self, user: &str) {
        let brokers = &self.world.scenario().brokers;
        let node = brokers[random::index(&mut self.rng, brokers.len())];
        let next_user = [user, "admin", "guest"][random::index(&mut self.rng, 3)].into();
        let action = Action::Reauthenticate { node, user: user.into(), next_user };
        // A burst of connections exceeds a quota for IP addresses.
        for _ in 0..if self.rng.bool() { 1 } else { 14 } {
            self.faults += usize::from(self.act(action.clone()));
        }
    }

    /// Runs `kafka-acls` once for each difference between the cluster's ACLs and the scenario's, if the run has changed
    /// any. Returns whether a difference may be left.
    pub(super) fn restore_acls(&mut self) -> bool {
        if !self.world.lines.iter().any(|line| line.starts_with(ACL_TOOL)) {
            return false;
        }
        let images = self.world.nodes.iter().filter_map(|node| match &node.process {
            Some(Process::Controller(controller)) => Some(controller.image()),
            _ => None,
        });
        let Some(image) = images.max_by_key(|image| image.offset()) else { return true };
        let present: SortedSet<String> = image.acls().iter().map(flags).collect();
        let expected: SortedSet<String> = self.world.scenario().security.acl_bindings().map(flags).collect();
        let extra = present.difference(&expected).map(|acl| format!("{ACL_TOOL} --remove --force {acl}"));
        let missing = expected.difference(&present).map(|acl| format!("{ACL_TOOL} --add {acl}"));
        match (extra.chain(missing).next(), self.world.typed().filter(|typed| typed.runs)) {
            (Some(line), None) => _ = self.act(Action::Type { line }),
            (Some(_), Some(_)) => {}
            (None, running) => return running.is_some_and(|typed| typed.line.starts_with(ACL_TOOL)),
        }
        true
    }
}

/// Returns the flags of `kafka-acls` that select `acl`.
fn flags(acl: &AclBinding) -> String {
    let AclBinding { name, principal, operation, pattern_type, .. } = acl;
    let permission = if acl.permission == Permission::Allow { "allow" } else { "deny" };
    let resource = match acl.resource_type {
        ResourceKind::Group => "group",
        ResourceKind::TransactionalId => "transactional-id",
        _ => "topic",
    };
    format!(
        "--{permission}-principal {principal} --operation {operation} --{resource} {name} --resource-pattern-type {pattern_type}"
    )
}
