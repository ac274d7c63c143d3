//! Tracks the partitions of captured PostgreSQL tables between checks, because attaching, detaching
//! or dropping a partition adds or removes rows without change events.

use std::collections::{BTreeMap, BTreeSet};

use headwater_connect_data::Result;

use super::history::hash;
use crate::catalog::{Catalog, TableId};
use crate::setup::Setup;
use crate::wire::Row;

/// The maximum number of table partitions to store. Every source offset contains them, at 9 bytes
/// each.
pub const MAX_STORED_PARTITIONS: usize = 4096;

/// The query for each table partition's OID, its `xmin` in `pg_inherits` (which changes if it is
/// reattached), and whether it was created with PARTITION OF. PARTITION OF is recognized because it
/// writes the `pg_attribute` rows of system and user columns in one command, whereas ATTACH updates
/// the user columns' rows later.
const ATTACHMENTS: &str = "SELECT inhrelid, i.xmin, EXISTS (SELECT FROM pg_attribute s JOIN pg_attribute u USING (attrelid)
      WHERE attrelid = inhrelid AND s.attname = 'ctid' AND u.attnum > 0 AND u.xmin = s.xmin AND u.cmin = s.cmin)
    FROM pg_inherits i JOIN pg_class c ON c.oid = inhrelid WHERE relkind IN ('r', 'p')";

/// Maps the OID of each partitioned PostgreSQL table to a set of hashes, one per attached
/// partition. Until the next check, the set also has a [`streamed_hash`] for each partition that only
/// the stream has shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Partitions(BTreeMap<u32, BTreeSet<u64>>);

/// The PostgreSQL table partitions that were attached or detached since the last check, for
/// captured tables that have their own topic.
#[derive(Default)]
pub struct PartitionChanges {
    /// The tables that gained a partition, each with the OID of that partition, which may already
    /// have had rows.
    pub attached: BTreeSet<(TableId, u32)>,
    pub detached: BTreeSet<TableId>,
    /// The tables with a new partition that no longer has its first file, as after TRUNCATE or SET
    /// LOGGED. The stream does not show what has happened to its rows.
    pub rewritten: BTreeSet<TableId>,
    /// The OIDs of all present partitions.
    pub present: BTreeSet<u32>,
}

fn streamed_hash(partition: u32) -> u64 {
    hash(&format!("{partition} streamed"), 32)
}

impl Partitions {
    /// Parses the table partitions from their source offset format,
    /// `PARENT:ATTACHMENT:ATTACHMENT,…`, with all values in hexadecimal.
    pub fn parse(text: &str) -> Option<Self> {
        let entry = |entry: &str| {
            let mut numbers = entry.split(':').map(|number| u64::from_str_radix(number, 16).ok());
            Some((numbers.next()??.try_into().ok()?, numbers.collect::<Option<_>>()?))
        };
        text.split(',').map(entry).collect::<Option<_>>().map(Self)
    }

    pub fn is_too_large(&self) -> bool {
        self.0.values().map(BTreeSet::len).sum::<usize>() > MAX_STORED_PARTITIONS
    }

    /// Serializes which PostgreSQL table partitions are attached to each partitioned table. Returns
    /// `None` if there are no partitioned tables, or too many partitions.
    pub fn to_text(&self) -> Option<String> {
        let entry = |(parent, attachments): (&u32, &BTreeSet<u64>)| {
            attachments
                .iter()
                .fold(format!("{parent:x}"), |text, attachment| text + &format!(":{attachment:x}"))
        };
        (!self.0.is_empty() && !self.is_too_large())
            .then(|| Vec::from_iter(self.0.iter().map(entry)).join(","))
    }

    /// Records that the stream has delivered rows of a partition as those of `root`. The next check
    /// counts that partition as detached unless it finds it.
    pub fn add_streamed(&mut self, root: u32, partition: u32) {
        self.0.entry(root).or_default().insert(streamed_hash(partition));
    }

