//! Compares indexes with the contents of their stores.

use headwater_runtime::Random;
use headwater_testkit::{TempDir, seeds};
use headwater_topology::{Order, ReadStore, Store};

use crate::state::*;

const INDEX: u64 = 7;

fn open(directory: &Path) -> (State, BufferedStore, Arc<CommittedStore>) {
    let state = State::on_disk(directory, "app", Storage::Own, 1 << 20, Uuid(1)).unwrap();
    let id = StoreId { name: "s".to_owned(), partition: 0 };
    let writer = state.acquire(&id, false).unwrap().unwrap();
    let (store, _) = state.read(&id).unwrap();
    (state, writer, store)
}

/// The index key is a value's first byte, and 0 leaves the entry out.
fn first_byte() -> KeyFunction {
    Arc::new(|_, value| (value[0] > 0).then(|| vec![value[0]]))
}

/// Checks a snapshot's index against its contents. Returns false if it has none.
fn check(snapshot: &Snapshot) -> bool {
    let Snapshot::Disk(version) = snapshot else { panic!("the store is on disk") };
    let Some(index) = version.index(INDEX) else { return false };

    let (mut expected, mut found) = (Vec::new(), Vec::new());
    let mut note_entry = |key: &[u8], value: &[u8]| {
        expected.extend(first_byte()(key, value).map(|index_key| (index_key, key.to_vec())));
        true
    };
    snapshot.scan(&[], None, Order::Ascending, &mut note_entry).unwrap();
    let mut note_indexed = |key: &[u8], value: &[u8]| {
        found.extend(split_entry(key, value).map(|it| (it.0.to_vec(), it.1.to_vec())));
        true
    };
    index.scan((&[], None), Order::Ascending, &mut note_indexed).unwrap();

    expected.sort();
    assert_eq!(found, expected);
    true
}

/// Commits some changes. The values are large, so that a build has several steps.
fn change(writer: &mut BufferedStore, random: &mut Random, count: usize) {
    for _ in 0..count {
        let key = [random.below(60) as u8];
        match random.below(5) {
            0 => writer.delete(&key).unwrap(),
            _ => writer.put(&key, &[random.below(6) as u8; 4_000]).unwrap(),
        }
    }
    writer.commit().unwrap();
}

#[test]
fn a_snapshot_has_a_complete_index_of_its_contents_or_none() {
    for seed in seeds(2) {
        let directory = TempDir::new("index");
        let (state, mut writer, store) = open(&directory);
        let mut random = Random::new(seed);

        let mut snapshots = Vec::new();
        for _ in 0..300 {
            match random.below(80) {
                0 => store.retain_indexes(|_| false),
                1 => writer.clear().unwrap(),
                2 => writer.delete_range(&[10], &[20]).unwrap(),
                3..10 => while state.collect_garbage().unwrap() {},
                10..40 => _ = store.build_index(INDEX, &first_byte()).unwrap(),
                _ => change(&mut writer, &mut random, 10),
            }
            snapshots.push(store.snapshot());
        }

        // Later commits, drops and deletions have not changed the snapshots.
        assert!(snapshots.iter().filter(|snapshot| check(snapshot)).count() > 0, "seed {seed}");
    }
}

#[test]
fn commits_builds_and_readers_can_be_on_different_threads() {
    let directory = TempDir::new("index-threads");
    let (state, mut writer, store) = open(&directory);

    std::thread::scope(|scope| {
        let builder = scope.spawn(|| {
            for _ in 0..20 {
                store.retain_indexes(|_| false);
                while state.collect_garbage().unwrap() {}
                while store.build_index(INDEX, &first_byte()).unwrap() {}
                assert!((0..5).all(|_| check(&store.snapshot())));
            }
        });

        let mut random = Random::new(0);
        while !builder.is_finished() {
            change(&mut writer, &mut random, 20);
        }
    });
}

#[test]
fn a_restart_deletes_the_entries_of_an_index() {
    let directory = TempDir::new("index-restart");
    let dump = |state: &State| lock(&state.registry).disk.as_ref().unwrap().dump();

    let (state, mut writer, store) = open(&directory);
    change(&mut writer, &mut Random::new(0), 10);
    let without_index = dump(&state);
    while store.build_index(INDEX, &first_byte()).unwrap() {}
    assert!(dump(&state) != without_index);
    drop((writer, store));
    state.close();

    let (state, _writer, store) = open(&directory);
    while state.collect_garbage().unwrap() {}
    assert!(dump(&state) == without_index && !check(&store.snapshot()));
}
