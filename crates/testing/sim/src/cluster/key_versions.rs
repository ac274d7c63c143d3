//! Cluster simulations with the writers of an [event store](crate::event_store). Their parameters
//! are generated separately, so that they do not change the seeds of the other simulations.

use std::collections::BTreeSet;

use headwater_log::disk::{Disk as _, read_whole};
use headwater_log::journal;
use headwater_runtime::Random;

use super::clients::Clients;
use super::world::{Abort, World};
use super::{Fault, Plan, nemesis};
use crate::event_store::{self, Writers};
use crate::scenario::Report;
use crate::story;

/// Runs a cluster simulation in which writers race on the keys of a topic with key versions.
/// `change` can adjust the plan that is generated from `seed`. The report counts the writers'
/// events as acknowledged, and their conflicts as seen.
#[must_use]
pub fn run_key_versions(seed: u64, change: impl FnOnce(&mut Plan)) -> Report {
    let mut random = Random::new(seed ^ 0x4E_7E25_5EED);
    let mut plan = Plan::roll(&mut random);
    let topic = event_store::topic(&mut random);

    // Keep one other topic, because some faults need one.
    plan.topics.truncate(1);
    (plan.groups, plan.transactions, plan.churn, plan.idle_topic) = (0, None, false, false);
    for (name, value) in [
        ("transaction.state.log.num.partitions", "1"),
        ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "300"),
        ("headwater.acks.all", "disk"),
    ] {
        plan.shape.overrides.insert(name.to_owned(), value.to_owned());
    }
    change(&mut plan);
    plan.fit_to_faults();

    let mut world = World::new(seed, plan, random);
    let sim = world.sim.clone();
    let _logs = story::with_logs(&sim);
    sim.run_until(async move {
        world.client.tell(format_args!("{:?} {topic:?}", world.plan));
        let brokers =
            world.servers.iter().filter(|it| world.plan.roles.brokers.contains(&it.id().0));
        let addresses = Vec::from_iter(brokers.map(|it| it.address().to_string()));
        let writers = Writers::new(&world.client, topic, &addresses.join(","));
        let outcome = play(&mut world, &writers).await;

        let (trace_hash, trace_events) = (world.sim.trace_hash(), world.sim.trace_events());
        world.end();
        world.count(|counts| (counts.acknowledged, counts.seen) = writers.counts());

        let ends_process = |fault: &Fault| {
            matches!(fault, Fault::Kill | Fault::KillAll | Fault::PowerLoss | Fault::Blackout)
        };
        let has_deposed_leaders =
            world.plan.reassignments || !world.plan.faults.iter().all(ends_process);
        let mut violations = writers.violations(has_deposed_leaders);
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

async fn play(world: &mut World, writers: &Writers) -> Result<(), Abort> {
    world.wait_until_healthy().await?;
    let clients = Clients::start(&world.client, &world.plan, &world.servers, &mut world.random);
    let task = writers.start();
    world.until(|_| (writers.counts().0 == 0).then(|| "no event is written".to_owned())).await?;

    nemesis::inject_faults(world, &clients).await?;
    clients.stop_reassigning();
    clients.finish();
    world.wait_until_healthy().await?;
    writers.finish();
    world.until(|_| (!task.is_finished()).then(|| "the writers do not finish".to_owned())).await?;

    let erased = writers.erased_values();
    world.count(|counts| counts.erased = erased.len() as u64);
    world.until_or("key_erasure_removes", |world| find_erased(world, &erased)).await
}

/// Names a journal, or a file of one of the topic's replicas, that has an erased event.
fn find_erased(world: &World, erased: &BTreeSet<u64>) -> Option<String> {
    let folders = [0, 1].map(|index| format!("{}-{index}", event_store::TOPIC));
    let mut disks =
        world.servers.iter().flat_map(|it| it.disks().into_iter().map(move |disk| (it.id(), disk)));
    disks.find_map(|(node, disk)| {
        let files = folders.iter().flat_map(|folder| {
            let files = disk.list(folder).unwrap_or_default();
            files.into_iter().map(move |file| format!("{folder}/{}", file.name))
        });
        files.chain([journal::FILE.to_owned()]).find_map(|path| {
            let bytes = read_whole(&disk, &path, u64::MAX).ok()??;
            let value =
                event_store::values_in(&bytes).into_iter().find(|it| erased.contains(it))?;
            Some(format!("{path} on node {node} has the erased event {value}"))
        })
    })
}
