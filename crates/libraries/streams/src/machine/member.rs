//! The member of a streams group (KIP-1071). Each stream thread has one. One request is in flight
//! at a time.
//!
//! | phase | event | next |
//! | --- | --- | --- |
//! | joining | response | joined |
//! | joined | fenced, unknown member, group deleted | lost |
//! | joined | the thread has not polled for `max.poll.interval.ms` | stalled: leaves the group, then lost |
//! | lost | the thread has dropped its tasks | joining |
//! | any | the thread has ended | leaving, then ended |
//! | joining | an error that a retry cannot fix | ended, with the error |
//! | joined | such an error or status | failed, until the thread has ended |
//!
//! Two rules keep a task from having two owners that can both commit:
//! - A heartbeat reports every task that the member was told of and that the thread has not
//!   released, whether it has started or not.
//! - A lost member has no epoch and does not rejoin until the thread has dropped its uncommitted
//!   work.
//!
//! Without transactions the broker does not fence writes, and an outdated changelog record replaces
//! a newer one. So the thread writes only while the member has a *lease*: for two thirds of the
//! session timeout after it has sent a heartbeat that succeeded. Queries need the lease too, because
//! a successor can have a later state.
//!
//! The coordinator sends an assignment only once. After a lost response the member reads its
//! assignment with StreamsGroupDescribe.

use std::collections::BTreeMap;

use headwater_client::messages::streams_group_describe_response::DescribedGroup;
use headwater_client::messages::streams_group_heartbeat_request::{
    StreamsGroupHeartbeatRequest, TaskOffset,
};
use headwater_client::messages::streams_group_heartbeat_response::{
    Status, StreamsGroupHeartbeatResponse,
};
use headwater_client::{ErrorCode, ErrorKind as ClientErrorKind};

use super::assignment::{Assignment, Role, TaskId, add_tasks, task_ids};
use crate::error::{Error, ErrorKind};

const LEAVE_EPOCH: i32 = -1;
const MIN_BACKOFF_MS: u64 = 50;
const MAX_BACKOFF_MS: u64 = 1_000;
/// How long a member tolerates the coordinator reporting a source topic as missing. The
/// coordinator's metadata may not have a newly created topic yet.
const MISSING_SOURCE_GRACE_MS: u64 = 15_000;

const STALE_TOPOLOGY: i8 = 0;
const MISSING_SOURCE_TOPICS: i8 = 1;
const INCORRECTLY_PARTITIONED_TOPICS: i8 = 2;
const SHUTDOWN_APPLICATION: i8 = 4;

/// For each task with local state, the sum of its changelog offsets.
pub(crate) type TaskOffsets = BTreeMap<TaskId, i64>;

#[derive(Clone, Debug, PartialEq)]
enum Phase {
    Joining,
    Joined { epoch: i32 },
    Stalled,
    Lost,
    Failed(Error),
    Leaving,
    Ended(Option<Error>),
}

/// What the streams group member must do next: send a heartbeat, leave or describe the group, wait,
/// or stop.
#[derive(Debug, PartialEq)]
pub(crate) enum Step {
    Heartbeat(Box<StreamsGroupHeartbeatRequest>),
    /// Sends the heartbeat that leaves the group. Its response is ignored.
    Leave(Box<StreamsGroupHeartbeatRequest>),
    Describe,
    WaitUntil(u64),
    End,
}

#[derive(Debug)]
pub(crate) struct Member {
    /// The StreamsGroupHeartbeat request that the member sends to join the group. It lists no
    /// tasks.
    join: StreamsGroupHeartbeatRequest,
    phase: Phase,
    /// The coordinator's last assignment.
    target: Assignment,
    /// Whether the stream thread has yet to pick up the target assignment.
    target_is_new: bool,
    /// The tasks that the thread may have open.
    held: Assignment,
    /// Whether a heartbeat response was lost, so that the member may have missed an assignment.
    missed_response: bool,
    describe_is_due: bool,
    due_ms: u64,
    failures: u32,
    polled_ms: u64,
    session_timeout_ms: u64,
    lease_ms: u64,
    heartbeat_sent_ms: u64,
    lease_end_ms: u64,
    endpoint_epoch: i32,
    offsets: OffsetReports,
    /// Why the coordinator assigns no tasks yet.
    status: Option<String>,
    source_missing_since_ms: Option<u64>,
}

