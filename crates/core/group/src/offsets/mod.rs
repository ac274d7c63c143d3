//! Committed offsets of all groups of a shard (`OffsetMetadataManager`).

mod budget;
mod commit;
mod commit_transactional;
mod delete;
mod expire;
mod fetch;
mod idle;

pub use crate::state::offsets::CommittedOffset;
pub use commit_transactional::CommitTransactionalOffsets;
