//! Turns the losses that a task's transforms and value converter report into errors, gaps and
//! warnings. A null that would be read as a value is refused before it is written. A shortened
//! key or a dropped truncate event is a gap, because a copy of its table then differs.

use std::collections::HashSet;
use std::sync::Arc;

use headwater_connect_data::loss::Loss;
use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{ConnectError, Record};
use headwater_connector_api::Context;
use headwater_connector_api::gaps::{Gap, GapSubject, Repair, kinds};

use crate::converters::TaskConverter;

const LOST_TYPES: &str = "time_types_lost";

/// The most warnings of a task. Records of further topics are only counted.
const MAX_WARNINGS: usize = 100;

pub(crate) struct LossReporter {
    context: Context,
    /// The topics that have had the warning of lost types.
    warned: HashSet<Arc<str>>,
    /// The topics and kinds that have had the gap of a lasting condition.
    reported: HashSet<(Arc<str>, &'static str)>,
}

/// The record that has a loss.
struct Affected {
    topic: Arc<str>,
    /// The offset and partition of a sink's record.
    place: Option<(i64, i32)>,
}

impl Affected {
    fn of(record: &Record) -> Self {
        Self { topic: Arc::clone(&record.topic), place: record.offset.zip(record.partition) }
    }

    fn gap(&self, kind: &str, cause: String) -> Gap {
        Gap::new(GapSubject::Topic(self.topic.to_string()), kind, cause)
    }
}

impl LossReporter {
    pub(crate) fn new(context: Context) -> Self {
        Self { context, warned: HashSet::new(), reported: HashSet::new() }
    }

    pub(crate) fn transform(
        &mut self,
        transforms: &mut TransformChain,
        record: Record,
    ) -> Result<Option<Record>, (&'static str, ConnectError)> {
        let mut affected = Affected::of(&record);
        let mut losses = Vec::new();
        let transformed = transforms.apply_reporting(record, &mut losses)?;
        if let Some(record) = transformed.as_ref().filter(|_| !losses.is_empty()) {
            affected.topic = Arc::clone(&record.topic);
        }

        for loss in losses {
            self.report(loss, &affected);
        }
        Ok(transformed)
    }

    /// Checks a source's record that is about to be serialized.
    pub(crate) fn check_write(
        &mut self,
        converter: &TaskConverter,
        record: &Record,
    ) -> Result<(), ConnectError> {
        for loss in converter.write_losses(&record.value) {
            require_kept_null(&loss, &record.topic)?;
            self.report(loss, &Affected::of(record));
        }
        Ok(())
    }

    fn report(&mut self, loss: Loss, affected: &Affected) {
        match loss {
            // Such a record is refused.
            Loss::NullAsZero { .. } | Loss::NullAsEmpty { .. } => {}
            Loss::TimeType { field } => self.count_lost_type(&field, &affected.topic),
            Loss::KeyColumn => self.report_partial_key(affected),
            Loss::Truncate { table, source_time } => {
                self.context.report_gap(dropped_truncate(table, &source_time, affected))
            }
        }
    }

    fn report_partial_key(&mut self, affected: &Affected) {
        if !self.reported.insert((Arc::clone(&affected.topic), kinds::PARTIAL_KEY)) {
            return;
        }

        let cause = format!(
            "A transform omits a column of the primary key from the keys of {}, so rows can replace \
             each other.",
            affected.topic
        );
        self.context.report_gap(affected.gap(kinds::PARTIAL_KEY, cause).with_remedy(
            "If the shorter key is unique, acknowledge this gap. Otherwise copy the table again \
             with its whole key.",
        ));
    }

