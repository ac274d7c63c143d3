//! The simulation's state, guarded by one lock, and its scheduled events.

use super::executor::ReadyQueue;
use super::io_pool::Pool;
use super::net::{Network, node_ip};
use super::steps::{InterleavingCounts, Running, Worker};
use super::trace::{Kind, Trace};
use crate::Random;
use crate::process_locals::ProcessLocals;
use crate::sync::lock;
use crate::tick::Tick;
use crate::types::Job;
use crate::types::Signal;
use headwater_base::PlantedBug;
use headwater_disk::MemDisk;
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::Waker;
use std::time::Duration;

const MILLION: u128 = 1_000_000;

/// A machine of the simulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Node(pub(crate) u32);

/// The delays and probabilities of a simulation. All ranges are inclusive.
#[derive(Clone, Debug)]
pub struct SimConfig {
    /// One-way delay between two nodes.
    pub network_delay: (Duration, Duration),
    /// One-way delay inside a node.
    pub loopback_delay: (Duration, Duration),
    /// The bytes that a connection buffers in each direction.
    pub socket_buffer: usize,
    /// One read or write in this many moves fewer bytes than it could; 0 for never.
    pub short_transfer_one_in: u64,
    /// Time that a job of an I/O pool takes.
    pub job_delay: (Duration, Duration),
    /// One job in this many takes up to `slow_job_delay`; 0 for never.
    pub slow_job_one_in: u64,
    /// The longest that a slow job takes.
    pub slow_job_delay: Duration,
    /// A simulated I/O job pauses at one in this many disk modifications, and at every sync, so
    /// that other work can interleave with it. With 0, jobs never pause.
    pub step_one_in: u64,
    /// An injected bug: data written to a file during a sync is marked as synced, and no later sync
    /// persists it.
    pub syncs_forget: bool,
    /// A bug injected into the nodes' code.
    pub planted: PlantedBug,
    /// One page cache check in this many reports a miss; 0 for never.
    pub cold_read_one_in: u64,
    /// The maximum delay with which a simulated timer fires after its deadline.
    pub timer_delay: Duration,
    /// The wall clock at the start, in milliseconds since 1970.
    pub wall_clock_start_ms: i64,
    /// [`crate::sim::Sim::run_until`] fails when the future has not ended after this much virtual
    /// time.
    pub time_limit: Duration,
}

impl Default for SimConfig {
    fn default() -> SimConfig {
        let micros = Duration::from_micros;
        SimConfig {
            network_delay: (micros(50), micros(1500)),
            loopback_delay: (micros(5), micros(60)),
            socket_buffer: 64 << 10,
            short_transfer_one_in: 8,
            job_delay: (micros(20), micros(900)),
            slow_job_one_in: 20,
            slow_job_delay: Duration::from_millis(30),
            step_one_in: 0,
            syncs_forget: false,
            planted: PlantedBug::Nothing,
            cold_read_one_in: 16,
            timer_delay: micros(100),
            wall_clock_start_ms: 1_700_000_000_000,
            time_limit: Duration::from_secs(3600),
        }
    }
}

/// One node's handle to the simulation: the simulated backend of [`crate::Runtime`].
#[derive(Clone)]
pub(crate) struct SimNode {
    pub(crate) shared: Arc<Shared>,
    pub(crate) node: u32,
    /// The node incarnation that this handle belongs to. Handles of earlier incarnations do
    /// nothing.
    pub(crate) life: u32,
}

pub(crate) struct Shared {
    world: Mutex<World>,
    pub(crate) ready: Arc<ReadyQueue>,
}

impl Shared {
    pub(crate) fn new(seed: u64, config: SimConfig, print: bool) -> Shared {
        let mut random = Random::new(seed);
        let ready = Arc::new(ReadyQueue::new(random.next_u64()));
        let world = World {
            config,
            now: 0,
            sequence: 0,
            acting: 0,
            random,
            events: BTreeMap::new(),
            trace: Trace::new(seed, print),
            nodes: Vec::new(),
            network: Network::default(),
            pools: BTreeMap::new(),
            next_pool: 0,
            workers: Vec::new(),
            at_locks: Vec::new(),
            hurried: false,
            syncing: Vec::new(),
            meetings: InterleavingCounts::default(),
        };
        Shared { world: Mutex::new(world), ready }
    }

    pub(crate) fn world(&self) -> MutexGuard<'_, World> {
        lock(&self.world)
    }
}

