//! The areas that run the Streams library, and SQL plans on it.

use super::{Area, CHECKED, Parts, RELEASE};

pub(super) const SQL_PIPELINES: Area = Area {
    name: "sql-pipelines",
    what: "generated chains of SQL queries in the simulation, beside a batch evaluation",
    build: &[CHECKED],
    parts: Parts::Counted {
        total: 20_000,
        count: 1000,
        run: "HEADWATER_FIRST_SEED=$from HEADWATER_SEEDS=$count xtask/cargo-checked test --test \
              pipelines generated_pipelines",
    },
};

pub(super) const SQL_VIEWS_SIMULATED: Area = Area {
    name: "sql-views-simulation",
    what: "generated views in the simulation, with compaction, retention, snapshots and kills",
    build: &[CHECKED],
    parts: Parts::Counted {
        total: 5000,
        count: 1000,
        run: "HEADWATER_FIRST_SEED=$from HEADWATER_SEEDS=$count xtask/cargo-checked test --test \
              pipelines -- generated_views each_commit",
    },
};

pub(super) const SQL_LOST_NODES: Area = Area {
    name: "sql-lost-nodes",
    what: "a view in the simulation while one of three machines is lost and returns",
    build: &[CHECKED],
    parts: Parts::Counted {
        total: 1000,
        count: 250,
        run: "HEADWATER_FIRST_SEED=$from HEADWATER_SEEDS=$count xtask/cargo-checked test --test \
              pipelines lost_nodes",
    },
};

pub(super) const SQL_PIPELINES_ON_NODES: Area = Area {
    name: "sql-pipelines-duckdb",
    what: "generated chains of SQL queries on two servers with pauses and kills, beside DuckDB",
    build: &[RELEASE],
    parts: Parts::Counted {
        total: 300,
        count: 15,
        run: "FIRST_SEED=$((from + 1)) SEEDS=$count conformance/services/sql/run headwater \
              pipelines",
    },
};

pub(super) const LIBRARY: Area = Area {
    name: "streams-library",
    what: "instances of the Streams library while they and brokers of either kind are killed",
    build: &[RELEASE, CHECKED],
    parts: Parts::Named {
        names: &["headwater", "apache"],
        run: "ROUNDS=18 conformance/services/streams/run $part",
    },
};

pub(super) const SIMULATION: Area = Area {
    name: "streams-simulation",
    what: "the same in the simulation, 100 seeds for each guarantee",
    build: &[CHECKED],
    parts: Parts::Named {
        names: &["exactly_once", "at_least_once"],
        run: "HEADWATER_SEEDS=100 xtask/cargo-checked nextest --test it -E \
              'package(headwater-streams)' simulation::$part",
    },
};
