//! Debezium's Kafka signal channel: a topic of commands for a connector, which the Connect worker
//! consumes on its behalf.

use headwater_connector_api::SignalTopic;

use crate::definitions::SignalChannel;
use crate::settings::CommonSettings;
use crate::signals::SnapshotQueue;

/// The signal topic; `None` unless the signal channel `kafka` is enabled.
pub fn topic(settings: &CommonSettings, queue: &SnapshotQueue) -> Option<SignalTopic> {
    let prefix = &settings.prefix;
    is_enabled(settings, SignalChannel::Kafka).then(|| SignalTopic {
        name: settings.kafka_signals.topic.clone().unwrap_or_else(|| format!("{prefix}-signal")),
        key: prefix.clone(),
        position: queue.signal_position().map(str::to_owned),
        group: settings.kafka_signals.group.clone(),
    })
}

/// Whether Debezium's `kafka` signal channel is enabled without the `source` channel, so that rows
/// in the database's signal table are ignored.
pub fn is_only_channel(settings: &CommonSettings) -> bool {
    is_enabled(settings, SignalChannel::Kafka) && !is_enabled(settings, SignalChannel::Source)
}

fn is_enabled(settings: &CommonSettings, channel: SignalChannel) -> bool {
    settings.incremental.channels.contains(&channel)
}
