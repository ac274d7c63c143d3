//! Brings faults about, and mends them.

use std::time::Duration;

use headwater_log::disk::FaultKind;
use headwater_runtime::sim::Node;

use super::fault::Fault;
use super::world::World;
use crate::faults::disk_error;
use crate::invariants::Violation;
use crate::server::{Phase, Server};

/// A fault lasts up to one of these times: too short to be noticed, about a timeout, or several.
const LASTS_MS: [u64; 4] = [100, 1_000, 2_500, 2_500];

/// Time in which a voter with a new disk has to join; afterwards another may fail.
const REJOIN: Duration = Duration::from_secs(4);
/// How long a heartbeat waits for a controller that has lost its power. Its broker may be fenced meanwhile.
const HEARTBEAT_LOST: Duration = Duration::from_secs(5);
/// The segments of one partition.
const LIED_ABOUT: &str = "steady0-0/0";

/// A fault that lasts.
pub(super) struct Outage {
    fault: Fault,
    server: Server,
}

/// Brings the plan's faults about, and mends all of them.
pub(super) async fn rage(world: &mut World) -> Result<(), Violation> {
    let mut outages = Vec::new();
    for _ in 0..world.plan.count {
        let (fault, server) = (world.random.pick(&world.plan.faults), world.random.pick(&world.servers));
        let longest = world.random.pick(&LASTS_MS);
        let lasts = Duration::from_millis(world.random.below(longest));
        if fault.comes_alone() {
            mend_until(world, &mut outages, Duration::MAX).await?;
            alone(world, Outage { fault, server }, lasts).await?;
            continue;
        }
        let now = world.sim.elapsed();
        outages.push((now + lasts, Outage { fault, server }.begin(world)));
        let next = now + Duration::from_millis(world.random.below(world.plan.gap.as_millis() as u64));
        mend_until(world, &mut outages, next).await?;
        world.pass(next.saturating_sub(world.sim.elapsed())).await?;
    }
    mend_until(world, &mut outages, Duration::MAX).await
}

/// Mends those that end before `limit`, each at its time.
async fn mend_until(
    world: &mut World,
    outages: &mut Vec<(Duration, Outage)>,
    limit: Duration,
) -> Result<(), Violation> {
    outages.sort_by_key(|(ends, _)| std::cmp::Reverse(*ends));
    while let Some((ends, outage)) = outages.pop_if(|(ends, _)| *ends < limit) {
        world.pass(ends.saturating_sub(world.sim.elapsed())).await?;
        outage.mend(world);
    }
    Ok(())
}

async fn alone(world: &mut World, outage: Outage, lasts: Duration) -> Result<(), Violation> {
    // Else the node could be the last one in sync, and nobody would make up for it.
    if let Some(mended) = world.voter_mended.take() {
        world.pass((mended + HEARTBEAT_LOST).saturating_sub(world.sim.elapsed())).await?;
    }
    world.become_whole().await?;
    let disks = outage.server.disks();
    if outage.fault == Fault::LyingDisk {
        disks.iter().for_each(|disk| disk.ignore_syncs(LIED_ABOUT));
        world.pass(lasts).await?;
        world.become_whole().await?;
    }
    let outage = outage.begin(world);
    disks.iter().for_each(|disk| disk.honor_syncs());
    world.pass(lasts).await?;
    let rejoins = outage.fault == Fault::LostDisk && world.plan.roles.voters.contains(&outage.server.id().0);
    outage.mend(world);
    world.become_whole().await?;
    if rejoins {
        world.pass(REJOIN).await?;
    }
    Ok(())
}

/// Takes a node out that the others can do without, if there is one.
pub(super) fn take_minority(world: &mut World) -> Option<Outage> {
    let server = world.random.pick(&world.servers);
    let fault = world.random.pick(&[Fault::Kill, Fault::Freeze, Fault::LonePowerLoss, Fault::Isolation]);
    (world.plan.roles.voters != [server.id().0]).then(|| Outage { fault, server }.begin(world))
}

