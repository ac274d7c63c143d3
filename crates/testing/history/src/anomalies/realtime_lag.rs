//! Reports the longest delay between a record's acknowledgement and its consumption. This violates
//! no guarantee.

use super::Anomaly;
use crate::format::Step;
use crate::history::{History, Outcome};

/// The smallest consumer delay that is reported, in milliseconds. Shorter ones are attributed to
/// the network.
const WORTH_TELLING_MS: u64 = 1_000;

pub(super) const ROW: Anomaly = Anomaly {
    name: "realtime-lag",
    says: "a record was given to a consumer long after it was acknowledged",
    is_bad: false,
    example: "
        0 1 begin alone send t-0 1
        1 1 done alone send t-0 1@0
        9000 2 begin alone
        9001 2 done alone poll t-0 1@0
    ",
    find,
};

fn find(history: &History) -> Vec<String> {
    let mut worst: Option<(u64, String)> = None;
    for (operation, step) in history.steps().filter(|(it, _)| it.outcome == Outcome::Done) {
        let Step::Poll { partition, records } = step else { continue };
        for record in records {
            let written =
                history.writer(partition, record.value).filter(|it| it.outcome == Outcome::Done);
            let lag_ms =
                written.map_or(0, |written| operation.began_ms.saturating_sub(written.ended_ms));
            if lag_ms >= WORTH_TELLING_MS && worst.as_ref().is_none_or(|(known, _)| lag_ms > *known)
            {
                worst =
                    Some((lag_ms, format!("{} of {partition} after {lag_ms} ms", record.value)));
            }
        }
    }
    worst.into_iter().map(|(_, what)| what).collect()
}
