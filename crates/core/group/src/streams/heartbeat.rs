//! StreamsGroupHeartbeat (key 88): a member joins or reports its tasks, and learns its assignment
//! (`GroupMetadataManager.streamsGroupHeartbeat`).
//!
//! The steps: update the member and the topology; check the topology against the topics; bump the
//! group epoch if any of these changed; compute the target assignment if it is older than the
//! epoch; reconcile the member. Missing or wrongly partitioned topics are a status in the response,
//! not an error.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_protocol::group::streams_group_member_metadata_value::{Endpoint, KeyValue};
use headwater_protocol::messages::create_topics_request::CreatableTopic;
use headwater_protocol::messages::streams_group_heartbeat_request::{
    StreamsGroupHeartbeatRequest, TaskOffset,
};
use headwater_protocol::messages::streams_group_heartbeat_response::{
    Status, StreamsGroupHeartbeatResponse, TaskIds,
};

use super::partition_counts::configure;
use super::reconcile::next_assignment;
use super::static_members::needs_rebalance;
use super::target::{Sender, Target};
use super::update::Update;
use crate::caller::Caller;
use crate::decision::{Context, Decision, Ticket};
use crate::event::EventKind;
use crate::record::streams::StreamsRecord;
use crate::refusal::{Refusal, refuse};
use crate::state::streams::group::{GroupMetadata, NOT_VALIDATED, StreamsGroup};
use crate::state::streams::member::{JOIN_EPOCH, Member, MemberState};
use crate::state::streams::soft::{ReportedOffsets, SoftChange};
use crate::state::streams::task::{Role, TaskId, TaskOffsets, Tasks, by_subtopology, expand};
use crate::state::streams::topology::{self, ConfiguredTopology, StatusCode, Topology};
use crate::state::{Group, Shard};
use crate::timers::TimerKey;

/// The task offset reporting interval in version 0 heartbeat responses. Members that have not
/// reported offsets to the current coordinator get 0 instead.
const TASK_OFFSET_INTERVAL_MS: i32 = 10_000;
/// The heartbeat interval of a member that is about to get tasks.
const WAITING_HEARTBEAT_INTERVAL_MS: i32 = 500;

/// A StreamsGroupHeartbeat request that [`super::check_heartbeat`] has validated.
#[derive(Clone, Debug)]
pub struct StreamsGroupHeartbeat {
    pub request: StreamsGroupHeartbeatRequest,
    pub caller: Caller,
    /// The request's version.
    pub version: i16,
}

/// The response to a StreamsGroupHeartbeat request, and any missing internal topics that the broker
/// must create.
#[derive(Clone, Debug, Default)]
pub struct HeartbeatResult {
    pub response: StreamsGroupHeartbeatResponse,
    /// Missing internal topics that the broker must create, subject to the client's ACLs.
    pub missing_topics: Vec<CreatableTopic>,
}

impl HeartbeatResult {
    /// Builds a StreamsGroupHeartbeat response with this error, and with no internal topics to
    /// create.
    #[must_use]
    pub fn error(error: ErrorCode, error_message: Option<String>) -> Self {
        let response = StreamsGroupHeartbeatResponse {
            error_code: error.code(),
            error_message,
            ..Default::default()
        };
        Self { response, missing_topics: Vec::new() }
    }
}

impl StatusCode {
    fn with(self, detail: impl Into<String>) -> Status {
        Status { status_code: self as i8, status_detail: detail.into() }
    }
}

impl Shard {
    pub(crate) fn streams_heartbeat(
        &self,
        context: &Context<'_>,
        ticket: Ticket<HeartbeatResult>,
        heartbeat: &StreamsGroupHeartbeat,
    ) -> Decision {
        let (mut decision, result) =
            self.try_streams_heartbeat(context, heartbeat).unwrap_or_else(|refusal| {
                (Decision::default(), HeartbeatResult::error(refusal.error, Some(refusal.message)))
            });
        decision.replies.push(ticket.reply(result));
        decision
    }

