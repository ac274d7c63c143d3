//! The source: `task` follows the commit logs, and `records` reads the files of one commit in their original order.

mod records;
mod task;

use headwater_connect_data::{ConfigDef, Properties, Result, Setting, Validator};
use headwater_connector_api::{
    Connector, Context, Problem, SourceConnector, SourceOffsets, SourceTask, async_trait,
};

use crate::bucket::{self, Bucket};
use task::Task;

const SINK_NAME: &str = "sink.name";
const TOPICS: &str = "topic.include.list";
/// In task configurations only.
const TASK_INDEX: &str = "task.index";
const TASK_COUNT: &str = "task.count";

/// Confluent's `S3SourceConnector` in its mode `RESTORE_BACKUP`, for what [`crate::S3Sink`] wrote.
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
        let restores_only = "the source restores only what Headwater's S3 sink wrote";
        bucket::config_def()
            .group("Restore")
            .define(
                Setting::list(TOPICS)
                    .validator(Validator::Regex)
                    .doc("The topics to restore; by default all."),
            )
            .define(
                Setting::string(SINK_NAME)
                    .doc("The sink connector whose files are restored; by default all."),
            )
            .define(
                Setting::long("s3.poll.interval.ms")
                    .default(60_000)
                    .at_least(1)
                    .doc("How often the bucket is listed for new commits."),
            )
            .define(
                Setting::string("behavior.on.error").default("fail").one_of(&["fail", "log", "ignore"]).doc(
                    "Whether a missing or damaged file fails the task, or the rest of its commit is skipped.",
                ),
            )
            .define(
                Setting::boolean("s3.path.style.access")
                    .low()
                    .doc("Another name of s3.path.style.access.enabled."),
            )
            .define(Setting::string("mode").default("RESTORE_BACKUP").refused(restores_only))
            .refuse(&["topic.regex.list", "value.schema"], restores_only)
            .define(
                Setting::long("file.discovery.starting.timestamp")
                    .default(0)
                    .refused("set the offsets instead"),
            )
            .define(Setting::boolean("file.metadata.headers.enable").default(false).refused(restores_only))
            // The commits say which files exist, and their formats.
            .ignore(&["format.*", "partitioner.class", "partition.field.name", "path.format", "csv.*"])
            .ignore(&["record.batch.max.size", "task.batch.size", "schema.cache.size", "bucket.*"])
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        // The worker reports what the definitions refuse.
        let Ok(config) = self.config_def().parse(properties) else { return Vec::new() };
        bucket::validate(&config, context).err().into_iter().collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let Ok(config) = self.config_def().parse(properties) else { return Vec::new() };
        Bucket::check(&config, context).await.err().into_iter().collect()
    }

    async fn task_configs(&self, _: &Properties, max_tasks: usize, _: &Context) -> Result<Vec<Properties>> {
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
        let config = self.config_def().parse(properties)?;
        Ok(Box::new(Task::start(config, offsets.clone(), context).await?))
    }

    fn supports_exactly_once(&self, _: &Properties) -> bool {
        true
    }
}
