//! The conditions that a seed with tiered storage may add to its faults.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_base::{ErrorCode, Uuid};
use headwater_log::disk::{Disk, MemDisk, OpenMode, Space};
use headwater_protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};
use headwater_protocol::messages::incremental_alter_configs_response::IncrementalAlterConfigsResponse;
use headwater_tier::layout::{ObjectKind, object_key};

use super::remote_logs::replay;
use crate::client::Client;
use crate::cluster::convergence::replicas;
use crate::cluster::disks::RESERVE_BYTES;
use crate::cluster::world::{Abort, World};
use crate::cluster::{Fault, Plan};
use crate::workload::topics::NewTopic;

/// The space of a small disk, which is less than a topic's producers write.
const SMALL_DISK_BYTES: u64 = 120_000;
/// The age of a backfill's records. It exceeds `producer.id.expiration.ms`.
pub(in crate::cluster) const BACKFILL_AGE_MS: i64 = 48 * 3_600_000;
/// On average, an object is lost, or tiering is switched, in one of this many steps of a run.
const STEPS_PER_EVENT: u64 = 40;
const RETRY_PAUSE: Duration = Duration::from_millis(100);
const TOPIC_RESOURCE: i8 = 2;
const SET: i8 = 0;

/// A condition of the tiered topics that lasts for a whole run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hazard {
    /// Local retention is unlimited, and the disks fill up. Only the brokers can empty them.
    SmallDisks,
    /// The store loses or truncates objects whose records all replicas still have. Local retention
    /// begins after the faults have ended.
    LostObjects,
    /// The records are older than the local retention when they are produced.
    Backfill,
    /// Tiering is switched off, which deletes the remote segments, and on again. Local retention is
    /// unlimited, so no record may be deleted.
    Switches,
}

impl Hazard {
    /// Consecutive seeds take the hazards in turn.
    #[must_use]
    pub fn of_seed(seed: u64) -> Hazard {
        Hazard::ALL[(seed % Hazard::ALL.len() as u64) as usize]
    }

    pub const ALL: [Self; 4] =
        [Self::SmallDisks, Self::LostObjects, Self::Backfill, Self::Switches];

    /// Adds the hazard to a plan with tiered topics, and adjusts its settings and faults.
    pub(super) fn add_to(self, plan: &mut Plan) {
        plan.hazard = Some(self);

        let transactional = plan.transactions.iter_mut().map(|it| &mut it.topic);
        for topic in plan.topics.iter_mut().chain(transactional).filter(|it| is_tiered(it)) {
            topic.configs.retain(|name, _| !name.starts_with("local.retention."));
        }

        let mut set = |name: &str, value: &dyn ToString| {
            plan.shape.overrides.insert(name.to_owned(), value.to_string());
        };
        let excluded: &[Fault] = match self {
            Self::SmallDisks => {
                set("headwater.log.dir.reserve.bytes", &RESERVE_BYTES);
                set("replica.fetch.max.bytes", &8_000);
                // That fault reports its own free space.
                &[Fault::FullDisk]
            }
            Self::LostObjects => {
                set("follower.fetch.last.tiered.offset.enable", &false);
                // Local retention could not expire a record from the future.
                &[Fault::ClockJump]
            }
            Self::Switches => {
                set("follower.fetch.last.tiered.offset.enable", &false);
                // These make a replica delete local segments, whose records a switch then deletes.
                &[Fault::FullDisk, Fault::FlippedBit, Fault::LostSegment, Fault::FlippedIndexBit]
            }
            Self::Backfill => {
                plan.topics.iter_mut().filter(|it| is_tiered(it)).for_each(roll_only_for_retention);
                // A full disk rolls segments too.
                &[Fault::FullDisk]
            }
        };
        for fault in plan.faults.iter_mut().filter(|fault| excluded.contains(fault)) {
            *fault = Fault::Kill;
        }
    }
}

fn roll_only_for_retention(NewTopic { configs, .. }: &mut NewTopic) {
    configs.retain(|name, _| !name.contains("segment.") && name != "retention.ms");
    configs.insert("segment.ms".to_owned(), i64::MAX.to_string());
    configs.insert("local.retention.ms".to_owned(), "3600000".to_owned());
}

pub(super) fn is_tiered(topic: &NewTopic) -> bool {
    topic.configs.contains_key("remote.storage.enable")
}

fn tiered_topics(plan: &Plan) -> Vec<String> {
    let topics = plan.topics.iter().chain(plan.transactions.iter().map(|it| &it.topic));
    topics.filter(|it| is_tiered(it)).map(|it| it.name.clone()).collect()
}

/// What the hazard of a run has done so far.
#[derive(Default)]
pub(in crate::cluster) struct HazardState {
    /// Whether objects may be lost, and tiering may be switched.
    pub is_active: bool,
    /// The objects that were lost or truncated, by their key, with their segment and full size.
    lost_objects: BTreeMap<String, (Uuid, usize)>,
    is_switched_off: bool,
}

/// Whether a segment lacks an object that the hazard has deleted or truncated. A late request may
/// have uploaded it again.
pub(super) fn has_lost_object(world: &World, segment: Uuid) -> bool {
    let Some(store) = &world.store else { return false };
    let mut lost = world.hazard.lost_objects.iter().filter(|(_, (id, _))| *id == segment);
    store.with_bucket(|bucket| {
        lost.any(|(key, (_, size))| bucket.objects.get(key).is_none_or(|it| it.len() != *size))
    })
}

