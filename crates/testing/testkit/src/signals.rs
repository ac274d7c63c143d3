//! Sends signals to the processes that a test has started.

use std::process::Command;

/// A command that takes the arguments of `kill`. It runs the built-in of Bash, because a minimal
/// system has no `kill` program.
#[must_use]
pub fn kill_command() -> Command {
    let mut command = Command::new("bash");
    command.args(["-c", "kill \"$@\"", "kill"]);
    command
}
