//! Gets and sets client settings as text, under Kafka's names. This is the only parser of them: scenarios, actions and
//! Kafka's tools all use it.

mod value;

use lab_runtime::command::OffsetReset;

use self::value::ROUND_ROBIN_PARTITIONER;
pub(crate) use self::value::{Origin, Setting};
use super::{
    Acks, ConsumerConfig, GroupProtocol, OffsetCommits, Partitioner, PollingConfig, ProducerConfig,
    share::SHARE_SETTINGS,
};

/// The settings that [`ProducerConfig::set`] accepts. `partitioner` is librdkafka's. The last four are specific to
/// Kafka Lab and control the simulated application.
pub const PRODUCER_SETTINGS: [&str; 24] = [
    "acks",
    "batch.size",
    "buffer.memory",
    "compression.type",
    "delivery.timeout.ms",
    "enable.idempotence",
    "linger.ms",
    "max.block.ms",
    "max.in.flight.requests.per.connection",
    "max.request.size",
    "metadata.max.age.ms",
    "metrics.sample.window.ms",
    "partitioner",
    "partitioner.class",
    "request.timeout.ms",
    "retries",
    "retry.backoff.max.ms",
    "retry.backoff.ms",
    "transaction.timeout.ms",
    "transactional.id",
    "transaction",
    "aborts",
    "deletes",
    "timestamps",
];

/// The settings that [`ConsumerConfig::set`] accepts. Those without a dot are specific to Kafka Lab and control the
/// simulated application.
pub const CONSUMER_SETTINGS: [&str; 36] = [
    "auto.commit.interval.ms",
    "auto.offset.reset",
    "client.rack",
    "default.api.timeout.ms",
    "enable.auto.commit",
    "fetch.max.bytes",
    "fetch.max.wait.ms",
    "fetch.min.bytes",
    "group.id",
    "group.instance.id",
    "group.protocol",
    "group.remote.assignor",
    "heartbeat.interval.ms",
    "isolation.level",
    "max.partition.fetch.bytes",
    "max.poll.interval.ms",
    "max.poll.records",
    "metadata.max.age.ms",
    "metrics.sample.window.ms",
    "partition.assignment.strategy",
    "request.timeout.ms",
    "retry.backoff.max.ms",
    "retry.backoff.ms",
    "session.timeout.ms",
    "share.acquire.mode",
    "acknowledge",
    "renew",
    "reject",
    "release",
    "type",
    "pattern",
    "processing",
    "commit",
    "subscribe",
    "workers",
    "slow-value",
];

const MAX_WORKERS: usize = 64;

impl ProducerConfig {
    /// Returns one of [`PRODUCER_SETTINGS`] in the format that [`Self::set`] accepts. Empty if the setting is unknown
    /// or unset.
    pub fn get(&self, name: &str) -> String {
        match name {
            "acks" => self.acks.name().into(),
            "batch.size" => self.batch_size.to_string(),
            "compression.type" => self.compression_type.name().into(),
            "delivery.timeout.ms" => self.delivery_timeout_ms.to_string(),
            "enable.idempotence" => self.enable_idempotence.to_string(),
            "linger.ms" => self.linger_ms.to_string(),
            "max.in.flight.requests.per.connection" => self.max_in_flight_requests_per_connection.to_string(),
            "metadata.max.age.ms" => self.metadata_max_age_ms.to_string(),
            "request.timeout.ms" => self.request_timeout_ms.to_string(),
            "transaction.timeout.ms" => self.transaction_timeout_ms.to_string(),
            "transactional.id" => self.transactional_id.clone().unwrap_or_default(),
            "buffer.memory" => self.buffer_memory.to_string(),
            "max.block.ms" => self.max_block_ms.to_string(),
            "max.request.size" => self.max_request_size.to_string(),
            "metrics.sample.window.ms" => self.metrics_sample_window_ms.to_string(),
            "partitioner" if self.partitioner == Partitioner::RoundRobin => Partitioner::default().name().into(),
            "partitioner" => self.partitioner.name().into(),
            "partitioner.class" if self.partitioner == Partitioner::RoundRobin => ROUND_ROBIN_PARTITIONER.into(),
            "retries" => self.retries.to_string(),
            "retry.backoff.max.ms" => self.retry_backoff_max_ms.to_string(),
            "retry.backoff.ms" => self.retry_backoff_ms.to_string(),
            "transaction" if self.manual_transactions => "manual".into(),
            "transaction" => self.transaction_ms.to_string(),
            "aborts" => self.aborts.to_string(),
            "deletes" => self.deletes.to_string(),
            "timestamps" => if self.omits_timestamps { "off" } else { "on" }.into(),
            _ => String::new(),
        }
    }

