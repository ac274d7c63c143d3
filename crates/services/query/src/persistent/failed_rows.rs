//! Reads what a view has committed about the rows that it cannot compute.

use headwater_client::ErrorCode;
use headwater_sql::{Completeness, Error, ViewFailures};

use crate::failure::Result;
use crate::server::Server;
use crate::topics::scan::{newest_record, newest_record_where};

/// Whether a view's topic has all its rows, and the time at which that was last written.
pub(crate) async fn completeness(
    server: &Server,
    application: &str,
) -> Result<(Completeness, i64)> {
    let clients = server.context.clients();
    let topic = ViewFailures::topic(&server.name(application));
    match clients.admin()?.describe_topic(&topic).await {
        // The view creates the topic before it reads its first record.
        Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => return Ok(Default::default()),
        described => drop(described?),
    }

    let Some(record) = newest_record(clients, &topic).await? else { return Ok(Default::default()) };
    let completeness = Completeness::decode(&record.value.unwrap_or_default());
    Ok((completeness.map_err(Error::from)?, record.timestamp))
}

/// The error of one failed row, with its values. Release 0.5.0 has not stored it.
pub(crate) async fn error_of_row(server: &Server, application: &str) -> Result<Option<Error>> {
    let topic = ViewFailures::topic(&server.name(application));
    let is_error = |key: &[u8]| key == ViewFailures::ERROR_KEY;
    let record = newest_record_where(server.context.clients(), &topic, is_error).await?;
    Ok(record.and_then(|record| ViewFailures::decode_error(&record.value?)))
}
