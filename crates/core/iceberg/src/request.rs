//! The commit request of the REST catalog's protocol, and how a catalog applies it.

use serde::{Deserialize, Serialize};

use crate::metadata::{MAIN, Metadata, Properties, Reference, Snapshot, SnapshotLogEntry};
use crate::schema::Schema;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Request {
    pub requirements: Vec<Requirement>,
    pub updates: Vec<Update>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all_fields = "kebab-case")]
pub enum Requirement {
    #[serde(rename = "assert-table-uuid")]
    TableUuid { uuid: String },
    #[serde(rename = "assert-ref-snapshot-id")]
    Reference { r#ref: String, snapshot_id: Option<i64> },
    #[serde(rename = "assert-current-schema-id")]
    CurrentSchema { current_schema_id: i32 },
    #[serde(rename = "assert-last-assigned-field-id")]
    LastField { last_assigned_field_id: i32 },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "action", rename_all = "kebab-case", rename_all_fields = "kebab-case")]
pub enum Update {
    AddSchema {
        schema: Schema,
        last_column_id: i32,
    },
    /// The id -1 means the schema that this request has added.
    SetCurrentSchema {
        schema_id: i32,
    },
    AddSnapshot {
        snapshot: Snapshot,
    },
    SetSnapshotRef {
        ref_name: String,
        #[serde(flatten)]
        reference: Reference,
    },
    RemoveSnapshots {
        snapshot_ids: Vec<i64>,
    },
    SetProperties {
        updates: Properties,
    },
}

impl Request {
    /// A request that fails if the table is replaced or gets another snapshot meanwhile.
    pub fn on(base: &Metadata) -> Self {
        let requirements = vec![
            Requirement::TableUuid { uuid: base.table_uuid.clone() },
            Requirement::Reference { r#ref: MAIN.into(), snapshot_id: base.current_snapshot_id },
        ];
        Self { requirements, updates: Vec::new() }
    }

    pub fn set_property(mut self, name: String, value: String) -> Self {
        self.updates.push(Update::SetProperties { updates: [(name, value)].into() });
        self
    }

    /// Makes `schema` the current one, unless it has the current fields.
    pub fn set_schema(mut self, base: &Metadata, schema: &Schema, last_column_id: i32) -> Self {
        self.requirements
            .push(Requirement::CurrentSchema { current_schema_id: base.current_schema_id });
        if schema.fields != base.schema().fields {
            let last_assigned_field_id = base.last_column_id;
            self.requirements.push(Requirement::LastField { last_assigned_field_id });

            let schema = Schema { id: schema_id(base, schema), ..schema.clone() };
            self.updates.push(Update::AddSchema { schema, last_column_id });
            self.updates.push(Update::SetCurrentSchema { schema_id: -1 });
        }
        self
    }

    /// Makes `snapshot` the current one, and keeps the retention settings of the branch.
    pub fn add_snapshot(mut self, base: &Metadata, snapshot: Snapshot) -> Self {
        let reference = Reference {
            snapshot_id: snapshot.snapshot_id,
            kind: "branch".to_owned(),
            ..base.refs.get(MAIN).cloned().unwrap_or_default()
        };
        self.updates.push(Update::AddSnapshot { snapshot });
        self.updates.push(Update::SetSnapshotRef { ref_name: MAIN.to_owned(), reference });
        self
    }

    /// The table after this request; `None` if that conflicts with it.
    pub fn apply(&self, base: &Metadata, now_ms: i64) -> Option<Metadata> {
        if !self.requirements.iter().all(|requirement| requirement.holds(base)) {
            return None;
        }

        let mut next = base.clone();
        next.last_updated_ms = now_ms.max(base.last_updated_ms);
        let mut added_schema = None;
        for update in self.updates.iter().cloned() {
            match update {
                Update::AddSchema { schema, last_column_id } => {
                    added_schema = Some(schema.id);
                    next.last_column_id = next.last_column_id.max(last_column_id);
                    next.schemas.retain(|known| known.id != schema.id);
                    next.schemas.push(schema);
                }
                Update::SetCurrentSchema { .. } => next.current_schema_id = added_schema?,
                Update::AddSnapshot { snapshot } => {
                    if snapshot.sequence_number <= next.last_sequence_number {
                        return None;
                    }
                    next.last_sequence_number = snapshot.sequence_number;
                    next.last_updated_ms = next.last_updated_ms.max(snapshot.timestamp_ms);
                    next.snapshots.push(snapshot);
                }
                Update::SetSnapshotRef { ref_name, reference } => {
                    let Snapshot { snapshot_id, timestamp_ms, .. } =
                        *next.snapshot(reference.snapshot_id)?;
                    if ref_name == MAIN {
                        next.current_snapshot_id = Some(snapshot_id);
                        next.snapshot_log.push(SnapshotLogEntry { snapshot_id, timestamp_ms });
                    }
                    next.refs.insert(ref_name, reference);
                }
                Update::RemoveSnapshots { snapshot_ids } => {
                    next.remove_snapshots(|id| snapshot_ids.contains(&id));
                }
                Update::SetProperties { updates } => next.properties.extend(updates),
            }
        }
        Some(next)
    }
}

/// The id that a catalog gives to `schema`: that of an equal one, or else the next.
pub fn schema_id(base: &Metadata, schema: &Schema) -> i32 {
    let schemas = || [base.schema()].into_iter().chain(&base.schemas);
    let equal = schemas().find(|known| known.fields == schema.fields);
    equal.map_or_else(|| schemas().map(|known| known.id).max().unwrap_or(0) + 1, |known| known.id)
}

impl Requirement {
    fn holds(&self, table: &Metadata) -> bool {
        match self {
            Self::TableUuid { uuid } => *uuid == table.table_uuid,
            Self::Reference { r#ref, snapshot_id } => {
                table.refs.get(r#ref).map(|reference| reference.snapshot_id) == *snapshot_id
            }
            Self::CurrentSchema { current_schema_id } => {
                *current_schema_id == table.current_schema_id
            }
            Self::LastField { last_assigned_field_id } => {
                *last_assigned_field_id == table.last_column_id
            }
        }
    }
}
