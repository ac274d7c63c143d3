//! SQL: queries, views, the PostgreSQL port, and sources and sinks.

use super::{CHECKED, DEFAULTS, RELEASE};
use crate::test::suites::{Area, Crates, Load, Parts, Suite, When};

pub(super) const ROWS: &[Suite] = &[
    Suite {
        name: "sql-simulation",
        load: Load::Background,
        after: &["build-tests"],
        crates: Crates::Tests(&["crates/testing/pipelines"]),
        run: "xtask/cargo-checked test --test pipelines",
        full: &[
            Area {
                name: "sql-pipelines",
                what: "generated chains of SQL queries in the simulation, beside a batch \
                       evaluation",
                build: &[CHECKED],
                parts: Parts::Counted {
                    total: 20_000,
                    count: 1000,
                    run: "HEADWATER_FIRST_SEED=$from HEADWATER_SEEDS=$count xtask/cargo-checked \
                          test --test pipelines generated_pipelines",
                },
            },
            Area {
                name: "sql-views-simulation",
                what: "generated views in the simulation, with compaction, retention, snapshots \
                       and kills",
                build: &[CHECKED],
                parts: Parts::Counted {
                    total: 5000,
                    count: 1000,
                    run: "HEADWATER_FIRST_SEED=$from HEADWATER_SEEDS=$count xtask/cargo-checked \
                          test --test pipelines -- generated_views each_commit",
                },
            },
            Area {
                name: "sql-lost-nodes",
                what: "a view in the simulation while one of three machines is lost and returns",
                build: &[CHECKED],
                parts: Parts::Counted {
                    total: 1000,
                    count: 250,
                    run: "HEADWATER_FIRST_SEED=$from HEADWATER_SEEDS=$count xtask/cargo-checked \
                          test --test pipelines lost_nodes",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "sql",
        run: "conformance/services/sql/run headwater shell client differential",
        full: &[
            Area {
                name: "sql",
                what: "SQL: queries about the flights beside PostgreSQL, and exact tables while \
                       servers and the broker are killed; also in front of Apache Kafka",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["headwater", "apache"],
                    run: "conformance/services/sql/run $part",
                },
            },
            Area {
                name: "sql-duckdb",
                what: "1,000 random SQL statements beside DuckDB",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 20,
                    count: 10,
                    run: "FIRST_SEED=$((from + 1)) SEEDS=$count QUESTIONS=46 \
                          conformance/services/sql/run headwater differential",
                },
            },
            Area {
                name: "sql-views",
                what: "generated views beside PostgreSQL while servers and the broker are killed",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 200,
                    count: 100,
                    run: "FIRST_SEED=$((from + 1)) SEEDS=$count conformance/services/sql/run \
                          headwater views",
                },
            },
            Area {
                name: "sql-pipelines-duckdb",
                what: "generated chains of SQL queries on two servers with pauses and kills, \
                       beside DuckDB",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 300,
                    count: 15,
                    run: "FIRST_SEED=$((from + 1)) SEEDS=$count conformance/services/sql/run \
                          headwater pipelines",
                },
            },
            Area {
                name: "ksql",
                what: "ksqlDB's own query tests, from the checkout that HEADWATER_KSQL_CHECKOUT \
                       names",
                build: &["cargo test --quiet -p headwater-sql --test it --no-run"],
                parts: Parts::Named {
                    names: &["queries"],
                    run: "cargo test --quiet -p headwater-sql --test it yardstick -- --ignored \
                          --nocapture",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "postgres-port",
        run: "conformance/services/postgres-port/run",
        full: &[Area {
            name: "frameworks",
            what: "Prisma, Rails and Hibernate on the PostgreSQL port and on PostgreSQL",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["prisma", "rails", "hibernate"],
                run: "conformance/services/postgres-port/run $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "sources-and-sinks",
        run: "conformance/services/sources-and-sinks/run postgresql domains entrances freshness \
              twice-postgresql application-postgresql application-mysql secured guards \
              collations-postgresql collations-mysql all-postgresql all-mariadb \
              grants-postgresql grants-mariadb",
        full: &[Area {
            name: "sources-and-sinks",
            what: "SQL's sources and sinks with MySQL and MariaDB, after kills and after a \
                   restore",
            build: &[RELEASE],
            parts: Parts::Counted {
                total: 20,
                count: 10,
                run: "FIRST_SEED=$from SEEDS=$count ROUNDS=$count \
                      conformance/services/sources-and-sinks/run mysql mariadb types twice-mysql \
                      twice-mariadb application-postgresql application-mysql application-mariadb \
                      address-postgresql address-mysql address-mariadb waits \
                      transfers-postgresql transfers-mysql \
                      failovers-postgresql failovers-mysql stopped-postgresql stopped-mysql \
                      stopped-mariadb columns-postgresql columns-mysql columns-mariadb \
                      remedies-postgresql remedies-mysql remedies-mariadb polling retained hidden \
                      damage kills restore converted",
            },
        }],
        ..DEFAULTS
    },
    // A replaced view has to overtake the transfers, and SQL is not optimized in this build. At the
    // full rate, or beside other suites, it may never do so.
    Suite {
        name: "transfers",
        load: Load::Alone,
        run: "RATE=100 conformance/services/sources-and-sinks/run transfers-postgresql",
        ..DEFAULTS
    },
    // It waits for the product's own deadlines, and checks that a healthy view is never late.
    Suite {
        name: "currency",
        load: Load::Heavy,
        run: "conformance/services/sources-and-sinks/run silence-postgresql",
        full: &[Area {
            name: "currency",
            what: "a counter through a view into a sink on three nodes, with an idle database, a \
                   silent proxy and lost nodes",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["postgresql", "mysql", "mariadb"],
                run: "IDLE_SECONDS=600 ROWS=500 \
                      conformance/services/sources-and-sinks/run losses-$part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "pipeline",
        load: Load::Heavy,
        when: When::Usually,
        subjects: &["crates/libraries/streams", "crates/services/connect", "crates/services/query"],
        // This seed kills a node and cuts one off, while the database and the store fail.
        run: "conformance/scenarios/pipeline/run 8 1 --short",
        full: &[
            Area {
                name: "pipeline",
                what: "PostgreSQL through SQL into a sink on three secured nodes, beside a queue, \
                       a mirror and backups, under seeded faults",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 40,
                    count: 2,
                    run: "conformance/scenarios/pipeline/run $from $count",
                },
            },
            Area {
                name: "pipeline-long",
                what: "the same for 20 minutes a part: memory, threads, descriptors and internal \
                       topics stay bounded",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 2,
                    count: 1,
                    run: "conformance/scenarios/pipeline/run $from $count --minutes 20",
                },
            },
        ],
        ..DEFAULTS
    },
];
