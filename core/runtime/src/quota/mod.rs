//! Client quotas (KIP-13, KIP-124, KIP-599). A [`QuotaManager`] enforces one kind of quota, such as
//! `producer_byte_rate`: it finds the limit for a user and client id, measures their usage, and computes the throttle
//! time (Kafka: `ClientQuotaManager`).

pub(crate) mod ip;
mod meter;
#[cfg(test)]
mod tests;

use lab_common::sorted::SortedMap;

use self::meter::Meter;
use crate::{machine::Time, reply::Reply};

/// The number of meters beyond which a user's further client ids share one meter. Clients choose their ids freely, so
/// there must be a bound.
const MAX_METERS: usize = 10_000;

/// The number of leading bytes of a client id that select its meter.
const CLIENT_ID_BYTES: usize = 256;

/// The samples over which usage is measured (`quota.window.num`, `quota.window.size.seconds`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window {
    pub samples: u64,
    pub sample_ms: u64,
}

impl Default for Window {
    fn default() -> Self {
        Self { samples: 11, sample_ms: 1000 }
    }
}

/// The user or the client id of a quota entity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Name<'a> {
    Exactly(&'a str),
    /// `<default>`: every name, each with a quota of its own.
    Default,
    /// The entity lacks this part, so all names share the quota.
    Absent,
}

/// Values by user or by client id.
#[derive(Clone, Debug, Default, PartialEq)]
struct ByName<T> {
    named: SortedMap<String, T>,
    default: T,
    absent: T,
}

impl<T: Default> ByName<T> {
    fn entry(&mut self, name: Name<'_>) -> &mut T {
        match name {
            Name::Exactly(name) => self.named.entry(name.into()).or_default(),
            Name::Default => &mut self.default,
            Name::Absent => &mut self.absent,
        }
    }

    fn remove(&mut self, name: Name<'_>) {
        match name {
            Name::Exactly(name) => drop(self.named.remove(name)),
            Name::Default | Name::Absent => *self.entry(name) = T::default(),
        }
    }

    /// Returns the values that apply to `name`, the most specific first. Each comes with the name under which usage is
    /// measured, which is empty if all names share it. As in Kafka, an empty name has no quota of its own.
    fn matches<'a>(&self, name: &'a str) -> impl Iterator<Item = (&T, &'a str)> {
        let own = self.named.get(name).into_iter().chain([&self.default]).filter(move |_| !name.is_empty());
        own.map(move |value| (value, name)).chain([(&self.absent, "")])
    }
}

/// The limits and the measured usage of one kind of quota on one node.
#[derive(Clone, Debug, Default)]
pub struct QuotaManager {
    window: Window,
    /// The limits by user, then by client id. `None` if there are none.
    limits: Option<Box<ByName<ByName<Option<f64>>>>>,
    meters: SortedMap<(String, Vec<u8>), Meter>,
    next_sweep_ms: u64,
}

impl QuotaManager {
    /// Replaces the limits, given as (user, client id, limit per second). Measured usage is kept.
    pub fn configure<'a>(&mut self, window: Window, limits: impl Iterator<Item = (Name<'a>, Name<'a>, f64)>) {
        (self.window, self.limits) = (window, None);
        for (user, client, limit) in limits.filter(|(.., limit)| *limit > 0.0) {
            *self.limits.get_or_insert_default().entry(user).entry(client) = Some(limit);
        }
        if self.limits.is_none() {
            self.meters.clear();
        }
    }

    /// Sets or removes the limit of one entity. Measured usage is kept while any entity has a limit.
    pub fn set_limit(&mut self, user: Name<'_>, client: Name<'_>, limit: Option<f64>) {
        if let Some(limit) = limit.filter(|limit| *limit > 0.0) {
            *self.limits.get_or_insert_default().entry(user).entry(client) = Some(limit);
            return;
        }

        let Some(limits) = &mut self.limits else { return };
        let by_client = limits.entry(user);
        by_client.remove(client);
        if *by_client == ByName::default() {
            limits.remove(user);
        }
        if **limits == ByName::default() {
            self.limits = None;
            self.meters.clear();
        }
    }

    /// Whether any entity has this kind of quota.
    pub fn is_enabled(&self) -> bool {
        self.limits.is_some()
    }

    pub(crate) fn window(&self) -> Window {
        self.window
    }

    /// Records the `amount` that a request used, and returns the throttle time in milliseconds.
    pub fn record(&mut self, request: &Reply, amount: f64, now: Time) -> u64 {
        let window = self.window;
        self.meter(request, now).map_or(0, |(meter, limit)| meter.record(amount, limit, window, now.as_ms()))
    }

    /// Takes back an `amount` that was just recorded, because the client does not get the data (`unrecordQuotaSensor`).
    pub fn unrecord(&mut self, request: &Reply, amount: f64, now: Time) {
        self.record(request, -amount, now);
    }

    /// Returns the most that one request can use without being throttled (`maxValueInQuotaWindow`). A larger fetch
    /// response would be withheld forever.
    pub fn max_in_window(&self, request: &Reply) -> i32 {
        let seconds = self.window.samples.saturating_sub(1) as f64 * (self.window.sample_ms / 1000) as f64;
        self.limit(request).map_or(i32::MAX, |(limit, ..)| (limit * seconds) as i32)
    }

    /// Takes `amount` tokens from the client's token bucket, which may go into debt (KIP-599). Returns the milliseconds
    /// until the debt is repaid.
    pub fn take_tokens(&mut self, request: &Reply, amount: f64, now: Time) -> u64 {
        let window = self.window;
        self.meter(request, now).map_or(0, |(meter, limit)| meter.take_tokens(amount, limit, window, now.as_ms()))
    }

    /// Returns the limit that applies to a request, with the user and client id under which usage is measured. The
    /// order of precedence is that of Kafka's `DefaultQuotaCallback`.
    fn limit<'a>(&self, request: &'a Reply) -> Option<(f64, &'a str, &'a str)> {
        let limits = self.limits.as_ref()?;
        let user = request.principal.split_once(':').map_or(request.principal.as_str(), |(_, name)| name);
        let client = request.client_id.as_deref().unwrap_or_default();
        limits.matches(user).find_map(|(by_client, user)| {
            by_client.matches(client).find_map(|(limit, client)| Some(((*limit)?, user, client)))
        })
    }

    fn meter(&mut self, request: &Reply, now: Time) -> Option<(&mut Meter, f64)> {
        let (limit, user, client) = self.limit(request)?;
        let now_ms = now.as_ms();
        if now_ms >= self.next_sweep_ms {
            self.next_sweep_ms = now_ms + self.window.sample_ms;
            self.meters.retain(|_, meter| meter.expires_ms > now_ms);
        }
        let mut key = (user.to_owned(), client.bytes().take(CLIENT_ID_BYTES).collect::<Vec<_>>());
        if self.meters.len() >= MAX_METERS && !self.meters.contains_key(&key) {
            // No client id is this byte, which is not valid UTF-8.
            key.1 = vec![0xff];
        }
        Some((self.meters.entry(key).or_default(), limit))
    }
}
