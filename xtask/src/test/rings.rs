//! The rings of `./test`, in the order in which they may begin. A new ring is a row.

/// What a ring asks of the machine, in hundredths of a core.
///
/// What waits most of its time runs beside others; what measures waiting times has the machine for itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Load {
    /// All cores, and nothing beside it.
    Alone,
    /// This much, on average.
    Cores(u32),
}

/// When a ring runs without being named.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// In every run.
    Always,
    /// Not with `--quick`.
    Usually,
}

/// One ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ring {
    /// Its name in reports and on the command line.
    pub name: &'static str,
    /// What it should take on two free cores; more is marked, four times as much ends it.
    pub budget_s: u64,
    /// What it asks of the machine.
    pub load: Load,
    /// When it runs.
    pub when: When,
    /// Rings that have to be over first, if they run at all.
    pub after: &'static [&'static str],
    /// Whether a failure may come from other people's programs or a busy machine: then it runs once more, and what passes only then is
    /// reported as unsteady. Where a failure may be a lost record there is no second chance.
    pub again: bool,
    /// Set where the result depends on nothing but these files, as with runs against Apache Kafka: it runs again when one of them is
    /// edited. Files and folders below `conformance/`, beside what they use of `lib/`; from the root with a slash before them.
    pub files: Option<&'static [&'static str]>,
    /// With `files`: clients that are checked one by one, so that an edit of one does not repeat the others.
    pub clients: &'static [Client],
    /// A line for bash, run in the root of the repository. `$quick` is 1 with `--quick`, else empty; `$clients` are those of `clients`
    /// that have to run.
    pub run: &'static str,
}

/// A client's directory in `conformance/clients/`, and the other directories there that its checks use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Client(pub &'static str, pub &'static [&'static str]);

/// What most rings have: one core, behind the builds.
pub const RING: Ring = Ring {
    name: "",
    budget_s: 60,
    load: Load::Cores(100),
    when: When::Always,
    after: &["install", "build"],
    again: false,
    files: None,
    clients: &[],
    run: "",
};

/// Other people's clients, those that take long first.
const CLIENTS: &[Client] = &[
    Client("crossing", EXCHANGING),
    Client("java", &[]),
    Client("confluent-kafka", &[]),
    Client("tools", &["java"]),
    Client("kcat", &[]),
    Client("franz-go", &[]),
    Client("sarama", &[]),
    Client("kafka-go", &[]),
    Client("kafka-python", &[]),
    Client("aiokafka", &[]),
    Client("kafkajs", &[]),
    Client("platformatic", &[]),
];

/// Clients that read what others have written.
const EXCHANGING: &[&str] = &[
    "aiokafka",
    "confluent-kafka",
    "franz-go",
    "java",
    "kafka-go",
    "kafka-python",
    "kafkajs",
    "kcat",
    "platformatic",
    "sarama",
];

/// Clients whose processes are members of groups.
const MEMBERS: &[Client] = &[
    Client("aiokafka", &[]),
    Client("confluent-kafka", &[]),
    Client("franz-go", &[]),
    Client("java", &[]),
    Client("kafka-go", &[]),
    Client("kafka-python", &[]),
    Client("kafkajs", &[]),
    Client("platformatic", &[]),
    Client("sarama", &[]),
];

