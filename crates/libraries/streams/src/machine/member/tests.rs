use headwater_client::messages::streams_group_describe_response as describe;
use headwater_client::messages::streams_group_heartbeat_request::{Subtopology, Topology};
use headwater_client::messages::streams_group_heartbeat_response::TaskIds;

use super::*;

const POLL_INTERVAL_MS: u64 = 300_000;

fn member() -> Member {
    let join = StreamsGroupHeartbeatRequest {
        group_id: "app".to_owned(),
        member_id: "m".to_owned(),
        rebalance_timeout_ms: POLL_INTERVAL_MS as i32,
        topology: Some(Topology { epoch: 0, subtopologies: vec![Subtopology::default()] }),
        ..StreamsGroupHeartbeatRequest::default()
    };
    Member::new(join, 45_000, 0)
}

fn response(epoch: i32, active: Option<&[i32]>) -> StreamsGroupHeartbeatResponse {
    let tasks = |partitions: &[i32]| {
        vec![TaskIds { subtopology_id: "0".to_owned(), partitions: partitions.to_vec() }]
    };
    StreamsGroupHeartbeatResponse {
        member_epoch: epoch,
        heartbeat_interval_ms: 5_000,
        active_tasks: active.map(tasks),
        status: Some(Vec::new()),
        ..StreamsGroupHeartbeatResponse::default()
    }
}

fn refusal(code: ErrorCode) -> StreamsGroupHeartbeatResponse {
    StreamsGroupHeartbeatResponse {
        error_code: code.code(),
        ..StreamsGroupHeartbeatResponse::default()
    }
}

fn active(partitions: &[i32]) -> Assignment {
    partitions
        .iter()
        .map(|&partition| (TaskId { subtopology: 0, partition }, Role::Active))
        .collect()
}

#[track_caller]
fn heartbeat_with(
    member: &mut Member,
    now_ms: u64,
    offset: Option<i64>,
) -> StreamsGroupHeartbeatRequest {
    let offsets = || {
        offset.map(|offset| (TaskId { subtopology: 0, partition: 0 }, offset)).into_iter().collect()
    };
    match member.next(now_ms, offsets) {
        Step::Heartbeat(request) => *request,
        other => panic!("{other:?}"),
    }
}

/// Builds the member's next heartbeat, and returns the member epoch and the active tasks'
/// partitions that it reports.
#[track_caller]
fn heartbeat(member: &mut Member, now_ms: u64) -> (i32, Vec<i32>) {
    let request = heartbeat_with(member, now_ms, None);
    assert_eq!(request.topology.is_some(), request.member_epoch == 0);
    (
        request.member_epoch,
        request.active_tasks.unwrap().into_iter().flat_map(|it| it.partitions).collect(),
    )
}

fn joined(partitions: &[i32]) -> Member {
    let mut member = member();
    assert_eq!(heartbeat(&mut member, 0), (0, vec![]));
    member.on_response(0, &response(1, Some(partitions)));
    let assignment = member.take_assignment();
    member.reconciled(&assignment);
    member
}

#[test]
fn a_revoked_task_is_reported_until_the_thread_has_closed_it() {
    let mut member = joined(&[0, 1]);
    assert_eq!(member.next(1, TaskOffsets::new), Step::WaitUntil(5_000));
    assert_eq!(heartbeat(&mut member, 5_000), (1, vec![0, 1]));
    member.on_response(5_000, &response(1, Some(&[0])));
    assert_eq!(member.take_assignment(), active(&[0]));
    assert_eq!(
        heartbeat(&mut member, 10_000),
        (1, vec![0, 1]),
        "heartbeats go on while the thread commits"
    );
    member.reconciled(&active(&[0]));
    member.on_response(10_000, &response(1, None));
    assert_eq!(heartbeat(&mut member, 10_001), (1, vec![0]), "the release is reported at once");
}

#[test]
fn the_lease_counts_from_the_request_of_the_last_successful_heartbeat() {
    assert!(!member().has_lease(0));
    let mut member = joined(&[0]);
    heartbeat(&mut member, 5_000);
    member.on_response(9_000, &response(1, None));
    heartbeat(&mut member, 14_000);
    member.on_response(14_000, &refusal(ErrorCode::CoordinatorNotAvailable));
    assert_eq!([34_999, 35_000].map(|now_ms| member.has_lease(now_ms)), [true, false]);

    heartbeat(&mut member, 36_000);
    member.on_response(
        36_000,
        &StreamsGroupHeartbeatResponse { heartbeat_interval_ms: 40_000, ..response(1, None) },
    );
    member.on_description(None);
    assert!(member.has_lease(36_000));
    assert_eq!(
        member.next(36_000, TaskOffsets::new),
        Step::WaitUntil(51_000),
        "it renews the lease in time"
    );
    heartbeat(&mut member, 51_000);
    member.on_response(51_000, &refusal(ErrorCode::FencedMemberEpoch));
    assert!(!member.has_lease(51_000));
}

#[test]
fn a_task_is_reported_before_the_thread_has_taken_it() {
    let mut member = joined(&[]);
    heartbeat(&mut member, 5_000);
    member.on_response(5_000, &response(2, Some(&[3])));
    assert_eq!(heartbeat(&mut member, 10_000), (2, vec![3]));
}

