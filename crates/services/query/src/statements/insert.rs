//! INSERT VALUES and `/inserts-stream`. Both produce with the caller's credentials.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_client::{Record, RecordMetadata};
use headwater_host::AclOperation;
use headwater_sql::{
    Collection, CollectionKind, ColumnRole, Dialect, Field, Insert, RecordWriter, Type, Value,
    read_json,
};
use headwater_topic_profile::Doubt;
use serde_json::value::RawValue;
use tokio::task::block_in_place;

use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::ksql::InsertAck;
use crate::properties;
use crate::server::Call;
use crate::topics::keys;

async fn writer(call: &Call, host: &Arc<QueryHost>, source: &Collection) -> Result<RecordWriter> {
    call.require_writable()?;
    source.check_insertable()?;
    call.require(AclOperation::Write, &source.topic).await?;
    Ok(block_in_place(|| RecordWriter::new(source, &host.as_host()))?)
}

fn record(
    writer: &RecordWriter,
    source: &Collection,
    row: &[Value],
    timestamp: Option<i64>,
) -> Result<Record> {
    let (key, value) = writer.write(row).map_err(headwater_sql::Error::from)?;
    if key.is_none() && source.kind == CollectionKind::Table {
        return Err(Failure::statement(format!(
            "A row of the table {} needs its primary key.",
            source.name
        )));
    }
    Ok(Record { topic: source.topic.clone(), key, value, timestamp, ..Record::default() })
}

/// Gives each record the partition that has its key, or that the topic's producers would choose.
async fn place(call: &Call, source: &Collection, records: &mut [Record]) -> BTreeSet<Doubt> {
    let keys = Vec::from_iter(records.iter().filter_map(|record| record.key.clone()));
    if keys.is_empty() {
        return BTreeSet::new();
    }

    let placed = keys::for_insert(call, &source.topic, keys).await;
    let keyed = records.iter_mut().filter(|record| record.key.is_some());
    for (record, partition) in keyed.zip(placed.partitions) {
        record.partition = Some(partition);
    }
    placed.doubts
}

/// Waits for the records of one statement, which have these keys, and tells the topic's placer where
/// they are.
async fn delivered(
    call: &Call,
    source: &Collection,
    keys: &[Option<Vec<u8>>],
    deliveries: Vec<impl Future<Output = headwater_client::Result<RecordMetadata>>>,
) -> Vec<headwater_client::Result<RecordMetadata>> {
    let mut outcomes = Vec::new();
    for delivery in deliveries {
        outcomes.push(delivery.await);
    }

    let written = keys.iter().zip(&outcomes).filter_map(|(key, outcome)| {
        outcome.as_ref().ok().map(|it| (key.as_deref(), it.partition, it.offset))
    });
    call.server.placers.note_written(&source.topic, written);
    outcomes
}

/// The keys of the records that have a value too.
fn live_keys(records: &[Record]) -> Vec<Option<Vec<u8>>> {
    records.iter().map(|it| it.key.clone().filter(|_| it.value.is_some())).collect()
}

/// Writes nothing unless every row is valid. The rows are no transaction.
pub(super) async fn values(call: &Call, host: &Arc<QueryHost>, insert: Insert) -> Result<()> {
    let Insert { source, rows } = &insert;
    let writer = writer(call, host, source).await?;
    let records = rows.iter().map(|(row, timestamp)| record(&writer, source, row, *timestamp));
    let mut records = block_in_place(|| records.collect::<Result<Vec<_>>>())?;

    for doubt in place(call, source, &mut records).await {
        host.as_host().warn(doubt.message().to_owned());
    }

    let (producer, mut deliveries) = (call.producer().await?, Vec::new());
    let keys = live_keys(&records);
    for record in records {
        deliveries.push(producer.enqueue(record).await);
        if deliveries.last().is_some_and(std::result::Result::is_err) {
            break;
        }
    }

    let (mut written, mut first_error) = (0, None);
    let deliveries = deliveries.into_iter().map(|delivery| async { delivery?.await }).collect();
    for outcome in delivered(call, source, &keys, deliveries).await {
        match outcome {
            Ok(_) => written += 1,
            Err(error) => _ = first_error.get_or_insert(error),
        }
    }
    let Some(mut failure) = first_error.map(Failure::from) else { return Ok(()) };
    if rows.len() > 1 {
        failure.message += &format!(" ({written} of {} rows are known to be written)", rows.len());
    }
    Err(failure)
}

/// Inserts JSON objects as rows into the stream or table `target`, in order, and stops at the first
/// object that is not a valid row. Returns a success or error acknowledgement for each object up to
/// and including that one.
pub(crate) async fn objects(
    call: &Call,
    target: &str,
    objects: Vec<&RawValue>,
) -> Result<Vec<InsertAck>> {
    let state = call.state().await?;
    let quoted =
        ['`', '"'].into_iter().find_map(|quote| target.strip_prefix(quote)?.strip_suffix(quote));
    let name = quoted.map_or_else(|| target.to_uppercase(), str::to_owned);
    let source = state
        .catalog
        .collection(&name)
        .ok_or_else(|| Failure::statement(format!("There is no stream {name}.")))?;

    let writer =
        writer(call, &QueryHost::new(&call.server, "inserts", call.authorization.clone()), source)
            .await?;
    let ty = Type::Struct(
        source.columns.iter().map(|column| Field::new(&column.name, column.ty.clone())).collect(),
    );
    let producer = call.producer().await?;

    let mut records = Vec::new();
    let mut refusal = None;
    let dialect = properties::dialect(call.server.context.settings(), &Default::default());
    let convert = |object: &RawValue| {
        let row = read_json(object.get(), &ty).map_err(headwater_sql::Error::from)?;
        let row = if dialect == Some(Dialect::Ksqldb) { row.without_microseconds() } else { row };
        let row = row.as_slice().ok_or_else(|| Failure::statement("A row is a JSON object."))?;
        match source.columns.iter().zip(row).find(|(column, value)| {
            matches!(column.role, ColumnRole::Headers | ColumnRole::Header(_)) && !value.is_null()
        }) {
            Some((column, _)) => Err(Failure::statement(format!(
                "The header column {} cannot be inserted.",
                column.name
            ))),
            None => record(&writer, source, row, None),
        }
    };

    for object in objects {
        match convert(object) {
            Ok(record) => records.push(record),
            Err(failure) => {
                refusal = Some(failure);
                break;
            }
        }
    }

    // ksqlDB's acknowledgements have no place for a warning.
    for doubt in place(call, source, &mut records).await {
        tracing::warn!(
            topic = source.topic,
            doubt = doubt.message(),
            "inserted keys may have moved"
        );
    }

    let (keys, mut deliveries) = (live_keys(&records), Vec::new());
    for record in records {
        deliveries.push(producer.enqueue(record).await?);
    }

    let error = |seq: usize, it: Failure| InsertAck {
        error_code: Some(it.code),
        message: Some(it.message),
        seq,
        status: "error",
    };
    let ok = |seq| InsertAck { error_code: None, message: None, seq, status: "ok" };
    let mut acks = Vec::new();
    for (seq, outcome) in delivered(call, source, &keys, deliveries).await.into_iter().enumerate() {
        acks.push(outcome.map_or_else(|cause| error(seq, cause.into()), |_| ok(seq)));
    }
    acks.extend(refusal.map(|failure| error(acks.len(), failure)));

    Ok(acks)
}
