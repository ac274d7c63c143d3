//! A power loss may drop records that were acknowledged from memory, but no later record may
//! survive them.

use std::time::Duration;

use headwater_sim::server::Phase;

use crate::support::SingleNode;

/// Recovery must leave no offset gap if a second power loss interrupts startup. The boot id is
/// stored only when startup completes, so the next startup finds none.
#[test]
fn an_interrupted_start_leaves_no_records_after_lost_ones() {
    let mut lost = 0;
    for seed in 0..40 {
        let bench = SingleNode::new(seed, &[]);
        let sim = bench.sim.clone();
        lost += sim.run_until(async move {
            bench.start().await;
            let topic = bench
                .topic_with("t", &[("headwater.acks.all", "memory"), ("segment.ms", "5")])
                .await;
            for _ in 0..20 {
                bench.write(&topic, "key").await;
                bench.client.runtime.sleep(Duration::from_millis(6)).await;
            }
            bench.server.power_loss();
            bench.server.start(|_, _| async {});
            bench.sim.driver().sleep(Duration::from_millis(1)).await;
            assert_eq!(bench.server.phase(), Phase::Starting);
            bench.power_cycle().await;
            let offsets = bench.offsets(&topic).await;
            assert!(
                offsets.iter().copied().eq(0..offsets.len() as i64),
                "seed {seed}: {offsets:?}"
            );
            20 - offsets.len()
        });
    }
    assert!(lost > 0, "no power loss took anything");
}
