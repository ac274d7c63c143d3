//! Creates the retry and dead-letter topics, and looks up their record size limits.

use headwater_client::admin::NewTopic;
use headwater_client::shared::SharedAdmin;
use headwater_client::{Error, ErrorCode, Result};

use crate::route::{Destination, Routes};

const MAX_MESSAGE_BYTES: &str = "max.message.bytes";
/// Kafka's default `max.message.bytes`, which is assumed if a topic's settings cannot be read.
const DEFAULT_MAX_MESSAGE_BYTES: usize = 1_048_588;
/// How much larger the record size limit of a new retry or dead-letter topic is than its source
/// topic's, so that the largest record still fits after the failure headers are added.
const HEADROOM_BYTES: usize = 64 << 10;
/// The maximum request size: half of the producer's default `buffer.memory`.
const MAX_REQUEST_BYTES: usize = 16 << 20;

/// Creates missing retry and dead-letter topics based on their source topics, and registers all of
/// them in `routes`. Returns the producer's `max.request.size`: the user's `request_limit`, or else
/// a size derived from those topics' limits.
pub(crate) async fn prepare_topics(
    admin: &SharedAdmin,
    sources: &[String],
    routes: &mut Routes,
    request_limit: Option<usize>,
) -> Result<usize> {
    let about =
        |topic: &str, error: Error| Error::new(error.kind(), format!("Topic {topic}: {error}"));
    let mut suffixes: Vec<String> = routes.hops[1..].iter().map(|hop| hop.suffix.clone()).collect();
    suffixes.push(routes.dead_letter_suffix.clone());
    for name in sources {
        let source = describe(admin, name).await.map_err(|error| about(name, error))?;
        for suffix in &suffixes {
            let topic = format!("{name}{suffix}");
            let mut found = find_or_create(admin, &topic, source)
                .await
                .map_err(|error| about(&topic, error))?;
            found.max_record_bytes =
                found.max_record_bytes.min(request_limit.unwrap_or(MAX_REQUEST_BYTES));
            routes.destinations.insert(topic, found);
        }
    }
    let limits = routes.destinations.values().map(|destination| destination.max_record_bytes);
    Ok(request_limit.unwrap_or(limits.fold(DEFAULT_MAX_MESSAGE_BYTES, usize::max)))
}

async fn describe(admin: &SharedAdmin, topic: &str) -> Result<Destination> {
    let partitions = admin.describe_topic(topic).await?.partitions.len() as i32;
    let settings = admin.topic_config(topic).await.unwrap_or_default();
    let limit = settings
        .into_iter()
        .find(|it| it.name == MAX_MESSAGE_BYTES)
        .and_then(|it| it.value?.parse().ok());
    Ok(Destination { partitions, max_record_bytes: limit.unwrap_or(DEFAULT_MAX_MESSAGE_BYTES) })
}

async fn find_or_create(
    admin: &SharedAdmin,
    topic: &str,
    source: Destination,
) -> Result<Destination> {
    match describe(admin, topic).await {
        Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => {}
        found => return found,
    }
    let max_record_bytes = (source.max_record_bytes + HEADROOM_BYTES).min(i32::MAX as usize);
    let configs = vec![(MAX_MESSAGE_BYTES.to_owned(), Some(max_record_bytes.to_string()))];
    match admin
        .create_topic(NewTopic {
            partitions: Some(source.partitions),
            configs,
            ..NewTopic::new(topic)
        })
        .await
    {
        // Another member created the topic first. Tolerate a failed describe, because this broker
        // may not know the topic yet.
        Err(error) if error.is(ErrorCode::TopicAlreadyExists) => {
            Ok(describe(admin, topic).await.unwrap_or(Destination { partitions: 0, ..source }))
        }
        created => created.map(|()| Destination { max_record_bytes, ..source }),
    }
}
