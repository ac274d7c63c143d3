//! The planner's topic lookups, with the caller's credentials. The planner runs in
//! `block_in_place`, so they may block.

use axum::http::StatusCode;
use headwater_client::ErrorCode;
use headwater_sql::{Error, ErrorKind, KeyPlacement, TopicInfo, Topics};
use headwater_streams::topology::RawRecord;
use tokio::runtime::Handle;

use crate::server::Call;
use crate::topics::{keys, scan};

impl Topics for Call {
    fn is_granted_view(&self, key: &str) -> bool {
        self.used_grants.has_view(key)
    }

    fn describe(&self, topic: &str) -> Result<Option<TopicInfo>, Error> {
        match Handle::current()
            .block_on(async { self.caller.clients().admin()?.describe_topic(topic).await })
        {
            Ok(described) => Ok(Some(TopicInfo {
                partitions: described.partitions.len() as i32,
                replicas: described
                    .partitions
                    .first()
                    .map_or(1, |first| first.replicas.len() as i16),
            })),
            Err(error)
                if error.is(ErrorCode::UnknownTopicOrPartition)
                    || error.is(ErrorCode::InvalidTopicException) =>
            {
                Ok(None)
            }
            Err(error) if error.is(ErrorCode::TopicAuthorizationFailed) => {
                Err(Error::forbidden(format!(
                    "User:{} is not authorized for DESCRIBE on topic {topic}.",
                    self.caller.name()
                ))
                .with_cause(error))
            }
            Err(error) => {
                Err(Error::unavailable(format!("Cannot describe the topic {topic}: {error:#}"))
                    .with_cause(error))
            }
        }
    }

    fn id(&self, topic: &str) -> Option<String> {
        let admin = self.caller.clients().admin().ok()?;
        Some(Handle::current().block_on(admin.describe_topic(topic)).ok()?.id.to_string())
    }

    fn row_count(&self, topic: &str) -> Option<u64> {
        self.server.copies.row_count(topic)
    }

    fn names(&self) -> Result<Vec<String>, Error> {
        let topics = Handle::current()
            .block_on(async { self.caller.clients().admin()?.list_topics().await });
        let topics =
            topics.map_err(|error| Error::unavailable(format!("{error:#}")).with_cause(error))?;
        Ok(topics.into_iter().map(|topic| topic.name).collect())
    }

    fn sample(&self, topic: &str, count: usize) -> Result<Vec<RawRecord>, Error> {
        wait_for(scan::sample(self, topic, count))
    }

    fn key_placement(&self, topic: &str) -> Result<KeyPlacement, Error> {
        wait_for(keys::placement(self, topic))
    }

    fn processing_log(&self) -> &str {
        &self.server.processing_log.topic
    }
}

fn wait_for<T>(work: impl Future<Output = crate::failure::Result<T>>) -> Result<T, Error> {
    Handle::current().block_on(work).map_err(|failure| {
        let kind = match failure.status() {
            StatusCode::FORBIDDEN => ErrorKind::Forbidden,
            _ => ErrorKind::Unavailable,
        };
        Error::from_cause(kind, failure)
    })
}
