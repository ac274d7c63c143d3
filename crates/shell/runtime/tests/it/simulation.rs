//! Tests of the simulated backend: seeds, crashes and network partitions.

use headwater_runtime::sim::{Node, Sim, SimConfig};
use headwater_runtime::sync::oneshot;
use headwater_runtime::{Disk, ListenOptions, OpenMode, Runtime, Signal, Stream};
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

const ROOT: &str = "/data";
const PORT: u16 = 9092;

/// A server that appends each 8-byte request to a file, syncs it on a pool, and responds with the
/// length.
async fn serve(runtime: Runtime, address: SocketAddr) {
    let root = Path::new(ROOT);
    runtime.create_root(root).unwrap();
    let _lock = runtime.lock_dir(root).unwrap();
    let disk = runtime.disk(root).unwrap();
    let file = disk.open("log", OpenMode::Create).unwrap();
    disk.sync_dir("").unwrap();
    let mut end = file.len().unwrap() / 8 * 8;
    let pool = runtime.io_pool("sync", 2, 100).unwrap();
    let listener = runtime.listen(address, ListenOptions::default()).await.unwrap();
    loop {
        let stream = listener.accept().await.unwrap().open(&runtime).unwrap();
        let mut request = [0; 8];
        while stream.read_exact(&mut request).await.is_ok() {
            file.write_at(&request, end).unwrap();
            end += 8;
            let synced = file.clone();
            // Sync before acknowledging. If the node crashes first, the sync has no effect and no
            // acknowledgement is sent.
            pool.run(move || synced.sync_data()).await.unwrap();
            if stream.write_all(&end.to_le_bytes()).await.is_err() {
                break;
            }
        }
    }
}

async fn append(stream: &Stream, value: u64) -> io::Result<u64> {
    stream.write_all(&value.to_le_bytes()).await?;
    let mut answer = [0; 8];
    stream.read_exact(&mut answer).await?;
    Ok(u64::from_le_bytes(answer))
}

fn start_server(sim: &Sim, node: Node) {
    let address = sim.address(node, PORT);
    sim.start(node, |runtime| serve(runtime, address));
}

/// Appends while the server crashes repeatedly. Every acknowledged value must be at its
/// acknowledged position.
fn run_with_crashes(seed: u64, power: bool) -> u64 {
    // For odd seeds, let I/O jobs pause midway, so that a crash can also interrupt a sync.
    let step_one_in = seed % 2;
    let sim = Sim::with_config(seed, SimConfig { step_one_in, ..SimConfig::default() });
    let server = sim.add_node("server", 2);
    let address = sim.address(server, PORT);
    let client = sim.driver();
    start_server(&sim, server);

    let world = sim.clone();
    let acknowledged = sim.run_until(async move {
        let mut acknowledged = Vec::new();
        let mut value = 0;
        for _ in 0..4 {
            let end_of_life = client.now() + Duration::from_micros(world.random_u64() % 20_000);
            let killer = world.clone();
            let killer = client.spawn_local("killer", {
                let client = client.clone();
                async move {
                    client.sleep_until(end_of_life).await;
                    if power { killer.power_loss(server) } else { killer.kill(server) }
                }
            });

            let connection =
                client.timeout(Duration::from_millis(50), client.connect(address)).await;
            if let Ok(Ok(stream)) = connection {
                loop {
                    value += 1;
                    match client.timeout(Duration::from_millis(100), append(&stream, value)).await {
                        Ok(Ok(end)) => acknowledged.push((end, value)),
                        _ => break,
                    }
                }
            }

            killer.await.unwrap();
            start_server(&world, server);
        }
        acknowledged
    });

    let file = sim.disk(server, ROOT).open("log", OpenMode::Existing).unwrap();
    for (end, value) in acknowledged {
        let mut found = [0; 8];
        assert_eq!(
            file.read_at(&mut found, end - 8).unwrap(),
            8,
            "seed {seed}: acknowledged and gone"
        );
        assert_eq!(u64::from_le_bytes(found), value, "seed {seed}");
    }

    sim.trace_hash()
}

