//! Counts the outcomes of a producer's records.

use lab_client::client::Delivery;
use lab_protocol::wire::error::ErrorCode;

/// The number of records with each outcome.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tally {
    /// Records that were acknowledged, or with `acks=0` written to the broker.
    pub(crate) delivered: u64,
    /// Records that were rejected.
    pub(crate) failed: u64,
    /// Records that got no final response, for example before the delivery timeout. They may have been stored.
    pub(crate) unconfirmed: u64,
    /// The handle and the error message of the earliest record that was not delivered.
    pub(crate) first_error: Option<(u64, String)>,
}

impl Tally {
    pub(crate) fn add(&mut self, deliveries: &[Delivery]) {
        for delivery in deliveries {
            let records = delivery.handles.len() as u64;
            let (Err(code), Some(&handle)) = (delivery.result, delivery.handles.first()) else {
                self.delivered += records;
                continue;
            };
            self.add_undelivered(ErrorCode::from_code(code), records);
            if self.first_error.as_ref().is_none_or(|(first, _)| handle < *first) {
                self.first_error = Some((handle, super::delivery_error(delivery, code)));
            }
        }
    }

    /// Counts `records` whose final result is `error`.
    pub(crate) fn add_undelivered(&mut self, error: ErrorCode, records: u64) {
        // A retriable error is final only because the producer stopped retrying.
        let is_unknown = error.is_retriable() || error == ErrorCode::UnknownServerError;
        *(if is_unknown { &mut self.unconfirmed } else { &mut self.failed }) += records;
    }

    /// Describes the records that were not delivered, as the start of an error message.
    pub(crate) fn undelivered(&self) -> String {
        let Self { failed, unconfirmed, .. } = self;
        match unconfirmed {
            0 => format!("{failed} record(s) were not stored"),
            _ => format!(
                "{} record(s) were not stored or not confirmed ({failed} failed, {unconfirmed} unconfirmed)",
                failed + unconfirmed
            ),
        }
    }
}
