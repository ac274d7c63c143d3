//! Scripts for the state machines. A line that begins with `> ` is a command, and the lines after
//! it are its expected output. `UPDATE=1 cargo test` records the current output.

use std::path::Path;

use headwater_testkit::script::{self, Format};

/// Runs the test script `testdata/NAME` and compares its output with the expected output. In update
/// mode, rewrites the expected output instead.
pub fn check(name: &str, mut command: impl FnMut(&[&str]) -> Vec<String>) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata").join(name);
    script::check(&path, Format::Prompt, |line| {
        command(&line.split_whitespace().collect::<Vec<_>>())
    });
}
