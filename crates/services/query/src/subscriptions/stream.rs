//! Reads a stream from its topic: the new records for all subscribers, and earlier ones for each.
//!
//! A state is the records before some offsets, so a stream needs neither a copy nor a digest.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_client::consumer::DiscontinuityKind;
use headwater_sql::{Collection, ErrorKind, QueuedRecord, Row, RowReader, write_copied};
use headwater_table_copy::RowChange;
use tokio::task::block_in_place;
use tokio::time::Instant;

use super::audience::Audience;
use super::groups::byte_size;
use super::position::Point;
use super::{Obstacle, cannot_follow, feed, position_lost};
use crate::copies::{Fetched, Tail, partition_of};
use crate::failure::{Failure, Result};
use crate::server::Server;
use crate::statements::subscribe::Plan;
use crate::topics::offsets::{self, Range};
use crate::topics::topic_settings::TopicSettings;

const POLL_TIMEOUT: Duration = Duration::from_millis(250);
/// How often the feed looks for new partitions.
const CHECK_INTERVAL: Duration = Duration::from_secs(3);
/// A page of earlier records ends with rows of this size, or after this time. Each has a consumer
/// of its own, so that a slow client keeps none.
const PAGE_BYTES: usize = 1 << 20;
const PAGE_TIME: Duration = Duration::from_secs(1);
const STALL_TIMEOUT: Duration = Duration::from_secs(30);

/// A stream's topic as it is now.
pub(super) struct Log {
    id: [u8; 16],
    ranges: Vec<Range>,
}

impl Log {
    /// Refuses a compacted topic, in which a removed record looks like a transaction marker.
    pub(super) async fn of(server: &Arc<Server>, stream: &Collection) -> Result<Log> {
        let settings = TopicSettings::read(server, &stream.topic).await?;
        if settings.is_some_and(|it| it.has_policy("compact")) {
            return Err(cannot_follow(
                &server.catalog().await?.current(),
                stream,
                Obstacle::CompactedStream,
            ));
        }
        feed::partitions(server, stream).await?;

        let admin = server.context.clients().admin()?;
        let ranges = offsets::ranges(&admin, &stream.topic).await?;
        Ok(Log { id: admin.describe_topic(&stream.topic).await?.id.to_bytes(), ranges })
    }

    /// Whether the topic still has all records after a state.
    pub(super) fn continues(&self, point: &Point) -> bool {
        let is_kept = |(index, range): (usize, &Range)| range.start <= point.end(index);
        self.id == point.topic_id && self.ranges.iter().enumerate().all(is_kept)
    }

    /// The state from which the topic has the records of `point`.
    pub(super) fn start_of(&self, point: &Point) -> Point {
        let starts = self.ranges.iter().zip(&*point.ends).map(|(it, end)| it.start.min(*end));
        Point { ends: starts.collect(), ..point.clone() }
    }
}

fn copied(record: QueuedRecord<'_>) -> Vec<u8> {
    let mut bytes = Vec::new();
    write_copied(&record.to_input(), &mut bytes);
    bytes
}

/// The feed of a stream, whose commits are its polls. It ends when the audience has gone.
pub(super) async fn follow(
    server: &Arc<Server>,
    stream: &Collection,
    audience: &mut Audience,
) -> Result<()> {
    let log = Log::of(server, stream).await?;
    let ends = log.ranges.iter().map(|range| range.end).collect();
    let mut point = Point { topic_id: log.id, ends, digest: 0 };
    let starts = Vec::from_iter(log.ranges.into_iter().map(|it| (it.partition, it.end)));
    let (mut tail, mut checked_at) = (Tail::open(server, &starts).await?, Instant::now());

    while !audience.is_gone() {
        let mut poll = pin!(tail.poll(POLL_TIMEOUT));
        let polled = loop {
            audience.admit(&point, None);
            audience.sweep(Some(&point));
            tokio::select! {
                biased;
                () = audience.until_due() => {}
                polled = &mut poll => break polled.map_err(|it| Failure::unavailable(it.to_string()))?,
            }
        };

        let mut ends = point.ends.to_vec();
        block_in_place(|| {
            for Fetched { partition, records, position, .. } in &polled {
                for record in records.iter() {
                    audience.offer(*partition, &RowChange { old: None, new: Some(copied(record)) });
                }
                ends[*partition] = *position;
            }
        });
        point.ends = ends.into();
        audience.commit(&point);

        // The subscribers then start another feed, and catch up with that.
        if checked_at.elapsed() > CHECK_INTERVAL {
            let log = Log::of(server, stream).await?;
            if (log.id, log.ranges.len()) != (point.topic_id, point.ends.len()) {
                return Err(Failure::unavailable("The stream's topic has changed. Try again."));
            }
            checked_at = Instant::now();
        }
    }
    Ok(())
}

