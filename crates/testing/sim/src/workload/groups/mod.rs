//! Consumer groups whose members join, commit, stall, crash and return, while topics gain
//! partitions or are deleted.
//!
//! Each group has its own topics. Its members follow the protocol: they commit only after receiving
//! an assignment, resume from the committed offset, and stop when they learn that they were
//! removed.

mod assign;
mod classic;
mod modern;
mod offsets;
pub mod view;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use headwater_runtime::{Random, TaskHandle, Tick};

use super::topics::{NewTopic, create, delete, grow};
use super::{Stage, Switch, Topic};
use crate::client::Client;
use crate::history::PartitionId;

/// The virtual-time limit for an undisturbed group to stabilize.
const REST: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long members keep working before the group is checked for stability.
const WORK: Duration = Duration::from_millis(60);

/// The parameters of a simulated consumer group: its size, timeouts and protocol, and how often its
/// members stall or leave.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The group's number, from which its names are derived.
    pub number: u64,
    /// The number of members.
    pub members: u64,
    /// The number of static members.
    pub statics: u64,
    /// `session.timeout.ms`.
    pub session_timeout_ms: i32,
    /// How long a rebalance may take.
    pub rebalance_timeout_ms: i32,
    /// The maximum pause between two actions of a member.
    pub think: Duration,
    /// A member stalls, possibly past its session timeout, at one in this many steps; 0 for never.
    pub pause_one_in: u64,
    /// In each step, a member leaves or crashes with a probability of 1 in this number; 0 means
    /// never.
    pub leave_one_in: u64,
    /// Members use the consumer protocol (KIP-848), if the node supports it.
    pub modern: bool,
    /// Members switch between the two protocols, so that the group is mixed and migrates in both
    /// directions.
    pub mixed: bool,
    /// Injects a bug: the group leader assigns the same partition to two members.
    pub assigns_twice: bool,
}

impl Plan {
    /// Chooses random group parameters.
    pub fn roll(random: &mut Random, number: u64) -> Self {
        let members = 1 + random.below(4);
        let mixed = random.chance(3);
        Self {
            number,
            members,
            statics: if random.chance(3) { 1 + random.below(members) } else { 0 },
            session_timeout_ms: 100 + random.below(500) as i32,
            rebalance_timeout_ms: 100 + random.below(900) as i32,
            think: Duration::from_millis(1 + random.below(20)),
            pause_one_in: [0, 50, 200][random.below(3) as usize],
            leave_one_in: if mixed { 20 } else { [0, 30, 100][random.below(3) as usize] },
            modern: random.chance(2),
            mixed,
            assigns_twice: false,
        }
    }
}

/// A member's own view of its generation and assignment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MemberAssignment {
    pub(crate) generation: i32,
    pub(crate) places: Vec<PartitionId>,
}

/// The state shared by a group's members.
pub(crate) struct Group {
    client: Client,
    pub(crate) id: String,
    /// The subscribed topics that have been created; one may since have been deleted.
    pub(crate) topics: RefCell<Vec<Topic>>,
    /// Each member's generation and assignment; `None` while it is not in the group.
    pub(crate) standings: RefCell<BTreeMap<u64, Option<MemberAssignment>>>,
    /// For each partition, the members that consider themselves its owner, and since when.
    holders: RefCell<BTreeMap<PartitionId, BTreeMap<u64, Tick>>>,
    /// Set when the members should stop.
    pub(crate) released: Cell<bool>,
}

impl Group {
    pub(crate) fn stands(&self, number: u64, standing: Option<MemberAssignment>) {
        let now = self.client.runtime.now();
        let mut holders = self.holders.borrow_mut();
        let places = standing.iter().flat_map(|standing| standing.places.iter().copied());
        let held: BTreeSet<PartitionId> = places.collect();
        for place in &held {
            holders.entry(*place).or_default().entry(number).or_insert(now);
        }
        for (place, of_place) in holders.iter_mut().filter(|(place, _)| !held.contains(place)) {
            if of_place.remove(&number).is_some() {
                self.client.tell(format_args!("{} member {number} releases {place}", self.id));
            }
        }
        self.standings.borrow_mut().insert(number, standing);
    }

