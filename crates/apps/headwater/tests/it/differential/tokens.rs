//! Delegation token requests from an unauthenticated client. Granted tokens are compared in
//! `conformance/scenarios/security`.

use headwater_protocol::ApiKey;
use headwater_protocol::messages::create_delegation_token_request::CreateDelegationTokenRequest;
use headwater_protocol::messages::describe_delegation_token_request::DescribeDelegationTokenRequest;
use headwater_protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use headwater_protocol::messages::renew_delegation_token_request::RenewDelegationTokenRequest;

use super::state::versions;
use super::target::{Target, body};

pub fn chapter(target: &mut Target) {
    for version in versions::<CreateDelegationTokenRequest>() {
        let mut request =
            CreateDelegationTokenRequest { max_lifetime_ms: -1, ..Default::default() };
        target.ask_raw("create", ApiKey::CreateDelegationToken, version, &body(&request, version));
        if version >= 3 {
            request.owner_principal_type = Some("User".to_owned());
            request.owner_principal_name = Some("alice".to_owned());
            let bytes = body(&request, version);
            target.ask_raw("create for another", ApiKey::CreateDelegationToken, version, &bytes);
        }
    }
    for version in versions::<RenewDelegationTokenRequest>() {
        let bytes =
            body(&RenewDelegationTokenRequest { hmac: vec![7; 64], renew_period_ms: -1 }, version);
        target.ask_raw("renew", ApiKey::RenewDelegationToken, version, &bytes);
    }
    for version in versions::<ExpireDelegationTokenRequest>() {
        let request = ExpireDelegationTokenRequest { hmac: vec![7; 64], expiry_time_period_ms: -1 };
        target.ask_raw("expire", ApiKey::ExpireDelegationToken, version, &body(&request, version));
    }
    for version in versions::<DescribeDelegationTokenRequest>() {
        let bytes = body(&DescribeDelegationTokenRequest { owners: None }, version);
        target.ask_raw("describe", ApiKey::DescribeDelegationToken, version, &bytes);
    }
}
