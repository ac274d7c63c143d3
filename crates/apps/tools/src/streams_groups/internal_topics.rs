//! Which topics are internal topics of an application, and may be deleted with it.

use headwater_protocol::messages::streams_group_describe_response::DescribedGroup;

use super::subtopologies;
use crate::console::Console;
use crate::consumer_groups::print_error;

/// Whether a name has the form that Kafka Streams gives the internal topics of an application.
pub(crate) fn is_named_internal(topic: &str, application: &str) -> bool {
    const SUFFIXES: [&str; 4] = [
        "-changelog",
        "-repartition",
        "-subscription-registration-topic",
        "-subscription-response-topic",
    ];
    const NUMBERED: [&str; 2] =
        ["-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION", "-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE"];
    let numbered = topic.strip_suffix("-topic").and_then(|rest| rest.rsplit_once('-'));
    let is_numbered = numbered.is_some_and(|(stem, number)| {
        !number.is_empty()
            && number.bytes().all(|it| it.is_ascii_digit())
            && NUMBERED.iter().any(|it| stem.ends_with(it))
    });
    topic.strip_prefix(application).is_some_and(|rest| rest.starts_with('-'))
        && (is_numbered || SUFFIXES.iter().any(|suffix| topic.ends_with(suffix)))
}

/// Lists the repartition and changelog topics of a streams group that can be deleted. Excludes
/// source topics that serve as changelogs. Also excludes, and reports, topics that are not named
/// like internal topics.
pub(super) fn deletable(group: &DescribedGroup, console: &mut Console) -> Vec<String> {
    let internal = subtopologies(group)
        .flat_map(|it| it.repartition_source_topics.iter().chain(&it.state_changelog_topics));
    let id = &group.group_id;
    let mut topics = Vec::new();
    for topic in internal.map(|topic| &topic.name) {
        if subtopologies(group).any(|it| it.source_topics.contains(topic)) || topics.contains(topic)
        {
            continue;
        }
        if is_named_internal(topic, id) {
            topics.push(topic.clone());
        } else {
            print_error(
                console,
                &format!(
                    "The internal topic '{topic}' is not inferred as internal and thus will not be \
                     deleted with the group '{id}'."
                ),
            );
        }
    }
    topics
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_applications_own_internal_names_match() {
        for topic in [
            "app-s-changelog",
            "app-x-repartition",
            "app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic",
        ] {
            assert!(is_named_internal(topic, "app"), "{topic}");
        }
        for topic in [
            "app2-s-changelog",
            "app-output",
            "app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-x-topic",
            "app-1-topic",
        ] {
            assert!(!is_named_internal(topic, "app"), "{topic}");
        }
    }
}
