//! The suites of `./test`, in the order in which they may start. A new suite is a row.

use super::clients::{CLIENTS, MEMBERS};
use super::{BINARY, Crates, Load, Suite, When};

/// For suites that run test programs or call cargo, which would wait for the lock on the build
/// directory.
const WITH_TESTS: &[&str] = &["install", "build", "build-tests"];
const WITH_LEAN: Crates = Crates::Broker(&["crates/testing/lean"]);
const WITH_HISTORY: Crates = Crates::Broker(&["crates/testing/history"]);

/// The default: a suite that runs the binary with its services.
pub const DEFAULTS: Suite = Suite {
    name: "",
    load: Load::Shared,
    when: When::Quick,
    after: &["install", "build"],
    crates: Crates::Programs(&[BINARY]),
    files: None,
    clients: &[],
    run: "",
};

/// A suite that uses no service.
const BROKER: Suite = Suite { crates: Crates::Broker(&[]), ..DEFAULTS };

/// Rust tests that need nothing else. They run as in `cargo test`, since nextest is a further tool.
const RUST_TESTS: Suite =
    Suite { when: When::Basic, after: &["build-integration"], crates: Crates::All, ..DEFAULTS };

/// A connector and a real server that is slow to install or to start.
const HEAVY_SERVER: Suite = Suite { when: When::Usually, after: WITH_TESTS, ..DEFAULTS };