    fn count_lost_type(&mut self, field: &str, topic: &Arc<str>) {
        self.context.add_to_gauge(LOST_TYPES, 1);
        if self.warned.len() < MAX_WARNINGS && self.warned.insert(Arc::clone(topic)) {
            self.context.warn(format!(
                "In {topic}, Protobuf drops the type of a date or time such as {field}, so a sink \
                 gets a number or text. Use another converter, or time.precision.mode=connect for \
                 columns without a time zone. The gauge {LOST_TYPES} counts the records."
            ));
        }
    }
}

/// The error is not the record's, which `errors.tolerance` would drop.
fn require_kept_null(loss: &Loss, topic: &str) -> Result<(), ConnectError> {
    let (field, effect) = match loss {
        Loss::NullAsZero { field, setting } => (
            field,
            format!(
                "zero or the empty string. To keep nulls, set value.converter.{setting}. To accept \
                 the change, set it to false"
            ),
        ),
        Loss::NullAsEmpty { field } => (
            field,
            "an empty array or map. Use another converter than Protobuf's, or set \
             value.converter.headwater.null.collections.as.empty=true"
                .to_owned(),
        ),
        _ => return Ok(()),
    };
    Err(ConnectError::config(format!(
        "The field {field} of a record for {topic} is null, which would be read as {effect}. The \
         connector must also name its value.converter."
    )))
}

fn dropped_truncate(table: String, source_time: &str, affected: &Affected) -> Gap {
    let cause = format!(
        "The table {table} was truncated, and ExtractNewRecordState has dropped the event, so the \
         destination keeps the rows."
    );

    // Only a source can write deletes.
    match affected.place {
        Some((offset, partition)) => affected
            .gap(kinds::TRUNCATED, cause)
            .at(format_args!("offset {offset} of {}-{partition}", affected.topic))
            .with_remedy(
                "Delete the truncated rows from the destination, as headwater connectors \
                 prune does for a JDBC sink.",
            ),
        None => Gap::new(GapSubject::Table(table), kinds::TRUNCATED, cause)
            .at(format_args!("source time {source_time}"))
            .with_remedy("If most of the table's rows are gone, its repair needs --force.")
            .repaired_by(Repair::Verification),
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;
    use headwater_connect_data::{
        ErrorKind, Properties, Schema, SchemaAndValue, SchemaBuilder, Struct, Value, converters,
    };
    use headwater_connector_api::FileAccess;
    use serde_json::json;

    use super::*;
    use crate::converters::{Class, Part};

    const LABELS_OPTIONAL: &str = "optional.for.nullables";
    const WRAPS_OPTIONAL: &str = "wrapper.for.nullables";

    /// A change event of a table with a default, a plain and a date column.
    fn event(after: &serde_json::Value) -> Record {
        let columns = json!([
            {"field": "tier", "type": "int32", "optional": true, "default": 3},
            {"field": "note", "type": "string", "optional": true},
            {"field": "day", "type": "int32", "optional": true, "name": "io.debezium.time.Date"},
        ]);
        let row =
            |field| json!({"field": field, "type": "struct", "optional": true, "fields": columns});
        let fields = json!([row("before"), row("after"), {"field": "op", "type": "string"}]);
        let unknown = json!({"tier": null, "note": null, "day": null});
        let text = json!({
            "schema": {"type": "struct", "name": "shop.orders.Envelope", "fields": fields},
            "payload": {"before": unknown, "after": after, "op": "u"},
        });

        let settings = Properties::new();
        let converter = converters::find("JsonConverter").expect("a class").create(&settings);
        let value = converter.expect("a converter").deserialize(Some(text.to_string().as_bytes()));
        Record::new("orders", SchemaAndValue::NULL, value.expect("a value"))
    }

    fn reporter() -> LossReporter {
        LossReporter::new(Context::new("shop", 0, FileAccess::Unrestricted))
    }

    fn converter(class: &str, given: &Properties) -> TaskConverter {
        let mut settings = properties([("schema.registry.url", "http://127.0.0.1:1")]);
        settings.extend(given.clone());
        let class = Class::find(class, Part::Value).expect("a class");
        TaskConverter::new(class, Part::Value, settings).expect("valid settings")
    }

    #[test]
    fn a_null_that_would_be_read_as_zero_is_refused_until_a_setting_decides() {
        let null_note = event(&json!({"tier": 3, "note": null, "day": 1}));
        let without_null = event(&json!({"tier": 3, "note": "a", "day": 1}));
        for (class, given, record, is_refused) in [
            ("JsonConverter", None, &null_note, false),
            ("AvroConverter", None, &null_note, false),
            ("ProtobufConverter", None, &null_note, true),
            ("ProtobufConverter", None, &without_null, false),
            ("ProtobufConverter", Some((LABELS_OPTIONAL, "false")), &null_note, false),
            ("ProtobufConverter", Some((WRAPS_OPTIONAL, "true")), &null_note, false),
        ] {
            let mut checked = reporter();
            let outcome = checked.check_write(&converter(class, &properties(given)), record);
            assert_eq!(outcome.is_err(), is_refused, "{class} with {given:?}");
            assert!(outcome.err().is_none_or(|error| {
                error.kind() != ErrorKind::Data && error.message().contains(LABELS_OPTIONAL)
            }));

            let has_lost_type = class == "ProtobufConverter" && !is_refused;
            let warnings = checked.context.report().warnings;
            assert_eq!(warnings.concat().contains("such as day"), has_lost_type, "{warnings:?}");
        }
    }

    #[test]
    fn a_null_array_is_refused_in_protobuf_unless_its_own_setting_accepts_an_empty_one() {
        const AS_EMPTY: &str = "headwater.null.collections.as.empty";
        let tags = SchemaBuilder::array(Schema::string()).optional().build();
        let schema = SchemaBuilder::structure().field("tags", tags).build();

        for (class, setting, tags, is_refused) in [
            ("ProtobufConverter", LABELS_OPTIONAL, Value::Null, true),
            ("ProtobufConverter", LABELS_OPTIONAL, Value::Array(Vec::new()), false),
            ("ProtobufConverter", AS_EMPTY, Value::Null, false),
            ("AvroConverter", LABELS_OPTIONAL, Value::Null, false),
        ] {
            let row = Struct::from_values(schema.clone(), vec![tags]);
            let record = Record::new("orders", SchemaAndValue::NULL, row.into());
            let converter = converter(class, &properties([(setting, "true")]));

            let refusal = reporter().check_write(&converter, &record).err();
            assert_eq!(refusal.is_some_and(|it| it.message().contains(AS_EMPTY)), is_refused);
        }
    }

    #[test]
    fn a_truncate_event_is_a_gap_of_its_table_if_the_transform_drops_such_events() {
        let source = SchemaBuilder::structure()
            .field("db", Schema::string())
            .field("table", Schema::string());
        let source = Struct::from_values(source.build(), vec!["shop".into(), "orders".into()]);
        let row = SchemaBuilder::structure().optional().build();
        let envelope = SchemaBuilder::structure()
            .name("shop.orders.Envelope")
            .field("source", source.schema().clone())
            .field("op", Schema::string())
            .field("before", row.clone())
            .field("after", row);
        let value = Struct::from_values(
            envelope.build(),
            vec![source.into(), "t".into(), Value::Null, Value::Null],
        );
        let truncate = Record::new("orders", SchemaAndValue::NULL, value.into());

        let unwraps = properties([
            ("transforms", "unwrap"),
            ("transforms.unwrap.type", "io.debezium.transforms.ExtractNewRecordState"),
        ]);
        let gap = |connector: &Properties, record: &Record| {
            let mut transforms = TransformChain::new(connector).expect("valid settings");
            let mut checked = reporter();
            checked.transform(&mut transforms, record.clone()).expect("a valid record");
            checked.context.open_gaps().pop().map(|it| it.gap)
        };
        let subject = gap(&unwraps, &truncate).map(|gap| gap.subject);
        assert_eq!(subject, Some(GapSubject::Table("shop.orders".to_owned())));
        assert_eq!(gap(&unwraps, &event(&json!({}))), None);
        assert_eq!(gap(&Properties::new(), &truncate), None);
    }
}
