//! How long producers pause when one of three combined nodes goes down, in virtual time and with
//! default node and client settings. Each node leads one partition and follows two. The bounds are
//! from `docs/operate/failover.md`; `--nocapture` prints the times.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use headwater_base::PlantedBug;
use headwater_client::config::properties;
use headwater_client::{Producer, Record};
use headwater_log::disk::{Fault, FaultKind};
use headwater_metadata::LeaderRecoveryState;
use headwater_protocol::messages::alter_partition_request::AlterPartitionRequest;
use headwater_sim::server::{Phase, Server};

use crate::three::{POLL_INTERVAL, TOPIC, ThreeNodes, start};

/// Asserts that the worst time over all seeds is within the bound.
#[allow(clippy::print_stdout)]
fn at_most(bound_ms: u64, what: &str, time_ms: impl Fn(u64) -> u64) {
    let seeds = 0..headwater_testkit::seed_count(2);
    let (worst_ms, seed) = seeds.map(|seed| (time_ms(seed), seed)).max().unwrap();
    println!("{what}: {worst_ms} ms");
    assert!(worst_ms <= bound_ms, "{what}: {worst_ms} ms with seed {seed}");
}

/// Asserts that the failover time is within `bound_ms`, both when a standby controller's node fails
/// and when the active controller's node does.
fn of_any_node(bound_ms: u64, what: &str, time_ms: impl Fn(&ThreeNodes, &Server) -> u64) {
    for (is_active, who) in [(false, "standby"), (true, "active controller")] {
        at_most(bound_ms, &format!("{what}, {who}"), |seed| {
            let three = ThreeNodes::under_load(seed);
            time_ms(&three, three.find(is_active).unwrap())
        });
    }
}

#[test]
fn fresh_nodes_serve_at_once() {
    at_most(500, "three fresh nodes serve", |seed| {
        ThreeNodes::new(seed, &[]).until(ThreeNodes::all_serve)
    });
}

#[test]
fn a_kill_is_noticed_at_once() {
    of_any_node(1_000, "pause after a kill", |three, node| {
        node.kill();
        three.pause_ms()
    });
}

#[test]
fn a_graceful_stop_barely_pauses_producers() {
    of_any_node(150, "pause at a stop", |three, node| {
        node.stop();
        assert!(
            three.until(|_| node.phase() == Phase::Stopped) < 1_000,
            "it waits for no heartbeat interval"
        );
        three.pause_ms()
    });
}

/// Whether stopping a leader loses a record acknowledged with acks=1, which shows as the next
/// leader reusing its offset.
fn a_stop_loses_records(seed: u64, planted: PlantedBug) -> bool {
    let three = ThreeNodes::with_bug(seed, &[], planted);
    three.create_topic();
    let mut config = three.client();
    config.extend(properties([("acks", "1"), ("enable.idempotence", "false"), ("linger.ms", "0")]));
    let offsets = Rc::new(RefCell::new(Vec::new()));
    let runtime = three.clients.clone();
    let told = offsets.clone();
    let writing = async move {
        let producer = Producer::from_properties(&runtime, &config).unwrap();
        loop {
            let sent = producer.send(Record::new(TOPIC, "value").with_partition(0)).await.unwrap();
            told.borrow_mut().push(sent.offset);
        }
    };
    let clients = three.clients.clone();
    three.sim.run_until(async move { clients.spawn_detached("writer", writing) });
    three.until(|_| offsets.borrow().len() > 50);
    let image = three.image().unwrap();
    let leader = image.topics.by_name(TOPIC).unwrap().partitions().next().unwrap().1.leader;
    let node = three.nodes.iter().find(|node| node.id() == leader).unwrap();
    node.stop();
    three.until(|_| node.phase() == Phase::Stopped);
    let before = offsets.borrow().len();
    three.until(|_| offsets.borrow().len() > before + 5);
    !offsets.borrow().is_sorted_by(|earlier, later| earlier < later)
}

