//! Runs a query that reads existing data and then ends: a pull query, or a history query over the
//! records in topics.
//!
//! The start of the HTTP response is buffered. Until it is sent, the query can restart with wider
//! inferred column types, and warnings can still be added to the response header.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_sql::{
    Bounds, CollectionKind, Decoded, ErrorKind, Host as _, Input, Next, ResultRow, Run, Select,
    WarningCode,
};
use headwater_streams::topology::{InputRecord, RawRecord};
use tokio::task::block_in_place;
use tokio::time::Instant;

use super::by_key::KeyRead;
use super::copied::CopyRead;
use super::decode::ParallelDecoder;
use super::erased_rows;
use super::one_state::{self, PinnedStates};
use super::pull::Table;
use super::pull::index::IndexRead;
use super::pull::snapshot::StoreScan;
use super::steps::Steps;
use super::table_scans::TableScans;
use super::{Header, MAX_ROW_BYTES, RowSink, Survey, length, row_bytes};
use crate::api::QueryState;
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::health::{listings, readers};
use crate::mutex::lock;
use crate::persistent::longer_topic_retention_ms;
use crate::server::Call;
use crate::topics::offsets::{self, Range};
use crate::topics::scan::Scan;
use crate::topics::table_topics::expired_rows;

/// The maximum time for which a query may delay its response header once its column types are
/// known. The client needs the header to learn the query id.
const MAX_HOLD_TIME: Duration = Duration::from_secs(1);

/// The most rows that the joins of a lookup may form. A query with more counts as a scan.
const MAX_LOOKUP_ROWS: usize = 100_000;

/// Where the records of one input come from.
#[derive(Clone)]
pub(super) enum Read {
    /// The scans are set for a table.
    Topic(Vec<Range>, Option<TableScans>),
    /// The input consists of table rows that were already looked up by key, each with its
    /// partition.
    Found(Vec<(i32, RawRecord)>),
    Store(Box<StoreScan>),
    Index(Box<IndexRead>),
    Copy(Box<CopyRead>),
}

/// An input that has the rows of both `first` and `second`, which read the same table. Each use of
/// the table still applies its own conditions.
fn combined(mut first: Input, second: &Input) -> Input {
    let all = || i64::MIN..=i64::MAX;
    let keys = first.bounds.keys.take().zip(second.bounds.keys.clone());
    first.bounds = Bounds {
        time: all(),
        offset: all(),
        partition: all(),
        window_start: all(),
        window_end: all(),
        partitions: None,
        keys: keys.map(|(first, second)| [first, second].concat()),
    };
    first.index = None;
    first.reads_positions |= second.reads_positions;
    first
}

impl Read {
    /// Chooses the records of each input. All uses of one table get the same state of it, and
    /// all relations of one source the same state of that.
    pub(super) async fn choose_all(
        call: &Call,
        state: &State,
        inputs: &[Input],
        pinned: Option<&PinnedStates>,
        host: &Arc<QueryHost>,
    ) -> Result<Vec<Read>> {
        let copies = one_state::choose(call, state, inputs, pinned, host).await?;
        let mut reads = Vec::<Read>::new();
        for (index, input) in inputs.iter().enumerate() {
            if let Some(copy) = copies.get(&input.source.name) {
                readers::check_input(call, state, input, &**host).await?;
                reads.push(Read::Copy(Box::new(copy.clone())).narrowed(call, input, host).await?);
                continue;
            }

            let is_same_table = |other: &&Input| {
                input.source.kind == CollectionKind::Table && other.source.name == input.source.name
            };

            let read = match inputs[..index].iter().position(|other| is_same_table(&other)) {
                Some(earlier) => reads[earlier].clone(),
                None => {
                    let later = inputs[index + 1..].iter().filter(is_same_table);
                    let input = later.fold(Cow::Borrowed(input), |first, second| {
                        Cow::Owned(combined(first.into_owned(), second))
                    });
                    Read::choose(call, state, &input, host).await?
                }
            };
            reads.push(read);
        }
        Ok(reads)
    }