#[test]
fn a_fenced_member_rejoins_only_after_the_thread_has_dropped_its_tasks() {
    for code in
        [ErrorCode::FencedMemberEpoch, ErrorCode::UnknownMemberId, ErrorCode::GroupIdNotFound]
    {
        let mut member = joined(&[0]);
        heartbeat(&mut member, 5_000);
        member.on_response(5_000, &refusal(code));
        assert!(member.is_lost() && member.epoch().is_none());
        assert_eq!(member.next(60_000, TaskOffsets::new), Step::WaitUntil(u64::MAX));
        member.tasks_dropped();
        assert_eq!(heartbeat(&mut member, 60_000), (0, vec![]));
    }
}

#[test]
fn a_stalled_thread_leaves_the_group() {
    let mut member = joined(&[0]);
    member.polled(1_000);
    let Step::Leave(request) = member.next(1_000 + POLL_INTERVAL_MS, TaskOffsets::new) else {
        panic!()
    };
    assert_eq!(request.member_epoch, -1);
    assert!(member.is_lost());
    member.tasks_dropped();
    assert_eq!(heartbeat(&mut member, 400_000), (0, vec![]));
}

#[test]
fn the_assignment_of_a_lost_response_is_read_with_describe() {
    let mut member = joined(&[0]);
    heartbeat(&mut member, 5_000);
    member.on_error(5_000, &headwater_client::Error::new(ClientErrorKind::Timeout, "no response"));
    assert_eq!(heartbeat(&mut member, 5_050), (1, vec![0]));
    member.on_response(5_050, &response(2, None));
    assert_eq!(member.next(5_050, TaskOffsets::new), Step::Describe);
    member.on_description(None);
    heartbeat(&mut member, 10_050);
    member.on_response(10_050, &response(2, None));
    assert_eq!(
        member.next(10_050, TaskOffsets::new),
        Step::Describe,
        "a failed describe is repeated"
    );

    let mut described =
        describe::Member { member_id: "m".to_owned(), member_epoch: 2, ..Default::default() };
    described.assignment.active_tasks =
        vec![describe::TaskIds { subtopology_id: "0".to_owned(), partitions: vec![0, 1] }];
    member.on_description(Some(&DescribedGroup { members: vec![described], ..Default::default() }));
    assert!(member.has_new_assignment());
    assert_eq!(member.take_assignment(), active(&[0, 1]));
    assert_eq!(member.next(10_051, TaskOffsets::new), Step::WaitUntil(15_050));
}

#[test]
fn task_offsets_are_not_sent_again_once_refused() {
    let mut member = member();
    assert!(heartbeat_with(&mut member, 0, Some(7)).task_offsets.is_some());
    member.on_response(0, &refusal(ErrorCode::InvalidRequest));
    assert!(heartbeat_with(&mut member, 0, Some(7)).task_offsets.is_none());
    member.on_response(0, &refusal(ErrorCode::InvalidRequest));
    assert_eq!(
        member.failure().unwrap().kind(),
        ErrorKind::Topology,
        "the second refusal has another cause"
    );
}

#[test]
fn task_offsets_are_sent_when_they_have_changed_and_the_interval_is_over() {
    let mut member = member();
    let mut sent = |now_ms, offset| {
        let request = heartbeat_with(&mut member, now_ms, Some(offset));
        let response =
            StreamsGroupHeartbeatResponse { task_offset_interval_ms: 8_000, ..response(1, None) };
        member.on_response(now_ms, &response);
        request.task_offsets.map(|offsets| offsets[0].offset)
    };
    assert_eq!(
        [sent(0, 7), sent(5_000, 8), sent(10_000, 9), sent(20_000, 9)],
        [Some(7), None, Some(9), None]
    );
}

#[test]
fn a_missing_source_topic_fails_the_member_after_a_grace_period() {
    let mut member = member();
    let status = Status {
        status_code: MISSING_SOURCE_TOPICS,
        status_detail: "Source topics a are missing.".to_owned(),
    };
    let response =
        StreamsGroupHeartbeatResponse { status: Some(vec![status]), ..response(1, None) };
    for now_ms in [0, 5_000, 10_000, 15_000] {
        assert!(member.failure().is_none() && !member.is_settled());
        heartbeat(&mut member, now_ms);
        member.on_response(now_ms, &response);
    }
    assert_eq!(member.failure().unwrap().to_string(), "Source topics a are missing.");

    // It leaves the group only after its thread has ended, which may still have tasks.
    assert_eq!(member.next(15_001, TaskOffsets::new), Step::WaitUntil(u64::MAX));
    member.leave();
    assert!(matches!(member.next(15_002, TaskOffsets::new), Step::Leave(_)));
    assert_eq!(member.next(15_003, TaskOffsets::new), Step::End);
}

#[test]
fn a_response_does_not_revive_a_member_that_is_leaving() {
    let mut member = member();
    heartbeat(&mut member, 0);
    member.leave();
    member.on_response(0, &response(1, Some(&[0])));
    assert!(matches!(member.next(0, TaskOffsets::new), Step::Leave(_)));
    assert_eq!(member.next(0, TaskOffsets::new), Step::End);
}

#[test]
fn alignment_moves_only_a_distant_heartbeat_and_never_delays_it() {
    for (interval_ms, due_ms) in [(2_000, 7_000), (1_000, 6_250), (500, 5_900)] {
        let mut member = joined(&[0]);
        heartbeat(&mut member, 5_000);
        member.on_response(
            5_400,
            &StreamsGroupHeartbeatResponse {
                heartbeat_interval_ms: interval_ms,
                ..response(1, None)
            },
        );
        member.align_heartbeat(5_400);
        assert_eq!(member.next(5_400, TaskOffsets::new), Step::WaitUntil(due_ms));
    }
}
