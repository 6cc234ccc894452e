//! The quota `connection_creation_rate` of each IP address (KIP-612; Kafka:
//! `ConnectionQuotas.recordIpConnectionMaybeThrottle`).

use lab_common::{bug, sorted::SortedMap};

use super::{Window, meter::Meter};
use crate::machine::Time;

/// The limits and the measured rates of new connections on one node.
#[derive(Clone, Debug, Default)]
pub(crate) struct IpQuotas {
    window: Window,
    /// Connections per second, by canonical address and then by the name in the quota. An address can have several
    /// names, such as `localhost`, of which the last applies.
    limits: SortedMap<String, SortedMap<String, u64>>,
    /// The limit of each other address.
    pub(crate) default: Option<u64>,
    meters: SortedMap<String, Meter>,
    next_sweep_ms: u64,
}

impl IpQuotas {
    /// Removes all limits. Measured rates are kept.
    pub(crate) fn reset(&mut self, window: Window) {
        self.window = window;
        self.limits.clear();
        self.default = None;
    }

    /// Sets or removes the limit that the canonical `address` has under `name`.
    pub(crate) fn set_limit(&mut self, address: &str, name: &str, limit: Option<u64>) {
        let names = self.limits.entry(address.to_owned()).or_default();
        match limit {
            Some(limit) => names.insert(name.to_owned(), limit),
            None => names.remove(name),
        };
        if names.is_empty() {
            self.limits.remove(address);
        }
    }

    /// Counts a new connection from a host with these `addresses`, under the first. If that exceeds the lowest of their
    /// quotas, the connection does not count, and the result is the delay in milliseconds after which to close it. The
    /// delay is at most one sample.
    pub(crate) fn throttle(&mut self, addresses: &[String], now: Time) -> Option<u64> {
        let (window, now_ms) = (self.window, now.as_ms());
        if now_ms >= self.next_sweep_ms {
            self.next_sweep_ms = now_ms + window.sample_ms;
            self.meters.retain(|_, meter| meter.expires_ms > now_ms);
        }
        let own = addresses.iter().filter_map(|it| self.limits.get(it)?.last_key_value()).map(|(_, limit)| *limit);
        let limit = own.min().or(self.default)? as f64;
        let meter = self.meters.entry(addresses[0].clone()).or_default();
        let delay_ms = meter.record(1.0, limit, window, now_ms);
        bug!(IpQuotaIgnored => delay_ms = 0);
        if delay_ms == 0 {
            return None;
        }
        meter.record(-1.0, limit, window, now_ms);
        Some(delay_ms.min(window.sample_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_address_bursts_for_one_window_and_then_keeps_to_its_rate() {
        let mut quotas = IpQuotas { default: Some(2), ..IpQuotas::default() };
        quotas.set_limit("b", "b", Some(1));
        let mut admitted =
            |host: &str, ms| (0..100).filter(|_| quotas.throttle(&[host.into()], Time::from_ms(ms)).is_none()).count();
        assert_eq!((admitted("a", 0), admitted("b", 0), admitted("c", 0)), (20, 10, 20));
        // Rejected attempts do not use up the quota.
        assert_eq!((1..=110).map(|second| admitted("a", second * 1000)).sum::<usize>(), 200);
        assert_eq!(quotas.throttle(&["a".into()], Time::from_ms(110_000)), Some(500));
        assert_eq!(quotas.meters.len(), 1, "idle addresses are forgotten");
    }
}
