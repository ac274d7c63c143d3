//! Finds the current brokers and partition leaders although one broker may have stale metadata.
//!
//! A broker that is cut off from its cluster keeps naming itself as a leader, and returns old end
//! offsets without an error. The other brokers no longer list it, and have higher leader epochs, so
//! the answers of any two brokers correct the metadata cache.

use std::cell::RefCell;
use std::time::Duration;

use headwater_base::TopicPartition;
use headwater_macros::boxed;
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_runtime::Tick;
use headwater_runtime::sync::{Notify, select2};

use super::cluster::{Cluster, NodeKey, Topics};
use super::together::together;
use crate::error::{Error, Result};

/// The number of brokers whose metadata is compared. One more is asked, because one may be down.
const ANSWERS: usize = 2;
/// How long to wait for those answers. A cluster may have only one broker that responds.
const WAIT: Duration = Duration::from_secs(1);
/// A larger cluster is represented by this many of its brokers.
const MAX_POLLED_BROKERS: usize = 5;
const POLL_BACKOFF: Duration = Duration::from_millis(100);

type Answer = (NodeKey, MetadataResponse);

impl Cluster {
    /// Updates the cached brokers, and the leaders of `topics`, from two of the known brokers, if
    /// two respond. Returns their responses, in the order in which a cache must apply them.
    ///
    /// `fetch_wait` is the time for which a pending fetch can occupy a connection.
    #[boxed]
    pub(crate) async fn confirm_leaders(
        &self,
        topics: &Topics,
        fetch_wait: Duration,
        deadline: Tick,
    ) -> Vec<MetadataResponse> {
        let brokers = self.some_brokers(ANSWERS + 1);
        if brokers.len() < ANSWERS {
            return Vec::new();
        }

        let is_enough = |answers: &[Answer]| answers.len() == ANSWERS;
        let answers = self.poll(brokers, topics, WAIT + fetch_wait, deadline, is_enough).await;
        let responses = stalest_first(answers);
        self.apply_metadata(&responses);
        responses
    }

    /// Waits until most of the brokers that one of them lists have answered.
    #[boxed]
    pub(crate) async fn confirm_majority(&self, deadline: Tick) -> Result<()> {
        let mut wait = WAIT;
        while self.now() < deadline {
            let brokers = self.some_brokers(MAX_POLLED_BROKERS);
            let began = self.now();
            let answers = self.poll(brokers, &Topics::None, wait, deadline, has_majority).await;
            let (is_confirmed, is_silent) = (has_majority(&answers), answers.is_empty());
            self.apply_metadata(&stalest_first(answers));
            if is_confirmed {
                return Ok(());
            }

            if self.now() >= began + wait {
                wait *= 2;
            }
            // A new client knows only its bootstrap servers.
            let is_new = self.some_brokers(1).is_empty();
            if is_silent {
                let refresh = async || self.refresh(&Topics::None, false, deadline).await;
                self.attempts("metadata", deadline, refresh).await?;
            }
            if !is_new {
                self.runtime().sleep(POLL_BACKOFF).await;
            }
        }
        Err(Error::timeout("too few brokers have responded"))
    }

    fn some_brokers(&self, count: usize) -> Vec<NodeKey> {
        self.candidates().into_iter().filter(|node| *node >= 0).take(count).collect()
    }

    /// Asks `brokers` at once, and returns when their answers are enough, or after `wait`.
    async fn poll(
        &self,
        brokers: Vec<NodeKey>,
        topics: &Topics,
        wait: Duration,
        deadline: Tick,
        is_enough: impl Fn(&[Answer]) -> bool,
    ) -> Vec<Answer> {
        let answers = RefCell::new(Vec::new());
        let enough = Notify::new();
        let asked = together(brokers.into_iter().map(async |node| {
            // Skip a broker during its reconnect back-off.
            let Ok(Ok(link)) = self.link(node) else { return };
            let answer = self.metadata_at(&link, topics, false, deadline).await;
            answers.borrow_mut().extend(answer.map(|it| (node, it)));
            if is_enough(&answers.borrow()) {
                enough.notify_one();
            }
        }));
        // Ignore a timeout: the answers so far are the newest that this client can learn of.
        let _ = self.runtime().timeout(wait, select2(asked, enough.notified())).await;
        answers.take()
    }

    /// As [`Cluster::confirm_leaders`], for a client without fetches that may know no broker yet.
    pub(crate) async fn look_up_leaders(&self, topics: &Topics) -> Result<Vec<MetadataResponse>> {
        let deadline = self.after_ms(self.config().api_timeout_ms);

        // The first response names the brokers, which may have changed since the last one.
        let refresh = async || self.refresh(&Topics::None, false, deadline).await;
        self.attempts("metadata", deadline, refresh).await?;
        Ok(self.confirm_leaders(topics, Duration::ZERO, deadline).await)
    }

    pub(crate) fn apply_metadata(&self, responses: &[MetadataResponse]) {
        for response in responses {
            self.inner.metadata.borrow_mut().apply(response, false, self.now().as_millis());
        }
    }

    /// The partition's leader epoch in the metadata cache; −1 if it is unknown.
    pub(crate) fn known_leader_epoch(&self, key: &TopicPartition) -> i32 {
        let metadata = self.inner.metadata.borrow();
        let partition = metadata.topic(&key.topic).and_then(|it| it.partition(key.partition.0));
        partition.map_or(-1, |it| it.leader_epoch)
    }
}

/// A cut-off broker still lists the others, which do not answer. Theirs omit it once it is fenced.
fn has_majority(answers: &[Answer]) -> bool {
    answers.iter().any(|(_, MetadataResponse { brokers, .. })| {
        let answered = brokers.iter().filter(|it| answers.iter().any(|own| own.0 == it.node_id));
        answered.count() > brokers.len().min(MAX_POLLED_BROKERS) / 2
    })
}

/// Orders the answers so that those of fenced brokers come first, and are overwritten. Omits topics
/// with errors, because a broker that lags would remove a new topic from the cache.
fn stalest_first(answers: Vec<Answer>) -> Vec<MetadataResponse> {
    let listed: Vec<NodeKey> =
        answers.iter().flat_map(|(_, it)| &it.brokers).map(|it| it.node_id).collect();
    let count = answers.len();

    let mut responses = Vec::new();
    for (node, mut response) in answers {
        response.topics.retain(|topic| topic.error_code == 0);
        let is_fenced = listed.iter().filter(|it| **it == node).count() < count;
        responses.insert(if is_fenced { 0 } else { responses.len() }, response);
    }
    responses
}
