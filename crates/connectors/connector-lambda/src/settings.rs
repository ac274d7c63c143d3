//! The sink's settings.

use headwater_aws::Service;
use headwater_connect_data::{ConfigDef, Setting, Validator};
use headwater_connector_api::reporter;

pub(crate) const FUNCTION_NAME: &str = "aws.lambda.function.name";
pub(crate) const INVOCATION_TYPE: &str = "aws.lambda.invocation.type";
pub(crate) const BATCH_SIZE: &str = "aws.lambda.batch.size";
pub(crate) const TIMEOUT: &str = "aws.lambda.socket.timeout";
pub(crate) const ON_ERROR: &str = "behavior.on.error";
pub(crate) const SERVICE: Service = Service {
    name: "lambda",
    region_setting: "aws.lambda.region",
    default_region: None,
    endpoint_setting: "aws.lambda.endpoint.url",
    provider_prefix: "aws.credentials.provider",
    proxy_prefix: "aws.lambda.proxy",
};

pub(crate) fn config_def() -> ConfigDef {
    let function_name = |name: &str| {
        let is_valid = name.contains(|character: char| character.is_ascii_alphanumeric())
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.:$".contains(&byte));
        if is_valid { Ok(()) } else { Err("Not the name or ARN of a function".to_owned()) }
    };
    ConfigDef::new()
        .group("Function")
        .define(
            Setting::string(FUNCTION_NAME)
                .required()
                .validator(Validator::Custom(function_name))
                .doc("The function's name or ARN, with a version or alias after a colon."),
        )
        .define(Setting::string(INVOCATION_TYPE).default("sync").one_of(&["sync", "async"]).high().doc(
            "Whether the sink waits for the function's result, or only until Lambda has queued the event.",
        ))
        .define(Setting::int(BATCH_SIZE).default(20).at_least(1).high().doc("The most records of one invocation."))
        .define(Setting::string(ON_ERROR).default("fail").one_of(&["fail", "log", "ignore"]).doc(
            "Whether a record that the function fails on is a bad record, or is skipped with or without a warning.",
        ))
        .define(
            Setting::int(TIMEOUT)
                .default(50_000)
                .at_least(1)
                .low()
                .doc("The time limit of an invocation in milliseconds. It should exceed the function's."),
        )
        .define(
            Setting::class("record.converter.class")
                .default("io.confluent.connect.aws.lambda.converters.JsonKeyValueConverter")
                .refused("only the default payload is available; StringConverter passes values as text"),
        )
        .ignore(&["confluent.*", "aws.lambda.user.agent"])
        .embed("", reporter::config_def())
        .embed("", SERVICE.config_def())
}
