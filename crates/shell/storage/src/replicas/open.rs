//! Opens the logs of replicas that are new to this node, or creates them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::{NodeId, Offset, TopicIdPartition, TopicPartition, Uuid};
use headwater_log::{Log, LogError, OpenContext, RecoveryReport, dir, names};
use headwater_metadata::directory::{self, is_reserved};
use headwater_metadata::{Image, Partition as Registration};

use super::Replicas;
use super::lost::Loss;
use crate::Storage;
use crate::data::{DirectoryAssignment, RecoveryHints};
use crate::folders;
use crate::log_directory::LogDirectory;
use crate::partition::{Partition, PartitionSettings};

/// Up to this many logs are opened sequentially; more are spread over several threads.
const OPEN_INLINE: usize = 16;

/// The parameters for opening a replica's log: its partition, log directory, settings and recovery
/// hints.
struct Opening {
    name: TopicPartition,
    id: TopicIdPartition,
    directory: Arc<LogDirectory>,
    known: RecoveryHints,
    settings: PartitionSettings,
    is_replicated: bool,
    /// Whether the log may be discarded: another replica leads, and this one cannot be elected
    /// cleanly until it has caught up.
    is_replaceable: bool,
    /// Whether the controller assumes that the replica has all committed records.
    is_electable: bool,
    /// Whether to compare the log with its checkpoints to detect lost records (`lost.rs`).
    is_checked: bool,
    /// Whether this is the only replica of a partition that may have had remote segments before the
    /// broker started.
    may_have_remote_log: bool,
}

impl Opening {
    /// Returns the offset up to which the log was durable according to the checkpoint files: the
    /// recovery point, or a later high watermark if acks=all waits for the disk.
    fn checkpoint(&self) -> Offset {
        let RecoveryHints { recovery_point, high_watermark, .. } = self.known;
        if self.settings.acks_on_disk() {
            recovery_point.max(high_watermark)
        } else {
            recovery_point
        }
    }
}

impl Replicas {
    /// Opens the logs of these topics' partitions that are assigned to this node and not yet open.
    /// Uses several threads if there are many.
    pub(super) async fn open_new(
        &self,
        image: &Image,
        topics: &BTreeSet<Uuid>,
    ) -> BTreeMap<TopicIdPartition, Arc<Partition>> {
        let openings = self.plan_openings(image, topics);
        if openings.iter().any(|opening| !opening.settings.acks_on_disk()) {
            self.storage.enter_memory_mode().await;
        }
        self.open_all(openings).await
    }

    fn plan_openings(&self, image: &Image, topics: &BTreeSet<Uuid>) -> Vec<Opening> {
        let config = self.storage.config();
        let node = self.node_id();
        let is_registered = self.is_registered(image);
        let checks_for_losses = self.storage.checks_for_losses();
        let has_remote_logs = checks_for_losses
            && config.remote_log().is_enabled
            && image.topics.by_name(METADATA_TOPIC).is_some();

        let mut openings = Vec::new();
        for topic in topics.iter().filter_map(|id| image.topics.by_id(*id)) {
            let known = self.storage.partitions.topic_by_id(topic.id);
            let settings = self.settings(&topic.name, image);
            for (index, state) in topic.partitions() {
                let open = known
                    .as_ref()
                    .and_then(|known| known.partitions.get(index.0 as usize)?.as_ref());
                if open.is_some() || !state.replicas.contains(&node) {
                    continue;
                }

                let name = TopicPartition { topic: topic.name.to_string(), partition: index };
                let id = TopicIdPartition { topic_id: topic.id, partition: index };
                let assigned = state.directory(node).unwrap_or(directory::UNASSIGNED);
                let is_reported_lost = assigned == directory::LOST;
                if !is_reported_lost && self.storage.is_loss_unreported(id) {
                    continue;
                }

                let Some((directory, known)) = self.storage.data.place(&name, assigned, &config)
                else {
                    tracing::error!(partition = %name, dir = %assigned,
                        "the partition is offline because its log directory is offline");
                    continue;
                };

                let settings = settings.clone();
                let is_replicated = self.is_replicated(state);
                let is_checked = checks_for_losses && !is_reported_lost;
                if is_checked && !known.has_folder && self.storage.is_missing(&name, assigned) {
                    self.storage.note_loss(&name, id, is_replicated, Loss::Directory);
                    if is_replicated {
                        directory.replica_went();
                        continue;
                    }
                }
                if is_checked && known.has_folder && self.storage.is_rolled_back(directory.id) {
                    self.storage.note_loss(&name, id, is_replicated, Loss::Rollback);
                }
                if is_checked && known.lost_journal_entries {
                    self.storage.note_loss(&name, id, is_replicated, Loss::Journal);
                }

                if directory.id != assigned && !is_reported_lost && !is_reserved(directory.id) {
                    self.storage.data.place_differs(DirectoryAssignment {
                        partition: id,
                        directory: directory.id,
                    });
                }

                // Never discard a log before the broker has registered, because until then its
                // metadata may not show the replica's latest role before the restart.
                let is_replaceable = is_registered && is_replaceable(state, node);
                let may_have_remote_log =
                    has_remote_logs && !is_replicated && settings.topic.tier.is_enabled;
                openings.push(Opening {
                    name,
                    id,
                    directory,
                    known,
                    settings,
                    is_replicated,
                    is_replaceable,
                    is_electable: is_electable(state, node),
                    is_checked,
                    may_have_remote_log,
                });
            }
        }

        openings
    }

