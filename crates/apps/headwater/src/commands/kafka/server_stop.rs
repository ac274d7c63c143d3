//! `kafka-server-stop [--process-role=ROLES] [--node-id=ID]` (`bin/kafka-server-stop.sh`): sends a
//! signal, by default SIGTERM, to the nodes that `kafka-server-start` started. It does not wait for
//! their graceful shutdown.
//!
//! Differences from Kafka: nodes are found by their run files, not in the process list, so their
//! directory does not matter; and with an unknown option no node is stopped.

use std::process::Command;

use headwater_tools::console::Console;

use crate::nodes::{self, Running};

/// The start command of the nodes that `kafka-server-stop` stops. Nodes started in other ways keep
/// running.
const STARTER: &str = "kafka-server-start";
const USAGE: &str = "USAGE: kafka-server-stop [--process-role=ROLES] [--node-id=ID]

Stops the nodes that kafka-server-start started, all of them without an option. SIGNAL names another signal than TERM.
`headwater stop` stops one that was started otherwise.";

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    if arguments.iter().any(|word| word == "--help" || word == "-h") {
        console.line(USAGE);
        return 0;
    }

    // Accept positional arguments: many scripts pass a configuration file, which Kafka's tool
    // ignores.
    let known = |word: &&String| {
        !word.starts_with('-')
            || ["--process-role=", "--node-id="].iter().any(|name| word.starts_with(name))
    };
    if let Some(word) = arguments.iter().find(|word| !known(word)) {
        console.error_line(format!("{word} is not an option: nothing was stopped.\n\n{USAGE}"));
        return 1;
    }

    let value = |option: &str| {
        arguments
            .iter()
            .find_map(|word| word.strip_prefix(option))
            .filter(|value| !value.is_empty())
    };
    let (roles, id) = (value("--process-role="), value("--node-id="));
    if roles.is_some() && id.is_some() {
        console.line(
            "When both node-id and process-role are provided, the value for node-id will take \
             precedence",
        );
    }

    let found = nodes::own_folder().and_then(|folder| nodes::running(&folder));
    let (running, others): (Vec<_>, Vec<_>) = match found {
        Ok(running) => running.into_iter().partition(|node| node.command == STARTER),
        Err(error) => {
            console.error_line(error.to_string());
            return 1;
        }
    };
    if running.is_empty() {
        console.line("No kafka server to stop");
        if !others.is_empty() {
            console.error_line(
                "Nodes run that kafka-server-start did not start: see `headwater list` and \
                 `headwater stop`.",
            );
        }
        return 1;
    }

    let chosen: Vec<u32> =
        running.iter().filter(|it| is_meant(it, roles, id)).map(|running| running.pid).collect();
    if chosen.is_empty() {
        return 0;
    }

    let signal = std::env::var("SIGNAL").unwrap_or_else(|_| "TERM".to_owned());
    // A minimal system has `kill` only as a built-in of the shell, which may refuse the prefix SIG.
    let signal = signal.to_ascii_uppercase();
    let sent = Command::new("/bin/sh")
        .args(["-c", "kill -s \"$@\"", "kill", signal.trim_start_matches("SIG")])
        .args(chosen.iter().map(u32::to_string))
        .status();
    match sent {
        Ok(status) => status.code().unwrap_or(1),
        Err(error) => {
            console.error_line(format!("kill: {error}"));
            1
        }
    }
}

fn is_meant(running: &Running, roles: Option<&str>, id: Option<&str>) -> bool {
    match (id, roles) {
        (Some(id), _) => running.node_id == id,
        (None, Some(roles)) => running.roles == roles,
        (None, None) => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_node_id_takes_precedence_over_the_roles() {
        let node_id = "7".to_owned();
        let roles = "broker,controller".to_owned();
        let running = Running { pid: 1, node_id, roles, ..Running::default() };
        let cases = [
            (None, None, true),
            (Some("broker"), None, false),
            (Some("broker,controller"), None, true),
            (Some("broker"), Some("7"), true),
            (Some("broker,controller"), Some("8"), false),
        ];
        for (roles, id, meant) in cases {
            assert_eq!(is_meant(&running, roles, id), meant, "{roles:?} {id:?}");
        }
    }
}