/// Tracks when the member next reports its task offsets in a heartbeat, and whether the coordinator
/// rejects such reports, as Apache Kafka 4.3 does.
#[derive(Debug, Default)]
struct OffsetReports {
    refused: bool,
    in_flight: bool,
    /// The interval at which this member reports its task offsets in heartbeats. It is 0 while the
    /// coordinator has no task offsets for this member, as after a coordinator failover.
    interval_ms: u64,
    sent_ms: u64,
    sent: Option<TaskOffsets>,
}

impl Member {
    pub(crate) fn new(
        join: StreamsGroupHeartbeatRequest,
        session_timeout_ms: u64,
        now_ms: u64,
    ) -> Member {
        Member {
            join,
            phase: Phase::Joining,
            target: Assignment::new(),
            target_is_new: false,
            held: Assignment::new(),
            missed_response: false,
            describe_is_due: false,
            due_ms: now_ms,
            failures: 0,
            polled_ms: now_ms,
            session_timeout_ms,
            lease_ms: session_timeout_ms / 3 * 2,
            heartbeat_sent_ms: 0,
            lease_end_ms: 0,
            endpoint_epoch: -1,
            offsets: OffsetReports::default(),
            status: None,
            source_missing_since_ms: None,
        }
    }

    // ---- for the stream thread ----

    pub(crate) fn id(&self) -> &str {
        &self.join.member_id
    }

    /// The member epoch to send with offset commits; `None` while the member is not in the group.
    pub(crate) fn epoch(&self) -> Option<i32> {
        match self.phase {
            Phase::Joined { epoch } => Some(epoch),
            _ => None,
        }
    }

    /// Whether the member's lease is valid, so that the coordinator cannot have reassigned its
    /// tasks yet.
    pub(crate) fn has_lease(&self, now_ms: u64) -> bool {
        self.epoch().is_some() && now_ms < self.lease_end_ms
    }

    /// Whether no other member can have this active task.
    pub(crate) fn is_sole_owner(&self, task: TaskId, now_ms: u64) -> bool {
        self.has_lease(now_ms) && self.held.contains(&(task, Role::Active))
    }

    pub(crate) fn is_lost(&self) -> bool {
        matches!(self.phase, Phase::Stalled | Phase::Lost)
    }

    pub(crate) fn failure(&self) -> Option<&Error> {
        match &self.phase {
            Phase::Failed(error) => Some(error),
            Phase::Ended(error) => error.as_ref(),
            _ => None,
        }
    }

    pub(crate) fn status(&self) -> Option<&str> {
        self.status.as_deref()
    }

    /// Whether the member is in the group, the coordinator is not withholding tasks, and the stream
    /// thread has picked up the latest assignment.
    pub(crate) fn is_settled(&self) -> bool {
        self.epoch().is_some() && self.status.is_none() && !self.target_is_new
    }

    pub(crate) fn polled(&mut self, now_ms: u64) {
        self.polled_ms = now_ms;
    }

    pub(crate) fn has_new_assignment(&self) -> bool {
        self.target_is_new
    }

    /// Returns the target assignment for the stream thread to adopt. The thread closes the tasks
    /// that are not in it, and then calls [`Member::reconciled`].
    pub(crate) fn take_assignment(&mut self) -> Assignment {
        self.target_is_new = false;
        self.held.extend(&self.target);
        self.target.clone()
    }

    pub(crate) fn reconciled(&mut self, assignment: &Assignment) {
        if self.held != *assignment {
            self.held.clone_from(assignment);
            self.due_ms = 0;
        }
    }

