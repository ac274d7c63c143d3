//! Debezium's change events and offsets.

use std::collections::HashMap;
use std::sync::{Arc, LazyLock};

use headwater_change_events::{
    CommonSettings, Envelopes, Operation, SnapshotMarker, source_schema, transaction_block_schema,
};
use headwater_connect_data::SchemaType::{Int32, Int64, String as Text};
use headwater_connect_data::{ConnectError, Record, Result, Schema, SchemaBuilder, Struct, Value};
use headwater_connector_api::{Context, Fields, now_us};
use mongodb::bson::{
    Document, RawArray, RawBsonRef, RawDocument, RawDocumentBuf, Timestamp, doc, rawdoc,
};

use super::Selection;
use super::definition::{SourceConfig, UpdateSource};
use super::fields::FieldRule;
use crate::connection::{Namespace, invalid_bson};
use crate::extended_json::{Mode, Style};
use crate::source::position::{
    Position, Resume, SnapshotPosition, from_base64, invalid_offset, to_base64,
};
use crate::source::{Format, gaps, post_images};

/// The field that marks a change event whose documents were too large.
pub(super) const OVERSIZED: &str = "headwaterOversized";

const DOCUMENT: Style = Style::compact(Mode::Strict);
const KEY: Style = Style::compact(Mode::Relaxed);
const UPDATED_FIELDS: Style = Style::spaced(Mode::Relaxed);
/// The maximum number of collections whose topics and schemas are cached. It bounds the memory if a
/// deployment keeps creating collections.
const MAX_CACHED_COLLECTIONS: usize = 4096;

fn json() -> Schema {
    SchemaBuilder::new(Text).name("io.debezium.data.Json").version(1).optional().build()
}

fn change_stream_struct(name: &str) -> SchemaBuilder {
    SchemaBuilder::structure()
        .name(format!("io.debezium.connector.mongodb.changestream.{name}"))
        .version(1)
}

static TRUNCATED_ARRAY: LazyLock<Schema> = LazyLock::new(|| {
    change_stream_struct("truncatedarray")
        .field("field", Schema::string())
        .field("size", Schema::required(Int32))
        .build()
});

static UPDATE_DESCRIPTION: LazyLock<Schema> = LazyLock::new(|| {
    change_stream_struct("updatedescription")
        .optional()
        .field("removedFields", SchemaBuilder::array(Schema::string()).optional().build())
        .field("updatedFields", json())
        .field("truncatedArrays", SchemaBuilder::array(TRUNCATED_ARRAY.clone()).optional().build())
        .build()
});

static SOURCE: LazyLock<Schema> = LazyLock::new(|| {
    source_schema("mongo")
        .field("collection", Schema::string())
        .field("ord", Schema::required(Int32))
        .field("lsid", Schema::optional(Text))
        .field("txnNumber", Schema::optional(Int64))
        .field("wallTime", Schema::optional(Int64))
        .build()
});

/// The fields read from a MongoDB change stream event, or from a document in a snapshot.
#[derive(Default)]
struct Event<'a> {
    kind: &'a str,
    namespace: Option<&'a RawDocument>,
    key: Option<&'a RawDocument>,
    before: Option<&'a RawDocument>,
    after: Option<&'a RawDocument>,
    update: Option<&'a RawDocument>,
    cluster_time: Option<Timestamp>,
    wall_time_ms: Option<i64>,
    session: Option<&'a RawDocument>,
    transaction_number: Option<i64>,
    snapshot: Option<SnapshotMarker>,
    is_oversized: bool,
}

