//! A source of sample records, with the class name, settings and offsets of Confluent's Datagen
//! connector.
//!
//! The module `schema` compiles an Avro schema with `arg.properties` into a generator of binary
//! Avro records. The Avro converter decodes those into Connect values, so types map as they do for
//! an Avro topic.
//!
//! Invariants
//! - A record depends only on the schema, its number and the seed before it, so a restarted task
//!   continues the same sequence.
//! - A schema is refused if its records can exceed a size limit, or if it has a property that is
//!   not implemented.
//!
//! This crate does not reproduce the Java connector's random numbers, so the same seed gives
//! different values.

mod generator;
mod pattern;
mod random;
mod schema;
mod settings;
mod task;

use headwater_connect_data::{ConfigDef, Properties, Result};
use headwater_connector_api::{
    Connector, Context, Problem, SourceConnector, SourceOffsets, SourceTask, async_trait,
};

use settings::{DatagenConfig, Settings};
use task::{TASK_ID, Task};

/// A source connector that generates sample records, compatible with Confluent's
/// `DatagenConnector`.
pub struct DatagenSource;

#[async_trait]
impl Connector for DatagenSource {
    fn class(&self) -> &'static str {
        "io.confluent.kafka.connect.datagen.DatagenConnector"
    }

    fn task_class(&self) -> &'static str {
        "io.confluent.kafka.connect.datagen.DatagenTask"
    }

    fn config_def(&self) -> ConfigDef {
        DatagenConfig::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Settings::parse(properties, context).err().into_iter().collect()
    }

    /// Passes each task its id as a setting, which the Java connector's task requires.
    async fn task_configs(
        &self,
        _: &Properties,
        max_tasks: usize,
        _: &Context,
    ) -> Result<Vec<Properties>> {
        Ok((0..max_tasks).map(|task| [(TASK_ID.to_owned(), task.to_string())].into()).collect())
    }
}

#[async_trait]
impl SourceConnector for DatagenSource {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let settings = Settings::parse(properties, &context)?;
        Ok(Box::new(Task::new(settings, offsets, context)))
    }

    fn supports_exactly_once(&self, _: &Properties) -> bool {
        true
    }
}

#[cfg(test)]
mod tests;
