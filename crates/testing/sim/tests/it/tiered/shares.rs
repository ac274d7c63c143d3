//! Tests share groups that consume records from remote storage.

use std::cell::Cell;

use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use headwater_protocol::messages::share_fetch_request::{
    AcknowledgementBatch, FetchPartition, FetchTopic, ShareFetchRequest,
};
use headwater_protocol::messages::share_fetch_response::ShareFetchResponse;
use headwater_protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use headwater_protocol::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse;
use headwater_share::AcknowledgeType;

use super::fixture::{FILLED, TASK_INTERVAL, Tiered, numbers};
use crate::three::TOPIC;

const GROUP: &str = "workers";
const MEMBER: &str = "member";
const DEAD_LETTERS: &str = "dlq.t";
const REJECTED: [i64; 3] = [3, 27, 52];

fn join(tiered: &Tiered) {
    let request =
        FindCoordinatorRequest { coordinator_keys: vec![GROUP.to_owned()], ..Default::default() };
    let _: FindCoordinatorResponse = tiered.send(TOPIC, 4, request);
    let epoch = Cell::new(0);
    tiered.three.until(|three| {
        three.sim.run_for(TASK_INTERVAL);
        let request = ShareGroupHeartbeatRequest {
            group_id: GROUP.to_owned(),
            member_id: MEMBER.to_owned(),
            member_epoch: epoch.get(),
            rack_id: None,
            subscribed_topic_names: Some(vec![TOPIC.to_owned()]),
        };
        let response: ShareGroupHeartbeatResponse = tiered.send("__consumer_offsets", 1, request);
        epoch.set(response.member_epoch);
        response.assignment.is_some_and(|it| !it.topic_partitions.is_empty())
    });
}

fn acknowledge(&(offset, _): &(i64, i64)) -> AcknowledgementBatch {
    let kind =
        if REJECTED.contains(&offset) { AcknowledgeType::Reject } else { AcknowledgeType::Accept };
    AcknowledgementBatch {
        first_offset: offset,
        last_offset: offset,
        acknowledge_types: vec![kind as i8],
    }
}

#[test]
fn remote_records_are_delivered_and_copied_into_dead_letters() {
    let tiered = Tiered::new(&[2], 1);
    // Produce more data than the remote read cache holds, so that dead-lettering must download the
    // rejected records again.
    FILLED.for_each(|number| tiered.produce_sized(TOPIC, number, 750));
    tiered.await_local_start(&[2], 54);

    tiered.create_topic(DEAD_LETTERS, &[3], &[("errors.deadletterqueue.group.enable", "true")]);
    let settings = [
        ("share.auto.offset.reset", "earliest"),
        ("errors.deadletterqueue.topic.name", DEAD_LETTERS),
        ("errors.deadletterqueue.copy.record.enable", "true"),
    ];
    tiered.configure(ConfigResource::new(ResourceType::Group, GROUP), &settings);
    join(&tiered);

    let client = tiered.client(TOPIC);
    let topic_id = tiered.replica(2, TOPIC).id.topic_id;
    tiered.three.sim.run_until(async move {
        let mut connection = client.connect().await.unwrap();
        let mut epochs = 0..100;
        let mut fetch = async |acknowledgement_batches| {
            let partitions = vec![FetchPartition { acknowledgement_batches, ..Default::default() }];
            let request = ShareFetchRequest {
                group_id: Some(GROUP.to_owned()),
                member_id: Some(MEMBER.to_owned()),
                share_session_epoch: epochs.next().expect("the records arrive within 100 fetches"),
                max_wait_ms: 500,
                min_bytes: 1,
                max_records: 100,
                batch_size: 100,
                topics: vec![FetchTopic { topic_id, partitions }],
                ..Default::default()
            };
            let response: ShareFetchResponse = connection.ask(2, &request).await.unwrap();
            response
                .responses
                .iter()
                .flat_map(|it| &it.partitions)
                .flat_map(|it| numbers(&it.records))
                .collect::<Vec<_>>()
        };

        let mut delivered = Vec::new();
        while delivered.len() < FILLED.count() {
            delivered.extend(fetch(Vec::new()).await);
        }
        assert_eq!(delivered, Vec::from_iter(FILLED.zip(FILLED)));
        assert_eq!(fetch(delivered.iter().map(acknowledge).collect()).await, []);
    });

    tiered.three.until(|_| tiered.stored_records(3, DEAD_LETTERS) >= 3);
    tiered.assert_reads(DEAD_LETTERS, REJECTED);
}
