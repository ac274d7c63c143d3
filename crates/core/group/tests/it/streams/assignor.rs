//! Properties of the sticky task assignor.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_group::streams::assignor::{MemberSpec, SubtopologySpec, assign};
use headwater_group::streams::{Role, TaskId, TaskOffsets, Tasks};
use headwater_testkit::{Random, seeds};

struct Member {
    process: String,
    tasks: Tasks,
    offsets: TaskOffsets,
}

fn reassign(members: &mut [Member], subtopologies: &[SubtopologySpec], standbys: usize) {
    let specs = members.iter().map(|it| MemberSpec {
        process: &it.process,
        previous: &it.tasks,
        offsets: &it.offsets,
    });
    let assigned = assign(&specs.collect::<Vec<_>>(), subtopologies, standbys);
    members.iter_mut().zip(assigned).for_each(|(member, tasks)| member.tasks = tasks);
}

fn active(members: &[Member]) -> Vec<Vec<TaskId>> {
    let of = |it: &Member| {
        it.tasks.iter().filter(|(role, _)| *role == Role::Active).map(|it| it.1.clone()).collect()
    };
    members.iter().map(of).collect()
}

#[test]
fn assignments_are_complete_even_and_sticky() {
    for seed in seeds(300) {
        let mut random = Random::new(seed);
        let subtopology = |id: usize, random: &mut Random| SubtopologySpec {
            id: Arc::from(id.to_string()),
            tasks: 1 + random.below(12) as i32,
            is_stateful: !random.one_in(3),
        };
        let subtopologies: Vec<_> =
            (0..=random.below(3)).map(|id| subtopology(id, &mut random)).collect();
        let count = |stateful_only: bool| {
            subtopologies
                .iter()
                .filter(|it| it.is_stateful || !stateful_only)
                .map(|it| it.tasks as usize)
                .sum::<usize>()
        };
        let standbys = random.below(3);

        let mut members = Vec::new();
        for _ in 0..10 {
            if members.len() > 1 && random.one_in(3) {
                members.remove(random.below(members.len()));
            } else {
                let task = |partition| TaskId { subtopology: Arc::from("0"), partition };
                let offsets =
                    (0..random.below(4)).map(|_| (task(random.below(12) as i32), 1)).collect();
                members.push(Member {
                    process: random.below(4).to_string(),
                    tasks: Tasks::new(),
                    offsets,
                });
            }

            reassign(&mut members, &subtopologies, standbys);

            let processes: BTreeSet<&str> = members.iter().map(|it| it.process.as_str()).collect();
            let copies = members
                .iter()
                .flat_map(|it| it.tasks.iter().map(move |(_, task)| (&it.process, task)));
            let expected = count(false) + count(true) * standbys.min(processes.len() - 1);
            assert_eq!(copies.clone().count(), expected, "seed {seed}");
            assert_eq!(
                copies.collect::<BTreeSet<_>>().len(),
                expected,
                "seed {seed}: a task twice in a process"
            );

            let before = active(&members);
            assert_eq!(
                before.concat().into_iter().collect::<BTreeSet<_>>().len(),
                count(false),
                "seed {seed}"
            );
            let sizes: BTreeSet<usize> = before.iter().map(Vec::len).collect();
            assert!(sizes.last().unwrap() - sizes.first().unwrap() <= 1, "seed {seed}: {sizes:?}");

            reassign(&mut members, &subtopologies, standbys);
            assert_eq!(active(&members), before, "seed {seed}: tasks moved without a change");
        }
    }
}

#[test]
fn an_unowned_task_goes_to_the_process_with_the_highest_offset() {
    let task = |partition| TaskId { subtopology: Arc::from("0"), partition };
    let member = |process: &str, offsets: [i64; 2]| Member {
        process: process.to_owned(),
        tasks: Tasks::new(),
        offsets: [(task(0), offsets[0]), (task(1), offsets[1])].into(),
    };
    let mut members = [member("a", [5, 90]), member("b", [70, 8])];
    reassign(
        &mut members,
        &[SubtopologySpec { id: Arc::from("0"), tasks: 2, is_stateful: true }],
        0,
    );
    assert_eq!(active(&members), [[task(1)], [task(0)]]);
}
