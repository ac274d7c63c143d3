//! The Schema Registry's read operations: listings, and lookups by subject, schema id or GUID.

use std::collections::BTreeSet;

use crate::{
    Context, Entry, Error, ErrorCode, Guid, Registry, Subject, SubjectPrefix, VersionSelector,
};

/// How a listing treats soft-deleted versions. A subject counts as soft-deleted if all of its
/// versions are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deleted {
    Exclude,
    Include,
    Only,
}

impl Deleted {
    fn admits(self, deleted: bool) -> bool {
        self == Self::Include || deleted == (self == Self::Only)
    }
}

impl Registry {
    /// The names of all contexts, the default context first.
    pub fn contexts(&self) -> impl Iterator<Item = &str> {
        [Context::DEFAULT].into_iter().chain(self.contexts.iter().map(Context::as_str))
    }

    pub fn subjects(&self, prefix: &SubjectPrefix, deleted: Deleted) -> Vec<&Subject> {
        let entries = self.schemas(prefix, Deleted::Include, false);
        let subjects = entries.chunk_by(|one, next| one.subject == next.subject);
        let admitted =
            subjects.filter(|versions| deleted.admits(versions.iter().all(|entry| entry.deleted)));
        admitted.map(|versions| &versions[0].subject).collect()
    }

    /// The schema versions of the subjects that match `prefix`, ordered by subject and version.
    pub fn schemas(
        &self,
        prefix: &SubjectPrefix,
        deleted: Deleted,
        latest_only: bool,
    ) -> Vec<&Entry> {
        let all = self.versions.values().map(|entry| &**entry);
        let entries: Vec<&Entry> = all
            .filter(|entry| prefix.matches(&entry.subject) && deleted.admits(entry.deleted))
            .collect();
        if !latest_only {
            return entries;
        }
        entries
            .chunk_by(|one, next| one.subject == next.subject)
            .filter_map(|versions| versions.last().copied())
            .collect()
    }

    pub fn versions(&self, subject: &Subject, deleted: Deleted) -> Result<Vec<&Entry>, Error> {
        self.require_subject(subject, deleted != Deleted::Exclude)?;
        Ok(self.entries(subject).filter(|entry| deleted.admits(entry.deleted)).collect())
    }

    fn require_subject(&self, subject: &Subject, deleted: bool) -> Result<(), Error> {
        let exists = self.entries(subject).any(|entry| deleted || !entry.deleted);
        if exists { Ok(()) } else { Err(Error::subject_not_found(subject)) }
    }

    /// Looks up a version of a subject. If `deleted` is set, a soft-deleted version can be selected
    /// by its number.
    pub fn version(
        &self,
        subject: &Subject,
        version: VersionSelector,
        deleted: bool,
    ) -> Result<&Entry, Error> {
        let mut found =
            self.candidates(subject).filter_map(|subject| self.entry(&subject, version));
        match found.find(|entry| deleted || !entry.deleted) {
            Some(entry) => Ok(entry),
            None => {
                self.require_subject(subject, deleted).and(Err(Error::version_not_found(version)))
            }
        }
    }

    /// The newest version whose metadata has all these properties.
    pub fn latest_with_metadata(
        &self,
        subject: &Subject,
        properties: &[(&str, &str)],
        deleted: bool,
    ) -> Result<&Entry, Error> {
        self.require_subject(subject, deleted)?;
        let found =
            self.entries(subject).rev().filter(|entry| deleted || !entry.deleted).find(|entry| {
                let Some(metadata) = &entry.definition.metadata else { return false };
                properties.iter().all(|(name, value)| {
                    metadata.properties.get(*name).is_some_and(|found| found == value)
                })
            });
        found.ok_or_else(|| Error::new(ErrorCode::SchemaNotFound, "Schema not found"))
    }

    /// Finds the subject versions with this schema id, including soft-deleted ones; fails if there
    /// are none. `hint` is either the schema context to search, or a subject, in which case the
    /// context where that subject has the id is searched.
    pub fn by_id(&self, id: i32, hint: &Subject) -> Result<Vec<&Entry>, Error> {
        let in_context = |subject: &Subject| self.entries_with_id(subject.context(), id);
        let owner = (!hint.is_context()).then(|| {
            self.candidates(hint)
                .find(|subject| in_context(subject).any(|it| it.subject == *subject))
        });
        let entries: Vec<&Entry> = in_context(owner.flatten().as_ref().unwrap_or(hint)).collect();
        if entries.is_empty() { Err(Error::schema_not_found(id)) } else { Ok(entries) }
    }

    /// Returns the subject versions whose schema has this GUID, from all contexts, with the default
    /// context first.
    pub fn by_guid(&self, guid: Guid) -> Vec<&Entry> {
        let ids = self
            .contexts()
            .flat_map(|context| self.ids_with_guid(context, guid).map(move |id| (context, id)));
        ids.flat_map(|(context, id)| self.entries_with_id(context, id))
            .filter(|entry| entry.guid() == guid)
            .collect()
    }

    /// The ids of the schemas that reference a version.
    pub fn referenced_by(&self, entry: &Entry, deleted: bool) -> BTreeSet<i32> {
        self.referrers(entry)
            .filter(|referrer| deleted || !referrer.deleted)
            .map(|referrer| referrer.id)
            .collect()
    }
}
