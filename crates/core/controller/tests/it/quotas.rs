//! Tests the controller mutation quota: requests that exceed a client's quota, and changes to the
//! quota.

use headwater_controller::{AlterClientQuotas, Bootstrap, DeleteTopics, MutatingClient, OfClient};
use headwater_metadata::MetadataVersion;
use headwater_protocol::messages::alter_client_quotas_request::{
    AlterClientQuotasRequest, EntityData, EntryData, OpData,
};
use headwater_protocol::messages::create_partitions_request::{
    CreatePartitionsRequest, CreatePartitionsTopic,
};
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_protocol::messages::delete_topics_request::DeleteTopicsRequest;

use crate::laws;
use crate::world::{World, config};

const EXCEEDED: i16 = 89;

fn world(pairs: &[(&str, &str)]) -> World {
    let mut world = World::new(config(1, true, pairs));
    world.activate(Bootstrap::new(
        MetadataVersion::DEFAULT,
        &Default::default(),
        &Default::default(),
    ));
    world.start_broker(1);
    let entity =
        vec![EntityData { entity_type: "user".to_owned(), entity_name: Some("u".to_owned()) }];
    let ops =
        vec![OpData { key: "controller_mutation_rate".to_owned(), value: 1.0, remove: false }];
    let request =
        AlterClientQuotasRequest { entries: vec![EntryData { entity, ops }], validate_only: false };
    let decision = world.run(AlterClientQuotas { request, ..AlterClientQuotas::default() });
    assert_eq!((decision.answer.entries[0].error_code, decision.records.len()), (0, 1));
    world
}

fn by<O>(user: &str, knows_refusal: bool, operation: O) -> OfClient<O> {
    OfClient {
        operation,
        client: MutatingClient { user: user.to_owned(), client_id: "c".to_owned(), knows_refusal },
    }
}

fn creation(name: &str, num_partitions: i32) -> CreateTopicsRequest {
    let topic = CreatableTopic {
        name: name.to_owned(),
        num_partitions,
        replication_factor: 1,
        ..CreatableTopic::default()
    };
    CreateTopicsRequest { topics: vec![topic], ..CreateTopicsRequest::default() }
}

/// Creates a topic as `user`. Returns the error code and the throttle time.
fn create(
    world: &mut World,
    user: &str,
    knows_refusal: bool,
    name: &str,
    partitions: i32,
) -> (i16, i32) {
    let answer = world.run(by(user, knows_refusal, creation(name, partitions))).answer;
    (answer.topics[0].error_code, answer.throttle_time_ms)
}

#[test]
fn e4_mutations_beyond_a_quota_are_rejected_until_the_bucket_refills() {
    let mut world = world(&[]);
    // The quota's token bucket starts with eleven seconds' worth of tokens, so the first request is
    // not throttled.
    assert_eq!(create(&mut world, "u", true, "a", 16), (0, 0));
    assert_eq!(create(&mut world, "u", true, "b", 1), (EXCEEDED, 5_000));
    assert_eq!(create(&mut world, "v", true, "c", 100), (0, 0), "another user has no quota");
    assert_eq!(create(&mut world, "u", true, "a", 1), (36, 0), "what is wrong is told first");
    let topics = vec![CreatePartitionsTopic { name: "a".to_owned(), count: 17, assignments: None }];
    let more = CreatePartitionsRequest { topics, ..CreatePartitionsRequest::default() };
    let answer = world.run(by("u", true, more)).answer;
    assert_eq!((answer.results[0].error_code, answer.throttle_time_ms), (EXCEEDED, 5_000));
    let request =
        DeleteTopicsRequest { topic_names: vec!["a".to_owned()], ..DeleteTopicsRequest::default() };
    let delete = DeleteTopics { request, version: 5 };
    let refused = world.run(by("u", true, delete.clone()));
    assert_eq!((refused.answer.responses[0].error_code, refused.records.len()), (EXCEEDED, 0));
    // With an older API version, a request that exceeds the quota succeeds and gets a throttle
    // time.
    assert_eq!(create(&mut world, "u", false, "d", 1), (0, 6_000));
    world.now_ms += 6_000;
    assert_eq!(world.run(by("u", true, delete)).answer.responses[0].error_code, 0);
    laws::replay(&world);
}

#[test]
fn quotas_that_are_not_enforced_refuse_nothing() {
    let mut world = world(&[("headwater.not.enforced", "client.quotas")]);
    assert_eq!(create(&mut world, "u", true, "a", 100), (0, 0));
    assert_eq!(create(&mut world, "u", true, "b", 100), (0, 0));
}
