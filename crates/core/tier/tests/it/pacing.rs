//! Tests of the rate of uploads.

use std::time::Duration;

use headwater_log::disk::Space;
use headwater_tier::pacing::{Backlog, DirectoryLoad, TransferSchedule, copy_rate};

const MB: u64 = 1_000_000;
const GB: u64 = 1_000 * MB;

fn backlog(bytes: u64) -> Backlog {
    Backlog { bytes, urgent_copies: 0 }
}

/// A disk of 1,000 GB with appends to topics that are not tiered.
fn disk(append_rate: u64, free: u64) -> DirectoryLoad {
    let space = Some(Space { total: 1_000 * GB, free });
    DirectoryLoad { append_rate: append_rate as f64, tiered_rate: 0.0, space }
}

#[test]
fn only_a_broker_with_appends_paces_its_copies() {
    let idle = disk(0, 500 * GB);
    assert_eq!(copy_rate(backlog(GB), &[idle, idle]), None);

    let rate = copy_rate(backlog(GB), &[idle, disk(100, 500 * GB)]).unwrap();
    assert!((16e6..25e6).contains(&rate), "{rate}");
}

#[test]
fn one_filling_disk_lifts_the_limit() {
    for (bytes, directory, is_paced) in [
        (GB, disk(MB, 101 * GB), true),
        (GB, disk(MB, 99 * GB), false),
        (GB, disk(100 * MB, 181 * GB), true),
        (GB, disk(100 * MB, 179 * GB), false),
        (299 * GB, disk(MB, 300 * GB), true),
        (301 * GB, disk(MB, 300 * GB), false),
    ] {
        let rate = copy_rate(backlog(bytes), &[disk(MB, 900 * GB), directory]);
        assert_eq!(rate.is_some(), is_paced, "{bytes} bytes, {directory:?}");
    }
}

#[test]
fn an_urgent_copy_lifts_the_limit() {
    assert_eq!(copy_rate(Backlog { bytes: GB, urgent_copies: 1 }, &[disk(MB, 500 * GB)]), None);
}

#[test]
fn a_terabyte_of_backlog_shrinks_every_second_and_is_gone_in_half_an_hour() {
    for produced in [1, MB, 100 * MB, 5 * GB] {
        let rate = produced as f64;
        let directories = [DirectoryLoad { append_rate: rate, tiered_rate: rate, space: None }; 3];

        let mut bytes = 1_000 * GB;
        for _ in 0..1_800 {
            let copied = copy_rate(backlog(bytes), &directories).unwrap() as u64;
            assert!(copied > 3 * produced);
            bytes = (bytes + 3 * produced).saturating_sub(copied);
        }
        assert_eq!(bytes, 0, "at {produced} bytes per second");
    }
}

#[test]
fn transfers_reach_the_lower_of_the_rate_and_the_speed_of_the_store() {
    for (bytes, transfer_ms, total_ms) in
        [(MB, 0, 100_000), (MB, 60, 100_000), (MB, 150, 150_000), (MB / 100, 0, 1_000)]
    {
        let mut schedule = TransferSchedule::default();
        let mut now = Duration::ZERO;
        for _ in 0..1_000 {
            now += schedule.delay(now, bytes, Some(10e6)).unwrap_or_default();
            now += Duration::from_millis(transfer_ms);
        }
        assert!(now.as_millis().abs_diff(total_ms) < total_ms / 100, "{now:?}, not {total_ms} ms");
    }
}

#[test]
fn concurrent_transfers_share_the_rate_until_it_is_lifted() {
    let mut schedule = TransferSchedule::default();
    let now = Duration::from_secs(3_600);
    let delays = [Some(1e6), Some(1e6), Some(1e6), None, Some(1e6)]
        .map(|rate| schedule.delay(now, MB, rate).map(|delay| delay.as_secs()));
    assert_eq!(delays, [None, Some(1), Some(2), None, None]);
}