    async fn choose(
        call: &Call,
        state: &State,
        input: &Input,
        host: &Arc<QueryHost>,
    ) -> Result<Read> {
        let source = &input.source;
        readers::check_input(call, state, input, &**host).await?;

        // A paused query's instance takes a moment to stop, and its state must not hide the pause.
        let query = state
            .catalog
            .materializer(&source.name)
            .filter(|_| source.kind == CollectionKind::Table);
        if let Some(table) = Table::of(call, state, &source.name)
            .filter(|_| query.is_some_and(|query| !query.paused) && !input.reads_positions)
        {
            let found = match table.find(call, input).await {
                Some(records) if query.is_some_and(|it| it.plan.sink.is_none()) => {
                    erased_rows::confirm(call, &source.topic, records).await?
                }
                found => found,
            };
            if let Some(records) = found {
                return Ok(Read::Found(records));
            } else if let Some(scan) = &input.index
                && let Some(read) = IndexRead::open(call, &table, scan, &host.as_host()).await?
            {
                return Ok(Read::of_index(read));
            }

            // Scan the table's state store only if it has all rows. A SOURCE table's store lags its
            // topic.
            let store_has_all = query
                .is_some_and(|it| it.plan.sink.is_some() && it.plan.format().stores_all_rows());
            // After a failed lookup in a view, only its store still gives one committed state.
            if store_has_all
                && (input.bounds.keys.is_none() || source.is_view)
                && let Some(scan) = table.scan(call).await
            {
                if let Some(query) = query
                    && longer_topic_retention_ms(&call.server, query).await?.is_some()
                {
                    host.warn(format!(
                        "The topic {} keeps windows longer than the state of {}, from which these \
                         rows come. Select ROWOFFSET to read the topic.",
                        source.topic, source.name
                    ));
                }
                return Ok(Read::Store(Box::new(scan)));
            }
        }

        let is_stopped = |it| listings::query_state(&call.server, state, it) != QueryState::Running;
        if source.window.is_some() && query.is_some_and(is_stopped) {
            host.warn(format!(
                "The query of {} is not running. The rows come from its topic, whose retention may \
                 have removed windows.",
                source.name
            ));
        }

        let keys = input
            .bounds
            .keys
            .as_ref()
            .filter(|_| source.kind == CollectionKind::Table)
            .map_or(0, Vec::len);
        call.server.lookups.scanned.fetch_add(keys as u64, Ordering::Relaxed);

        // The ranges of a query's table begin after the results of earlier queries.
        let ranges = offsets::of_source(call, state, source).await?;
        if query.is_none_or(|it| it.plan.sink.is_none())
            && let Some(warning) = expired_rows(&call.server, source, &ranges).await?
            && warning.code == WarningCode::InputLost
        {
            host.warn(warning.message);
        }

        let ranges =
            offsets::narrowed(&call.reading_clients().admin()?, ranges, &input.bounds).await?;
        Ok(Read::Topic(ranges, (source.kind == CollectionKind::Table).then(TableScans::default)))
    }

    fn of_index(mut read: IndexRead) -> Read {
        read.take_all().map_or_else(|| Read::Index(Box::new(read)), Read::Found)
    }

    /// Narrows a read of a whole state to the keys or the index range of `input`.
    pub(super) async fn narrowed(
        self,
        call: &Call,
        input: &Input,
        host: &Arc<QueryHost>,
    ) -> Result<Read> {
        if let Read::Copy(whole) = self {
            return Ok(Read::Copy(Box::new(whole.narrowed(call, input, host)?)));
        }

        let Read::Store(whole) = &self else { return Ok(self) };
        if let Some(records) = whole.find(call, input).await {
            return Ok(Read::Found(records));
        }

        let Some(scan) = &input.index else { return Ok(self) };
        let read = IndexRead::open_in(call, whole, scan, &host.as_host()).await?;
        Ok(read.map_or(self, Read::of_index))
    }

    /// The next records from a state store, with their partition.
    async fn next_page(&mut self, call: &Call) -> Result<Option<(i32, Vec<RawRecord>)>> {
        match self {
            Read::Store(scan) => scan.next(call).await,
            Read::Index(read) => read.next(call).await,
            Read::Topic(..) | Read::Found(_) | Read::Copy(_) => Ok(None),
        }
    }

    fn ranges(&self) -> &[Range] {
        if let Read::Topic(ranges, _) = self { ranges } else { &[] }
    }
}

pub(super) struct History {
    pub select: Box<Select>,
    pub reads: Vec<Read>,
    pub survey: Option<Survey>,
}

