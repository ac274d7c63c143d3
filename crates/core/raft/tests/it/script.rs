//! Scripts in `testdata/*.txt`: commands, `----`, and the expected output, which `UPDATE=1`
//! rewrites.
//!
//! Script commands on one line are separated by `;`. The simulated quorum uses Kafka's timeouts;
//! delivering a message takes 1 ms and a disk sync 2 ms.

use std::path::Path;

use headwater_base::PlantedBug;
use headwater_raft::{Event, KRaftVersion, RaftLog};
use headwater_testkit::script::{self, Format};

use crate::world::World;

fn check(name: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata").join(name);
    let mut world = new_world(KRaftVersion::V1, 1, 1);
    script::check(&path, Format::Dashes, |line| {
        line.split(';').for_each(|command| run(command, &mut world));
        assert_eq!(world.ledger.broken, None, "{name}: {line}");
        world
            .trace
            .iter_mut()
            .flat_map(std::mem::take)
            .map(|said| said.trim_end().to_owned())
            .collect()
    });
}

fn new_world(version: KRaftVersion, voters: usize, nodes: usize) -> World {
    let mut world = World::new(1, version, voters, nodes, PlantedBug::Nothing);
    world.trace = Some(Vec::new());
    world
}

fn run(command: &str, world: &mut World) {
    let mut words = command.split_whitespace();
    let name = words.next().expect("a command");
    let numbers: Vec<usize> = words.filter_map(|word| word.parse().ok()).collect();

    match (name, numbers.as_slice()) {
        ("static", &[voters, nodes]) => *world = new_world(KRaftVersion::V0, voters, nodes),
        ("dynamic", &[voters, nodes]) => *world = new_world(KRaftVersion::V1, voters, nodes),
        ("start", ids) => ids.iter().for_each(|id| world.start(*id)),
        ("kill", &[id]) => world.kill(id, false),
        ("stop", &[id]) => world.step(id, Event::Shutdown),
        ("isolate", &[id]) => {
            world.cuts.extend((0..world.nodes.len()).flat_map(|other| [(id, other), (other, id)]))
        }
        ("cut", &[from, to]) => drop(world.cuts.insert((from, to))),
        ("heal", []) => world.cuts.clear(),
        ("run", &[ms]) => world.run(ms as i64),
        ("propose", &[id]) => world.propose(id),
        ("upgrade", &[id]) => world.upgrade(id),
        ("snapshot", &[id]) => world.snapshot(id),
        ("add" | "remove", &[voter, at]) => world.change_voter(at, voter, name == "add"),
        ("fill-disk" | "free-disk", &[id]) => {
            world.nodes[id].log_mut().is_full = name == "fill-disk"
        }
        ("replace-disk", &[id]) => world.replace_disk(id),
        ("auto-join", &[id]) => world.nodes[id].config.auto_join = true,
        ("move", &[id, port]) => world.nodes[id].config.local.endpoints[0].port = port as u16,
        ("forget", []) => world.trace = Some(Vec::new()),
        ("status", []) => {
            let lines = status(world);
            world.trace.get_or_insert_default().extend(lines);
        }
        _ => panic!("no such command: {command}"),
    }
}

/// One status line per running node. Each voter is shown with its node id, directory id and port.
pub(crate) fn status(world: &World) -> Vec<String> {
    let mut lines = Vec::new();
    for (id, raft) in
        world.nodes.iter().enumerate().filter_map(|(id, node)| Some((id, node.raft.as_ref()?)))
    {
        let voters = raft.membership().voters.iter();
        let voters: Vec<_> = voters
            .map(|it| {
                format!("{}/{}:{}", it.key.node_id, it.key.directory_id.0, it.endpoints[0].port)
            })
            .collect();
        let role = raft.role();
        let epoch = raft.election().epoch;
        let committed = raft.high_watermark();
        let start = raft.log().start;
        let end = raft.log().end().offset;
        let voters = voters.join(" ");
        lines.push(format!(
            "node {id}: {role:?} in epoch {epoch}, log {start}..{end}, committed {committed}, \
             voters {voters}"
        ));
    }
    lines
}

#[test]
fn one_voter() {
    check("one_voter.txt");
}

#[test]
fn elections() {
    check("elections.txt");
}

#[test]
fn voter_changes() {
    check("voter_changes.txt");
}

#[test]
fn upgrade() {
    check("upgrade.txt");
}
