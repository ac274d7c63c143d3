//! Debezium's records: change envelopes, tombstones, transaction boundaries and heartbeats.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use headwater_connect_data::SchemaType::{Int64, String as Text};
use headwater_connect_data::{
    Header, Record, Schema, SchemaAndValue, SchemaBuilder, Struct, Value,
};
use headwater_connector_api::{Context, Fields, now_us};
use ring::rand::{SecureRandom as _, SystemRandom};

use crate::settings::CommonSettings;
use crate::values::uuid_text;

/// The Debezium version whose format the change events follow. It is reported in each event,
/// because consumers select their parser by version.
pub const DEBEZIUM_VERSION: &str = "3.7.1.Final";
const SNAPSHOT_MARKERS: [&str; 7] = [
    "true",
    "first",
    "first_in_data_collection",
    "last_in_data_collection",
    "last",
    "false",
    "incremental",
];

/// The value of `source.snapshot` in a Debezium change event: whether the event comes from a
/// snapshot, and its position in that snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotMarker {
    Middle = 0,
    First = 1,
    FirstInTable = 2,
    LastInTable = 3,
    Last = 4,
    False = 5,
    Incremental = 6,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    Read,
    Create,
    Update,
    Delete,
    Truncate,
}

impl Operation {
    const ALL: [Self; 5] = [Self::Read, Self::Create, Self::Update, Self::Delete, Self::Truncate];

    pub fn code(self) -> char {
        ['r', 'c', 'u', 'd', 't'][self as usize]
    }
}

pub struct Change {
    pub operation: Operation,
    pub key: SchemaAndValue,
    pub before: Value,
    pub after: Value,
    /// For the delete or create event of a primary key update, the header with the new or old key.
    pub header: Option<Header>,
}

impl Change {
    pub fn new(operation: Operation, key: SchemaAndValue, before: Value, after: Value) -> Self {
        Self { operation, key, before, after, header: None }
    }
}

/// The key and the value of a row.
pub type KeyedRow = (SchemaAndValue, Value);

/// Starts the schema of a change event's `source` block with the fields that all connectors have in
/// common.
pub fn source_schema(connector: &str) -> SchemaBuilder {
    let snapshot = SchemaBuilder::new(Text).name("io.debezium.data.Enum").version(1);
    let snapshot =
        snapshot.parameter("allowed", SNAPSHOT_MARKERS.join(",")).default_value("false").optional();
    structure(format!("io.debezium.connector.{connector}.Source"))
        .field("version", Schema::string())
        .field("connector", Schema::string())
        .field("name", Schema::string())
        .field("ts_ms", Schema::required(Int64))
        .field("snapshot", snapshot.build())
        .field("db", Schema::string())
        .field("sequence", Schema::optional(Text))
        .field("ts_us", Schema::optional(Int64))
        .field("ts_ns", Schema::optional(Int64))
}

static TRANSACTION_BLOCK: LazyLock<Schema> = LazyLock::new(|| {
    structure("event.block")
        .optional()
        .field("id", Schema::string())
        .field("total_order", Schema::required(Int64))
        .field("data_collection_order", Schema::required(Int64))
        .build()
});

static TABLE_COUNT: LazyLock<Schema> = LazyLock::new(|| {
    let count = structure("event.collection").optional().field("data_collection", Schema::string());
    count.field("event_count", Schema::required(Int64)).build()
});

fn structure(name: impl Into<String>) -> SchemaBuilder {
    SchemaBuilder::structure().name(name).version(1)
}

pub fn envelope_schema(name: String, row: &Schema, source: &Schema) -> Schema {
    structure(name)
        .version(2)
        .field("before", row.clone())
        .field("after", row.clone())
        .field("source", source.clone())
        .field("transaction", TRANSACTION_BLOCK.clone())
        .field("op", Schema::string())
        .field("ts_ms", Schema::optional(Int64))
        .field("ts_us", Schema::optional(Int64))
        .field("ts_ns", Schema::optional(Int64))
        .build()
}

pub fn transaction_block_schema() -> Schema {
    TRANSACTION_BLOCK.clone()
}

/// Builds a change event's `transaction` block: the transaction id, and the event's position among
/// all events of the transaction and among those for the same table.
pub fn transaction_block(id: Value, total_order: i64, table_order: i64) -> Value {
    Struct::from_values(TRANSACTION_BLOCK.clone(), vec![id, total_order.into(), table_order.into()])
        .into()
}

