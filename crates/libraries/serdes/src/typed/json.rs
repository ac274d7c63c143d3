//! JSON Schema: serde_json writes and reads, and schemars derives the schema.

use std::marker::PhantomData;

use headwater_schema::{RecordCodec, SchemaType};
use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Mapping, OwnSchema, Serde, unfit};
use crate::{RegistryClient, ResolvedSchema, Result, SchemaText};

/// Writes values as JSON that is validated against its schema, and reads JSON of any schema that
/// fits the type.
pub type JsonSerde<T> = Serde<Json<T>>;

pub struct Json<T>(PhantomData<fn(T) -> T>);

impl<T: Serialize + DeserializeOwned> JsonSerde<T> {
    /// Creates a JSON serde with the draft 7 schema from `#[derive(JsonSchema)]`.
    pub fn new(client: &RegistryClient) -> Result<Self>
    where
        T: JsonSchema,
    {
        let schema = SchemaSettings::draft07().into_generator().into_root_schema_for::<T>();
        Self::with_schema(client, &serde_json::to_string(&schema).map_err(unfit::<T>)?)
    }

    /// Creates a JSON serde with the given JSON Schema.
    pub fn with_schema(client: &RegistryClient, schema: &str) -> Result<Self> {
        Ok(Self::with(
            client,
            Json(PhantomData),
            OwnSchema::new(SchemaText::new(SchemaType::Json, schema))?,
        ))
    }
}

impl<T: Serialize + DeserializeOwned> Mapping for Json<T> {
    type Value = T;

    fn write(&self, own: &RecordCodec, value: &T, out: &mut Vec<u8>) -> Result<()> {
        let start = out.len();
        serde_json::to_writer(&mut *out, value).map_err(unfit::<T>)?;
        Ok(own.validate(&out[start..])?)
    }

    fn read(&self, _: &OwnSchema, _: &ResolvedSchema, _: &RecordCodec, record: &[u8]) -> Result<T> {
        serde_json::from_slice(record).map_err(unfit::<T>)
    }
}
