//! Tests of streams group membership: joining, reconciliation, timeouts, offset commits and changes
//! of the group type.

use headwater_base::ErrorCode;
use headwater_group::{Caller, CommitOffsets, DeleteGroup, JoinGroup, Shard};
use headwater_protocol::messages::join_group_request::{
    JoinGroupRequest, JoinGroupRequestProtocol,
};
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use headwater_protocol::messages::streams_group_heartbeat_request::Endpoint;
use headwater_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequest, TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};

use super::{App, GROUP, Request, error, offsets, statuses, subtopology};

impl App {
    fn commit(&mut self, member: &str, epoch: i32, partition_index: i32) -> ErrorCode {
        let partitions = vec![OffsetCommitRequestPartition {
            partition_index,
            committed_offset: 5,
            ..Default::default()
        }];
        let topic_id = self.world.image.topics.id_of("in").unwrap();
        let request = OffsetCommitRequest {
            group_id: GROUP.to_owned(),
            member_id: member.to_owned(),
            generation_id_or_member_epoch: epoch,
            topics: vec![OffsetCommitRequestTopic { name: "in".to_owned(), topic_id, partitions }],
            ..Default::default()
        };
        ErrorCode::from_code(
            self.run(CommitOffsets { request, version: 9 }).topics[0].partitions[0].error_code,
        )
    }

    fn commit_in_transaction(
        &mut self,
        member: &str,
        epoch: i32,
        partition_index: i32,
    ) -> ErrorCode {
        let partitions =
            vec![TxnOffsetCommitRequestPartition { partition_index, ..Default::default() }];
        let request = TxnOffsetCommitRequest {
            group_id: GROUP.to_owned(),
            member_id: member.to_owned(),
            generation_id_or_member_epoch: epoch,
            topics: vec![TxnOffsetCommitRequestTopic {
                name: "in".to_owned(),
                partitions,
                ..Default::default()
            }],
            ..Default::default()
        };
        let response =
            self.run(headwater_group::CommitTransactionalOffsets { request, version: 5 });
        ErrorCode::from_code(response.topics[0].partitions[0].error_code)
    }

    fn join_classic(&mut self) -> ErrorCode {
        let request = JoinGroupRequest {
            group_id: GROUP.to_owned(),
            session_timeout_ms: 10_000,
            protocol_type: "consumer".to_owned(),
            protocols: vec![JoinGroupRequestProtocol {
                name: "stream".to_owned(),
                ..Default::default()
            }],
            ..Default::default()
        };
        ErrorCode::from_code(
            self.run(JoinGroup { request, caller: Caller::default(), version: 9 }).error_code,
        )
    }
}

#[test]
fn a_task_moves_only_after_its_owner_has_revoked_it() {
    let mut app = App::stateful(4);
    app.beat("a");
    assert_eq!(app.active("a"), [0, 1, 2, 3]);
    let waiting = app.beat("b").response;
    assert_eq!(
        (waiting.member_epoch, waiting.heartbeat_interval_ms, app.active("b")),
        (3, 500, vec![])
    );
    assert_eq!((app.beat("a").response.member_epoch, app.active("a")), (2, vec![0, 1]));
    app.beat("b");
    assert_eq!((app.active("b"), app.describe().group_state.as_str()), (vec![], "Reconciling"));
    assert_eq!(app.beat("a").response.member_epoch, 3);
    assert_eq!(
        (app.beat("b").response.heartbeat_interval_ms, app.active("b")),
        (5_000, vec![2, 3])
    );
    assert_eq!(app.describe().group_state, "Stable");
}

#[test]
fn the_initial_delay_and_the_assignment_interval_postpone_the_assignment() {
    let mut app = App::stateful(2);
    app.world.config.streams = Default::default();
    assert_eq!(
        statuses(&app.beat("a")),
        ["Assignment delayed due to the configured initial rebalance delay."]
    );
    app.beat("b");
    assert_eq!((app.describe().group_state.as_str(), app.active("a")), ("Assigning", vec![]));
    app.world.pass(3_000);
    app.settle();
    assert_eq!((app.active("a"), app.active("b")), (vec![0], vec![1]));
    assert_eq!(
        statuses(&app.beat("c")),
        ["Assignment delayed due to the configured assignment interval."]
    );
    app.world.pass(1_000);
    assert!(statuses(&app.beat("c")).is_empty());
}

