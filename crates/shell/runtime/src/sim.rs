//! The simulated runtime backend: several nodes, one thread, virtual time, one seed.
//!
//! ```
//! use headwater_runtime::{ListenOptions, sim::Sim};
//! let sim = Sim::new(7);
//! let (server, client) = (sim.add_node("server", 1), sim.add_node("client", 1));
//! let address = sim.address(server, 9092);
//! sim.start(server, |runtime| async move {
//!     let listener = runtime.listen(address, ListenOptions::default()).await.expect("the port is free");
//!     let stream = listener.accept().await.expect("a connection").open(&runtime).expect("a stream");
//!     stream.write_all(b"hello").await.expect("a peer");
//! });
//! let runtime = sim.start(client, |_| async {});
//! let greeting = sim.run_until(async move {
//!     let stream = runtime.connect(address).await.expect("a listener");
//!     let mut greeting = [0; 5];
//!     stream.read_exact(&mut greeting).await.expect("five bytes");
//!     greeting
//! });
//! assert_eq!(&greeting, b"hello");
//! ```
//!
//! Rules: a task waits only on this crate's primitives; the tasks of one core run in wake-up order,
//! and the seed decides which core of which node runs next; time advances only when no task is
//! ready. Synchronous disk calls of tasks take no time; I/O pool jobs and network operations do.
//! With [`SimConfig::step_one_in`], jobs pause midway, so that tasks, other jobs and crashes
//! interleave with them (`simulated/steps.rs`).

use crate::process_locals::ProcessLocals;
use crate::runtime::{Backend, Runtime};
use crate::simulated::executor::{Entered, Executor};
use crate::simulated::net::node_ip;
pub use crate::simulated::steps::InterleavingCounts;
use crate::simulated::trace::Kind;
pub use crate::simulated::world::{Node, SimConfig};
use crate::simulated::world::{NodeState, Power, Shared, SimNode, World};
use crate::task::{TaskHandle, with_handle};
use crate::types::Signal;
use headwater_disk::MemDisk;
use std::collections::BTreeMap;
use std::future::Future;
use std::net::SocketAddr;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Waker;
use std::time::Duration;

/// The simulation reports a livelock after this many task polls during which virtual time does not
/// advance.
const LIVELOCK_POLLS: u64 = 2_000_000;

/// The simulated node on which the test code runs.
const DRIVER: u32 = 0;

/// A handle to a simulation. Clones share it, so that a task inside the simulation can hold one and
/// kill nodes.
#[derive(Clone)]
pub struct Sim {
    inner: Rc<Inner>,
}

struct Inner {
    seed: u64,
    shared: Arc<Shared>,
    executor: Rc<Executor>,
}

enum Turn {
    Moved,
    /// No task is ready and no event is scheduled.
    Idle,
    /// The next event is after the time limit.
    Later,
}

impl Sim {
    /// A simulation with the default configuration. With `HEADWATER_TRACE=1` in the environment,
    /// all events are printed.
    pub fn new(seed: u64) -> Sim {
        Sim::with_config(seed, SimConfig::default())
    }

    /// A simulation with custom delays and probabilities.
    pub fn with_config(seed: u64, config: SimConfig) -> Sim {
        let print = std::env::var_os("HEADWATER_TRACE").is_some_and(|value| value == "1");
        let shared = Arc::new(Shared::new(seed, config, print));
        let sim = Sim { inner: Rc::new(Inner { seed, shared, executor: Rc::default() }) };
        sim.add_node("driver", 1);
        sim.inner.shared.world().node(DRIVER).power = Power::Running;
        sim
    }

    /// Adds a simulated node with `cores` data cores. It is powered off until [`Sim::start`].
    pub fn add_node(&self, name: &str, cores: usize) -> Node {
        let first_lane = self.inner.shared.ready.add_lanes(cores + 1);
        let mut world = self.inner.shared.world();
        world.nodes.push(NodeState {
            name: name.to_owned(),
            cores,
            first_lane,
            life: 0,
            power_losses: 0,
            power: Power::Off,
            started_at: 0,
            wall_offset_ms: 0,
            drift_ppm: 0,
            job_delay: Duration::ZERO,
            disks: BTreeMap::new(),
            locks: Vec::new(),
            locals: ProcessLocals::new(),
            signals: Vec::new(),
            signal_wakers: Vec::new(),
            next_port: 32_767,
        });
        Node(world.nodes.len() as u32 - 1)
    }

