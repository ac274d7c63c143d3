//! Replays MirrorMaker's offset syncs topic and checkpoints topic into in-memory lookup tables.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use headwater_client::TopicPartition;
use headwater_client::shared::{ConsumerRecord, TopicLog};
use headwater_connect_data::Named;
use headwater_connector_api::Result;

use crate::cluster::Cluster;
use crate::flow::Flow;
use crate::formats::{Checkpoint, OffsetSync};
use crate::offset_map::{Location, OffsetMap};

/// State that is built by applying a topic's records in order. Malformed records are skipped.
pub(crate) struct Table<S> {
    cluster: Cluster,
    log: TopicLog,
    state: Arc<Mutex<S>>,
}

/// The offset syncs, by source partition.
pub(crate) type Syncs = Table<BTreeMap<TopicPartition, OffsetMap>>;
/// The checkpoints, by group and target partition.
pub(crate) type CheckpointMap = BTreeMap<(String, TopicPartition), Checkpoint>;
pub(crate) type Checkpoints = Table<CheckpointMap>;

impl<S: Default + Send + 'static> Table<S> {
    async fn read(
        flow: &Flow,
        cluster: Cluster,
        topic: &str,
        apply: fn(&mut S, &ConsumerRecord) -> Option<()>,
    ) -> Result<Self> {
        let state = Arc::new(Mutex::new(S::default()));
        let shared = Arc::clone(&state);
        let log = flow.client(cluster, "consumer")?.topic_log(topic).open(move |record| {
            apply(&mut shared.lock().unwrap_or_else(PoisonError::into_inner), &record);
        });
        Ok(Self { cluster, log: log.await.map_err(|error| cluster.error(error))?, state })
    }

    /// Waits until the in-memory state reflects every record that was written to its topic before
    /// the call.
    pub(crate) async fn refresh(&self) -> Result<()> {
        self.log.read_to_end().await.map_err(|error| self.cluster.error(error))
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, S> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Syncs {
    pub(crate) async fn open(flow: &Flow) -> Result<Self> {
        let (cluster, topic) = flow.offset_syncs();
        Self::read(flow, cluster, &topic, |maps, record| {
            OffsetSync::read(record).map(|sync| maps.entry(sync.source).or_default().add(sync.run))
        })
        .await
    }

    pub(crate) fn locate(&self, source: &TopicPartition, upstream: i64) -> Location {
        self.state().get(source).map_or(Location::End(0), |map| map.locate(upstream))
    }

    pub(crate) fn translate(&self, source: &TopicPartition, upstream: i64) -> Option<i64> {
        self.state().get(source)?.translate(upstream)
    }
}

impl Checkpoints {
    pub(crate) async fn open(flow: &Flow, replicas: &Named<i16>) -> Result<Self> {
        let topic = flow.naming.checkpoints_topic();
        flow.ensure_internal_topic(Cluster::Target, &topic, replicas).await?;
        Self::read(flow, Cluster::Target, &topic, |checkpoints, record| {
            let checkpoint = Checkpoint::decode(record.key.as_deref()?, record.value.as_deref()?)?;
            checkpoints
                .insert((checkpoint.group.clone(), checkpoint.target.clone()), checkpoint)
                .map(drop)
        })
        .await
    }
}
