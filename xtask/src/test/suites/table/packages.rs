//! What new users start with: the manual, test helpers, the container image and packages.

use super::{DEFAULTS, RELEASE};
use crate::test::suites::{Area, Crates, Parts, Suite};

pub(super) const ROWS: &[Suite] = &[
    // Runs the manual's commands verbatim, with a separate home directory and network.
    Suite {
        name: "docs",
        crates: Crates::All,
        run: "conformance/scenarios/docs/run",
        full: &[
            Area {
                name: "manual",
                what: "the generated reference pages, the site, the PostgreSQL guide, and the \
                       examples of views in PostgreSQL; needs mdbook",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["all"],
                    run: "conformance/scenarios/docs/reference.py --check && \
                          packaging/manual_site.py && conformance/lib/install postgresql && \
                          conformance/scenarios/docs/run --postgresql && \
                          conformance/scenarios/docs/run docs/process/postgresql-to-sink.md \
                          docs/process/slow-query.md",
                },
            },
            Area {
                name: "tasks",
                what: "the thirty everyday tasks on a node and through each node of a secured \
                       cluster, on topics of Java and of librdkafka",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["java", "librdkafka"],
                    run: "for node in node 1 2 3; do conformance/scenarios/docs/run --tasks $node \
                          $part || exit; done",
                },
            },
            Area {
                name: "tour",
                what: "the tour on three secured nodes, while each is killed in turn",
                build: &[RELEASE],
                parts: Parts::Named { names: &["secured"], run: "conformance/scenarios/tour/run" },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "first-hour",
        subjects: &[
            "crates/apps/test-broker",
            "crates/apps/headwater/src/commands/start",
            "packaging/npm",
            "packaging/python",
        ],
        run: "conformance/scenarios/testing/run",
        ..DEFAULTS
    },
    Suite {
        name: "container",
        subjects: &["crates/apps/headwater/src/commands/start", "packaging/container"],
        run: "conformance/scenarios/container/run",
        ..DEFAULTS
    },
    Suite {
        name: "packages",
        subjects: &["packaging"],
        run: "conformance/scenarios/packages/run",
        full: &[
            Area {
                name: "install",
                what: "cargo install --git of this checkout: its time and size, and its demo in \
                       another directory",
                build: &[],
                parts: Parts::Whole {
                    minutes: 120,
                    run: "conformance/scenarios/packages/from-git",
                },
            },
            Area {
                name: "features",
                what: "Connect and the demo without the optional connectors, as the default \
                       install has them",
                build: &[
                    "cargo build --quiet --release",
                    "cargo test --quiet -p headwater-connect --lib --no-run",
                ],
                parts: Parts::Named {
                    names: &["default"],
                    run: "cargo test --quiet -p headwater-connect --lib && PATH=$(realpath \
                          ${CARGO_TARGET_DIR:-target}/release):$PATH \
                          conformance/scenarios/packages/demo",
                },
            },
            Area {
                name: "platforms",
                what: "a type check for macOS, and the tour on arm64 under qemu; both need a \
                       cross toolchain",
                build: &[],
                parts: Parts::Named {
                    names: &["macos", "arm64"],
                    run: "conformance/scenarios/platforms/$part",
                },
            },
        ],
        ..DEFAULTS
    },
    Suite {
        name: "stack",
        subjects: &["crates/services/host", "packaging/container"],
        run: "conformance/scenarios/deployment/run stack",
        full: &[Area {
            name: "deployment",
            what: "the compose file and the Helm chart in namespaces under load: rolling \
                   restarts, a lost volume, scaling, a frozen node",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &[
                    "compose",
                    "helm",
                    "helm-secure",
                    "helm-apply",
                    "helm-profile",
                    "helm-profile-upgrade",
                    "failover-packages",
                    "failover-image",
                    "failover-helm",
                    "routes-server",
                    "routes-image",
                    "routes-helm",
                ],
                run: "conformance/scenarios/deployment/run $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "chart",
        after: &["install"],
        crates: Crates::Programs(&[]),
        subjects: &["packaging/helm"],
        run: "conformance/scenarios/deployment/run chart",
        ..DEFAULTS
    },
];
