//! The lifecycle of a delegation token, in virtual time. `conformance/scenarios/security` compares
//! authorization and authentication with Kafka.

use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_base::config::node::SaslMechanism;
use headwater_protocol::messages::create_delegation_token_request::CreateDelegationTokenRequest;
use headwater_protocol::messages::describe_delegation_token_request::DescribeDelegationTokenRequest;
use headwater_protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use headwater_protocol::messages::renew_delegation_token_request::RenewDelegationTokenRequest;

use super::node::{config_with, with_node_of};
use super::*;

const CONFIG: &[(&str, &str)] = &[
    ("delegation.token.secret.key", "key"),
    ("delegation.token.max.lifetime.ms", "15000"),
    ("delegation.token.expiry.time.ms", "10000"),
    ("delegation.token.expiry.check.interval.ms", "30000"),
];

fn user(broker: &Arc<Broker>, name: &str) -> Client {
    Client::called(name, broker, Scope::Broker, Authorizer::Rules(none))
}

#[test]
fn a_token_is_renewed_up_to_its_lifetime_then_refused_and_then_removed() {
    with_node_of(config_with(CONFIG), |broker| async move {
        let alice = user(&broker, "alice");
        let pass = |seconds| broker.runtime.sleep(Duration::from_secs(seconds));

        let token = alice
            .ask(1, &message!(CreateDelegationTokenRequest { max_lifetime_ms: i64::MAX }))
            .await;
        let ends = [token.expiry_timestamp_ms, token.max_timestamp_ms];
        assert_eq!(ends.map(|ms| ms - token.issue_timestamp_ms), [10_000, 15_000]);

        let logs_in = || {
            let tokens = broker.logins.delegation_tokens.as_ref()?;
            let found = tokens.credential(
                &broker.runtime,
                &broker.image(),
                SaslMechanism::ScramSha256,
                &token.token_id,
            );
            found.map(|(_, client)| client.user)
        };
        let renewal = RenewDelegationTokenRequest { hmac: token.hmac.clone(), renew_period_ms: -1 };

        pass(8).await;
        assert_eq!(alice.ask(1, &renewal).await.expiry_timestamp_ms, token.max_timestamp_ms);
        pass(5).await;
        assert_eq!(logs_in().as_deref(), Some("alice"));

        pass(3).await;
        assert_eq!(logs_in(), None);
        assert_eq!(
            alice.ask(2, &renewal).await.error_code,
            ErrorCode::DelegationTokenExpired.code()
        );

        pass(15).await;
        assert_eq!(
            alice.ask(2, &renewal).await.error_code,
            ErrorCode::DelegationTokenNotFound.code()
        );
    });
}

#[test]
fn others_neither_see_nor_end_a_token_nor_make_one_for_its_owner() {
    with_node_of(config_with(CONFIG), |broker| async move {
        let (alice, bob) = (user(&broker, "alice"), user(&broker, "bob"));
        let of_alice = |kind: &str| {
            let owner_principal_type = Some(kind.to_owned());
            let owner_principal_name = Some("alice".to_owned());
            message!(CreateDelegationTokenRequest { owner_principal_type, owner_principal_name })
        };
        let hmac = alice.ask(3, &of_alice("User")).await.hmac;

        let refused = bob.ask(3, &of_alice("User")).await;
        assert_eq!(refused.error_code, ErrorCode::DelegationTokenAuthorizationFailed.code());
        let admin = Client::called("admin", &broker, Scope::Broker, Authorizer::AllowAll);
        assert_eq!(
            admin.ask(3, &of_alice("Group")).await.error_code,
            ErrorCode::InvalidPrincipalType.code()
        );

        let all = DescribeDelegationTokenRequest { owners: None };
        for version in 1..=3 {
            assert_eq!(alice.ask(version, &all).await.tokens[0].hmac, hmac);
            assert_eq!(bob.ask(version, &all).await.tokens, []);
        }

        let end = ExpireDelegationTokenRequest { hmac, expiry_time_period_ms: -1 };
        assert_eq!(
            bob.ask(2, &end).await.error_code,
            ErrorCode::DelegationTokenOwnerMismatch.code()
        );
        assert_eq!(alice.ask(1, &end).await.error_code, 0);
        assert!(broker.image().tokens.is_empty());
    });
}

#[test]
fn without_a_key_there_are_no_tokens() {
    with_node(|broker| async move {
        let alice = user(&broker, "alice");
        let disabled = ErrorCode::DelegationTokenAuthDisabled.code();
        assert_eq!(
            alice.ask(2, &CreateDelegationTokenRequest::default()).await.error_code,
            disabled
        );
        assert_eq!(
            alice.ask(2, &RenewDelegationTokenRequest::default()).await.error_code,
            disabled
        );
        assert_eq!(
            alice.ask(2, &ExpireDelegationTokenRequest::default()).await.error_code,
            disabled
        );
        assert_eq!(
            alice.ask(2, &DescribeDelegationTokenRequest::default()).await.error_code,
            disabled
        );
    });
}
