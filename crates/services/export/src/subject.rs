//! The names of subjects in the exporting and in the importing registry.

use headwater_serdes::{Part, topic_subject};

/// Splits a subject into the prefix `:.context:`, which is empty in the default context, and its
/// name.
pub(crate) fn split_context(subject: &str) -> (&str, &str) {
    let end = subject.strip_prefix(":.").and_then(|rest| rest.find(':'));
    subject.split_at(end.map_or(0, |end| end + ":.:".len()))
}

/// The subject that an exported subject becomes for `topic`, by the same subject name strategy. A
/// record's name has no hyphen.
pub(crate) fn for_topic(exported: &str, topic: &str, part: Part) -> String {
    match exported.rsplit_once('-') {
        Some((_, "key" | "value")) => topic_subject(topic, part),
        Some((_, record_name)) => format!("{topic}-{record_name}"),
        None => exported.to_owned(),
    }
}
