//! Runs the controller test scripts in `testdata`.

use std::collections::BTreeMap;
use std::path::Path;

use headwater_controller::missing::Waivers;
use headwater_controller::{
    AlterConfigOp, AlterConfigs, AlterMode, BalanceLeaders, Bootstrap, ConfigChange,
    ConfigReplacement, Decision, ElectMissingLeaders, FenceDeadBroker, FenceStaleBroker,
    IncrementalAlterConfigs, LowerFeatures, RegisterRemoteBroker, Results,
};
use headwater_metadata::{ConfigResource, MetadataVersion, ResourceType};
use headwater_protocol::messages::allocate_producer_ids_request::AllocateProducerIdsRequest;
use headwater_protocol::messages::alter_user_scram_credentials_request::{
    AlterUserScramCredentialsRequest, ScramCredentialDeletion, ScramCredentialUpsertion,
};
use headwater_protocol::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use headwater_protocol::messages::assign_replicas_to_dirs_request::{
    AssignReplicasToDirsRequest, DirectoryData, PartitionData, TopicData,
};
use headwater_protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use headwater_protocol::messages::broker_registration_request::Feature;
use headwater_protocol::messages::controller_registration_request::ControllerRegistrationRequest;
use headwater_protocol::messages::unregister_broker_request::UnregisterBrokerRequest;
use headwater_protocol::metadata::begin_transaction_record::BeginTransactionRecord;
use headwater_protocol::metadata::config_record::ConfigRecord;
use headwater_protocol::metadata::feature_level_record::FeatureLevelRecord;
use headwater_testkit::script::{Format, check as check_script};

use crate::requests::{flag, number, value};
use crate::world::{World, config, directory, registration};
use crate::{acls, administration, in_sync, laws, requests, script, show};

/// Runs one script. Checks that replay reproduces the state, at the end and whenever the script
/// starts a new controller.
fn check(name: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata").join(name);
    let mut world = World::new(new_config(&[]));
    check_script(&path, Format::Dashes, |command| run(&mut world, &script::lines(command)));
    laws::replay(&world);
}

fn run(world: &mut World, command: &[Vec<String>]) -> Vec<String> {
    let words = &command[0];

    match words[0].as_str() {
        "controller" => {
            laws::replay(world);
            *world = World::new(new_config(&words[1..]));
            Vec::new()
        }
        "state" => show::state(&world.controller),
        "failover" => {
            world.controller.begin_sessions(world.now_ms);
            Vec::new()
        }
        "wait" => wait(world, number(&words[1])),
        "finalized" => {
            for (name, level) in words[1..].iter().filter_map(|word| word.split_once('=')) {
                let feature_level = number(level);
                world.append(FeatureLevelRecord { name: name.to_owned(), feature_level }.into());
            }
            Vec::new()
        }
        "voters" => {
            world.controller.set_voters(
                words[1..].iter().map(|id| headwater_base::NodeId(number(id))).collect(),
            );
            Vec::new()
        }
        "open-transaction" => {
            world.append(BeginTransactionRecord { name: Some("torn".to_owned()) }.into());
            world
                .append(ConfigRecord { name: "torn".to_owned(), ..ConfigRecord::default() }.into());
            Vec::new()
        }
        _ => {
            let decision =
                administration::run(world, command).unwrap_or_else(|| decided(world, command));
            let mut lines = told(world, &decision);
            lines.extend(decision.answer);
            lines
        }
    }
}

fn new_config(words: &[String]) -> headwater_controller::ControllerConfig {
    let reserved = ["id", "broker"];
    let pairs = words.iter().filter_map(|word| word.split_once('='));
    let pairs = pairs.filter(|(key, _)| !reserved.contains(key));
    // The scripts assume Kafka's replication of new topics; `default_replicas.rs` tests ours.
    let kafka_defaults = [("default.replication.factor", "1"), ("min.insync.replicas", "1")];
    let pairs = Vec::from_iter(kafka_defaults.into_iter().chain(pairs));
    config(value(words, "id").map_or(1, number), value(words, "broker") != Some("false"), &pairs)
}

/// Registers a broker from a script command. Its previous incarnation is still connected, unless
/// the command has `closed`. With `here`, the broker runs in the controller's process. With
/// `intact`, it sends its previous broker epoch.
fn register(world: &mut World, words: &[String]) -> Decision<Vec<String>> {
    let mut request = registration_of(words);
    if flag(words, "intact") {
        request.previous_broker_epoch = epoch(world, words, request.broker_id);
    }
    let connected_epoch = (!flag(words, "closed")).then(|| epoch(world, words, request.broker_id));
    let decision = match flag(words, "here") {
        true => world.run(request).map(|response| (response, None)),
        false => world.run(RegisterRemoteBroker { request, connected_epoch }),
    };
    decision.map(|(response, refusal)| {
        let answer = format!(
            "{} epoch={}",
            requests::error(response.error_code, &None),
            response.broker_epoch
        );
        refusal.map(|error| format!("log: {error}")).into_iter().chain([answer]).collect()
    })
}

