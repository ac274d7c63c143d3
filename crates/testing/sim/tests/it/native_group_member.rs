//! Tests the Rust client's `GroupMember`, which joins groups with a custom protocol, against a
//! simulated node.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::ErrorCode;
use headwater_client::shared::{BaseConfig, GroupEvent, GroupMember, GroupMemberBuilder};
use headwater_runtime::Runtime;

use crate::native_support::{ClientFixture, add_machine, play};

const NODE: &[(&str, &str)] =
    &[("group.initial.rebalance.delay.ms", "0"), ("group.min.session.timeout.ms", "100")];
const SESSION: Duration = Duration::from_secs(2);

fn builder(base: &BaseConfig, name: &str) -> GroupMemberBuilder {
    base.group_member("registry", "sr")
        .protocol("v0", name)
        .session_timeout(SESSION)
        .heartbeat_interval(Duration::from_millis(200))
        .rebalance_timeout(Duration::from_secs(20))
}

/// Handles the member's next group event. If the member is elected leader, it gives every member
/// the same assignment: the sorted, concatenated metadata of all members.
async fn step(member: &mut GroupMember) -> String {
    fn may_move<F: Future + Send>(future: F) -> F {
        future
    }
    match may_move(member.next()).await.unwrap() {
        GroupEvent::Elected { generation, members } => {
            assert_eq!(
                (&generation.leader_id, generation.protocol.as_str()),
                (&generation.member_id, "v0")
            );
            let mut names: Vec<_> = members.iter().map(|it| it.metadata.clone()).collect();
            names.sort();
            member
                .assign(&generation, members.into_iter().map(|it| (it.member_id, names.concat())));
            "elected".to_owned()
        }
        GroupEvent::Assigned { assignment, .. } => String::from_utf8(assignment).unwrap(),
        GroupEvent::Rebalancing => "rebalancing".to_owned(),
        GroupEvent::Lost => "lost".to_owned(),
    }
}

/// The events of a member that runs in a task of its own.
#[derive(Clone, Default)]
struct Events(Rc<RefCell<Vec<String>>>);

impl Events {
    fn of(runtime: &Runtime, builder: GroupMemberBuilder) -> Events {
        let events = Events::default();
        let recorded = events.clone();
        runtime.spawn_detached("member", async move {
            let mut member = builder.build().unwrap();
            loop {
                let event = step(&mut member).await;
                recorded.0.borrow_mut().push(event);
            }
        });
        events
    }

    fn all(&self) -> Vec<String> {
        self.0.borrow().clone()
    }

    /// Waits until `event` is the most recently recorded group event, and returns how long that
    /// took.
    async fn wait_for(&self, runtime: &Runtime, event: &str) -> Duration {
        let start = runtime.now();
        while self.0.borrow().last().is_none_or(|last| last != event) {
            runtime.sleep(Duration::from_millis(10)).await;
        }
        runtime.now().since(start)
    }
}

#[test]
fn a_rebalance_waits_for_the_program_and_uses_its_new_metadata() {
    play(1, NODE, async |ClientFixture { base, runtime, .. }| {
        let mut a = builder(&base, "a").build().unwrap();
        assert_eq!(step(&mut a).await, "elected");
        assert_eq!(step(&mut a).await, "a");
        let admin = base.admin().build().unwrap();
        let groups =
            admin.run(async |admin| admin.list_groups(&[], &[]).await).await.unwrap().unwrap();
        assert_eq!(groups[0].protocol_type, "sr");

        let b = Events::of(&runtime, builder(&base, "b"));
        assert_eq!(step(&mut a).await, "rebalancing");
        runtime.sleep(SESSION * 3).await;
        assert!(b.all().is_empty(), "heartbeats keep a member that is still stopping its work");
        a.set_protocols([("v0".to_owned(), b"A".to_vec())]).unwrap();
        assert_eq!(step(&mut a).await, "elected");
        assert_eq!(step(&mut a).await, "Ab");
        b.wait_for(&runtime, "Ab").await;

        a.rejoin();
        for expected in ["rebalancing", "elected", "Ab"] {
            assert_eq!(step(&mut a).await, expected);
        }
        b.wait_for(&runtime, "Ab").await;
        a.leave().await.unwrap();
        assert!(b.wait_for(&runtime, "b").await < SESSION / 2);
        assert_eq!(b.all(), ["Ab", "rebalancing", "Ab", "rebalancing", "elected", "b"]);
    });
}

