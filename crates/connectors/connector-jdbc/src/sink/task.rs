//! A running sink.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::{BadRecords, Durable, SinkRecord, SinkTask, async_trait};
use headwater_database::{Connection, TableName};

use super::event::{Event, SOURCE_FIELD, table_name};
use super::mapping::{Change, Mapping, fields};
use super::settings::Settings;
use super::tables::Tables;
use super::writer;

/// The most pairs of a topic and a table whose mappings are kept.
const MAX_TARGETS: usize = 4096;

/// The most schemas of one such pair whose mappings are kept.
const MAX_SCHEMAS: usize = 16;

/// A topic, and the table if it does not follow from the topic.
type Target = (Arc<str>, Option<TableName>);

pub(super) struct Task {
    settings: Settings,
    connection: Connection,
    /// The newest first.
    mappings: HashMap<Target, Vec<Mapping>>,
}

impl Task {
    pub(super) async fn start(settings: Settings) -> Result<Self> {
        let connection = match settings.creates_tables {
            true => Connection::open_or_create(&settings.database).await?,
            false => Connection::open(&settings.database).await?,
        };
        Ok(Self { settings, connection, mappings: HashMap::new() })
    }

    /// The record's change, after any DDL that it needs.
    async fn change(
        &mut self,
        index: usize,
        source: &SinkRecord,
        tables: &mut Tables,
    ) -> Result<Option<Change>> {
        let Self { settings, connection, mappings } = self;
        let record = &source.record;
        let Some(event) = Event::of(record, settings)? else { return Ok(None) };
        let row = event.row();
        let by_source = settings.table_format.contains(SOURCE_FIELD).then(|| table_name(record, settings));
        let target = (Arc::clone(&record.topic), by_source.transpose()?);
        if !matches!(event, Event::Truncate)
            && let Some(mapping) =
                mappings.get(&target).into_iter().flatten().find(|it| it.fits(record, row, settings))
        {
            return mapping.change(index, source, row, settings).map(Some);
        }
        let name = table_name(record, settings)?;
        // There is nothing to remove from a table that is yet to be created.
        if row.is_none() && tables.find(connection, &name, settings).await?.is_none() {
            return Ok(None);
        }
        if matches!(event, Event::Truncate) {
            return Ok(Some(Change::truncate(index, name)));
        }
        let fields = fields(record, row, settings)?;
        let table = tables.provide(connection, &name, &fields, settings).await?;
        let unique_indexes = connection.mysql_unique_indexes(&name).await?;
        let mapping = Mapping::new(record, row, fields, &table, &unique_indexes, settings)?;
        let change = mapping.change(index, source, row, settings);
        if mappings.len() >= MAX_TARGETS {
            mappings.clear();
        }
        let known = mappings.entry(target).or_default();
        known.truncate(MAX_SCHEMAS - 1);
        known.insert(0, mapping);
        change.map(Some)
    }
}

#[async_trait]
impl SinkTask for Task {
    async fn put(&mut self, records: &[SinkRecord], bad: &mut BadRecords) -> Result<Durable> {
        let has_old_mappings = !self.mappings.is_empty();
        let (mut tables, mut changes) = (Tables::default(), Vec::with_capacity(records.len()));
        for (index, record) in records.iter().enumerate() {
            match self.change(index, record, &mut tables).await {
                Ok(change) => changes.extend(change),
                Err(error) if error.kind() == ErrorKind::Data => bad.report(index, error.message())?,
                Err(error) => return Err(error),
            }
        }
        if changes.is_empty() {
            return Ok(Durable::All);
        }
        match writer::write(&mut self.connection, &changes, self.settings.insert_mode, bad).await {
            // A table may have changed since it was looked up. A new task looks again, and fails if that does not help.
            Err(error) if error.kind() == ErrorKind::Fatal && has_old_mappings => {
                Err(ConnectError::retriable(error.message()))
            }
            outcome => outcome.map(|()| Durable::All),
        }
    }
}
