//! Chooses the faults of a seed. Each seed enables a random subset, so that faults interact but
//! none masks the others.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use headwater_log::disk::{Fault, FaultKind};
use headwater_runtime::Random;
use headwater_runtime::sim::SimConfig;

use crate::server::Shape;
use crate::workload::retention::SEGMENT_BYTES;
use crate::workload::topics::NewTopic;
use crate::workload::transactions;

/// How the simulation ends one run of a node's process: by a kill, a power loss or a graceful
/// shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Termination {
    /// The process is killed.
    Kill,
    /// The node loses power.
    PowerLoss,
    /// The disk rejects all changes after this many more; then the node loses power.
    PowerLossAfterChanges(u64),
    /// The node shuts down gracefully, and may be interrupted while doing so.
    Stop {
        /// An optional interruption of the graceful shutdown: if the node is still running after
        /// the delay, it loses power (`true`) or is killed (`false`).
        interrupted: Option<(Duration, bool)>,
        /// The node loses power after the shutdown.
        then_power_loss: bool,
    },
}

/// The kinds of faults that one simulation run injects, chosen from its random seed.
#[derive(Clone, Debug)]
pub struct Swarm {
    /// How many times the node is started and run with injected faults, before its final run.
    pub incarnations: u64,
    /// The maximum duration of an incarnation.
    pub max_uptime: Duration,
    /// Whether the simulation run sometimes terminates the node while it is still starting.
    pub early_deaths: bool,
    /// Whether the simulation run includes kills of the node's process.
    pub kills: bool,
    /// Whether the simulation run injects power losses.
    pub power_losses: bool,
    /// Whether the simulation run includes graceful shutdowns of the node.
    pub stops: bool,
    /// Whether this simulation run resets network connections at random.
    pub resets: bool,
    /// Whether the simulation run injects temporary network outages.
    pub cuts: bool,
    /// Whether the simulation run injects disk I/O errors.
    pub disk_errors: bool,
    /// The disk is full for a while.
    pub full_disk: bool,
    /// Appends are treated as slow for a while, so they use the I/O threads.
    pub slow_appends: bool,
    /// The wall clock jumps.
    pub clock_jumps: bool,
    /// Auxiliary files, such as indexes and checkpoints, are deleted or corrupted between
    /// incarnations.
    pub damage: bool,
    /// The number of consumer groups.
    pub groups: u64,
    /// Log start offsets advance through DeleteRecords and retention.
    pub shrinks: bool,
    /// Partitions are moved between directories.
    pub moves: bool,
    /// Producers run transactions.
    pub transactions: bool,
    /// Small appends are synced through the journal.
    pub journal: bool,
    /// A simulated I/O job pauses at one in this many disk modifications, so that other work
    /// interleaves with it; 0 means never.
    pub steps: u64,
}

impl Swarm {
    /// A simulation configuration that runs the node `incarnations` times, with all faults
    /// disabled.
    #[must_use]
    pub fn none(incarnations: u64) -> Self {
        Self {
            incarnations,
            max_uptime: Duration::from_millis(150),
            early_deaths: false,
            kills: false,
            power_losses: false,
            stops: false,
            resets: false,
            cuts: false,
            disk_errors: false,
            full_disk: false,
            slow_appends: false,
            clock_jumps: false,
            damage: false,
            groups: 0,
            shrinks: false,
            moves: false,
            transactions: false,
            journal: false,
            steps: 0,
        }
    }

    /// Randomly selects the kinds of faults to inject in one simulation run.
    #[must_use]
    pub fn roll(random: &mut Random) -> Self {
        let mut swarm = Self {
            incarnations: 1 + random.below(5),
            max_uptime: Duration::from_millis(50 + random.below(250)),
            early_deaths: random.chance(2),
            kills: random.chance(2),
            power_losses: !random.chance(4),
            stops: random.chance(2),
            resets: random.chance(3),
            cuts: random.chance(6),
            disk_errors: random.chance(6),
            full_disk: random.chance(8),
            slow_appends: random.chance(3),
            clock_jumps: random.chance(5),
            damage: random.chance(5),
            groups: [0, 0, 1, 2][random.below(4) as usize],
            shrinks: false,
            moves: false,
            transactions: false,
            journal: false,
            steps: 0,
        };
        if !(swarm.kills || swarm.power_losses || swarm.stops) {
            swarm.power_losses = true;
        }
        swarm
    }

