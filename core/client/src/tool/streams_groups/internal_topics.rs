//! `--delete-internal-topic` and `--delete-all-internal-topics`: delete a group's repartition and changelog topics.

use std::fmt::Write;

use lab_common::{order::Order, printable::printable};
use lab_protocol::wire::streams_group_describe::DescribedGroup;

use super::subtopologies;
use crate::tool::{
    admin::AdminError,
    changes::delete_topics,
    cluster::{Cluster, Stop, ToolError, failed},
    errors::exception,
    flags::Flags,
    streams::Out,
};

/// Returns the repartition and changelog topics of the group's topology. A source topic can serve as the changelog of
/// a table, but is not internal.
fn all(group: &DescribedGroup) -> Vec<String> {
    let parts = subtopologies(group);
    let topics = parts.iter().flat_map(|it| it.repartition_source_topics.iter().chain(&it.state_changelog_topics));
    let is_source = |topic: &String| parts.iter().any(|it| it.source_topics.contains(topic));
    let mut names: Vec<String> = topics.map(|topic| topic.name.clone()).filter(|name| !is_source(name)).collect();
    names.order_by(Ord::cmp);
    names.dedup();
    names
}

/// Returns the internal topics whose names show that Kafka Streams chose them for this group, and reports the others.
pub(super) fn inferred(group: &DescribedGroup, out: &mut Out) -> Vec<String> {
    let (topics, others): (Vec<_>, Vec<_>) = all(group).into_iter().partition(|it| is_inferred(it, &group.group_id));
    for topic in others {
        out.warn(&format!(
            "\nError: The internal topic '{}' is not inferred as internal and thus will not be deleted with the group '{}'.",
            printable(&topic),
            printable(&group.group_id)
        ));
    }
    topics
}

/// `StreamsGroupService.isInferredInternalTopic`.
fn is_inferred(topic: &str, group: &str) -> bool {
    const SUFFIXES: [&str; 4] =
        ["-changelog", "-repartition", "-subscription-registration-topic", "-subscription-response-topic"];
    const NUMBERED: [&str; 2] = ["-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION", "-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE"];
    let numbered = topic.strip_suffix("-topic").and_then(|rest| rest.rsplit_once('-'));
    let is_numbered = numbered
        .is_some_and(|(rest, number)| number.parse::<u64>().is_ok() && NUMBERED.iter().any(|it| rest.ends_with(it)));
    topic.starts_with(&format!("{group}-")) && (is_numbered || SUFFIXES.iter().any(|it| topic.ends_with(it)))
}

/// Returns the topics that an offset reset is to delete. Unlike Kafka's tool, this rejects a topic that is not one of
/// the group's internal topics.
pub(super) fn selected(flags: &Flags, group: &DescribedGroup, out: &mut Out) -> Result<Vec<String>, Stop> {
    if flags.has("delete-all-internal-topics") {
        return Ok(inferred(group, out));
    }
    let (own, named) = (all(group), || flags.values("delete-internal-topic"));
    if let Some(topic) = named().find(|topic| own.iter().all(|it| it != topic)) {
        let (group, own) = (&group.group_id, own.join(", "));
        return failed(format!("'{topic}' is not an internal topic of the group '{group}', which has [{own}]."));
    }
    Ok(own.into_iter().filter(|topic| named().any(|it| it == topic)).collect())
}

/// Deletes `topics`, and returns those that remain, each with its error.
pub(super) fn delete(topics: &[String], cluster: &mut Cluster<'_, '_>) -> Result<Vec<(String, ToolError)>, Stop> {
    let mut errors = Vec::new();
    for (topic, result) in delete_topics(topics, cluster)? {
        match result {
            Ok(()) => {}
            Err(AdminError::Rejected { code, message, .. }) => {
                errors.push((topic, ToolError::new(code, message.as_deref())));
            }
            Err(AdminError::Transport(stop)) => return Err(stop),
        }
    }
    Ok(errors)
}

/// Deletes the internal topics of deleted groups, given as (quoted name, topics).
pub(super) fn delete_of_groups(
    groups: &[(String, Vec<String>)],
    cluster: &mut Cluster<'_, '_>,
    out: &mut Out,
) -> Result<(), Stop> {
    let (mut names, mut failures) = (Vec::new(), String::new());
    let groups = groups.iter().filter(|(_, topics)| !topics.is_empty());
    let errors = cluster
        .each(groups.clone().map(|(_, topics)| topics.clone()), |topics, _, cluster, _| delete(topics, cluster))?;
    for ((name, _), errors) in groups.zip(errors) {
        errors
            .iter()
            .try_for_each(|(topic, _)| writeln!(out, "Failed to delete internal topic: {}", printable(topic)))?;
        if let Some((_, error)) = errors.first() {
            let why = exception(error);
            write!(failures, "\n* Internal topics of the streams group {name} could not be deleted due to: {why}")?;
        }
        names.push(name.as_str());
    }
    if !failures.is_empty() {
        out.error(&format!("Deletion of some associated internal topics failed:{failures}"));
    } else if !names.is_empty() {
        let names = names.join(", ");
        writeln!(out, "Deletion of associated internal topics of the streams groups ({names}) was successful.")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::is_inferred;

    #[test]
    fn only_a_name_that_kafka_streams_chose_for_the_group_is_inferred() {
        for topic in
            ["app-counts-changelog", "app-x-repartition", "app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic"]
        {
            assert!(is_inferred(topic, "app"), "{topic}");
        }
        for topic in ["apple-counts-changelog", "app-counts", "app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-x-topic"] {
            assert!(!is_inferred(topic, "app"), "{topic}");
        }
    }
}
