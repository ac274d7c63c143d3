//! Runs one scenario on both runtime backends.

use headwater_runtime::sim::Sim;
use headwater_runtime::sync::oneshot;
use headwater_runtime::{RealConfig, RealGround, Runtime};
use std::future::Future;

/// The number of seeds for each simulated scenario.
const SEEDS: u64 = 15;

/// Runs a scenario on the real backend with two data cores.
pub fn on_real<F: Future>(scenario: impl Fn(Runtime) -> F) -> F::Output {
    RealGround::start(&RealConfig { data_cores: 2 }).unwrap().block_on(scenario)
}

/// Runs a scenario on a simulated node; returns its output and the trace hash.
pub fn on_sim<F>(seed: u64, scenario: impl Fn(Runtime) -> F) -> (F::Output, u64)
where
    F: Future + 'static,
    F::Output: 'static,
{
    let sim = Sim::new(seed);
    let node = sim.add_node("node", 2);
    let (sender, receiver) = oneshot::channel();
    sim.start(node, |runtime| {
        let scenario = scenario(runtime);
        async move { assert!(sender.send(scenario.await).is_ok()) }
    });
    let output = sim.run_until(receiver).unwrap();
    (output, sim.trace_hash())
}

/// Runs a scenario on the real backend, and on the simulated one with several seeds.
pub fn on_both<F>(scenario: impl Fn(Runtime) -> F)
where
    F: Future<Output = ()> + 'static,
{
    for seed in 0..SEEDS {
        on_sim(seed, &scenario);
    }
    on_real(scenario);
}
