//! Chooses the unit of the times in the Avro schema of a query's results.
//!
//! Kafka Connect and the readers of ksqlDB's topics expect milliseconds, so a schema gets microseconds
//! only if an input is known to have them. If one appears later, it stops the query.

use headwater_topology::Part;

use super::Planner;
use crate::collection::Collection;
use crate::dialect::Dialect;
use crate::format::path::ColumnPath;
use crate::format::{Format, subject};
use crate::limits::SAMPLE_RECORDS;
use crate::plan::{ComparedColumns, Pipeline};
use crate::record::RecordReader;

/// Parts of the names that Avro and Debezium have for times below milliseconds.
const FINE_TYPES: [&str; 5] = ["-micros\"", "-nanos\"", "time.Micro", "time.Nano", "time.Zoned"];

fn has_times(source: &Collection, part: Part) -> bool {
    source.fields(part).iter().any(|column| column.ty.has_time())
}

impl Planner<'_> {
    pub(super) fn needs_microseconds(
        &self,
        sink: &Collection,
        part: Part,
        pipeline: &Pipeline,
    ) -> bool {
        if self.dialect() == Dialect::Ksqldb
            || sink.format(part).format != Format::Avro
            || !has_times(sink, part)
        {
            return false;
        }

        // A reader with the subject's present schema would take the numbers for its own unit.
        let present = self.schema_text(sink, part);
        if present.contains("-millis\"") || present.contains("-micros\"") {
            return present.contains("-micros\"");
        }

        let times = ComparedColumns::exact_times(pipeline);
        let mut sources = pipeline.all().map(|it| &it.source);
        sources.any(|it| (times.is_of(it) || has_times(it, Part::Key)) && self.has_microseconds(it))
    }

    /// The latest schema of a part; empty if it has none. The registry's failure is reported when
    /// the statement registers its schemas.
    fn schema_text(&self, source: &Collection, part: Part) -> String {
        let uses_registry = source.format(part).format.uses_registry();
        let latest = uses_registry.then(|| self.host.latest_schema(&subject(&source.topic, part)));
        let latest = latest.and_then(Result::ok).flatten();
        latest.map_or_else(String::new, |(_, schema)| schema.canonical().to_owned())
    }

    fn has_microseconds(&self, source: &Collection) -> bool {
        let is_declared = |part| {
            let schema = self.schema_text(source, part);
            FINE_TYPES.iter().any(|name| schema.contains(name))
        };
        source.is_view
            || source.capture.is_some()
            || [Part::Key, Part::Value].into_iter().any(is_declared)
            || self.has_sampled_microseconds(source) == Some(true)
    }

    /// `None` if the topic cannot be read, for which EXPLAIN needs no permission.
    fn has_sampled_microseconds(&self, source: &Collection) -> Option<bool> {
        let records = self.topics.sample(&source.topic, SAMPLE_RECORDS).ok()?;
        let reader = RecordReader::new(source, self.host).ok()?;
        Some([Part::Key, Part::Value].into_iter().any(|part| {
            let paths = ColumnPath::of_times(&source.fields(part));
            let parts =
                records.iter().map(|it| if part == Part::Key { &it.key } else { &it.value });
            let mut rows = parts.flatten().filter_map(|bytes| reader.read(part, bytes).ok());
            rows.any(|row| paths.iter().any(|path| path.has_microseconds(&row)))
        }))
    }
}
