//! Cluster simulations in which weeks pass while a broker is away and some clients are idle.
//!
//! Retention and the expiry of tombstones, producer ids, transactional ids and group offsets keep
//! their defaults; all wall clocks advance together by days. Each round has these steps:
//!
//! 1. Clients write keys and open transactions.
//! 2. A broker leaves. The clients delete keys, and commit, abort or abandon their transactions.
//! 3. Time passes, while another client keeps the logs rolling. Before the last return, an operator
//!    may raise `delete.retention.ms`, so that it no longer shows what has expired.
//! 4. The broker returns amid the seed's other faults.
//! 5. All replicas must have the same committed view (`in_sync_serve_same`), which must be what the
//!    clients were told (`committed_view_as_told`).

mod workload;

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{NodeId, Offset};
use headwater_records::crc32c;
use headwater_runtime::{Random, TaskHandle};
use headwater_storage::partition::FetchBound;

use super::clients::Clients;
use super::outage::Outage;
use super::world::{Abort, World};
use super::{Fault, Plan, convergence, nemesis, same_records, simulate};
use crate::invariants::require;
use crate::scenario::Report;
use crate::server::Server;
use workload::{COMPACTED, Workload};

const ROUNDS: u32 = 2;
const HOUR_MS: i64 = 3_600_000;
/// The clocks advance this often during an absence. A marker is removed only after its records and
/// its producer have expired in earlier compactions.
const STEPS: u32 = 5;
/// The possible steps: all together below every expiry, each above a day, and each above a week.
const STEP_MS: [i64; 4] = [HOUR_MS, 25 * HOUR_MS, 200 * HOUR_MS, 200 * HOUR_MS];
/// Time for a check of each expiry, and for a compaction.
const SETTLE: Duration = Duration::from_millis(350);
/// The network delay of a returning broker, which stretches its rebuilds.
const RETURN_LINK_DELAY: Duration = Duration::from_millis(20);
const ABSENCES: [Fault; 5] =
    [Fault::Stop, Fault::Kill, Fault::PowerLoss, Fault::Freeze, Fault::Isolation];
/// The faults that would reset a clock, or that apply only to the other simulations' topics.
const OMITTED: [Fault; 4] =
    [Fault::ClockJump, Fault::LyingDisk, Fault::FlippedBit, Fault::LostSegment];

/// Runs a seed with long absences, after applying `change` to its plan.
#[must_use]
pub fn run_aged(seed: u64, change: impl FnOnce(&mut Plan)) -> Report {
    let mut random = Random::new(seed ^ 0xA6ED_5EED);
    let mut plan = Plan::roll(&mut random);

    plan.topics.clear();
    (plan.groups, plan.transactions, plan.churn, plan.idle_topic) = (0, None, false, false);
    plan.faults.retain(|fault| !OMITTED.contains(fault));
    plan.faults.push(Fault::PowerLoss);
    plan.count = random.below(4);
    plan.shape.transaction_version = random.pick(&[0, 2, 2]);

    let settings = [
        ("log.initial.task.delay.ms", 100),
        ("producer.id.expiration.check.interval.ms", 100),
        ("transaction.remove.expired.transaction.cleanup.interval.ms", 200),
        ("offsets.retention.check.interval.ms", 200),
        // This limits the disk space that a compaction claims at once, for seeds with small disks.
        ("log.cleaner.io.max.bytes.per.second", 500_000),
        // With small fetches, a rebuild takes long enough for faults to interrupt it.
        ("replica.fetch.max.bytes", random.pick(&[100, 100, 8_000])),
    ];
    plan.shape.overrides.extend(settings.map(|(name, it)| (name.to_owned(), it.to_string())));

    change(&mut plan);
    simulate(seed, plan, random, play, |_| Vec::new())
}

async fn play(world: &mut World) -> Result<(), Abort> {
    world.client.tell(format_args!("{:?}", world.plan));
    world.wait_until_healthy().await?;
    let workload = Workload::new(world);
    let creating = workload.spawn(Workload::create_topics);
    join(world, creating).await?;

    let mut brokers = world.plan.roles.brokers.clone();
    brokers.retain(|id| world.plan.roles.voters != [*id]);
    let mut age_ms = 0;
    for round in 1..=ROUNDS {
        let id = NodeId(world.random.pick(&brokers));
        let absent = world.server(id).clone();
        let outage = leave_for_long(world, &workload, &absent, &mut age_ms).await?;
        if round == ROUNDS && world.random.chance(2) {
            join(world, workload.spawn(Workload::keep_tombstones_longer)).await?;
        }
        come_back(world, &absent, outage).await?;
        workload.note_absence(None);
        write_amid_faults(world, &workload).await?;

        let unsettled = |world: &World| {
            open_transaction(world).or_else(|| convergence::differences(&world.servers))
        };
        world.until(unsettled).await?;
        same_records::compare(&world.servers, FetchBound::LastStable)?;
        check_as_told(world, &workload)?;
    }
    Ok(())
}

