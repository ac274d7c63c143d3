//! A member of a classic group that behaves like Kafka's consumer.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::heartbeat_response::HeartbeatResponse;
use headwater_protocol::messages::join_group_request::{
    JoinGroupRequest, JoinGroupRequestProtocol,
};
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};
use headwater_protocol::messages::leave_group_response::LeaveGroupResponse;
use headwater_protocol::messages::sync_group_request::SyncGroupRequest;
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;
use headwater_runtime::Random;

use super::super::codes::is_passing;
use super::super::{Stage, Switch};
use super::offsets::{self, Committer, Kind};
use super::{Group, MemberAssignment, Plan, assign};
use crate::client::{Client, Connection, Lost};
use crate::history::PartitionId;

const RETRY_PAUSE: Duration = Duration::from_millis(20);
const PROTOCOL: &str = "dealt";

/// Versions of the APIs that a member uses.
struct Versions {
    join: i16,
    sync: i16,
    heartbeat: i16,
    commit: i16,
    fetch: i16,
}

pub(super) struct Member {
    client: Client,
    plan: Plan,
    switch: Switch,
    random: Random,
    group: Rc<Group>,
    number: u64,
    versions: Versions,
    id: String,
    instance: Option<String>,
    generation: i32,
    /// The value of `GroupHistory::count` when this member sent JoinGroup. If it has changed, the
    /// group's generation numbers may have restarted.
    count: Option<u64>,
    positions: BTreeMap<PartitionId, i64>,
    /// The size of the topics that this member assigned as leader, to detect added partitions.
    dealt: Option<usize>,
    /// Whether the member has rejoined once more after the faults ended, so that all added
    /// partitions get assigned. Before KIP-814, a restarted static leader does not know that it
    /// leads and misses added partitions. With KIP-814, it misses only those added while it was
    /// down.
    checked: bool,
    commits: u64,
}

impl Member {
    pub(super) fn new(
        client: Client,
        plan: Plan,
        switch: Switch,
        group: Rc<Group>,
        number: u64,
    ) -> Self {
        let mut random = Random::new(client.runtime.random_u64());
        let versions = Versions {
            join: random.between(5, 9) as i16,
            sync: random.between(3, 5) as i16,
            heartbeat: random.between(3, 4) as i16,
            commit: random.between(7, 9) as i16,
            fetch: random.between(8, 9) as i16,
        };
        let instance_less = number >= plan.statics;
        let instance = (!instance_less).then(|| format!("static{number}"));

        Self {
            client,
            plan,
            switch,
            random,
            group,
            number,
            versions,
            id: String::new(),
            instance,
            generation: -1,
            count: None,
            positions: BTreeMap::new(),
            dealt: None,
            checked: instance_less,
            commits: 0,
        }
    }

    /// Runs a simulated group member, reconnecting after failures, until the workload ends or the
    /// group's members are told to stop.
    pub(super) async fn run(mut self) {
        while self.switch.stage() != Stage::Over && !self.group.released.get() {
            let ended = self.session().await;
            self.out();
            if let Err(lost) = ended {
                self.client.tell(format_args!("{} member {}: {lost}", self.group.id, self.number));
                self.client.pause(RETRY_PAUSE).await;
            }
        }
    }

    /// Runs the member for one connection. Continues the commit counter from `commits` and returns
    /// its new value.
    pub(super) async fn visit(mut self, commits: u64) -> u64 {
        self.commits = commits;
        let ended = self.session().await;
        self.out();
        if ended.is_err() {
            self.client.pause(RETRY_PAUSE).await;
        }
        self.commits
    }

    fn out(&mut self) {
        self.positions.clear();
        self.dealt = None;
        self.group.stands(self.number, None);
    }

    fn note(&self, api: &str, code: ErrorCode) {
        let what = format!("{api} returned {}", code.name());
        self.client.history.borrow_mut().unexplained.push(what);
    }

    /// The member's name in the assignment history. A static member uses its instance id, because
    /// its member id changes.
    fn who(&self) -> String {
        self.instance.clone().unwrap_or_else(|| self.id.clone())
    }