/// The name and schemas of an auxiliary change data capture topic whose key is a struct with one
/// string field.
pub struct Topic {
    pub name: Arc<str>,
    pub key: Schema,
    pub value: Schema,
}

impl Topic {
    pub fn record(&self, key: Value, values: Vec<Value>) -> Record {
        let key = Struct::from_values(self.key.clone(), vec![key]);
        Record::new(
            self.name.clone(),
            key.into(),
            Struct::from_values(self.value.clone(), values).into(),
        )
    }
}

/// Builds the change event records of one task, and holds the strings that they share.
pub struct Envelopes {
    /// The values of `version`, `connector` and `name`, which are the same in the `source` struct
    /// of every change event.
    constants: [Value; 3],
    markers: [Value; 7],
    operations: [Value; 5],
    headers: Vec<Header>,
    transactions: Topic,
    heartbeats: Topic,
    has_tombstones: bool,
    skips_unchanged: bool,
}

impl Envelopes {
    /// Creates a task's change event builder. `connector` is Debezium's short connector name, such
    /// as `postgresql`.
    pub fn new(connector: &str, settings: &CommonSettings, context: &Context) -> Self {
        let config = &settings.events;
        let prefix = settings.prefix.as_str();
        let named = |name: &str| settings.connector_struct(name);

        let transactions = Topic {
            name: settings.topic(&[prefix, &config.transaction_topic]).into(),
            key: named("common.TransactionMetadataKey").field("id", Schema::string()).build(),
            value: named("common.TransactionMetadataValue")
                .field("status", Schema::string())
                .field("id", Schema::string())
                .field("event_count", Schema::optional(Int64))
                .field(
                    "data_collections",
                    SchemaBuilder::array(TABLE_COUNT.clone()).optional().build(),
                )
                .field("ts_ms", Schema::required(Int64))
                .build(),
        };

        let heartbeats = Topic {
            name: match config.heartbeat_topic.as_deref() {
                Some(name) => name.into(),
                None => settings.topic(&[&config.heartbeat_prefix, prefix]).into(),
            },
            key: named("common.ServerNameKey").field("serverName", Schema::string()).build(),
            value: named("common.Heartbeat").field("ts_ms", Schema::required(Int64)).build(),
        };

        Self {
            constants: [DEBEZIUM_VERSION, connector, prefix].map(Value::from),
            markers: SNAPSHOT_MARKERS.map(Value::from),
            operations: Operation::ALL.map(|operation| operation.code().to_string().into()),
            headers: if config.has_context_headers {
                context_headers(connector, prefix, context)
            } else {
                Vec::new()
            },
            transactions,
            heartbeats,
            has_tombstones: config.has_tombstones,
            skips_unchanged: settings.skips_unchanged,
        }
    }

    /// The values of the common fields of a change event's `source` block ([`source_schema`]). The
    /// caller appends the connector-specific fields of `schema`.
    pub fn source(
        &self,
        schema: &Schema,
        time_us: i64,
        snapshot: Option<SnapshotMarker>,
        database: Value,
        sequence: Value,
    ) -> Vec<Value> {
        let ([version, connector, name], [ms, us, ns]) = (self.constants.clone(), times(time_us));
        let snapshot = snapshot.map_or(Value::Null, |marker| self.markers[marker as usize].clone());
        let mut values = Vec::with_capacity(schema.fields().len());
        values.extend([version, connector, name, ms, snapshot, database, sequence, us, ns]);
        values
    }

    /// Builds the change events for one row's insert, update or delete. An update that changes the
    /// key becomes a delete event and a create event.
    pub fn changes_of_row(
        &self,
        operation: Operation,
        old: Option<KeyedRow>,
        new: Option<KeyedRow>,
    ) -> impl Iterator<Item = Change> + use<> {
        let has_old = old.is_some();
        let ((old_key, before), (key, after)) = (old.unwrap_or_default(), new.unwrap_or_default());
        let changes = match operation {
            Operation::Delete => [Some(Change::new(operation, old_key, before, after)), None],
            Operation::Update if has_old && old_key != key => {
                let new_key = Some(Header::new("__debezium.newkey", key.clone()));
                let header = Some(Header::new("__debezium.oldkey", old_key.clone()));
                [
                    Some(Change {
                        header: new_key,
                        ..Change::new(Operation::Delete, old_key, before, Value::Null)
                    }),
                    Some(Change {
                        header,
                        ..Change::new(Operation::Create, key, Value::Null, after)
                    }),
                ]
            }
            Operation::Update if self.skips_unchanged && before == after => [None, None],
            _ => [Some(Change::new(operation, key, before, after)), None],
        };
        changes.into_iter().flatten()
    }

