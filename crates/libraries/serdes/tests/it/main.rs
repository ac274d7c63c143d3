//! Integration tests of the serializers and deserializers against an in-process Schema Registry and
//! broker.

#![allow(clippy::unwrap_used)]

mod client;
#[cfg(all(feature = "avro", feature = "json", feature = "protobuf"))]
mod typed;

use headwater_host::{Host, Options};
use headwater_registry::REGISTRY;
use headwater_serdes::RegistryClient;
use headwater_test_broker::TestBroker;

struct Cluster {
    host: Host,
    _broker: TestBroker,
}

impl Cluster {
    fn start() -> Self {
        Self::start_with(|options| options)
    }

    fn start_with(adjust: impl FnOnce(Options) -> Options) -> Self {
        let broker = TestBroker::start().unwrap();
        let options = Options::new(broker.bootstrap_servers())
            .set("headwater.services.listener", "127.0.0.1:0")
            .set("headwater.registry.kafkagroup.heartbeat.interval.ms", "100");
        Self { host: Host::open(&[&REGISTRY], &adjust(options)).unwrap(), _broker: broker }
    }

    fn url(&self) -> String {
        format!("{}/registry", self.host.url())
    }

    fn client(&self) -> RegistryClient {
        RegistryClient::new(&self.url()).unwrap()
    }
}
