//! Avro: `apache-avro` derives the schema and defines how Rust types map to it.
//!
//! For types made of structs, options, lists, maps, enums and primitives, a precomputed [`Plan`]
//! gives the same encoding as `apache-avro` without consulting the schema for each value. Other
//! types, and values on which the plan fails, fall back to `apache-avro`. A record written with a
//! different schema is first converted to the Rust type's schema by `headwater-schema`.

mod plan;
mod read;
mod write;

use std::marker::PhantomData;

use apache_avro::reader::datum::GenericDatumReader;
use apache_avro::writer::datum::GenericDatumWriter;
use apache_avro::{AvroSchema, Schema};
use headwater_schema::{RecordCodec, SchemaType};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Mapping, OwnSchema, Serde, unfit};
use crate::{Error, RegistryClient, ResolvedSchema, Result, SchemaText};
use plan::Plan;

/// An Avro serde for a Rust type. It writes Avro's binary encoding, and reads records of any writer
/// schema that Avro's schema resolution can convert to the type's schema.
///
/// ```no_run
/// use headwater_client::typed::{AsyncTopic, Immediate, format::Text};
/// use headwater_serdes::{AvroSerde, RegistryClient};
///
/// #[derive(serde::Serialize, serde::Deserialize, apache_avro::AvroSchema)]
/// struct Order { item: String, count: i32 }
///
/// # async fn send(producer: headwater_client::shared::SharedProducer) -> headwater_client::Result<()> {
/// let registry = RegistryClient::new("http://localhost:9021/registry")?;
/// let orders = AsyncTopic::new("orders", Immediate(Text), AvroSerde::<Order>::new(&registry)?);
/// let record = orders.record("customer-7", &Order { item: "tea".to_owned(), count: 2 }).await?;
/// producer.send(record).await?;
/// # Ok(()) }
/// ```
pub type AvroSerde<T> = Serde<Avro<T>>;

pub struct Avro<T> {
    schema: Schema,
    plan: Option<Plan>,
    value: PhantomData<fn(T) -> T>,
}

impl<T: Serialize + DeserializeOwned> AvroSerde<T> {
    /// Creates an Avro serde with the schema from `#[derive(AvroSchema)]`.
    pub fn new(client: &RegistryClient) -> Result<Self>
    where
        T: AvroSchema,
    {
        Self::with_schema(client, &serde_json::to_string(&T::get_schema()).map_err(unfit::<T>)?)
    }

    /// Creates an Avro serde from the text of an `.avsc` file.
    pub fn with_schema(client: &RegistryClient, schema: &str) -> Result<Self> {
        let own = OwnSchema::new(SchemaText::new(SchemaType::Avro, schema))?;
        let schema = Schema::parse_str(schema).map_err(|error| Error::Schema(error.to_string()))?;
        Ok(Self::with(client, Avro { plan: Plan::of(&schema), schema, value: PhantomData }, own))
    }
}

impl<T> Avro<T> {
    /// Whether the schema is top-level Avro `bytes`, which Confluent's wire format writes without a
    /// length prefix.
    fn is_raw_bytes(&self) -> bool {
        matches!(
            self.schema,
            Schema::Bytes
                | Schema::Decimal(apache_avro::schema::DecimalSchema {
                    inner: apache_avro::schema::InnerDecimalSchema::Bytes,
                    ..
                })
        )
    }
}

impl<T: Serialize + DeserializeOwned> Mapping for Avro<T> {
    type Value = T;

    fn write(&self, _: &RecordCodec, value: &T, out: &mut Vec<u8>) -> Result<()> {
        let start = out.len();
        if self.plan.as_ref().is_none_or(|plan| write::write(plan, value, out).is_err()) {
            out.truncate(start);
            let writer = GenericDatumWriter::builder(&self.schema).human_readable(false).build();
            writer.and_then(|writer| writer.write_ser(out, value)).map_err(unfit::<T>)?;
        }
        if self.is_raw_bytes() {
            let length_bytes = out[start..].iter().take_while(|byte| **byte >= 0x80).count() + 1;
            out.drain(start..start + length_bytes);
        }
        Ok(())
    }

    fn read(
        &self,
        own: &OwnSchema,
        schema: &ResolvedSchema,
        writer: &RecordCodec,
        record: &[u8],
    ) -> Result<T> {
        let (mut resolved, mut with_length) = (Vec::new(), Vec::new());
        let mut record = record;
        if !own.schema.is_same(schema) {
            own.codec.resolve(writer, record, &mut resolved)?;
            record = &resolved;
        }
        if self.is_raw_bytes() {
            write::bytes(&mut with_length, record);
            record = &with_length;
        }
        if let Some(value) = self.plan.as_ref().and_then(|plan| read::read(plan, record).ok()) {
            return Ok(value);
        }
        // Validate the record before passing it to `apache-avro`, which does not check its counts
        // and lengths.
        own.codec.validate(record)?;
        let reader = GenericDatumReader::builder(&self.schema).human_readable(false).build();
        reader.and_then(|reader| reader.read_deser(&mut record)).map_err(unfit::<T>)
    }

    #[inline]
    fn read_own(&self, record: &[u8]) -> Option<T> {
        read::read(self.plan.as_ref().filter(|_| !self.is_raw_bytes())?, record).ok()
    }
}

#[cfg(test)]
mod tests;
