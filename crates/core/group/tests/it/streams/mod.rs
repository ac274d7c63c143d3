//! Tests of streams groups, using simulated members that follow the protocol in both scripted and
//! seeded random scenarios.

mod assignor;
mod membership;
mod seeded;
mod static_members;
mod topics;

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_coordinator::{Operation, Ticket};
use headwater_group::streams::{
    DescribeStreamsGroup, HeartbeatResult, StreamsGroupHeartbeat, check_heartbeat,
};
use headwater_group::{Caller, Shard};
use headwater_protocol::messages::streams_group_describe_response::DescribedGroup;
use headwater_protocol::messages::streams_group_heartbeat_request::{
    StreamsGroupHeartbeatRequest as Request, Subtopology, TaskIds, TaskOffset, TopicInfo, Topology,
};
use headwater_protocol::messages::streams_group_heartbeat_response as response;

use crate::world::World;

const GROUP: &str = "app";

/// A member's state according to the responses that it received.
#[derive(Clone, Default)]
struct Client {
    epoch: i32,
    active: Vec<TaskIds>,
    standby: Vec<TaskIds>,
}

struct App {
    world: World,
    topology: Topology,
    clients: BTreeMap<String, Client>,
}

fn names(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

fn internal(name: &str, partitions: i32) -> TopicInfo {
    TopicInfo { name: name.to_owned(), partitions, ..TopicInfo::default() }
}

fn subtopology(id: &str, sources: &[&str]) -> Subtopology {
    Subtopology {
        subtopology_id: id.to_owned(),
        source_topics: names(sources),
        ..Subtopology::default()
    }
}

fn offsets(partitions: &[i32]) -> Option<Vec<TaskOffset>> {
    Some(
        partitions
            .iter()
            .map(|&partition| TaskOffset { subtopology_id: "0".to_owned(), partition, offset: 9 })
            .collect(),
    )
}

fn statuses(result: &HeartbeatResult) -> Vec<&str> {
    result.response.status.iter().flatten().map(|status| status.status_detail.as_str()).collect()
}

fn error(result: &HeartbeatResult) -> ErrorCode {
    ErrorCode::from_code(result.response.error_code)
}

impl App {
    /// A streams application without rebalance delays, whose topics do not exist yet.
    fn new(subtopologies: Vec<Subtopology>) -> Self {
        let mut world = World::new();
        world.config.streams.initial_rebalance_delay_ms.default = 0;
        world.config.streams.assignment_interval_ms.default = 0;
        Self { world, topology: Topology { epoch: 0, subtopologies }, clients: BTreeMap::new() }
    }

    /// Creates a test streams application with one stateful subtopology, and creates its source and
    /// changelog topics with `tasks` partitions.
    fn stateful(tasks: i32) -> Self {
        let mut app = Self::new(vec![Subtopology {
            state_changelog_topics: vec![internal("log", 0)],
            ..subtopology("0", &["in"])
        }]);
        app.world.set_topic("in", tasks);
        app.world.set_topic("log", tasks);
        app
    }

    fn run<O: Operation<Shard>>(&mut self, operation: O) -> O::Answer {
        let mut replies = Vec::new();
        self.world.decide(|shard, context| {
            let mut decision = operation.decide(shard, context, Ticket::new(0));
            replies = std::mem::take(&mut decision.replies);
            decision
        });
        self.world.check_law();
        replies.pop().unwrap().into_answer()
    }

    /// Builds the member's next heartbeat request. The test uses the first letter of the member id
    /// as the process id.
    fn request(&self, member: &str) -> Request {
        let client = self.clients.get(member).cloned().unwrap_or_default();
        let joins = client.epoch == 0;
        Request {
            group_id: GROUP.to_owned(),
            member_id: member.to_owned(),
            member_epoch: client.epoch,
            rebalance_timeout_ms: if joins { 10_000 } else { -1 },
            topology: joins.then(|| self.topology.clone()),
            process_id: joins.then(|| member[..1].to_owned()),
            active_tasks: Some(client.active),
            standby_tasks: Some(client.standby),
            warmup_tasks: Some(Vec::new()),
            ..Request::default()
        }
    }

    /// Sends a heartbeat whose response does not reach the member.
    fn send_only(&mut self, request: Request) -> HeartbeatResult {
        match check_heartbeat(&request) {
            Ok(()) => {
                self.run(StreamsGroupHeartbeat { request, caller: Caller::default(), version: 0 })
            }
            Err((error, message)) => HeartbeatResult::error(error, Some(message)),
        }
    }

    fn send(&mut self, request: Request) -> HeartbeatResult {
        let member = request.member_id.clone();
        let result = self.send_only(request);
        let response = &result.response;
        if response.error_code != 0 || response.member_epoch < 0 {
            self.clients.remove(&member);
            return result;
        }
        let owned = |list: &Vec<response::TaskIds>| {
            let entry = |it: &response::TaskIds| TaskIds {
                subtopology_id: it.subtopology_id.clone(),
                partitions: it.partitions.clone(),
            };
            list.iter().map(entry).collect()
        };
        let client = self.clients.entry(member).or_default();
        client.epoch = response.member_epoch;
        if let (Some(active), Some(standby)) = (&response.active_tasks, &response.standby_tasks) {
            (client.active, client.standby) = (owned(active), owned(standby));
        }
        result
    }

    fn beat(&mut self, member: &str) -> HeartbeatResult {
        self.send(self.request(member))
    }

    fn leave(&mut self, member: &str) -> HeartbeatResult {
        self.send(Request { member_epoch: -1, ..self.request(member) })
    }

    /// All members send heartbeats until the group is stable.
    fn settle(&mut self) {
        for _ in 0..6 {
            for member in self.clients.keys().cloned().collect::<Vec<_>>() {
                self.beat(&member);
            }
        }
        assert_eq!(self.describe().group_state, "Stable");
    }

    fn describe(&mut self) -> DescribedGroup {
        self.run(DescribeStreamsGroup { group: GROUP.to_owned() })
    }

    fn active(&self, member: &str) -> Vec<i32> {
        self.clients[member].active.iter().flat_map(|it| it.partitions.clone()).collect()
    }

    fn standby(&self, member: &str) -> Vec<i32> {
        self.clients[member].standby.iter().flat_map(|it| it.partitions.clone()).collect()
    }
}