#[test]
fn a_slow_leader_stays_a_member_and_a_stale_assignment_is_ignored() {
    play(2, NODE, async |ClientFixture { base, runtime, .. }| {
        let mut a = builder(&base, "a").build().unwrap();
        let GroupEvent::Elected { generation: first, .. } = a.next().await.unwrap() else {
            panic!()
        };
        runtime.sleep(SESSION * 3).await;
        a.assign(&first, [(first.member_id.clone(), b"late".to_vec())]);
        assert_eq!(step(&mut a).await, "late");

        a.rejoin();
        assert_eq!(step(&mut a).await, "rebalancing");
        let GroupEvent::Elected { generation: second, .. } = a.next().await.unwrap() else {
            panic!()
        };
        a.assign(&first, [(first.member_id.clone(), b"stale".to_vec())]);
        a.assign(&second, [(second.member_id.clone(), b"current".to_vec())]);
        // Repeatedly cancel the wait with a short timeout; no group event may be lost.
        let event = loop {
            if let Ok(event) = runtime.timeout(Duration::from_micros(50), step(&mut a)).await {
                break event;
            }
        };
        assert_eq!(event, "current");
    });
}

#[test]
fn a_member_that_is_cut_off_steps_down_before_another_takes_over() {
    play(3, NODE, async |ClientFixture { bench, base, runtime, .. }| {
        let (machine, remote, remote_base) = add_machine(&bench, "remote");
        let a = Events::of(&remote, builder(&remote_base, "a"));
        let b = Events::of(&runtime, builder(&base, "b"));
        a.wait_for(&runtime, "ab").await;
        b.wait_for(&runtime, "ab").await;

        bench.sim.set_link(machine, bench.server.node(), false);
        b.wait_for(&runtime, "b").await;
        assert_eq!(a.all().last().unwrap(), "lost");
        bench.sim.set_link(machine, bench.server.node(), true);
        a.wait_for(&runtime, "ab").await;

        b.wait_for(&runtime, "ab").await;
        bench.sim.kill(machine);
        b.wait_for(&runtime, "b").await;
    });
}

#[test]
fn a_member_that_is_dropped_while_it_joins_leaves() {
    play(4, NODE, async |ClientFixture { base, runtime, .. }| {
        let mut a = builder(&base, "a").build().unwrap();
        while step(&mut a).await != "a" {}
        let mut b = builder(&base, "b").build().unwrap();
        assert!(runtime.timeout(Duration::from_secs(1), b.next()).await.is_err());
        drop(b);
        runtime.sleep(Duration::from_millis(500)).await;
        for expected in ["rebalancing", "elected", "a"] {
            assert_eq!(step(&mut a).await, expected);
        }
    });
}

#[test]
fn refusals_name_their_cause() {
    play(5, NODE, async |ClientFixture { base, runtime, .. }| {
        Events::of(&runtime, builder(&base, "a")).wait_for(&runtime, "a").await;
        let mut other =
            base.group_member("registry", "connect").protocol("v0", "x").build().unwrap();
        for _ in 0..2 {
            assert_eq!(
                other.next().await.unwrap_err().code(),
                Some(ErrorCode::InconsistentGroupProtocol)
            );
        }
        for (invalid, expected) in [
            (base.group_member("registry", "sr"), "at least one protocol"),
            (builder(&base, "a").heartbeat_interval(SESSION), "lower than the session timeout"),
            (builder(&base, "a").set("rebalance.timeout.ms", "soon"), "rebalance.timeout.ms"),
        ] {
            let error = invalid.build().unwrap_err();
            assert!(error.message().contains(expected), "{error}");
        }
    });
}

#[test]
fn members_agree_again_after_the_node_was_killed() {
    for seed in 0..4 {
        play(seed, NODE, async |scene| {
            let members =
                ["a", "b", "c"].map(|name| Events::of(&scene.runtime, builder(&scene.base, name)));
            let crashes = scene.crash_repeatedly(4);
            while crashes.is_running() {
                scene.runtime.sleep(Duration::from_millis(100)).await;
            }
            scene.bench.server.kill();
            for member in &members {
                member.wait_for(&scene.runtime, "lost").await;
            }
            scene.bench.start().await;
            scene.runtime.sleep(Duration::from_secs(15)).await;
            assert!(members.iter().all(|member| member.all().last().unwrap() == "abc"));
        });
    }
}
