//! D16: the order of file operations when compacted segments replace old ones, and when startup
//! resumes a replacement.
//!
//! A disk records its operations in a journal, which is checked against ordering rules. Each rule
//! names the crash outcome that it prevents. The rules themselves are tested with journals in which
//! one step is moved or omitted.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, IoSlice};
use std::sync::{Arc, Mutex};

use headwater_base::Offset;
use headwater_log::compact::{Compaction, Step};
use headwater_log::disk::{DirEntry, read_whole};
use headwater_log::names::{COMPACTED, FileKind, Stage, file_name, parse_file_name, stage_suffix};
use headwater_log::{Disk, DiskFile, Log, MemDisk, OpenContext, OpenMode};
use headwater_records::batches;

use crate::compaction::{LIMITS, compact, config, durable, prepared, table};
use crate::support::*;

/// A recorded disk operation. File names are relative to the partition directory.
#[derive(Clone, Debug, PartialEq)]
enum Event {
    /// A file was made or changed.
    Write(String),
    Sync(String),
    SyncNames,
    Rename(String, String),
    Remove(String),
    /// A new segment is about to replace the segments with these base offsets. It takes the first
    /// base offset.
    Replaces(Vec<i64>),
}

use Event::{Remove, Rename, Replaces, Sync, SyncNames, Write};

#[derive(Clone)]
struct Recorder {
    disk: MemDisk,
    journal: Arc<Mutex<Vec<Event>>>,
}

struct RecordedFile {
    file: Arc<dyn DiskFile>,
    name: String,
    journal: Arc<Mutex<Vec<Event>>>,
}

fn name_of(path: &str) -> String {
    path.strip_prefix(DIR).map_or(path, |name| name.trim_start_matches('/')).to_owned()
}

impl Recorder {
    fn new(disk: &MemDisk) -> Recorder {
        Recorder { disk: disk.clone(), journal: Arc::default() }
    }

    fn note(&self, event: Event) {
        self.journal.lock().unwrap().push(event);
    }

    fn taken(&self) -> Vec<Event> {
        std::mem::take(&mut self.journal.lock().unwrap())
    }
}

impl Disk for Recorder {
    fn open(&self, path: &str, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>> {
        let is_new = !self.disk.exists(path)?;
        let file = self.disk.open(path, mode)?;
        if is_new {
            self.note(Write(name_of(path)));
        }
        Ok(Arc::new(RecordedFile { file, name: name_of(path), journal: Arc::clone(&self.journal) }))
    }
    fn list(&self, dir: &str) -> io::Result<Vec<DirEntry>> {
        self.disk.list(dir)
    }
    fn exists(&self, path: &str) -> io::Result<bool> {
        self.disk.exists(path)
    }
    fn create_dir(&self, path: &str) -> io::Result<()> {
        self.disk.create_dir(path)
    }
    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.disk.rename(from, to)?;
        self.note(Rename(name_of(from), name_of(to)));
        Ok(())
    }
    fn remove_file(&self, path: &str) -> io::Result<()> {
        self.disk.remove_file(path)?;
        self.note(Remove(name_of(path)));
        Ok(())
    }
    fn remove_dir(&self, path: &str) -> io::Result<()> {
        self.disk.remove_dir(path)
    }
    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        self.disk.sync_dir(dir)?;
        if dir == DIR {
            self.note(SyncNames);
        }
        Ok(())
    }
}

impl RecordedFile {
    fn changed(&self, result: io::Result<()>) -> io::Result<()> {
        if result.is_ok() {
            self.journal.lock().unwrap().push(Write(self.name.clone()));
        }
        result
    }
}

