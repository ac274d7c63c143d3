//! The test script command `in-sync`, which sends an AlterPartition request to the controller and
//! formats the response as text.

use headwater_base::{NodeId, PartitionIndex, Uuid};
use headwater_controller::Decision;
use headwater_protocol::messages::alter_partition_request::{
    AlterPartitionRequest, BrokerState, PartitionData, TopicData,
};

use crate::requests::{error, flag, number, value};
use crate::scripts::epoch;
use crate::world::World;

/// Runs a test script command as an AlterPartition request. The syntax is
/// `in-sync LEADER [epoch=N]`, then lines `TOPIC PARTITION BROKER[:EPOCH],… [leader-epoch=N]
/// [partition-epoch=N] [recovering]`. Omitted values default to the controller's state.
pub fn run(world: &mut World, command: &[Vec<String>]) -> Decision<Vec<String>> {
    let broker_id = number(&command[0][1]);
    let broker_epoch = epoch(world, &command[0], broker_id);
    let topics = command[1..].iter().map(|words| asked(world, words)).collect();
    world.run(AlterPartitionRequest { broker_id, broker_epoch, topics }).map(|response| {
        let partitions = response.topics.iter().flat_map(|topic| &topic.partitions).map(|it| {
            let index = it.partition_index;
            let code = error(it.error_code, &None);
            let isr = it.isr.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
            let registered = format!(
                " leader={} isr={isr} epochs={}/{} recovery={}",
                it.leader_id, it.leader_epoch, it.partition_epoch, it.leader_recovery_state
            );
            format!(
                "{index}: {code}{}",
                if it.error_code == 0 { registered } else { String::new() }
            )
        });
        std::iter::once(error(response.error_code, &None)).chain(partitions).collect()
    })
}

fn asked(world: &World, words: &[String]) -> TopicData {
    let topic_id = world.ids.get(&words[0]).copied().unwrap_or(Uuid(9));
    let partition_index = number(&words[1]);
    let topics = &world.controller.image().topics;
    let known = topics.partition(topic_id, PartitionIndex(partition_index));
    let member = |text: &str| {
        let (id, epoch) =
            text.split_once(':').map_or((text, None), |(id, epoch)| (id, Some(epoch)));
        let broker_id = number(id);
        let known =
            || world.controller.broker_epochs().get(&NodeId(broker_id)).copied().unwrap_or(-1);
        BrokerState { broker_id, broker_epoch: epoch.map_or_else(known, number) }
    };
    let epochs = known.map_or((0, 0), |known| (known.leader_epoch.0, known.partition_epoch));
    let partition = PartitionData {
        partition_index,
        leader_epoch: value(words, "leader-epoch").map_or(epochs.0, number),
        partition_epoch: value(words, "partition-epoch").map_or(epochs.1, number),
        new_isr_with_epochs: words[2]
            .split(',')
            .filter(|text| !text.is_empty())
            .map(member)
            .collect(),
        leader_recovery_state: i8::from(flag(words, "recovering")),
        ..PartitionData::default()
    };
    TopicData { topic_id, partitions: vec![partition] }
}
