//! Encodes and decodes MirrorMaker 2's offset sync, checkpoint and heartbeat records, which use
//! big-endian integers and strings with a 16-bit length.

use headwater_client::shared::ConsumerRecord;
use headwater_client::{PartitionIndex, Record, TopicPartition};

use crate::offset_map::Run;

/// The format version, 0, with which the record values of MirrorMaker 2 checkpoints and heartbeats
/// begin.
const VERSION: [u8; 2] = [0, 0];
/// A Headwater-specific offset sync header: the number of records, consecutive in both clusters,
/// that end at the sync's offsets. Kafka's connectors ignore headers.
const RUN_HEADER: &str = "headwater.run.length";

pub(crate) fn partition(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

/// An offset sync, which maps offsets of a source partition to those of the same records in the
/// target cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OffsetSync {
    pub source: TopicPartition,
    pub run: Run,
}

impl OffsetSync {
    pub(crate) fn to_record(&self, topic: &str) -> Record {
        let Run { upstream, downstream, length } = self.run;
        let value = [upstream + length - 1, downstream + length - 1].map(i64::to_be_bytes).concat();
        let headers = vec![(RUN_HEADER.to_owned(), Some(length.to_be_bytes().to_vec()))];
        Record {
            partition: Some(0),
            key: Some(partition_bytes(&self.source)),
            headers,
            ..Record::new(topic, value)
        }
    }

    pub(crate) fn read(record: &ConsumerRecord) -> Option<Self> {
        Self::decode(record.key.as_deref()?, record.value.as_deref()?, record.header(RUN_HEADER))
    }

    fn decode(key: &[u8], value: &[u8], length: Option<&[u8]>) -> Option<Self> {
        let mut value = Reader(value);
        let (last_upstream, last_downstream) = (value.offset()?, value.offset()?);
        let length = length.map_or(Some(1), |bytes| Reader(bytes).offset())?;
        let run = Run {
            upstream: last_upstream + 1 - length,
            downstream: last_downstream + 1 - length,
            length,
        };
        let is_valid = length > 0 && run.upstream >= 0 && run.downstream >= 0;
        Some(Self { source: Reader(key).partition()?, run }).filter(|_| is_valid)
    }
}

/// A consumer group's committed offset in the source cluster, and the equivalent offset in the
/// target cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Checkpoint {
    pub group: String,
    pub target: TopicPartition,
    pub upstream: i64,
    pub downstream: i64,
    pub metadata: String,
}

impl Checkpoint {
    pub(crate) fn key(&self) -> Vec<u8> {
        [string(&self.group), partition_bytes(&self.target)].concat()
    }

    pub(crate) fn value(&self) -> Vec<u8> {
        [
            &VERSION[..],
            &self.upstream.to_be_bytes(),
            &self.downstream.to_be_bytes(),
            &string(&self.metadata),
        ]
        .concat()
    }

    pub(crate) fn decode(key: &[u8], value: &[u8]) -> Option<Self> {
        let mut key = Reader(key);
        let mut value = Reader(value.strip_prefix(&VERSION)?);
        Some(Self {
            group: key.string()?,
            target: key.partition()?,
            upstream: value.offset()?,
            downstream: value.offset()?,
            metadata: value.string()?,
        })
    }
}

/// Encodes the key and the value of a heartbeat record.
pub(crate) fn heartbeat(
    source_alias: &str,
    target_alias: &str,
    timestamp_ms: i64,
) -> (Vec<u8>, Vec<u8>) {
    (
        [string(source_alias), string(target_alias)].concat(),
        [&VERSION[..], &timestamp_ms.to_be_bytes()].concat(),
    )
}

fn partition_bytes(partition: &TopicPartition) -> Vec<u8> {
    [&string(&partition.topic)[..], &partition.partition.0.to_be_bytes()].concat()
}

fn string(text: &str) -> Vec<u8> {
    // Truncate the string to fit its 16-bit length. Kafka's names and offset metadata are never
    // that long.
    let bytes = &text.as_bytes()[..text.floor_char_boundary(i16::MAX as usize)];
    [&(bytes.len() as i16).to_be_bytes()[..], bytes].concat()
}

struct Reader<'a>(&'a [u8]);

impl Reader<'_> {
    fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.0.split_off(..N)?.try_into().ok()
    }

    /// Reads an offset. Rejects negative offsets, and those so large that adding two could
    /// overflow.
    fn offset(&mut self) -> Option<i64> {
        self.array().map(i64::from_be_bytes).filter(|offset| (0..i64::MAX / 2).contains(offset))
    }

    fn string(&mut self) -> Option<String> {
        let length = usize::try_from(i16::from_be_bytes(self.array()?)).ok()?;
        String::from_utf8(self.0.split_off(..length)?.to_vec()).ok()
    }

    fn partition(&mut self) -> Option<TopicPartition> {
        Some(partition(&self.string()?, i32::from_be_bytes(self.array()?)))
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn records_have_the_layout_of_kafkas_schemas() {
        let sync = OffsetSync {
            source: partition("t", 2),
            run: Run { upstream: 5, downstream: 1, length: 3 },
        };
        let record = sync.to_record("syncs");
        let key = record.key.expect("a key");
        let value = record.value.expect("a value");
        assert_eq!(
            (&key[..], &value[..]),
            (&b"\0\x01t\0\0\0\x02"[..], &b"\0\0\0\0\0\0\0\x07\0\0\0\0\0\0\0\x03"[..])
        );
        assert_eq!(OffsetSync::decode(&key, &value, record.headers[0].1.as_deref()), Some(sync));
        let of_kafka = OffsetSync::decode(&key, &value, None).expect("a sync");
        assert_eq!(of_kafka.run, Run { upstream: 7, downstream: 3, length: 1 });

        let checkpoint = Checkpoint {
            group: "g".into(),
            target: partition("t", 2),
            upstream: 7,
            downstream: 3,
            metadata: "m".into(),
        };
        assert_eq!(checkpoint.key(), b"\0\x01g\0\x01t\0\0\0\x02");
        assert_eq!(checkpoint.value(), [b"\0\0", &value[..], b"\0\x01m"].concat());
        assert_eq!(Checkpoint::decode(&checkpoint.key(), &checkpoint.value()), Some(checkpoint));
        assert_eq!(
            heartbeat("a", "b", 1),
            (b"\0\x01a\0\x01b".to_vec(), b"\0\0\0\0\0\0\0\0\0\x01".to_vec())
        );
    }

    #[test]
    fn arbitrary_bytes_decode_to_valid_offsets_or_to_nothing() {
        for seed in seeds(5000) {
            let mut random = Random::new(seed);
            let mut bytes = || {
                Vec::from_iter(
                    (0..random.below(24)).map(|_| *random.pick(&[0, 0, 0, 0, 0, 0, 1, 0x7f, 0xff])),
                )
            };
            let (key, value, length): (Vec<u8>, _, _) = (bytes(), bytes(), bytes());
            if let Some(OffsetSync { run, .. }) = OffsetSync::decode(&key, &value, Some(&length)) {
                assert!(run.upstream >= 0 && run.downstream >= 0 && run.length > 0, "seed {seed}");
            }
            assert!(
                Checkpoint::decode(&key, &value).is_none_or(|it| it.downstream >= 0),
                "seed {seed}"
            );
        }
    }
}
