//! This worker's membership in its group. The protocol type differs from Kafka's `connect`, so the
//! broker refuses a mixed group.

pub(crate) mod assignor;

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_client::messages::describe_groups_request::DescribeGroupsRequest;
use headwater_client::messages::describe_groups_response::DescribedGroup;
use headwater_client::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};
use headwater_client::shared::{Generation, GroupEvent, GroupMember, MemberMetadata, SharedAdmin};
use headwater_client::{Error, ErrorCode, Result, Target};
use headwater_host::platform::releases::Role;
use jiff::Timestamp;
use tokio::time::{Instant, sleep};

use crate::store::configs::Configs;
use crate::worker::{Assignment, Worker};
use assignor::{Member, Plan};

pub(crate) const PROTOCOL_TYPE: &str = "headwater-connect";
const PROTOCOL: &str = "incremental";
const JAVA_PROTOCOL_TYPE: &str = "connect";
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) struct Membership<'a> {
    worker: &'a Worker,
    member: GroupMember,
    own: Member,
    /// The task assignment of the last rebalance.
    plan: Plan,
    /// Whether this member is the group leader of the current generation, and has not requested
    /// another rebalance yet.
    watches_plan: bool,
}

impl<'a> Membership<'a> {
    /// Creates the group member, which joins only when it is run.
    pub(crate) fn new(worker: &'a Worker) -> Result<Self> {
        let own = Member {
            identity: format!("{}/{}", headwater_host::host_name(), worker.id),
            url: worker.url.clone(),
            tasks: BTreeSet::new(),
        };
        let settings = &worker.config.settings;
        let interval = settings.millis("heartbeat.interval.ms");
        let builder = worker
            .base
            .group_member(worker.config.text("group.id"), PROTOCOL_TYPE)
            .client_id(&worker.release.announcement(Role::ConnectWorker, &worker.id));
        let member = builder
            .protocol(PROTOCOL, encode(&own))
            .session_timeout(worker.session_timeout(interval))
            .heartbeat_interval(interval)
            .rebalance_timeout(settings.millis("rebalance.timeout.ms"))
            .build()?;
        Ok(Self { worker, member, own, plan: Plan::default(), watches_plan: false })
    }

    pub(crate) async fn run(&mut self) -> ! {
        self.remove_predecessor().await;
        loop {
            let event = tokio::select! {
                event = self.member.next() => event,
                () = wait_until_outdated(self.worker, &self.plan), if self.watches_plan => {
                    self.watches_plan = false;
                    self.member.rejoin();
                    continue;
                }
            };

            let is_assigned = matches!(event, Ok(GroupEvent::Assigned { .. }));
            self.worker.is_rebalancing.store(!is_assigned, Ordering::Relaxed);

            self.watches_plan = false;
            match event {
                Ok(GroupEvent::Elected { generation, members }) => {
                    self.assign_tasks(&generation, members)
                }
                Ok(GroupEvent::Assigned { generation, assignment }) => {
                    self.apply_assignment(&generation, &assignment).await
                }
                // Do nothing when a rebalance starts: the worker's tasks keep running during it.
                Ok(GroupEvent::Rebalancing) => {}
                Ok(GroupEvent::Lost) => {
                    tracing::warn!(
                        "the worker has lost its group membership, and stops its tasks until it \
                         has joined again"
                    );
                    self.publish(Assignment::default()).await;
                }
                Err(error) => self.handle_group_error(&error).await,
            }
        }
    }

    /// Leaves the group. The tasks must have stopped first.
    pub(crate) async fn leave(self) {
        if let Err(error) = self.member.leave().await {
            tracing::info!(%error, "cannot leave the Connect group; the session will expire");
        }
    }

    fn assign_tasks(&self, generation: &Generation, members: Vec<MemberMetadata>) {
        let decode = |it: MemberMetadata| {
            (it.member_id, serde_json::from_slice(&it.metadata).unwrap_or_default())
        };
        let delay_ms =
            self.worker.config.settings.integer("scheduled.rebalance.max.delay.ms").unsigned_abs();
        let tasks = self.worker.configs.table.read(Configs::task_ids);
        let plan = assignor::assign(
            &self.plan,
            members.into_iter().map(decode).collect(),
            tasks,
            Timestamp::now().as_millisecond().cast_unsigned(),
            delay_ms,
        );
        let bytes = encode(&plan);
        self.member.assign(generation, plan.members.into_keys().map(|id| (id, bytes.clone())));
    }

    async fn apply_assignment(&mut self, generation: &Generation, plan: &[u8]) {
        self.plan = serde_json::from_slice(plan).unwrap_or_default();
        let tasks = self
            .plan
            .members
            .get(&generation.member_id)
            .map(|it| it.tasks.clone())
            .unwrap_or_default();
        let hands_over = !self.own.tasks.is_disjoint(&self.plan.moving);
        let is_leader = generation.leader_id == generation.member_id;

        tracing::info!(
            generation = generation.id,
            is_leader,
            workers = self.plan.members.len(),
            tasks = tasks.len(),
            "the Connect group has rebalanced"
        );

        let waiting = self.plan.waiting_tasks().cloned().collect();
        self.publish(Assignment {
            generation: generation.id,
            is_member: true,
            is_leader,
            leader_url: self
                .plan
                .members
                .get(&generation.leader_id)
                .map(|it| it.url.clone())
                .unwrap_or_default(),
            tasks,
            waiting,
            received: Some(Instant::now()),
            ..Assignment::default()
        })
        .await;

        self.watches_plan = is_leader && !hands_over;
        if hands_over {
            self.member.rejoin();
        }
    }