    /// Where a node can be reached.
    pub fn address(&self, node: Node, port: u16) -> SocketAddr {
        SocketAddr::new(node_ip(node.0), port)
    }

    /// Starts a process on a node and returns its runtime. `main` runs on the control core; after
    /// it returns, the other tasks continue until the node is killed.
    ///
    /// # Panics
    /// When the node already runs.
    pub fn start<F>(&self, node: Node, main: impl FnOnce(Runtime) -> F) -> Runtime
    where
        F: Future<Output = ()> + 'static,
    {
        let mut world = self.inner.shared.world();
        let now = world.now;
        let state = world.node(node.0);
        assert!(state.power != Power::Running, "node {} already runs", state.name);
        state.power = Power::Running;
        state.started_at = now;
        let (life, cores) = (state.life, state.cores);
        world.record(node.0, Kind::Life, u64::from(life), 1, 0);
        drop(world);
        let handle = SimNode { shared: self.inner.shared.clone(), node: node.0, life };
        let runtime = Runtime { ground: Backend::Sim(handle.clone()) };
        self.inner.executor.spawn(&handle, cores, "main", Box::pin(main(runtime.clone())));
        runtime
    }

    /// Whether the node's process runs.
    pub fn is_running(&self, node: Node) -> bool {
        self.inner.shared.world().node(node.0).power == Power::Running
    }

    /// Kills the node's process: its tasks are dropped and its sockets are reset. Unsynced writes
    /// survive, as they would in the page cache.
    pub fn kill(&self, node: Node) {
        self.end(node, Power::ProcessGone);
    }

    /// Simulates a power loss: peers are not notified, and each unsynced write is kept, lost or
    /// torn.
    pub fn power_loss(&self, node: Node) {
        self.end(node, Power::Off);
    }

    fn end(&self, node: Node, power: Power) {
        assert!(node.0 != DRIVER, "the driver does not die");

        let mut world = self.inner.shared.world();
        if world.node(node.0).power != Power::Running {
            // Apply a power loss even if the node's process is no longer running.
            if power == Power::Off {
                self.lose_power(&mut world, node);
            }
            return;
        }

        world.node(node.0).life += 1;
        world.record(node.0, Kind::Life, 0, 0, power as u64);
        let wakers = world.close_node(node.0, power == Power::ProcessGone);
        let jobs = world.take_jobs(node.0);
        let stopped = world.take_stopped(node.0);

        let state = world.node(node.0);
        state.power = power;
        state.locks.clear();
        state.signals.clear();
        let locals = std::mem::replace(&mut state.locals, ProcessLocals::new());
        let signal_wakers = std::mem::take(&mut state.signal_wakers);
        state.disks.values().for_each(MemDisk::process_crash);
        if power == Power::Off {
            self.lose_power(&mut world, node);
        }
        drop(world);

        self.inner.shared.finish_jobs(stopped);
        // Drop the node's wakers, jobs and tasks outside the lock, because destructors may call
        // back into the simulation. It ignores calls from the crashed process.
        drop((wakers, jobs, signal_wakers, locals));
        drop(self.inner.executor.take_tasks(node.0));
        self.set_frozen(node, false);
    }

    fn lose_power(&self, world: &mut World, node: Node) {
        let seed = world.random.next_u64();
        let state = world.node(node.0);
        state.power = Power::Off;
        state.power_losses += 1;
        for (index, disk) in state.disks.values().enumerate() {
            disk.power_loss(seed.wrapping_add(index as u64));
        }
        world.record(node.0, Kind::Fault, 0, 0, seed);
    }

    /// Sends a signal to the node's process. One waiter of `shutdown_signal` receives it.
    pub fn signal(&self, node: Node, signal: Signal) {
        let mut world = self.inner.shared.world();
        let state = world.node(node.0);
        state.signals.push(signal);
        let wakers = std::mem::take(&mut state.signal_wakers);
        drop(world);
        wakers.into_iter().for_each(Waker::wake);
    }

