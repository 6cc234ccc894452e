//! Limits on accepted connections (KIP-308, KIP-402, KIP-612; Kafka: `ConnectionQuotas`).

use std::{net::IpAddr, sync::Arc};

use lab_common::sorted::SortedMap;
use lab_protocol::config::value::items;

use super::localhost;
use crate::{
    machine::{Listener, Time},
    quota::{Window, ip::IpQuotas},
};

/// The window over which Kafka measures the connection creation rate: ten seconds. All the connections that the rate
/// limit allows in one window may be opened in a single burst.
const RATE_WINDOW_US: u64 = 10_000_000;

/// The effective connection limits of one server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// The server-wide `max.connections`. When it is lowered, the excess connections are closed.
    server: Option<u64>,
    per_second: Option<u64>,
    per_host: Option<u64>,
    overrides: SortedMap<String, u64>,
    /// The server's listeners, in the order of `listeners`.
    listeners: Vec<ListenerLimits>,
}

/// The limits of one listener: those with the prefix `listener.name.NAME.`, or else the server-wide values (Kafka:
/// `ListenerConnectionQuota.configure`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct ListenerLimits {
    /// The listener's name, in lower case.
    name: String,
    max: Option<u64>,
    per_second: Option<u64>,
    /// Whether the server-wide limits do not apply, so that clients cannot lock out replication. This holds for the
    /// inter-broker listener of a broker that has other listeners too (Kafka: `ConnectionQuotas.protectedListener`).
    is_protected: bool,
}

impl Limits {
    /// Reads the connection limits for the broker or controller listener `kind`. `value` looks up the effective value
    /// of a broker config key.
    pub fn read(kind: Listener, value: impl Fn(&str) -> Option<String>) -> Self {
        let number = |key: &str| value(key)?.trim().parse::<u64>().ok().filter(|&n| n < i32::MAX as u64);
        let names = listener_names(kind, &value);
        let inter_broker = value("inter.broker.listener.name").or_else(|| value("security.inter.broker.protocol"));
        let protected = inter_broker.filter(|_| kind == Listener::Broker && names.len() > 1);
        let own = |name: &str, key: &str| {
            let prefixed = format!("listener.name.{name}.{key}");
            number(if value(&prefixed).is_some() { &prefixed } else { key })
        };
        let of_listener = |name: String| ListenerLimits {
            max: own(&name, "max.connections"),
            per_second: own(&name, "max.connection.creation.rate"),
            is_protected: protected.as_ref().is_some_and(|protected| protected.eq_ignore_ascii_case(&name)),
            name,
        };
        Self {
            server: number("max.connections"),
            per_second: number("max.connection.creation.rate"),
            per_host: number("max.connections.per.ip"),
            overrides: overrides(&value("max.connections.per.ip.overrides").unwrap_or_default()),
            listeners: names.into_iter().map(of_listener).collect(),
        }
    }

    /// Returns the limits of the listener `name`, or of the first listener if a connection names none.
    fn of(&self, name: &ListenerName) -> Option<&ListenerLimits> {
        self.listeners.iter().find(|one| name.as_ref().is_none_or(|name| name.eq_ignore_ascii_case(&one.name)))
    }

    pub(super) fn is_protected(&self, name: &ListenerName) -> bool {
        self.of(name).is_some_and(|listener| listener.is_protected)
    }
}

/// The listener that accepted a connection, as in [`super::Session::listener`].
pub(super) type ListenerName = Option<Arc<str>>;

/// Returns the lower-case names of the node's listeners of this `kind`. `value` looks up a broker config key.
fn listener_names(kind: Listener, value: impl Fn(&str) -> Option<String>) -> Vec<String> {
    let names = |key: &str| -> Vec<String> {
        let name = |item: &str| item.split_once("://").map_or(item, |(name, _)| name).to_lowercase();
        items(&value(key).unwrap_or_default()).into_iter().map(name).collect()
    };
    let of_controller = names("controller.listener.names");
    let mut own = names("listeners");
    own.retain(|name| of_controller.contains(name) == (kind == Listener::Controller));
    own
}

/// Parses `HOST:COUNT,...` into a limit per address.
fn overrides(text: &str) -> SortedMap<String, u64> {
    let mut limits = SortedMap::new();
    for (host, count) in items(text).into_iter().filter_map(|item| item.rsplit_once(':')) {
        let Ok(count) = count.trim().parse::<i64>() else { continue };
        limits.extend(addresses(host.trim()).map(|address| (address, count.max(0) as u64)));
    }
    limits
}

