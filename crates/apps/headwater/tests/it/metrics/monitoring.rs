//! Checks that the shipped alert rules and dashboard use only metrics that exist.

use std::collections::BTreeSet;
use std::path::Path;

use super::http;
use crate::node::{Node, TestDir};

/// The name prefixes of the services' metrics, which are served by a different endpoint than the
/// broker's. The scenario `conformance/scenarios/packages` tests the monitoring queries against
/// both endpoints.
const OF_SERVICES: [&str; 5] = [
    "headwater_services_",
    "headwater_connect_",
    "headwater_sql_",
    "headwater_registry_",
    "headwater_rest_",
];

/// The names of metrics in a text.
fn names(text: &str) -> BTreeSet<&str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    words.filter(|word| word.starts_with("kafka_") || word.starts_with("headwater_")).collect()
}

#[test]
fn rules_and_dashboard_name_metrics_that_exist() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let answer = http::get(node.metrics(&folder), "/metrics", "");
    let packaging = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../packaging/prometheus");
    for file in ["alerts.yaml", "dashboard.json"] {
        let text = std::fs::read_to_string(packaging.join(file)).unwrap();
        let asked = names(&text);
        assert!(asked.len() >= 4, "{file}: {asked:?}");
        for name in
            asked.into_iter().filter(|name| !OF_SERVICES.iter().any(|it| name.starts_with(it)))
        {
            assert!(answer.body.contains(&format!("# TYPE {name} ")), "{file}: {name}");
        }
    }
}