impl DiskFile for RecordedFile {
    fn len(&self) -> io::Result<u64> {
        self.file.len()
    }
    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        self.file.read_at(buf, position)
    }
    fn write_at(&self, data: &[u8], position: u64) -> io::Result<()> {
        self.changed(self.file.write_at(data, position))
    }
    fn write_vectored_at(&self, parts: &[IoSlice<'_>], position: u64) -> io::Result<()> {
        self.changed(self.file.write_vectored_at(parts, position))
    }
    fn truncate(&self, len: u64) -> io::Result<()> {
        self.changed(self.file.truncate(len))
    }
    fn sync_data(&self) -> io::Result<()> {
        self.file.sync_data()?;
        self.journal.lock().unwrap().push(Sync(self.name.clone()));
        Ok(())
    }
    fn allocate(&self, len: u64) -> io::Result<()> {
        self.changed(self.file.allocate(len))
    }
    fn reserve(&self, len: u64) -> io::Result<()> {
        self.file.reserve(len)
    }
    fn as_any(&self) -> &dyn std::any::Any {
        self.file.as_any()
    }
}

const KINDS: [FileKind; 4] =
    [FileKind::Log, FileKind::Index, FileKind::TimeIndex, FileKind::TransactionIndex];

/// Checks the ordering rules, and tracks which files and directory entries are durable.
#[derive(Clone)]
struct Watch {
    names: BTreeSet<String>,
    /// Files whose contents are not synced.
    dirty: BTreeSet<String>,
    /// Directory entries added or removed since the last directory sync.
    loose: BTreeSet<String>,
    /// For each new segment, the base offsets of the segments that it replaces.
    groups: Vec<Vec<i64>>,
    /// The end offset of each compacted segment, by base offset. When startup resumes a swap, old
    /// segments after that end offset may stay unchanged.
    ends: BTreeMap<i64, i64>,
    /// Whether the recorded disk operations come from startup recovery, which may find a swap's
    /// files renamed in any order. A running log always renames the `.log` file last.
    is_start: bool,
}

impl Watch {
    fn new(disk: &MemDisk) -> Watch {
        Watch {
            names: files(disk).into_iter().collect(),
            dirty: BTreeSet::new(),
            loose: BTreeSet::new(),
            groups: Vec::new(),
            ends: BTreeMap::new(),
            is_start: false,
        }
    }

    /// Checks a journal of disk operations against the swap's ordering rules, and returns the first
    /// violation with its position.
    fn watch(&mut self, journal: &[Event]) -> Result<(), String> {
        for (at, event) in journal.iter().enumerate() {
            self.step(event).map_err(|why| format!("{at}: {event:?}: {why}"))?;
        }
        Ok(())
    }

    fn step(&mut self, event: &Event) -> Result<(), String> {
        match event {
            Write(name) => {
                if self.names.insert(name.clone()) {
                    self.loose.insert(name.clone());
                }
                self.dirty.insert(name.clone());
            }
            Sync(name) => {
                self.dirty.remove(name);
            }
            SyncNames => self.loose.clear(),
            Replaces(bases) => self.groups.push(bases.clone()),
            Rename(from, to) => {
                self.check(from, Some(to))?;
                self.names.remove(from);
                self.names.insert(to.clone());
                if self.dirty.remove(from) {
                    self.dirty.insert(to.clone());
                }
                self.loose.extend([from.clone(), to.clone()]);
            }
            Remove(name) => {
                self.check(name, None)?;
                self.names.remove(name);
                self.dirty.remove(name);
                self.loose.insert(name.clone());
            }
        }

        Ok(())
    }

    fn at(&self, base: i64, stage: Stage) -> Vec<String> {
        let name = |kind| format!("{}{}", file_name(Offset(base), kind), stage_suffix(stage));
        KINDS.into_iter().map(name).filter(|name| self.names.contains(name)).collect()
    }

    /// Finds a file of the segment at `base` whose name has the suffix of one of `stages` and is
    /// not synced yet.
    fn loose_of(&self, base: i64, stages: &[Stage]) -> Option<&String> {
        self.loose.iter().find(|name| {
            parse_file_name(name).is_some_and(|(offset, kind, stage)| {
                offset.0 == base && kind != FileKind::Snapshot && stages.contains(&stage)
            })
        })
    }