    /// Sets the producer setting `name`, one of [`PRODUCER_SETTINGS`], to `value`. If the value is invalid, the error
    /// lists the valid ones.
    ///
    /// Some settings describe the simulated application rather than Kafka's producer. `transaction` is the time in
    /// milliseconds after which the application commits, or `manual`. With `aborts=N`, it aborts one in N transactions. With
    /// `deletes=N`, one in N generated records is a tombstone.
    pub(crate) fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        self.apply_setting(Setting { name, value, origin: Origin::Scenario })
    }

    pub(crate) fn apply_setting(&mut self, setting: Setting<'_>) -> Result<(), String> {
        let Setting { name, value, origin } = setting;
        let is_tool = origin == Origin::Tool;
        match name {
            "acks" => {
                self.acks = Acks::parse(&value.to_ascii_lowercase()).ok_or_else(|| setting.invalid("0, 1 or all"))?;
            }
            "batch.size" if is_tool => self.batch_size = setting.clamped(0)? as usize,
            "batch.size" => self.batch_size = setting.number()?.min(1 << 20) as usize,
            "buffer.memory" => self.buffer_memory = setting.int()? as usize,
            "compression.type" => self.compression_type = setting.codec()?,
            "delivery.timeout.ms" => self.delivery_timeout_ms = setting.clamped(0)?,
            "enable.idempotence" => self.enable_idempotence = setting.boolean()?,
            "linger.ms" => self.linger_ms = setting.clamped(0)?,
            "max.block.ms" => self.max_block_ms = setting.clamped(0)?,
            "max.in.flight.requests.per.connection" => {
                self.max_in_flight_requests_per_connection = setting.clamped(1)? as usize;
            }
            "max.request.size" => self.max_request_size = setting.int()? as usize,
            "metadata.max.age.ms" => self.metadata_max_age_ms = setting.clamped(1)?,
            "metrics.sample.window.ms" => self.metrics_sample_window_ms = setting.clamped(1)?,
            "partitioner" => {
                let partitioner = Partitioner::parse(value);
                self.partitioner = partitioner.ok_or_else(|| setting.invalid("murmur2_random or consistent_random"))?;
            }
            "partitioner.class" => {
                // Without a class, the hash that `partitioner` has selected applies.
                let hash = Some(self.partitioner).filter(|it| *it != Partitioner::RoundRobin);
                self.partitioner = setting.partitioner_class()?.or(hash).unwrap_or_default();
            }
            "request.timeout.ms" => self.request_timeout_ms = setting.clamped(1)?,
            "retries" => self.retries = setting.int()? as u32,
            "retry.backoff.max.ms" => self.retry_backoff_max_ms = setting.backoff_ms()?,
            "retry.backoff.ms" => self.retry_backoff_ms = setting.backoff_ms()?,
            "transaction.timeout.ms" => self.transaction_timeout_ms = setting.clamped(1)? as i32,
            "transactional.id" => self.transactional_id = setting.text(),

            // A scenario names its clients, and its `socket.connection.setup.timeout.ms` is that of the nodes.
            "client.id" if is_tool => self.name = value.into(),
            "reconnect.backoff.max.ms" if is_tool => self.reconnect_backoff_max_ms = setting.int()?,
            "reconnect.backoff.ms" if is_tool => self.reconnect_backoff_ms = setting.int()?,
            "socket.connection.setup.timeout.ms" if is_tool => {
                self.socket_connection_setup_timeout_ms = setting.int()?
            }

            "transaction" if is_tool => self.transaction_ms = setting.clamped(0)?,
            "transaction" if value == "manual" => self.manual_transactions = true,
            "transaction" => {
                self.transaction_ms = setting.number().map_err(|_| setting.invalid("a number or manual"))?;
                self.manual_transactions = false;
            }
            "aborts" => self.aborts = setting.number()?,
            "deletes" => self.deletes = setting.number()?,
            "timestamps" if matches!(value, "on" | "off") => self.omits_timestamps = value == "off",
            "timestamps" => return Err(setting.invalid("on or off")),
            _ => {
                return Err(format!(
                    "a producer has no setting {name}; the settings are {}",
                    PRODUCER_SETTINGS.join(", ")
                ));
            }
        }
        Ok(())
    }
}

