//! One broker, with real clients and tools.

use super::{BROKER, CHECKED, DEFAULTS, RELEASE, WITH_LEAN, WITH_TESTS};
use crate::test::suites::{Area, BINARY, Crates, Load, Parts, Suite, When};

pub(super) const ROWS: &[Suite] = &[
    Suite {
        name: "conformance",
        run: "conformance/run headwater kcat confluent-kafka java tools franz-go sarama kafka-go \
              kafka-python aiokafka kafkajs platformatic crossing",
        full: &[
            Area {
                name: "own-tests",
                what: "Apache Kafka's own integration tests",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["clients", "core"],
                    run: "conformance/clients/kafka-own-tests/run $part",
                },
            },
            Area {
                name: "own-mixed",
                what: "the same with the controller of Apache Kafka",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["clients"],
                    run: "CONTROLLERS=apache conformance/clients/kafka-own-tests/run $part",
                },
            },
            Area {
                name: "suites",
                what: "other clients' own test suites",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["franz-go", "librdkafka", "kafka-python"],
                    run: "conformance/clients/suites/run headwater $part",
                },
            },
            Area {
                name: "ecosystem",
                what: "other programs' jobs through killed brokers, a switch-over and repairs",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["flink", "spark", "spring", "clickhouse"],
                    run: "conformance/scenarios/ecosystem/run $part",
                },
            },
            Area {
                name: "sequences",
                what: "2,000 new librdkafka producers with 20 ms of latency through leader \
                       elections, producers whose state has expired, and conditional appends",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &[
                        "elections-1",
                        "elections-2",
                        "elections-3",
                        "elections-4",
                        "expiry",
                        "versions",
                    ],
                    run: "conformance/scenarios/sequences/run ${part%-*} 500",
                },
            },
        ],
        ..BROKER
    },
    Suite {
        name: "erasure",
        subjects: &["crates/core/key-marks", "crates/core/log", "crates/shell/storage"],
        run: "conformance/scenarios/sequences/run erasure",
        ..BROKER
    },
    Suite {
        name: "native",
        after: WITH_TESTS,
        run: "conformance/run headwater native transactions",
        full: &[
            Area {
                name: "native",
                what: "the native client against Apache Kafka: its checks, and kills and stops",
                build: &[RELEASE, CHECKED],
                parts: Parts::Named {
                    names: &["checks", "soak"],
                    run: "if [ $part = checks ]; then conformance/run apache native transactions; \
                          else conformance/clients/native/soak apache 40; fi",
                },
            },
            Area {
                name: "soak",
                what: "the native client over kills and stops, two minutes a part",
                build: &[RELEASE, CHECKED],
                parts: Parts::Counted {
                    total: 10,
                    count: 1,
                    run: "conformance/clients/native/soak headwater 120",
                },
            },
        ],
        ..BROKER
    },
    Suite {
        name: "command-line",
        subjects: &["crates/apps/tools"],
        run: "conformance/oracles/command-line/run headwater",
        ..BROKER
    },
    Suite {
        name: "command-line-files",
        load: Load::Alone,
        when: When::Usually,
        subjects: &["crates/apps/tools"],
        run: "conformance/oracles/command-line/run none",
        ..BROKER
    },
    Suite {
        name: "client-metrics",
        subjects: &["crates/core/telemetry"],
        run: "conformance/scenarios/client-metrics/run disabled librdkafka limit",
        full: &[Area {
            name: "client-metrics",
            what: "the metrics that clients push, through a restart of the broker",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["librdkafka", "java"],
                run: "conformance/scenarios/client-metrics/run $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "flights",
        subjects: &["crates/types/records"],
        run: "conformance/scenarios/flights/run headwater",
        ..BROKER
    },
    Suite {
        name: "connect",
        load: Load::Heavy,
        when: When::Usually,
        subjects: &["crates/core/group"],
        run: "conformance/scenarios/connect/run headwater",
        ..BROKER
    },
    Suite {
        name: "groups",
        load: Load::Heavy,
        when: When::Usually,
        subjects: &[
            "crates/core/group",
            "crates/core/coordinator",
            "crates/shell/broker/src/coordinator",
        ],
        // One client that speaks both group protocols; `--full groups` has all nine.
        run: "conformance/scenarios/groups/run headwater java",
        full: &[Area {
            name: "groups",
            what: "members of groups in all nine clients",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["headwater"],
                run: "conformance/scenarios/groups/run $part",
            },
        }],
        ..BROKER
    },
    Suite {
        name: "queues",
        load: Load::Heavy,
        subjects: &["crates/core/share"],
        run: "conformance/scenarios/queues/run",
        full: &[Area {
            name: "queues",
            what: "Java share consumers that are killed while brokers fail",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["1", "2"],
                run: "conformance/scenarios/queues/run 60 $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "errors",
        after: WITH_TESTS,
        crates: Crates::Programs(&[
            BINARY,
            "crates/libraries/listener",
            "crates/libraries/failure-store",
            "crates/libraries/idempotent",
        ]),
        subjects: &[
            "crates/libraries/listener",
            "crates/libraries/failure-store",
            "crates/libraries/idempotent",
            "crates/services/redrive",
        ],
        run: "conformance/scenarios/errors/run headwater",
        full: &[Area {
            name: "errors",
            what: "a redrive of 100,000 letters, the examples of error handling, and Spring Kafka \
                   beside the listener; ours and the reference",
            build: &[RELEASE, CHECKED],
            parts: Parts::Named {
                names: &["headwater", "apache"],
                run: "LETTERS=100000 conformance/scenarios/errors/run $part redrive examples \
                      spring",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "hostile",
        load: Load::Alone,
        crates: Crates::Broker(&["crates/testing/hostile"]),
        subjects: &[
            "crates/types/protocol",
            "crates/shell/broker/src/connection",
            "crates/testing/hostile",
        ],
        run: "conformance/scenarios/hostile/run 5000",
        full: &[
            Area {
                name: "hostile",
                what: "frames that no client sends",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 1_000_000,
                    count: 100_000,
                    run: "conformance/scenarios/hostile/run $count $((from + 1))",
                },
            },
            Area {
                name: "strangers",
                what: "clients that never log in, at listeners with SASL and TLS, until the node \
                       has closed them all",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 200_000,
                    count: 20_000,
                    run: "conformance/scenarios/hostile/strangers $count 6000 70 $((from + 1))",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "crowd",
        load: Load::Alone,
        crates: WITH_LEAN,
        subjects: &["crates/core/group", "crates/testing/lean"],
        run: "conformance/scenarios/crowd/run 500 50",
        full: &[Area {
            name: "crowd",
            what: "10,000 groups, and one of 1,000 members",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["10000"],
                run: "conformance/scenarios/crowd/run $part 1000",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "kills",
        crates: WITH_LEAN,
        run: "conformance/scenarios/kills/run headwater $([ $quick ] && echo 5 || echo 30)",
        full: &[
            Area {
                name: "kills",
                what: "kill -9 under load: nothing acknowledged is lost",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 200,
                    count: 20,
                    run: "conformance/scenarios/kills/run headwater $count",
                },
            },
            Area {
                name: "history",
                what: "kill -9 at any step of transactions, of the broker and of its clients",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 500,
                    count: 50,
                    run: "conformance/scenarios/history/run headwater $count",
                },
            },
            Area {
                name: "policies",
                what: "kill -9 while compaction, retention and changes of policies are under way",
                build: &[RELEASE],
                parts: Parts::Counted {
                    total: 100,
                    count: 10,
                    run: "conformance/scenarios/kills/run headwater $count policies",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "handover",
        subjects: &["crates/core/log", "crates/core/metadata"],
        run: "conformance/scenarios/handover/run standalone $([ $quick ] || echo static live)",
        full: &[Area {
            name: "handover",
            what: "directories of Apache Kafka with all its default features, open transactions, \
                   a crash, old formats",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["full", "refusal", "pending", "crashed", "old"],
                run: "conformance/scenarios/handover/run $part",
            },
        }],
        ..BROKER
    },
    Suite {
        name: "tiered-readers",
        subjects: &["crates/core/tier", "crates/shell/remote"],
        run: "conformance/scenarios/tiered/run readers",
        ..DEFAULTS
    },
    Suite {
        name: "tiered-s3",
        subjects: &["crates/shell/remote", "crates/connectors/remote-s3"],
        run: "conformance/scenarios/tiered/run s3",
        ..DEFAULTS
    },
    Suite {
        name: "tiered-handover",
        when: When::Usually,
        subjects: &["crates/core/tier", "crates/shell/remote"],
        run: "conformance/scenarios/tiered/run handover",
        full: &[Area {
            name: "tiered-mixed",
            what: "followers of Headwater and of Apache Kafka start from each other's remote \
                   segments",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["mixed"],
                run: "conformance/scenarios/tiered/run $part",
            },
        }],
        ..BROKER
    },
];
