//! Tests the byte rate quota for throttled replication.

use headwater_replica::{CopyRate, Quota};

const QUOTA: Quota = Quota { rate: 1_000, windows: 3, window_ms: 1_000 };

#[test]
fn a_burst_counts_until_the_average_rate_meets_the_quota() {
    let mut rate = CopyRate::default();
    assert!(!rate.is_exceeded(QUOTA, 0));
    rate.record(1_000, QUOTA, 0);
    assert!(!rate.is_exceeded(QUOTA, 0), "as much as a second may have");
    rate.record(1_000, QUOTA, 500);
    assert!(rate.is_exceeded(QUOTA, 999));
    assert!(!rate.is_exceeded(QUOTA, 2_000));
    rate.record(10_000, QUOTA, 2_000);
    assert!(rate.is_exceeded(QUOTA, 2_999));
    assert!(rate.is_exceeded(QUOTA, 4_999), "the windows before are forgotten");
    assert!(!rate.is_exceeded(QUOTA, 5_000));
}

#[test]
fn a_higher_quota_applies_immediately() {
    let mut rate = CopyRate::default();
    rate.record(5_000, QUOTA, 0);
    assert!(rate.is_exceeded(QUOTA, 100));
    assert!(!rate.is_exceeded(Quota { rate: i64::MAX, ..QUOTA }, 100));
}
