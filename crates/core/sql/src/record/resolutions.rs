//! Resolves the columns of a key or value with each schema that its records have, and keeps the
//! results.

use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use headwater_schema::SchemaId;
use headwater_topology::{self as topology, FormatError};

use crate::error::Error;
use crate::format::correction::{Action, Correction};
use crate::format::json_envelope::Envelope;
use crate::format::json_logical::{JsonResolution, JsonShape};
use crate::format::json_schema::Subschema;
use crate::format::path::ColumnPath;
use crate::format::registry::Model;
use crate::format::resolution::{Resolution, SchemaNode};
use crate::format::{Format, FormatSpec, WriterSchema, find_field, subject};
use crate::host::Host;
use crate::types::{Field, Type};

/// The evidence from which a column counts as removed from a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColumnRemoval {
    /// The newest record lacks it. That also occurs while producers are upgraded to add it.
    Written,
    /// The subject's latest version lacks it too.
    Registered,
}

/// A map that is emptied when it is full.
pub(super) struct Cache<K, V, const MAX_ENTRIES: usize>(Mutex<BTreeMap<K, V>>);

impl<K: Ord, V: Clone, const MAX_ENTRIES: usize> Cache<K, V, MAX_ENTRIES> {
    pub fn new() -> Self {
        Cache(Mutex::default())
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(key).cloned()
    }

    pub fn insert(&self, key: K, value: V) -> V {
        let mut entries = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if entries.len() >= MAX_ENTRIES {
            entries.clear();
        }
        entries.insert(key, value.clone());
        value
    }
}

/// A map of the first few keys, which is read without a lock.
pub(super) struct FirstEntries<K, V>([OnceLock<(K, V)>; 16]);

impl<K: Copy + Eq, V> FirstEntries<K, V> {
    pub fn new() -> Self {
        FirstEntries(Default::default())
    }

    #[inline]
    pub fn get(&self, key: K) -> Option<&V> {
        let mut entries = self.0.iter().map_while(OnceLock::get);
        entries.find(|(known, _)| *known == key).map(|(_, value)| value)
    }

    /// `None` if the map is full.
    #[inline]
    pub fn get_or_insert(&self, key: K, value: impl Fn() -> V) -> Option<&V> {
        let mut entries = self.0.iter().map(|entry| entry.get_or_init(|| (key, value())));
        entries.find(|(known, _)| *known == key).map(|(_, value)| value)
    }
}

/// How to read the records that have one schema in Kafka Connect's JSON envelope.
pub(super) struct EnvelopeResolution {
    pub payload: JsonResolution,
    /// The positions of the columns that read the envelope's own members SCHEMA and PAYLOAD.
    pub outer_columns: Vec<usize>,
}

pub(super) struct Resolutions {
    spec: FormatSpec,
    record_type: Type,
    /// The path of an unwrapped column; otherwise empty.
    root: ColumnPath,
    wanted: Vec<bool>,
    host: Arc<dyn Host>,
    /// The host has them too, but in a cache that all queries share, and by subject.
    schemas: Cache<SchemaId, Arc<WriterSchema>, 16>,
    /// The entries have the schema's id and the index of its Protobuf message as their key.
    binary: Cache<(SchemaId, usize), Arc<Resolution>, 1_000>,
    json: Cache<SchemaId, Arc<JsonResolution>, 1_000>,
    /// The entries have the schema's text as their key, and are `None` for records that are read
    /// as plain JSON.
    envelopes: Cache<String, Option<Arc<EnvelopeResolution>>, 32>,
    /// The number of JSON_SR records that were read while the registry failed.
    unchecked_records: AtomicU64,
}

fn unavailable(error: Error) -> FormatError {
    FormatError::Unavailable(error.message)
}

impl Resolutions {
    /// `wanted` says whether the query uses each column, and is empty if it uses all.
    pub fn new(
        spec: &FormatSpec,
        columns: &[Field],
        wanted: &[bool],
        host: &Arc<dyn Host>,
    ) -> Resolutions {
        let field = |Field { name, ty }: &Field| {
            let renamed = spec.field_names.get(name).filter(|_| spec.format == Format::Avro);
            Field::new(renamed.unwrap_or(name), ty.clone())
        };

        Resolutions {
            spec: spec.clone(),
            record_type: spec.record_type(&Vec::from_iter(columns.iter().map(field))),
            root: match columns {
                [only] if spec.unwrapped => ColumnPath::default().child(0, &only.name),
                _ => ColumnPath::default(),
            },
            wanted: wanted.to_vec(),
            host: host.clone(),
            schemas: Cache::new(),
            binary: Cache::new(),
            json: Cache::new(),
            envelopes: Cache::new(),
            unchecked_records: AtomicU64::new(0),
        }
    }

