//! Tests offset-preserving mirroring (`mirror --exact`) and the final switch-over to the target
//! cluster.

use headwater_client::Record;
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_protocol::ApiKey;
use headwater_protocol::messages::describe_configs_request::{
    DescribeConfigsRequest, DescribeConfigsResource,
};
use headwater_protocol::messages::describe_configs_response::DescribeConfigsResponse;
use headwater_testkit::wait_until;

use super::{AUTHORIZER, Node, exits, numbers};
use crate::client::Client;
use crate::membership::{User, says};

#[track_caller]
pub(super) fn mirror(user: &User, code: i32, flags: &str) -> String {
    exits(user, code, &format!("mirror --from HOST:9092 --to HOST:9093 --exact {flags}"))
}

#[test]
fn a_switch_over_keeps_offsets_groups_settings_and_acls() {
    let user = User::with_own_address();
    let [source, target] = [9092, 9093]
        .map(|port| Node::start(&user, port, &[AUTHORIZER, "super.users=User:ANONYMOUS"]));
    source.create("orders", &["message.timestamp.type=LogAppendTime"]);
    source.fill_with_gaps();
    source.commit("billing", "orders", 5);
    source.ok("kafka-acls --add --allow-principal User:ann --operation Write --topic orders");
    says(&mirror(&user, 0, "--until-ready --verify"), &["orders-0: 8 records are equal."]);
    target.assert_has_gaps();
    assert_eq!(target.committed("billing", "orders"), 5.into());
    target.commit("billing", "orders", 14);

    source.transact(async |runtime, _| {
        let mut producer = source.transactional(runtime, "late").await?;
        let open = producer.begin().await?;
        open.send(Record::new("orders", "14")).await?;
        let refusal = mirror(&user, 1, "--switch --execute");
        says(
            &refusal,
            &["open transaction at offset 14", "Group billing is ahead in the target", "User:ann"],
        );
        open.commit().await
    });
    wait_until("the marker is written", || source.extent("orders") == [3, 16]);
    says(&mirror(&user, 1, "--verify"), &["3..16 in the source, and 3..14 in the target"]);
    says(&mirror(&user, 0, "--switch --execute"), &["ids are not copied: late, writer.", "Flink"]);
    assert_eq!(target.committed("billing", "orders"), 5.into());
    target.fill("orders", 16..17);
    assert_eq!(target.values_from("orders", 14), ["14", "16"]);
    says(&target.ok("kafka-configs --describe --topic orders"), &["LogAppendTime"]);
    user.until("kafka-acls --list --bootstrap-server HOST:9093", "User:ann");
    assert!(!target.ok("groups").contains("mirror"));

    target.commit("billing", "orders", 17);
    mirror(&user, 0, "--switch --execute");
    assert_eq!(target.committed("billing", "orders").offset, 17);
    source.fill("orders", 0..1);
    says(
        &mirror(&user, 1, "--until-ready"),
        &["promoted at offset 16, but the source now ends at 17"],
    );
    says(&mirror(&user, 1, "--switch --acls skip"), &["already promoted", "now ends at 17"]);
}

/// The overrides of `orders` that DescribeConfigs reports to a client library.
fn overrides(node: Node<'_>, library: &str, include_synonyms: bool) -> Vec<String> {
    const TOPIC_RESOURCE: i8 = 2;
    const DYNAMIC_TOPIC_CONFIG: i8 = 1;

    let resources = vec![DescribeConfigsResource {
        resource_type: TOPIC_RESOURCE,
        resource_name: "orders".to_owned(),
        configuration_keys: None,
    }];
    let request = DescribeConfigsRequest { resources, include_synonyms, ..Default::default() };

    let mut client = Client::connect(format!("{}:{}", node.user.host, node.port).parse().unwrap());
    client.identify(library);
    let mut response: DescribeConfigsResponse = client.call(ApiKey::DescribeConfigs, 4, &request);

    let entries = response.results.remove(0).configs.into_iter();
    entries.filter(|it| it.config_source == DYNAMIC_TOPIC_CONFIG).map(|it| it.name).collect()
}

