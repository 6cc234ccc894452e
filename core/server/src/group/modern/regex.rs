//! Subscriptions by regular expression, which the coordinator matches against the topic names (KIP-848;
//! `GroupMetadataManager.maybeUpdateRegularExpressions`).

use std::sync::Arc;

use lab_common::{pattern::Pattern, sorted::SortedSet};
use lab_protocol::{authorize::Resource, wire::error::ErrorCode};
use lab_runtime::reply::Reply;

use super::{Change, GroupError, ModernGroup, ResolvedRegex, draft::Draft};
use crate::{
    authorizer::Authorizer,
    group::{Env, record::GroupRecord},
    metadata::image::TopicAccessVersion,
};

/// The minimum time between two updates of a group's matched topics (`REGEX_BATCH_REFRESH_MIN_INTERVAL_MS`).
const REFRESH_INTERVAL_MS: i64 = 10_000;

/// The senders for which a match has confirmed the stored topics of all of a group's regular expressions. Until those,
/// the topic names or the ACLs change, another match would only visit every topic to find the same.
#[derive(Clone, Debug, Default)]
pub(super) struct ConfirmedMatches {
    version: TopicAccessVersion,
    /// The principal and the host, on which ACLs depend.
    senders: SortedSet<(String, Option<Arc<str>>)>,
}

impl ModernGroup {
    /// Notes that a heartbeat of `sender`, which writes `records`, has matched the regular expressions.
    pub(super) fn mark_matched(&mut self, env: &Env, sender: &Reply, records: &[GroupRecord]) {
        if records.is_empty() {
            self.transient.regexes_matched = (env.ctx.now.wall_ms, env.image.topic_count());
        }

        let is_regex =
            |record: &GroupRecord| matches!(record, GroupRecord::Modern(it) if matches!(it.change, Change::Regex(..)));
        if records.iter().any(is_regex) || !self.are_regexes_resolved() {
            return;
        }
        let confirmed = &mut self.transient.confirmed_matches;
        if !confirmed.version.is_current(env.image) {
            *confirmed = ConfirmedMatches { version: TopicAccessVersion::of(env.image), senders: SortedSet::new() };
        }
        confirmed.senders.insert((sender.principal.clone(), sender.host.clone()));
    }

    fn are_regexes_resolved(&self) -> bool {
        self.index.regexes.values().len() == self.regexes().len()
    }

    fn is_match_confirmed(&self, env: &Env, sender: &Reply) -> bool {
        let ConfirmedMatches { version, senders } = &self.transient.confirmed_matches;
        self.are_regexes_resolved()
            && version.is_current(env.image)
            && senders.contains(&(sender.principal.clone(), sender.host.clone()))
    }
}

impl Draft<'_> {
    /// Handles a member's change from the regular expression `old` to `new`, after its subscription was stored.
    /// Returns why the group epoch must be bumped, if the member's new topics are already known.
    pub(super) fn change_regex(&mut self, old: &str, new: &str) -> Result<Option<&'static str>, GroupError> {
        if old == new {
            return Ok(None);
        }
        self.remove_unused_regexes();
        if new.is_empty() || self.group.regexes().contains_key(new) {
            return Ok(Some("a member's regular expression changed"));
        }
        Pattern::new(new).map(|_| None).map_err(|error| {
            let message = format!("SubscribedTopicRegex `{new}` is not a valid regular expression: {error}.");
            GroupError::new(ErrorCode::InvalidRegularExpression, message)
        })
    }

    pub(super) fn remove_unused_regexes(&mut self) {
        let used = &self.group.index.regexes;
        let unused: Vec<String> = self.group.regexes().keys().filter(|regex| used.of(regex) == 0).cloned().collect();
        unused.into_iter().for_each(|regex| self.write(Change::Regex(regex, None)));
    }

    /// Matches the group's regular expressions against the topics that `sender` may describe, if that is due.
    /// Returns whether it was. Kafka does this in the background, so members see the result in their next heartbeat.
    pub(super) fn resolve_regexes(&mut self, env: &Env, sender: &Reply) -> bool {
        let group = &*self.group;
        let now_ms = env.ctx.now.wall_ms;
        let is_recent = |at_ms: i64| now_ms <= at_ms.saturating_add(REFRESH_INTERVAL_MS);
        if group.index.resolved_at_ms.last().is_some_and(|at_ms| is_recent(*at_ms)) {
            return false;
        }
        let used = group.index.regexes.values();
        let (matched_at_ms, topic_count) = group.transient.regexes_matched;
        let is_current = is_recent(matched_at_ms) && topic_count == env.image.topic_count();
        if used.len() == 0 || (is_current && group.are_regexes_resolved()) {
            return false;
        }
        if group.is_match_confirmed(env, sender) {
            return true;
        }

        let authorizer = Authorizer::new(env.config);
        let may = |name: &str| authorizer.access(env.image, sender).quietly().may(Resource::Topic(name));
        let mut changes = Vec::new();
        let mut have_topics_changed = false;
        for regex in used {
            // A pattern that Kafka stored may use syntax that this engine lacks. It keeps its topics.
            let Ok(pattern) = Pattern::new(regex) else { continue };
            let names = env.image.topics().map(|topic| &topic.name);
            let topics: SortedSet<String> = names.filter(|name| pattern.matches(name) && may(name)).cloned().collect();
            let old = group.regexes().get(regex).map(|resolved| &resolved.topics);
            if old != Some(&topics) {
                have_topics_changed |= old.is_some() || !topics.is_empty();
                let resolved = ResolvedRegex { topics, metadata_offset: env.image.offset(), resolved_at_ms: now_ms };
                changes.push(Change::Regex(regex.to_owned(), Some(resolved)));
            }
        }
        changes.into_iter().for_each(|change| self.write(change));
        if have_topics_changed {
            self.update_epoch(env, Some("a regular expression matches different topics"));
        }
        true
    }
}
