//! The client against a broker that requires authentication.

use headwater_client::config::properties;
use headwater_client::shared::{BaseConfig, Credentials, SaslMechanism};
use headwater_client::{Error, ErrorCode, Record};
use headwater_test_broker::TestBroker;

/// Quotes, a semicolon and a variable: all of them are syntax in `sasl.jaas.config`.
const ODD_PASSWORD: &str = r#"a"b; ${env:HOME}"#;
/// An unsigned token of `carol` that expires in 2100.
const CAROL_TOKEN: &str =
    "eyJhbGciOiJub25lIn0.eyJzdWIiOiJjYXJvbCIsImlhdCI6MTcwMDAwMDAwMCwiZXhwIjo0MTAyNDQ0ODAwfQ.";

fn start() -> (TestBroker, BaseConfig) {
    let plain = format!(
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" password=\"root\" \
         user_admin=\"root\" user_alice=\"{}\";",
        ODD_PASSWORD.replace('"', "\\\"")
    );
    let bearer = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;";
    let broker = TestBroker::builder()
        .set("listeners", "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
        .set("listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
        .set("inter.broker.listener.name", "SASL_PLAINTEXT")
        .set("sasl.mechanism.inter.broker.protocol", "PLAIN")
        .set("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER")
        .set("listener.name.sasl_plaintext.plain.sasl.jaas.config", &plain)
        .set("listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config", bearer)
        .set(
            "listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class",
            "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
        )
        .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .set("super.users", "User:admin;User:ANONYMOUS")
        .set("delegation.token.secret.key", "a key for tests")
        .start()
        .unwrap();
    let module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    let base = BaseConfig::from_properties(&properties([
        ("bootstrap.servers", broker.bootstrap_servers()),
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "PLAIN"),
        ("sasl.jaas.config", &format!("{module} username=\"admin\" password=\"root\";")),
    ]));
    (broker, base.unwrap())
}

/// The number of topics that a user can see.
async fn visible_topics(base: &BaseConfig, credentials: Credentials) -> Result<usize, Error> {
    Ok(base.admin().login(credentials).build()?.list_topics().await?.len())
}

#[test]
fn each_client_of_a_base_configuration_acts_as_its_own_user() {
    let (_broker, base) = start();
    headwater_client::run(async |_| {
        base.producer().build()?.send(Record::new("t", "as admin")).await?;
        assert_eq!(visible_topics(&base, Credentials::password("admin", "root")).await, Ok(1));

        let alice = Credentials::password("alice", ODD_PASSWORD);
        assert_eq!(visible_topics(&base, alice.clone()).await, Ok(0));
        assert_eq!(visible_topics(&base, Credentials::bearer(CAROL_TOKEN)).await, Ok(0));
        let refused = base.producer().login(alice.clone()).build_transactional("id").await.unwrap_err();
        assert_eq!(refused.code(), Some(ErrorCode::TransactionalIdAuthorizationFailed));

        for wrong in [
            Credentials::password("alice", "root"),
            Credentials::bearer("no.such.token"),
            alice.with_mechanism(SaslMechanism::ScramSha256),
        ] {
            let error = visible_topics(&base, wrong).await.unwrap_err();
            assert_eq!(error.code(), Some(ErrorCode::SaslAuthenticationFailed), "{error:#}");
        }
        Ok::<(), Error>(())
    })
    .unwrap();
}
