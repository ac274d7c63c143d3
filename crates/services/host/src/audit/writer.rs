//! Writes the audit events of the hosted HTTP services to the audit topic, which the brokers
//! create.

use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_audit::{PARTITIONS, TOPIC};
use headwater_client::{Error, ErrorCode, Record, Result, Target};
use headwater_runtime::sync::lock;

use super::AuditLog;
use crate::clients::{Clients, metadata_request};
use crate::metrics::Metrics;
use crate::tasks::Tasks;

/// The interval at which buffered audit events are produced.
const INTERVAL: Duration = Duration::from_millis(250);
/// How long audit log writes must keep failing before a warning is logged, and the interval at
/// which it is repeated.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);
/// How long a shutdown waits for the last writes.
const STOP_TIMEOUT: Duration = Duration::from_secs(1);

impl AuditLog {
    pub(crate) fn start(self: Arc<Self>, metrics: &Metrics, tasks: &Tasks, clients: Clients) {
        let log = Arc::clone(&self);
        metrics.add_collector(Box::new(move |text| log.write_metrics(text)));
        let token = tasks.token();
        tasks.spawn("host/audit".to_owned(), async move {
            token.run_until_cancelled(self.run(&clients)).await;
            lock(&self.buffer).advance(u64::MAX);
            // Try a final write. Audit events that remain buffered after a failure or a timeout are
            // logged instead.
            let _ = tokio::time::timeout(STOP_TIMEOUT, self.write_queued(&clients)).await;
            for event in lock(&self.buffer).drain() {
                tracing::info!(
                    event = event.to_json(),
                    "an audit event was not written before the shutdown"
                );
            }
            Ok(())
        });
    }

    async fn run(&self, clients: &Clients) {
        let mut failing_since = None;
        loop {
            if lock(&self.buffer).is_idle() {
                self.recorded.notified().await;
            }
            lock(&self.buffer).advance(self.now_ms());
            let start = Instant::now();
            match self.write_queued(clients).await {
                Ok(()) => failing_since = None,
                Err(error) if failing_since.get_or_insert(start).elapsed() >= WARNING_INTERVAL => {
                    tracing::warn!(
                        error = format!("{error:#}"),
                        "cannot write to {TOPIC}; retrying"
                    );
                    failing_since = None;
                }
                Err(_) => {}
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    async fn write_queued(&self, clients: &Clients) -> Result<()> {
        let mut outcome = Ok(());
        while outcome.is_ok() && lock(&self.buffer).totals().queued > 0 {
            let partition_count = partition_count(clients).await?;
            for partition in 0..PARTITIONS {
                let written = self.write_batch(clients, partition, partition_count).await;
                outcome = outcome.and(written);
            }
            lock(&self.buffer).advance(self.now_ms());
        }
        outcome
    }

    async fn write_batch(
        &self,
        clients: &Clients,
        partition: usize,
        partition_count: usize,
    ) -> Result<()> {
        let producer =
            clients.cached(|| clients.config()?.producer().client_id("headwater-audit").build())?;
        let events = lock(&self.buffer).batch(partition);
        let mut deliveries = Vec::new();
        for event in events {
            let record = Record::new(TOPIC, event.to_json())
                .with_partition((partition % partition_count) as i32)
                .with_timestamp(event.time);
            deliveries.push(producer.enqueue(record).await?);
        }
        for delivery in deliveries {
            delivery.await?;
            lock(&self.buffer).acknowledge(partition, 1);
        }
        Ok(())
    }
}

/// The audit topic's partition count. Fails if the topic does not exist, because a producer would
/// auto-create it with the wrong settings.
async fn partition_count(clients: &Clients) -> Result<usize> {
    let request = metadata_request([TOPIC].into_iter());
    let response =
        clients.admin()?.run(async move |admin| admin.call(&Target::Any, &request).await).await??;
    match response.topics.first() {
        Some(topic) if !topic.partitions.is_empty() => Ok(topic.partitions.len()),
        Some(topic) => Err(Error::api(ErrorCode::from_code(topic.error_code), None)),
        None => Err(Error::api(ErrorCode::UnknownTopicOrPartition, None)),
    }
}