    fn try_streams_heartbeat(
        &self,
        context: &Context<'_>,
        StreamsGroupHeartbeat { request, caller, version }: &StreamsGroupHeartbeat,
    ) -> Result<(Decision, HeartbeatResult), Refusal> {
        let id = request.group_id.as_str();
        let epoch = request.member_epoch;

        let existing = self.groups.get(id);
        let is_empty_classic =
            existing.is_some_and(|group| matches!(group, Group::Classic(_)) && group.is_empty());
        let created = (epoch == JOIN_EPOCH && (existing.is_none() || is_empty_classic))
            .then(|| StreamsGroup::new(Arc::from(id)));
        let group = match &created {
            Some(group) => group,
            None if existing.is_none() && epoch > JOIN_EPOCH => {
                return refuse(
                    ErrorCode::GroupIdNotFound,
                    format!("Streams group {id} not found."),
                );
            }
            None => self.streams_group(id)?,
        };

        let mut update = Update::new(context, self, group);
        if is_empty_classic {
            update.decision.records = self.group_tombstones(id);
            update.event(EventKind::Migrated, "the empty classic group becomes a streams group");
        }

        let previous = group.check_instance(request)?;
        let replaced = previous.map(|it| update.replace(it, &request.member_id)).transpose()?;
        update.group = replaced.as_ref().unwrap_or(group);

        let result = if epoch < JOIN_EPOCH {
            update.leave(request)?
        } else {
            update.heartbeat(request, caller, *version)?
        };
        Ok((update.decision, result))
    }
}