#[test]
fn synced_and_acknowledged_data_survives_crashes() {
    for seed in 0..60 {
        run_with_crashes(seed, false);
        run_with_crashes(seed, true);
    }
}

#[test]
fn equal_seeds_give_equal_traces_and_others_do_not() {
    for seed in 0..10 {
        assert_eq!(run_with_crashes(seed, true), run_with_crashes(seed, true), "seed {seed}");
        assert_ne!(run_with_crashes(seed, true), run_with_crashes(seed + 1, true), "seed {seed}");
    }
}

/// Negative control for the durability tests: a simulated power loss must lose an unsynced write
/// for at least one seed.
#[test]
fn what_was_not_synced_is_lost_sometimes() {
    let lost = (0..50).filter(|seed| {
        let sim = Sim::new(*seed);
        let node = sim.add_node("careless", 1);
        let (sender, receiver) = oneshot::channel();
        sim.start(node, |runtime| async move {
            runtime.create_root(Path::new(ROOT)).unwrap();
            let disk = runtime.disk(Path::new(ROOT)).unwrap();
            disk.open("f", OpenMode::Create).unwrap().write_at(b"unsynced", 0).unwrap();
            sender.send(()).unwrap();
        });
        sim.run_until(receiver).unwrap();
        sim.power_loss(node);
        let disk = sim.disk(node, ROOT);
        disk.open("f", OpenMode::Existing).and_then(|file| file.len()).unwrap_or(0) == 0
    });
    let lost = lost.count();
    assert!((5..50).contains(&lost), "{lost} of 50");
}

#[test]
fn a_kill_resets_connections_and_a_power_loss_does_not() {
    for power in [false, true] {
        let sim = Sim::new(3);
        let server = sim.add_node("server", 1);
        let address = sim.address(server, PORT);
        start_server(&sim, server);

        let world = sim.clone();
        let client = sim.driver();
        sim.run_until(async move {
            let stream = client.connect(address).await.unwrap();
            append(&stream, 1).await.unwrap();

            if power {
                world.power_loss(server)
            } else {
                world.kill(server)
            }
            let mut byte = [0];
            let read = client.timeout(Duration::from_secs(30), stream.read(&mut byte)).await;
            let connect = client.timeout(Duration::from_secs(30), client.connect(address)).await;
            if power {
                assert!(read.is_err() && connect.is_err());
            } else {
                assert_eq!(read.unwrap().unwrap_err().kind(), io::ErrorKind::ConnectionReset);
                assert_eq!(
                    connect.unwrap().err().unwrap().kind(),
                    io::ErrorKind::ConnectionRefused
                );
            }

            // The restarted server rejects the old connection and accepts new ones.
            start_server(&world, server);
            client.sleep(Duration::from_millis(5)).await;
            assert!(append(&stream, 2).await.is_err());
            let stream = client.connect(address).await.unwrap();
            assert_eq!(append(&stream, 2).await.unwrap(), 16);
        });
    }
}

#[test]
fn a_cut_link_delays_and_a_healed_one_delivers() {
    for seed in 0..20 {
        let sim = Sim::new(seed);
        let server = sim.add_node("server", 1);
        let client_node = sim.add_node("client", 1);
        let address = sim.address(server, PORT);
        start_server(&sim, server);
        let client = sim.start(client_node, |_| async {});
        let world = sim.clone();
        sim.run_until(async move {
            let stream = client.connect(address).await.unwrap();
            append(&stream, 1).await.unwrap();
            world.set_link(server, client_node, false);
            stream.write_all(&2_u64.to_le_bytes()).await.unwrap();
            let mut answer = [0; 8];
            let early = client.timeout(Duration::from_secs(2), stream.readable()).await;
            assert!(early.is_err(), "something came through a cut link");
            world.set_link(server, client_node, true);
            // Data sent after the network is restored arrives after the data sent earlier.
            stream.write_all(&3_u64.to_le_bytes()).await.unwrap();
            stream.read_exact(&mut answer).await.unwrap();
            assert_eq!(u64::from_le_bytes(answer), 16);
            stream.read_exact(&mut answer).await.unwrap();
            assert_eq!(u64::from_le_bytes(answer), 24);
            world.reset_connections(server, client_node);
            assert!(append(&stream, 4).await.is_err());
        });
    }
}

