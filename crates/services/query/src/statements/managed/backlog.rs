//! Waits until a source has passed the migrations that its database has had so far.
//!
//! A table's columns are declared as of the end of its topic. If the source were behind, records
//! without a new column would follow, and a view would take that column for a dropped one.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::http::Method;
use headwater_host::platform::connect::ConnectorStatus;
use headwater_host::platform::provisioning::CatchUp;
use tokio::time::{sleep, timeout};

use super::connect::Connector;
use crate::failure::{Failure, Result};
use crate::statements::connectors::{parse, path, request};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// After this many values of an incremental snapshot's progress, one of its chunks was both read and
/// written during the wait.
const PROGRESS_VALUES: usize = 3;

impl Connector<'_> {
    pub(super) async fn await_backlog(&self, limit: Duration) -> Result<()> {
        let wait = async {
            tokio::select! {
                outcome = self.await_barrier() => outcome,
                outcome = self.await_chunks() => outcome,
            }
        };

        timeout(limit, wait).await.unwrap_or_else(|_| {
            Err(Failure::statement(format!(
                "The source {} is behind its database, so it cannot declare the columns of a \
                 migration yet. Repeat the statement when SHOW SOURCES says that it runs, without a \
                 snapshot or a delay.",
                self.managed.name
            )))
        })
    }

    async fn await_barrier(&self) -> Result<()> {
        let name = self.managed.connector_name();
        let path = format!("/provisioning{}", path(&name, "/catch-up?repairs=false"));
        loop {
            match request(self.call, Method::POST, &path, None).await {
                Ok(body) if parse::<CatchUp>(&body)?.has_caught_up => return Ok(()),
                _ => sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// A task reaches no barrier during an incremental snapshot, which can be long. But it writes a
    /// chunk only when its stream has reached the time of that chunk's query.
    async fn await_chunks(&self) -> Result<()> {
        let mut values = BTreeSet::new();
        while values.len() < PROGRESS_VALUES {
            let status: ConnectorStatus = self.get("/status").await?.unwrap_or_default();
            let progress = status.runs().filter_map(|run| run.details.progress.as_ref());
            let chunks = progress.filter(|it| it.description.starts_with("incremental snapshot"));
            values.extend(chunks.map(|it| (it.description.clone(), it.done)));
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }
}
