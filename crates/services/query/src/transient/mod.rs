//! Queries whose rows go to their caller. They run in memory, without a group or internal topics.
//!
//! [`Query::select`] and [`Query::print`] do all that can refuse a query, so that a refusal has an HTTP status, and fix the offsets.

mod active;
pub(crate) mod offsets;
mod output;
pub(crate) mod pull;
mod scan;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use headwater_client::shared::ConsumerRecord;
use headwater_host::AclOperation;
use headwater_sql::{Field, ResultRow, Run, Select, SourceKind, Type, Value, describe_bytes};
use headwater_streams::topology::{InputRecord, Part, RawRecord};
use tokio::task::block_in_place;

use crate::api::ScriptEvent;
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::properties::{OFFSET_RESET, Properties};
use crate::server::Call;
pub(crate) use active::Active;
use active::{Cost, Ticket};
use offsets::Range;
pub(crate) use output::{Layout, Output};
use scan::Scan;
pub(crate) use scan::sample;

/// A query pauses to send its rows when they take this much memory.
const MAX_ROW_BYTES: usize = 1 << 20;

/// A query that has been admitted.
pub(crate) struct Query {
    ticket: Ticket,
    host: Arc<QueryHost>,
    work: Work,
}

enum Work {
    Select { select: Box<Select>, run: Box<Run>, reads: Vec<Read> },
    Print { ranges: Vec<Range>, interval: u64, limit: u64 },
}

/// Where the records of one input come from.
enum Read {
    Topic(Vec<Range>),
    Store(Vec<(i32, RawRecord)>),
}

impl Read {
    fn ranges(&self) -> &[Range] {
        if let Read::Topic(ranges) = self { ranges } else { &[] }
    }
}

fn length(ranges: &[Range]) -> u64 {
    ranges.iter().map(|range| (range.end - range.start) as u64).sum()
}

fn skip_to_end(ranges: &mut [Range]) {
    ranges.iter_mut().for_each(|range| range.start = range.end);
}

impl Query {
    pub(crate) async fn select(
        call: &Call,
        state: &State,
        host: Arc<QueryHost>,
        text: &str,
        select: Box<Select>,
        properties: &Properties,
    ) -> Result<Query> {
        for input in &select.inputs {
            call.require(AclOperation::Read, &input.source.topic).await?;
        }
        let (admin, reset) =
            (call.caller.clients().admin()?, properties.get(OFFSET_RESET).map(String::as_str));
        let (mut reads, mut cost) = (Vec::new(), if select.is_push { Cost::Push } else { Cost::Lookup });
        for input in &select.inputs {
            let is_table = input.source.kind == SourceKind::Table;
            if select.is_push {
                let mut ranges = offsets::ranges(&admin, &input.source.topic).await?;
                if if is_table {
                    reset == Some("latest") && select.inputs.len() == 1
                } else {
                    reset != Some("earliest")
                } {
                    skip_to_end(&mut ranges);
                }
                reads.push(Read::Topic(ranges));
            } else if is_table && let Some(records) = pull::fetch(call, state, input).await {
                reads.push(Read::Store(records));
            } else {
                let keys = input.bounds.keys.as_ref().filter(|_| is_table).map_or(0, Vec::len);
                call.server.lookups.scanned.fetch_add(keys as u64, Ordering::Relaxed);
                reads.push(Read::Topic(offsets::narrowed(&admin, &input.source.topic, &input.bounds).await?));
                cost = Cost::Scan;
            }
        }
        let ticket = call.server.transient.admit(call, &host.query_id, text, cost).await?;
        let max_bytes = call.server.context.settings().size("query.max.bytes");
        let run = Box::new(block_in_place(|| Run::new(&select, &host.as_host(), max_bytes))?);
        Ok(Query { ticket, host, work: Work::Select { select, run, reads } })
    }

