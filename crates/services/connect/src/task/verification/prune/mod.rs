//! Removes the rows of a sink's tables whose keys the source database lacks. It reads no topic, so it
//! also works after retention and compaction.
//!
//! The sink is paused before the source's table is scanned, and until the last delete. So if the scan
//! misses a key, any later row with that key is in a record that the sink has yet to write. A row is
//! deleted only after the client has confirmed that it has saved it.

mod guards;
mod routes;

use std::io;
use std::sync::{Arc, Weak};
use std::time::Duration;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::destination::ExtraRow;
use headwater_connector_api::tables::{CapturedTable, SourceTables};
use headwater_connector_api::{Fields, Plugin, now_us};
use headwater_host::platform::prune::{Page, PruneReport, PruneRequest, PrunedTable};
use headwater_host::platform::verification::State;
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};
use tracing::Instrument as _;

use super::sorter::{Sorter, on_disk};
use super::writers::{other_sources, plugin_of};
use super::{CONCURRENT, unsupported};
use crate::clients::connect_error;
use crate::config::ConnectorConfig;
use crate::consumers::{note_pruned, subscribes};
use crate::converters::{self, Part};
use crate::status::LiveStatus;
use crate::status::barrier::Barrier;
use crate::store::configs::{StoredConnector, TargetState};
use crate::store::statuses::{RunState, Subject};
use crate::worker::Worker;
use guards::Refusal;
use routes::{Delivery, Route};

/// A prune ends if its client sends no request for this long.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(60);
const PAUSE_TIMEOUT: Duration = Duration::from_secs(60);
const PAUSE_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The limits of the rows that are saved together, and then deleted in one transaction.
const PAGE_ROWS: usize = 1000;
const PAGE_BYTES: usize = 1 << 20;
const MAX_LISTED_KEYS: usize = 20;

/// An extra row's number, its locator and its values.
type SpilledRow = (u64, String, String);

/// The only connector that captures tables into the topics of `sink`.
pub(crate) async fn find_source(worker: &Worker, sink: &ConnectorConfig) -> Result<String> {
    let mut sources = other_sources(worker, sink.name()).await?;
    sources.retain(|name, topics| {
        matches!(plugin_of(worker, name), Some(Plugin::Source(it)) if it.tables().is_some())
            && topics.iter().any(|topic| subscribes(sink, topic).unwrap_or(false))
    });

    let count = sources.len();
    sources.into_keys().next().filter(|_| count == 1).ok_or_else(|| {
        ConnectError::config(format!(
            "A prune needs the PostgreSQL or MySQL connector that writes the topics of {}, and \
             {count} are known to. Name it with --source.",
            sink.name()
        ))
    })
}

/// Starts a prune beside the source's `task`, in place of an earlier one.
pub(crate) fn start(
    worker: Arc<Worker>,
    source: ConnectorConfig,
    (sink, sink_version): (ConnectorConfig, u64),
    task: &Arc<LiveStatus>,
    request: PruneRequest,
) -> PruneReport {
    let first = PruneReport {
        source: source.name().to_owned(),
        id: now_us().to_string(),
        ..PruneReport::default()
    };
    let (report, saved_page) = task.verification.prune.begin(first.clone());

    let span = tracing::error_span!("prune", connector = sink.name());
    let task = Arc::downgrade(task);
    let prune = Prune { worker, source, sink, sink_version, task, request, report, saved_page };
    tokio::spawn(prune.run().instrument(span));
    first
}

struct Prune {
    worker: Arc<Worker>,
    source: ConnectorConfig,
    sink: ConnectorConfig,
    /// Changes with the sink's settings, and when it is resumed.
    sink_version: u64,
    task: Weak<LiveStatus>,
    request: PruneRequest,
    report: watch::Sender<PruneReport>,
    saved_page: watch::Receiver<u64>,
}

impl Prune {
    async fn run(self) {
        let mut requests = self.saved_page.clone();
        let abandoned =
            async { while let Ok(Ok(())) = timeout(CLIENT_TIMEOUT, requests.changed()).await {} };
        let outcome = tokio::select! {
            outcome = self.prune_tables() => outcome,
            () = abandoned => Err(client_gone()),
        };

        self.report.send_modify(|report| {
            report.state = if outcome.is_ok() { State::Completed } else { State::Failed };
            report.error = outcome.err().map(|error| self.scrub(&error));
            report.page = None;
        });
    }