/// The rows that one subscriber reads by itself on the way to a state.
pub(super) struct Page<'a> {
    plan: &'a Plan,
    reader: &'a RowReader,
    goal: &'a Point,
    /// The offsets after the records that have been read.
    ends: Vec<i64>,
    rows: Vec<Row>,
    bytes: usize,
}

impl<'a> Page<'a> {
    /// Returns some rows after `start`, and the state to which they lead.
    pub(super) async fn read(
        server: &Server,
        (plan, reader): (&'a Plan, &'a RowReader),
        start: &Point,
        goal: &'a Point,
    ) -> Result<(Vec<Row>, Point)> {
        let stream = &plan.input.source;
        let ends = Vec::from_iter((0..goal.ends.len()).map(|index| start.end(index)));
        let lagging = ends.iter().enumerate().filter(|(index, end)| **end < goal.end(*index));
        let starts =
            Vec::from_iter(lagging.map(|(it, end)| (partition_of(&stream.topic, it), *end)));
        if starts.is_empty() {
            return Ok((Vec::new(), goal.clone()));
        }

        let (mut tail, began) = (Tail::open(server, &starts).await?, Instant::now());
        let mut page = Page { plan, reader, goal, ends: ends.clone(), rows: Vec::new(), bytes: 0 };
        while *page.ends != *goal.ends
            && page.bytes < PAGE_BYTES
            && (page.ends == ends || began.elapsed() < PAGE_TIME)
        {
            if began.elapsed() > STALL_TIMEOUT {
                let message = format!("No broker sends the earlier records of {}.", stream.name);
                return Err(Failure::unavailable(message));
            }
            let polled = tail.poll(POLL_TIMEOUT).await.map_err(|it| match it.discontinuity() {
                Some(found) if found.kind == DiscontinuityKind::RecordsDeleted => position_lost(),
                _ => Failure::unavailable(it.to_string()),
            })?;
            block_in_place(|| polled.iter().try_for_each(|fetched| page.add(fetched)))?;
        }

        // The consumer cannot tell whether it has begun in a topic that was created again.
        let described = server.context.clients().admin()?.describe_topic(&stream.topic).await?;
        if described.id.to_bytes() != goal.topic_id {
            return Err(position_lost());
        }
        Ok((page.rows, Point { ends: page.ends.into(), ..goal.clone() }))
    }

    fn add(&mut self, Fetched { partition, records, position, .. }: &Fetched) -> Result<()> {
        let (Plan { query, host, skips_records, .. }, end) = (self.plan, self.goal.end(*partition));
        for record in records.iter().take_while(|record| record.offset() < end) {
            if self.bytes >= PAGE_BYTES {
                self.ends[*partition] = record.offset();
                return Ok(());
            }

            let row = match self.reader.read(*partition, &copied(record)) {
                // No later record replaces this one, so it would end every resumption.
                Err(error) if error.kind == ErrorKind::Statement && *skips_records => {
                    host.skipped_records.fetch_add(1, Ordering::Relaxed);
                    None
                }
                row => row?,
            };
            if let Some(row) = row.map_or(Ok(None), |row| query.apply(&row))? {
                self.bytes += byte_size(&row);
                self.rows.push(row);
            }
        }
        self.ends[*partition] = end.min(*position);
        Ok(())
    }
}
