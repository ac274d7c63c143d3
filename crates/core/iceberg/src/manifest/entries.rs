//! The entries of a manifest.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Value as Json, json};

use super::{
    Content, DataFile, Encoded, Entry, ManifestFile, Status, array, optional, record, required,
};
use crate::Result;
use crate::avro::{self, Value, Writer};
use crate::datum::Datum;
use crate::metrics::Metrics;
use crate::partition::Spec;
use crate::schema::{Field, Schema, Type, decimal_length};

/// Encodes entries that are all of data files or all of delete files, and have the partition
/// fields `partition` of `spec`.
pub fn encode_entries(
    entries: &[Entry],
    schema: &Schema,
    spec: &Spec,
    partition: &[Field],
) -> Encoded {
    let mut out = Writer::default();
    for entry in entries {
        out.long(entry.status as i64);
        out.optional(Some(entry.snapshot_id), Writer::long);

        // An added file inherits both numbers from the manifest list.
        let is_explicit = entry.status != Status::Added;
        out.optional(is_explicit.then_some(entry.sequence_number), Writer::long);
        out.optional(entry.file_sequence_number.filter(|_| is_explicit), Writer::long);
        write_file(&mut out, &entry.file, partition);
    }

    let has_deletes = entries.iter().any(|entry| entry.file.content != Content::Data);
    let metadata = vec![
        ("avro.schema", avro_schema(partition).to_string()),
        ("schema", Json::from(schema.clone()).to_string()),
        ("schema-id", schema.id.to_string()),
        ("partition-spec", json!(spec.fields).to_string()),
        ("partition-spec-id", spec.spec_id.to_string()),
        ("format-version", "2".to_owned()),
        ("content", if has_deletes { "deletes" } else { "data" }.to_owned()),
    ];
    Encoded { metadata, count: entries.len(), block: out.0 }
}

fn write_file(out: &mut Writer, file: &DataFile, partition: &[Field]) {
    out.long(file.content as i64);
    out.bytes(file.path.as_bytes());
    out.bytes(file.format.as_bytes());
    for (field, value) in partition.iter().zip(&file.partition) {
        out.optional(Some(value).filter(|it| !it.is_null()), |out, value| {
            write_partition_value(out, value, &field.ty);
        });
    }
    out.long(file.record_count);
    out.long(file.size);

    let Metrics { column_sizes, value_counts, null_counts, nan_counts, .. } = &file.metrics;
    for counts in [column_sizes, value_counts, null_counts, nan_counts] {
        out.items(counts.iter(), |out, (id, count)| {
            out.long((*id).into());
            out.long(*count);
        });
    }
    for bounds in [&file.metrics.lower_bounds, &file.metrics.upper_bounds] {
        out.items(bounds.iter(), |out, (id, bound)| {
            out.long((*id).into());
            out.bytes(bound);
        });
    }

    out.optional(file.key_metadata.as_deref(), Writer::bytes);
    out.items(file.split_offsets.iter().copied(), Writer::long);
    out.items(file.equality_ids.iter().copied(), Writer::long);
    out.optional(file.sort_order_id, Writer::long);
    out.optional(file.referenced_data_file.as_deref().map(str::as_bytes), Writer::bytes);
}

fn write_partition_value(out: &mut Writer, value: &Datum, ty: &Type) {
    match (value, ty) {
        (Datum::Boolean(flag), _) => out.boolean(*flag),
        (Datum::Integer(number), _) => out.long(*number),
        (Datum::Decimal(bytes), Type::Decimal { precision, .. }) => {
            out.0.extend_from_slice(&bytes[16 - decimal_length(*precision)..]);
        }
        (Datum::Text(text), _) => out.bytes(text.as_bytes()),
        (Datum::Bytes(bytes), Type::Binary) => out.bytes(bytes),
        _ => out.0.extend(value.to_bound(ty).unwrap_or_default()),
    }
}

fn avro_schema(partition: &[Field]) -> Json {
    let map = |id, name, key_id: i32, ty| {
        let fields = vec![required(key_id, "key", "int"), required(key_id + 1, "value", ty)];
        let items = record(&format!("k{key_id}_v{}", key_id + 1), fields);
        optional(id, name, json!({"type": "array", "items": items, "logicalType": "map"}))
    };
    let partition = partition.iter().map(|it| optional(it.id, &avro_name(&it.name), avro_type(it)));

    let file = vec![
        required(134, "content", "int"),
        required(100, "file_path", "string"),
        required(101, "file_format", "string"),
        required(102, "partition", record("r102", partition.collect())),
        required(103, "record_count", "long"),
        required(104, "file_size_in_bytes", "long"),
        map(108, "column_sizes", 117, "long"),
        map(109, "value_counts", 119, "long"),
        map(110, "null_value_counts", 121, "long"),
        map(137, "nan_value_counts", 138, "long"),
        map(125, "lower_bounds", 126, "bytes"),
        map(128, "upper_bounds", 129, "bytes"),
        optional(131, "key_metadata", "bytes"),
        optional(132, "split_offsets", array(133, "long")),
        optional(135, "equality_ids", array(136, "int")),
        optional(140, "sort_order_id", "int"),
        optional(143, "referenced_data_file", "string"),
    ];
    let entry = vec![
        required(0, "status", "int"),
        optional(1, "snapshot_id", "long"),
        optional(3, "sequence_number", "long"),
        optional(4, "file_sequence_number", "long"),
        required(2, "data_file", record("r2", file)),
    ];
    record("manifest_entry", entry)
}

