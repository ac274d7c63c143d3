//! The plan derived from a seed. Each seed enables a random subset of faults and clients, so that
//! none masks the others.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_controller::features;
use headwater_runtime::Random;
use headwater_runtime::sim::SimConfig;

use super::disks::RESERVE_BYTES;
use super::fault::Fault;
use super::tiered::hazards::Hazard;
use crate::faults::{self, Swarm};
use crate::server::{Roles, Shape};
use crate::store::StoreFault;
use crate::workload::topics::NewTopic;
use crate::workload::transactions;

/// The voter counts to choose from, weighted by repetition.
const VOTERS: &[i32] = &[1, 3, 3];
const ELIGIBLE_LEADERS: &str = "eligible.leader.replicas.version";

/// The configuration of one cluster simulation: its nodes, topics, client workloads and faults to
/// inject.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The simulated runtime's configuration: its delays, its probabilities and the bug to inject,
    /// if any.
    pub ground: SimConfig,
    /// The ids of the simulated cluster's nodes by role, such as voters and brokers.
    pub roles: Roles,
    /// The cores, log directories and settings of each node.
    pub shape: Shape,
    /// The kinds of faults to inject into the cluster in this simulation run.
    pub faults: Vec<Fault>,
    /// Whether `faults` are injected as repeated rounds in list order; the first fault of a round
    /// stays active until the last one ends. If false, the order is random.
    pub in_rounds: bool,
    /// The number of faults to inject.
    pub count: u64,
    /// The maximum time between two faults.
    pub gap: Duration,
    /// The topics that the simulation creates and runs producers and consumers on.
    pub topics: Vec<NewTopic>,
    /// Whether the simulation also has a topic to which nothing is produced.
    pub idle_topic: bool,
    /// The number of consumer groups.
    pub groups: u64,
    /// The transactional workload, if any.
    pub transactions: Option<transactions::Plan>,
    /// Topics are repeatedly created and deleted.
    pub churn: bool,
    /// Replicas are moved between brokers, and preferred leaders are elected.
    pub reassignments: bool,
    /// Whether the simulated clients send DeleteRecords requests.
    pub deletions: bool,
    /// The kinds of faults of the object store; `None` without tiered storage.
    pub store_faults: Option<Vec<StoreFault>>,
    /// What else the tiered topics are exposed to.
    pub hazard: Option<Hazard>,
}

impl Plan {
    pub(super) fn roll(random: &mut Random) -> Self {
        let in_rounds = random.chance(3);
        let faults = kinds(random, in_rounds);
        let swarm = Swarm {
            cuts: true,
            clock_jumps: faults.contains(&Fault::ClockJump),
            shrinks: random.chance(4),
            ..Swarm::none(0)
        };

        let mut shape = faults::shape(random);
        faults::reshape(&swarm, random, &mut shape);
        let transactions = random.chance(2).then(|| swarm.transaction_plan(random));
        if let Some(plan) = &transactions {
            faults::transact(plan, random, &mut shape);
        }
        shape.overrides.extend(settings(random));

        let loses_memory = faults.iter().any(|fault| fault.loses_memory());
        let mut topics: Vec<_> = (0..random.pick(&[1, 1, 2]))
            .map(|index| topic(random, index, &swarm, loses_memory))
            .collect();

        let lies = faults.contains(&Fault::LyingDisk);
        if lies {
            // Disable recovery point checkpoints when a disk ignores syncs: data lost below the
            // recovery point is indistinguishable from compaction and is not repaired (D12 in
            // docs/development/failures.md).
            shape
                .overrides
                .insert("log.flush.offset.checkpoint.interval.ms".to_owned(), i32::MAX.to_string());
            // Remove the topic's cleanup, retention and segment settings, because segment deletions
            // and rolls also advance the recovery point.
            let moves_it = ["cleanup.", "retention.", "segment."];
            topics[0].configs.retain(|name, _| !moves_it.iter().any(|word| name.contains(word)));
        }

        let step_one_in = if random.chance(8) { 2 + random.below(8) } else { 0 };
        let mut ground = SimConfig { step_one_in, ..faults::sim_config(random) };
        // Cap the disk and network delays, so that healthy nodes meet the simulation's short
        // timeouts.
        ground.slow_job_delay = ground.slow_job_delay.min(Duration::from_millis(40));
        ground.network_delay.1 = ground.network_delay.1.min(Duration::from_millis(5));

        Self {
            ground,
            roles: roles(random),
            shape,
            faults,
            in_rounds,
            count: random.between(4, 14),
            gap: Duration::from_millis(random.between(300, 1_500)),
            topics,
            idle_topic: random.chance(3),
            groups: random.pick(&[0, 0, 1, 2]),
            transactions,
            churn: random.chance(4),
            reassignments: random.chance(2),
            deletions: swarm.shrinks && random.chance(2) && !lies,
            store_faults: None,
            hazard: None,
        }
    }

