//! The table of suites, with a file for each subject. A new suite is a row, and a run with many more
//! cases is an area of that row.

mod broker;
mod clusters;
mod connectors;
mod console;
mod controls;
mod packages;
mod rust;
mod security;
mod sql;
mod streams;

use std::sync::LazyLock;

use super::{BINARY, Crates, Load, Suite, When};

/// All suites, each after its prerequisites.
pub static SUITES: LazyLock<Vec<Suite>> = LazyLock::new(|| {
    [
        rust::ROWS,
        sql::ROWS,
        broker::ROWS,
        packages::ROWS,
        connectors::ROWS,
        console::ROWS,
        clusters::ROWS,
        security::ROWS,
        streams::ROWS,
        controls::ROWS,
    ]
    .concat()
});

/// The default: a suite that runs the binary with its services.
pub const DEFAULTS: Suite = Suite {
    name: "",
    load: Load::Shared,
    when: When::Quick,
    after: &["install", "build"],
    crates: Crates::Programs(&[BINARY]),
    subjects: &[],
    files: None,
    clients: &[],
    run: "",
    full: &[],
};

/// A suite that uses no service.
const BROKER: Suite = Suite { crates: Crates::Broker(&[]), ..DEFAULTS };

/// Rust tests that need nothing else. They run as in `cargo test`, since nextest is a further tool.
const RUST_TESTS: Suite =
    Suite { when: When::Basic, after: &["build-integration"], crates: Crates::All, ..DEFAULTS };

/// A connector and a real server that is slow to install or to start.
const HEAVY_SERVER: Suite = Suite { when: When::Usually, after: WITH_TESTS, ..DEFAULTS };

/// For suites that run test programs or call cargo, which would wait for the lock on the build
/// directory.
const WITH_TESTS: &[&str] = &["install", "build", "build-tests"];
const WITH_LEAN: Crates = Crates::Broker(&["crates/testing/lean"]);
const WITH_HISTORY: Crates = Crates::Broker(&["crates/testing/history"]);

const RELEASE: &str = "cargo build --quiet --release -p headwater -p headwater-lean -p \
                       headwater-hostile -p headwater-history --features headwater/all-connectors";

const CHECKED: &str = "xtask/cargo-checked build --quiet --examples --tests";

/// Building this test target selects the features of `./test --all`, and also builds the binary.
const SIMULATION: &str = "xtask/cargo-checked build --quiet --test simulation";
