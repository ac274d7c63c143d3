//! SASL authentication, message by message. `conformance/oracles/logins` tests real clients.

use headwater_base::ErrorCode;
use headwater_protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_protocol::messages::sasl_authenticate_request::SaslAuthenticateRequest;
use headwater_protocol::messages::sasl_authenticate_response::SaslAuthenticateResponse;
use headwater_protocol::messages::sasl_handshake_request::SaslHandshakeRequest;
use headwater_protocol::messages::sasl_handshake_response::SaslHandshakeResponse;
use headwater_runtime::TaskHandle;

use super::*;
use crate::api::tests::node::{config_with, with_node_of};
use crate::connection::authentication::LOGIN_TIME;

const USERS: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required \
                     user_alice=secret user_bob=b;";

const UNSECURED: &str = "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";

/// A client of a SASL listener.
struct Client {
    broker: Arc<Broker>,
    stream: Stream,
    ended: TaskHandle<Ended>,
}

/// Runs a test with an unauthenticated client. Sessions last 20 seconds.
fn with_client<F: Future<Output = ()> + 'static>(test: impl FnOnce(Client) -> F + 'static) {
    with_client_of("PLAIN", test);
}

fn with_client_of<F: Future<Output = ()> + 'static>(
    mechanism: &str,
    test: impl FnOnce(Client) -> F + 'static,
) {
    let config = config_with(&[
        ("listener.name.login.oauthbearer.sasl.server.callback.handler.class", UNSECURED),
        ("listeners", "PLAINTEXT://node:9092,CONTROLLER://node:9093,LOGIN://node:9094"),
        (
            "listener.security.protocol.map",
            "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOGIN:SASL_PLAINTEXT",
        ),
        ("listener.name.login.sasl.enabled.mechanisms", mechanism),
        ("listener.name.login.plain.sasl.jaas.config", USERS),
        ("connections.max.reauth.ms", "20000"),
    ]);
    with_node_of(config, |broker| async move {
        let (mut connection, stream) = connect(&broker, "LOGIN").await;
        let ended = broker.runtime.spawn_local("connection", async move { connection.run().await });
        test(Client { broker, stream, ended }).await;
    });
}

impl Client {
    async fn ask<R: Request>(&self, version: i16, request: &R) -> R::Response {
        self.stream.write_all(&frame(version, request)).await.expect("sent");
        message::<R>(version, &self.bytes().await)
    }

    async fn bytes(&self) -> Vec<u8> {
        body(&self.stream).await
    }

    async fn choose(&self, version: i16, mechanism: &str) -> SaslHandshakeResponse {
        self.ask(version, &SaslHandshakeRequest { mechanism: mechanism.to_owned() }).await
    }

    async fn log_in(&self, message: &str) -> SaslAuthenticateResponse {
        self.ask(2, &SaslAuthenticateRequest { auth_bytes: message.as_bytes().to_vec() }).await
    }