    /// Adjusts node and topic settings as the chosen faults require.
    pub(super) fn fit_to_faults(&mut self) {
        let Shape { directories, overrides, .. } = &mut self.shape;
        if self.faults.contains(&Fault::FailedDirectory) {
            *directories = 2.max(*directories);
        }
        if self.faults.contains(&Fault::FullDisk) {
            overrides
                .insert("headwater.log.dir.reserve.bytes".to_owned(), RESERVE_BYTES.to_string());
            // Limit the replica fetch size, so that one append cannot exceed the free space of a
            // healthy simulated disk.
            overrides.insert("replica.fetch.max.bytes".to_owned(), "8000".to_owned());
        }
        if [Fault::FlippedBit, Fault::LostSegment, Fault::FlippedIndexBit]
            .iter()
            .any(|it| self.faults.contains(it))
        {
            overrides.insert("headwater.log.scrub.interval.ms".to_owned(), "1500".to_owned());
            overrides
                .entry("log.initial.task.delay.ms".to_owned())
                .or_insert_with(|| "500".to_owned());
            // Roll segments quickly, except in the topic whose syncs `Fault::LyingDisk` ignores:
            // its log must stay in one segment.
            let lied_about = usize::from(self.faults.contains(&Fault::LyingDisk));
            for topic in &mut self.topics[lied_about..] {
                topic.configs.entry("segment.ms".to_owned()).or_insert_with(|| "500".to_owned());
            }
        }
    }
}

/// Chooses the fault types for a simulation run: a few if faults are injected in rounds, otherwise
/// about a third of all types.
fn kinds(random: &mut Random, in_rounds: bool) -> Vec<Fault> {
    if in_rounds {
        return (0..random.between(2, 4)).map(|_| random.pick(&Fault::ALL)).collect();
    }
    let mut kinds: Vec<Fault> = Fault::ALL.into_iter().filter(|_| random.chance(3)).collect();
    kinds.push(random.pick(&[Fault::Kill, Fault::Freeze, Fault::Isolation]));
    kinds
}

fn roles(random: &mut Random) -> Roles {
    let voters = random.pick(VOTERS);
    // Choose the first broker id so that all, one or none of the controllers are also brokers.
    let first = random.pick(&[1, 1, voters, voters + 1]);
    let features =
        features::stated().filter(|(name, range)| *name == ELIGIBLE_LEADERS && range.max > 0);
    let features = features
        .filter(|_| !random.chance(3))
        .map(|(name, range)| (name.to_owned(), range.max))
        .collect();
    Roles {
        voters: (1..=voters).collect(),
        brokers: (first..first + random.pick(&[3, 3, 4])).collect(),
        static_voters: random.chance(3),
        features,
    }
}

/// Builds the simulated cluster's settings: replication factor 3, and timeouts short enough for
/// many failovers within a few seconds.
fn settings(random: &mut Random) -> BTreeMap<String, String> {
    let numbers = [
        ("default.replication.factor", 3),
        ("offsets.topic.replication.factor", 3),
        ("transaction.state.log.replication.factor", 3),
        ("transaction.state.log.min.isr", 2),
        ("broker.session.timeout.ms", random.between(600, 1_000)),
        ("broker.heartbeat.interval.ms", 150),
        ("request.timeout.ms", 1_000),
        ("controller.quorum.fetch.timeout.ms", random.between(700, 1_000)),
        ("controller.quorum.election.timeout.ms", 300),
        ("controller.quorum.election.backoff.max.ms", 300),
        ("controller.quorum.request.timeout.ms", 1_000),
        ("controller.quorum.fetch.snapshot.max.bytes", random.pick(&[700, 1 << 20])),
        ("metadata.log.segment.ms", random.pick(&[300, 1 << 30])),
        ("metadata.max.retention.bytes", random.pick(&[1, 1 << 30])),
        ("replica.lag.time.max.ms", random.between(400, 1_500)),
        ("replica.socket.timeout.ms", 1_500),
        ("replica.fetch.wait.max.ms", 200),
        ("replica.fetch.backoff.ms", random.between(20, 200)),
        ("replica.fetch.max.bytes", random.pick(&[8_000, 1 << 20])),
        ("replica.high.watermark.checkpoint.interval.ms", random.pick(&[300, 5_000, 60_000])),
        ("unclean.leader.election.interval.ms", 500),
        ("num.replica.fetchers", random.pick(&[1, 1, 2])),
        ("leader.imbalance.check.interval.seconds", random.pick(&[2, 300])),
        ("group.consumer.session.timeout.ms", random.between(600, 1_000)),
        ("log.cleaner.backoff.ms", random.between(50, 300)),
        ("log.retention.check.interval.ms", random.between(50, 300)),
        ("log.flush.offset.checkpoint.interval.ms", random.pick(&[200, 1_000, 60_000])),
        ("log.flush.start.offset.checkpoint.interval.ms", random.pick(&[200, 60_000])),
    ];

    numbers.into_iter().map(|(name, value)| (name.to_owned(), value.to_string())).collect()
}

fn topic(random: &mut Random, index: u64, swarm: &Swarm, loses_memory: bool) -> NewTopic {
    let mut configs = faults::topic_configs(random);
    if swarm.shrinks {
        faults::keep_less(swarm, random, &mut configs);
    }
    keep_tombstones(&mut configs);
    configs
        .entry("segment.ms".to_owned())
        .and_modify(|ms| *ms = random.between(100, 1_000).to_string());
    configs.insert("min.insync.replicas".to_owned(), random.pick(&["1", "2", "2"]).to_owned());
    // Require fsync before acknowledgement if several nodes can lose unsynced data at once. Memory
    // mode survives that on only one node at a time.
    let mode = if loses_memory { "disk" } else { random.pick(&["disk", "memory"]) };
    configs.insert("headwater.acks.all".to_owned(), mode.to_owned());
    if random.chance(5) {
        configs.insert("flush.messages".to_owned(), random.between(1, 20).to_string());
    }
    NewTopic { name: format!("steady{index}"), partitions: random.between(1, 3) as i32, configs }
}

/// Resets `delete.retention.ms` to its default. Tombstones and transaction markers expire only in
/// the seeds of `aged/`.
pub(super) fn keep_tombstones(configs: &mut BTreeMap<String, String>) {
    configs.remove("delete.retention.ms");
}
