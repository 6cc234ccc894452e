//! Limits on accepted connections (KIP-308, KIP-402, KIP-612; Kafka: `ConnectionQuotas`).

use std::{collections::BTreeMap, net::IpAddr};

use lab_protocol::config::value::items;

use crate::seam::{Listener, Time};

/// The window over which Kafka measures the connection creation rate: ten seconds. All the connections that the rate
/// limit allows in one window may be opened in a single burst.
const RATE_WINDOW_US: u64 = 10_000_000;

/// The effective connection limits of one server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// The server-wide `max.connections`. When it is lowered, the excess connections are closed.
    server: Option<u64>,
    /// The maximum number of connections on this listener, from `listener.name.NAME.max.connections`. `None` means no
    /// limit.
    listener: Option<u64>,
    per_host: Option<u64>,
    overrides: BTreeMap<String, u64>,
    per_second: Option<u64>,
}

impl Limits {
    /// Reads the connection limits for the broker or controller listener `kind`. `value` looks up the effective value
    /// of a broker config key.
    pub fn read(kind: Listener, value: impl Fn(&str) -> Option<String>) -> Self {
        let number = |key: &str| value(key)?.trim().parse::<u64>().ok().filter(|&n| n < i32::MAX as u64);
        let listener = only_listener(kind, &value);
        let of_listener = |key: &str| number(&format!("listener.name.{}.{key}", listener.as_ref()?));
        let rate = "max.connection.creation.rate";
        Self {
            server: number("max.connections"),
            listener: of_listener("max.connections"),
            per_host: number("max.connections.per.ip"),
            overrides: overrides(&value("max.connections.per.ip.overrides").unwrap_or_default()),
            per_second: number(rate).into_iter().chain(of_listener(rate)).min(),
        }
    }
}

/// Returns the lower-case name of the node's only listener of this `kind`, or `None` if there is not exactly one.
/// Connections are counted per kind, so a per-listener limit works only in that case. `value` looks up a broker config
/// key.
fn only_listener(kind: Listener, value: impl Fn(&str) -> Option<String>) -> Option<String> {
    let names = |key: &str| -> Vec<String> {
        let name = |item: &str| item.split_once("://").map_or(item, |(name, _)| name).to_lowercase();
        items(&value(key).unwrap_or_default()).into_iter().map(name).collect()
    };
    let of_controller = names("controller.listener.names");
    let mut own = names("listeners");
    own.retain(|name| of_controller.contains(name) == (kind == Listener::Controller));
    own.pop().filter(|_| own.is_empty())
}

/// Parses `HOST:COUNT,...` into a limit per address. The core crates have no DNS resolver, so `localhost` is the only
/// host name that is mapped to addresses.
fn overrides(text: &str) -> BTreeMap<String, u64> {
    let mut limits = BTreeMap::new();
    for (host, count) in items(text).into_iter().filter_map(|item| item.rsplit_once(':')) {
        let Ok(count) = count.trim().parse::<i64>() else { continue };
        let hosts = if host.trim() == "localhost" { vec!["127.0.0.1", "::1"] } else { vec![host.trim()] };
        limits.extend(hosts.into_iter().map(|host| (canonical(host), count.max(0) as u64)));
    }
    limits
}

/// Returns the canonical form of an address, because a dual-stack socket reports an IPv4 peer as `[::ffff:a.b.c.d]`.
fn canonical(host: &str) -> String {
    let bare = host.trim_start_matches('[').trim_end_matches(']');
    bare.parse::<IpAddr>().map_or_else(|_| bare.to_owned(), |ip| ip.to_canonical().to_string())
}

fn host_of(peer: &str) -> String {
    canonical(peer.rsplit_once(':').map_or(peer, |(host, _)| host))
}

/// The result of checking a new connection against the server's connection limits: admit it, make it wait, or close it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Admission {
    Admitted,
    /// The server has reached its limit on open connections or on the connection creation rate. The new connection
    /// stays open but is not read until the limits allow it.
    Wait,
    /// The host already has `limit` connections. The connection is closed.
    TooManyFromHost {
        limit: u64,
    },
}

