//! A table's metadata file.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::partition::{FIRST_FIELD_ID, Spec};
use crate::schema::{Field, Schema, Type};
use crate::{Error, Result, invalid};

/// The branch that readers see.
pub const MAIN: &str = "main";

pub type Properties = BTreeMap<String, String>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Metadata {
    pub format_version: i32,
    pub table_uuid: String,
    pub location: String,
    pub last_sequence_number: i64,
    pub last_updated_ms: i64,
    pub last_column_id: i32,
    pub schemas: Vec<Schema>,
    pub current_schema_id: i32,
    pub partition_specs: Vec<Spec>,
    pub default_spec_id: i32,
    pub last_partition_id: i32,
    pub properties: Properties,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current_snapshot_id: Option<i64>,
    pub snapshots: Vec<Snapshot>,
    pub snapshot_log: Vec<SnapshotLogEntry>,
    pub metadata_log: Vec<MetadataLogEntry>,
    pub sort_orders: Vec<Value>,
    pub default_sort_order_id: i32,
    pub refs: BTreeMap<String, Reference>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Snapshot {
    pub snapshot_id: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parent_snapshot_id: Option<i64>,
    pub sequence_number: i64,
    pub timestamp_ms: i64,
    pub manifest_list: String,
    pub summary: Properties,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schema_id: Option<i32>,
}

/// A branch or a tag.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Reference {
    pub snapshot_id: i64,
    #[serde(rename = "type")]
    pub kind: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_snapshots_to_keep: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_snapshot_age_ms: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_ref_age_ms: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct SnapshotLogEntry {
    pub snapshot_id: i64,
    pub timestamp_ms: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct MetadataLogEntry {
    pub metadata_file: String,
    pub timestamp_ms: i64,
}

impl Metadata {
    /// The metadata of an empty table.
    pub fn new(uuid: String, location: String, schema: Schema, spec: Spec) -> Self {
        Self {
            format_version: 2,
            table_uuid: uuid,
            location,
            last_column_id: schema.last_id(),
            current_schema_id: schema.id,
            schemas: vec![schema],
            last_partition_id: spec.fields.last().map_or(FIRST_FIELD_ID - 1, |it| it.field_id),
            default_spec_id: spec.spec_id,
            partition_specs: vec![spec],
            sort_orders: vec![json!({"order-id": 0, "fields": []})],
            ..Self::default()
        }
    }

    pub fn parse(json: &[u8]) -> Result<Self> {
        #[derive(Deserialize)]
        struct Version {
            #[serde(rename = "format-version")]
            number: i32,
        }

        let Version { number } = serde_json::from_slice(json).map_err(invalid)?;
        if number != 2 {
            return Err(Error::Unsupported(format!(
                "tables of format version {number}, only of 2"
            )));
        }

        let mut metadata: Self = serde_json::from_slice(json).map_err(invalid)?;
        metadata.current_snapshot_id.take_if(|id| *id == -1);
        let is_complete = metadata.schemas.iter().any(|it| it.id == metadata.current_schema_id)
            && metadata.spec(metadata.default_spec_id).is_ok()
            && metadata.current_snapshot_id.is_none_or(|id| metadata.snapshot(id).is_some());
        match is_complete {
            true => Ok(metadata),
            false => Err(invalid("it lacks its current schema, partition spec or snapshot")),
        }
    }

    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("all keys are strings")
    }

    pub fn schema(&self) -> &Schema {
        let found = self.schemas.iter().find(|schema| schema.id == self.current_schema_id);
        found.expect("`parse` and `apply` have checked it")
    }

    pub fn spec(&self, id: i32) -> Result<&Spec> {
        let found = self.partition_specs.iter().find(|spec| spec.spec_id == id);
        found.ok_or_else(|| invalid(format_args!("it lacks the partition spec {id}")))
    }

    /// The fields of a spec's partition values. A dropped source is found in an earlier schema.
    pub fn partition_type(&self, spec: &Spec, current: &Schema) -> Vec<Field> {
        let schemas = || [current].into_iter().chain(self.schemas.iter().rev());
        let fields = spec.fields.iter().map(|field| {
            let source = schemas().find_map(|schema| schema.find(field.source_id));
            let ty = source.map_or(Type::Int, |(_, it)| field.transform.result_type(&it.ty));
            Field { id: field.field_id, ..Field::new(&field.name, ty) }
        });
        fields.collect()
    }

    pub fn partition_sources(&self) -> Vec<i32> {
        self.partition_specs.iter().flat_map(|spec| &spec.fields).map(|it| it.source_id).collect()
    }

    pub fn snapshot(&self, id: i64) -> Option<&Snapshot> {
        self.snapshots.iter().rfind(|snapshot| snapshot.snapshot_id == id)
    }

    pub fn current_snapshot(&self) -> Option<&Snapshot> {
        self.snapshot(self.current_snapshot_id?)
    }

    /// A snapshot and those of its ancestors that have not expired, newest first.
    pub fn ancestors(&self, id: Option<i64>) -> impl Iterator<Item = &Snapshot> {
        let first = id.and_then(|id| self.snapshot(id));
        std::iter::successors(first, |it| self.snapshot(it.parent_snapshot_id?))
            .take(self.snapshots.len())
    }

    /// A table property; `default` if it is missing or has another type.
    pub fn property<T: FromStr>(&self, name: &str, default: T) -> T {
        let text = self.properties.get(name).map(|text| text.trim().to_lowercase());
        text.and_then(|text| text.parse().ok()).unwrap_or(default)
    }

    /// Removes snapshots. The log must have no hole, so it loses all entries up to the last of them.
    pub(crate) fn remove_snapshots(&mut self, is_removed: impl Fn(i64) -> bool) {
        self.snapshots.retain(|snapshot| !is_removed(snapshot.snapshot_id));
        let last = self.snapshot_log.iter().rposition(|entry| is_removed(entry.snapshot_id));
        self.snapshot_log.drain(..last.map_or(0, |index| index + 1));
    }

    /// A copy of bounded size for readers. It has the newest `count` snapshots and those of the
    /// branches and tags, without the offsets in their summaries.
    pub fn abridged(&self, count: usize) -> Self {
        let newest = self.ancestors(self.current_snapshot_id).take(count);
        let named = self.refs.values().map(|reference| reference.snapshot_id);
        let kept = BTreeSet::from_iter(newest.map(|it| it.snapshot_id).chain(named));

        let mut copy = self.clone();
        copy.remove_snapshots(|id| !kept.contains(&id));
        for snapshot in &mut copy.snapshots {
            snapshot.summary.retain(|name, _| !name.starts_with(crate::commit::OFFSETS_PREFIX));
        }
        copy
    }
}
