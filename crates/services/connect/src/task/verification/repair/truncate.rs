//! Builds the delete events that replace a truncate event, by default or in a compacted topic. The
//! task writes them before the table's next rows, which would otherwise overtake the repair and
//! count twice.
//!
//! It deletes only rows that a stored run of the connector has written. The gap's pass follows, and
//! decides about all others.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::Duration;
use std::{io, iter, mem};

use headwater_connect_data::{ConnectError, Record, Result, Struct, Value};
use headwater_connector_api::tables::{CapturedTable, Effect};
use headwater_connector_api::{Fields, Plugin};
use headwater_host::platform::verification::Report;
use headwater_table_repair::{Destination, KeyState, Spooled, Verdict, Writer};
use tokio::sync::watch;
use tokio::time::timeout;

use super::before::before;
use super::outcome::inexact_warning;
use super::reading::set_field;
use super::stored_runs;
use crate::config::ConnectorConfig;
use crate::encoded::EncodedRecords;
use crate::task::Task;
use crate::task::verification::comparison::{Comparison, KeyVisitor};
use crate::task::verification::events::Events;
use crate::task::verification::sorter::{Sorter, on_disk};
use crate::task::verification::source::{add_consumed, require_one_cluster};
use crate::task::verification::spool::Spool;
use crate::task::verification::topics::{Offsets, TopicReader};
use crate::task::verification::verify_repair::{ROUTED, deletion};
use crate::task::verification::writers::suspect_topics;
use crate::task::verification::{Job, unsupported};

/// The changes of all tables wait while the table's definition and its topic are read.
const LIST_TIMEOUT: Duration = Duration::from_secs(10);
const READ_TIMEOUT: Duration = Duration::from_secs(60);
/// The size of the spooled rows of one batch.
const BATCH_BYTES: usize = 1 << 20;

/// Batches of keys with their rows, which are read with blocking I/O.
type Rows = Box<dyn Iterator<Item = io::Result<Vec<(String, Value)>>> + Send>;

pub(crate) struct Truncation<'a> {
    pub table: &'a str,
    pub event: &'a Record,
    /// The records before the event in its batch. All earlier batches must be committed.
    pub unwritten: &'a [Record],
    /// The task's position, which has its table definitions.
    pub position: Fields,
    /// Where the topics ended at their previous truncation, so that no record is read twice.
    pub read_offsets: &'a mut Offsets,
}

pub(crate) struct TruncateDeletes {
    events: Events,
    /// The table's topic after the transforms.
    topic: Arc<str>,
    /// Its delete event has the schema and the log position of the truncate event.
    table: CapturedTable,
    blank: Struct,
    written_rows: Rows,
    /// The last row of each key that has an unwritten record; `None` after a delete.
    unwritten_rows: BTreeMap<String, Option<Value>>,
    /// The number of deletes so far, and of those whose `before` is not exactly the last row.
    pub count: u64,
    inexact: u64,
}

