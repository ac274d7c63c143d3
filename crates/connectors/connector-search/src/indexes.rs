//! Creates indexes, and keeps each index's epoch.
//!
//! Offsets order the states of a document only while its key stays in one partition of one topic. After the topic is recreated or
//! gets more partitions, new records can have lower offsets, and the server would refuse them like replays. So the index's
//! `_meta` has the id and partition count of its topics, and an epoch that rises when they change. The epoch is the high bits of
//! each version.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_connect_data::{ConnectError, Result, SchemaType};
use headwater_connector_api::{Context, SinkRecord, TopicInfo};
use headwater_http_client::{Method, StatusCode};
use serde_json::{Value, json};

use crate::action::{Target, index_name, is_versioned_by_offset};
use crate::cluster::{Cluster, json};
use crate::document::mapping;
use crate::settings::Settings;

const META: &str = "headwater";
/// A transform can route to a new index every day.
const MAX_CACHED_TARGETS: usize = 10_000;

#[derive(Default)]
pub(crate) struct Indexes {
    topics: HashMap<String, TopicInfo>,
    /// By the topic that was consumed and the topic after the transforms; with whether a document was seen.
    targets: HashMap<(Arc<str>, Arc<str>), (Target, bool)>,
}

impl Indexes {
    pub(crate) fn set_topic(&mut self, topic: TopicInfo) {
        // Even if the topic is unchanged, because another task may have raised the epoch.
        self.targets.retain(|(consumed, _), _| **consumed != *topic.name);
        self.topics.insert(topic.name.clone(), topic);
    }

    /// The record's index, which is created if necessary. A data error is that of a bad record.
    pub(crate) async fn target(
        &mut self,
        cluster: &mut Cluster,
        settings: &Settings,
        context: &Context,
        source: &SinkRecord,
    ) -> Result<Target> {
        let (consumed, record) = (&source.partition.topic, &source.record);
        let key = (Arc::clone(consumed), Arc::clone(&record.topic));
        // A tombstone has no schema, so the first document after it must still add the mapping.
        match self.targets.get(&key) {
            Some((target, has_document)) if *has_document || record.is_tombstone() => {
                return Ok(target.clone());
            }
            _ => {}
        }
        let mut target = Target { index: index_name(settings, &record.topic)?.into(), epoch: 0 };
        // The server creates a data stream from its template.
        if settings.data_stream.is_none() {
            let schema =
                record.value.schema.as_ref().filter(|schema| schema.schema_type() == SchemaType::Struct);
            let schema = schema.filter(|_| settings.uses_schema(&record.topic));
            let topic =
                self.topics.get(&**consumed).filter(|_| is_versioned_by_offset(settings, &record.topic));
            match (open(cluster, &target.index, schema.map(mapping)).await?, topic) {
                (Some(mappings), Some(topic)) => target.epoch = epoch(cluster, &mappings, topic, context).await?,
                (None, _) => context.warn(format!(
                    "The user may not read or create the index {}, so it gets no mapping and a recreated topic is not noticed.",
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

/// Creates a missing index, and adds `mapping` to one without fields. Returns the mappings by concrete index, of which an alias has
/// several; `None` if the user lacks a privilege.
async fn open(cluster: &mut Cluster, index: &str, mapping: Option<Value>) -> Result<Option<Value>> {
    let mut response = cluster.send(Method::GET, &[index, "_mapping"], None).await?;
    if response.status == StatusCode::NOT_FOUND {
        response = cluster.send(Method::PUT, &[index], None).await?;
        let exists =
            json(&response).is_ok_and(|body| body["error"]["type"] == "resource_already_exists_exception");
        if response.status.is_success() || exists {
            response = cluster.send(Method::GET, &[index, "_mapping"], None).await?;
        }
    }
    if response.status == StatusCode::FORBIDDEN {
        return Ok(None);
    }
    let failed = |error: ConnectError| error.context(format_args!("Cannot prepare the index {index}"));
    let mappings = json(&response.success().map_err(failed)?)?;
    let has_fields = concrete(&mappings).any(|(_, mapping)| mapping.get("properties").is_some());
    if let Some(mapping) = mapping.filter(|_| !has_fields) {
        cluster.send(Method::PUT, &[index, "_mapping"], Some(&mapping)).await?.success().map_err(failed)?;
    }
    Ok(Some(mappings))
}

fn concrete(mappings: &Value) -> impl Iterator<Item = (&String, &Value)> {
    mappings.as_object().into_iter().flatten().map(|(index, body)| (index, &body["mappings"]))
}

/// Records the topic in `_meta`, and returns the epoch.
async fn epoch(cluster: &mut Cluster, mappings: &Value, topic: &TopicInfo, context: &Context) -> Result<i64> {
    let epoch_of = |mapping: &Value| mapping["_meta"][META]["epoch"].as_i64();
    let Some((index, mapping)) = concrete(mappings).max_by_key(|(_, mapping)| epoch_of(mapping)) else {
        return Ok(0);
    };
    let (mut epoch, ours) = (epoch_of(mapping).unwrap_or(0), &mapping["_meta"][META]);
    let known = &ours["topics"][&topic.name];
    let change = match known["partitions"].as_i64() {
        None => None,
        Some(_) if known["id"] != topic.id => Some("was recreated"),
        Some(partitions) if partitions < topic.partitions.into() => Some("has more partitions"),
        Some(_) => return Ok(epoch),
    };
    epoch += i64::from(change.is_some());
    // The request replaces all of `_meta`, so it repeats the entries of others.
    let object = |value: &Value| value.as_object().cloned().unwrap_or_default();
    let (mut meta, mut topics) = (object(&mapping["_meta"]), object(&ours["topics"]));
    topics.insert(topic.name.clone(), json!({"id": topic.id, "partitions": topic.partitions}));
    meta.insert(META.to_owned(), json!({"epoch": epoch, "topics": topics}));
    let response = cluster.send(Method::PUT, &[index, "_mapping"], Some(&json!({"_meta": meta}))).await?;
    let name = &topic.name;
    if change.is_none() && response.status == StatusCode::FORBIDDEN {
        context.warn(format!(
            "The user may not change the mapping of {index}, so a recreated topic is not noticed."
        ));
        return Ok(epoch);
    }
    response.success().map_err(|error| {
        error.context(format_args!("Cannot record the topic {name} in the index {index}"))
    })?;
    if let Some(change) = change {
        context.warn(format!(
            "The topic {name} {change}. Its records now supersede all earlier documents in {index}."
        ));
    }
    Ok(epoch)
}
