//! Consumer and producer configurations for tools, with the errors that the Java clients' constructors throw.

use headwater_client::Error;
use headwater_client::config::{Loaded, Properties, Role};
use headwater_client::consumer::ConsumerConfig;
use headwater_client::producer::ProducerConfig;
use headwater_client::share::ShareConsumerConfig;

use crate::cluster::config_exception;
use crate::console::Thrown;

/// The configuration of a consumer (`KafkaConsumer`).
pub fn consumer_config(properties: &Properties) -> Result<ConsumerConfig, Thrown> {
    Loaded::parse(Role::Consumer, properties)?;
    check_servers(properties)?;
    match ConsumerConfig::from_properties(properties) {
        Ok((config, _)) => Ok(config),
        Err(error) if is_of_values(&error) => Err(error.into()),
        // Kafka wraps errors found during client construction in another exception.
        Err(error) => Err(failed("consumer", &error)),
    }
}

/// The configuration of a share consumer (`KafkaShareConsumer`).
pub fn share_consumer_config(properties: &Properties) -> Result<ShareConsumerConfig, Thrown> {
    Loaded::parse(Role::Consumer, properties)?;
    check_servers(properties)?;
    match ShareConsumerConfig::from_properties(properties) {
        Ok((config, _)) => Ok(config),
        Err(error) if is_of_values(&error) => Err(error.into()),
        Err(error) => {
            let failed = Thrown::new(
                "org.apache.kafka.common.KafkaException",
                "Failed to construct Kafka share consumer",
            );
            Err(failed.caused_by(&config_exception(&error)))
        }
    }
}

/// The configuration of a producer (`KafkaProducer`).
pub fn producer_config(properties: &Properties) -> Result<ProducerConfig, Thrown> {
    Loaded::parse(Role::Producer, properties)?;
    check_servers(properties)?;
    match ProducerConfig::from_properties(properties) {
        Ok((config, _)) => Ok(config),
        Err(error) if is_of_values(&error) => Err(error.into()),
        Err(error) => Err(failed("producer", &error)),
    }
}

/// Checks that `bootstrap.servers` is a non-empty list without empty entries (`ConfigDef.ValidList`).
fn check_servers(properties: &Properties) -> Result<(), Thrown> {
    let text = properties.get("bootstrap.servers").map(|text| text.trim()).unwrap_or_default();
    let fault = if text.is_empty() {
        "must not be empty. Valid values include: any non-empty value"
    } else if text.split(',').any(|server| server.trim().is_empty()) {
        "values must not be empty."
    } else {
        return Ok(());
    };
    let message = format!("Configuration 'bootstrap.servers' {fault}");
    Err(Thrown::new("org.apache.kafka.common.config.ConfigException", message))
}

/// Whether Kafka raises the error during configuration validation, before it constructs the client.
fn is_of_values(error: &Error) -> bool {
    let message = error.message();
    message.starts_with("Invalid value ")
        || message.starts_with("Must set ")
        || message.contains(" cannot be set ")
}

fn failed(client: &str, error: &Error) -> Thrown {
    let message = format!("Failed to construct kafka {client}");
    Thrown::new("org.apache.kafka.common.KafkaException", message).caused_by(&config_exception(error))
}