    /// Checks for double ownership after the coordinator accepted a heartbeat that a member sent at
    /// time `asked` while owning the partitions `places`. Records a violation if one of them was
    /// already assigned to another member.
    pub(crate) fn confirmed(
        &self,
        number: u64,
        asked: Tick,
        places: impl Iterator<Item = PartitionId>,
    ) {
        for (place, other) in self.given_away(number, asked, places) {
            let what =
                format!("{place} is owned by member {number}, but was assigned to member {other}");
            self.client.tell(format_args!("{}: {what}", self.id));
            self.client.history.borrow_mut().group(&self.id).doubled.push(what);
        }
    }

    /// Finds the partitions in `places` that were assigned to another member after member `number`
    /// got them, and no later than the time `asked`. Returns each with the other member's number.
    pub(crate) fn given_away(
        &self,
        number: u64,
        asked: Tick,
        places: impl Iterator<Item = PartitionId>,
    ) -> Vec<(PartitionId, u64)> {
        let (holders, mut given) = (self.holders.borrow(), Vec::new());
        for place in places {
            let Some(of_place) = holders.get(&place) else { continue };
            let Some(since) = of_place.get(&number).copied() else { continue };
            let late = of_place
                .iter()
                .filter(|(other, then)| **other != number && **then > since && **then <= asked);
            given.extend(late.map(|(other, _)| (place, *other)));
        }
        given
    }

    /// Describes why the group is not stable yet.
    fn unrest(&self, members: u64) -> Option<String> {
        let standings = self.standings.borrow();
        let topics = self.topics.borrow();
        let mut places: Vec<PartitionId> = topics
            .iter()
            .flat_map(|topic| {
                (0..topic.partitions).map(|partition| PartitionId { topic: topic.id, partition })
            })
            .collect();
        places.sort_unstable();
        let mut given: Vec<PartitionId> = standings
            .values()
            .flatten()
            .flat_map(|standing| standing.places.iter().copied())
            .collect();
        given.sort_unstable();
        let first = standings.values().flatten().next().map(|standing| standing.generation);
        let all_in = standings.values().flatten().count() as u64 == members;
        let together =
            standings.values().flatten().all(|standing| Some(standing.generation) == first);
        let restless = !all_in || !together || given != places;
        restless.then(|| format!("{}: {standings:?} over {topics:?}", self.id))
    }
}

/// Runs a simulated consumer group until the workload is stopped and the group has stabilized. Its
/// topics that still exist are added to `kept`.
///
/// `offsets_topic` is set if `__consumer_offsets` is created explicitly instead of by the first
/// FindCoordinator.
pub async fn group(
    client: Client,
    switch: Switch,
    plan: Plan,
    offsets_topic: Option<NewTopic>,
    kept: Rc<RefCell<Vec<Topic>>>,
) {
    if let Some(offsets_topic) = offsets_topic
        && create(&client, &switch, &offsets_topic).await.is_none()
    {
        return;
    }

    let mut random = Random::new(client.runtime.random_u64());
    let new = |name: String, partitions: u64| {
        let configs = BTreeMap::from([("file.delete.delay.ms".to_owned(), "10".to_owned())]);
        NewTopic { name, partitions: partitions as i32, configs }
    };
    let group = Rc::new(Group {
        client: client.clone(),
        holders: RefCell::default(),
        id: format!("group{}", plan.number),
        topics: RefCell::default(),
        standings: RefCell::default(),
        released: Cell::new(false),
    });
    client.history.borrow_mut().group(&group.id);

    let steady = new(format!("grouped{}", plan.number), 1 + random.below(4));
    let Some(mut steady) = create(&client, &switch, &steady).await else { return };
    group.topics.borrow_mut().push(steady.clone());
    while !matches!(offsets::commit_initial_offset(&client, &group.id, &steady).await, Ok(true)) {
        if switch.stage() == Stage::Over {
            return;
        }
        client.pause(POLL_INTERVAL).await;
    }

    let modern =
        (plan.modern || plan.mixed) && !plan.assigns_twice && offers_modern(&client, &switch).await;
    let plan = Plan { mixed: plan.mixed && modern, ..plan };
    let members = start_members(&client, &switch, &plan, &group, modern);

    if random.chance(2) {
        run_temporary_topic(
            &client,
            &switch,
            &group,
            &new(format!("fading{}", plan.number), 1 + random.below(2)),
        )
        .await;
    }
    if random.chance(2) {
        client.pause(Duration::from_millis(200)).await;
        let count = steady.partitions + 1 + random.below(3) as i32;
        if grow(&client, &switch, &mut steady, count).await {
            group.topics.borrow_mut()[0].partitions = count;
        }
    }
    kept.borrow_mut().push(steady);

    while switch.stage() == Stage::Running {
        client.runtime.sleep(POLL_INTERVAL).await;
    }
    if !plan.assigns_twice {
        rest(&client, &group, plan.members).await;
    }
    group.released.set(true);
    for member in members {
        let _ = member.await;
    }
}