    fn check(&self, from: &str, to: Option<&str>) -> Result<(), String> {
        let Some((Offset(base), kind, stage)) = parse_file_name(from) else { return Ok(()) };
        let next = to.and_then(parse_file_name).map(|(_, _, stage)| stage);
        let group = self.groups.iter().rev().find(|group| group.contains(&base));
        let Some(group) = group else { return Ok(()) };
        match (stage, next) {
            (Stage::Cleaned, Some(Stage::Swap)) => self.to_swap(from, base, kind),
            (Stage::Swap, Some(Stage::Final)) => self.to_final(group, kind),
            (Stage::Final, Some(Stage::Deleted) | None) if kind == FileKind::Snapshot => {
                self.is_over(group)
            }
            (Stage::Final, Some(Stage::Deleted) | None) if self.is_orphan(base, kind) => Ok(()),
            (Stage::Final, Some(Stage::Deleted) | None) => self.goes(group, base),
            (Stage::Deleted, None) if !self.is_start => self.is_over(group),
            _ => Ok(()),
        }
    }

    /// Whether startup found this index without its `.log`, which makes it useless.
    fn is_orphan(&self, base: i64, kind: FileKind) -> bool {
        self.is_start
            && kind != FileKind::Log
            && !self.names.contains(&file_name(Offset(base), FileKind::Log))
    }

    /// Checks a rename to `.swap`. The files must be durable first, because startup treats `.swap`
    /// files as complete.
    fn to_swap(&self, from: &str, base: i64, kind: FileKind) -> Result<(), String> {
        let cleaned = self.at(base, Stage::Cleaned);
        let all = cleaned.iter().chain(&[COMPACTED.to_owned()]).cloned().collect::<Vec<_>>();
        if let Some(name) = all.iter().find(|name| self.dirty.contains(*name)) {
            return Err(format!("the contents of {name} are not durable"));
        }
        if self.loose.contains(from) {
            return Err(format!("the name {from} is not durable"));
        }
        if self.loose.contains(COMPACTED) || !self.names.contains(COMPACTED) {
            return Err("the log is not yet marked as compacted".to_owned());
        }
        if kind == FileKind::Log && cleaned.len() > 1 {
            return Err("its indexes are behind".to_owned());
        }
        Ok(())
    }

    /// Checks the removal of an old segment. Its replacement must exist first, and older segments
    /// must be removed before later ones, or a crash could restore a record without its tombstone.
    fn goes(&self, group: &[i64], base: i64) -> Result<(), String> {
        let new = group[0];
        let swap = self.at(new, Stage::Swap);
        if !swap.iter().any(|name| name.contains(".log")) {
            return Err("there is nothing in its place".to_owned());
        }
        if let Some(name) = self.loose_of(new, &[Stage::Cleaned, Stage::Swap]) {
            return Err(format!("what is in its place is not durable: {name}"));
        }
        if self.is_start {
            return Ok(());
        }
        for older in group.iter().filter(|older| **older < base) {
            if let Some(name) = self.at(*older, Stage::Final).first() {
                return Err(format!("{name} is older"));
            }
            if let Some(name) = self.loose_of(*older, &[Stage::Final]) {
                return Err(format!("{name} is older and may come back"));
            }
        }
        Ok(())
    }

    /// Checks the rename of a compacted segment's file from `.swap` to its final name. The replaced
    /// segments must already be gone, because nothing marks them as obsolete afterwards.
    fn to_final(&self, group: &[i64], kind: FileKind) -> Result<(), String> {
        let new = group[0];
        for base in group {
            if let Some(name) =
                self.at(*base, Stage::Final).iter().find(|name| name.ends_with(".log"))
            {
                // At startup, allow the new segment's own `.log` to have its final name already,
                // while its indexes are not renamed yet.
                let may_stay = *base == new || self.ends.get(&new).is_some_and(|end| base >= end);
                if !(self.is_start && may_stay) {
                    return Err(format!("{name} is still there"));
                }
            }
            if *base != new
                && let Some(name) = self.loose_of(*base, &[Stage::Final])
            {
                return Err(format!("{name} may come back"));
            }
        }
        if kind == FileKind::Log && !self.is_start && self.at(new, Stage::Swap).len() > 1 {
            return Err("its indexes are behind".to_owned());
        }
        Ok(())
    }

