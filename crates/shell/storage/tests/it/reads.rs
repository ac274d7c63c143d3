//! Tests of non-blocking partition reads, which must return `NotCached` instead of waiting for the
//! disk.

use headwater_log::ReadMode;
use headwater_storage::partition::{FetchBound, NotCached, ReadRequest};

use crate::support::{fetch, records, with_node};

#[test]
fn a_non_blocking_read_returns_the_same_result_or_not_cached() {
    with_node(&[], |mut node| async move {
        let partition = node.create_topic(&[("internal.segment.bytes", "2000")]).await;
        for number in 0..200 {
            assert_eq!(node.write("key", &number.to_string()).await, Ok(number));
        }

        let (mut cached, mut cold) = (0, 0);
        for round in 0..5 {
            // Close the log's files, so that the next reads must open and read the indexes again.
            partition.checkpoint().expect("synced");
            partition.rest();

            for from in (0..200).rev() {
                let bound =
                    if round % 2 == 0 { FetchBound::HighWatermark } else { FetchBound::LastStable };
                let request = ReadRequest { bound, max_bytes: 1, ..fetch(from) };
                match partition.read_in(ReadMode::CachedOnly, &request, None) {
                    Ok(read) => {
                        cached += 1;
                        assert_eq!(records(&read), records(&partition.read(&request, None)));
                        assert_eq!(records(&read)[0].0, from);
                    }
                    Err(NotCached) => cold += 1,
                }
            }
        }

        assert!(cached > 500 && cold > 20, "{cached} cached, {cold} cold");
        assert!(partition.directory().failure().is_none(), "nothing is wrong with the disk");
        assert_eq!(partition.counts().failed_fetch_requests, 0);
    });
}