    /// Builds a change event record. `envelope` must come from [`envelope_schema`].
    pub fn change(
        &self,
        topic: &Arc<str>,
        envelope: &Schema,
        change: Change,
        source: Value,
        transaction: Value,
    ) -> Record {
        let (operation, [ms, us, ns]) =
            (self.operations[change.operation as usize].clone(), times(now_us()));
        let values = vec![change.before, change.after, source, transaction, operation, ms, us, ns];
        let envelope = Struct::from_values(envelope.clone(), values);
        let headers = match change.header {
            Some(header) => std::iter::once(header).chain(self.headers.iter().cloned()).collect(),
            None => self.headers.clone(),
        };
        Record { headers, ..Record::new(topic.clone(), change.key, envelope.into()) }
    }

    /// Appends a change event, and the tombstone that follows a delete.
    pub fn push(&self, record: Record, operation: Operation, records: &mut Vec<Record>) {
        let tombstone = (self.has_tombstones && operation == Operation::Delete).then(|| Record {
            headers: record.headers.clone(),
            ..Record::new(record.topic.clone(), record.key.clone(), SchemaAndValue::NULL)
        });
        records.push(record);
        records.extend(tombstone);
    }

    /// The `__debezium.context` headers of a change event.
    pub fn headers(&self) -> &[Header] {
        &self.headers
    }

    pub fn begin(&self, id: Value, time_us: i64) -> Record {
        self.transactions.record(
            id.clone(),
            vec!["BEGIN".into(), id, Value::Null, Value::Null, (time_us / 1000).into()],
        )
    }

    /// Builds the END record for the transaction metadata topic. `counts` has the transaction's
    /// number of events for each table.
    pub fn end(&self, id: Value, counts: &BTreeMap<String, i64>, time_us: i64) -> Record {
        let count = |(table, count): (&String, &i64)| {
            Struct::from_values(TABLE_COUNT.clone(), vec![table.as_str().into(), (*count).into()])
                .into()
        };
        let total = counts.values().sum::<i64>();
        let counts = Value::Array(counts.iter().map(count).collect());
        self.transactions.record(
            id.clone(),
            vec!["END".into(), id, total.into(), counts, (time_us / 1000).into()],
        )
    }

    pub fn heartbeat(&self) -> Record {
        let [_, _, name] = &self.constants;
        Record {
            partition: Some(0),
            ..self.heartbeats.record(name.clone(), vec![(now_us() / 1000).into()])
        }
    }
}

/// The source partition under which a connector for a SQL database stores its position.
pub fn partition(prefix: &str) -> Fields {
    Fields::new().with("server", prefix)
}

/// The values of a change event's `ts_ms`, `ts_us` and `ts_ns` fields.
pub fn times(us: i64) -> [Value; 3] {
    [Value::Int64(us / 1000), Value::Int64(us), Value::Int64(us.saturating_mul(1000))]
}

fn context_headers(connector: &str, prefix: &str, context: &Context) -> Vec<Header> {
    // Generate the run id as a version 7 UUID. Ignore a failure of the random generator, because
    // the UUID's millisecond timestamp still distinguishes runs.
    let mut run_id = [0; 16];
    let _ = SystemRandom::new().fill(&mut run_id);
    run_id[..6].copy_from_slice(&(now_us() / 1000).to_be_bytes()[2..]);
    let headers = [
        ("connectorLogicalName", prefix.to_owned()),
        ("taskId", context.task_id().to_string()),
        ("connectorName", connector.to_owned()),
        ("runId", uuid_text(run_id, 7)),
    ];
    headers
        .map(|(name, value)| {
            Header::new(format!("__debezium.context.{name}"), SchemaAndValue::string(value))
        })
        .into()
}