    /// Checks that the segment swap is complete: the compacted segment's files have their final
    /// names, and the renames are synced. Until then, files that a resumed swap may need or replace
    /// must not be deleted.
    fn is_over(&self, group: &[i64]) -> Result<(), String> {
        if let Some(name) = self.at(group[0], Stage::Swap).first() {
            return Err(format!("{name} has not got its name"));
        }
        if !self.is_start
            && let Some(name) = self.loose_of(group[0], &[Stage::Swap, Stage::Final])
        {
            return Err(format!("the new segment's name is not durable: {name}"));
        }
        Ok(())
    }
}

/// Opens a log, compacts it, and records the disk operations.
fn compacted(disk: &MemDisk, checkpoint: Offset, recovery_point: Offset) -> (Vec<Event>, bool) {
    let recorder = Recorder::new(disk);
    let context = OpenContext::unclean(recovery_point, false, NOW);
    let (mut log, _) = Log::open(Arc::new(recorder.clone()), DIR, config(), &context).unwrap();
    durable(&mut log, disk);
    recorder.taken();
    let finished = compact_recorded(&mut log, &recorder, checkpoint).is_ok();
    (recorder.taken(), finished)
}

fn compact_recorded(
    log: &mut Log,
    recorder: &Recorder,
    checkpoint: Offset,
) -> Result<(), headwater_log::LogError> {
    let end = log.log_end_offset();
    log.on_high_watermark(end);
    let range = log
        .extent(end)
        .cleanable(Some(checkpoint), 10_000)?
        .expect("there is something to compact");
    let mut compaction = Compaction::new(log, range, LIMITS, 10_000)?;
    loop {
        match compaction.step(log)? {
            Step::Moved(_) => {}
            Step::Ready(replacement) => {
                recorder.note(Replaces(replacement.bases().map(|base| base.0).collect()));
                for path in replacement.run(&mut |change| change(log))? {
                    let _ = recorder.remove_file(&path);
                }
            }
            Step::Over(_) => return Ok(()),
        }
    }
}

/// Returns the rule checker's state before a compaction, and the journal of that compaction.
fn journal() -> (Watch, Vec<Event>) {
    let disk = MemDisk::new();
    let (log, checkpoint) = prepared(&disk);
    let recovery_point = log.recovery_point();
    drop(log);
    disk.process_crash();
    let watch = Watch::new(&disk);
    let (journal, finished) = compacted(&disk, checkpoint, recovery_point);
    assert!(finished);
    (watch, journal)
}

#[test]
fn d16_compacted_segments_are_swapped_in_a_safe_order() {
    let (watch, journal) = journal();
    let groups: Vec<_> = journal
        .iter()
        .filter(|event| matches!(event, Replaces(bases) if bases.len() > 1))
        .collect();
    assert!(!groups.is_empty(), "several segments become one");
    let mut after = watch.clone();
    after.watch(&journal).unwrap();
    let stages = [".cleaned", ".swap", ".deleted"];
    assert!(
        !after.names.iter().any(|name| stages.iter().any(|stage| name.ends_with(stage))),
        "{:?}",
        after.names
    );
}

/// Extracts from the recorded disk operations those that write and swap in one compacted segment.
/// The predicate `which` selects the segment; it receives each `Replaces` event together with the
/// following event.
fn one_group(journal: &[Event], which: impl Fn(&[Event]) -> bool) -> Vec<Event> {
    let begins = |pair: &[Event]| matches!(&pair[0], Replaces(_)) && which(pair);
    let at = journal.windows(2).position(begins).expect("such a group");
    let begin =
        journal[..at].iter().rposition(|event| matches!(event, Remove(_))).map_or(0, |at| at + 1);
    let is_next = |event: &Event| matches!(event, Write(name) if name.ends_with(".cleaned"));
    let len = journal[at..].iter().position(is_next);
    journal[begin..len.map_or(journal.len(), |len| at + len)].to_vec()
}

fn is_note(event: &Event) -> bool {
    matches!(event, Write(name) | Sync(name) | Rename(name, _) if name.starts_with(COMPACTED))
}

fn to(stage: Stage) -> impl Fn(&Event) -> bool {
    move |event| {
        let of = |name: &String| parse_file_name(name).is_some_and(|(_, _, found)| found == stage);
        matches!(event, Rename(_, to) if of(to))
    }
}

