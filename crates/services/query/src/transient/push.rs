//! Runs a push query.

use std::iter::Peekable;
use std::sync::Arc;
use std::time::Duration;

use headwater_host::AclOperation;
use headwater_sql::{
    Collection, CollectionKind, InitialRows, QueuedRecord, ResultRow, Run, Select,
};
use tokio::task::block_in_place;
use tokio::time::Instant;

use super::current_rows::{self, input_of};
use super::tombstones::Tombstones;
use super::{Header, MAX_ROW_BYTES, RowSink, length, row_bytes, skip_to_end};
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::Result;
use crate::persistent::admission::check_backlog_join;
use crate::properties::{BACKFILL, OFFSET_RESET, Properties};
use crate::server::Call;
use crate::topics::offsets::{self, Range};
use crate::topics::scan::Scan;

/// How often a push query flushes its cached table updates to the client while it is still catching
/// up. It equals ksqlDB's commit interval.
const FLUSH_INTERVAL: Duration = Duration::from_secs(2);
const WARNING_INTERVAL: Duration = Duration::from_secs(10);
/// The default `watermark.idle.timeout.ms` for push queries. It is shorter than for persistent
/// queries, because waiting for idle partitions delays every result row.
const IDLE_TIMEOUT: Duration = Duration::from_millis(500);

pub(super) struct Push {
    select: Box<Select>,
    run: Run,
    /// The offset ranges of tables' existing rows, which are loaded first unless the existing
    /// records of a stream are to get the rows of their own time.
    preloaded: Vec<Range>,
    followed: Vec<Range>,
    hides_initial_rows: bool,
    idle_timeout: Option<Duration>,
    tombstones: Tombstones,
}

/// Whether the result is a table that depends only on the current rows of other tables.
fn is_of_tables(select: &Select) -> bool {
    select.is_table && select.inputs.iter().all(|it| it.source.kind == CollectionKind::Table)
}

/// `None` if the query reads a stream, or only the new records of a table.
fn initial_rows(select: &Select, reset: Option<&str>) -> Option<InitialRows> {
    if !is_of_tables(select) {
        None
    } else if select.inputs.len() == 1 && reset == Some("latest") {
        select.needs_earlier_rows().then_some(InitialRows::Hidden)
    } else {
        Some(InitialRows::Returned)
    }
}

impl Push {
    pub(super) async fn new(
        call: &Call,
        state: &State,
        mut select: Box<Select>,
        host: &Arc<QueryHost>,
        properties: &Properties,
    ) -> Result<Push> {
        host.followed_topics
            .get_or_init(|| select.inputs.iter().map(|it| it.source.topic.clone()).collect());

        let reset = properties.get(OFFSET_RESET).map(String::as_str);
        let initial = initial_rows(&select, reset);
        let backfills = properties.get(BACKFILL).map(|it| it.eq_ignore_ascii_case("true"));
        let tables = Vec::from_iter(select.looked_up_tables());
        if reset == Some("earliest") && backfills.is_none() {
            let inputs = select.inputs.iter().map(|input| &input.source).collect();
            check_backlog_join(&call.server, state, inputs, tables.clone()).await?;
        }

        let mut preloaded = Vec::new();
        let mut followed = Vec::new();
        for input in &select.inputs {
            let mut ranges = offsets::of_source(call, state, &input.source).await?;
            match (input.source.kind, reset) {
                // Skip records outside the query's bounds only if it has no join and closes no
                // windows, because those need every record to advance stream time.
                (CollectionKind::Stream, Some("earliest"))
                    if select.inputs.len() == 1 && !select.closes_windows() =>
                {
                    let needed = offsets::narrowed(
                        &call.reading_clients().admin()?,
                        ranges.clone(),
                        &input.bounds,
                    )
                    .await?;
                    for range in &mut ranges {
                        range.start = needed
                            .iter()
                            .find(|it| it.partition == range.partition)
                            .map_or(range.end, |it| it.start);
                    }
                }
                (_, Some("earliest"))
                    if initial.is_none()
                        && !(backfills == Some(true) && tables.contains(&&input.source)) => {}
                (CollectionKind::Table, _) if initial.is_some() || select.inputs.len() > 1 => {
                    preloaded.extend_from_slice(&ranges);
                    skip_to_end(&mut ranges);
                }
                (CollectionKind::Table, None) => {}
                _ => skip_to_end(&mut ranges),
            }

            // A grant does not open the earlier rows of a table.
            let Collection { kind, topic, .. } = &input.source;
            if *kind == CollectionKind::Table && length(&ranges) > 0 && call.used_grants.has(topic)
            {
                call.require(AclOperation::Read, topic).await?;
            }
            followed.append(&mut ranges);
        }

        select.cache_bytes = properties
            .get("ksql.streams.statestore.cache.max.bytes")
            .and_then(|it| it.parse().ok())
            .unwrap_or(0);
        let max_bytes = call.server.context.settings().size("query.max.bytes");
        let mut run = block_in_place(|| Run::new(&select, &host.as_host(), max_bytes))?;
        if let Some(initial) = initial {
            run.hold_initial_rows(initial);
        }

        let idle_ms: Option<u64> =
            properties.get("ksql.streams.watermark.idle.timeout.ms").and_then(|it| it.parse().ok());
        let idle_timeout =
            select.closes_windows().then_some(idle_ms.map_or(IDLE_TIMEOUT, Duration::from_millis));
        let tombstones = Tombstones::of(properties);
        let hides_initial_rows = matches!(initial, Some(InitialRows::Hidden));
        Ok(Push { select, run, preloaded, followed, hides_initial_rows, idle_timeout, tombstones })
    }

