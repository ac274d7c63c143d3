//! Replacements for the scripts that need the server's code: `kafka-storage`, `kafka-server-start`,
//! `kafka-server-stop`, and the scripts of Kafka Connect, Confluent Schema Registry and ksqlDB.

mod connect_start;
pub(super) mod ksql_start;
pub(super) mod registry_start;
pub(super) mod rest_start;
mod schema_console;
mod server_start;
mod server_stop;
mod storage;

use headwater_serdes::SchemaType;
use headwater_tools::{TOOLS, Tool};

/// The Kafka-compatible command-line tools that this crate implements itself, in order of name.
const OWN: &[Tool] = &[
    Tool {
        name: "connect-distributed",
        about: "Start a distributed Connect worker from a worker file",
        asks_cluster: false,
        main: connect_start::distributed,
    },
    Tool {
        name: "connect-standalone",
        about: "Start a standalone Connect worker with connectors",
        asks_cluster: false,
        main: connect_start::standalone,
    },
    Tool {
        name: "kafka-avro-console-consumer",
        about: "Show Avro records as JSON",
        asks_cluster: true,
        main: schema_console::consumer,
    },
    Tool {
        name: "kafka-avro-console-producer",
        about: "Write lines of JSON as Avro records",
        asks_cluster: true,
        main: |arguments, console| schema_console::producer(SchemaType::Avro, arguments, console),
    },
    Tool {
        name: "kafka-json-schema-console-consumer",
        about: "Show JSON Schema records as JSON",
        asks_cluster: true,
        main: schema_console::consumer,
    },
    Tool {
        name: "kafka-json-schema-console-producer",
        about: "Write lines of JSON as JSON Schema records",
        asks_cluster: true,
        main: |arguments, console| schema_console::producer(SchemaType::Json, arguments, console),
    },
    Tool {
        name: "kafka-protobuf-console-consumer",
        about: "Show Protobuf records as JSON",
        asks_cluster: true,
        main: schema_console::consumer,
    },
    Tool {
        name: "kafka-protobuf-console-producer",
        about: "Write lines of JSON as Protobuf records",
        asks_cluster: true,
        main: |arguments, console| {
            schema_console::producer(SchemaType::Protobuf, arguments, console)
        },
    },
    Tool {
        name: "kafka-rest-start",
        about: "Start the REST Proxy from Confluent's properties file",
        asks_cluster: false,
        main: rest_start::main,
    },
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
        about: "Format and inspect log directories",
        asks_cluster: false,
        main: storage::main,
    },
    Tool {
        name: "ksql-server-start",
        about: "Start the SQL service from ksqlDB's properties file",
        asks_cluster: false,
        main: ksql_start::main,
    },
    Tool {
        name: "schema-registry-start",
        about: "Start the schema registry from Confluent's properties file",
        asks_cluster: false,
        main: registry_start::main,
    },
];

/// All tools, by name.
pub fn tools() -> Vec<&'static Tool> {
    let mut all: Vec<&Tool> = TOOLS.iter().chain(OWN).collect();
    all.sort_by_key(|tool| tool.name);
    all
}

/// Finds a tool by its name, with or without `.sh`.
pub fn find(name: &str) -> Option<&'static Tool> {
    let bare = name.strip_suffix(".sh").unwrap_or(name);
    headwater_tools::find(name).or_else(|| OWN.iter().find(|tool| tool.name == bare))
}