    async fn open_all(
        &self,
        mut openings: Vec<Opening>,
    ) -> BTreeMap<TopicIdPartition, Arc<Partition>> {
        let now_ms = self.storage.runtime.wall_clock_ms();
        if openings.len() <= OPEN_INLINE {
            return openings
                .into_iter()
                .filter_map(|opening| open(&self.storage, opening, now_ms))
                .collect();
        }

        let threads = self.storage.config().num_recovery_threads_per_data_dir().max(1);
        let share = openings.len().div_ceil(threads);
        let mut running = Vec::new();
        while !openings.is_empty() {
            let part = openings.split_off(openings.len().saturating_sub(share));
            let threads = self.storage.data.any().background.clone();
            let storage = Arc::clone(&self.storage);
            let work = move || {
                part.into_iter()
                    .filter_map(|opening| open(&storage, opening, now_ms))
                    .collect::<Vec<_>>()
            };
            running.push(
                self.storage
                    .runtime
                    .spawn_local("open logs", async move { threads.run(work).await }),
            );
        }

        let mut opened = BTreeMap::new();
        for part in running {
            opened.extend(part.await.unwrap_or_default());
        }
        opened
    }
}

/// Whether the partition has a leader, and this node's replica is in none of the ISR, ELR and last
/// known ELR.
pub(super) fn is_replaceable(state: &Registration, node: NodeId) -> bool {
    state.leader != NodeId::NONE && !is_electable(state, node)
}

fn is_electable(state: &Registration, node: NodeId) -> bool {
    let electable = [&state.isr, &state.eligible_leader_replicas, &state.last_known_elr];
    electable.iter().any(|replicas| replicas.contains(&node))
}

fn open(
    storage: &Storage,
    opening: Opening,
    now_ms: i64,
) -> Option<(TopicIdPartition, Arc<Partition>)> {
    let opened = open_log(storage, &opening, now_ms);
    let Opening {
        name, id, directory, known, settings, is_replicated, may_have_remote_log, ..
    } = opening;
    directory.note_opening(&name, opened.is_ok());

    match opened {
        Ok((log, report)) => {
            for line in report.lines() {
                tracing::warn!(
                    partition = %name, dir = %directory.path, what = %line, "log recovered"
                );
            }

            let stable = log.last_stable_offset(log.log_end_offset());
            let end = log.log_end_offset();
            if stable < end {
                tracing::warn!(
                    partition = %name,
                    offset = %stable,
                    %end,
                    "a transaction is open: read_committed consumers stop before its first record \
                     until it ends"
                );
            }

            let may_lack_end = end == log.log_start_offset()
                || log.damage().last().is_some_and(|it| it.offsets.end == end)
                || known.lost_journal_entries
                || storage.is_rolled_back(directory.id);
            let partition = if is_replicated {
                Partition::replicated(name, id, directory, log, settings, known.high_watermark)
            } else {
                Partition::new(name, id, directory, log, settings)
            };
            if may_have_remote_log && may_lack_end {
                partition.await_remote_log();
            }
            Some((id, partition))
        }
        Err(error) => {
            directory.replica_went();
            let exists =
                |source: &std::io::Error| source.kind() == std::io::ErrorKind::AlreadyExists;
            if !known.has_folder && matches!(&error, LogError::Io { source, .. } if exists(source))
            {
                // Skip the partition without logging: the conflict with an existing directory was
                // already reported, and that directory stays unchanged.
                return None;
            }

            tracing::error!(
                partition = %name, %error, "cannot open the log; the partition is offline"
            );
            if matches!(error, LogError::Io { .. }) && !error.is_passing() {
                directory.fail(&format!("{name}: a log cannot be opened: {error}"));
            }
            None
        }
    }
}

