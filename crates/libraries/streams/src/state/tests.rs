use headwater_testkit::TempDir;
use headwater_topology::{Builder, Bytes, MemoryStore, Order, ReadStore, Store, Topic};

use super::*;

struct StateDir(TempDir);

impl StateDir {
    fn new(name: &str) -> StateDir {
        StateDir(TempDir::new(name))
    }

    fn open(&self, new_process_id: u128) -> State {
        State::on_disk(&self.0, "app", Storage::Own, 1 << 20, Uuid(new_process_id)).unwrap()
    }
}

fn id(name: &str) -> StoreId {
    StoreId { name: name.to_owned(), partition: 2 }
}

fn acquire(state: &State, name: &str) -> BufferedStore {
    state.acquire(&id(name), false).unwrap().unwrap()
}

fn checkpoint(offset: i64) -> Checkpoint {
    Checkpoint { topic_id: Uuid(0xabcd), offsets: [(2, offset)].into() }
}

fn scan(
    store: &dyn ReadStore,
    from: &[u8],
    to: Option<&[u8]>,
    order: Order,
    limit: usize,
) -> Vec<[Vec<u8>; 2]> {
    let mut entries = Vec::new();
    let mut visit = |key: &[u8], value: &[u8]| {
        entries.push([key.to_vec(), value.to_vec()]);
        entries.len() < limit
    };
    store.scan(from, to, order, &mut visit).unwrap();
    entries
}

fn all(store: &dyn ReadStore) -> Vec<[Vec<u8>; 2]> {
    scan(store, &[], None, Order::Ascending, usize::MAX)
}

fn dump(state: &State) -> String {
    lock(&state.registry).disk.as_ref().unwrap().dump()
}

#[test]
fn stores_behave_like_a_map_with_commit_and_rollback() {
    let directory = StateDir::new("model");
    for state in [State::in_memory(Uuid(1)), directory.open(1)] {
        for seed in headwater_testkit::seeds(6) {
            compare_with_model(&state, seed);
        }
    }
}

fn compare_with_model(state: &State, seed: u64) {
    let name = format!("s{seed}");
    let mut random = headwater_runtime::Random::new(seed);
    let app = Builder::new("app");
    let topic = |name| Topic::<Vec<u8>, Vec<u8>>::new(name, Bytes, Bytes);
    app.table("s", &topic("in")).to(&topic("out"));
    let topology = app.build().unwrap();
    let open = || {
        let mut store = acquire(state, &name);
        store.enable_filter(&topology.stores()[0]).unwrap();
        store
    };

    let mut store = open();
    let (mut model, mut committed) = (MemoryStore::default(), MemoryStore::default());

    for step in 0..400_u32 {
        let mut key =
            || (0..=random.below(2)).map(|_| random.pick(&[0, 1, 2, 3, 255])).collect::<Vec<u8>>();
        let (a, b) = (key(), key());
        let from = a.clone().min(b.clone());
        let to = a.clone().max(b);

        match random.below(20) {
            0..10 => [&mut store as &mut dyn Store, &mut model]
                .map(|it| it.put(&a, &step.to_be_bytes()).unwrap()),
            10..14 => [&mut store as &mut dyn Store, &mut model].map(|it| it.delete(&a).unwrap()),
            14..16 => [&mut store as &mut dyn Store, &mut model]
                .map(|it| it.delete_range(&from, &to).unwrap()),
            16..19 => [store.commit().unwrap(), committed.clone_from(&model)],
            _ => {
                drop(store);
                store = open();
                [(), model.clone_from(&committed)]
            }
        };

        assert_eq!(store.get(&to).unwrap(), model.get(&to).unwrap(), "seed {seed}");

        let to = Some(&*to).filter(|_| !random.chance(4));
        let limit = 1 + random.below(12) as usize;
        for order in [Order::Ascending, Order::Descending] {
            assert_eq!(
                scan(&store, &from, to, order, limit),
                scan(&model, &from, to, order, limit),
                "seed {seed}"
            );
        }
        assert_eq!(all(&*state.read(&id(&name)).unwrap().0), all(&committed), "seed {seed}");
    }
}

