//! The settings of one share group: its own where it has them, else the broker's.

use std::str::FromStr;
use std::sync::Arc;

use headwater_base::config::iso_duration;
use headwater_base::config::node::{BoundedValue, ShareGroupValues};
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
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ShareSettings {
    pub(crate) partition: PartitionConfig,
    pub(super) bound: FetchBound,
    pub(super) reset: OffsetReset,
    pub(super) dead_letters: Option<DeadLetterTopic>,
}

impl ShareSettings {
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
        let dead_letters =
            text("errors.deadletterqueue.topic.name").filter(|name| !name.is_empty()).map(|name| {
                let copies_records =
                    flag("errors.deadletterqueue.copy.record.enable").unwrap_or(false);
                let owner =
                    configs.and_then(|it| DeadLetterOwner::decode(it.get(DEAD_LETTER_OWNER)?));
                DeadLetterTopic { name: name.to_owned(), copies_records, owner }
            });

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
            dead_letters: dead_letters.is_some(),
            ..PartitionConfig::default()
        };

        let bound = match text("share.isolation.level") {
            Some("read_committed") => FetchBound::LastStable,
            _ => FetchBound::HighWatermark,
        };
        Self {
            partition,
            bound,
            reset: offset_reset(text("share.auto.offset.reset")),
            dead_letters,
        }
    }
}

fn number<T: FromStr>(text: Option<&str>) -> Option<T> {
    text?.parse().ok()
}

fn offset_reset(text: Option<&str>) -> OffsetReset {
    let duration =
        text.and_then(|text| iso_duration::nanoseconds(text.strip_prefix("by_duration:")?));
    match duration {
        Some(nanoseconds) => {
            OffsetReset::ByDuration(i64::try_from(nanoseconds / 1_000_000).unwrap_or(i64::MAX))
        }
        None if text == Some("earliest") => OffsetReset::Earliest,
        None => OffsetReset::Latest,
    }
}
