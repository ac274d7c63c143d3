//! Writes offset syncs for the records that the target has acknowledged.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use headwater_client::shared::SharedProducer;
use headwater_connector_api::{Result, WriteObserver, WrittenRun, async_trait};

use crate::cluster::Cluster;
use crate::flow::Flow;
use crate::formats::{OffsetSync, partition};
use crate::offset_map::Run;

/// The maximum number of contiguous offset ranges, per partition and commit, that each get their
/// own offset sync. With more ranges, offset syncs are written only every `offset.lag.max` records;
/// otherwise a heavily compacted topic would need one for each record.
const MAX_EXACT_RUNS: usize = 64;

pub(super) struct SyncWriter {
    cluster: Cluster,
    topic: String,
    producer: SharedProducer,
    max_lag: i64,
    /// The source's topics by their names in the target.
    source_topics: HashMap<Arc<str>, String>,
}

impl SyncWriter {
    pub(super) fn new(
        flow: &Flow,
        max_lag: i64,
        source_topics: HashMap<Arc<str>, String>,
    ) -> Result<Self> {
        let (cluster, topic) = flow.offset_syncs();
        let producer = flow
            .client(cluster, "producer")?
            .producer()
            .build()
            .map_err(|error| cluster.error(error))?;
        Ok(Self { cluster, topic, producer, max_lag: max_lag.max(1), source_topics })
    }

    async fn write(
        &self,
        partitions: BTreeMap<(&str, i32), Vec<Run>>,
    ) -> headwater_client::Result<()> {
        let mut deliveries = Vec::new();
        for ((topic, index), runs) in partitions {
            for run in select(&runs, self.max_lag) {
                let sync = OffsetSync { source: partition(topic, index), run };
                deliveries.push(self.producer.enqueue(sync.to_record(&self.topic)).await?);
            }
        }
        self.producer.flush().await?;
        for delivery in deliveries {
            delivery.await?;
        }
        Ok(())
    }
}

#[async_trait]
impl WriteObserver for SyncWriter {
    async fn written(&mut self, written: &[WrittenRun]) -> Result<()> {
        let mut partitions: BTreeMap<_, Vec<Run>> = BTreeMap::new();
        for it in written {
            let Some(topic) = self.source_topics.get(&it.topic) else { continue };
            let runs = partitions.entry((topic.as_str(), it.partition)).or_default();
            let run = Run { upstream: it.source_offset, downstream: it.offset, length: it.count };
            if !runs.last_mut().is_some_and(|last| last.extend(run)) {
                runs.push(run);
            }
        }
        let outcome = self.write(partitions).await;
        outcome.map_err(|error| {
            self.cluster.error(error).context(format!("Cannot write to {}", self.topic))
        })
    }
}

/// Selects the mirrored offset ranges that get an offset sync. Long ranges are split, because
/// Kafka's checkpoint connector sees only the last record of each.
fn select(runs: &[Run], max_lag: i64) -> Vec<Run> {
    let mut selected = Vec::new();
    let mut unsynced = 0;
    for (index, run) in runs.iter().enumerate() {
        unsynced += run.length;
        if runs.len() <= MAX_EXACT_RUNS
            || unsynced >= max_lag
            || index == 0
            || index == runs.len() - 1
        {
            unsynced = 0;
            let part = |start| Run {
                upstream: run.upstream + start,
                downstream: run.downstream + start,
                length: max_lag.min(run.length - start),
            };
            selected.extend((0..run.length).step_by(max_lag as usize).map(part));
        }
    }
    selected
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn syncs_are_about_offset_lag_max_apart_and_include_the_last_record() {
        let ends = |runs: &[Run]| {
            Vec::from_iter(select(runs, 100).iter().map(|it| it.downstream + it.length))
        };
        assert_eq!(
            ends(&[
                Run { upstream: 7, downstream: 0, length: 250 },
                Run { upstream: 300, downstream: 250, length: 1 }
            ]),
            [100, 200, 250, 251]
        );
        let compacted = Vec::from_iter((0..250).map(|index| Run {
            upstream: 2 * index,
            downstream: index,
            length: 1,
        }));
        assert_eq!(ends(&compacted), [1, 101, 201, 250]);
    }
}
