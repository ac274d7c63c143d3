//! The `poll-skip` anomaly: between two polls, a consumer skips a record that other consumers
//! received.

use super::{Anomaly, skipped};

pub(super) const ROW: Anomaly = Anomaly {
    name: "poll-skip",
    says: "between two polls a consumer went past a record that others were given",
    is_bad: true,
    example: "
        0 1 begin alone
        1 1 done alone poll t-0 1@0
        2 1 begin alone
        3 1 done alone poll t-0 3@2
        4 2 begin alone
        5 2 done alone poll t-0 1@0 2@1 3@2
    ",
    find: |history| skipped(history, false),
};