    /// Removes the corrections of unused columns. Conversions stay, so that the same records are
    /// unreadable for every query.
    fn keep_wanted(&self, corrections: &mut Vec<Correction>) {
        corrections.retain(|it| {
            it.path.is_wanted(&self.wanted) || matches!(it.action, Action::Convert(..))
        });
    }

    /// The schema with this id; `None` if the registry has none.
    pub fn schema(
        &self,
        field: topology::Field<'_>,
        id: SchemaId,
    ) -> Result<Option<Arc<WriterSchema>>, FormatError> {
        if let Some(known) = self.schemas.get(&id) {
            return Ok(Some(known));
        }
        let found = self.host.schema(&subject(field.topic, field.part), id).map_err(unavailable)?;
        Ok(found.map(|schema| self.schemas.insert(id, schema)))
    }

    /// The resolution of an Avro schema or a Protobuf message.
    pub fn of_binary(
        &self,
        field: topology::Field<'_>,
        id: SchemaId,
        writer: SchemaNode<'_>,
    ) -> Result<Arc<Resolution>, FormatError> {
        let (SchemaNode::Avro(_, index) | SchemaNode::Protobuf(_, index)) = writer;
        if let Some(known) = self.binary.get(&(id, index)) {
            return Ok(known);
        }

        // The schema from which the columns were taken is preferred to all other versions.
        let subject = &subject(field.topic, field.part);
        let own = self.spec.schema_id.map(|id| self.host.schema(subject, SchemaId::Id(id)));
        let own = own.transpose().map_err(unavailable)?.flatten();
        let own = own.as_ref().and_then(|own| own.root(self.spec.schema_name.as_deref()));

        let name = format!("The schema {id} of {subject}");
        let resolve = |others: &[Arc<WriterSchema>]| {
            let others = others.iter().filter_map(|other| other.version_of(writer));
            let readers: Vec<_> = own.into_iter().chain(others).collect();
            let mut resolution = Resolution::new(
                writer,
                &readers,
                (&self.root, &self.record_type),
                &name,
                &self.wanted,
            );
            self.keep_wanted(&mut resolution.corrections);
            resolution
        };

        let mut resolution = resolve(&[]);
        if resolution.corrections.iter().any(|it| matches!(it.action, Action::Fill { .. })) {
            resolution = resolve(&self.host.versions(subject).map_err(unavailable)?);
        }
        Ok(self.binary.insert((id, index), Arc::new(resolution)))
    }

    /// The resolution of a JSON Schema; `None` if the record is to be read as plain JSON.
    pub fn of_json_schema(
        &self,
        field: topology::Field<'_>,
        id: SchemaId,
    ) -> Result<Option<Arc<JsonResolution>>, FormatError> {
        if let Some(known) = self.json.get(&id) {
            return Ok(Some(known));
        }

        // Without times and decimals the schema only shows missing fields. A query then goes on
        // while the registry fails, and asks it at growing intervals.
        let is_logical = |ty: &Type| ty.is_temporal() || matches!(ty, Type::Decimal { .. });
        let is_needed = self.record_type.contains(&is_logical);
        let unchecked = self.unchecked_records.load(Ordering::Relaxed);
        let subject = subject(field.topic, field.part);
        let found = (is_needed || unchecked == 0 || unchecked.is_power_of_two())
            .then(|| self.host.schema(&subject, id));
        let schema = match found {
            Some(Ok(schema)) => schema,
            Some(Err(error)) if is_needed => return Err(unavailable(error)),
            _ => {
                self.unchecked_records.fetch_add(1, Ordering::Relaxed);
                return Ok(None);
            }
        };
        self.unchecked_records.store(0, Ordering::Relaxed);

        let Some(Model::Json(root)) = schema.as_ref().map(|schema| &schema.0) else {
            return Ok(None);
        };
        let resolution =
            self.of_shape(Subschema::root(root), &format!("The schema {id} of {subject}"));
        Ok(Some(self.json.insert(id, Arc::new(resolution))))
    }