    /// Cuts the link between two nodes (nothing arrives until it is healed; nothing is lost), or
    /// heals it.
    pub fn set_link(&self, a: Node, b: Node, works: bool) {
        self.set_direction(a, b, works);
        self.set_direction(b, a, works);
    }

    /// Cuts or heals only the direction from `a` to `b`, so that a request can be executed without
    /// its response arriving.
    pub fn set_direction(&self, a: Node, b: Node, works: bool) {
        let mut world = self.inner.shared.world();
        let pair = (a.0, b.0);
        if works {
            world.network.cut.remove(&pair);
        } else {
            world.network.cut.insert(pair);
        }
        world.record(a.0, Kind::Fault, u64::from(b.0), u64::from(works), 0);
    }

    /// Adds `delay` to the packets between two nodes, in both directions.
    pub fn set_link_delay(&self, a: Node, b: Node, delay: Duration) {
        self.inner
            .shared
            .world()
            .network
            .slow
            .insert((a.0.min(b.0), a.0.max(b.0)), delay.as_nanos() as u64);
    }

    /// Breaks all connections between two nodes.
    pub fn reset_connections(&self, a: Node, b: Node) {
        let mut world = self.inner.shared.world();
        world.record(a.0, Kind::Fault, u64::from(b.0), 2, 0);
        let wakers = world.reset_between(a.0, b.0);
        drop(world);
        wakers.into_iter().for_each(Waker::wake);
    }

    /// Sets the offset of a node's wall clock from simulated time.
    pub fn set_wall_clock_offset(&self, node: Node, offset_ms: i64) {
        self.inner.shared.world().node(node.0).wall_offset_ms = offset_ms;
    }

    /// Sets the drift of a node's monotonic and wall clocks, in parts per million.
    ///
    /// # Panics
    /// When the node runs: its monotonic clock would jump.
    pub fn set_clock_drift(&self, node: Node, drift_ppm: i32) {
        assert!(!self.is_running(node), "the rate of a clock changes between lives");
        self.inner.shared.world().node(node.0).drift_ppm = drift_ppm;
    }

    /// Suspends the node's process, like SIGSTOP, or resumes it. Its host still accepts connections
    /// and bytes, and submitted disk I/O completes. Timers that expired in the meantime fire on
    /// resumption.
    pub fn set_frozen(&self, node: Node, frozen: bool) {
        let mut world = self.inner.shared.world();
        let state = world.node(node.0);
        self.inner
            .shared
            .ready
            .set_frozen(state.first_lane..=state.first_lane + state.cores, frozen);
    }

    /// Adds up to `delay` to each later I/O job of the node.
    pub fn set_disk_delay(&self, node: Node, delay: Duration) {
        self.inner.shared.world().node(node.0).job_delay = delay;
    }

    /// Replaces one of the node's disks with an empty one.
    pub fn replace_disk(&self, node: Node, root: impl AsRef<Path>) {
        self.inner
            .shared
            .world()
            .node(node.0)
            .disks
            .insert(root.as_ref().to_owned(), MemDisk::new());
    }

    /// Swaps the disks of two stopped nodes.
    pub fn swap_disks(&self, a: Node, b: Node) {
        let mut world = self.inner.shared.world();
        let of_a = std::mem::take(&mut world.node(a.0).disks);
        world.node(a.0).disks = std::mem::replace(&mut world.node(b.0).disks, of_a);
    }

    /// Returns a function that gives the virtual time and the name of the last active node, for log
    /// lines.
    pub fn witness(&self) -> impl Fn() -> (Duration, String) + Send + Sync + use<> {
        let shared = Arc::clone(&self.inner.shared);
        move || {
            let world = shared.world();
            (Duration::from_nanos(world.now), world.nodes[world.acting as usize].name.clone())
        }
    }

    /// A node's disk, created if missing, for inspection and fault injection. It survives restarts.
    pub fn disk(&self, node: Node, root: impl AsRef<Path>) -> MemDisk {
        let mut world = self.inner.shared.world();
        world.node(node.0).disks.entry(root.as_ref().to_owned()).or_default().clone()
    }

    /// The runtime of the simulated node that runs the test code. That node never crashes.
    pub fn driver(&self) -> Runtime {
        let life = self.inner.shared.world().node(DRIVER).life;
        Runtime {
            ground: Backend::Sim(SimNode { shared: self.inner.shared.clone(), node: DRIVER, life }),
        }
    }

