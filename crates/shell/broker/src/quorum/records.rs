//! Converts between metadata records and record batches.

use headwater_metadata::MetadataVersion;
use headwater_protocol::metadata::MetadataRecord;
use headwater_raft::MAX_BATCH_BYTES;
use headwater_records::{BatchBuilder, BatchOptions, BatchView, Scratch};

use super::error::{EncodeFailure, InvalidRecord};

/// The maximum number of metadata records in one batch (`QuorumController.MAX_RECORDS_PER_BATCH`).
pub(crate) const MAX_RECORDS_PER_BATCH: usize = 10_000;
/// The size in bytes at which non-atomic records start a new batch.
const BATCH_BYTES: usize = 1 << 20;
/// The limit on the uncompressed size of a metadata batch, in bytes.
const MAX_RECORDS_BYTES: usize = 8 * MAX_BATCH_BYTES;

/// A batch that is ready to be appended, with the records it holds.
#[derive(Debug)]
pub(crate) struct EncodedBatch {
    pub bytes: Vec<u8>,
    pub records: Vec<MetadataRecord>,
}

/// Encodes metadata records in the versions that `metadata.version` requires, following any change
/// of that feature within `records`. With `atomic` they form one batch; otherwise they are split
/// into batches by size.
pub(crate) fn encode(
    records: Vec<MetadataRecord>,
    mut version: MetadataVersion,
    atomic: bool,
    now_ms: i64,
) -> Result<Vec<EncodedBatch>, EncodeFailure> {
    let mut batches = Vec::new();
    let mut builder = BatchBuilder::new(BatchOptions::default());
    let mut held = Vec::new();

    for record in records {
        let value = encode_one(&record, version)?;
        if let MetadataRecord::FeatureLevel(level) = &record
            && level.name == MetadataVersion::FEATURE
        {
            version = MetadataVersion(level.feature_level);
        }

        builder.append(now_ms, None, Some(&value), &[]);
        held.push(record);
        if !atomic && (builder.size() >= BATCH_BYTES || held.len() >= MAX_RECORDS_PER_BATCH) {
            let full = std::mem::replace(&mut builder, BatchBuilder::new(BatchOptions::default()));
            batches.push(EncodedBatch { bytes: full.build(), records: std::mem::take(&mut held) });
        }
    }

    if !held.is_empty() {
        batches.push(EncodedBatch { bytes: builder.build(), records: held });
    }

    match batches.iter().find(|batch| batch.bytes.len() > MAX_BATCH_BYTES) {
        None => Ok(batches),
        Some(batch) => {
            Err(EncodeFailure::TooLarge { records: batch.records.len(), bytes: batch.bytes.len() })
        }
    }
}

/// Encodes a metadata record as a Kafka record value, in the record version that the metadata
/// version selects.
pub(crate) fn encode_one(
    record: &MetadataRecord,
    version: MetadataVersion,
) -> Result<Vec<u8>, EncodeFailure> {
    let mut writer = headwater_protocol::Writer::new();
    record
        .encode_value(&mut writer, version.record_version(record))
        .map_err(|cause| EncodeFailure::Record { name: record.name(), cause })?;
    Ok(writer.into_bytes())
}

/// Decodes a non-control batch. An error has the index of the bad record and the reason.
pub(crate) fn decode(batch: &BatchView<'_>) -> Result<Vec<MetadataRecord>, (usize, InvalidRecord)> {
    let mut space = Vec::new();
    let iterator = batch
        .records(&mut Scratch::new(), &mut space, MAX_RECORDS_BYTES)
        .map_err(|error| (0, error.into()))?;
    let mut records = Vec::new();
    for (i, record) in iterator.enumerate() {
        let record = record.map_err(|error| (i, error.into()))?;
        let value = record.value.ok_or((i, InvalidRecord::NoValue))?;
        records.push(MetadataRecord::decode_value(value).map_err(|error| (i, error.into()))?);
    }
    Ok(records)
}

#[cfg(test)]
mod tests {
    use headwater_protocol::metadata::config_record::ConfigRecord;
    use headwater_protocol::metadata::feature_level_record::FeatureLevelRecord;

    use super::*;

    fn config(i: usize, bytes: usize) -> MetadataRecord {
        ConfigRecord {
            resource_type: 2,
            resource_name: format!("topic-{i}"),
            name: "k".to_owned(),
            value: Some("v".repeat(bytes)),
        }
        .into()
    }

    #[test]
    fn records_come_back_from_one_batch_or_several() {
        let level = FeatureLevelRecord { name: "metadata.version".to_owned(), feature_level: 30 };
        let mut records: Vec<MetadataRecord> = vec![level.into()];
        records.extend((0..25_000).map(|i| config(i, 3)));
        for (atomic, expected) in [(true, 1), (false, 3)] {
            let batches =
                encode(records.clone(), MetadataVersion::OLDEST, atomic, 7).expect("encoded");
            assert_eq!(batches.len(), expected);
            let mut back = Vec::new();
            for batch in &batches {
                let view = BatchView::parse(&batch.bytes).expect("a batch");
                view.verify_crc().expect("valid");
                let decoded = decode(&view).expect("records");
                assert_eq!(decoded, batch.records);
                back.extend(decoded);
            }
            assert_eq!(back, records);
        }
    }

    #[test]
    fn an_atomic_batch_has_a_limit() {
        let large: Vec<_> = (0..300).map(|i| config(i, 30_000)).collect();
        let error =
            encode(large.clone(), MetadataVersion::DEFAULT, true, 7).expect_err("too large");
        assert!(error.to_string().starts_with("300 records take 90"), "{error:?}");
        assert_eq!(
            encode(large, MetadataVersion::DEFAULT, false, 7).expect("several").len(),
            9,
            "about a megabyte each"
        );
    }
}
