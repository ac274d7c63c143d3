//! Registers and fetches schemas, and frames records with their ids.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Weak};

use headwater_connect_data::loss::Loss;
use headwater_connect_data::{
    ConnectError, ErrorKind, Properties, Result, Schema, SchemaAndValue, SchemaCache, Written, json,
};
use headwater_serdes::{
    Frame, Part, RecordCodec, RecordError, RegistryClient, ResolvedSchema, SchemaId, SchemaText,
    SchemaType, Version, topic_subject,
};

use crate::losses::{LossRules, ReadLosses};
use crate::protobuf::{Numbers, UsedNumbers};
use crate::settings::{Options, Selection};
use crate::{avro, json_schema, protobuf};

/// The maximum number of entries in each of the converter's caches. A full cache is cleared.
const MAX_CACHED: usize = 4096;

/// Converts the keys, or the values, of one task.
pub struct RegistryConverter {
    format: SchemaType,
    is_key: bool,
    options: Options,
    client: RegistryClient,
    /// Cached serialization targets, by Connect schema identity and then by topic.
    targets: SchemaCache<BTreeMap<String, Arc<Target>>>,
    /// A cache of the schemas to serialize with, keyed by topic and schema text. It serves
    /// schemaless values, and Connect schemas that are equal but are separate objects.
    targets_by_text: HashMap<(String, String), Arc<Target>>,
    /// Cached readers, by the address of the parsed schema, because a schema id differs in meaning
    /// between contexts.
    readers: HashMap<usize, Readers>,
    /// The readers for [`Self::read_back`], whose schemas need not be registered.
    own_readers: SchemaCache<Reader>,
    loss_rules: LossRules,
    /// Those of the last record that was read, if [`Self::watch_reads`] was called.
    read_losses: Option<ReadLosses>,
}

struct Readers {
    /// A weak reference that keeps the schema's memory allocated. The cache is keyed by that memory
    /// address, so another schema must not reuse it.
    _schema: Weak<ResolvedSchema>,
    /// The schema's readers by record name. Only a Protobuf schema can have more than one.
    by_name: Vec<(Option<String>, Reader)>,
}

/// The registered schema that records are written with.
struct Target {
    prefix: Vec<u8>,
    codec: RecordCodec,
    /// The record's own Avro schema, if it differs from the registered one.
    own: Option<RecordCodec>,
    numbers: Numbers,
}

enum Reader {
    Avro(avro::Reader),
    Protobuf(protobuf::Reader),
    Json(json_schema::Reader),
    /// It leaves the JSON to the sink, with the schema if that has logical types.
    Text(Option<Schema>),
}

fn failure(error: headwater_serdes::Error) -> ConnectError {
    let message = format!("Schema Registry: {error}");
    match error {
        headwater_serdes::Error::Unavailable(_) => ConnectError::retriable(message),
        headwater_serdes::Error::Config(_) => ConnectError::config(message),
        _ if error.is_bad_data() => ConnectError::data(message),
        _ => ConnectError::fatal(message),
    }
    .with_source(error)
}

fn bad_record(error: RecordError) -> ConnectError {
    ConnectError::from_source(ErrorKind::Data, error)
}

impl RegistryConverter {
    pub(crate) fn new(format: SchemaType, properties: &Properties, is_key: bool) -> Result<Self> {
        Ok(Self {
            format,
            is_key,
            options: Options::parse(format, properties, is_key)?,
            client: RegistryClient::from_properties(properties).map_err(failure)?,
            targets: SchemaCache::default(),
            targets_by_text: HashMap::new(),
            readers: HashMap::new(),
            own_readers: SchemaCache::default(),
            loss_rules: LossRules::new(format == SchemaType::Protobuf, properties),
            read_losses: None,
        })
    }

    /// Makes [`Self::deserialize`] look for [`Self::read_losses`], which parses JSON twice.
    pub fn watch_reads(&mut self) {
        self.read_losses = Some(ReadLosses::default());
    }

    /// What the last call of [`Self::deserialize`] has lost of its record.
    #[must_use]
    pub fn read_losses(&self) -> ReadLosses {
        self.read_losses.unwrap_or_default()
    }

    /// Adds what [`Self::serialize`] would lose of `data`.
    pub fn report_write_losses(&self, data: &SchemaAndValue, losses: &mut Vec<Loss>) {
        self.loss_rules.report_write(&data.value, losses);
    }

