//! Reading records: pages, searches, downloads, one record and the timeline.

use std::io;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::{Path, Query};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_filter::Filter;
use headwater_records::TimestampType;
use headwater_serdes::Part;
use tokio::task::spawn_blocking;

use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::kafka::{self, offset_in};
use crate::records::{
    Chunk, Decoded, Decoder, Event, Limits, Plan, Scan, Selection, Source, download, filter_info,
    parse_filter, select_partitions,
};
use crate::stream::{self, Sender, push_line};

const DEFAULT_ROWS: usize = 200;
const MAX_ROWS: usize = 1_000;
const DEFAULT_DOWNLOAD_ROWS: usize = 10_000;
const MAX_DOWNLOAD_ROWS: usize = 1_000_000;
const MAX_DOWNLOAD_TIME: Duration = Duration::from_secs(600);
/// How long a full download searches for a further record that matches its filter.
const MAX_LOOK_AHEAD: Duration = Duration::from_secs(5);
/// The number of buffered response bytes at which a chunk is sent. The buffer is also sent with
/// each progress report.
const PIECE_BYTES: usize = 32 << 10;

/// Parses a filter expression on a blocking thread, because parsing can take milliseconds.
pub(super) async fn filter_of(text: Option<&String>) -> Result<Arc<Filter>> {
    let Some(text) = text.cloned() else { return Ok(Arc::new(Filter::All)) };
    spawn_blocking(move || parse_filter(&text).map(Arc::new)).await?
}

pub(super) async fn check_filter(
    _: Call,
    Query(query): Query<FilterQuery>,
) -> Result<Json<FilterInfo>> {
    Ok(Json(filter_info(&*filter_of(Some(&query.text)).await?)))
}

/// Streams the results of a topic scan into the HTTP response. It is used from the scan's blocking
/// thread.
struct Output {
    call: Call,
    sender: Sender,
    buffer: Vec<u8>,
}

impl Output {
    fn send(&mut self, is_urgent: bool) -> ControlFlow<()> {
        let is_due = self.buffer.len() >= if is_urgent { 1 } else { PIECE_BYTES };
        let has_failed =
            is_due && self.sender.blocking_send(Ok(std::mem::take(&mut self.buffer))).is_err();
        match has_failed || self.sender.is_closed() || self.call.console.context.is_stopping() {
            true => ControlFlow::Break(()),
            false => ControlFlow::Continue(()),
        }
    }
}

pub(super) async fn prepare(
    call: &Call,
    topic: &str,
    query: &ScanQuery,
) -> Result<(Plan, Selection, Decoder)> {
    let filter = filter_of(query.filter.as_ref()).await?;
    let plan = Plan::new(&call.kafka, topic, query, &filter).await?;
    if query.latest == Some(true) && plan.direction == Direction::Forward {
        return Err(ApiError::invalid("The latest values can only be read backward."));
    }
    Ok((
        plan,
        Selection::new(filter, query),
        Decoder::new(topic, call.registry(), query.key_format, query.value_format),
    ))
}

pub(super) async fn scan(
    call: Call,
    Path(topic): Path<String>,
    Query(query): Query<ScanQuery>,
) -> Result<Response> {
    let (mut plan, selection, mut decoder) = prepare(&call, &topic, &query).await?;

    let budget = &call.console.budget;
    let permit = if selection.is_search() { budget.search().await? } else { budget.scan().await? };
    let limits =
        Limits { rows: query.limit.unwrap_or(DEFAULT_ROWS).clamp(1, MAX_ROWS), ..budget.limits };

    let (sender, response) = stream::response(stream::JSON_LINES);
    let mut out = Output { call, sender, buffer: Vec::new() };
    let cursor = plan.cursor();
    let direction = plan.direction;
    let total = plan.total();
    let filter = filter_info(&selection.filter);
    let key_partitions = plan.key_partitions.take();

    push_line(
        &mut out.buffer,
        &ScanEvent::Start { cursor, direction, filter, total, key_partitions },
    );
    for (partition, error) in plan.failures.drain(..) {
        push_line(&mut out.buffer, &ScanEvent::PartitionError { partition, error });
    }

    spawn_blocking(move || {
        let columns = query.columns.unwrap_or_default();
        let mut scan = Scan::new(plan, selection, &mut decoder);
        let outcome = scan.run(limits, &mut |event| {
            let event = match event {
                Event::Record { partition, entry, stored, decoder } => {
                    ScanEvent::Row(Box::new(decoder.row(partition, entry, stored, &columns)))
                }
                Event::Gap { partition, offsets } => ScanEvent::Gap {
                    partition,
                    first_offset: Int64(offsets.start),
                    count: offsets.end - offsets.start,
                },
                Event::PartitionError(partition, error) => {
                    ScanEvent::PartitionError { partition, error }
                }
                Event::Progress(progress) => ScanEvent::Progress(progress),
            };
            push_line(&mut out.buffer, &event);
            out.send(matches!(event, ScanEvent::Progress(_)))
        });

        let end = |reason| ScanEvent::End { reason, progress: scan.progress() };
        push_line(&mut out.buffer, &outcome.map_or_else(|error| ScanEvent::Error { error }, end));
        drop((scan, permit));
        out.send(true)
    });

    Ok(response)
}

