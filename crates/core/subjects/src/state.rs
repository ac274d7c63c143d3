//! The registry state, built by replaying the records of `_schemas`.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};

use crate::lazy::Derived;
use crate::record::Key;
use crate::{
    Association, CompatibilityLevel, Config, Context, Definition, Guid, Mode, Subject,
    VersionSelector,
};

/// One version of a subject.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub subject: Subject,
    pub version: i32,
    pub id: i32,
    /// The schema's lazily computed GUID, shared by the clones of this entry.
    pub(crate) guid: Arc<Derived<Guid>>,
    /// The schema text as this version of Headwater formats it, cached after the first parse;
    /// `None` if it equals the stored text.
    pub(crate) reprinted: Arc<Derived<Option<Box<str>>>>,
    /// The schema definition, shared by all versions with this id.
    pub definition: Arc<Definition>,
    /// Whether the version is soft-deleted. Its schema id still resolves.
    pub deleted: bool,
    /// The timestamp of the version's `_schemas` record. It is omitted from a registration or
    /// lookup response if the requested schema matched the stored one exactly.
    pub timestamp_ms: Option<i64>,
}

impl Entry {
    /// The schema's GUID, which is computed at the first call and then cached.
    pub fn guid(&self) -> Guid {
        *self.guid.0.get_or_init(|| self.definition.guid())
    }
}

/// The schema ids of one context, indexed for lookups by id and by GUID.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Ids {
    pub entries: OrdMap<(i32, Subject, i32), Arc<Entry>>,
    /// The index from GUIDs to schema ids. It is built at its first use, and then kept up to date.
    pub by_guid: Derived<OrdSet<(Guid, i32)>>,
    /// The highest schema id ever assigned in this registry context.
    pub max: i32,
}

impl Ids {
    fn guid_index(&self) -> &OrdSet<(Guid, i32)> {
        self.by_guid
            .0
            .get_or_init(|| self.entries.values().map(|entry| (entry.guid(), entry.id)).collect())
    }
}

/// Subjects, versions, ids and settings as of one offset of `_schemas`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Registry {
    pub(crate) default_level: CompatibilityLevel,
    pub(crate) versions: OrdMap<(Subject, i32), Arc<Entry>>,
    pub(crate) ids: OrdMap<Context, Ids>,
    /// Pairs of a referenced version and a version that references it.
    pub(crate) references: OrdSet<((Subject, i32), (Subject, i32))>,
    /// The contexts other than the default one.
    pub(crate) contexts: OrdSet<Context>,
    pub(crate) configs: OrdMap<Subject, Arc<Config>>,
    pub(crate) modes: OrdMap<Subject, Mode>,
    /// The associations between resources and subjects, by the bytes of their record keys.
    pub(crate) associations: OrdMap<Vec<u8>, Association>,
    /// The alternative byte encodings, such as those written by another registry, with which each
    /// live record key occurs in `_schemas`. Headwater's own encoding is not listed.
    pub(crate) spellings: OrdMap<Key, Vec<Vec<u8>>>,
}

impl Registry {
    /// An empty registry. `default_level` applies where no compatibility level is configured.
    pub fn new(default_level: CompatibilityLevel) -> Self {
        Self { default_level, ..Self::default() }
    }

    /// Builds the index of GUIDs, which the first registration or lookup by GUID would otherwise
    /// wait for.
    pub fn index_guids(&self) {
        self.ids.values().for_each(|ids| _ = ids.guid_index());
    }

    /// The number of versions, soft-deleted ones included.
    pub fn version_count(&self) -> usize {
        self.versions.len()
    }

    /// A subject's versions in ascending order, soft-deleted ones included.
    pub(crate) fn entries(
        &self,
        subject: &Subject,
    ) -> impl DoubleEndedIterator<Item = &Entry> + use<'_> {
        self.versions
            .range((subject.clone(), i32::MIN)..=(subject.clone(), i32::MAX))
            .map(|(_, entry)| &**entry)
    }

    pub(crate) fn live_entries(
        &self,
        subject: &Subject,
    ) -> impl DoubleEndedIterator<Item = &Entry> + use<'_> {
        self.entries(subject).filter(|entry| !entry.deleted)
    }

    /// Looks up a version of a subject. One selected by number may be soft-deleted; the latest
    /// never is.
    pub(crate) fn entry(&self, subject: &Subject, version: VersionSelector) -> Option<&Entry> {
        match version {
            VersionSelector::Latest => self.live_entries(subject).next_back(),
            VersionSelector::Number(number) => {
                self.versions.get(&(subject.clone(), number)).map(|entry| &**entry)
            }
        }
    }

    /// The versions of a subject, or of all subjects of a context.
    pub(crate) fn entries_in<'a>(
        &'a self,
        scope: &'a Subject,
    ) -> Box<dyn Iterator<Item = &'a Entry> + 'a> {
        if !scope.is_context() {
            return Box::new(self.entries(scope));
        }
        Box::new(
            self.versions
                .values()
                .map(|entry| &**entry)
                .filter(|entry| scope.contains(&entry.subject)),
        )
    }

    /// The versions with this schema id, ordered by subject.
    pub(crate) fn entries_with_id(
        &self,
        context: &str,
        id: i32,
    ) -> impl Iterator<Item = &Entry> + use<'_> {
        let from = self
            .ids
            .get(context)
            .map(|ids| ids.entries.range((id, Subject::default(), i32::MIN)..));
        from.into_iter()
            .flatten()
            .map(|(_, entry)| &**entry)
            .take_while(move |entry| entry.id == id)
    }

    /// The schema ids with this GUID. Imports can give one schema several ids.
    pub(crate) fn ids_with_guid(
        &self,
        context: &str,
        guid: Guid,
    ) -> impl Iterator<Item = i32> + use<'_> {
        let range = self
            .ids
            .get(context)
            .map(|ids| ids.guid_index().range((guid, i32::MIN)..=(guid, i32::MAX)));
        range.into_iter().flatten().map(|(_, id)| *id)
    }

    /// Returns the subject versions whose schemas reference the subject version `entry`.
    pub fn referrers(&self, entry: &Entry) -> impl Iterator<Item = &Entry> + use<'_> {
        let referenced = (entry.subject.clone(), entry.version);
        let pairs = self.references.range((referenced.clone(), (Subject::default(), i32::MIN))..);
        pairs
            .take_while(move |pair| pair.0 == referenced)
            .filter_map(|pair| self.versions.get(&pair.1).map(|entry| &**entry))
    }

    /// The highest id ever assigned in a context.
    pub fn max_id(&self, context: &str) -> i32 {
        self.ids.get(context).map_or(0, |ids| ids.max)
    }

    /// Lists the subjects to try in a lookup: `subject` itself and, if it is in the default schema
    /// context, the same name in every other context. This lets a client that does not use contexts
    /// find a schema that was imported into one.
    pub(crate) fn candidates<'a>(
        &'a self,
        subject: &'a Subject,
    ) -> impl Iterator<Item = Subject> + 'a {
        let others = (subject.context() == Context::DEFAULT)
            .then(|| self.contexts.iter())
            .into_iter()
            .flatten();
        [subject.clone()]
            .into_iter()
            .chain(others.map(|context| context.subject(subject.unqualified())))
    }
}
