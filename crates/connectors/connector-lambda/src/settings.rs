//! The sink's settings.

use std::time::Duration;

use headwater_aws::{AwsConfig, Service};
use headwater_connect_data::{ConnectError, Result, choices, settings};
use headwater_connector_api::reporter::ReporterConfig;

pub(crate) const FUNCTION_NAME: &str = "aws.lambda.function.name";
pub(crate) const SERVICE: Service = Service {
    name: "lambda",
    region_setting: "aws.lambda.region",
    default_region: None,
    endpoint_setting: "aws.lambda.endpoint.url",
    provider_prefix: "aws.credentials.provider",
    proxy_prefix: "aws.lambda.proxy",
    process_name: "worker",
};

fn check_function_name(name: &str) -> Result<()> {
    let is_valid = name.contains(|character: char| character.is_ascii_alphanumeric())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.:$".contains(&byte));
    if is_valid { Ok(()) } else { Err(ConnectError::config("Not the name or ARN of a function")) }
}

choices! {
    pub(crate) enum InvocationType {
        Sync = "sync",
        Async = "async",
    }
}

choices! {
    pub(crate) enum OnError {
        Fail = "fail",
        Log = "log",
        Ignore = "ignore",
    }
}

settings! {
    pub(crate) struct LambdaConfig {
        .group("Function");
        /// The Lambda function's name or ARN, optionally followed by a colon and a version or
        /// alias.
        function: String = string(FUNCTION_NAME).required().checked_by(check_function_name);
        /// Whether the sink waits for the function's result, or only until Lambda has queued the
        /// event.
        invocation_type: InvocationType = string("aws.lambda.invocation.type").default("sync").high();
        /// The maximum number of records sent in one invocation of the Lambda function.
        batch_size: usize = int("aws.lambda.batch.size").default(20).at_least(1).high();
        /// What happens to a record for which the Lambda function fails: it is reported as a record
        /// error, skipped with a warning, or skipped silently.
        on_error: OnError = string("behavior.on.error").default("fail");
        /// The time limit of an invocation in milliseconds. It should exceed the function's.
        timeout: Duration = int("aws.lambda.socket.timeout").default(50_000).at_least(1).low();
        .define(
            class("record.converter.class")
                .default("io.confluent.connect.aws.lambda.converters.JsonKeyValueConverter")
                .refused(
                    "only the default payload is available; StringConverter passes values as text"
                )
        );
        .ignore(&["confluent.*", "aws.lambda.user.agent"]);
        reporter: ReporterConfig = ReporterConfig::declaration();
        aws: AwsConfig = AwsConfig::declaration(&SERVICE);
    }
}