async fn leave_for_long(
    world: &mut World,
    workload: &Rc<Workload>,
    absent: &Server,
    age_ms: &mut i64,
) -> Result<Outage, Abort> {
    let straddling = workload.start_straddling();
    world.until(|_| workload.unprepared()).await?;
    world.wait_until_healthy().await?;

    let fault = world.random.pick(&ABSENCES);
    let outage = Outage::begin(world, fault, absent.clone())?;
    world.pass(SETTLE).await?;

    workload.note_absence(Some(absent.id()));
    for task in straddling {
        join(world, task).await?;
    }

    let step_ms = world.random.pick(&STEP_MS);
    for _ in 0..STEPS {
        *age_ms += step_ms;
        world.client.tell(format_args!("the cluster is {} hours old", *age_ms / HOUR_MS));
        for node in world.servers.iter().map(Server::node).chain([world.clients]) {
            world.sim.set_wall_clock_offset(node, *age_ms);
        }
        join(world, workload.spawn(Workload::roll_logs)).await?;
        world.pass(SETTLE).await?;
    }
    Ok(outage)
}

/// Lets the broker return. If it starts a rebuild, it or another node often fails meanwhile.
async fn come_back(world: &mut World, absent: &Server, outage: Outage) -> Result<(), Abort> {
    let rebuilds = || -> u64 {
        let Some(broker) = absent.broker() else { return 0 };
        broker.data.all().map(|directory| directory.counters.late_replicas.get()).sum()
    };
    let set_delay = |world: &World, delay| {
        for peer in world.servers.iter().filter(|peer| peer.id() != absent.id()) {
            world.sim.set_link_delay(absent.node(), peer.node(), delay);
        }
    };

    let before = rebuilds();
    set_delay(world, RETURN_LINK_DELAY);
    outage.revert(world)?;
    world.until(|it| convergence::lack(&it.servers).filter(|_| rebuilds() <= before)).await?;
    let pause = RETURN_LINK_DELAY * world.random.below(12) as u32;
    world.pass(pause).await?;

    let started = rebuilds().saturating_sub(before);
    world.count(|counts| counts.rebuilds += started);
    if started > 0 && !world.random.chance(3) {
        let other = world.random.pick(&world.servers);
        let server = world.random.pick(&[absent.clone(), other]);
        let fault = world.random.pick(&[Fault::Stop, Fault::Kill, Fault::PowerLoss]);
        let interruption = Outage::begin(world, fault, server)?;
        world.pass(SETTLE).await?;
        interruption.revert(world)?;
    }
    set_delay(world, Duration::ZERO);
    Ok(())
}

async fn write_amid_faults(world: &mut World, workload: &Rc<Workload>) -> Result<(), Abort> {
    let clients = Clients::start(&world.client, &world.plan, &world.servers, &mut world.random);
    let writing = workload.spawn(Workload::roll_logs);
    nemesis::inject_faults(world, &clients).await?;
    clients.stop_reassigning();
    world.wait_until_healthy().await?;
    world.until(|_| clients.unfinished()).await?;
    join(world, writing).await?;
    world.wait_until_healthy().await
}

async fn join(world: &mut World, task: TaskHandle<()>) -> Result<(), Abort> {
    world.until(|_| (!task.is_finished()).then(|| "a client does not finish".to_owned())).await
}

/// Names a partition in which a transaction is open on every replica, so its marker is still due.
fn open_transaction(world: &World) -> Option<String> {
    convergence::replicas(&world.servers).values().find_map(|replicas| {
        let name = &replicas.values().next()?.name;
        let mut views = replicas.values().filter_map(|replica| replica.view());
        views
            .all(|it| it.last_stable < it.high_watermark)
            .then(|| format!("a transaction stays open in {name}"))
    })
}

/// Checks that each replica has exactly those keys that the clients expect.
fn check_as_told(world: &World, workload: &Workload) -> Result<(), Abort> {
    let replicas = convergence::replicas(&world.servers).into_values().flatten();
    for (node, replica) in replicas.filter(|(_, replica)| replica.name.topic == COMPACTED) {
        let log = same_records::served(node, &replica, Offset::ZERO, FetchBound::LastStable)?;
        let keys = BTreeSet::from_iter(same_records::live(log).iter().filter_map(|it| it.key));

        for (key, exists) in workload.expected() {
            require(
                "committed_view_as_told",
                keys.contains(&crc32c(key.as_bytes())) == exists,
                || format!("node {node} {} the key {key}", if exists { "lacks" } else { "serves" }),
            )?;
        }
    }
    Ok(())
}