impl ConsumerConfig {
    /// Returns one of [`CONSUMER_SETTINGS`] in the format that [`Self::set`] accepts. Empty if the setting is unknown
    /// or unset.
    pub fn get(&self, name: &str) -> String {
        let application = self.application.clone().unwrap_or_default();
        match name {
            "auto.commit.interval.ms" => self.auto_commit_interval_ms.to_string(),
            "auto.offset.reset" => self.auto_offset_reset.name(),
            "client.rack" => self.client_rack.clone().unwrap_or_default(),
            "default.api.timeout.ms" => self.default_api_timeout_ms.to_string(),
            "enable.auto.commit" => self.enable_auto_commit.to_string(),
            "fetch.max.bytes" => self.fetch_max_bytes.to_string(),
            "fetch.max.wait.ms" => self.fetch_max_wait_ms.to_string(),
            "fetch.min.bytes" => self.fetch_min_bytes.to_string(),
            "group.id" => self.group_id.clone().unwrap_or_default(),
            "group.instance.id" => self.group_instance_id.clone().unwrap_or_default(),
            "group.protocol" => self.group_protocol.name().into(),
            "group.remote.assignor" => self.group_remote_assignor.clone().unwrap_or_default(),
            "pattern" => self.pattern.clone().unwrap_or_default(),
            _ if SHARE_SETTINGS.contains(&name) => self.share.get(name),
            "heartbeat.interval.ms" => self.heartbeat_interval_ms.to_string(),
            "isolation.level" => if self.read_committed { "read_committed" } else { "read_uncommitted" }.into(),
            "max.partition.fetch.bytes" => self.max_partition_fetch_bytes.to_string(),
            "max.poll.interval.ms" => self.max_poll_interval_ms.to_string(),
            "max.poll.records" => self.max_poll_records.to_string(),
            "metadata.max.age.ms" => self.metadata_max_age_ms.to_string(),
            "metrics.sample.window.ms" => self.metrics_sample_window_ms.to_string(),
            // The default counts as unset, because the consumer protocol rejects any value.
            "partition.assignment.strategy"
                if self.partition_assignment_strategy == Self::default().partition_assignment_strategy =>
            {
                String::new()
            }
            "partition.assignment.strategy" => {
                Vec::from_iter(self.partition_assignment_strategy.iter().map(|it| it.name())).join(",")
            }
            "retry.backoff.max.ms" => self.retry_backoff_max_ms.to_string(),
            "retry.backoff.ms" => self.retry_backoff_ms.to_string(),
            "request.timeout.ms" => self.request_timeout_ms.to_string(),
            "session.timeout.ms" => self.session_timeout_ms.to_string(),
            "subscribe" => self.topics.join(","),
            "processing" => application.processing_ms.to_string(),
            "workers" => application.workers.max(1).to_string(),
            "slow-value" => application.slow_value.unwrap_or_default(),
            "commit" if self.enable_auto_commit && application.commits == OffsetCommits::Never => "auto".into(),
            "commit" => application.commits.name().into(),
            _ => String::new(),
        }
    }

