//! The builds, the linters, and the tests that are written in Rust.

use super::{CHECKED, DEFAULTS, RELEASE, RUST_TESTS, SIMULATION, WITH_TESTS};
use crate::test::suites::{Area, BINARY, Crates, Load, Parts, Suite, When};

pub(super) const ROWS: &[Suite] = &[
    Suite {
        name: "install",
        after: &[],
        crates: Crates::Programs(&[]),
        run: "conformance/lib/install nextest kafka kcat python go node java applications \
              valgrind linters actionlint postgresql && conformance/services/console/install && \
              web/run install",
        ..DEFAULTS
    },
    Suite {
        name: "build",
        load: Load::Background,
        after: &[],
        // With the examples, cargo resolves the same features as for the tests.
        run: "xtask/cargo-checked build --bins --examples",
        ..DEFAULTS
    },
    Suite {
        name: "build-tests",
        load: Load::Background,
        after: &["build"],
        run: "xtask/cargo-checked build --tests",
        ..DEFAULTS
    },
    // A part of those two builds, for `./test`. The client's tests start this example.
    Suite {
        name: "build-integration",
        load: Load::Background,
        when: When::Basic,
        after: &[],
        run: "xtask/cargo-checked build --bin headwater --bin headwater-sim --test it --test \
              processes --example database",
        ..DEFAULTS
    },
    Suite {
        name: "deny",
        when: When::Usually,
        after: &["install", "build"],
        files: Some(&["/Cargo.lock", "/deny.toml"]),
        // Advisories are skipped, because not every machine can reach their git repository.
        // `cargo fetch` is needed because cargo-deny checks the crates of every platform, including
        // those that no local build has fetched.
        run: "conformance/lib/install deny && cargo fetch --quiet --locked && cargo deny \
              --offline check bans licenses sources",
        ..DEFAULTS
    },
    Suite {
        name: "tidy",
        after: &[],
        crates: Crates::All,
        run: "cargo xtask tidy && cargo xtask layers && cargo xtask pages --check",
        ..DEFAULTS
    },
    Suite {
        name: "ci-sync",
        after: &[],
        crates: Crates::Programs(&[]),
        run: ".ci/test-sync",
        ..DEFAULTS
    },
    Suite {
        name: "lint",
        load: Load::Background,
        after: &["build-tests"],
        crates: Crates::All,
        run: "cargo fmt --all --check && xtask/cargo-checked lint && xtask/cargo-checked ignored \
              'needs rustfmt'",
        ..DEFAULTS
    },
    Suite {
        name: "lint-others",
        after: &["install"],
        crates: Crates::Programs(&[]),
        run: "conformance/lint/run",
        ..DEFAULTS
    },
    // Most of these tests wait more than they compute, so they get more threads than there are
    // CPUs.
    Suite {
        name: "processes",
        load: Load::Heavy,
        crates: Crates::Tests(&[BINARY]),
        run: "xtask/cargo-checked test --test processes -- --test-threads $(($(nproc) + 2)) \
              --skip gets_its_quota",
        full: &[
            Area {
                name: "portable",
                what: "the unit and process tests with the portable system calls, which macOS \
                       uses",
                build: &[CHECKED],
                parts: Parts::Named {
                    names: &["all"],
                    run: "export HEADWATER_TEST_PORTABLE=1; xtask/cargo-checked nextest -E 'not \
                          (binary(simulation) | test(gets_its_quota))' && xtask/cargo-checked \
                          ignored 'needs user namespaces'",
                },
            },
            Area {
                name: "memory",
                what: "the readers of records within 1 GiB, on a topic that decompresses to 3.4 \
                       GB",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["readers"],
                    run: "conformance/scenarios/memory/run",
                },
            },
        ],
        ..RUST_TESTS
    },
    Suite {
        name: "integration",
        run: "xtask/cargo-checked test --no-fail-fast --test it -- --test-threads $(($(nproc) + \
              2)) $skip_slow_tests",
        full: &[
            Area {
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
                    run: "HEADWATER_SEEDS=2000 cargo test --profile checked --quiet -p \
                          headwater-$part -- --skip reference",
                },
            },
            Area {
                name: "fuzz",
                what: "our own parsers under libFuzzer, ten minutes each",
                build: &["crates/testing/fuzz/build --quiet"],
                parts: Parts::Named {
                    names: &[
                        "batches",
                        "requests",
                        "sql",
                        "avro",
                        "json-schema",
                        "protobuf",
                        "csv",
                        "mysql-ddl",
                        "backup-manifest",
                        "segment-manifest",
                        "tiered-manifest",
                        "iceberg",
                        "journal",
                        "definitions",
                    ],
                    run: "crates/testing/fuzz/run $part 600",
                },
            },
        ],
        ..RUST_TESTS
    },
    Suite {
        name: "simulation-sample",
        load: Load::Background,
        crates: Crates::Programs(&["crates/testing/sim"]),
        run: "for kind in '' --clusters '--clusters --tiered' --shares; do \
              \"$programs/headwater-sim\" $kind --seeds 1 || exit; done",
        ..RUST_TESTS
    },
    // This build uses the time in which the tests above wait. It follows the simulation, so that
    // they have started before it locks the build directory.
    Suite {
        name: "build-unit",
        load: Load::Background,
        after: &[],
        crates: DEFAULTS.crates,
        run: "xtask/cargo-checked test --no-run --lib --bins",
        ..RUST_TESTS
    },
    Suite {
        name: "unit",
        after: &["build-unit"],
        // The suite `tidy` makes the skipped check.
        run: "xtask/cargo-checked test --no-fail-fast --lib --bins -- --test-threads $(($(nproc) \
              + 2)) --skip the_workspace_passes_tidy",
        full: &[Area {
            name: "repeat",
            what: "the changed Rust tests, twenty times under CPU load",
            build: &[CHECKED],
            parts: Parts::Named { names: &["changed"], run: "xtask/repeat-tests" },
        }],
        ..RUST_TESTS
    },
    Suite {
        name: "quota-rate",
        load: Load::Alone,
        crates: Crates::Tests(&[BINARY]),
        run: "xtask/cargo-checked test --test processes gets_its_quota",
        ..RUST_TESTS
    },
    Suite {
        name: "reference",
        load: Load::Heavy,
        after: WITH_TESTS,
        crates: Crates::All,
        subjects: &[
            "crates/types/protocol",
            "crates/types/records",
            "crates/core/log",
            "crates/shell/broker/src/api",
            "crates/apps/headwater/tests/it/differential",
            "conformance/oracles/log",
        ],
        run: "xtask/cargo-checked ignored 'needs Apache Kafka'",
        ..DEFAULTS
    },
    Suite {
        name: "namespaces",
        after: WITH_TESTS,
        crates: Crates::Tests(&[BINARY]),
        run: ". conformance/lib/env.sh; unshare -Urnm true || skip 'no user namespaces'; \
              xtask/cargo-checked ignored 'needs user namespaces'",
        ..DEFAULTS
    },
    Suite {
        name: "simulation",
        load: Load::Background,
        after: &["build-tests"],
        crates: Crates::Tests(&["crates/testing/sim"]),
        run: "xtask/cargo-checked test --test simulation -- --skip planted",
        full: &[
            Area {
                name: "clusters",
                what: "seeds of whole clusters in the simulation",
                build: &[SIMULATION],
                parts: Parts::Counted {
                    total: 2_000,
                    count: 200,
                    run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --clusters --from \
                          $from --seeds $count",
                },
            },
            Area {
                name: "tiered-clusters",
                what: "seeds of simulated clusters with tiered storage",
                build: &[SIMULATION],
                parts: Parts::Counted {
                    total: 1_000,
                    count: 200,
                    run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --clusters --tiered \
                          --from $from --seeds $count",
                },
            },
            Area {
                name: "tiered-hazards",
                what: "tiered seeds with small disks, lost objects, old timestamps and switches \
                       of tiering",
                build: &[SIMULATION],
                parts: Parts::Counted {
                    total: 1_000,
                    count: 200,
                    run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --clusters --tiered \
                          --hazards --from $from --seeds $count",
                },
            },
            Area {
                name: "aged",
                what: "seeds of a simulated cluster in which weeks pass while a broker is away",
                build: &[SIMULATION],
                parts: Parts::Counted {
                    total: 1_000,
                    count: 500,
                    run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --aged --from $from \
                          --seeds $count",
                },
            },
            Area {
                name: "journal",
                what: "seeds of simulated nodes and clusters with the journal",
                build: &[SIMULATION],
                parts: Parts::Counted {
                    total: 2_000,
                    count: 200,
                    run: "sim=${CARGO_TARGET_DIR:-target}/checked/headwater-sim; $sim --journal \
                          --from $from --seeds $count && $sim --clusters --journal --from $from \
                          --seeds $count",
                },
            },
            Area {
                name: "shares",
                what: "seeds of a share group in a simulated cluster",
                build: &[SIMULATION],
                parts: Parts::Counted {
                    total: 1_000,
                    count: 200,
                    run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --shares --from $from \
                          --seeds $count",
                },
            },
            Area {
                name: "key-versions",
                what: "seeds of conditional appends and reads by key in a simulated cluster",
                build: &[SIMULATION],
                parts: Parts::Counted {
                    total: 1_000,
                    count: 200,
                    run: "${CARGO_TARGET_DIR:-target}/checked/headwater-sim --keys --from $from \
                          --seeds $count",
                },
            },
            Area {
                name: "exact-mirror",
                what: "seeds of the exact mirror between two simulated clusters",
                build: &[CHECKED],
                parts: Parts::Counted {
                    total: 1_000,
                    count: 500,
                    run: "HEADWATER_FIRST_SEED=$from HEADWATER_SEEDS=$count xtask/cargo-checked \
                          test --test simulation exact_mirror::",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "planted-bugs",
        load: Load::Background,
        after: &["build-tests"],
        crates: Crates::Tests(&["crates/testing/sim"]),
        subjects: &[
            "crates/testing/sim",
            "crates/core/replica",
            "crates/core/transaction",
            "crates/shell/storage",
        ],
        run: "xtask/cargo-checked test --test simulation planted",
        ..DEFAULTS
    },
    Suite {
        name: "doctests",
        after: WITH_TESTS,
        crates: Crates::All,
        run: "xtask/cargo-checked test --quiet --doc --no-fail-fast",
        ..DEFAULTS
    },
    Suite {
        name: "instructions",
        crates: Crates::Programs(&["crates/testing/sim"]),
        when: When::Usually,
        after: WITH_TESTS,
        subjects: &[
            "crates/types/records",
            "crates/core/log",
            "crates/shell/storage",
            "crates/shell/broker",
            "crates/testing/sim",
        ],
        run: "bench/instructions/run",
        ..DEFAULTS
    },
];
