//! The outbox connector's source offset, which identifies the outbox rows sent in the last Kafka
//! transaction.

use std::ops::RangeInclusive;

use data_encoding::HEXLOWER;
use headwater_connector_api::Fields;

use crate::event::Event;

/// The maximum number of outbox rows that a stored source offset may list. No real batch is this
/// large; the limit bounds the work of parsing a manually edited offset.
const MAX_ROWS: usize = 10_000;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Receipt {
    /// The sequence numbers of the outbox rows, in ascending order.
    pub sequences: Vec<i64>,
    /// A digest of the rows' contents. Sequence numbers are reused after a table is recreated or
    /// restored from a backup, and the new rows must not be treated as sent.
    digest: String,
}

impl Receipt {
    pub(crate) fn of(events: &[Event]) -> Self {
        let mut digest = ring::digest::Context::new(&ring::digest::SHA256);
        for event in events {
            digest.update(&event.sequence.to_be_bytes());
            for part in [
                event.id.as_deref().map(str::as_bytes),
                event.key.as_deref().map(str::as_bytes),
                event.payload.as_deref(),
            ] {
                let part = part.unwrap_or_default();
                digest.update(&(part.len() as u64).to_be_bytes());
                digest.update(part);
            }
        }
        let digest = HEXLOWER.encode(&digest.finish().as_ref()[..16]);
        Self { sequences: events.iter().map(|event| event.sequence).collect(), digest }
    }

    /// The connector's source partition. It is constant, because a connector reads one outbox
    /// table.
    pub(crate) fn partition() -> Fields {
        Fields::new().with("outbox", "sent")
    }

    /// Encodes the sequence ranges and the digest of the relayed outbox rows as a source offset,
    /// such as `{"rows":"1..500,503..503","digest":"…"}`.
    pub(crate) fn to_offset(&self) -> Fields {
        let runs = self.sequences.chunk_by(|left, right| left.checked_add(1) == Some(*right));
        let ranges: Vec<String> =
            runs.map(|run| format!("{}..{}", run[0], run[run.len() - 1])).collect();
        Fields::new().with("rows", ranges.join(",")).with("digest", self.digest.as_str())
    }

    pub(crate) fn from_offset(offset: &Fields) -> Option<Self> {
        let range = |text: &str| -> Option<RangeInclusive<i64>> {
            let (first, last) = text.split_once("..")?;
            Some(first.parse().ok()?..=last.parse().ok()?)
        };
        let ranges = offset.text("rows")?.split(',').filter(|text| !text.is_empty()).map(range);
        let sequences: Vec<i64> =
            ranges.collect::<Option<Vec<_>>>()?.into_iter().flatten().take(MAX_ROWS + 1).collect();
        (sequences.len() <= MAX_ROWS)
            .then_some(Self { sequences, digest: offset.text("digest")?.to_owned() })
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn a_receipt_is_read_back_from_its_offset() {
        for seed in seeds(200) {
            let mut random = Random::new(seed);
            let start = *random.pick(&[-20, 1, i64::MAX - 40]);
            let sequences = (start..=start + 40).filter(|_| !random.one_in(4)).collect();
            let receipt = Receipt { sequences, digest: seed.to_string() };
            assert_eq!(Receipt::from_offset(&receipt.to_offset()), Some(receipt), "seed {seed}");
        }
        for rows in ["1", "1..x", "0..9223372036854775807"] {
            assert_eq!(
                Receipt::from_offset(&Fields::new().with("rows", rows).with("digest", "")),
                None
            );
        }
    }
}
