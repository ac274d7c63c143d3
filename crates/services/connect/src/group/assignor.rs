//! Shares tasks among workers, incrementally: a task stays where it runs unless the balance
//! requires a move, and a task that moves is revoked in one rebalance and assigned in the next, so
//! it never has two owners.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::store::TaskId;

/// The metadata that a Connect worker sends when it joins the group: its identity, its REST URL and
/// its tasks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Member {
    /// The host name and worker id, which identify the worker across restarts.
    pub identity: String,
    /// The URL of the worker's REST API; empty if it has none.
    #[serde(default)]
    pub url: String,
    pub tasks: BTreeSet<TaskId>,
}

/// The result of a rebalance. Every member gets all of it, so that any of them can lead the next
/// one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Plan {
    /// The workers and their tasks, by member id.
    pub members: BTreeMap<String, Member>,
    /// Workers that have left the group and whose tasks stay unassigned in case they return. Each
    /// has a deadline in milliseconds since 1970.
    pub absent: Vec<(Member, u64)>,
    /// The revoked tasks. Their owners stop them and rejoin the group.
    pub moving: BTreeSet<TaskId>,
}

impl Plan {
    pub(super) fn waiting_tasks(&self) -> impl Iterator<Item = &TaskId> {
        self.absent.iter().flat_map(|(member, _)| &member.tasks)
    }

    pub(super) fn all_tasks(&self) -> BTreeSet<TaskId> {
        let assigned = self.members.values().flat_map(|member| &member.tasks);
        assigned.chain(self.waiting_tasks()).chain(&self.moving).cloned().collect()
    }
}

/// Computes the next task assignment. `members` lists the tasks that each worker runs now.
pub(super) fn assign(
    previous: &Plan,
    mut members: BTreeMap<String, Member>,
    mut free: BTreeSet<TaskId>,
    now_ms: u64,
    delay_ms: u64,
) -> Plan {
    for member in members.values_mut() {
        member.tasks.retain(|task| free.remove(task));
    }

    let newly_lost = previous.members.values().map(|member| (member.clone(), now_ms + delay_ms));
    let mut absent: Vec<_> = previous.absent.iter().cloned().chain(newly_lost).collect();
    absent.retain_mut(|(lost, until_ms)| {
        let is_awaited =
            *until_ms > now_ms && members.values().all(|member| member.identity != lost.identity);
        lost.tasks.retain(|task| is_awaited && free.remove(task));
        !lost.tasks.is_empty()
    });

    // Tasks are assigned in connector order, so that the tasks of one connector go to different
    // workers.
    for task in free {
        if let Some(member) = members.values_mut().min_by_key(|member| member.tasks.len()) {
            member.tasks.insert(task);
        }
    }

    // Do not rebalance tasks while a lost worker may still return, which could make the moves
    // unnecessary.
    let moving = if absent.is_empty() { revoke_excess(&mut members) } else { BTreeSet::new() };
    Plan { members, absent, moving }
}

fn revoke_excess(members: &mut BTreeMap<String, Member>) -> BTreeSet<TaskId> {
    let total: usize = members.values().map(|member| member.tasks.len()).sum();
    let mut fullest_first: Vec<_> = members.values_mut().collect();
    fullest_first.sort_by_key(|member| std::cmp::Reverse(member.tasks.len()));
    let count = fullest_first.len();
    let mut moving = BTreeSet::new();
    for (rank, member) in fullest_first.into_iter().enumerate() {
        let share = total / count + usize::from(rank < total % count);
        // Revoke the tasks with the highest task numbers, which spreads each connector's tasks
        // across workers.
        let mut tasks: Vec<_> = std::mem::take(&mut member.tasks).into_iter().collect();
        tasks.sort_by_key(|id| id.task);
        moving.extend(tasks.drain(share.min(tasks.len())..));
        member.tasks.extend(tasks);
    }
    moving
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    fn tasks(count: usize) -> BTreeSet<TaskId> {
        (0..count as u32)
            .map(|number| TaskId::new(["a", "b"][number as usize % 2], number / 2))
            .collect()
    }

    /// Builds the test group's members for the workers in `names`. Each owns the tasks that the
    /// previous assignment, `plan`, gave it.
    fn members(plan: &Plan, names: impl IntoIterator<Item = usize>) -> BTreeMap<String, Member> {
        let member = |name: String| {
            plan.members
                .get(&name)
                .cloned()
                .unwrap_or(Member { identity: name, ..Member::default() })
        };
        names.into_iter().map(|name| (name.to_string(), member(name.to_string()))).collect()
    }

    #[test]
    fn two_rebalances_reach_a_balance_and_no_task_changes_its_owner_in_one() {
        for seed in seeds(200) {
            let mut random = Random::new(seed);
            let mut plan = Plan::default();

            for _ in 0..10 {
                let names: Vec<_> = (0..6).filter(|name| *name == 0 || random.one_in(2)).collect();
                let all = tasks(random.below(25));

                for _ in 0..2 {
                    let before = members(&plan, names.clone());
                    plan = assign(&plan, before.clone(), all.clone(), 0, 0);
                    assert_eq!(plan.all_tasks(), all, "seed {seed}");
                    for (name, member) in &plan.members {
                        let mut others =
                            before.iter().chain(&plan.members).filter(|(other, _)| *other != name);
                        assert!(
                            others.all(|(_, other)| other.tasks.is_disjoint(&member.tasks)),
                            "seed {seed}"
                        );
                    }
                }

                let fair = all.len() / names.len()..=all.len().div_ceil(names.len());
                assert!(
                    plan.moving.is_empty()
                        && plan.members.values().all(|it| fair.contains(&it.tasks.len())),
                    "seed {seed}"
                );
                assert_eq!(assign(&plan, members(&plan, names), all, 0, 0), plan, "seed {seed}");
            }
        }
    }

    #[test]
    fn the_tasks_of_a_lost_worker_wait_for_its_return_until_the_delay_is_over() {
        let both = assign(&Plan::default(), members(&Plan::default(), 0..2), tasks(4), 0, 100);
        let waiting = assign(&both, members(&both, [0]), tasks(4), 10, 100);
        assert_eq!(waiting.absent, [(both.members["1"].clone(), 110)]);
        assert_eq!(assign(&waiting, members(&waiting, [0]), tasks(4), 109, 100), waiting);
        assert_eq!(assign(&waiting, members(&waiting, 0..2), tasks(4), 50, 100), both);
        assert_eq!(
            assign(&waiting, members(&waiting, [0]), tasks(4), 110, 100).members["0"].tasks,
            tasks(4)
        );
    }
}
