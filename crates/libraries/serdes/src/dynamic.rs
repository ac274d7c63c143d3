//! Converts between JSON and serialized keys or values of any registered schema, for tools that
//! have no Rust type for the data.

use std::sync::Arc;

use headwater_client::typed::{Headers, Part};
use headwater_schema::{Frame, JsonOptions, KEY_ID_HEADER, RecordCodec, SchemaId, VALUE_ID_HEADER};

use crate::{Error, Registration, RegistryClient, ResolvedSchema, Result, topic_subject};

/// A key or value as JSON.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Decoded {
    /// The decoded data as one line of JSON.
    pub json: String,
    /// The schema id or schema GUID that the record refers to.
    pub id: SchemaId,
    /// The schema with which the key or value was written.
    pub schema: Arc<ResolvedSchema>,
}

fn header_name(part: Part) -> &'static str {
    match part {
        Part::Key => KEY_ID_HEADER,
        Part::Value => VALUE_ID_HEADER,
    }
}

/// The header that names the schema of the key or of the value, if the record has one.
pub fn id_header(part: Part, headers: &[(String, Option<Vec<u8>>)]) -> Option<&[u8]> {
    headers.iter().rfind(|(name, _)| name == header_name(part))?.1.as_deref()
}

/// Finds the schema id header of a key or value, like [`id_header`], among borrowed record headers.
pub fn header_in<'a>(
    part: Part,
    headers: impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)>,
) -> Option<&'a [u8]> {
    headers.filter(|(name, _)| *name == header_name(part).as_bytes()).last()?.1
}

impl RegistryClient {
    /// Converts a key or value to JSON, whatever its format. The schema is named by a prefix or by
    /// a header.
    ///
    /// The record's schema id is looked up in the registry's default context. Use
    /// [`Self::decode_from`] for records whose schemas may be in other contexts.
    pub async fn decode(
        &self,
        part: Part,
        data: &[u8],
        headers: &[(String, Option<Vec<u8>>)],
    ) -> Result<Decoded> {
        self.decode_frame(Frame::read(id_header(part, headers), data)?, JsonOptions::default())
            .await
    }

    /// [`Self::decode`] with options, for a record whose schema id has been read.
    pub async fn decode_frame(&self, frame: Frame<'_>, options: JsonOptions) -> Result<Decoded> {
        Decoded::new(self.schema(frame.id).await?, frame, options)
    }

    /// Converts a record key or value to JSON. Its schema id is looked up in the schema registry
    /// context of the topic's subject.
    pub async fn decode_from(
        &self,
        topic: &str,
        part: Part,
        frame: Frame<'_>,
        options: JsonOptions,
    ) -> Result<Decoded> {
        Decoded::new(self.schema_in(&topic_subject(topic, part), frame.id).await?, frame, options)
    }
}

impl Decoded {
    fn new(schema: Arc<ResolvedSchema>, frame: Frame<'_>, options: JsonOptions) -> Result<Self> {
        let (codec, record) = schema.codec()?.open(&frame)?;
        let mut json = String::new();
        codec.with_options(options).to_json(record, &mut json)?;
        Ok(Self { json, id: frame.id, schema })
    }
}

/// Where a record names its schema. Deserializers accept both.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum IdPlacement {
    /// The schema id precedes the key or value.
    #[default]
    Prefix,
    /// The record carries its schema's GUID in the header `__key_schema_id` or `__value_schema_id`.
    /// This requires Schema Registry version 8.
    Header,
}

/// Writes keys or values of one registered schema.
#[derive(Clone, Debug)]
pub struct Encoder {
    codec: RecordCodec,
    prefix: Vec<u8>,
    placement: IdPlacement,
    header: &'static str,
}

impl Encoder {
    /// Creates an encoder for a registered schema. `codec` is that schema's codec; for Protobuf,
    /// the codec of one of its messages.
    pub fn new(
        codec: RecordCodec,
        registration: Registration,
        part: Part,
        placement: IdPlacement,
    ) -> Result<Self> {
        let id = match (placement, registration.guid) {
            (IdPlacement::Prefix, _) => SchemaId::Id(registration.id),
            (IdPlacement::Header, Some(guid)) => SchemaId::Guid(guid),
            (IdPlacement::Header, None) => {
                return Err(Error::Config(
                    "The registry reports no GUID, so the schema cannot be named in a header."
                        .to_owned(),
                ));
            }
        };
        Ok(Self { prefix: codec.prefix(id), codec, placement, header: header_name(part) })
    }

    /// Returns the schema-specific codec with which this encoder serializes records.
    pub fn codec(&self) -> &RecordCodec {
        &self.codec
    }

    /// Serializes a record key or value from its JSON text, and adds the schema id.
    pub fn encode(&self, json: &str, headers: &mut Headers) -> Result<Vec<u8>> {
        self.frame(json.len(), headers, |out| Ok(self.codec.from_json(json, out)?))
    }

    /// Adds the schema id, as a prefix or a header, to the payload that `write` appends. `size`
    /// estimates the payload's length. After an error, `headers` is unchanged.
    #[inline]
    pub fn frame(
        &self,
        size: usize,
        headers: &mut Headers,
        write: impl FnOnce(&mut Vec<u8>) -> Result<()>,
    ) -> Result<Vec<u8>> {
        let mut out = Vec::with_capacity(self.prefix.len() + size);
        if self.placement == IdPlacement::Prefix {
            out.extend_from_slice(&self.prefix);
        }
        write(&mut out)?;
        // Remove any schema id header that was copied from another record, because it would take
        // precedence over the id prefix.
        headers.retain(|(name, _)| name != self.header);
        if self.placement == IdPlacement::Header {
            headers.push((self.header.to_owned(), Some(self.prefix.clone())));
        }
        Ok(out)
    }
}
