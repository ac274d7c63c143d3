//! Stops a source that restores records before one that its topic's retention would delete at once.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_client::shared::SharedAdmin;
use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::{SourceConnector, now_ms};

use super::Attempt;
use super::table_topics::{CLEANUP_POLICY, topic_settings};
use super::topic_creation::{TopicCreation, planned_settings};
use crate::encoded::{EncodedRecord, EncodedRecords};

const DAY_MS: i64 = 86_400_000;

pub(super) struct Expiry {
    admin: SharedAdmin,
    /// The age at which each topic deletes a record; `None` if its timestamp does not matter.
    retentions_ms: HashMap<Arc<str>, Option<i64>>,
}

impl Expiry {
    /// `None` unless the connector refuses expired records.
    pub(super) fn new(attempt: &Attempt<'_>, source: &dyn SourceConnector) -> Result<Option<Self>> {
        if !source.refuses_expired_records(attempt.connector.properties()) {
            return Ok(None);
        }
        Ok(Some(Self { admin: attempt.topic_admin()?, retentions_ms: HashMap::new() }))
    }

    pub(super) async fn require_retained(
        &mut self,
        encoded: &EncodedRecords,
        creation: &TopicCreation,
    ) -> Result<()> {
        for run in encoded.records.chunk_by(EncodedRecord::has_topic_of) {
            let Some(oldest_ms) = run.iter().filter_map(|it| it.timestamp_ms).min() else {
                continue;
            };
            let (topic, age_ms) = (&run[0].topic, now_ms().saturating_sub(oldest_ms));

            // A retention that is known to be too short may have been raised since.
            let is_kept = |retention_ms: &Option<i64>| retention_ms.is_none_or(|ms| age_ms <= ms);
            if self.retentions_ms.get(topic).is_some_and(is_kept) {
                continue;
            }

            let mut settings = topic_settings(&self.admin, topic).await?;
            if settings.is_empty() {
                settings = match planned_settings(&self.admin, creation.describe(topic)).await {
                    Err(error) if error.is_retriable() => return Err(error),
                    planned => planned.ok().flatten().unwrap_or_default(),
                };
            }
            let retention_ms = retention_ms(&settings);
            if !is_kept(&retention_ms) {
                return Err(ConnectError::config(format!(
                    "A record for {topic} is {} days old, so that topic's retention would delete it \
                     within minutes. Give the topic retention.ms=-1, and restart the task. To \
                     restore such records anyway, set headwater.allow.expired=true.",
                    age_ms / DAY_MS
                )));
            }
            self.retentions_ms.insert(Arc::clone(topic), retention_ms);
        }
        Ok(())
    }
}

fn retention_ms(settings: &Properties) -> Option<i64> {
    let expires = settings.get(CLEANUP_POLICY)?.contains("delete")
        && settings.get("message.timestamp.type").is_none_or(|it| it == "CreateTime");
    settings.get("retention.ms")?.parse().ok().filter(|ms| expires && *ms >= 0)
}
