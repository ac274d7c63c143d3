//! What keeps batches from leaving: a record that expires, or finds no room, says so.

use std::collections::BTreeMap;

use headwater_base::{PartitionIndex, TopicPartition};

use crate::error::{Error, Result};

/// The last failure of each thing that a batch needs. It is forgotten when the thing succeeds.
#[derive(Debug, Default)]
pub(super) struct Troubles {
    identity: Option<Error>,
    metadata: Option<Error>,
    nodes: BTreeMap<i32, Error>,
    /// The last retriable error in a Produce response.
    pub(super) refusal: Option<(TopicPartition, Error)>,
}

impl Troubles {
    /// A producer id was asked for.
    pub(super) fn identified<T>(&mut self, outcome: &Result<T>) {
        self.identity = outcome.as_ref().err().cloned();
    }

    /// Metadata was asked for.
    pub(super) fn learned<T>(&mut self, outcome: &Result<T>) {
        self.metadata = outcome.as_ref().err().cloned();
    }

    /// A connection to a broker was asked for.
    pub(super) fn connected<T>(&mut self, node: i32, outcome: &Result<T>) {
        match outcome {
            Ok(_) => self.nodes.remove(&node),
            Err(error) => self.nodes.insert(node, error.clone()),
        };
    }

    /// A leader has responded for a batch of this partition, with an error or without.
    pub(super) fn responded(&mut self, (topic, index): (&str, i32), error: Option<&Error>) {
        match error.filter(|error| error.retriable()) {
            Some(error) => {
                let partition = TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
                self.refusal = Some((partition, error.clone()));
            }
            None => drop(self.refusal.take_if(|(it, _)| it.topic == topic && it.partition.0 == index)),
        }
    }

    /// Why nothing leaves for this leader; for one that is not known, why it is not.
    pub(super) fn of(&self, leader: Option<i32>) -> Option<&Error> {
        let leader = match leader {
            Some(leader) => self.nodes.get(&leader),
            None => self.metadata.as_ref().or_else(|| self.nodes.values().next_back()),
        };
        self.identity.as_ref().or(leader)
    }
}