#[test]
fn a_stop_loses_nothing_at_acks_1() {
    let seeds = 0..headwater_testkit::seed_count(10);
    assert_eq!(seeds.clone().find(|seed| a_stop_loses_records(*seed, PlantedBug::Nothing)), None);
    assert!((0..100).any(|seed| a_stop_loses_records(seed, PlantedBug::StopsUndrained)));
}

#[test]
fn a_killed_node_is_soon_in_sync_again() {
    of_any_node(2_000, "in sync after its start", |three, node| {
        node.kill();
        three.pause_ms();
        start(node);
        three.until(ThreeNodes::all_in_sync)
    });
}

#[test]
fn an_immediate_restart_does_not_wait_for_the_session_timeout() {
    of_any_node(2_000, "in sync after a kill and a start at once", |three, node| {
        start(node);
        three.until(ThreeNodes::all_in_sync)
    });
}

#[test]
fn a_restart_of_all_killed_nodes_does_not_wait_for_the_session_timeout() {
    at_most(2_000, "in sync after a kill of all", |seed| {
        let three = ThreeNodes::under_load(seed);
        three.nodes.iter().for_each(start);
        three.until(ThreeNodes::all_in_sync)
    });
}

#[test]
fn a_node_that_is_cut_off_just_after_it_was_unfenced_starts_later() {
    let three = ThreeNodes::under_load(1);
    let node = three.find(false).unwrap();
    let is_unfenced =
        |it: &ThreeNodes| it.image().is_some_and(|image| image.cluster.is_active(node.id()));
    node.kill();
    three.until(|it| !is_unfenced(it));
    // Slow down the node's disk, so that the controller's response arrives before the node's own
    // metadata shows it as unfenced.
    three.sim.set_disk_delay(node.node(), Duration::from_millis(200));
    start(node);
    three.until(is_unfenced);
    three.sim.run_for(POLL_INTERVAL);
    let link = |is_up| {
        three.nodes.iter().for_each(|peer| three.sim.set_link(node.node(), peer.node(), is_up))
    };
    link(false);
    three.sim.run_for(Duration::from_secs(15));
    assert_eq!((node.phase(), is_unfenced(&three)), (Phase::Starting, false));
    link(true);
    three.sim.set_disk_delay(node.node(), Duration::ZERO);
    three.until(ThreeNodes::all_in_sync);
}

#[test]
fn a_reelected_controller_receives_requests_again() {
    let three = ThreeNodes::with_voters(1, &[], PlantedBug::Nothing, vec![1]);
    three.create_topic();
    let [controller, broker, _] = &three.nodes[..] else { panic!("three nodes") };
    let answered = Rc::new(Cell::new(0));
    let ask = || {
        let asker = broker.broker().unwrap();
        let answered = answered.clone();
        let clients = three.clients.clone();
        three.sim.run_until(async move {
            clients.spawn_detached("asker", async move {
                // Send an empty AlterPartition request; the test checks only that the controller
                // responds.
                asker.quorum.ask(AlterPartitionRequest::default()).await.unwrap();
                answered.set(answered.get() + 1);
            });
        });
    };
    ask();
    three.until(|_| answered.get() == 1);
    three.sim.set_frozen(controller.node(), true);
    ask();
    three.sim.run_for(Duration::from_millis(100));
    controller.power_loss();
    three.sim.set_frozen(controller.node(), false);
    start(controller);
    let took_ms = three.until(|_| answered.get() == 2);
    assert!(took_ms < 5_000, "{took_ms} ms");
}

#[test]
fn a_silent_node_is_fenced_only_after_the_session_timeout() {
    of_any_node(14_000, "fenced after a power loss", |three, node| {
        node.power_loss();
        let fenced_ms =
            three.until(|it| it.image().is_some_and(|image| !image.cluster.is_active(node.id())));
        assert!(fenced_ms >= 7_000, "{fenced_ms} ms");
        fenced_ms
    });
}