#[test]
fn a_restart_finds_the_committed_entries_their_checkpoint_and_the_process_id() {
    let directory = StateDir::new("restart");
    let state = directory.open(1);
    let mut store = acquire(&state, "counts");
    store.put(b"a", b"1").unwrap();
    store.checkpoint = checkpoint(7);
    store.commit().unwrap();
    store.put(b"b", b"uncommitted").unwrap();
    store.checkpoint = checkpoint(8);
    drop(store);
    state.close();

    let state = directory.open(2);
    let store = acquire(&state, "counts");
    assert_eq!((state.process_id, &store.checkpoint), (Uuid(1), &checkpoint(7)));
    assert_eq!(all(&store), [[b"a".to_vec(), b"1".to_vec()]]);
    assert_eq!(
        directory.open(3).process_id,
        Uuid(3),
        "a second instance gets a directory of its own"
    );
}

#[test]
fn the_layout_on_disk_is_that_of_the_fixture() {
    let directory = StateDir::new("layout");
    let state = directory.open(1);
    for name in ["removed", "counts"] {
        let mut store = acquire(&state, name);
        store.put(b"tea", b"2").unwrap();
        store.checkpoint = checkpoint(7);
        store.commit().unwrap();
    }
    acquire(&state, "removed").clear().unwrap();
    assert_eq!(dump(&state), include_str!("../../testdata/state-v1.txt"));
}

#[test]
fn a_store_has_one_holder_and_is_deleted_after_it_was_unused_for_the_delay() {
    let directory = StateDir::new("cleanup");
    let state = directory.open(1);
    let mut store = acquire(&state, "counts");
    assert!(state.acquire(&id("counts"), false).unwrap().is_none());
    (0..10_000_u32).for_each(|key| store.put(&key.to_be_bytes(), b"").unwrap());
    store.commit().unwrap();
    state.remove_unused(0, 100).unwrap();
    drop(store);
    for now_ms in [1_000, 1_099, 1_100] {
        assert_eq!(state.checkpoints().len(), 1);
        state.remove_unused(now_ms, 100).unwrap();
    }
    assert!(state.checkpoints().is_empty() && state.collect_garbage().unwrap());
    state.close();

    let state = directory.open(1);
    assert!(
        all(&acquire(&state, "counts")).is_empty(),
        "the entries that are left belong to no store"
    );
    while state.collect_garbage().unwrap() {}
    assert_eq!(dump(&state), "");
}

#[test]
fn an_unreadable_database_is_replaced() {
    let directory = StateDir::new("damaged");
    let state = directory.open(1);
    let mut store = acquire(&state, "counts");
    store.checkpoint = checkpoint(7);
    store.commit().unwrap();
    drop(store);
    state.close();
    std::fs::write(directory.0.join("app/instance-0/stores/version"), "garbage").unwrap();
    assert!(directory.open(1).checkpoints().is_empty());
}

#[test]
fn a_key_that_is_too_long_for_the_disk_is_refused() {
    let directory = StateDir::new("long-key");
    let state = directory.open(1);
    let mut store = acquire(&state, "counts");
    let key = vec![7; 70_000];
    assert!(store.put(&key, b"").unwrap_err().0.contains("has 70000 bytes"));
    store.put(&key[..disk::MAX_KEY_BYTES], b"").unwrap();
    store.commit().unwrap();
    assert_eq!(store.get(&key).unwrap(), None);
    assert_eq!(scan(&store, &[], Some(&key), Order::Ascending, 9).len(), 1);
    assert_eq!(scan(&store, &key, None, Order::Ascending, 9).len(), 0);
}

