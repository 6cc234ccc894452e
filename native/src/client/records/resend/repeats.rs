//! Decides what happens to a record that has been sent before, or may have been.
//!
//! The ledger is exact, but lacks the runs of earlier releases, of logins that may not write it, and the last window of
//! a killed run. Their only trace is an equal record in the destination, which may also be a customer's equal order.
//!
//! An equal record cannot be from a run if its producer wrote the original, is transactional, or is not idempotent. Its
//! producer looks like a run if its first two records equal two of the selected ones, which an application's hardly do.

use lab_browse::resend::{Choice, Preview, Treatment};

use super::{
    later::Lookalike,
    ledger::Standing,
    page::Mark,
    route::{Pass, Routed, Router, Unsent, treat},
};
use crate::client::records::Record;

impl Router {
    pub(super) fn check_repeat(
        &mut self,
        routed: &Routed,
        stored: &Record<'_>,
        facts: &mut Preview,
        pass: Pass<'_>,
    ) -> Result<(), Unsent> {
        let topic = &routed.record.topic;
        let if_sent = self.request.if_sent;

        let standing = match self.ledgers.standing(topic, (stored.partition, stored.offset)) {
            // The original corrects the changed letter that was sent for it.
            Standing::Marked(Mark::Changed) if facts.restored > 0 => return Ok(()),
            Standing::Marked(_) => {
                treat(if_sent, Choice::Sent, format!("an earlier run has sent it to {topic}"))?;
                facts.sent_before += 1;
                return Ok(());
            }
            standing => standing,
        };
        let is_covered = matches!(standing, Standing::Unmarked(Some(since_ms)) if stored.timestamp > since_ms);
        if if_sent == Some(Treatment::Send) || is_covered && routed.identity.is_none() {
            return Ok(());
        }

        let found = routed.lookup(facts).map(|lookup| self.search(routed, lookup, pass)).transpose()?;
        let lookalike =
            found.as_ref().and_then(|it| it.lookalike).filter(|it| self.may_be_copy(it, routed, stored, facts));
        let Some(lookalike) = lookalike else {
            let is_ruled_out = is_covered || found.is_some_and(|it| it.reaches(stored.timestamp));
            // Without a ledger, every run would send it again.
            if !is_ruled_out && standing == Standing::Unknown && if_sent == Some(Treatment::Skip) {
                let reason = format!("neither a record of earlier runs nor {topic} shows whether it has been sent");
                return Err(Unsent::Obstacle(reason, Some(Choice::Sent)));
            }
            facts.unsearched += u64::from(!is_ruled_out);
            return Ok(());
        };

        let may_be_unrecorded = match standing {
            Standing::Unmarked(Some(since_ms)) => (stored.timestamp + 1..since_ms).contains(&lookalike.timestamp),
            Standing::Unmarked(None) | Standing::Unknown | Standing::Marked(_) => true,
        };
        if may_be_unrecorded && if_sent == Some(Treatment::Skip) {
            return Err(Unsent::Presumed(topic.clone()));
        }
        if may_be_unrecorded && if_sent.is_none() && (standing == Standing::Unknown || self.later.is_run(&lookalike)) {
            let reason =
                format!("{topic} has received an equal record since, perhaps from a run that was not recorded");
            return Err(Unsent::Obstacle(reason, Some(Choice::Sent)));
        }
        facts.lookalikes += 1;
        Ok(())
    }

    /// Whether a run can have written `equal`: it follows the failure, and is not from the original's producer.
    fn may_be_copy(&self, equal: &Lookalike, routed: &Routed, stored: &Record<'_>, facts: &Preview) -> bool {
        let has_kept_time = self.request.keeps_timestamps && equal.timestamp == routed.created_ms;
        let is_itself = routed.record.topic == self.request.topic && equal.offset == stored.offset;
        (equal.timestamp > stored.timestamp || has_kept_time)
            && equal.offset > routed.original_offset(facts).unwrap_or(-1)
            && Some(equal.producer_id) != routed.original_producer_id
            && !is_itself
    }
}
