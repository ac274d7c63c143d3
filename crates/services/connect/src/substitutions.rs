//! Counts the records whose data a transform or the value converter changes by a default that Java
//! has too, and warns with the setting that prevents it. A setting that is given is the user's
//! choice, and causes no warning. A change event that is changed or dropped this way is also a gap,
//! because a copy of its table then differs.

use std::cell::LazyCell;
use std::collections::HashSet;
use std::sync::Arc;

use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{ConfigDef, Field, Properties, Record, Result, SchemaType, Value};
use headwater_connector_api::Context;
use headwater_connector_api::gaps::{Gap, GapSubject, Repair};

use crate::capture::truncated_table;
use crate::gap_kinds::TRUNCATED;

const REPLACES_NULL: &str = "replace.null.with.default";
const IGNORES_DEFAULT: &str = "ignore.default.for.nullables";
const LABELS_OPTIONAL: &str = "optional.for.nullables";
const WRAPS_OPTIONAL: &str = "wrapper.for.nullables";

/// The settings with which each converter keeps null in a field that has a default.
pub(crate) const KEEPING_NULLS: [(&str, &str); 2] =
    [(REPLACES_NULL, "false"), (IGNORES_DEFAULT, "true")];

const TRANSFORMED_NULLS: &str = "nulls_replaced_by_transforms";
const CONVERTED_NULLS: &str = "nulls_replaced_by_converter";
const LOST_TYPES: &str = "time_types_lost";

/// The most warnings of a task. Records of further topics are only counted.
const MAX_WARNINGS: usize = 100;

pub(crate) struct Substitutions {
    /// The connector's transforms with the settings that keep a null, and those settings.
    exact_transforms: Option<(TransformChain, String)>,
    /// The setting that keeps the converter from putting a field's default in place of null.
    keeps_nulls: Option<String>,
    /// Whether the converter writes a null scalar so that it is read as zero.
    writes_zero: bool,
    /// Whether the converter writes Protobuf, which has no null list, and whose readers in Connect
    /// do not get the names of Debezium's types.
    is_protobuf: bool,
    /// Whether a transform is `ExtractNewRecordState`, which drops truncate events.
    drops_truncates: bool,
    context: Context,
    /// The topics and gauges that have had their warning.
    warned: HashSet<(Arc<str>, &'static str)>,
    /// The topics that have had their gap of replaced nulls.
    with_gap: HashSet<Arc<str>>,
}

impl Substitutions {
    /// `converter` and `given` are the definition and the settings of the value converter.
    pub(crate) fn new(
        connector: &Properties,
        converter: &ConfigDef,
        given: &Properties,
        context: Context,
    ) -> Result<Self> {
        let is_default =
            |name: &str| converter.setting(name).is_some() && !given.contains_key(name);
        let keeps_nulls = KEEPING_NULLS
            .into_iter()
            .find(|(name, _)| is_default(name))
            .map(|(name, value)| format!("{name}={value}"));

        Ok(Self {
            exact_transforms: exact_transforms(connector)?,
            keeps_nulls,
            writes_zero: is_default(LABELS_OPTIONAL) && is_default(WRAPS_OPTIONAL),
            is_protobuf: converter.setting(LABELS_OPTIONAL).is_some(),
            drops_truncates: connector.iter().any(|(name, class)| {
                name.starts_with("transforms.")
                    && name.ends_with(".type")
                    && class.contains("ExtractNewRecordState")
            }),
            context,
            warned: HashSet::new(),
            with_gap: HashSet::new(),
        })
    }

    pub(crate) fn converter_replaces_nulls(&self) -> bool {
        self.keeps_nulls.is_some()
    }

    /// The value that the transforms would make of `record` if they kept its nulls. `None` if that
    /// can make no difference.
    pub(crate) fn exactly_transformed(&mut self, record: &Record) -> Option<Value> {
        let (transforms, _) = self.exact_transforms.as_mut()?;
        find_field(&record.value.value, true, &has_replaceable_null)?;
        Some(transforms.apply(record.clone()).ok()??.value.value)
    }