    async fn prune_tables(&self) -> Result<()> {
        let Self { worker, source, sink, request, .. } = self;
        self.require_one_key_converter()?;
        let delivery = Delivery::open(worker, source, sink).await?;
        let mut delivery =
            delivery.ok_or_else(|| ConnectError::config("Only a JDBC sink can be pruned."))?;

        let _permit = CONCURRENT.acquire().await;
        if request.execute {
            self.await_pause().await?;
        }
        worker.gaps.refresh().await?;
        let revision =
            worker.gaps.of(source.name()).into_iter().flatten().map(|it| it.revision).max();

        // A task that does not stream reaches no barrier, and listing its tables says so. Only the
        // position of a second barrier has the present definitions.
        let (tables, context) = (self.source_tables()?, source.context(&worker.config));
        tables.list(source.properties(), &context).await?;
        self.position().await?;
        let captured =
            tables.list_at(source.properties(), &context, &self.position().await?).await?.tables;

        let mut routes = delivery.routes(worker, sink, &captured).await?;
        routes.extend(routes::of_other_sinks(worker, source, sink.name(), &captured).await?);

        let mut pruned = Vec::new();
        for (route, name) in self.select(&routes)? {
            self.report
                .send_modify(|it| it.tables.push(PrunedTable { name, ..PrunedTable::default() }));
            match self.prune_table(route, &routes, &mut delivery).await {
                Ok(()) => pruned.push(&route.topic),
                Err(error) => self.update_table(|it| it.refusal = Some(self.scrub(&error))),
            }
        }

        // A topic can have several tables, and counts only if all of them were pruned.
        let Some(revision) = revision.filter(|_| request.execute) else { return Ok(()) };
        for topic in &pruned {
            let own =
                routes.iter().filter(|it| it.sink == sink.name() && it.topic == **topic).count();
            if own == pruned.iter().filter(|it| *it == topic).count() {
                note_pruned(worker, source.name(), (topic, sink.name()), revision).await?;
            }
        }
        Ok(())
    }