impl Update<'_> {
    fn heartbeat(
        &mut self,
        request: &StreamsGroupHeartbeatRequest,
        caller: &Caller,
        version: i16,
    ) -> Result<HeartbeatResult, Refusal> {
        let owned = owned_tasks(request);
        let before = self.find_or_create_member(request, owned.as_ref())?;
        let mut member = updated_member(&before, request, caller);
        if member.metadata != before.metadata {
            self.write(StreamsRecord::Member(member.id.to_string(), Some(member.metadata.clone())));
        }
        let (topology, configured) = self.update_topology(request)?;
        if configured.problem.is_none() {
            check_tasks_exist(&configured, owned.iter().flatten().map(|(_, task)| task))?;
        }
        self.update_epoch(
            needs_rebalance(&before, &member).then_some(&member),
            &topology,
            &configured,
        );
        let offsets = self.update_offsets(&member.id, request, &topology);
        let (target, delay) = self.update_target(
            &topology,
            &configured,
            Sender { member: &member, offsets: offsets.as_deref() },
        );
        self.reconcile(&mut member, &target, owned.as_ref())?;
        let session = TimerKey::Member(Arc::clone(&self.group.id), Arc::clone(&member.id));
        self.timer(session, Some(self.settings.session_timeout_ms));

        // Resend the assignment if the member reports owning different tasks, because a response
        // may have been lost. Apache Kafka does not resend it within an epoch. Skip this if a new
        // target assignment is pending.
        let is_out_of_step = delay.is_none()
            && owned.is_some_and(|owned| !owned.iter().eq(member.assignment.assigned.keys()));
        let mut response = self.response(request, &before, &member, &topology, is_out_of_step);
        if version >= 1 {
            response.task_offset_interval_ms = self.settings.task_offset_interval_ms;
        } else if offsets.is_some() {
            response.task_offset_interval_ms = TASK_OFFSET_INTERVAL_MS;
        }
        let creates_topics =
            request.member_epoch == JOIN_EPOCH && !configured.missing_internal_topics.is_empty();
        let is_delayed = delay.is_some() && configured.problem.is_none();
        if creates_topics || is_delayed || member.assignment.state == MemberState::UnreleasedTasks {
            response.heartbeat_interval_ms =
                response.heartbeat_interval_ms.min(WAITING_HEARTBEAT_INTERVAL_MS);
        }
        let statuses = [
            stale_topology(&member, &topology),
            delay.map(|it| {
                StatusCode::AssignmentDelayed
                    .with(format!("Assignment delayed due to the configured {it}."))
            }),
            configured.problem.as_ref().map(|(code, detail)| code.with(detail)),
            self.shutdown_status(request),
            missing_tags(&member, &self.settings.rack_aware_tags).filter(|_| version >= 1),
        ];
        response.status = Some(statuses.into_iter().flatten().collect());
        Ok(HeartbeatResult { response, missing_topics: configured.missing_internal_topics.clone() })
    }

    fn find_or_create_member(
        &self,
        request: &StreamsGroupHeartbeatRequest,
        owned: Option<&Tasks>,
    ) -> Result<Arc<Member>, Refusal> {
        let members = &self.group.members;
        let received = request.member_epoch;
        if received == JOIN_EPOCH {
            let max = self.context.config.streams.max_size;
            return match members.get(request.member_id.as_str()) {
                Some(member) => Ok(Arc::clone(member)),
                None if members.len() < max => {
                    Ok(Arc::new(Member::new(Arc::from(request.member_id.as_str()))))
                }
                None => refuse(
                    ErrorCode::GroupMaxSizeReached,
                    format!("The streams group has reached its maximum capacity of {max} members."),
                ),
            };
        }

        let member = self.group.member(&request.member_id)?;
        let current = &member.assignment;
        // Accept the previous member epoch if the member owns only assigned tasks, because the last
        // heartbeat response may have been lost.
        let missed_a_response = received == current.previous_epoch
            && owned
                .is_some_and(|owned| owned.iter().all(|task| current.assigned.contains_key(task)));
        if received == current.epoch || missed_a_response {
            return Ok(Arc::clone(member));
        }

        let relation = if received > current.epoch { "greater" } else { "smaller" };
        let message = format!(
            "The streams group member has a {relation} member epoch ({received}) than the one \
             known by the group coordinator ({}). The member must abandon all its partitions and \
             rejoin.",
            current.epoch
        );
        refuse(ErrorCode::FencedMemberEpoch, message)
    }

    /// Returns the streams group's topology after this heartbeat, and the result of checking it
    /// against the cluster's current topics.
    fn update_topology(
        &mut self,
        request: &StreamsGroupHeartbeatRequest,
    ) -> Result<(Arc<Topology>, Arc<ConfiguredTopology>), Refusal> {
        let mut topology = self.group.topology.clone();
        let mut configured = self.soft.and_then(|soft| soft.configured.clone());

        if let Some(record) = request.topology.as_ref().map(topology::to_record) {
            let sent = Topology::from_record(&record);
            if topology.as_ref().is_none_or(|known| sent.epoch >= known.epoch && sent != **known) {
                if topology.is_some() && !self.group.members.is_empty() {
                    return refuse(
                        ErrorCode::InvalidRequest,
                        "Topology updates are not supported yet.",
                    );
                }
                self.write(StreamsRecord::Topology(Some(record)));
                (topology, configured) = (Some(Arc::new(sent)), None);
            }
        }

        let Some(topology) = topology else {
            return refuse(
                ErrorCode::FencedMemberEpoch,
                "The group has no topology. The member must rejoin.",
            );
        };
        if let Some(configured) = configured {
            return Ok((topology, configured));
        }

        let configured = Arc::new(configure(&topology, self.context.image)?);
        self.change(SoftChange::Configured(Arc::clone(&configured)));
        Ok((topology, configured))
    }

    fn update_epoch(
        &mut self,
        changed: Option<&Member>,
        topology: &Topology,
        configured: &ConfiguredTopology,
    ) {
        let before = self.group.metadata;
        let metadata = GroupMetadata {
            metadata_hash: configured.metadata_hash,
            validated_topology_epoch: if configured.problem.is_none() {
                topology.epoch
            } else {
                NOT_VALIDATED
            },
            standby_replicas: Some(self.settings.standby_replicas),
            ..before
        };

        let mut reason = match changed {
            Some(Member { id, metadata, .. }) => {
                let change = if self.group.members.contains_key(id) {
                    "changed its metadata"
                } else {
                    "joined"
                };
                format!("member {id} (client {}) {change}", metadata.client_id)
            }
            None if metadata == before => return,
            None if metadata.standby_replicas != before.standby_replicas => {
                "num.standby.replicas changed".to_owned()
            }
            None => "topics of the topology changed".to_owned(),
        };
        if let Some((_, problem)) = &configured.problem {
            reason = format!("{reason}; the group is not ready: {problem}");
        }

        self.bump_epoch(metadata, EventKind::Rebalance, reason);
    }

    /// Updates a streams member's task offsets (the positions of its local state) from its
    /// heartbeat, and returns them if any are known. An offset list that the request omits keeps
    /// its previous value.
    fn update_offsets(
        &mut self,
        member: &Arc<str>,
        request: &StreamsGroupHeartbeatRequest,
        topology: &Topology,
    ) -> Option<Arc<TaskOffsets>> {
        let known = self.soft.and_then(|soft| soft.offsets.get(member)).cloned();
        if request.task_offsets.is_none() && request.task_end_offsets.is_none() {
            return known.map(|known| known.current);
        }
        let known = known.unwrap_or_default();
        // Ignore unknown subtopologies: a state directory can still hold tasks of an earlier
        // topology.
        let of_topology = |it: &TaskOffset| {
            let (id, _) = topology.subtopologies.get_key_value(it.subtopology_id.as_str())?;
            Some((TaskId { subtopology: Arc::clone(id), partition: it.partition }, it.offset))
        };
        let read = |list: &Vec<TaskOffset>| Arc::new(list.iter().filter_map(of_topology).collect());
        let current = request.task_offsets.as_ref().map_or(known.current, read);
        let end = request.task_end_offsets.as_ref().map_or(known.end, read);
        let reported = ReportedOffsets { current: Arc::clone(&current), end };
        self.change(SoftChange::Offsets(Arc::clone(member), Some(reported)));
        Some(current)
    }

    /// Recomputes the target assignment if it is due. Returns the target of the heartbeat's member
    /// and, if recomputation is delayed, the setting that delays it.
    fn update_target(
        &mut self,
        topology: &Topology,
        configured: &ConfiguredTopology,
        sender: Sender<'_>,
    ) -> (Target, Option<&'static str>) {
        let group = self.group;
        let initial_delay = TimerKey::Join(Arc::clone(&group.id));
        let mut waits_for_members =
            group.topology.is_some() && self.shard.timers.get(&initial_delay).is_some();
        if group.members.is_empty()
            && !waits_for_members
            && self.settings.initial_rebalance_delay_ms > 0
        {
            self.timer(initial_delay, Some(self.settings.initial_rebalance_delay_ms));
            waits_for_members = true;
        }

        let last = Target { epoch: group.assignment_epoch, tasks: group.target(&sender.member.id) };
        if waits_for_members {
            (last, Some("initial rebalance delay"))
        } else if group.assignment_epoch >= self.metadata.epoch {
            (last, None)
        } else if !self.may_assign() {
            (last, Some("assignment interval"))
        } else {
            (
                Target {
                    epoch: self.metadata.epoch,
                    tasks: self.assign(topology, configured, Some(sender)),
                },
                None,
            )
        }
    }

    fn reconcile(
        &mut self,
        member: &mut Member,
        target: &Target,
        owned: Option<&Tasks>,
    ) -> Result<(), Refusal> {
        let Some(next) = next_assignment(self.group, member, target, owned)? else { return Ok(()) };
        self.write(StreamsRecord::Current(member.id.to_string(), Some(next.to_record())));
        member.assignment = next;
        let key = TimerKey::Rebalance(Arc::clone(&self.group.id), Arc::clone(&member.id));
        self.timer(key, member.revocation_timeout_ms());
        let others = self.group.members.values().map(|it| &**it).filter(|it| it.id != member.id);
        if self.metadata.validated_topology_epoch != NOT_VALIDATED
            && [&*member]
                .into_iter()
                .chain(others)
                .all(|it| it.assignment.is_reconciled_to(self.metadata.epoch))
        {
            self.event(EventKind::Stable, "all members have reached the target assignment");
        }
        Ok(())
    }

    fn response(
        &mut self,
        request: &StreamsGroupHeartbeatRequest,
        before: &Member,
        member: &Member,
        topology: &Topology,
        is_out_of_step: bool,
    ) -> StreamsGroupHeartbeatResponse {
        let assigned = &member.assignment.assigned;
        // Also send the tasks if the request's member epoch differs from the stored one: the member
        // is joining, or missed a response that may have carried them.
        let sends_tasks = request.member_epoch == JOIN_EPOCH
            || request.member_epoch != before.assignment.epoch
            || *assigned != before.assignment.assigned
            || is_out_of_step;
        let entry = |subtopology_id, partitions| TaskIds { subtopology_id, partitions };
        let tasks = |role| sends_tasks.then(|| by_subtopology(assigned.keys(), role, entry));

        let endpoint = &member.metadata.user_endpoint;
        let endpoints_changed = *endpoint != before.metadata.user_endpoint
            || endpoint.is_some() && *assigned != before.assignment.assigned;
        // Do not bump the endpoint information epoch in the heartbeat that creates the group, so
        // that it returns 0, as in Kafka.
        let endpoint_epoch =
            self.endpoint_epoch(endpoints_changed && self.group.topology.is_some());
        let sends_endpoints =
            endpoints_changed || endpoint_epoch != request.endpoint_information_epoch;

        StreamsGroupHeartbeatResponse {
            member_id: member.id.to_string(),
            member_epoch: member.assignment.epoch,
            heartbeat_interval_ms: self.settings.heartbeat_interval_ms,
            acceptable_recovery_lag: self.settings.acceptable_recovery_lag,
            active_tasks: tasks(Role::Active),
            standby_tasks: tasks(Role::Standby),
            warmup_tasks: tasks(Role::Warmup),
            endpoint_information_epoch: endpoint_epoch,
            partitions_by_user_endpoint: sends_endpoints
                .then(|| self.partitions_by_endpoint(topology, member)),
            ..StreamsGroupHeartbeatResponse::default()
        }
    }

    fn shutdown_status(&mut self, request: &StreamsGroupHeartbeatRequest) -> Option<Status> {
        let member = self.update_shutdown(request)?;
        Some(StatusCode::ShutdownApplication.with(format!(
            "Streams group member {member} encountered a fatal error and requested a shutdown for \
             the entire application."
        )))
    }
}