    /// The gap to [report](Self::report) if the transforms drop `record`, and it is a truncate event.
    pub(crate) fn gap_if_dropped(&self, record: &Record) -> Option<Gap> {
        let table = Some(record).filter(|_| self.drops_truncates).and_then(truncated_table)?;
        let source = record.value.value.get("source")?;
        let cause = format!(
            "The table {table} was truncated, and ExtractNewRecordState has dropped the event, so \
             the destination keeps the rows."
        );

        // Only a sink's records have an offset, and only a source can write deletes.
        Some(match record.offset.zip(record.partition) {
            Some((offset, partition)) => {
                Gap::new(GapSubject::Topic(record.topic.to_string()), TRUNCATED, cause)
                    .at(format_args!("offset {offset} of {}-{partition}", record.topic))
                    .with_remedy("Delete the truncated rows from the destination.")
            }
            None => {
                let time = source.get("ts_us").or_else(|| source.get("ts_ms"));
                Gap::new(GapSubject::Table(table), TRUNCATED, cause)
                    .at(format_args!("source time {}", time.unwrap_or(&Value::Null)))
                    .with_remedy("If most of the table's rows are gone, its repair needs --force.")
                    .repaired_by(Repair::Verification)
            }
        })
    }

    pub(crate) fn report(&self, gap: Gap) {
        self.context.report_gap(gap);
    }

    /// Compares a transformed record with the result of [`Self::exactly_transformed`].
    pub(crate) fn check_transformed(&mut self, record: &Record, exact: &Value) {
        // Comparing the text too keeps a NaN, which equals nothing, from counting as a difference.
        let value = &record.value.value;
        if value != exact && format!("{value:?}") != format!("{exact:?}") {
            self.count(TRANSFORMED_NULLS, &record.topic, |this| {
                let settings = this.exact_transforms.as_ref().map_or("", |(_, settings)| settings);
                format!("a transform puts a field's default in place of null. Set {settings}.")
            });
        }
    }

    /// Checks a source's record that is about to be serialized.
    pub(crate) fn check_serialized(&mut self, record: &Record) {
        let find = |applies: bool, test: &dyn Fn(&Field, &Value) -> bool| {
            applies.then(|| find_field(&record.value.value, false, test)).flatten()
        };

        if let Some(field) = find(self.keeps_nulls.is_some(), &has_replaceable_null) {
            self.count(CONVERTED_NULLS, &record.topic, |this| {
                format!(
                    "the converter writes the default of a field such as {field} in place of null. \
                     Set value.converter and value.converter.{} on the source and its sinks.",
                    this.keeps_nulls.as_deref().unwrap_or_default()
                )
            });
            self.report_replaced_nulls(record, |setting, connector| {
                (
                    format!("Records of {} have a column's default", record.topic),
                    format!(
                        "Set value.converter and value.converter.{setting} on the source and its \
                         sinks, and run: headwater connectors verify {connector} --repair"
                    ),
                )
            });
        } else if let Some(field) = find(self.writes_zero, &has_null_scalar) {
            self.count(CONVERTED_NULLS, &record.topic, |_| {
                format!(
                    "null in a field such as {field} is read as zero or the empty string. Set \
                     value.converter and value.converter.{LABELS_OPTIONAL}=true."
                )
            });
        } else if let Some(field) = find(self.is_protobuf, &has_null_collection) {
            self.count(CONVERTED_NULLS, &record.topic, |_| {
                format!(
                    "null in an array or map such as {field} is read as an empty one, because \
                     Protobuf cannot tell them apart. Use another converter."
                )
            });
        }

        if let Some(field) = find(self.is_protobuf, &has_debezium_time) {
            self.count(LOST_TYPES, &record.topic, |_| {
                format!(
                    "Protobuf drops the type of a date or time such as {field}, so a sink gets a \
                     number or text. Use another converter, or time.precision.mode=connect for \
                     columns without a time zone."
                )
            });
        }
    }