impl History {
    /// Whether the query needs so little work that it does not count against the limit on scans.
    pub(super) fn is_lookup(&self) -> bool {
        let counts = self.reads.iter().map(|read| match read {
            Read::Found(records) => Some(records.len()),
            Read::Copy(read) => read.found_count(),
            _ => None,
        });
        let most_rows = counts.collect::<Option<Vec<_>>>().and_then(|it| self.select.max_rows(&it));
        most_rows.is_some_and(|rows| rows <= MAX_LOOKUP_ROWS)
    }

    /// Runs the query, and retries it if a record does not fit the inferred column types. The retry
    /// replaces `host`, so that no error is counted twice.
    pub(super) async fn run(
        mut self,
        call: &Call,
        host: &mut Arc<QueryHost>,
        output: &mut dyn RowSink,
    ) -> Result<()> {
        if self.select.inputs.iter().any(|input| input.source.is_inferred()) {
            let mut survey = self.survey.take().expect("an inferred input has a survey");
            match self.attempt(call, host, true, output).await {
                Err(failure) if is_misfit(&failure) => {}
                outcome => return outcome,
            }
            let first = std::mem::replace(host, QueryHost::of_call(call, &host.query_id));
            *lock(&host.diagnostics) = std::mem::take(&mut lock(&first.diagnostics));
            for (input, read) in self.select.inputs.iter().zip(&self.reads) {
                if input.source.is_inferred() {
                    survey
                        .read(call, &input.source.topic, read.ranges().to_vec(), Some(output))
                        .await?;
                }
            }
            self.select = survey.plan(call, host).0?;
        }
        self.attempt(call, host, false, output).await
    }

    async fn attempt(
        &self,
        call: &Call,
        host: &Arc<QueryHost>,
        is_provisional: bool,
        output: &mut dyn RowSink,
    ) -> Result<()> {
        let select = if is_provisional { &self.select.provisional() } else { &*self.select };
        let max_bytes = call.server.context.settings().size("query.max.bytes");
        let run = block_in_place(|| Run::new(select, &host.as_host(), max_bytes))?;
        let mut steps = Steps::new(run, self.is_lookup());
        // If the column types were inferred from only part of the topic and the query has a LIMIT,
        // buffer more rows, so that it can finish without scanning the whole topic to infer them.
        let room =
            if is_provisional && select.limit.is_some() { max_bytes / 4 } else { MAX_ROW_BYTES };
        let mut response = Response {
            select,
            host,
            output,
            is_provisional,
            held: Some(Vec::new()),
            room,
            began: Instant::now(),
        };
        let outcome = self.drive(call, &mut steps, &mut response).await;
        if !outcome.as_ref().is_err_and(is_misfit) {
            response.release(true).await;
        }
        outcome
    }

    async fn drive(
        &self,
        call: &Call,
        steps: &mut Steps,
        response: &mut Response<'_>,
    ) -> Result<()> {
        loop {
            let next = steps.take(Run::advance).await?;
            response.rows(steps.run().take_rows()).await?;
            match next {
                Next::Read(input) => self.read(call, input, steps, response).await?,
                Next::Continue => {}
                Next::End => return Ok(()),
            }
        }
    }

    async fn read(
        &self,
        call: &Call,
        input: usize,
        steps: &mut Steps,
        response: &mut Response<'_>,
    ) -> Result<()> {
        match &self.reads[input] {
            Read::Found(records) => {
                let records = records.clone();
                steps.take(move |run| feed_rows(run, input, records)).await?;
            }
            read @ (Read::Store(_) | Read::Index(_)) => {
                let mut read = read.clone();
                while let Some((partition, records)) = read.next_page(call).await? {
                    let records = records.into_iter().map(move |record| (partition, record));
                    steps.take(move |run| feed_rows(run, input, records)).await?;
                    response.rows(Vec::new()).await?;
                }
            }
            Read::Copy(read) => {
                let decoder = steps.run().decoder().expect("the run has asked for this input");
                let mut reader = read.open(decoder, response.host)?;
                while !steps.run().is_done()
                    && let Some(rows) = reader.next(call).await?
                {
                    feed_decoded(rows, steps, response).await?;
                    response.rows(Vec::new()).await?;
                }
            }
            Read::Topic(ranges, table_scans) => {
                if let Some(read) = KeyRead::open(call, response.select, ranges).await? {
                    return feed_key(read, steps, response).await;
                }

                let [before, total] = [&self.reads[..input], &self.reads]
                    .map(|reads| reads.iter().map(|it| length(it.ranges())).sum::<u64>());
                let mut scan = match table_scans {
                    Some(scans) => scans.open(call, ranges).await?,
                    None => Scan::open(call.reading_clients(), ranges.clone(), false).await?,
                };
                let decoder = steps.run().decoder().expect("the run has asked for this input");
                let mut decoder = ParallelDecoder::new(decoder);
                let mut has_more = true;

                while has_more && !steps.run().is_done() {
                    match scan.next().await? {
                        Some(records) => decoder.push(records),
                        None => has_more = false,
                    }
                    scan.report_gap(response.host)?;

                    while (decoder.is_due() || !has_more)
                        && !steps.run().is_done()
                        && let Some(records) = decoder.pop().await?
                    {
                        feed_decoded(records, steps, response).await?;
                    }
                    response.output.progress(total.min(before + scan.offsets_read()), total);
                    response.rows(Vec::new()).await?;
                }

                // The query emits no row of a table before it has advanced.
                if let Some(scans) = table_scans.as_ref().filter(|_| !has_more) {
                    scans.check(call, &self.select.inputs[input].source.name, &scan).await?;
                }
            }
        }

        Ok(())
    }
}

