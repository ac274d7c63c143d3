//! Creates search indexes, and maintains each index's epoch, a counter that forms the high bits of
//! its document versions.
//!
//! Kafka offsets work as document versions only while a key stays in one partition of one topic.
//! After the topic is recreated or gets more partitions, new records can have lower offsets, and
//! the server would reject them as replays. So the index's `_meta` stores each topic's id and
//! partition count, and an epoch that increases when they change. The epoch forms the high bits of
//! each document version. It also increases if a document has a version that the sink cannot have
//! written.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_connect_data::{ConnectError, Result, SchemaType};
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::{Context, Partition, SinkRecord, TopicInfo};
use headwater_http_client::{Method, Response, StatusCode};
use serde_json::{Value, json};

use crate::action::{Target, Version, index_name, is_versioned_by_offset};
use crate::cluster::{Cluster, json};
use crate::document::mapping;
use crate::settings::Settings;

const META: &str = "headwater";
const MORE_PARTITIONS: &str = "has more partitions";
/// The maximum number of cached target indexes. The limit is needed because a transform can route
/// to a new index every day.
const MAX_CACHED_TARGETS: usize = 10_000;
/// The number of low bits of a document version that hold the record's Kafka offset. The higher
/// bits hold the index's epoch.
const OFFSET_BITS: u32 = 48;
const MAX_EPOCH: i64 = i64::MAX >> OFFSET_BITS;

#[derive(Clone, Copy, Default)]
pub(crate) struct Epoch {
    number: i64,
    /// Whether the search index already had mapped fields before the sink first wrote this topic to
    /// it. Its document versions may then come from another writer and cannot be read as Kafka
    /// offsets.
    is_inherited: bool,
}

impl Epoch {
    fn of(mapping: &Value) -> Self {
        let ours = &mapping["_meta"][META];
        Self {
            number: ours["epoch"].as_i64().unwrap_or(0),
            is_inherited: ours["inherited"] == true,
        }
    }

    fn after(number: i64) -> Result<Self> {
        if number >= MAX_EPOCH {
            return Err(ConnectError::fatal(
                "The index has no higher versions left. Use a new index, or write.method=upsert",
            ));
        }
        Ok(Self { number: number + 1, is_inherited: false })
    }

    pub(crate) fn version(self, offset: i64) -> i64 {
        (self.number << OFFSET_BITS).saturating_add(offset)
    }

    /// Extracts the Kafka offset from a search document's version, which encodes an epoch number
    /// and an offset. Returns `None` if the version has a different epoch or may have been set by
    /// another writer.
    pub(crate) fn own_offset(self, version: i64) -> Option<i64> {
        (version >> OFFSET_BITS == self.number && !self.is_inherited)
            .then(|| version - self.version(0))
    }
}

#[derive(Default)]
pub(crate) struct Indexes {
    topics: HashMap<String, TopicInfo>,
    /// The cached target index or data stream for each pair of consumed topic and topic after
    /// transforms. The flag is set once a document for it was seen.
    targets: HashMap<(Arc<str>, Arc<str>), (Target, bool)>,
}

impl Indexes {
    pub(crate) fn set_topic(&mut self, topic: TopicInfo) {
        // Drop the topic's cached search indexes even if the topic is unchanged. Another task may
        // have raised an index's epoch, a counter that is part of its document versions.
        self.targets.retain(|(consumed, _), _| **consumed != *topic.name);
        self.topics.insert(topic.name.clone(), topic);
    }

