//! Internal topics are created by the first request that looks for a coordinator
//! (`AutoTopicCreationManager`).

use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::create_topics_request::{
    CreatableTopic, CreatableTopicConfig, CreateTopicsRequest,
};
use headwater_runtime::{LineLimit, Runtime};
use headwater_storage::partition::table::PartitionTable;

use crate::quorum::QuorumHandle;

/// The definition of a coordinator's internal topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InternalTopic {
    pub name: &'static str,
    pub partitions: i32,
    pub replication_factor: i16,
    /// Topic settings and their values.
    pub configs: Vec<(&'static str, String)>,
}

impl InternalTopic {
    /// Creates the topic if it does not exist.
    ///
    /// # Errors
    /// The controller's code, for example INVALID_REPLICATION_FACTOR when more replicas are
    /// configured than there are brokers.
    pub async fn ensure(
        self,
        partitions: &PartitionTable,
        controller: &QuorumHandle,
        runtime: &Runtime,
    ) -> Result<(), ErrorCode> {
        /// Rate-limits the log line about a failure to create the internal topic, because clients
        /// keep retrying.
        static LINES: LineLimit = LineLimit::new();

        // Look for the topic in the cluster metadata as well as locally, because all its partitions
        // may be on other brokers.
        if partitions.topic(self.name).is_some()
            || controller.image().topics.by_name(self.name).is_some()
        {
            return Ok(());
        }

        let name = self.name;
        let configs = self.configs.into_iter();
        let configs = configs
            .map(|(key, value)| CreatableTopicConfig { name: key.to_owned(), value: Some(value) });
        let request = CreateTopicsRequest {
            topics: vec![CreatableTopic {
                name: name.to_owned(),
                num_partitions: self.partitions,
                replication_factor: self.replication_factor,
                configs: configs.collect(),
                ..CreatableTopic::default()
            }],
            ..CreateTopicsRequest::default()
        };

        let answer = controller.ask(request).await.map_err(|error| error.error_code())?;
        let Some(result) = answer.topics.into_iter().next() else { return Ok(()) };
        match ErrorCode::from_code(result.error_code) {
            // Treat TOPIC_ALREADY_EXISTS as success: another request created the topic first.
            ErrorCode::None | ErrorCode::TopicAlreadyExists => Ok(()),
            error => {
                if let Some(unlogged) = LINES.admit(runtime.now()) {
                    let why = result.error_message.unwrap_or_default();
                    tracing::warn!(code = error.name(), why, unlogged, "cannot create {name}");
                }
                Err(error)
            }
        }
    }
}
