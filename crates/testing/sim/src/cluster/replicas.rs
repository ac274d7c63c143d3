//! The invariants of partitions, checked on the replicas of all serving nodes.
//!
//! | invariant | |
//! |---|---|
//! | `committed_stays` | all replicas have the same batches below their high watermarks, at all times, and without holes |
//! | `one_leader_an_epoch` | no two brokers lead in the same epoch |
//! | `leader_has_committed` | a leader has all that was committed up to its epoch |
//! | `leader_has_acknowledged` | the newest leader has every record that was acknowledged as durable |
//! | `in_sync_have_committed` | each replica in both the leader's and the controller's ISR has all committed records, as does each eligible leader replica |
//! | `leader_waits_for_isr` | a leader waits for each replica in the controller's ISR, even before it learns of that ISR |
//! | `too_few_commit_nothing` | while the ISR is smaller than `min.insync.replicas`, the leader's high watermark does not advance |
//! | `committed_is_on_disk` | in disk mode, each in-sync or eligible replica would keep the committed records after a power loss now (sampled) |
//! | `journal_replays` | after a power loss now, the journal would be intact and match the segments (sampled) |
//! | `producers_match_log` | a replica's producer state matches the producer ids and sequences in the log |
//! | `watermark_never_falls` | a replica's high watermark never decreases while the replica is open |
//!
//! The check skips a replica with an injected bit flip until the damaged batch is gone, and then
//! rereads it from the start. For a tiered replica it reads only the local log;
//! `tiered/remote_logs.rs` compares the remote segments with the same list of committed batches.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset, TopicIdPartition};
use headwater_log::disk::{Disk, MemDisk};
use headwater_metadata::Image;
use headwater_records::{BatchView, batches};
use headwater_runtime::Random;
use headwater_storage::partition::{FetchBound, Partition, PartitionRead, ReadRequest, Role};

use super::convergence::{Replicas, newest_image, replicas};
use super::copies::Damage;
use super::ledger::{Batch, CommittedBatches, first_segment, segments};
use super::markers::Markers;
use crate::history::{History, PartitionId};
use crate::invariants::{Violation, require};
use crate::server::Server;

#[derive(Default)]
pub(super) struct ReplicaWatch {
    partitions: BTreeMap<TopicIdPartition, ObservedPartition>,
}

/// The observed state of one partition.
#[derive(Default)]
struct ObservedPartition {
    ledger: CommittedBatches,
    markers: Markers,
    leaders: BTreeMap<LeaderEpoch, NodeId>,
    /// The largest high watermark observed on any replica, by leader epoch.
    committed: BTreeMap<LeaderEpoch, Offset>,
    /// The highest log start offset that any replica had.
    start: Offset,
    /// Whether the topic acknowledges records before they are synced to disk.
    is_in_memory: bool,
    is_tiered: bool,
    /// The offset up to which each replica has been compared with the recorded committed batches.
    /// After a restart, the replica is read again.
    compared: BTreeMap<NodeId, (Weak<Partition>, Offset)>,
    /// The partition epoch and the leader's high watermark at the last check, if the ISR was below
    /// its minimum size.
    too_few: Option<(i32, Offset)>,
}

impl ReplicaWatch {
    pub(super) fn look(
        &mut self,
        servers: &[Server],
        open: &BTreeMap<TopicIdPartition, Replicas>,
        damaged: &BTreeMap<TopicIdPartition, Damage>,
        history: &History,
    ) -> Result<(), Violation> {
        let Some(image) = newest_image(servers) else { return Ok(()) };

        for (id, replicas) in open {
            let known = self.partitions.entry(*id).or_default();
            let told = history
                .partitions
                .get(&PartitionId { topic: id.topic_id, partition: id.partition.0 });
            let acknowledged = Offset(told.map_or(0, |it| it.acknowledged_end));

            for (node, replica) in replicas {
                let is_damaged = damaged.get(id).is_some_and(|damage| damage.node == *node);
                let outcome = known.look(*node, replica, is_damaged);
                let outcome =
                    outcome.and_then(|()| has_acknowledged(replica, &image, acknowledged, known));
                let outcome = outcome.and_then(|()| in_sync(replica, replicas, &image));
                let outcome = outcome.and_then(|()| waits_for_isr(replica, &image));
                let outcome = outcome.and_then(|()| known.look_at_too_few(*node, replica, servers));
                outcome.map_err(|it| Violation {
                    what: format!("{} on node {node}: {}", replica.name, it.what),
                    ..it
                })?;
            }
        }

        Ok(())
    }

    /// The last committed batch of a partition, unless it was deleted.
    pub(super) fn last_committed(&self, id: TopicIdPartition) -> Option<Batch> {
        let known = self.partitions.get(&id)?;
        known.ledger.last().filter(|batch| batch.end > known.start)
    }

