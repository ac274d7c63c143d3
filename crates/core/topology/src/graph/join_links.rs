//! Finds the stores and suppression buffers that each join of tables reads.

use std::collections::BTreeSet;

use super::{Graph, Role};
use crate::id::NodeId;

impl Graph {
    /// Fills in each node's [`JoinLinks`](crate::dataflow::JoinLinks). One pass is enough, because
    /// parents precede their children.
    pub(super) fn resolve_join_links(&mut self) {
        let mut upstream = vec![BTreeSet::new(); self.nodes.len()];
        for id in (0..self.nodes.len()).map(NodeId) {
            upstream[id.0].insert(id);
            let inherited = upstream[id.0].clone();
            self.nodes[id.0].children.iter().for_each(|child| upstream[child.0].extend(&inherited));

            let bases = match self.roles[id.0] {
                Role::Stream | Role::Root => Vec::new(),
                Role::Mapped(parent) => self.bases(parent),
                Role::Suppressed(parent) => [self.bases(parent), vec![id]].concat(),
                Role::Joined(left, right) => {
                    let mut bases = self.bases(left);
                    add(&mut bases, self.bases(right));
                    self.link_join(id, &bases, !upstream[left.0].is_disjoint(&upstream[right.0]));
                    bases
                }
            };
            let node = &mut self.nodes[id.0];
            node.joins.bases = if node.store.is_some() { vec![id] } else { bases };
        }

        for table in std::mem::take(&mut self.joined_tables) {
            self.bases(table).iter().for_each(|base| self.nodes[base.0].joins.is_joined = true);
        }
    }

    fn bases(&self, table: NodeId) -> Vec<NodeId> {
        self.nodes[table.0].joins.bases.clone()
    }

    fn link_join(&mut self, join: NodeId, bases: &[NodeId], has_shared_input: bool) {
        for base in bases {
            let suppressions = bases.iter().copied().filter(|other| {
                matches!(self.roles[other.0], Role::Suppressed(_))
                    && self.bases(*other).contains(base)
            });
            let readers: Vec<_> = suppressions.chain([join]).collect();

            let links = &mut self.nodes[base.0].joins;
            if has_shared_input {
                add(&mut links.shared_readers, readers.clone());
            }
            add(&mut links.readers, readers);
            add(&mut links.partners, bases.iter().copied().filter(|other| other != base));
        }
    }
}

/// Adds nodes to a sorted list without duplicates.
fn add(list: &mut Vec<NodeId>, nodes: impl IntoIterator<Item = NodeId>) {
    list.extend(nodes);
    list.sort_unstable();
    list.dedup();
}
