//! The settings of one share group: its own where it has them, else the broker's.

use std::str::FromStr;
use std::sync::Arc;

use headwater_base::Uuid;
use headwater_base::config::node::{BoundedValue, ShareGroupValues};
use headwater_base::config::{dead_letters, iso_duration};
use headwater_controller::DEAD_LETTER_OWNER;
use headwater_metadata::{ConfigResource, Image, ResourceType};
use headwater_share::{Backoff, PartitionConfig};
use headwater_storage::partition::FetchBound;

use super::dead_letter_owner::DeadLetterOwner;

/// The default of `headwater.share.retry.backoff.max.ms`.
const DEFAULT_MAX_BACKOFF_MS: i64 = 60_000;

/// `share.auto.offset.reset`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OffsetReset {
    Earliest,
    Latest,
    /// Starts at the timestamp that is this many milliseconds in the past.
    ByDuration(i64),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DeadLetterTopic {
    pub(super) name: String,
    pub(super) copies_records: bool,
    pub(super) owner: Option<DeadLetterOwner>,
    /// Whether this is the source topic's default dead-letter topic, which no group has named.
    pub(super) is_default: bool,
}

/// Where a group's settings send its dead letters.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Destination {
    Nowhere,
    Default {
        copies_records: bool,
    },
    /// With `keeps_content`, the default topic also gets a letter, because those of the named one
    /// have only an offset, whose record the retention deletes.
    Named {
        topic: DeadLetterTopic,
        keeps_content: bool,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ShareSettings {
    pub(crate) partition: PartitionConfig,
    pub(super) bound: FetchBound,
    pub(super) reset: OffsetReset,
    /// Whether the group's own setting is `earliest`, so that every release of Headwater and Kafka
    /// resolves its start alike.
    pub(super) names_earliest: bool,
    /// Set by [`ShareSettings::for_topic`].
    pub(super) dead_letters: Option<DeadLetterTopic>,
    /// The topic that gets the records' content if `dead_letters` does not. It is set likewise.
    pub(super) content_letters: Option<DeadLetterTopic>,
    destination: Destination,
}

impl ShareSettings {
    /// Chooses the dead-letter topic for the records of `source`.
    pub(super) fn for_topic(mut self, source: &str, source_id: Uuid) -> Self {
        // A record that is already in a dead-letter topic gets no further letter. A group that reads
        // its own would reject the copy too, in an endless loop.
        let default = |copies_records| {
            let name = dead_letters::default_topic(source, source_id);
            let topic = DeadLetterTopic { name, copies_records, owner: None, is_default: true };
            (!dead_letters::is_default_topic(source)).then_some(topic)
        };
        (self.dead_letters, self.content_letters) = match &self.destination {
            Destination::Named { topic, keeps_content } if topic.name != source => {
                (Some(topic.clone()), default(true).filter(|_| *keeps_content))
            }
            Destination::Default { copies_records } => (default(*copies_records), None),
            _ => (None, None),
        };
        self.partition.dead_letters = self.dead_letters.is_some();
        self
    }

    pub(crate) fn of(image: &Image, broker: &ShareGroupValues, group: &Arc<str>) -> Self {
        let configs = image
            .configs
            .of(&ConfigResource { kind: ResourceType::GROUP, name: Arc::clone(group) });
        let text =
            |name: &str| configs.and_then(|configs| configs.get(name)).map(|value| value.trim());
        let flag = |name: &str| text(name).map(|value| value.eq_ignore_ascii_case("true"));
        let bounded = |name: &str, bounds: BoundedValue| {
            number::<i32>(text(name))
                .map_or(bounds.default, |own| own.min(bounds.max).max(bounds.min))
        };

        let backoff = number(text("headwater.share.retry.backoff.ms")).filter(|ms| *ms > 0).map(
            |initial_ms| {
                let max_ms = number(text("headwater.share.retry.backoff.max.ms"))
                    .unwrap_or(DEFAULT_MAX_BACKOFF_MS);
                Backoff { initial_ms, max_ms: max_ms.max(initial_ms) }
            },
        );
        let copies_records = flag("errors.deadletterqueue.copy.record.enable");
        let destination = match text("errors.deadletterqueue.topic.name") {
            None if broker.has_default_dead_letters => {
                Destination::Default { copies_records: copies_records.unwrap_or(true) }
            }
            None | Some("") => Destination::Nowhere,
            // This topic can have other readers than the source, so copies need the setting.
            Some(name) => Destination::Named {
                topic: DeadLetterTopic {
                    name: name.to_owned(),
                    copies_records: copies_records.unwrap_or(false),
                    owner: configs
                        .and_then(|it| DeadLetterOwner::decode(it.get(DEAD_LETTER_OWNER)?)),
                    is_default: false,
                },
                keeps_content: copies_records.is_none() && broker.has_default_dead_letters,
            },
        };

        let limit = bounded("share.delivery.count.limit", broker.delivery_count_limit);
        let locks = bounded("share.partition.max.record.locks", broker.partition_max_record_locks);
        let partition = PartitionConfig {
            lock_duration_ms: bounded(
                "share.record.lock.duration.ms",
                broker.record_lock_duration_ms,
            )
            .into(),
            delivery_count_limit: i16::try_from(limit).unwrap_or(i16::MAX),
            max_record_locks: locks.unsigned_abs(),
            renew_enabled: flag("share.renew.acknowledge.enable").unwrap_or(true),
            backoff,
            order_by_key: text("headwater.share.ordering") == Some("key"),
            deliver_at: flag("headwater.share.deliver.at.enable").unwrap_or(false),
            ..PartitionConfig::default()
        };

        let bound = match text("share.isolation.level").unwrap_or(&broker.isolation_level) {
            "read_committed" => FetchBound::LastStable,
            _ => FetchBound::HighWatermark,
        };
        let reset = text("share.auto.offset.reset");
        Self {
            partition,
            bound,
            reset: offset_reset(reset.unwrap_or(&broker.auto_offset_reset)),
            names_earliest: reset == Some("earliest"),
            dead_letters: None,
            content_letters: None,
            destination,
        }
    }
}

fn number<T: FromStr>(text: Option<&str>) -> Option<T> {
    text?.parse().ok()
}

fn offset_reset(text: &str) -> OffsetReset {
    match text.strip_prefix("by_duration:").and_then(iso_duration::nanoseconds) {
        Some(nanoseconds) => {
            OffsetReset::ByDuration(i64::try_from(nanoseconds / 1_000_000).unwrap_or(i64::MAX))
        }
        None if text == "earliest" => OffsetReset::Earliest,
        None => OffsetReset::Latest,
    }
}