    /// Runs the group member on one connection: sends JoinGroup and SyncGroup, then consumes its
    /// partitions.
    async fn session(&mut self) -> Result<(), Lost> {
        let mut connection = self.client.connect().await?;
        if !self.find(&mut connection).await? {
            self.client.pause(RETRY_PAUSE).await;
            return Ok(());
        }
        while !self.group.released.get() && self.switch.stage() != Stage::Over {
            self.out();
            let Some(joined) = self.join(&mut connection).await? else { continue };
            let Some(places) = self.sync(&mut connection, &joined).await? else { continue };
            if !self.begin(&mut connection, &places).await? {
                continue;
            }
            self.group.stands(
                self.number,
                Some(MemberAssignment { generation: self.generation, places }),
            );
            if !self.plan.mixed && self.random.chance(3) && !self.positions.is_empty() {
                // Simulate a delayed commit from the previous generation.
                self.commit_in(&mut connection, self.generation - 1).await?;
            }
            self.consume(&mut connection).await?;
        }
        self.out();
        if self.random.chance(2) {
            self.leave(&mut connection).await?;
        }
        Ok(())
    }

    async fn find(&mut self, connection: &mut Connection) -> Result<bool, Lost> {
        match offsets::find(connection, &self.group.id).await? {
            ErrorCode::None => Ok(true),
            code if is_passing(code) => Ok(false),
            code => {
                self.note("FindCoordinator", code);
                Ok(false)
            }
        }
    }

    async fn join(
        &mut self,
        connection: &mut Connection,
    ) -> Result<Option<JoinGroupResponse>, Lost> {
        let topics = self.group.topics.borrow().iter().map(|topic| topic.name.clone()).collect();
        let protocol = JoinGroupRequestProtocol {
            name: PROTOCOL.to_owned(),
            metadata: assign::subscription(topics),
        };
        let request = JoinGroupRequest {
            group_id: self.group.id.clone(),
            session_timeout_ms: self.plan.session_timeout_ms,
            rebalance_timeout_ms: self.plan.rebalance_timeout_ms,
            member_id: self.id.clone(),
            group_instance_id: self.instance.clone(),
            protocol_type: "consumer".to_owned(),
            protocols: vec![protocol],
            reason: None,
        };

        let (incarnation, newest, count) = {
            let mut history = self.client.history.borrow_mut();
            let incarnation = history.incarnation();
            let group = history.group(&self.group.id);
            (incarnation, group.newest(incarnation), group.count())
        };
        let answer: JoinGroupResponse = connection.ask(self.versions.join, &request).await?;

        match ErrorCode::from_code(answer.error_code) {
            ErrorCode::None => {
                let mut history = self.client.history.borrow_mut();
                let group = history.group(&self.group.id);
                let floor = match self.plan.mixed {
                    false => newest,
                    // In a mixed-protocol group, members may be in different epochs, so compare the
                    // new generation only with this member's previous one.
                    true if self.count.is_some() && self.count == group.count() => self.generation,
                    true => -1,
                };
                group.told(incarnation, floor, answer.generation_id);

                self.count = count;
                self.id.clone_from(&answer.member_id);
                self.generation = answer.generation_id;
                return Ok(Some(answer));
            }
            ErrorCode::MemberIdRequired => self.id = answer.member_id,
            ErrorCode::UnknownMemberId | ErrorCode::FencedInstanceId => self.forget(),
            ErrorCode::RebalanceInProgress => {}
            code if is_passing(code) => self.client.pause(RETRY_PAUSE).await,
            code => {
                self.note("JoinGroup", code);
                self.client.pause(RETRY_PAUSE).await;
            }
        }

        Ok(None)
    }

    fn forget(&mut self) {
        self.id.clear();
        self.generation = -1;
    }

