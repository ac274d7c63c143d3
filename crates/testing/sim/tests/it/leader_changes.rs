//! The native consumer while a partition's leader changes in quick succession.

use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::admin::{ElectionType, NewTopic};
use headwater_client::config::properties;
use headwater_client::{Admin, Consumer, Producer, Record};

use crate::three::{TOPIC, ThreeNodes};

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn an_election_during_the_validation_of_a_position_does_not_stall_the_consumer() {
    let three = ThreeNodes::new(1, &[]);
    three.create(NewTopic { assignments: [(0, vec![1, 2, 3])].into(), ..NewTopic::new(TOPIC) });
    three.sim.run_for(SECOND);

    let (sim, runtime, settings) = (three.sim.clone(), three.clients.clone(), three.client());
    let machine = sim.add_node("consumer", 1);
    let on_machine = sim.start(machine, |_| async {});
    let second_broker = three.nodes[1].node();
    let at_first = properties([
        ("bootstrap.servers", three.nodes[0].address().to_string().as_str()),
        ("auto.offset.reset", "earliest"),
    ]);

    three.sim.run_until(async move {
        let name = TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) };
        let admin = Admin::from_properties(&runtime, &settings).unwrap();
        let elect = async |replicas| {
            let order = vec![(name.clone(), Some(replicas))];
            admin.alter_partition_reassignments(order, true).await.unwrap().remove(0).1.unwrap();
            let partitions = Some(std::slice::from_ref(&name));
            let elected = admin.elect_leaders(ElectionType::Preferred, partitions).await;
            elected.unwrap().remove(0).1.unwrap();
            runtime.sleep(SECOND).await;
        };

        let producer = Producer::from_properties(&runtime, &settings).unwrap();
        let consumer = Consumer::from_properties(&on_machine, &at_first).unwrap();
        consumer.assign(vec![name.clone()]);
        producer.send(Record::new(TOPIC, "first")).await.unwrap();
        assert_eq!(consumer.poll(5 * SECOND).await.unwrap().len(), 1);

        // The validation with the second leader's epoch arrives after the next election.
        sim.set_link(machine, second_broker, false);
        elect(vec![2, 1, 3]).await;
        elect(vec![1, 2, 3]).await;
        sim.set_link(machine, second_broker, true);

        producer.send(Record::new(TOPIC, "second")).await.unwrap();
        assert_eq!(consumer.poll(15 * SECOND).await.unwrap().len(), 1);
    });
}
