//! Which nodes may register, by the software that they name.

use std::sync::Arc;

use headwater_base::{ErrorCode, NodeId, Uuid};
use headwater_controller::features;
use headwater_protocol::messages::api_versions_request::ApiVersionsRequest;
use headwater_protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use headwater_protocol::messages::broker_registration_request::{
    BrokerRegistrationRequest, Feature,
};
use headwater_protocol::messages::controller_registration_request::ControllerRegistrationRequest;

use super::creation;
use super::node::{Client, with_node};
use super::requests::message;
use crate::api::Scope;
use crate::authorizer::Authorizer;
use crate::broker::Broker;

async fn connect(broker: &Arc<Broker>, scope: Scope, name: &str, version: &str) -> Client {
    let client = Client::new(broker, scope, Authorizer::AllowAll);
    let request = message!(ApiVersionsRequest {
        client_software_name: name.to_owned(),
        client_software_version: version.to_owned(),
    });
    assert_eq!(client.ask(4, &request).await.error_code, 0);
    client
}

fn registration(broker: &Broker, broker_id: i32) -> BrokerRegistrationRequest {
    let features = features::stated().map(|(name, range)| Feature {
        name: name.to_owned(),
        min_supported_version: range.min,
        max_supported_version: range.max,
    });
    message!(BrokerRegistrationRequest {
        broker_id,
        cluster_id: broker.cluster_id.clone(),
        incarnation_id: Uuid::from_random(1, broker_id.unsigned_abs().into()),
        features: features.collect(),
        log_dirs: vec![Uuid::from_random(2, broker_id.unsigned_abs().into())],
    })
}

#[test]
fn only_a_headwater_node_before_the_oldest_release_cannot_register() {
    with_node(|broker| async move {
        let nodes = [
            ("headwater", "0.1.0", true),
            ("headwater", "0.4.0", true),
            ("headwater", "0.5.0", false),
            ("headwater", "0.10.0", false),
            ("headwater", "1.0.0", false),
            ("headwater", env!("CARGO_PKG_VERSION"), false),
            ("apache-kafka-java", "4.3.1", false),
            ("apache-kafka-java", "0.4.0", false),
        ];
        for (id, (name, release, is_refused)) in (2..).zip(nodes) {
            let node = connect(&broker, Scope::Controller, name, release).await;
            let code = if is_refused { ErrorCode::InvalidRegistration.code() } else { 0 };

            let response = node.ask(4, &registration(&broker, id)).await;
            assert_eq!(response.error_code, code, "{name} {release}");
            broker.quorum.published().await;
            assert_eq!(broker.image().cluster.broker(NodeId(id)).is_none(), is_refused);

            let request = message!(ControllerRegistrationRequest { controller_id: id });
            let response = node.ask(0, &request).await;
            assert_eq!(response.error_code, code, "{name} {release}");
            if is_refused {
                let expected = format!(
                    "Node {id} runs Headwater {release}, and rolling upgrades begin at 0.5.0. \
                     Upgrade it to 0.5.0 first."
                );
                assert_eq!(response.error_message, Some(expected));
            }
        }
    });
}

#[test]
fn an_old_client_and_an_old_broker_that_is_registered_are_served() {
    with_node(|broker| async move {
        let client = connect(&broker, Scope::Broker, "headwater", "0.2.0").await;
        assert_eq!(client.ask(7, &creation("orders")).await.topics[0].error_code, 0);

        let unnamed = Client::new(&broker, Scope::Controller, Authorizer::AllowAll);
        let broker_epoch = unnamed.ask(4, &registration(&broker, 2)).await.broker_epoch;
        let running = connect(&broker, Scope::Controller, "headwater", "0.4.0").await;
        let heartbeat = message!(BrokerHeartbeatRequest { broker_id: 2, broker_epoch });
        assert_eq!(running.ask(1, &heartbeat).await.error_code, 0);
    });
}