    pub(crate) async fn print(
        call: &Call,
        host: Arc<QueryHost>,
        text: &str,
        topic: &str,
        from_beginning: bool,
        interval: u64,
        limit: u64,
    ) -> Result<Query> {
        call.require(AclOperation::Read, topic).await?;
        let mut ranges = offsets::ranges(&call.caller.clients().admin()?, topic).await?;
        if !from_beginning {
            skip_to_end(&mut ranges);
        }
        let ticket = call.server.transient.admit(call, &host.query_id, text, Cost::Push).await?;
        Ok(Query { ticket, host, work: Work::Print { ranges, interval: interval.max(1), limit } })
    }

    pub(crate) fn is_print(&self) -> bool {
        matches!(self.work, Work::Print { .. })
    }

    /// Writes the header and the rows, and returns how the query ended, in ksqlDB's words.
    pub(crate) async fn run(self, call: &Call, output: &mut Output) -> Result<&'static str> {
        let Query { ticket, host, work } = self;
        let closed = output.until_closed();
        let rows = async {
            match work {
                Work::Print { ranges, interval, limit } => {
                    print(call, &ticket.id, &host, ranges, (interval, limit), output).await
                }
                Work::Select { select, mut run, reads } => {
                    output.header(&ticket.id, &select.columns, &select.key_columns, select.is_push).await;
                    match select.is_push {
                        true => {
                            follow(call, &select, &mut run, reads, output).await.map(|()| "Limit Reached")
                        }
                        false => complete(call, &mut run, reads, output).await.map(|()| "Query Completed"),
                    }
                }
            }
        };
        let ending = tokio::select! {
            ending = rows => ending?,
            () = closed => return Err(Failure::unavailable("The client has left.")),
            () = call.server.context.until_stopping() => return Err(Failure::unavailable("The server is stopping.")),
            () = ticket.cancel.cancelled() => match output.is_live() {
                true => "Query Terminated",
                // A part of the result must not pass for the whole.
                false => return Err(Failure::statement("The query was terminated.")),
            },
        };
        output.event(&ScriptEvent::End(ending.to_owned()));
        if let Some(first) = host.first_error.get() {
            let (count, log) = (host.error_count.load(Ordering::Relaxed), &call.server.processing_log.topic);
            output.event(&ScriptEvent::Message(format!(
                "Errors in records: {count}; see the topic {log}. The first: {first}"
            )));
        }
        Ok(ending)
    }
}

fn feed(run: &mut Run, input: usize, record: &ConsumerRecord) -> Result<()> {
    let (key, value, headers) = (record.key.as_deref(), record.value.as_deref(), record.headers.clone());
    Ok(run.feed(
        input,
        record.partition,
        InputRecord { offset: record.offset, timestamp: record.timestamp, key, value, headers },
    )?)
}

/// Passes a scan's records to `feed` and sends the rows, until the scan or the query ends. `progress` has the offsets before this scan,
/// and those of all.
async fn pump(
    mut scan: Scan,
    run: &mut Run,
    feed: impl Fn(&mut Run, &ConsumerRecord) -> Result<()> + Sync,
    progress: Option<(u64, u64)>,
    output: &mut Output,
) -> Result<()> {
    while !run.is_done()
        && let Some(records) = scan.next().await?
    {
        let mut records = records.iter();
        while records.len() > 0 && !run.is_done() {
            let (mut rows, mut bytes) = (Vec::new(), 0);
            block_in_place(|| {
                while bytes < MAX_ROW_BYTES
                    && !run.is_done()
                    && let Some(record) = records.next()
                {
                    feed(run, record)?;
                    let taken = run.take_rows();
                    bytes += taken.iter().flat_map(|row| &row.values).map(Value::byte_size).sum::<usize>();
                    rows.extend(taken);
                }
                Ok::<_, Failure>(())
            })?;
            output.rows(rows).await;
        }
        if let Some((before, total)) = progress {
            output.progress(before + scan.offsets_read(), total);
        }
        output.rows(Vec::new()).await;
    }
    Ok(())
}

