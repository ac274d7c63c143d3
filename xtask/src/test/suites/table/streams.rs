//! Kafka Streams on our broker, and our Streams library.

use super::{BROKER, CHECKED, DEFAULTS, RELEASE, WITH_TESTS};
use crate::test::suites::{Area, BINARY, Crates, Parts, Suite, When};

pub(super) const ROWS: &[Suite] = &[
    Suite {
        name: "streams",
        when: When::Usually,
        subjects: &["crates/core/transaction"],
        run: "conformance/scenarios/streams/run headwater exactly_once_v2",
        ..BROKER
    },
    // Compares random topologies with the test driver of Kafka Streams.
    Suite {
        name: "topology",
        after: WITH_TESTS,
        crates: Crates::Tests(&["crates/core/topology"]),
        subjects: &["crates/core/topology"],
        run: "conformance/oracles/topology/run 200",
        full: &[Area {
            name: "topologies",
            what: "random stream topologies beside the test driver of Kafka Streams, record by \
                   record",
            build: &[CHECKED],
            parts: Parts::Counted {
                total: 20_000,
                count: 2000,
                run: "conformance/oracles/topology/run $count $from",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "streams-library",
        after: WITH_TESTS,
        subjects: &["crates/core/topology", "crates/libraries/streams"],
        run: "ROUNDS=3 conformance/services/streams/run headwater",
        full: &[
            Area {
                name: "streams-library",
                what: "instances of the Streams library while they and brokers of either kind are \
                       killed",
                build: &[RELEASE, CHECKED],
                parts: Parts::Named {
                    names: &["headwater", "apache"],
                    run: "ROUNDS=18 conformance/services/streams/run $part",
                },
            },
            Area {
                name: "streams-simulation",
                what: "the same in the simulation, 100 seeds for each guarantee",
                build: &[CHECKED],
                parts: Parts::Named {
                    names: &["exactly_once", "at_least_once"],
                    run: "HEADWATER_SEEDS=100 xtask/cargo-checked nextest --test it -E \
                          'package(headwater-streams)' simulation::$part",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "streams-groups",
        when: When::Usually,
        subjects: &["crates/core/group/src/streams"],
        run: "conformance/scenarios/streams/run headwater exactly_once_v2 streams",
        ..BROKER
    },
    // Kafka Streams and the Rust library continue each other's state.
    Suite {
        name: "streams-takeover",
        when: When::Usually,
        after: WITH_TESTS,
        crates: Crates::Programs(&[BINARY, "crates/testing/streams-bench"]),
        subjects: &[
            "crates/libraries/streams",
            "crates/types/streams-formats",
            "crates/testing/streams-bench",
        ],
        run: "STREAMS_BENCH=${CARGO_TARGET_DIR:-target}/checked/streams-bench \
              bench/streams/handover",
        ..DEFAULTS
    },
];
