//! What each fault does to a node when it begins, and when it ends.

use std::time::Duration;

use headwater_base::NodeId;
use headwater_log::disk::FaultKind;
use headwater_runtime::sim::Node;

use super::fault::Fault;
use super::world::{Abort, World};
use super::{disks, files};
use crate::faults::disk_error;
use crate::server::{Phase, Server};

/// An active fault on one node.
pub(super) struct Outage {
    fault: Fault,
    server: Server,
}

impl Outage {
    pub(super) fn begin(world: &mut World, fault: Fault, server: Server) -> Result<Self, Abort> {
        // Check the invariants before injecting the fault: once the process ends, its commits since
        // the last check can no longer be observed.
        world.look()?;

        world.client.tell(format_args!("{fault:?} of node {} begins", server.id()));
        world.outages.push((server.id(), fault));
        world.count(|counts| counts.faults += 1);

        match fault {
            Fault::Kill | Fault::KillAll => {
                world.count(|counts| counts.kills += 1);
                server.kill();
            }
            Fault::Stop | Fault::StopAll if server.phase() == Phase::Serving => server.stop(),
            Fault::Stop | Fault::StopAll => server.kill(),
            Fault::Freeze => world.sim.set_frozen(server.node(), true),
            Fault::PowerLoss | Fault::Blackout | Fault::LonePowerLoss | Fault::LyingDisk => {
                world.count(|counts| counts.power_losses += 1);
                server.power_loss();
                if fault.comes_alone() {
                    world.forgetful = Some((server.id(), fault));
                }
            }
            Fault::Isolation => isolate(world, &server),
            Fault::OneWayCuts | Fault::Resets | Fault::SlowLinks => {
                disturb_links(world, fault, &server)
            }
            Fault::SlowDisk => {
                let delay = Duration::from_millis(world.random.pick(&[100, 500, 2_000]));
                world.sim.set_disk_delay(server.node(), delay);
            }
            Fault::DiskErrors if server.phase() == Phase::Off => {}
            Fault::DiskErrors => {
                world.count(|counts| counts.disk_faults += 1);
                world.ailing.insert(server.id());
                let mut error = disk_error(&mut world.random);
                // Inject a write error instead of a read error, which would also fail the reads of
                // the invariant checks.
                if error.kind == FaultKind::Read {
                    error.kind = FaultKind::Write;
                }
                world.random.pick(&server.disks()).inject(error);
            }
            Fault::FailedDirectory => {
                world.count(|counts| counts.failed_directories += 1);
                disks::fail_directory(&server);
            }
            Fault::FullDisk => disks::fill(world, &server),
            Fault::FlippedBit => disks::flip_bit(world, &server),
            Fault::LostDisk => disks::lose(world, &server),
            Fault::LostSegment => files::lose_segment(world, &server),
            Fault::FlippedIndexBit => files::flip_index_bit(world, &server),
            Fault::RolledBackDirectory => files::roll_back(world, &server),
            Fault::ClockJump => {
                let offset_ms = world.random.below(3_600_000) as i64 - 1_800_000;
                world.sim.set_wall_clock_offset(server.node(), offset_ms);
            }
        }

        Ok(Self { fault, server })
    }

    pub(super) fn revert(self, world: &mut World) -> Result<(), Abort> {
        world.look()?;

        let Self { fault, server } = self;
        let id = server.id();
        let node = server.node();
        world.client.tell(format_args!("{fault:?} of node {id} ends"));
        let index = world.outages.iter().position(|outage| *outage == (id, fault));
        world.outages.remove(index.expect("the outage was recorded at its start"));

        match fault {
            Fault::Kill
            | Fault::KillAll
            | Fault::Stop
            | Fault::StopAll
            | Fault::PowerLoss
            | Fault::Blackout
            | Fault::LonePowerLoss
            | Fault::LyingDisk
            | Fault::LostSegment
            | Fault::RolledBackDirectory
            | Fault::LostDisk => {
                world.wanted.insert(id);
            }
            Fault::DiskErrors | Fault::FailedDirectory => {
                server.power_loss();
                if fault == Fault::FailedDirectory && world.random.chance(2) {
                    disks::replace(world, &server, disks::last(&server)..server.disks().len());
                }
                world.wanted.insert(id);
            }
            Fault::FullDisk => disks::make_room(world, &server),
            Fault::Freeze => world.sim.set_frozen(node, false),
            Fault::Isolation | Fault::OneWayCuts => {
                peers(world, &server)
                    .into_iter()
                    .for_each(|peer| world.sim.set_link(node, peer, true));
                let is_isolated = |id: NodeId| world.outages.contains(&(id, Fault::Isolation));
                world
                    .servers
                    .iter()
                    .filter(|it| is_isolated(it.id()))
                    .for_each(|it| isolate(world, it));
            }
            Fault::SlowLinks => peers(world, &server)
                .into_iter()
                .for_each(|peer| world.sim.set_link_delay(node, peer, Duration::ZERO)),
            Fault::SlowDisk => world.sim.set_disk_delay(node, Duration::ZERO),
            Fault::Resets | Fault::ClockJump | Fault::FlippedBit | Fault::FlippedIndexBit => {}
        }

        Ok(())
    }
}

fn isolate(world: &World, server: &Server) {
    for peer in peers(world, server) {
        world.sim.set_link(server.node(), peer, peer == world.clients);
    }
}

fn disturb_links(world: &mut World, fault: Fault, server: &Server) {
    let node = server.node();
    for peer in peers(world, server) {
        let World { sim, random, .. } = world;
        match fault {
            Fault::OneWayCuts => {
                sim.set_direction(node, peer, !random.chance(3));
                sim.set_direction(peer, node, !random.chance(3));
            }
            Fault::SlowLinks => {
                sim.set_link_delay(
                    node,
                    peer,
                    Duration::from_millis(random.pick(&[0, 20, 150, 500])),
                );
            }
            _ => sim.reset_connections(node, peer),
        }
    }
}

/// All simulated machines except `server`, including the clients' machine.
fn peers(world: &World, server: &Server) -> Vec<Node> {
    let all = world.servers.iter().map(Server::node).chain([world.clients]);
    all.filter(|peer| *peer != server.node()).collect()
}
