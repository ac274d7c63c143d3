//! CreatePartitions, ElectLeaders, reassignments and UpdateFeatures in the scripts' notation, and
//! their responses as text. `ControllerGolden.java` in `conformance/oracles/controller` uses the
//! same format.

use headwater_controller::{Decision, UpdateFeatures};
use headwater_protocol::messages::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use headwater_protocol::messages::alter_partition_reassignments_response::AlterPartitionReassignmentsResponse;
use headwater_protocol::messages::create_partitions_request::{
    CreatePartitionsAssignment, CreatePartitionsRequest, CreatePartitionsTopic,
};
use headwater_protocol::messages::create_partitions_response::{
    CreatePartitionsResponse, CreatePartitionsTopicResult,
};
use headwater_protocol::messages::elect_leaders_request::{ElectLeadersRequest, TopicPartitions};
use headwater_protocol::messages::elect_leaders_response::ElectLeadersResponse;
use headwater_protocol::messages::list_partition_reassignments_request::{
    ListPartitionReassignmentsRequest, ListPartitionReassignmentsTopics,
};
use headwater_protocol::messages::list_partition_reassignments_response::ListPartitionReassignmentsResponse;
use headwater_protocol::messages::update_features_request::{
    FeatureUpdateKey, UpdateFeaturesRequest,
};
use headwater_protocol::messages::update_features_response::UpdateFeaturesResponse;

use crate::requests::{error, flag, number, short_name, value};
use crate::world::World;

fn list(text: &str) -> Vec<i32> {
    text.split(',').filter(|id| !id.is_empty()).map(number).collect()
}

fn shown(ids: &[i32]) -> String {
    ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}

/// Runs a command if this file handles it. Returns the output lines, sorted where their order is
/// irrelevant.
pub fn run(world: &mut World, command: &[Vec<String>]) -> Option<Decision<Vec<String>>> {
    let (words, lines) = command.split_first()?;

    let mut decision = match words[0].as_str() {
        "partitions" => {
            let request = CreatePartitionsRequest {
                topics: lines.iter().map(|line| more_partitions(line)).collect(),
                validate_only: flag(words, "validate"),
                ..CreatePartitionsRequest::default()
            };
            world.run(request).map(|response| partitions_answer(&response))
        }
        "elect" => {
            let request = ElectLeadersRequest {
                election_type: match words[1].as_str() {
                    "preferred" => 0,
                    "unclean" => 1,
                    other => number(other),
                },
                topic_partitions: (!flag(words, "all"))
                    .then(|| lines.iter().map(|line| elected(line)).collect()),
                ..ElectLeadersRequest::default()
            };
            world.run(request).map(|response| election_answer(&response))
        }
        "reassign" => {
            let request = AlterPartitionReassignmentsRequest {
                allow_replication_factor_change: !flag(words, "fixed-factor"),
                topics: lines.iter().map(|line| reassigned(line)).collect(),
                ..AlterPartitionReassignmentsRequest::default()
            };
            world.run(request).map(|response| reassignment_answer(&response))
        }
        "reassignments" => {
            let request = ListPartitionReassignmentsRequest {
                topics: (!flag(words, "all"))
                    .then(|| lines.iter().map(|line| asked(line)).collect()),
                ..ListPartitionReassignmentsRequest::default()
            };
            world.run(request).map(|response| reassignments_answer(&response))
        }
        "features" => {
            let request = UpdateFeaturesRequest {
                feature_updates: lines.iter().map(|line| feature(line)).collect(),
                validate_only: flag(words, "validate"),
                ..UpdateFeaturesRequest::default()
            };
            let version = value(words, "version").map_or(2, number);
            world
                .run(UpdateFeatures { request, version })
                .map(|response| features_answer(&response))
        }
        _ => return None,
    };

    decision.answer.sort();
    Some(decision)
}

