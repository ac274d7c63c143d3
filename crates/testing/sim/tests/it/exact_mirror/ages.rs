//! Stops the mirror for longer than tombstones, markers, producer ids, transactional ids and group
//! offsets live. Nodes of both clusters fail before and during that time.
//!
//! If the source has removed a tombstone meanwhile, the switch-over must refuse the copy that still
//! has its key. If the source still has one, it must get its whole lifetime in the target. The
//! target has lost the groups' offsets and the mirror's own checkpoints, and must get the former again.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::config::Properties;
use headwater_client::{Admin, Producer, Record};
use headwater_runtime::Runtime;
use headwater_testkit::Random;

use super::comparison::{self, View};
use super::workload::{COMPACTED, GROUP, Workload, partitions};
use super::{RECOVERY_TIMEOUT, World, for_each_seed, switch_over};

const LIFETIME_MS: i64 = 10_000;
/// This is more than `offsets.retention.minutes`.
const EIGHT_DAYS_MS: i64 = 8 * 86_400_000;
const EXPIRIES: [&str; 6] = [
    "offsets.retention.check.interval.ms",
    "log.cleaner.delete.retention.ms",
    "producer.id.expiration.ms",
    "producer.id.expiration.check.interval.ms",
    "transactional.id.expiration.ms",
    "transaction.remove.expired.transaction.cleanup.interval.ms",
];
/// A key that is deleted while the mirror is stopped. The workload does not write it.
const DELETED: &str = "deleted";
/// The size of a value that fills more than half of a segment.
const FILLER_BYTES: usize = 1_200;

/// The compacted partition in one cluster.
#[derive(Clone)]
struct Compacted {
    runtime: Runtime,
    client: Properties,
}

impl Compacted {
    async fn view(&self) -> View {
        View::read(&self.runtime, &self.client, &partitions()[2]).await
    }

    async fn commit(&self, offset: i64) {
        let admin = Admin::from_properties(&self.runtime, &self.client).unwrap();
        let offsets = vec![(partitions()[2].clone(), offset.into())];
        admin.alter_group_offsets(GROUP, offsets).await.unwrap().remove(0).1.unwrap();
    }

    /// Waits until the mirror has copied the key [`DELETED`] and the group's offset.
    async fn wait_for_copy(&self) {
        let admin = Admin::from_properties(&self.runtime, &self.client).unwrap();
        let deadline = self.runtime.now() + RECOVERY_TIMEOUT;
        loop {
            let listed = admin.list_group_offsets(GROUP, Some(&partitions()[2..]), false).await;
            if matches!(listed.as_deref(), Ok([(_, Ok(Some(_)))]))
                && self.view().await.records.values().any(|it| it.key == DELETED.as_bytes())
            {
                return;
            }
            assert!(self.runtime.now() < deadline, "the mirror makes no progress");
            self.runtime.sleep(Duration::from_millis(500)).await;
        }
    }

    async fn write(&self, key: &str, value: Option<Vec<u8>>) -> i64 {
        let producer = Producer::from_properties(&self.runtime, &self.client).unwrap();
        let record = Record { value, ..Record::new(COMPACTED, "").with_key(key) };
        producer.send(record).await.unwrap().offset
    }

    /// Writes records until a compaction has covered all earlier ones.
    async fn compact(&self) -> View {
        let deadline = self.runtime.now() + RECOVERY_TIMEOUT;
        let first = self.write("filler", Some(vec![0; FILLER_BYTES])).await;
        loop {
            self.write("filler", Some(vec![0; FILLER_BYTES])).await;
            self.runtime.sleep(Duration::from_millis(500)).await;

            let view = self.view().await;
            if !view.records.contains_key(&first) {
                return view;
            }
            assert!(self.runtime.now() < deadline, "the partition is not compacted");
        }
    }
}

