//! Writes the columns of one key or value, in any format.

use std::sync::Arc;

use headwater_schema::SchemaId;

use super::row_reader::own_schema;
use crate::error::{Error, Result, ValueError};
use crate::format::path::{ColumnPath, any_element};
use crate::format::protobuf::LostNulls;
use crate::format::registry::Model;
use crate::format::{
    Format, FormatSpec, JsonStyle, WriterSchema, delimited, derive_schema, find_field, json, kafka,
    lost_microseconds, write_json,
};
use crate::host::Host;
use crate::types::{Field, Type};
use crate::value::Value;
use crate::warning::WarningCode;

pub(crate) struct RowWriter {
    spec: FormatSpec,
    /// The SQL type of the whole key or value. For JSON_SR, field names have the case of the
    /// schema.
    record_type: Type,
    /// The schema to write with and, for Protobuf, the index of its message.
    schema: Option<(Arc<WriterSchema>, usize)>,
    prefix: Vec<u8>,
    /// The columns whose NULLs the schema loses, each with its warning.
    lost_nulls: Vec<(LostNulls, String)>,
    /// The times of which the format holds only milliseconds. In Avro, the schema decides that.
    coarse_times: Vec<ColumnPath>,
    host: Arc<dyn Host>,
}

impl RowWriter {
    pub fn new(
        spec: &FormatSpec,
        columns: &[Field],
        subject: &str,
        host: &Arc<dyn Host>,
    ) -> Result<RowWriter> {
        let record_type = spec.record_type(columns);
        let schema = own_schema(spec, columns)?;
        let mut writer = RowWriter {
            spec: spec.clone(),
            record_type,
            schema,
            prefix: Vec::new(),
            lost_nulls: Vec::new(),
            coarse_times: match spec.format {
                Format::Kafka | Format::JsonSr => ColumnPath::of_times(columns),
                _ => Vec::new(),
            },
            host: host.clone(),
        };
        if !spec.format.uses_registry() || columns.is_empty() {
            return Ok(writer);
        }
        let (id, schema) = choose_schema(spec, columns, subject, host)?;
        let message = schema.message(spec.schema_name.as_deref())?;
        writer.prefix = match &message {
            Some((codec, _)) => codec.prefix(SchemaId::Id(id)),
            None => [&[0][..], &id.to_be_bytes()].concat(),
        };
        if spec.format == Format::JsonSr {
            writer.record_type = renamed(&writer.record_type, &schema.to_type(None)?);
        }
        writer.schema = Some((schema, message.map_or(0, |(_, id)| id)));
        Ok(writer)
    }

    /// Makes the writer count each NULL that Protobuf turns into a zero or an empty value.
    pub fn counting_lost_nulls(mut self, topic: &str) -> RowWriter {
        if let (Some((schema, id)), Type::Struct(columns)) = (&self.schema, &self.record_type)
            && let Model::Protobuf(layout, _) = &schema.0
        {
            let lost = layout.lost_nulls(*id, columns, &ColumnPath::default()).into_iter();
            self.lost_nulls.extend(lost.map(|lost| {
                let warning = format!(
                    "Protobuf writes a NULL in the column {} of the topic {topic} as zero or an \
                     empty value. Use COALESCE, or VALUE_PROTOBUF_NULLABLE_REPRESENTATION = \
                     'OPTIONAL'.",
                    lost.path
                );
                (lost, warning)
            }));
        }
        self
    }

    /// Serializes a row; `None` (null) if it has no columns, or its only column is unwrapped and
    /// NULL.
    pub fn to_bytes(&self, row: &[Value]) -> Result<Option<Vec<u8>>, ValueError> {
        const TYPICAL_BYTES: usize = 32;
        if row.is_empty() || self.spec.unwrapped && row[0].is_null() {
            return Ok(None);
        }
        let mut out = Vec::with_capacity(TYPICAL_BYTES * row.len());
        self.write(row, &mut out).map(|()| Some(out))
    }