    /// Publishes the assignment and waits until revoked tasks have stopped. Only then does the next
    /// join report them as free.
    async fn publish(&mut self, assignment: Assignment) {
        let epoch = self.worker.assignment.borrow().epoch + 1;
        self.own.tasks.clone_from(&assignment.tasks);
        self.worker.assignment.send_replace(Assignment { epoch, ..assignment });
        let _ = self.worker.settled_epoch.subscribe().wait_for(|settled| *settled >= epoch).await;
        self.member
            .set_protocols([(PROTOCOL.to_owned(), encode(&self.own))])
            .expect("the list has one protocol");
    }

    async fn handle_group_error(&mut self, error: &Error) {
        let group = self.worker.config.text("group.id");
        let message = match error.is(ErrorCode::InconsistentGroupProtocol) {
            true => mixed_group_message(group),
            false => format!("The worker cannot join the group {group}: {error:#}"),
        };
        if self.worker.assignment.borrow().refusal.as_ref() != Some(&message) {
            tracing::error!("{message}");
        }
        self.publish(Assignment { refusal: Some(message), ..Assignment::default() }).await;
        sleep(RETRY_INTERVAL).await;
    }

    /// Removes this worker's previous process from the group. After a kill it is still a member,
    /// and a rebalance would wait for its session to expire.
    async fn remove_predecessor(&self) {
        let group_id = self.worker.config.text("group.id").to_owned();
        let members = describe(&self.worker.admin, &group_id)
            .await
            .map(|group| group.members)
            .unwrap_or_default();
        for member in members {
            if serde_json::from_slice::<Member>(&member.member_metadata)
                .is_ok_and(|it| it.identity == self.own.identity)
            {
                let members =
                    vec![MemberIdentity { member_id: member.member_id, ..Default::default() }];
                let request =
                    LeaveGroupRequest { group_id: group_id.clone(), members, ..Default::default() };
                let leave = self.worker.admin.run(async move |admin| {
                    admin.call(&Target::Group(request.group_id.clone()), &request).await
                });
                if let Err(error) = leave.await.flatten() {
                    tracing::debug!(%error, "cannot remove the previous member at this address");
                }
            }
        }
    }
}

/// Completes when the task assignment needs a rebalance: the set of tasks has changed, or a
/// departed worker has not returned by its deadline.
async fn wait_until_outdated(worker: &Worker, plan: &Plan) {
    let planned = plan.all_tasks();
    let mut configs = worker.configs.table.state.subscribe();
    let first_deadline_ms = plan.absent.iter().map(|(_, until_ms)| *until_ms).min();
    let delay = Duration::from_millis(
        first_deadline_ms
            .unwrap_or_default()
            .saturating_sub(Timestamp::now().as_millisecond().cast_unsigned())
            + 1,
    );
    tokio::select! {
        _ = async { configs.wait_for(|configs| configs.task_ids() != planned).await.is_ok() } => {}
        () = sleep(delay), if first_deadline_ms.is_some() => {}
    }
}

async fn describe(admin: &SharedAdmin, group: &str) -> Option<DescribedGroup> {
    let target = Target::Group(group.to_owned());
    let request = DescribeGroupsRequest { groups: vec![group.to_owned()], ..Default::default() };
    admin
        .run(async move |admin| admin.call(&target, &request).await)
        .await
        .flatten()
        .ok()?
        .groups
        .pop()
}

/// The ids of the group's workers; none during a rebalance, or if the coordinator does not respond.
pub(crate) async fn worker_ids(worker: &Worker) -> Vec<String> {
    let members = describe(&worker.admin, worker.config.text("group.id"))
        .await
        .into_iter()
        .flat_map(|it| it.members);
    let members =
        members.filter_map(|it| serde_json::from_slice::<Member>(&it.member_metadata).ok());
    members.filter_map(|it| Some(it.identity.split_once('/')?.1.to_owned())).collect()
}

/// Checks whether Java Connect workers are members of the worker group, and if so returns a message
/// for the operator.
pub(crate) async fn find_java_workers(admin: &SharedAdmin, group: &str) -> Option<String> {
    let described = describe(admin, group).await?;
    (described.protocol_type == JAVA_PROTOCOL_TYPE && !described.members.is_empty())
        .then(|| mixed_group_message(group))
}

fn mixed_group_message(group: &str) -> String {
    format!(
        "The group {group} has members of another kind, such as Java Connect workers, and \
         Headwater's workers cannot join them. To take over their connectors, stop all of them \
         first. To run beside them, use another group.id and other storage topics."
    )
}

fn encode(value: &impl serde::Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("maps have text keys")
}
