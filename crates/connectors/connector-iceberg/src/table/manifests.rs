//! Reads a table's manifests, one at a time and through a cache of bounded size.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use headwater_connect_data::{ErrorKind, Result};
use headwater_file_formats::container::Blocks;
use headwater_iceberg::change::{Change, LiveFile};
use headwater_iceberg::manifest::{
    Content, Entry, ManifestFile, Status, decode_entries, decode_list,
};
use headwater_iceberg::metadata::Snapshot;

use super::Table;
use crate::{blocking, fatal};

const MAX_CACHED_BYTES: usize = 32 << 20;
/// Estimates of the memory of an entry, and of the metrics of one of its columns.
const ENTRY_BYTES: usize = 2048;
const COLUMN_BYTES: usize = 256;

#[derive(Default)]
pub(super) struct Cache(Mutex<Cached>);

#[derive(Default)]
struct Cached {
    /// The current manifest list, with its URL.
    list: (String, Arc<[ManifestFile]>),
    /// Manifests of that list, each with its weight.
    entries: HashMap<Arc<str>, (Arc<[Entry]>, usize)>,
}

impl Cache {
    fn lock(&self) -> MutexGuard<'_, Cached> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Table {
    async fn read_avro<T>(
        &self,
        url: &str,
        decode: impl Fn(&[u8], (usize, &[u8])) -> headwater_iceberg::Result<Vec<T>>,
    ) -> Result<Vec<T>> {
        let file = self.loaded.storage.read(url).await?;
        let read = || -> Result<Vec<T>> {
            let mut blocks = Blocks::open(file)?;
            let mut records = Vec::new();
            while let Some((count, block)) = blocks.next_block()? {
                records.extend(decode(&blocks.schema, (count, &block)).map_err(fatal)?);
            }
            Ok(records)
        };
        blocking(read).map_err(|error| error.context(url).with_kind(ErrorKind::Fatal))
    }

    pub(crate) async fn manifests_of(&self, snapshot: &Snapshot) -> Result<Vec<ManifestFile>> {
        self.read_avro(&snapshot.manifest_list, decode_list).await
    }

    /// The manifests of the current snapshot.
    pub(crate) async fn manifests(&self) -> Result<Arc<[ManifestFile]>> {
        let Some(snapshot) = self.metadata().current_snapshot() else { return Ok(Arc::default()) };
        let (url, list) = self.cache.lock().list.clone();
        if url == snapshot.manifest_list {
            return Ok(list);
        }

        let list: Arc<[_]> = self.manifests_of(snapshot).await?.into();
        let mut cached = self.cache.lock();
        cached.entries.retain(|path, _| list.iter().any(|manifest| manifest.path == *path));
        cached.list = (snapshot.manifest_list.clone(), Arc::clone(&list));
        Ok(list)
    }

    pub(crate) async fn entries(&self, manifest: &ManifestFile) -> Result<Arc<[Entry]>> {
        if let Some((entries, _)) = self.cache.lock().entries.get(&manifest.path) {
            return Ok(Arc::clone(entries));
        }

        let metadata = self.metadata();
        let spec = metadata.spec(manifest.spec_id).map_err(fatal)?;
        let partition = metadata.partition_type(spec, metadata.schema());
        let read = self.read_avro(&manifest.path, |schema, block| {
            decode_entries(schema, block, manifest, &partition)
        });
        let entries: Arc<[Entry]> = read.await?.into();

        let columns = entries.iter().map(|entry| entry.file.metrics.value_counts.len());
        let weight = columns.map(|count| ENTRY_BYTES + count * COLUMN_BYTES).sum();
        let mut cached = self.cache.lock();
        if cached.entries.values().map(|(_, it)| it).sum::<usize>() + weight <= MAX_CACHED_BYTES {
            cached.entries.insert(Arc::clone(&manifest.path), (Arc::clone(&entries), weight));
        }
        Ok(entries)
    }

    /// The files of a manifest that are part of the table.
    pub(crate) async fn live_files(&self, manifest: &ManifestFile) -> Result<Vec<LiveFile>> {
        let entries = self.entries(manifest).await?;
        let live = entries.iter().filter(|entry| entry.status != Status::Deleted).map(|entry| {
            LiveFile { file: Arc::clone(&entry.file), manifest: Some(Arc::clone(&manifest.path)) }
        });
        Ok(live.collect())
    }

    /// Visits the data files, or else the delete files, that the table has after `change`.
    pub(crate) async fn visit(
        &self,
        change: &Change,
        of_deletes: bool,
        mut visit: impl FnMut(LiveFile),
    ) -> Result<()> {
        let manifests = if change.truncates { Arc::default() } else { self.manifests().await? };
        for manifest in manifests.iter() {
            if manifest.has_deletes == of_deletes && manifest.live_files() > 0 {
                let files = self.live_files(manifest).await?.into_iter();
                files.filter(|it| !change.removed.contains_key(&it.file.path)).for_each(&mut visit);
            }
        }

        let added = change.added.values().filter(|it| (it.content != Content::Data) == of_deletes);
        added.for_each(|file| visit(LiveFile { file: Arc::clone(file), manifest: None }));
        Ok(())
    }
}