impl<'a> Event<'a> {
    fn parse(raw: &'a RawDocument) -> Result<Self> {
        let mut event = Self { snapshot: Some(SnapshotMarker::False), ..Self::default() };
        for field in raw {
            let (name, value) = field.map_err(invalid_bson)?;
            match name.as_str() {
                "operationType" => event.kind = value.as_str().unwrap_or_default(),
                "ns" => event.namespace = value.as_document(),
                "documentKey" => event.key = value.as_document(),
                "fullDocumentBeforeChange" => event.before = value.as_document(),
                "fullDocument" => event.after = value.as_document(),
                "updateDescription" => event.update = value.as_document(),
                "clusterTime" => event.cluster_time = value.as_timestamp(),
                "wallTime" => {
                    event.wall_time_ms = value.as_datetime().map(|time| time.timestamp_millis())
                }
                "lsid" => event.session = value.as_document(),
                "txnNumber" => event.transaction_number = value.as_i64(),
                OVERSIZED => event.is_oversized = true,
                _ => {}
            }
        }
        Ok(event)
    }
}

/// The topic, schemas and field rules shared by the change events of one collection.
struct Collection {
    database: Value,
    name: Value,
    topic: Arc<str>,
    key: Schema,
    envelope: Schema,
    rules: Vec<FieldRule>,
}

impl Collection {
    fn text(
        &self,
        document: &RawDocument,
        style: Style,
        apply: fn(&FieldRule, &mut Document) -> Result<()>,
    ) -> Result<Value> {
        if self.rules.is_empty() {
            return style.document(document).map(Value::from);
        }
        let mut document = Document::try_from(document).map_err(invalid_bson)?;
        self.rules.iter().try_for_each(|rule| apply(rule, &mut document))?;
        style.document(&RawDocumentBuf::try_from(document).map_err(invalid_bson)?).map(Value::from)
    }

    fn document(&self, document: Option<&RawDocument>) -> Result<Value> {
        document.map_or(Ok(Value::Null), |document| self.text(document, DOCUMENT, FieldRule::apply))
    }

    fn update_description(&self, update: &RawDocument) -> Result<Value> {
        let path = |path: &str| {
            self.rules.iter().try_fold(path.to_owned(), |path, rule| rule.apply_to_path(&path))
        };
        let list = |array: Option<&RawArray>, item: &dyn Fn(RawBsonRef<'_>) -> Option<Value>| {
            let items: Vec<Value> =
                array.into_iter().flatten().filter_map(|value| item(value.ok()?)).collect();
            if items.is_empty() { Value::Null } else { items.into() }
        };

        let removed = list(update.get_array("removedFields").ok(), &|name| {
            path(name.as_str()?).map(Value::from)
        });
        let truncated = list(update.get_array("truncatedArrays").ok(), &|array| {
            let array = array.as_document()?;
            let values = vec![
                path(array.get_str("field").ok()?)?.into(),
                array.get_i32("newSize").ok()?.into(),
            ];
            Some(Struct::from_values(TRUNCATED_ARRAY.clone(), values).into())
        });

        let updated = update.get_document("updatedFields").ok();
        let updated = updated
            .map(|fields| self.text(fields, UPDATED_FIELDS, FieldRule::apply_to_update))
            .transpose()?;

        Ok(Struct::from_values(
            UPDATE_DESCRIPTION.clone(),
            vec![removed, updated.into(), truncated],
        )
        .into())
    }
}

pub struct Events {
    settings: CommonSettings,
    selection: Selection,
    envelopes: Envelopes,
    context: Context,
    /// The collections by database and name; `None` for a collection that is not captured.
    collections: HashMap<String, Option<Arc<Collection>>>,
    /// A reusable buffer for the lookup key of `collections`.
    namespace: String,
    /// Whether an update event should have its document.
    has_after: bool,
    update_source: Option<UpdateSource>,
}

impl Events {
    pub(super) fn new(
        config: &SourceConfig,
        settings: CommonSettings,
        selection: Selection,
        context: &Context,
    ) -> Self {
        Self {
            has_after: config.capture_mode.has_after(),
            update_source: config.update_source,
            envelopes: Envelopes::new("mongodb", &settings, context),
            settings,
            selection,
            context: context.clone(),
            collections: HashMap::new(),
            namespace: String::new(),
        }
    }