fn wait(world: &mut World, ms: i64) -> Vec<String> {
    world.now_ms += ms;
    let mut lines = Vec::new();
    while world.controller.next_expiry_ms().is_some_and(|at| at <= world.now_ms) {
        let decision = world.run(FenceStaleBroker);
        assert!(decision.answer, "there may be another one");
        lines.extend(told(world, &decision));
    }
    assert!(!world.run(FenceStaleBroker).answer, "there is no other one");
    lines
}

fn told<A>(world: &World, decision: &Decision<A>) -> Vec<String> {
    let level = decision.kraft_version.map(|level| format!("> kraft.version {level}"));
    level
        .into_iter()
        .chain(decision.records.iter().map(|record| format!("> {}", world.names.show(record))))
        .collect()
}

fn registration_of(
    words: &[String],
) -> headwater_protocol::messages::broker_registration_request::BrokerRegistrationRequest {
    let incarnation = value(words, "incarnation").map_or(1, number);
    let numbers: Vec<i32> = value(words, "dirs")
        .unwrap_or_default()
        .split(',')
        .filter(|n| !n.is_empty())
        .map(number)
        .collect();

    let mut request = registration(number(&words[1]), incarnation, &numbers);
    request.previous_broker_epoch = value(words, "previous").map_or(-1, number);
    request.listeners[0].port = value(words, "port").map_or(9092, number);
    request.rack = value(words, "rack").map(str::to_owned);
    request.is_migrating_zk_broker = flag(words, "zk");

    if let Some(cluster) = value(words, "cluster") {
        request.cluster_id = cluster.to_owned();
    }
    if flag(words, "no-features") {
        request.features.clear();
    }
    if flag(words, "reserved-dir") {
        request.log_dirs.push(headwater_base::Uuid(7));
    }

    for word in words.iter().filter_map(|word| word.strip_prefix("feature=")) {
        let (name, range) = word.split_once(':').expect("name:min-max");
        let (min, max) = range.split_once('-').expect("min-max");
        request.features.retain(|feature| feature.name != name);
        request.features.push(Feature {
            name: name.to_owned(),
            min_supported_version: number(min),
            max_supported_version: number(max),
        });
    }

    request
}

/// Runs a command and returns its output lines.
fn decided(world: &mut World, command: &[Vec<String>]) -> Decision<Vec<String>> {
    let words = &command[0];
    let code = |code: i16| requests::error(code, &None);

    match words[0].as_str() {
        "activate" => world.activate(bootstrap(words)).map(|text| vec![format!("log: {text}")]),
        "lower" => {
            let waivers = Waivers { lower_features: words[1..].to_vec() };
            world.run(LowerFeatures(waivers)).map(|lowered| {
                lowered.iter().map(|it| format!("lowered {} from {}", it.name, it.level)).collect()
            })
        }
        "create" => {
            let decision = world.run(requests::create_request(command));
            decision.map(|response| requests::create_answer(command, &response, &mut world.ids))
        }
        "delete" => {
            let decision = world.run(requests::delete_request(command, &world.ids));
            decision.map(|response| requests::delete_answer(command, &response, &world.ids))
        }
        "register" => register(world, words),
        "dead" => {
            let broker = headwater_base::NodeId(number(&words[1]));
            world
                .run(FenceDeadBroker { broker, epoch: epoch(world, words, broker.0) })
                .map(|_| Vec::new())
        }
        "elect-missing" => {
            world.run(ElectMissingLeaders).map(|again| vec![format!("again: {again}")])
        }
        "heartbeat" => world.run(heartbeat(world, words)).map(|r| {
            let marks = [
                (r.is_caught_up, " caught-up"),
                (r.is_fenced, " fenced"),
                (r.should_shut_down, " should-shut-down"),
            ];
            let marks = marks.into_iter().filter(|(holds, _)| *holds).map(|(_, mark)| mark);
            vec![code(r.error_code) + &marks.collect::<String>()]
        }),
        "unregister" => world
            .run(UnregisterBrokerRequest { broker_id: number(&words[1]) })
            .map(|r| vec![requests::error(r.error_code, &r.error_message)]),
        "create-acls" => acls::create(world, command),
        "delete-acls" => acls::delete(world, command),
        "scram" => world.run(scram_request(command)).map(|r| {
            let line = |it: &AlterUserScramCredentialsResult| {
                format!("{}: {}", it.user, requests::error(it.error_code, &it.error_message))
            };
            r.results.iter().map(line).collect()
        }),
        "producer-ids" => {
            let broker_id = number(&words[1]);
            let broker_epoch = epoch(world, words, broker_id);
            world.run(AllocateProducerIdsRequest { broker_id, broker_epoch }).map(|r| {
                vec![format!(
                    "{} start={} length={}",
                    code(r.error_code),
                    r.producer_id_start,
                    r.producer_id_len
                )]
            })
        }
        "register-controller" => {
            let controller_id = number(&words[1]);
            let request = ControllerRegistrationRequest { controller_id, ..Default::default() };
            world.run(request).map(|r| vec![requests::error(r.error_code, &r.error_message)])
        }
        "assign" => world.run(assignments(world, command)).map(|r| {
            let partitions =
                r.directories.iter().flat_map(|d| &d.topics).flat_map(|t| &t.partitions);
            let lines =
                partitions.map(|p| format!("{}: {}", p.partition_index, code(p.error_code)));
            std::iter::once(code(r.error_code)).chain(lines).collect()
        }),
        "in-sync" => in_sync::run(world, command),
        "balance" => world.run(BalanceLeaders).map(|again| vec![format!("again: {again}")]),
        "alter" => {
            let changes = command[1..].iter().map(|words| config_change(words)).collect();
            world.run(IncrementalAlterConfigs { changes, mode: alter_mode(words) }).map(altered)
        }
        "replace" => {
            let replacements = command[1..].iter().map(|words| replacement(words)).collect();
            world.run(AlterConfigs { replacements, mode: alter_mode(words) }).map(altered)
        }
        other => panic!("no command {other:?}"),
    }
}