/// Repeatedly breaks a node's connections to the active controller, and returns the number of
/// metadata records written meanwhile.
fn records_while_flapping(three: &ThreeNodes, node: &Server) -> i64 {
    let offset = || three.image().unwrap().provenance.offset.0;
    let before = offset();
    for _ in 0..4 {
        three.sim.reset_connections(node.node(), three.find(true).unwrap().node());
        three.sim.run_for(Duration::from_secs(3));
    }
    offset() - before
}

/// Starts a three-node cluster in which the third node is a standby controller, and waits until all
/// nodes serve requests.
fn third_stands_by(of_third: &[(&str, &str)]) -> ThreeNodes {
    let three = ThreeNodes::new(1, of_third);
    three.nodes[2].kill();
    three.until(|it| it.find(true).is_some());
    start(&three.nodes[2]);
    three.until(ThreeNodes::all_serve);
    three.sim.run_for(Duration::from_secs(1));
    three
}

#[test]
fn broken_connections_fence_no_broker() {
    for advertised in ["PLAINTEXT://node3:9092", "PLAINTEXT://node3:1"] {
        let three = third_stands_by(&[("advertised.listeners", advertised)]);
        assert_eq!(records_while_flapping(&three, &three.nodes[2]), 0, "{advertised}");
    }
}

#[test]
fn a_living_broker_whose_proxy_is_gone_is_fenced_once() {
    let three = third_stands_by(&[("advertised.listeners", "PLAINTEXT://proxy:9092")]);
    let proxy = three.sim.add_node("proxy", 1);
    let address = three.sim.address(proxy, 9092);
    three.sim.start(proxy, move |runtime| async move {
        let listener = runtime.listen(address, Default::default()).await.unwrap();
        while listener.accept().await.is_ok() {}
    });
    three.sim.run_for(Duration::from_secs(5));
    three.sim.kill(proxy);
    assert_eq!(records_while_flapping(&three, &three.nodes[2]), 2, "fenced and unfenced");
}

#[test]
fn after_a_stop_of_all_two_nodes_lead_without_the_last() {
    let three = ThreeNodes::under_load(1);
    for node in &three.nodes {
        node.stop();
        assert!(three.until(|_| node.phase() == Phase::Stopped) < 5_000, "also without a majority");
    }
    // Restart only the first two nodes. The second must become leader although the third stopped
    // later, because it left the ISRs when they had two members, and it shut down cleanly.
    three.nodes[..2].iter().for_each(start);
    three.until(|it| it.all_partitions(|partition| partition.leader == three.nodes[1].id()));
    assert!(three.all_partitions(|it| it.leader_recovery_state == LeaderRecoveryState::Recovered));
}

#[test]
fn d14_nodes_refuse_each_others_disks() {
    let three = ThreeNodes::under_load(1);
    let two = &three.nodes[1..];
    let swap_and_start = || {
        two.iter().for_each(Server::kill);
        three.sim.swap_disks(two[0].node(), two[1].node());
        two.iter().for_each(start);
    };
    swap_and_start();
    three.until(|_| {
        two.iter().all(|node| matches!(node.phase(), Phase::Failed(why) if why.contains("node")))
    });
    swap_and_start();
    three.until(ThreeNodes::all_in_sync);
    three.pause_ms();
}

#[test]
fn a_controller_whose_log_fails_while_it_watches_a_silent_broker_gives_up() {
    let three = ThreeNodes::under_load(1);
    let active = three.find(true).unwrap();
    let other = three.find(false).unwrap();
    three.sim.set_frozen(other.node(), true);
    three.sim.reset_connections(other.node(), active.node());
    let path = "__cluster_metadata".to_owned();
    let error = std::io::ErrorKind::Other;
    active.disks()[0].inject(Fault { kind: FaultKind::Sync, path, after: 0, times: 1, error });
    three.until(|_| matches!(active.phase(), Phase::Failed(_)));
}
