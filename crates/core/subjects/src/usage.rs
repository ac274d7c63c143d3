//! Which topics and schemas use a subject. Authorization and the broker's validation build on this.

use std::collections::BTreeSet;

use crate::{Entry, Reference, Registry, Subject, VersionSelector};

/// Suffixes that identify a subject as the name of an imported schema file, such as `common.proto`,
/// instead of a record name.
const FILE_EXTENSIONS: [&str; 4] = ["proto", "avsc", "avro", "json"];

impl Subject {
    /// The topic of a subject that follows the topic and record name strategy: `orders` for
    /// `orders-com.acme.Order`.
    ///
    /// The part after the last hyphen counts as a record name only if it has a namespace or begins
    /// with a capital, so the subject `common-types` yields no topic.
    pub fn topic_before_record_name(&self) -> Option<&str> {
        let (topic, record) = self.unqualified().rsplit_once('-')?;
        let is_identifier = |part: &str| {
            part.starts_with(|it: char| it.is_alphabetic() || it == '_')
                && part.chars().all(|it| it.is_alphanumeric() || it == '_')
        };
        let is_record = match record.rsplit_once('.') {
            Some((_, last)) => !FILE_EXTENSIONS.contains(&last),
            None => record.starts_with(char::is_uppercase),
        };
        let is_topic = !topic.is_empty()
            && topic.chars().all(|it| it.is_ascii_alphanumeric() || "._-".contains(it));
        (is_topic && is_record && record.split('.').all(is_identifier)).then_some(topic)
    }
}

impl Registry {
    /// Resolves the subject name `name` to the subject that validates records: `name` in the
    /// default context, or its alias target. If that subject has no version, the first context with
    /// a version under the same name is used.
    pub fn validating_subject(&self, name: &str) -> Subject {
        let subject = self.resolve_alias(Subject::new(name));
        let found = self.candidates(&subject).find(|candidate| self.has_versions(candidate));
        found.unwrap_or(subject)
    }

    /// Checks whether creating `subject` would change which subject is [used for record
    /// validation](Self::validating_subject). If so, returns the one used now, which has the same
    /// name in another schema context.
    pub fn displaced_by(&self, subject: &Subject) -> Option<Subject> {
        let in_default_context = Subject::new(subject.unqualified());
        let first =
            self.candidates(&in_default_context).find(|candidate| self.has_versions(candidate))?;
        (subject.context() < first.context()).then_some(first)
    }

    /// The subjects whose schemas reference a version, directly or indirectly. Soft-deleted schemas
    /// count.
    pub fn dependent_subjects(&self, entry: &Entry) -> BTreeSet<&Subject> {
        let mut visited = BTreeSet::new();
        let mut pending: Vec<&Entry> = self.referrers(entry).collect();
        while let Some(entry) = pending.pop() {
            if visited.insert((&entry.subject, entry.version)) {
                pending.extend(self.referrers(entry));
            }
        }
        visited.into_iter().map(|(subject, _)| subject).collect()
    }

    /// The subjects that a schema of `subject` with these references depends on, directly or
    /// indirectly.
    pub fn referenced_subjects(
        &self,
        subject: &Subject,
        references: &[Reference],
    ) -> BTreeSet<Subject> {
        let target = |from: &Subject, to: &Reference| (from.sibling(&to.subject), to.version);

        let mut visited = BTreeSet::new();
        let mut pending = Vec::from_iter(references.iter().map(|it| target(subject, it)));
        while let Some((subject, version)) = pending.pop() {
            let selector = if version == -1 {
                VersionSelector::Latest
            } else {
                VersionSelector::Number(version)
            };
            if visited.insert((subject.clone(), version))
                && let Ok(entry) = self.version(&subject, selector, true)
            {
                pending.extend(
                    entry.definition.references.iter().map(|it| target(&entry.subject, it)),
                );
            }
        }
        visited.into_iter().map(|(subject, _)| subject).collect()
    }

    fn has_versions(&self, subject: &Subject) -> bool {
        self.entries(subject).next().is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_record_name_ties_a_subject_to_a_topic() {
        for (name, topic) in [
            ("orders-com.acme.Order", Some("orders")),
            (":.eu:new-orders-acme.order", Some("new-orders")),
            ("orders-Order", Some("orders")),
            ("com.acme.Order", None),
            ("common-types", None),
            ("common-money.proto", None),
            ("common/big-Money", None),
            ("types-v1.2", None),
            ("-Order", None),
        ] {
            assert_eq!(Subject::new(name).topic_before_record_name(), topic, "{name}");
        }
    }
}