/// Prepares a download, which needs all its partitions. Also returns its limit of records.
async fn prepare_download(
    call: &Call,
    topic: &str,
    query: &ScanQuery,
) -> Result<(Plan, Selection, Decoder, usize)> {
    let rows = query.limit.unwrap_or(DEFAULT_DOWNLOAD_ROWS);
    if !(1..=MAX_DOWNLOAD_ROWS).contains(&rows) {
        return Err(ApiError::invalid(format!("A download has 1 to {MAX_DOWNLOAD_ROWS} records.")));
    }

    let (mut plan, selection, decoder) = prepare(call, topic, query).await?;
    if let Some((partition, error)) = plan.failures.pop() {
        return Err(ApiError {
            message: format!("Partition {partition}: {}", error.message),
            ..error
        });
    }
    Ok((plan, selection, decoder, rows))
}

/// How the scan of a download has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DownloadEnd {
    Complete,
    /// It has reached its limit, and a further record was found or could not be ruled out in time.
    Truncated,
    Failed,
}

impl Output {
    /// Passes the events of up to `rows` records to `write`, and then looks for one more record.
    /// The last record at the limit stays in the buffer, so that it can still be marked.
    fn scan_download(
        &mut self,
        mut scan: Scan<'_>,
        rows: usize,
        mut write: impl FnMut(&mut Vec<u8>, Event<'_>),
    ) -> DownloadEnd {
        let limits = Limits { rows: rows + 1, bytes: u64::MAX, time: MAX_DOWNLOAD_TIME };
        let mut written = 0;
        let mut full_since: Option<Instant> = None;
        let mut has_stopped = false;

        let outcome = scan.run(limits, &mut |event| {
            let flow = match (&event, full_since) {
                (Event::PartitionError(..), _) | (Event::Record { .. }, Some(_)) => {
                    ControlFlow::Break(())
                }
                (_, Some(since)) if since.elapsed() >= MAX_LOOK_AHEAD => ControlFlow::Break(()),
                (_, Some(_)) => ControlFlow::Continue(()),
                (Event::Record { .. }, None) => {
                    let flow = self.send(false);
                    write(&mut self.buffer, event);
                    written += 1;
                    full_since = (written == rows).then(Instant::now);
                    flow
                }
                (Event::Gap { .. } | Event::Progress(_), None) => self.send(true),
            };
            has_stopped |= flow.is_break();
            flow
        });

        match outcome {
            Ok(EndReason::Exhausted) if !has_stopped => DownloadEnd::Complete,
            _ if written == rows => DownloadEnd::Truncated,
            _ => DownloadEnd::Failed,
        }
    }

    /// Sends the rest of a download. After a failure it aborts the connection, so that the browser
    /// reports it.
    fn finish_download(mut self, end: DownloadEnd) {
        if end == DownloadEnd::Failed || self.send(true).is_break() {
            let _ = self.sender.blocking_send(Err(io::Error::other("the download is incomplete")));
        }
    }
}

/// Tells the page whether a download would be truncated. The page cannot read the file that the
/// browser saves, and CSV has no place to say it.
pub(super) async fn download_preview(
    call: Call,
    Path(topic): Path<String>,
    Query(query): Query<ScanQuery>,
) -> Result<Response> {
    let (plan, selection, mut decoder, rows) = prepare_download(&call, &topic, &query).await?;
    let permit = call.console.budget.search().await?;

    // The body is streamed so that the scan ends when the client disconnects.
    let (sender, response) = stream::response("application/json");
    let mut out = Output { call, sender, buffer: Vec::new() };

    spawn_blocking(move || {
        let end = out.scan_download(Scan::new(plan, selection, &mut decoder), rows, |_, _| {});
        drop(permit);

        push_line(&mut out.buffer, &DownloadPreview { truncated: end == DownloadEnd::Truncated });
        out.finish_download(end);
    });
    Ok(response)
}

/// Streams a topic's records as a file download.
pub(super) async fn download(
    call: Call,
    Path(topic): Path<String>,
    Query(query): Query<ScanQuery>,
    Query(DownloadQuery { format }): Query<DownloadQuery>,
) -> Result<Response> {
    let (plan, selection, mut decoder, rows) = prepare_download(&call, &topic, &query).await?;

    let permit = call.console.budget.search().await?;
    let (content_type, extension, first_line) = match format {
        DownloadFormat::Jsonl => (stream::JSON_LINES, "jsonl", ""),
        DownloadFormat::Csv => ("text/csv; charset=utf-8", "csv", download::CSV_HEADER),
    };
    // The records of selected partitions may also fit a smaller topic.
    let is_whole =
        plan.key_partitions.is_none() && query.partitions.is_none_or(|it| it.trim().is_empty());
    let partition_count = Some(plan.partitions.len()).filter(|count| is_whole && *count > 1);

    let (sender, response) = stream::response(content_type);
    let mut out = Output { call, sender, buffer: first_line.into() };

    spawn_blocking(move || {
        let _permit = permit;
        let scan = Scan::new(plan, selection, &mut decoder);
        let end = out.scan_download(scan, rows, |buffer, event| {
            let Event::Record { partition, entry, stored, decoder } = event else { return };
            match format {
                DownloadFormat::Jsonl => {
                    download::push_json(buffer, decoder, partition, entry, stored, partition_count);
                }
                DownloadFormat::Csv => {
                    download::push_csv(buffer, decoder, partition, entry, stored);
                }
            }
        });

        if end == DownloadEnd::Truncated && format == DownloadFormat::Jsonl {
            download::mark_truncated(&mut out.buffer);
        }
        out.finish_download(end);
    });

    // The file name needs no escaping: the topic exists, so its name has only letters, digits, `.`,
    // `_` and `-`.
    Ok((
        [(header::CONTENT_DISPOSITION, format!("attachment; filename=\"{topic}.{extension}\""))],
        response,
    )
        .into_response())
}

pub(super) async fn timeline(
    call: Call,
    Path(name): Path<String>,
    Query(query): Query<TimelineQuery>,
) -> Result<Json<Timeline>> {
    let mut topic = call.kafka.topic(&name).await?;
    select_partitions(&mut topic, query.partitions.as_deref())?;
    let _permit = call.console.budget.scan().await?;
    Ok(Json(call.console.timelines.get(&call.kafka, topic, &query).await))
}

/// Looks up a topic's metadata and last stable offsets. Returns a function that, given a partition
/// index, creates the `Source` from which that partition's records are fetched.
pub(super) async fn sources(
    call: &Call,
    name: &str,
    only: Option<i32>,
) -> Result<impl Fn(i32) -> Result<Source> + use<>> {
    let mut topic = call.kafka.topic(name).await?;
    topic.partitions.retain(|it| only.is_none_or(|only| it.partition_index == only));
    let stable = call
        .kafka
        .offsets(std::slice::from_ref(&topic), OffsetSpec::Latest, IsolationLevel::ReadCommitted)
        .await;
    let kafka = call.kafka.clone();
    Ok(move |partition| {
        let mut source = Source::new(&kafka, &topic, partition)?;
        source.last_stable_offset =
            offset_in(&stable, &kafka::partition(kafka::name_of(&topic), partition))
                .unwrap_or(i64::MAX);
        Ok(source)
    })
}

pub(super) async fn read_one(
    call: &Call,
    topic: &str,
    partition: i32,
    offset: i64,
) -> Result<Chunk> {
    let source = sources(call, topic, Some(partition)).await?(partition)?;
    source.record(offset).await
}

pub(super) async fn detail(
    call: Call,
    Path((topic, partition, offset)): Path<(String, i32, i64)>,
    Query(query): Query<FormatQuery>,
) -> Result<Json<RecordDetail>> {
    let permit = call.console.budget.scan().await?;
    let chunk = read_one(&call, &topic, partition, offset).await?;
    let mut decoder = Decoder::new(&topic, call.registry(), query.key_format, query.value_format);

    let describe = move || {
        let _permit = permit;
        let entry = &chunk.entries[0];
        let batch = chunk.batch.expect("a record has a batch");
        let stored = chunk.stored(entry);
        let header = |(name, value)| Header {
            name: String::from_utf8_lossy(name).into_owned(),
            value: Decoded::detect(value, false).into_content(value),
        };
        RecordDetail {
            partition,
            offset: Int64(offset),
            timestamp: entry.timestamp,
            log_append_time: batch.timestamp_type() == TimestampType::LogAppendTime,
            key: decoder.decode(Part::Key, stored).into_content(stored.key),
            value: decoder.decode(Part::Value, stored).into_content(stored.value),
            headers: stored.headers().map(header).collect(),
            transaction: entry.transaction,
            batch: Batch {
                base_offset: Int64(batch.base_offset.0),
                records: batch.record_count,
                size_bytes: batch.size(),
                compression: batch.codec().map_or("unknown", |codec| codec.name()).to_owned(),
                leader_epoch: batch.leader_epoch.0,
                producer_id: batch.has_producer_id().then_some(Int64(batch.producer_id.0)),
                producer_epoch: batch.has_producer_id().then_some(batch.producer_epoch.0),
            },
        }
    };

    Ok(Json(spawn_blocking(describe).await?))
}
