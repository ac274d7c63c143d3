//! The sink: `partitioner` chooses a record's directory, `batch` buffers it, `task` decides when to
//! commit, and `writer` commits.

mod batch;
mod partitioner;
mod repair;
mod replay;
mod settings;
mod task;
mod writer;

use headwater_connect_data::{ConfigDef, Properties, Result};
use headwater_connector_api::{Connector, Context, Problem, SinkConnector, SinkTask, async_trait};
use object_store::aws::Checksum;

use crate::bucket::{Bucket, PATH_STYLE_ALIAS};
use settings::{Settings, SinkConfig};
use task::Task;

/// A sink connector that writes topics to S3, compatible with Confluent's `S3SinkConnector`.
pub struct S3Sink;

#[async_trait]
impl Connector for S3Sink {
    fn class(&self) -> &'static str {
        "io.confluent.connect.s3.S3SinkConnector"
    }

    fn task_class(&self) -> &'static str {
        "io.confluent.connect.s3.S3SinkTask"
    }

    fn config_def(&self) -> ConfigDef {
        SinkConfig::declaration().config_def()
    }

    fn passes_on(&self, setting: &str) -> bool {
        setting == PATH_STYLE_ALIAS
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        // Report nothing for settings that fail `ConfigDef` validation, because the worker reports
        // those.
        let Ok(config) = SinkConfig::declaration().parse(properties) else { return Vec::new() };
        [config.bucket.validate(context).err(), Settings::new(&config).err()]
            .into_iter()
            .flatten()
            .collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let Ok(config) = SinkConfig::declaration().parse(properties) else { return Vec::new() };
        Bucket::check(&config.bucket, context).await.err().into_iter().collect()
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
impl SinkConnector for S3Sink {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        let config = SinkConfig::declaration().parse(properties)?;
        let settings = Settings::new(&config)?;
        let bucket =
            Bucket::new(&config.bucket, config.sends_digest.then_some(Checksum::SHA256), &context)?;
        // Check the bucket first, so that the task does not join its consumer group during an S3
        // outage.
        bucket.list(&settings.topics_dir, 1, None).await?;
        Ok(Box::new(Task::new(bucket, settings, context)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_alias_of_path_style_access_may_have_any_value() {
        let settings = [
            ("s3.bucket.name", "bucket"),
            ("format.class", "io.confluent.connect.s3.format.json.JsonFormat"),
            ("flush.size", "1"),
            (PATH_STYLE_ALIAS, "no"),
        ];
        let properties =
            Properties::from(settings.map(|(name, value)| (name.to_owned(), value.to_owned())));
        SinkConfig::declaration().parse(&properties).expect("valid settings");
    }
}
