//! Recognizes what Streams applications store in a cluster: the names of their internal topics, and
//! the metadata of their committed offsets. Backups, mirrors and tools need that without knowing the
//! application. It also has the format of a [`Cut`], which Connect writes and views read.
//!
//! This crate does not know topologies. `headwater-topology` chooses the names, and
//! `headwater-streams` writes the metadata.

mod cut;
mod offset_metadata;
mod topics;

pub use cut::{Cut, CutEnds, CutGap};
pub use offset_metadata::without_topic_ids;
pub use topics::{is_internal_topic, is_repartition_topic};