    /// Authenticates with a token that expires after `life_ms`.
    async fn show_token(&self, life_ms: i64) -> SaslAuthenticateResponse {
        self.choose(1, "OAUTHBEARER").await;
        let expires = (self.broker.runtime.wall_clock_ms() + life_ms) as f64 / 1_000.0;
        let parts =
            [r#"{"alg":"none"}"#.to_owned(), format!(r#"{{"sub":"alice","exp":{expires}}}"#)];
        let [header, claims] =
            parts.map(|part| headwater_security::base64::encode_url(part.as_bytes()));
        self.log_in(&format!("n,,\x01auth=Bearer {header}.{claims}.\x01\x01")).await
    }

    async fn metadata(&self) -> MetadataResponse {
        self.ask(1, &MetadataRequest::default()).await
    }

    /// Why the node closed the connection.
    async fn refused(self) -> String {
        match self.ended.await {
            Ok(Ended::Refused(why)) => why,
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn p10_only_api_versions_is_served_before_authentication() {
    with_client(|client| async move {
        client.ask(0, &ApiVersionsRequest::default()).await;
        client.stream.write_all(&frame(1, &MetadataRequest::default())).await.expect("sent");
        assert_eq!(client.refused().await, "Metadata before authentication");
    });
}

#[test]
fn api_versions_is_rejected_after_the_sasl_handshake() {
    with_client(|client| async move {
        client.choose(1, "PLAIN").await;
        let answer = client.ask(0, &ApiVersionsRequest::default()).await;
        assert_eq!(answer.error_code, ErrorCode::IllegalSaslState.code());
        assert_eq!(client.refused().await, "ApiVersions during authentication");
    });
}

#[test]
fn a_client_with_the_correct_password_is_served() {
    with_client(|client| async move {
        assert_eq!(client.choose(1, "PLAIN").await.mechanisms, ["PLAIN"]);
        let answer = client.log_in("\0alice\0secret").await;
        assert_eq!((answer.error_code, answer.session_lifetime_ms), (0, 20_000));
        assert_eq!(client.metadata().await.brokers.len(), 1);
        let again = client.log_in("\0alice\0secret").await;
        assert_eq!(again.error_code, ErrorCode::IllegalSaslState.code());
    });
}

#[test]
fn a_failed_authentication_gets_only_a_delayed_error() {
    with_client(|client| async move {
        client.choose(1, "PLAIN").await;
        let before = client.broker.runtime.now();
        let answer = client.log_in("\0alice\0wrong").await;
        assert!(client.broker.runtime.now().since(before) >= Duration::from_millis(100));
        assert_eq!(answer.error_code, ErrorCode::SaslAuthenticationFailed.code());
        let message = "Authentication failed: Invalid username or password";
        assert_eq!(answer.error_message.as_deref(), Some(message));
        assert_eq!(client.refused().await, format!("{message} (user \"alice\")"));
    });
    with_client(|client| async move {
        let answer = client.choose(1, "GSSAPI").await;
        assert_eq!(answer.error_code, ErrorCode::UnsupportedSaslMechanism.code());
        assert_eq!(answer.mechanisms, ["PLAIN"]);
        assert_eq!(client.refused().await, "Unsupported SASL mechanism \"GSSAPI\"");
    });
}

#[test]
fn old_clients_authenticate_with_raw_sasl_messages() {
    with_client(|client| async move {
        client.choose(0, "PLAIN").await;
        let message = b"\0alice\0secret";
        let length = u32::try_from(message.len()).expect("short").to_be_bytes();
        client.stream.write_all(&[&length[..], message].concat()).await.expect("sent");
        assert_eq!(client.bytes().await, b"");
        assert_eq!(client.metadata().await.brokers.len(), 1);
    });
}

#[test]
fn p2_an_unauthenticated_client_has_a_deadline_and_a_size_limit() {
    with_client(|client| async move {
        client.choose(1, "PLAIN").await;
        let before = client.broker.runtime.now();
        let runtime = client.broker.runtime.clone();
        assert_eq!(client.refused().await, "no authentication within 60 s");
        // Allow a small tolerance, because a simulated timer can be 0.1 ms late.
        assert!(runtime.now().since(before).abs_diff(LOGIN_TIME).as_micros() < 1_000);
    });
    with_client(|client| async move {
        client.stream.write_all(&65_533_u32.to_be_bytes()).await.expect("sent");
        let why = client.refused().await;
        assert_eq!(why, "a frame of 65533 bytes is announced; from 1 to 65532 are served here");
    });
}

#[test]
fn p2_an_unauthenticated_client_has_one_request_in_flight() {
    let config = config_with(&[
        ("listeners", "PLAINTEXT://node:9092,CONTROLLER://node:9093,LOGIN://node:9094"),
        (
            "listener.security.protocol.map",
            "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOGIN:SASL_PLAINTEXT",
        ),
        ("sasl.enabled.mechanisms", "SCRAM-SHA-256"),
    ]);
    with_node_of(config, |broker| async move {
        for (listener, under_way) in [("LOGIN", 1), ("PLAINTEXT", 4)] {
            let (mut connection, client) = connect(&broker, listener).await;
            let now = broker.runtime.now();
            let request =
                ResponseEncoder { key: ApiKey::ApiVersions, version: 0, correlation_id: 6 };
            let timings =
                RequestTimings { read: now, started: now, handled: now, ready: now, queued: now };
            let answer = Pending::Waiting(Box::pin(std::future::pending()));
            connection.responses.push(Slot { request, timings, metered: None, answer });
            client
                .write_all(&frame(0, &ApiVersionsRequest::default()).repeat(3))
                .await
                .expect("sent");
            let ended = broker.runtime.timeout(Duration::from_secs(1), connection.run()).await;
            assert!(ended.is_err(), "{listener}: {ended:?}");
            assert_eq!(connection.responses.len(), under_way, "{listener}");
        }
    });
}

#[test]
fn a_session_ends_unless_the_same_user_reauthenticates() {
    with_client(|client| async move {
        client.choose(1, "PLAIN").await;
        client.log_in("\0alice\0secret").await;
        let runtime = client.broker.runtime.clone();
        runtime.sleep(Duration::from_secs(19)).await;
        client.choose(1, "PLAIN").await;
        assert_eq!(client.log_in("\0alice\0secret").await.error_code, 0);
        runtime.sleep(Duration::from_secs(19)).await;
        assert_eq!(client.metadata().await.brokers.len(), 1);
        client.choose(1, "PLAIN").await;
        let other = client.log_in("\0bob\0b").await;
        assert_eq!(
            other.error_message.as_deref(),
            Some("Cannot change principals during re-authentication from User.alice: User.bob")
        );
    });
    with_client(|client| async move {
        client.choose(1, "PLAIN").await;
        client.log_in("\0alice\0secret").await;
        client.broker.runtime.sleep(Duration::from_secs(21)).await;
        client.stream.write_all(&frame(1, &MetadataRequest::default())).await.expect("sent");
        assert_eq!(client.refused().await, "the SASL session expired without re-authentication");
    });
}

#[test]
fn a_session_expires_with_its_token_and_can_be_renewed_at_once() {
    with_client_of("OAUTHBEARER", |client| async move {
        assert_eq!(client.show_token(60_000).await.session_lifetime_ms, 20_000);
        assert!((4_900..=5_000).contains(&client.show_token(5_000).await.session_lifetime_ms));
        assert_eq!(client.metadata().await.brokers.len(), 1);
        client.broker.runtime.sleep(Duration::from_secs(5)).await;
        client.stream.write_all(&frame(1, &MetadataRequest::default())).await.expect("sent");
        assert_eq!(client.refused().await, "the SASL session expired without re-authentication");
    });
}

#[test]
fn a_client_that_ignores_the_rejection_of_its_token_is_not_served() {
    with_client_of("OAUTHBEARER", |client| async move {
        let answer = client.show_token(-3_000).await;
        assert_eq!(
            (answer.error_code, &answer.auth_bytes[..]),
            (0, &br#"{"status":"invalid_token"}"#[..])
        );
        client.stream.write_all(&frame(1, &MetadataRequest::default())).await.expect("sent");
        assert_eq!(
            client.refused().await,
            r#"{"status":"invalid_token"} (it expired 3 s ago; user "alice")"#
        );
    });
}

#[test]
fn a_user_that_removes_itself_gets_the_response_and_loses_its_renewed_session() {
    with_client(|client| async move {
        for _ in 0..2 {
            client.choose(1, "PLAIN").await;
            assert_eq!(client.log_in("\0alice\0secret").await.error_code, 0);
        }

        let configs = vec![AlterableConfig {
            name: "listener.name.login.plain.sasl.jaas.config".to_owned(),
            value: Some(USERS.replace("user_alice=secret", "")),
            ..AlterableConfig::default()
        }];
        let resource_name = client.broker.node_id.to_string();
        let resources = vec![AlterConfigsResource { resource_type: 4, resource_name, configs }];
        let request = IncrementalAlterConfigsRequest { resources, validate_only: false };
        assert_eq!(client.ask(1, &request).await.responses[0].error_code, 0);

        assert_eq!(client.refused().await, "the credential of \"alice\" has been revoked");
    });
}
