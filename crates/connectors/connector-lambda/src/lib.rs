//! A sink that invokes an AWS Lambda function with batches of records, with Confluent's class name,
//! settings and payload.
//!
//! The `task` module splits records into batches by count and size. The `function` module invokes
//! Lambda with one batch and classifies the response.
//!
//! Invariants:
//! - Delivery is at least once, and in order within a partition. A task has one invocation in
//!   flight.
//! - A function's failure, which Lambda reports with status 200, is never taken for success. The
//!   batch is halved until the failing record is alone, so only that record is skipped or
//!   dead-lettered.
//! - Throttling and outages are retried, and never make a record bad.
//!
//! AWS credentials and TLS are handled by `headwater-aws`, not by this crate.

mod function;
mod settings;
mod task;

use headwater_connect_data::{ConfigDef, Properties, Result};
use headwater_connector_api::{Connector, Context, Problem, SinkConnector, SinkTask, async_trait};

use function::Function;
use settings::{FUNCTION_NAME, LambdaConfig};

/// A sink connector that invokes an AWS Lambda function, compatible with Confluent's
/// `AwsLambdaSinkConnector`.
pub struct LambdaSink;

#[async_trait]
impl Connector for LambdaSink {
    fn class(&self) -> &'static str {
        "io.confluent.connect.aws.lambda.AwsLambdaSinkConnector"
    }

    fn task_class(&self) -> &'static str {
        "io.confluent.connect.aws.lambda.AwsLambdaSinkTask"
    }

    fn config_def(&self) -> ConfigDef {
        LambdaConfig::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        // Report nothing for settings that fail `ConfigDef` validation, because the worker reports
        // those.
        let Ok(config) = LambdaConfig::declaration().parse(properties) else { return Vec::new() };
        config
            .aws
            .validate(context)
            .err()
            .into_iter()
            .chain(config.reporter.cluster_warning())
            .collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let checked = async {
            Function::new(&LambdaConfig::declaration().parse(properties)?, context)?.dry_run().await
        };
        let problem =
            |error| Problem::error(FUNCTION_NAME, format!("Check {FUNCTION_NAME}: {error}"));
        checked.await.err().map(problem).into_iter().collect()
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
impl SinkConnector for LambdaSink {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        task::start(&LambdaConfig::declaration().parse(properties)?, context)
    }
}
