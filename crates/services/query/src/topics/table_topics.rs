//! Checks that the topic of a table has all its rows, and no others.

use headwater_client::ErrorCode;
use headwater_sql::ast::Statement;
use headwater_sql::{
    Catalog, Collection, CollectionKind, PersistentQuery, Warning, WarningCode, parse,
};

use crate::failure::Result;
use crate::server::{Call, Server};
use crate::topics::offsets::{Range, ranges};
use crate::topics::topic_settings::TopicSettings;

/// The CLEANUP_POLICY in the statement that has created a stream or table.
fn requested_policy(catalog: &Catalog, source: &Collection) -> Option<String> {
    let Ok(Statement::Create(create)) = parse(&source.statement, catalog) else { return None };
    let property = create.properties.iter().find(|(name, _)| name.text == "CLEANUP_POLICY");
    property.map(|(_, value)| value.text())
}

/// Compacts the existing topic of a new table, if the statement asks for that and the topic has
/// never had a record. A consumer creates such a topic between a DROP and the next CREATE. Returns
/// whether the topic was changed.
pub(crate) async fn compact_if_requested(
    call: &Call,
    catalog: &Catalog,
    table: &Collection,
) -> Result<bool> {
    if !table.keeps_rows()
        || table.read_only
        || requested_policy(catalog, table).is_none_or(|it| it != "compact")
    {
        return Ok(false);
    }

    let admin = call.caller.clients().admin()?;
    let settings = TopicSettings::read(&call.server, &table.topic).await?;
    if settings.is_none_or(|it| !it.has_policy("delete"))
        || ranges(&admin, &table.topic).await?.iter().any(|range| range.end > 0)
    {
        return Ok(false);
    }

    match admin.set_topic_config(&table.topic, &[("cleanup.policy", Some("compact"))]).await {
        Err(error) if error.is(ErrorCode::TopicAuthorizationFailed) => Ok(false),
        outcome => Ok(outcome.map(|()| true)?),
    }
}

/// Warns if retention will remove rows from a table's topic, unless its statement asks for that.
pub(crate) async fn expiring_rows(
    server: &Server,
    catalog: &Catalog,
    table: &Collection,
) -> Result<Option<Warning>> {
    let Collection { name, topic, .. } = table;
    let expires = table.keeps_rows()
        && TopicSettings::read(server, topic).await?.is_some_and(|it| it.expires_records())
        && requested_policy(catalog, table).is_none_or(|it| !it.contains("delete"));

    Ok(expires.then(|| {
        WarningCode::TopicRetention.with(format!(
            "Retention removes the unchanged rows of {name} from its topic, so later readers will \
             miss them. Run: headwater topics config {topic} cleanup.policy=compact"
        ))
    }))
}

/// Warns if the topic of a table, which has these offset ranges, has lost its first records.
pub(crate) async fn expired_rows(
    server: &Server,
    table: &Collection,
    ranges: &[Range],
) -> Result<Option<Warning>> {
    if !table.keeps_rows() || ranges.iter().all(|range| range.start == 0) {
        return Ok(None);
    }

    let state = server.catalog.get().map(|log| log.current()).unwrap_or_default();
    if requested_policy(&state.catalog, table).is_some_and(|it| it.contains("delete")) {
        return Ok(None);
    }

    // A compacted topic may be a copy, may have had the remedy, or may expire rows on purpose.
    let Collection { name, topic, .. } = table;
    let is_compacted =
        TopicSettings::read(server, topic).await?.is_some_and(|it| it.has_policy("compact"));
    let code = if is_compacted { WarningCode::TopicRetention } else { WarningCode::InputLost };
    Ok(Some(code.with(format!(
        "The topic {topic} has lost its first records, so {name} lacks each row that has not been \
         written since. Set the topic's cleanup.policy=compact, and write all rows again, as with \
         a snapshot."
    ))))
}

/// Warns while the topic of a query's table has records from before the query.
pub(crate) async fn old_results(
    server: &Server,
    query: &PersistentQuery,
) -> Result<Option<Warning>> {
    // The replacement of a view deletes the earlier rows.
    let table =
        query.plan.sink.as_ref().filter(|it| it.kind == CollectionKind::Table && !it.is_view);
    let at_creation = table.and_then(|table| query.topics.get_key_value(&table.topic));
    let Some((topic, before)) =
        at_creation.filter(|(_, it)| it.end_offsets.iter().any(|end| *end > 0))
    else {
        return Ok(None);
    };

    let admin = server.context.clients().admin()?;
    let ranges = ranges(&admin, topic).await?;
    let has_them = ranges.iter().zip(&before.end_offsets).any(|(range, end)| range.start < *end)
        && admin.describe_topic(topic).await?.id.to_string() == before.id;

    Ok(has_them.then(|| {
        WarningCode::OldResults.with(format!(
            "The topic {topic} already has records from before the query. SELECT ignores them, but \
             consumers and persistent queries read them. DROP … DELETE TOPIC removes them."
        ))
    }))
}