    /// Serializes `data` and appends it to `out`, preceded by its schema id. After an error, `out`
    /// may end with partial output.
    pub async fn serialize(
        &mut self,
        topic: &str,
        data: &SchemaAndValue,
        out: &mut Vec<u8>,
    ) -> Result<Written> {
        let schema = data.schema.as_ref();
        if data.value.is_null() {
            return Ok(Written::Null);
        }

        let target = match schema.and_then(|schema| self.targets.get(schema)?.get(topic)) {
            Some(target) => target,
            None => &Box::pin(self.target(topic, schema)).await?,
        };
        out.extend_from_slice(&target.prefix);
        let start = out.len();
        self.write(data, &target.numbers, out)?;

        if let Some(own) = &target.own {
            let record = out.split_off(start);
            target.codec.resolve(own, &record, out).map_err(bad_record)?;
        }
        if self.options.validates_json {
            target.codec.validate(&out[start..]).map_err(bad_record)?;
        }
        Ok(Written::Bytes)
    }

    /// Returns what a consumer would read if `data` were written to `topic`, and registers nothing.
    pub async fn read_back(
        &mut self,
        topic: &str,
        data: &SchemaAndValue,
    ) -> Result<SchemaAndValue> {
        let mut bytes = Vec::new();
        if data.value.is_null() {
            return Ok(SchemaAndValue::NULL);
        }
        if let Selection::Latest { .. } | Selection::Id { .. } = self.options.selection {
            let written = self.serialize(topic, data, &mut bytes).await?;
            let bytes = (written == Written::Bytes).then_some(&bytes[..]);
            return self.deserialize(topic, bytes, None).await;
        }

        let schema = data.schema.as_ref();
        if let Some(reader) = schema.and_then(|schema| self.own_readers.get(schema)) {
            self.write(data, Numbers::BY_POSITION, &mut bytes)?;
            return reader.read(&bytes, None);
        }

        let text = SchemaText::new(self.format, self.schema_text(schema, &self.options)?);
        let own = self.client.resolve(text).await.map_err(failure)?;
        let reader = self.reader(&own, own.codec().map_err(failure)?)?;
        self.write(data, Numbers::BY_POSITION, &mut bytes)?;
        let read = reader.read(&bytes, None);
        if let Some(schema) = schema {
            self.own_readers.insert(schema, reader);
        }
        read
    }

    /// Appends a value in its own schema, without a schema id.
    fn write(&self, data: &SchemaAndValue, numbers: &Numbers, out: &mut Vec<u8>) -> Result<()> {
        match (self.format, data.schema.as_ref()) {
            (SchemaType::Avro, schema) => avro::write(out, schema, &data.value, &self.options),
            (SchemaType::Protobuf, Some(schema)) => {
                protobuf::write(out, schema, &data.value, numbers, &self.options)
            }
            (_, schema) => json::write(out, schema, &data.value, self.options.json),
        }
    }

    fn schema_text(&self, schema: Option<&Schema>, options: &Options) -> Result<String> {
        Ok(match (self.format, schema) {
            (SchemaType::Avro, _) => avro::schema_text(schema, options)?,
            (SchemaType::Protobuf, Some(schema)) => {
                protobuf::schema_text(schema, options, &UsedNumbers::default())?.0
            }
            (SchemaType::Json, Some(schema)) => json_schema::schema_text(schema, options)?,
            (format, None) => {
                return Err(ConnectError::data(format!(
                    "A value without a schema cannot be written as {}",
                    format.as_str()
                )));
            }
        })
    }

    async fn target(&mut self, topic: &str, schema: Option<&Schema>) -> Result<Arc<Target>> {
        let key = (topic.to_owned(), self.schema_text(schema, &self.options)?);
        let target = match self.targets_by_text.get(&key) {
            Some(target) => Arc::clone(target),
            None => Arc::new(self.select_either_form(topic, schema, &key.1).await?),
        };
        if self.targets_by_text.len() >= MAX_CACHED {
            self.targets_by_text.clear();
            self.targets = SchemaCache::default();
        }
        self.targets_by_text.insert(key, Arc::clone(&target));
        if let Some(schema) = schema {
            let mut by_topic = self.targets.get(schema).cloned().unwrap_or_default();
            by_topic.insert(topic.to_owned(), Arc::clone(&target));
            self.targets.insert(schema, by_topic);
        }
        Ok(target)
    }

