//! Stops the mirror for longer than tombstones, markers, producer ids and transactional ids live.
//!
//! If the source has removed a tombstone meanwhile, the switch-over must refuse the copy that still
//! has its key. If the source still has one, it must get its whole lifetime in the target.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::config::Properties;
use headwater_client::{Admin, Producer, Record};
use headwater_runtime::Runtime;
use headwater_testkit::Random;

use super::comparison::{self, View};
use super::workload::{COMPACTED, Workload, partitions};
use super::{RECOVERY_TIMEOUT, World, for_each_seed, switch_over};

const LIFETIME_MS: i64 = 10_000;
const EXPIRIES: [&str; 5] = [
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
    let world = World::new(seed, &EXPIRIES.map(|name| (name, lifetime.as_str())));
    let sim = &world.sim;
    world.until(|| world.source.serves() && world.target.serves());

    let runtime = sim.start(sim.add_node("clients", 1), |_| async {});
    let workload = sim.run_until(Workload::start(runtime.clone(), world.source.client(), seed));
    let logs = world.clients().map(|client| Compacted { runtime: runtime.clone(), client });
    let source = logs[0].clone();
    sim.run_until(async move { source.write(DELETED, Some(b"value".to_vec())).await });

    world.restart_mirror();
    sim.run_for(Duration::from_millis(3_000 + random.below(3_000) as u64));
    sim.kill(world.mirror_host);
    assert_eq!(*world.failures.borrow(), BTreeSet::new());

    sim.run_for(Duration::from_millis(random.below(2 * LIFETIME_MS as usize) as u64));
    workload.stop();
    world.until(|| workload.has_ended());
    // The seed's lowest bit selects the transaction version.
    sim.run_until(switch_late(logs, workload, seed & 2 != 0));
}

#[test]
fn a_mirror_that_was_away_for_longer_than_tombstones_live_keeps_no_deleted_key() {
    for_each_seed(4, run);
}
