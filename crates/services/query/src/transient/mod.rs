//! Transient queries, which return their rows to the client instead of writing them to a topic.
//! They run in memory, without a consumer group or internal topics.
//!
//! [`Query::select`] and [`Query::print`] validate a query and determine the offsets to read before
//! the response starts, so that a rejected query gets an HTTP error status.

mod by_key;
mod copied;
mod current_rows;
mod decode;
mod erased_rows;
mod history;
mod lookup;
mod one_state;
mod pinned;
pub(crate) mod pull;
mod push;
mod sink;
mod steps;
mod survey;
mod table_scans;
mod tombstones;
mod topics;

use std::sync::Arc;

use headwater_host::AclOperation;
use headwater_sql::{
    CollectionKind, ErrorPolicy, Field, Host as _, ResultRow, Select, Type, Value,
    describe_with_columns,
};
use headwater_streams::topology::Part;
use tokio::task::block_in_place;

use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::health::readers;
use crate::mutex::lock;
use crate::properties::Properties;
use crate::server::Call;
use crate::server::transient_queries::{QueryKind, Registration};
use crate::topics::offsets::{self, Range};
use crate::topics::scan::Scan;
pub(crate) use copied::{failure as copy_failure, indexed_records};
use history::{History, Read};
pub(crate) use lookup::Lookup;
pub(crate) use one_state::SeenStates;
pub(crate) use pinned::PinnedReads;
use push::Push;
pub(crate) use sink::{Header, RowSink};
pub(crate) use survey::Survey;

/// The memory limit for a query's buffered result rows. When it is reached, the query pauses and
/// sends them.
const MAX_ROW_BYTES: usize = 1 << 20;

/// A transient query that the server has accepted and registered, ready to run.
pub(crate) struct Query {
    registration: Registration,
    host: Arc<QueryHost>,
    work: Work,
}

enum Work {
    Push(Box<Push>),
    History(Box<History>),
    Print { ranges: Vec<Range>, interval: u64, limit: u64 },
}

fn length(ranges: &[Range]) -> u64 {
    ranges.iter().map(|range| (range.end - range.start) as u64).sum()
}

fn skip_to_end(ranges: &mut [Range]) {
    ranges.iter_mut().for_each(|range| range.start = range.end);
}

impl Query {
    /// Only a query over an inferred input needs a `survey`.
    pub(crate) async fn select(
        call: &Call,
        state: &State,
        host: Arc<QueryHost>,
        text: &str,
        select: Box<Select>,
        survey: Option<Survey>,
        properties: &Properties,
    ) -> Result<Query> {
        call.require_inputs(AclOperation::Read, state, &select).await?;
        if !select.inputs.is_empty() {
            call.server.contact.require(&call.server.context).await?;
        }

        lock(&host.diagnostics).policy = ErrorPolicy::of_select(properties);
        let (work, kind) = if select.is_push {
            Box::pin(readers::require_flowing(call, &select.inputs, &*host)).await?;
            let push = Push::new(call, state, select, &host, properties).await?;
            for table in push.inputs().iter().filter(|it| it.source.kind == CollectionKind::Table) {
                readers::require_built(state, &table.source, &*host)?;
            }
            (Work::Push(Box::new(push)), QueryKind::Push)
        } else {
            lock(&host.diagnostics).warns_of_nonstandard_results = true;
            let reads = match call.extensions.get::<PinnedReads>() {
                Some(pinned) => Box::pin(pinned.choose(call, state, &select.inputs, &host)).await?,
                None => Read::choose_all(call, state, &select.inputs, None, &host).await?,
            };
            let history = History { select, reads, survey };
            let kind = if history.is_lookup() { QueryKind::Lookup } else { QueryKind::Scan };
            (Work::History(Box::new(history)), kind)
        };

        let registration = call
            .server
            .transient
            .admit(call, &host.query_id, &host.skipped_records, text, kind)
            .await?;
        Ok(Query { registration, host, work })
    }

    pub(crate) fn warn(&self, message: String) {
        self.host.warn(message);
    }

    pub(crate) async fn print(
        call: &Call,
        host: Arc<QueryHost>,
        text: &str,
        topic: &str,
        from_beginning: bool,
        interval: u64,
        limit: u64,
    ) -> Result<Query> {
        call.require(AclOperation::Read, topic).await?;
        let mut ranges = offsets::ranges(&call.caller.clients().admin()?, topic).await?;
        if !from_beginning {
            skip_to_end(&mut ranges);
        }
        let registration = call
            .server
            .transient
            .admit(call, &host.query_id, &host.skipped_records, text, QueryKind::Push)
            .await?;
        Ok(Query {
            registration,
            host,
            work: Work::Print { ranges, interval: interval.max(1), limit },
        })
    }