    /// Increases the search index's epoch, which is part of its document versions, so that new
    /// writes override stored documents. Called when a conflict between the `refused` and `stored`
    /// versions is not caused by redelivered records.
    pub(crate) async fn supersede(
        &mut self,
        cluster: &mut Cluster,
        context: &Context,
        index: &str,
        refused: &Version,
        stored: i64,
    ) -> Result<()> {
        let Partition { topic, index: partition } = &refused.partition;
        let cause = format!(
            "The index {index} has versions that may not be offsets of {topic}-{partition}"
        );
        let failed = |error: ConnectError| {
            error.context(format_args!("{cause}, and its epoch cannot be raised"))
        };

        let response = cluster
            .send(Method::GET, &[index, "_mapping"], None)
            .await?
            .success()
            .map_err(failed)?;
        let mappings = json(&response)?;
        let (name, mapping) =
            newest(&mappings).ok_or_else(|| response.unexpected("a mapping", "it has no index"))?;
        let mut epoch = Epoch::of(mapping);

        // Increase the version epoch stored in the index mapping, so that new records override the
        // existing documents. Skip this if another task has already done so.
        if epoch.number <= refused.epoch.number {
            epoch =
                Epoch::after(refused.epoch.number.max(stored >> OFFSET_BITS)).map_err(failed)?;
            store(cluster, name, mapping, epoch, self.topics.get(&**topic))
                .await?
                .success()
                .map_err(failed)?;
            context.warn(format!("{cause}. New records now supersede its documents."));
        }

        for (target, _) in self.targets.values_mut().filter(|(target, _)| *target.index == *index) {
            target.epoch = epoch;
        }
        Ok(())
    }

    /// Returns the search index for a record, creating the index if necessary. A data error means
    /// that the record itself is invalid.
    pub(crate) async fn target(
        &mut self,
        cluster: &mut Cluster,
        settings: &Settings,
        context: &Context,
        source: &SinkRecord,
    ) -> Result<Target> {
        let consumed = &source.partition.topic;
        let record = &source.record;
        let key = (Arc::clone(consumed), Arc::clone(&record.topic));

        // Reuse the cached index, unless it has only received tombstones and this record is a
        // document. Tombstones have no schema, so the index mapping must still be added.
        match self.targets.get(&key) {
            Some((target, has_document)) if *has_document || record.is_tombstone() => {
                return Ok(target.clone());
            }
            _ => {}
        }

        let mut target =
            Target { index: index_name(settings, &record.topic)?.into(), epoch: Epoch::default() };
        // Create only ordinary indexes; the server creates a data stream from its index template.
        if settings.data_stream.is_none() {
            let schema = record
                .value
                .schema
                .as_ref()
                .filter(|schema| schema.schema_type() == SchemaType::Struct);
            let schema = schema.filter(|_| settings.uses_schema(&record.topic));
            let topic = self
                .topics
                .get(&**consumed)
                .filter(|_| is_versioned_by_offset(settings, &record.topic));
            match (ensure_index(cluster, &target.index, schema.map(mapping)).await?, topic) {
                (Some(mappings), Some(topic)) => {
                    target.epoch = epoch(cluster, &mappings, topic, context).await?
                }
                (None, _) => context.warn(format!(
                    "The user may not read or create the index {}, so it gets no mapping and a \
                     recreated topic is not noticed.",
                    target.index
                )),
                (Some(_), None) => {}
            }
        }

        if self.targets.len() >= MAX_CACHED_TARGETS {
            self.targets.clear();
        }
        self.targets.insert(key, (target.clone(), !record.is_tombstone()));
        Ok(target)
    }
}

/// Creates the search index if it is missing, and applies `mapping` if it has no fields yet.
/// Returns the mappings by index name, because `index` may be an alias for several. Returns `None`
/// if the user lacks a required privilege.
async fn ensure_index(
    cluster: &mut Cluster,
    index: &str,
    mapping: Option<Value>,
) -> Result<Option<Value>> {
    let mut response = cluster.send(Method::GET, &[index, "_mapping"], None).await?;
    if response.status == StatusCode::NOT_FOUND {
        response = cluster.send(Method::PUT, &[index], None).await?;
        if response.status.is_success() {
            tracing::info!(index, "created an index");
        }

        let exists = json(&response)
            .is_ok_and(|body| body["error"]["type"] == "resource_already_exists_exception");
        if response.status.is_success() || exists {
            response = cluster.send(Method::GET, &[index, "_mapping"], None).await?;
        }
    }

    if response.status == StatusCode::FORBIDDEN {
        return Ok(None);
    }

    let failed =
        |error: ConnectError| error.context(format_args!("Cannot prepare the index {index}"));
    let mappings = json(&response.success().map_err(failed)?)?;

    let has_fields = concrete(&mappings).any(|(_, mapping)| mapping.get("properties").is_some());
    if let Some(mapping) = mapping.filter(|_| !has_fields) {
        cluster
            .send(Method::PUT, &[index, "_mapping"], Some(&mapping))
            .await?
            .success()
            .map_err(failed)?;
        tracing::info!(index, "added a mapping to an index");
    }
    Ok(Some(mappings))
}