/// Counts admitted connections against the [`Limits`].
#[derive(Clone, Debug, Default)]
pub(super) struct Quotas {
    pub(super) limits: Limits,
    total: u64,
    by_host: BTreeMap<String, u64>,
    /// Enforces `max.connection.creation.rate`. Each new connection adds `1 / rate` seconds to this time. New
    /// connections wait while it is more than `RATE_WINDOW_US` in the future.
    rate_spent_until: Time,
}

impl Quotas {
    /// Decides whether to admit a connection from `peer` (`HOST:PORT`). An admitted connection is counted against the
    /// limits.
    pub(super) fn admit(&mut self, peer: &str, now: Time) -> Admission {
        if self.next_admission().is_none_or(|at| at > now) {
            return Admission::Wait;
        }
        if let Some(per_second) = self.limits.per_second {
            self.rate_spent_until = Time(self.rate_spent_until.max(now).0 + 1_000_000 / per_second.max(1));
        }
        let host = host_of(peer);
        match self.limits.overrides.get(&host).copied().or(self.limits.per_host) {
            Some(limit) if self.by_host.get(&host).copied().unwrap_or(0) >= limit => {
                Admission::TooManyFromHost { limit }
            }
            _ => {
                self.add(peer);
                Admission::Admitted
            }
        }
    }

    /// Returns the earliest time at which a connection can be admitted, or `None` if another connection must close
    /// first.
    pub(super) fn next_admission(&self) -> Option<Time> {
        let is_full = [self.limits.server, self.limits.listener].into_iter().flatten().any(|max| self.total >= max);
        let by_rate = self.limits.per_second.map_or(0, |_| self.rate_spent_until.0.saturating_sub(RATE_WINDOW_US));
        (!is_full).then_some(Time(by_rate))
    }

    pub(super) fn add(&mut self, peer: &str) {
        self.total += 1;
        *self.by_host.entry(host_of(peer)).or_default() += 1;
    }

    pub(super) fn remove(&mut self, peer: &str) {
        let host = host_of(peer);
        let count = self.by_host.get_mut(&host).expect("an admitted connection is counted");
        *count -= 1;
        self.total -= 1;
        if *count == 0 {
            self.by_host.remove(&host);
        }
    }

    /// Returns the number of connections that must be closed to comply with `max.connections`, or 0 if the limit is not
    /// exceeded (Kafka: `Processor.closeExcessConnections`).
    pub(super) fn excess(&self) -> usize {
        self.limits.server.map_or(0, |max| self.total.saturating_sub(max) as usize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn quotas(kind: Listener, settings: &[(&str, &str)]) -> Quotas {
        let value = |key: &str| settings.iter().find(|(name, _)| *name == key).map(|(_, value)| value.to_string());
        Quotas { limits: Limits::read(kind, value), ..Quotas::default() }
    }

    #[test]
    fn an_override_applies_to_every_spelling_of_its_address() {
        let settings = [("max.connections.per.ip", "1"), ("max.connections.per.ip.overrides", "localhost:2, 0::2:0")];
        let mut quotas = quotas(Listener::Broker, &settings);
        let mut admit = |peer| quotas.admit(peer, Time::ZERO);
        assert_eq!(admit("127.0.0.1:1"), Admission::Admitted);
        assert_eq!(admit("[::ffff:127.0.0.1]:2"), Admission::Admitted);
        assert_eq!(admit("127.0.0.1:3"), Admission::TooManyFromHost { limit: 2 });
        assert_eq!(admit("[::2]:1"), Admission::TooManyFromHost { limit: 0 });
        assert_eq!(admit("10.0.0.1:1"), Admission::Admitted);
        assert_eq!(admit("10.0.0.1:2"), Admission::TooManyFromHost { limit: 1 });
        quotas.remove("10.0.0.1:1");
        assert_eq!(quotas.admit("10.0.0.1:2", Time::ZERO), Admission::Admitted);
    }

    #[test]
    fn a_listener_limit_applies_to_that_listener_only() {
        let settings = [
            ("listeners", "External://:9092,CONTROLLER://:9093"),
            ("controller.listener.names", "CONTROLLER"),
            ("listener.name.external.max.connections", "3"),
        ];
        assert_eq!(quotas(Listener::Broker, &settings).limits.listener, Some(3));
        assert_eq!(quotas(Listener::Controller, &settings).limits.listener, None);
    }
}
