//! The producer's reaction to a failed login or a denied request: the affected records fail immediately, and later
//! records try again (Kafka: `KafkaProducer.waitOnMetadata`, `Sender.shouldHandleAuthorizationError`).

use lab_protocol::wire::error::ErrorCode;
use lab_runtime::machine::Ctx;

use super::Producer;
use crate::client::security::{exception, is_denial};

impl Producer {
    /// Returns the exception for the producer's failed login or missing permission, while that lasts.
    pub(crate) fn access_error(&self) -> Option<&str> {
        self.access.get()
    }

    /// Records the `error` of a response, if it denies a producer ID, a transactional ID or a group.
    pub(super) fn note_denial(&mut self, error: ErrorCode) {
        // The metadata tracks denied topics.
        if is_denial(error) && error != ErrorCode::TopicAuthorizationFailed {
            let group = self.offsets.as_ref().map_or("", |offsets| offsets.group_id.as_str());
            self.denial = Some((error, exception(error, group)));
        }
    }

    /// Updates the access error, and fails the records that cannot be sent because of it.
    pub(super) fn check_access(&mut self, ctx: &mut Ctx<'_>) {
        let denial = self.denial.as_ref().map(|(_, text)| text.clone()).or_else(|| self.metadata.denial());
        let login = self.links.login_error();
        let has_no_login = login.is_some();
        self.access.update(ctx, login, denial);
        if self.access.get().is_none() {
            return;
        }
        if has_no_login {
            return self.drop_waiting(ctx, ErrorCode::SaslAuthenticationFailed, |_| true);
        }
        let error = ErrorCode::TopicAuthorizationFailed;
        let is_hidden = |topic: &&String| self.metadata.topic_error(topic) == error.code();
        let hidden: Vec<String> = self.topics.keys().filter(is_hidden).cloned().collect();
        self.drop_waiting(ctx, error, |topic| hidden.iter().any(|name| name == topic));
        if let Some(&(error, _)) = self.denial.as_ref().filter(|_| self.identity.is_none()) {
            self.drop_pending(ctx, error, error.message());
        }
    }
}
