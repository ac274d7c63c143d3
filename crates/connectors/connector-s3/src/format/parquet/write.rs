//! Writes Parquet files: splits Connect values into columns with definition and repetition levels.
//! Each file has one row group.

use std::sync::Arc;

use headwater_connect_data::{
    ConnectError, Logical, Result, Schema, SchemaType, Value, decimal_to_bytes,
};
use headwater_file_formats::columns::{Column, Levels, compression, write_row_group};
use parquet::errors::ParquetError;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::types::TypePtr;

use super::{require, schema, single_column};
use crate::format::{Codec, Encoder, Part, unwritable};

pub(in crate::format) struct Writer {
    schema: Schema,
    is_single_column: bool,
    message: TypePtr,
    codec: Codec,
    columns: Vec<Column>,
}

impl Writer {
    pub fn new(codec: Codec, part: Part, schema: Option<&Schema>) -> Result<Self> {
        let schema = require(schema)?.clone();
        let name = single_column(part, &schema);
        let message = schema::message(&schema, name)?;
        let columns = std::iter::repeat_with(Column::default).take(column_count(&schema)).collect();
        Ok(Self { schema, is_single_column: name.is_some(), message, codec, columns })
    }

    fn write(self) -> Result<Vec<u8>, ParquetError> {
        let properties = WriterProperties::builder().set_compression(compression(self.codec));
        let properties = Arc::new(properties.build());
        let mut file = SerializedFileWriter::new(Vec::new(), self.message, properties)?;
        write_row_group(&mut file, self.columns)?;
        file.into_inner()
    }
}

impl Encoder for Writer {
    fn append(&mut self, value: &Value) -> Result<()> {
        self.columns.iter_mut().for_each(Column::begin_row);
        let is_optional = self.is_single_column && self.schema.is_optional();
        split(&mut self.columns, &self.schema, is_optional, value, Levels::default()).map(drop)
    }

    fn undo(&mut self) {
        self.columns.iter_mut().for_each(Column::undo_row);
    }

    fn buffered_bytes(&self) -> usize {
        /// The memory overhead of a column, including its node in the Parquet schema.
        const COLUMN_BYTES: usize = 256;
        self.columns.iter().map(|column| COLUMN_BYTES + column.buffered_bytes()).sum()
    }

    fn finish(self: Box<Self>) -> Result<Vec<u8>> {
        self.write().map_err(unwritable)
    }
}

fn column_count(schema: &Schema) -> usize {
    match schema.schema_type() {
        SchemaType::Struct => schema.fields().iter().map(|field| column_count(&field.schema)).sum(),
        SchemaType::Array | SchemaType::Map => {
            schema.key_schema().into_iter().chain(schema.value_schema()).map(column_count).sum()
        }
        _ => 1,
    }
}

/// Writes a value into the Parquet leaf columns of its schema, which are at the start of `columns`.
/// Returns the number of those columns.
fn split(
    columns: &mut [Column],
    schema: &Schema,
    is_optional: bool,
    value: &Value,
    mut levels: Levels,
) -> Result<usize> {
    match value {
        Value::Null if is_optional => return Ok(split_absent(columns, schema, levels)),
        Value::Null => {
            return Err(ConnectError::data("A required value or the key of a map is null"));
        }
        Value::Struct(fields) if !fields.has_fields_of(schema) => {
            return Err(value.mismatch(schema));
        }
        _ if !value.has_type_of(schema) => return Err(value.mismatch(schema)),
        _ => levels.definition += i16::from(is_optional),
    }

    let mut count = 0;
    match value {
        Value::Struct(fields) => {
            for (field, value) in fields.iter() {
                count += split(
                    &mut columns[count..],
                    &field.schema,
                    field.schema.is_optional(),
                    value,
                    levels,
                )
                .map_err(|error| error.context(format_args!("Field \"{}\"", field.name)))?;
            }
        }
        Value::Array(items) => {
            let item_schema = require(schema.value_schema())?;
            for (index, item) in items.iter().enumerate() {
                count = split(
                    columns,
                    item_schema,
                    item_schema.is_optional(),
                    item,
                    levels.of_item(index),
                )?;
            }
        }
        Value::Map(entries) => {
            let keys = require(schema.key_schema())?;
            let values = require(schema.value_schema())?;
            for (index, (key, value)) in entries.iter().enumerate() {
                count = split(columns, keys, false, key, levels.of_item(index))?;
                count += split(
                    &mut columns[count..],
                    values,
                    values.is_optional(),
                    value,
                    levels.of_item(index),
                )?;
            }
        }
        scalar => {
            columns[0].push_levels(levels);
            push_scalar(&mut columns[0], schema, scalar)?;
            count = 1;
        }
    }

    Ok(if count == 0 { split_absent(columns, schema, levels) } else { count })
}

/// Adds a null, or an empty array or map, which has definition and repetition levels in each of its
/// columns but no value. Returns the number of columns.
fn split_absent(columns: &mut [Column], schema: &Schema, levels: Levels) -> usize {
    let count = column_count(schema);
    columns[..count].iter_mut().for_each(|column| column.push_levels(levels));
    count
}

fn push_scalar(column: &mut Column, schema: &Schema, value: &Value) -> Result<()> {
    match (value, schema.logical()) {
        (Value::Boolean(value), _) => column.data.push((*value).into()),
        (Value::Int8(number), _) => column.data.extend(i32::from(*number).to_le_bytes()),
        (Value::Int16(number), _) => column.data.extend(i32::from(*number).to_le_bytes()),
        (Value::Int32(number) | Value::Date(number) | Value::Time(number), _) => {
            column.data.extend(number.to_le_bytes());
        }
        (Value::Int64(number) | Value::Timestamp(number), _) => {
            column.data.extend(number.to_le_bytes())
        }
        (Value::Float32(number), _) => column.data.extend(number.to_le_bytes()),
        (Value::Float64(number), _) => column.data.extend(number.to_le_bytes()),
        (Value::String(text), _) => column.push_bytes(text.as_bytes())?,
        (Value::Bytes(bytes), _) => column.push_bytes(bytes)?,
        (Value::Decimal(decimal), Some(Logical::Decimal { scale })) => {
            let precision = schema::precision(schema, scale);
            if decimal.fractional_digit_count() != i64::from(scale)
                || decimal.digits() > precision.unsigned_abs().into()
            {
                return Err(ConnectError::data(format!(
                    "A decimal does not fit its column, which has the precision {precision} \
                         and the scale {scale}"
                )));
            }
            column.push_bytes(&decimal_to_bytes(decimal))?;
        }
        _ => return Err(value.mismatch(schema)),
    }

    Ok(())
}
