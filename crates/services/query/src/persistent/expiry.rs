//! Tells how long a stopped query can wait before retention deletes input that it has not read.

use headwater_sql::PersistentQuery;
use jiff::Timestamp;

use super::offsets::committed;
use crate::failure::Result;
use crate::server::Server;
use crate::topics::offsets::{Range, ranges};
use crate::topics::scan::first_timestamp;
use crate::topics::topic_settings::TopicSettings;

/// A sentence about the input that expires first; `None` if no input has a limit.
pub(super) async fn of_unread_input(
    server: &Server,
    application: &str,
    query: &PersistentQuery,
) -> Result<Option<String>> {
    let (clients, offsets) = (server.context.clients(), committed(server, application).await?);
    let (mut expiries, mut limited_by_size) = (Vec::new(), None);

    for topic in query.plan.sources().into_iter().map(|source| &source.topic) {
        let settings = TopicSettings::read(server, topic).await?.unwrap_or_default();
        if !settings.has_policy("delete") || !settings.expires_records() {
            continue;
        }
        let Some(retention_ms) = settings.retention_ms() else {
            limited_by_size = Some(topic);
            continue;
        };

        let unread = ranges(&clients.admin()?, topic).await?.into_iter().map(|range| {
            let start = offsets.get(&range.partition).map_or(0, |it| it.offset).max(range.start);
            Range { start, ..range }
        });
        let first_ms = first_timestamp(clients, unread.filter(|it| it.start < it.end).collect());
        let oldest_ms = first_ms.await?.unwrap_or_else(|| Timestamp::now().as_millisecond());
        let expiry = Timestamp::from_millisecond(oldest_ms.saturating_add(retention_ms));
        expiries.extend(expiry.map(|time| (time, topic)));
    }

    Ok(match (expiries.into_iter().min(), limited_by_size) {
        (Some((time, topic)), _) => {
            Some(format!("Its unread records in {topic} begin to expire at {time:.0}."))
        }
        (None, Some(topic)) => Some(format!(
            "Its unread records in {topic} expire when the topic exceeds its retention.bytes."
        )),
        (None, None) => None,
    })
}
