//! The invariants of the metadata log, checked on all serving nodes.
//!
//! | invariant | |
//! |---|---|
//! | `metadata_committed_stays` | all nodes have the same batches up to the offsets of their images, at all times |
//! | `images_agree` | images at the same offset are equal, whether built from the log or from a snapshot |
//! | `image_never_goes_back` | a node's image offset never decreases while its process runs |
//! | `one_controller_an_epoch` | all nodes that know the leader of an epoch agree on it |

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use headwater_base::{LeaderEpoch, NodeId, Offset};
use headwater_broker::broker::Broker;
use headwater_log::disk::{Disk, read_whole};
use headwater_metadata::Image;
use headwater_raft::METADATA_DIR;
use headwater_records::batches;

use super::ledger::{CommittedBatches, segments};
use crate::invariants::{Violation, require};
use crate::server::Server;

#[derive(Default)]
pub(super) struct QuorumWatch {
    leaders: BTreeMap<LeaderEpoch, NodeId>,
    ledger: CommittedBatches,
    images: BTreeMap<Offset, Arc<Image>>,
    /// For each node, its process and the offset of its last checked metadata image.
    compared: BTreeMap<NodeId, (Weak<Broker>, Offset)>,
}

impl QuorumWatch {
    pub(super) fn look(&mut self, servers: &[Server]) -> Result<(), Violation> {
        let statuses =
            servers.iter().filter_map(Server::broker).map(|broker| broker.quorum.status());
        for (epoch, leader) in statuses.filter_map(|status| Some((status.epoch, status.leader_id?)))
        {
            let first = *self.leaders.entry(epoch).or_insert(leader);
            require("one_controller_an_epoch", first == leader, || {
                format!("nodes {first} and {leader} in epoch {epoch}")
            })?;
        }
        servers.iter().try_for_each(|server| self.look_at(server))
    }

    fn look_at(&mut self, server: &Server) -> Result<(), Violation> {
        let Some(broker) = server.broker() else { return Ok(()) };

        let node = server.id();
        let image = broker.image();
        let same = Arc::downgrade(&broker);
        let last = image.provenance.offset;
        let before = self
            .compared
            .insert(node, (same.clone(), last))
            .filter(|(known, _)| known.ptr_eq(&same))
            .map_or(Offset::NONE, |(_, last)| last);
        if last == before {
            return Ok(());
        }

        require("image_never_goes_back", last > before, || {
            format!("node {node}: from {before} to {last}")
        })?;

        // Compare the node's new metadata log batches with those of the other nodes. Skip the
        // comparison if its disk is unreadable.
        for segment in segments(&server.disks()[0], METADATA_DIR).unwrap_or_default() {
            for batch in batches(&segment)
                .map_while(Result::ok)
                .filter(|it| it.base_offset > before && it.base_offset <= last)
            {
                self.ledger.enter(node, batch.header(), false).map_err(|error| Violation {
                    invariant: "metadata_committed_stays",
                    what: error.to_string(),
                })?;
            }
        }

        let first = self.images.entry(last).or_insert_with(|| image.clone());
        require("images_agree", first.same_content(&image), || {
            format!("node {node} at {last}: {:?}", image.changes_since(first))
        })
    }
}

/// Whether each voter's metadata log or snapshots contain a voter set with the new directory id of
/// `replaced`.
pub(super) fn has_rejoined(replaced: &Server, voters: &[&Server]) -> bool {
    let Some(directory) = replaced.broker().map(|broker| broker.data.metadata.id.to_bytes()) else {
        return false;
    };
    let names_it = |bytes: Vec<u8>| {
        let mut control = batches(&bytes).map_while(Result::ok).filter(|batch| batch.is_control());
        control.any(|batch| batch.bytes().windows(directory.len()).any(|bytes| bytes == directory))
    };
    voters.iter().all(|voter| {
        let disk = &voter.disks()[0];
        let files = disk.list(METADATA_DIR).unwrap_or_default().into_iter();
        files
            .filter(|file| file.name.ends_with(".log") || file.name.ends_with(".checkpoint"))
            .filter_map(|file| {
                read_whole(disk, &format!("{METADATA_DIR}/{}", file.name), u64::MAX).ok()?
            })
            .any(names_it)
    })
}