fn of_log(event: &Event) -> bool {
    matches!(event, Rename(from, _) if from.contains(".log"))
}

fn first(journal: &[Event], which: impl Fn(&Event) -> bool) -> usize {
    journal.iter().position(which).expect("there is one")
}

fn last(journal: &[Event], which: impl Fn(&Event) -> bool) -> usize {
    journal.iter().rposition(which).expect("there is one")
}

fn without(journal: &[Event], at: usize) -> Vec<Event> {
    let mut planted = journal.to_vec();
    planted.remove(at);
    planted
}

/// Reorders the recorded disk operations: later ones that match `which` are moved ahead of index
/// `before`.
fn moved(journal: &[Event], which: impl Fn(&Event) -> bool, before: usize) -> Vec<Event> {
    let (early, late): (Vec<Event>, Vec<Event>) =
        journal[before..].iter().cloned().partition(|event| which(event));
    [&journal[..before], &early, &late].concat()
}

#[test]
fn d16_the_rules_find_wrong_orders() {
    let (mut watch, whole) = journal();
    let journal = one_group(&whole, |pair| matches!(&pair[0], Replaces(bases) if bases.len() > 1));
    let noted = one_group(&whole, |pair| is_note(&pair[1]));

    // Remove the initial compacted-offset file, so that one from an earlier compaction cannot
    // satisfy the ordering rule.
    let with_note = watch.clone();
    watch.names.remove(COMPACTED);
    let objection = |planted: &[Event]| {
        let watch = if planted.iter().any(is_note) { &watch } else { &with_note };
        watch.clone().watch(planted).err()
    };
    assert_eq!((objection(&journal), objection(&noted)), (None, None));

    let (swap, deleted, gets_name) = (to(Stage::Swap), to(Stage::Deleted), to(Stage::Final));
    let names_after = |at: usize| at + first(&journal[at..], |event| *event == SyncNames);
    let mut planted = vec![
        (
            "the names of .swap are not synced",
            without(&journal, names_after(last(&journal, &swap))),
        ),
        ("the log is called .swap first", {
            moved(&journal, |event| swap(event) && of_log(event), first(&journal, &swap))
        }),
        ("the old ones go first", moved(&journal, &deleted, first(&journal, &swap))),
        ("an old one goes too early", {
            let early = journal[first(&journal, &deleted)].clone();
            moved(&journal, |event| *event == early, last(&journal, &swap) + 1)
        }),
        (
            "the new one gets its name too early",
            moved(&journal, &gets_name, first(&journal, &deleted)),
        ),
        ("the new log gets its name first", {
            moved(&journal, |event| gets_name(event) && of_log(event), first(&journal, &gets_name))
        }),
        ("the new name is not synced", without(&journal, names_after(last(&journal, &gets_name)))),
        ("the note is written too late", moved(&noted, &swap, first(&noted, is_note))),
        ("the note is not synced", {
            without(&noted, first(&noted, |event| is_note(event) && matches!(event, Sync(_))))
        }),
        ("the note's name is not synced", {
            let named = last(&noted, is_note);
            without(&noted, named + first(&noted[named..], |event| *event == SyncNames))
        }),
        ("what was removed is not kept long enough", {
            moved(&journal, |event| matches!(event, Remove(_)), first(&journal, &gets_name))
        }),
    ];

    let bases = journal
        .iter()
        .find_map(|event| if let Replaces(bases) = event { Some(bases) } else { None });
    let newest = *bases.and_then(|bases| bases.last()).expect("a group");
    let of_newest = |event: &Event| {
        deleted(event)
            && matches!(
                event, Rename(from, _) if parse_file_name(from).is_some_and(|it| it.0.0 == newest)
            )
    };
    planted.push(("the newest goes first", moved(&journal, of_newest, first(&journal, &deleted))));

    for (at, event) in journal.iter().enumerate() {
        if matches!(event, Sync(name) if name.ends_with(".cleaned")) {
            planted.push(("a new file is not synced", without(&journal, at)));
        }
        let between = at > first(&journal, &deleted) && at < first(&journal, &gets_name);
        if *event == SyncNames && between {
            planted.push(("one that went is not synced", without(&journal, at)));
        }
    }

    assert!(planted.len() > 14, "{}", planted.len());
    for (what, planted) in planted {
        assert!(objection(&planted).is_some(), "{what}: {planted:#?}");
    }
}

