//! Relaxes a target topic's limits, such as the maximum record size, so that it accepts the source
//! topic's records.
//!
//! If the target cluster rejects one record, the transaction for all mirrored topics aborts. Each
//! record is therefore checked against its target topic's size and timestamp limits first, and a
//! setting is changed only if the record would be rejected.

use std::time::Duration;

use headwater_client::admin::ResourceType;
use headwater_client::messages::describe_configs_request::{
    DescribeConfigsRequest, DescribeConfigsResource,
};
use headwater_client::messages::describe_configs_response::DescribeConfigsResourceResult as Entry;
use headwater_client::shared::{Codec, SharedAdmin};
use headwater_client::{ConsumedRecord, Error, Target};
use tokio::time::sleep;

use super::topic_settings;
use crate::flow::Flow;

pub(crate) const COMPRESSION: &str = "compression.type";
pub(crate) const MAX_REQUEST_SIZE: &str = "producer.override.max.request.size";
const MAX_BYTES: &str = "max.message.bytes";
const TIMESTAMP_TYPE: &str = "message.timestamp.type";
const MAX_BEFORE: &str = "message.timestamp.before.max.ms";
const MAX_AFTER: &str = "message.timestamp.after.max.ms";
/// The record size and timestamp limits that a migration may set higher on a target topic than on
/// its source topic.
pub(crate) const RAISED: [&str; 3] = [MAX_BYTES, MAX_BEFORE, MAX_AFTER];

/// Upper bounds, in bytes, on the encoding overhead of a single-record batch and of one record
/// header.
const BATCH_OVERHEAD: usize = 96;
const HEADER_OVERHEAD: usize = 10;
/// The safety margin when a record's timestamp is checked against the target topic's limits. It
/// covers broker clock skew and the delay until the record is written.
const CLOCK_MARGIN_MS: i64 = 600_000;
const PROPAGATION_INTERVAL: Duration = Duration::from_millis(200);
const PROPAGATION_ATTEMPTS: usize = 150;

/// Why a record cannot be written yet.
pub(super) enum WriteBlocker {
    /// The name and value of a setting that the target topic needs in order to accept the record.
    Setting(&'static str, String),
    /// A problem that the task cannot fix, with a message that gives the cause and the remedy.
    Permanent(String),
}

pub(super) struct Limits {
    max_request_bytes: i64,
    max_bytes: i64,
    max_before_ms: i64,
    max_after_ms: i64,
    requires_key: bool,
    replaces_timestamps: bool,
    /// Whether compression must be enabled on the target topic when compressed source records
    /// arrive. This is needed if neither the producer nor the target topic compresses, because the
    /// uncompressed copy could exceed `retention.bytes`.
    needs_codec: bool,
}

impl Limits {
    pub(super) fn new(flow: &Flow, settings: &[Entry]) -> Self {
        let given = &flow.config.properties;
        let mut limits = Self {
            max_request_bytes: given.get(MAX_REQUEST_SIZE).map_or(i64::MAX, |it| number(it)),
            max_bytes: i64::MAX,
            max_before_ms: i64::MAX,
            max_after_ms: i64::MAX,
            requires_key: false,
            replaces_timestamps: false,
            needs_codec: !given.contains_key("producer.override.compression.type"),
        };
        for entry in settings {
            limits.set(&entry.name, entry.value.as_deref().unwrap_or_default());
        }
        limits
    }

    pub(super) fn set(&mut self, name: &str, value: &str) {
        match name {
            MAX_BYTES => self.max_bytes = number(value),
            MAX_BEFORE => self.max_before_ms = number(value),
            MAX_AFTER => self.max_after_ms = number(value),
            TIMESTAMP_TYPE => self.replaces_timestamps = value == "LogAppendTime",
            COMPRESSION => self.needs_codec &= value == "producer",
            "cleanup.policy" => self.requires_key = value.contains("compact"),
            _ => {}
        }
    }

    pub(super) fn obstacle(
        &self,
        record: &ConsumedRecord<'_>,
        now_ms: i64,
    ) -> Option<WriteBlocker> {
        let length = |bytes: Option<&[u8]>| bytes.map_or(0, <[u8]>::len);
        let headers: usize = record
            .headers()
            .map(|(name, value)| HEADER_OVERHEAD + name.len() + length(value))
            .sum();
        let bytes =
            (BATCH_OVERHEAD + length(record.key()) + length(record.value()) + headers) as i64;

        let age_ms = if record.timestamp() < 0 { 0 } else { now_ms - record.timestamp() };
        let codec = record.batch_info().codec;

        Some(if bytes > self.max_request_bytes {
            WriteBlocker::Permanent(format!(
                "the record has {bytes} bytes. Raise {MAX_REQUEST_SIZE} and \
                 producer.override.buffer.memory."
            ))
        } else if self.requires_key && record.key().is_none() {
            WriteBlocker::Permanent(
                "the record has no key, and the topic is compacted. Wait until the source's \
                 cleaner has removed it."
                    .to_owned(),
            )
        } else if bytes > self.max_bytes {
            WriteBlocker::Setting(MAX_BYTES, (2 * bytes).min(self.max_request_bytes).to_string())
        } else if self.replaces_timestamps {
            WriteBlocker::Setting(TIMESTAMP_TYPE, "CreateTime".to_owned())
        } else if CLOCK_MARGIN_MS.saturating_add(age_ms) > self.max_before_ms {
            WriteBlocker::Setting(MAX_BEFORE, i64::MAX.to_string())
        } else if CLOCK_MARGIN_MS.saturating_sub(age_ms) > self.max_after_ms {
            WriteBlocker::Setting(MAX_AFTER, i64::MAX.to_string())
        } else if self.needs_codec && codec != Codec::None {
            WriteBlocker::Setting(COMPRESSION, codec.name().to_owned())
        } else {
            return None;
        })
    }
}

fn number(value: &str) -> i64 {
    value.trim().parse().unwrap_or(i64::MAX)
}

/// Sets a topic's setting, and waits until every broker reports it.
pub(super) async fn change(
    admin: &SharedAdmin,
    topic: &str,
    name: &str,
    value: &str,
) -> Result<(), Error> {
    topic_settings::set(admin, topic, &[(name, Some(value))]).await?;

    let resource = DescribeConfigsResource {
        resource_type: ResourceType::Topic as i8,
        resource_name: topic.to_owned(),
        configuration_keys: Some(vec![name.to_owned()]),
    };
    for broker in admin.describe_cluster().await?.brokers {
        for _ in 0..PROPAGATION_ATTEMPTS {
            let request =
                DescribeConfigsRequest { resources: vec![resource.clone()], ..Default::default() };
            let target = Target::Node(broker.id);
            let response =
                admin.run(async move |admin| admin.call(&target, &request).await).await??;

            if response
                .results
                .iter()
                .flat_map(|it| &it.configs)
                .any(|it| it.value.as_deref() == Some(value))
            {
                break;
            }
            sleep(PROPAGATION_INTERVAL).await;
        }
    }

    // Wait once more, because a broker reports a new topic setting shortly before its logs apply
    // it.
    sleep(PROPAGATION_INTERVAL).await;
    Ok(())
}