/// Opens the log in the partition's directory, or creates a new one if there is no usable log.
fn open_log(
    storage: &Storage,
    opening: &Opening,
    now_ms: i64,
) -> Result<(Log, RecoveryReport), LogError> {
    let Opening { name, id, directory, known, settings, .. } = opening;
    let Opening { is_replicated, is_replaceable, .. } = *opening;

    // Where possible, make recovery after a power loss truncate at the first gap between segments.
    // A follower that kept the records after a lost write would fetch from their end, and never
    // fill the gap.
    let gapless = known.own && (is_replicated || !settings.topic.cleanup_compact);
    let context = OpenContext {
        gapless,
        is_start_exact: known.has_log_start && storage.had_exact_starts(directory.id),
        was_tiered: settings.topic.tier.deletes_on_disable,
        is_compacted: settings.topic.cleanup_compact,
        ..known.context(Some(id.topic_id), now_ms)
    };

    let folder = name.to_string();
    // Also check the disk for the partition's directory. An attempt to open the log in an earlier
    // leader epoch may have created it and then failed.
    let has_folder = known.has_folder || directory.disk.exists(&folder).unwrap_or(false);
    if has_folder && !known.has_folder {
        check_spelling(directory, &folder)?;
    }
    let has_folder = has_folder || recreate_lost_directory(opening)?;

    let create = || {
        directory.checkpoints.forget(&*directory.disk, &BTreeSet::from([name.clone()]))?;
        Log::create(
            Arc::clone(&directory.disk),
            &folder,
            settings.log_config(),
            Some(id.topic_id),
            now_ms,
        )
        .map(|log| (log, RecoveryReport::default()))
    };
    let replace_stray = |found: Uuid| {
        folders::put_in_order(directory, name, known, now_ms);
        let renamed = set_aside(directory, name, found, now_ms)?;
        tracing::warn!(dir = %directory.path, %folder, %renamed, topic_id = %found,
            "the directory belongs to a deleted topic; it is renamed and kept");
        create()
    };

    if has_folder {
        match open_existing(opening, &context) {
            // Rename the directory as a stray and create a new log: it belongs to a deleted topic
            // of the same name, whose deletion did not reach the disk.
            Err(LogError::InconsistentTopicId { found, .. }) => {
                // Record the directory as lost if the replica stopped cleanly while in sync. It
                // then already had the current topic's directory, so an old copy must have replaced
                // that directory since.
                if opening.is_checked
                    && opening.is_electable
                    && known.clean
                    && opening.checkpoint() > Offset::ZERO
                {
                    storage.note_loss(name, *id, is_replicated, Loss::Directory);
                }
                replace_stray(found)
            }
            // Treat a replicated log that has records but no topic ID as a stray: its records were
            // never synced, and may be from an earlier topic (`LogManager.isStrayKraftReplica`).
            Ok((log, _))
                if is_replicated && log.lacks_topic_id() && log.log_end_offset() > Offset::ZERO =>
            {
                drop(log);
                if opening.is_checked && opening.checkpoint() > Offset::ZERO {
                    storage.note_loss(name, *id, is_replicated, Loss::Directory);
                }
                replace_stray(Uuid::ZERO)
            }
            Err(error @ LogError::Corrupt { .. }) if is_replaceable => {
                set_aside(directory, name, id.topic_id, now_ms).and_then(|renamed| {
                    tracing::warn!(partition = %name, dir = %directory.path, %renamed, %error,
                        "the log is damaged; its directory is renamed and kept, and the leader's \
                         records are fetched");
                    create()
                })
            }
            // Report the corrupt replica as lost: as leader it could serve nothing, and would keep
            // the other replicas from being elected.
            Err(error @ LogError::Corrupt { .. }) if opening.is_checked && is_replicated => {
                storage.note_loss(name, *id, is_replicated, Loss::Corrupt);
                Err(error)
            }
            Ok((log, report)) => {
                Ok((check_for_losses(storage, opening, log, &report, now_ms)?, report))
            }
            Err(error) => Err(error),
        }
    } else {
        create()
    }
}