    /// Randomly enables record deletion and log directory moves for a simulation run. It uses a
    /// separate random number generator, so that a seed that enables neither runs exactly as it
    /// would without this step.
    #[must_use]
    pub fn reshaping(self, random: &mut Random) -> Self {
        Self { shrinks: random.chance(3), moves: random.chance(4), ..self }
    }

    /// Randomly enables the interleaving of I/O jobs for half of the simulation runs, because it is
    /// slow to simulate. Uses a separate random stream.
    #[must_use]
    pub fn stepping(self, random: &mut Random) -> Self {
        let steps = if random.chance(2) { 2 + random.below(8) } else { 0 };
        Self { steps, ..self }
    }

    /// Enables transactions in a third of the seeds. Uses a separate random stream.
    #[must_use]
    pub fn transacting(self, random: &mut Random) -> Self {
        Self { transactions: random.chance(3), ..self }
    }

    /// Chooses random parameters for the transactional workload, and tells it whether this run may
    /// have delayed requests or clock jumps.
    pub fn transaction_plan(&self, random: &mut Random) -> transactions::Plan {
        transactions::Plan {
            late_requests: self.cuts,
            clock_jumps: self.clock_jumps,
            ..transactions::Plan::roll(random)
        }
    }

    /// Randomly chooses how the node's next run ends: by a kill, a power loss or a graceful
    /// shutdown, among the kinds enabled for this seed.
    pub fn termination(&self, random: &mut Random) -> Termination {
        loop {
            match random.below(5) {
                0 if self.kills => return Termination::Kill,
                1 if self.power_losses => return Termination::PowerLoss,
                2 if self.power_losses => {
                    return Termination::PowerLossAfterChanges(random.below(60));
                }
                3 if self.stops => {
                    let within = Duration::from_micros(random.below(30_000));
                    let interrupted = random.chance(3).then(|| (within, random.chance(2)));
                    return Termination::Stop { interrupted, then_power_loss: random.chance(2) };
                }
                _ => {}
            }
        }
    }

    /// Randomly chooses how long the simulated node runs after its next start.
    pub fn lasts(&self, random: &mut Random) -> Duration {
        if self.early_deaths && random.chance(3) {
            return Duration::from_micros(random.below(25_000));
        }
        Duration::from_nanos(random.below(self.max_uptime.as_nanos() as u64))
    }
}

/// A random disk error to inject.
pub fn disk_error(random: &mut Random) -> Fault {
    let kinds =
        [FaultKind::Read, FaultKind::Write, FaultKind::Sync, FaultKind::Sync, FaultKind::Change];
    let paths = ["", "", "steady", "__cluster_metadata", ".log", ".snapshot"];
    Fault {
        kind: kinds[random.below(kinds.len() as u64) as usize],
        path: paths[random.below(paths.len() as u64) as usize].to_owned(),
        after: random.below(40),
        times: if random.chance(2) { 1 } else { u64::MAX },
        error: io::ErrorKind::Other,
    }
}

/// Random delays and buffer sizes for the simulated runtime.
pub fn sim_config(random: &mut Random) -> SimConfig {
    let mut config = SimConfig::default();
    if random.chance(3) {
        config.slow_job_one_in = 3;
        config.slow_job_delay = Duration::from_millis(10 + random.below(200));
    }
    if random.chance(3) {
        config.network_delay.1 = Duration::from_millis(1 + random.below(15));
    }
    if random.chance(4) {
        config.socket_buffer = 2_000 + random.below(4_000) as usize;
    }
    config
}

