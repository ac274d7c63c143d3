//! The areas of `./test --full`. A new area is a row.

mod ecosystem;
mod fuzz;
mod pipeline;
mod security;
mod simulation;
mod sources;
mod streams;

use super::{Area, Parts};

const RELEASE: &str = "cargo build --quiet --release -p headwater -p headwater-lean -p \
                       headwater-hostile -p headwater-history --features headwater/all-connectors";

const CHECKED: &str = "xtask/cargo-checked build --quiet --examples --tests";

/// Building this test target selects the features of `./test --all`, and also builds the binary.
const SIMULATION: &str = "xtask/cargo-checked build --quiet --test simulation";

pub(super) const AREAS: &[Area] = &[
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
    fuzz::PARSERS,
    Area {
        name: "install",
        what: "cargo install --git of this checkout: its time and size, and its demo in another \
               directory",
        build: &[],
        parts: Parts::Whole { minutes: 120, run: "conformance/scenarios/packages/from-git" },
    },
    Area {
        name: "portable",
        what: "the unit and process tests with the portable system calls, which macOS uses",
        build: &[CHECKED],
        parts: Parts::Named {
            names: &["all"],
            run: "export HEADWATER_TEST_PORTABLE=1; xtask/cargo-checked nextest -E 'not \
                  (binary(simulation) | test(gets_its_quota))' && xtask/cargo-checked ignored \
                  'needs user namespaces'",
        },
    },
    Area {
        name: "repeat",
        what: "the changed Rust tests, twenty times under CPU load",
        build: &[CHECKED],
        parts: Parts::Named { names: &["changed"], run: "xtask/repeat-tests" },
    },
    Area {
        name: "platforms",
        what: "a type check for macOS, and the tour on arm64 under qemu; both need a cross toolchain",
        build: &[],
        parts: Parts::Named {
            names: &["macos", "arm64"],
            run: "conformance/scenarios/platforms/$part",
        },
    },
    Area {
        name: "manual",
        what: "the generated reference pages, the site, the release workflow, the PostgreSQL \
               guide, and the examples of views in PostgreSQL; needs mdbook and actionlint",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["all"],
            run: "conformance/scenarios/docs/reference.py --check && packaging/manual_site.py && \
                  actionlint && conformance/lib/install postgresql && \
                  conformance/scenarios/docs/run --postgresql && \
                  conformance/scenarios/docs/run docs/process/postgresql-to-sink.md \
                  docs/process/slow-query.md",
        },
    },
    Area {
        name: "tasks",
        what: "the thirty everyday tasks on a node and through each node of a secured cluster, on \
               topics of Java and of librdkafka",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["java", "librdkafka"],
            run: "for node in node 1 2 3; do conformance/scenarios/docs/run --tasks $node $part || exit; done",
        },
    },
    Area {
        name: "memory",
        what: "the readers of records within 1 GiB, on a topic that decompresses to 3.4 GB",
        build: &[RELEASE],
        parts: Parts::Named { names: &["readers"], run: "conformance/scenarios/memory/run" },
    },
    Area {
        name: "features",
        what: "Connect and the demo without the optional connectors, as the default install has them",
        build: &[
            "cargo build --quiet --release",
            "cargo test --quiet -p headwater-connect --lib --no-run",
        ],
        parts: Parts::Named {
            names: &["default"],
            run: "cargo test --quiet -p headwater-connect --lib && PATH=$(realpath \
                  ${CARGO_TARGET_DIR:-target}/release):$PATH conformance/scenarios/packages/demo",
        },
    },
    Area {
        name: "topologies",
        what: "random stream topologies beside the test driver of Kafka Streams, record by record",
        build: &[CHECKED],
        parts: Parts::Counted {
            total: 20_000,
            count: 2000,
            run: "conformance/oracles/topology/run $count $from",
        },
    },
    security::STRANGERS,
    security::SECURITY,
    security::KERBEROS,
    ecosystem::CLIENT_METRICS,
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
        name: "ksql",
        what: "ksqlDB's own query tests, from the checkout that HEADWATER_KSQL_CHECKOUT names",
        build: &["cargo test --quiet -p headwater-sql --test it --no-run"],
        parts: Parts::Named {
            names: &["queries"],
            run: "cargo test --quiet -p headwater-sql --test it yardstick -- --ignored --nocapture",
        },
    },
    Area {
        name: "handover",
        what: "directories of Apache Kafka with all its default features, open transactions, a \
               crash, old formats",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["full", "refusal", "pending", "crashed", "old"],
            run: "conformance/scenarios/handover/run $part",
        },
    },
    Area {
        name: "sequences",
        what: "2,000 new librdkafka producers with 20 ms of latency through leader elections, \
               and producers whose state has expired",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["elections-1", "elections-2", "elections-3", "elections-4", "expiry"],
            run: "conformance/scenarios/sequences/run ${part%-*} 500",
        },
    },
    Area {
        name: "deployment",
        what: "the compose file and the Helm chart in namespaces under load: rolling restarts, a \
               lost volume, scaling, a frozen node",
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
    },
    Area {
        name: "groups",
        what: "members of groups in all nine clients",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["headwater"],
            run: "conformance/scenarios/groups/run $part",
        },
    },
    Area {
        name: "connectors",
        what: "200,000 records through each further connector, while the worker and its server are \
               killed",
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
        name: "round-trip",
        what: "200 seeds of tables, changes, DDL and faults through change capture and the JDBC \
               sink, compared with the source database",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["postgresql", "postgresql-18", "mariadb", "mysql"],
            run: "conformance/services/round-trip/run $part --seeds 50 --planted --repairs",
        },
    },
    Area {
        name: "replay",
        what: "the migration histories of three public applications through change capture and the \
               JDBC sink, compared with the source database after each migration",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["json", "avro", "sql"],
            run: "conformance/services/replay/run $part all",
        },
    },
    Area {
        name: "provisioning",
        what: "the connectors that SQL's sources and sinks generate, on each database",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["postgresql", "mariadb", "mysql"],
            run: "conformance/services/provisioning/run $part",
        },
    },
    Area {
        name: "jdbc",
        what: "100,000 outbox events and a copy of a million rows, while relays, workers, broker \
               and databases are killed",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["outbox-postgresql", "outbox-mariadb", "copy", "standby", "frozen"],
            run: "conformance/services/jdbc/run --events 100000 --rows 1000000 --faults 3 $part",
        },
    },
    Area {
        name: "errors",
        what: "a redrive of 100,000 letters, the examples of error handling, and Spring Kafka \
               beside the listener; ours and the reference",
        build: &[RELEASE, CHECKED],
        parts: Parts::Named {
            names: &["headwater", "apache"],
            run: "LETTERS=100000 conformance/scenarios/errors/run $part redrive examples spring",
        },
    },
    Area {
        name: "queues",
        what: "Java share consumers that are killed while brokers fail",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["1", "2"],
            run: "conformance/scenarios/queues/run 60 $part",
        },
    },
    Area {
        name: "registry",
        what: "Schema Registry: Confluent's serializers in three languages, 30 kills of its leader \
               and its broker, and the same checks in front of Apache Kafka",
        build: &[RELEASE, CHECKED],
        parts: Parts::Named {
            names: &["headwater", "apache"],
            run: "ALL_PEERS=1 KILLS=$([ $part = apache ] && echo 4 || echo 30) \
                  conformance/services/registry/run $part",
        },
    },
    Area {
        name: "worker",
        what: "Connect workers are killed in front of brokers of either kind; connectors go to \
               Kafka's worker and back",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["headwater", "apache"],
            run: "KILLS=12 conformance/services/connect/run $part",
        },
    },
    Area {
        name: "sql",
        what: "SQL: queries about the flights beside PostgreSQL, and exact tables while servers \
               and the broker are killed; also in front of Apache Kafka",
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
            run: "FIRST_SEED=$((from + 1)) SEEDS=$count QUESTIONS=46 conformance/services/sql/run \
                  headwater differential",
        },
    },
    Area {
        name: "sql-views",
        what: "generated views beside PostgreSQL while servers and the broker are killed",
        build: &[RELEASE],
        parts: Parts::Counted {
            total: 200,
            count: 100,
            run: "FIRST_SEED=$((from + 1)) SEEDS=$count conformance/services/sql/run headwater \
                  views",
        },
    },
    streams::SQL_VIEWS_SIMULATED,
    streams::SQL_LOST_NODES,
    sources::DATABASES,
    sources::ICEBERG,
    streams::SQL_PIPELINES,
    streams::SQL_PIPELINES_ON_NODES,
    streams::LIBRARY,
    streams::SIMULATION,
    pipeline::SEEDS,
    pipeline::LONG,
    Area {
        name: "console",
        what: "the console in Chromium: a million records and 10,000 topics, the pipeline under a \
               base path, the tour's failures, and its pages in front of Apache Kafka",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["large", "pipeline", "failures", "clients", "apache"],
            run: "conformance/services/console/run $([ $part = apache ] && echo apache messages \
                  pages || echo headwater $part)",
        },
    },
    security::SIGN_ON,
    Area {
        name: "tour",
        what: "the tour on three secured nodes, while each is killed in turn",
        build: &[RELEASE],
        parts: Parts::Named { names: &["secured"], run: "conformance/scenarios/tour/run" },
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
    Area {
        name: "mysql",
        what: "change capture from MySQL: the connector's own tests, its events beside Debezium's, \
               and a takeover from Debezium",
        build: &[RELEASE, CHECKED],
        parts: Parts::Named {
            names: &["connector", "events", "takeover"],
            run: "conformance/services/mysql/run $part mysql",
        },
    },
    Area {
        name: "debezium",
        what: "a PostgreSQL connector goes from Debezium on the Java worker to ours and back, \
               twice, while rows are written",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["handover"],
            run: "conformance/services/postgres/run $part",
        },
    },
    Area {
        name: "disaster",
        what: "a platform with 30 transactional producers is backed up under load, destroyed and \
               restored",
        build: &[RELEASE],
        parts: Parts::Counted {
            total: 50,
            count: 10,
            run: "conformance/scenarios/copies/run disaster $from $count 30",
        },
    },
    Area {
        name: "disaster-cluster",
        what: "the disaster on three nodes, with kills during the backups and after the restore",
        build: &[RELEASE],
        parts: Parts::Counted {
            total: 10,
            count: 5,
            run: "conformance/scenarios/copies/run disaster $from $count 3 3",
        },
    },
    Area {
        name: "restore",
        what: "an index, a bucket, a replication slot and claim_offset that are ahead of a \
               restored backup",
        build: &[RELEASE, CHECKED],
        parts: Parts::Named {
            names: &["restore"],
            run: "conformance/services/connectors/run $part",
        },
    },
    Area {
        name: "migration",
        what: "an exact mirror and its switch-over from Apache Kafka, under load and with kills",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["reference", "3.9.1"],
            run: "conformance/scenarios/copies/run migration $part",
        },
    },
    Area {
        name: "tiered-mixed",
        what: "followers of Headwater and of Apache Kafka start from each other's remote segments",
        build: &[RELEASE],
        parts: Parts::Named { names: &["mixed"], run: "conformance/scenarios/tiered/run $part" },
    },
    Area {
        name: "apply",
        what: "generated definitions, applied to Headwater and to Apache Kafka; the delete \
               protection in a cluster of both",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["generated", "mixed"],
            run: "conformance/scenarios/apply/run $part 100 100",
        },
    },
    Area {
        name: "operations",
        what: "balancing, a restart, the doctor, backup and restore on four brokers of either \
               kind, under load from librdkafka",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["headwater", "apache"],
            run: "conformance/scenarios/operations/run $part",
        },
    },
    Area {
        name: "upgrade",
        what: "the commands of earlier releases' manuals run on this build; three nodes of an \
               earlier release are upgraded one by one under load from librdkafka, and downgraded; \
               this build continues a release's source, views and sinks",
        build: &[
            RELEASE,
            "conformance/scenarios/rolling/release a1b9409",
            "conformance/scenarios/rolling/release 2863c89",
            "conformance/scenarios/rolling/release b3ce84b",
            "conformance/scenarios/rolling/release e435415",
            "conformance/scenarios/rolling/release ec0ba18",
        ],
        parts: Parts::Named {
            names: &[
                "manual-a1b9409",
                "start-a1b9409",
                "server-a1b9409",
                "manual-2863c89",
                "start-2863c89",
                "server-2863c89",
                "pipeline-2863c89",
                "apply-2863c89",
                "manual-b3ce84b",
                "start-b3ce84b",
                "server-b3ce84b",
                "manual-e435415",
                "start-e435415",
                "server-e435415",
                "manual-ec0ba18",
                "start-ec0ba18",
                "server-ec0ba18",
                "start-e51ce38",
                "server-e51ce38",
            ],
            run: "case $part in manual-*) conformance/scenarios/docs/run --release ${part#*-} ;; \
                  pipeline-*) RELEASE=${part#*-} \
                  conformance/services/sources-and-sinks/run released ;; \
                  apply-*) RELEASE=${part#*-} conformance/scenarios/apply/run released ;; \
                  *) conformance/scenarios/rolling/run upgrade ${part/-/ } ;; esac",
        },
    },
    security::SECURING,
    Area {
        name: "recover",
        what: "a quorum is rebuilt from one of three killed nodes, while clients of librdkafka \
               keep running",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["start", "server"],
            run: "conformance/scenarios/rolling/run recover $part",
        },
    },
    Area {
        name: "scale",
        what: "100 brokers with 3,000 partitions; ten minutes of saturated CPUs, with slow syncs and \
               with the services on distant nodes",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["brokers-100", "overload-600", "services-600"],
            run: "TIMES=1 conformance/scenarios/scale/run ${part/-/ }",
        },
    },
    Area {
        name: "crowd",
        what: "10,000 groups, and one of 1,000 members",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["10000"],
            run: "conformance/scenarios/crowd/run $part 1000",
        },
    },
    simulation::SEEDS,
    simulation::CLUSTERS,
    simulation::TIERED_CLUSTERS,
    simulation::TIERED_HAZARDS,
    simulation::AGED,
    simulation::JOURNAL,
    simulation::SHARES,
    simulation::EXACT_MIRROR,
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
        name: "journal-guard",
        what: "Apache Kafka and release 0.3.0 refuse a log directory that needs its journal",
        build: &[RELEASE, "conformance/scenarios/rolling/release b3ce84b"],
        parts: Parts::Named {
            names: &["4.3", "4.4"],
            run: "KAFKA_RELEASE=$part conformance/scenarios/mixed/run headwater journal \
                  journal-apart",
        },
    },
    Area {
        name: "kafka-4.4",
        what: "a cluster of Apache Kafka 4.4 with its default levels: joined, replaced under load, \
               and given back",
        build: &[RELEASE],
        parts: Parts::Named {
            names: &["sample", "exchange", "exchange-static"],
            run: "KAFKA_RELEASE=4.4 conformance/scenarios/mixed/run headwater $part",
        },
    },
    Area {
        name: "failovers",
        what: "our broker beside two of Apache Kafka: killed, stopped, frozen and cut off under load",
        build: &[RELEASE],
        parts: Parts::Counted {
            total: 100,
            count: 25,
            run: "FROM=$from FAULTS=$count conformance/scenarios/mixed/run headwater failovers",
        },
    },
    Area {
        name: "controls",
        what: "the clusters' faults and the history of transactions with Apache Kafka in our place",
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
    },
    Area {
        name: "nemesis",
        what: "the same with three nodes of ours that are brokers and controllers",
        build: &[RELEASE],
        parts: Parts::Counted {
            total: 200,
            count: 50,
            run: "FROM=$from FAULTS=$count conformance/scenarios/mixed/run headwater nemesis",
        },
    },
    ecosystem::ECOSYSTEM,
    ecosystem::ALERTS,
    security::X509_LIMBO,
    ecosystem::OWN_TESTS,
    ecosystem::OWN_MIXED,
    ecosystem::SUITES,
];