/// A pull or history query: each input to its end.
async fn complete(call: &Call, run: &mut Run, reads: Vec<Read>, output: &mut Output) -> Result<()> {
    let (mut before, total) = (0, reads.iter().map(|read| length(read.ranges())).sum());
    for (input, read) in reads.into_iter().enumerate() {
        let offsets = length(read.ranges());
        match read {
            Read::Topic(ranges) => {
                let scan = Scan::open(call, ranges, false).await?;
                pump(scan, run, |run, record| feed(run, input, record), Some((before, total)), output)
                    .await?;
            }
            Read::Store(records) => block_in_place(|| {
                records.into_iter().zip(0..).try_for_each(
                    |((partition, RawRecord { key, value, timestamp, headers }), offset)| {
                        run.feed(
                            input,
                            partition,
                            InputRecord {
                                offset,
                                timestamp,
                                key: key.as_deref(),
                                value: value.as_deref(),
                                headers,
                            },
                        )
                    },
                )
            })?,
        }
        before += offsets;
        block_in_place(|| run.end_input(input))?;
        output.rows(run.take_rows()).await;
    }
    Ok(())
}

/// A push query. Tables that are joined are loaded first, so that the first records find their rows.
async fn follow(
    call: &Call,
    select: &Select,
    run: &mut Run,
    mut reads: Vec<Read>,
    output: &mut Output,
) -> Result<()> {
    for (input, read) in reads.iter_mut().enumerate() {
        if let Read::Topic(ranges) = read
            && select.inputs.len() > 1
            && select.inputs[input].source.kind == SourceKind::Table
        {
            let scan = Scan::open(call, ranges.clone(), false).await?;
            pump(scan, run, |run, record| feed(run, input, record), None, output).await?;
            skip_to_end(ranges);
        }
    }
    let ranges: Vec<Range> = reads.iter().flat_map(Read::ranges).cloned().collect();
    // Two inputs can have the same topic, with different starts.
    let feed_readers = |run: &mut Run, record: &ConsumerRecord| {
        let is_read = |read: &Read| {
            let range = read.ranges().get(record.partition as usize);
            range.is_some_and(|range| range.partition.topic == *record.topic && record.offset >= range.start)
        };
        reads
            .iter()
            .enumerate()
            .filter(|(_, read)| is_read(read))
            .try_for_each(|(input, _)| feed(run, input, record))
    };
    pump(Scan::open(call, ranges, true).await?, run, feed_readers, None, output).await
}

async fn print(
    call: &Call,
    id: &str,
    host: &Arc<QueryHost>,
    ranges: Vec<Range>,
    (interval, mut limit): (u64, u64),
    output: &mut Output,
) -> Result<&'static str> {
    let columns = [
        ("ROWTIME", Type::Timestamp),
        ("KEY", Type::String),
        ("VALUE", Type::String),
        ("PARTITION", Type::Integer),
    ];
    output.header(id, &columns.map(|(name, ty)| Field::new(name, ty)), &[], true).await;
    let (mut scan, host, mut seen) = (Scan::open(call, ranges, true).await?, host.as_host(), 0_u64);
    while limit > 0
        && let Some(records) = scan.next().await?
    {
        let mut rows = Vec::new();
        block_in_place(|| {
            for record in records {
                if seen.is_multiple_of(interval) && limit > 0 {
                    let [key, value] =
                        [(Part::Key, record.key), (Part::Value, record.value)].map(|(part, bytes)| {
                            bytes.map(|it| describe_bytes(&record.topic, part, &it, &host).1).into()
                        });
                    rows.push(ResultRow {
                        values: vec![Value::Timestamp(record.timestamp), key, value, record.partition.into()],
                        tombstone: false,
                    });
                    limit -= 1;
                }
                seen += 1;
            }
        });
        output.rows(rows).await;
    }
    Ok("Limit Reached")
}