    pub(super) fn inputs(&self) -> &[headwater_sql::Input] {
        &self.select.inputs
    }

    pub(super) async fn run(
        mut self,
        call: &Call,
        host: &QueryHost,
        output: &mut dyn RowSink,
    ) -> Result<()> {
        output.warn(host.take_warnings());
        // The scan of the initial rows can include later changes. If its rows are hidden, the
        // header follows it, so that a client gets every change that is made after the header.
        if !self.hides_initial_rows {
            output.header(Header::of(&host.query_id, &self.select)).await;
        }
        if !self.preloaded.is_empty() {
            let preloaded = std::mem::take(&mut self.preloaded);
            let mut scan = Scan::of_tables(call.reading_clients(), preloaded).await?;
            if call.used_grants.is_empty() {
                self.process_scan(&mut scan, host, output).await?;
            } else {
                let max_bytes = call.server.context.settings().size("query.max.bytes");
                let rows = current_rows::read(&mut scan, &self.select, host, max_bytes).await?;
                block_in_place(|| {
                    let mut rows = rows.into_iter();
                    rows.try_for_each(|it| self.run.feed(it.input, it.partition, it.to_input()))?;
                    self.run.flush()
                })?;
            }

            for Range { partition, end, .. } in scan.ranges() {
                for range in self.followed.iter_mut().filter(|it| it.partition == partition) {
                    (range.start, range.end) = (end, end);
                }
            }
        }
        if self.hides_initial_rows {
            output.header(Header::of(&host.query_id, &self.select)).await;
        }
        while !self.run.is_done() && block_in_place(|| self.run.release_initial_rows())? {
            output.rows(self.run.take_rows()).await;
        }

        let mut scan =
            Scan::open(call.reading_clients(), std::mem::take(&mut self.followed), true).await?;
        scan.topics.extend(self.select.inputs.iter().map(|input| input.source.topic.clone()));
        scan.idle_timeout = self.idle_timeout;
        // The rows of the former log would get no tombstones.
        scan.accepts_new_logs = !is_of_tables(&self.select);
        self.process_scan(&mut scan, host, output).await
    }

    async fn process_scan(
        &mut self,
        scan: &mut Scan,
        host: &QueryHost,
        output: &mut dyn RowSink,
    ) -> Result<()> {
        let Push { select, run, tombstones, .. } = self;
        let input_of = |record: QueuedRecord<'_>| input_of(select, record);

        let mut flush_at = Instant::now() + FLUSH_INTERVAL;
        let mut warn_at = Instant::now();
        while !run.is_done() && scan.fill().await? {
            scan.report_gap(host)?;

            // Merge the records by time, then by input index. The inputs on the right of a join
            // have lower indexes, so at equal times a table update is processed before the stream
            // record that looks it up.
            let records = block_in_place(|| {
                scan.merge(|it| (run.merge_time(input_of(it), &it.to_input()), input_of(it)))
            });
            let mut records = records.iter().peekable();
            while let Some(rows) = feed_some(run, &mut records, |run, it| {
                run.feed(input_of(it), it.partition(), it.to_input())
            })? {
                tombstones.write(rows, output).await?;
            }

            if scan.has_caught_up() || Instant::now() >= flush_at {
                block_in_place(|| run.flush())?;
                flush_at = Instant::now() + FLUSH_INTERVAL;
            }
            tombstones.write(run.take_rows(), output).await?;
            if !run.is_done()
                && output.is_live()
                && Instant::now() >= warn_at
                && output.warn_while_live(&|| host.take_warnings())
            {
                warn_at = Instant::now() + WARNING_INTERVAL;
            }
        }
        Ok(())
    }
}

/// Feeds records to a push query and returns the result rows, stopping once they reach
/// `MAX_ROW_BYTES`. `None` if no records remain or the query has finished.
fn feed_some<'a>(
    run: &mut Run,
    records: &mut Peekable<impl Iterator<Item = QueuedRecord<'a>>>,
    feed: impl Fn(&mut Run, QueuedRecord<'_>) -> std::result::Result<(), headwater_sql::Error>,
) -> Result<Option<Vec<ResultRow>>> {
    if records.peek().is_none() || run.is_done() {
        return Ok(None);
    }
    block_in_place(|| {
        let mut rows = Vec::new();
        let mut bytes = 0;
        while bytes < MAX_ROW_BYTES
            && !run.is_done()
            && let Some(record) = records.next()
        {
            feed(run, record)?;
            let taken = run.take_rows();
            bytes += row_bytes(&taken);
            rows.extend(taken);
        }
        Ok(Some(rows))
    })
}