    /// The used columns that the schema in use lacks, although another version has them. That is
    /// the schema of the `newest` record, or else the latest version. The two differ after a
    /// migration is reverted, because a producer then uses an earlier version again.
    pub fn removed_columns(
        &self,
        subject: &str,
        removal: ColumnRemoval,
        newest: &dyn Fn() -> Result<Option<SchemaId>, Error>,
    ) -> Result<BTreeSet<String>, Error> {
        // Reading all versions takes two requests for each, and is rarely needed.
        let Some((_, latest)) = self.host.latest_schema(subject)? else {
            return Ok(BTreeSet::new());
        };
        let latest = WriterSchema::new(&latest)?;
        let not_in_latest = self.missing_columns(&latest, &[]).unwrap_or_default();
        if removal == ColumnRemoval::Registered && not_in_latest.is_empty() {
            return Ok(BTreeSet::new());
        }

        let versions = self.host.versions(subject)?;
        let missing =
            Vec::from_iter(versions.iter().filter_map(|it| self.missing_columns(it, &[])));
        let is_suspect = |column: &String| {
            missing.iter().any(|columns| !columns.contains(column))
                && (removal == ColumnRemoval::Written || not_in_latest.contains(column))
        };
        if !missing.iter().flatten().any(is_suspect) {
            return Ok(BTreeSet::new());
        }

        let written = newest()?.map(|id| self.host.schema(subject, id)).transpose()?.flatten();
        let in_use = written.as_deref().unwrap_or(&latest);
        let mut removed = self.missing_columns(in_use, &versions).unwrap_or_default();
        removed.retain(is_suspect);
        Ok(removed)
    }

    /// The used columns for which a schema has no field, even with the aliases and numbers of the
    /// `others`. `None` if the schema does not have the source's Protobuf message.
    fn missing_columns(
        &self,
        schema: &WriterSchema,
        others: &[Arc<WriterSchema>],
    ) -> Option<BTreeSet<String>> {
        let corrections = if let Model::Json(root) = &schema.0 {
            self.of_shape(Subschema::root(root), "").corrections
        } else {
            let writer = schema.root(self.spec.schema_name.as_deref())?;
            let readers = Vec::from_iter(others.iter().filter_map(|it| it.version_of(writer)));
            Resolution::new(writer, &readers, (&self.root, &self.record_type), "", &self.wanted)
                .corrections
        };

        let missing = corrections.iter().filter(|it| {
            matches!(it.action, Action::Fill { .. }) && it.path.is_wanted(&self.wanted)
        });
        Some(missing.map(|it| it.path.to_string()).collect())
    }

    fn of_shape<'a>(&self, shape: impl JsonShape<'a>, name: &str) -> JsonResolution {
        let mut resolution = JsonResolution::new(shape, (&self.root, &self.record_type), name);
        self.keep_wanted(&mut resolution.corrections);
        resolution
    }

    /// The resolution of an envelope; `None` if the columns describe the envelope itself.
    pub fn of_envelope(
        &self,
        topic: &str,
        envelope: &Envelope<'_>,
    ) -> Option<Arc<EnvelopeResolution>> {
        let text = envelope.schema.get();
        self.envelopes.get(text).unwrap_or_else(|| {
            let resolution = self.resolve_envelope(topic, envelope).map(Arc::new);
            self.envelopes.insert(text.to_owned(), resolution)
        })
    }

    fn resolve_envelope(&self, topic: &str, envelope: &Envelope<'_>) -> Option<EnvelopeResolution> {
        let schema = &envelope.connect_schema()?;
        let is_outer = |field: &Field| Envelope::has_member(&field.name);
        let mut outer_columns = Vec::new();

        match &self.record_type {
            // These types can hold any object.
            Type::String | Type::Map(..) => return None,
            Type::Struct(fields) if fields.iter().any(is_outer) => {
                // Such a field can mean the envelope's member or a field of the payload. It is the
                // payload's only if that has it, and another field is in the payload too.
                let inner = schema.fields().into_iter();
                let inner: Vec<_> = inner.filter_map(|it| find_field(fields, it.0, 0)).collect();
                if self.spec.unwrapped || inner.iter().all(|index| is_outer(&fields[*index])) {
                    return None;
                }
                outer_columns.extend(
                    (0..fields.len()).filter(|it| is_outer(&fields[*it]) && !inner.contains(it)),
                );
            }
            _ => {}
        }

        let payload = self.of_shape(schema, &format!("The schema in a record of {topic}"));
        Some(EnvelopeResolution { payload, outer_columns })
    }
}