    /// Reports that the thread has dropped all tasks and their uncommitted work. A lost or stalled
    /// member rejoins; otherwise an immediate heartbeat checks the membership.
    pub(crate) fn tasks_dropped(&mut self) {
        self.held.clear();
        self.due_ms = 0;
        match self.phase {
            Phase::Lost | Phase::Stalled => self.phase = Phase::Joining,
            Phase::Joined { .. } => self.target_is_new = true,
            _ => {}
        }
    }

    pub(crate) fn leave(&mut self) {
        if !matches!(self.phase, Phase::Ended(_)) {
            self.phase = Phase::Leaving;
        }
    }

    // ---- for the driver ----

    pub(crate) fn session_timeout_ms(&self) -> u64 {
        self.session_timeout_ms
    }

    pub(crate) fn next(&mut self, now_ms: u64, task_offsets: impl FnOnce() -> TaskOffsets) -> Step {
        let stall_ms = self.polled_ms + u64::try_from(self.join.rebalance_timeout_ms).unwrap_or(0);
        if self.epoch().is_some() && now_ms >= stall_ms {
            self.lose(Phase::Stalled);
        }
        match self.phase {
            Phase::Ended(_) => Step::End,
            Phase::Lost | Phase::Failed(_) => Step::WaitUntil(u64::MAX),
            Phase::Stalled => self.leave_step(Phase::Lost),
            Phase::Leaving => self.leave_step(Phase::Ended(None)),
            Phase::Joined { .. } if self.describe_is_due => Step::Describe,
            Phase::Joined { .. } if now_ms < self.due_ms => {
                Step::WaitUntil(self.due_ms.min(stall_ms))
            }
            Phase::Joining if now_ms < self.due_ms => Step::WaitUntil(self.due_ms),
            Phase::Joining | Phase::Joined { .. } => {
                Step::Heartbeat(self.heartbeat(now_ms, task_offsets))
            }
        }
    }

    fn request(&self, member_epoch: i32) -> Box<StreamsGroupHeartbeatRequest> {
        Box::new(StreamsGroupHeartbeatRequest {
            group_id: self.join.group_id.clone(),
            member_id: self.join.member_id.clone(),
            member_epoch,
            ..StreamsGroupHeartbeatRequest::default()
        })
    }

    fn leave_step(&mut self, next: Phase) -> Step {
        self.phase = next;
        Step::Leave(self.request(LEAVE_EPOCH))
    }

    fn heartbeat(
        &mut self,
        now_ms: u64,
        task_offsets: impl FnOnce() -> TaskOffsets,
    ) -> Box<StreamsGroupHeartbeatRequest> {
        let mut request =
            self.epoch().map_or_else(|| Box::new(self.join.clone()), |epoch| self.request(epoch));
        let owned: Assignment = self.held.union(&self.target).copied().collect();
        request.active_tasks = Some(task_ids(&owned, Role::Active));
        request.standby_tasks = Some(task_ids(&owned, Role::Standby));
        request.warmup_tasks = Some(task_ids(&owned, Role::Warmup));
        request.endpoint_information_epoch = self.endpoint_epoch;
        request.task_offsets =
            self.offsets.report(now_ms, self.phase == Phase::Joining, task_offsets);
        // Leave the next heartbeat unscheduled until the response arrives or the stream thread
        // requests one.
        self.due_ms = u64::MAX;
        self.heartbeat_sent_ms = now_ms;
        request
    }

