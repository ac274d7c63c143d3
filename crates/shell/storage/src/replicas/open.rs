//! Opens the logs of replicas that are new to this node, or creates them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::{Offset, TopicIdPartition, TopicPartition, Uuid};
use headwater_log::{Log, LogError, OpenContext, RecoveryReport, dir, names};
use headwater_metadata::Image;
use headwater_metadata::directory::{self, is_reserved};

use super::Replicas;
use crate::data::{Placed, RecoveryHints};
use crate::folders;
use crate::log_directory::LogDirectory;
use crate::partition::{Partition, PartitionSettings};

/// Logs that are opened one after the other before the work is dealt to several threads.
const OPEN_INLINE: usize = 16;

/// A log that is to be opened.
struct Opening {
    name: TopicPartition,
    id: TopicIdPartition,
    directory: Arc<LogDirectory>,
    known: RecoveryHints,
    settings: PartitionSettings,
    is_replicated: bool,
}

impl Replicas {
    /// Opens the logs of these topics that are this node's and not open yet, on several threads if they are many.
    pub(super) async fn open_new(
        &self,
        image: &Image,
        topics: &BTreeSet<Uuid>,
    ) -> BTreeMap<TopicIdPartition, Arc<Partition>> {
        let config = self.0.config();
        let mut openings = Vec::new();
        for topic in topics.iter().filter_map(|id| image.topics.by_id(*id)) {
            let known = self.0.partitions.topic_by_id(topic.id);
            let settings = self.settings(&topic.name, image);
            for (index, state) in topic.partitions() {
                let open = known.as_ref().and_then(|known| known.partitions.get(index.0 as usize)?.as_ref());
                if open.is_some() || !state.replicas.contains(&self.node_id()) {
                    continue;
                }
                let name = TopicPartition { topic: topic.name.to_string(), partition: index };
                let id = TopicIdPartition { topic_id: topic.id, partition: index };
                let assigned = state.directory(self.node_id()).unwrap_or(directory::UNASSIGNED);
                let Some((directory, known)) = self.0.data.place(&name, assigned, &config) else {
                    tracing::error!(partition = %name, dir = %assigned,
                        "the partition is offline because its log directory is");
                    continue;
                };
                if directory.id != assigned && !is_reserved(directory.id) {
                    self.0.data.place_differs(Placed { partition: id, directory: directory.id });
                }
                let (settings, is_replicated) = (settings.clone(), self.is_replicated(state));
                openings.push(Opening { name, id, directory, known, settings, is_replicated });
            }
        }
        let now_ms = self.0.runtime.wall_clock_ms();
        if openings.len() <= OPEN_INLINE {
            return openings.into_iter().filter_map(|opening| open(opening, now_ms)).collect();
        }
        let threads = config.num_recovery_threads_per_data_dir().max(1);
        let share = openings.len().div_ceil(threads);
        let mut running = Vec::new();
        while !openings.is_empty() {
            let part = openings.split_off(openings.len().saturating_sub(share));
            let threads = self.0.data.any().background.clone();
            let work =
                move || part.into_iter().filter_map(|opening| open(opening, now_ms)).collect::<Vec<_>>();
            running.push(self.0.runtime.spawn_local("open logs", async move { threads.run(work).await }));
        }
        let mut opened = BTreeMap::new();
        for part in running {
            opened.extend(part.await.unwrap_or_default());
        }
        opened
    }
}

fn open(opening: Opening, now_ms: i64) -> Option<(TopicIdPartition, Arc<Partition>)> {
    let Opening { name, id, directory, known, settings, is_replicated } = opening;
    // A replica that kept what lies behind a lost write would fetch on from there, and never get what is missing.
    let gapless = known.own && (is_replicated || !settings.topic.cleanup_compact);
    let context = OpenContext { gapless, ..known.context(Some(id.topic_id), now_ms) };
    let folder = name.to_string();
    // A log that could not be opened left its folder as it was; a later leader epoch tries again.
    let has_folder = known.has_folder || directory.disk.exists(&folder).unwrap_or(false);
    let create = || {
        directory.checkpoints.forget(&*directory.disk, &BTreeSet::from([name.clone()]))?;
        Log::create(Arc::clone(&directory.disk), &folder, settings.log_config(), Some(id.topic_id), now_ms)
            .map(|log| (log, RecoveryReport::default()))
    };
    let opened = if has_folder {
        match Log::open(Arc::clone(&directory.disk), &folder, settings.log_config(), &context) {
            Err(LogError::InconsistentTopicId { found, .. }) => {
                set_aside(&directory, &name, found, &known, now_ms).and_then(|()| create())
            }
            // They were never synced, and may be those of an earlier topic of this name (`LogManager.isStrayKraftReplica`).
            Ok((log, _)) if is_replicated && log.lacks_topic_id() && log.log_end_offset() > Offset::ZERO => {
                drop(log);
                set_aside(&directory, &name, Uuid::ZERO, &known, now_ms).and_then(|()| create())
            }
            opened => opened,
        }
    } else {
        create()
    };
    directory.note_opening(&name, opened.is_ok());
    match opened {
        Ok((log, report)) => {
            for line in report.lines() {
                tracing::warn!(partition = %name, dir = %directory.path, what = %line, "log recovered");
            }
            let (stable, end) = (log.last_stable_offset(log.log_end_offset()), log.log_end_offset());
            if stable < end {
                tracing::warn!(
                    partition = %name,
                    offset = %stable,
                    %end,
                    "a transaction is open: read_committed consumers read up to its first record, until it is ended"
                );
            }
            let partition = if is_replicated {
                Partition::replicated(name, id, directory, log, settings, known.high_watermark)
            } else {
                Partition::new(name, id, directory, log, settings)
            };
            Some((id, partition))
        }
        Err(error) => {
            directory.replica_went();
            let exists = |source: &std::io::Error| source.kind() == std::io::ErrorKind::AlreadyExists;
            if !known.has_folder && matches!(&error, LogError::Io { source, .. } if exists(source)) {
                // A log that could not be opened before: the node has said so, and its folder stays as it is.
                return None;
            }
            tracing::error!(partition = %name, %error, "cannot open the log; the partition is offline");
            if matches!(error, LogError::Io { .. }) && !error.is_passing() {
                directory.fail(&format!("{name}: a log cannot be opened: {error}"));
            }
            None
        }
    }
}

/// A folder of a topic of the same name that was deleted, and whose deletion did not get as far as the disk: it is kept under
/// another name, and what the checkpoints say of it is forgotten.
fn set_aside(
    directory: &LogDirectory,
    name: &TopicPartition,
    found: Uuid,
    known: &RecoveryHints,
    now_ms: i64,
) -> Result<(), LogError> {
    let unique = u128::from_be_bytes(found.to_bytes()) ^ u128::from(now_ms.unsigned_abs());
    let (folder, stray) = (name.to_string(), names::stray_folder_name(name, unique));
    folders::put_in_order(directory, name, known, now_ms);
    dir::mark_deleted(&*directory.disk, &folder, &stray)?;
    tracing::warn!(dir = %directory.path, %folder, renamed = %stray, topic_id = %found,
        "the folder belongs to a deleted topic; it is renamed and kept");
    directory.checkpoints.forget(&*directory.disk, &BTreeSet::from([name.clone()]))
}