fn open_existing(
    opening: &Opening,
    context: &OpenContext,
) -> Result<(Log, RecoveryReport), LogError> {
    let Opening { name, directory, settings, .. } = opening;
    let open = |context: &OpenContext| {
        Log::open(Arc::clone(&directory.disk), &name.to_string(), settings.log_config(), context)
    };
    match open(context) {
        // Retry with log recovery despite the clean shutdown. If the active segment was truncated
        // inside a batch, recovery keeps the preceding batches.
        Err(LogError::Corrupt { .. }) if context.clean_shutdown && !opening.is_replicated => {
            open(&OpenContext { clean_shutdown: false, ..*context })
        }
        outcome => outcome,
    }
}

/// Detects lost records by comparing the log end offset with the checkpoints. An unreplicated
/// partition skips the lost offsets, so that they are not reused.
fn check_for_losses(
    storage: &Storage,
    opening: &Opening,
    mut log: Log,
    report: &RecoveryReport,
    now_ms: i64,
) -> Result<Log, LogError> {
    let Opening { id, is_replicated, is_checked, known, .. } = *opening;
    let found = log.log_end_offset();
    let expected = opening.checkpoint();

    if is_checked && found < expected {
        storage.note_loss(&opening.name, id, is_replicated, Loss::End { found, expected });
        if !is_replicated {
            log = log.skip_lost_end(expected, now_ms)?;
        }
    } else if is_checked && report.lost_active_segment && !known.clean {
        storage.note_loss(&opening.name, id, is_replicated, Loss::ActiveSegment);
        if !is_replicated {
            // The lost active segment's end offset is unknown, so record only its start. The loss
            // then stays reported until an operator accepts it.
            log = log.skip_lost_end(found, now_ms)?;
        }
    } else if is_checked && known.lost_journal_entries && !is_replicated {
        // The journal may have had any number of further records.
        log = log.skip_lost_end(found, now_ms)?;
    }

    // If this is the only replica, continue without the lost records. A tiered log defers this
    // until it is the leader, because remote storage may still have those records and their leader
    // epochs.
    if !is_replicated && !log.is_tiered() {
        for damage in log.damage() {
            tracing::error!(
                partition = %opening.name,
                cause = %damage,
                "the only replica has lost records and continues without them"
            );
        }
        log.accept_losses(now_ms)?;
    }

    Ok(log)
}

/// Recreates the missing directory of an unreplicated partition that has a checkpointed offset, so
/// that it is opened as a log that has lost its tail. Returns whether the directory was created.
fn recreate_lost_directory(opening: &Opening) -> Result<bool, LogError> {
    if opening.is_replicated || !opening.is_checked || opening.checkpoint() == Offset::ZERO {
        return Ok(false);
    }
    let disk = &*opening.directory.disk;
    let path = opening.name.to_string();
    // Do not recreate the directory after a crash during a deletion, because the checkpoints may
    // belong to an earlier topic with this name.
    let dir::Subdirectories { deleting, stray, .. } = dir::scan(disk)?;
    if !opening.known.clean
        && deleting.iter().chain(&stray).any(|name| name.starts_with(&format!("{path}.")))
    {
        return Ok(false);
    }
    disk.create_dir(&path).map(|()| true).map_err(|source| LogError::Io { path, source })
}

/// Fails if `folder` exists only because the file system ignores case: it then belongs to another
/// topic.
fn check_spelling(directory: &LogDirectory, folder: &str) -> Result<(), LogError> {
    if !dir::ignores_case(&*directory.disk) {
        return Ok(());
    }
    let mut stored = dir::scan(&*directory.disk)?.partitions.into_iter().map(|(name, _)| name);
    let Some(other) = stored.find(|name| name != folder && name.eq_ignore_ascii_case(folder))
    else {
        return Ok(());
    };
    tracing::error!(partition = %folder, %other, dir = %directory.path,
        "the replica is offline: the file system ignores case, and another topic has its \
         directory; delete one of the topics");
    Err(LogError::Io { path: folder.to_owned(), source: std::io::ErrorKind::AlreadyExists.into() })
}

/// Renames a partition's directory to a stray name, and returns that name.
fn set_aside(
    directory: &LogDirectory,
    name: &TopicPartition,
    found: Uuid,
    now_ms: i64,
) -> Result<String, LogError> {
    let unique = u128::from_be_bytes(found.to_bytes()) ^ u128::from(now_ms.unsigned_abs());
    let stray = names::stray_folder_name(name, unique);
    dir::mark_deleted(&*directory.disk, &name.to_string(), &stray)?;
    Ok(stray)
}
