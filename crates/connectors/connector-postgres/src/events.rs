//! Debezium's records: change events and logical messages.

use headwater_change_events::values::BinaryMode;
use headwater_change_events::{Change, Envelopes, Topic, times, transaction_block_schema};
use headwater_connect_data::SchemaType::{Int64, String as Text};
use headwater_connect_data::{Record, Schema, Struct, StructTemplate, Value};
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
            binary,
            messages,
        }
    }

    pub fn change(
        &self,
        table: &Table,
        change: Change,
        source: Struct,
        transaction: Value,
    ) -> Record {
        self.envelopes.change(&table.topic, &table.envelope, change, source.into(), transaction)
    }

    pub fn message(
        &self,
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
            self.source(None, source).into(),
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

    /// Builds the `source` block of one event.
    pub fn source(&self, table: Option<&TableId>, source: &Source) -> Struct {
        let (schema, table) =
            table.map_or_else(Default::default, |id| (id.schema.clone(), id.name.clone()));
        let (origin, origin_lsn) = source.origin.clone().unzip();
        let sequence = sequence(source);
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
        Struct::from_values(SOURCE.clone(), values)
    }

    /// Builds a `source` block for many rows of a snapshot. Its clones share their values and bytes.
    pub fn shared_source(&self, table: &TableId, source: &Source) -> Struct {
        StructTemplate::new(self.source(Some(table), source), &[]).fill(Vec::new())
    }

    /// The template that [`Self::streamed_source`] needs for this table.
    pub fn source_template(&self, table: &TableId) -> StructTemplate {
        let variable_fields = ["ts_ms", "sequence", "ts_us", "ts_ns", "txId", "lsn"];
        StructTemplate::new(self.source(Some(table), &Source::default()), &variable_fields)
    }

    /// Equals [`Self::source`], but shares the fields that are constant in a table's stream.
    pub fn streamed_source(
        &self,
        table: &TableId,
        template: &StructTemplate,
        source: &Source,
    ) -> Struct {
        let Source { time_us, xid, lsn, last_commit: _, snapshot: None, origin: None } = *source
        else {
            return self.source(Some(table), source);
        };

        let [ms, us, ns] = times(time_us);
        template.fill(vec![ms, sequence(source), us, ns, xid.into(), lsn.map(Lsn::signed).into()])
    }
}

/// The `source.sequence` field: a JSON array of the last commit's LSN and the event's LSN as
/// strings, by which consumers can order events.
fn sequence(source: &Source) -> Value {
    Value::from(match (source.last_commit.map(Lsn::signed), source.lsn.map(Lsn::signed)) {
        (Some(commit), Some(lsn)) => format!(r#"["{commit}","{lsn}"]"#),
        (None, Some(lsn)) => format!(r#"[null,"{lsn}"]"#),
        (Some(commit), None) => format!(r#"["{commit}",null]"#),
        (None, None) => "[null,null]".to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use headwater_change_events::SnapshotMarker;
    use headwater_connect_data::json;
    use headwater_connector_api::FileAccess;
    use headwater_testkit::{Random, seeds};

    use super::*;

    fn as_json(block: Struct) -> String {
        let mut out = Vec::new();
        json::write(&mut out, Some(&SOURCE), &block.into(), json::Options::default())
            .expect("valid");
        String::from_utf8(out).expect("JSON is text")
    }

    #[test]
    fn a_source_block_from_a_template_equals_one_that_is_built_in_full() {
        let names = ["database.hostname", "database.user", "database.dbname", "topic.prefix"];
        let properties = names.map(|name| (name.to_owned(), "shop".to_owned())).into();
        let context = Context::new("shop", 0, FileAccess::Unrestricted);
        let settings = Settings::parse(&properties, &context).expect("valid settings");
        let events = Events::new(&settings, &context);
        let table = TableId { schema: "public".into(), name: "a\"b".into(), oid: 1 };
        let template = events.source_template(&table);

        for seed in seeds(200) {
            let random = &mut Random::new(seed);
            let source = Source {
                time_us: random.next_u64() as i64 >> 12,
                snapshot: random.one_in(5).then_some(SnapshotMarker::Middle),
                last_commit: random.one_in(2).then(|| Lsn(random.next_u64())),
                lsn: random.one_in(2).then(|| Lsn(random.next_u64())),
                xid: random.one_in(2).then(|| random.next_u64() as i64),
                origin: random.one_in(5).then(|| ("peer".into(), Lsn(random.next_u64()))),
            };

            let full = events.source(Some(&table), &source);
            let streamed = events.streamed_source(&table, &template, &source);
            for block in [streamed, events.shared_source(&table, &source)] {
                assert_eq!(block, full, "seed {seed}");
                assert_eq!(as_json(block), as_json(full.clone()), "seed {seed}");
            }
        }
    }
}