    /// Gets the member's assignment with SyncGroup. The leader also computes all assignments.
    async fn sync(
        &mut self,
        connection: &mut Connection,
        joined: &JoinGroupResponse,
    ) -> Result<Option<Vec<PartitionId>>, Lost> {
        let leads = joined.leader == self.id && !joined.members.is_empty();
        let topics = self.group.topics.borrow().clone();
        let mut assignments = Vec::new();
        if leads {
            let mut members: Vec<String> =
                joined.members.iter().map(|member| member.member_id.clone()).collect();
            members.sort_unstable();
            if !joined.skip_assignment {
                self.dealt = Some(self.extent());
                assignments =
                    assign::assign_round_robin(&members, &topics, self.plan.assigns_twice);
            }
        }

        let named = self.versions.sync >= 5;
        let request = SyncGroupRequest {
            group_id: self.group.id.clone(),
            generation_id: self.generation,
            member_id: self.id.clone(),
            group_instance_id: self.instance.clone(),
            protocol_type: named.then(|| "consumer".to_owned()),
            protocol_name: named.then(|| PROTOCOL.to_owned()),
            assignments,
        };
        let answer: SyncGroupResponse = connection.ask(self.versions.sync, &request).await?;

        match ErrorCode::from_code(answer.error_code) {
            ErrorCode::None => {
                let topics = self.group.topics.borrow().clone();
                let Some(places) = assign::given(&answer.assignment, &topics) else {
                    self.note("SyncGroup", ErrorCode::CorruptMessage);
                    return Ok(None);
                };

                {
                    let mut history = self.client.history.borrow_mut();
                    history.counts.assignments += 1;
                    if !self.plan.mixed {
                        history.group(&self.group.id).assigned(
                            self.generation,
                            &self.who(),
                            &places,
                        );
                    }
                }
                self.client.tell(format_args!(
                    "{} generation {}: {} has {places:?}",
                    self.group.id,
                    self.generation,
                    self.who()
                ));
                return Ok(Some(places));
            }
            ErrorCode::UnknownMemberId | ErrorCode::FencedInstanceId => self.forget(),
            ErrorCode::RebalanceInProgress | ErrorCode::IllegalGeneration => {}
            code if is_passing(code) => self.client.pause(RETRY_PAUSE).await,
            code => self.note("SyncGroup", code),
        }

        Ok(None)
    }

    /// Combines the numbers of subscribed topics and partitions into one value, which is compared
    /// to detect metadata changes.
    fn extent(&self) -> usize {
        self.group.topics.borrow().iter().map(|topic| 1_000 + topic.partitions as usize).sum()
    }

    /// Fetches the group's committed offsets and makes them the member's positions. Returns false
    /// if OffsetFetch returns an error.
    async fn begin(
        &mut self,
        connection: &mut Connection,
        places: &[PartitionId],
    ) -> Result<bool, Lost> {
        let topics = self.group.topics.borrow().clone();
        let fetched = offsets::fetch(
            &self.client,
            connection,
            self.versions.fetch,
            &self.group.id,
            &topics,
            places,
        );
        match fetched.await? {
            Ok(positions) => {
                self.positions = positions;
                Ok(true)
            }
            Err(code) if is_passing(code) => {
                self.client.pause(RETRY_PAUSE).await;
                Ok(false)
            }
            Err(code) => {
                self.note("OffsetFetch", code);
                Ok(false)
            }
        }
    }

    /// Consumes, commits and sends heartbeats until the member must rejoin.
    async fn consume(&mut self, connection: &mut Connection) -> Result<(), Lost> {
        while !self.group.released.get() && self.switch.stage() != Stage::Over {
            self.client.pause(self.plan.think).await;
            if self.switch.stage() == Stage::Running && self.misbehaves(connection).await? {
                return Ok(());
            }
            if self.random.chance(2)
                && !self.positions.is_empty()
                && !self.commit(connection).await?
            {
                return Ok(());
            }
            if !self.checked && self.switch.stage() != Stage::Running {
                self.checked = true;
                return Ok(());
            }
            if self.dealt.is_some_and(|dealt| dealt != self.extent()) {
                return Ok(());
            }
            if !self.heartbeat(connection).await? {
                return Ok(());
            }
        }
        Ok(())
    }

    /// Randomly stalls, leaves the group or drops the member id. Returns true if the member must
    /// rejoin.
    async fn misbehaves(&mut self, connection: &mut Connection) -> Result<bool, Lost> {
        if self.plan.pause_one_in > 0 && self.random.chance(self.plan.pause_one_in) {
            let longest = Duration::from_millis(2 * self.plan.session_timeout_ms as u64);
            self.client.pause(longest).await;
        }
        if self.plan.leave_one_in > 0 && self.random.chance(self.plan.leave_one_in) {
            if self.random.chance(2) {
                self.leave(connection).await?;
                if self.plan.mixed {
                    return Err(Lost("the member rejoins with another protocol".to_owned()));
                }
            } else {
                self.forget();
                return Err(Lost("it vanishes".to_owned()));
            }
            return Ok(true);
        }
        Ok(false)
    }

