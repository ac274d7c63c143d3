//! Decodes the rows of a Parquet file into Connect values, using the schema that the file was
//! written with.

use bytes::Bytes;
use headwater_connect_data::{Result, Schema, SchemaAndValue, Struct, Value, decimal_from_bytes};
use parquet::file::reader::SerializedFileReader;
use parquet::record::reader::RowIter;
use parquet::record::{Field, Row};

use super::{require, single_column};
use crate::format::{Decoder, Part, damaged, unreadable};

/// The number of Parquet rows to decode at once. It is small, because all files of a commit are
/// open at the same time.
const READ_BATCH_ROWS: usize = 128;

pub(in crate::format) fn read(part: Part, schema: Option<Schema>, file: Bytes) -> Result<Decoder> {
    let schema = require(schema.as_ref())?.clone();
    let is_single_column = single_column(part, &schema).is_some();
    let file = SerializedFileReader::new(file).map_err(unreadable)?;
    let rows = RowIter::from_file_into(Box::new(file)).with_batch_size(READ_BATCH_ROWS);
    Ok(Box::new(rows.map(move |row| {
        let row = row.map_err(unreadable)?;
        let value = match row.get_column_iter().next() {
            Some((_, column)) if is_single_column => value_of(column, &schema),
            _ => struct_of(&row, &schema),
        };
        let value = value.ok_or_else(|| damaged("a row does not fit the schema in the commit"))?;
        Ok(SchemaAndValue::new(schema.clone(), value))
    })))
}

fn struct_of(row: &Row, schema: &Schema) -> Option<Value> {
    let columns = row.get_column_iter().zip(schema.fields());
    let values: Vec<Value> = columns
        .map(|((_, column), field)| value_of(column, &field.schema))
        .collect::<Option<_>>()?;
    (values.len() == schema.fields().len())
        .then(|| Struct::from_values(schema.clone(), values).into())
}

fn value_of(field: &Field, schema: &Schema) -> Option<Value> {
    Some(match field {
        Field::Null => Value::Null,
        Field::Bool(value) => Value::Boolean(*value),
        Field::Byte(number) => Value::Int8(*number),
        Field::Short(number) => Value::Int16(*number),
        Field::Int(number) => Value::Int32(*number),
        Field::Long(number) => Value::Int64(*number),
        Field::Float(number) => Value::Float32(*number),
        Field::Double(number) => Value::Float64(*number),
        Field::Decimal(decimal) => decimal_from_bytes(decimal.data(), decimal.scale()).into(),
        Field::Str(text) => text.as_str().into(),
        Field::Bytes(bytes) => bytes.data().into(),
        Field::Date(days) => Value::Date(*days),
        Field::TimeMillis(ms) => Value::Time(*ms),
        Field::TimestampMillis(ms) => Value::Timestamp(*ms),
        Field::Group(row) => struct_of(row, schema)?,
        Field::ListInternal(list) => {
            let items = schema.value_schema()?;
            Value::Array(
                list.elements().iter().map(|item| value_of(item, items)).collect::<Option<_>>()?,
            )
        }
        Field::MapInternal(map) => {
            let keys = schema.key_schema()?;
            let values = schema.value_schema()?;
            let entry =
                |(key, value): &(Field, Field)| value_of(key, keys).zip(value_of(value, values));
            Value::Map(map.entries().iter().map(entry).collect::<Option<_>>()?)
        }
        _ => return None,
    })
}
