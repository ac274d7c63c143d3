//! The banner that is printed when a node is ready: its addresses, its data directory and the next
//! commands to try.

use std::io::IsTerminal as _;
use std::path::Path;

use headwater_base::properties;

use crate::data_directory::{AUTHORITY_FILE, LIBRDKAFKA_FILE, TIERED_FILE, TIERED_LOCATION};
use crate::nodes::Running;
use crate::remote::Endpoint;

/// The feature flags that are enabled in new clusters but that an existing cluster may lack, each
/// with the group type that it enables.
pub const GROUP_FEATURES: [(&str, &str); 2] =
    [("share.version", "share groups"), ("streams.version", "streams groups")];

/// Builds the banner that is printed when `node` is ready. `ending` is the text that tells the user
/// how to stop the node.
pub fn text(node: &Running, is_new_cluster: bool, program: &str, ending: &str) -> String {
    let metrics = node.metrics.as_deref().map(|it| Endpoint::parse(it).url());
    let services =
        node.services.as_ref().map(|url| format!("  console     {url}\n")).unwrap_or_default();
    let psql = psql_command(node).map(|it| format!("  SQL         {it}\n")).unwrap_or_default();
    let store = tiered_location(node).map(|it| format!("  tiered to   {it}\n")).unwrap_or_default();
    let text = format!(
        "Headwater {} is ready.\n\n  listens on  {}\n  data in     {}\n{store}  metrics at  {}\n\
         {services}{psql}  cluster id  {}\n",
        env!("CARGO_PKG_VERSION"),
        node.listeners.join(", "),
        node.data.join(", "),
        metrics.as_deref().unwrap_or("-"),
        node.cluster_id,
    );
    let origin = if is_new_cluster {
        "\nThe data directory was empty, so a new cluster was created.\n"
    } else {
        ""
    };
    text + origin + &next_steps(node, program, ending)
}

/// The command that connects to the node's PostgreSQL port. Only a terminal gets it, because scripts
/// parse the other output.
pub fn psql_command(node: &Running) -> Option<String> {
    let address = node.postgresql.filter(|_| std::io::stdout().is_terminal())?;
    let host = match address.ip() {
        any if any.is_unspecified() => "localhost".to_owned(),
        own => own.to_string(),
    };
    let user = if node.client_config.is_some() { " -U USER" } else { "" };
    Some(format!("psql -h {host} -p {}{user}", address.port()))
}

/// The object store that `headwater start` has stored in the node's data directory.
fn tiered_location(node: &Running) -> Option<String> {
    let directory = node.data.first().filter(|_| node.command == "start")?;
    let bytes = std::fs::read(Path::new(directory).join(TIERED_FILE)).ok()?;
    properties::read(&bytes).ok()?.remove(TIERED_LOCATION)
}

/// Builds the banner that is printed when a multi-node cluster is ready, with each node's address
/// and data directories.
pub fn of_cluster(nodes: &[Running], program: &str, ending: &str) -> String {
    let mut text = format!("A cluster of Headwater {} is ready.\n\n", env!("CARGO_PKG_VERSION"));
    for node in nodes {
        let address = node.address().unwrap_or_default();
        let data = node.data.join(", ");
        text.push_str(&format!("  node {}  {address}  {data}\n", node.node_id));
    }
    for (index, url) in nodes.iter().filter_map(|node| node.services.as_ref()).enumerate() {
        let label = if index == 0 { "\n  console" } else { "       or" };
        text.push_str(&format!("{label}  {url}\n"));
    }
    text.extend(nodes.iter().find_map(psql_command).map(|psql| format!("      SQL  {psql}\n")));
    text + &next_steps(&nodes[0], program, ending)
}

