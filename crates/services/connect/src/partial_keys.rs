//! Reports a transform that omits a column of a captured table's primary key. Rows that differ only
//! in that column then replace each other in a compacted topic, a SQL table or a sink.

use std::collections::HashSet;
use std::sync::Arc;

use headwater_connect_data::{Properties, Record};
use headwater_connector_api::Context;
use headwater_connector_api::gaps::{Gap, GapSubject};

/// The transforms that keep a part of the key. Others, such as `ValueToKey`, choose a new key on
/// purpose.
const SHORTENING_TRANSFORMS: [&str; 2] = ["ExtractField$Key", "ReplaceField$Key"];

pub(crate) struct PartialKeys {
    context: Context,
    reported_topics: HashSet<Arc<str>>,
}

/// The number of fields in a record's key. A key that is no struct counts as one.
pub(crate) fn key_fields(record: &Record) -> usize {
    record.key.value.as_struct().map_or(1, |key| key.schema().fields().len())
}

/// The number of columns in the key of a change event; `None` for another record.
pub(crate) fn primary_key_columns(record: &Record) -> Option<usize> {
    let name = record.key.value.as_struct()?.schema().name()?;
    name.ends_with(".Key").then(|| key_fields(record))
}

impl PartialKeys {
    /// `None` if no transform of the connector can shorten a key.
    pub(crate) fn new(connector: &Properties, context: &Context) -> Option<PartialKeys> {
        let may_shorten = connector.iter().any(|(name, class)| {
            name.starts_with("transforms.")
                && SHORTENING_TRANSFORMS.iter().any(|it| class.trim().ends_with(it))
        });
        may_shorten
            .then(|| PartialKeys { context: context.clone(), reported_topics: HashSet::new() })
    }

    /// Checks a transformed record whose primary key had `columns` columns. The gap has no position,
    /// so an operator acknowledges it once.
    pub(crate) fn check(&mut self, columns: usize, record: &Record) {
        if key_fields(record) >= columns || !self.reported_topics.insert(Arc::clone(&record.topic))
        {
            return;
        }

        let cause = format!(
            "A transform omits a column of the primary key from the keys of {}, so rows can replace \
             each other.",
            record.topic
        );
        let gap = Gap::new(GapSubject::Topic(record.topic.to_string()), "partial-key", cause);
        self.context.report_gap(gap.with_remedy(
            "If the shorter key is unique, acknowledge this gap. Otherwise copy the table again \
             with its whole key.",
        ));
    }
}
