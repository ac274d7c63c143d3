//! The reasons for which requests stall, and how long each is worth waiting for.

use std::fmt;
use std::time::Duration;

use headwater_client::admin::{Each, TopicDescription};
use headwater_client::messages::metadata_response::MetadataResponse;
use headwater_client::{Error, ErrorCode, PartitionIndex, TopicPartition};

use super::probe::Listener;

/// Why requests do not complete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cause {
    /// An address accepts no connection.
    Unreachable {
        /// The address that accepts no connections, as `HOST:PORT`.
        address: String,
        /// The system's error.
        reason: String,
    },
    /// This address is an HTTP server.
    Http(String),
    /// The client uses TLS, and the listener at this address does not.
    ListenerIsPlaintext(String),
    /// The listener at this address uses TLS, and the client does not.
    ListenerIsTls(String),
    /// The listener at this address closes new connections.
    ClosesConnections(String),
    /// Metadata requests to the cluster fail, and no more specific cause was identified.
    NoResponse {
        /// The error of the last attempt.
        last_error: String,
    },
    /// No broker is reachable at its advertised address. Holds one of those addresses.
    Advertised(String),
    /// The metadata quorum has no leader.
    NoController {
        /// The brokers that accept no connection.
        down: Vec<i32>,
        /// The total number of brokers in the cluster, including those that are down.
        brokers: usize,
    },
    /// This topic does not exist.
    NoTopic(String),
    /// This partition does not exist.
    NoPartition(TopicPartition),
    /// Partitions are offline.
    NoLeader {
        /// The first offline partition.
        partition: TopicPartition,
        /// The replicas of the first partition that has no leader.
        replicas: Vec<i32>,
        /// The number of leaderless partitions besides the one that the diagnosis names.
        others: usize,
    },
    /// A leader rejects records with a retriable error.
    Refused {
        partition: TopicPartition,
        /// The broker's error.
        error: Error,
    },
}

impl Cause {
    /// How long a command waits for this fault to clear. A wrong address never clears; an election
    /// or a restart takes seconds.
    pub fn patience(&self) -> Duration {
        Duration::from_secs(match self {
            Self::Http(_)
            | Self::ListenerIsPlaintext(_)
            | Self::ListenerIsTls(_)
            | Self::Advertised(_) => 0,
            Self::NoController { down, brokers } if down.len() * 2 > *brokers => 0,
            Self::ClosesConnections(_) => 2,
            Self::NoTopic(_)
            | Self::NoPartition(_)
            | Self::NoLeader { .. }
            | Self::Refused { .. } => 5,
            Self::NoController { .. } | Self::NoResponse { .. } => 10,
            Self::Unreachable { .. } => 30,
        })
    }

    /// Converts the result of probing a listener into the reason why the client cannot use it, such
    /// as a TLS mismatch. Returns `None` if the probe found no problem.
    pub fn of_listener(address: String, listener: Listener, client_uses_tls: bool) -> Option<Self> {
        match listener {
            Listener::Unreachable(reason) => Some(Self::Unreachable { address, reason }),
            Listener::Http => Some(Self::Http(address)),
            Listener::Plaintext if client_uses_tls => Some(Self::ListenerIsPlaintext(address)),
            Listener::Tls if !client_uses_tls => Some(Self::ListenerIsTls(address)),
            Listener::Closes => Some(Self::ClosesConnections(address)),
            Listener::Plaintext | Listener::Tls | Listener::Unknown => None,
        }
    }

    /// Diagnoses a DescribeQuorum timeout. `is_up` says which of the `brokers` accept connections.
    pub(super) fn without_controller(brokers: &[(i32, String)], is_up: &[bool]) -> Self {
        let mut down: Vec<i32> =
            brokers.iter().zip(is_up).filter(|(_, up)| !**up).map(|(it, _)| it.0).collect();
        down.sort_unstable();
        match brokers.first() {
            // If no broker is reachable, the advertised addresses are at fault: the bootstrap
            // address has just responded, so a broker is running.
            Some((_, address)) if down.len() == brokers.len() => Self::Advertised(address.clone()),
            _ => Self::NoController { down, brokers: brokers.len() },
        }
    }

    /// Finds the cause of a stall in a Metadata response: the first missing topic, or else the
    /// offline partitions.
    pub(super) fn in_topics(metadata: &MetadataResponse) -> Option<Self> {
        let name = |name: &Option<String>| name.clone().unwrap_or_default();
        let unknown = ErrorCode::UnknownTopicOrPartition.code();
        if let Some(topic) = metadata.topics.iter().find(|it| it.error_code == unknown) {
            return Some(Self::NoTopic(name(&topic.name)));
        }
        let all = metadata
            .topics
            .iter()
            .flat_map(|topic| topic.partitions.iter().map(move |it| (topic, it)));
        let offline: Vec<_> = all.filter(|(_, it)| it.leader_id < 0).collect();
        let (topic, first) =
            offline.iter().min_by_key(|(topic, it)| (&topic.name, it.partition_index))?;
        Some(Self::NoLeader {
            partition: TopicPartition {
                topic: name(&topic.name),
                partition: PartitionIndex(first.partition_index),
            },
            replicas: first.replica_nodes.clone(),
            others: offline.len() - 1,
        })
    }

