//! The format-independent part of the serializers for Rust types.

#[cfg(feature = "avro")]
pub mod avro;
#[cfg(feature = "json")]
pub mod json;
#[cfg(feature = "protobuf")]
pub mod protobuf;

use std::fmt;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use headwater_base::config::SubjectNameStrategy;
use headwater_client::typed::{
    AsyncDeserializer, AsyncSerializer, Deserializer, Field, FormatError, Headers, Part,
    Serializer, Unfit,
};
use headwater_schema::{Frame, RecordCodec, SchemaId};

use crate::cache::Cache;
use crate::{
    Encoder, Error, IdPlacement, Reference, RegistryClient, ResolvedSchema, Result, SchemaText,
    Version, block_on, id_header, topic_subject,
};

/// The most topics for which a serializer remembers its schema id.
const MAX_TOPICS: usize = 10_000;
const MAX_OWN_PREFIXES: usize = 16;

/// Which schema a serializer writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum SchemaSelection {
    /// The Rust type's schema, which is registered if it is new (`auto.register.schemas=true`).
    #[default]
    Register,
    /// Uses the schema derived from the Rust type, which must already be registered under the
    /// subject (`auto.register.schemas=false`).
    Lookup,
    /// The subject's latest version (`use.latest.version=true`). Values are converted to it, or
    /// checked against it.
    Latest,
}

mod sealed {
    use super::{RecordCodec, ResolvedSchema, Result};

    /// Converts between a Rust type and the records of one schema language.
    pub trait Mapping: Send + Sync {
        type Value;

        /// Serializes `value` to `out` with the Rust type's own schema, whose codec is `own`.
        fn write(&self, own: &RecordCodec, value: &Self::Value, out: &mut Vec<u8>) -> Result<()>;

        /// Deserializes a record into the Rust type. `schema` is the record's writer schema, and
        /// `writer` is its codec.
        fn read(
            &self,
            own: &super::OwnSchema,
            schema: &ResolvedSchema,
            writer: &RecordCodec,
            record: &[u8],
        ) -> Result<Self::Value>;

        /// A fast path for decoding a record that was written with the Rust type's own schema.
        /// Return `None` to fall back to [`Mapping::read`].
        fn read_own(&self, _record: &[u8]) -> Option<Self::Value> {
            None
        }
    }

    /// The schema of a Rust type.
    pub struct OwnSchema {
        pub schema: ResolvedSchema,
        /// The schema's codec; for Protobuf, that of the Rust type's message.
        pub codec: RecordCodec,
        /// The names of the schema's direct imports.
        pub imports: Vec<String>,
        /// All files that the schema imports, in dependency order.
        pub files: Vec<ImportedFile>,
    }

    pub struct ImportedFile {
        pub name: String,
        pub text: String,
        pub imports: Vec<String>,
    }
}
use sealed::{Mapping, OwnSchema};

impl OwnSchema {
    fn new(text: SchemaText) -> Result<Self> {
        let schema = ResolvedSchema::new(text, &[])?;
        Ok(Self { codec: schema.codec()?.clone(), schema, imports: Vec::new(), files: Vec::new() })
    }
}

/// The serializer and deserializer of one Rust type. Use it under the names `AvroSerde`,
/// `JsonSerde` and `ProtobufSerde`.
///
/// A serde can be the key or value format of an
/// [`AsyncTopic`](headwater_client::typed::AsyncTopic). It also works with a
/// [`TypedTopic`](headwater_client::typed::TypedTopic), with three limits: registry requests block
/// the thread, record headers are unavailable, and a registry failure is reported as an invalid
/// record.
pub struct Serde<M> {
    client: RegistryClient,
    mapping: Arc<M>,
    own: Arc<OwnSchema>,
    settings: Settings,
    /// The cached writers, one set for values and one for keys.
    writers: Arc<[Writers; 2]>,
    /// A lock-free cache of the schema ids that are known to identify the Rust type's own schema.
    /// It holds the first few that are seen, each as a topic and a wire-format prefix.
    own_prefixes: Arc<[OnceLock<OwnPrefix>; MAX_OWN_PREFIXES]>,
}

/// The cached wire-format prefix (magic byte and schema id) of the Rust type's own schema. It
/// applies to one topic only, because in another topic the same id may belong to a different schema
/// context.
struct OwnPrefix {
    topic: String,
    part: Part,
    bytes: [u8; 5],
}

