//! Raft requests between voters, and voter changes. The leader rejects them all, so the quorum does
//! not change.

use headwater_base::{METADATA_TOPIC, Uuid};
use headwater_protocol::Request;
use headwater_protocol::messages::{
    add_raft_voter_request as add, begin_quorum_epoch_request as begin,
    end_quorum_epoch_request as end, remove_raft_voter_request as remove,
    update_raft_voter_request as update, vote_request as vote,
};

use super::state::versions;
use super::target::{Target, body};

const STRANGER: i32 = 7;

fn ask<R: Request>(target: &mut Target, name: &str, request: &R) {
    target.ask_each(&format!("{:?} {name}", R::API), R::API, versions::<R>(), |version| {
        body(request, version)
    });
}

/// Sends quorum requests with a wrong cluster id, topic, leader id or epoch to the controller
/// listener. `epoch` is the current leader epoch.
pub(super) fn ask_all(target: &mut Target, epoch: i32) {
    let cases = [
        ("of another cluster", Some("another"), METADATA_TOPIC, STRANGER, epoch),
        ("of another topic", None, "plain", STRANGER, epoch),
        ("of nobody", None, METADATA_TOPIC, -1, epoch),
        ("of an old epoch", None, METADATA_TOPIC, STRANGER, 0),
    ];

    for (name, cluster, topic, leader_id, leader_epoch) in cases {
        let cluster = || cluster.map(str::to_owned);
        let partitions =
            vec![begin::PartitionData { leader_id, leader_epoch, ..Default::default() }];
        let topics = vec![begin::TopicData { topic_name: topic.to_owned(), partitions }];
        ask(
            target,
            name,
            &begin::BeginQuorumEpochRequest { cluster_id: cluster(), topics, ..Default::default() },
        );

        let partitions = vec![end::PartitionData { leader_id, leader_epoch, ..Default::default() }];
        let topics = vec![end::TopicData { topic_name: topic.to_owned(), partitions }];
        ask(
            target,
            name,
            &end::EndQuorumEpochRequest { cluster_id: cluster(), topics, ..Default::default() },
        );

        ask(
            target,
            name,
            &vote::VoteRequest {
                cluster_id: cluster(),
                ..vote_request(topic, leader_id, leader_epoch)
            },
        );

        let update = update::UpdateRaftVoterRequest {
            cluster_id: cluster(),
            current_leader_epoch: leader_epoch,
            voter_id: leader_id,
            voter_directory_id: Uuid(9),
            ..Default::default()
        };
        ask(target, name, &update);
    }

    let rival = vote_request(METADATA_TOPIC, STRANGER, epoch);
    ask(target, "of a rival", &rival);
    ask(target, "for another voter", &vote::VoteRequest { voter_id: 8, ..rival });

    let cluster_id = None;
    let voter_id = STRANGER;
    ask(
        target,
        "without directory",
        &add::AddRaftVoterRequest { cluster_id: None, voter_id, ..Default::default() },
    );
    ask(
        target,
        "without directory",
        &remove::RemoveRaftVoterRequest { cluster_id, voter_id, ..Default::default() },
    );
}

fn vote_request(topic: &str, replica_id: i32, replica_epoch: i32) -> vote::VoteRequest {
    let partitions = vec![vote::PartitionData { replica_id, replica_epoch, ..Default::default() }];
    vote::VoteRequest {
        topics: vec![vote::TopicData { topic_name: topic.to_owned(), partitions }],
        ..Default::default()
    }
}
