//! A blocking transport for the admin operations that the native commands share with the reimplemented Kafka tools.
//!
//! A call through [`Transport::retrying`] follows a failover, as the tools do. Any other request fails at its first
//! error, and so does a call if no bootstrap server can be reached at all.

use std::time::{Duration, Instant};

use lab_client::tool::admin::{API_TIMEOUT_MS, AdminError, Destination, Transport, is_transient};
use lab_common::{
    id::Endpoint,
    sorted::{Entry, SortedMap},
};
use lab_protocol::wire::{api::Request, metadata::MetadataResponse};

use super::{Client, Security, Target, kafka_error, metadata_request, open_socket_with};
use crate::base::failure::{Failure, Outcome};

const RETRY_BACKOFF: Duration = Duration::from_millis(200);
/// `request.timeout.ms` of Kafka's admin client, which leaves time for another attempt if a broker hangs.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The time after which a call reports why it is retrying. A new cluster's coordinator is ready sooner.
const REPORT_AFTER: Duration = Duration::from_secs(2);

/// A set of blocking connections to the brokers of one cluster. Each connection is opened on first use.
#[derive(Debug)]
pub(crate) struct Connections {
    bootstrap: Target,
    any: Option<Client>,
    addresses: SortedMap<i32, Endpoint>,
    brokers: SortedMap<Endpoint, Client>,
    /// The deadline of the running [`Transport::retrying`] call.
    deadline: Option<Instant>,
    /// Why the current attempt of that call should be repeated.
    retry_cause: Option<Failure>,
    report: fn(&str),
    /// The time limit of a response.
    request_timeout: Duration,
    /// The time for which [`Transport::retrying`] retries.
    call_timeout: Duration,
    has_lost_connection: bool,
}

impl Connections {
    pub(crate) fn new(bootstrap: impl Into<Target>) -> Self {
        Self {
            bootstrap: bootstrap.into(),
            any: None,
            addresses: SortedMap::new(),
            brokers: SortedMap::new(),
            deadline: None,
            retry_cause: None,
            report: |_| {},
            request_timeout: REQUEST_TIMEOUT,
            call_timeout: Duration::from_millis(API_TIMEOUT_MS),
            has_lost_connection: false,
        }
    }

    /// Limits both the wait for a response and the retries of a call to `timeout`.
    pub(crate) fn with_timeout(self, timeout: Duration) -> Self {
        Self { request_timeout: timeout, call_timeout: timeout, ..self }
    }

    /// Whether a request has ever been left without a response.
    pub(crate) fn has_broken(&self) -> bool {
        self.has_lost_connection || self.any.iter().chain(self.brokers.values()).any(|client| client.is_broken)
    }

    /// Passes a message to `report` when a call keeps retrying.
    pub(crate) fn reporting(self, report: fn(&str)) -> Self {
        Self { report, ..self }
    }

    /// Returns a connection to any broker, opening it if necessary. Tries the known brokers, and then the bootstrap
    /// addresses.
    pub(crate) fn any(&mut self) -> Outcome<&mut Client> {
        self.has_lost_connection = self.has_broken();
        let (target, timeout) = (&self.bootstrap, self.request_timeout);
        let client = match self.any.take().filter(|client| !client.is_broken) {
            Some(client) => client,
            None if self.addresses.is_empty() => Client::connect_within(target, timeout)?,
            None => {
                let known = self.addresses.values().find_map(|to| connect(to, &target.security, timeout).ok());
                let client = known.map_or_else(|| Client::connect_within(target, timeout), Ok);
                client.inspect_err(|failure| self.retry_cause = Some(failure.clone()))?
            }
        };
        Ok(self.any.insert(client))
    }

    /// Returns the connection to broker `id`, opening it if necessary. The broker's address must be known from an
    /// earlier response, such as Metadata; otherwise this fails.
    pub(crate) fn broker(&mut self, id: i32) -> Outcome<&mut Client> {
        self.has_lost_connection = self.has_broken();
        self.brokers.retain(|_, client| !client.is_broken);
        let address = self.addresses.get(&id).ok_or_else(|| Failure::new(format!("broker {id} is not available")));
        let client = address.and_then(|address| match self.brokers.entry(address.clone()) {
            Entry::Occupied(entry) => Ok(entry.into_mut()),
            Entry::Vacant(entry) => Ok(entry.insert(connect(address, &self.bootstrap.security, self.request_timeout)?)),
        });
        client.inspect_err(|failure| self.retry_cause = Some(failure.clone()))
    }