/// Bytes in transit are lost when a connection breaks, and a reader never sees bytes after a gap.
#[test]
fn a_broken_connection_gives_a_prefix_and_then_nothing() {
    for seed in 0..50 {
        let sim = Sim::new(seed);
        let server = sim.add_node("server", 1);
        let client_node = sim.add_node("client", 1);
        let address = sim.address(server, PORT);
        sim.start(server, |runtime| async move {
            let listener = runtime.listen(address, ListenOptions::default()).await.unwrap();
            let stream = listener.accept().await.unwrap().open(&runtime).unwrap();
            let mut number = 0_u32;
            while stream.write_all(&number.to_be_bytes()).await.is_ok() {
                number += 1;
            }
        });

        let client = sim.start(client_node, |_| async {});
        let world = sim.clone();
        let read = sim.run_until(async move {
            let stream = client.connect(address).await.unwrap();

            let mut read = Vec::new();
            let mut buffer = [0; 100];
            let breaking = client.now() + Duration::from_micros(world.random_u64() % 5_000);
            while client.now() < breaking {
                let count = stream.read(&mut buffer).await.unwrap();
                read.extend_from_slice(&buffer[..count]);
            }

            world.reset_connections(server, client_node);
            client.sleep(Duration::from_millis(20)).await;
            while let Ok(count) = stream.read(&mut buffer).await {
                read.extend_from_slice(&buffer[..count]);
            }
            read
        });

        let expected = (0_u32..).flat_map(u32::to_be_bytes);
        assert!(
            read.iter().copied().eq(expected.take(read.len())),
            "seed {seed}: bytes behind a hole"
        );
    }
}

#[test]
fn a_restart_resets_tasks_clock_and_locks() {
    let sim = Sim::new(1);
    let node = sim.add_node("node", 1);

    for life in 0..3 {
        let (sender, receiver) = oneshot::channel();
        let handle = sim.start(node, |runtime| async move {
            assert!(runtime.now().as_millis() < 5);
            runtime.sleep(Duration::from_millis(20)).await;
            assert!((20..25).contains(&runtime.now().as_millis()));

            runtime.create_root(Path::new(ROOT)).unwrap();
            let _lock = runtime.lock_dir(Path::new(ROOT)).unwrap();
            let signal = runtime.shutdown_signal().await.unwrap();
            sender.send((signal, runtime.host_name())).unwrap();
            std::future::pending::<()>().await;
        });

        sim.run_for(Duration::from_secs(10));
        sim.signal(node, Signal::Terminate);
        assert_eq!(sim.run_until(receiver).unwrap(), (Signal::Terminate, "node".to_owned()));
        assert!(sim.is_running(node));

        if life % 2 == 0 {
            sim.kill(node)
        } else {
            sim.power_loss(node)
        }
        assert!(!sim.is_running(node));
        // Check that the runtime handle of the crashed process can no longer access the node's
        // disk.
        assert!(handle.disk(Path::new(ROOT)).is_err());
    }

    assert!(sim.elapsed() >= Duration::from_secs(30));
}

#[test]
fn signals_within_one_second_count_as_one() {
    let sim = Sim::new(1);
    let node = sim.add_node("node", 1);
    let (sender, receiver) = oneshot::channel();
    sim.start(node, |runtime| async move {
        runtime.shutdown_signal().await.unwrap();
        let begun = runtime.now();
        let again = runtime.impatient_signal().await.unwrap();
        sender.send((again, (runtime.now() - begun).as_millis())).unwrap();
    });
    sim.run_for(Duration::from_millis(10));
    sim.signal(node, Signal::Interrupt);
    sim.signal(node, Signal::Interrupt);
    sim.run_for(Duration::from_millis(900));
    sim.signal(node, Signal::Interrupt);
    sim.run_for(Duration::from_secs(2));
    sim.signal(node, Signal::Terminate);
    let (again, after_ms) = sim.run_until(receiver).unwrap();
    assert_eq!(again, Signal::Terminate);
    assert!((2900..3000).contains(&after_ms), "{after_ms}");
}

