//! Debezium's Kafka signal channel. The worker reads the topic.

use headwater_connect_data::{Config, ConfigDef, Setting};
use headwater_connector_api::SignalTopic;

use crate::definitions::flag;
use crate::signals::SnapshotQueue;

pub(crate) const ALLOWS_SQL: &str = "headwater.signal.kafka.conditions";

pub fn define(def: ConfigDef) -> ConfigDef {
    def.group("Signals")
        .define(
            Setting::string("signal.kafka.topic")
                .low()
                .doc("The topic of the channel kafka. The default is the topic prefix with -signal."),
        )
        .define(
            Setting::string("signal.kafka.groupId")
                .default("kafka-signal")
                .low()
                .doc("The group at whose offsets a connector starts if it has not read a signal yet."),
        )
        .define(
            flag(
                ALLOWS_SQL,
                false,
                "Whether signals from Kafka may have SQL conditions, which run as the database user.",
            )
            .low(),
        )
        .ignore(&["signal.kafka.bootstrap.servers", "signal.kafka.poll.timeout.ms", "signal.consumer.*"])
}

/// The signal topic; `None` unless the signal channel `kafka` is enabled.
pub fn topic(config: &Config, queue: &SnapshotQueue) -> Option<SignalTopic> {
    let prefix = config.string("topic.prefix");
    is_enabled(config, "kafka").then(|| SignalTopic {
        name: config
            .optional_string("signal.kafka.topic")
            .map_or_else(|| format!("{prefix}-signal"), str::to_owned),
        key: prefix.to_owned(),
        position: queue.signal_position().map(str::to_owned),
        group: config.string("signal.kafka.groupId").to_owned(),
    })
}

/// Whether rows of the signal table are ignored.
pub fn is_only_channel(config: &Config) -> bool {
    is_enabled(config, "kafka") && !is_enabled(config, "source")
}

fn is_enabled(config: &Config, channel: &str) -> bool {
    config.list("signal.enabled.channels").iter().any(|name| name.eq_ignore_ascii_case(channel))
}