impl Outage {
    fn begin(self, world: &mut World) -> Self {
        let (server, node, peers) = (&self.server, self.server.node(), self.peers(world));
        world.client.tell(format_args!("{:?} of node {} begins", self.fault, server.id()));
        let World { sim, random, client, .. } = world;
        let counts = &mut client.history.borrow_mut().counts;
        counts.faults += 1;
        match self.fault {
            Fault::Kill => {
                counts.kills += 1;
                server.kill();
            }
            Fault::Stop if server.phase() == Phase::Serving => server.stop(),
            Fault::Stop => server.kill(),
            Fault::Freeze => sim.set_frozen(node, true),
            Fault::LostDisk if world.plan.roles.can_replace(server.id().0) => {
                server.power_loss();
                server.replace_disks(&world.plan.roles, counts.faults);
            }
            Fault::PowerLoss | Fault::LonePowerLoss | Fault::LyingDisk | Fault::LostDisk => {
                counts.power_losses += 1;
                server.power_loss();
            }
            Fault::Blackout => {
                counts.power_losses += world.servers.len() as u64;
                world.servers.iter().for_each(Server::power_loss);
            }
            Fault::Isolation => {
                peers.iter().for_each(|peer| sim.set_link(node, *peer, *peer == world.clients))
            }
            Fault::OneWayCuts => {
                for peer in peers {
                    sim.set_direction(node, peer, !random.chance(3));
                    sim.set_direction(peer, node, !random.chance(3));
                }
            }
            Fault::Resets => peers.iter().for_each(|peer| sim.reset_connections(node, *peer)),
            Fault::SlowLinks => {
                for peer in peers {
                    sim.set_link_delay(node, peer, Duration::from_millis(random.pick(&[0, 20, 150, 500])));
                }
            }
            Fault::SlowDisk => {
                sim.set_disk_delay(node, Duration::from_millis(random.pick(&[100, 500, 2_000])))
            }
            Fault::DiskErrors if server.phase() == Phase::Off => {}
            Fault::DiskErrors => {
                counts.disk_faults += 1;
                world.ailing.insert(server.id());
                let mut error = disk_error(random);
                // Whoever watches reads too.
                if error.kind == FaultKind::Read {
                    error.kind = FaultKind::Write;
                }
                random.pick(&server.disks()).inject(error);
            }
            Fault::ClockJump => sim.set_wall_clock_offset(node, random.below(3_600_000) as i64 - 1_800_000),
        }
        self
    }

    pub(super) fn mend(self, world: &mut World) {
        let (server, node) = (&self.server, self.server.node());
        world.client.tell(format_args!("{:?} of node {} ends", self.fault, server.id()));
        let is_silent = self.fault.loses_memory() || self.fault.comes_alone();
        if self.fault == Fault::Blackout || is_silent && world.plan.roles.voters.contains(&server.id().0) {
            world.voter_mended = Some(world.sim.elapsed());
        }
        match self.fault {
            Fault::Kill
            | Fault::Stop
            | Fault::PowerLoss
            | Fault::LonePowerLoss
            | Fault::LyingDisk
            | Fault::LostDisk => {
                world.wanted.insert(server.id());
            }
            Fault::DiskErrors => {
                server.power_loss();
                world.wanted.insert(server.id());
            }
            Fault::Blackout => world.wanted.extend(world.servers.iter().map(Server::id)),
            Fault::Freeze => world.sim.set_frozen(node, false),
            Fault::Isolation | Fault::OneWayCuts => {
                self.peers(world).into_iter().for_each(|peer| world.sim.set_link(node, peer, true))
            }
            Fault::SlowLinks => self
                .peers(world)
                .into_iter()
                .for_each(|peer| world.sim.set_link_delay(node, peer, Duration::ZERO)),
            Fault::SlowDisk => world.sim.set_disk_delay(node, Duration::ZERO),
            Fault::Resets | Fault::ClockJump => {}
        }
    }

    /// All other machines.
    fn peers(&self, world: &World) -> Vec<Node> {
        world
            .servers
            .iter()
            .map(Server::node)
            .chain([world.clients])
            .filter(|peer| *peer != self.server.node())
            .collect()
    }
}
