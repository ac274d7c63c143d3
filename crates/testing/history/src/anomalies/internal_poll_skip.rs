//! A consumer skips records within one operation.

use super::{Anomaly, skipped};

pub(super) const ROW: Anomaly = Anomaly {
    name: "int-poll-skip",
    says: "inside one operation a consumer went past a record that others were given",
    is_bad: true,
    example: "
        0 1 begin alone
        1 1 done alone poll t-0 1@0 3@2
        2 2 begin alone
        3 2 done alone poll t-0 1@0 2@1 3@2
    ",
    find: |history| skipped(history, true),
};