    /// The sink's routes from the captured tables that the request asks for, with their names.
    fn select<'a>(&self, routes: &'a [Route]) -> Result<Vec<(&'a Route, String)>> {
        let (source, sink, wanted) = (self.source.name(), self.sink.name(), &self.request.tables);
        let own = routes.iter().filter(|it| it.sink == sink && it.captured.is_some());
        let mut named = Vec::from_iter(own.map(|it| {
            (
                it,
                it.table.as_ref().map_or_else(|_| it.topic.to_string(), |table| table.name.clone()),
            )
        }));

        let names = Vec::from_iter(named.iter().map(|(_, name)| name.as_str()));
        if names.is_empty() {
            return Err(ConnectError::config(format!(
                "{sink} has no copy of a table of {source}."
            )));
        }
        if let Some(unknown) = wanted.iter().find(|it| !names.contains(&it.as_str())) {
            return Err(ConnectError::config(format!(
                "{unknown} is not among the tables that {sink} copies from {source}: {}.",
                names.join(", ")
            )));
        }

        named.retain(|(_, name)| wanted.is_empty() || wanted.contains(name));
        Ok(named)
    }

    async fn prune_table(
        &self,
        route: &Route,
        routes: &[Route],
        delivery: &mut Delivery,
    ) -> Result<()> {
        let captured =
            route.captured.as_ref().expect("only the routes of captured tables are selected");
        let table = route.table.clone()?;
        if let Some(obstacle) = captured.obstacle {
            return Err(Refusal::Incomparable(obstacle).into());
        }
        if !delivery.passes_deletes(captured).await? {
            return Err(Refusal::KeepsDeletedRows.into());
        }
        self.require_only_writer(route, &table, routes).await?;

        let sample = delivery.deliver_row(captured.blank.clone()).await?;
        delivery.pruner.begin(&sample).await?;
        self.read_source_keys(captured, delivery).await?;

        let (sender, receiver) = mpsc::channel(1);
        let (row_count, (extra_count, rows)) =
            tokio::try_join!(delivery.pruner.find_extra_rows(sender), self.spill(receiver))?;
        self.update_table(|it| it.rows = row_count);
        if extra_count == 0 {
            return Ok(());
        }

        self.require_no_archive(&captured.name, &route.topic, &table.name)?;
        if 2 * extra_count > row_count && !self.request.force {
            return Err(Refusal::MostlyExtra.into());
        }
        if self.request.execute {
            self.remove(&table.name, rows, delivery).await?;
        }
        Ok(())
    }

    async fn read_source_keys(
        &self,
        captured: &CapturedTable,
        delivery: &mut Delivery,
    ) -> Result<()> {
        let (position, names) = (self.position().await?, [captured.name.clone()]);
        let (properties, context) =
            (self.source.properties(), self.source.context(&self.worker.config));

        let (sender, mut batches) = mpsc::channel(1);
        let scan =
            self.source_tables()?.scan_in_chunks(properties, &context, &names, &position, sender);
        let keep = async {
            while let Some(events) = batches.recv().await {
                let mut records = Vec::new();
                for event in events {
                    records.push(delivery.deliver_row(event).await?);
                }
                delivery.pruner.keep(records).await?;
            }
            Ok(())
        };
        tokio::try_join!(scan, keep).map(drop)
    }

    /// Counts the extra rows, and keeps them on disk if they are to be removed.
    async fn spill(
        &self,
        mut extra: mpsc::Receiver<ExtraRow>,
    ) -> Result<(u64, Sorter<SpilledRow>)> {
        let (mut count, mut rows) = (0, Sorter::default());
        while let Some(ExtraRow { key, values, locator }) = extra.recv().await {
            count += 1;
            self.update_table(|table| {
                table.extra = count;
                if table.keys.len() < MAX_LISTED_KEYS {
                    table.keys.push(key);
                }
            });

            let bytes = locator.len() + values.len();
            if self.request.execute && rows.push((count, locator, values), bytes) {
                rows = on_disk(move || rows.spill().map(|()| rows)).await?;
            }
        }
        Ok((count, rows))
    }

    async fn remove(
        &self,
        table: &str,
        rows: Sorter<SpilledRow>,
        delivery: &mut Delivery,
    ) -> Result<()> {
        let mut remaining = on_disk(move || rows.sorted()).await?;
        let mut saved_page = self.saved_page.clone();
        loop {
            let (locators, rows);
            ((locators, rows), remaining) =
                on_disk(move || Ok((next_page(&mut remaining)?, remaining))).await?;
            if rows.is_empty() {
                return Ok(());
            }

            let number = *saved_page.borrow() + 1;
            self.report
                .send_modify(|it| it.page = Some(Page { number, table: table.to_owned(), rows }));
            saved_page.wait_for(|saved| *saved == number).await.map_err(|_| client_gone())?;
            self.report.send_modify(|it| it.page = None);

            self.paused_sink().await?;
            delivery.pruner.delete(&locators).await?;
            tracing::info!(table, rows = locators.len(), "removed extra rows");
            self.update_table(|it| it.removed += locators.len() as u64);
        }
    }

    async fn paused_sink(&self) -> Result<StoredConnector> {
        let configs = &self.worker.configs.table;
        configs.refresh().await.map_err(connect_error)?;

        let stored = configs.read(|it| it.connectors.get(self.sink.name()).cloned());
        stored
            .filter(|it| it.version == self.sink_version && it.target != TargetState::Started)
            .ok_or_else(|| {
                ConnectError::config(
                    "The sink must be paused and unchanged during the whole prune.",
                )
            })
    }

    async fn await_pause(&self) -> Result<()> {
        let (worker, name) = (&self.worker, self.sink.name());
        let paused = async {
            loop {
                let stored = self.paused_sink().await?;
                worker.statuses.refresh().await.map_err(connect_error)?;
                let is_writing = match stored.target {
                    TargetState::Stopped => worker.has_active_tasks(name),
                    _ => stored
                        .task_ids(name)
                        .into_iter()
                        .any(|id| worker.status(&Subject::Task(id)).state == RunState::Running),
                };
                if !is_writing {
                    return Ok(());
                }
                sleep(PAUSE_CHECK_INTERVAL).await;
            }
        };
        timeout(PAUSE_TIMEOUT, paused).await.map_err(|_| {
            ConnectError::retriable("A task of the sink does not pause. See its status.")
        })?
    }

    /// The source's converter reads the scanned keys back, in place of the sink's.
    fn require_one_key_converter(&self) -> Result<()> {
        let class = |it: &ConnectorConfig| {
            converters::create(&self.worker.config, it.properties(), Part::Key).map(|it| it.class)
        };
        if class(&self.source)? != class(&self.sink)? {
            return Err(ConnectError::config(
                "The source and the sink need the same key.converter.",
            ));
        }
        Ok(())
    }

    /// Waits until every change that the source has written is visible to a scan.
    async fn position(&self) -> Result<Fields> {
        Ok(Barrier::reach(&self.task).await?.position)
    }

    fn source_tables(&self) -> Result<&'static dyn SourceTables> {
        let Plugin::Source(plugin) = self.source.plugin else { return Err(unsupported()) };
        plugin.tables().ok_or_else(unsupported)
    }

    fn update_table(&self, change: impl FnOnce(&mut PrunedTable)) {
        self.report.send_modify(|it| change(it.tables.last_mut().expect("a table has begun")));
    }

    fn scrub(&self, error: &ConnectError) -> String {
        self.sink.secrets.scrub(&self.source.secrets.scrub(error.message()))
    }
}

/// Reads the locators and values of the next rows with blocking I/O; none after the last.
fn next_page(
    rows: &mut impl Iterator<Item = io::Result<SpilledRow>>,
) -> io::Result<(Vec<String>, Vec<String>)> {
    let (mut page, mut bytes) = (Vec::new(), 0);
    while page.len() < PAGE_ROWS
        && bytes < PAGE_BYTES
        && let Some((_, locator, values)) = rows.next().transpose()?
    {
        bytes += values.len();
        page.push((locator, values));
    }
    Ok(page.into_iter().unzip())
}

fn client_gone() -> ConnectError {
    ConnectError::retriable("The prune has ended, because its client no longer asks for it.")
}
