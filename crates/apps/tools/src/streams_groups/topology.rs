//! `--describe --topology`: the description that Kafka's topology description plugin has stored
//! (KIP-1331).

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::Admin;
use headwater_protocol::messages::streams_group_describe_response::{
    TopologyDescription, TopologyDescriptionNode,
};

use super::{from_future, selected_groups};
use crate::console::{Console, Stop};
use crate::consumer_groups::print_error;
use crate::format::Format;
use crate::jopt::OptionSet;
use crate::json::Json;

const SOURCE: i8 = 1;
const SINK: i8 = 3;

pub(super) async fn describe(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let mut outcome = Ok(());
    let mut rows = Vec::new();

    for id in selected_groups(admin, options).await? {
        let description =
            admin.describe_streams_topology(&id).await.map_err(from_future)?.as_ref().map(text);
        if description.is_none() {
            outcome = Err(Stop::Exit(1));
        }
        match description {
            _ if format == Format::Json => {
                rows.push(Json::object([
                    ("group", Json::text(id)),
                    ("topology", description.map_or(Json::Null, Json::text)),
                ]));
            }
            Some(text) => console.line(text),
            None => print_error(
                console,
                &format!("No topology description is stored for streams group '{id}'."),
            ),
        }
    }

    if format == Format::Json {
        console.line(Json::Array(rows).to_string());
    }
    outcome
}

/// Formats a topology like `Topology.describe` in Kafka Streams.
fn text(topology: &TopologyDescription) -> String {
    let mut text = "Topologies:\n".to_owned();
    for it in &topology.subtopologies {
        text += &subtopology(&it.subtopology_id, &it.nodes);
    }
    for (store, id) in topology.global_stores.iter().zip(topology.subtopologies.len()..) {
        let title = format!("{id} for global store (will not generate tasks)");
        text += &subtopology(&title, &[store.source.clone(), store.processor.clone()]);
    }
    text
}

fn subtopology(title: &str, nodes: &[TopologyDescriptionNode]) -> String {
    let mut predecessors: BTreeMap<&String, Vec<String>> = BTreeMap::new();
    for node in nodes {
        for successor in &node.successors {
            predecessors.entry(successor).or_default().push(node.name.clone());
        }
    }

    let sorted =
        |names: &[String]| Vec::from_iter(BTreeSet::from_iter(names.iter().cloned())).join(", ");
    let edges = |arrow: &str, names: &[String]| {
        format!(
            "      {arrow} {}\n",
            if names.is_empty() { "none".to_owned() } else { sorted(names) }
        )
    };

    let mut text = format!("   Sub-topology: {title}\n");
    for node in nodes {
        let name = &node.name;
        let to = edges("-->", &node.successors);
        let from = edges("<--", &predecessors.remove(name).unwrap_or_default());
        text += &match node.node_type {
            SOURCE => {
                format!("    Source: {name} (topics: [{}])\n{to}", sorted(&node.source_topics))
            }
            SINK => {
                format!(
                    "    Sink: {name} (topic: {})\n{from}",
                    node.sink_topic.as_deref().unwrap_or("null")
                )
            }
            _ => format!("    Processor: {name} (stores: [{}])\n{to}{from}", sorted(&node.stores)),
        };
    }
    text + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn predecessors_are_derived_from_successors() {
        let node = |name: &str, node_type, successors: &[&str]| TopologyDescriptionNode {
            name: name.to_owned(),
            node_type,
            successors: successors.iter().map(|it| (*it).to_owned()).collect(),
            ..TopologyDescriptionNode::default()
        };
        let text = subtopology(
            "0",
            &[node("a", SOURCE, &["c", "b"]), node("b", 2, &[]), node("c", SINK, &[])],
        );
        let expected = "Sub-topology: 0|Source: a (topics: [])|--> b, c|Processor: b (stores: \
                        [])|--> none|<-- a|Sink: c (topic: null)|<-- a|";
        assert_eq!(text.lines().map(str::trim).collect::<Vec<_>>().join("|"), expected);
    }
}