/// An event's scheduled time, and a unique sequence number that orders events with the same time.
pub(crate) type EventKey = (u64, u64);

pub(crate) enum Event {
    /// A sleeping task's deadline has passed, so the simulation must wake the task.
    Timer { node: u32, waker: Waker },
    /// A simulated I/O thread runs a job to completion. If jobs are run in interleaved steps, the
    /// job only starts now and needs `time_left` to finish.
    Job { pool: u64, job: Job, time_left: u64 },
    /// A paused job resumes.
    Step(Running),
    /// A connection request reaches its target.
    Syn { connection: u64, attempt: u32 },
    /// Delivers the oldest packet in transit to one end of a connection.
    Deliver { connection: u64, end: usize },
}

/// The work that remains for an event after the simulation's lock is released.
#[derive(Default)]
pub(crate) struct Effect {
    pub(crate) wakers: Vec<Waker>,
    pub(crate) job: Option<Job>,
    pub(crate) step: Option<Running>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Power {
    /// The simulated node's process is running.
    Running,
    /// The process has exited; the host refuses and resets connections.
    ProcessGone,
    /// The host does not respond.
    Off,
}

pub(crate) struct NodeState {
    pub(crate) name: String,
    pub(crate) cores: usize,
    /// The index of the run queue of this node's core 0.
    pub(crate) first_lane: usize,
    pub(crate) life: u32,
    /// The number of power losses that the node has had.
    pub(crate) power_losses: u32,
    pub(crate) power: Power,
    /// The start time of the current incarnation, which is zero on its monotonic clock.
    pub(crate) started_at: u64,
    pub(crate) wall_offset_ms: i64,
    /// The drift of the node's clocks, in parts per million.
    pub(crate) drift_ppm: i32,
    /// The maximum extra delay of the node's I/O jobs.
    pub(crate) job_delay: Duration,
    pub(crate) disks: BTreeMap<PathBuf, MemDisk>,
    /// Directories locked by the current incarnation.
    pub(crate) locks: Vec<PathBuf>,
    pub(crate) locals: ProcessLocals,
    pub(crate) signals: Vec<Signal>,
    pub(crate) signal_wakers: Vec<Waker>,
    pub(crate) next_port: u16,
}

impl NodeState {
    /// Converts a simulated duration to the node's drifting clock.
    fn own_span(&self, nanos: u64) -> u64 {
        (u128::from(nanos) * self.rate() / MILLION) as u64
    }

    /// The simulated time at which the node's monotonic clock reads `tick`.
    pub(crate) fn moment_of(&self, tick: Tick) -> u64 {
        let span = (u128::from(tick.0) * MILLION).div_ceil(self.rate());
        u64::try_from(span).unwrap_or(u64::MAX).saturating_add(self.started_at)
    }

    fn rate(&self) -> u128 {
        MILLION.saturating_add_signed(self.drift_ppm.into())
    }
}

pub(crate) struct World {
    pub(crate) config: SimConfig,
    pub(crate) now: u64,
    sequence: u64,
    /// The id of the simulated node on which the most recent simulation event ran.
    pub(crate) acting: u32,
    pub(crate) random: Random,
    pub(crate) events: BTreeMap<EventKey, Event>,
    pub(crate) trace: Trace,
    pub(crate) nodes: Vec<NodeState>,
    pub(crate) network: Network,
    pub(crate) pools: BTreeMap<u64, Pool>,
    pub(crate) next_pool: u64,
    /// Idle worker threads for I/O jobs.
    pub(crate) workers: Vec<Worker>,
    /// Jobs that are blocked on a lock.
    pub(crate) at_locks: Vec<Running>,
    /// Whether the task being polled has resumed paused I/O jobs, which may now be blocked on locks
    /// that the task holds.
    pub(crate) hurried: bool,
    /// The hashes that identify the simulated files whose sync is in progress.
    pub(crate) syncing: Vec<u64>,
    pub(crate) meetings: InterleavingCounts,
}

impl World {
    /// Schedules an event at an absolute time.
    pub(crate) fn schedule(&mut self, time: u64, event: Event) -> EventKey {
        self.sequence += 1;
        let key = (time.max(self.now), self.sequence);
        self.events.insert(key, event);
        key
    }

    /// A random time within the range, in nanoseconds.
    pub(crate) fn delay(&mut self, range: (Duration, Duration)) -> u64 {
        self.random.between(range.0.as_nanos() as u64, range.1.as_nanos() as u64)
    }

