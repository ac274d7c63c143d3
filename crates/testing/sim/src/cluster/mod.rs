//! Simulates a whole cluster from one random seed: controllers, brokers, the clients of
//! [`workload`](crate::workload), and injected faults.
//!
//! ```text
//! safety     faults hit random nodes, several at once        the replicas are checked continuously
//! liveness   all faults end, and the cluster must recover    in half of the seeds one node then fails again;
//!            clients must finish their pending work          the majority must continue without it
//! the end    read all │ clean stop, start │ read all         the invariants of a single node, over the clients' history
//! ```
//!
//! | file | |
//! |---|---|
//! | `plan.rs` | the choices derived from a seed: nodes, roles, configuration, kinds of faults, clients |
//! | `fault.rs`, `nemesis.rs` | the kinds of faults, and when they begin and end |
//! | `outage.rs`, `disks.rs`, `files.rs` | the effects of faults on a node |
//! | `copies.rs` | which disks have an intact copy of a partition; no fault destroys the last one |
//! | `operator.rs` | elects an intact copy where the controller has no evidence of one |
//! | `clients.rs` | starts the workloads, and keeps their routes up to date |
//! | `ledger.rs` | the batches that any replica has reported as committed |
//! | `replicas.rs`, `markers.rs`, `quorum.rs` | the invariants of partitions, of their transactions, and of the metadata log |
//! | `isr.rs`, `writable.rs`, `same_records.rs` | the invariants `joins_after_fetch`, `becomes_writable` and `in_sync_serve_same` |
//! | `shares.rs` | separate seeds with a [share group](crate::shares) among the clients |
//! | `key_versions.rs` | separate seeds with the writers of an [event store](crate::event_store) |
//! | `aged/` | separate seeds in which weeks pass while a broker is away |
//! | `tiered/` | the same seeds with tiered topics and a faulty [object store](crate::store) |
//! | `convergence.rs` | the state to which a cluster must converge after the faults end |

mod aged;
mod clients;
mod convergence;
mod copies;
mod disks;
mod fault;
mod files;
mod isr;
mod key_versions;
mod ledger;
mod markers;
mod nemesis;
mod operator;
mod outage;
mod plan;
mod quorum;
mod replicas;
mod same_records;
mod shares;
mod tiered;
mod world;
mod writable;

use std::time::Duration;

use headwater_runtime::Random;
use headwater_storage::partition::FetchBound;

use crate::history::History;
use crate::invariants::{self, Violation};
use crate::scenario::Report;
use crate::server::Phase;
use crate::story;
use clients::Clients;
use world::{Abort, World};

pub use aged::run_aged;
pub use fault::Fault;
pub use key_versions::run_key_versions;
pub use plan::Plan;
pub use shares::run_shares;
pub use tiered::hazards::Hazard;
pub use tiered::{run_hazardous, run_tiered, run_with_hazard};

/// Time for clients to create their topics before the first fault, and to work after the last.
const WORK: Duration = Duration::from_millis(400);

/// Runs the cluster simulation for a seed.
#[must_use]
pub fn run(seed: u64) -> Report {
    run_with(seed, |_| {})
}

/// Runs a seed after applying `change` to its plan.
#[must_use]
pub fn run_with(seed: u64, change: impl FnOnce(&mut Plan)) -> Report {
    let mut random = Random::new(seed ^ 0xC1_0575_5EED);
    let mut plan = Plan::roll(&mut random);
    change(&mut plan);
    simulate(seed, plan, random, play, invariants::check_all)
}

/// Runs the scenario `play` in a new cluster, and then applies `check` to the clients' history.
fn simulate(
    seed: u64,
    mut plan: Plan,
    random: Random,
    play: impl AsyncFnOnce(&mut World) -> Result<(), Abort> + 'static,
    check: fn(&History) -> Vec<Violation>,
) -> Report {
    plan.fit_to_faults();
    let mut world = World::new(seed, plan, random);
    let sim = world.sim.clone();
    let _logs = story::with_logs(&sim);
    sim.run_until(async move {
        let outcome = play(&mut world).await;
        let trace_hash = world.sim.trace_hash();
        let trace_events = world.sim.trace_events();
        world.end();
        if let Err(Abort::Unprotected(why)) = &outcome {
            world.client.tell(format_args!("the seed ends early: {why}"));
            world.count(|counts| counts.unprotected += 1);
        }
        let mut history = world.client.history.borrow_mut();
        history.counts.meetings = world.sim.meetings();
        history.counts.lost_rightly = invariants::lost::lost_rightly(&history);
        let violations = match outcome {
            Ok(()) => check(&history),
            Err(Abort::Violation(first)) => vec![first],
            Err(Abort::Unprotected(_)) => Vec::new(),
        };
        Report { seed, trace_hash, trace_events, counts: history.counts, violations }
    })
}

/// Runs the scenario and stops at the first violation of a cluster invariant.
async fn play(world: &mut World) -> Result<(), Abort> {
    world.client.tell(format_args!("{:?}", world.plan));
    world.wait_until_healthy().await?;
    let clients = Clients::start(&world.client, &world.plan, &world.servers, &mut world.random);
    world.pass(WORK).await?;
    let store_outages = tiered::StoreOutages::begin(world);
    world.hazard.is_active = true;
    nemesis::inject_faults(world, &clients).await?;
    world.hazard.is_active = false;
    drop(store_outages);
    clients.stop_reassigning();
    world.wait_until_healthy().await?;
    let outage = if world.random.chance(2) { nemesis::take_minority(world)? } else { None };
    writable::probe(world, &clients).await?;
    world.pass(WORK).await?;
    clients.finish();
    world.until(|_| clients.unfinished()).await?;
    if let Some(outage) = outage {
        outage.revert(world)?;
    }
    tiered::hazards::end(world).await?;
    read(world, &clients).await?;
    stop(world).await?;
    read(world, &clients).await
}

async fn read(world: &mut World, clients: &Clients) -> Result<(), Abort> {
    world.wait_until_healthy().await?;
    tiered::remote_logs::check(world).await?;
    let reading = world.client.runtime.spawn_local("final reader", clients.read_all());
    world
        .until(|_| (!reading.is_finished()).then(|| "the final reader does not finish".to_owned()))
        .await?;
    world.until(|world| convergence::differences(&world.servers)).await?;
    Ok(same_records::compare(&world.servers, FetchBound::HighWatermark)?)
}

/// Stops the nodes that are only brokers, then the controllers.
async fn stop(world: &mut World) -> Result<(), Abort> {
    for voters in [false, true] {
        let mut servers = world.servers.clone();
        servers.retain(|server| world.plan.roles.voters.contains(&server.id().0) == voters);
        servers.iter().for_each(|server| server.stop());
        let running = || servers.iter().find(|server| server.phase() != Phase::Off);
        world
            .until(|_| running().map(|server| format!("node {} does not stop", server.id())))
            .await?;
    }
    Ok(())
}