#[test]
fn applications_in_a_shared_database_have_their_own_stores() {
    let directory = StateDir::new("shared");
    let open = |database: &SharedDatabase, application| {
        State::on_disk(&directory.0, application, Storage::Shared(database), 1 << 20, Uuid(1))
    };
    let write = |state: State, value: &[u8]| {
        let mut store = acquire(&state, "s");
        store.put(b"k", value).unwrap();
        store.commit().unwrap();
    };
    let read =
        |state: State| acquire(&state, "s").get(b"k").unwrap().unwrap_or_default().into_owned();

    write(directory.open(1), b"from its own database");
    let database = SharedDatabase::new(&directory.0);
    for application in ["kept", "deleted"] {
        write(open(&database, application).unwrap(), application.as_bytes());
    }

    let running = open(&database, "deleted").unwrap();
    assert!(database.delete("deleted").is_err() && open(&database, "deleted").is_err());
    drop(running);
    database.delete("deleted").unwrap();
    drop(database);

    // Reopen the database twice: the second open replays its journal into keyspaces that the first
    // open has created.
    for _ in 0..2 {
        let database = SharedDatabase::new(&directory.0);
        let found = ["new", "deleted", "kept", "app"].map(|it| read(open(&database, it).unwrap()));
        assert_eq!(found, ["", "", "kept", "from its own database"].map(str::as_bytes));
    }
}

#[test]
fn a_failed_shared_database_stops_its_applications_and_is_opened_again() {
    let directory = StateDir::new("failed");
    let database = SharedDatabase::new(&directory.0);
    let (idle, _) = database.open("idle").unwrap();
    idle.database.check_write(Err(fjall::Error::Poisoned)).unwrap_err();
    assert!(idle.collect_garbage().is_err() && database.open("other").is_err());
    drop(idle);
    assert!(database.open("other").unwrap().0.collect_garbage().is_ok());
}

#[test]
fn deleting_an_application_releases_its_tables() {
    let directory = StateDir::new("released");
    let database = SharedDatabase::new(&directory.0);
    let (disk, _) = database.open("app").unwrap();
    // Keep a handle to the fjall keyspace open, as fjall's sealed journal files do. That prevents
    // the deletion of the keyspace's directory.
    let keyspace =
        disk.database.fjall.keyspace("app", fjall::KeyspaceCreateOptions::default).unwrap();
    drop(disk);
    keyspace.insert("key", "value").unwrap();
    keyspace.rotate_memtable_and_wait().unwrap();
    let tables = || std::fs::read_dir(keyspace.path().join("tables")).unwrap().count();
    assert_eq!(tables(), 1);
    database.delete("app").unwrap();
    headwater_testkit::eventually(tables, 0_usize);
}

/// Opens a hex-encoded fixture of the state database that a SQL server wrote for a COUNT and a SUM
/// aggregation.
#[test]
fn a_stored_shared_database_opens() {
    let directory = StateDir::new("stored-pool");
    for line in include_str!("../../testdata/pool-df80aa7.txt").lines() {
        if let Some((path, hex)) = line.split_once('=') {
            let bytes = (0..hex.len())
                .step_by(2)
                .map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap());
            std::fs::write(directory.0.join(path), bytes.collect::<Vec<_>>()).unwrap();
        } else {
            std::fs::create_dir_all(directory.0.join(line)).unwrap();
        }
    }

    let database = SharedDatabase::new(&directory.0);
    for (query, row) in [("1-CTAS_A_0", [2_u8, 4, 2]), ("2-CTAS_B_1", [2, 3, 14])] {
        let application = format!("_headwater-sql-x-{query}");
        let state = State::on_disk(
            &directory.0,
            &application,
            Storage::Shared(&database),
            1 << 20,
            Uuid(1),
        )
        .unwrap();
        let store = state
            .acquire(&StoreId { name: "aggregate-1".to_owned(), partition: 0 }, false)
            .unwrap()
            .unwrap();

        let value = [&0x01a2_bd33_8c73_i64.to_be_bytes()[..], &row].concat();
        assert_eq!(all(&store), [[b"\0tea".to_vec(), value]]);
        assert_eq!(store.checkpoint.offsets[&0], 2);
    }
}

