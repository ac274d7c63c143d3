//! The sticky task assignor for streams groups (`StickyTaskAssignor`), extended to consider the
//! task offsets that members report.
//!
//! No member gets more than its quota, an even share of the tasks, by stickiness. Within the quotas
//! an active task goes to the first of:
//! 1. its previous owner;
//! 2. a member that had its standby;
//! 3. the process that reports the highest offset for it;
//! 4. the member with the fewest tasks, in the least loaded process.
//!
//! An overloaded member first gives up the tasks whose state an underloaded process has on disk. A
//! restarted instance therefore gets its old tasks back, even if other instances ran them
//! meanwhile.
//!
//! Standby tasks are assigned by the same preferences as active tasks, but never to a process that
//! already has the task. Racks and client tags are ignored.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::state::streams::task::{Role, TaskId, TaskOffsets, Tasks};

/// A member as the assignor sees it.
#[derive(Clone, Copy, Debug)]
pub struct MemberSpec<'a> {
    /// The process id. The threads of one instance are members with the same id, and share their
    /// state on disk.
    pub process: &'a str,
    /// The member's previous target assignment.
    pub previous: &'a Tasks,
    /// The changelog offsets of the task state that the member's process has on disk.
    pub offsets: &'a TaskOffsets,
}

/// A subtopology as the assignor sees it.
#[derive(Clone, Debug)]
pub struct SubtopologySpec {
    pub id: Arc<str>,
    /// The number of tasks in the subtopology.
    pub tasks: i32,
    /// Whether the subtopology has changelog topics. Only then does it get standby tasks.
    pub is_stateful: bool,
}

/// Returns the tasks of each member, in the order of `members`.
#[must_use]
pub fn assign(
    members: &[MemberSpec<'_>],
    subtopologies: &[SubtopologySpec],
    standby_replicas: usize,
) -> Vec<Tasks> {
    if members.is_empty() {
        return Vec::new();
    }
    let tasks_of = |it: &SubtopologySpec| {
        let id = Arc::clone(&it.id);
        (0..it.tasks).map(move |partition| TaskId { subtopology: Arc::clone(&id), partition })
    };
    let active: Vec<TaskId> = subtopologies.iter().flat_map(tasks_of).collect();
    let stateful: Vec<TaskId> =
        subtopologies.iter().filter(|it| it.is_stateful).flat_map(tasks_of).collect();
    let mut placement = Placement::new(members, active.len(), stateful.len() * standby_replicas);
    let history = History::new(members, &placement, active.len());
    placement.assign_active(&history, active);
    placement.assign_standbys(&history, stateful, standby_replicas);
    placement.members.into_iter().map(|member| member.tasks).collect()
}

/// The previous placement of tasks. Members and processes are indexes into [`Placement`].
#[derive(Default)]
struct History<'a> {
    active: BTreeMap<&'a TaskId, usize>,
    standbys: BTreeMap<&'a TaskId, Vec<usize>>,
    /// For each task, the Streams processes that have its state on disk, the highest task offset
    /// first.
    on_disk: BTreeMap<&'a TaskId, BTreeSet<(Reverse<i64>, usize)>>,
    /// The Streams processes that had fewer than their fair share of active tasks in the previous
    /// assignment.
    underloaded: BTreeSet<usize>,
}

impl<'a> History<'a> {
    fn new(members: &[MemberSpec<'a>], placement: &Placement, active_tasks: usize) -> Self {
        let mut history = Self::default();
        let mut had = vec![0; placement.processes.len()];
        for (index, member) in members.iter().enumerate() {
            let process = placement.members[index].process;
            for (role, task) in member.previous {
                if *role == Role::Active {
                    history.active.insert(task, index);
                    had[process] += 1;
                } else {
                    history.standbys.entry(task).or_default().push(index);
                }
            }
            for (task, offset) in member.offsets {
                history.on_disk.entry(task).or_default().insert((Reverse(*offset), process));
            }
        }
        let is_underloaded = |index: &usize| {
            had[*index] * members.len() < active_tasks * placement.processes[*index].members.len()
        };
        history.underloaded = (0..had.len()).filter(is_underloaded).collect();
        history
    }

    fn processes_with_state(&self, task: &TaskId) -> impl Iterator<Item = usize> {
        self.on_disk.get(task).into_iter().flatten().map(|(_, process)| *process)
    }
}

/// Tracks the maximum number of tasks per member: the remaining tasks divided by the members that
/// are not yet full, rounded up.
struct Quota {
    tasks: usize,
    members: usize,
}

impl Quota {
    fn per_member(&self) -> usize {
        if self.members == 0 { 0 } else { self.tasks.div_ceil(self.members) }
    }

    fn member_has(&mut self, count: usize) {
        if count == self.per_member() {
            (self.tasks, self.members) = (self.tasks - count, self.members - 1);
        }
    }
}

/// The sort key of a process; the lowest gets the next task.
type Load = (usize, u64);

struct PlacedMember {
    process: usize,
    tasks: Tasks,
}

#[derive(Default)]
struct Process {
    /// The process's members with their task counts, the least loaded first.
    members: BTreeSet<(usize, usize)>,
    tasks: BTreeSet<TaskId>,
}

impl Process {
    /// Returns a sort key for a Streams process's load: first the task count of its least loaded
    /// member, then its average number of tasks per member as a fixed-point number.
    fn load(&self) -> Load {
        let least = self.members.first().map_or(0, |(tasks, _)| *tasks);
        (least, ((self.tasks.len() as u64) << 32) / self.members.len() as u64)
    }

