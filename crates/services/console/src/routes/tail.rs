//! Streams a topic's new records to the console. Each refresh scans backward from the end offsets
//! to those of the previous refresh. If too many records have arrived, it shows the newest and only
//! counts the rest. No records are buffered between refreshes.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::{Path, Query};
use axum::response::Response;

use super::records::filter_of;
use crate::api::{Direction, ErrorKind, ScanQuery, TailEvent};
use crate::console::Call;
use crate::error::Result;
use crate::records::{Decoder, Event, Limits, Plan, Scan, Selection, format_cursor};
use crate::stream::{self, Sender, push_line};

const INTERVAL: Duration = Duration::from_millis(250);
/// The interval between keep-alive events while a tailed topic has no new records. Sending them
/// also detects closed connections.
const HEARTBEAT: Duration = Duration::from_secs(5);
const STEP_LIMITS: Limits = Limits { rows: 100, bytes: 8 << 20, time: Duration::from_secs(1) };

struct Tail {
    call: Call,
    topic: String,
    query: ScanQuery,
    selection: Selection,
    decoder: Decoder,
    /// The next offset of each partition.
    positions: BTreeMap<i32, i64>,
    /// The partitions whose offset lookup failed in the previous step, kept so that each failure is
    /// reported only once.
    failing: BTreeSet<i32>,
    last_sent: Option<Instant>,
}

pub(super) async fn tail(
    call: Call,
    Path(topic): Path<String>,
    Query(query): Query<ScanQuery>,
) -> Result<Response> {
    let filter = filter_of(query.filter.as_ref()).await?;
    let permit = call.console.budget.tail().await?;
    let plan = Plan::new(&call.kafka, &topic, &query, &filter).await?;

    let query =
        ScanQuery { start: None, direction: Some(Direction::Backward), latest: None, ..query };
    let tail = Tail {
        decoder: Decoder::new(&topic, call.registry(), query.key_format, query.value_format),
        selection: Selection::new(filter, &query),
        positions: plan.partitions.iter().map(|it| (it.source.partition, it.position)).collect(),
        failing: BTreeSet::new(),
        last_sent: None,
        call,
        topic,
        query,
    };

    // Tail a currently unavailable partition from its end once it recovers. A partition that is
    // added later is read from its start.
    let unknown = plan.failures.iter().map(|(partition, _)| (*partition, i64::MAX));
    let tail = Tail { positions: unknown.chain(tail.positions).collect(), ..tail };

    let (sender, response) = stream::response(stream::JSON_LINES);
    tokio::spawn(async move {
        let _permit = permit;
        let outcome = tokio::select! {
            outcome = tail.run(plan, &sender) => outcome,
            () = sender.closed() => return,
        };
        if let Err(error) = outcome {
            let mut line = Vec::new();
            push_line(&mut line, &TailEvent::Error { error });
            let _ = sender.send(Ok(line)).await;
        }
    });

    Ok(response)
}

impl Tail {
    async fn run(mut self, mut plan: Plan, sender: &Sender) -> Result<()> {
        let console = Arc::clone(&self.call.console);
        while !console.context.is_stopping() {
            let permit = console.budget.tail_step().await;
            let lines;
            (lines, self) =
                tokio::task::spawn_blocking(move || (self.step(plan, permit), self)).await?;
            let lines = lines?;
            if !lines.is_empty() && sender.send(Ok(lines)).await.is_err() {
                break;
            }
            tokio::time::sleep(INTERVAL).await;
            plan = Plan::new(&self.call.kafka, &self.topic, &self.query, &self.selection.filter)
                .await?;
        }
        Ok(())
    }

    fn step(&mut self, mut plan: Plan, _permit: impl Sized) -> Result<Vec<u8>> {
        let mut lines = Vec::new();
        let failing = plan.failures.iter().map(|(partition, _)| *partition).collect();
        for (partition, error) in plan.failures.drain(..).filter(|it| !self.failing.contains(&it.0))
        {
            push_line(&mut lines, &TailEvent::PartitionError { partition, error });
        }
        self.failing = failing;

        plan.direction = Direction::Backward;
        for it in &mut plan.partitions {
            let next = self.positions.insert(it.source.partition, it.bounds.end).unwrap_or(0);
            (it.bounds.start, it.position) =
                (next.clamp(it.bounds.start, it.bounds.end), it.bounds.end);
        }

        let mut rows = Vec::new();
        let mut refusal = None;
        let columns = self.query.columns.as_deref().unwrap_or_default();
        let mut scan = Scan::new(plan, self.selection.clone(), &mut self.decoder);
        scan.run(STEP_LIMITS, &mut |event| {
            match event {
                Event::Record { partition, entry, stored, decoder } => {
                    rows.push(decoder.row(partition, entry, stored, columns))
                }
                Event::PartitionError(_, error) if error.kind == ErrorKind::Forbidden => {
                    refusal = Some(error)
                }
                Event::PartitionError(partition, error) => {
                    push_line(&mut lines, &TailEvent::PartitionError { partition, error })
                }
                Event::Gap { .. } | Event::Progress(_) => {}
            }
            ControlFlow::Continue(())
        })?;

        let skipped = scan.remaining();
        rows.reverse();

        let is_due = self.last_sent.is_none_or(|sent| sent.elapsed() >= HEARTBEAT);
        if is_due {
            self.decoder.forget_failures();
        }
        if is_due || skipped > 0 || !rows.is_empty() {
            let cursor = format_cursor(
                self.positions.iter().map(|(partition, offset)| (*partition, *offset)),
            );
            push_line(&mut lines, &TailEvent::Rows { rows, skipped, cursor });
            self.last_sent = Some(Instant::now());
        }

        refusal.map_or(Ok(lines), Err)
    }
}
