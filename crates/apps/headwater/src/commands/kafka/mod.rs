//! Kafka's scripts that need this program itself: `kafka-storage`, `kafka-server-start`, `kafka-server-stop`.

mod server_start;
mod server_stop;
mod storage;

use headwater_tools::{TOOLS, Tool};

/// The tools of this crate, by name.
const OWN: &[Tool] = &[
    Tool {
        name: "kafka-server-start",
        about: "Start a node from a server.properties file",
        asks_cluster: false,
        main: server_start::main,
    },
    Tool {
        name: "kafka-server-stop",
        about: "Stop the nodes that were started so",
        asks_cluster: false,
        main: server_stop::main,
    },
    Tool {
        name: "kafka-storage",
        about: "Format storage and look at it",
        asks_cluster: false,
        main: storage::main,
    },
];

/// All tools, by name.
pub fn tools() -> Vec<&'static Tool> {
    let mut all: Vec<&Tool> = TOOLS.iter().chain(OWN).collect();
    all.sort_by_key(|tool| tool.name);
    all
}

/// The tool that a word names: its name, with `.sh` or not.
pub fn find(name: &str) -> Option<&'static Tool> {
    let bare = name.strip_suffix(".sh").unwrap_or(name);
    headwater_tools::find(name).or_else(|| OWN.iter().find(|tool| tool.name == bare))
}