/// All rings.
pub const RINGS: &[Ring] = &[
    Ring {
        name: "install",
        budget_s: 420,
        load: Load::Cores(50),
        after: &[],
        again: true,
        run: "conformance/lib/install kafka kcat python go monitoring node java applications valgrind linters",
        ..RING
    },
    Ring {
        name: "build",
        budget_s: 300,
        load: Load::Cores(150),
        after: &[],
        // The README's first command has to find its binary among several.
        run: "cargo build --quiet --release -p headwater -p headwater-lean -p headwater-hostile -p headwater-history && \
              cargo run --quiet --release -- --version",
        ..RING
    },
    Ring {
        name: "deny",
        budget_s: 300,
        when: When::Usually,
        after: &["install", "build"],
        files: Some(&["/Cargo.lock", "/deny.toml"]),
        // The advisory database is a git repository that not every machine reaches; what the crates' own data tell is checked here.
        // It looks at the crates of every platform, also those that no build here has fetched.
        run: "conformance/lib/install deny && cargo fetch --quiet --locked && cargo deny --offline check bans licenses sources",
        ..RING
    },
    Ring {
        name: "lint",
        budget_s: 200,
        load: Load::Cores(150),
        after: &["build"],
        run: "cargo fmt --all --check && cargo clippy --quiet --workspace --all-targets -- -D warnings",
        ..RING
    },
    Ring { name: "lint-others", after: &["install"], run: "conformance/lint/run", ..RING },
    Ring {
        name: "unit",
        budget_s: 480,
        load: Load::Cores(150),
        after: &["install", "lint"],
        again: true,
        // The names divide the tests between the rings: what compares with the reference has `reference` in its path.
        run: "cargo test --quiet --workspace --exclude headwater-sim --no-fail-fast -- --skip reference",
        ..RING
    },
    Ring {
        name: "reference",
        budget_s: 240,
        load: Load::Cores(150),
        after: &["unit"],
        again: true,
        run: "cargo test --quiet --workspace --exclude headwater-sim --no-fail-fast -- reference",
        ..RING
    },
    Ring {
        name: "simulation",
        budget_s: 240,
        load: Load::Cores(150),
        after: &["build"],
        // Optimized, ten times as many seeds fit into the time; all but this crate is built for the programs already.
        run: "cargo test --quiet --release -p headwater-sim --no-fail-fast",
        ..RING
    },
    Ring {
        name: "instructions",
        budget_s: 150,
        when: When::Usually,
        after: &["install", "unit"],
        run: "bench/instructions/run",
        ..RING
    },
    Ring {
        name: "conformance",
        budget_s: 400,
        load: Load::Cores(50),
        again: true,
        run: "conformance/run headwater kcat confluent-kafka java tools franz-go sarama kafka-go kafka-python aiokafka \
              kafkajs platformatic crossing",
        ..RING
    },
    Ring {
        name: "native",
        budget_s: 240,
        load: Load::Cores(50),
        after: &["install", "build", "unit"],
        again: true,
        run: "conformance/run headwater native transactions",
        ..RING
    },
    Ring {
        name: "first-hour",
        budget_s: 120,
        load: Load::Cores(50),
        after: &["install", "build"],
        // What a newcomer copies and where he puts the program: helpers for tests, and the container image.
        run: "conformance/scenarios/testing/run && conformance/scenarios/container/run && conformance/scenarios/packages/run",
        ..RING
    },
    Ring {
        name: "command-line",
        budget_s: 300,
        load: Load::Cores(50),
        again: true,
        run: "conformance/oracles/command-line/run headwater",
        ..RING
    },
    Ring {
        name: "command-line-files",
        budget_s: 240,
        load: Load::Alone,
        again: true,
        run: "conformance/oracles/command-line/run none",
        ..RING
    },
    Ring {
        name: "logins",
        budget_s: 90,
        load: Load::Cores(50),
        again: true,
        run: "conformance/oracles/logins/run headwater",
        ..RING
    },
    Ring {
        name: "security",
        budget_s: 90,
        again: true,
        run: "conformance/scenarios/security/run headwater bearer delegation",
        ..RING
    },
    Ring { name: "acls", budget_s: 90, again: true, run: "conformance/oracles/acls/run headwater", ..RING },
    // The pages' commands as they stand, in a home and a network of their own.
    Ring { name: "docs", run: "conformance/scenarios/docs/run", ..RING },
    Ring { name: "flights", budget_s: 60, run: "conformance/scenarios/flights/run headwater", ..RING },
    Ring {
        name: "streams",
        budget_s: 150,
        load: Load::Cores(50),
        when: When::Usually,
        again: true,
        run: "conformance/scenarios/streams/run headwater exactly_once_v2",
        ..RING
    },
    Ring {
        name: "connect",
        budget_s: 150,
        load: Load::Cores(50),
        when: When::Usually,
        again: true,
        run: "conformance/scenarios/connect/run headwater",
        ..RING
    },
    Ring {
        name: "groups",
        budget_s: 400,
        load: Load::Cores(50),
        when: When::Usually,
        again: true,
        run: "conformance/scenarios/groups/run headwater",
        ..RING
    },
    Ring { name: "quorum", budget_s: 180, again: true, run: "conformance/oracles/quorum/run", ..RING },
    Ring {
        name: "mixed",
        budget_s: 70,
        again: true,
        run: "conformance/scenarios/mixed/run headwater sample",
        ..RING
    },
    Ring {
        name: "failovers",
        budget_s: 150,
        load: Load::Cores(70),
        run: "conformance/scenarios/mixed/run headwater failovers",
        ..RING
    },
    Ring {
        name: "nemesis",
        load: Load::Cores(40),
        run: "FAULTS=5 conformance/scenarios/mixed/run headwater nemesis",
        ..RING
    },
    Ring {
        name: "hostile",
        budget_s: 300,
        load: Load::Alone,
        again: true,
        run: "conformance/scenarios/hostile/run $([ $quick ] && echo 5000 || echo 50000)",
        ..RING
    },
    Ring {
        name: "crowd",
        budget_s: 120,
        load: Load::Alone,
        again: true,
        run: "if [ $quick ]; then conformance/scenarios/crowd/run 500 50; else conformance/scenarios/crowd/run 2000 200; fi",
        ..RING
    },
    Ring {
        name: "kills",
        budget_s: 240,
        run: "conformance/scenarios/kills/run headwater $([ $quick ] && echo 5 || echo 50)",
        ..RING
    },
    Ring {
        name: "kills-policies",
        budget_s: 120,
        run: "conformance/scenarios/kills/run headwater $([ $quick ] && echo 3 || echo 10) policies",
        ..RING
    },
    Ring {
        name: "soak",
        budget_s: 120,
        load: Load::Cores(50),
        after: &["install", "build", "unit"],
        run: "conformance/clients/native/soak headwater $([ $quick ] && echo 15 || echo 40)",
        ..RING
    },
    Ring {
        name: "handover",
        budget_s: 240,
        load: Load::Cores(50),
        again: true,
        run: "conformance/scenarios/handover/run standalone $([ $quick ] || echo static refusal)",
        ..RING
    },
    Ring {
        name: "handover-crashed",
        budget_s: 200,
        load: Load::Cores(50),
        when: When::Usually,
        again: true,
        run: "conformance/scenarios/handover/run crashed old",
        ..RING
    },
    Ring {
        name: "control",
        budget_s: 480,
        load: Load::Cores(50),
        when: When::Usually,
        after: &["install"],
        again: true,
        files: Some(&["run"]),
        clients: CLIENTS,
        run: "conformance/run apache $clients",
    },
    Ring {
        name: "control-logins",
        budget_s: 120,
        when: When::Usually,
        after: &["install"],
        again: true,
        files: Some(&["oracles/logins"]),
        run: "conformance/oracles/logins/run apache",
        ..RING
    },
    Ring {
        name: "control-acls",
        budget_s: 180,
        when: When::Usually,
        after: &["install"],
        again: true,
        files: Some(&["oracles/acls"]),
        run: "conformance/oracles/acls/run apache",
        ..RING
    },
    Ring {
        name: "control-streams",
        budget_s: 150,
        load: Load::Cores(50),
        when: When::Usually,
        after: &["install"],
        again: true,
        files: Some(&["scenarios/streams"]),
        run: "conformance/scenarios/streams/run apache exactly_once_v2",
        ..RING
    },
    Ring {
        name: "control-connect",
        budget_s: 150,
        load: Load::Cores(50),
        when: When::Usually,
        after: &["install"],
        again: true,
        files: Some(&["scenarios/connect"]),
        run: "conformance/scenarios/connect/run apache",
        ..RING
    },
    Ring {
        name: "control-groups",
        budget_s: 400,
        load: Load::Cores(50),
        when: When::Usually,
        after: &["install"],
        again: true,
        files: Some(&["scenarios/groups"]),
        clients: MEMBERS,
        run: "conformance/scenarios/groups/run apache $clients",
    },
    Ring {
        name: "control-flights",
        budget_s: 120,
        when: When::Usually,
        after: &["install"],
        again: true,
        files: Some(&["scenarios/flights", "clients/franz-go"]),
        run: "conformance/scenarios/flights/run apache",
        ..RING
    },
    Ring {
        name: "control-scripts",
        budget_s: 60,
        when: When::Usually,
        after: &["install"],
        again: true,
        files: Some(&["oracles/controller"]),
        run: "conformance/oracles/controller/run",
        ..RING
    },
    Ring {
        name: "control-mixed",
        budget_s: 180,
        when: When::Usually,
        // Our client is among the load, and judges.
        after: &["install", "build"],
        again: true,
        files: Some(&["scenarios/mixed"]),
        run: "FAULTS=4 conformance/scenarios/mixed/run apache sample failovers",
        ..RING
    },
    Ring {
        name: "control-kills",
        budget_s: 300,
        when: When::Usually,
        // The load generator reads what is there in the end.
        after: &["install", "build"],
        again: true,
        files: Some(&["scenarios/kills"]),
        run: "conformance/scenarios/kills/run apache 3",
        ..RING
    },
];

/// The rings' names.
pub fn listed() -> String {
    let names: Vec<&str> = RINGS.iter().map(|ring| ring.name).collect();
    format!("rings: {}", names.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rings_follow_rings_that_exist_and_stand_before_them() {
        for (at, ring) in RINGS.iter().enumerate() {
            for name in ring.after {
                assert!(RINGS[..at].iter().any(|other| other.name == *name), "{} after {name}", ring.name);
            }
            assert!(RINGS[..at].iter().all(|other| other.name != ring.name), "{} twice", ring.name);
        }
    }
}
