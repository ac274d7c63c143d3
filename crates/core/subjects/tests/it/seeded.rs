//! Randomized tests of schema registry operations, in which the schemas topic may be compacted and
//! the registry restarted at any point.

use std::collections::BTreeMap;

use headwater_subjects::{
    Context, Deleted, Entry, Mode, Registry, Subject, SubjectPrefix, VersionSelector,
};
use headwater_testkit::{Random, seeds};

use crate::{Logged, request};

fn entries(state: &Registry) -> Vec<Entry> {
    state
        .schemas(&SubjectPrefix::new(&Context::default(), None), Deleted::Include, false)
        .into_iter()
        .cloned()
        .collect()
}

#[test]
fn ids_are_never_reused_and_compaction_changes_nothing() {
    let mut registered = 0;
    for seed in seeds(200) {
        let mut random = Random::new(seed);
        let mut registry = Logged::default();
        let mut assigned = BTreeMap::new();

        for _ in 0..60 {
            let subject = Subject::new(["a", "b", ":.c:a"][random.below(3)]);
            let permanent = random.one_in(2);
            let version = VersionSelector::Number(1 + random.below(4) as i32);
            match random.below(10) {
                0..4 => {
                    let request = request(["f", "g", "h", "i"][random.below(4)]);
                    let Ok(entry) =
                        registry.write(|state| state.register(&subject, &request, false))
                    else {
                        continue;
                    };
                    let first = assigned
                        .entry((subject.context().to_owned(), entry.id))
                        .or_insert(entry.guid());
                    assert_eq!(
                        *first,
                        entry.guid(),
                        "seed {seed}: id {} names two schemas",
                        entry.id
                    );
                    assert_eq!(
                        registry.state.lookup(&subject, &request, false, false).unwrap().id,
                        entry.id,
                        "seed {seed}"
                    );
                    registered += 1;
                }
                4 | 5 => {
                    drop(registry.write(|state| state.delete_version(&subject, version, permanent)))
                }
                6 | 7 => drop(registry.write(|state| state.delete_subject(&subject, permanent))),
                8 => {
                    let mode = *random.pick(&[Mode::Import, Mode::ReadWrite, Mode::ReadWrite]);
                    drop(registry.write(|state| state.set_mode(&subject, mode, false)));
                }
                _ => {
                    let restarted = registry.compacted();
                    assert_eq!(entries(&restarted.state), entries(&registry.state), "seed {seed}");
                    registry = restarted;
                }
            }
        }
    }

    assert!(registered > 0);
}

#[test]
fn damaged_records_are_applied_or_skipped() {
    let mut written = Logged::default();
    let subject = Subject::new(":.c:s");
    written.write(|state| state.register(&subject, &request("f"), false)).unwrap();
    written.write(|state| state.delete_subject(&subject, false)).unwrap();
    written.write(|state| state.set_mode(&subject, Mode::Import, false)).unwrap();
    for seed in seeds(2000) {
        let mut random = Random::new(seed);
        let mut state = Registry::default();
        for mut record in written.log.iter().cloned() {
            let bytes =
                record.value.as_mut().filter(|_| random.one_in(2)).unwrap_or(&mut record.key);
            let position = random.below(bytes.len());
            bytes[position] = *random.pick(b"\"{}[],:.-09a\\\xff");
            let before = state.clone();
            assert!(
                state.apply(&record.key, record.value.as_deref(), 0).is_ok() || state == before,
                "seed {seed}"
            );
        }
    }
}