#[test]
fn the_deletion_protection_outlasts_tools_and_reaches_each_copy() {
    const SETTING: &str = "headwater.delete.protection";
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.create("orders", &[]);
    source.fill_with_gaps();
    source.ok("backup unprotected");
    let moment = super::history::this_moment();

    source.ok(&format!("topics config orders {SETTING}=true"));
    assert!(overrides(source, "apache-kafka-java", false).is_empty());
    remove_overrides(source);
    source.ok(&format!("restore unprotected --state-of {moment} --only settings --execute"));
    assert_eq!(overrides(source, "apache-kafka-java", true), [SETTING]);

    // Both copies have to delete the records before offset 3.
    source.ok("backup saved");
    let restored = Node::start(&user, 9094, &[]);
    restored.ok("restore saved --execute");
    mirror(&user, 0, "--until-ready");
    mirror(&user, 0, "--switch --execute");

    for copy in [restored, target] {
        assert_eq!(copy.extent("orders"), [3, 14]);
        says(&copy.exits(1, "topics delete orders"), &["is protected against deletion"]);
    }
}

/// Removes the overrides of `orders` as tools that manage topics do: Strimzi's Topic Operator
/// deletes those that DescribeConfigs reports, and others replace all with AlterConfigs.
fn remove_overrides(node: Node<'_>) {
    for name in overrides(node, "apache-kafka-java", false) {
        node.ok(&format!("topics config orders --unset {name}"));
    }

    let topic = ConfigResource::new(ResourceType::Topic, "orders");
    node.client(async |_, admin| {
        admin.alter_configs(vec![(topic, Vec::new())], false).await.remove(0).1
    });
    node.user.wait_for_metadata(node.port..=node.port);
}

#[test]
fn a_tool_that_manages_topics_leaves_the_state_of_a_copy() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.create("orders", &["retention.ms=86400000"]);
    source.fill("orders", 0..3);
    mirror(&user, 0, "--until-ready");

    remove_overrides(target);
    let unset = "topics config orders --unset headwater.copy --unset headwater.copy.origin";
    says(&target.exits(1, unset), &["headwater.copy.origin cannot be deleted"]);
    source.fill("orders", 3..5);
    assert!(!mirror(&user, 0, "--switch --execute").contains("Transactional ids"));
    assert_eq!(target.values("orders"), numbers(0..5));

    remove_overrides(target);
    let origin = format!("headwater.copy.origin={}:5", source.topic_id("orders"));
    for tool in ["kafka-configs", "kafka-topics"] {
        let described = target.ok(&format!("{tool} --describe --topic orders"));
        assert!(described.contains(&origin) && !described.contains("retention.ms"), "{described}");
    }

    // These are the requests of every release's `backup`, and of Kafka's `kafka-configs`.
    assert_eq!(overrides(target, "headwater", false), ["headwater.copy.origin"]);
    assert_eq!(overrides(target, "apache-kafka-java", true), ["headwater.copy.origin"]);
    assert!(overrides(target, "librdkafka", true).is_empty());

    target.ok("topics config orders headwater.copy.origin=");
    target.ok(unset);
}

#[test]
fn no_copy_is_marked_while_a_broker_is_stopped() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.fill("early", 0..1);
    mirror(&user, 0, "--until-ready");
    user.ok("start --background --services off --data second --listen HOST:9094 --join HOST:9093");
    let brokers =
        "kafka-cluster list-endpoints --include-fenced-brokers --bootstrap-server HOST:9093";
    user.wait_for_metadata(9093..=9094);
    user.ok("stop second");
    user.until(brokers, " fenced");
    for topic in ["early", "late"] {
        source.fill(topic, 1..2);
    }
    says(
        &mirror(&user, 1, "--until-ready"),
        &["Topic late is not mirrored", "broker 2 is stopped"],
    );
    assert_eq!(target.values("early"), numbers(0..2));
    source.ok("backup saved --topic late");
    says(&target.ok("restore saved"), &["Offsets are translated, because broker 2 is stopped"]);
    says(&target.exits(1, "restore saved --execute"), &["--allow-stopped-brokers"]);
    target.ok("restore saved --execute --allow-stopped-brokers");
}

