//! Short-lived topics: created, written to, deleted, recreated under the same name, and given more
//! partitions.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_runtime::Random;

use super::producer::{Plan, Producer};
use super::topics::{NewTopic, create, delete, grow};
use super::{Stage, Switch, Topic};
use crate::client::Client;

/// The number of topic names that the workload uses.
const ROUNDS: u32 = 6;

/// Repeatedly creates, fills, deletes and expands topics, for `ROUNDS` rounds or until the workload
/// is stopped. Topics that still exist are added to `kept`.
pub async fn churn(
    client: Client,
    switch: Switch,
    first_producer: u32,
    kept: Rc<RefCell<Vec<Topic>>>,
) {
    let mut random = Random::new(client.runtime.random_u64());
    let mut producer = first_producer;

    for round in 0..ROUNDS {
        if switch.stage() != Stage::Running {
            return;
        }

        let configs =
            BTreeMap::from([("file.delete.delay.ms".to_owned(), random.below(100).to_string())]);
        let new = NewTopic {
            name: format!("passing{round}"),
            partitions: 1 + random.below(3) as i32,
            configs,
        };
        let Some(mut topic) = create(&client, &switch, &new).await else { return };

        while random.chance(2) {
            fill(&client, producer, &topic).await;
            producer += 1;
            if !delete(&client, &switch, &topic).await {
                return;
            }
            match create(&client, &switch, &new).await {
                Some(again) => topic = again,
                None => return,
            }
        }

        if random.chance(2) {
            // Add partitions while a producer writes to the existing ones.
            let writer = client.clone();
            let number = producer;
            let before = topic.clone();
            let writing = async move { fill(&writer, number, &before).await };
            let writing = client.runtime.spawn_local("writer of a growing topic", writing);
            producer += 1;
            let count = topic.partitions + 1 + random.below(3) as i32;
            let grown = grow(&client, &switch, &mut topic, count).await;
            let _ = writing.await;
            if !grown {
                return;
            }
        }

        fill(&client, producer, &topic).await;
        producer += 1;
        kept.borrow_mut().push(topic);
        client.pause(Duration::from_millis(100)).await;
    }
}

/// Runs an idempotent producer briefly, to write a few batches to a short-lived topic.
async fn fill(client: &Client, number: u32, topic: &Topic) {
    let plan = Plan {
        number,
        idempotent: true,
        without_sequences: false,
        version: 13,
        max_under_way: 5,
        max_records: 10,
        think: Duration::ZERO,
        max_batches: 4,
    };
    let switch = Switch::default();
    let producer = Producer::new(client.clone(), plan, switch.clone(), std::slice::from_ref(topic));
    let producing = client.runtime.spawn_local("producer of a short-lived topic", producer.run());
    client.pause(Duration::from_millis(30)).await;
    switch.set(Stage::Finishing);
    let _ = producing.await;
}
