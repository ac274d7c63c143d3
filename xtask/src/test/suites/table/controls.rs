//! The same checks against Apache Kafka, which show that they expect Kafka's behaviour.

use super::{DEFAULTS, RELEASE};
use crate::test::suites::clients::{CLIENTS, MEMBERS};
use crate::test::suites::{Area, Load, Parts, Suite, When};

pub(super) const ROWS: &[Suite] = &[
    Suite {
        name: "control",
        load: Load::Heavy,
        when: When::Usually,
        after: &["install"],
        files: Some(&["run"]),
        clients: CLIENTS,
        run: "conformance/run apache $clients",
        ..DEFAULTS
    },
    Suite {
        name: "control-logins",
        when: When::Usually,
        after: &["install"],
        files: Some(&["oracles/logins"]),
        run: "conformance/oracles/logins/run apache",
        ..DEFAULTS
    },
    Suite {
        name: "control-acls",
        when: When::Usually,
        after: &["install"],
        files: Some(&["oracles/acls"]),
        run: "conformance/oracles/acls/run apache",
        ..DEFAULTS
    },
    Suite {
        name: "control-streams",
        when: When::Usually,
        after: &["install"],
        files: Some(&["scenarios/streams"]),
        run: "conformance/scenarios/streams/run apache exactly_once_v2",
        ..DEFAULTS
    },
    Suite {
        name: "control-connect",
        when: When::Usually,
        after: &["install"],
        files: Some(&["scenarios/connect"]),
        run: "conformance/scenarios/connect/run apache",
        ..DEFAULTS
    },
    Suite {
        name: "control-groups",
        load: Load::Heavy,
        when: When::Usually,
        after: &["install"],
        files: Some(&["scenarios/groups"]),
        clients: MEMBERS,
        run: "conformance/scenarios/groups/run apache $clients",
        ..DEFAULTS
    },
    Suite {
        name: "control-flights",
        when: When::Usually,
        after: &["install"],
        files: Some(&["scenarios/flights", "clients/franz-go"]),
        run: "conformance/scenarios/flights/run apache",
        ..DEFAULTS
    },
    Suite {
        name: "control-scripts",
        when: When::Usually,
        after: &["install"],
        files: Some(&["oracles/controller"]),
        run: "conformance/oracles/controller/run",
        ..DEFAULTS
    },
    Suite {
        name: "control-mixed",
        load: Load::Heavy,
        when: When::Usually,
        // Needs the build: our client generates part of the load and checks the result.
        after: &["install", "build"],
        files: Some(&["scenarios/mixed"]),
        run: "FAULTS=4 conformance/scenarios/mixed/run apache sample failovers",
        full: &[Area {
            name: "controls",
            what: "the clusters' faults and the history of transactions with Apache Kafka in our \
                   place",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &[
                    "replicas",
                    "transactions",
                    "moves",
                    "markers",
                    "failovers",
                    "nemesis",
                    "history",
                ],
                run: "if [ $part = history ]; then conformance/scenarios/history/run apache 10; \
                      else FAULTS=15 conformance/scenarios/mixed/run apache $part; fi",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "control-kills",
        when: When::Usually,
        // Needs the build: the load generator reads the records back at the end.
        after: &["install", "build"],
        files: Some(&["scenarios/kills"]),
        run: "conformance/scenarios/kills/run apache 3",
        ..DEFAULTS
    },
];
