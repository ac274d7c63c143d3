//! Consumer and producer configurations for tools, with the errors that the Java clients'
//! constructors throw.

use headwater_client::Error;
use headwater_client::ErrorReason;
use headwater_client::config::{Loaded, Properties, Role};
use headwater_client::consumer::ConsumerConfig;
use headwater_client::producer::ProducerConfig;
use headwater_client::share::ShareConsumerConfig;

use crate::cluster::config_exception;
use crate::console::Thrown;

/// The defaults of Java's consumer where the Rust consumer behaves differently.
const JAVA_CONSUMER_DEFAULTS: [(&str, &str); 2] =
    [("auto.offset.reset", "latest"), ("isolation.level", "read_uncommitted")];

/// Parses and validates consumer properties, reporting errors as Java's `KafkaConsumer` does.
pub fn consumer_config(properties: &Properties) -> Result<ConsumerConfig, Thrown> {
    Loaded::parse(Role::Consumer, properties)?;
    check_servers(properties)?;

    let mut with_defaults = headwater_client::config::properties(JAVA_CONSUMER_DEFAULTS);
    with_defaults.extend(properties.clone());
    match ConsumerConfig::from_properties(&with_defaults) {
        Ok((config, _)) => Ok(config),
        Err(error) if is_validation_error(&error) => Err(error.into()),
        // Wrap errors other than validation errors in an outer exception, as the constructor of
        // Kafka's consumer does.
        Err(error) => Err(failed("consumer", &error)),
    }
}

/// The configuration of a share consumer (`KafkaShareConsumer`).
pub fn share_consumer_config(properties: &Properties) -> Result<ShareConsumerConfig, Thrown> {
    Loaded::parse(Role::Consumer, properties)?;
    check_servers(properties)?;
    match ShareConsumerConfig::from_properties(properties) {
        Ok((config, _)) => Ok(config),
        Err(error) if is_validation_error(&error) => Err(error.into()),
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
        Err(error) if is_validation_error(&error) => Err(error.into()),
        Err(error) => Err(failed("producer", &error)),
    }
}

/// Checks that `bootstrap.servers` is a non-empty list without empty entries
/// (`ConfigDef.ValidList`).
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
fn is_validation_error(error: &Error) -> bool {
    error.reason() == Some(&ErrorReason::InvalidSetting)
}

fn failed(client: &str, error: &Error) -> Thrown {
    let message = format!("Failed to construct kafka {client}");
    Thrown::new("org.apache.kafka.common.KafkaException", message)
        .caused_by(&config_exception(error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_errors_of_client_construction_are_wrapped() {
        type Check = fn(&Properties) -> Option<Thrown>;
        let consumer: Check = |given| consumer_config(given).err();
        let share: Check = |given| share_consumer_config(given).err();
        let producer: Check = |given| producer_config(given).err();
        for (check, settings, class) in [
            (consumer, "auto.offset.reset=x", "ConfigException"),
            (consumer, "enable.auto.commit=true", "ConfigException"),
            (consumer, "group.remote.assignor=range", "ConfigException"),
            (consumer, "bootstrap.servers=no-port", "KafkaException"),
            (share, "auto.offset.reset=latest", "ConfigException"),
            (share, "group.id=g;share.acquire.mode=x", "ConfigException"),
            (share, "client.id=no-group", "KafkaException"),
            (producer, "enable.idempotence=true;acks=1", "ConfigException"),
            (producer, "partitioner.class=it cannot be set here", "KafkaException"),
        ] {
            let pairs = settings.split(';').filter_map(|pair| pair.split_once('='));
            let given = headwater_client::config::properties(
                [("bootstrap.servers", "a:1")].into_iter().chain(pairs),
            );
            let thrown = check(&given).expect(settings);
            assert_eq!(thrown.class.rsplit('.').next(), Some(class), "{settings}");
        }
    }
}