/// All suites.
pub const SUITES: &[Suite] = &[
    Suite {
        name: "install",
        after: &[],
        crates: Crates::Programs(&[]),
        run: "conformance/lib/install nextest kafka kcat python go node java \
              applications valgrind linters postgresql && conformance/services/console/install && \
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
        run: "conformance/lib/install deny && cargo fetch --quiet --locked && cargo deny --offline \
              check bans licenses sources",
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
        run: "xtask/cargo-checked test --test processes -- --test-threads $(($(nproc) + 2)) --skip \
              gets_its_quota",
        ..RUST_TESTS
    },
    Suite {
        name: "integration",
        run: "xtask/cargo-checked test --no-fail-fast --test it -- --test-threads \
              $(($(nproc) + 2)) $skip_slow_tests",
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
        run: "xtask/cargo-checked test --no-fail-fast --lib --bins -- --test-threads $(($(nproc) + \
              2)) --skip the_workspace_passes_tidy",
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
        ..DEFAULTS
    },
    Suite {
        name: "planted-bugs",
        load: Load::Background,
        after: &["build-tests"],
        crates: Crates::Tests(&["crates/testing/sim"]),
        run: "xtask/cargo-checked test --test simulation planted",
        ..DEFAULTS
    },
    Suite {
        name: "sql-simulation",
        load: Load::Background,
        after: &["build-tests"],
        crates: Crates::Tests(&["crates/testing/pipelines"]),
        run: "xtask/cargo-checked test --test pipelines",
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
        name: "mysql-server",
        crates: Crates::Tests(&["crates/connectors/connector-mysql"]),
        run: "conformance/services/mysql/run connector mysql && \
              conformance/services/connectors/run mysql",
        ..HEAVY_SERVER
    },
    Suite {
        name: "mongodb-server",
        crates: Crates::Tests(&["crates/connectors/connector-mongodb"]),
        run: "conformance/services/connectors/run mongodb mongodb-suite",
        ..HEAVY_SERVER
    },
    Suite {
        name: "opensearch-server",
        load: Load::Heavy,
        crates: Crates::Programs(&["crates/connectors/connector-search"]),
        run: "conformance/services/connectors/run search",
        ..HEAVY_SERVER
    },
    Suite {
        name: "s3-server",
        crates: Crates::Programs(&["crates/connectors/connector-s3"]),
        run: "conformance/services/connectors/run s3",
        ..HEAVY_SERVER
    },
    Suite {
        name: "iceberg",
        crates: Crates::Programs(&["crates/connectors/connector-iceberg"]),
        run: "conformance/services/iceberg/run directory streams",
        ..HEAVY_SERVER
    },
    Suite {
        name: "instructions",
        crates: Crates::Programs(&["crates/testing/sim"]),
        when: When::Usually,
        after: WITH_TESTS,
        run: "bench/instructions/run",
        ..DEFAULTS
    },
    Suite {
        name: "conformance",
        run: "conformance/run headwater kcat confluent-kafka java tools franz-go sarama kafka-go \
              kafka-python aiokafka kafkajs platformatic crossing",
        ..BROKER
    },
    Suite {
        name: "native",
        after: WITH_TESTS,
        run: "conformance/run headwater native transactions",
        ..BROKER
    },
    // The artifacts that new users start with: test helpers, the container image and packages.
    Suite { name: "first-hour", run: "conformance/scenarios/testing/run", ..DEFAULTS },
    Suite { name: "container", run: "conformance/scenarios/container/run", ..DEFAULTS },
    Suite { name: "packages", run: "conformance/scenarios/packages/run", ..DEFAULTS },
    Suite { name: "stack", run: "conformance/scenarios/deployment/run stack", ..DEFAULTS },
    // Also runs the examples, and compares their output.
    Suite {
        name: "healthy",
        load: Load::Heavy,
        run: "conformance/scenarios/healthy/run",
        ..DEFAULTS
    },
    Suite {
        name: "chart",
        after: &["install"],
        crates: Crates::Programs(&[]),
        run: "conformance/scenarios/deployment/run chart",
        ..DEFAULTS
    },
    Suite { name: "command-line", run: "conformance/oracles/command-line/run headwater", ..BROKER },
    Suite {
        name: "command-line-files",
        load: Load::Alone,
        when: When::Usually,
        run: "conformance/oracles/command-line/run none",
        ..BROKER
    },
    Suite { name: "logins", run: "conformance/oracles/logins/run headwater", ..BROKER },
    Suite {
        name: "security",
        run: "conformance/scenarios/security/run headwater bearer delegation",
        ..BROKER
    },
    Suite {
        name: "kerberos",
        run: "conformance/scenarios/kerberos/run clients tickets",
        ..DEFAULTS
    },
    Suite {
        name: "client-metrics",
        run: "conformance/scenarios/client-metrics/run disabled librdkafka limit",
        ..DEFAULTS
    },
    Suite { name: "acls", run: "conformance/oracles/acls/run headwater", ..BROKER },
    // Runs the manual's commands verbatim, with a separate home directory and network.
    Suite { name: "docs", crates: Crates::All, run: "conformance/scenarios/docs/run", ..DEFAULTS },
    Suite { name: "flights", run: "conformance/scenarios/flights/run headwater", ..BROKER },
    Suite {
        name: "registry",
        run: "conformance/services/registry/run headwater serializers kills",
        ..DEFAULTS
    },
    Suite {
        name: "worker",
        run: "conformance/services/connect/run headwater rest client commands kills",
        ..DEFAULTS
    },
    Suite {
        name: "schemas",
        after: WITH_TESTS,
        run: "conformance/services/registry/run headwater interop commands validation",
        ..DEFAULTS
    },
    Suite {
        name: "sql",
        run: "conformance/services/sql/run headwater shell client differential",
        ..DEFAULTS
    },
    Suite { name: "postgres-port", run: "conformance/services/postgres-port/run", ..DEFAULTS },
    Suite {
        name: "sources-and-sinks",
        run: "conformance/services/sources-and-sinks/run postgresql domains entrances freshness \
              twice-postgresql application-postgresql application-mysql \
              transfers-postgresql secured guards collations-postgresql collations-mysql",
        ..DEFAULTS
    },
    Suite {
        name: "web",
        after: &["install"],
        crates: Crates::Programs(&["crates/services/console"]),
        run: "web/run check",
        ..DEFAULTS
    },
    Suite {
        name: "web-assets",
        after: &["web"],
        crates: Crates::Programs(&["crates/services/console"]),
        run: "web/run compare",
        ..DEFAULTS
    },
    Suite {
        name: "pipeline",
        load: Load::Heavy,
        when: When::Usually,
        // This seed kills a node and cuts one off, while the database and the store fail.
        run: "conformance/scenarios/pipeline/run 8 1 --short",
        ..DEFAULTS
    },
    Suite {
        name: "console-messages",
        load: Load::Heavy,
        run: "conformance/services/console/run headwater messages",
        ..DEFAULTS
    },
    Suite {
        name: "console-pages",
        load: Load::Heavy,
        run: "conformance/services/console/run headwater pages sql",
        ..DEFAULTS
    },
    Suite {
        name: "console-connectors",
        run: "conformance/services/console/run headwater connectors",
        ..DEFAULTS
    },
    Suite {
        name: "console-views",
        run: "conformance/services/console/run headwater views adoption",
        ..DEFAULTS
    },
    Suite {
        name: "console-sign-on",
        run: "conformance/services/console/run headwater sign-on recipes",
        ..DEFAULTS
    },
    Suite {
        name: "console-clusters",
        run: "conformance/services/console/run headwater secured outage",
        ..DEFAULTS
    },
    Suite {
        name: "streams",
        when: When::Usually,
        run: "conformance/scenarios/streams/run headwater exactly_once_v2",
        ..BROKER
    },
    // Compares random topologies with the test driver of Kafka Streams.
    Suite {
        name: "topology",
        after: WITH_TESTS,
        crates: Crates::Tests(&["crates/core/topology"]),
        run: "conformance/oracles/topology/run 200",
        ..DEFAULTS
    },
    Suite {
        name: "streams-library",
        after: WITH_TESTS,
        run: "ROUNDS=3 conformance/services/streams/run headwater",
        ..DEFAULTS
    },
    Suite {
        name: "streams-groups",
        when: When::Usually,
        run: "conformance/scenarios/streams/run headwater exactly_once_v2 streams",
        ..BROKER
    },
    // Kafka Streams and the Rust library continue each other's state.
    Suite {
        name: "streams-takeover",
        when: When::Usually,
        after: WITH_TESTS,
        crates: Crates::Programs(&[BINARY, "crates/testing/streams-bench"]),
        run: "STREAMS_BENCH=${CARGO_TARGET_DIR:-target}/checked/streams-bench \
              bench/streams/handover",
        ..DEFAULTS
    },
    Suite {
        name: "connect",
        load: Load::Heavy,
        when: When::Usually,
        run: "conformance/scenarios/connect/run headwater",
        ..BROKER
    },
    Suite {
        name: "groups",
        load: Load::Heavy,
        when: When::Usually,
        // One client that speaks both group protocols; `--full groups` has all nine.
        run: "conformance/scenarios/groups/run headwater java",
        ..BROKER
    },
    Suite {
        name: "queues",
        load: Load::Heavy,
        run: "conformance/scenarios/queues/run",
        ..DEFAULTS
    },
    Suite {
        name: "apply",
        run: "conformance/scenarios/apply/run generated && conformance/scenarios/apply/run database",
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
        run: "conformance/scenarios/errors/run headwater",
        ..DEFAULTS
    },
    Suite {
        name: "connectors",
        run: "conformance/services/connectors/run mariadb redis http salesforce mirror mirror-msk \
              registry",
        ..DEFAULTS
    },
    Suite {
        name: "disaster",
        run: "conformance/scenarios/copies/run clients && conformance/scenarios/copies/run partial \
              && conformance/scenarios/copies/run disaster",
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
        run: "conformance/services/jdbc/run crates example failures outbox-postgresql copy",
        ..DEFAULTS
    },
    Suite {
        name: "postgres",
        after: WITH_TESTS,
        crates: Crates::Tests(&["crates/connectors/connector-postgres"]),
        run: "conformance/services/postgres/run connector",
        ..DEFAULTS
    },
    Suite {
        name: "binlog",
        crates: Crates::Tests(&[BINARY, "crates/connectors/connector-mysql"]),
        after: WITH_TESTS,
        run: "conformance/services/mysql/run connector mariadb && conformance/services/mysql/run \
              events mariadb",
        ..DEFAULTS
    },
    Suite {
        name: "round-trip",
        // These seeds have every feature but the routers. Seed 13 combines the sink's
        // ExtractNewRecordState with compaction and TRUNCATE.
        run: "conformance/services/round-trip/run postgresql --from 2 --seeds 2 --planted \
              --repairs locks archive expired resets sums cancelled pruned failover && \
              conformance/services/round-trip/run mariadb --from 13 --seeds 1 --repairs locks",
        ..DEFAULTS
    },
    Suite {
        name: "debezium",
        run: "conformance/services/postgres/run events && conformance/services/postgres/run outages",
        ..DEFAULTS
    },
    Suite {
        name: "provisioning",
        run: "conformance/services/provisioning/run postgresql \
              unsuitable_tables_are_refused_and_never_published \
              only_the_owning_cluster_removes_the_slot_and_the_publication \
              a_sink_writes_and_drops_only_its_own_table",
        ..DEFAULTS
    },
    Suite { name: "quorum", run: "conformance/oracles/quorum/run", ..BROKER },
    Suite {
        name: "mixed",
        crates: WITH_HISTORY,
        run: "conformance/scenarios/mixed/run headwater sample",
        ..DEFAULTS
    },
    Suite {
        name: "nemesis",
        crates: WITH_HISTORY,
        run: "FAULTS=5 conformance/scenarios/mixed/run headwater nemesis",
        ..DEFAULTS
    },
    Suite {
        name: "hostile",
        load: Load::Alone,
        crates: Crates::Broker(&["crates/testing/hostile"]),
        run: "conformance/scenarios/hostile/run 5000",
        ..DEFAULTS
    },
    Suite {
        name: "crowd",
        load: Load::Alone,
        crates: WITH_LEAN,
        run: "conformance/scenarios/crowd/run 500 50",
        ..DEFAULTS
    },
    Suite {
        name: "kills",
        crates: WITH_LEAN,
        run: "conformance/scenarios/kills/run headwater $([ $quick ] && echo 5 || echo 30)",
        ..DEFAULTS
    },
    Suite {
        name: "handover",
        run: "conformance/scenarios/handover/run standalone $([ $quick ] || echo static live)",
        ..BROKER
    },
    Suite { name: "tiered-readers", run: "conformance/scenarios/tiered/run readers", ..DEFAULTS },
    Suite { name: "tiered-s3", run: "conformance/scenarios/tiered/run s3", ..DEFAULTS },
    Suite {
        name: "tiered-handover",
        when: When::Usually,
        run: "conformance/scenarios/tiered/run handover",
        ..BROKER
    },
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
