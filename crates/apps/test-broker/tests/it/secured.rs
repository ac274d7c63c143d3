//! The client against a broker that requires authentication.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use headwater_client::admin::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclOperation, AclPermissionType,
    AclResourceType, PatternType, Principal, ResourcePattern, ScramAlteration,
};
use headwater_client::config::{PendingToken, TokenError, TokenProvider, properties};
use headwater_client::shared::{BaseConfig, Credentials, LogEntry, SaslMechanism};
use headwater_client::{Admin, Error, ErrorCode, Record, Runtime};
use headwater_test_broker::TestBroker;

/// A password with a quote, a semicolon and a variable reference, which are all syntax in
/// `sasl.jaas.config`.
const ODD_PASSWORD: &str = r#"a"b; ${env:HOME}"#;
/// An unsigned token of `carol` that expires in 2100.
const CAROL_TOKEN: &str =
    "eyJhbGciOiJub25lIn0.eyJzdWIiOiJjYXJvbCIsImlhdCI6MTcwMDAwMDAwMCwiZXhwIjo0MTAyNDQ0ODAwfQ.";

fn start() -> (TestBroker, BaseConfig) {
    let plain = format!(
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" \
         password=\"root\" user_admin=\"root\" user_alice=\"{}\";",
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
        let refused =
            base.producer().login(alice.clone()).build_transactional("id").await.unwrap_err();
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

/// An OAuth token provider whose first call fails.
struct RecoveringProvider(AtomicBool, Result<String, TokenError>);

impl TokenProvider for RecoveringProvider {
    fn token(&self) -> PendingToken {
        let is_up = self.0.swap(true, Ordering::Relaxed);
        Box::pin(std::future::ready(if is_up {
            self.1.clone()
        } else {
            Err(TokenError::Unavailable("down".to_owned()))
        }))
    }
}

#[test]
fn a_token_provider_is_called_again_after_an_outage_and_its_refusal_is_final() {
    let (_broker, base) = start();
    let admin = |token| {
        base.clone().token_provider(RecoveringProvider(false.into(), token)).admin().build()
    };
    headwater_client::run(async |_| {
        base.producer().build()?.send(Record::new("t", "as admin")).await?;
        assert!(admin(Ok(CAROL_TOKEN.to_owned()))?.list_topics().await?.is_empty());
        for token in
            [Err(TokenError::Refused("denied".to_owned())), Ok(format!("{CAROL_TOKEN}\x01a=b"))]
        {
            let error = admin(token)?.list_topics().await.unwrap_err();
            assert_eq!(error.code(), Some(ErrorCode::SaslAuthenticationFailed), "{error:#}");
        }
        Ok::<(), Error>(())
    })
    .unwrap();
}

/// Waits until the broker has applied a change that the controller has acknowledged.
async fn eventually(runtime: &Runtime, what: &str, holds: impl AsyncFn() -> bool) {
    let poll = async {
        while !holds().await {
            runtime.sleep(Duration::from_millis(20)).await;
        }
    };
    runtime.timeout(Duration::from_secs(60), poll).await.unwrap_or_else(|_| panic!("{what}"));
}

fn admin_as(runtime: &Runtime, base: &BaseConfig, credentials: Credentials) -> Admin {
    Admin::new(runtime, base.admin().login(credentials).config().unwrap())
}

fn alice_may(operation: AclOperation) -> AclBinding {
    AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::Topic,
            name: "t".to_owned(),
            pattern_type: PatternType::Literal,
        },
        entry: AccessControlEntry {
            principal: "User:alice".to_owned(),
            host: "*".to_owned(),
            operation,
            permission_type: AclPermissionType::Allow,
        },
    }
}