    /// Checks a sink's record against `exact`, which a converter that keeps nulls has read from the
    /// same `json`.
    pub(crate) fn check_deserialized(&mut self, record: &Record, exact: &Value, json: &[u8]) {
        let json = String::from_utf8_lossy(json);
        let is_replaced = |field: &Field, value: &Value| {
            has_replaceable_null(field, value) && may_have_null_member(&json, &field.name)
        };
        let Some(field) = find_field(exact, false, &is_replaced) else { return };

        self.count(CONVERTED_NULLS, &record.topic, |this| {
            format!(
                "the converter reads null in a field such as {field} as the field's default. Set \
                 value.converter and value.converter.{}.",
                this.keeps_nulls.as_deref().unwrap_or_default()
            )
        });
        self.report_replaced_nulls(record, |setting, _| {
            (
                format!("The sink gets records of {} with a column's default", record.topic),
                format!(
                    "Set value.converter and value.converter.{setting}. To write the rows again, \
                     stop the connector and reset its offsets."
                ),
            )
        });
    }

    /// Reports the gap of a change event whose null the converter replaces. It has no position,
    /// because it lasts until the setting changes. `describe` gets that setting and the connector's
    /// name, and returns the start of the cause, and the remedy.
    fn report_replaced_nulls(
        &mut self,
        record: &Record,
        describe: impl FnOnce(&str, &str) -> (String, String),
    ) {
        let name = record.value.value.as_struct().and_then(|value| value.schema().name());
        let is_change_event = name.is_some_and(|name| name.ends_with(".Envelope"))
            || record.headers.iter().any(|header| header.key.starts_with("__debezium."));
        if !is_change_event || !self.with_gap.insert(Arc::clone(&record.topic)) {
            return;
        }

        let setting = self.keeps_nulls.as_deref().unwrap_or_default();
        let (effect, remedy) = describe(setting, self.context.connector_name());
        let cause = format!("{effect} where the row has NULL.");
        let gap = Gap::new(GapSubject::Topic(record.topic.to_string()), "replaced-nulls", cause);
        self.report(gap.with_remedy(remedy));
    }

