//! MongoDB's sink connector: each record becomes one write.

mod cdc;
mod definition;
mod documents;
mod ids;
mod key_forms;
mod processors;
mod projection;
mod settings;
mod task;
#[cfg(test)]
mod tests;
mod write;

use headwater_connect_data::{ConfigDef, Properties, Result};
use headwater_connector_api::{Connector, Context, Problem, SinkConnector, SinkTask, async_trait};

use settings::Settings;
use task::Task;

/// A sink connector that writes records to MongoDB, compatible with MongoDB's `MongoSinkConnector`.
pub struct MongoSink;

#[async_trait]
impl Connector for MongoSink {
    fn class(&self) -> &'static str {
        "com.mongodb.kafka.connect.MongoSinkConnector"
    }

    fn task_class(&self) -> &'static str {
        "com.mongodb.kafka.connect.sink.MongoSinkTask"
    }

    fn config_def(&self) -> ConfigDef {
        definition::SinkConfig::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Settings::parse(properties, context).err().into_iter().collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        match Settings::parse(properties, context) {
            Ok(settings) => settings.deployment.check(async |_| Ok(())).await,
            Err(problem) => vec![problem],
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
impl SinkConnector for MongoSink {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        let settings = Settings::parse(properties, &context)?;
        Ok(Box::new(Task::start(settings, context).await?))
    }
}
