//! The planner's topic lookups, with the caller's credentials. The planner runs in `block_in_place`, so they may block.

use headwater_client::ErrorCode;
use headwater_sql::{KeyPlacement, TopicInfo, Topics};
use headwater_streams::topology::RawRecord;
use tokio::runtime::Handle;

use super::scan;
use crate::server::Call;

impl Topics for Call {
    fn describe(&self, topic: &str) -> Result<Option<TopicInfo>, String> {
        match Handle::current().block_on(async { self.caller.clients().admin()?.describe_topic(topic).await })
        {
            Ok(described) => Ok(Some(TopicInfo {
                partitions: described.partitions.len() as i32,
                replicas: described.partitions.first().map_or(1, |first| first.replicas.len() as i16),
            })),
            Err(error)
                if error.is(ErrorCode::UnknownTopicOrPartition)
                    || error.is(ErrorCode::InvalidTopicException) =>
            {
                Ok(None)
            }
            Err(error) if error.is(ErrorCode::TopicAuthorizationFailed) => Err(self.deny(format!(
                "User:{} is not authorized for DESCRIBE on topic {topic}.",
                self.caller.name()
            ))),
            Err(error) => Err(format!("Cannot describe the topic {topic}: {error:#}")),
        }
    }

    fn names(&self) -> Result<Vec<String>, String> {
        let topics = Handle::current().block_on(async { self.caller.clients().admin()?.list_topics().await });
        Ok(topics.map_err(|error| format!("{error:#}"))?.into_iter().map(|topic| topic.name).collect())
    }

    fn sample(&self, topic: &str, count: usize) -> Result<Vec<RawRecord>, String> {
        wait_for(self, scan::sample(self, topic, count))
    }

    fn key_placement(&self, topic: &str) -> Result<KeyPlacement, String> {
        wait_for(self, scan::key_placement(self, topic))
    }

    fn processing_log(&self) -> &str {
        &self.server.processing_log.topic
    }
}

fn wait_for<T>(call: &Call, work: impl Future<Output = crate::failure::Result<T>>) -> Result<T, String> {
    Handle::current().block_on(work).map_err(|it| {
        if it.status() == axum::http::StatusCode::FORBIDDEN { call.deny(it.message) } else { it.message }
    })
}
