//! The areas that run many seeds of the simulation.

use super::{Area, CHECKED, Parts, SIMULATION};

pub(super) const SEEDS: Area = Area {
    name: "seeds",
    what: "2,000 rounds of each seeded test, crate by crate",
    build: &[],
    parts: Parts::Named {
        names: &[
            "protocol",
            "records",
            "log",
            "replica",
            "raft",
            "controller",
            "group",
            "transaction",
            "security",
            "quota",
            "schema",
            "subjects",
            "csv",
            "client",
            "broker",
        ],
        run: "HEADWATER_SEEDS=2000 cargo test --profile checked --quiet -p headwater-$part -- \
              --skip reference",
    },
};

pub(super) const CLUSTERS: Area = Area {
    name: "clusters",
    what: "seeds of whole clusters in the simulation",
    build: &[SIMULATION],
    parts: Parts::Counted {
        total: 2_000,
        count: 200,
        run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --clusters --from $from \
              --seeds $count",
    },
};

pub(super) const TIERED_CLUSTERS: Area = Area {
    name: "tiered-clusters",
    what: "seeds of simulated clusters with tiered storage",
    build: &[SIMULATION],
    parts: Parts::Counted {
        total: 1_000,
        count: 200,
        run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --clusters --tiered --from \
              $from --seeds $count",
    },
};

pub(super) const TIERED_HAZARDS: Area = Area {
    name: "tiered-hazards",
    what: "tiered seeds with small disks, lost objects, old timestamps and switches of tiering",
    build: &[SIMULATION],
    parts: Parts::Counted {
        total: 1_000,
        count: 200,
        run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --clusters --tiered --hazards \
              --from $from --seeds $count",
    },
};

pub(super) const AGED: Area = Area {
    name: "aged",
    what: "seeds of a simulated cluster in which weeks pass while a broker is away",
    build: &[SIMULATION],
    parts: Parts::Counted {
        total: 1_000,
        count: 500,
        run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --aged --from $from --seeds $count",
    },
};

pub(super) const JOURNAL: Area = Area {
    name: "journal",
    what: "seeds of simulated nodes and clusters with the journal",
    build: &[SIMULATION],
    parts: Parts::Counted {
        total: 2_000,
        count: 200,
        run: "sim=${CARGO_TARGET_DIR:-target}/checked/headwater-sim; \
              $sim --journal --from $from --seeds $count && \
              $sim --clusters --journal --from $from --seeds $count",
    },
};

pub(super) const SHARES: Area = Area {
    name: "shares",
    what: "seeds of a share group in a simulated cluster",
    build: &[SIMULATION],
    parts: Parts::Counted {
        total: 1_000,
        count: 200,
        run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --shares --from $from --seeds \
              $count",
    },
};

pub(super) const EXACT_MIRROR: Area = Area {
    name: "exact-mirror",
    what: "seeds of the exact mirror between two simulated clusters",
    build: &[CHECKED],
    parts: Parts::Counted {
        total: 1_000,
        count: 500,
        run: "HEADWATER_FIRST_SEED=$from HEADWATER_SEEDS=$count xtask/cargo-checked test --test \
              simulation exact_mirror::",
    },
};
