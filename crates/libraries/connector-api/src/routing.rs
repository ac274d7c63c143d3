//! What a source's transforms do to the topics of its records, which decides whether a captured
//! table's changes can be read again.

use headwater_connect_data::{Properties, Record, SchemaAndValue, predicates, transforms};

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

/// Whether `EventRouter` gets the change events of this topic. Their table is then an outbox, whose
/// rows are removed once they are sent.
#[must_use]
pub fn is_outbox(properties: &Properties, topic: &str) -> bool {
    let text = |name: String| properties.get(&name).map_or("", |value| value.trim());
    let selects_topic = |predicate: &str| {
        let prefix = format!("predicates.{predicate}.");
        let settings = properties.iter().filter_map(|(name, value)| {
            Some((name.strip_prefix(&prefix)?.to_owned(), value.clone()))
        });
        let class = predicates::find(text(format!("{prefix}type")))?;
        let record = Record::new(topic, SchemaAndValue::NULL, SchemaAndValue::NULL);
        let is_by_topic = class.class.ends_with(".TopicNameMatches");
        class.create(&settings.collect()).ok()?.test(&record).ok().filter(|_| is_by_topic)
    };

    text("transforms".to_owned()).split(',').map(str::trim).any(|alias| {
        let setting = |name: &str| text(format!("transforms.{alias}.{name}"));
        let is_selected = Some(!setting("negate").eq_ignore_ascii_case("true"));
        transforms::find(setting("type")).is_some_and(|it| it.class.ends_with(".EventRouter"))
            && (setting("predicate").is_empty()
                || selects_topic(setting("predicate")) == is_selected)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_some_routers_make_events() {
        for (setting, value, expected) in [
            ("a.type", "io.debezium.transforms.ExtractNewRecordState", false),
            ("a.type", "org.apache.kafka.connect.transforms.RegexRouter", false),
            ("a.type", "io.debezium.transforms.ByLogicalTableRouter", false),
            ("a.type", "org.apache.kafka.connect.transforms.TimestampRouter", true),
            ("a.type", "io.debezium.transforms.outbox.EventRouter", true),
            ("a.route.by.field", "kind", true),
            ("unlisted.type", "io.debezium.transforms.outbox.EventRouter", false),
        ] {
            let given = Properties::from([
                ("transforms".to_owned(), "a".to_owned()),
                (format!("transforms.{setting}"), value.to_owned()),
            ]);
            assert_eq!(makes_events_of_rows(&given), expected, "{setting}={value}");
        }
    }

    #[test]
    fn an_outbox_is_a_topic_that_the_event_router_gets() {
        let mut given = Properties::new();
        let mut outboxes_with = |settings: &[(&str, &str)]| {
            given.extend(settings.iter().map(|(name, value)| ((*name).into(), (*value).into())));
            ["p.outbox", "p.orders"].map(|topic| is_outbox(&given, topic))
        };

        let router = ("transforms.a.type", "io.debezium.transforms.outbox.EventRouter");
        assert_eq!(outboxes_with(&[router]), [false, false]);
        assert_eq!(outboxes_with(&[("transforms", "a")]), [true, true]);
        let predicate = [
            ("transforms.a.predicate", "b"),
            (
                "predicates.b.type",
                "org.apache.kafka.connect.transforms.predicates.TopicNameMatches",
            ),
            ("predicates.b.pattern", ".*outbox"),
        ];
        assert_eq!(outboxes_with(&predicate), [true, false]);
        assert_eq!(outboxes_with(&[("transforms.a.negate", "true")]), [false, true]);
    }
}
