//! Edge cases of token validation. `conformance/scenarios/security` tests many more tokens against
//! both Headwater and Kafka.

use headwater_base::config::oauth::{SignedClaims, UnsecuredClaims};
use headwater_login::base64::encode_url;
use headwater_login::jwt::Jwt;

use super::*;

const NOW_MS: i64 = 1_000_000;

/// Builds an unsigned JWT with default claims. The JSON members in `more` are appended, and
/// override defaults of the same name.
fn token(more: &str) -> String {
    let claims =
        format!(r#"{{"sub":"alice","iat":900,"exp":1100,"aud":"kafka","iss":"us",{more}}}"#);
    format!("{}.{}.", encode_url(br#"{"alg":"none"}"#), encode_url(claims.as_bytes()))
}

fn rules() -> SignedClaims {
    SignedClaims {
        subject_claim: "sub".to_owned(),
        scope_claim: "scope".to_owned(),
        clock_skew_ms: 30_000,
        audiences: vec!["kafka".to_owned()],
        issuer: Some("us".to_owned()),
    }
}

#[test]
fn s4_times_audience_and_issuer_are_checked() {
    for (more, expected) in [
        (r#""exp":971"#, "alice"),
        (r#""exp":970"#, "it expired 30 s ago"),
        (r#""exp":1e300"#, "alice"),
        (r#""exp":-1e300"#, "it expired"),
        (r#""exp":"1100""#, "its claim exp has a wrong type"),
        (r#""exp":null"#, "it has no claim exp"),
        (r#""nbf":1030"#, "alice"),
        (r#""nbf":1031"#, "it is not valid yet"),
        (r#""iat":1101"#, "its times contradict"),
        (r#""aud":["other","kafka"]"#, "alice"),
        (r#""aud":"kafka2""#, "its audience \"kafka2\""),
        (r#""aud":null"#, "its audience"),
        (r#""iss":"them\n""#, r#"its issuer "them\n""#),
        (r#""iss":null"#, "its issuer"),
        (r#""sub":" ""#, "it has no claim sub"),
    ] {
        let checked = check_signed(&Jwt::parse(&token(more)).expect("a token"), &rules(), NOW_MS);
        let outcome = checked.map_or_else(|invalid| invalid.to_string(), |client| client.user);
        assert!(outcome.starts_with(expected), "{more}: {outcome}");
    }
}

#[test]
fn the_audience_check_can_be_disabled() {
    let accepts = |audiences| {
        let rules = SignedClaims { audiences, ..rules() };
        check_signed(&Jwt::parse(&token(r#""aud":"other""#)).expect("a token"), &rules, NOW_MS)
            .is_ok()
    };
    assert!(!accepts(Vec::new()));
    assert!(accepts(vec![SignedClaims::ANY_AUDIENCE.to_owned()]));
}

#[test]
fn corrupt_and_truncated_messages_do_not_panic() {
    let good = format!("n,a=alice,\x01auth=Bearer {}\x01k=v\x01\x01", token(r#""scope":["a"]"#))
        .into_bytes();
    let unsecured =
        UnsecuredClaims { subject_claim: "sub".to_owned(), ..UnsecuredClaims::default() };
    let is_taken = |bytes: &[u8]| {
        let Some(token) = Message::parse(bytes).ok().and_then(|it| Jwt::parse(it.token)) else {
            return false;
        };
        check_signed(&token, &rules(), NOW_MS).is_ok()
            & check_unsecured(&token, &unsecured, NOW_MS).is_ok()
    };
    assert!(is_taken(&good));
    for at in 0..good.len() {
        assert!(!is_taken(&good[..at]));
        for byte in *b"\0\x01 ,.=-_09Aaz\x7F\xC3\xFF" {
            let changed = [&good[..at], &[byte], &good[at + 1..]].concat();
            assert!(!is_taken(&changed) || byte.is_ascii());
        }
    }
}