#[test]
fn a_share_group_with_a_backlog_repeats_nothing() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    let work = "kafka-console-share-consumer --topic jobs --group workers --timeout-ms 60000 \
                --max-messages";
    source
        .ok("kafka-configs --alter --group workers --add-config share.auto.offset.reset=earliest");
    source.fill("jobs", 0..5);
    source.ok(&format!("{work} 5"));
    user.until(
        "kafka-share-groups --bootstrap-server HOST:9092 --describe --state --group workers",
        "Empty",
    );
    source.fill("jobs", 5..8);
    let lag = || {
        source
            .client(async |_, admin| {
                admin.list_share_group_offsets("workers", None).await?.remove(0).1
            })?
            .lag
    };
    headwater_testkit::eventually(lag, Some(3));
    mirror(&user, 0, "--switch --execute");
    assert_eq!(target.ok(&format!("{work} 1")).lines().next(), Some("5"));
}

#[test]
fn schemas_are_added_to_those_of_the_target_unless_they_conflict() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    let value = |subject: &str, id: i32| format!(r#"{{"id":{id},"schema":"{subject}"}}"#);
    let schema = |(subject, id): (&str, i32)| {
        let key = format!(r#"{{"keytype":"SCHEMA","subject":"{subject}","version":1,"magic":1}}"#);
        Record::new("_schemas", value(subject, id)).with_key(key)
    };
    source.send("none", [("both", 1), ("old", 2)].map(schema));
    target.send("none", [("both", 1), ("new", 3)].map(schema));
    says(&mirror(&user, 0, "--until-ready"), &["lacks 1 of the source's schemas"]);
    mirror(&user, 0, "--switch --execute");
    source.send("none", [schema(("late", 3))]);
    says(&mirror(&user, 1, "--switch --execute"), &["id 3 of version 1 of late is another schema"]);
    assert_eq!(target.values("_schemas"), [value("both", 1), value("new", 3), value("old", 2)]);
}

#[test]
fn schemas_that_the_user_may_not_read_are_reported() {
    let user = User::with_own_address();
    let settings = [
        AUTHORIZER,
        "allow.everyone.if.no.acl.found=true",
        "headwater.acl.protected.topics=_schemas",
    ];
    let (source, _) = Node::pair(&user, &settings[..2]);
    for topic in ["orders", "_schemas"] {
        source.fill(topic, 0..1);
    }
    source.ok("kafka-acls --add --allow-principal User:* --topic *");
    user.ok("stop 9092");
    Node::start(&user, 9092, &settings);
    says(&mirror(&user, 1, "--switch --execute"), &["_schemas is protected in the source"]);
    mirror(&user, 0, "--until-ready --set topics.exclude=_schemas");
    source.ok("kafka-acls --add --deny-principal User:* --topic _schemas");
    user.until(
        "mirror --from HOST:9092 --to HOST:9093 --exact --until-ready",
        "No schemas are mirrored",
    );
}

#[test]
fn a_truncated_recreated_or_conflicting_topic_stops_only_itself() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    for topic in ["healthy", "recreated", "truncated"] {
        source.fill(topic, 0..5);
    }
    source.fill("truncated", 5..6);
    mirror(&user, 0, "--until-ready");
    source.ok("topics delete recreated");
    source.lose_last_batch("truncated");
    for topic in ["healthy", "recreated", "truncated", "_schemas"] {
        source.fill(topic, 100..110);
    }
    target.fill("_schemas", 0..1);
    let causes = [
        "it was recreated in the source",
        "truncated-0 is not mirrored: it was truncated",
        "its own schemas",
    ];
    says(&mirror(&user, 1, "--until-ready"), &causes);
    assert_eq!(target.values("healthy").len(), 15);
    assert_eq!(target.values("truncated"), numbers(0..6));
    for topic in ["recreated", "truncated"] {
        target.ok(&format!("topics delete {topic}"));
    }
    mirror(&user, 0, "--until-ready --verify --set topics.exclude=_schemas");
    assert_eq!(target.values("truncated"), [numbers(0..5), numbers(100..110)].concat());
}

