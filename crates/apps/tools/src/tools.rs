//! The registry of all tools.

use std::sync::Arc;

use crate::connection_log::ConnectionLog;
use crate::console::Console;
use crate::{
    acls, api_versions, cluster_tool, configs, console_consumer, console_producer, consumer_groups,
    consumer_perf, delegation_tokens, delete_records, dump_log, e2e_latency, features, get_offsets,
    groups, leader_election, log_dirs, metadata_quorum, producer_perf, reassign, share_groups,
    share_perf, streams_groups, streams_reset, topics, transactions, verifiable_consumer,
    verifiable_producer,
};

/// One of Kafka's command-line tools: its name, description and entry point.
pub struct Tool {
    /// The name of Kafka's script, without `.sh`.
    pub name: &'static str,
    /// A short description for the help page.
    pub about: &'static str,
    /// Whether the tool connects to a cluster.
    pub asks_cluster: bool,
    /// The entry point, which returns the exit code.
    pub main: fn(&[String], &mut Console) -> i32,
}

impl Tool {
    /// Runs the tool and returns the exit code.
    pub fn run(&self, arguments: &[String], console: &mut Console) -> i32 {
        if !self.asks_cluster {
            return (self.main)(arguments, console);
        }
        let log = Arc::new(ConnectionLog::new());
        let code =
            tracing::subscriber::with_default(log.clone(), || (self.main)(arguments, console));
        // Exit with 1 if no broker was reached, or if the tool failed and changed nothing. Some of
        // Kafka's tools exit with 0 in these cases.
        if code == 0 && (log.reached_nobody() || console.failed_without_change()) {
            1
        } else {
            code
        }
    }
}

const fn tool(
    name: &'static str,
    about: &'static str,
    main: fn(&[String], &mut Console) -> i32,
) -> Tool {
    Tool { name, about, asks_cluster: true, main }
}

/// All tools, sorted by name.
pub const TOOLS: &[Tool] = &[
    tool("kafka-acls", "Show, add and remove ACLs", acls::main),
    tool(
        "kafka-broker-api-versions",
        "Show the API versions that brokers support",
        api_versions::main,
    ),
    tool("kafka-cluster", "Show the cluster's id and nodes, forget a broker", cluster_tool::main),
    tool("kafka-configs", "Show and change configurations", configs::main),
    tool("kafka-console-consumer", "Show records", console_consumer::main),
    tool(
        "kafka-console-producer",
        "Write lines of standard input as records",
        console_producer::main,
    ),
    tool(
        "kafka-console-share-consumer",
        "Print the records of a share group",
        console_consumer::share::main,
    ),
    tool(
        "kafka-consumer-groups",
        "List, describe and remove groups, set their offsets",
        consumer_groups::main,
    ),
    tool("kafka-consumer-perf-test", "Measure how quickly records are read", consumer_perf::main),
    tool(
        "kafka-delegation-tokens",
        "Make, renew, end and show delegation tokens",
        delegation_tokens::main,
    ),
    tool("kafka-delete-records", "Remove the beginning of partitions", delete_records::main),
    tool("kafka-dump-log", "Show the contents of log and index files", dump_log::main),
    tool(
        "kafka-e2e-latency",
        "Measure the time from writing a record to reading it",
        e2e_latency::main,
    ),
    tool("kafka-features", "Show and change levels of features", features::main),
    tool("kafka-get-offsets", "Show the offsets of partitions", get_offsets::main),
    tool("kafka-groups", "List groups of all kinds", groups::main),
    tool("kafka-leader-election", "Have leaders of partitions elected", leader_election::main),
    tool("kafka-log-dirs", "Show where partitions lie and how large they are", log_dirs::main),
    tool(
        "kafka-metadata-quorum",
        "Show and change the quorum of controllers",
        metadata_quorum::main,
    ),
    tool("kafka-producer-perf-test", "Write records and measure how fast", producer_perf::main),
    tool(
        "kafka-reassign-partitions",
        "Move partitions between brokers and between directories",
        reassign::main,
    ),
    tool(
        "kafka-share-consumer-perf-test",
        "Measure the throughput of a share group",
        share_perf::main,
    ),
    tool(
        "kafka-share-groups",
        "List, describe and delete share groups, reset their offsets",
        share_groups::main,
    ),
    tool(
        "kafka-streams-application-reset",
        "Reset the offsets and internal topics of a Streams application",
        streams_reset::main,
    ),
    tool(
        "kafka-streams-groups",
        "List, describe and delete streams groups, reset their offsets",
        streams_groups::main,
    ),
    tool("kafka-topics", "Make, remove, describe and change topics", topics::main),
    tool(
        "kafka-transactions",
        "Show transactions and their producers, end those that hang",
        transactions::main,
    ),
    tool(
        "kafka-verifiable-consumer",
        "Tell of all that happens to a consumer, for tests",
        verifiable_consumer::main,
    ),
    tool(
        "kafka-verifiable-producer",
        "Write numbers as records and tell each one's fate",
        verifiable_producer::main,
    ),
];

/// Finds a tool by name, with or without `.sh`.
pub fn find(name: &str) -> Option<&'static Tool> {
    let name = name.strip_suffix(".sh").unwrap_or(name);
    TOOLS.iter().find(|tool| tool.name == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tools_are_sorted_and_found_with_and_without_suffix() {
        assert!(TOOLS.is_sorted_by_key(|tool| tool.name));
        for tool in TOOLS {
            let script = format!("{}.sh", tool.name);
            assert_eq!(find(&script).map(|it| it.name), Some(tool.name));
            assert!(find(tool.name).is_some() && !tool.about.is_empty());
        }
        assert!(find("start").is_none() && find("kafka").is_none());
    }
}
