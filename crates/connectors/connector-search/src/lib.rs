//! A sink connector for Elasticsearch and OpenSearch.
//!
//! The `action` module turns a record into a bulk API action, using `document` for its JSON.
//! `indexes` creates indexes, and `task` sends the actions through the HTTP client in `cluster` and
//! checks each result.
//!
//! Invariants
//! - A record is acknowledged only when its action and all earlier ones have succeeded or were
//!   reported. Nothing is buffered between calls.
//! - The actions of one document are applied in order, also when some are repeated.
//! - A document's version is its record's offset plus the index's epoch, so a replay cannot
//!   overwrite a later state.
//!
//! Out of scope for this crate: converters, offset commits and the dead-letter queue, which the
//! Connect worker handles.

mod action;
mod cluster;
mod config;
mod document;
mod indexes;
mod markers;
mod origins;
mod outcome;
mod settings;
mod task;

use headwater_connect_data::{ConfigDef, Properties, Result};
use headwater_connector_api::{Connector, Context, Problem, SinkConnector, SinkTask, async_trait};

use cluster::Cluster;
use config::{OnNull, SearchConfig, URL};
use settings::Settings;
use task::Task;

/// The Elasticsearch or OpenSearch sink, registered under a Java connector's class name. Both
/// classes have the same settings and work with both servers.
pub struct SearchSink {
    class: &'static str,
    task_class: &'static str,
    /// The default of `behavior.on.null.values`.
    on_null: OnNull,
}

/// The search sink under the class name of Confluent's `ElasticsearchSinkConnector`.
pub static ELASTICSEARCH_SINK: SearchSink = SearchSink {
    class: "io.confluent.connect.elasticsearch.ElasticsearchSinkConnector",
    task_class: "io.confluent.connect.elasticsearch.ElasticsearchSinkTask",
    on_null: OnNull::Fail,
};

/// The search sink under the class name of Aiven's `OpensearchSinkConnector`.
pub static OPENSEARCH_SINK: SearchSink = SearchSink {
    class: "io.aiven.kafka.connect.opensearch.OpensearchSinkConnector",
    task_class: "io.aiven.kafka.connect.opensearch.OpensearchSinkTask",
    on_null: OnNull::Ignore,
};

impl SearchSink {
    fn configure(
        &self,
        properties: &Properties,
        context: &Context,
    ) -> Result<(Settings, Cluster), Problem> {
        let config = SearchConfig::declaration(self.on_null).parse(properties)?;
        let cluster =
            Cluster::new(&config, context).map_err(|error| Problem::error(URL, error.message()))?;
        Ok((Settings::new(config)?, cluster))
    }
}

#[async_trait]
impl Connector for SearchSink {
    fn class(&self) -> &'static str {
        self.class
    }

    fn task_class(&self) -> &'static str {
        self.task_class
    }

    fn config_def(&self) -> ConfigDef {
        SearchConfig::declaration(self.on_null).config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        self.configure(properties, context).err().into_iter().collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let Ok((_, mut cluster)) = self.configure(properties, context) else { return Vec::new() };
        Vec::from_iter(
            cluster
                .check()
                .await
                .err()
                .map(|error| Problem::error(URL, format!("Check {URL}: {error}"))),
        )
    }

    async fn task_configs(
        &self,
        _: &Properties,
        max_tasks: usize,
        _: &Context,
    ) -> Result<Vec<Properties>> {
        Ok(vec![Properties::new(); max_tasks])
    }
}

#[async_trait]
impl SinkConnector for SearchSink {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        let (settings, mut cluster) = self.configure(properties, &context)?;
        cluster.check().await?;
        Ok(Box::new(Task::new(settings, cluster, context)))
    }
}

#[cfg(test)]
mod tests;