/// Parses bootstrap metadata from `[level=N] [FEATURE.version=N]… [KEY=VALUE]…`.
fn bootstrap(words: &[String]) -> Bootstrap {
    let mut level = MetadataVersion::DEFAULT;
    let mut features = BTreeMap::new();
    let mut configs = BTreeMap::new();
    for (key, value) in words[1..].iter().filter_map(|word| word.split_once('=')) {
        if key == "level" {
            level = MetadataVersion(number(value));
        } else if key.ends_with(".version") {
            features.insert(key.to_owned(), number(value));
        } else {
            configs.insert(key.to_owned(), value.to_owned());
        }
    }
    Bootstrap::new(level, &features, &configs)
}

/// Builds a SCRAM request from the script lines `add USER MECHANISM [iterations=N]` and
/// `delete USER MECHANISM`.
fn scram_request(command: &[Vec<String>]) -> AlterUserScramCredentialsRequest {
    let mut request = AlterUserScramCredentialsRequest::default();
    for words in &command[1..] {
        let name = words[1].clone();
        let mechanism = number(&words[2]);
        if words[0] == "delete" {
            request.deletions.push(ScramCredentialDeletion { name, mechanism });
            continue;
        }
        let iterations = value(words, "iterations").map_or(4096, number);
        let salt = b"salt".to_vec();
        let salted_password = b"salted".to_vec();
        request.upsertions.push(ScramCredentialUpsertion {
            name,
            mechanism,
            iterations,
            salt,
            salted_password,
        });
    }
    request
}

/// The broker epoch given in a script command, or else the broker's registered epoch.
pub fn epoch(world: &World, words: &[String], broker_id: i32) -> i64 {
    let known =
        || world.controller.broker_epochs().get(&headwater_base::NodeId(broker_id)).copied();
    value(words, "epoch").map_or_else(|| known().unwrap_or(-1), number)
}

fn heartbeat(world: &World, words: &[String]) -> BrokerHeartbeatRequest {
    let directories = |text: &str| {
        text.split(',').filter(|n| !n.is_empty()).map(|n| directory(number(n))).collect()
    };
    let broker_id = number(&words[1]);
    BrokerHeartbeatRequest {
        broker_id,
        broker_epoch: epoch(world, words, broker_id),
        current_metadata_offset: value(words, "offset").map_or(world.end().0, number),
        want_fence: flag(words, "fence"),
        want_shut_down: flag(words, "shutdown"),
        offline_log_dirs: value(words, "offline").map_or(Vec::new(), directories),
        cordoned_log_dirs: value(words, "cordoned").map(directories),
    }
}

fn altered(results: Results) -> Vec<String> {
    let line =
        |(resource, result): (ConfigResource, Result<(), headwater_controller::ApiError>)| {
            let what = format!("{}:{}", resource.kind.0, resource.name);
            result.map_or_else(|error| format!("{what} {error}"), |()| format!("{what} NONE"))
        };
    results.into_iter().map(line).collect()
}

