//! What a source's transforms do to the topics of its records, which decides whether a captured
//! table's changes can be read again.

use headwater_connect_data::{Properties, transforms};

/// The class of each listed transform, and whether it routes records by one of their fields.
fn listed(properties: &Properties) -> impl Iterator<Item = (&'static str, bool)> {
    let text = move |name: &str| properties.get(name).map_or("", |value| value.trim());
    text("transforms").split(',').map(str::trim).map(move |alias| {
        let plugin = transforms::find(text(&format!("transforms.{alias}.type")));
        let routes_by_field = !text(&format!("transforms.{alias}.route.by.field")).is_empty();
        (plugin.map_or("", |plugin| plugin.class), routes_by_field)
    })
}

/// Whether a transform sends each change on as an event of its own, to a topic that depends on its
/// content or its time. A row that is written again would then be a second event, and a row that is
/// gone cannot stand for its events.
#[must_use]
pub fn makes_events_of_rows(properties: &Properties) -> bool {
    listed(properties).any(|(class, routes_by_field)| {
        routes_by_field || class.ends_with(".EventRouter") || class.ends_with(".TimestampRouter")
    })
}

/// Whether a transform can change a record's topic. A repair may be unable to write deletes there.
#[must_use]
pub fn routes_records(properties: &Properties) -> bool {
    listed(properties).any(|(class, routes_by_field)| routes_by_field || class.ends_with("Router"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_router_routes_and_only_some_make_events() {
        for (setting, value, expected) in [
            ("a.type", "io.debezium.transforms.ExtractNewRecordState", (false, false)),
            ("a.type", "org.apache.kafka.connect.transforms.RegexRouter", (true, false)),
            ("a.type", "io.debezium.transforms.ByLogicalTableRouter", (true, false)),
            ("a.type", "org.apache.kafka.connect.transforms.TimestampRouter", (true, true)),
            ("a.type", "io.debezium.transforms.outbox.EventRouter", (true, true)),
            ("a.route.by.field", "kind", (true, true)),
            ("unlisted.type", "io.debezium.transforms.outbox.EventRouter", (false, false)),
        ] {
            let given = Properties::from([
                ("transforms".to_owned(), "a".to_owned()),
                (format!("transforms.{setting}"), value.to_owned()),
            ]);
            let found = (routes_records(&given), makes_events_of_rows(&given));
            assert_eq!(found, expected, "{setting}={value}");
        }
    }
}