    async fn heartbeat(&mut self, connection: &mut Connection) -> Result<bool, Lost> {
        let request = HeartbeatRequest {
            group_id: self.group.id.clone(),
            generation_id: self.generation,
            member_id: self.id.clone(),
            group_instance_id: self.instance.clone(),
        };
        let asked = self.client.runtime.now();
        let mut answer: HeartbeatResponse =
            connection.ask(self.versions.heartbeat, &request).await?;

        let places: Vec<PartitionId> = self.positions.keys().copied().collect();
        if answer.error_code == 0
            && !self.group.given_away(self.number, asked, places.iter().copied()).is_empty()
        {
            // Confirm with OffsetFetch that the coordinator has loaded, then repeat the heartbeat.
            // As in Apache Kafka, a loading coordinator accepts every heartbeat, which does not
            // confirm partition ownership.
            let (topics, version) = (self.group.topics.borrow().clone(), self.versions.fetch);
            match offsets::fetch(
                &self.client,
                connection,
                version,
                &self.group.id,
                &topics,
                &places,
            )
            .await?
            {
                Ok(_) => answer = connection.ask(self.versions.heartbeat, &request).await?,
                Err(code) => answer.error_code = code.code(),
            }
        }

        match ErrorCode::from_code(answer.error_code) {
            ErrorCode::None => {
                self.group.confirmed(self.number, asked, places.into_iter());
                Ok(true)
            }
            ErrorCode::RebalanceInProgress => {
                // Commit the consumed offsets before the partitions are revoked, if there is still
                // time.
                if self.random.chance(2) && !self.positions.is_empty() {
                    self.commit(connection).await?;
                }
                Ok(false)
            }
            code => Ok(self.answered("Heartbeat", code).await),
        }
    }

    /// Handles an error code. Returns false if the member must rejoin.
    async fn answered(&mut self, api: &str, code: ErrorCode) -> bool {
        match code {
            ErrorCode::None => true,
            ErrorCode::RebalanceInProgress => false,
            ErrorCode::UnknownMemberId | ErrorCode::FencedInstanceId => {
                self.forget();
                false
            }
            ErrorCode::IllegalGeneration => false,
            code if is_passing(code) => {
                self.client.pause(RETRY_PAUSE).await;
                true
            }
            code => {
                self.note(api, code);
                true
            }
        }
    }

    /// Advances the position in one assigned partition and commits it. Returns false if the member
    /// must rejoin.
    async fn commit(&mut self, connection: &mut Connection) -> Result<bool, Lost> {
        let code = self.commit_in(connection, self.generation).await?;
        Ok(self.answered("OffsetCommit", code).await)
    }

    /// Advances the position of a randomly chosen assigned partition, and commits it with the given
    /// group generation. Returns the error code.
    async fn commit_in(
        &mut self,
        connection: &mut Connection,
        generation: i32,
    ) -> Result<ErrorCode, Lost> {
        let chosen = self.random.below(self.positions.len() as u64) as usize;
        let Some((place, position)) = self.positions.iter_mut().nth(chosen) else {
            return Ok(ErrorCode::None);
        };
        *position += self.random.below(5) as i64;
        let place = *place;
        let position = *position;

        let topic =
            self.group.topics.borrow().iter().find(|topic| topic.id == place.topic).cloned();
        let Some(topic) = topic else { return Ok(ErrorCode::None) };

        self.commits += 1;
        let by = Committer {
            group: &self.group.id,
            member: &self.id,
            instance: self.instance.as_deref(),
            generation,
            kind: if self.plan.mixed { Kind::Mixed } else { Kind::Classic },
            number: self.commits,
            name: self.number,
        };
        let committing = offsets::commit(
            &self.client,
            connection,
            self.versions.commit,
            &by,
            &topic,
            (place.partition, position),
        );
        committing.await
    }

    async fn leave(&mut self, connection: &mut Connection) -> Result<(), Lost> {
        let member = MemberIdentity {
            member_id: self.id.clone(),
            group_instance_id: self.instance.clone(),
            reason: None,
        };
        let request = LeaveGroupRequest {
            group_id: self.group.id.clone(),
            members: vec![member],
            ..LeaveGroupRequest::default()
        };
        let answer: LeaveGroupResponse = connection.ask(4, &request).await?;
        let code = ErrorCode::from_code(answer.error_code);
        if code != ErrorCode::None && !is_passing(code) {
            self.note("LeaveGroup", code);
        }
        self.forget();
        Ok(())
    }
}
