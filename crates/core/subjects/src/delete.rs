//! Deletes versions, subjects and contexts. A soft delete hides a version and keeps its id; only
//! then can it be deleted permanently.

use std::collections::BTreeSet;

use crate::record::{DeleteSubjectValue, Key, MAX_ID_SUBJECT, Scoped};
use crate::{
    Config, Context, Decision, Entry, Error, ErrorCode, Record, Registry, Subject, VersionSelector,
};

impl Registry {
    /// Deletes a version of a subject, and responds with its number.
    pub fn delete_version(
        &self,
        subject: &Subject,
        selector: VersionSelector,
        permanent: bool,
    ) -> Result<Decision<i32>, Error> {
        let Some(entry) = self.entry(subject, selector) else {
            let exists = self.entries(subject).next().is_some();
            return Err(if exists {
                Error::version_not_found(selector)
            } else {
                Error::subject_not_found(subject)
            });
        };
        let version = entry.version;
        if entry.deleted && !permanent {
            let message = format!(
                "Version {version} of subject '{subject}' is already soft-deleted. Add \
                 ?permanent=true to remove it."
            );
            return Err(Error::new(ErrorCode::VersionSoftDeleted, message));
        }

        self.require_writable(subject)?;
        self.require_unreferenced(entry, |referrer| permanent || !referrer.deleted)?;

        if !permanent {
            return Ok(Decision {
                records: vec![Record::schema(subject, version, entry.id, &entry.definition, true)],
                response: version,
            });
        }

        if !entry.deleted {
            let message = format!(
                "Version {version} of subject '{subject}' must be soft-deleted before it is \
                 deleted permanently."
            );
            return Err(Error::new(ErrorCode::VersionNotSoftDeleted, message));
        }

        let mut records = self.removal(&[entry]);
        if self.entries(subject).nth(1).is_none() {
            records.extend(self.settings_removal(subject));
        }
        Ok(Decision { records, response: version })
    }

    /// Deletes a subject, and responds with the numbers of the deleted versions.
    pub fn delete_subject(
        &self,
        subject: &Subject,
        permanent: bool,
    ) -> Result<Decision<Vec<i32>>, Error> {
        let Some(last) = self.entries(subject).next_back() else {
            return Err(Error::subject_not_found(subject));
        };

        let entries: Vec<&Entry> =
            self.entries(subject).filter(|entry| permanent || !entry.deleted).collect();
        if entries.is_empty() {
            let message = format!(
                "Subject '{subject}' is already soft-deleted. Add ?permanent=true to remove it."
            );
            return Err(Error::new(ErrorCode::SubjectSoftDeleted, message));
        }

        self.require_writable(subject)?;
        for entry in &entries {
            self.require_unreferenced(entry, |referrer| {
                referrer.subject != *subject && (permanent || !referrer.deleted)
            })?;
        }

        let response = entries.iter().map(|entry| entry.version).collect();
        if !permanent {
            // Put the subject's highest version, even if already deleted, in the DELETE_SUBJECT
            // record, because compaction replaces any earlier DELETE_SUBJECT record with this one.
            let value = Scoped {
                subject: subject.clone(),
                value: DeleteSubjectValue { version: last.version },
            };
            return Ok(Decision {
                records: vec![Record::new(
                    &Key::DeleteSubject { subject: subject.clone() },
                    &value,
                )],
                response,
            });
        }

        if entries.iter().any(|entry| !entry.deleted) {
            let message = format!(
                "Subject '{subject}' must be soft-deleted before it is deleted permanently."
            );
            return Err(Error::new(ErrorCode::SubjectNotSoftDeleted, message));
        }

        let mut records = self.removal(&entries);
        records.extend(self.settings_removal(subject));
        Ok(Decision { records, response })
    }

    pub fn delete_context(&self, context: &Context) -> Result<Decision<()>, Error> {
        if let Some(entry) = self.entries_in(&context.subject("")).next() {
            let message = format!(
                "Context '{}' is not empty: delete subject '{}' permanently first.",
                context.as_str(),
                entry.subject
            );
            return Err(Error::new(ErrorCode::ContextNotEmpty, message));
        }
        let records = self
            .contexts
            .contains(context)
            .then(|| self.tombstones(&Key::context(context.as_str())));
        Ok(Decision { records: records.into_iter().flatten().collect(), response: () })
    }

    /// Returns an error if `entry` is referenced by a schema version that satisfies the predicate
    /// `counts`.
    pub(crate) fn require_unreferenced(
        &self,
        entry: &Entry,
        counts: impl Fn(&Entry) -> bool,
    ) -> Result<(), Error> {
        let Some(referrer) = self.referrers(entry).find(|referrer| counts(referrer)) else {
            return Ok(());
        };
        let version = entry.version;
        let subject = &entry.subject;
        let id = referrer.id;
        let message = format!(
            "Version {version} of subject '{subject}' is referenced by the schema with id {id}. \
             Delete that one first."
        );
        Err(Error::new(ErrorCode::ReferenceExists, message))
    }

    /// Builds the tombstones that permanently delete schema versions, newest first. If one of them
    /// has its context's highest schema id, a record that stores that id is written first, so that
    /// the id is not reused.
    pub(crate) fn removal(&self, entries: &[&Entry]) -> Vec<Record> {
        let with_max_id =
            entries.iter().filter(|entry| entry.id == self.max_id(entry.subject.context()));
        let markers: BTreeSet<(Subject, i32)> =
            with_max_id.map(|entry| (entry.subject.sibling(MAX_ID_SUBJECT), entry.id)).collect();
        let markers = markers.into_iter().map(|(subject, id)| {
            Record::config(
                &subject,
                &Config { compatibility_group: Some(id.to_string()), ..Config::default() },
            )
        });
        let keys = entries
            .iter()
            .rev()
            .map(|entry| Key::Schema { subject: entry.subject.clone(), version: entry.version });
        markers.chain(keys.flat_map(|key| self.tombstones(&key))).collect()
    }

    fn settings_removal(&self, subject: &Subject) -> impl Iterator<Item = Record> {
        let mode = self.modes.contains_key(subject).then(|| Key::Mode { subject: subject.clone() });
        let config =
            self.configs.contains_key(subject).then(|| Key::Config { subject: subject.clone() });
        mode.into_iter().chain(config).flat_map(|key| self.tombstones(&key))
    }
}
