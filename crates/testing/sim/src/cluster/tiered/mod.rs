//! Adds tiered topics and a faulty object store to a cluster simulation. They are chosen with a
//! separate random generator, so that a seed still produces the same nodes, clients and kinds of
//! faults.

pub(super) mod hazards;
pub(super) mod remote_logs;
pub(super) mod watch;

use std::time::Duration;

use headwater_runtime::{Random, TaskHandle};

use self::hazards::Hazard;
use super::world::World;
use super::{Fault, Plan, run_with};
use crate::scenario::Report;
use crate::store::{SimStore, StoreFault};
use crate::workload::topics::NewTopic;

/// `min.insync.replicas` of `__remote_log_metadata`.
pub(super) const METADATA_MIN_ISR: usize = 2;
/// The simulated object store alternates between faulty and healthy periods. This is the maximum
/// length of one period.
const PERIOD_MS: u64 = 2_500;

/// Runs the cluster simulation for `seed` with tiered storage enabled. `change` adjusts the
/// generated simulation plan first.
#[must_use]
pub fn run_tiered(seed: u64, change: impl FnOnce(&mut Plan)) -> Report {
    run_with_hazard(seed, None, change)
}

/// Like [`run_tiered`], and adds a hazard to the plan.
#[must_use]
pub fn run_with_hazard(
    seed: u64,
    hazard: Option<Hazard>,
    change: impl FnOnce(&mut Plan),
) -> Report {
    run_with(seed, |plan| {
        extend_plan(plan, &mut Random::new(seed ^ 0x71_E2ED_5EED));
        if let Some(hazard) = hazard {
            hazard.add_to(plan);
        }
        change(plan);
    })
}

/// Runs a seed with tiered storage and a hazard. Consecutive seeds take the hazards in turn.
#[must_use]
pub fn run_hazardous(seed: u64) -> Report {
    run_with_hazard(seed, Some(Hazard::of_seed(seed)), |_| {})
}

fn extend_plan(plan: &mut Plan, random: &mut Random) {
    let mut faults: Vec<_> = StoreFault::ALL.into_iter().filter(|_| random.chance(2)).collect();
    faults.push(random.pick(&StoreFault::ALL));
    plan.store_faults = Some(faults);

    let mut set = |name: &str, value: &dyn ToString| {
        plan.shape.overrides.insert(name.to_owned(), value.to_string())
    };
    set("remote.log.storage.system.enable", &true);
    set("rlmm.config.remote.log.metadata.topic.num.partitions", &random.pick(&[1, 1, 2]));
    set("rlmm.config.remote.log.metadata.topic.min.isr", &METADATA_MIN_ISR);
    set("remote.log.manager.task.interval.ms", &random.between(300, 700));
    set("remote.log.manager.copier.thread.pool.size", &random.pick(&[2, 10]));
    set("follower.fetch.last.tiered.offset.enable", &random.chance(3));
    set("headwater.remote.cache.bytes", &random.pick(&[48_000, 128_000]));
    set("headwater.remote.request.timeout.ms", &500);

    // Leave the first topic untiered if a disk may ignore fsyncs: that fault needs the topic's log
    // to stay in one segment.
    let first = usize::from(plan.faults.contains(&Fault::LyingDisk));
    if plan.topics.len() == first {
        plan.topics.push(NewTopic {
            name: "steady1".to_owned(),
            partitions: 1,
            ..plan.topics[0].clone()
        });
    }
    let is_compacted = |topic: &NewTopic| topic.configs.contains_key("cleanup.policy");
    if plan.topics[first..].iter().all(is_compacted) {
        plan.topics[first].configs.remove("cleanup.policy");
    }

    let transactional = plan.transactions.iter_mut().map(|it| &mut it.topic);
    for topic in
        plan.topics[first..].iter_mut().chain(transactional).filter(|topic| !is_compacted(topic))
    {
        enable_tiering(topic, random);
    }
}

fn enable_tiering(NewTopic { configs, .. }: &mut NewTopic, random: &mut Random) {
    // Use the default index size, because a small index would roll the segment after every few
    // batches.
    configs.remove("segment.index.bytes");
    // Raise the total retention limits, so that records stay in remote storage after their local
    // copy is deleted.
    configs
        .entry("retention.ms".to_owned())
        .and_modify(|it| *it = random.between(2_000, 6_000).to_string());
    configs
        .entry("retention.bytes".to_owned())
        .and_modify(|it| *it = random.between(20_000, 80_000).to_string());
    configs.insert("remote.storage.enable".to_owned(), "true".to_owned());
    let mut set = |name: &str, value: u64| configs.insert(name.to_owned(), value.to_string());
    set("segment.ms", random.between(300, 1_200));
    set("index.interval.bytes", random.between(100, 1_000));
    set("file.delete.delay.ms", random.below(100));
    if random.chance(2) {
        set("local.retention.ms", random.between(200, 1_500));
    } else {
        set("local.retention.bytes", random.pick(&[1, 1, 15_000]));
    }
}

/// Periodically turns object store faults on and off, independently of node faults, until it is
/// dropped.
pub(super) struct StoreOutages {
    store: SimStore,
    task: TaskHandle<()>,
}

impl StoreOutages {
    /// Starts a task that alternates between injecting object store faults and clearing them;
    /// `None` if the scenario has no object store.
    pub(super) fn begin(world: &mut World) -> Option<Self> {
        let (store, faults) = world.store.clone().zip(world.plan.store_faults.clone())?;
        let client = world.client.clone();
        let faulty = store.clone();
        let mut random = Random::new(world.random.next_u64());
        let task = world.client.runtime.spawn_local("store outages", async move {
            loop {
                client.runtime.sleep(Duration::from_millis(random.below(PERIOD_MS))).await;
                let one_in = random.pick(&[1, 4, 12]);
                client.tell(format_args!("one in {one_in} requests to the store gets a fault"));
                faulty.inject(&faults, one_in, "");
                client.runtime.sleep(Duration::from_millis(random.below(PERIOD_MS))).await;
                client.tell(format_args!("the store is healthy"));
                faulty.heal();
            }
        });
        Some(Self { store, task })
    }
}

impl Drop for StoreOutages {
    fn drop(&mut self) {
        self.task.abort();
        self.store.heal();
    }
}