impl TruncateDeletes {
    pub(crate) async fn plan(task: &Task, truncation: Truncation<'_>) -> Result<Self> {
        let worker = Arc::clone(&task.worker);
        let connector = ConnectorConfig::read(&worker.config, &task.connector_config)?;
        require_one_cluster(connector.properties())?;

        // The sort stops when the receiver is dropped.
        let (report, _receiver) = watch::channel(Report::default());
        let task = Arc::downgrade(&task.status);
        let job = Job { worker, connector, task, report, is_forced: false };

        let table = list(&job, &truncation).await?;
        let mut events = Events::new(&job, vec![table.clone()]).await?;
        let owner = events.owners(vec![table]).into_iter().next();
        let (topic, mut table) = owner.ok_or_else(|| ConnectError::data(ROUTED))?;
        let Truncation { event, unwritten, read_offsets, .. } = truncation;
        let blank = adapt_to(event, &mut table)
            .filter(|_| events.topics.contains_key(&topic))
            .ok_or_else(|| ConnectError::data("The table has no usable key or no deletes."))?;

        let mut unwritten_rows = BTreeMap::new();
        for record in unwritten.iter().filter(|it| it.topic == event.topic) {
            if let Effect::Write(row) | Effect::Delete(row) =
                events.of_event(record.clone()).await?
            {
                let after = record.value.value.get("after").filter(|it| !it.is_null());
                unwritten_rows.insert(row.key, after.cloned());
            }
        }

        let mut ends = read_offsets.clone();
        let read = read_rows(&job, &topic, &mut events, &mut ends);
        let Ok(outcome) = timeout(READ_TIMEOUT, read).await else {
            // The next truncation would stall the stream for the same records.
            *read_offsets = ends;
            return Err(too_slow("topic"));
        };
        let written_rows = outcome?;

        let suspects = suspect_topics(&job, &events.topics, |_| false).await?;
        if let Some(suspicion) = suspects.get(&*topic) {
            return Err(ConnectError::data(suspicion.note(&topic)));
        }

        *read_offsets = ends;
        Ok(Self { events, topic, table, blank, written_rows, unwritten_rows, count: 0, inexact: 0 })
    }

    /// The next deletes of keys without an unwritten record; `None` after the last. They can be
    /// committed without an offset, because a restarted task finds those keys deleted.
    pub(crate) async fn next_batch(&mut self) -> Result<Option<EncodedRecords>> {
        let mut remaining = mem::replace(&mut self.written_rows, Box::new(iter::empty()));
        let rows;
        (rows, self.written_rows) =
            on_disk(move || Ok((remaining.next().transpose()?, remaining))).await?;
        let Some(rows) = rows else { return Ok(None) };

        let mut encoded = EncodedRecords::default();
        for (index, (key, row)) in rows.into_iter().enumerate() {
            if self.unwritten_rows.contains_key(&key) {
                continue;
            }
            for event in self.delete(&key, &row).await? {
                let outcome = self.events.pipeline.encode(index, event, &mut encoded).await;
                outcome.map_err(|failure| failure.error)?;
            }
        }
        Ok(Some(encoded))
    }

    /// The deletes that follow the unwritten records in their batch.
    pub(crate) async fn of_unwritten_rows(&mut self) -> Result<Vec<Record>> {
        let mut records = Vec::new();
        for (key, row) in mem::take(&mut self.unwritten_rows) {
            if let Some(row) = row {
                records.extend(self.delete(&key, &row).await?);
            }
        }
        Ok(records)
    }

    pub(crate) fn warning(&self) -> Option<String> {
        inexact_warning(&self.topic, self.inexact)
    }

    /// A row's delete event and tombstone; nothing if they cannot be converted.
    async fn delete(&mut self, key: &str, row: &Value) -> Result<Vec<Record>> {
        let mut events = deletion(&self.table, key).unwrap_or_default();
        let before = before(row, &self.blank, &self.blank);
        if let Some(event) = events.first_mut() {
            set_field(event, "before", before.row.into());
        }
        if !self.events.deletes(&events, &self.topic, key).await? {
            return Ok(Vec::new());
        }

        self.count += 1;
        self.inexact += u64::from(!before.is_exact);
        Ok(events)
    }
}

async fn list(job: &Job, truncation: &Truncation<'_>) -> Result<CapturedTable> {
    let Plugin::Source(plugin) = job.connector.plugin else { return Err(unsupported()) };
    let tables = plugin.tables().ok_or_else(unsupported)?;
    let context = job.connector.context(&job.worker.config);

    let names = [truncation.table.to_owned()];
    let listing =
        tables.list_named(job.connector.properties(), &context, &names, &truncation.position);
    let mut listed = timeout(LIST_TIMEOUT, listing).await.map_err(|_| too_slow("definition"))??;
    listed.pop().ok_or_else(|| ConnectError::data("The table was dropped or renamed."))
}

