//! Operations on many partitions, each sent to its leader (`PartitionLeaderStrategy`).

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, TopicPartition};
use headwater_runtime::Tick;

use super::cluster::{Cluster, Topics};
use super::routing::Target;
use super::together::together;
use crate::error::{Error, ErrorReason, Result};
use headwater_link::Link;

/// A result for each partition.
pub(crate) type PartitionResults<T> = Vec<(TopicPartition, Result<T>)>;

/// Which broker gets the request for a partition.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Routing {
    /// Send to the partition's leader. An unknown topic is retried, because it may be new.
    Leader,
    /// Send to the partition's leader. A topic that is missing from the metadata fails immediately.
    LeaderOfExistingTopic,
    /// Send to the broker with this id, whether or not it leads the partitions
    /// (`StaticBrokerStrategy`).
    Broker(i32),
}

impl Cluster {
    /// Sends requests to the partitions' leaders with `ask`, and retries retriable errors until
    /// every partition has a result or the deadline passes.
    pub(crate) async fn spread<Q: Clone, T>(
        &self,
        name: &str,
        questions: Vec<(TopicPartition, Q)>,
        deadline: Tick,
        ask: impl AsyncFn(&Link, Vec<(TopicPartition, Q)>) -> Result<PartitionResults<T>>,
    ) -> PartitionResults<T> {
        self.spread_at(Routing::Leader, name, questions, deadline, ask).await
    }

    /// Sends per-partition requests with retries like [`Cluster::spread`], to the brokers that
    /// `routing` selects.
    pub(crate) async fn spread_at<Q: Clone, T>(
        &self,
        routing: Routing,
        name: &str,
        questions: Vec<(TopicPartition, Q)>,
        deadline: Tick,
        ask: impl AsyncFn(&Link, Vec<(TopicPartition, Q)>) -> Result<PartitionResults<T>>,
    ) -> PartitionResults<T> {
        let mut open: BTreeMap<TopicPartition, Q> = questions.iter().cloned().collect();
        let mut done: BTreeMap<TopicPartition, Result<T>> = BTreeMap::new();
        let mut last: BTreeMap<TopicPartition, Error> = BTreeMap::new();
        let mut rounds = 0_u32;

        while !open.is_empty() {
            let keys: Vec<TopicPartition> = open.keys().cloned().collect();
            let by_node = match routing {
                Routing::Broker(node) => BTreeMap::from([(node, keys)]),
                _ => self.group_by_leader(&keys, routing, deadline, &mut done, &mut last).await,
            };

            // Send concurrently, so that a slow broker does not delay the requests to the others.
            let open_now = &open;
            let asked = together(by_node.into_iter().map(async |(node, keys)| {
                let batch: Vec<_> = keys
                    .iter()
                    .filter_map(|key| {
                        open_now.get(key).map(|question| (key.clone(), question.clone()))
                    })
                    .collect();
                let outcome = match self.route(&Target::Node(node), deadline).await {
                    Ok(link) => ask(&link, batch).await,
                    Err(error) => Err(error),
                };
                (keys, outcome)
            }))
            .await;

            for (keys, outcome) in asked {
                match outcome {
                    Ok(answers) => answers.into_iter().for_each(|(key, answer)| match answer {
                        // Do not retry NOT_LEADER_OR_FOLLOWER if the caller chose the broker,
                        // because no other one may be tried.
                        Err(error)
                            if matches!(routing, Routing::Broker(_))
                                && error.is(ErrorCode::NotLeaderOrFollower) =>
                        {
                            done.insert(key, Err(error));
                        }
                        answer => self.record_result(key, answer, &mut done, &mut last),
                    }),
                    Err(error) => {
                        for key in keys {
                            self.record_result(key, Err(error.clone()), &mut done, &mut last);
                        }
                    }
                }
            }
            open.retain(|key, _| !done.contains_key(key));

            rounds += 1;
            let wait = self.config().retry_backoff.after(rounds, self.runtime().random_u64());
            let next = self.after_ms(wait);
            if open.is_empty() || next >= deadline || rounds > self.config().retries {
                break;
            }
            self.runtime().sleep_until(next).await;
        }

        for key in open.into_keys() {
            let text = format!("Call {name} timed out after {rounds} attempt(s):");
            let error = match last.remove(&key) {
                Some(last) => Error::timeout(format!("{text} {last}")).caused_by(&last),
                None => Error::timeout(text),
            };
            done.insert(key, Err(error.with_reason(ErrorReason::CallTimedOut(name.to_owned()))));
        }
        questions.into_iter().filter_map(|(key, _)| done.remove_entry(&key)).collect()
    }

