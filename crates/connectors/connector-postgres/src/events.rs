//! Debezium's records: change events and logical messages.

use headwater_change_events::values::BinaryMode;
use headwater_change_events::{Change, Envelopes, Topic, transaction_block_schema};
use headwater_connect_data::SchemaType::{Int64, String as Text};
use headwater_connect_data::{Record, Schema, Struct, Value};
use headwater_connector_api::{Context, now_us};

use crate::catalog::TableId;
use crate::offset::Transaction;
use crate::settings::Settings;
use crate::source::{SOURCE, Source};
use crate::table::Table;
use crate::wire::Lsn;

/// Builds the `transaction` metadata field of the change event at `lsn`. `order` is the event's
/// number among the transaction's events for the same table.
pub fn transaction_block(transaction: &Transaction, lsn: Lsn, order: i64) -> Value {
    headwater_change_events::transaction_block(
        transaction.id(lsn).into(),
        transaction.event_count(),
        order,
    )
}

pub struct Events {
    pub envelopes: Envelopes,
    database: Value,
    /// The most recent value of the `source.sequence` field, cached because all rows of a snapshot
    /// share it.
    sequence: Option<([Option<Lsn>; 2], Value)>,
    binary: BinaryMode,
    messages: Topic,
}

impl Events {
    pub fn new(settings: &Settings, context: &Context) -> Self {
        let named = |name: &str| settings.common.connector_struct(name);
        let prefix = &settings.common.prefix;
        let binary = settings.modes.binary;
        let message = named("postgresql.Message").field("prefix", Schema::optional(Text));
        let messages = Topic {
            name: format!("{prefix}.message").into(),
            key: named("postgresql.MessageKey").field("prefix", Schema::optional(Text)).build(),
            value: named("postgresql.MessageValue")
                .field("op", Schema::string())
                .field("ts_ms", Schema::optional(Int64))
                .field("source", SOURCE.clone())
                .field("transaction", transaction_block_schema())
                .field(
                    "message",
                    message.field("content", Schema::optional(binary.schema_type())).build(),
                )
                .build(),
        };
        Self {
            envelopes: Envelopes::new("postgresql", &settings.common, context),
            database: settings.server.database.as_str().into(),
            sequence: None,
            binary,
            messages,
        }
    }

    pub fn change(
        &mut self,
        table: &Table,
        change: Change,
        source: &Source,
        transaction: Value,
    ) -> Record {
        let source = self.source(Some(&table.id), source);
        self.envelopes.change(&table.topic, &table.envelope, change, source, transaction)
    }

    pub fn message(
        &mut self,
        prefix: &str,
        content: &[u8],
        source: &Source,
        transaction: Value,
    ) -> Record {
        let schema = self.messages.value.fields()[4].schema.clone();
        let message =
            Struct::from_values(schema, vec![prefix.into(), self.binary.value(content.to_vec())]);
        let values = vec![
            "m".into(),
            (now_us() / 1000).into(),
            self.source(None, source),
            transaction,
            message.into(),
        ];
        self.messages.record(prefix.into(), values)
    }

    pub fn begin(&self, transaction: &Transaction, lsn: Lsn, time_us: i64) -> Record {
        self.envelopes.begin(transaction.id(lsn).into(), time_us)
    }

    pub fn end(&self, transaction: &Transaction, lsn: Lsn, time_us: i64) -> Record {
        self.envelopes.end(transaction.id(lsn).into(), &transaction.counts, time_us)
    }

    fn source(&mut self, table: Option<&TableId>, source: &Source) -> Value {
        let (schema, table) =
            table.map_or_else(Default::default, |id| (id.schema.clone(), id.name.clone()));
        let (origin, origin_lsn) = source.origin.clone().unzip();
        let sequence = self.sequence([source.last_commit, source.lsn]);
        let xid = source.xid.into();
        let lsn = source.lsn.map(Lsn::signed).into();
        let xmin = Value::Null;
        let schema = schema.into();
        let table = table.into();
        let origin = origin.into();
        let origin_lsn = origin_lsn.map(Lsn::signed).into();
        let mut values = self.envelopes.source(
            &SOURCE,
            source.time_us,
            source.snapshot,
            self.database.clone(),
            sequence,
        );
        values.extend([schema, table, xid, lsn, xmin, origin, origin_lsn]);
        Struct::from_values(SOURCE.clone(), values).into()
    }

    /// The `source.sequence` field: a JSON array of the last commit's LSN and the event's LSN as
    /// strings, by which consumers can order events.
    fn sequence(&mut self, lsns: [Option<Lsn>; 2]) -> Value {
        let text = || match lsns.map(|lsn| lsn.map(Lsn::signed)) {
            [Some(commit), Some(lsn)] => format!(r#"["{commit}","{lsn}"]"#),
            [None, Some(lsn)] => format!(r#"[null,"{lsn}"]"#),
            [Some(commit), None] => format!(r#"["{commit}",null]"#),
            [None, None] => "[null,null]".to_owned(),
        };
        self.sequence.take_if(|(cached, _)| *cached != lsns);
        self.sequence.get_or_insert_with(|| (lsns, text().into())).1.clone()
    }
}