/// Derives the table's delete event from the truncate event, because DDL may have followed that.
/// Returns a blank row of its schema; `None` if the key has another type now.
fn adapt_to(truncate: &Record, table: &mut CapturedTable) -> Option<Struct> {
    let schema = &truncate.value.schema.as_ref()?.field("before")?.schema;
    let present = table.blank.value.value.get("after")?.as_struct()?;
    let is_unchanged = |name: &str| {
        let [old, new] = [schema, present.schema()].map(|it| it.field(name));
        old.map(|it| it.schema.schema_type()) == new.map(|it| it.schema.schema_type())
    };
    if !table.blank.key.schema.as_ref()?.fields().iter().all(|it| is_unchanged(&it.name)) {
        return None;
    }

    let values = schema.fields().iter().map(|field| {
        present.get(&field.name).filter(|_| is_unchanged(&field.name)).cloned().unwrap_or_default()
    });
    let blank = Struct::from_values(schema.clone(), values.collect());

    for record in &mut table.deletion {
        record.headers.clone_from(&truncate.headers);
    }
    let delete = table.deletion.first_mut()?;
    delete.value = truncate.value.clone();
    set_field(delete, "op", "d".into());
    // The transaction's count of events does not include these.
    set_field(delete, "transaction", Value::Null);
    Some(blank)
}

async fn read_rows(
    job: &Job,
    topic: &str,
    events: &mut Events,
    read_offsets: &mut Offsets,
) -> Result<Rows> {
    let mut reader = TopicReader::open(job, vec![topic.to_owned()])?;
    reader.starts.clone_from(read_offsets);
    reader.extend().await?;
    reader.recent = reader.ends.clone();
    read_offsets.extend(reader.ends.clone());

    let mut comparison = Comparison::default();
    let mut spool = Spool::create().await?;
    while let Some(batch) = reader.next().await? {
        for record in Vec::from_iter(batch.records()) {
            let consumed = events.of_consumed(&record).await?;
            let mut position = reader.position(&record);
            if matches!(consumed.effect, Effect::Write(_)) {
                position.spooled = Some(spool.add(&consumed.received).await?);
            }
            add_consumed(&mut comparison, &record, consumed, position).await?;
        }
    }
    spool.flush().await?;

    let own = OwnRows { runs: stored_runs(job).await?, places: Sorter::default() };
    let (_, own) = comparison.finish_with(Destination::Topic, &job.report, own).await?;
    let mut places = on_disk(move || own.places.sorted()).await?;
    Ok(Box::new(iter::from_fn(move || load(&mut places, &spool).transpose())))
}

fn load(
    places: &mut impl Iterator<Item = io::Result<(Spooled, String)>>,
    spool: &Spool,
) -> io::Result<Option<Vec<(String, Value)>>> {
    let (mut rows, mut bytes) = (Vec::new(), 0);
    while bytes < BATCH_BYTES
        && let Some((place, key)) = places.next().transpose()?
    {
        bytes += place.bytes + key.len() + size_of::<Record>();
        rows.push((key, spool.read(place)?));
    }
    Ok((!rows.is_empty()).then_some(rows))
}

/// Collects the keys whose last record is a row from one of these runs.
struct OwnRows {
    runs: HashSet<Writer>,
    places: Sorter<(Spooled, String)>,
}

impl KeyVisitor for OwnRows {
    fn visit(&mut self, _: &str, key: &str, state: &KeyState, _: &Verdict) -> io::Result<()> {
        let own = state.histories.last().filter(|it| self.runs.contains(&it.last.writer));
        let Some(place) = own.and_then(|it| it.last.spooled) else { return Ok(()) };
        self.places.add((place, key.to_owned()), key.len())
    }
}

fn too_slow(part: &str) -> ConnectError {
    ConnectError::retriable(format!("Reading the table's {part} takes too long."))
}