    pub(crate) fn node(&mut self, node: u32) -> &mut NodeState {
        &mut self.nodes[node as usize]
    }

    pub(crate) fn record(&mut self, node: u32, kind: Kind, subject: u64, size: u64, detail: u64) {
        self.acting = node;
        self.trace.record(self.now, node, kind, subject, size, detail);
    }

    /// Executes an event that was removed from the schedule.
    pub(crate) fn fire(&mut self, event: Event) -> Effect {
        match event {
            Event::Timer { node, waker } => {
                self.record(node, Kind::Timer, 0, 0, 0);
                Effect { wakers: vec![waker], ..Effect::default() }
            }
            Event::Job { pool, job, time_left } if self.has_steps() => {
                Effect { step: Some(self.begin_job(pool, job, time_left)), ..Effect::default() }
            }
            Event::Job { pool, job, .. } => self.finish_job(pool, job),
            Event::Step(running) => Effect { step: Some(running), ..Effect::default() },
            Event::Syn { connection, attempt } => self.arrive_syn(connection, attempt),
            Event::Deliver { connection, end } => self.deliver(connection, end),
        }
    }
}

impl SimNode {
    /// Locks the simulation state. Returns `None` if the simulated process that owns this handle
    /// has ended.
    pub(crate) fn alive(&self) -> Option<MutexGuard<'_, World>> {
        let mut world = self.shared.world();
        (world.node(self.node).life == self.life).then_some(world)
    }

    pub(crate) fn now(&self) -> Tick {
        let world = self.shared.world();
        let node = &world.nodes[self.node as usize];
        Tick(node.own_span(world.now - node.started_at))
    }

    pub(crate) fn wall_clock_ms(&self) -> i64 {
        let mut world = self.shared.world();
        let since_start = (world.nodes[self.node as usize].own_span(world.now) / 1_000_000) as i64;
        world.config.wall_clock_start_ms + since_start + world.node(self.node).wall_offset_ms
    }

    pub(crate) fn random_u64(&self) -> u64 {
        self.shared.world().random.next_u64()
    }

    pub(crate) fn core_time(&self) -> Duration {
        let mut world = self.shared.world();
        let now = world.now;
        Duration::from_nanos(world.random.next_u64() % now.max(1))
    }

    pub(crate) fn is_cold_by_chance(&self) -> bool {
        let mut world = self.shared.world();
        let one_in = world.config.cold_read_one_in;
        one_in > 0 && world.random.chance(one_in)
    }

    pub(crate) fn planted(&self) -> PlantedBug {
        self.shared.world().config.planted
    }

    pub(crate) fn random_bytes(&self, bytes: &mut [u8]) {
        let mut world = self.shared.world();
        for chunk in bytes.chunks_mut(8) {
            let word = world.random.next_u64().to_le_bytes();
            chunk.copy_from_slice(&word[..chunk.len()]);
        }
    }

    pub(crate) fn cores(&self) -> usize {
        self.shared.world().node(self.node).cores
    }

    pub(crate) fn host_name(&self) -> String {
        self.shared.world().node(self.node).name.clone()
    }

    pub(crate) fn boot_id(&self) -> String {
        format!("boot {}", self.shared.world().node(self.node).power_losses)
    }

    /// Resolves simulated node names, `localhost` and literal addresses.
    pub(crate) fn resolve(&self, host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
        let world = self.shared.world();
        let named =
            world.nodes.iter().position(|node| node.name == host).map(|node| node_ip(node as u32));
        let ip = match named {
            Some(ip) => Some(ip),
            None if host == "localhost" => Some(Ipv4Addr::LOCALHOST.into()),
            None => host.parse::<IpAddr>().ok(),
        };
        match ip {
            Some(ip) => Ok(vec![SocketAddr::new(ip, port)]),
            None => Err(io::Error::new(
                io::ErrorKind::NotFound,
                format!("resolve {host}: unknown name"),
            )),
        }
    }

    pub(crate) async fn shutdown_signal(&self) -> Signal {
        std::future::poll_fn(|context| {
            let mut world = self.shared.world();
            let node = world.node(self.node);
            if node.life == self.life && !node.signals.is_empty() {
                return std::task::Poll::Ready(node.signals.remove(0));
            }
            node.signal_wakers.push(context.waker().clone());
            std::task::Poll::Pending
        })
        .await
    }
}