    /// The plan of a query that ends by itself, unless the query has a warning already.
    pub(crate) fn select_without_warnings(&self) -> Option<&Select> {
        let Work::History(history) = &self.work else { return None };
        let has_warnings = !lock(&self.host.diagnostics).warnings.is_empty()
            || self.host.warning_counts.total() > 0;
        (!has_warnings).then_some(&history.select)
    }

    pub(crate) fn host(&self) -> &Arc<QueryHost> {
        &self.host
    }

    pub(crate) fn is_print(&self) -> bool {
        matches!(self.work, Work::Print { .. })
    }

    /// Runs the query and writes its header and rows to `output`. Returns ksqlDB's final message,
    /// such as "Limit Reached" or "Query Completed".
    pub(crate) async fn run(self, call: &Call, output: &mut dyn RowSink) -> Result<&'static str> {
        let mut topics = self.host.followed_topics.get().cloned().unwrap_or_default();
        if let Work::History(history) = &self.work {
            topics.extend(history.select.inputs.iter().map(|input| input.source.topic.clone()));
        }
        let Query { registration, mut host, work } = self;
        let closed = output.until_closed();
        let rows = async {
            match work {
                Work::Print { ranges, interval, limit } => {
                    print(call, &registration.id, &host, ranges, (interval, limit), output).await
                }
                Work::Push(push) => {
                    let inputs = push.inputs().to_vec();
                    tokio::select! {
                        outcome = push.run(call, &host, output) => outcome.map(|()| "Limit Reached"),
                        failure = Box::pin(readers::until_failed(call, &inputs, &*host)) => Err(failure),
                    }
                }
                Work::History(history) => {
                    history.run(call, &mut host, output).await.map(|()| "Query Completed")
                }
            }
        };

        let ending = tokio::select! {
            ending = call.while_permitted(&topics, Box::pin(rows)) => ending,
            () = closed => return Err(Failure::unavailable("The client has left.")),
            () = call.server.context.until_stopping() => return Err(
                Failure::unavailable("The server is stopping.")
            ),
            () = registration.cancel.cancelled() => match output.is_live() {
                true => Ok("Query Terminated"),
                // Return an error if a finite query is terminated, so that its partial result is
                // not mistaken for a complete one.
                false => return Err(Failure::statement("The query was terminated.")),
            },
        };
        let ending = ending.map_err(|failure| host.explain(failure))?;

        output.warn(host.take_warnings());
        let is_incomplete = host.skipped_records.load(std::sync::atomic::Ordering::Relaxed) > 0;
        output.end_result(ending, is_incomplete);
        Ok(ending)
    }
}

fn row_bytes(rows: &[ResultRow]) -> usize {
    rows.iter().flat_map(|row| &row.values).map(Value::byte_size).sum()
}

async fn print(
    call: &Call,
    id: &str,
    host: &Arc<QueryHost>,
    ranges: Vec<Range>,
    (interval, mut limit): (u64, u64),
    output: &mut dyn RowSink,
) -> Result<&'static str> {
    let columns = [
        ("ROWTIME", Type::Timestamp),
        ("KEY", Type::String),
        ("VALUE", Type::String),
        ("PARTITION", Type::Integer),
    ];
    let columns = &columns.map(|(name, ty)| Field::new(name, ty));
    output
        .header(Header {
            query_id: id,
            columns,
            declared_types: &[],
            key_columns: &[],
            is_live: true,
            select: None,
        })
        .await;

    let state = call.server.catalog().await?.current();
    let topic = ranges.first().map(|range| range.partition.topic.clone()).unwrap_or_default();
    let table = state.catalog.collections().find(|it| it.topic == topic && it.capture.is_some());
    let (declared, schemas) = (table.map_or(&[][..], |table| &table.columns), host.as_host());
    let describe =
        |part, bytes: &[u8]| describe_with_columns(&topic, part, bytes, declared, &schemas).1;

    let mut scan = Scan::open(call.caller.clients(), ranges, true).await?;
    let mut seen = 0_u64;
    while limit > 0
        && let Some(records) = scan.next().await?
    {
        scan.report_gap(host)?;
        output.warn_while_live(&|| host.take_warnings());

        let mut rows = Vec::new();
        block_in_place(|| {
            for record in records.iter() {
                if seen.is_multiple_of(interval) && limit > 0 {
                    let [key, value] = [(Part::Key, record.key()), (Part::Value, record.value())]
                        .map(|(part, bytes)| bytes.map(|it| describe(part, it)).into());
                    rows.push(ResultRow {
                        values: vec![
                            Value::Timestamp(record.timestamp()),
                            key,
                            value,
                            record.partition().into(),
                        ],
                        tombstone: false,
                    });
                    limit -= 1;
                }
                seen += 1;
            }
        });
        output.rows(rows).await;
    }

    Ok("Limit Reached")
}
