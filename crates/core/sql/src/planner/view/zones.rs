//! Finds out which TIMESTAMP columns of a captured table have a time zone in its database.
//!
//! Both kinds have the same values, but AT TIME ZONE moves them in opposite directions. Only the
//! logical types in the records' schema tell them apart.

use headwater_topology::Part;
use serde_json::Value;

use crate::collection::{Collection, Column};
use crate::expr::postgres::{LOCAL_TIMESTAMP, TIMESTAMPTZ};
use crate::format::subject;
use crate::planner::Planner;
use crate::types::Type;

const LOGICAL_TYPES: [(&str, Type); 7] = [
    // A query of streams writes this for both kinds, beside one of the following names.
    ("\"timestamp-micros", Type::Timestamp),
    ("io.debezium.time.ZonedTimestamp", TIMESTAMPTZ),
    ("io.debezium.time.Timestamp", LOCAL_TIMESTAMP),
    ("io.debezium.time.MicroTimestamp", LOCAL_TIMESTAMP),
    ("io.debezium.time.NanoTimestamp", LOCAL_TIMESTAMP),
    ("io.debezium.time.IsoTimestamp", LOCAL_TIMESTAMP),
    ("local-timestamp-", LOCAL_TIMESTAMP),
];

/// The type of a field in an Avro schema, or in the schema of Connect's JSON envelope.
fn field_type(schema: &Value, name: &str) -> Option<Type> {
    let is_named = |field: &&Value| {
        let own = field["field"].as_str().or(field["name"].as_str());
        own.is_some_and(|own| own.eq_ignore_ascii_case(name))
    };
    let field = schema["fields"].as_array()?.iter().find(is_named)?.to_string();
    LOGICAL_TYPES.into_iter().find(|(logical, _)| field.contains(logical)).map(|(_, ty)| ty)
}

impl Planner<'_> {
    /// The types of a source's row columns. A TIMESTAMP of an unknown kind stays as it is, and an
    /// expression that depends on its kind is then refused. So a failed lookup is no error.
    pub(in crate::planner) fn zoned_types(&self, source: &Collection) -> Vec<Type> {
        let schema = std::cell::LazyCell::new(|| self.value_schema(source).unwrap_or_default());
        let zoned = |column: &Column| match &column.ty {
            // A source knows the types before its table has a record, and so a schema.
            ty if let Some(capture) = &source.capture => {
                match (capture.postgres_types.get(&column.name), ty) {
                    (Some(item), Type::Array(_)) => Type::array(Type::Postgres(*item)),
                    (Some(own), _) => Type::Postgres(*own),
                    (None, _) => ty.clone(),
                }
            }
            Type::Timestamp => field_type(&schema, &column.name).unwrap_or(Type::Timestamp),
            ty => ty.clone(),
        };
        source.row_columns().into_iter().map(zoned).collect()
    }

    fn value_schema(&self, source: &Collection) -> Option<Value> {
        const SAMPLED_RECORDS: usize = 10;
        if source.value_format.format.uses_registry() {
            let (_, schema) =
                self.host.latest_schema(&subject(&source.topic, Part::Value)).ok()??;
            return serde_json::from_str(schema.canonical()).ok();
        }

        let records = self.topics.sample(&source.topic, SAMPLED_RECORDS).ok()?;
        let value = records.into_iter().find_map(|record| record.value)?;
        serde_json::from_slice::<Value>(&value).ok()?.get_mut("schema").map(Value::take)
    }
}