/// Deletes a key in the source, lets its tombstone expire, and switches over.
async fn switch_late(
    [source, target]: [Compacted; 2],
    workload: Rc<Workload>,
    removes_tombstone: bool,
) {
    let runtime = source.runtime.clone();
    let clients = [source.client.clone(), target.client.clone()];
    assert!(target.view().await.records.values().any(|it| it.key == DELETED.as_bytes()));

    let tombstone = source.write(DELETED, None).await;
    source.compact().await;
    runtime.sleep(Duration::from_millis(2 * LIFETIME_MS as u64)).await;
    let original = if removes_tombstone { source.compact().await } else { source.view().await };
    assert_eq!(original.records.contains_key(&tombstone), !removes_tombstone);

    assert_eq!(target.view().await.group_offset, None, "the copied offset has not expired");
    source.commit(tombstone).await;

    let mut copied_end = target.view().await.offsets.end;
    if let Err(error) = switch_over(runtime.clone(), clients.clone()).await {
        assert!(error.to_string().contains("the checksums differ"), "{error}");
        let copy = target.view().await;
        assert_ne!(copy.latest(i64::MAX), original.latest(i64::MAX), "the copy is correct");

        // This is the remedy that the message names.
        let admin = Admin::from_properties(&runtime, &target.client).unwrap();
        admin.delete_topics(&[COMPACTED.to_owned()]).await.unwrap().remove(0).1.unwrap();
        runtime.sleep(Duration::from_secs(1)).await;
        copied_end = 0;
        switch_over(runtime.clone(), clients.clone()).await.unwrap();
    }
    comparison::check(runtime, clients, workload, LIFETIME_MS).await;

    let compacted = target.compact().await;
    for (offset, record) in original.latest(i64::MIN).into_values() {
        if record.value.is_none() && offset >= copied_end {
            assert_eq!(compacted.records.get(&offset), Some(record), "a tombstone expired early");
        }
    }
}

fn run(seed: u64) {
    let mut random = Random::new(seed);
    let lifetime = LIFETIME_MS.to_string();
    let mut settings = Vec::from(EXPIRIES.map(|name| (name, lifetime.as_str())));
    settings.extend([("log.retention.ms", "-1"), ("offsets.retention.minutes", "10080")]);
    let world = World::new(seed, &settings);
    let sim = &world.sim;
    world.until(|| world.source.serves() && world.target.serves());

    let clients_host = sim.add_node("clients", 1);
    let runtime = sim.start(clients_host, |_| async {});
    let workload = sim.run_until(Workload::start(runtime.clone(), world.source.client(), seed));
    let logs = world.clients().map(|client| Compacted { runtime: runtime.clone(), client });
    let [source, target] = logs.clone();
    sim.run_until(async move {
        source.commit(source.write(DELETED, Some(b"value".to_vec())).await).await;
    });

    world.restart_mirror();
    sim.run_until(async move { target.wait_for_copy().await });
    for _ in 0..2 {
        sim.run_for(Duration::from_millis(random.below(1_500) as u64));
        world.inject_fault(&mut random);
    }
    sim.kill(world.mirror_host);
    assert_eq!(*world.failures.borrow(), BTreeSet::new());

    for _ in 0..2 {
        sim.run_for(Duration::from_millis(random.below(LIFETIME_MS as usize / 2) as u64));
        world.inject_node_fault(&mut random);
    }
    workload.stop();
    world.until(|| workload.has_ended() && world.source.serves() && world.target.serves());

    let brokers = world.source.0.iter().chain(&world.target.0).map(|server| server.node());
    for host in brokers.chain([clients_host]) {
        sim.set_wall_clock_offset(host, EIGHT_DAYS_MS);
    }

    // The seed's lowest bit selects the transaction version.
    sim.run_until(switch_late(logs, workload, seed & 2 != 0));
}

#[test]
fn a_mirror_that_was_away_for_longer_than_tombstones_live_keeps_no_deleted_key() {
    for_each_seed(4, run);
}
