//! The registry, the Connect worker, and connectors with their real servers.

use super::{CHECKED, DEFAULTS, HEAVY_SERVER, RELEASE, WITH_TESTS};
use crate::test::suites::{Area, BINARY, Crates, Load, Parts, Suite};

pub(super) const ROWS: &[Suite] = &[
    Suite {
        name: "registry",
        run: "conformance/services/registry/run headwater serializers kills",
        full: &[Area {
            name: "registry",
            what: "Schema Registry: Confluent's serializers in three languages, 30 kills of its \
                   leader and its broker, and the same checks in front of Apache Kafka",
            build: &[RELEASE, CHECKED],
            parts: Parts::Named {
                names: &["headwater", "apache"],
                run: "ALL_PEERS=1 KILLS=$([ $part = apache ] && echo 4 || echo 30) \
                      conformance/services/registry/run $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "schemas",
        after: WITH_TESTS,
        subjects: &[
            "crates/core/schema",
            "crates/core/subjects",
            "crates/libraries/serdes",
            "crates/services/registry",
            "crates/services/export",
        ],
        run: "conformance/services/registry/run headwater interop commands validation",
        ..DEFAULTS
    },
    Suite {
        name: "worker",
        run: "conformance/services/connect/run headwater rest client commands kills",
        full: &[Area {
            name: "worker",
            what: "Connect workers are killed in front of brokers of either kind; connectors go \
                   to Kafka's worker and back",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["headwater", "apache"],
                run: "KILLS=12 conformance/services/connect/run $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "connectors",
        subjects: &[
            "crates/connectors/connector-http",
            "crates/connectors/connector-jdbc",
            "crates/connectors/connector-mirror",
            "crates/connectors/connector-redis",
            "crates/connectors/connector-salesforce",
            "crates/libraries/http-client",
            "crates/services/registry-converters",
        ],
        run: "conformance/services/connectors/run mariadb redis http salesforce mirror mirror-msk \
              registry",
        full: &[
            Area {
                name: "connectors",
                what: "200,000 records through each further connector, while the worker and its \
                       server are killed",
                build: &[RELEASE, CHECKED],
                parts: Parts::Named {
                    names: &[
                        "mariadb",
                        "mysql",
                        "mongodb",
                        "mongodb-suite",
                        "search",
                        "s3",
                        "http",
                        "lambda",
                        "redis",
                        "redis-suite",
                        "mirror",
                        "mirror-interop",
                        "salesforce",
                        "java-plugins",
                    ],
                    run: "conformance/services/connectors/run --records 200000 $part",
                },
            },
            Area {
                name: "databases",
                what: "the harness's database servers: started, killed and restarted",
                build: &[],
                parts: Parts::Named {
                    names: &["postgresql", "mariadb", "redis", "mongodb"],
                    run: "conformance/scenarios/databases/run $part",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "jdbc",
        after: WITH_TESTS,
        crates: Crates::Tests(&[
            BINARY,
            "crates/connectors/database",
            "crates/connectors/connector-jdbc",
            "crates/connectors/connector-outbox",
        ]),
        subjects: &[
            "crates/connectors/database",
            "crates/connectors/connector-jdbc",
            "crates/connectors/connector-outbox",
        ],
        run: "conformance/services/jdbc/run crates example failures outbox-postgresql copy defaults",
        full: &[Area {
            name: "jdbc",
            what: "100,000 outbox events and a copy of a million rows, while relays, workers, \
                   broker and databases are killed",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["outbox-postgresql", "outbox-mariadb", "copy", "standby", "frozen"],
                run: "conformance/services/jdbc/run --events 100000 --rows 1000000 --faults 3 \
                      $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "public-addresses",
        subjects: &["crates/connectors/database", "crates/connectors/connector-redis"],
        run: "conformance/services/public-addresses/run",
        ..DEFAULTS
    },
    Suite {
        name: "postgres",
        after: WITH_TESTS,
        crates: Crates::Tests(&["crates/connectors/connector-postgres"]),
        subjects: &[
            "crates/connectors/database",
            "crates/connectors/change-events",
            "crates/connectors/connector-postgres",
        ],
        run: "conformance/services/postgres/run connector",
        ..DEFAULTS
    },
    Suite {
        name: "debezium",
        subjects: &["crates/connectors/change-events", "crates/connectors/connector-postgres"],
        run: "conformance/services/postgres/run events && conformance/services/postgres/run \
              outages",
        full: &[Area {
            name: "debezium",
            what: "a PostgreSQL connector goes from Debezium on the Java worker to ours and back, \
                   twice, while rows are written",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["handover"],
                run: "conformance/services/postgres/run $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "binlog",
        crates: Crates::Tests(&[BINARY, "crates/connectors/connector-mysql"]),
        after: WITH_TESTS,
        subjects: &[
            "crates/connectors/database",
            "crates/connectors/change-events",
            "crates/connectors/connector-mysql",
        ],
        run: "conformance/services/mysql/run connector mariadb && conformance/services/mysql/run \
              events mariadb",
        ..DEFAULTS
    },
    Suite {
        name: "mysql-server",
        crates: Crates::Tests(&["crates/connectors/connector-mysql"]),
        subjects: &["crates/connectors/connector-mysql"],
        run: "conformance/services/mysql/run connector mysql && \
              conformance/services/connectors/run mysql",
        full: &[Area {
            name: "mysql",
            what: "change capture from MySQL: the connector's own tests, its events beside \
                   Debezium's, and a takeover from Debezium",
            build: &[RELEASE, CHECKED],
            parts: Parts::Named {
                names: &["connector", "events", "takeover"],
                run: "conformance/services/mysql/run $part mysql",
            },
        }],
        ..HEAVY_SERVER
    },
    Suite {
        name: "round-trip",
        subjects: &[
            "crates/core/table-repair",
            "crates/core/connect-data",
            "crates/connectors/connector-jdbc",
            "crates/connectors/connector-mysql",
            "crates/connectors/connector-postgres",
            "crates/services/connect",
        ],
        // These seeds have every feature but the routers. Seed 13 combines the sink's
        // ExtractNewRecordState with compaction and TRUNCATE.
        run: "conformance/services/round-trip/run postgresql --from 2 --seeds 2 --planted \
              --repairs locks archive expired resets sums cancelled pruned failover retained \
              unkeyed migrated inherited corrected withheld truncated routed appended stopped \
              unconverted unregistered emptied && \
              conformance/services/round-trip/run mariadb --from 13 --seeds 1 --repairs locks",
        full: &[
            Area {
                name: "round-trip",
                what: "200 seeds of tables, changes, DDL and faults through change capture and \
                       the JDBC sink, compared with the source database",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["postgresql", "postgresql-18", "mariadb", "mysql"],
                    run: "conformance/services/round-trip/run $part --seeds 50 --planted \
                          --repairs",
                },
            },
            Area {
                name: "replay",
                what: "the migration histories of three public applications through change \
                       capture and the JDBC sink, compared with the source database after each \
                       migration",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["json", "avro", "sql"],
                    run: "conformance/services/replay/run $part all",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "provisioning",
        subjects: &[
            "crates/connectors/connector-jdbc",
            "crates/connectors/connector-postgres",
            "crates/services/connect/src/provisioning",
        ],
        run: "conformance/services/provisioning/run postgresql \
              unsuitable_tables_are_refused_and_never_published \
              only_the_owning_cluster_removes_the_slot_and_the_publication \
              a_sink_writes_and_drops_only_its_own_table",
        full: &[Area {
            name: "provisioning",
            what: "the connectors that SQL's sources and sinks generate, on each database",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["postgresql", "mariadb", "mysql"],
                run: "conformance/services/provisioning/run $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "mongodb-server",
        crates: Crates::Tests(&["crates/connectors/connector-mongodb"]),
        subjects: &["crates/connectors/connector-mongodb"],
        run: "conformance/services/connectors/run mongodb mongodb-suite",
        ..HEAVY_SERVER
    },
    Suite {
        name: "opensearch-server",
        load: Load::Heavy,
        crates: Crates::Programs(&["crates/connectors/connector-search"]),
        subjects: &["crates/connectors/connector-search"],
        run: "conformance/services/connectors/run search",
        ..HEAVY_SERVER
    },
    Suite {
        name: "s3-server",
        crates: Crates::Programs(&["crates/connectors/connector-s3"]),
        subjects: &[
            "crates/connectors/aws",
            "crates/connectors/connector-s3",
            "crates/connectors/file-formats",
        ],
        run: "conformance/services/connectors/run s3",
        ..HEAVY_SERVER
    },
    Suite {
        name: "iceberg",
        crates: Crates::Programs(&["crates/connectors/connector-iceberg"]),
        subjects: &[
            "crates/core/iceberg",
            "crates/connectors/connector-iceberg",
            "crates/connectors/file-formats",
        ],
        run: "conformance/services/iceberg/run directory source streams",
        full: &[Area {
            name: "iceberg",
            what: "the Iceberg sink with three clouds, MySQL, three nodes, a restore, ACLs, Spark and Trino",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &[
                    "s3",
                    "owner",
                    "clouds",
                    "partitions",
                    "streams",
                    "plain",
                    "migrations",
                    "growth",
                    "restore",
                    "secured",
                    "mysql",
                    "cluster",
                    "guide",
                    "signed",
                    "java",
                    "trino",
                ],
                run: "KILLS=20 conformance/services/iceberg/run $part",
            },
        }],
        ..HEAVY_SERVER
    },
];
