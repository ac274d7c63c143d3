//! Infers the columns of schemaless JSON topics from all the records that a query will read, when
//! inference from a sample was insufficient.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_sql::ast::Statement;
use headwater_sql::{
    Catalog, Error, ErrorKind, KeyPlacement, Planned, Planner, Select, TopicInfo, Topics,
    TypeSurvey,
};
use headwater_streams::topology::RawRecord;
use tokio::task::block_in_place;

use super::{RowSink, length};
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::properties::Properties;
use crate::server::Call;
use crate::server::transient_queries::QueryKind;
use crate::topics::offsets::{self, Range};
use crate::topics::scan::Scan;

/// If a query fails to plan with column types inferred from a sample, its topics are scanned for
/// more columns and types. After this time the scan stops and the error is reported.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) struct Survey {
    catalog: Catalog,
    statement: Statement,
    /// The planner parses it again if the other grammar must take the statement.
    text: String,
    properties: Properties,
    /// By topic, the records that required wider column types than first inferred. They are added
    /// to the sample for schema inference.
    examples: BTreeMap<String, Vec<RawRecord>>,
}

impl Survey {
    pub(crate) fn new(
        state: &State,
        (statement, text): (&Statement, &str),
        properties: &Properties,
    ) -> Survey {
        Survey {
            catalog: state.catalog.clone(),
            statement: statement.clone(),
            text: text.to_owned(),
            properties: properties.clone(),
            examples: BTreeMap::new(),
        }
    }

    pub(super) async fn read(
        &mut self,
        call: &Call,
        topic: &str,
        ranges: Vec<Range>,
        mut output: Option<&mut dyn RowSink>,
    ) -> Result<()> {
        let examples = self.examples.entry(topic.to_owned()).or_default();
        let mut room = call.server.context.settings().size("query.max.bytes");
        let total = length(&ranges);
        let mut types = TypeSurvey::default();

        let mut scan = Scan::open(call.caller.clients(), ranges, false).await?;
        while let Some(records) = scan.next().await? {
            let values: Vec<_> = block_in_place(|| {
                records
                    .iter()
                    .filter_map(|it| it.value())
                    .filter(|it| types.widens(it))
                    .map(<[u8]>::to_vec)
                    .collect()
            });
            for value in values {
                let too_many = || {
                    Failure::statement(format!(
                        "The records of {topic} have too many shapes. CREATE a STREAM for it."
                    ))
                };
                room = room.checked_sub(value.len()).ok_or_else(too_many)?;
                examples.push(RawRecord {
                    key: None,
                    value: Some(value),
                    timestamp: 0,
                    headers: Vec::new(),
                });
            }

            if let Some(output) = &mut output {
                output.progress(scan.offsets_read(), total);
                output.rows(Vec::new()).await;
            }
        }
        Ok(())
    }

    /// Plans the SQL statement. Also returns the JSON topics whose records were sampled to infer
    /// their columns.
    pub(super) fn plan(
        &self,
        call: &Call,
        host: &Arc<QueryHost>,
    ) -> (Result<Box<Select>>, BTreeSet<String>) {
        let topics = SurveyedTopics { call, examples: &self.examples, sampled: Mutex::default() };
        let planner = Planner {
            catalog: &self.catalog,
            topics: &topics,
            host: &host.as_host(),
            properties: &self.properties,
        };
        let select = match block_in_place(|| planner.plan(&self.statement, &self.text)) {
            Ok(Planned::Select(select)) => Ok(select),
            Ok(_) => unreachable!("only a SELECT is surveyed"),
            Err(error) => Err(error.into()),
        };
        (select, std::mem::take(&mut lock(&topics.sampled)))
    }

    /// After a history query fails to plan, samples more records and plans it again, because it may
    /// use a field that only older records have.
    pub(crate) async fn plan_after(
        &mut self,
        failure: Failure,
        call: &Call,
        host: &Arc<QueryHost>,
    ) -> Result<Box<Select>> {
        let is_history = matches!(&self.statement, Statement::Select(query) if query.emit.is_none())
            || matches!(self.statement, Statement::PostgresSelect(_));
        if !is_history
            || failure.cause.as_ref().is_none_or(|cause| cause.kind != ErrorKind::Statement)
        {
            return Err(failure);
        }

        let deadline = tokio::time::Instant::now() + REFUSAL_TIMEOUT;
        loop {
            let (planned, sampled) = self.plan(call, host);
            let Some(topic) =
                sampled.iter().find(|it| planned.is_err() && !self.examples.contains_key(*it))
            else {
                return planned;
            };

            let Ok(_registration) = call
                .server
                .transient
                .admit(call, &host.query_id, &host.skipped_records, &self.text, QueryKind::Scan)
                .await
            else {
                return planned;
            };
            let ranges = offsets::ranges(&call.caller.clients().admin()?, topic).await?;
            // A timeout is not an error: the sample records found until then are used.
            tokio::time::timeout_at(deadline, self.read(call, topic, ranges, None))
                .await
                .unwrap_or(Ok(()))?;
        }
    }
}

struct SurveyedTopics<'a> {
    call: &'a Call,
    examples: &'a BTreeMap<String, Vec<RawRecord>>,
    sampled: Mutex<BTreeSet<String>>,
}

impl Topics for SurveyedTopics<'_> {
    fn describe(&self, topic: &str) -> std::result::Result<Option<TopicInfo>, Error> {
        self.call.describe(topic)
    }

    fn id(&self, topic: &str) -> Option<String> {
        self.call.id(topic)
    }

    fn names(&self) -> std::result::Result<Vec<String>, Error> {
        self.call.names()
    }

    fn sample(&self, topic: &str, count: usize) -> std::result::Result<Vec<RawRecord>, Error> {
        let mut records = self.call.sample(topic, count)?;
        if records
            .iter()
            .filter_map(|it| it.value.as_deref())
            .any(|value| TypeSurvey::default().widens(value))
        {
            lock(&self.sampled).insert(topic.to_owned());
        }
        records.extend(self.examples.get(topic).into_iter().flatten().cloned());
        Ok(records)
    }

    fn key_placement(&self, topic: &str) -> std::result::Result<KeyPlacement, Error> {
        self.call.key_placement(topic)
    }

    fn processing_log(&self) -> &str {
        self.call.processing_log()
    }
}
