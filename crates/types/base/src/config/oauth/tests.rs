//! Tests of the configurations in Kafka's documentation, and of those that must prevent startup.

use super::*;
use crate::config::ConfigError;
use crate::config::login::Login;
use crate::config::node::NodeConfig;
use crate::properties;

const KEYS: &str = "sasl.oauthbearer.jwks.endpoint.url=file:///keys.json\n\
                    sasl.oauthbearer.expected.issuer=all";

/// Parses a test node configuration with an OAUTHBEARER listener and the extra properties `more`.
/// In `more`, `~` expands to that listener's setting prefix and `%` to the Java package of Kafka's
/// classes.
fn node(more: &str) -> Result<NodeConfig, ConfigError> {
    let more = more.replace('~', "listener.name.in.oauthbearer.").replace('%', PACKAGE);
    let texts = properties::parse(&format!(
        "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@a:9093\n\
         controller.listener.names=C\n\
         listeners=IN://:9092,C://:9093\ninter.broker.listener.name=IN\n\
         sasl.enabled.mechanisms=OAUTHBEARER\n\
         listener.security.protocol.map=IN:SASL_PLAINTEXT,C:PLAINTEXT\n\
         sasl.mechanism.inter.broker.protocol=OAUTHBEARER\n\
         {more}"
    ));
    let (node, warnings) = NodeConfig::parse(&texts.expect("well formed"))?;
    assert_eq!(warnings, Vec::<String>::new());
    Ok(node)
}

fn validation(more: &str) -> Validation {
    node(more)
        .expect("valid")
        .logins("IN")
        .and_then(|it| it.bearer.clone())
        .expect("it takes tokens")
}

#[test]
fn the_setting_with_the_longest_prefix_applies() {
    let more = format!(
        "{KEYS}\n\
         listener.name.in.sasl.oauthbearer.expected.issuer=listener\n\
         listener.name.in.sasl.oauthbearer.expected.audience=listener\n\
         ~sasl.oauthbearer.expected.audience=a,b"
    );
    let Validation::Signed { keys, claims, .. } = validation(&more) else { panic!("unsigned") };
    assert_eq!(keys, Endpoint::File("/keys.json".to_owned()));
    assert_eq!((claims.issuer.as_deref(), claims.clock_skew_ms), (Some("listener"), 30_000));
    assert_eq!(claims.audiences, ["a", "b"]);
}

#[test]
fn any_issuer_is_accepted_only_on_request() {
    let keys = "sasl.oauthbearer.jwks.endpoint.url=file:///keys.json";
    assert!(node(keys).is_err_and(|error| error.0.contains("expected.issuer is not set")));

    let any = validation(&format!("{keys}\n~sasl.oauthbearer.allow.unverified.issuer=true"));
    assert!(matches!(any, Validation::Signed { claims, .. } if claims.issuer.is_none()));
}

#[test]
fn unsigned_tokens_are_taken_only_where_their_handler_is_named() {
    let module = "~sasl.jaas.config=%OAuthBearerLoginModule required \
                  unsecuredLoginStringClaim_sub=\"admin\";";
    assert!(node(module).is_err_and(|error| error.0.contains("jwks.endpoint.url is not set")));
    assert!(matches!(validation(&format!("{module}\n{KEYS}")), Validation::Signed { .. }));
    let named = "~sasl.server.callback.handler.class=%internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
    assert!(matches!(validation(named), Validation::Unsecured(_)));
}

#[test]
fn unsupported_oauth_settings_are_named() {
    for (more, why) in [
        ("~sasl.server.callback.handler.class=org.example.Own", "org.example.Own cannot be loaded"),
        ("~sasl.login.callback.handler.class=org.example.Own", "org.example.Own cannot be loaded"),
        (
            "sasl.oauthbearer.jwt.validator.class=%ClientJwtValidator",
            "ClientJwtValidator cannot be loaded",
        ),
        ("~sasl.oauthbearer.assertion.private.key.file=/key", "not implemented"),
        ("listener.name.in.plain.sasl.oauthbearer.expected.issuer=x", "restricts"),
        ("~sasl.oauthbearer.jwks.endpoint.url=/keys.json", "must begin with https://"),
        ("~sasl.oauthbearer.jwks.endpoint.url=file://keys.json", "must begin with https://"),
        ("~sasl.oauthbearer.jwks.endpoint.url=https://a:b@provider/keys", "cannot have a user"),
    ] {
        let error = node(&format!("{KEYS}\n{more}")).expect_err(more);
        assert!(error.0.contains(why), "{error}");
    }
}

#[test]
fn provider_credentials_come_from_settings_or_jaas_options() {
    let node = node(&format!(
        "{KEYS}\n~sasl.login.callback.handler.class=%OAuthBearerLoginCallbackHandler\n\
         sasl.oauthbearer.token.endpoint.url=HTTPS://provider/token\n\
         sasl.oauthbearer.client.credentials.client.id=new\n\
         ~sasl.jaas.config=%OAuthBearerLoginModule required clientId=old clientSecret=\"hush\" \
         extension_pool=\"p\";"
    ));
    let Some(Login::Bearer(login)) = node.expect("valid").links.brokers.login else {
        panic!("no login")
    };
    assert!(!format!("{login:?}").contains("hush"));
    assert_eq!(login.extensions["pool"], "p");
    let TokenSource::Provider { endpoint, grant: Grant::ClientSecret { id, secret, .. }, .. } =
        login.source
    else {
        panic!("no secret")
    };
    assert_eq!([endpoint.to_string(), id, secret.0], ["https://provider/token", "new", "hush"]);
}