fn owned_tasks(request: &StreamsGroupHeartbeatRequest) -> Option<Tasks> {
    let lists = [
        (Role::Active, request.active_tasks.as_ref()?),
        (Role::Standby, request.standby_tasks.as_ref()?),
        (Role::Warmup, request.warmup_tasks.as_ref()?),
    ];
    let entries =
        lists.into_iter().flat_map(|(role, list)| list.iter().map(move |entry| (role, entry)));
    Some(entries.flat_map(|(role, it)| expand(role, &it.subtopology_id, &it.partitions)).collect())
}

/// Returns a copy of the member, updated with the metadata in its heartbeat. Fields that the
/// request omits stay unchanged.
fn updated_member(
    member: &Member,
    request: &StreamsGroupHeartbeatRequest,
    caller: &Caller,
) -> Member {
    let mut member = member.clone();
    let metadata = &mut member.metadata;
    metadata.client_id.clone_from(&caller.client_id);
    metadata.client_host.clone_from(&caller.client_host);

    if request.instance_id.is_some() {
        metadata.instance_id.clone_from(&request.instance_id);
    }
    if request.rack_id.is_some() {
        metadata.rack_id.clone_from(&request.rack_id);
    }
    if request.rebalance_timeout_ms != -1 {
        metadata.rebalance_timeout_ms = request.rebalance_timeout_ms;
    }
    if let Some(topology) = &request.topology {
        metadata.topology_epoch = topology.epoch;
    }
    if let Some(process) = &request.process_id {
        metadata.process_id.clone_from(process);
    }

    if let Some(endpoint) = &request.user_endpoint {
        metadata.user_endpoint =
            Some(Endpoint { host: endpoint.host.clone(), port: endpoint.port });
    } else if request.member_epoch == JOIN_EPOCH {
        metadata.user_endpoint = None;
    }
    if let Some(tags) = &request.client_tags {
        metadata.client_tags = tags
            .iter()
            .map(|it| KeyValue { key: it.key.clone(), value: it.value.clone() })
            .collect();
        metadata.client_tags.sort_by(|a, b| a.key.cmp(&b.key));
    }

    member
}