    fn count(&mut self, gauge: &'static str, topic: &Arc<str>, what: impl FnOnce(&Self) -> String) {
        self.context.add_to_gauge(gauge, 1);
        if self.warned.len() < MAX_WARNINGS && self.warned.insert((Arc::clone(topic), gauge)) {
            let what = what(self);
            self.context.warn(format!("In {topic}, {what} The gauge {gauge} counts the records."));
        }
    }
}

/// A copy of the transforms in which those that replace nulls by default do not; `None` if there
/// are no such transforms.
fn exact_transforms(connector: &Properties) -> Result<Option<(TransformChain, String)>> {
    let definition = TransformChain::config_def(connector);
    let aliases = connector.get("transforms").into_iter().flat_map(|list| list.split(','));
    let mut names =
        Vec::from_iter(aliases.map(|it| format!("transforms.{}.{REPLACES_NULL}", it.trim())));
    names.retain(|name| definition.setting(name).is_some() && !connector.contains_key(name));
    if names.is_empty() {
        return Ok(None);
    }

    let settings = Vec::from_iter(names.iter().map(|name| format!("{name}=false"))).join(" and ");
    let mut exact = connector.clone();
    exact.extend(names.into_iter().map(|name| (name, false.to_string())));
    Ok(Some((TransformChain::new(&exact)?, settings)))
}

/// Whether a value that was read from `json` may have a field's default in place of null. This is
/// much cheaper than reading it again.
pub(crate) fn may_have_replaced_null(value: &Value, json: &[u8]) -> bool {
    let json = LazyCell::new(|| String::from_utf8_lossy(json));
    let is_suspect = |field: &Field, value: &Value| {
        field.schema.is_optional()
            && field.schema.default_value() == Some(value)
            && may_have_null_member(&json, &field.name)
    };
    find_field(value, false, &is_suspect).is_some()
}

/// Whether some object in `json` may have null as its member `name`. An absent member is no null:
/// it stands for the default.
fn may_have_null_member(json: &str, name: &str) -> bool {
    let may_be_escaped = name.contains(|it: char| !it.is_ascii_alphanumeric() && it != '_');
    let is_null = |rest: &str| {
        let value = rest.strip_prefix('"').and_then(|it| it.trim_start().strip_prefix(':'));
        value.is_some_and(|it| it.trim_start().starts_with("null"))
    };
    may_be_escaped || json.match_indices(name).any(|(at, _)| is_null(&json[at + name.len()..]))
}

fn has_replaceable_null(field: &Field, value: &Value) -> bool {
    value.is_null() && field.schema.is_optional() && field.schema.default_value().is_some()
}

/// Kafka's logical types are Protobuf messages, which can be absent.
fn has_null_scalar(field: &Field, value: &Value) -> bool {
    value.is_null() && field.schema.schema_type().is_primitive() && field.schema.logical().is_none()
}

fn has_null_collection(field: &Field, value: &Value) -> bool {
    value.is_null() && matches!(field.schema.schema_type(), SchemaType::Array | SchemaType::Map)
}

fn has_debezium_time(field: &Field, value: &Value) -> bool {
    !value.is_null() && field.schema.name().is_some_and(|it| it.starts_with("io.debezium.time."))
}

/// The name of the first field in `value` that passes `test`. Debezium's own structs are not data,
/// and the `before` of a delete has nulls in place of unknown values.
fn find_field<'a>(
    value: &'a Value,
    includes_before: bool,
    test: &dyn Fn(&Field, &Value) -> bool,
) -> Option<&'a str> {
    let within = |value| find_field(value, includes_before, test);
    match value {
        Value::Struct(structure) => {
            let name = structure.schema().name().unwrap_or_default();
            if name.starts_with("io.debezium.") {
                return None;
            }

            let skips_before = !includes_before && name.ends_with(".Envelope");
            structure.iter().find_map(|(field, value)| match value {
                _ if skips_before && &*field.name == "before" => None,
                _ if test(field, value) => Some(&*field.name),
                Value::Struct(_) | Value::Array(_) | Value::Map(_) => within(value),
                _ => None,
            })
        }
        Value::Array(items) => items.iter().find_map(within),
        Value::Map(entries) => entries.iter().find_map(|(_, value)| within(value)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;
    use headwater_connect_data::{
        Header, Schema, SchemaAndValue, SchemaBuilder, Struct, converters,
    };
    use headwater_connector_api::FileAccess;
    use serde_json::json;

    use super::*;
    use crate::converters::{Class, Part};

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

        let settings = properties([(REPLACES_NULL, "false")]);
        let converter = converters::find("JsonConverter").expect("a class").create(&settings);
        let value = converter.expect("a converter").deserialize(Some(text.to_string().as_bytes()));
        Record::new("orders", SchemaAndValue::NULL, value.expect("a value"))
    }

    fn substitutions(connector: &Properties, class: &str, given: &Properties) -> Substitutions {
        let definition = Class::find(class, Part::Value).expect("a class").definition();
        let context = Context::new("shop", 0, FileAccess::Unrestricted);
        Substitutions::new(connector, &definition, given, context).expect("valid settings")
    }

    #[test]
    fn a_converter_that_changes_a_value_by_default_names_its_setting() {
        let null_tier = json!({"tier": null, "note": "a", "day": 1});
        let null_note = json!({"tier": 3, "note": null, "day": 1});
        for (class, given, after, expected) in [
            ("JsonConverter", None, &null_tier, vec!["replace.null.with.default=false"]),
            ("JsonConverter", Some(REPLACES_NULL), &null_tier, vec![]),
            ("JsonConverter", None, &null_note, vec![]),
            ("StringConverter", None, &null_note, vec![]),
            ("AvroConverter", None, &null_tier, vec!["ignore.default.for.nullables=true"]),
            ("ProtobufConverter", None, &null_note, vec!["optional.for.nullables", "such as day"]),
            ("ProtobufConverter", Some(WRAPS_OPTIONAL), &null_note, vec!["such as day"]),
        ] {
            let given = Properties::from_iter(given.map(|it| (it.to_owned(), "true".to_owned())));
            let mut checked = substitutions(&Properties::new(), class, &given);
            (0..2).for_each(|_| checked.check_serialized(&event(after)));

            // A report also lists each open gap as a warning.
            let gaps = checked.context.open_gaps();
            let mut report = checked.context.report();
            report.warnings.retain(|text| gaps.iter().all(|it| !text.starts_with(&it.gap.cause)));
            assert_eq!(report.warnings.len(), expected.len(), "{class}: {report:?}");
            assert!(report.warnings.iter().zip(&expected).all(|(text, part)| text.contains(part)));
            let replaces_default = after == &null_tier && !expected.is_empty();
            assert_eq!(gaps.len(), usize::from(replaces_default));
            assert_eq!(Vec::from_iter(report.gauges.into_values()), vec![2; expected.len()]);
        }
    }

    #[test]
    fn a_null_array_is_counted_in_protobuf_whatever_the_settings() {
        let tags = SchemaBuilder::array(Schema::string()).optional().build();
        let schema = SchemaBuilder::structure().field("tags", tags).build();
        let given = properties([(LABELS_OPTIONAL, "true")]);

        for (class, expected) in [("ProtobufConverter", Some(&1)), ("AvroConverter", None)] {
            let mut checked = substitutions(&Properties::new(), class, &given);
            for tags in [Value::Null, Value::Array(Vec::new())] {
                let row = Struct::from_values(schema.clone(), vec![tags]);
                checked.check_serialized(&Record::new("orders", SchemaAndValue::NULL, row.into()));
            }

            let report = checked.context.report();
            assert_eq!(report.gauges.get(CONVERTED_NULLS), expected, "{class}");
            assert_eq!(report.warnings.concat().contains("such as tags"), expected.is_some());
        }
    }

    #[test]
    fn a_truncate_event_is_a_gap_of_its_table_if_the_transform_drops_such_events() {
        let source = SchemaBuilder::structure()
            .field("db", Schema::string())
            .field("table", Schema::string());
        let source = Struct::from_values(source.build(), vec!["shop".into(), "orders".into()]);
        let envelope = SchemaBuilder::structure()
            .field("source", source.schema().clone())
            .field("op", Schema::string());
        let value = Struct::from_values(envelope.build(), vec![source.into(), "t".into()]);
        let truncate = Record::new("orders", SchemaAndValue::NULL, value.into());

        let unwraps = properties([
            ("transforms", "unwrap"),
            ("transforms.unwrap.type", "io.debezium.transforms.ExtractNewRecordState"),
        ]);
        let gap = |connector: &Properties, record: &Record| {
            substitutions(connector, "StringConverter", &Properties::new()).gap_if_dropped(record)
        };
        let subject = gap(&unwraps, &truncate).map(|gap| gap.subject);
        assert_eq!(subject, Some(GapSubject::Table("shop.orders".to_owned())));
        assert_eq!(gap(&unwraps, &event(&json!({}))), None);
        assert_eq!(gap(&Properties::new(), &truncate), None);
    }

    #[test]
    fn only_a_null_that_a_transform_replaces_in_its_output_is_counted() {
        for (setting, value, expected) in [
            ("delete.tombstone.handling.mode", "rewrite", Some(&1)),
            ("drop.fields.header.name", "drop", Some(&1)),
            ("add.fields", "op", None),
        ] {
            let connector = properties([
                ("transforms", "unwrap"),
                ("transforms.unwrap.type", "io.debezium.transforms.ExtractNewRecordState"),
                (&format!("transforms.unwrap.{setting}"), value),
            ]);
            let mut transforms = TransformChain::new(&connector).expect("valid settings");
            let mut checked = substitutions(&connector, "StringConverter", &Properties::new());

            for tier in [json!(3), json!(null), json!(4)] {
                let mut record = event(&json!({"tier": tier, "note": null, "day": null}));
                let dropped = SchemaAndValue::schemaless(Value::Array(vec!["day".into()]));
                record.headers.push(Header::new("drop", dropped));

                let exact = checked.exactly_transformed(&record).expect("`before` has a null");
                let transformed = transforms.apply(record).ok().flatten().expect("a record");
                checked.check_transformed(&transformed, &exact);
            }

            let report = checked.context.report();
            let advice = "transforms.unwrap.replace.null.with.default=false";
            assert_eq!(report.gauges.get(TRANSFORMED_NULLS), expected, "{setting}");
            assert_eq!(report.warnings.concat().contains(advice), expected.is_some());
        }
    }
}