#[test]
fn only_a_memtable_that_fills_slowly_is_flushed_early() {
    const VALUE_BYTES: usize = 100 << 10;

    for (interval_ms, expected_peak_kib) in [(10_000, 900..1024), (1_000, 3500..3600)] {
        let directory = StateDir::new("memtable");
        let state = directory.open(1);
        let disk = lock(&state.registry).disk.clone().unwrap();
        let mut store = acquire(&state, "s");

        let mut peak_kib = 0;
        for round in 0..35 {
            let value = vec![round; VALUE_BYTES];
            store.put(b"key", &value).unwrap();
            store.commit().unwrap();
            state.flush_old_memtable(u64::from(round) * interval_ms).unwrap();

            peak_kib = peak_kib.max(disk.memtable_bytes() >> 10);
            assert!(store.get(b"key").unwrap().is_some_and(|stored| *stored == value));
        }
        assert!(expected_peak_kib.contains(&peak_kib), "{peak_kib} KiB at {interval_ms} ms");
    }
}

/// Sets all keys of a store to one value, in one commit.
fn overwrite(store: &mut BufferedStore, value: &[u8]) {
    (0..500_u16).for_each(|key| store.put(&key.to_be_bytes(), value).unwrap());
    store.commit().unwrap();
}

#[test]
fn a_snapshot_has_one_commit_whatever_is_written_later() {
    let directory = StateDir::new("snapshot");
    for state in [State::in_memory(Uuid(1)), directory.open(1)] {
        let mut store = acquire(&state, "s");
        overwrite(&mut store, b"first");
        let (committed, _) = state.read(&id("s")).unwrap();
        let (first, expected) = (committed.snapshot(), all(&store));

        // These commits fill several memtables.
        std::thread::scope(|scope| {
            let writer =
                scope.spawn(|| (0..60).for_each(|round| overwrite(&mut store, &[round; 1_000])));
            while !writer.is_finished() {
                let entries = all(&committed.snapshot());
                assert_eq!(entries.len(), expected.len());
                assert!(entries.iter().all(|[_, value]| *value == entries[0][1]));
            }
        });
        store.clear().unwrap();
        while state.collect_garbage().unwrap() {}

        assert_eq!(all(&first), expected);
        assert_eq!(first.get(&[0, 7]).unwrap().as_deref(), Some(&b"first"[..]));
        assert_eq!(first.get(&[0]).unwrap(), None);
        assert_eq!(scan(&first, &[], None, Order::Descending, 1), expected[499..]);
        assert!(all(&committed.snapshot()).is_empty());
    }
}

#[test]
fn a_snapshot_keeps_no_later_versions_of_the_database() {
    let directory = StateDir::new("retention");
    let state = directory.open(1);
    let mut store = acquire(&state, "s");
    overwrite(&mut store, b"first");

    let _snapshot = state.read(&id("s")).unwrap().0.snapshot();
    let disk = lock(&state.registry).disk.clone().unwrap();
    assert_eq!(disk.database.fjall.supervisor.snapshot_tracker.open_snapshots(), 0);
}

#[test]
fn spilled_changes_are_invisible_until_their_commit_and_invalidate_the_checkpoint() {
    let directory = StateDir::new("spill");
    let state = directory.open(1);
    let visible = |state: &State| all(&state.read(&id("s")).unwrap().0.snapshot());
    let entries = |value: &[u8]| [[b"k".to_vec(), value.to_vec()]];

    let mut store = acquire(&state, "s");
    store.checkpoint = checkpoint(1);
    store.put(b"k", b"1").unwrap();
    store.commit().unwrap();

    for value in [b"2", b"3"] {
        store.put(b"k", value).unwrap();
        store.spill().unwrap();
        assert_eq!((store.uncommitted_bytes(), all(&store)), (0, entries(value).into()));
        assert_eq!(visible(&state), entries(b"1"));
    }
    store.commit().unwrap();
    assert_eq!(visible(&state), entries(b"3"));
    assert_eq!(state.checkpoints(), [(id("s"), checkpoint(1))]);

    // A restore clears a store whose checkpoint is not that of its changelog.
    store.put(b"k", b"4").unwrap();
    store.spill().unwrap();
    drop(store);
    assert_eq!(acquire(&state, "s").checkpoint, Checkpoint::default());
    state.close();
    assert_eq!(acquire(&directory.open(1), "s").checkpoint, Checkpoint::default());
}
