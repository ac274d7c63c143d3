//! Tests what outlives a request: a right that is removed ends the work that used it, and one user's
//! work does not lock out the others.

use std::io::Read as _;
use std::process::Stdio;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use headwater_client::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};
use headwater_client::{Admin, ErrorCode, Target};
use headwater_testkit::wait_until;
use serde_json::json;

use super::token_groups::token_options;
use super::{Platform, create_stream};
use crate::membership::says;

/// The code of a group among the resources that have settings.
const GROUP: i8 = 32;

/// The header with a token of the user `ann`.
fn token(group: &str, issued_s: u32) -> String {
    let claims = json!({"sub": "ann", "groups": [group], "iat": issued_s, "exp": u32::MAX});
    let [header, claims] =
        [json!({"alg": "none"}), claims].map(|it| BASE64_URL_SAFE_NO_PAD.encode(it.to_string()));
    format!("Authorization: Bearer {header}.{claims}.")
}

#[test]
fn everything_that_a_query_writes_follows_its_owners_newest_token() {
    let options = format!("--topic med --topic lab.letters --topic lab.all {}", token_options());
    let mut platform = Platform::start(&options);
    platform.ok("acls create Group:med read --topic med");
    platform.ok("acls create Group:lab all --deny --topic med");
    platform.ok("acls create ann all --topic lab. --prefixed");
    platform.expect(200, "admin", &create_stream("med", "med"));
    platform.expect(200, "admin", &create_stream("merged", "lab.all"));
    platform.expect(200, "admin", "CREATE STREAM witness AS SELECT * FROM med;");

    let outputs = [
        ("lab.copy", "CREATE STREAM copy WITH (kafka_topic='lab.copy') AS SELECT * FROM med;"),
        ("lab.all", "SET 'auto.offset.reset' = 'earliest'; INSERT INTO merged SELECT * FROM med;"),
        (
            "lab.letters",
            "SET 'ksql.errors.dead.letter.topic' = 'lab.letters'; CREATE SOURCE TABLE zips \
             (id STRING PRIMARY KEY, zip INT) WITH (kafka_topic='med', value_format='JSON');",
        ),
    ];
    for (_, statement) in outputs {
        says(&platform.request_with(&token("med", 1_000), statement), &["200 OK"]);
    }

    let produce = |platform: &Platform, n: i32| {
        platform
            .ok_with("produce med --key-separator =", &format!(r#"k={{"zip":"SW1A","n":{n}}}"#));
    };
    let has = |platform: &Platform, topic: &str, n: i32| {
        platform.ok(&format!("consume {topic}")).contains(&format!(":{n}}}"))
    };
    let all_report = |platform: &Platform, text: &str| {
        wait_until(text, || {
            platform.request("admin", "GET /platform").matches(text).count() == outputs.len()
        });
    };
    produce(&platform, 1);
    outputs.iter().for_each(|(topic, _)| wait_until(topic, || has(&platform, topic, 1)));

    let check =
        "GET /api/access/check?principal=ann&operation=read&resource_type=topic&resource_name=med";
    says(
        &platform.expect(200, "admin", check),
        &["allowed if the user's token has the group med."],
    );

    // A request to any service counts.
    platform.request_with(&token("sales", 2_000), "GET /registry/subjects");
    all_report(&platform, "User:ann no longer has READ on topic med");
    platform.request_with(&token("lab", 3_000), "GET /rest/topics");
    all_report(&platform, "User:ann is denied READ on topic med");

    // Neither a token that only lacks the denied group, a restart nor an older token ends the pause.
    let narrower = r#""ownerGroupsConfirmedMs":3500000"#;
    platform.request_with(&token("sales", 3_500), "GET /rest/topics");
    wait_until(narrower, || platform.request("admin", "SHOW QUERIES EXTENDED;").contains(narrower));
    platform.ok("stop");
    platform.launch(&options);
    platform.expect(200, "admin", "SHOW STREAMS;");
    platform.request_with(&token("med", 1_000), "SHOW STREAMS;");
    produce(&platform, 2);
    wait_until("the witness", || has(&platform, "WITNESS", 2));
    assert!(outputs.iter().all(|(topic, _)| !has(&platform, topic, 2)));
    let queries = platform.expect(200, "admin", "SHOW QUERIES EXTENDED;");
    says(&queries, &[narrower]);
    all_report(&platform, "User:ann is denied READ on topic med");

    platform.request_with(&token("med", 4_000), "SHOW STREAMS;");
    outputs.iter().for_each(|(topic, _)| wait_until(topic, || has(&platform, topic, 2)));
}

#[test]
fn cached_producers_and_open_readers_lose_a_right_that_is_denied() {
    let platform = Platform::start("--topic t");
    platform.add_user("ann", &["--operation All --topic t --group g"]);
    platform.expect(200, "admin", &create_stream("t", "t"));

    let instance = "/rest/consumers/g/instances/i";
    let creation = r#"{"name":"i","format":"json","auto.offset.reset":"earliest"}"#;
    let assignment = r#"{"partitions":[{"topic":"t","partition":0}]}"#;
    platform.expect(200, "ann", &format!("POST /rest/consumers/g {creation}"));
    platform.expect(204, "ann", &format!("POST {instance}/assignments {assignment}"));
    let poll = || platform.request("ann", &format!("GET {instance}/records?timeout=200"));

    let writes =
        [r#"POST /rest/topics/t {"records":[{"value":{"n":1}}]}"#, "INSERT INTO t (n) VALUES (1);"];
    for write in writes {
        platform.expect(200, "ann", write);
    }
    wait_until("the instance's first record", || poll().contains(r#""offset""#));

    let streams = ["SELECT * FROM t EMIT CHANGES;", "GET /api/topics/t/tail"].map(|request| {
        let mut response = platform.open(&platform.authorization("ann"), request);
        let mut status = [0; 12];
        response.read_exact(&mut status).unwrap();
        assert!(status.ends_with(b"200"), "{request}");
        response
    });

    platform.deny("ann", "--operation Read --operation Write --topic t");
    wait_until("the instance's refusal", || poll().starts_with("403"));
    for write in writes {
        platform.request("ann", write);
    }
    assert_eq!(platform.ok("consume t").matches(":1}").count(), writes.len());

    for mut response in streams {
        // The server may close the connection without a TLS alert.
        let mut rest = Vec::new();
        let _ = response.read_to_end(&mut rest);
        says(&String::from_utf8_lossy(&rest).to_lowercase(), &["authoriz"]);
    }
}

#[test]
fn redirecting_a_share_groups_dead_letters_needs_read_through_every_broker() {
    let platform = Platform::start(
        "--cluster 3 --topic hr --topic jobs --override offsets.topic.num.partitions=1 \
         --override share.coordinator.state.topic.num.partitions=1",
    );
    platform.add_user("dev", &["--operation All --topic * --group *"]);
    platform.deny("dev", "--operation Read --topic hr");
    for topic in ["hr", "jobs"] {
        platform.ok(&format!(
            "kafka-share-groups --group {topic} --topic {topic} --reset-offsets --to-earliest --execute"
        ));
    }

    let mut settings =
        headwater_base::properties::read(&std::fs::read(platform.home.path("dev")).unwrap())
            .unwrap();
    settings.insert("bootstrap.servers".to_owned(), platform.broker.clone());
    let redirect = |broker: i32, group: &str| {
        let resources = vec![AlterConfigsResource {
            resource_type: GROUP,
            resource_name: group.to_owned(),
            configs: vec![AlterableConfig {
                name: "errors.deadletterqueue.topic.name".to_owned(),
                value: Some(format!("dlq.dev{broker}")),
                ..AlterableConfig::default()
            }],
        }];
        let request = IncrementalAlterConfigsRequest { resources, validate_only: false };
        let response = headwater_client::run(async |runtime| {
            Admin::from_properties(&runtime, &settings)?.call(&Target::Node(broker), &request).await
        });
        ErrorCode::from_code(response.unwrap().responses[0].error_code)
    };

    for broker in 1..=3 {
        wait_until("a coordinator", || redirect(broker, "jobs") == ErrorCode::None);
        assert_eq!(redirect(broker, "hr"), ErrorCode::TopicAuthorizationFailed);
    }
    assert!(!platform.ok("groups config hr").contains("dlq.dev"));

    letters_of_a_later_topic_wait_until_their_owner_is_removed(&platform);
}

fn letters_of_a_later_topic_wait_until_their_owner_is_removed(platform: &Platform) {
    platform.ok("topics create dlq.dev3 -c errors.deadletterqueue.group.enable=true");
    let configure = |change: &str| {
        platform
            .run(
                &format!("groups config jobs {change} --command-config dev -s {}", platform.broker),
                b"",
            )
            .1
    };
    says(&configure("errors.deadletterqueue.copy.record.enable=true"), &["Configured"]);
    says(&configure("--unset headwater.share.dead.letter.owner"), &["Only the cluster sets"]);
    assert!(!configure("").contains("owner"));

    platform
        .ok("kafka-share-groups --group jobs --topic hr --reset-offsets --to-earliest --execute");
    platform.ok_with("produce hr", "salary");
    let mut command = platform.home.headwater(&format!(
        "kafka-console-share-consumer --bootstrap-server {} --group jobs --topic hr --reject \
         --timeout-ms 120000",
        platform.broker
    ));
    let mut consumer = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();

    wait_until("the refusal", || {
        let mut logs = (1..=3).map(|node| platform.ok(&format!("logs --data data/node-{node}")));
        logs.any(|it| it.contains("User:dev has configured this topic"))
    });
    assert_eq!(platform.ok("consume dlq.dev3"), "");

    platform.ok("acls delete dev all --topic *");
    wait_until("the letter", || platform.ok("consume dlq.dev3").contains("salary"));
    consumer.kill().unwrap();
    consumer.wait().unwrap();
}

#[test]
fn a_user_with_all_push_queries_leaves_a_reserve_to_the_others() {
    let platform = Platform::start("--topic t --override headwater.sql.max.push.queries=4");
    platform.add_user("ann", &["--operation Read --topic t"]);
    platform.expect(200, "admin", &create_stream("t", "t"));

    let mut open = Vec::new();
    for (user, admitted) in [("admin", 4), ("ann", 1)] {
        for index in 0..=admitted {
            let mut response =
                platform.open(&platform.authorization(user), "SELECT * FROM t EMIT CHANGES;");
            let mut status = [0; 12];
            response.read_exact(&mut status).unwrap();
            assert_eq!(status.ends_with(b"200"), index < admitted, "query {index} of {user}");
            open.push(response);
        }
    }
}
