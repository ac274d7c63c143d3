//! Writes the manifests and the manifest list of a new snapshot, and commits it.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_connect_data::Result;
use headwater_connector_api::now_ms;
use headwater_file_formats::{Codec, container};
use headwater_iceberg::change::Change;
use headwater_iceberg::commit::Batch;
use headwater_iceberg::maintenance::{MAX_MANIFEST_ENTRIES, is_small_manifest, merges_manifests};
use headwater_iceberg::manifest::{
    Content, Encoded, Entry, ManifestFile, Status, encode_entries, encode_list,
};
use headwater_iceberg::metadata::Snapshot;
use headwater_iceberg::request::{Request, schema_id};
use headwater_iceberg::schema::Schema;

use super::Table;
use crate::{blocking, fatal, random};

/// The manifests of a snapshot while they are written.
struct Manifests<'a> {
    table: &'a Table,
    snapshot: &'a Snapshot,
    schema: &'a Schema,
    /// The entries that are not written yet, by spec and by whether they are of delete files.
    open: BTreeMap<(i32, bool), Vec<Entry>>,
    written: Vec<ManifestFile>,
}

impl Table {
    /// Commits a change on top of the loaded snapshot, with the offsets of `batch` and with `schema`
    /// as the table's schema. Returns false after a conflict.
    pub(crate) async fn commit(
        &mut self,
        change: &Change,
        batch: &Batch,
        (schema, last_column_id): (&Schema, i32),
    ) -> Result<bool> {
        let base = self.metadata();
        let schema = Schema { id: schema_id(base, schema), ..schema.clone() };
        let parent = base.current_snapshot();
        let snapshot_id = (random() >> 1).cast_signed();
        let snapshot = Snapshot {
            snapshot_id,
            parent_snapshot_id: base.current_snapshot_id,
            sequence_number: base.last_sequence_number + 1,
            timestamp_ms: now_ms().max(parent.map_or(0, |parent| parent.timestamp_ms + 1)),
            manifest_list: self.new_file("metadata", &format!("snap-{snapshot_id}-1-"), ".avro"),
            summary: change.summary(parent),
            schema_id: Some(schema.id),
        };

        let manifests = self.write_manifests(change, &snapshot, &schema).await?;
        self.put_avro(&snapshot.manifest_list, &encode_list(&manifests, &snapshot)).await?;

        let request = Request::on(base).set_schema(base, &schema, last_column_id);
        self.send(batch.complete(request, base, snapshot)).await
    }

    async fn write_manifests(
        &self,
        change: &Change,
        snapshot: &Snapshot,
        schema: &Schema,
    ) -> Result<Vec<ManifestFile>> {
        let Snapshot { snapshot_id, sequence_number, .. } = *snapshot;
        let mut new =
            Manifests { table: self, snapshot, schema, open: BTreeMap::new(), written: Vec::new() };
        for file in change.added.values() {
            let (status, file) = (Status::Added, Arc::clone(file));
            let file_sequence_number = Some(sequence_number);
            new.push(Entry { status, snapshot_id, sequence_number, file_sequence_number, file })
                .await?;
        }

        let earlier = if change.truncates { Arc::default() } else { self.manifests().await? };
        let merges = merges_manifests(self.metadata(), &earlier);
        let mut kept = Vec::new();
        for manifest in earlier.iter() {
            if manifest.live_files() == 0 {
                continue;
            }
            if !(change.outdated_manifests.contains(&manifest.path)
                || merges && is_small_manifest(manifest))
            {
                kept.push(manifest.clone());
                continue;
            }

            for entry in self.entries(manifest).await?.iter() {
                let entry = match entry.status {
                    Status::Deleted => continue,
                    _ if change.removed.contains_key(&entry.file.path) => {
                        Entry { status: Status::Deleted, snapshot_id, ..entry.clone() }
                    }
                    _ => Entry { status: Status::Existing, ..entry.clone() },
                };
                new.push(entry).await?;
            }
        }

        while let Some((_, entries)) = new.open.pop_first() {
            new.write(&entries).await?;
        }
        Ok([new.written, kept].concat())
    }

    /// Returns the file's length.
    async fn put_avro(
        &self,
        url: &str,
        Encoded { metadata, count, block }: &Encoded,
    ) -> Result<i64> {
        let metadata = Vec::from_iter(metadata.iter().map(|(name, text)| (*name, text.as_str())));
        let blocks = (*count > 0).then_some((*count as i64, &block[..]));
        let codec = Codec::Deflate(flate2::Compression::default());
        let file = blocking(|| container::write(&metadata, codec, blocks))?;

        let length = file.len() as i64;
        self.loaded.storage.put(url, file).await.map(|()| length)
    }
}

impl Manifests<'_> {
    async fn push(&mut self, entry: Entry) -> Result<()> {
        let key = (entry.file.spec_id, entry.file.content != Content::Data);
        let entries = self.open.entry(key).or_default();
        entries.push(entry);
        if entries.len() < MAX_MANIFEST_ENTRIES {
            return Ok(());
        }

        let entries = self.open.remove(&key).unwrap_or_default();
        self.write(&entries).await
    }

    async fn write(&mut self, entries: &[Entry]) -> Result<()> {
        let metadata = self.table.metadata();
        let spec = metadata.spec(entries[0].file.spec_id).map_err(fatal)?;
        let partition = metadata.partition_type(spec, self.schema);
        let path = self.table.new_file("metadata", "", "-m0.avro");

        let encoded = encode_entries(entries, self.schema, spec, &partition);
        let length = self.table.put_avro(&path, &encoded).await?;
        let described = ManifestFile::of_entries(entries, &partition, self.snapshot);
        self.written.push(ManifestFile { path: path.into(), length, ..described });
        Ok(())
    }
}
