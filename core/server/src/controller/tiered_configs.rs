//! Validates a topic's settings for tiered storage (KIP-405, KIP-950; `LogConfig.validateTopicLogConfigValues`).

use lab_common::sorted::SortedMap;

/// Checks a topic's effective `values`, and returns Kafka's message if they conflict. `was_tiered` is the topic's
/// current `remote.storage.enable`.
pub(super) fn check(
    values: &SortedMap<&str, String>,
    was_tiered: bool,
    has_remote_storage: bool,
) -> Result<(), String> {
    let text = |key: &str| values.get(key).map_or("", String::as_str);
    let number = |key: &str| text(key).parse::<i64>().unwrap_or_default();
    if text("remote.storage.enable") != "true" {
        if was_tiered && text("remote.log.delete.on.disable") != "true" {
            return Err("It is invalid to disable remote storage without deleting remote data. If you want to keep the \
                remote data and turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. \
                If you want to disable remote storage and delete all remote data, please set \
                `remote.storage.enable=false,remote.log.delete.on.disable=true`."
                .into());
        }
        return Ok(());
    }
    if !has_remote_storage {
        return Err("Tiered Storage functionality is disabled in the broker. \
            Topic cannot be configured with remote log storage."
            .into());
    }
    if !matches!(text("cleanup.policy"), "" | "delete") {
        return Err("Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an \
            empty list."
            .into());
    }
    let limits = ["bytes", "ms"]
        .map(|unit| (unit, number(&format!("retention.{unit}")), number(&format!("local.retention.{unit}"))));
    for (unit, total, local) in limits {
        let is_limited = if unit == "ms" { total != -1 } else { total > -1 };
        let why = match local {
            -1 if is_limited => format!("Value must not be -1 as retention.{unit} value is set as {total}."),
            0.. if is_limited && local > total => {
                format!("Value must not be more than retention.{unit} property value: {total}")
            }
            _ => continue,
        };
        return Err(format!("Invalid value {local} for configuration local.retention.{unit}: {why}"));
    }
    for (unit, total, local) in limits {
        let lag = number(&format!("remote.copy.lag.{unit}"));
        let effective = if local == -2 { total } else { local };
        if effective >= 0 && lag > effective {
            return Err(format!(
                "Invalid value {lag} for configuration remote.copy.lag.{unit}: \
                 Value must not exceed local.retention.{unit} (effective value: {effective})"
            ));
        }
    }
    match limits.into_iter().find(|&(_, total, local)| local != -2 && local != total) {
        Some((unit, ..)) if text("remote.log.copy.disable") == "true" => Err(format!(
            "When `remote.log.copy.disable` is set to true, the `local.retention.{unit}` and `retention.{unit}` must be \
             set to the identical value because there will be no more logs copied to the remote storage."
        )),
        _ => Ok(()),
    }
}