/// Escapes what Avro does not allow in a name, as Java does.
fn avro_name(name: &str) -> String {
    let escape = |(index, character): (usize, char)| match character {
        '0'..='9' if index == 0 => format!("_{character}"),
        'a'..='z' | 'A'..='Z' | '0'..='9' | '_' => character.to_string(),
        other => format!("_x{:X}", u32::from(other)),
    };
    name.chars().enumerate().map(escape).collect()
}

fn avro_type(Field { id, ty, .. }: &Field) -> Json {
    let name = format!("fixed_{id}");
    match ty {
        Type::Date => json!({"type": "int", "logicalType": "date"}),
        Type::Time => json!({"type": "long", "logicalType": "time-micros"}),
        Type::Timestamp | Type::TimestampTz => json!({
            "type": "long",
            "logicalType": "timestamp-micros",
            "adjust-to-utc": *ty == Type::TimestampTz,
        }),
        Type::Decimal { precision, scale } => json!({
            "type": "fixed",
            "name": name,
            "size": decimal_length(*precision),
            "logicalType": "decimal",
            "precision": precision,
            "scale": scale,
        }),
        Type::Uuid => json!({"type": "fixed", "name": name, "size": 16, "logicalType": "uuid"}),
        Type::Fixed(size) => json!({"type": "fixed", "name": name, "size": size}),
        Type::Binary => "bytes".into(),
        other => other.to_string().into(),
    }
}

/// Decodes one block of `manifest`, whose Avro schema is `schema`.
pub fn decode_entries(
    schema: &[u8],
    (count, block): (usize, &[u8]),
    manifest: &ManifestFile,
    partition: &[Field],
) -> Result<Vec<Entry>> {
    avro::Schema::parse(schema)?.read_block(block, count, |entry| {
        let statuses = [Status::Existing, Status::Added, Status::Deleted];
        let status = *statuses.get(usize::try_from(entry.field(0).long()?).ok()?)?;

        // A manifest of format 1 has no sequence numbers, and its own is 0.
        let inherits = status == Status::Added || manifest.sequence_number == 0;
        let inherited = inherits.then_some(manifest.sequence_number);
        Some(Entry {
            status,
            snapshot_id: entry.field(1).long().unwrap_or(manifest.added_snapshot_id),
            sequence_number: (entry.field(3).long().or(inherited))
                .or((status == Status::Deleted).then_some(0))?,
            file_sequence_number: entry.field(4).long().or(inherited),
            file: Arc::new(read_file(entry.field(2), manifest.spec_id, partition)?),
        })
    })
}

fn read_file(file: &Value<'_>, spec_id: i32, partition: &[Field]) -> Option<DataFile> {
    let counts = |id, key_id| read_map(file.field(id), key_id, |it| it.long());
    let bounds = |id, key_id| read_map(file.field(id), key_id, |it| it.bytes().map(Vec::from));
    let longs = |id| file.field(id).items().iter().map(Value::long).collect::<Option<_>>();
    let value = |field: &Field| read_partition_value(file.field(102).field(field.id), &field.ty);
    let contents = [Content::Data, Content::PositionDeletes, Content::EqualityDeletes];

    Some(DataFile {
        content: *contents.get(usize::try_from(file.field(134).long().unwrap_or(0)).ok()?)?,
        path: file.field(100).text()?.to_owned(),
        format: file.field(101).text()?.to_owned(),
        spec_id,
        partition: partition.iter().map(value).collect::<Option<_>>()?,
        record_count: file.field(103).long()?,
        size: file.field(104).long()?,
        metrics: Metrics {
            column_sizes: counts(108, 117)?,
            value_counts: counts(109, 119)?,
            null_counts: counts(110, 121)?,
            nan_counts: counts(137, 138)?,
            lower_bounds: bounds(125, 126)?,
            upper_bounds: bounds(128, 129)?,
        },
        key_metadata: file.field(131).bytes().map(Vec::from),
        split_offsets: longs(132)?,
        equality_ids: longs(135)?,
        sort_order_id: file.field(140).long(),
        referenced_data_file: file.field(143).text().map(str::to_owned),
    })
}

fn read_map<T>(
    map: &Value<'_>,
    key_id: i32,
    read: impl Fn(&Value<'_>) -> Option<T>,
) -> Option<BTreeMap<i32, T>> {
    let entry = |it: &Value<'_>| it.field(key_id).int().zip(read(it.field(key_id + 1)));
    map.items().iter().map(entry).collect()
}

fn read_partition_value(value: &Value<'_>, ty: &Type) -> Option<Datum> {
    match value {
        Value::Null => Some(Datum::Null),
        Value::Boolean(flag) => Some(Datum::Boolean(*flag)),
        Value::Long(number) => Some(Datum::Integer(*number)),
        Value::Real(number) => Some(Datum::Real(*number)),
        Value::Bytes(bytes) => Datum::from_bound(bytes, ty),
        Value::Array(_) | Value::Record(_) => None,
    }
}