    /// Virtual time since the beginning.
    pub fn elapsed(&self) -> Duration {
        Duration::from_nanos(self.inner.shared.world().now)
    }

    /// The hash of all simulation events so far. The same seed and program give the same hash.
    pub fn trace_hash(&self) -> u64 {
        self.inner.shared.world().trace.hash()
    }

    /// The number of events in the trace hash.
    pub fn trace_events(&self) -> u64 {
        self.inner.shared.world().trace.events()
    }

    /// Counts of the I/O job interleavings so far.
    pub fn meetings(&self) -> InterleavingCounts {
        self.inner.shared.world().meetings
    }

    /// A random number derived from the seed, for scenarios.
    pub fn random_u64(&self) -> u64 {
        self.inner.shared.world().random.next_u64()
    }

    /// Runs the simulation until `future`, a task on the test's own node, completes.
    ///
    /// # Panics
    /// If the simulation deadlocks or reaches its time limit before the future completes.
    pub fn run_until<F>(&self, future: F) -> F::Output
    where
        F: Future + 'static,
        F::Output: 'static,
    {
        let Backend::Sim(driver) = self.driver().ground else { unreachable!("a simulated driver") };
        let (future, handle): (_, TaskHandle<F::Output>) = with_handle(future);
        self.inner.executor.spawn(&driver, 1, "scenario", Box::pin(future));

        let limit = {
            let world = self.inner.shared.world();
            world.now.saturating_add(world.config.time_limit.as_nanos() as u64)
        };
        let _entered = Entered::new(&self.inner.executor, &self.inner.shared);
        let mut polls = 0;
        while !handle.is_finished() {
            match self.turn(limit, &mut polls) {
                Turn::Moved => {}
                Turn::Idle => {
                    panic!(
                        "nothing can happen any more; waiting: {}",
                        self.inner.executor.describe()
                    )
                }
                Turn::Later => {
                    panic!("the time limit is over; waiting: {}", self.inner.executor.describe())
                }
            }
        }

        handle.take_output().expect("the driver's tasks are not cancelled")
    }

    /// Runs the simulation for `duration` of virtual time.
    pub fn run_for(&self, duration: Duration) {
        let limit = self.inner.shared.world().now + duration.as_nanos() as u64;
        let _entered = Entered::new(&self.inner.executor, &self.inner.shared);
        let mut polls = 0;
        while matches!(self.turn(limit, &mut polls), Turn::Moved) {}
        let mut world = self.inner.shared.world();
        world.now = world.now.max(limit);
    }

    /// Polls one ready task or, if none is ready, executes the next scheduled event.
    fn turn(&self, limit: u64, polls: &mut u64) -> Turn {
        let shared = &self.inner.shared;
        if let Some(task) = shared.ready.pop() {
            *polls += 1;
            let stuck = *polls > LIVELOCK_POLLS;
            assert!(!stuck, "time stands still; tasks: {}", self.inner.executor.describe());
            self.inner.executor.poll(shared, task);
            shared.polled();
            return Turn::Moved;
        }

        let mut world = shared.world();
        let Some((&key, _)) = world.events.first_key_value() else { return Turn::Idle };
        if key.0 > limit {
            return Turn::Later;
        }

        if key.0 > world.now {
            world.now = key.0;
            *polls = 0;
        }
        let Some(event) = world.events.remove(&key) else { return Turn::Idle };
        let effect = world.fire(event);
        drop(world);

        if let Some(job) = effect.job {
            job();
        }
        if let Some(running) = effect.step {
            shared.step(running);
        }
        effect.wakers.into_iter().for_each(Waker::wake);
        Turn::Moved
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let world = self.shared.world();
            eprintln!("the simulated world: seed {} at {} us", self.seed, world.now / 1000);
            return;
        }
        // Break the reference cycle between paused job threads and the simulation state.
        let mut world = self.shared.world();
        let mut stopped = Vec::new();
        for node in 0..world.nodes.len() as u32 {
            world.node(node).life += 1;
            stopped.extend(world.take_stopped(node));
        }
        drop(world);
        self.shared.finish_jobs(stopped);
    }
}