    fn record_result<T>(
        &self,
        key: TopicPartition,
        answer: Result<T>,
        done: &mut BTreeMap<TopicPartition, Result<T>>,
        last: &mut BTreeMap<TopicPartition, Error>,
    ) {
        match answer {
            Err(error) if error.retriable() => {
                self.lost(&Target::Leader(key.topic.clone(), key.partition.0));
                last.insert(key, error);
            }
            answer => {
                done.insert(key, answer);
            }
        }
    }

    /// Groups partitions by known leader, after at most one metadata refresh.
    async fn group_by_leader<T>(
        &self,
        keys: &[TopicPartition],
        routing: Routing,
        deadline: Tick,
        done: &mut BTreeMap<TopicPartition, Result<T>>,
        last: &mut BTreeMap<TopicPartition, Error>,
    ) -> BTreeMap<i32, Vec<TopicPartition>> {
        let unknown =
            |key: &&TopicPartition| self.known_leader(&key.topic, key.partition.0).is_none();
        let mut topics: Vec<String> =
            keys.iter().filter(unknown).map(|key| key.topic.clone()).collect();
        topics.dedup();

        let mut refusals: BTreeMap<String, ErrorCode> = BTreeMap::new();
        let mut unanswered = None;
        if !topics.is_empty() {
            match self.refresh(&Topics::Named(topics.clone()), false, deadline).await {
                Ok(response) => {
                    for topic in response.topics {
                        let code = ErrorCode::from_code(topic.error_code);
                        if let (Some(name), true) = (topic.name, code.is_error()) {
                            refusals.insert(name, code);
                        }
                    }
                }
                Err(error) => unanswered = Some(error),
            }
        }

        let mut by_node: BTreeMap<i32, Vec<TopicPartition>> = BTreeMap::new();
        for key in keys {
            match self.known_leader(&key.topic, key.partition.0) {
                Some(node) => by_node.entry(node).or_default().push(key.clone()),
                None => {
                    let code =
                        refusals.get(&key.topic).copied().unwrap_or(ErrorCode::LeaderNotAvailable);
                    let error = unanswered.clone().unwrap_or_else(|| no_leader(code, key));
                    if routing == Routing::LeaderOfExistingTopic
                        && code == ErrorCode::UnknownTopicOrPartition
                    {
                        done.insert(key.clone(), Err(error));
                    } else {
                        self.record_result(key.clone(), Err(error), done, last);
                    }
                }
            }
        }

        by_node
    }
}

/// The error for a partition without a known leader, based on its topic's error code.
fn no_leader(code: ErrorCode, partition: &TopicPartition) -> Error {
    let topic = &partition.topic;
    let why = match code {
        code if code.is_retriable() => return Error::api(code, None),
        ErrorCode::TopicAuthorizationFailed => "topic authorization failure".to_owned(),
        ErrorCode::InvalidTopicException => format!("invalid topic `{topic}`"),
        _ => format!("unexpected error for topic `{topic}`"),
    };
    Error::api(
        code,
        Some(format!("Failed to fetch metadata for partition {partition} due to {why}")),
    )
}

/// Groups per-partition entries by topic, as in a request.
pub(crate) fn by_topic<Q>(questions: Vec<(TopicPartition, Q)>) -> BTreeMap<String, Vec<(i32, Q)>> {
    let mut topics: BTreeMap<String, Vec<(i32, Q)>> = BTreeMap::new();
    for (key, question) in questions {
        topics.entry(key.topic).or_default().push((key.partition.0, question));
    }
    topics
}