    pub(crate) fn on_response(&mut self, now_ms: u64, response: &StreamsGroupHeartbeatResponse) {
        if !matches!(self.phase, Phase::Joining | Phase::Joined { .. }) {
            return;
        }

        let code = ErrorCode::from_code(response.error_code);
        if code.is_error() {
            return self.on_error(
                now_ms,
                &headwater_client::Error::api(code, response.error_message.clone()),
            );
        }

        if self.phase == Phase::Joining {
            self.polled_ms = now_ms;
        }
        self.phase = Phase::Joined { epoch: response.member_epoch };
        self.failures = 0;
        self.lease_end_ms = self.heartbeat_sent_ms + self.lease_ms;

        let interval_ms =
            u64::try_from(response.heartbeat_interval_ms).unwrap_or(0).min(self.lease_ms / 2);
        self.due_ms = self.due_ms.min(now_ms + interval_ms.max(1));
        self.endpoint_epoch = response.endpoint_information_epoch;
        self.offsets.interval_ms = u64::try_from(response.task_offset_interval_ms).unwrap_or(0);

        let lists = [&response.active_tasks, &response.standby_tasks, &response.warmup_tasks];
        if lists.iter().any(|list| list.is_some()) {
            let pairs = lists
                .map(|list| list.iter().flatten().map(|it| (&*it.subtopology_id, &*it.partitions)));
            self.assign(pairs);
        }
        self.describe_is_due = self.missed_response;
        if let Some(statuses) = &response.status {
            self.on_statuses(now_ms, statuses);
        }
    }

    /// Moves the next heartbeat earlier, by at most a quarter of its delay, to align it with the
    /// other heartbeats of the Streams applications in the same thread pool. Their shared heartbeat
    /// thread then wakes up less often.
    pub(crate) fn align_heartbeat(&mut self, now_ms: u64) {
        const ALIGNMENTS_MS: [u64; 2] = [500, 250];
        let fits = |alignment_ms: &u64| self.due_ms >= now_ms + 4 * alignment_ms;
        if let Some(alignment_ms) = ALIGNMENTS_MS.into_iter().find(fits) {
            self.due_ms -= self.due_ms % alignment_ms;
        }
    }

