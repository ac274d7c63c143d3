//! A sink that writes records to Redis as strings, hashes, JSON or stream entries, with the class
//! name and settings of Redis's own connector.
//!
//! The `settings` module parses the configuration, `commands` converts a record to Redis commands,
//! and `task` sends all commands of one `put` call in one pipeline.
//!
//! Invariants
//! - Records are durable after Redis, and `redis.wait.replicas` replicas, have acknowledged every
//!   command.
//! - Only a key of the wrong type makes the server's error a bad record. A server that is loading,
//!   full or read-only is an outage.
//!
//! Out of scope for this crate: Redis Cluster, Sentinel, and the durability of Redis's writes,
//! about which it only warns.

mod commands;
mod extra_fields;
mod settings;
mod task;
#[cfg(test)]
mod tests;

use std::time::Duration;

use headwater_connect_data::{ConfigDef, Properties, Result};
use headwater_connector_api::{Connector, Context, Problem, SinkConnector, SinkTask, async_trait};

use settings::{RedisConfig, Settings};
use task::Task;

/// The longest that a validation waits for the server.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// A sink connector that writes records to Redis, compatible with Redis's `RedisSinkConnector`.
pub struct RedisSink;

#[async_trait]
impl Connector for RedisSink {
    fn class(&self) -> &'static str {
        "com.redis.kafka.connect.RedisSinkConnector"
    }

    fn task_class(&self) -> &'static str {
        "com.redis.kafka.connect.sink.RedisSinkTask"
    }

    fn config_def(&self) -> ConfigDef {
        RedisConfig::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Settings::parse(properties, context).err().into_iter().collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let settings = match Settings::parse(properties, context) {
            Ok(settings) => Settings { timeout: CHECK_TIMEOUT, ..settings },
            Err(problem) => return vec![problem],
        };
        let setting = &settings.address_setting.clone();
        match Task::start(settings, context.clone()).await {
            Ok(mut task) => Vec::from_iter(
                task.durability_warning().await.map(|it| Problem::warning(setting, it)),
            ),
            Err(error) => vec![Problem::error(setting, format!("Check {setting}: {error}"))],
        }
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
impl SinkConnector for RedisSink {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        let settings = Settings::parse(properties, &context)?;
        Ok(Box::new(Task::start(settings, context).await?))
    }
}
