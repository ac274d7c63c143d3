//! Schedules the start and end of injected faults in a cluster simulation.

use std::time::Duration;

use super::clients::Clients;
use super::fault::Fault;
use super::outage::Outage;
use super::world::{Abort, World};
use super::writable;

/// The possible upper limits on an injected fault's duration, in milliseconds; one is picked at
/// random for each fault. They are, in turn, too short for the cluster to detect the fault, about
/// one timeout, and several timeouts.
const LASTS_MS: [u64; 4] = [100, 1_000, 2_500, 2_500];
/// The maximum random delay between stopping one node and the next in a planned shutdown.
const STOP_GAP_MS: u64 = 600;
/// After one in this many faults, the schedule pauses until every partition that should be writable
/// has accepted a record.
const PROBE_ONE_IN: u64 = 5;
/// The path prefix of the segments whose syncs `Fault::LyingDisk` ignores, all in one partition.
pub(super) const LIED_ABOUT: &str = "steady0-0/0";

/// The injected faults that are still active, and when each ends.
#[derive(Default)]
struct Schedule {
    /// The injected outages that end at a scheduled time, each with that time, latest first.
    timed: Vec<(Duration, Outage)>,
    /// Faults that stay active until the last fault of the current fault sequence ends.
    held: Vec<Outage>,
}

/// Injects the plan's faults, and reverts all of them before returning.
pub(super) async fn inject_faults(world: &mut World, clients: &Clients) -> Result<(), Abort> {
    let mut schedule = Schedule::default();
    let kinds = world.plan.faults.clone();
    let in_rounds = world.plan.in_rounds;

    for number in 0..world.plan.count as usize {
        let position = number % kinds.len();
        let fault = if in_rounds { kinds[position] } else { world.random.pick(&kinds) };
        if fault.comes_alone() {
            schedule.mend_all(world).await?;
            inject_exclusive_fault(world, fault).await?;
            continue;
        }

        let outages = inject_fault(world, fault).await?;
        let end = world.sim.elapsed() + duration(world);
        if in_rounds && position == 0 {
            schedule.held.extend(outages);
        } else {
            schedule.end_around(world, end, outages);
        }
        if position + 1 == kinds.len() {
            let held = std::mem::take(&mut schedule.held);
            schedule.end_around(world, end, held);
        }

        if world.random.chance(PROBE_ONE_IN) {
            writable::probe(world, clients).await?;
        }

        let gap = Duration::from_millis(world.random.below(world.plan.gap.as_millis() as u64));
        // When faults are injected in a fixed sequence, wait with 50% probability for this fault to
        // end before injecting the next.
        let waits = in_rounds && world.random.chance(2);
        let next = if waits { end } else { world.sim.elapsed() } + gap;
        schedule.mend_until(world, next).await?;
        world.pass(next.saturating_sub(world.sim.elapsed())).await?;
    }

    schedule.mend_all(world).await
}

fn duration(world: &mut World) -> Duration {
    let longest = world.random.pick(&LASTS_MS);
    Duration::from_millis(world.random.below(longest))
}

/// Injects a fault into one random node or, for a cluster-wide fault, into all nodes in random
/// order. Returns the outages that it started.
async fn inject_fault(world: &mut World, fault: Fault) -> Result<Vec<Outage>, Abort> {
    let Some(of_each) = fault.of_each_node() else {
        let server = world.random.pick(&world.servers);
        return Ok(vec![Outage::begin(world, fault, server)?]);
    };
    let in_turn = fault == Fault::StopAll && world.random.chance(2);
    let mut servers = world.servers.clone();
    let mut outages = Vec::new();
    while !servers.is_empty() {
        let server = servers.swap_remove(world.random.below(servers.len() as u64) as usize);
        outages.push(Outage::begin(world, of_each, server)?);
        if in_turn {
            let gap = Duration::from_millis(world.random.below(STOP_GAP_MS));
            world.pass(gap).await?;
        }
    }
    Ok(outages)
}

impl Schedule {
    /// Schedules simulated outages to end at `end`. With probability 1/2, several outages are
    /// staggered instead: each ends a random time after `end`.
    fn end_around(&mut self, world: &mut World, end: Duration, outages: Vec<Outage>) {
        let together = outages.len() == 1 || world.random.chance(2);
        for outage in outages {
            let later = if together { Duration::ZERO } else { duration(world) };
            self.timed.push((end + later, outage));
        }
    }

    /// Reverts the outages that end before `limit`, each at its scheduled time.
    async fn mend_until(&mut self, world: &mut World, limit: Duration) -> Result<(), Abort> {
        self.timed.sort_by_key(|(end, _)| std::cmp::Reverse(*end));
        while let Some((end, outage)) = self.timed.pop_if(|(end, _)| *end < limit) {
            world.pass(end.saturating_sub(world.sim.elapsed())).await?;
            outage.revert(world)?;
        }
        Ok(())
    }

    async fn mend_all(&mut self, world: &mut World) -> Result<(), Abort> {
        let held = std::mem::take(&mut self.held);
        self.end_around(world, world.sim.elapsed(), held);
        self.mend_until(world, Duration::MAX).await
    }
}

async fn inject_exclusive_fault(world: &mut World, fault: Fault) -> Result<(), Abort> {
    let server = world.random.pick(&world.servers);
    let lasts = duration(world);
    world.wait_until_healthy().await?;
    let disks = server.disks();
    if fault == Fault::LyingDisk {
        disks.iter().for_each(|disk| disk.ignore_syncs(LIED_ABOUT));
        world.pass(lasts).await?;
        world.wait_until_healthy().await?;
    }
    let outage = Outage::begin(world, fault, server)?;
    disks.iter().for_each(|disk| disk.honor_syncs());
    world.pass(lasts).await?;
    outage.revert(world)?;
    world.wait_until_healthy().await
}

/// Injects a fault into a random node, unless it is the only voter.
pub(super) fn take_minority(world: &mut World) -> Result<Option<Outage>, Abort> {
    let server = world.random.pick(&world.servers);
    let mut faults = vec![Fault::Kill, Fault::Freeze, Fault::LonePowerLoss, Fault::Isolation];
    let of_disks = [Fault::FullDisk, Fault::FailedDirectory];
    faults.extend(of_disks.into_iter().filter(|fault| world.plan.faults.contains(fault)));
    let fault = world.random.pick(&faults);
    (world.plan.roles.voters != [server.id().0])
        .then(|| Outage::begin(world, fault, server))
        .transpose()
}
