//! Simulates one run of the node's process: starts it, injects faults, and ends it with a shutdown,
//! a kill or a power loss.

use std::time::Duration;

use headwater_runtime::Runtime;

use super::World;
use super::stuck::Stuck;
use crate::faults::{self, Termination};
use crate::history::End;
use crate::server::Phase;
use crate::workload::audit;

/// Virtual time that a clean stop may take.
const STOP: Duration = Duration::from_secs(40);
const POLL_INTERVAL: Duration = Duration::from_millis(3);
/// The free space left on a full disk.
const LITTLE_ROOM: u64 = 20_000;

/// Starts a new process of the simulated node, and a client that checks its topic metadata.
pub(super) fn begin(world: &mut World, with_faults: bool) {
    world.history.borrow_mut().incarnations.push(End::None);
    let slow = with_faults && world.swarm.slow_appends;
    let seed = world.random.next_u64();
    let sim = world.sim.clone();
    let client = world.client.clone();
    let history = world.history.clone();
    world.server.start(move |runtime, broker| async move {
        history.borrow_mut().counts.starts += 1;
        let auditing = async move {
            // Ignore a lost response: the check of the topic metadata is repeated after the node's
            // next start.
            let _ = audit::audit(&client).await;
        };
        sim.driver().spawn_detached("audit", auditing);
        if slow {
            slow_appends(&runtime, &broker, seed).await;
        }
    });
}

/// Occasionally marks a log directory as slow, so that appends go through its I/O threads.
async fn slow_appends(runtime: &Runtime, broker: &headwater_broker::broker::Broker, seed: u64) {
    let mut random = headwater_runtime::Random::new(seed);
    loop {
        runtime.sleep(Duration::from_micros(random.below(20_000))).await;
        let partitions = broker.partitions.all();
        if !partitions.is_empty() {
            let chosen = random.below(partitions.len() as u64) as usize;
            partitions[chosen]
                .directory()
                .append_took(Duration::from_micros(1_000 + random.below(4_000)), 0);
        }
    }
}

/// Simulates one lifetime of the node's process: starts it, injects faults for a random time, and
/// terminates it.
pub(super) async fn run(world: &mut World) {
    let termination = world.swarm.termination(&mut world.random);
    let lasts = world.swarm.lasts(&mut world.random);
    if world.swarm.clock_jumps {
        let offset_ms = world.random.below(3_600_000) as i64 - 1_800_000;
        world.sim.set_wall_clock_offset(world.server.node(), offset_ms);
    }

    begin(world, true);
    world.tell(format_args!("begins, lasts {lasts:?}, then {termination:?}"));
    let trouble = run_with_faults(world, lasts).await;
    if let (Phase::Failed(why), false) = (world.server.phase(), trouble) {
        let what =
            format!("incarnation {}: the node failed: {why}", world.history.borrow().incarnation());
        world.history.borrow_mut().unexplained.push(what);
    }

    terminate(world, termination, trouble).await;
    for disk in world.server.disks() {
        disk.heal();
        disk.set_capacity(u64::MAX);
    }
    if world.swarm.journal {
        let problems = world
            .server
            .disks()
            .into_iter()
            .filter_map(|disk| crate::journal::replay(&disk.fork()).err());
        world.history.borrow_mut().unexplained.extend(problems.map(|it| it.to_string()));
    }
    if world.swarm.damage && world.random.chance(2) {
        for disk in world.server.disks() {
            let harmed = crate::damage::damage(&disk, &mut world.random);
            world.tell(format_args!("{harmed} auxiliary files are damaged"));
            world.history.borrow_mut().damaged = true;
        }
    }

    world.sim.set_link(world.server.node(), world.clients, true);
    // Leave the node down for a random time before its restart.
    let off = Duration::from_micros(world.random.below(20_000));
    world.sim.driver().sleep(off).await;
}

