//! What is committed in one log. Whoever first calls a batch committed enters it, and everybody later must agree.

use std::collections::BTreeMap;

use headwater_base::{LeaderEpoch, NodeId, Offset};
use headwater_records::BatchHeader;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Batch {
    base: Offset,
    end: Offset,
    epoch: LeaderEpoch,
    /// None where compaction may rewrite the batch.
    crc: Option<u32>,
}

/// See the module.
#[derive(Default)]
pub(super) struct Ledger {
    batches: BTreeMap<Offset, (Batch, NodeId)>,
}

impl Ledger {
    /// `node` calls a batch committed. The error says who has called another one so at one of its offsets.
    pub(super) fn enter(
        &mut self,
        node: NodeId,
        header: &BatchHeader,
        compacted: bool,
    ) -> Result<(), String> {
        let batch = Batch {
            base: header.base_offset,
            end: header.next_offset(),
            epoch: header.leader_epoch,
            crc: (!compacted).then_some(header.crc),
        };
        match self.batches.range(..batch.end).next_back() {
            Some((_, (known, _))) if *known == batch => Ok(()),
            Some((_, (known, first))) if known.end > batch.base => {
                Err(format!("node {first} has committed {known:?}, and node {node} {batch:?}"))
            }
            _ => {
                self.batches.insert(batch.base, (batch, node));
                Ok(())
            }
        }
    }
}