    /// Finds the topics and partitions that do not exist. For a topic that exists, only the first
    /// missing partition in `wanted` is returned.
    pub(super) fn missing(
        described: &Each<String, TopicDescription>,
        wanted: &[TopicPartition],
    ) -> Vec<Self> {
        let missing = described.iter().filter_map(|(name, topic)| match topic {
            Err(error) => {
                error.is(ErrorCode::UnknownTopicOrPartition).then(|| Self::NoTopic(name.clone()))
            }
            Ok(topic) => {
                let exists =
                    |index: i32| usize::try_from(index).is_ok_and(|it| it < topic.partitions.len());
                let first = wanted.iter().find(|it| it.topic == *name && !exists(it.partition.0));
                first.cloned().map(Self::NoPartition)
            }
        });
        missing.collect()
    }
}

/// Formats node ids as `node 1` or `nodes 1, 2 and 3`.
fn nodes(ids: &[i32]) -> String {
    let ids: Vec<String> = ids.iter().map(i32::to_string).collect();
    match ids.as_slice() {
        [first @ .., last] if !first.is_empty() => format!("nodes {} and {last}", first.join(", ")),
        _ => format!("node {}", ids.concat()),
    }
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreachable { address, reason } => {
                write!(f, "no connection to {address}: {reason}")
            }
            Self::Http(address) => {
                write!(
                    f,
                    "{address} is an HTTP server, such as a metrics port, not a Kafka listener"
                )
            }
            Self::ListenerIsPlaintext(address) => {
                write!(
                    f,
                    "{address} is a plaintext listener, but the client's security.protocol uses TLS"
                )
            }
            Self::ListenerIsTls(address) => {
                write!(
                    f,
                    "{address} is a TLS listener, but the client's security.protocol does not use \
                     TLS"
                )
            }
            Self::ClosesConnections(address) => write!(
                f,
                "{address} closes new connections at once, as a broker does at \
                 max.connections.per.ip (see its log)"
            ),
            Self::NoResponse { last_error } => write!(
                f,
                "no response to Metadata ({last_error}): the broker is still starting, requires \
                 SASL, or advertises an unreachable address"
            ),
            Self::Advertised(address) => {
                write!(
                    f,
                    "the cluster advertises {address}, which cannot be reached from here \
                     (advertised.listeners)"
                )
            }
            Self::NoController { down, .. } => match down.len() {
                0 => f.write_str("no controller: the metadata quorum has no leader"),
                1 => write!(f, "no controller: {} is down", nodes(down)),
                _ => write!(f, "no controller: {} are down", nodes(down)),
            },
            Self::NoTopic(topic) => write!(f, "topic {topic} does not exist"),
            Self::NoPartition(partition) => write!(f, "partition {partition} does not exist"),
            Self::NoLeader { partition, replicas, others } => {
                write!(
                    f,
                    "partition {partition}, with replicas on {}, has no leader",
                    nodes(replicas)
                )?;
                if *others > 0 { write!(f, " (and {others} more)") } else { Ok(()) }
            }
            Self::Refused { partition, error } => {
                let code = error.code().map_or("", ErrorCode::name);
                let message = error.message();
                write!(
                    f,
                    "the leader of {partition} rejects records with {code}: {}",
                    message.trim_end_matches('.')
                )?;
                match error.code() {
                    Some(ErrorCode::KafkaStorageError) => {
                        f.write_str(" (its disk is full or has failed)")
                    }
                    _ => Ok(()),
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::messages::metadata_response::{
        MetadataResponsePartition, MetadataResponseTopic,
    };

    use super::*;

    #[test]
    fn a_lost_majority_is_final_and_an_election_is_waited_for() {
        let brokers = [2, 1, 3].map(|id| (id, format!("host:{id}")));
        let found = |is_up: [bool; 3]| {
            let cause = Cause::without_controller(&brokers, &is_up);
            (cause.to_string(), cause.patience().is_zero())
        };
        assert_eq!(
            found([false, false, true]),
            ("no controller: nodes 1 and 2 are down".to_owned(), true)
        );
        assert_eq!(found([false, true, true]), ("no controller: node 2 is down".to_owned(), false));
        assert!(found([false; 3]).0.starts_with("the cluster advertises host:2, "));
    }

    #[test]
    fn a_listener_is_at_fault_only_if_it_differs_from_the_client() {
        let fault = |listener, tls| Cause::of_listener("a:1".to_owned(), listener, tls);
        assert_eq!(
            fault(Listener::Plaintext, true),
            Some(Cause::ListenerIsPlaintext("a:1".to_owned()))
        );
        assert_eq!(fault(Listener::Tls, false), Some(Cause::ListenerIsTls("a:1".to_owned())));
        assert_eq!((fault(Listener::Plaintext, false), fault(Listener::Tls, true)), (None, None));
    }

    #[test]
    fn offline_partitions_are_named_with_their_replicas() {
        let partition = |(partition_index, leader_id)| MetadataResponsePartition {
            partition_index,
            leader_id,
            replica_nodes: vec![3],
            ..Default::default()
        };
        let metadata = |leaders: [(i32, i32); 3]| {
            let partitions = leaders.map(partition).to_vec();
            let topic = MetadataResponseTopic {
                name: Some("t".to_owned()),
                partitions,
                ..Default::default()
            };
            MetadataResponse { topics: vec![topic], ..Default::default() }
        };
        assert_eq!(Cause::in_topics(&metadata([(0, 3), (1, 3), (2, 3)])), None);
        let cause =
            Cause::in_topics(&metadata([(2, -1), (0, 3), (1, -1)])).expect("two are offline");
        assert_eq!(
            cause.to_string(),
            "partition t-1, with replicas on node 3, has no leader (and 1 more)"
        );
    }
}
