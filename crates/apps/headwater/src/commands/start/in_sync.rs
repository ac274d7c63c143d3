//! Waits until the replicas of a restarted cluster are in sync.
//!
//! The nodes are ready a moment before their replicas have returned to the ISR. A script that went
//! on at once would find under-replicated partitions in a healthy cluster.

use std::path::Path;
use std::time::Duration;

use headwater_client::Admin;
use headwater_runtime::Runtime;

use crate::failure::Failure;
use crate::nodes::Running;
use crate::remote::credentials;

/// A replica that takes longer has records to copy or a fault, which `status` reports.
const MAX_WAIT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Waits for the replicas on `nodes`, for at most [`MAX_WAIT`]. The start succeeds in any case.
pub(super) async fn wait(runtime: &Runtime, nodes: &[Running]) {
    let first = &nodes[0];

    // With a listener of the user's own, a request without credentials would be a failed login.
    let is_plaintext = first.listeners.first().is_some_and(|name| name.starts_with("PLAINTEXT://"));
    if first.client_config.is_none() && !is_plaintext {
        return;
    }

    if let Ok(Err(failure)) = runtime.timeout(MAX_WAIT, poll(runtime, nodes)).await {
        tracing::debug!(%failure, "cannot tell whether the replicas are in sync");
    }
}

async fn poll(runtime: &Runtime, nodes: &[Running]) -> Result<(), Failure> {
    let address = nodes[0].address().unwrap_or_default();
    let mut given = credentials::of(nodes[0].client_config.as_deref().map(Path::new), &address)?;
    given.insert("bootstrap.servers".to_owned(), address);
    let admin = Admin::from_properties(runtime, &given)?;

    let ids: Vec<i32> = nodes.iter().filter_map(|node| node.node_id.parse().ok()).collect();
    let listed = admin.list_topics(true).await?;
    let mut pending: Vec<String> = listed.into_iter().map(|topic| topic.name).collect();

    while !pending.is_empty() {
        let described = admin.describe_topics(&pending).await?;
        let topics = described.into_iter().filter_map(|(_, topic)| topic.ok());
        let lagging = topics.filter(|topic| {
            topic.partitions.iter().any(|partition| {
                let mut started = partition.replicas.iter().filter(|id| ids.contains(id));
                started.any(|id| !partition.isr.contains(id))
            })
        });

        pending = lagging.map(|topic| topic.name).collect();
        if !pending.is_empty() {
            runtime.sleep(POLL_INTERVAL).await;
        }
    }

    admin.close();
    Ok(())
}
