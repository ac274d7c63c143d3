//! The names that Kafka Streams gives its internal topics.

/// The two topics of a foreign-key join are repartition topics with suffixes of their own.
const REPARTITION_SUFFIXES: [&str; 3] =
    ["-repartition", "-subscription-registration-topic", "-subscription-response-topic"];
/// The topics of an unnamed foreign-key join end with one of these and `-NUMBER-topic`.
const UNNAMED_JOIN_STEMS: [&str; 2] =
    ["-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION", "-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE"];

/// Whether the name is that of a repartition topic, whose records the application deletes as soon
/// as it has processed them.
#[must_use]
pub fn is_repartition_topic(topic: &str) -> bool {
    let numbered = topic.strip_suffix("-topic").and_then(|rest| rest.rsplit_once('-'));
    let is_of_unnamed_join = numbered.is_some_and(|(stem, number)| {
        !number.is_empty()
            && number.bytes().all(|it| it.is_ascii_digit())
            && UNNAMED_JOIN_STEMS.iter().any(|it| stem.ends_with(it))
    });

    is_of_unnamed_join || REPARTITION_SUFFIXES.iter().any(|suffix| topic.ends_with(suffix))
}

/// Whether the name is that of a changelog or repartition topic of the application.
#[must_use]
pub fn is_internal_topic(topic: &str, application: &str) -> bool {
    topic.strip_prefix(application).is_some_and(|rest| rest.starts_with('-'))
        && (topic.ends_with("-changelog") || is_repartition_topic(topic))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_are_classified_by_their_names() {
        for (topic, is_repartition, is_internal) in [
            ("app-s-changelog", false, true),
            ("app-x-repartition", true, true),
            ("app-join-subscription-registration-topic", true, true),
            ("app-join-subscription-response-topic", true, true),
            ("app-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic", true, true),
            ("app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic", true, true),
            ("app2-s-changelog", false, false),
            ("app2-x-repartition", true, false),
            ("app-output", false, false),
            ("app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-x-topic", false, false),
            ("app-1-topic", false, false),
        ] {
            assert_eq!(is_repartition_topic(topic), is_repartition, "{topic}");
            assert_eq!(is_internal_topic(topic, "app"), is_internal, "{topic}");
        }
    }
}