/// Injects faults for the duration `lasts`. Returns true if they included disk errors, which allow
/// the node to exit.
async fn run_with_faults(world: &mut World, lasts: Duration) -> bool {
    let driver = world.sim.driver();
    let end = driver.now() + lasts;
    let mut trouble = false;
    while driver.now() < end {
        if matches!(world.server.phase(), Phase::Failed(_)) {
            break;
        }
        driver.sleep(POLL_INTERVAL).await;

        let swarm = world.swarm.clone();
        let random = &mut world.random;
        if swarm.resets && random.chance(10) {
            world.sim.reset_connections(world.server.node(), world.clients);
        }
        if swarm.cuts && random.chance(20) {
            let works = random.chance(2);
            world.sim.set_link(world.server.node(), world.clients, works);
        }

        if swarm.disk_errors && random.chance(20) {
            let mut fault = faults::disk_error(random);
            if swarm.journal && random.chance(3) {
                fault.path = headwater_log::journal::FILE.to_owned();
            }
            world.tell(format_args!("{fault:?}"));
            let disks = world.server.disks();
            disks[world.random.below(disks.len() as u64) as usize].inject(fault);
            world.history.borrow_mut().counts.disk_faults += 1;
            trouble = true;
        }

        if swarm.full_disk && world.random.chance(20) {
            for disk in world.server.disks() {
                let room = if world.random.chance(2) {
                    world.random.below(LITTLE_ROOM)
                } else {
                    u64::MAX / 2
                };
                disk.set_capacity(disk.used() + room);
            }
            world.tell(format_args!("the disk's free space changes"));
            world.history.borrow_mut().counts.disk_faults += 1;
            trouble = true;
        }
    }

    trouble
}

async fn terminate(world: &mut World, termination: Termination, broken: bool) {
    let driver = world.sim.driver();
    match termination {
        Termination::Kill => kill(world),
        Termination::PowerLoss => power_loss(world),
        Termination::PowerLossAfterChanges(changes) => {
            for disk in world.server.disks() {
                disk.fail_after_changes(changes);
            }
            driver.sleep(Duration::from_micros(world.random.below(20_000))).await;
            power_loss(world);
        }
        Termination::Stop { interrupted, then_power_loss } => {
            world.server.stop();
            match interrupted {
                Some((after, dark)) => {
                    driver.sleep(after).await;
                    if world.server.phase() == Phase::Stopped && !broken {
                        stopped(world, then_power_loss);
                    } else if dark {
                        power_loss(world);
                    } else {
                        kill(world);
                    }
                }
                None if wait_for_stop(&driver, world).await && !broken => {
                    stopped(world, then_power_loss)
                }
                None if then_power_loss => power_loss(world),
                None => kill(world),
            }
        }
    }
}

/// Waits for the process to end; true if it shut down cleanly.
async fn wait_for_stop(driver: &Runtime, world: &World) -> bool {
    let waiting = async {
        loop {
            match world.server.phase() {
                Phase::Stopped => return true,
                Phase::Failed(_) | Phase::StopFailed(_) => return false,
                _ => driver.sleep(POLL_INTERVAL).await,
            }
        }
    };
    match driver.timeout(STOP, waiting).await {
        Ok(in_order) => in_order,
        Err(_) => {
            world.history.borrow_mut().stuck.push("the shutdown does not finish".to_owned());
            false
        }
    }
}

/// Shuts the node down cleanly, without interruption.
///
/// # Errors
/// If the shutdown fails.
pub(super) async fn stop(world: &mut World) -> Result<(), Stuck> {
    world.server.stop();
    if wait_for_stop(&world.sim.driver(), world).await {
        let then_power_loss = world.random.chance(2);
        stopped(world, then_power_loss);
        Ok(())
    } else {
        Err(Stuck::Shutdown(world.server.phase()))
    }
}

fn ended(world: &World, end: End) {
    world.tell(format_args!("{:?} ends by {end:?}", world.server.phase()));
    let mut history = world.history.borrow_mut();
    if let Some(last) = history.incarnations.last_mut() {
        *last = end;
    }
    match end {
        End::Kill => history.counts.kills += 1,
        End::PowerLoss => history.counts.power_losses += 1,
        End::CleanStop => history.counts.clean_stops += 1,
        End::None => {}
    }
}

fn kill(world: &World) {
    ended(world, End::Kill);
    world.server.kill();
}

fn power_loss(world: &World) {
    ended(world, End::PowerLoss);
    world.server.power_loss();
}

fn stopped(world: &World, then_power_loss: bool) {
    ended(world, End::CleanStop);
    world.server.kill();
    if then_power_loss {
        world.server.power_loss();
    }
}
