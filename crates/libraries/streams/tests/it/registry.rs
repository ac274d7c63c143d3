//! Tests of Avro, JSON Schema and Protobuf in topics and state stores, against a real schema
//! registry.

use headwater_client::Record;
use headwater_client::typed::{AsyncDeserializer, AsyncSerializer, Deserializer, Serializer};
use headwater_host::{Host, Options};
use headwater_registry::REGISTRY;
use headwater_streams::RegistryFormat;
use headwater_streams::prelude::*;
use headwater_streams::serdes::{AvroSerde, JsonSerde, ProtobufSerde, RegistryClient, Version};

use crate::support::*;

#[derive(
    Clone, PartialEq, serde::Serialize, serde::Deserialize, apache_avro::AvroSchema, prost::Message,
)]
struct Order {
    #[prost(int32, tag = "1")]
    count: i32,
}

#[test]
fn avro_works_in_topics_and_stores() {
    sum_orders(|client| AvroSerde::new(client).unwrap());
}

#[test]
fn json_schema_works_in_topics_and_stores() {
    let schema = r#"{"type":"object","properties":{"count":{"type":"integer"}}}"#;
    sum_orders(|client| JsonSerde::with_schema(client, schema).unwrap());
}

#[test]
fn protobuf_works_in_topics_and_stores() {
    let schema = r#"syntax = "proto3"; message Order { int32 count = 1; }"#;
    sum_orders(|client| ProtobufSerde::with_schema(client, schema, "Order").unwrap());
}

fn sum_orders<S>(new_serde: impl Fn(&RegistryClient) -> S)
where
    S: Serializer<Order> + Deserializer<Order> + AsyncSerializer<Order> + AsyncDeserializer<Order>,
    S: Send + Sync + 'static,
{
    let cluster = Cluster::start(&[("orders", 1), ("totals", 1)]);
    let options = Options::new(cluster.broker.bootstrap_servers())
        .set("headwater.services.listener", "127.0.0.1:0");
    let host = Host::open(&[&REGISTRY], &options).unwrap();
    let new_client = || RegistryClient::new(&format!("{}/registry", host.url())).unwrap();
    let serde = new_serde(&new_client());
    let order = |count| serde.serialize("orders", &Order { count }).unwrap();
    let records = [order(2), b"no schema id".to_vec(), order(3)]
        .map(|value| Record::new("orders", value).with_key("tea"));

    // Use a new registry client, whose schema cache is empty.
    let orders =
        Topic::<String, Order>::new("orders", Text, RegistryFormat(new_serde(&new_client())));
    let app = Builder::new("app");
    let totals =
        app.stream(&orders).group_by_key().reduce("totals", |sum, order| sum.count += order.count);
    totals.to(&orders.named("totals"));
    let application =
        cluster.application(app.build().unwrap()).cache_bytes(0).bad_records(BadRecords::Skip);

    let output = tokio::runtime::Runtime::new().unwrap().block_on(async {
        cluster.write(records).await;
        let running = application.start().await.unwrap();
        let totals = running.table::<String, Order>("totals").unwrap();
        eventually(Some(Order { count: 5 }), async || totals.get("tea").await.unwrap()).await;
        assert_eq!(running.metrics().bad_records, 1);
        new_client().version("app-totals-changelog-value", Version::Latest).await.unwrap();
        cluster.read("totals", 2).await
    });
    assert_eq!(
        serde.deserialize("totals", output[1].value.as_deref().unwrap()),
        Ok(Order { count: 5 })
    );
}