    fn collection(&mut self, database: &str, name: &str) -> Option<Arc<Collection>> {
        self.namespace.clear();
        self.namespace.extend([database, ".", name]);
        if let Some(known) = self.collections.get(&self.namespace) {
            return known.clone();
        }
        let is_captured =
            self.includes_database(database) && self.selection.collections.accepts(&self.namespace);
        let collection = is_captured.then(|| Arc::new(self.describe(database, name)));
        if self.collections.len() >= MAX_CACHED_COLLECTIONS {
            self.collections.clear();
        }
        self.collections.insert(self.namespace.clone(), collection.clone());
        collection
    }

    fn describe(&self, database: &str, name: &str) -> Collection {
        let topic = self.settings.topic(&[self.settings.prefix.as_str(), database, name]);
        let named = |kind| {
            SchemaBuilder::structure()
                .name(self.settings.events.schema_names.schema_name(&format!("{topic}.{kind}")))
        };
        let envelope = named("Envelope")
            .field("before", json())
            .field("after", json())
            .field("updateDescription", UPDATE_DESCRIPTION.clone())
            .field("source", SOURCE.clone())
            .field("op", Schema::optional(Text))
            .field("ts_ms", Schema::optional(Int64))
            .field("transaction", transaction_block_schema());
        Collection {
            database: database.into(),
            name: name.into(),
            key: named("Key").field("id", Schema::string()).build(),
            envelope: envelope.build(),
            topic: topic.into(),
            rules: self.selection.fields.of_collection(&format!("{database}.{name}")),
        }
    }

    fn push(
        &self,
        collection: &Collection,
        operation: Operation,
        event: &Event<'_>,
        out: &mut Vec<Record>,
    ) -> Result<()> {
        let id = event.key.and_then(|key| key.get("_id").ok()?);
        let id = id.ok_or_else(|| {
            ConnectError::fatal("An event has no _id. cursor.pipeline must keep documentKey.")
        })?;
        let key = Struct::from_values(collection.key.clone(), vec![KEY.text(id)?.into()]);

        let now_us = now_us();
        let time_ms =
            event.wall_time_ms.or(event.cluster_time.map(|time| i64::from(time.time) * 1000));
        let time_us = time_ms.map_or(now_us, |ms| ms.saturating_mul(1000));
        let mut source = self.envelopes.source(
            &SOURCE,
            time_us,
            event.snapshot,
            collection.database.clone(),
            Value::Null,
        );
        source.extend([
            collection.name.clone(),
            event.cluster_time.map_or(-1, |time| time.increment.cast_signed()).into(),
            event.session.map(|session| DOCUMENT.document(session)).transpose()?.into(),
            event.transaction_number.into(),
            event.wall_time_ms.into(),
        ]);

        let values = vec![
            collection.document(event.before)?,
            collection.document(event.after)?,
            event.update.map(|update| collection.update_description(update)).transpose()?.into(),
            Struct::from_values(SOURCE.clone(), source).into(),
            Value::from(&*operation.code().encode_utf8(&mut [0; 4])),
            (now_us / 1000).into(),
            Value::Null,
        ];
        let value = Struct::from_values(collection.envelope.clone(), values);
        let record = Record::new(collection.topic.clone(), key.into(), value.into());

        self.envelopes.push(
            Record { headers: self.envelopes.headers().to_vec(), ..record },
            operation,
            out,
        );
        Ok(())
    }
}

impl Format for Events {
    fn partition(&self) -> Fields {
        Fields::new().with("server_id", self.settings.prefix.as_str())
    }