async fn feed_key(
    mut read: KeyRead<'_>,
    steps: &mut Steps,
    response: &mut Response<'_>,
) -> Result<()> {
    let decoder = steps.run().decoder().expect("the run has asked for this input");
    let mut decoder = ParallelDecoder::new(decoder);
    while !steps.run().is_done()
        && let Some(records) = read.next().await?
    {
        decoder.push(records);
        while let Some(records) = decoder.pop().await? {
            feed_decoded(records, steps, response).await?;
        }
        response.rows(Vec::new()).await?;
    }
    Ok(())
}

async fn feed_decoded(
    mut records: Decoded,
    steps: &mut Steps,
    response: &mut Response<'_>,
) -> Result<()> {
    while !records.is_empty() && !steps.run().is_done() {
        let is_light = records.is_light();
        let feed = move |run: &mut Run| run.feed_decoded(&mut records).map(|()| records);
        records = if is_light { steps.take_here(feed)? } else { steps.take(feed).await? };
        response.rows(steps.run().take_rows()).await?;
    }
    Ok(())
}

/// Feeds a table's rows, each with its partition. The query emits none while it reads a table.
fn feed_rows(
    run: &mut Run,
    input: usize,
    records: impl IntoIterator<Item = (i32, RawRecord)>,
) -> std::result::Result<(), headwater_sql::Error> {
    records.into_iter().try_for_each(|(partition, RawRecord { key, value, timestamp, .. })| {
        let (key, value) = (key.as_deref(), value.as_deref());
        run.feed(input, partition, InputRecord { timestamp, key, value, ..InputRecord::default() })
    })
}

fn is_misfit(failure: &Failure) -> bool {
    failure.cause.as_ref().is_some_and(|cause| cause.kind == ErrorKind::Misfit)
}

struct Response<'a> {
    select: &'a Select,
    host: &'a Arc<QueryHost>,
    output: &'a mut dyn RowSink,
    is_provisional: bool,
    /// The rows that are held back until the response header is sent; `None` afterwards.
    held: Option<Vec<ResultRow>>,
    /// The remaining capacity, in bytes, for result rows that are buffered until the response
    /// header is sent.
    room: usize,
    began: Instant,
}

impl Response<'_> {
    async fn rows(&mut self, mut rows: Vec<ResultRow>) -> Result<()> {
        if let Some(held) = &mut self.held {
            self.room = self.room.saturating_sub(row_bytes(&rows));
            held.append(&mut rows);
            if self.is_provisional && self.room == 0 {
                return Err(headwater_sql::Error {
                    kind: ErrorKind::Misfit,
                    ..headwater_sql::Error::new("Later records may need other types.")
                }
                .into());
            } else if !self.is_provisional
                && (self.room == 0 || self.began.elapsed() > MAX_HOLD_TIME)
            {
                self.release(false).await;
            }
        }
        self.output.rows(rows).await;
        Ok(())
    }

    async fn release(&mut self, is_complete: bool) {
        let Some(rows) = self.held.take() else { return };
        // Include the error count in the warnings only if the query is complete, because it is not
        // final before that.
        self.output.warn(if is_complete {
            self.host.take_warnings()
        } else {
            self.host.warnings_so_far()
        });
        self.output.header(Header::of(&self.host.query_id, self.select)).await;
        self.output.rows(rows).await;
    }
}
