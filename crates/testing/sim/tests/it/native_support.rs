//! A test fixture with a simulated broker, and the native client's thread-safe handles on a
//! separate simulated host.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::config::properties;
use headwater_client::shared::{BaseConfig, ClientThread};
use headwater_runtime::Runtime;
use headwater_runtime::sim::Node;
use headwater_runtime::sync::oneshot;

use crate::support::SingleNode;

/// Virtual time after which a test counts as stalled.
const TIME_LIMIT: Duration = Duration::from_secs(120);

const SINGLE_NODE: &[(&str, &str)] = &[
    ("offsets.topic.replication.factor", "1"),
    ("offsets.topic.num.partitions", "1"),
    ("transaction.state.log.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
    ("transaction.state.log.num.partitions", "1"),
];

pub struct ClientFixture {
    pub bench: Rc<SingleNode>,
    /// The runtime of the clients' machine.
    pub runtime: Runtime,
    pub base: BaseConfig,
}

/// Starts a simulated node with the settings `overrides`, and runs `test` on a simulated client
/// host.
pub fn play(
    seed: u64,
    overrides: &[(&str, &str)],
    test: impl AsyncFnOnce(ClientFixture) + 'static,
) {
    let bench = Rc::new(SingleNode::new(seed, &[SINGLE_NODE, overrides].concat()));
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let (machine, runtime, base) = add_machine(&bench, "application");
        let (done, is_done) = oneshot::channel();
        let scene = ClientFixture { bench: Rc::clone(&bench), runtime: runtime.clone(), base };
        runtime.spawn_detached("test", async move {
            test(scene).await;
            done.send(()).unwrap();
        });
        let outcome = bench.sim.driver().timeout(TIME_LIMIT, is_done).await;
        // Kill the client machine while the simulation still runs, because dropping a consumer
        // spawns a task.
        bench.sim.kill(machine);
        assert!(matches!(outcome, Ok(Ok(()))), "seed {seed}: the test did not finish");
    });
}

/// Adds a simulated client host. Returns the host, its runtime, and a configuration for clients
/// that run there and connect to the test broker.
pub fn add_machine(bench: &SingleNode, name: &str) -> (Node, Runtime, BaseConfig) {
    let machine = bench.sim.add_node(name, 1);
    let runtime = bench.sim.start(machine, |_| async {});
    let address = bench.server.address().to_string();
    let given = [("bootstrap.servers", address.as_str()), ("request.timeout.ms", "2000")];
    let base = BaseConfig::from_properties(&properties(given))
        .unwrap()
        .thread(&ClientThread::on(&runtime));
    (machine, runtime, base)
}

/// A handle to the task that crashes the node repeatedly. Its flag is true while the task runs.
pub struct Crashes(Rc<Cell<bool>>);

impl Crashes {
    pub fn is_running(&self) -> bool {
        self.0.get()
    }
}

impl ClientFixture {
    /// Kills the node or cuts its power at random moments, and starts it again each time.
    pub fn crash_repeatedly(&self, times: u32) -> Crashes {
        let bench = Rc::clone(&self.bench);
        let running = Rc::new(Cell::new(true));
        let crashes = Crashes(Rc::clone(&running));
        self.bench.sim.driver().spawn_detached("crashes", async move {
            for _ in 0..times {
                let random = bench.sim.random_u64();
                bench.sim.driver().sleep(Duration::from_millis(300 + random % 1_500)).await;
                if random.is_multiple_of(2) {
                    bench.server.kill()
                } else {
                    bench.server.power_loss()
                }
                bench.start().await;
            }
            running.set(false);
        });
        crashes
    }
}