    /// The leader epoch of a partition's last committed batch, even if that was deleted.
    pub(super) fn last_committed_epoch(&self, id: TopicIdPartition) -> LeaderEpoch {
        let last = self.partitions.get(&id).and_then(|known| known.ledger.last());
        last.map_or(LeaderEpoch::NONE, |batch| batch.epoch)
    }

    /// The highest log start offset that any replica of a partition has had.
    pub(super) fn log_start(&self, id: TopicIdPartition) -> Offset {
        self.partitions.get(&id).map_or(Offset::ZERO, |known| known.start)
    }

    /// Whether a partition's records are acknowledged before they are on disk.
    pub(super) fn is_in_memory(&self, id: TopicIdPartition) -> bool {
        self.partitions.get(&id).is_some_and(|known| known.is_in_memory)
    }

    pub(super) fn is_tiered(&self, id: TopicIdPartition) -> bool {
        self.partitions.get(&id).is_some_and(|known| known.is_tiered)
    }

    pub(super) fn ledger(&mut self, id: TopicIdPartition) -> &mut CommittedBatches {
        &mut self.partitions.entry(id).or_default().ledger
    }

    /// The number of leader changes across all partitions.
    pub(super) fn failovers(&self) -> u64 {
        let successions = self
            .partitions
            .values()
            .flat_map(|it| it.leaders.values().zip(it.leaders.values().skip(1)));
        successions.filter(|(before, next)| before != next).count() as u64
    }
}

impl ObservedPartition {
    fn look(
        &mut self,
        node: NodeId,
        replica: &Arc<Partition>,
        is_damaged: bool,
    ) -> Result<(), Violation> {
        let (Role::Leader { epoch, .. } | Role::Follower { epoch, .. }, Some(standing)) =
            (replica.role(), replica.standing())
        else {
            return Ok(());
        };

        let watermark = standing.high_watermark;
        (self.start, self.is_in_memory) =
            (self.start.max(standing.log_start_offset), !replica.settings().acks_on_disk());
        self.is_tiered = replica.settings().topic.tier.is_enabled;
        let highest = self.committed.entry(epoch).or_default();
        *highest = watermark.max(*highest);

        if replica.leads() {
            let first = *self.leaders.entry(epoch).or_insert(node);
            require("one_leader_an_epoch", first == node, || {
                format!("node {first} has led in epoch {epoch} too")
            })?;
            let (end, committed) = (
                replica.extent().1,
                self.committed.range(..=epoch).map(|(_, end)| *end).fold(Offset::ZERO, Offset::max),
            );
            require("leader_has_committed", end >= committed, || {
                format!("ends at {end} in epoch {epoch}, and {committed} was committed")
            })?;
        }

        if is_damaged {
            self.compared.remove(&node);
            return Ok(());
        }

        let same = Arc::downgrade(replica);
        let before = self
            .compared
            .get(&node)
            .filter(|(known, _)| known.ptr_eq(&same))
            .map_or(Offset::ZERO, |(_, end)| *end);
        require("watermark_never_falls", watermark >= before, || {
            format!("from {before} to {watermark}")
        })?;

        let start = tiered_local_start(replica).unwrap_or(standing.log_start_offset);
        let reached = self.compare(node, replica, before.max(start), watermark)?;
        self.compared.insert(node, (same, reached.min(watermark)));
        if reached > before {
            self.compare_producers(replica, watermark)?;
        }

        let Ok(offsets) = replica.offsets(epoch) else { return Ok(()) };
        self.markers.check_stable(offsets.log_start, offsets.last_stable, offsets.log_end)
    }

    fn look_at_too_few(
        &mut self,
        node: NodeId,
        replica: &Partition,
        servers: &[Server],
    ) -> Result<(), Violation> {
        let stats = replica.look();
        let Some(replica_counts) = stats.replica_counts.filter(|_| replica.leads()) else {
            return Ok(());
        };
        // Use the partition epoch to confirm that the ISR stayed below `min.insync.replicas`,
        // because it may have grown briefly between two checks.
        let broker = servers.iter().find(|server| server.id() == node).and_then(Server::broker);
        let epoch = broker.and_then(|broker| {
            let image = broker.image();
            let registered = image.topics.partition(replica.id.topic_id, replica.id.partition)?;
            (replica_counts.in_sync < replica_counts.needed
                && registered.isr.len() == replica_counts.in_sync)
                .then_some(registered.partition_epoch)
        });
        let now = epoch.zip(replica.standing().map(|it| it.high_watermark));
        let Some((before, now)) = std::mem::replace(&mut self.too_few, now).zip(now) else {
            return Ok(());
        };
        require("too_few_commit_nothing", before.0 != now.0 || before.1 == now.1, || {
            format!("from {} to {}", before.1, now.1)
        })
    }

