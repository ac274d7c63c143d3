//! A snapshot's list of manifests.

use std::sync::Arc;

use super::{Content, Encoded, Entry, Status, array, optional, record, required};
use crate::Result;
use crate::avro::{self, Value, Writer};
use crate::metadata::Snapshot;
use crate::metrics::Range;
use crate::schema::{Field, Type};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ManifestFile {
    pub path: Arc<str>,
    pub length: i64,
    pub spec_id: i32,
    pub has_deletes: bool,
    pub sequence_number: i64,
    pub min_sequence_number: i64,
    pub added_snapshot_id: i64,
    /// The numbers of added, existing and deleted files.
    pub file_counts: [i64; 3],
    pub row_counts: [i64; 3],
    pub partitions: Vec<FieldSummary>,
    pub key_metadata: Option<Vec<u8>>,
}

/// The values of one partition field in a manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldSummary {
    pub contains_null: bool,
    pub contains_nan: Option<bool>,
    pub lower_bound: Option<Vec<u8>>,
    pub upper_bound: Option<Vec<u8>>,
}

impl ManifestFile {
    /// Describes a manifest that `snapshot` adds, except for its path and length.
    pub fn of_entries(entries: &[Entry], partition: &[Field], snapshot: &Snapshot) -> Self {
        let summary = |(index, field): (usize, &Field)| {
            let mut range = Range::default();
            entries.iter().for_each(|entry| range.add(&entry.file.partition[index]));
            FieldSummary {
                contains_null: range.nulls > 0,
                contains_nan: Some(range.nans > 0),
                lower_bound: range.lower.to_bound(&field.ty),
                upper_bound: range.upper.to_bound(&field.ty),
            }
        };
        // Readers disagree on the order of UUIDs, and without summaries they read the manifest.
        let has_uuid = partition.iter().any(|field| field.ty == Type::Uuid);

        let statuses = [Status::Added, Status::Existing, Status::Deleted];
        let with = |status: Status| entries.iter().filter(move |entry| entry.status == status);
        let live = entries.iter().filter(|entry| entry.status != Status::Deleted);
        Self {
            spec_id: entries.first().map_or(0, |entry| entry.file.spec_id),
            has_deletes: entries.iter().any(|entry| entry.file.content != Content::Data),
            sequence_number: snapshot.sequence_number,
            min_sequence_number: (live.map(|entry| entry.sequence_number).min())
                .unwrap_or(snapshot.sequence_number),
            added_snapshot_id: snapshot.snapshot_id,
            file_counts: statuses.map(|status| with(status).count() as i64),
            row_counts: statuses.map(|status| with(status).map(|it| it.file.record_count).sum()),
            partitions: partition.iter().enumerate().filter(|_| !has_uuid).map(summary).collect(),
            ..Self::default()
        }
    }

    pub fn live_files(&self) -> i64 {
        self.file_counts[0].saturating_add(self.file_counts[1])
    }
}

pub fn encode_list(manifests: &[ManifestFile], snapshot: &Snapshot) -> Encoded {
    let mut out = Writer::default();
    for manifest in manifests {
        out.bytes(manifest.path.as_bytes());
        let numbers = [
            manifest.length,
            manifest.spec_id.into(),
            manifest.has_deletes.into(),
            manifest.sequence_number,
            manifest.min_sequence_number,
            manifest.added_snapshot_id,
        ];
        let counts = manifest.file_counts.into_iter().chain(manifest.row_counts);
        numbers.into_iter().chain(counts).for_each(|number| out.long(number));

        out.items(manifest.partitions.iter(), |out, summary| {
            out.boolean(summary.contains_null);
            out.optional(summary.contains_nan, Writer::boolean);
            out.optional(summary.lower_bound.as_deref(), Writer::bytes);
            out.optional(summary.upper_bound.as_deref(), Writer::bytes);
        });
        out.optional(manifest.key_metadata.as_deref(), Writer::bytes);
    }

    let parent = snapshot.parent_snapshot_id.map_or("null".to_owned(), |id| id.to_string());
    let metadata = vec![
        ("avro.schema", avro_schema().to_string()),
        ("snapshot-id", snapshot.snapshot_id.to_string()),
        ("parent-snapshot-id", parent),
        ("sequence-number", snapshot.sequence_number.to_string()),
        ("format-version", "2".to_owned()),
    ];
    Encoded { metadata, count: manifests.len(), block: out.0 }
}

fn avro_schema() -> serde_json::Value {
    let summary = vec![
        required(509, "contains_null", "boolean"),
        optional(518, "contains_nan", "boolean"),
        optional(510, "lower_bound", "bytes"),
        optional(511, "upper_bound", "bytes"),
    ];
    let fields = vec![
        required(500, "manifest_path", "string"),
        required(501, "manifest_length", "long"),
        required(502, "partition_spec_id", "int"),
        required(517, "content", "int"),
        required(515, "sequence_number", "long"),
        required(516, "min_sequence_number", "long"),
        required(503, "added_snapshot_id", "long"),
        required(504, "added_files_count", "int"),
        required(505, "existing_files_count", "int"),
        required(506, "deleted_files_count", "int"),
        required(512, "added_rows_count", "long"),
        required(513, "existing_rows_count", "long"),
        required(514, "deleted_rows_count", "long"),
        optional(507, "partitions", array(508, record("r508", summary))),
        optional(519, "key_metadata", "bytes"),
    ];
    record("manifest_file", fields)
}

/// Decodes one block of a manifest list whose Avro schema is `schema`.
pub fn decode_list(schema: &[u8], (count, block): (usize, &[u8])) -> Result<Vec<ManifestFile>> {
    avro::Schema::parse(schema)?.read_block(block, count, |manifest| {
        let long = |id| manifest.field(id).long();
        let summary = |it: &Value<'_>| {
            Some(FieldSummary {
                contains_null: it.field(509).boolean()?,
                contains_nan: it.field(518).boolean(),
                lower_bound: it.field(510).bytes().map(Vec::from),
                upper_bound: it.field(511).bytes().map(Vec::from),
            })
        };

        Some(ManifestFile {
            path: manifest.field(500).text()?.into(),
            length: long(501)?,
            spec_id: manifest.field(502).int()?,
            has_deletes: long(517) == Some(1),
            sequence_number: long(515).unwrap_or(0),
            min_sequence_number: long(516).unwrap_or(0),
            added_snapshot_id: long(503)?,
            file_counts: [long(504)?, long(505)?, long(506)?],
            row_counts: [long(512)?, long(513)?, long(514)?],
            partitions: manifest.field(507).items().iter().map(summary).collect::<Option<_>>()?,
            key_metadata: manifest.field(519).bytes().map(Vec::from),
        })
    })
}