#[test]
fn members_are_removed_after_the_session_and_rebalance_timeouts_also_by_a_new_coordinator() {
    let mut app = App::stateful(2);
    for member in ["a", "b", "a"] {
        app.beat(member);
    }
    app.world.restart();
    app.world.pass(10_000);
    assert_eq!(
        error(&app.beat("a")),
        ErrorCode::UnknownMemberId,
        "it did not confirm the revocation"
    );
    app.settle();
    assert_eq!(app.active("b"), [0, 1]);
    app.world.pass(45_000);
    assert_eq!((app.describe().group_state.as_str(), app.world.shard.timer_count()), ("Empty", 0));
}

#[test]
fn wrong_epochs_and_tasks_are_refused() {
    let mut app = App::stateful(2);
    app.beat("a");
    for member_epoch in [1, 3] {
        assert_eq!(
            error(&app.send_only(Request { member_epoch, ..app.request("a") })),
            ErrorCode::FencedMemberEpoch
        );
    }
    let mut request = app.request("a");
    request.active_tasks.as_mut().unwrap()[0].partitions.push(2);
    assert_eq!(error(&app.send_only(request)), ErrorCode::InvalidRequest);
    app.world.config.streams.max_size = 1;
    assert_eq!(error(&app.beat("b")), ErrorCode::GroupMaxSizeReached);
    app.clients.clear();
    assert_eq!(
        (error(&app.beat("a")), app.active("a")),
        (ErrorCode::None, vec![0, 1]),
        "a rejoin needs no room"
    );
}

#[test]
fn an_older_epoch_commits_only_for_tasks_owned_since_then() {
    let mut app = App::stateful(2);
    app.beat("a");
    app.beat("b");
    app.settle();
    app.leave("b");
    app.settle();
    assert_eq!((app.clients["a"].epoch, app.active("a")), (4, vec![0, 1]));
    assert_eq!([app.commit("a", 4, 1), app.commit("a", 2, 0)], [ErrorCode::None; 2]);
    assert_eq!([app.commit("a", 3, 1), app.commit("a", 5, 0)], [ErrorCode::StaleMemberEpoch; 2]);
    assert_eq!([app.commit("b", 3, 1), app.commit("", -1, 1)], [ErrorCode::UnknownMemberId; 2]);
    assert_eq!(app.commit_in_transaction("a", 2, 0), ErrorCode::None);
    assert_eq!(app.commit_in_transaction("a", 3, 1), ErrorCode::IllegalGeneration);
}

#[test]
fn an_empty_group_changes_its_type_and_keeps_its_offsets() {
    let mut app = App::stateful(1);
    assert_eq!(app.commit("", -1, 0), ErrorCode::None);
    app.beat("a");
    assert_eq!(app.world.shard.protocol_of(GROUP), Some("streams"));
    assert_eq!(app.join_classic(), ErrorCode::InconsistentGroupProtocol);
    app.leave("a");
    assert_eq!(app.join_classic(), ErrorCode::MemberIdRequired);
    assert_eq!(
        (app.world.shard.protocol_of(GROUP), app.world.shard.offset_count()),
        (Some("classic"), 1)
    );
}

#[test]
fn only_an_empty_group_is_deleted() {
    let mut app = App::stateful(1);
    app.beat("a");
    assert_eq!(
        app.run(DeleteGroup { group: GROUP.to_owned() }).error_code,
        ErrorCode::NonEmptyGroup.code()
    );
    app.leave("a");
    assert_eq!(app.run(DeleteGroup { group: GROUP.to_owned() }).error_code, 0);
    assert_eq!(app.world.shard.replicated(), Shard::default().replicated());
}