    fn position(&self, offset: &Fields) -> Result<Option<Position>> {
        let number = |name| u32::try_from(offset.integer(name)?).ok();
        let resume = match (offset.text("resume_token"), number("sec")) {
            // Also accept a resume token that is only the `_data` string, as earlier Debezium
            // versions stored it.
            (Some(token), _) => {
                Resume::After(from_base64(token).unwrap_or_else(|| rawdoc! { "_data": token }))
            }
            (None, Some(time)) => {
                Resume::At(Timestamp { time, increment: number("ord").unwrap_or_default() })
            }
            (None, None) => return Err(invalid_offset("resume_token")),
        };
        let is_in_snapshot = offset.get("initsync").is_some_and(|flag| *flag == true);
        Ok(Some(Position {
            resume,
            snapshot: is_in_snapshot.then(|| SnapshotPosition::from_offset(offset)).transpose()?,
        }))
    }

    fn offset(&self, position: &Position) -> Option<Fields> {
        let (seconds, order) = position
            .resume
            .time()
            .map_or((-1, -1), |it| (i64::from(it.time), i64::from(it.increment)));
        let mut offset = Fields::new().with("sec", seconds).with("ord", order);
        if let Resume::After(token) = &position.resume {
            offset = offset.with("resume_token", to_base64(token));
        }
        Some(match &position.snapshot {
            Some(snapshot) => snapshot.add_to(offset.with("initsync", true)),
            None => offset,
        })
    }

    fn includes_database(&self, database: &str) -> bool {
        self.selection.databases.accepts(database)
    }

    fn snapshot_stages(&self, namespace: &Namespace) -> Option<Vec<Document>> {
        let name = namespace.to_string();
        let listed = &self.settings.snapshot_tables;
        let is_read = self.selection.collections.accepts(&name)
            && (listed.is_empty() || listed.matches(&name));
        is_read.then(|| {
            Vec::from_iter(
                self.selection.snapshot_filters.get(&name).map(|filter| doc! { "$match": filter }),
            )
        })
    }

    fn snapshot_id<'a>(&self, result: &'a RawDocument) -> Option<RawBsonRef<'a>> {
        result.get("_id").ok()?
    }

    fn read(
        &mut self,
        namespace: &Namespace,
        result: &RawDocument,
        is_last: bool,
        out: &mut Vec<Record>,
    ) -> Result<()> {
        let Some(collection) = self.collection(&namespace.database, &namespace.collection) else {
            return Ok(());
        };
        let snapshot = Some(if is_last { SnapshotMarker::Last } else { SnapshotMarker::Middle });
        let event = Event { key: Some(result), after: Some(result), snapshot, ..Event::default() };
        self.push(&collection, Operation::Read, &event, out)
    }

    fn change(&mut self, raw: &RawDocument, out: &mut Vec<Record>) -> Result<()> {
        let event = Event::parse(raw)?;
        let operation = match event.kind {
            "insert" => Operation::Create,
            "update" | "replace" => Operation::Update,
            "delete" => Operation::Delete,
            _ => {
                for (name, gap) in gaps::of_collections(raw) {
                    if self.collection(&name.database, &name.collection).is_some() {
                        self.context.report_gap(gap);
                    }
                }
                return Ok(());
            }
        };
        let names = event
            .namespace
            .and_then(|names| names.get_str("db").ok().zip(names.get_str("coll").ok()));
        let (database, name) = names.ok_or_else(|| {
            ConnectError::fatal("An event has no ns. cursor.pipeline must keep it.")
        })?;
        let Some(collection) = self.collection(database, name) else { return Ok(()) };
        if event.is_oversized {
            let reason = "it exceeds cursor.oversize.skip.threshold";
            self.context.report_gap(gaps::skipped_document(raw, reason));
            return Ok(());
        }

        if self.has_after && operation == Operation::Update && event.after.is_none() {
            match self.update_source {
                None => return Err(post_images::missing(format_args!("{database}.{name}"))),
                Some(UpdateSource::PostImage) => self.context.report_gap(gaps::no_post_image(raw)),
                // The document has been deleted, and that event follows.
                Some(UpdateSource::Lookup) => {}
            }
        }
        self.push(&collection, operation, &event, out)
    }

    fn heartbeat(&self, _: &Position) -> Option<Record> {
        Some(self.envelopes.heartbeat())
    }
}
