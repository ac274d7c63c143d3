//! Waits until logs are within their retention limits.

use std::time::Duration;

use headwater_protocol::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use headwater_protocol::messages::describe_log_dirs_response::DescribeLogDirsResponse;

use super::Topic;
use crate::client::{Client, Lost};
use crate::history::{PartitionId, Retention};

/// The virtual-time limit for retention to finish.
const PATIENCE: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The maximum segment size of topics with size-based retention.
pub const SEGMENT_BYTES: u64 = 60_000;

/// Waits for retention after writes have stopped. Logs that still exceed their size limit at the
/// timeout are recorded in the history.
///
/// # Errors
/// [`Lost`] if the node does not respond.
pub async fn settle(client: &Client, topics: &[Topic]) -> Result<(), Lost> {
    let end = client.runtime.now() + PATIENCE;
    loop {
        let hoarded = too_large(client, topics).await?;
        if hoarded.is_empty() {
            return Ok(());
        }
        if client.runtime.now() >= end {
            client.history.borrow_mut().hoarded = hoarded;
            return Ok(());
        }
        client.runtime.sleep(POLL_INTERVAL).await;
    }
}

async fn too_large(client: &Client, topics: &[Topic]) -> Result<Vec<String>, Lost> {
    let answer: DescribeLogDirsResponse =
        client.ask(4, &DescribeLogDirsRequest { topics: None }).await?;
    let history = client.history.borrow();
    let mut hoarded = Vec::new();
    for found in answer.results.iter().flat_map(|directory| &directory.topics) {
        let Some(topic) = topics.iter().find(|topic| topic.name == found.name) else { continue };
        for partition in &found.partitions {
            let place = PartitionId { topic: topic.id, partition: partition.partition_index };
            let most = match history.retention(place) {
                Retention::All => continue,
                // Allow one segment above `retention.bytes`, because retention does not delete an
                // excess that is smaller than the oldest segment.
                Retention::Bytes(bytes) => bytes + SEGMENT_BYTES,
                Retention::Time(_) => 0,
            };
            if partition.partition_size as u64 > most {
                hoarded.push(format!(
                    "{place} has {} bytes, {most} are allowed",
                    partition.partition_size
                ));
            }
        }
    }
    Ok(hoarded)
}
