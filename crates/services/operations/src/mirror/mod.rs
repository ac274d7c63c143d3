//! `headwater mirror --exact`: keeps [exact copies](crate::exact) of another cluster's topics up to
//! date, and switches over to them.
//!
//! | File | Job |
//! | --- | --- |
//! | `topics.rs` | creates the copies, and copies topic settings |
//! | `records.rs` | one pass over the partitions |
//! | `checkpoint.rs` | what a restarted mirror must know about the source's log |
//! | `disk_space.rs` | waits while a disk of the target is almost full |
//! | `groups.rs` | compares and sets group offsets |
//! | `schemas.rs` | merges schemas into a target that has its own |
//! | `verify.rs` | compares records by checksums |
//! | `transactions.rs` | names the transactional ids that the target will not know |
//! | `transfer.rs` | describes a switch-over to the planner |
//! | `switch.rs` | the plan and the steps of a switch-over |
//!
//! The source is only read. A failure of one topic stops only that topic.

mod checkpoint;
mod disk_space;
mod groups;
mod log_start;
mod records;
mod schemas;
mod switch;
mod topics;
mod transactions;
mod transfer;
mod verify;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::Duration;

use headwater_client::config::Properties;
use headwater_client::{Admin, Runtime, TopicPartition};
use serde::Serialize;

pub use self::disk_space::DiskSpace;
use self::records::Mirrored;
use self::schemas::SchemaMerge;
pub use self::switch::SwitchPlan;
use self::topics::MirroredTopic;
pub use self::verify::Comparison;
use crate::error::{Error, Result};
use crate::exact::PartitionLog;
use crate::planner::Choices;

/// How often the mirror refreshes its view of the topics, their settings and the consumer groups.
const REFRESH_INTERVAL: Duration = Duration::from_secs(5);
const IDLE_INTERVAL: Duration = Duration::from_millis(200);
/// The number of partitions mirrored concurrently. It bounds memory: each holds one Fetch response
/// and its copy.
const PARTITIONS_AT_ONCE: usize = 16;
const COPY_AGAIN: &str = "To copy the topic again, delete it in the target.";

pub struct MirrorOptions<'a> {
    pub has_topic: &'a dyn Fn(&str) -> bool,
    pub has_group: &'a dyn Fn(&str) -> bool,
    /// Whether the user selected specific topics to mirror. If so, only the ACLs of those topics
    /// and their groups are copied, and no quotas.
    pub is_partial: bool,
    /// The replication factor of new mirror topics; `None` is the target cluster's default.
    pub replication_factor: Option<i16>,
    pub choices: Choices,
}

/// The status of a mirror after one round of copying.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct MirrorStatus {
    pub topics: usize,
    pub partitions: usize,
    /// The number of offsets in the source partitions.
    pub total: i64,
    /// The number of source offsets that have not yet been mirrored and committed on the target
    /// cluster.
    pub lag: i64,
    /// Whether the target cluster has all records that were committed on the source cluster when
    /// this mirroring pass started.
    pub caught_up: bool,
    /// Whether all mirrored topics have been switched over to the target cluster.
    pub promoted: bool,
    /// Messages for the failures that stop a topic, or the schemas, from being mirrored until the
    /// user intervenes.
    pub failures: BTreeSet<String>,
    /// The messages of transient errors, which the mirror retries without user action.
    pub outages: BTreeSet<String>,
    /// Notes on what differs between the clusters or is not mirrored.
    pub notes: BTreeSet<String>,
    /// Whether every mirrored partition has either caught up with the source or stopped mirroring.
    #[serde(skip)]
    pub is_settled: bool,
}

struct Clusters {
    runtime: Runtime,
    source: Admin,
    target: Admin,
    target_properties: Properties,
}

impl Clusters {
    /// Readers for a partition's log in the source cluster and in the target cluster, in that
    /// order.
    fn logs<'a>(
        &'a self,
        name: &'a TopicPartition,
        topic: &MirroredTopic,
    ) -> [PartitionLog<'a>; 2] {
        [(&self.source, topic.source_id), (&self.target, topic.copy_id)]
            .map(|(admin, topic_id)| PartitionLog { runtime: &self.runtime, admin, name, topic_id })
    }
}