    /// Stores the active, standby and warm-up tasks from the coordinator as this member's target
    /// assignment.
    fn assign<'a>(&mut self, lists: [impl Iterator<Item = (&'a str, &'a [i32])>; 3]) {
        let subtopologies =
            self.join.topology.as_ref().map_or(0, |topology| topology.subtopologies.len());
        let mut target = Assignment::new();
        for (list, role) in lists.into_iter().zip([Role::Active, Role::Standby, Role::Warmup]) {
            list.for_each(|tasks| add_tasks(&mut target, subtopologies, role, tasks));
        }
        self.target_is_new |= target != self.target;
        self.target = target;
        self.missed_response = false;
    }

    fn on_statuses(&mut self, now_ms: u64, statuses: &[Status]) {
        let details: Vec<&str> =
            statuses.iter().map(|status| status.status_detail.as_str()).collect();
        self.status = (!details.is_empty()).then(|| details.join(" "));
        let is_missing = statuses.iter().any(|status| status.status_code == MISSING_SOURCE_TOPICS);
        self.source_missing_since_ms =
            is_missing.then(|| self.source_missing_since_ms.unwrap_or(now_ms));
        let grace_is_over = self
            .source_missing_since_ms
            .is_some_and(|since| now_ms >= since + MISSING_SOURCE_GRACE_MS);
        for status in statuses {
            let kind = match status.status_code {
                STALE_TOPOLOGY | INCORRECTLY_PARTITIONED_TOPICS => ErrorKind::Topology,
                MISSING_SOURCE_TOPICS if grace_is_over => ErrorKind::Topology,
                SHUTDOWN_APPLICATION => ErrorKind::Stopped,
                _ => continue,
            };
            self.phase = Phase::Failed(Error::new(kind, status.status_detail.clone()));
        }
    }

    /// Handles a heartbeat that was rejected or got no response.
    pub(crate) fn on_error(&mut self, now_ms: u64, error: &headwater_client::Error) {
        let is_joined = match self.phase {
            Phase::Joined { .. } => true,
            Phase::Joining => false,
            _ => return,
        };
        self.offsets.sent = None;
        self.endpoint_epoch = -1;
        self.due_ms = now_ms + (MIN_BACKOFF_MS << self.failures.min(8)).min(MAX_BACKOFF_MS);
        self.failures += 1;
        match error.code() {
            Some(ErrorCode::InvalidRequest) if self.offsets.in_flight => {
                self.offsets.refused = true;
                self.due_ms = now_ms;
            }
            Some(
                ErrorCode::FencedMemberEpoch
                | ErrorCode::UnknownMemberId
                | ErrorCode::GroupIdNotFound,
            ) if is_joined => {
                self.lose(Phase::Lost);
            }
            Some(ErrorCode::FencedMemberEpoch | ErrorCode::UnknownMemberId) => {}
            Some(ErrorCode::UnknownServerError) => self.missed_response = true,
            _ if error.retriable() => self.missed_response = true,
            _ if is_joined => self.phase = Phase::Failed(self.refusal(error)),
            _ => self.phase = Phase::Ended(Some(self.refusal(error))),
        }
    }

    fn refusal(&self, error: &headwater_client::Error) -> Error {
        let (kind, reason) = match error.kind() {
            ClientErrorKind::UnsupportedVersion
            | ClientErrorKind::Api(ErrorCode::UnsupportedVersion) => (
                ErrorKind::Broker,
                "the cluster has no streams groups; on Headwater, or Apache Kafka 4.2 or later, \
                 enable them with `kafka-features upgrade --feature streams.version=1`"
                    .to_owned(),
            ),
            ClientErrorKind::Api(
                ErrorCode::InvalidRequest
                | ErrorCode::StreamsInvalidTopology
                | ErrorCode::StreamsInvalidTopologyEpoch
                | ErrorCode::StreamsTopologyFenced,
            ) => (ErrorKind::Topology, error.to_string()),
            _ => (ErrorKind::Broker, format!("{error:#}")),
        };
        Error::new(kind, format!("cannot join the streams group {}: {reason}", self.join.group_id))
    }

    fn lose(&mut self, phase: Phase) {
        self.phase = phase;
        self.target.clear();
        (self.target_is_new, self.missed_response, self.describe_is_due) = (false, false, false);
    }

    /// Takes this member's task assignment from the group description requested by
    /// [`Step::Describe`]. If the member is not listed with its current epoch, the request is
    /// repeated after the next heartbeat.
    pub(crate) fn on_description(&mut self, group: Option<&DescribedGroup>) {
        self.describe_is_due = false;
        let mut members = group.into_iter().flat_map(|group| &group.members);
        let Some(member) =
            members.find(|it| it.member_id == self.id() && Some(it.member_epoch) == self.epoch())
        else {
            return;
        };
        let tasks = &member.assignment;
        let lists = [&tasks.active_tasks, &tasks.standby_tasks, &tasks.warmup_tasks];
        self.assign(lists.map(|list| list.iter().map(|it| (&*it.subtopology_id, &*it.partitions))));
    }
}

impl OffsetReports {
    fn report(
        &mut self,
        now_ms: u64,
        is_joining: bool,
        task_offsets: impl FnOnce() -> TaskOffsets,
    ) -> Option<Vec<TaskOffset>> {
        self.in_flight = false;
        let coordinator_has_some = self.interval_ms > 0 && !is_joining;
        if self.refused || (coordinator_has_some && now_ms < self.sent_ms + self.interval_ms) {
            return None;
        }
        let offsets = task_offsets();
        if coordinator_has_some && self.sent.as_ref() == Some(&offsets) {
            return None;
        }
        let entry = |(task, &offset): (&TaskId, &i64)| TaskOffset {
            subtopology_id: task.subtopology.to_string(),
            partition: task.partition,
            offset,
        };
        let report = offsets.iter().map(entry).collect();
        (self.in_flight, self.sent_ms, self.sent) = (true, now_ms, Some(offsets));
        Some(report)
    }
}

#[cfg(test)]
mod tests;