    fn compare_producers(&self, replica: &Partition, watermark: Offset) -> Result<(), Violation> {
        // Ignore producer state for deleted offsets: a leader cannot detect divergence there, so a
        // follower's state may keep a divergent batch.
        let (start, end) = replica.extent();
        let wrong = replica.with_producers(|producers| {
            let mut remembered = producers
                .iter()
                .flat_map(|(id, entry)| entry.batches().iter().map(move |batch| (id, *batch)));
            remembered.find(|(id, batch)| {
                (start..watermark).contains(&batch.last_offset)
                    && self
                        .ledger
                        .producer_at(batch.last_offset)
                        .is_some_and(|known| known != (*id, batch.last_sequence))
            })
        });
        require("producers_match_log", !matches!(wrong, Ok(Some(_))), || {
            format!(
                "{wrong:?} is not what was committed; the log has {start}..{end}, committed up to \
                 {watermark}"
            )
        })
    }

    /// Compares a replica's batches in an offset range with the simulation's record of committed
    /// batches. Returns the offset up to which the replica was readable.
    fn compare(
        &mut self,
        node: NodeId,
        replica: &Arc<Partition>,
        mut from: Offset,
        end: Offset,
    ) -> Result<Offset, Violation> {
        let differs = |what| Violation { invariant: "committed_stays", what };
        while from < end {
            // An erasure leaves gaps as compaction does, and changes what consumers get before that.
            let has_versions = replica.has_key_versions();
            let compacted = replica.settings().topic.cleanup_compact || has_versions;
            let bytes = match has_versions {
                true => fetch(replica, from, FetchBound::LogEnd).map(|(_, bytes)| bytes),
                false => read(replica, from),
            };
            let Some(bytes) = bytes else { return Ok(from) };

            let before = from;
            let is_committed = |batch: &BatchView<'_>| !has_versions || batch.next_offset() <= end;
            for batch in batches(&bytes).map_while(Result::ok).take_while(is_committed) {
                if batch.base_offset > from && !compacted {
                    return Err(differs(format!(
                        "there is no batch between {from} and {}",
                        batch.base_offset
                    )));
                }
                self.ledger
                    .enter(node, batch.header(), compacted)
                    .map_err(|error| differs(error.to_string()))?;
                self.markers.follow(&batch)?;
                from = batch.next_offset();
            }

            if from == before {
                break;
            }
        }

        Ok(from)
    }
}

/// Returns the replica's local log start offset; `None` if its topic is not tiered or the replica
/// is offline.
pub(super) fn tiered_local_start(replica: &Partition) -> Option<Offset> {
    if replica.settings().topic.tier.is_enabled {
        replica.view().map(|view| view.local_start)
    } else {
        None
    }
}

/// Reads as a consumer would; `None` while the log is being truncated or closed.
pub(super) fn read(replica: &Arc<Partition>, from: Offset) -> Option<Vec<u8>> {
    fetch(replica, from, FetchBound::HighWatermark)
        .filter(|(read, _)| read.slice.is_some())
        .map(|(_, bytes)| bytes)
}

/// A consumer's fetch up to `bound`, and the bytes of its batches; `None` after an error.
pub(super) fn fetch(
    replica: &Arc<Partition>,
    from: Offset,
    bound: FetchBound,
) -> Option<(PartitionRead, Vec<u8>)> {
    let request = ReadRequest {
        from,
        max_bytes: 1 << 20,
        min_one_batch: true,
        bound,
        from_follower: true,
        current_leader_epoch: LeaderEpoch::NONE,
        last_fetched_epoch: LeaderEpoch::NONE,
    };
    let read = Some(replica.read(&request, None)).filter(|read| read.error == ErrorCode::None)?;
    let Some(slice) = &read.slice else { return Some((read, Vec::new())) };
    let mut bytes = vec![0; slice.len as usize];
    slice.file.read_at(&mut bytes, slice.position).ok()?;
    Some((read, bytes))
}

/// Lists the replicas that must have all records that `leader` has committed, each with the
/// committed offset. Empty unless `leader` is the leader in the metadata image's current leader
/// epoch.
fn holders<'a>(
    leader: &Partition,
    replicas: &'a Replicas,
    image: &Image,
) -> Vec<(NodeId, &'a Partition, Offset)> {
    let Some(registered) = image.topics.partition(leader.id.topic_id, leader.id.partition) else {
        return Vec::new();
    };
    let Ok(offsets) = leader.offsets(registered.leader_epoch) else { return Vec::new() };
    let isr = leader.isr();
    // Use the metadata's ELR only if its ISR includes all of the leader's ISR; otherwise the
    // metadata image is stale.
    let is_current = isr.iter().all(|node| registered.isr.contains(node));
    let in_sync = replicas.iter().filter(|(node, _)| {
        isr.contains(node) && registered.isr.contains(node)
            || is_current && registered.eligible_leader_replicas.contains(node)
    });
    in_sync.map(|(node, replica)| (*node, &**replica, offsets.high_watermark)).collect()
}