/// The end offset of each `.log.swap` file, by base offset.
fn ends(disk: &MemDisk) -> BTreeMap<i64, i64> {
    let mut ends = BTreeMap::new();
    for name in files(disk).iter().filter(|name| name.ends_with(".log.swap")) {
        let bytes = read_whole(disk, &format!("{DIR}/{name}"), 1 << 20).unwrap().unwrap();
        let end = batches(&bytes).map_while(Result::ok).last().map(|batch| batch.next_offset().0);
        let base = parse_file_name(name).unwrap().0.0;
        ends.insert(base, end.unwrap_or(base));
    }
    ends
}

/// After a crash at any point of a segment swap, startup also orders its file operations safely,
/// whatever was left unsynced.
#[test]
fn d16_startup_resumes_a_swap_in_a_safe_order() {
    let mut went_on = 0;
    for changes in 0.. {
        let disk = MemDisk::new();
        let (log, checkpoint) = prepared(&disk);
        let recovery_point = log.recovery_point();
        drop(log);
        disk.process_crash();

        let mut watch = Watch::new(&disk);
        let recorder = Recorder::new(&disk);
        let context = OpenContext::unclean(recovery_point, false, NOW);
        let (mut log, _) = Log::open(Arc::new(recorder.clone()), DIR, config(), &context).unwrap();
        durable(&mut log, &disk);
        recorder.taken();

        disk.fail_after_changes(changes);
        let finished = compact_recorded(&mut log, &recorder, checkpoint).is_ok();
        watch.watch(&recorder.taken()).unwrap();

        drop(log);
        disk.process_crash();
        watch.is_start = true;
        watch.ends = ends(&disk);
        went_on += usize::from(files(&disk).iter().any(|name| name.ends_with(".swap")));

        let (log, report) = Log::open(Arc::new(recorder.clone()), DIR, config(), &context).unwrap();
        let what = format!("{changes} changes, {report:?}");
        watch.watch(&recorder.taken()).unwrap_or_else(|why| panic!("{why}, {what}"));
        drop(log);

        if finished {
            break;
        }
    }

    assert!(went_on > 10, "{went_on} starts had a replacement to finish");
}

/// Every key keeps its latest value after a kill during a segment swap and a power loss during the
/// startup that resumes it.
#[test]
fn d16_two_crashes_leave_the_same_table() {
    let mut swaps = 0;
    for changes in 0.. {
        let prepared_disk = || {
            let disk = MemDisk::new();
            let (mut log, checkpoint) = prepared(&disk);
            let expected = table(&log);
            let recovery_point = log.recovery_point();

            disk.fail_after_changes(changes);
            let finished = compact(&mut log, &disk, Some(checkpoint), LIMITS, 10_000).is_ok();
            drop(log);
            disk.process_crash();
            (disk, expected, recovery_point, finished)
        };

        let (disk, _, _, finished) = prepared_disk();
        if finished {
            break;
        }
        if !files(&disk).iter().any(|name| name.ends_with(".swap")) {
            continue;
        }

        swaps += 1;
        for seed in 0..24 {
            let (disk, expected, recovery_point, _) = prepared_disk();
            disk.fail_after_changes(seed % 12);
            let context = OpenContext::unclean(recovery_point, false, NOW);
            let _ = Log::open(Arc::new(disk.clone()), DIR, config(), &context);

            disk.power_loss(seed);
            let context = OpenContext::unclean(recovery_point, true, NOW);
            let (log, report) = open(&disk, config(), context);
            assert_eq!(
                table(&log),
                expected,
                "{changes} changes, seed {seed}, {report:?}, {:?}",
                files(&disk)
            );
        }
    }

    assert!(swaps > 10, "{swaps} crash points with a replacement under way");
}
