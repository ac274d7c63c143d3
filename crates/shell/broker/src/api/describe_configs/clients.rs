//! The metrics that clients have pushed to this broker, in the format of [`client_report`].

use std::collections::BTreeSet;

use headwater_base::extensions::client_report;
use headwater_protocol::messages::describe_configs_response::DescribeConfigsResourceResult;

use super::Entries;
use super::entry::{Source, synonym};
use crate::shared_server::SharedServer;

pub(super) fn report(server: &SharedServer, selectors: &[String]) -> Entries {
    let Some(metrics) = &server.client_metrics else { return Vec::new() };
    let now_ms = server.runtime.now().as_millis();
    let reports = metrics.registry().reports(now_ms);
    let dropped = metrics.registry().dropped_points();
    let selectors: BTreeSet<&String> = selectors.iter().collect();

    let mut entries = vec![entry(client_report::DROPPED, dropped, [])];
    for report in reports {
        let age_ms = now_ms.saturating_sub(report.pushed_ms);
        let attributes = report.identity.iter().chain(&report.attributes);
        entries.push(entry(
            client_report::CLIENT,
            age_ms,
            attributes.map(|(key, value)| (*key, value)),
        ));

        let is_selected = selectors.contains(&report.instance_id.to_string());
        for (series, value) in &report.values {
            if is_selected || selectors.contains(&series.name) {
                let labels = series.labels.iter().map(|(key, value)| (key.as_str(), value));
                entries.push(entry(&series.name, value, labels));
            }
        }
    }
    entries
}

fn entry<'a>(
    name: &str,
    value: impl ToString,
    labels: impl IntoIterator<Item = (&'a str, &'a String)>,
) -> DescribeConfigsResourceResult {
    let labels = labels
        .into_iter()
        .map(|(key, value)| synonym(key, Some(value.clone()), Source::ClientMetrics));

    DescribeConfigsResourceResult {
        name: name.to_owned(),
        value: Some(value.to_string()),
        synonyms: labels.collect(),
        ..DescribeConfigsResourceResult::default()
    }
}