struct Writers {
    /// The first topic that was serialized with a non-expiring schema id, and its writer. Most
    /// serializers use only one topic, and can then skip the locked cache.
    first: OnceLock<(String, Arc<Writer>)>,
    by_topic: Cache<String, Arc<Writer>>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Settings {
    strategy: SubjectNameStrategy,
    placement: IdPlacement,
    selection: SchemaSelection,
    normalize: bool,
    /// Whether this serde is for record keys rather than values. The synchronous serializer and
    /// deserializer traits have no parameter for that.
    is_for_keys: bool,
}

struct Writer {
    encoder: Encoder,
    /// Whether the registered schema differs from the Rust type's own, so that values must be
    /// converted to it or checked against it.
    converts: bool,
    expires: Option<Instant>,
    /// The size of the last record, as a guess for the next.
    last_size: AtomicUsize,
}

impl<M> Clone for Serde<M> {
    fn clone(&self) -> Self {
        Self {
            client: self.client.clone(),
            mapping: self.mapping.clone(),
            own: self.own.clone(),
            settings: self.settings,
            writers: self.writers.clone(),
            own_prefixes: self.own_prefixes.clone(),
        }
    }
}

impl<M> fmt::Debug for Serde<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Serde")
            .field("record", &self.own.codec.record_name())
            .field("settings", &self.settings)
            .finish_non_exhaustive()
    }
}

fn no_writers() -> Arc<[Writers; 2]> {
    Arc::new([(); 2].map(|()| Writers { first: OnceLock::new(), by_topic: Cache::new(MAX_TOPICS) }))
}

impl<M: Mapping> Serde<M> {
    fn with(client: &RegistryClient, mapping: M, own: OwnSchema) -> Self {
        Self {
            client: client.clone(),
            mapping: Arc::new(mapping),
            own: Arc::new(own),
            settings: Settings::default(),
            writers: no_writers(),
            own_prefixes: Arc::default(),
        }
    }

    fn changed(mut self, change: impl FnOnce(&mut Settings)) -> Self {
        change(&mut self.settings);
        Self { writers: no_writers(), own_prefixes: Arc::default(), ..self }
    }

    /// How subjects are named; by default `TOPIC-key` and `TOPIC-value`.
    #[must_use]
    pub fn subject_name_strategy(self, strategy: SubjectNameStrategy) -> Self {
        self.changed(|settings| settings.strategy = strategy)
    }

    /// Sets where serialized records carry their schema id: in a header or, by default, in a prefix
    /// of the payload.
    #[must_use]
    pub fn id_placement(self, placement: IdPlacement) -> Self {
        self.changed(|settings| settings.placement = placement)
    }

    /// Selects the schema that records are serialized with. By default it is the Rust type's own
    /// schema, which is registered automatically.
    #[must_use]
    pub fn schema_selection(self, selection: SchemaSelection) -> Self {
        self.changed(|settings| settings.selection = selection)
    }

    /// Registers and looks up the schema in its normal form (`normalize.schemas=true`).
    #[must_use]
    pub fn normalized(self) -> Self {
        self.changed(|settings| settings.normalize = true)
    }

    /// Configures this serde for record keys instead of values. This is needed for a `TypedTopic`,
    /// but not for an `AsyncTopic`.
    #[must_use]
    pub fn for_keys(self) -> Self {
        self.changed(|settings| settings.is_for_keys = true)
    }

    /// The schema of the Rust type.
    pub fn schema(&self) -> &ResolvedSchema {
        &self.own.schema
    }

    fn first_writer(&self, field: Field<'_>) -> Option<&Writer> {
        let (topic, writer) = self.writers[usize::from(field.part == Part::Key)].first.get()?;
        (topic == field.topic).then_some(writer)
    }

