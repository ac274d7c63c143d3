//! The columns of undeclared topics, which are inferred from a sample of each.
//!
//! They are kept while a topic has the same id and end offsets. A sample is read with its user's rights
//! in the registry, and the properties of a session affect the inference, so both are part of the key.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use headwater_client::admin::IsolationLevel::ReadCommitted;
use headwater_host::AclOperation;
use headwater_postgres_port::Column;
use tokio::runtime::Handle;

use crate::catalog::State;
use crate::failure::Result;
use crate::mutex::lock;
use crate::properties::Properties;
use crate::server::Call;
use crate::server::topic_ends::{TopicEnds, topic_ends};
use crate::statements::{Session, describe};

/// Each sample has a consumer, and a thread because the planner blocks.
const CONCURRENT_SAMPLES: usize = 8;
/// The most columns and topics that are kept. Beyond that, everything is forgotten.
const MAX_SIZE: usize = 500_000;

/// The name of a user, and the properties of a session.
type Reader = (String, Properties);

#[derive(Default)]
struct Inferred {
    by_reader: BTreeMap<Reader, BTreeMap<String, (TopicEnds, Vec<Column>)>>,
    size: usize,
}

impl Inferred {
    fn insert(&mut self, reader: &Reader, topic: &str, ends: &TopicEnds, columns: &[Column]) {
        if self.size > MAX_SIZE {
            *self = Inferred::default();
        }
        let topics = self.by_reader.entry(reader.clone()).or_default();
        let earlier = topics.insert(topic.to_owned(), (ends.clone(), columns.to_vec()));
        self.size += 1 + columns.len();
        self.size -= earlier.map_or(0, |(_, columns)| 1 + columns.len());
    }
}

/// The columns of `SELECT *`; `None` if the user or the dialect cannot read the relation in full.
pub(super) async fn of_select(
    call: &Call,
    session: &Session,
    state: &State,
    [schema, name]: [&str; 2],
) -> Result<Option<Vec<Column>>> {
    let [schema, name] = [schema, name].map(|it| it.replace('"', "\"\""));
    let text = format!("SELECT * FROM \"{schema}\".\"{name}\"");
    let described = async {
        let statement = headwater_sql::postgres::parse(&text, &state.catalog, &[])?;
        describe::select(call, session, state, &statement).await
    };
    match described.await {
        Ok(it) => Ok(Some(Column::of_all(&it.columns, &it.declared_types))),
        Err(failure) if failure.status().is_server_error() => Err(failure),
        Err(_) => Ok(None),
    }
}

/// The ends of those topics that exist and that the user may read.
async fn readable_ends(call: &Call, topics: &[&str]) -> Result<BTreeMap<String, TopicEnds>> {
    let are_readable = call.caller.may_on_topics(AclOperation::Read, topics).await?;
    let readable = topics.iter().zip(are_readable).filter(|(_, is_readable)| *is_readable);
    let names = Vec::from_iter(readable.map(|(name, _)| (*name).to_owned()));
    if names.is_empty() {
        return Ok(BTreeMap::new());
    }

    let admin = call.caller.clients().admin()?;
    let described = admin.run(async move |admin| admin.describe_topics(&names).await).await??;
    let existing = Vec::from_iter(described.into_iter().filter_map(|(_, topic)| topic.ok()));
    topic_ends(&admin, &existing, ReadCommitted).await
}

/// The columns of the topics that have any for the user, by name. It blocks.
pub(super) fn of_topics(
    call: &Call,
    session: &Session,
    state: &State,
    topics: &[&str],
) -> Result<BTreeMap<String, Vec<Column>>> {
    let runtime = Handle::current();
    let all_ends = runtime.block_on(readable_ends(call, topics))?;
    let inferred = call.server.topic_columns.get_or_init(|| Box::new(Mutex::<Inferred>::default()));
    let inferred: &Mutex<Inferred> = inferred.downcast_ref().expect("only this module sets it");
    let reader = (call.caller.name().to_owned(), session.properties.clone());

    let (mut found, mut unknown) = (BTreeMap::new(), Vec::new());
    for (topic, ends) in &all_ends {
        match lock(inferred).by_reader.get(&reader).and_then(|topics| topics.get(topic)) {
            Some((earlier, columns)) if earlier == ends => {
                found.insert(topic.clone(), columns.clone());
            }
            _ => unknown.push((topic, ends)),
        }
    }

    let next = AtomicUsize::new(0);
    let sample = || -> Result<Vec<(String, Vec<Column>)>> {
        let mut sampled = Vec::new();
        while let Some(&(topic, ends)) = unknown.get(next.fetch_add(1, Ordering::Relaxed)) {
            let name = [headwater_sql::TOPICS_SCHEMA, topic];
            let columns = runtime.block_on(of_select(call, session, state, name));
            let columns = columns.inspect_err(|_| next.store(unknown.len(), Ordering::Relaxed))?;
            // A refusal can end without a new record, as when the user gets a right in the registry.
            if let Some(columns) = columns {
                lock(inferred).insert(&reader, topic, ends, &columns);
                sampled.push((topic.clone(), columns));
            }
        }
        Ok(sampled)
    };

    std::thread::scope(|scope| {
        // A thread that cannot be started leaves its share to the others.
        let helpers = (1..unknown.len().min(CONCURRENT_SAMPLES)).filter_map(|_| {
            let thread = std::thread::Builder::new().stack_size(super::STACK_BYTES);
            thread.name("sql-sample".to_owned()).spawn_scoped(scope, sample).ok()
        });
        let helpers = Vec::from_iter(helpers);
        found.extend(sample()?);
        for helper in helpers {
            found.extend(helper.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?);
        }
        Ok(found)
    })
}
