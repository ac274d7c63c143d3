//! Finds the records after which a sink may commit without splitting a transaction of its topic.
//!
//! A consumer sees no transaction markers, and compaction can remove parts of earlier transactions.
//! But the last stable offset is always between two transactions, and all rows before it are whole.
//! So a sink commits when it has read everything up to that offset.

use std::time::Duration;

use headwater_client::TopicPartition;
use headwater_client::shared::SharedConsumer;
use headwater_connect_data::Result;
use tokio::time::Instant;

use crate::clients::connect_error;

/// A sink that does not catch up within this time commits anyway, so that it makes progress.
const MAX_OPEN_TIME: Duration = Duration::from_secs(300);
/// The wait of a poll within a transaction, of which only the marker may be left.
pub(super) const OPEN_POLL_TIMEOUT: Duration = Duration::from_millis(10);

#[derive(Default)]
pub(super) struct OpenTransaction(Option<(TopicPartition, Instant)>);

impl OpenTransaction {
    /// Whether further records belong to the transaction of those that were polled.
    pub(super) fn continues(&self) -> bool {
        self.0.is_some()
    }

    pub(super) fn note_records(&mut self, partition: TopicPartition) {
        self.0.get_or_insert((partition, Instant::now()));
    }

    /// Ends the transaction if the last poll has reached the last stable offset.
    pub(super) async fn end_if_caught_up(&mut self, consumer: &SharedConsumer) -> Result<()> {
        let Some((partition, began)) = &self.0 else { return Ok(()) };

        if consumer.lag(partition).await.map_err(connect_error)? == Some(0) {
            self.0 = None;
        } else if began.elapsed() > MAX_OPEN_TIME {
            tracing::info!(%partition, "committing within a backlog, which is too long for one transaction");
            self.0 = None;
        }
        Ok(())
    }
}
