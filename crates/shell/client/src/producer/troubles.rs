//! The errors that currently prevent sending. They are reported as the cause when a record expires
//! or gets no buffer memory.

use std::collections::BTreeMap;

use headwater_base::{PartitionIndex, TopicPartition};

use crate::error::{Error, Result};

/// The last error of each prerequisite for sending: producer id, metadata and connections. A
/// success clears it.
#[derive(Debug, Default)]
pub(super) struct LastErrors {
    identity: Option<Error>,
    metadata: Option<Error>,
    nodes: BTreeMap<i32, Error>,
    /// The last retriable error in a Produce response.
    pub(super) refusal: Option<(TopicPartition, Error)>,
}

impl LastErrors {
    /// Records the result of an InitProducerId request.
    pub(super) fn identified<T>(&mut self, outcome: &Result<T>) {
        self.identity = outcome.as_ref().err().cloned();
    }

    /// Stores the error of the latest Metadata request, or clears it if the request succeeded.
    pub(super) fn learned<T>(&mut self, outcome: &Result<T>) {
        self.metadata = outcome.as_ref().err().cloned();
    }

    /// Records the result of a connection attempt.
    pub(super) fn connected<T>(&mut self, node: i32, outcome: &Result<T>) {
        match outcome {
            Ok(_) => self.nodes.remove(&node),
            Err(error) => self.nodes.insert(node, error.clone()),
        };
    }

    /// Records a partition's result in a Produce response.
    pub(super) fn responded(&mut self, (topic, index): (&str, i32), error: Option<&Error>) {
        match error.filter(|error| error.retriable()) {
            Some(error) => {
                let partition =
                    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
                self.refusal = Some((partition, error.clone()));
            }
            None => {
                drop(self.refusal.take_if(|(it, _)| it.topic == topic && it.partition.0 == index))
            }
        }
    }

    /// Returns the error that currently prevents sending to the broker `leader`. If `leader` is
    /// `None`, returns the error that prevents discovering the leader.
    pub(super) fn of(&self, leader: Option<i32>) -> Option<&Error> {
        let leader = match leader {
            Some(leader) => self.nodes.get(&leader),
            None => self.metadata.as_ref().or_else(|| self.nodes.values().next_back()),
        };
        self.identity.as_ref().or(leader)
    }
}