/// A random node configuration.
pub fn shape(random: &mut Random) -> Shape {
    let mut overrides = BTreeMap::new();
    let mut set = |name: &str, value: String| overrides.insert(name.to_owned(), value);
    let checkpoint_ms = [5, 40, 60_000][random.below(3) as usize];
    set("log.flush.offset.checkpoint.interval.ms", checkpoint_ms.to_string());
    if random.chance(2) {
        set(
            "metadata.log.max.record.bytes.between.snapshots",
            (200 + random.below(2_000)).to_string(),
        );
    }

    set("log.cleaner.backoff.ms", (1 + random.below(30)).to_string());
    if random.chance(2) {
        // Give the log cleaner an offset map that fills quickly, and small I/O buffers.
        let few = 5 + random.below(40);
        set("log.cleaner.io.buffer.load.factor", format!("0.000{few:03}"));
        set("log.cleaner.io.buffer.size", (1_000 + random.below(20_000)).to_string());
    }
    if random.chance(3) {
        set("log.cleaner.threads", (1 + random.below(3)).to_string());
        set(
            "log.cleaner.io.max.bytes.per.second",
            (1_000_000 + random.below(50_000_000)).to_string(),
        );
    }

    if random.chance(4) {
        set("broker.heartbeat.interval.ms", "50".to_owned());
    }
    groups(random, &mut overrides);

    Shape {
        cores: 1 + random.below(3) as usize,
        directories: 1 + usize::from(random.chance(4)),
        overrides,
        transaction_version: 0,
    }
}

/// Configures several log directories if this simulation run moves replicas between them, and
/// frequent retention checks if it deletes old records.
pub fn reshape(swarm: &Swarm, random: &mut Random, shape: &mut Shape) {
    if swarm.moves {
        shape.directories = 2 + random.below(2) as usize;
    }
    if swarm.shrinks {
        let mut set =
            |name: &str, value: u64| shape.overrides.insert(name.to_owned(), value.to_string());
        set("log.initial.task.delay.ms", random.below(30));
        set("log.retention.check.interval.ms", 1 + random.below(50));
        let checkpoint_ms = [5, 40, 60_000][random.below(3) as usize];
        set("log.flush.start.offset.checkpoint.interval.ms", checkpoint_ms);
    }
}

/// Configures a node for transactions.
pub fn transact(plan: &transactions::Plan, random: &mut Random, shape: &mut Shape) {
    shape.transaction_version = plan.level;
    let mut set =
        |name: &str, value: u64| shape.overrides.insert(name.to_owned(), value.to_string());
    set("transaction.state.log.replication.factor", 1);
    set("transaction.state.log.min.isr", 1);
    set("transaction.state.log.num.partitions", 1 + random.below(3));
    set("transaction.state.log.load.buffer.size", 1 + random.below(5_000));
}

/// Randomly gives a topic a retention limit. A compact-only topic has none and keeps its log start
/// offset.
pub fn keep_less(swarm: &Swarm, random: &mut Random, configs: &mut BTreeMap<String, String>) {
    let compacted = configs.contains_key("cleanup.policy");
    if (compacted && random.chance(2)) || random.chance(4) {
        return;
    }
    let mut set = |name: &str, value: String| configs.insert(name.to_owned(), value);
    if compacted {
        set("cleanup.policy", "compact,delete".to_owned());
    }
    // Avoid time-based retention if clock jumps are injected, because a jump could expire all
    // records at once.
    let by_time = !swarm.clock_jumps && random.chance(2);
    limit(random, configs, by_time);
}

/// Sets time-based or size-based retention, with segments that roll quickly.
pub fn limit(random: &mut Random, configs: &mut BTreeMap<String, String>, by_time: bool) {
    let mut set = |name: &str, value: String| configs.insert(name.to_owned(), value);
    set("file.delete.delay.ms", random.below(100).to_string());
    set("segment.ms", (1 + random.below(40)).to_string());
    if by_time {
        set("retention.ms", (20 + random.below(400)).to_string());
    } else {
        set("internal.segment.bytes", SEGMENT_BYTES.to_string());
        set("retention.bytes", random.below(40_000).to_string());
    }
}

