//! The cut topics, through which sources and views tell their readers where transactions of the
//! database end (decision 152).

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::ErrorCode;
use headwater_client::admin::CommittedOffset;
use headwater_sql::{Consistency, NewTopic, PersistentQuery, SourceOrSink};
use headwater_streams::CutTopics;
use headwater_streams::topology::OffsetMetadata;

use crate::catalog::State;
use crate::failure::Result;
use crate::server::Server;
use crate::topics::new_topics;

/// The last cut must stay however long the source is quiet, so only the size limits the topic.
const TOPIC_SETTINGS: [(&str, &str); 4] = [
    ("cleanup.policy", "delete"),
    ("retention.ms", "-1"),
    ("retention.bytes", "16777216"),
    ("segment.bytes", "8388608"),
];

/// The cut topics of a view's query, each without the prefix of the service's topics.
#[derive(PartialEq)]
pub(super) struct CutLinks {
    source: String,
    upstream: BTreeMap<String, String>,
    independent: BTreeSet<String>,
    output: Option<(String, String)>,
}

pub(crate) fn of_source(source: &SourceOrSink) -> String {
    format!("cuts-{}", source.token)
}

/// It is deleted with the other topics of the query.
pub(crate) fn of_query(state: &State, query: &PersistentQuery) -> String {
    format!("{}-cuts", state.application(&query.id))
}

/// Whether `query` is that of a view with whole transactions.
pub(crate) fn follows_cuts(state: &State, query: &PersistentQuery) -> bool {
    query.plan.is_view()
        && matches!(state.catalog.consistency(&query.plan), Consistency::WholeTransactions { .. })
}

pub(crate) fn is_between_cuts(offset: &CommittedOffset) -> bool {
    OffsetMetadata::decode(&offset.metadata).is_some_and(|metadata| metadata.is_between_cuts())
}

impl CutLinks {
    /// Returns `None` unless `query` is that of a view with whole transactions.
    pub(super) fn of(state: &State, query: &PersistentQuery) -> Option<CutLinks> {
        let view = query.plan.sink.as_ref().filter(|sink| sink.is_view)?;
        let Consistency::WholeTransactions { source, upstream, independent } =
            state.catalog.consistency(&query.plan)
        else {
            return None;
        };

        // Nothing follows a staging topic.
        let output =
            query.replacement.is_none().then(|| (view.topic.clone(), of_query(state, query)));
        let upstream = upstream.into_iter().map(|(topic, writer)| (topic, of_query(state, writer)));
        Some(CutLinks {
            source: of_source(source),
            upstream: upstream.collect(),
            independent,
            output,
        })
    }

    /// Creates the topics that are missing, as after a restore that has left them out.
    pub(super) async fn create_topics(&self, server: &Server) -> Result<CutTopics> {
        let in_full = |(topic, cuts): (&String, &String)| (topic.clone(), server.name(cuts));
        let topics = CutTopics {
            source: server.name(&self.source),
            upstream: self.upstream.iter().map(in_full).collect(),
            independent: self.independent.clone(),
            output: self.output.as_ref().map(|(topic, cuts)| in_full((topic, cuts))),
            ..CutTopics::default()
        };

        let own = topics.output.as_ref().map(|(_, cuts)| cuts);
        for topic in topics.upstream.values().chain([&topics.source]).chain(own) {
            create_topic(server, topic).await?;
        }
        Ok(topics)
    }
}

async fn create_topic(server: &Server, name: &str) -> Result<()> {
    let admin = server.context.clients().admin()?;
    if admin.describe_topic(name).await.is_ok() {
        return Ok(());
    }

    let configs = TOPIC_SETTINGS.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    let topic = NewTopic { name: name.to_owned(), partitions: 1, replicas: None, configs };
    new_topics::create(&admin, &topic).await
}

/// Creates the cut topic of a source unless it exists, and returns its name.
pub(crate) async fn create_source_topic(server: &Server, source: &SourceOrSink) -> Result<String> {
    let name = server.name(&of_source(source));
    create_topic(server, &name).await.map(|()| name)
}

pub(crate) async fn delete_source_topic(server: &Server, source: &SourceOrSink) -> Result<()> {
    match server.context.clients().admin()?.delete_topic(&server.name(&of_source(source))).await {
        Err(error) if !error.is(ErrorCode::UnknownTopicOrPartition) => Err(error.into()),
        _ => Ok(()),
    }
}
