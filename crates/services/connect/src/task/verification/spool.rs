//! Keeps values in a temporary file without a name, so that a repair's memory does not grow with its
//! table.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::mem;
use std::sync::Arc;

use headwater_connect_data::{Result, Schema, Struct, Value, decimal_from_bytes, decimal_to_bytes};
use headwater_table_repair::Spooled;
use serde::{Deserialize, Serialize};

use super::sorter::on_disk;

const BUFFER_BYTES: usize = 1 << 20;

/// A [`Value`] in a form that JSON keeps exactly. Floats are their bits, and a struct has the index
/// of its schema.
#[derive(Serialize, Deserialize)]
enum Stored {
    Null,
    Boolean(bool),
    Int8(i8),
    Int16(i16),
    Int32(i32),
    Int64(i64),
    Float32(u32),
    Float64(u64),
    String(String),
    Bytes(Vec<u8>),
    Decimal(Vec<u8>, i32),
    Date(i32),
    Time(i32),
    Timestamp(i64),
    Array(Vec<Stored>),
    Map(Vec<(Stored, Stored)>),
    Struct(usize, Vec<Stored>),
}

pub(super) struct Spool {
    file: Arc<File>,
    buffer: Vec<u8>,
    flushed_bytes: u64,
    schemas: Vec<Schema>,
}

impl Spool {
    pub(super) async fn create() -> Result<Self> {
        let file = Arc::new(on_disk(tempfile::tempfile).await?);
        Ok(Self { file, buffer: Vec::new(), flushed_bytes: 0, schemas: Vec::new() })
    }

    pub(super) async fn add(&mut self, value: &Value) -> Result<Spooled> {
        if self.buffer.len() >= BUFFER_BYTES {
            self.flush().await?;
        }

        let start = self.buffer.len();
        let stored = self.store(value);
        serde_json::to_writer(&mut self.buffer, &stored).expect("a stored value has no map");
        Ok(Spooled {
            position: self.flushed_bytes + start as u64,
            bytes: self.buffer.len() - start,
        })
    }

    /// Call it after the last [`Self::add`].
    pub(super) async fn flush(&mut self) -> Result<()> {
        let (file, buffer) = (Arc::clone(&self.file), mem::take(&mut self.buffer));
        self.flushed_bytes += buffer.len() as u64;
        on_disk(move || file.as_ref().write_all(&buffer)).await
    }

    /// Reads a value with blocking I/O.
    pub(super) fn read(&self, place: Spooled) -> io::Result<Value> {
        let mut file = self.file.as_ref();
        let mut json = vec![0; place.bytes];
        file.seek(SeekFrom::Start(place.position))?;
        file.read_exact(&mut json)?;
        Ok(self.load(serde_json::from_slice(&json)?))
    }

    fn store(&mut self, value: &Value) -> Stored {
        match value {
            Value::Null => Stored::Null,
            Value::Boolean(flag) => Stored::Boolean(*flag),
            Value::Int8(number) => Stored::Int8(*number),
            Value::Int16(number) => Stored::Int16(*number),
            Value::Int32(number) => Stored::Int32(*number),
            Value::Int64(number) => Stored::Int64(*number),
            Value::Float32(number) => Stored::Float32(number.to_bits()),
            Value::Float64(number) => Stored::Float64(number.to_bits()),
            Value::String(text) => Stored::String(text.to_string()),
            Value::Bytes(bytes) => Stored::Bytes(bytes.clone()),
            Value::Decimal(number) => {
                Stored::Decimal(decimal_to_bytes(number), number.fractional_digit_count() as i32)
            }
            Value::Date(days) => Stored::Date(*days),
            Value::Time(ms) => Stored::Time(*ms),
            Value::Timestamp(ms) => Stored::Timestamp(*ms),
            Value::Array(items) => Stored::Array(items.iter().map(|it| self.store(it)).collect()),
            Value::Map(entries) => Stored::Map(
                entries.iter().map(|(key, value)| (self.store(key), self.store(value))).collect(),
            ),
            Value::Struct(fields) => Stored::Struct(
                self.index_of(fields.schema()),
                fields.values().iter().map(|it| self.store(it)).collect(),
            ),
        }
    }

    fn load(&self, stored: Stored) -> Value {
        let load_all = |items: Vec<Stored>| items.into_iter().map(|it| self.load(it)).collect();
        match stored {
            Stored::Null => Value::Null,
            Stored::Boolean(flag) => flag.into(),
            Stored::Int8(number) => number.into(),
            Stored::Int16(number) => number.into(),
            Stored::Int32(number) => number.into(),
            Stored::Int64(number) => number.into(),
            Stored::Float32(bits) => f32::from_bits(bits).into(),
            Stored::Float64(bits) => f64::from_bits(bits).into(),
            Stored::String(text) => text.into(),
            Stored::Bytes(bytes) => bytes.into(),
            Stored::Decimal(bytes, scale) => decimal_from_bytes(&bytes, scale).into(),
            Stored::Date(days) => Value::Date(days),
            Stored::Time(ms) => Value::Time(ms),
            Stored::Timestamp(ms) => Value::Timestamp(ms),
            Stored::Array(items) => Value::Array(load_all(items)),
            Stored::Map(entries) => Value::Map(
                entries
                    .into_iter()
                    .map(|(key, value)| (self.load(key), self.load(value)))
                    .collect(),
            ),
            Stored::Struct(schema, values) => {
                Struct::from_values(self.schemas[schema].clone(), load_all(values)).into()
            }
        }
    }

    fn index_of(&mut self, schema: &Schema) -> usize {
        // The search begins at the end, where the schemas of the present table are.
        self.schemas.iter().rposition(|known| known == schema).unwrap_or_else(|| {
            self.schemas.push(schema.clone());
            self.schemas.len() - 1
        })
    }
}

#[cfg(test)]
mod tests {
    use headwater_connect_data::SchemaBuilder;

    use super::*;

    #[tokio::test]
    async fn values_return_exactly_and_in_any_order() -> Result<()> {
        let schema = SchemaBuilder::structure().field("text", Schema::string()).build();
        let values = [
            Value::Array(vec![f64::NAN.into(), (-0.0_f32).into(), Value::Date(3), Value::Int8(3)]),
            Struct::from_values(schema, vec!["x".repeat(BUFFER_BYTES).into()]).into(),
            Value::Map(vec![(Value::Bytes(vec![0, 255]), decimal_from_bytes(&[156], 2).into())]),
        ];

        let mut spool = Spool::create().await?;
        let mut places = Vec::new();
        for value in &values {
            places.push(spool.add(value).await?);
        }
        spool.flush().await?;

        for (value, place) in values.iter().zip(places).rev() {
            assert_eq!(format!("{:?}", spool.read(place).expect("a value")), format!("{value:?}"));
        }
        Ok(())
    }
}
