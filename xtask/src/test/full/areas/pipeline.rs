//! The areas of the fault test of the whole platform.

use super::{Area, Parts, RELEASE};

/// The last part begins with release 0.2.0.
pub(super) const SEEDS: Area = Area {
    name: "pipeline",
    what: "PostgreSQL through SQL into a sink on three secured nodes, beside a queue, a mirror and \
           backups, under seeded faults",
    build: &[RELEASE, "conformance/scenarios/rolling/release e435415"],
    parts: Parts::Counted {
        total: 42,
        count: 2,
        run: "conformance/scenarios/pipeline/run $from $count $([ $from = 40 ] && echo --upgrade)",
    },
};

pub(super) const LONG: Area = Area {
    name: "pipeline-long",
    what: "the same for 20 minutes a part: memory, threads, descriptors and internal topics stay \
           bounded",
    build: &[RELEASE],
    parts: Parts::Counted {
        total: 2,
        count: 1,
        run: "conformance/scenarios/pipeline/run $from $count --minutes 20",
    },
};
