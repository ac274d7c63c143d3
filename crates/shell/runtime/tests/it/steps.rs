//! Tests that simulated I/O jobs, when they run one step at a time, interleave in an order that
//! depends only on the seed.

use headwater_runtime::sim::{Sim, SimConfig};
use headwater_runtime::sync::lock;
use headwater_runtime::{Disk, IoPool, OpenMode, Runtime};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

const ROOT: &str = "/data";

fn sim(seed: u64) -> Sim {
    Sim::with_config(seed, SimConfig { step_one_in: 2, ..SimConfig::default() })
}

fn ground(runtime: &Runtime) -> (Arc<dyn Disk>, IoPool) {
    runtime.create_root(Path::new(ROOT)).unwrap();
    (runtime.disk(Path::new(ROOT)).unwrap(), runtime.io_pool("io", 4, 100).unwrap())
}

/// Runs two concurrent I/O jobs that each write to their own file. Returns the order of their
/// writes and the trace hash.
fn race(seed: u64) -> (Vec<u8>, u64) {
    let sim = sim(seed);
    let node = sim.add_node("node", 1);
    let (disk, pool) = ground(&sim.start(node, |_| async {}));
    let list = Arc::new(Mutex::new(Vec::new()));
    for name in *b"ab" {
        let list = list.clone();
        let file = disk.open(&(name as char).to_string(), OpenMode::Create).unwrap();
        pool.submit_now(Box::new(move || {
            for position in 0..10 {
                file.write_at(&[name], position).unwrap();
                lock(&list).push(name);
            }
        }));
    }
    sim.run_for(Duration::from_secs(1));
    let list = lock(&list).clone();
    (list, sim.trace_hash())
}

#[test]
fn jobs_interleave_as_determined_by_the_seed() {
    let mixed = |list: &[u8]| list.windows(2).filter(|pair| pair[0] != pair[1]).count() > 1;
    let races: Vec<_> = (0..20).map(race).collect();
    assert!(races.iter().filter(|(list, _)| mixed(list)).count() > 5);
    assert!(races.iter().all(|(list, _)| list.len() == 20));
    assert_eq!(races, (0..20).map(race).collect::<Vec<_>>());
}

#[test]
fn a_kill_may_fall_between_two_changes_of_a_job() {
    let mut cut = 0;
    for seed in 0..60 {
        let sim = sim(seed);
        let node = sim.add_node("node", 1);
        let runtime = sim.start(node, |_| async {});
        let (disk, pool) = ground(&runtime);
        let file = disk.open("f", OpenMode::Create).unwrap();
        pool.submit_now(Box::new(move || {
            for position in 0..10 {
                if file.write_at(b"x", position).is_err() {
                    return;
                }
            }
        }));
        sim.run_for(Duration::from_micros(sim.random_u64() % 1_500));
        sim.kill(node);
        let left = sim.disk(node, ROOT).open("f", OpenMode::Existing).unwrap().len().unwrap();
        sim.run_for(Duration::from_millis(50));
        let later = sim.disk(node, ROOT).open("f", OpenMode::Existing).unwrap().len().unwrap();
        assert_eq!(left, later, "the dead write nothing");
        cut += u64::from((1..10).contains(&left));
    }
    assert!(cut > 5, "{cut} of 60");
}

/// An I/O job holds a lock during a sync, while another job and a task contend for that lock.
#[test]
fn a_lock_held_by_a_paused_job_is_acquired_after_its_release() {
    let mut met = 0;
    for seed in 0..40 {
        let sim = sim(seed);
        let node = sim.add_node("node", 1);
        let runtime = sim.start(node, |_| async {});
        let (disk, pool) = ground(&runtime);
        let file = disk.open("f", OpenMode::Create).unwrap();

        let inside = Arc::new(Mutex::new(0_u32));
        for _ in 0..2 {
            let file = file.clone();
            let inside = inside.clone();
            pool.submit_now(Box::new(move || {
                let mut inside = lock(&inside);
                *inside += 1;
                file.sync_data().unwrap();
                assert_eq!(*inside % 2, 1, "the lock had a second holder");
                *inside += 1;
            }));
        }

        let clock = sim.driver();
        let seen = inside.clone();
        sim.run_until(async move {
            for _ in 0..30 {
                clock.sleep(Duration::from_micros(50)).await;
                assert_eq!(*lock(&seen) % 2, 0);
            }
            clock.sleep(Duration::from_millis(50)).await;
        });

        assert_eq!(*lock(&inside), 4);
        met += sim.meetings().locks_met;
    }

    assert!(met > 20, "{met}");
}

#[test]
#[should_panic(expected = "deadlock")]
fn locks_in_opposite_orders_are_named() {
    let sim = sim(1);
    let node = sim.add_node("node", 1);
    let runtime = sim.start(node, |_| async {});
    let (disk, pool) = ground(&runtime);
    let file = disk.open("f", OpenMode::Create).unwrap();
    let locks = Arc::new((Mutex::new(()), Mutex::new(())));
    let of_job = locks.clone();
    pool.submit_now(Box::new(move || {
        let _first = lock(&of_job.0);
        file.sync_data().unwrap();
        drop(lock(&of_job.1));
    }));
    let clock = sim.driver();
    sim.run_until(async move {
        loop {
            clock.sleep(Duration::from_micros(20)).await;
            let _second = lock(&locks.1);
            drop(lock(&locks.0));
        }
    });
}

#[test]
#[should_panic(expected = "a bug in a job")]
fn a_panic_in_a_job_ends_the_test() {
    let sim = sim(1);
    let node = sim.add_node("node", 1);
    let runtime = sim.start(node, |_| async {});
    let (_, pool) = ground(&runtime);
    pool.submit_now(Box::new(|| panic!("a bug in a job")));
    sim.run_for(Duration::from_secs(1));
}