    /// Sets one of [`CONSUMER_SETTINGS`]. The error lists the valid values.
    ///
    /// - `subscribe`: comma-separated topics.
    /// - `pattern`: a regular expression for the topics, instead of `subscribe`.
    /// - `type`, `release`, `reject`, `renew`, `acknowledge`: see [`super::ShareConfig`].
    /// - `processing`: milliseconds per record.
    /// - `commit`: when the application commits offsets. One of `auto`, `never`, `before`, `after`, `async`,
    ///   `on-revoke`, `highest`, `lowest` or `background`. All but `auto` and `background` turn `enable.auto.commit` off.
    /// - `workers`: the number of records processed concurrently.
    /// - `slow-value`: records with this value take ten times as long.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        self.apply_setting(Setting { name, value, origin: Origin::Scenario })
    }

    pub(crate) fn apply_setting(&mut self, setting: Setting<'_>) -> Result<(), String> {
        let Setting { name, value, origin } = setting;
        let is_tool = origin == Origin::Tool;
        let wrong = |expected: &str| setting.invalid(expected);
        match name {
            "auto.commit.interval.ms" if is_tool => self.auto_commit_interval_ms = setting.clamped(0)?,
            "auto.commit.interval.ms" => self.auto_commit_interval_ms = setting.number()?,
            "auto.offset.reset" => {
                let expected = "earliest, latest, none or by_duration:PT1H30M";
                self.auto_offset_reset = OffsetReset::parse(value).ok_or_else(|| wrong(expected))?;
            }
            "default.api.timeout.ms" => self.default_api_timeout_ms = setting.clamped(0)?,
            "enable.auto.commit" => self.enable_auto_commit = setting.boolean()?,
            "fetch.max.bytes" => self.fetch_max_bytes = setting.clamped(0)? as i32,
            "fetch.max.wait.ms" => self.fetch_max_wait_ms = setting.int()?,
            "fetch.min.bytes" => self.fetch_min_bytes = setting.int()? as i32,
            "isolation.level" => {
                self.read_committed = match value {
                    "read_committed" => true,
                    "read_uncommitted" => false,
                    _ => return Err(wrong("read_committed or read_uncommitted")),
                };
            }
            "max.partition.fetch.bytes" => self.max_partition_fetch_bytes = setting.clamped(0)? as i32,
            "max.poll.interval.ms" => self.max_poll_interval_ms = setting.clamped(1)?,
            "max.poll.records" => self.max_poll_records = setting.clamped(1)? as usize,
            "metadata.max.age.ms" => self.metadata_max_age_ms = setting.clamped(1)?,
            "metrics.sample.window.ms" => self.metrics_sample_window_ms = setting.clamped(1)?,
            "request.timeout.ms" => self.request_timeout_ms = setting.clamped(1)?,
            "retry.backoff.max.ms" => self.retry_backoff_max_ms = setting.backoff_ms()?,
            "retry.backoff.ms" => self.retry_backoff_ms = setting.backoff_ms()?,

            // A scenario names its clients and creates its topics, and its `socket.connection.setup.timeout.ms` is that
            // of the nodes.
            "allow.auto.create.topics" if is_tool => self.allow_auto_topic_creation = setting.boolean()?,
            "client.id" if is_tool => self.name = value.into(),
            "reconnect.backoff.max.ms" if is_tool => self.reconnect_backoff_max_ms = setting.int()?,
            "reconnect.backoff.ms" if is_tool => self.reconnect_backoff_ms = setting.int()?,
            "socket.connection.setup.timeout.ms" if is_tool => {
                self.socket_connection_setup_timeout_ms = setting.int()?
            }

            "processing" => self.simulated_application().processing_ms = setting.number()?,
            "workers" => {
                let workers = value.parse().ok().filter(|workers| (1..=MAX_WORKERS).contains(workers));
                self.simulated_application().workers = workers.ok_or_else(|| wrong("a number from 1 to 64"))?;
            }
            "slow-value" => self.simulated_application().slow_value = setting.text(),
            "commit" => {
                let expected = "auto, never, before, after, highest, lowest, async, on-revoke or background";
                let by_hand = OffsetCommits::parse(value);
                self.enable_auto_commit = matches!(value, "auto" | "background");
                self.simulated_application().commits = match by_hand {
                    None if self.enable_auto_commit => OffsetCommits::Never,
                    by_hand => by_hand.ok_or_else(|| wrong(expected))?,
                };
            }
            _ if SHARE_SETTINGS.contains(&name) => self.share.set(name, value).map_err(wrong)?,
            _ => self.set_of_membership(setting)?,
        }
        Ok(())
    }

    /// Sets the group, the rack, the subscription or a setting of the group protocol. An empty value restores the default of a
    /// setting that only one protocol supports.
    fn set_of_membership(&mut self, setting: Setting<'_>) -> Result<(), String> {
        let Setting { name, value, origin } = setting;
        let wrong = |expected: &str| setting.invalid(expected);
        let text = setting.text();
        match name {
            "client.rack" if value.len() > i16::MAX as usize => {
                return Err("client.rack is longer than 32767 bytes".into());
            }
            "client.rack" => self.client_rack = text,
            "group.id" => self.group_id = text,
            "group.instance.id" => self.group_instance_id = text,
            "group.protocol" => {
                self.group_protocol = GroupProtocol::parse(value).ok_or_else(|| wrong("classic or consumer"))?;
            }
            "group.remote.assignor" => self.group_remote_assignor = text,
            "heartbeat.interval.ms" if value.is_empty() => {
                self.heartbeat_interval_ms = Self::default().heartbeat_interval_ms;
            }
            "heartbeat.interval.ms" => self.heartbeat_interval_ms = setting.number()?.max(1),
            "partition.assignment.strategy" if value.is_empty() && origin == Origin::Scenario => {
                self.partition_assignment_strategy = Self::default().partition_assignment_strategy;
            }
            "partition.assignment.strategy" => self.partition_assignment_strategy = setting.assignors()?,
            "session.timeout.ms" if value.is_empty() => self.session_timeout_ms = Self::default().session_timeout_ms,
            "session.timeout.ms" => self.session_timeout_ms = setting.clamped(1)?,
            "pattern" if value.is_empty() => self.pattern = None,
            "pattern" => (self.topics, self.pattern) = (Vec::new(), text),
            "subscribe" if value.is_empty() && self.pattern.is_some() => {}
            "subscribe" => {
                (self.topics, self.pattern) = (value.split(',').map(|topic| topic.trim().into()).collect(), None);
            }
            _ => {
                return Err(format!(
                    "a consumer has no setting {name}; the settings are {}",
                    CONSUMER_SETTINGS.join(", ")
                ));
            }
        }
        Ok(())
    }

    fn simulated_application(&mut self) -> &mut PollingConfig {
        self.application.get_or_insert_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_setting_names_the_expected_values() {
        let mut config = ConsumerConfig::default();
        config.set("commit", "after").unwrap();
        assert!(!config.enable_auto_commit && config.application.as_ref().unwrap().commits == OffsetCommits::After);
        config.set("auto.offset.reset", "by_duration:PT5M").unwrap();
        assert_eq!(config.auto_offset_reset, OffsetReset::ByDuration(300_000));
        for (name, value, why) in [
            ("commit", "often", "expected auto, never"),
            ("workers", "0", "from 1 to 64"),
            ("max.poll.records", "x", "expected a number"),
            ("auto.offset.reset", "by_duration:soon", "none or by_duration:PT1H30M"),
            ("acks", "all", "the settings are auto.commit.interval.ms"),
        ] {
            assert!(config.set(name, value).unwrap_err().contains(why), "{name}={value}");
        }
    }

    #[test]
    fn scenarios_and_tools_read_the_same_spellings() {
        const CLASSES: &str = "org.apache.kafka.clients.consumer.CooperativeStickyAssignor, RangeAssignor";
        for origin in [Origin::Scenario, Origin::Tool] {
            for (name, value, read) in [
                ("retries", "0", "0"),
                ("retry.backoff.ms", "250", "250"),
                ("acks", "ALL", "all"),
                ("enable.idempotence", "False", "false"),
                ("partitioner.class", ROUND_ROBIN_PARTITIONER, ROUND_ROBIN_PARTITIONER),
            ] {
                let mut config = ProducerConfig::default();
                config.apply_setting(Setting { name, value, origin }).unwrap();
                assert_eq!(config.get(name), read, "{name}={value}");
            }

            for (name, value, read) in [
                ("retry.backoff.max.ms", "5000", "5000"),
                ("partition.assignment.strategy", CLASSES, "cooperative-sticky,range"),
                ("partition.assignment.strategy", "range,roundrobin", "range,roundrobin"),
                ("partition.assignment.strategy", "StickyAssignor", "sticky"),
            ] {
                let mut config = ConsumerConfig::default();
                config.apply_setting(Setting { name, value, origin }).unwrap();
                assert_eq!(config.get(name), read, "{name}={value}");
            }
        }
    }

    #[test]
    fn a_tool_keeps_its_own_limits_and_messages() {
        let set = |name, value, origin| {
            let mut config = ProducerConfig::default();
            config.apply_setting(Setting { name, value, origin }).map_or_else(|why| why, |()| config.get(name))
        };
        assert_eq!(set("batch.size", "2000000", Origin::Scenario), "1048576");
        assert_eq!(set("batch.size", "2000000", Origin::Tool), "2000000");
        assert_eq!(set("retries", "-1", Origin::Scenario), "retries=-1: expected a number");
        assert_eq!(set("retries", "2147483648", Origin::Scenario), "2147483647");
        assert_eq!(
            set("retries", "2147483648", Origin::Tool),
            "Invalid value '2147483648' for configuration retries: expected a number from 0 to 2147483647"
        );
        assert!(set("client.id", "shop", Origin::Scenario).starts_with("a producer has no setting client.id"));
    }

    #[test]
    fn each_protocol_rejects_the_settings_of_the_others() {
        let check = |settings: &str| {
            let mut config = ConsumerConfig { group_id: Some("g".into()), ..ConsumerConfig::default() };
            for (name, value) in settings.split(' ').filter_map(|setting| setting.split_once('=')) {
                config.set(name, value).unwrap();
            }
            config.check().err().unwrap_or_default()
        };
        assert_eq!(
            check("group.protocol=CONSUMER session.timeout.ms=9000 heartbeat.interval.ms=100"),
            "heartbeat.interval.ms, session.timeout.ms cannot be set when group.protocol=CONSUMER"
        );
        assert_eq!(check("group.protocol=consumer session.timeout.ms=9000 session.timeout.ms="), "");
        assert_eq!(
            check("group.remote.assignor=range"),
            "group.remote.assignor cannot be set when group.protocol=CLASSIC"
        );
        assert_eq!(
            check("type=share group.instance.id=a"),
            "group.instance.id cannot be set when using a share group."
        );
        assert_eq!(check("type=share share.acquire.mode=record_limit release=10%"), "");
        assert!(check("pattern=a.*").contains("group.protocol=consumer"));
    }
}