#[test]
fn wall_clocks_jump_and_monotonic_ones_do_not() {
    let sim = Sim::new(1);
    let node = sim.add_node("node", 1);
    let runtime = sim.start(node, |_| async {});
    sim.run_for(Duration::from_secs(1));
    let (tick, wall) = (runtime.now(), runtime.wall_clock_ms());
    sim.set_wall_clock_offset(node, -3_600_000);
    assert_eq!(runtime.wall_clock_ms(), wall - 3_600_000);
    assert_eq!(runtime.now(), tick);
}

#[test]
#[should_panic(expected = "nothing can happen any more; waiting: n0 scenario x1")]
fn a_deadlock_is_named() {
    Sim::new(1).run_until(std::future::pending::<()>());
}

#[test]
#[should_panic(expected = "the time limit is over")]
fn endless_waiting_is_named() {
    let sim = Sim::new(1);
    let runtime = sim.driver();
    sim.run_until(async move {
        loop {
            runtime.sleep(Duration::from_secs(1)).await;
        }
    });
}

#[test]
fn a_frozen_process_responds_later_and_a_link_can_be_cut_one_way() {
    const SECOND: Duration = Duration::from_secs(1);
    let sim = Sim::new(1);
    let (server, client) = (sim.add_node("server", 1), sim.add_node("client", 1));
    start_server(&sim, server);
    let runtime = sim.start(client, |_| async {});
    sim.run_for(SECOND);
    sim.clone().run_until(async move {
        let written =
            || sim.disk(server, ROOT).open("log", OpenMode::Existing).unwrap().len().unwrap();
        sim.set_frozen(server, true);
        let stream = runtime.connect(sim.address(server, PORT)).await.unwrap();
        let mut answer = std::pin::pin!(append(&stream, 7));
        assert!(runtime.timeout(SECOND, &mut answer).await.is_err());
        assert_eq!(written(), 0);
        sim.set_direction(server, client, false);
        sim.set_frozen(server, false);
        assert!(runtime.timeout(SECOND, &mut answer).await.is_err());
        assert_eq!(written(), 8);
        sim.set_direction(server, client, true);
        assert_eq!(answer.await.unwrap(), 8);
    });
}

#[test]
fn a_clock_that_drifts_ends_sleeps_by_its_own_time() {
    let sim = Sim::new(1);
    let node = sim.add_node("fast", 1);
    sim.set_clock_drift(node, 10_000);
    let runtime = sim.start(node, |_| async {});
    let own = sim.run_until(async move {
        runtime.sleep(Duration::from_secs(101)).await;
        runtime.now()
    });
    assert_eq!((own.as_millis(), sim.elapsed().as_millis()), (101_000, 100_000));
}

#[test]
fn a_process_local_value_belongs_to_one_life_of_one_node() {
    use std::sync::atomic::{AtomicU32, Ordering};

    let count = |runtime: &headwater_runtime::Runtime| {
        runtime.process_local::<AtomicU32>().fetch_add(1, Ordering::Relaxed)
    };
    let sim = Sim::new(1);
    let node = sim.add_node("node", 1);
    let first = sim.start(node, |_| async {});
    let other = sim.start(sim.add_node("other", 1), |_| async {});
    assert_eq!([count(&first), count(&first), count(&other)], [0, 1, 0]);

    sim.kill(node);
    let second = sim.start(node, |_| async {});
    assert_eq!([count(&first), count(&second), count(&second)], [0, 0, 1]);

    // Real runtimes of one process share the value.
    let real = || crate::backends::on_real(|runtime| async move { count(&runtime) });
    assert_eq!([real(), real()], [0, 1]);
}