/// Returns the canonical addresses of a configured `host`. The core crates have no DNS resolver, so `localhost` is the
/// only host name that is mapped to addresses.
fn addresses(host: &str) -> impl Iterator<Item = String> {
    if host == "localhost" { localhost::ADDRESSES.to_vec() } else { vec![host] }.into_iter().map(canonical)
}

/// Returns the canonical form of an address, because a dual-stack socket reports an IPv4 peer as `[::ffff:a.b.c.d]`.
fn canonical(host: &str) -> String {
    let bare = host.trim_start_matches('[').trim_end_matches(']');
    bare.parse::<IpAddr>().map_or_else(|_| bare.to_owned(), |ip| ip.to_canonical().to_string())
}

/// Returns the addresses whose limits apply to `peer`. Its connections are counted under the first.
fn hosts_of(peer: &str) -> Vec<String> {
    if localhost::is_marked(peer) {
        return addresses("localhost").collect();
    }
    vec![canonical(peer.rsplit_once(':').map_or(peer, |(host, _)| host))]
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
    /// The host has exceeded its `connection_creation_rate`. The connection is closed unread after `delay_ms`, which
    /// slows a client that reconnects at once.
    Throttled {
        delay_ms: u64,
    },
}

/// Counts admitted connections against the [`Limits`].
#[derive(Clone, Debug, Default)]
pub(super) struct Quotas {
    pub(super) limits: Limits,
    server: Usage,
    by_listener: SortedMap<ListenerName, Usage>,
    by_host: SortedMap<String, u64>,
    ip: IpQuotas,
}

/// The usage that counts against the limits of a server or one listener.
#[derive(Clone, Copy, Debug, Default)]
struct Usage {
    open: u64,
    /// Enforces `max.connection.creation.rate`. Each new connection adds `1 / rate` seconds to this time. New
    /// connections wait while it is more than `RATE_WINDOW_US` in the future.
    rate_spent_until: Time,
}

impl Usage {
    fn spend_rate(&mut self, per_second: Option<u64>, now: Time) {
        if let Some(per_second) = per_second {
            self.rate_spent_until = Time(self.rate_spent_until.max(now).0 + 1_000_000 / per_second.max(1));
        }
    }

    fn next_admission(self, max: Option<u64>, per_second: Option<u64>) -> Option<Time> {
        let by_rate = per_second.map_or(0, |_| self.rate_spent_until.0.saturating_sub(RATE_WINDOW_US));
        max.is_none_or(|max| self.open < max).then_some(Time(by_rate))
    }
}

impl Quotas {
    /// Decides whether to admit a connection from `peer` (`HOST:PORT`) to `listener`. An admitted connection is counted
    /// against the limits.
    pub(super) fn admit(&mut self, listener: &ListenerName, peer: &str, now: Time) -> Admission {
        if self.next_admission(listener).is_none_or(|at| at > now) {
            return Admission::Wait;
        }
        let hosts = hosts_of(peer);
        if let Some(delay_ms) = self.ip.throttle(&hosts, now) {
            return Admission::Throttled { delay_ms };
        }
        if !self.limits.is_protected(listener) {
            self.server.spend_rate(self.limits.per_second, now);
        }
        let per_second = self.limits.of(listener).and_then(|limits| limits.per_second);
        self.by_listener.entry(listener.clone()).or_default().spend_rate(per_second, now);
        let own_limit = hosts.iter().filter_map(|host| self.limits.overrides.get(host).copied()).min();
        match own_limit.or(self.limits.per_host) {
            Some(limit) if self.by_host.get(&hosts[0]).copied().unwrap_or(0) >= limit => {
                Admission::TooManyFromHost { limit }
            }
            _ => {
                self.add(listener, peer);
                Admission::Admitted
            }
        }
    }

    pub(super) fn set_ip_quotas(&mut self, window: Window, limits: &[(Option<&str>, u64)]) {
        self.ip.reset(window);
        for &(host, limit) in limits {
            self.set_ip_quota(host, Some(limit));
        }
    }

    pub(super) fn set_ip_quota(&mut self, host: Option<&str>, limit: Option<u64>) {
        match host {
            Some(host) => addresses(host).for_each(|address| self.ip.set_limit(&address, host, limit)),
            None => self.ip.default = limit,
        }
    }

