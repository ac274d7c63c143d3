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
//! Rules: a task waits only on this crate's primitives; the tasks of one core run in wake-up order, and the seed decides which core of
//! which node runs next; time advances only when no task is ready. Synchronous disk calls of tasks take no time; I/O pool jobs and
//! network operations do. With [`SimConfig::step_one_in`], jobs pause midway, so that tasks, other jobs and crashes interleave with
//! them (`steps.rs`).

pub(crate) mod clock;
mod control;
pub(crate) mod disk;
mod executor;
mod faults;
pub(crate) mod io_pool;
mod net;
pub(crate) mod socket;
pub(crate) mod steps;
mod trace;
mod world;

pub use control::Sim;
pub(crate) use executor::{current_core, spawn};
pub use steps::Meetings;
pub(crate) use world::SimNode;
pub use world::{Node, SimConfig};