/// Carries out one step of the plan's hazard.
pub(in crate::cluster) fn step(world: &mut World) {
    let Some(hazard) = world.plan.hazard else { return };
    let is_due = world.hazard.is_active && world.random.chance(STEPS_PER_EVENT);
    match hazard {
        Hazard::SmallDisks => report_free_space(world),
        Hazard::LostObjects if is_due => lose_object(world),
        Hazard::Switches if is_due => switch(world),
        Hazard::LostObjects | Hazard::Switches | Hazard::Backfill => {}
    }
}

/// Ends the hazard after the faults: enables tiering again, or starts the local retention that
/// must notice the lost objects.
pub(in crate::cluster) async fn end(world: &mut World) -> Result<(), Abort> {
    let settings: &'static [(&str, &str)] = match world.plan.hazard {
        Some(Hazard::Switches) => &[("remote.storage.enable", "true")],
        Some(Hazard::LostObjects) => &[("local.retention.ms", "1")],
        _ => return Ok(()),
    };

    world.wait_until_healthy().await?;
    let (client, topics) = (world.client.clone(), tiered_topics(&world.plan));
    let change = world.client.runtime.spawn_local("topic settings", async move {
        while !alter(&client, &topics, settings).await {
            client.pause(RETRY_PAUSE).await;
        }
    });
    world.until(|_| (!change.is_finished()).then(|| format!("{settings:?} is refused"))).await
}

/// Makes each disk report the space that the segments of tiered topics leave.
fn report_free_space(world: &World) {
    let topics = tiered_topics(&world.plan);
    let mut partitions = world.assigned();
    partitions.retain(|it| topics.contains(&it.topic));

    for disk in world.servers.iter().flat_map(|server| server.disks()) {
        let used: u64 = partitions.iter().map(|it| segment_bytes(&disk, &it.folder)).sum();
        let free = SMALL_DISK_BYTES.saturating_sub(used);
        disk.report_space(Space { total: SMALL_DISK_BYTES, free });
    }
}

/// The size of a partition's segments, including those that wait for their deletion.
fn segment_bytes(disk: &MemDisk, folder: &str) -> u64 {
    let files = disk.list(folder).unwrap_or_default();
    let size = |name: &str| disk.open(&format!("{folder}/{name}"), OpenMode::Existing)?.len();
    files.iter().filter(|it| it.name.contains(".log")).filter_map(|it| size(&it.name).ok()).sum()
}

/// Deletes or truncates one object of a remote segment that is also on the disks of all replicas.
fn lose_object(world: &mut World) {
    let (Some(store), Ok(catalog)) = (world.store.clone(), replay(world)) else { return };
    let open = replicas(&world.servers);

    let mut segments = Vec::new();
    for partition in world.assigned().iter().filter(|it| !world.damaged.contains_key(&it.id)) {
        let Some(replicas) = open.get(&partition.id) else { continue };
        let views: Option<Vec<_>> = (partition.registration.replicas.iter())
            .map(|node| replicas.get(node)?.view().filter(|view| !view.is_disk_full))
            .collect();
        let Some(views) = views else { continue };

        let listed = catalog.partition(partition.id);
        let local = listed.finished().filter(|it| {
            let offsets = &it.offsets;
            views.iter().all(|it| it.local_start <= offsets.start && offsets.end <= it.offsets.end)
        });
        segments.extend(local.cloned());
    }
    if segments.is_empty() {
        return;
    }

    let segment = world.random.pick(&segments);
    let kind = world.random.pick(&[ObjectKind::Log, ObjectKind::Indexes, ObjectKind::Manifest]);
    let key = object_key(&segment, kind);
    let is_truncated = world.random.chance(2);
    world.client.tell(format_args!("the store loses {key}; it is truncated: {is_truncated}"));
    let size = store.with_bucket(|bucket| bucket.objects.get(&key).map_or(0, Vec::len));
    store.with_bucket(|bucket| match bucket.objects.get_mut(&key).filter(|_| is_truncated) {
        Some(bytes) => bytes.truncate(bytes.len() / 2),
        None => drop(bucket.objects.remove(&key)),
    });

    world.hazard.lost_objects.entry(key).or_insert((segment.id, size));
    world.count(|counts| counts.lost_objects += 1);
}

fn switch(world: &mut World) {
    world.hazard.is_switched_off ^= true;
    let settings: &'static [(&str, &str)] = if world.hazard.is_switched_off {
        &[("remote.storage.enable", "false"), ("remote.log.delete.on.disable", "true")]
    } else {
        &[("remote.storage.enable", "true")]
    };

    let (client, topics) = (world.client.clone(), tiered_topics(&world.plan));
    world.client.runtime.spawn_detached("tiering switch", async move {
        if alter(&client, &topics, settings).await {
            client.history.borrow_mut().counts.tiering_switches += 1;
        }
    });
}

/// Makes one attempt to change the settings of topics, and returns whether it has succeeded.
async fn alter(client: &Client, topics: &[String], settings: &[(&str, &str)]) -> bool {
    let set = |&(name, value): &(&str, &str)| AlterableConfig {
        name: name.to_owned(),
        config_operation: SET,
        value: Some(value.to_owned()),
    };
    let resource = |topic: &String| AlterConfigsResource {
        resource_type: TOPIC_RESOURCE,
        resource_name: topic.clone(),
        configs: settings.iter().map(set).collect(),
    };
    let resources = topics.iter().map(resource).collect();
    let request = IncrementalAlterConfigsRequest { resources, validate_only: false };

    client.tell(format_args!("setting {settings:?}"));
    let response: Result<IncrementalAlterConfigsResponse, _> = client.ask(1, &request).await;
    response.is_ok_and(|it| it.responses.iter().all(|it| it.error_code == ErrorCode::None.code()))
}