fn next_steps(node: &Running, program: &str, ending: &str) -> String {
    let mut text = String::new();
    if let Some(address) = node.address() {
        text.push_str(&to_enable(node, program, &address));
        text.push_str(&to_try(program, &address));
        if let Some(file) = &node.client_config {
            text.push_str(&for_clients(Path::new(file), &address));
            if node.services.is_some() {
                text.push_str(
                    "Sign in to the console as the user admin, with the password in these files.\n",
                );
            }
        }
    }
    text.push_str(&format!("\n{ending}\n"));
    text
}

/// Instructions for enabling disabled features. They are not enabled automatically, because every
/// node's release must support them.
fn to_enable(node: &Running, program: &str, address: &str) -> String {
    let off = GROUP_FEATURES
        .iter()
        .filter(|(feature, _)| node.features_off.iter().any(|off| off == feature));
    let (flags, names): (String, Vec<&str>) =
        off.map(|(feature, name)| (format!(" --feature {feature}=1"), *name)).unzip();
    if names.is_empty() {
        return String::new();
    }
    let config = node
        .client_config
        .as_ref()
        .map(|file| format!(" --command-config {file}"))
        .unwrap_or_default();
    format!(
        "\nThis cluster has {} turned off. Once all of its nodes run this release, turn them on \
         with:\n  {program} kafka-features --bootstrap-server {address}{config} upgrade{flags}\n",
        names.join(" and ")
    )
}

/// Example commands that produce and consume a first record.
fn to_try(program: &str, address: &str) -> String {
    // Omit `--server` from the examples if the node is on port 9092, because commands find a node
    // on Kafka's default port without it.
    let server =
        if address.ends_with(":9092") { String::new() } else { format!(" --server {address}") };
    format!(
        "\nTo try it:\n  echo hello | {program} produce greetings{server}\n  {program} consume \
         greetings{server}\n"
    )
}

/// Connection instructions for other clients. The password is only in the files, and is never
/// printed.
fn for_clients(file: &Path, address: &str) -> String {
    let librdkafka = file.with_file_name(LIBRDKAFKA_FILE);
    let file = file.display();
    let librdkafka = librdkafka.display();
    format!(
        "\nOther clients must authenticate, over TLS. These files have all that a client needs, \
         with the password:\n  Java    {file}\n  kcat    kcat -F {librdkafka} -b {address} -L\n  \
         Python  dict(line.strip().split(\"=\", 1) for line in open(\"{librdkafka}\"))\n\
         On another machine, the last two also need a copy of {AUTHORITY_FILE}, with its path in \
         ssl.ca.location.\n"
    )
}

/// The name by which this program was invoked, such as `target/release/headwater`, so that
/// suggested commands work as printed.
pub fn program() -> String {
    std::env::args().next().unwrap_or_else(|| "headwater".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_banner_suggests_commands() {
        let node = Running {
            listeners: vec!["PLAINTEXT://0.0.0.0:9092".to_owned()],
            data: vec!["/data".to_owned()],
            metrics: Some("127.0.0.1:9404".to_owned()),
            cluster_id: "c".to_owned(),
            roles: "broker,controller".to_owned(),
            ..Running::default()
        };
        let said = |node: &Running| text(node, false, "bin/headwater", "Ctrl-C stops it.");

        let first = "| bin/headwater produce greetings\n  bin/headwater consume greetings\n";
        for part in [
            "PLAINTEXT://0.0.0.0:9092",
            "data in     /data",
            "http://127.0.0.1:9404/metrics",
            first,
        ] {
            assert!(said(&node).contains(part), "{part}: {}", said(&node));
        }
        assert!(
            text(&node, true, "", "").contains("a new cluster")
                && !said(&node).contains("a new cluster")
        );
        assert!(said(&node).ends_with("\n\nCtrl-C stops it.\n"));

        let other = Running { listeners: vec!["PLAINTEXT://127.0.0.1:9192".to_owned()], ..node };
        assert!(
            said(&other).contains(" consume greetings --server 127.0.0.1:9192\n"),
            "{}",
            said(&other)
        );
    }
}