    fn least_loaded_member(&self) -> usize {
        self.members.first().expect("a process has a member").1
    }
}

/// The task assignment while it is being computed.
struct Placement {
    members: Vec<PlacedMember>,
    processes: Vec<Process>,
    by_load: BTreeSet<(Load, usize)>,
    active_quota: Quota,
    total_quota: Quota,
}

impl Placement {
    fn new(specs: &[MemberSpec<'_>], active_tasks: usize, standby_tasks: usize) -> Self {
        let mut indexes = BTreeMap::new();
        let mut processes = Vec::new();
        let mut members = Vec::new();
        for (index, spec) in specs.iter().enumerate() {
            let process = *indexes.entry(spec.process).or_insert_with(|| {
                processes.push(Process::default());
                processes.len() - 1
            });
            processes[process].members.insert((0, index));
            members.push(PlacedMember { process, tasks: Tasks::new() });
        }
        Self {
            by_load: (0..processes.len()).map(|process| ((0, 0), process)).collect(),
            active_quota: Quota { tasks: active_tasks, members: members.len() },
            total_quota: Quota { tasks: active_tasks + standby_tasks, members: members.len() },
            members,
            processes,
        }
    }

    fn assign_active(&mut self, history: &History<'_>, mut tasks: Vec<TaskId>) {
        // Sort tasks by partition first, so that a member keeps the same partition numbers across
        // subtopologies.
        tasks.sort_by(|a, b| (a.partition, &a.subtopology).cmp(&(b.partition, &b.subtopology)));
        let owner = |task: &TaskId| history.active.get(task).copied();
        tasks.retain(|task| {
            let keeper =
                owner(task).filter(|owner| !self.is_wanted_elsewhere(history, task, *owner));
            !self.place_within_quota(Role::Active, task, keeper)
        });
        tasks.retain(|task| {
            owner(task).is_some() || !self.place_with_state(history, Role::Active, task)
        });
        tasks.retain(|task| !self.place_within_quota(Role::Active, task, owner(task)));
        tasks.retain(|task| !self.place_with_state(history, Role::Active, task));
        tasks.sort();
        for task in &tasks {
            self.place_by_load(Role::Active, task);
        }
    }

    fn assign_standbys(&mut self, history: &History<'_>, mut tasks: Vec<TaskId>, replicas: usize) {
        tasks.sort_by(|a, b| (b.partition, &b.subtopology).cmp(&(a.partition, &a.subtopology)));
        let replicas = replicas.min(self.processes.len() - 1);
        let mut unplaced = Vec::new();
        for task in tasks.iter().flat_map(|task| std::iter::repeat_n(task, replicas)) {
            if !self.place_within_quota(Role::Standby, task, history.active.get(task).copied())
                && !self.place_with_state(history, Role::Standby, task)
            {
                unplaced.push(task);
            }
        }
        unplaced.sort_by(|a, b| b.cmp(a));
        for task in unplaced {
            self.place_by_load(Role::Standby, task);
        }
    }

    fn is_wanted_elsewhere(&self, history: &History<'_>, task: &TaskId, owner: usize) -> bool {
        let own = self.members[owner].process;
        history
            .processes_with_state(task)
            .any(|process| process != own && history.underloaded.contains(&process))
    }

    /// Assigns a task to a member that had it as a standby, least loaded first, or else to a
    /// process that has the task's state on disk.
    fn place_with_state(&mut self, history: &History<'_>, role: Role, task: &TaskId) -> bool {
        let mut candidates = history.standbys.get(task).cloned().unwrap_or_default();
        candidates.sort_by_key(|member| self.processes[self.members[*member].process].load());
        candidates.extend(
            history.processes_with_state(task).map(|it| self.processes[it].least_loaded_member()),
        );
        self.place_within_quota(role, task, candidates)
    }

    /// Assigns a task to the first candidate member that is below its quota and whose process does
    /// not have the task. Returns false if there is none.
    fn place_within_quota(
        &mut self,
        role: Role,
        task: &TaskId,
        candidates: impl IntoIterator<Item = usize>,
    ) -> bool {
        let quota =
            if role == Role::Active { &self.active_quota } else { &self.total_quota }.per_member();
        let found = candidates.into_iter().find(|index| {
            let member = &self.members[*index];
            member.tasks.len() < quota && !self.processes[member.process].tasks.contains(task)
        });
        found.inspect(|member| self.place(role, task, *member)).is_some()
    }

    fn place_by_load(&mut self, role: Role, task: &TaskId) {
        let mut processes = self.by_load.iter().map(|(_, process)| &self.processes[*process]);
        let process = processes.find(|process| !process.tasks.contains(task));
        if let Some(member) = process.map(Process::least_loaded_member) {
            self.place(role, task, member);
        }
    }

    fn place(&mut self, role: Role, task: &TaskId, index: usize) {
        let member = &mut self.members[index];
        let process = &mut self.processes[member.process];
        self.by_load.remove(&(process.load(), member.process));
        process.members.remove(&(member.tasks.len(), index));
        member.tasks.insert((role, task.clone()));
        process.tasks.insert(task.clone());
        process.members.insert((member.tasks.len(), index));
        self.by_load.insert((process.load(), member.process));
        if role == Role::Active {
            self.active_quota.member_has(member.tasks.len());
        }
        self.total_quota.member_has(member.tasks.len());
    }
}
