//! Tests the Connect converters against a running schema registry. Test records are encoded and
//! verified with `headwater-schema`'s codecs, which other tests compare with Confluent's
//! serializers.

#![allow(clippy::unwrap_used)]

mod reading;
mod writing;

use headwater_connect_data::{Defaults, Properties, Result, SchemaAndValue, json};
use headwater_host::{Host, Options};
use headwater_registry::REGISTRY;
use headwater_registry_converters::RegistryConverter;
use headwater_serdes::{RegistryClient, block_on};
use headwater_test_broker::TestBroker;

struct Registry {
    client: RegistryClient,
    url: String,
    _host: Host,
    _broker: TestBroker,
}

impl Registry {
    fn start() -> Self {
        let broker = TestBroker::start().unwrap();
        let options = Options::new(broker.bootstrap_servers())
            .set("headwater.services.listener", "127.0.0.1:0")
            .set("headwater.registry.kafkagroup.heartbeat.interval.ms", "100");
        let host = Host::open(&[&REGISTRY], &options).unwrap();
        let url = format!("{}/registry", host.url());
        Self { client: RegistryClient::new(&url).unwrap(), url, _host: host, _broker: broker }
    }

    fn converter(&self, class: &str, settings: &[(&str, &str)]) -> RegistryConverter {
        converter(&self.url, class, settings)
    }
}

fn converter(url: &str, class: &str, settings: &[(&str, &str)]) -> RegistryConverter {
    let settings = settings.iter().copied().chain([("schema.registry.url", url)]);
    let settings: Properties =
        settings.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    headwater_registry_converters::find(class).unwrap().create(&settings, false).unwrap()
}

fn write(converter: &mut RegistryConverter, topic: &str, data: &SchemaAndValue) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    block_on(converter.serialize(topic, data, &mut bytes)).map(|_| bytes)
}

fn read(converter: &mut RegistryConverter, bytes: &[u8]) -> Result<SchemaAndValue> {
    block_on(converter.deserialize("t", Some(bytes), None))
}

const EXACT: json::Options = json::Options { defaults: Defaults::Never, numeric_decimals: true };

/// Serializes a Connect value as JSON, which also validates it against its schema.
fn as_json(data: &SchemaAndValue) -> String {
    let mut text = Vec::new();
    json::write(&mut text, data.schema.as_ref(), &data.value, EXACT).unwrap();
    String::from_utf8(text).unwrap()
}
