//! The areas with other projects' programs and test suites.

use super::{Area, Parts, RELEASE};

pub(super) const CLIENT_METRICS: Area = Area {
    name: "client-metrics",
    what: "the metrics that clients push, through a restart of the broker",
    build: &[RELEASE],
    parts: Parts::Named {
        names: &["librdkafka", "java"],
        run: "conformance/scenarios/client-metrics/run $part",
    },
};

pub(super) const ECOSYSTEM: Area = Area {
    name: "ecosystem",
    what: "other programs' jobs through killed brokers, a switch-over and repairs",
    build: &[RELEASE],
    parts: Parts::Named {
        names: &["flink", "spark", "spring", "clickhouse"],
        run: "conformance/scenarios/ecosystem/run $part",
    },
};

pub(super) const ALERTS: Area = Area {
    name: "alerts",
    what: "failures beside Prometheus, with Strimzi's and Confluent's alerts and dashboards",
    build: &[RELEASE],
    parts: Parts::Named { names: &["all"], run: "conformance/scenarios/alerts/run" },
};

pub(super) const OWN_TESTS: Area = Area {
    name: "own-tests",
    what: "Apache Kafka's own integration tests",
    build: &[RELEASE],
    parts: Parts::Named {
        names: &["clients", "core"],
        run: "conformance/clients/kafka-own-tests/run $part",
    },
};

pub(super) const OWN_MIXED: Area = Area {
    name: "own-mixed",
    what: "the same with the controller of Apache Kafka",
    build: &[RELEASE],
    parts: Parts::Named {
        names: &["clients"],
        run: "CONTROLLERS=apache conformance/clients/kafka-own-tests/run $part",
    },
};

pub(super) const SUITES: Area = Area {
    name: "suites",
    what: "other clients' own test suites",
    build: &[RELEASE],
    parts: Parts::Named {
        names: &["franz-go", "librdkafka", "kafka-python"],
        run: "conformance/clients/suites/run headwater $part",
    },
};
