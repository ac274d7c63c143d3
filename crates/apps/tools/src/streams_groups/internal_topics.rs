//! Which topics are internal topics of an application, and may be deleted with it.

use headwater_protocol::messages::streams_group_describe_response::DescribedGroup;
use headwater_streams_formats::is_internal_topic;

use super::subtopologies;
use crate::console::Console;
use crate::consumer_groups::print_error;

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
        if is_internal_topic(topic, id) {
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
