//! The files that one snapshot adds and removes, and that snapshot's summary.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::manifest::{Content, DataFile};
use crate::metadata::{Properties, Snapshot};

#[derive(Clone, Debug, Default)]
pub struct Change {
    /// The new files, by path.
    pub added: BTreeMap<String, Arc<DataFile>>,
    pub removed: BTreeMap<String, Arc<DataFile>>,
    /// The manifests that list a removed file.
    pub outdated_manifests: BTreeSet<Arc<str>>,
    /// Whether all earlier files are removed.
    pub truncates: bool,
    /// Whether the table has the same rows afterwards.
    pub is_compaction: bool,
}

/// A file of the table as it is after the change so far.
#[derive(Clone, Debug)]
pub struct LiveFile {
    pub file: Arc<DataFile>,
    /// The manifest that lists it; `None` if the change adds it.
    pub manifest: Option<Arc<str>>,
}

impl Change {
    pub fn truncation() -> Self {
        Self { truncates: true, ..Self::default() }
    }

    pub fn is_empty(&self) -> bool {
        self.added.is_empty() && self.removed.is_empty() && !self.truncates
    }

    pub fn add(&mut self, file: DataFile) {
        self.added.insert(file.path.clone(), Arc::new(file));
    }

    pub fn remove(&mut self, LiveFile { file, manifest }: &LiveFile) {
        match manifest {
            None => drop(self.added.remove(&file.path)),
            Some(manifest) => {
                self.outdated_manifests.insert(Arc::clone(manifest));
                self.removed.insert(file.path.clone(), Arc::clone(file));
            }
        }
    }

    /// ClickHouse answers `count()` from the totals, so one that the parent lacks is left out.
    pub fn summary(&self, parent: Option<&Snapshot>) -> Properties {
        type Measure = fn(&DataFile) -> i64;
        fn rows(file: &DataFile, content: Content) -> i64 {
            if file.content == content { file.record_count } else { 0 }
        }
        let counters: [(&str, &str, Measure); 6] = [
            ("data-files", "deleted", |it| (it.content == Content::Data).into()),
            ("records", "deleted", |it| rows(it, Content::Data)),
            ("delete-files", "removed", |it| (it.content != Content::Data).into()),
            ("position-deletes", "removed", |it| rows(it, Content::PositionDeletes)),
            ("equality-deletes", "removed", |it| rows(it, Content::EqualityDeletes)),
            ("files-size", "removed", |it| it.size),
        ];

        let mut summary = Properties::from([("operation".to_owned(), self.operation().to_owned())]);
        for (name, verb, measure) in counters {
            let total_name = format!("total-{name}");
            let before = match parent {
                Some(parent) => parent.summary.get(&total_name).and_then(|it| it.parse().ok()),
                None => Some(0),
            };

            let sum = |files: &BTreeMap<String, Arc<DataFile>>| -> i64 {
                files.values().map(|file| measure(file)).sum()
            };
            let added = sum(&self.added);
            let (removed, total) = match self.truncates {
                true => (before.unwrap_or(0), Some(added)),
                false => (sum(&self.removed), before.map(|it| it + added - sum(&self.removed))),
            };

            let deltas = [("added", added), (verb, removed)].into_iter().filter(|it| it.1 != 0);
            summary.extend(deltas.map(|(verb, it)| (format!("{verb}-{name}"), it.to_string())));
            summary.extend(total.map(|total| (total_name, total.to_string())));
        }
        summary
    }

    fn operation(&self) -> &'static str {
        let adds = |content| self.added.values().any(|file| file.content == content);
        let deletes = self.truncates || !self.removed.is_empty() || adds(Content::PositionDeletes);
        match (deletes, adds(Content::Data)) {
            _ if self.is_compaction => "replace",
            (false, _) => "append",
            (true, true) => "overwrite",
            (true, false) => "delete",
        }
    }
}
