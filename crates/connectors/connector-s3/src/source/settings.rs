//! The source's settings.

use std::time::Duration;

use headwater_connect_data::{choices, settings};
use regex::Regex;

use crate::bucket::{BucketConfig, PATH_STYLE_ALIAS};

pub(super) const SINK_NAME: &str = "sink.name";
pub(super) const TASK_INDEX: &str = "task.index";
pub(super) const TASK_COUNT: &str = "task.count";
const RESTORES_ONLY: &str = "the source restores only what Headwater's S3 sink wrote";

choices! {
    pub(super) enum OnError {
        Fail = "fail",
        Log = "log",
        Ignore = "ignore",
    }
}

settings! {
    pub(super) struct SourceConfig {
        bucket: BucketConfig = BucketConfig::declaration();
        .group("Restore");
        /// The topics to restore; by default all.
        topics: Vec<Regex> = list("topic.include.list");
        /// The sink connector whose files are restored; by default all.
        sink_name: Option<String> = string(SINK_NAME);
        /// How often the bucket is listed for new commits.
        poll_interval: Duration = long("s3.poll.interval.ms").default(60_000).at_least(1);
        /// What happens if a file is missing or damaged: either the task fails, or it skips the
        /// remaining records that the sink committed together with that file.
        on_error: OnError = string("behavior.on.error").default("fail");
        /// Whether records are restored although their topic's retention deletes them at once.
        /// Otherwise the task fails before the first one.
        allows_expired: bool = boolean("headwater.allow.expired").default(false).low();
        task_index: Option<i64> = external(TASK_INDEX);
        task_count: Option<i64> = external(TASK_COUNT);
        .define(
            boolean(PATH_STYLE_ALIAS).low().doc("Another name of s3.path.style.access.enabled.")
        );
        .only("mode", "RESTORE_BACKUP", RESTORES_ONLY);
        .refuse(&["topic.regex.list", "value.schema"], RESTORES_ONLY);
        .define(
            long("file.discovery.starting.timestamp").default(0).refused("set the offsets instead")
        );
        .define(boolean("file.metadata.headers.enable").default(false).refused(RESTORES_ONLY));
        // Ignore the format and partitioner settings, because the sink's commit objects list the
        // files and their formats.
        .ignore(&["format.*", "partitioner.class", "partition.field.name", "path.format", "csv.*"]);
        .ignore(&["record.batch.max.size", "task.batch.size", "schema.cache.size", "bucket.*"]);
    }
}
