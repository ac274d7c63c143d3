//! Tests of the committer, which schedules log syncs, using mock logs that only record the order of
//! their syncs.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_runtime::Runtime;
use headwater_runtime::sim::Sim;
use headwater_storage::committer::{Committer, LAZY_BYTES, SyncState, SyncedLog, Urgency};

/// The order in which logs were synced.
type Order = Arc<Mutex<Vec<usize>>>;

struct CountedLog {
    number: usize,
    order: Order,
}

impl SyncedLog for CountedLog {
    fn sync(self: Arc<Self>, committer: &Arc<Committer>) {
        committer.timed(100, || self.order.lock().unwrap().push(self.number));
    }
}

fn run<F: Future<Output = ()> + 'static>(
    scenario: impl FnOnce(Runtime, Arc<Committer>, Order) -> F,
) {
    let sim = Sim::new(3);
    let node = sim.add_node("node", 1);
    let runtime = sim.start(node, |_| async {});
    // Use one I/O thread, so that logs are synced in the order in which they are dequeued.
    let committer = Committer::new(runtime.clone(), runtime.io_pool("io", 1, 64).unwrap());
    sim.run_until(scenario(runtime, committer, Order::default()));
}

fn log(number: usize, order: &Order) -> Arc<CountedLog> {
    Arc::new(CountedLog { number, order: Arc::clone(order) })
}

#[test]
fn small_requests_do_not_queue_behind_a_large_one() {
    run(|runtime, committer, order| async move {
        for number in 0..10 {
            let state =
                committer.appended(&log(number, &order), SyncState::Clean, 100, Urgency::Bulk);
            assert_eq!(state, SyncState::Queued);
        }
        committer.appended(&log(100, &order), SyncState::Clean, 100, Urgency::Urgent);
        runtime.sleep(Duration::from_secs(1)).await;
        let order = order.lock().unwrap();
        assert_eq!(order.len(), 11);
        assert!(order.iter().position(|number| *number == 100).unwrap() <= 1, "{order:?}");
    });
}

#[test]
fn lazy_appends_are_synced_after_a_delay_or_a_byte_limit() {
    run(|runtime, committer, order| async move {
        runtime
            .spawn_detached("lazy syncs", Arc::clone(&committer).run_lazy_timer(runtime.clone()));
        let synced = || order.lock().unwrap().len();
        let first = log(0, &order);
        let state = committer.appended(&first, SyncState::Clean, 100, Urgency::Lazy);
        assert_eq!(state, SyncState::Lazy);
        assert_eq!(committer.appended(&first, state, 100, Urgency::Lazy), SyncState::Lazy);
        assert_eq!(committer.waiting(), (0, 1), "it stands in the queue once");
        runtime.sleep(Duration::from_millis(5)).await;
        assert_eq!(synced(), 0);
        runtime.sleep(Duration::from_millis(100)).await;
        assert_eq!(synced(), 1);
        committer.appended(&log(1, &order), SyncState::Clean, LAZY_BYTES, Urgency::Lazy);
        assert_eq!(committer.waiting().1, 0, "too much to wait");
        runtime.sleep(Duration::from_millis(100)).await;
        assert_eq!(synced(), 2);
    });
}

#[test]
fn appends_during_a_sync_are_synced_next_with_their_highest_urgency() {
    run(|_, committer, order| async move {
        let log = log(0, &order);
        let state = committer.appended(&log, SyncState::Syncing, 1, Urgency::Lazy);
        let state = committer.appended(&log, state, 1, Urgency::Urgent);
        let state = committer.appended(&log, state, 1, Urgency::Bulk);
        assert_eq!(state, SyncState::SyncingMore { urgency: Urgency::Urgent });
        assert_eq!(committer.waiting(), (0, 0));
    });
}