/// Checks that the newest leader has all acknowledged records. A stale leader is exempt, because it
/// may lack records that its successor acknowledged.
fn has_acknowledged(
    leader: &Partition,
    image: &Image,
    acknowledged: Offset,
    known: &ObservedPartition,
) -> Result<(), Violation> {
    let registered =
        image.topics.partition(leader.id.topic_id, leader.id.partition).map(|it| it.leader_epoch);
    let newest = known.committed.keys().next_back().copied().max(registered);
    let is_newest = leader.leads() && Some(leader.leader_epoch()) == newest;
    let end = leader.extent().1;
    require("leader_has_acknowledged", !is_newest || end >= acknowledged, || {
        format!("ends at {end}, and records up to {acknowledged} were acknowledged")
    })
}

fn in_sync(leader: &Partition, replicas: &Replicas, image: &Image) -> Result<(), Violation> {
    holders(leader, replicas, image).into_iter().try_for_each(|(node, replica, committed)| {
        let end = replica.extent().1;
        require("in_sync_have_committed", end >= committed, || {
            format!("{committed} is committed, and node {node} ends at {end}")
        })
    })
}

fn waits_for_isr(leader: &Partition, image: &Image) -> Result<(), Violation> {
    let registered = image.topics.partition(leader.id.topic_id, leader.id.partition);
    let Some((registered, known)) = registered.zip(leader.maximal_registration()) else {
        return Ok(());
    };
    // Skip the check if the leader's partition state is newer than the metadata: the AlterPartition
    // response may arrive before any image has the change.
    let is_comparable = registered.leader_epoch == known.leader_epoch
        && registered.partition_epoch >= known.partition_epoch;
    let waits = registered.isr.iter().all(|node| known.isr.contains(node));
    require("leader_waits_for_isr", !is_comparable || waits, || {
        format!("{known:?}, and {registered:?}")
    })
}

/// Simulates a power loss on a copy of one node's disks, and checks that each partition's last
/// committed batch survives.
pub(super) fn look_at_disks(
    servers: &[Server],
    damaged: &BTreeMap<TopicIdPartition, Damage>,
    random: &mut Random,
) -> Result<(), Violation> {
    let Some(image) = newest_image(servers) else { return Ok(()) };

    let server = &servers[random.below(servers.len() as u64) as usize];
    let disks: Vec<MemDisk> = server.disks().iter().map(MemDisk::fork).collect();
    disks.iter().for_each(|disk| disk.power_loss(random.next_u64()));

    // Injected damage can make a segment differ from the journal.
    let is_damaged = damaged.values().any(|damage| damage.node == server.id());
    for disk in &disks {
        crate::journal::replay(disk).or_else(|it| if is_damaged { Ok(()) } else { Err(it) })?;
    }

    for replicas in replicas(servers).values() {
        for (node, replica, committed) in
            replicas.values().flat_map(|leader| holders(leader, replicas, &image))
        {
            let settings = replica.settings();
            if node != server.id()
                || damaged.get(&replica.id).is_some_and(|damage| damage.node == node)
                || !settings.acks_on_disk()
                || settings.topic.cleanup_compact
                || replica.extent().0 >= committed
            {
                continue;
            }

            let name = replica.name.to_string();
            let mut found = disks.iter().flat_map(|disk| segments(disk, &name).unwrap_or_default());
            // A follower's fetch below its log end can move a high watermark into a batch.
            let is_there = found.any(|bytes| {
                batches(&bytes).map_while(Result::ok).any(|it| {
                    it.base_offset < committed
                        && committed <= it.next_offset()
                        && it.verify_crc().is_ok()
                })
            });
            // A tiered replica may have deleted the last committed batch locally; accept that if
            // its first segment starts after it.
            let is_remote = settings.topic.tier.is_enabled
                && disks.iter().any(|disk| first_segment(disk, &name) >= Some(committed));
            require("committed_is_on_disk", is_there || is_remote, || {
                let files = disks.iter().flat_map(|disk| disk.list(&name).unwrap_or_default());
                let files = Vec::from_iter(files.map(|it| it.name));
                format!(
                    "{name}: {committed} is committed, and node {node} would lose it; its log has \
                     {:?}, and a power loss leaves {files:?}",
                    replica.extent()
                )
            })?;
        }
    }

    Ok(())
}
