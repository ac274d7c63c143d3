//! Decodes a sink's records, and recovers the deletes that `ExtractNewRecordState` would lose.
//!
//! That transform turns a delete event into a null value, and drops the tombstone that follows it.
//! Compaction removes the event, and the tombstone is then the only record of the delete. If the
//! transform rewrites deletes as rows, that row cannot be recovered, which is a gap.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_client::ConsumedRecord;
use headwater_connect_data::loss::UnwrappedDelete;
use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{Header, Record, Result, Value};
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::{Context, Partition};
use headwater_host::platform::provisioning::{FORMER_KEY_HEADER, OWNER};
use headwater_key_marks::Mark;

use crate::config::ConnectorConfig;
use crate::converters::{self, Part, TaskConverter};
use crate::pipeline::{Pipeline, StageError};
use crate::settings::WorkerConfig;

pub(in crate::task) struct Decoder {
    pub(super) pipeline: Pipeline,
    /// `None` if the connector has no `ExtractNewRecordState`.
    bypass: Option<Bypass>,
    /// Only a sink of SQL is known to keep a row under one key whatever that key's bytes are.
    skips_former_keys: bool,
}

/// What a record needs to pass the connector's transforms without `ExtractNewRecordState`.
struct Bypass {
    transforms: TransformChain,
    header: TaskConverter,
    /// Whether the sink gets a null value for a delete event.
    has_null_deletes: bool,
    /// Whether the sink gets a row that is marked as deleted for a delete event.
    has_rewritten_deletes: bool,
    keeps_truncates: bool,
    /// `None` outside a task.
    context: Option<Context>,
    last_offsets: HashMap<Partition, i64>,
}

impl Decoder {
    pub(in crate::task) fn new(
        pipeline: Pipeline,
        worker: &WorkerConfig,
        connector: &ConnectorConfig,
    ) -> Result<Self> {
        let properties = connector.properties();
        let skips_former_keys = properties.contains_key(OWNER);
        let mut transforms = TransformChain::new(properties)?;
        let deletes = transforms.remove_unwrapping();
        if deletes.is_empty() {
            return Ok(Self { pipeline, bypass: None, skips_former_keys });
        }

        let bypass = Bypass {
            transforms,
            header: converters::create(worker, properties, Part::Header)?,
            has_null_deletes: deletes.iter().all(|it| *it == UnwrappedDelete::NullValue),
            has_rewritten_deletes: deletes.contains(&UnwrappedDelete::MarkedRow),
            keeps_truncates: false,
            context: None,
            last_offsets: HashMap::new(),
        };
        Ok(Self { pipeline, bypass: Some(bypass), skips_former_keys })
    }

    /// Reports the deletes that cannot be recovered as gaps.
    pub(super) fn reporting_to(mut self, context: &Context) -> Self {
        self.bypass.iter_mut().for_each(|bypass| bypass.context = Some(context.clone()));
        self
    }

    /// Also returns the truncate events that the transform drops. A verification needs them, because
    /// a table that still has the truncated rows would otherwise count as equal.
    pub(in crate::task) fn keeping_truncates(mut self) -> Self {
        self.bypass.iter_mut().for_each(|bypass| bypass.keeps_truncates = true);
        self
    }

    /// Deserializes and transforms a record; `None` if a transform drops it, if it is a tombstone
    /// that deletes no row, or if it is a broker's [`Mark`] and so no data.
    pub(in crate::task) async fn decode(
        &mut self,
        topic: &Arc<str>,
        consumed: &ConsumedRecord<'_>,
    ) -> std::result::Result<Option<Record>, StageError> {
        if Mark::of_parts(consumed.key(), consumed.value(), consumed.headers()).is_some() {
            return Ok(None);
        }
        let is_marked = || consumed.headers().any(|(name, _)| name == FORMER_KEY_HEADER.as_bytes());
        if self.skips_former_keys && consumed.value().is_none() && is_marked() {
            return Ok(None);
        }

        let Some(bypass) = &mut self.bypass else {
            return self.pipeline.decode(topic, consumed).await;
        };

        // A tombstone directly follows its delete event, unless compaction has left a hole. After
        // a transaction marker or a restart the delete is repeated, which changes nothing.
        let partition = Partition { topic: Arc::clone(topic), index: consumed.partition };
        let previous = bypass.last_offsets.insert(partition, consumed.offset());
        let follows_hole = previous != Some(consumed.offset() - 1);
        let is_wanted = match consumed.value() {
            None => (bypass.has_null_deletes || bypass.has_rewritten_deletes) && follows_hole,
            Some(_) => bypass.keeps_truncates,
        };

        let decoded = self.pipeline.decode(topic, consumed).await?;
        if decoded.is_some() || !is_wanted {
            return Ok(decoded);
        }

        let class = bypass.header.class;
        let record = read(&mut self.pipeline, &mut bypass.header, consumed).await;
        let record =
            record.map_err(|error| StageError { stage: "TRANSFORMATION", class, error })?;
        let operation = record.value.value.get("op").and_then(Value::as_str);
        if consumed.value().is_some() && operation != Some("t") {
            return Ok(None);
        }

        // The other transforms still route the record, or filter it out.
        let transformed = bypass.transforms.apply(record);
        let transformed = transformed.map_err(|(class, error)| StageError {
            stage: "TRANSFORMATION",
            class,
            error,
        })?;
        if consumed.value().is_some() || bypass.has_null_deletes {
            return Ok(transformed);
        }

        if let (Some(context), Some(_)) = (&bypass.context, transformed) {
            context.report_gap(lost_delete(consumed));
        }
        Ok(None)
    }
}

fn lost_delete(tombstone: &ConsumedRecord<'_>) -> Gap {
    let cause = format!(
        "A tombstone of {} has no delete event before it, as after a compaction. \
         ExtractNewRecordState drops it, so its row may not be marked as deleted.",
        tombstone.topic
    );
    Gap::new(GapSubject::Topic(tombstone.topic.to_owned()), kinds::DROPPED_TOMBSTONE, cause)
        .at(format_args!("offset {} of {}", tombstone.offset(), tombstone.place()))
        .with_remedy(
            "Mark the rows that the source no longer has. To avoid this, move the transform to the \
             source, or set min.compaction.lag.ms above the sink's longest backlog.",
        )
}

/// A record as it is before the transforms.
async fn read(
    pipeline: &mut Pipeline,
    header: &mut TaskConverter,
    consumed: &ConsumedRecord<'_>,
) -> Result<Record> {
    let mut record = pipeline.read(consumed).await?;
    for (name, bytes) in consumed.headers() {
        let value = header.deserialize(consumed, bytes).await?;
        record.headers.push(Header::new(String::from_utf8_lossy(name), value));
    }

    (record.partition, record.offset) = (Some(consumed.partition), Some(consumed.offset()));
    record.timestamp_ms = Some(consumed.timestamp()).filter(|timestamp| *timestamp >= 0);
    Ok(record)
}