/// Adds randomized group coordinator settings to `overrides`, such as short session timeouts and
/// few `__consumer_offsets` partitions.
fn groups(random: &mut Random, overrides: &mut BTreeMap<String, String>) {
    let mut set = |name: &str, value: String| overrides.insert(name.to_owned(), value);
    set("offsets.topic.replication.factor", "1".to_owned());
    set("offsets.topic.num.partitions", (1 + random.below(3)).to_string());
    set("offsets.load.buffer.size", (1 + random.below(5_000)).to_string());
    set("offsets.retention.check.interval.ms", (20 + random.below(500)).to_string());
    set("group.min.session.timeout.ms", "10".to_owned());
    set("group.consumer.min.session.timeout.ms", "50".to_owned());
    set("group.consumer.session.timeout.ms", (100 + random.below(500)).to_string());
    set("group.consumer.min.heartbeat.interval.ms", "1".to_owned());
    set("group.consumer.heartbeat.interval.ms", (5 + random.below(40)).to_string());
    set("group.consumer.assignment.interval.ms", random.below(100).to_string());
    set("group.initial.rebalance.delay.ms", random.below(60).to_string());
}

/// A pre-created `__consumer_offsets` topic whose segments fill up and are compacted quickly.
pub fn offsets_topic(random: &mut Random) -> NewTopic {
    let configs = [
        ("cleanup.policy", "compact".to_owned()),
        ("internal.segment.bytes", (2_500 + random.below(15_000)).to_string()),
        ("min.cleanable.dirty.ratio", format!("0.{}", random.below(9))),
        ("delete.retention.ms", random.below(100).to_string()),
        ("file.delete.delay.ms", random.below(100).to_string()),
    ];
    let configs = configs.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    NewTopic {
        name: "__consumer_offsets".to_owned(),
        partitions: 1 + random.below(3) as i32,
        configs,
    }
}

/// Generates random settings for a simulated topic, such as segment sizes, compression and
/// timestamp type.
pub fn topic_configs(random: &mut Random) -> BTreeMap<String, String> {
    let mut configs = BTreeMap::new();
    let mut set = |name: &str, value: String| configs.insert(name.to_owned(), value);
    if random.chance(2) {
        set("internal.segment.bytes", (60_000 + random.below(100_000)).to_string());
    }
    if random.chance(3) {
        set("segment.index.bytes", (8 + random.below(80)).to_string());
        set("index.interval.bytes", random.below(2_000).to_string());
    }
    if random.chance(4) {
        set("segment.ms", (1 + random.below(100)).to_string());
    }
    if random.chance(4) {
        let codecs = ["uncompressed", "gzip", "snappy", "lz4", "zstd"];
        set("compression.type", codecs[random.below(5) as usize].to_owned());
    }
    if random.chance(4) {
        set("message.timestamp.type", "LogAppendTime".to_owned());
    }
    if random.chance(5) {
        set("headwater.acks.all", "memory".to_owned());
    }
    if random.chance(2) {
        compacted(random, &mut configs);
    }
    configs
}

/// Adds random topic settings for frequent compaction and short tombstone retention.
fn compacted(random: &mut Random, configs: &mut BTreeMap<String, String>) {
    let mut set = |name: &str, value: String| configs.insert(name.to_owned(), value);
    set("cleanup.policy", "compact".to_owned());
    set("segment.ms", (1 + random.below(60)).to_string());
    set("min.cleanable.dirty.ratio", format!("0.{}", random.below(5)));
    set("delete.retention.ms", random.below(100).to_string());
    set("file.delete.delay.ms", random.below(100).to_string());
    if random.chance(3) {
        set("max.compaction.lag.ms", (20 + random.below(100)).to_string());
    } else if random.chance(3) {
        set("min.compaction.lag.ms", random.below(100).to_string());
    }
}