    pub fn write(&self, row: &[Value], out: &mut Vec<u8>) -> Result<(), ValueError> {
        for (LostNulls { path, includes_elements }, warning) in &self.lost_nulls {
            let is_lost = |value: &Value| {
                value.is_null() || *includes_elements && any_element(value, &Value::is_null)
            };
            if path.any(row, &is_lost) {
                self.host.count_warning(WarningCode::NullLost, warning);
            }
        }

        if let Some(path) = self.coarse_times.iter().find(|it| it.has_microseconds(row)) {
            let error = lost_microseconds(&format!("the format {}", self.spec.format.name()));
            return Err(error.in_field(&path.to_string()));
        }

        out.extend_from_slice(&self.prefix);
        let model = self.schema.as_ref().map(|(schema, id)| (&schema.0, *id));
        match (self.spec.format, model, &self.record_type) {
            (Format::None, ..) => {}
            (Format::Kafka, ..) => row.iter().for_each(|value| kafka::write(value, out)),
            (Format::Delimited, ..) => delimited::write(row, self.spec.delimiter, out),
            (_, Some((Model::Protobuf(layout, _), id)), Type::Struct(fields)) => {
                layout.write(id, row, fields, out)?
            }
            (_, Some((Model::Avro(layout), _)), ty) if self.spec.unwrapped => {
                layout.write(&row[0], ty, out)?
            }
            (_, Some((Model::Avro(layout), _)), ty) => {
                layout.write(&Value::structure(row.to_vec()), ty, out)?
            }
            (_, _, Type::Struct(fields)) if !self.spec.unwrapped => {
                json::write_fields(row, fields, JsonStyle::Record, out)
            }
            (_, _, ty) => write_json(&row[0], ty, JsonStyle::Record, out),
        }
        Ok(())
    }
}

/// Chooses the schema for writing records: the one whose id `spec` gives, else the subject's latest
/// if it can hold the columns, else one derived from the columns.
fn choose_schema(
    spec: &FormatSpec,
    columns: &[Field],
    subject: &str,
    host: &Arc<dyn Host>,
) -> Result<(i32, Arc<WriterSchema>)> {
    if let Some(id) = spec.schema_id {
        let schema = host.schema(subject, SchemaId::Id(id))?;
        return Ok((
            id,
            schema.ok_or_else(|| Error::new(format!("The registry has no schema {id}.")))?,
        ));
    }
    if let Some((id, latest)) = host.latest_schema(subject)?
        && let Ok(latest) = WriterSchema::new(&latest)
        && latest.format() == spec.format
        && latest
            .to_type(spec.schema_name.as_deref())
            .is_ok_and(|ty| holds(&ty, &spec.record_type(columns)))
    {
        return Ok((id, Arc::new(latest)));
    }
    let derived = derive_schema(spec, columns)?.expect("the format has schemas");
    let id = host.register_schema(subject, &derived)?;
    Ok((id, Arc::new(WriterSchema::new(&derived)?)))
}

/// Whether values of the SQL type `ty` can be written with a schema whose type is `schema`.
pub(crate) fn holds(schema: &Type, ty: &Type) -> bool {
    match (schema, ty) {
        (Type::Array(schema), Type::Array(ty)) | (Type::Map(_, schema), Type::Map(_, ty)) => {
            holds(schema, ty)
        }
        (Type::Struct(known), Type::Struct(fields)) => {
            fields.iter().enumerate().all(|(index, field)| {
                find_field(known, &field.name, index)
                    .is_some_and(|index| holds(&known[index].ty, &field.ty))
            })
        }
        (Type::BigInt, Type::Integer) => true,
        _ => schema == ty,
    }
}

fn renamed(ty: &Type, schema: &Type) -> Type {
    match (ty, schema) {
        (Type::Array(item), Type::Array(schema)) => Type::array(renamed(item, schema)),
        (Type::Map(key, value), Type::Map(_, schema)) => {
            Type::map((**key).clone(), renamed(value, schema))
        }
        (Type::Struct(fields), Type::Struct(known)) => {
            let rename = |field: &Field| match find_field(known, &field.name, 0) {
                Some(index) => Field::new(&known[index].name, renamed(&field.ty, &known[index].ty)),
                None => field.clone(),
            };
            Type::Struct(fields.iter().map(rename).collect())
        }
        _ => ty.clone(),
    }
}