    /// A subject may have a Protobuf schema without the names of time types, which is how
    /// Confluent's converter registers it. That form is used if the subject lacks `text` and cannot
    /// get it, because it is read-only or the converter only looks schemas up.
    async fn select_either_form(
        &self,
        topic: &str,
        schema: Option<&Schema>,
        text: &str,
    ) -> Result<Target> {
        let used = self.used_numbers(topic, text).await.map_err(failure)?;
        let form = |options: &Options| match (self.format, schema) {
            (SchemaType::Protobuf, Some(schema)) => protobuf::schema_text(schema, options, &used),
            _ => Ok((self.schema_text(schema, options)?, Numbers::default())),
        };

        let (text, numbers) = form(&self.options)?;
        let selected = self.select(topic, &text, numbers).await;
        if let Err(headwater_serdes::Error::Refused { status: 404 | 422, .. }) = selected {
            let (unnamed, numbers) = form(&Options { names_time_types: false, ..self.options })?;
            if unnamed != text {
                return self.select(topic, &unnamed, numbers).await.map_err(failure);
            }
        }
        selected.map_err(|error| match error {
            headwater_serdes::Error::Refused { status: 409, .. } => {
                let part = if self.is_key { "key" } else { "value" };
                failure(error).context(format_args!(
                    "The record has a new schema. To register it although it is incompatible, set \
                     {part}.converter.allow.incompatible.schemas=true"
                ))
            }
            error => failure(error),
        })
    }

    /// The field numbers that a new Protobuf schema has to keep. `text` has them by position, which
    /// stays right if the subject has that form, so that no key changes its bytes.
    async fn used_numbers(&self, topic: &str, text: &str) -> headwater_serdes::Result<UsedNumbers> {
        let mut used = UsedNumbers::default();
        let is_chosen = !matches!(self.options.selection, Selection::Register | Selection::Lookup);
        if self.format != SchemaType::Protobuf || is_chosen {
            return Ok(used);
        }

        let client = &self.client;
        let own = client.resolve(SchemaText::new(self.format, text)).await?;
        let subject = self.subject(topic, &own)?;
        let versions = match client.lookup(&subject, own.source(), self.options.normalizes).await {
            Err(headwater_serdes::Error::Refused { status: 404, .. }) => {
                client.versions(&subject).await
            }
            outcome => outcome.map(|_| Vec::new()),
        };
        let versions = match versions {
            // The subject is new, or the converter may only register in it.
            Err(headwater_serdes::Error::Refused { status: 403 | 404, .. }) => Vec::new(),
            versions => versions?,
        };

        for version in versions.into_iter().rev() {
            let id = client.version(&subject, Version::Number(version)).await?.registration.id;
            let registered = client.schema_in(&subject, SchemaId::Id(id)).await?;
            used.add_earlier(&registered.codec()?.protobuf_messages().unwrap_or_default());
        }
        Ok(used)
    }

    fn subject(&self, topic: &str, own: &ResolvedSchema) -> headwater_serdes::Result<String> {
        let subject = self.options.strategy.subject(topic, self.is_key, own.codec()?.record_name());
        subject.ok_or_else(|| {
            headwater_serdes::Error::Schema(
                "The subject name strategy needs a schema with a name".to_owned(),
            )
        })
    }

    async fn register(&self, subject: &str, schema: &SchemaText) -> headwater_serdes::Result<i32> {
        let Options { normalizes, allows_incompatible, .. } = self.options;
        match self.client.register(subject, schema, normalizes).await {
            Err(headwater_serdes::Error::Refused { status: 409, .. }) if allows_incompatible => {
                self.client.set_compatibility_level(subject, "NONE").await?;
                Ok(self.client.register(subject, schema, normalizes).await?.id)
            }
            outcome => Ok(outcome?.id),
        }
    }

    async fn select(
        &self,
        topic: &str,
        text: &str,
        numbers: Numbers,
    ) -> headwater_serdes::Result<Target> {
        let client = &self.client;
        let normalizes = self.options.normalizes;
        let own = client.resolve(SchemaText::new(self.format, text)).await?;
        let subject = self.subject(topic, &own)?;

        let (id, is_strict) = match self.options.selection {
            Selection::Register => (self.register(&subject, own.source()).await?, None),
            Selection::Lookup => {
                (client.lookup(&subject, own.source(), normalizes).await?.registration.id, None)
            }
            Selection::Latest { is_strict } => {
                (client.version(&subject, Version::Latest).await?.registration.id, Some(is_strict))
            }
            Selection::Id { id, is_strict } => (id, Some(is_strict)),
        };
        let id = SchemaId::Id(id);
        let Some(is_strict) = is_strict else {
            return Ok(Target {
                prefix: own.codec()?.prefix(id),
                codec: own.codec()?.clone(),
                own: None,
                numbers,
            });
        };

        let selected = client.schema_in(&subject, id).await?;
        let problems =
            if is_strict { selected.parsed().incompatibilities(own.parsed()) } else { Vec::new() };
        if selected.format() != self.format || !problems.is_empty() {
            let reason = problems.first().map_or("it has another format".to_owned(), |problem| {
                problem.description("selected", "own")
            });
            return Err(headwater_serdes::Error::Schema(format!(
                "The schema {id} cannot read the record's schema: {reason}"
            )));
        }

        let codec = selected.codec()?;
        let own = own.codec()?;
        let message = own.record_name().and_then(|name| codec.with_message(name).ok());
        let codec = message.unwrap_or_else(|| codec.clone());
        Ok(Target {
            prefix: codec.prefix(id),
            codec,
            own: (self.format == SchemaType::Avro).then(|| own.clone()),
            numbers,
        })
    }

