//! Removes the rows of a sink's own table whose keys its topic lacks, before the sink writes that
//! table from the start of the topic. Readers keep all other rows meanwhile.
//!
//! A key stays if it has any record with a value, because the sink then also applies its tombstone.

use std::io;
use std::sync::{Arc, Weak};

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Plugin;
use headwater_connector_api::destination::{ExtraRow, Pruner};
use headwater_host::platform::verification::Report;
use tokio::sync::{mpsc, watch};

use super::sorter::{Sorter, on_disk};
use super::topics::TopicReader;
use super::{Job, commits, unsupported};
use crate::config::ConnectorConfig;
use crate::pipeline::Pipeline;
use crate::task::sink::Decoder;
use crate::worker::Worker;

/// How many rows are deleted in one transaction.
const PAGE_ROWS: usize = 1000;

/// Fails with an error that is not retriable if the keys cannot be compared, as when the topic is
/// empty or has had another key.
pub(crate) async fn remove_stale_rows(
    worker: Arc<Worker>,
    connector: ConnectorConfig,
) -> Result<()> {
    let Plugin::Sink(plugin) = connector.plugin else { return Err(unsupported()) };
    let destination = plugin.destination().ok_or_else(unsupported)?;
    let context = connector.context(&worker.config);
    let mut pruner = destination.pruner(connector.properties(), &context).await?;

    let (report, _receiver) = watch::channel(Report::default());
    let job = Job { worker, connector, task: Weak::new(), report, is_forced: false };
    keep_keys_of_topics(&job, &mut *pruner).await?;

    let (sender, receiver) = mpsc::channel(1);
    let (_, stale) = tokio::try_join!(pruner.find_extra_rows(sender), spill(receiver))?;
    let mut remaining = on_disk(move || stale.sorted()).await?;
    loop {
        let page: Vec<String>;
        (page, remaining) = on_disk(move || {
            let page = remaining.by_ref().take(PAGE_ROWS).collect::<io::Result<_>>()?;
            Ok((page, remaining))
        })
        .await?;
        if page.is_empty() {
            return Ok(());
        }

        pruner.delete(&page).await?;
        tracing::info!(rows = page.len(), "removed stale rows");
    }
}

async fn keep_keys_of_topics(job: &Job, pruner: &mut dyn Pruner) -> Result<()> {
    let Job { worker, connector, .. } = job;
    let pipeline = Pipeline::new(&worker.config, connector)?;
    let mut decoder = Decoder::new(pipeline, &worker.config, connector)?;
    let mut reader = TopicReader::open(job, commits::topics(worker, connector).await?)?;
    let mut has_begun = false;

    // The second round has the records in favor of which compaction has removed unread ones.
    for _ in 0..2 {
        reader.extend().await?;
        while let Some(batch) = reader.next().await? {
            let mut rows = Vec::new();
            for consumed in
                Vec::from_iter(batch.records().filter(|record| record.value().is_some()))
            {
                let decoded = decoder.decode(&consumed.topic.into(), &consumed).await;
                rows.extend(decoded.map_err(|failure| failure.error)?);
            }

            let Some(sample) = rows.first() else { continue };
            if !std::mem::replace(&mut has_begun, true) {
                pruner.begin(sample).await?;
            }
            pruner.keep(rows).await?;
        }
    }
    has_begun.then_some(()).ok_or_else(|| ConnectError::data("The topic has no row."))
}

async fn spill(mut rows: mpsc::Receiver<ExtraRow>) -> Result<Sorter<String>> {
    let mut locators = Sorter::default();
    while let Some(ExtraRow { locator, .. }) = rows.recv().await {
        let bytes = locator.len();
        if locators.push(locator, bytes) {
            locators = on_disk(move || locators.spill().map(|()| locators)).await?;
        }
    }
    Ok(locators)
}
