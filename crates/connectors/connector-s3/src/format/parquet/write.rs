//! Writes Parquet files: splits Connect values into columns with definition and repetition levels.
//! Each file has one row group.

use std::sync::Arc;

use bytes::{Buf, Bytes};
use headwater_connect_data::{
    ConnectError, Logical, Result, Schema, SchemaType, Value, decimal_to_bytes,
};
use parquet::basic::Compression;
use parquet::column::writer::{ColumnWriter, ColumnWriterImpl};
use parquet::data_type::{ByteArray, DataType};
use parquet::errors::ParquetError;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::types::TypePtr;

use super::{require, schema, single_column};
use crate::format::{Codec, Encoder, Part, unwritable};

/// The number of definition and repetition levels passed to the Parquet writer in one call, rounded
/// up to whole rows.
const WRITE_BATCH_LEVELS: usize = 4096;

#[derive(Default)]
struct Column {
    definition_levels: Vec<i16>,
    repetition_levels: Vec<i16>,
    /// The column's encoded non-null values. Numbers are little-endian, and each byte array is
    /// prefixed with its length.
    data: Vec<u8>,
    /// The column's definition/repetition level count and data size in bytes before the last row
    /// was added.
    before_last_row: (usize, usize),
}

/// The Parquet definition and repetition levels of a value, which locate it in a nested row.
#[derive(Clone, Copy, Default)]
struct Levels {
    /// The Parquet definition level: how many of the value's optional and repeated ancestors are
    /// present.
    definition: i16,
    /// The depth of the list that this value continues; 0 at the start of a row.
    repetition: i16,
    /// The number of lists around the value.
    depth: i16,
}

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
        let compression = match self.codec {
            Codec::None => Compression::UNCOMPRESSED,
            Codec::Deflate(_) => Compression::GZIP(Default::default()),
            Codec::Snappy => Compression::SNAPPY,
            Codec::Zstd => Compression::ZSTD(Default::default()),
        };

        let properties = Arc::new(WriterProperties::builder().set_compression(compression).build());
        let mut file = SerializedFileWriter::new(Vec::new(), self.message, properties)?;
        let mut group = file.next_row_group()?;

        for column in self.columns {
            let mut writer =
                group.next_column()?.expect("the message has as many columns as the schema");
            match writer.untyped() {
                ColumnWriter::BoolColumnWriter(writer) => {
                    column.write(writer, |data| data.get_u8() != 0)
                }
                ColumnWriter::Int32ColumnWriter(writer) => column.write(writer, Bytes::get_i32_le),
                ColumnWriter::Int64ColumnWriter(writer) => column.write(writer, Bytes::get_i64_le),
                ColumnWriter::FloatColumnWriter(writer) => column.write(writer, Bytes::get_f32_le),
                ColumnWriter::DoubleColumnWriter(writer) => column.write(writer, Bytes::get_f64_le),
                ColumnWriter::ByteArrayColumnWriter(writer) => column.write(writer, |data| {
                    let length = data.get_u32_le() as usize;
                    ByteArray::from(data.split_to(length))
                }),
                _ => unreachable!("no Connect type maps to this physical type"),
            }?;
            writer.close()?;
        }

        group.close()?;
        file.into_inner()
    }
}

impl Encoder for Writer {
    fn append(&mut self, value: &Value) -> Result<()> {
        for column in &mut self.columns {
            column.before_last_row = (column.definition_levels.len(), column.data.len());
        }
        let is_optional = self.is_single_column && self.schema.is_optional();
        split(&mut self.columns, &self.schema, is_optional, value, Levels::default()).map(drop)
    }

    fn undo(&mut self) {
        for column in &mut self.columns {
            let (levels, bytes) = column.before_last_row;
            column.definition_levels.truncate(levels);
            column.repetition_levels.truncate(levels);
            column.data.truncate(bytes);
        }
    }

    fn buffered_bytes(&self) -> usize {
        /// The memory overhead of a column, including its node in the Parquet schema.
        const COLUMN_BYTES: usize = 256;
        let bytes =
            |column: &Column| COLUMN_BYTES + column.definition_levels.len() * 4 + column.data.len();
        self.columns.iter().map(bytes).sum()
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

    let item_levels = |index: usize| Levels {
        definition: levels.definition + 1,
        repetition: if index == 0 { levels.repetition } else { levels.depth + 1 },
        depth: levels.depth + 1,
    };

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
                    item_levels(index),
                )?;
            }
        }
        Value::Map(entries) => {
            let keys = require(schema.key_schema())?;
            let values = require(schema.value_schema())?;
            for (index, (key, value)) in entries.iter().enumerate() {
                count = split(columns, keys, false, key, item_levels(index))?;
                count += split(
                    &mut columns[count..],
                    values,
                    values.is_optional(),
                    value,
                    item_levels(index),
                )?;
            }
        }
        scalar => {
            columns[0].push_levels(levels);
            columns[0].push_scalar(schema, scalar)?;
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

impl Column {
    fn push_levels(&mut self, levels: Levels) {
        self.definition_levels.push(levels.definition);
        self.repetition_levels.push(levels.repetition);
    }

    fn push_scalar(&mut self, schema: &Schema, value: &Value) -> Result<()> {
        match (value, schema.logical()) {
            (Value::Boolean(value), _) => self.data.push((*value).into()),
            (Value::Int8(number), _) => self.data.extend(i32::from(*number).to_le_bytes()),
            (Value::Int16(number), _) => self.data.extend(i32::from(*number).to_le_bytes()),
            (Value::Int32(number) | Value::Date(number) | Value::Time(number), _) => {
                self.data.extend(number.to_le_bytes());
            }
            (Value::Int64(number) | Value::Timestamp(number), _) => {
                self.data.extend(number.to_le_bytes())
            }
            (Value::Float32(number), _) => self.data.extend(number.to_le_bytes()),
            (Value::Float64(number), _) => self.data.extend(number.to_le_bytes()),
            (Value::String(text), _) => self.push_bytes(text.as_bytes())?,
            (Value::Bytes(bytes), _) => self.push_bytes(bytes)?,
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
                self.push_bytes(&decimal_to_bytes(decimal))?;
            }
            _ => return Err(value.mismatch(schema)),
        }

        Ok(())
    }

    fn push_bytes(&mut self, bytes: &[u8]) -> Result<()> {
        let length =
            i32::try_from(bytes.len()).map_err(|_| ConnectError::data("A value exceeds 2 GiB"))?;
        self.data.extend(length.to_le_bytes());
        self.data.extend_from_slice(bytes);
        Ok(())
    }

    /// Writes a buffered Parquet column in batches to limit memory use, because short byte array
    /// values take more memory when decoded than in the buffer.
    fn write<T: DataType>(
        self,
        writer: &mut ColumnWriterImpl<'_, T>,
        take: impl Fn(&mut Bytes) -> T::T,
    ) -> Result<(), ParquetError> {
        let present = writer.get_descriptor().max_def_level();
        let mut data = Bytes::from(self.data);
        let mut start = 0;
        while start < self.definition_levels.len() {
            let mut end = (start + WRITE_BATCH_LEVELS).min(self.definition_levels.len());
            end += self.repetition_levels[end..].iter().take_while(|level| **level != 0).count();
            let definitions = &self.definition_levels[start..end];
            let values: Vec<T::T> = definitions
                .iter()
                .filter(|level| **level == present)
                .map(|_| take(&mut data))
                .collect();
            writer.write_batch(
                &values,
                Some(definitions),
                Some(&self.repetition_levels[start..end]),
            )?;
            start = end;
        }
        Ok(())
    }
}