    async fn write(
        &self,
        field: Field<'_>,
        value: &M::Value,
        headers: &mut Headers,
    ) -> Result<Vec<u8>> {
        if let Some(writer) = self.first_writer(field) {
            return self.write_with(writer, value, headers);
        }
        let Writers { first, by_topic: writers } =
            &self.writers[usize::from(field.part == Part::Key)];
        let writer = match writers
            .get(field.topic)
            .filter(|it| it.expires.is_none_or(|at| Instant::now() < at))
        {
            Some(writer) => writer,
            None => {
                let writer = Arc::new(Box::pin(self.writer(field)).await?);
                writers.insert(field.topic.to_owned(), Arc::clone(&writer), 0);
                if writer.expires.is_none() {
                    first.get_or_init(|| (field.topic.to_owned(), Arc::clone(&writer)));
                }
                writer
            }
        };
        self.write_with(&writer, value, headers)
    }

    #[inline]
    fn write_with(
        &self,
        writer: &Writer,
        value: &M::Value,
        headers: &mut Headers,
    ) -> Result<Vec<u8>> {
        let size = writer.last_size.load(Ordering::Relaxed);
        let bytes = writer.encoder.frame(size.min(4096) + 16, headers, |out| {
            if !writer.converts {
                return self.mapping.write(&self.own.codec, value, out);
            }
            let mut record = Vec::new();
            let target = writer.encoder.codec();
            self.mapping.write(&self.own.codec, value, &mut record)?;
            if target.kind() == crate::SchemaType::Avro {
                return Ok(target.resolve(&self.own.codec, &record, out)?);
            }
            Ok(target.validate(&record).map(|()| out.extend(record))?)
        })?;
        writer.last_size.store(bytes.len(), Ordering::Relaxed);
        Ok(bytes)
    }

    async fn writer(&self, field: Field<'_>) -> Result<Writer> {
        let Settings { strategy, placement, selection, .. } = self.settings;
        let name = self.own.codec.record_name();
        let subject =
            strategy.subject(field.topic, field.part == Part::Key, name).ok_or_else(|| {
                Error::Schema(
                "The subject name strategy needs a schema with a name; for JSON Schema that is its \
                 title."
                    .to_owned(),
            )
            })?;

        let mut codec = self.own.codec.clone();
        let mut converts = false;
        let mut expires = None;
        let registration = match selection {
            SchemaSelection::Latest => {
                let latest = self.client.version(&subject, Version::Latest).await?;
                let schema = self.client.resolve_in(&latest.subject, latest.schema).await?;
                self.check_format(&schema)?;
                codec = match name.filter(|_| schema.format() == crate::SchemaType::Protobuf) {
                    Some(message) => schema.codec()?.with_message(message)?,
                    None => schema.codec()?.clone(),
                };
                converts = !self.own.schema.is_same(&schema);
                expires = Instant::now().checked_add(self.client.latest_ttl());
                latest.registration
            }
            SchemaSelection::Register => {
                self.client
                    .register(&subject, &self.with_references().await?, self.settings.normalize)
                    .await?
            }
            SchemaSelection::Lookup => {
                self.client
                    .lookup(&subject, &self.with_references().await?, self.settings.normalize)
                    .await?
                    .registration
            }
        };

        Ok(Writer {
            encoder: Encoder::new(codec, registration, field.part, placement)?,
            converts,
            expires,
            last_size: 0.into(),
        })
    }

    /// Returns the Rust type's schema with a registry reference for each imported file. An import
    /// is looked up, or registered, under its path as the subject name.
    async fn with_references(&self) -> Result<SchemaText> {
        let mut known: Vec<Reference> = Vec::new();
        let text = |text: &str, imports: &[String], known: &[Reference]| SchemaText {
            references: imports
                .iter()
                .filter_map(|name| known.iter().find(|it| it.name == *name).cloned())
                .collect(),
            ..SchemaText::new(self.own.schema.format(), text)
        };
        for file in &self.own.files {
            let schema = text(&file.text, &file.imports, &known);
            if self.settings.selection == SchemaSelection::Register {
                self.client.register(&file.name, &schema, self.settings.normalize).await?;
            }
            let version =
                self.client.lookup(&file.name, &schema, self.settings.normalize).await?.version;
            known.push(Reference { name: file.name.clone(), subject: file.name.clone(), version });
        }
        Ok(text(self.own.schema.parsed().canonical(), &self.own.imports, &known))
    }

    /// The fast path for a record that was written with the Rust type's own schema, which needs no
    /// registry lookup. `None` for any other record.
    #[inline]
    fn read_own(&self, field: Field<'_>, bytes: &[u8]) -> Option<M::Value> {
        self.mapping.read_own(bytes.strip_prefix(self.own_prefix(field)?)?)
    }

