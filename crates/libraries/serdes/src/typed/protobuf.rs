//! The Protobuf serde for generated Rust types. It encodes and decodes with the `prost` crate, and
//! gets a type's schema from `prost-reflect`.

use std::marker::PhantomData;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_schema::{RecordCodec, Schema, SchemaType};
use prost::Message;
use prost_reflect::{FileDescriptor, ReflectMessage};

use super::sealed::ImportedFile;
use super::{Mapping, OwnSchema, Serde, unfit};
use crate::{Error, RegistryClient, ResolvedSchema, Result, SchemaText};

/// The path prefixes of Protobuf imports that are built into every schema registry, and so are not
/// registered as references.
const WELL_KNOWN: [&str; 3] = ["google/protobuf/", "google/type/", "confluent/"];

/// Writes and reads the messages of one prost type. A record of a message with another name is
/// refused.
pub type ProtobufSerde<T> = Serde<Protobuf<T>>;

pub struct Protobuf<T>(PhantomData<fn(T) -> T>);

impl<T: Message + Default> ProtobufSerde<T> {
    /// Creates a Protobuf serde from the type's file descriptor, as `prost-reflect-build` generates
    /// it. Imported files are registered too, each under its path.
    pub fn new(client: &RegistryClient) -> Result<Self>
    where
        T: ReflectMessage,
    {
        let message = T::default().descriptor();
        let mut files = Vec::new();
        let ImportedFile { text, imports, .. } = describe(&message.parent_file(), &mut files)?;
        let dependencies: Vec<_> =
            files.iter().map(|file| (file.name.clone(), file.text.clone())).collect();
        let schema =
            ResolvedSchema::new(SchemaText::new(SchemaType::Protobuf, text), &dependencies)?;
        let codec = schema.codec()?.with_message(message.full_name())?;
        Ok(Self::with(client, Protobuf(PhantomData), OwnSchema { schema, codec, imports, files }))
    }

    /// Creates a Protobuf serde from a `.proto` text that imports only well-known files, and the
    /// name of the type's message in it.
    pub fn with_schema(client: &RegistryClient, schema: &str, message: &str) -> Result<Self> {
        let own = OwnSchema::new(SchemaText::new(SchemaType::Protobuf, schema))?;
        Ok(Self::with(
            client,
            Protobuf(PhantomData),
            OwnSchema { codec: own.codec.with_message(message)?, ..own },
        ))
    }
}

/// Converts a Protobuf file descriptor to schema text, and adds the files that it imports to
/// `files`.
fn describe(file: &FileDescriptor, files: &mut Vec<ImportedFile>) -> Result<ImportedFile> {
    let mut imports = Vec::new();
    for import in
        file.dependencies().filter(|it| !WELL_KNOWN.iter().any(|path| it.name().starts_with(path)))
    {
        if !files.iter().any(|known| known.name == import.name()) {
            let described = describe(&import, files)?;
            files.push(described);
        }
        imports.push(import.name().to_owned());
    }
    let schema = Schema::parse(SchemaType::Protobuf, &STANDARD.encode(file.encode_to_vec()), &[])?;
    Ok(ImportedFile { name: file.name().to_owned(), text: schema.canonical().to_owned(), imports })
}

impl<T: Message + Default> Mapping for Protobuf<T> {
    type Value = T;

    fn write(&self, _: &RecordCodec, value: &T, out: &mut Vec<u8>) -> Result<()> {
        value.encode(out).map_err(unfit::<T>)
    }

    fn read(
        &self,
        own: &OwnSchema,
        _: &ResolvedSchema,
        writer: &RecordCodec,
        record: &[u8],
    ) -> Result<T> {
        let [found, expected] =
            [writer, &own.codec].map(|codec| codec.record_name().unwrap_or_default());
        if found != expected {
            return Err(Error::Record(format!("The record is a message {found}, not {expected}.")));
        }
        T::decode(record).map_err(unfit::<T>)
    }
}