#[test]
fn a_copy_that_missed_a_tombstone_is_not_promoted() {
    let user = User::with_own_address();
    let (source, _) = Node::pair(&user, &["log.cleaner.backoff.ms=50"]);
    source.create(
        "users",
        &[
            "cleanup.policy=compact",
            "delete.retention.ms=1",
            "segment.ms=1",
            "min.cleanable.dirty.ratio=0",
        ],
    );
    let record = |key: &str| Record::new("users", key).with_key(key);
    source.send("none", ["ann", "bob"].map(record));
    mirror(&user, 0, "--until-ready");
    source.send("none", [Record { value: None, ..record("bob") }]);
    wait_until("the tombstone has expired", || {
        source.send("none", [record("cem")]);
        !source.values("users").contains(&"null".to_owned())
    });
    mirror(&user, 0, "--until-ready");
    says(
        &mirror(&user, 1, "--switch --execute"),
        &["No topic was promoted", "has 2 keys, and the target 3"],
    );
}

#[test]
fn a_copy_that_was_promoted_manually_is_compared_at_the_switch_over() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.fill("orders", 0..5);
    mirror(&user, 0, "--until-ready");
    source.fill("orders", 5..8);
    target.ok("kafka-configs --alter --topic orders --delete-config headwater.copy");
    // Restart the target broker, because it can acknowledge a topic config change before the
    // partition has applied it.
    user.ok("stop 9093");
    Node::start(&user, 9093, &[]);
    target.fill("orders", 100..105);
    let output = mirror(&user, 1, "--switch --execute");
    says(&output, &["orders was promoted without a switch-over", "orders-0: the checksums differ"]);
    assert!(!output.contains("delete it in the target"), "{output}");
}

#[test]
fn a_user_who_cannot_list_all_groups_is_told_that_some_may_be_missing() {
    let user = User::with_own_address();
    let (source, _) = Node::pair(&user, &[AUTHORIZER, "allow.everyone.if.no.acl.found=true"]);
    source.fill("orders", 0..1);
    source.commit("billing", "orders", 1);
    source.ok("kafka-acls --add --allow-principal User:ann --group billing");
    source.ok("kafka-acls --add --allow-principal User:* --operation ClusterAction --cluster");
    user.until("backup saved --topic orders -b HOST:9092", "Groups may be missing");
    says(&mirror(&user, 0, "--switch"), &["Set 0 groups.", "Groups may be missing"]);
}

#[test]
fn both_modes_name_the_copies_that_have_fewer_replicas() {
    let user = User::with_own_address();
    user.ok("start --cluster 3 --listen HOST:9092 --background --services off");
    let source = Node { user: &user, port: 9092 };
    Node::start(&user, 9095, &[]);
    for topic in ["exact", "translated"] {
        source.create(topic, &[]);
        source.fill(topic, 0..1);
    }
    user.wait_for_metadata(9092..=9094);
    let command = "mirror --from HOST:9092 --to HOST:9095";
    says(
        &exits(&user, 0, &format!("{command} --topic exact --exact --switch --execute")),
        &[
            "The replication factor is 3 in the source and 1 in the target for exact.",
            "min.insync.replicas is 2 in the source and 1 in the target for exact.",
        ],
    );
    says(
        &exits(&user, 0, &format!("{command} --topic translated --until-ready")),
        &["The replication factor is 3 in the source and 1 in the target for translated."],
    );
}

#[test]
fn both_modes_name_the_topics_that_begin_with_two_underscores() {
    let user = User::with_own_address();
    let (source, _) = Node::pair(&user, &[]);
    for topic in ["exact", "translated", "__connect_offsets"] {
        source.fill(topic, 0..1);
    }
    source.commit("billing", "exact", 1);
    says(
        &mirror(&user, 0, "--until-ready --topic exact"),
        &["These topics are not mirrored: __connect_offsets, translated."],
    );
    says(
        &user.ok("mirror --from HOST:9092 --to HOST:9093 --until-ready --topic translated"),
        &["These topics are not mirrored: __connect_offsets, exact."],
    );
}