fn alter_mode(words: &[String]) -> AlterMode {
    AlterMode { validate_only: flag(words, "validate"), direct: flag(words, "direct") }
}

/// Builds an AssignReplicasToDirs request. Each script line has a directory or `lost`, a topic and
/// partitions.
fn assignments(world: &World, command: &[Vec<String>]) -> AssignReplicasToDirsRequest {
    let broker_id = number(&command[0][1]);
    let epoch = world.controller.broker_epochs().get(&headwater_base::NodeId(broker_id)).copied();
    let line = |words: &Vec<String>| DirectoryData {
        id: if words[0] == "lost" {
            headwater_metadata::directory::LOST
        } else {
            directory(number(&words[0]))
        },
        topics: vec![TopicData {
            topic_id: world.ids.get(&words[1]).copied().unwrap_or(headwater_base::Uuid(9)),
            partitions: words[2..]
                .iter()
                .map(|n| PartitionData { partition_index: number(n) })
                .collect(),
        }],
    };
    AssignReplicasToDirsRequest {
        broker_id,
        broker_epoch: value(&command[0], "epoch").map_or(epoch.unwrap_or(-1), number),
        directories: command[1..].iter().map(line).collect(),
    }
}

fn resource(words: &[String]) -> ConfigResource {
    let kind = match words[0].as_str() {
        "topic" => ResourceType::TOPIC,
        "broker" => ResourceType::BROKER,
        "group" => ResourceType::GROUP,
        "metrics" => ResourceType::CLIENT_METRICS,
        "loggers" => ResourceType::BROKER_LOGGER,
        other => panic!("no resource {other:?}"),
    };
    ConfigResource { kind, name: words[1].as_str().into() }
}

fn replacement(words: &[String]) -> ConfigReplacement {
    let pair = |word: &String| {
        let (key, value) = word.split_once('=').expect("key=value");
        (key.to_owned(), value.to_owned())
    };
    ConfigReplacement { resource: resource(words), configs: words[2..].iter().map(pair).collect() }
}

fn config_change(words: &[String]) -> ConfigChange {
    let resource = resource(words);
    let operation = |word: &String| {
        let (name, pair) = word.split_once(':').expect("operation:key=value");
        let (key, value) =
            pair.split_once('=').map_or((pair, None), |(key, value)| (key, Some(value.to_owned())));
        let operation = match name {
            "set" => AlterConfigOp::Set,
            "delete" => AlterConfigOp::Delete,
            "append" => AlterConfigOp::Append,
            "subtract" => AlterConfigOp::Subtract,
            other => panic!("no operation {other:?}"),
        };
        (key.to_owned(), (operation, value))
    };
    ConfigChange { resource, operations: words[2..].iter().map(operation).collect() }
}

#[test]
fn activation() {
    check("activation.txt");
}

#[test]
fn access_control() {
    check("acls.txt");
}

#[test]
fn users_of_scram() {
    check("scram.txt");
}

#[test]
fn one_node() {
    check("one_node.txt");
}

#[test]
fn b3_registration_refusals() {
    check("registration.txt");
}

#[test]
fn fencing_and_elections() {
    check("fencing.txt");
}

#[test]
fn controlled_shutdown() {
    check("controlled_shutdown.txt");
}

#[test]
fn directories_of_brokers() {
    check("directories.txt");
}

#[test]
fn placement_of_replicas() {
    check("placement.txt");
}

#[test]
fn more_partitions() {
    check("create_partitions.txt");
}

#[test]
fn elections_on_demand() {
    check("elect_leaders.txt");
}

#[test]
fn reassignments() {
    check("reassignments.txt");
}

#[test]
fn b3_in_sync_replicas() {
    check("in_sync.txt");
}

#[test]
fn d6_a_replica_leaves_the_isr() {
    check("leave_isr.txt");
}

#[test]
fn feature_levels() {
    check("update_features.txt");
}

#[test]
fn configuration() {
    check("configs.txt");
}

#[test]
fn cordons() {
    check("cordons.txt");
}

#[test]
fn features_that_are_lowered() {
    check("lower_features.txt");
}

#[test]
fn eligible_leader_replicas() {
    check("eligible_leaders.txt");
}

#[test]
fn killed_brokers() {
    check("killed_brokers.txt");
}

#[test]
fn d14_replicas_that_lost_their_logs() {
    check("lost_replicas.txt");
}

#[test]
fn restarts_of_all_nodes() {
    check("full_restart.txt");
}
