//! Makes the new topic of a persistent query keep results as long as its inputs keep records. A
//! result has the timestamp of its record, so a shorter retention would delete it early.

use headwater_client::admin;
use headwater_sql::NewTopic;

use crate::failure::Result;
use crate::server::Server;
use crate::topics::topic_settings::TopicSettings;

const RETENTION: &str = "retention.ms";
const UNLIMITED_MS: i64 = i64::MAX;
/// Kafka's default retention.
const WEEK_MS: i64 = 7 * 24 * 3_600_000;

fn parse_ms(value: &str) -> Option<i64> {
    value.parse().ok().map(|ms| if ms < 0 { UNLIMITED_MS } else { ms })
}

/// Raises the retention of `topic` to the longest one of `inputs`.
pub(crate) async fn inherit(
    server: &Server,
    topic: &mut NewTopic,
    inputs: &[String],
) -> Result<()> {
    let mut longest_ms = None;
    for input in inputs {
        let settings = TopicSettings::read(server, input).await?;
        longest_ms = longest_ms.max(settings.map(|it| it.retention_ms().unwrap_or(UNLIMITED_MS)));
    }
    let Some(longest_ms) = longest_ms else { return Ok(()) };

    let own_ms = match topic.configs.iter().find(|(name, _)| name == RETENTION) {
        Some((_, value)) => parse_ms(value),
        None => default_ms(server, topic).await,
    };
    if longest_ms > own_ms.unwrap_or(WEEK_MS) {
        let value = if longest_ms == UNLIMITED_MS { -1 } else { longest_ms };
        topic.configs.retain(|(name, _)| name != RETENTION);
        topic.configs.push((RETENTION.to_owned(), value.to_string()));
    }
    Ok(())
}

/// The retention that the broker would give the topic; `None` if it does not tell the service.
async fn default_ms(server: &Server, topic: &NewTopic) -> Option<i64> {
    let request = vec![admin::NewTopic {
        partitions: Some(1),
        replication_factor: topic.replicas,
        ..admin::NewTopic::new(&topic.name)
    }];
    let admin = server.context.clients().admin().ok()?;
    let validated = admin.run(async move |admin| admin.create_topics(request, true).await).await;

    let configs = validated.ok()?.ok()?.pop()?.1.ok()?.configs?;
    parse_ms(&configs.into_iter().find(|it| it.name == RETENTION)?.value?)
}