    /// Deserializes a key or value with its registered schema. `id_header` is the record's
    /// `__key_schema_id` or `__value_schema_id` header, if any.
    pub async fn deserialize(
        &mut self,
        topic: &str,
        bytes: Option<&[u8]>,
        id_header: Option<&[u8]>,
    ) -> Result<SchemaAndValue> {
        self.read_losses = self.read_losses.map(|_| ReadLosses::default());
        let Some(bytes) = bytes else { return Ok(SchemaAndValue::NULL) };
        let frame = match Frame::read(id_header, bytes) {
            Err(_) if self.options.keeps_json_text => return json_schema::as_text(bytes, None),
            frame => frame.map_err(bad_record)?,
        };

        let subject = topic_subject(topic, if self.is_key { Part::Key } else { Part::Value });
        let registered = self.client.schema_in(&subject, frame.id).await.map_err(failure)?;
        if registered.format() != self.format {
            let found = registered.format().as_str();
            let expected = self.format.as_str();
            return Err(ConnectError::data(format!(
                "The record has the {found} schema {}, but the converter reads {expected}",
                frame.id
            )));
        }

        let (codec, record) =
            registered.codec().map_err(failure)?.open(&frame).map_err(bad_record)?;
        if self.format != SchemaType::Json || self.options.validates_json {
            codec.validate(record).map_err(bad_record)?;
        }

        let name = codec.record_name();
        let address = Arc::as_ptr(&registered).addr();
        let cached = self
            .readers
            .get(&address)
            .and_then(|readers| readers.by_name.iter().find(|(known, _)| known.as_deref() == name));
        if let Some((_, reader)) = cached {
            return reader.read(record, self.read_losses.as_mut());
        }

        let reader = self
            .reader(&registered, &codec)
            .map_err(|error| error.context(format_args!("Schema {}", frame.id)))?;
        let data = reader.read(record, self.read_losses.as_mut());

        if self.readers.len() >= MAX_CACHED {
            self.readers.clear();
        }
        let no_readers = || Readers { _schema: Arc::downgrade(&registered), by_name: Vec::new() };
        self.readers
            .entry(address)
            .or_insert_with(no_readers)
            .by_name
            .push((name.map(str::to_owned), reader));
        data
    }

    fn reader(&self, registered: &ResolvedSchema, codec: &RecordCodec) -> Result<Reader> {
        let parsed = registered.parsed();
        Ok(match self.format {
            SchemaType::Avro => Reader::Avro(avro::Reader::new(parsed, &self.options)?),
            SchemaType::Protobuf => Reader::Protobuf(protobuf::Reader::new(codec, &self.options)?),
            SchemaType::Json => {
                let references = registered.dependencies().iter().cloned().collect();
                let (text, options) = (parsed.canonical(), &self.options);
                match options.keeps_json_text {
                    true => Reader::Text(json_schema::logical_types(text, &references, options)?),
                    false => Reader::Json(json_schema::Reader::new(text, &references, options)?),
                }
            }
        })
    }
}

impl Reader {
    fn read(&self, record: &[u8], losses: Option<&mut ReadLosses>) -> Result<SchemaAndValue> {
        match self {
            Self::Avro(reader) => reader.read(record),
            Self::Text(schema) => json_schema::as_text(record, schema.clone()),
            Self::Protobuf(reader) => {
                reader.read(record, losses.unwrap_or(&mut Default::default()))
            }
            Self::Json(reader) => {
                let data = reader.read(record)?;
                losses.into_iter().for_each(|losses| reader.find_losses(record, losses));
                Ok(data)
            }
        }
    }
}
