//! Tests the share coordinator's inter-broker APIs: merging of offset ranges, and fencing by state
//! epoch and leader epoch.

use headwater_base::Uuid;
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::{
    delete_share_group_state_request as delete, initialize_share_group_state_request as initialize,
    read_share_group_state_request as read, read_share_group_state_summary_request as summary,
    write_share_group_state_request as write,
};

use super::share_groups::ask;
use super::target::Target;

const GROUP: &str = "stored";

/// The topic id and partition index of the share partition that a test request addresses.
#[derive(Clone, Copy)]
struct Key(Uuid, i32);

pub fn chapter(target: &mut Target) {
    let key = Key(target.topic_id("queue"), 0);
    let coordinator_keys = vec![format!("{GROUP}:{}:0", key.0)];
    ask(
        target,
        "a share partition",
        6,
        &FindCoordinatorRequest { key_type: 2, coordinator_keys, ..Default::default() },
    );

    key.read(target, "not initialized", 1);
    key.write(target, "not initialized", 1, (1, 1), &[]);

    key.initialize(target, "at offset 10", 5, 10);
    key.read(target, "initialized", 2);
    key.write(target, "two ranges", 0, (5, 2), &[(10, 19, 0, 1), (30, 39, 2, 1)]);
    key.write(target, "overlapping ranges", 1, (5, 2), &[(15, 32, 4, 2), (12, 13, 2, 1)]);
    key.read(target, "merged, by a new leader", 3);

    key.read(target, "an old leader", 2);
    key.write(target, "an old leader", 1, (5, 2), &[]);
    key.write(target, "an old state epoch", 1, (4, 3), &[]);
    key.initialize(target, "an old state epoch", 4, 0);

    key.delete(target, "initialized");
    key.read(target, "deleted", 3);
    key.delete(target, "deleted");

    for (name, key) in
        [("an unknown topic", Key(Uuid(77), 0)), ("an unknown partition", Key(key.0, 9))]
    {
        key.initialize(target, name, 1, 0);
        key.delete(target, name);
    }
    ask(
        target,
        "no topics",
        0,
        &read::ReadShareGroupStateRequest { group_id: GROUP.to_owned(), topics: Vec::new() },
    );
}

impl Key {
    fn initialize(self, target: &mut Target, name: &str, state_epoch: i32, start_offset: i64) {
        let partitions =
            vec![initialize::PartitionData { partition: self.1, state_epoch, start_offset }];
        let topics = vec![initialize::InitializeStateData { topic_id: self.0, partitions }];
        ask(
            target,
            name,
            0,
            &initialize::InitializeShareGroupStateRequest { group_id: GROUP.to_owned(), topics },
        );
    }

    /// Sends ReadShareGroupState for this share partition, and then ReadShareGroupStateSummary in
    /// versions 0 and 1.
    fn read(self, target: &mut Target, name: &str, leader_epoch: i32) {
        let (Key(topic_id, partition), group_id) = (self, GROUP.to_owned());
        let topics = vec![read::ReadStateData {
            topic_id,
            partitions: vec![read::PartitionData { partition, leader_epoch }],
        }];
        ask(
            target,
            name,
            0,
            &read::ReadShareGroupStateRequest { group_id: group_id.clone(), topics },
        );
        let partitions = vec![summary::PartitionData { partition, leader_epoch }];
        let topics = vec![summary::ReadStateSummaryData { topic_id, partitions }];
        let request = summary::ReadShareGroupStateSummaryRequest { group_id, topics };
        (0..=1).for_each(|version| ask(target, name, version, &request));
    }

    fn write(
        self,
        target: &mut Target,
        name: &str,
        version: i16,
        epochs: (i32, i32),
        batches: &[(i64, i64, i8, i16)],
    ) {
        let batch =
            |&(first_offset, last_offset, delivery_state, delivery_count): &(i64, i64, i8, i16)| {
                write::StateBatch { first_offset, last_offset, delivery_state, delivery_count }
            };
        let partition = write::PartitionData {
            partition: self.1,
            state_epoch: epochs.0,
            leader_epoch: epochs.1,
            start_offset: 11,
            delivery_complete_count: 7,
            state_batches: batches.iter().map(batch).collect(),
        };
        let topics = vec![write::WriteStateData { topic_id: self.0, partitions: vec![partition] }];
        ask(
            target,
            name,
            version,
            &write::WriteShareGroupStateRequest { group_id: GROUP.to_owned(), topics },
        );
    }

    fn delete(self, target: &mut Target, name: &str) {
        let partitions = vec![delete::PartitionData { partition: self.1 }];
        let topics = vec![delete::DeleteStateData { topic_id: self.0, partitions }];
        ask(
            target,
            name,
            0,
            &delete::DeleteShareGroupStateRequest { group_id: GROUP.to_owned(), topics },
        );
    }
}