    fn may_retry(&self) -> bool {
        self.deadline.is_some_and(|deadline| Instant::now() < deadline)
    }
}

fn connect(to: &Endpoint, security: &Security, timeout: Duration) -> Outcome<Client> {
    Client::start(open_socket_with(to, timeout)?, to, security)
}

impl Transport for Connections {
    type Error = Failure;

    fn request_with<R: Request>(
        &mut self,
        limit: i16,
        _: &str,
        to: Destination,
        request: impl FnOnce(i16) -> R,
        error: fn(&R::Response) -> i16,
    ) -> Outcome<R::Response> {
        let may_retry = self.may_retry();
        let client = match to {
            Destination::Any => self.any()?,
            Destination::Controller => &mut Client::connect_to_controller(&self.bootstrap)?,
            Destination::Broker(id) => self.broker(id)?,
        };
        let version = client.negotiate::<R>(limit)?;
        let failure = match client.call_version(version, &request(version)) {
            Ok(response) if may_retry && is_transient(error(&response)) => {
                kafka_error(&format!("{} rejected {}", client.to, R::KEY.name()), error(&response), None)
            }
            Err(failure) if client.is_broken => failure,
            result => return result,
        };
        self.retry_cause = Some(failure.clone());
        Err(failure)
    }

    fn request_if_supported<R: Request + Clone>(
        &mut self,
        call: &str,
        broker: i32,
        request: &R,
        error: fn(&R::Response) -> i16,
    ) -> Outcome<Option<R::Response>> {
        let is_supported = self.broker(broker)?.supports::<R>();
        is_supported.then(|| self.request(call, Destination::Broker(broker), request, error)).transpose()
    }

    fn retrying<T, E>(&mut self, mut call: impl FnMut(&mut Self) -> Result<T, E>) -> Result<T, E> {
        let (began, mut has_reported) = (Instant::now(), false);
        self.deadline = Some(began + self.call_timeout);
        loop {
            self.retry_cause = None;
            let result = call(self);
            let Some(cause) = self.retry_cause.take().filter(|_| result.is_err() && self.may_retry()) else {
                self.deadline = None;
                return result;
            };
            if began.elapsed() >= REPORT_AFTER && !std::mem::replace(&mut has_reported, true) {
                (self.report)(&format!("retrying for up to {} s: {}", self.call_timeout.as_secs(), cause.cause()));
            }
            std::thread::sleep(RETRY_BACKOFF);
        }
    }

    fn metadata(&mut self, call: &str, topics: Option<&[&str]>) -> Outcome<MetadataResponse> {
        let metadata = self.request(call, Destination::Any, &metadata_request(topics), |_| 0)?;
        for broker in &metadata.brokers {
            self.add_broker(broker.node_id, &broker.host, broker.port);
        }
        Ok(metadata)
    }

    fn add_broker(&mut self, id: i32, host: &str, port: i32) {
        self.addresses.insert(id, Endpoint { host: host.into(), port: port as u16 });
    }

    fn missing_result(subject: Option<&str>) -> Outcome {
        Err(no_result(subject))
    }
}

impl From<AdminError<Self>> for Failure {
    fn from(error: AdminError<Self>) -> Self {
        match error {
            AdminError::Transport(failure) => failure,
            AdminError::Rejected { context, code, message } => kafka_error(&context, code, message.as_deref()),
        }
    }
}

/// Returns the error to report when a broker's response lacks the requested result. `subject` is the kind of resource,
/// such as `topic`.
pub(crate) fn no_result(subject: Option<&str>) -> Failure {
    let subject = subject.map(|subject| format!(" for the {subject}")).unwrap_or_default();
    Failure::new(format!("the broker's response has no result{subject}"))
}
