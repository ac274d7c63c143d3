//! Notices that the key of a captured table has other columns or types. Its rows then have other
//! ids, so their records no longer replace or delete their earlier documents.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_change_events::fingerprints::representation;
use headwater_connect_data::Schema;
use headwater_connector_api::SinkRecord;
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};

/// The schemas of the keys that a task has seen in each topic.
#[derive(Default)]
pub(super) struct KeyForms(HashMap<Arc<str>, Vec<Schema>>);

impl KeyForms {
    /// The gap to report if this is a table's first record with another form of key.
    pub(super) fn check(&mut self, source: &SinkRecord) -> Option<Gap> {
        let SinkRecord { record, partition, offset } = source;
        let schema = record.key.schema.as_ref()?;
        let name = schema.name().filter(|name| name.ends_with(".Key"))?;
        let seen = self.0.entry(Arc::clone(&record.topic)).or_default();
        if seen.contains(schema) {
            return None;
        }

        let of_table = seen.iter().filter(|it| it.name() == Some(name));
        let (earlier, new) = (Vec::from_iter(of_table.map(form)), form(schema));
        seen.push(schema.clone());
        let old = earlier.last().filter(|_| !earlier.contains(&new))?;

        let cause = format!(
            "Records of {} have the keys ({old}) and ({new}). A row has a document for each, and a \
             delete removes only one of them.",
            record.topic
        );
        let gap = Gap::new(GapSubject::Topic(record.topic.to_string()), kinds::CHANGED_KEY, cause)
            .with_fingerprint(&format!("{old};{new}"));
        Some(
            gap.at(format_args!("offset {offset} of {}-{}", partition.topic, partition.index))
                .with_remedy(
                    "Take an incremental snapshot of the source table, and delete the documents \
                     whose _id has the former key.",
                ),
        )
    }
}

/// MongoDB compares integers of any width by their value, so this text ignores the width.
fn form(key: &Schema) -> String {
    let fields = key.fields().iter();
    let columns = fields.map(|field| format!("{} {}", field.name, representation(&field.schema)));
    Vec::from_iter(columns).join(", ")
}

#[cfg(test)]
mod tests {
    use headwater_connect_data::{
        Record, SchemaAndValue, SchemaBuilder, SchemaType, Struct, Value,
    };
    use headwater_connector_api::Partition;

    use super::*;

    #[test]
    fn another_column_or_kind_of_type_is_a_gap_and_a_wider_integer_is_none() {
        let mut forms = KeyForms::default();
        for (table, column, schema_type, is_gap) in [
            ("a.Key", "id", SchemaType::Int32, false),
            ("a.Key", "id", SchemaType::Int64, false),
            ("b.Key", "name", SchemaType::String, false),
            ("a.Key", "id", SchemaType::String, true),
            ("a.Key", "id", SchemaType::Int32, false),
            ("a.Key", "renamed", SchemaType::String, true),
        ] {
            let field = SchemaBuilder::new(schema_type).optional().build();
            let schema = SchemaBuilder::structure().name(table).field(column, field).build();
            let key = Struct::from_values(schema, vec![Value::Null]);
            let record = Record::new("t", key.into(), SchemaAndValue::NULL);
            let partition = Partition { topic: "t".into(), index: 0 };

            let gap = forms.check(&SinkRecord { record, partition, offset: 0 });
            assert_eq!(gap.is_some(), is_gap, "{table} {column} {schema_type:?}");
        }
    }
}
