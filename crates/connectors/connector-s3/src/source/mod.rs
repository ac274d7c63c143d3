//! The S3 source connector, which restores the sink's output. `task` follows the sink's commit logs
//! in the bucket, and `records` reads the records of one commit in their original order.

mod records;
mod settings;
mod task;

use headwater_connect_data::{ConfigDef, Properties, Result};
use headwater_connector_api::{
    Connector, Context, Problem, SourceConnector, SourceOffsets, SourceTask, async_trait,
};

use crate::bucket::Bucket;
use settings::{SourceConfig, TASK_COUNT, TASK_INDEX};
use task::Task;

/// A source connector that restores the records that [`crate::S3Sink`] wrote to S3, compatible with
/// Confluent's `S3SourceConnector` in `RESTORE_BACKUP` mode.
pub struct S3Source;

#[async_trait]
impl Connector for S3Source {
    fn class(&self) -> &'static str {
        "io.confluent.connect.s3.source.S3SourceConnector"
    }

    fn task_class(&self) -> &'static str {
        "io.confluent.connect.s3.source.S3SourceTask"
    }

    fn config_def(&self) -> ConfigDef {
        SourceConfig::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        // Report nothing for settings that fail `ConfigDef` validation, because the worker reports
        // those.
        let Ok(config) = SourceConfig::declaration().parse(properties) else { return Vec::new() };
        config.bucket.validate(context).err().into_iter().collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let Ok(config) = SourceConfig::declaration().parse(properties) else { return Vec::new() };
        Bucket::check(&config.bucket, context).await.err().into_iter().collect()
    }

    async fn task_configs(
        &self,
        _: &Properties,
        max_tasks: usize,
        _: &Context,
    ) -> Result<Vec<Properties>> {
        let config = |index: usize| {
            Properties::from(
                [(TASK_INDEX, index), (TASK_COUNT, max_tasks)]
                    .map(|(name, value)| (name.to_owned(), value.to_string())),
            )
        };
        Ok((0..max_tasks).map(config).collect())
    }
}

#[async_trait]
impl SourceConnector for S3Source {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let config = SourceConfig::declaration().parse(properties)?;
        Ok(Box::new(Task::start(config, offsets.clone(), context).await?))
    }

    fn supports_exactly_once(&self, _: &Properties) -> bool {
        true
    }

    fn refuses_expired_records(&self, properties: &Properties) -> bool {
        SourceConfig::declaration().parse(properties).is_ok_and(|config| !config.allows_expired)
    }
}