fn check_tasks_exist<'a>(
    configured: &ConfiguredTopology,
    tasks: impl Iterator<Item = &'a TaskId>,
) -> Result<(), Refusal> {
    for TaskId { subtopology, partition } in tasks {
        let message = match configured.task_counts.get(subtopology) {
            Some(count) if (0..*count).contains(partition) => continue,
            Some(count) => format!(
                "Task {partition} for subtopology {subtopology} is invalid. Number of tasks for \
                 this subtopology: {count}"
            ),
            None => format!("Subtopology {subtopology} does not exist in the topology."),
        };
        return refuse(ErrorCode::InvalidRequest, message);
    }
    Ok(())
}

fn stale_topology(member: &Member, topology: &Topology) -> Option<Status> {
    let own = member.metadata.topology_epoch;
    let group = topology.epoch;
    let detail = || {
        format!("The member's topology epoch {own} is behind the group's topology epoch {group}.")
    };
    (own < group).then(|| StatusCode::StaleTopology.with(detail()))
}

fn missing_tags(member: &Member, required: &[String]) -> Option<Status> {
    let is_missing = |tag: &&str| member.metadata.client_tags.iter().all(|it| it.key != *tag);
    let missing: Vec<&str> = required.iter().map(String::as_str).filter(is_missing).collect();
    (!missing.is_empty()).then(|| {
        StatusCode::MissingClientTags.with(format!(
            "Missing required client tags for rack-aware standby assignment: [{}]. Configure them \
             via 'client.tag.<tagKey>' in your Streams config.",
            missing.join(", ")
        ))
    })
}
