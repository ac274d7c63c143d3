//! The simulation's transactional workload. Producers of both transaction protocol versions commit,
//! abort, stall for too long and return as zombies, and include a group's offsets in their
//! transactions. Consumers read at both isolation levels.
//!
//! Several producers share a transactional id and fence each other. A transaction writes to some
//! partitions of one topic, and commits its own number as the offset of its id's group.

mod last_committed;
mod producer;
mod reader;
mod requests;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_runtime::{Random, TaskHandle};

use super::topics::{NewTopic, create};
use super::{Stage, Switch, Topic};
use crate::client::Client;

pub use last_committed::last_committed;

/// The parameters of the transactional workload.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The number of transactional ids.
    pub ids: u32,
    /// The number of producers per transactional id.
    pub producers: u32,
    /// The finalized level of `transaction.version`; below 2, all clients use the protocol from
    /// before KIP-890.
    pub level: i16,
    /// Requests sent on an abandoned connection may arrive much later.
    pub late_requests: bool,
    /// Whether the simulation makes the wall clock jump, which affects transaction timeouts.
    pub clock_jumps: bool,
    /// Internal topics that are created before the first FindCoordinator.
    pub internal_topics: Vec<NewTopic>,
    /// The topic that transactions write to.
    pub topic: NewTopic,
}

impl Plan {
    /// Chooses random parameters for a run without late requests or clock jumps.
    pub fn roll(random: &mut Random) -> Self {
        let mut configs = BTreeMap::new();
        let mut set = |name: &str, value: u64| configs.insert(name.to_owned(), value.to_string());
        if random.chance(2) {
            set("internal.segment.bytes", 16_000 + random.below(30_000));
        }
        if random.chance(4) {
            set("segment.ms", 5 + random.below(100));
        }
        let topic = NewTopic {
            name: "transactional".to_owned(),
            partitions: 1 + random.below(3) as i32,
            configs,
        };
        let states = random.chance(2).then(|| transaction_topic(random));
        Self {
            ids: 1 + random.below(4) as u32,
            producers: if random.chance(3) { 2 } else { 1 },
            level: if random.chance(4) { 0 } else { 2 },
            late_requests: false,
            clock_jumps: false,
            internal_topics: states.into_iter().collect(),
            topic,
        }
    }
}

/// A pre-created `__transaction_state` topic whose segments fill up and are compacted quickly.
fn transaction_topic(random: &mut Random) -> NewTopic {
    let configs = [
        ("cleanup.policy", "compact".to_owned()),
        ("internal.segment.bytes", (2_000 + random.below(10_000)).to_string()),
        ("min.cleanable.dirty.ratio", format!("0.{}", random.below(9))),
        ("file.delete.delay.ms", random.below(100).to_string()),
    ];
    let configs = configs.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    NewTopic {
        name: "__transaction_state".to_owned(),
        partitions: 1 + random.below(3) as i32,
        configs,
    }
}

/// Runs transactional producers and their readers until the workload is stopped. Sets `written` to
/// the topic that they write to.
pub async fn transactions(
    client: Client,
    switch: Switch,
    plan: Plan,
    written: Rc<RefCell<Option<Topic>>>,
) {
    for topic in &plan.internal_topics {
        if create(&client, &switch, topic).await.is_none() {
            return;
        }
    }
    let Some(topic) = create(&client, &switch, &plan.topic).await else { return };
    *written.borrow_mut() = Some(topic.clone());

    let mut random = Random::new(client.runtime.random_u64());
    let mut tasks: Vec<TaskHandle<()>> = Vec::new();
    for id in 0..plan.ids {
        for _ in 0..plan.producers {
            let plan = producer::Plan::roll(&mut random, id, &plan);
            let producer =
                producer::Producer::new(client.clone(), plan, switch.clone(), topic.clone());
            tasks.push(client.runtime.spawn_local("transactional producer", producer.run()));
        }
    }
    for isolation_level in [0, 1, 1] {
        let reading =
            reader::follow(client.clone(), switch.clone(), topic.clone(), isolation_level);
        tasks.push(client.runtime.spawn_local("transactional reader", reading));
    }

    let mut ids: Vec<u32> = (0..plan.ids).collect();
    while switch.stage() == Stage::Running {
        // Ignore a failed OffsetFetch; the next iteration retries it.
        let _ = requests::fetch_offsets(&client, &topic, &ids).await;
        // Rotate the ids so that every coordinator is queried: in a cluster, OffsetFetch goes to
        // the first group's coordinator.
        ids.rotate_left(1);
        client.pause(Duration::from_millis(60)).await;
    }

    for task in tasks {
        let _ = task.await;
    }
}
