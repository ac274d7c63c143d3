//! Random joins, leaves, crashes, lost responses, new partitions and coordinator failovers.

use std::collections::BTreeSet;

use headwater_testkit::{Random, seeds};

use super::App;

const MEMBERS: [&str; 6] = ["a1", "a2", "b1", "b2", "c1", "d1"];

/// Checks that the tasks that the members believe they own do not conflict. Members that were
/// fenced after a session timeout are ignored.
fn check_ownership(app: &mut App, seed: u64) {
    let (mut active, mut in_process) = (BTreeSet::new(), BTreeSet::new());
    let members: Vec<String> = app.describe().members.into_iter().map(|it| it.member_id).collect();
    app.clients.retain(|id, _| members.contains(id));
    for member in app.clients.keys() {
        for task in app.active(member) {
            assert!(active.insert(task), "seed {seed}: task {task} is active twice");
        }
        for task in [app.active(member), app.standby(member)].concat() {
            assert!(
                in_process.insert((&member[..1], task)),
                "seed {seed}: a process has task {task} twice"
            );
        }
    }
}

#[test]
fn no_task_has_two_owners_and_the_group_becomes_stable() {
    for seed in seeds(25) {
        let mut random = Random::new(seed);
        let mut tasks = 3;
        let mut app = App::stateful(tasks);
        app.world.large = true;

        for _ in 0..100 {
            let member = *random.pick(&MEMBERS);
            match random.below(20) {
                0 if app.clients.contains_key(member) => drop(app.leave(member)),
                1 => drop(app.clients.remove(member)),
                2 | 3 => drop(app.send_only(app.request(member))),
                4 => app.world.restart(),
                5 => drop(app.world.pass(random.below(30_000) as i64)),
                6 => app.world.config.streams.standby_replicas.default = random.below(3) as i32,
                7 => {
                    tasks += 1;
                    ["in", "log"].into_iter().for_each(|topic| app.world.set_topic(topic, tasks));
                }
                _ => drop(app.beat(member)),
            }
            check_ownership(&mut app, seed);
        }

        for member in MEMBERS.repeat(2) {
            app.beat(member);
        }
        app.settle();

        let active: usize = MEMBERS.iter().map(|member| app.active(member).len()).sum();
        assert_eq!(active, tasks as usize, "seed {seed}");
    }
}
