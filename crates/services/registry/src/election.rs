//! Leader election among schema registry instances, through a Kafka group. An instance joins the
//! group when it receives its first write request.

use std::time::Duration;

use headwater_client::messages::describe_groups_request::DescribeGroupsRequest;
use headwater_client::messages::describe_groups_response::DescribedGroupMember;
use headwater_client::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};
use headwater_client::shared::{GroupEvent, GroupMember};
use headwater_client::{Result, Target};
use headwater_host::{CancellationToken, Context, DefaultSessionTimeout};
use tokio::sync::watch;

use crate::machine::{self, Identity, Leader, PROTOCOL, PROTOCOL_TYPE};

/// The client id, which distinguishes our group members from those of other registry
/// implementations.
pub(crate) const CLIENT_ID: &str = "headwater-registry";
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
pub(crate) const IN_PROGRESS: &str = "an election is in progress";

/// Joins the schema registry's leader election group. The returned channel reports every leader
/// change until the service host stops.
pub(crate) fn start(context: &Context) -> watch::Receiver<Leader> {
    let (leader, receiver) = watch::channel(Leader::Electing);
    let group = context.settings().text("schema.registry.group.id").unwrap_or_default().to_owned();
    let election = Election { context: context.clone(), group, leader };
    context.spawn("election", async move |stop| {
        let outcome = election.run(stop).await;
        election.report(Leader::Unknown(
            outcome
                .as_ref()
                .map_or_else(|error| format!("{error:#}"), |()| "it is stopping".to_owned()),
        ));
        Ok(outcome?)
    });
    receiver
}

struct Election {
    context: Context,
    group: String,
    leader: watch::Sender<Leader>,
}

impl Election {
    async fn run(&self, stop: CancellationToken) -> Result<()> {
        let Some(members) = stop.run_until_cancelled(self.members()).await else { return Ok(()) };
        stop.run_until_cancelled(self.remove_predecessor(&members)).await;

        let mut identity = self.identity(&members);
        let interval = self.context.settings().millis("kafkagroup.heartbeat.interval.ms");
        let Some(timeout) = stop.run_until_cancelled(self.session_timeout(interval)).await else {
            return Ok(());
        };

        let builder = self
            .context
            .clients()
            .config()?
            .group_member(&self.group, PROTOCOL_TYPE)
            .client_id(CLIENT_ID);
        let mut member = builder
            .protocol(PROTOCOL, identity.encode())
            .session_timeout(timeout?)
            .heartbeat_interval(interval)
            .build()?;

        while let Some(outcome) =
            stop.run_until_cancelled(self.step(&mut member, &mut identity)).await
        {
            if let Err(error) = outcome {
                self.report(Leader::Unknown(format!("{error:#}")));
                stop.run_until_cancelled(tokio::time::sleep(RETRY_INTERVAL)).await;
            }
        }

        if let Err(error) = member.leave().await {
            tracing::info!(
                group = self.group,
                %error,
                "cannot leave the registry's group; the session will expire"
            );
        }
        Ok(())
    }

    async fn session_timeout(&self, heartbeat_interval: Duration) -> Result<Duration> {
        const NAME: &str = "kafkagroup.session.timeout.ms";
        let settings = self.context.settings();
        if !settings.is_null(NAME) {
            return Ok(settings.millis(NAME));
        }

        let admin = self.context.clients().admin()?;
        Ok(DefaultSessionTimeout::read(&admin).await.with_heartbeat(heartbeat_interval))
    }

    async fn step(&self, member: &mut GroupMember, identity: &mut Identity) -> Result<()> {
        match member.next().await? {
            GroupEvent::Elected { generation, members } => {
                let assignment = machine::assign(
                    members.iter().map(|it| (it.member_id.as_str(), &it.metadata[..])),
                );
                member.assign(
                    &generation,
                    members.into_iter().map(|it| (it.member_id, assignment.clone())),
                );
            }
            GroupEvent::Assigned { generation, assignment } => {
                let due = self.identity(&self.members().await);
                if due == *identity {
                    self.report(machine::leader(&assignment, &generation.member_id));
                } else {
                    *identity = due;
                    member.set_protocols([(PROTOCOL.to_owned(), identity.encode())])?;
                    member.rejoin();
                }
            }
            GroupEvent::Rebalancing | GroupEvent::Lost => self.report(Leader::Electing),
        }
        Ok(())
    }

    fn report(&self, leader: Leader) {
        if self.leader.send_replace(leader.clone()) == leader {
            return;
        }
        let group = self.group.as_str();
        match leader {
            Leader::This => tracing::info!(group, "this instance is the registry's leader"),
            Leader::Other(url) => {
                tracing::info!(group, leader = url, "forwarding the registry's writes")
            }
            Leader::Electing => {
                tracing::info!(group, reason = IN_PROGRESS, "the registry has no leader")
            }
            Leader::Unknown(reason) => tracing::info!(group, reason, "the registry has no leader"),
        }
    }

    /// This instance's address and leader eligibility for the election group. Unless
    /// `leader.eligibility` is true or false, it is eligible only if the group has no eligible
    /// member of another registry implementation.
    fn identity(&self, members: &[DescribedGroupMember]) -> Identity {
        // Assume that a member without metadata is eligible for leadership, because the coordinator
        // reports no metadata during a rebalance.
        let is_rival = |member: &DescribedGroupMember| {
            member.client_id != CLIENT_ID
                && Identity::decode(&member.member_metadata).is_none_or(|it| it.is_eligible)
        };
        let setting = self.context.settings().text("leader.eligibility").unwrap_or_default();
        let is_eligible =
            setting.to_ascii_lowercase().parse().unwrap_or_else(|_| !members.iter().any(is_rival));
        let address = self.context.advertised_address();
        Identity::new(self.context.scheme(), &address.host, address.port, is_eligible)
    }

    /// The members of the registry's leader election group. Empty if DescribeGroups fails; the
    /// following attempt to join reports the error.
    async fn members(&self) -> Vec<DescribedGroupMember> {
        let request =
            DescribeGroupsRequest { groups: vec![self.group.clone()], ..Default::default() };
        let groups = self.call(request).await.map(|response| response.groups).unwrap_or_default();
        groups.into_iter().flat_map(|group| group.members).collect()
    }

    /// Removes this instance's previous process from the group. After a kill it is still a member,
    /// and the election would wait for its session to expire.
    async fn remove_predecessor(&self, members: &[DescribedGroupMember]) {
        let url = self.identity(members).url();
        let is_predecessor = |member: &&DescribedGroupMember| {
            member.client_id == CLIENT_ID
                && Identity::decode(&member.member_metadata).is_some_and(|it| it.url() == url)
        };
        for member in members.iter().filter(is_predecessor) {
            let members =
                vec![MemberIdentity { member_id: member.member_id.clone(), ..Default::default() }];
            if let Err(error) = self
                .call(LeaveGroupRequest {
                    group_id: self.group.clone(),
                    members,
                    ..Default::default()
                })
                .await
            {
                tracing::debug!(%error, "cannot remove the previous member at this address");
            }
        }
    }

    async fn call<R: headwater_client::Request<Response: Send> + Send + 'static>(
        &self,
        request: R,
    ) -> Result<R::Response> {
        let coordinator = Target::Group(self.group.clone());
        self.context
            .clients()
            .admin()?
            .run(async move |admin| admin.call(&coordinator, &request).await)
            .await?
    }
}