fn concrete(mappings: &Value) -> impl Iterator<Item = (&String, &Value)> {
    mappings.as_object().into_iter().flatten().map(|(index, body)| (index, &body["mappings"]))
}

/// Among the concrete indexes in a mapping response, the one whose `_meta` has the highest document
/// version epoch.
fn newest(mappings: &Value) -> Option<(&String, &Value)> {
    concrete(mappings).max_by_key(|(_, mapping)| mapping["_meta"][META]["epoch"].as_i64())
}

/// Stores the search index's epoch, a counter that is part of its document versions, in the `_meta`
/// of its mapping. The request replaces all of `_meta`, so it repeats the other entries.
async fn store(
    cluster: &mut Cluster,
    index: &str,
    mapping: &Value,
    epoch: Epoch,
    topic: Option<&TopicInfo>,
) -> Result<Response> {
    let object = |value: &Value| value.as_object().cloned().unwrap_or_default();
    let mut topics = object(&mapping["_meta"][META]["topics"]);
    topics.extend(
        topic.map(|it| (it.name.clone(), json!({"id": it.id, "partitions": it.partitions}))),
    );
    let mut meta = object(&mapping["_meta"]);
    meta.insert(
        META.to_owned(),
        json!({"epoch": epoch.number, "inherited": epoch.is_inherited, "topics": topics}),
    );
    tracing::info!(index, epoch = epoch.number, "storing the version epoch in the index mapping");
    cluster.send(Method::PUT, &[index, "_mapping"], Some(&json!({"_meta": meta}))).await
}

/// Records the topic's id and partition count in the index's `_meta`, and returns the index epoch,
/// which forms the high bits of document versions.
async fn epoch(
    cluster: &mut Cluster,
    mappings: &Value,
    topic: &TopicInfo,
    context: &Context,
) -> Result<Epoch> {
    let Some((index, mapping)) = newest(mappings) else { return Ok(Epoch::default()) };

    let stored = Epoch::of(mapping);
    let known = &mapping["_meta"][META]["topics"][&topic.name];
    let change = match known["partitions"].as_i64() {
        None => None,
        Some(_) if known["id"] != topic.id => Some("was recreated"),
        Some(partitions) if partitions < topic.partitions.into() => Some(MORE_PARTITIONS),
        Some(_) => return Ok(stored),
    };
    let epoch = match change {
        Some(_) => Epoch::after(stored.number)?,
        None => Epoch { is_inherited: mapping.get("properties").is_some(), ..stored },
    };

    let name = &topic.name;
    if change == Some(MORE_PARTITIONS) {
        let cause = format!(
            "The topic {name} got more partitions. If the sink had a lag then, a key's older \
             records can overwrite its newer ones in the index {index}."
        );
        let gap = Gap::new(GapSubject::Topic(name.clone()), kinds::KEYS_MOVED, cause)
            .at(format_args!("{} partitions", topic.partitions))
            .with_remedy("If it had, produce the latest record of each key again.");
        context.report_gap(gap);
    }

    let response = store(cluster, index, mapping, epoch, Some(topic)).await?;
    if change.is_none() && response.status == StatusCode::FORBIDDEN {
        context.warn(format!(
            "The user may not change the mapping of {index}, so a recreated topic is not noticed."
        ));
        return Ok(stored);
    }
    response.success().map_err(|error| {
        error.context(format_args!("Cannot record the topic {name} in the index {index}"))
    })?;

    if let Some(change) = change.filter(|change| *change != MORE_PARTITIONS) {
        context.warn(format!(
            "The topic {name} {change}. Its records now supersede all earlier documents in {index}."
        ));
    }
    Ok(epoch)
}