fn start_members(
    client: &Client,
    switch: &Switch,
    plan: &Plan,
    group: &Rc<Group>,
    modern: bool,
) -> Vec<TaskHandle<()>> {
    let start = |number| {
        let runtime = client.runtime.clone();
        let client = client.clone();
        let plan = plan.clone();
        let switch = switch.clone();
        let group = group.clone();
        if plan.mixed {
            runtime.spawn_local("member", speaks_both(client, plan, switch, group, number))
        } else if modern {
            let member = modern::Member::new(client, plan, switch, group, number);
            runtime.spawn_local("member", member.run())
        } else {
            let member = classic::Member::new(client, plan, switch, group, number);
            runtime.spawn_local("member", member.run())
        }
    };
    (0..plan.members).map(start).collect()
}

/// Runs a group member that randomly picks the classic or the consumer protocol each time it
/// rejoins after leaving, crashing or disconnecting.
async fn speaks_both(client: Client, plan: Plan, switch: Switch, group: Rc<Group>, number: u64) {
    let mut random = Random::new(client.runtime.random_u64());
    let mut commits = 0;
    while switch.stage() != Stage::Over && !group.released.get() {
        let client = client.clone();
        let plan = plan.clone();
        let switch = switch.clone();
        let group = group.clone();
        if random.chance(2) {
            commits =
                classic::Member::new(client, plan, switch, group, number).visit(commits).await;
        } else {
            commits = modern::Member::new(client, plan, switch, group, number).visit(commits).await;
        }
    }
}

async fn offers_modern(client: &Client, switch: &Switch) -> bool {
    while switch.stage() != Stage::Over {
        if let Ok(offered) = modern::is_offered(client).await {
            return offered;
        }
        client.pause(POLL_INTERVAL).await;
    }
    false
}

/// Creates a topic, lets the group consume it for a while, and deletes it.
async fn run_temporary_topic(client: &Client, switch: &Switch, group: &Group, new: &NewTopic) {
    let Some(topic) = create(client, switch, new).await else { return };
    group.topics.borrow_mut().push(topic.clone());
    client.pause(Duration::from_millis(400)).await;
    if delete(client, switch, &topic).await {
        group.topics.borrow_mut().retain(|known| known.id != topic.id);
    }
}

/// Waits until the group is stable.
async fn rest(client: &Client, group: &Group, members: u64) {
    client.runtime.sleep(WORK).await;
    let deadline = client.runtime.now() + REST;
    while let Some(unrest) = group.unrest(members) {
        if client.runtime.now() > deadline {
            client.history.borrow_mut().restless.push(unrest);
            return;
        }
        client.runtime.sleep(POLL_INTERVAL).await;
    }
    client.tell(format_args!("{} is stable", group.id));
}
