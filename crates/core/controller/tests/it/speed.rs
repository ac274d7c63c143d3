//! Measures how long the controller takes to handle the largest request. The time limit is
//! generous, so that it detects a complexity regression but tolerates a slow machine. `cargo test
//! --release -p headwater-controller speed -- --nocapture` prints the timings.

use headwater_base::Offset;
use headwater_controller::{Bootstrap, Context};
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_testkit::CpuTimer;

use crate::world::{World, config};

/// The most partitions that one CreateTopics request can create: Kafka's limit of 10,000 metadata
/// records, less the topic record.
const PARTITIONS: i32 = 9_999;

#[test]
#[allow(clippy::print_stdout)]
fn partitions_cost_the_same_in_a_large_cluster() {
    let mut world = World::new(config(1, true, &[]));
    world.activate(Bootstrap::default());
    world.start_broker(1);

    let mut controller = world.controller;
    let mut offset = world.log.len() as i64;
    let each =
        |began: CpuTimer| began.elapsed().as_nanos() as f64 / 1_000.0 / f64::from(PARTITIONS);
    let mut worst = 0.0f64;

    for topic in 0..10 {
        let topics = vec![CreatableTopic {
            name: format!("topic{topic}"),
            num_partitions: PARTITIONS,
            replication_factor: 1,
            ..CreatableTopic::default()
        }];
        let request = CreateTopicsRequest { topics, ..CreateTopicsRequest::default() };
        let context = Context { now_ms: 0, next_offset: Offset(offset), random: [topic, topic] };

        let began = CpuTimer::start();
        let decision = controller.decide(&context, &request);
        let decided = each(began);
        assert_eq!(decision.answer.topics[0].error_code, 0);
        assert_eq!(decision.records.len(), 10_000);

        // Hold a second reference to the metadata image while the records are applied, as a broker
        // does.
        let image = controller.image().clone();
        let began = CpuTimer::start();
        for record in &decision.records {
            controller.apply(Offset(offset), record).expect("can be applied");
            offset += 1;
        }
        let applied = each(began);
        drop(image);

        println!(
            "{}: microseconds for each partition: decide {decided:.2}, apply {applied:.2}",
            topic + 1
        );
        worst = worst.max(decided + applied);
    }

    assert!(worst < 500.0, "{worst} microseconds for a partition");
}
