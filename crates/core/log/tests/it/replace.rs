//! Tests the replacement of a whole log.

use std::sync::Arc;

use headwater_base::{Offset, PartitionIndex, TopicPartition, Uuid};
use headwater_log::dir::{self, Checkpoint};
use headwater_log::names::delete_folder_name;
use headwater_log::{AsideKind, Log, LogConfig, MemDisk, OpenContext, recover_replaced_logs};
use headwater_records::batches;

use crate::support::*;

fn config() -> LogConfig {
    LogConfig { has_manifest: true, ..small() }
}

/// Returns a log with a set-aside file, and a longer, unsynced log that has only every third batch.
fn old_and_new(disk: &MemDisk, partition: &TopicPartition) -> (Log, Log) {
    let create = |name: &str| {
        Log::create(Arc::new(disk.clone()), name, config(), Some(Uuid(77)), NOW).unwrap()
    };
    let mut old = create(&partition.to_string());
    (0..16).for_each(|_| _ = append(&mut old, records(1).long(400)));

    let mut new = create(&delete_folder_name(partition, 1));
    for batch in batches(&read_all(&old)).step_by(3) {
        new.append_as_follower(batch.unwrap().bytes(), NOW).unwrap();
    }

    old.truncate_and_set_aside(Offset(14), AsideKind::Committed, NOW).unwrap();
    old.close().unwrap();
    Checkpoint::LogStartOffset.write(disk, &[(partition.clone(), Offset(0))].into()).unwrap();
    (old, new)
}

#[test]
fn every_crash_point_leaves_the_whole_old_or_the_whole_new_log() {
    for (topic_length, power_lost) in [(1, false), (1, true), (249, true)] {
        let partition =
            TopicPartition { topic: "t".repeat(topic_length), partition: PartitionIndex(0) };

        for point in 0.. {
            let disk = MemDisk::new();
            let (mut log, new) = old_and_new(&disk, &partition);
            let (old_batches, new_batches) = (read_all(&log), read_all(&new));
            let set_aside = log.set_aside().len();
            let crashed = OpenContext::unclean(log.recovery_point(), power_lost, NOW);

            disk.fail_after_changes(point);
            let is_done = log.replace_with(new, &partition, NOW).is_ok();
            if power_lost {
                disk.power_loss(point);
            } else {
                disk.process_crash();
            }

            recover_replaced_logs(&disk).unwrap();
            assert!(dir::scan(&disk).unwrap().stray.is_empty(), "point {point}");
            let context = OpenContext { gapless: true, is_start_exact: true, ..crashed };
            let (log, _) =
                Log::open(Arc::new(disk), &partition.to_string(), config(), &context).unwrap();
            let found = read_all(&log);
            assert!(found == new_batches || (found == old_batches && !is_done), "point {point}");
            assert_eq!((log.damage(), log.set_aside().len()), (Vec::new(), set_aside));
            if is_done {
                break;
            }
        }
    }
}
