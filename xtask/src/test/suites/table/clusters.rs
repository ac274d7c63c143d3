//! Clusters, their faults, and the commands that operate them.

use super::{BROKER, CHECKED, DEFAULTS, RELEASE, WITH_HISTORY};
use crate::test::suites::{Area, Load, Parts, Suite};

pub(super) const ROWS: &[Suite] = &[
    Suite {
        name: "quorum",
        subjects: &["crates/core/raft", "crates/core/controller", "crates/core/metadata"],
        run: "conformance/oracles/quorum/run",
        full: &[Area {
            name: "recover",
            what: "a quorum is rebuilt from one of three killed nodes, while clients of \
                   librdkafka keep running",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["start", "server"],
                run: "conformance/scenarios/rolling/run recover $part",
            },
        }],
        ..BROKER
    },
    Suite {
        name: "mixed",
        crates: WITH_HISTORY,
        subjects: &[
            "crates/core/controller",
            "crates/core/replica",
            "crates/shell/link",
            "crates/testing/history",
        ],
        run: "conformance/scenarios/mixed/run headwater sample",
        full: &[
            Area {
                name: "mixed",
                what: "clusters of Headwater and Apache Kafka",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &[
                        "sample",
                        "replicas",
                        "secured",
                        "controller",
                        "static",
                        "snapshot",
                        "refusal",
                        "transactions",
                        "moves",
                        "markers",
                        "markers-beside",
                        "one-voter",
                        "two-voters",
                        "exchange",
                        "exchange-static",
                    ],
                    run: "conformance/scenarios/mixed/run headwater $part",
                },
            },
            Area {
                name: "kafka-4.4",
                what: "a cluster of Apache Kafka 4.4 with its default levels: joined, replaced \
                       under load, and given back",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["sample", "exchange", "exchange-static"],
                    run: "KAFKA_RELEASE=4.4 conformance/scenarios/mixed/run headwater $part",
                },
            },
            Area {
                name: "failovers",
                what: "our broker beside two of Apache Kafka: killed, stopped, frozen and cut off \
                       under load",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 100,
                    count: 25,
                    run: "FROM=$from FAULTS=$count conformance/scenarios/mixed/run headwater \
                          failovers",
                },
            },
            Area {
                name: "journal-guard",
                what: "Apache Kafka and release 0.3.0 refuse a log directory that needs its \
                       journal",
                build: &[RELEASE, "conformance/scenarios/rolling/release b3ce84b"],
                parts: Parts::Named {
                    names: &["4.3", "4.4"],
                    run: "KAFKA_RELEASE=$part conformance/scenarios/mixed/run headwater journal \
                          journal-apart",
                },
            },
            Area {
                name: "upgrade",
                what: "the commands of the last release's manual run on this build; three nodes \
                       of that release are upgraded one by one under load from librdkafka, and \
                       downgraded; SQL and Connect work on nodes of both releases; this build \
                       continues a source, views and sinks of 0.4.0",
                build: &[
                    RELEASE,
                    "conformance/scenarios/rolling/release 282f09e",
                    "conformance/scenarios/rolling/release 2863c89",
                ],
                parts: Parts::Named {
                    names: &["manual", "start", "server", "pipeline", "services"],
                    run: "case $part in \
                          manual) conformance/scenarios/docs/run --release 282f09e ;; \
                          pipeline) conformance/services/sources-and-sinks/run released ;; \
                          services) conformance/services/sources-and-sinks/run rolling ;; \
                          *) conformance/scenarios/rolling/run upgrade $part ;; esac",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "nemesis",
        crates: WITH_HISTORY,
        subjects: &[
            "crates/core/raft",
            "crates/core/replica",
            "crates/core/transaction",
            "crates/shell/storage",
            "crates/shell/runtime",
        ],
        run: "FAULTS=5 conformance/scenarios/mixed/run headwater nemesis",
        full: &[
            Area {
                name: "nemesis",
                what: "three combined nodes: killed, stopped, frozen and cut off under load",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 200,
                    count: 50,
                    run: "FROM=$from FAULTS=$count conformance/scenarios/mixed/run headwater \
                          nemesis",
                },
            },
            Area {
                name: "scale",
                what: "100 brokers with 3,000 partitions; ten minutes of saturated CPUs, with \
                       slow syncs and with the services on distant nodes",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["brokers-100", "overload-600", "services-600"],
                    run: "TIMES=1 conformance/scenarios/scale/run ${part/-/ }",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "apply",
        subjects: &["crates/core/definition", "crates/services/apply"],
        run: "conformance/scenarios/apply/run generated && conformance/scenarios/apply/run \
              database",
        full: &[Area {
            name: "apply",
            what: "generated definitions, applied to Headwater and to Apache Kafka; the delete \
                   protection in a cluster of both",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["generated", "mixed"],
                run: "conformance/scenarios/apply/run $part 100 100",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "disaster",
        subjects: &["crates/services/operations"],
        run: "conformance/scenarios/copies/run clients && conformance/scenarios/copies/run \
              partial && conformance/scenarios/copies/run disaster",
        full: &[
            Area {
                name: "disaster",
                what: "a platform with 30 transactional producers is backed up under load, \
                       destroyed and restored",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 50,
                    count: 10,
                    run: "conformance/scenarios/copies/run disaster $from $count 30",
                },
            },
            Area {
                name: "disaster-cluster",
                what: "the disaster on three nodes, with kills during the backups and after the \
                       restore",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 10,
                    count: 5,
                    run: "conformance/scenarios/copies/run disaster $from $count 3 3",
                },
            },
            Area {
                name: "restore",
                what: "an index, a bucket, a replication slot and claim_offset that are ahead of \
                       a restored backup",
                build: &[RELEASE, CHECKED],
                parts: Parts::Named {
                    names: &["restore"],
                    run: "conformance/services/connectors/run $part",
                },
            },
            Area {
                name: "migration",
                what: "an exact mirror and its switch-over from Apache Kafka, under load and with \
                       kills",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["reference", "3.9.1"],
                    run: "conformance/scenarios/copies/run migration $part",
                },
            },
            Area {
                name: "operations",
                what: "balancing, a restart, the doctor, backup and restore on four brokers of \
                       either kind, under load from librdkafka",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["headwater", "apache"],
                    run: "conformance/scenarios/operations/run $part",
                },
            },
        ],
        ..DEFAULTS
    },
    // Also runs the examples, and compares their output.
    Suite {
        name: "healthy",
        load: Load::Heavy,
        subjects: &[
            "crates/shell/health",
            "crates/services/operations",
            "crates/services/platform",
            "crates/services/query/src/health",
            "crates/services/demo",
            "examples",
        ],
        run: "conformance/scenarios/healthy/run",
        full: &[Area {
            name: "alerts",
            what: "failures beside Prometheus, with Strimzi's and Confluent's alerts and \
                   dashboards",
            build: &[RELEASE],
            parts: Parts::Named { names: &["all"], run: "conformance/scenarios/alerts/run" },
        }],
        ..DEFAULTS
    },
];