#[test]
fn acls_are_created_described_and_deleted() {
    let (_broker, base) = start();
    let all = AclBindingFilter {
        resource_type: AclResourceType::Any,
        name: None,
        pattern_type: PatternType::Any,
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission_type: AclPermissionType::Any,
    };
    headwater_client::run(async |runtime| {
        let admin = Admin::new(&runtime, base.admin().config()?);
        let alice = Credentials::password("alice", ODD_PASSWORD);
        let log = base.topic_log("t").open(drop).await?;
        let as_alice = || base.topic_log("t").login(alice.clone()).open(drop);
        assert_eq!(as_alice().await.unwrap_err().code(), Some(ErrorCode::TopicAuthorizationFailed));

        let describe = alice_may(AclOperation::Describe);
        let mut invalid = alice_may(AclOperation::Read);
        invalid.entry.principal = "alice".to_owned();
        let results = admin.create_acls(vec![invalid, describe.clone()]).await?;
        assert!(results[0].1.is_err() && results[1] == (describe.clone(), Ok(())), "{results:?}");
        eventually(&runtime, "the ACL", async || {
            admin.describe_acls(&all).await == Ok(vec![describe.clone()])
        })
        .await;
        log.write(LogEntry::put("k", "v")).await?;
        let error = as_alice().await.unwrap_err();
        assert_eq!(
            error.message(),
            "Not authorized to access topics: [t]",
            "a failed read does not wait"
        );

        let error = admin_as(&runtime, &base, alice).describe_acls(&all).await.unwrap_err();
        assert_eq!(error.code(), Some(ErrorCode::ClusterAuthorizationFailed));
        let deleted = admin.delete_acls(vec![all.clone()]).await?;
        assert_eq!(deleted, [(all.clone(), Ok(vec![(describe, Ok(()))]))]);
        eventually(&runtime, "no ACL", async || admin.describe_acls(&all).await == Ok(Vec::new()))
            .await;
        Ok::<(), Error>(())
    })
    .unwrap();
}

#[test]
fn a_scram_user_and_a_delegation_token_authenticate_until_they_are_removed() {
    const SCRAM: SaslMechanism = SaslMechanism::ScramSha256;
    let (_broker, base) = start();
    headwater_client::run(async |runtime| {
        let admin = Admin::new(&runtime, base.admin().config()?);
        let works = async |credentials: &Credentials| {
            visible_topics(&base, credentials.clone()).await.is_ok()
        };
        let upsert = ScramAlteration::upsert("bob", SCRAM, ODD_PASSWORD);
        let error = admin
            .alter_user_scram_credentials(vec![upsert.clone().with_iterations(i32::MAX)])
            .await;
        assert_eq!(error.unwrap_err().message(), "Too many iterations");
        let results =
            admin.alter_user_scram_credentials(vec![upsert.with_iterations(4_097)]).await?;
        assert_eq!(results, [("bob".to_owned(), Ok(()))]);
        let bob = Credentials::password("bob", ODD_PASSWORD).with_mechanism(SCRAM);
        eventually(&runtime, "bob", async || works(&bob).await).await;
        let users =
            admin.describe_user_scram_credentials(&["bob".to_owned(), "eve".to_owned()]).await?;
        let stored = users[0].1.clone()?[0];
        assert_eq!((stored.mechanism, stored.iterations), (Some(SCRAM), 4_097));
        assert_eq!(users[1].1.as_ref().unwrap_err().code(), Some(ErrorCode::ResourceNotFound));

        let owner = Principal::parse("User:bob").unwrap();
        let renewer = Principal::parse("User:alice").unwrap();
        let token = admin.create_delegation_token(Some(&owner), vec![renewer], 3_600_000).await?;
        assert_eq!((&token.owner, token.max_ms - token.issued_ms), (&owner, 3_600_000));
        let by_token = token.credentials().with_mechanism(SCRAM);
        eventually(&runtime, "the token", async || works(&by_token).await).await;
        assert_eq!(admin.describe_delegation_tokens(&[owner]).await?, std::slice::from_ref(&token));
        let alice = admin_as(&runtime, &base, Credentials::password("alice", ODD_PASSWORD));
        assert_eq!(
            alice.renew_delegation_token(token.hmac.clone(), 7_200_000).await,
            Ok(token.max_ms)
        );

        alice.expire_delegation_token(token.hmac, -1).await?;
        admin.alter_user_scram_credentials(vec![ScramAlteration::delete("bob", SCRAM)]).await?;
        eventually(&runtime, "both are gone", async || {
            !works(&bob).await && !works(&by_token).await
        })
        .await;
        Ok::<(), Error>(())
    })
    .unwrap();
}
