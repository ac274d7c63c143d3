//! Waits until logs are as small as their topics want them.

use std::time::Duration;

use headwater_protocol::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use headwater_protocol::messages::describe_log_dirs_response::DescribeLogDirsResponse;

use super::Topic;
use crate::client::{Client, Lost};
use crate::history::{Place, Retention};

/// Virtual time in which retention has to be through.
const PATIENCE: Duration = Duration::from_secs(20);
const LOOK: Duration = Duration::from_millis(50);
/// Segments of topics with a limit are no larger.
pub const SEGMENT_BYTES: u64 = 60_000;

/// Writes down whose logs stay too large although nobody writes any more.
///
/// # Errors
/// [`Lost`] when the node does not answer.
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
        client.runtime.sleep(LOOK).await;
    }
}

async fn too_large(client: &Client, topics: &[Topic]) -> Result<Vec<String>, Lost> {
    let answer: DescribeLogDirsResponse = client.ask(4, &DescribeLogDirsRequest { topics: None }).await?;
    let history = client.history.borrow();
    let mut hoarded = Vec::new();
    for found in answer.results.iter().flat_map(|directory| &directory.topics) {
        let Some(topic) = topics.iter().find(|topic| topic.name == found.name) else { continue };
        for partition in &found.partitions {
            let place = Place { topic: topic.id, partition: partition.partition_index };
            let most = match history.retention(place) {
                Retention::All => continue,
                // What is over the limit and smaller than the oldest segment stays.
                Retention::Bytes(bytes) => bytes + SEGMENT_BYTES,
                Retention::Time(_) => 0,
            };
            if partition.partition_size as u64 > most {
                hoarded.push(format!("{place} has {} bytes, {most} are allowed", partition.partition_size));
            }
        }
    }
    Ok(hoarded)
}