    #[inline]
    fn own_prefix(&self, field: Field<'_>) -> Option<&[u8; 5]> {
        let mut known = self.own_prefixes.iter().map_while(OnceLock::get);
        known.find(|it| it.part == field.part && it.topic == field.topic).map(|it| &it.bytes)
    }

    /// Builds the serialization context for the synchronous serializer and deserializer traits: the
    /// topic, and whether this serde handles keys or values.
    fn field<'a>(&self, topic: &'a str) -> Field<'a> {
        Field::new(topic, if self.settings.is_for_keys { Part::Key } else { Part::Value })
    }

    async fn read(
        &self,
        field: Field<'_>,
        header: Option<&[u8]>,
        bytes: &[u8],
    ) -> Result<M::Value> {
        let frame = Frame::read(header, bytes)?;
        let subject = self.settings.strategy.subject(
            field.topic,
            field.part == Part::Key,
            self.own.codec.record_name(),
        );
        let subject = subject.unwrap_or_else(|| topic_subject(field.topic, field.part));
        let schema = self.client.schema_in(&subject, frame.id).await?;
        self.check_format(&schema)?;
        if self.own_prefix(field).is_none()
            && let Some(free) = self.own_prefixes.iter().find(|it| it.get().is_none())
            && let (None, SchemaId::Id(_), Some(prefix)) = (header, frame.id, bytes.first_chunk())
            && self.own.schema.is_same(&schema)
        {
            free.get_or_init(|| OwnPrefix {
                topic: field.topic.to_owned(),
                part: field.part,
                bytes: *prefix,
            });
        }
        let (writer, record) = schema.codec()?.open(&frame)?;
        self.mapping.read(&self.own, &schema, &writer, record)
    }

    fn check_format(&self, schema: &ResolvedSchema) -> Result<()> {
        let found = schema.format();
        let expected = self.own.schema.format();
        if found == expected {
            return Ok(());
        }
        Err(Error::Schema(format!(
            "The registered schema is {}, not {}.",
            found.as_str(),
            expected.as_str()
        )))
    }
}

impl<M: Mapping<Value: Sync>> AsyncSerializer<M::Value> for Serde<M> {
    async fn encode(
        &self,
        field: Field<'_>,
        value: &M::Value,
        headers: &mut Headers,
    ) -> std::result::Result<Vec<u8>, FormatError> {
        Ok(self.write(field, value, headers).await?)
    }
}

impl<M: Mapping> AsyncDeserializer<M::Value> for Serde<M> {
    async fn decode(
        &self,
        field: Field<'_>,
        bytes: &[u8],
        headers: &Headers,
    ) -> std::result::Result<M::Value, FormatError> {
        let header = id_header(field.part, headers);
        if let Some(value) = header.is_none().then(|| self.read_own(field, bytes)).flatten() {
            return Ok(value);
        }
        Ok(self.read(field, header, bytes).await?)
    }
}

impl<M: Mapping> Serializer<M::Value> for Serde<M> {
    fn serialize(&self, topic: &str, value: &M::Value) -> std::result::Result<Vec<u8>, Unfit> {
        if self.settings.placement == IdPlacement::Header {
            return Err(Unfit("A schema id in a header needs an AsyncTopic.".to_owned()));
        }
        let field = self.field(topic);
        let written = match self.first_writer(field) {
            Some(writer) => self.write_with(writer, value, &mut Headers::new()),
            None => block_on(self.write(field, value, &mut Headers::new())),
        };
        written.map_err(|error| Unfit(error.to_string()))
    }
}

impl<M: Mapping> Deserializer<M::Value> for Serde<M> {
    #[inline]
    fn deserialize(&self, topic: &str, bytes: &[u8]) -> std::result::Result<M::Value, Unfit> {
        let field = self.field(topic);
        match self.read_own(field, bytes) {
            Some(value) => Ok(value),
            None => {
                block_on(self.read(field, None, bytes)).map_err(|error| Unfit(error.to_string()))
            }
        }
    }
}

fn unfit<T>(error: impl fmt::Display) -> Error {
    Error::Record(format!(
        "Cannot convert between the record and {}: {error}",
        std::any::type_name::<T>()
    ))
}