#[test]
fn a_new_topology_is_accepted_only_in_an_empty_group() {
    let mut app = App::stateful(1);
    app.world.set_topic("other", 3);
    app.beat("a");
    app.topology.subtopologies = vec![subtopology("0", &["other"])];
    assert_eq!(
        app.beat("b").response.error_message.unwrap(),
        "Topology updates are not supported yet."
    );
    app.leave("a");
    app.topology.epoch = 1;
    app.beat("b");
    assert_eq!(app.active("b"), [0, 1, 2]);
    app.topology.epoch = 0;
    assert_eq!(
        statuses(&app.beat("c")),
        ["The member's topology epoch 0 is behind the group's topology epoch 1."]
    );
}

#[test]
fn a_shutdown_request_reaches_all_members_until_the_group_is_empty() {
    let mut app = App::stateful(1);
    app.beat("a");
    app.beat("b");
    app.send(Request { member_epoch: -1, shutdown_application: true, ..app.request("a") });
    assert!(
        statuses(&app.beat("b"))[0].starts_with("Streams group member a encountered a fatal error")
    );
    app.leave("b");
    assert!(statuses(&app.beat("a")).is_empty());
}

#[test]
fn endpoints_are_sent_again_after_a_member_leaves_and_after_a_failover() {
    let mut app = App::stateful(2);
    for (member, port) in [("a", 1), ("b", 2)] {
        app.send(Request {
            user_endpoint: Some(Endpoint { host: "h".to_owned(), port }),
            ..app.request(member)
        });
    }
    app.settle();
    let mut known = 0;
    let mut endpoints = |app: &mut App| {
        let response =
            app.send(Request { endpoint_information_epoch: known, ..app.request("a") }).response;
        known = response.endpoint_information_epoch;
        let all = response.partitions_by_user_endpoint?.into_iter();
        Some(
            all.map(|it| (it.user_endpoint.port, it.active_partitions[0].partitions.clone()))
                .collect::<Vec<_>>(),
        )
    };
    assert_eq!(endpoints(&mut app), Some(vec![(2, vec![1]), (1, vec![0])]));
    assert_eq!(endpoints(&mut app), None);
    app.leave("b");
    assert_eq!(endpoints(&mut app), Some(vec![(1, vec![0, 1])]));
    app.world.restart();
    assert_eq!(endpoints(&mut app), Some(vec![(1, vec![0, 1])]));
}

#[test]
fn a_standby_takes_over_the_tasks_of_a_member_that_left() {
    let mut app = App::stateful(3);
    app.world.config.streams.standby_replicas.default = 1;
    for member in ["a", "b", "c"] {
        app.beat(member);
    }
    app.settle();
    let task = app.active("c")[0];
    let standby =
        ["a", "b"].into_iter().find(|member| app.standby(member).contains(&task)).unwrap();
    app.leave("c");
    app.settle();
    assert!(app.active(standby).contains(&task));
}

#[test]
fn a_member_can_tell_whether_the_coordinator_has_its_task_offsets() {
    let mut app = App::stateful(1);
    app.send(Request { task_offsets: offsets(&[]), ..app.request("a") });
    assert_eq!(app.beat("a").response.task_offset_interval_ms, 10_000);
    app.world.restart();
    assert_eq!(app.beat("a").response.task_offset_interval_ms, 0);
}

#[test]
fn a_restarted_instance_gets_the_tasks_on_its_disk() {
    let mut app = App::stateful(6);
    app.send(Request { task_offsets: offsets(&[0, 1, 2, 3, 4, 5]), ..app.request("a") });
    app.send(Request { task_offsets: offsets(&[0, 2, 4]), ..app.request("b") });
    app.settle();
    assert_eq!(app.active("b"), [0, 2, 4]);
    assert_eq!(app.describe().members[1].task_offsets.len(), 3);

    // Kill instance b. Its old member keeps its tasks until its session expires.
    app.send(Request { task_offsets: offsets(&[1, 3, 5]), ..app.request("a") });
    app.clients.remove("b");
    app.send(Request { task_offsets: offsets(&[0, 2, 4]), ..app.request("b2") });
    for _ in 0..10 {
        app.world.pass(5_000);
        app.beat("a");
        app.beat("b2");
    }
    app.settle();
    assert_eq!((app.active("a"), app.active("b2")), (vec![1, 3, 5], vec![0, 2, 4]));
}