    /// Returns the earliest time at which `listener` can admit a connection, or `None` if another connection must close
    /// first.
    pub(super) fn next_admission(&self, listener: &ListenerName) -> Option<Time> {
        let of_server = self.server.next_admission(self.limits.server, self.limits.per_second);
        let Some(limits) = self.limits.of(listener) else { return of_server };
        let used = self.by_listener.get(listener).copied().unwrap_or_default();
        let own = used.next_admission(limits.max, limits.per_second)?;
        if limits.is_protected { Some(own) } else { Some(own.max(of_server?)) }
    }

    pub(super) fn add(&mut self, listener: &ListenerName, peer: &str) {
        self.server.open += 1;
        self.by_listener.entry(listener.clone()).or_default().open += 1;
        *self.by_host.entry(hosts_of(peer).remove(0)).or_default() += 1;
    }

    pub(super) fn remove(&mut self, listener: &ListenerName, peer: &str) {
        let host = hosts_of(peer).remove(0);
        let count = self.by_host.get_mut(&host).expect("an admitted connection is counted");
        *count -= 1;
        self.server.open -= 1;
        self.by_listener.entry(listener.clone()).or_default().open -= 1;
        if *count == 0 {
            self.by_host.remove(&host);
        }
    }

    /// Returns the number of connections that must be closed to comply with `max.connections`, or 0 if the limit is not
    /// exceeded (Kafka: `Processor.closeExcessConnections`).
    pub(super) fn excess(&self) -> usize {
        self.limits.server.map_or(0, |max| self.server.open.saturating_sub(max) as usize)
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
        let mut admit = |peer| quotas.admit(&None, peer, Time::ZERO);
        assert_eq!(admit("127.0.0.1:1"), Admission::Admitted);
        assert_eq!(admit("[::ffff:127.0.0.1]:2"), Admission::Admitted);
        assert_eq!(admit("127.0.0.1:3"), Admission::TooManyFromHost { limit: 2 });
        assert_eq!(admit("[::2]:1"), Admission::TooManyFromHost { limit: 0 });
        assert_eq!(admit("10.0.0.1:1"), Admission::Admitted);
        assert_eq!(admit("10.0.0.1:2"), Admission::TooManyFromHost { limit: 1 });
        quotas.remove(&None, "10.0.0.1:1");
        assert_eq!(quotas.admit(&None, "10.0.0.1:2", Time::ZERO), Admission::Admitted);
    }

    #[test]
    fn a_rate_for_either_loopback_address_covers_both_only_on_localhost() {
        for (named, other) in [("127.0.0.1", "[::1]:1"), ("::1", "127.0.0.1:1")] {
            let mut quotas = quotas(Listener::Broker, &[]);
            quotas.set_ip_quotas(Window::default(), &[(Some(named), 1)]);
            let mut admitted =
                |peer: &str| (0..30).filter(|_| quotas.admit(&None, peer, Time::ZERO) == Admission::Admitted).count();

            assert_eq!(admitted(other), 30);
            assert_eq!(admitted("localhost/[::1]:1") + admitted("localhost/127.0.0.1:1"), 10);
        }
    }

    #[test]
    fn the_inter_broker_listener_has_only_its_own_limits() {
        let (max, rate) = (("max.connections", "10"), ("max.connection.creation.rate", "1"));
        for (limits, expected) in [
            (vec![max], (10, 10)),
            (vec![max, ("listener.name.in.max.connections", "20")], (10, 20)),
            (vec![("listener.name.out.max.connections", "3")], (3, 30)),
            (vec![rate], (11, 11)),
        ] {
            let listeners = vec![("listeners", "OUT://:1,IN://:2"), ("inter.broker.listener.name", "IN")];
            let mut quotas = quotas(Listener::Broker, &[listeners, limits].concat());
            let mut admitted = |name: &str| {
                (0..30).filter(|_| quotas.admit(&Some(name.into()), "h:1", Time::ZERO) == Admission::Admitted).count()
            };
            assert_eq!((admitted("OUT"), admitted("IN")), expected);
        }
        let only = [("listeners", "IN://:2"), ("inter.broker.listener.name", "IN")];
        assert!(!quotas(Listener::Broker, &only).limits.is_protected(&Some("IN".into())));
    }

    #[test]
    fn a_listener_limit_applies_to_that_listener_only() {
        let settings = [
            ("listeners", "External://:9092,CONTROLLER://:9093"),
            ("controller.listener.names", "CONTROLLER"),
            ("listener.name.external.max.connections", "3"),
        ];
        assert_eq!(quotas(Listener::Broker, &settings).limits.listeners[0].max, Some(3));
        assert_eq!(quotas(Listener::Controller, &settings).limits.listeners[0].max, None);
    }
}
