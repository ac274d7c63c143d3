//! The successor of a lost instance ends its open transaction.

use std::time::Duration;

use headwater_client::Admin;
use headwater_client::admin::{TransactionFilter, TransactionState};

use super::World;

impl World {
    fn open_transactions(&self) -> usize {
        self.on_clients(async |runtime, settings| {
            let states = vec![TransactionState::Ongoing];
            let open = TransactionFilter { states, ..Default::default() };
            let admin = Admin::from_properties(&runtime, &settings).unwrap();
            admin.list_transactions(&open).await.unwrap().len()
        })
    }
}

#[test]
fn a_successor_does_not_wait_for_the_transaction_timeout_of_a_lost_instance() {
    for seed in headwater_testkit::seeds(2) {
        let mut world = World::new(seed, "exactly_once_v2");
        world.application = (world.application.clone())
            .set("transaction.timeout.ms", 200_000)
            .commit_interval(Duration::from_secs(1))
            .cache_bytes(0);
        world.start_brokers();
        world.create_topics();
        world.start_instance(0);
        world.start_writing();
        world.until("the tasks start", || world.finished_tasks() > 0 && world.total_count() > 20);
        world.until("a transaction is open", || world.open_transactions() > 0);

        world.kill_instance(0);
        let (lost_at, written) = (world.sim.elapsed(), world.written.get() as i64);
        assert!(world.open_transactions() > 0, "seed {seed}");
        world.start_instance(1);
        world.until("the successor starts", || world.instances().count() == 1);
        world.until("the count goes on", || world.total_count() > written);

        let pause = world.sim.elapsed() - lost_at;
        assert!(pause < Duration::from_secs(12), "seed {seed}: {pause:?}");
    }
}