pub struct Mirror<'a> {
    clusters: Clusters,
    options: MirrorOptions<'a>,
    topics: BTreeMap<String, MirroredTopic>,
    partitions: BTreeMap<TopicPartition, Mirrored>,
    disk_space: DiskSpace,
    /// Merges the source's schemas into the target's registry, if the target already has its own
    /// `_schemas` topic. That topic is then not mirrored as one of `topics`.
    schemas: Option<SchemaMerge>,
    /// The source's topics that are not selected.
    omitted_topics: Vec<String>,
    /// The notes on the source's topics that the user may not describe, once that was checked.
    hidden_topics: Option<Vec<String>>,
    /// The notes for the user that were collected since the last refresh of the topics.
    notes: BTreeSet<String>,
    /// The retriable errors since the offsets were last listed.
    outages: BTreeSet<String>,
}

impl<'a> Mirror<'a> {
    /// Creates a mirror from the client properties of the `source` and `target` clusters.
    pub fn new(
        runtime: &Runtime,
        source: &Properties,
        target: &Properties,
        options: MirrorOptions<'a>,
    ) -> Result<Self> {
        let source = Admin::from_properties(runtime, source)?;
        let target_properties = target.clone();
        let target = Admin::from_properties(runtime, target)?;
        Ok(Self {
            clusters: Clusters { runtime: runtime.clone(), source, target, target_properties },
            options,
            topics: BTreeMap::new(),
            partitions: BTreeMap::new(),
            disk_space: DiskSpace::default(),
            schemas: None,
            omitted_topics: Vec::new(),
            hidden_topics: None,
            notes: BTreeSet::new(),
            outages: BTreeSet::new(),
        })
    }

    /// Mirrors continuously, passing each status to `report`, until that callback returns `Break`.
    /// Returns the last status. Outages are reported and retried.
    pub async fn run(
        &mut self,
        mut report: impl FnMut(&MirrorStatus) -> ControlFlow<()>,
    ) -> Result<MirrorStatus> {
        let runtime = self.clusters.runtime.clone();
        let mut refresh_at = runtime.now();
        let mut has_settled = false;
        // Stop the mirror only on a repeated error, because an outage or a topic deletion during a
        // mirroring pass can cause any error once.
        let mut tolerates_error = false;

        loop {
            let pass = async {
                let is_due = runtime.now() >= refresh_at;
                if is_due {
                    self.update_topics().await?;
                }
                self.copy_records().await?;

                let is_settled = self.status().is_settled;
                if is_due || (is_settled && !has_settled) {
                    self.store_checkpoints().await?;
                    self.advance_groups().await?;
                    refresh_at = runtime.now() + REFRESH_INTERVAL;
                }
                has_settled |= is_settled;
                Ok(())
            };

            match pass.await {
                Err(Error::Client(error)) if error.retriable() => {
                    self.outages.extend([error.to_string()])
                }
                Err(error) if std::mem::take(&mut tolerates_error) => {
                    self.outages.extend([error.to_string()])
                }
                Err(error) => return Err(error),
                Ok(()) => tolerates_error = true,
            }

            let status = self.status();
            if report(&status).is_break() {
                return Ok(status);
            }
            if status.is_settled || !status.outages.is_empty() {
                runtime.sleep(IDLE_INTERVAL).await;
            }
        }
    }

    fn status(&self) -> MirrorStatus {
        let mut status = MirrorStatus {
            topics: self.topics.len() + usize::from(self.schemas.is_some()),
            partitions: self.partitions.len(),
            promoted: !self.topics.is_empty()
                && self.topics.values().all(|topic| topic.is_promoted),
            failures: self.topics.values().filter_map(|topic| topic.failure.clone()).collect(),
            outages: self.outages.clone(),
            notes: self.notes.clone(),
            is_settled: self.outages.is_empty(),
            ..MirrorStatus::default()
        };

        status.failures.extend(self.schemas.as_ref().and_then(|it| it.failure.clone()));
        status
            .notes
            .extend(self.topics.values().flat_map(|topic| &topic.refused_settings).cloned());
        status.notes.extend(self.disk_space.note.clone());
        let unchecked =
            self.topics.iter().filter(|(_, it)| it.is_promoted && !it.has_promotion_offsets());
        status.notes.extend(unchecked.map(|(name, _)| {
            format!(
                "Topic {name} was promoted without a switch-over, so it may lack records of the \
                 source, and its groups are not set. --verify compares the records."
            )
        }));

        for (name, mirrored) in &self.partitions {
            status.total += mirrored.source.end - mirrored.source.start;
            status.lag += mirrored.lag();
            status.is_settled &=
                self.topics[&name.topic].failure.is_some() || mirrored.is_settled();
        }
        status.caught_up = status.is_settled && status.failures.is_empty() && status.topics > 0;
        status
    }
}