    /// Records the current partitions of the captured PostgreSQL tables, and returns the changes
    /// since the last check.
    pub async fn observe(
        &mut self,
        setup: &Setup<'_>,
        catalog: &mut Catalog,
    ) -> Result<PartitionChanges> {
        let mut changes = PartitionChanges::default();
        let Some(publication) = &setup.publication else { return Ok(changes) };

        let topics = setup
            .tables
            .iter()
            .filter_map(|table| Some((table, publication.delivery(table)?.table)));
        let topics: Vec<_> = topics.filter(|(_, topic)| setup.settings.captures(topic)).collect();
        let mut present: BTreeMap<u32, BTreeSet<u64>> = BTreeMap::new();
        for (table, _) in &topics {
            let parents = table.lineage().skip(usize::from(!table.is_partitioned));
            present.extend(parents.map(|parent| (parent.oid, BTreeSet::new())));
        }

        let rows = if present.is_empty() {
            Vec::new()
        } else {
            catalog.connection.query(ATTACHMENTS).await?
        };
        let rows: BTreeMap<u32, &Row> =
            rows.iter().map(|row| Ok((row.parse(0)?, row))).collect::<Result<_>>()?;

        let (mut attached, mut created) = (BTreeSet::new(), BTreeSet::new());
        for table in &setup.tables {
            let Some((parent, row)) = table.ancestors.first().zip(rows.get(&table.id.oid)) else {
                continue;
            };
            let attachment = hash(&format!("{} {}", table.id.oid, row.text(1)), 32);
            if let Some(attachments) = present.get_mut(&parent.oid) {
                attachments.insert(attachment);
            }

            changes.present.insert(table.id.oid);
            for ancestor in &table.ancestors {
                if let Some(known) = self.0.get_mut(&ancestor.oid) {
                    known.remove(&streamed_hash(table.id.oid));
                }
            }

            let is_new = match self.0.get(&parent.oid) {
                Some(known) => !known.contains(&attachment),
                None => table.ancestors.iter().any(|ancestor| self.0.contains_key(&ancestor.oid)),
            };
            attached.extend((is_new && !row.flag(2)).then_some(table.id.oid));
            created.extend((is_new && row.flag(2)).then_some(table.id.oid));
        }

        for (table, topic) in topics {
            let has_own_topic = *topic == table.id;
            // Do not report missing rows for a newly attached table partition that has its own
            // topic if the publication is FOR ALL TABLES: its changes were already published before
            // it was attached.
            let is_complete = has_own_topic && publication.has_all_tables;
            if !table.is_partitioned
                && !is_complete
                && table.lineage().any(|id| attached.contains(&id.oid))
            {
                changes.attached.insert((topic.clone(), table.id.oid));
            }

            // A table's first file is named after its OID.
            let has_other_file = !table.is_partitioned && table.file != table.id.oid;
            if has_other_file && !has_own_topic && created.contains(&table.id.oid) {
                changes.rewritten.insert(topic.clone());
            }

            let attachments = self.0.get(&table.id.oid).zip(present.get(&table.id.oid));
            if publication.is_via_root
                && attachments.is_some_and(|(known, present)| !known.is_subset(present))
            {
                changes.detached.insert(topic.clone());
            }
        }

        self.0 = present;
        Ok(changes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_format_is_read_and_written() {
        let stored = "4001:a:ff,4002";
        let partitions =
            Partitions(BTreeMap::from([(16_385, [10, 255].into()), (16_386, [].into())]));
        assert_eq!(partitions.to_text().as_deref(), Some(stored));
        assert_eq!(Partitions::parse(stored), Some(partitions));
        assert_eq!(["", "1:", "1,x"].map(Partitions::parse), [None, None, None]);
    }

    #[test]
    fn a_streamed_partition_keeps_its_stored_hash() {
        let mut partitions = Partitions::default();
        partitions.add_streamed(16_385, 16_390);

        let stored = include_str!("../../testdata/stored-streamed-partition.txt").trim_end();
        assert_eq!(Partitions::parse(stored), Some(partitions));
    }
}