fn more_partitions(words: &[String]) -> CreatePartitionsTopic {
    let assignments = words.iter().filter_map(|word| word.strip_prefix("assign="));
    let assignments: Vec<_> = assignments
        .map(|brokers| CreatePartitionsAssignment { broker_ids: list(brokers) })
        .collect();
    CreatePartitionsTopic {
        name: words[0].clone(),
        count: value(words, "count").map_or(0, number),
        assignments: (!assignments.is_empty() || flag(words, "no-assignments"))
            .then_some(assignments),
    }
}

fn elected(words: &[String]) -> TopicPartitions {
    TopicPartitions {
        topic: words[0].clone(),
        partitions: words[1..].iter().map(|word| number(word)).collect(),
    }
}

fn reassigned(words: &[String]) -> ReassignableTopic {
    let partition = |word: &String| {
        let (index, replicas) = word.split_once('=').expect("partition=replicas");
        ReassignablePartition {
            partition_index: number(index),
            replicas: (replicas != "null").then(|| list(replicas)),
        }
    };
    ReassignableTopic {
        name: words[0].clone(),
        partitions: words[1..].iter().map(partition).collect(),
    }
}

fn asked(words: &[String]) -> ListPartitionReassignmentsTopics {
    ListPartitionReassignmentsTopics {
        name: words[0].clone(),
        partition_indexes: words[1..].iter().map(|word| number(word)).collect(),
    }
}

fn feature(words: &[String]) -> FeatureUpdateKey {
    let (name, level) = words[0].split_once('=').expect("feature=level");
    FeatureUpdateKey {
        feature: name.to_owned(),
        max_version_level: number(level),
        allow_downgrade: false,
        upgrade_type: match words[1].as_str() {
            "upgrade" => 1,
            "safe" => 2,
            "unsafe" => 3,
            other => number(other),
        },
    }
}

fn partitions_answer(response: &CreatePartitionsResponse) -> Vec<String> {
    let line = |r: &CreatePartitionsTopicResult| {
        format!("{}: {}", short_name(&r.name), error(r.error_code, &r.error_message))
    };
    response.results.iter().map(line).collect()
}

fn election_answer(response: &ElectLeadersResponse) -> Vec<String> {
    let mut lines = Vec::new();
    for topic in &response.replica_election_results {
        if topic.partition_result.is_empty() {
            lines.push(format!("{}: no partitions", short_name(&topic.topic)));
        }
        for r in &topic.partition_result {
            let name = short_name(&topic.topic);
            let what = error(r.error_code, &r.error_message);
            lines.push(format!("{name}-{}: {what}", r.partition_id));
        }
    }
    lines.push(error(response.error_code, &None));
    lines
}

fn reassignment_answer(response: &AlterPartitionReassignmentsResponse) -> Vec<String> {
    let mut lines = Vec::new();
    for topic in &response.responses {
        for r in &topic.partitions {
            let name = short_name(&topic.name);
            let what = error(r.error_code, &r.error_message);
            lines.push(format!("{name}-{}: {what}", r.partition_index));
        }
    }
    let factor = if response.allow_replication_factor_change { "" } else { " fixed-factor" };
    lines.push(error(response.error_code, &response.error_message) + factor);
    lines
}

fn reassignments_answer(response: &ListPartitionReassignmentsResponse) -> Vec<String> {
    let mut lines = Vec::new();
    for topic in &response.topics {
        for p in &topic.partitions {
            lines.push(format!(
                "{}-{}: replicas={} adding={} removing={}",
                short_name(&topic.name),
                p.partition_index,
                shown(&p.replicas),
                shown(&p.adding_replicas),
                shown(&p.removing_replicas),
            ));
        }
    }
    lines.push(error(response.error_code, &response.error_message));
    lines
}

fn features_answer(response: &UpdateFeaturesResponse) -> Vec<String> {
    let mut lines: Vec<String> = response
        .results
        .iter()
        .map(|r| format!("{}: {}", r.feature, error(r.error_code, &r.error_message)))
        .collect();
    lines.push(error(response.error_code, &response.error_message));
    lines
}
