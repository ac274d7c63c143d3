//! Cluster simulations with a share group. Their parameters are generated separately, so that they
//! do not change what the seeds of the other cluster simulations produce.

use headwater_runtime::Random;

use super::clients::Clients;
use super::world::{Abort, World};
use super::{Fault, Plan, nemesis};
use crate::scenario::Report;
use crate::shares::{ShareClients, SharePlan};
use crate::story;

/// Runs a cluster simulation with a share group workload. `change` can adjust the cluster and
/// workload parameters generated from `seed`.
#[must_use]
pub fn run_shares(seed: u64, change: impl FnOnce(&mut Plan, &mut SharePlan)) -> Report {
    let mut random = Random::new(seed ^ 0x5A_A2E5_5EED);
    let mut plan = Plan::roll(&mut random);
    let mut shares = SharePlan::roll(&mut random);

    // Keep one topic outside the share group, because some faults and the write availability checks
    // need one.
    plan.topics.truncate(1);
    (plan.groups, plan.transactions, plan.churn, plan.idle_topic) = (0, None, false, false);
    plan.roles.features.insert("share.version".to_owned(), 1);
    plan.shape.overrides.extend(SharePlan::broker_settings(&mut random));
    change(&mut plan, &mut shares);
    plan.fit_to_faults();

    let mut world = World::new(seed, plan, random);
    let sim = world.sim.clone();
    let _logs = story::with_logs(&sim);
    sim.run_until(async move {
        world.client.tell(format_args!("{:?} {shares:?}", world.plan));
        let group = ShareClients::start(&world.client, shares, &world.servers);
        let outcome = play(&mut world, &group).await;

        let trace_hash = world.sim.trace_hash();
        let trace_events = world.sim.trace_events();
        world.end();
        world.count(|counts| counts.seen = group.deliveries());

        let mut violations = violations(&world, &group);
        match outcome {
            Ok(()) => {}
            Err(Abort::Violation(violation)) => violations.push(violation),
            Err(Abort::Unprotected(_)) => {
                world.count(|counts| counts.unprotected += 1);
                violations.clear();
            }
        }

        let counts = world.client.history.borrow().counts;
        Report { seed, trace_hash, trace_events, counts, violations }
    })
}

fn violations(world: &World, group: &ShareClients) -> Vec<crate::Violation> {
    group.violations(!world.plan.faults.contains(&Fault::ClockJump))
}

async fn play(world: &mut World, group: &ShareClients) -> Result<(), Abort> {
    world.wait_until_healthy().await?;
    let clients = Clients::start(&world.client, &world.plan, &world.servers, &mut world.random);
    // In three of four seeds, inject faults only after the first delivery. In the rest, they also
    // hit topic creation and share state initialization.
    if !world.random.chance(4) {
        world
            .until(|_| (!group.has_begun()).then(|| "the share group gets no records".to_owned()))
            .await?;
    }
    nemesis::inject_faults(world, &clients).await?;
    clients.stop_reassigning();
    clients.finish();
    world.wait_until_healthy().await?;
    // Reset the wall clocks, because scheduled deliveries follow the leader's clock, which a fault
    // may have set back by up to half an hour.
    world.servers.iter().for_each(|server| world.sim.set_wall_clock_offset(server.node(), 0));
    group.finish();
    if !violations(world, group).is_empty() {
        return Ok(());
    }
    world
        .until_or("share_all_finished", |_| {
            (!group.is_finished()).then(|| "the share group has lag".to_owned())
        })
        .await
}
