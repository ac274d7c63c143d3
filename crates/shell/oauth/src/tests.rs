//! Tests against correct and faulty simulated providers. `conformance/scenarios/security` covers
//! TLS and each algorithm.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::login::{Login, Secret};
use headwater_base::config::oauth::{
    BearerLogin, Endpoint, Grant, HttpEndpoint, Refresh, TokenSource,
};
use headwater_link::{ConnectionCredentials, CredentialSource, Credentials};
use headwater_login::base64::encode_url;
use headwater_runtime::sim::Sim;
use headwater_runtime::{ListenOptions, Runtime};
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::json;

use super::*;

struct Client {
    runtime: Runtime,
    source: Arc<dyn CredentialSource>,
    /// The requests that the provider received.
    requests: Rc<RefCell<Vec<String>>>,
}

impl Client {
    /// Waits for `seconds`, then returns the current token or the error text.
    async fn after(&self, seconds: u64) -> String {
        self.runtime.sleep(Duration::from_secs(seconds)).await;
        match Arc::clone(&self.source).credentials(&self.runtime, "broker").await {
            Ok(ConnectionCredentials::BuiltIn(Credentials::Bearer { token, .. })) => token.0,
            other => format!("{other:?}"),
        }
    }
}

/// Runs a test against a provider that sends these responses and then stops responding.
fn with_provider<F: Future<Output = ()> + 'static>(
    answers: Vec<String>,
    test: impl FnOnce(Client) -> F,
) {
    let sim = Sim::new(1);
    let node = sim.add_node("provider", 1);
    let requests = Rc::new(RefCell::new(Vec::new()));
    let address = sim.address(node, 80);
    let seen = Rc::clone(&requests);

    sim.start(node, move |runtime| async move {
        let listener = runtime.listen(address, ListenOptions::default()).await.expect("listens");
        for answer in answers {
            let stream =
                listener.accept().await.expect("a connection").open(&runtime).expect("a stream");
            let mut request = String::new();
            let mut buffer = [0; 1_000];
            while !request.ends_with("scope=a+b%26") {
                let count = stream.read(&mut buffer).await.expect("a request");
                request.push_str(&String::from_utf8_lossy(&buffer[..count]));
            }

            seen.borrow_mut().push(request);
            let _ = stream.write_all(answer.as_bytes()).await;
        }
        std::future::pending::<()>().await;
    });

    let endpoint = Endpoint::Http(Box::new(HttpEndpoint {
        url: format!("http://{}/token", address.ip()),
        trust_store: None,
        key_store: None,
        connect_timeout_ms: 2_000,
        read_timeout_ms: 2_000,
        backoff_ms: 100,
        retry_ms: 1_000,
    }));
    let grant = Grant::ClientSecret {
        id: "id".to_owned(),
        secret: Secret("hush".to_owned()),
        is_url_encoded: false,
    };
    let source = credential_source(Login::Bearer(Box::new(BearerLogin {
        source: TokenSource::Provider { endpoint, grant, scope: Some("a b&".to_owned()) },
        extensions: [].into(),
        refresh: Refresh {
            window_factor: 0.8,
            window_jitter: 0.05,
            min_period_ms: 60_000,
            buffer_ms: 300_000,
        },
    })));

    sim.run_until(test(Client { runtime: sim.driver(), source, requests }));
}

fn answer(status: u16, body: &str) -> String {
    format!("HTTP/1.1 {status} X\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

fn token(name: &str) -> String {
    json!({ "access_token": name, "expires_in": 100 }).to_string()
}

#[test]
fn a_token_is_cached_refreshed_and_kept_during_a_provider_outage() {
    let answers =
        vec![answer(503, ""), answer(200, &token("first")), answer(200, &token("second"))];
    with_provider(answers, |client| async move {
        for (seconds, expected) in [(1, "first"), (79, "first"), (7, "second"), (90, "second")] {
            assert_eq!(client.after(seconds).await, expected);
        }
        let late = client.after(10).await;
        assert!(
            late.contains("Disconnected") && late.contains("no response within 2000 ms"),
            "{late}"
        );
        let request = &client.requests.borrow()[0];
        assert!(
            request.starts_with("POST /token ") && request.contains("Basic aWQ6aHVzaA=="),
            "{request}"
        );
    });
}

#[test]
fn each_form_of_response_is_parsed_or_reported() {
    let body = token("good");
    let chunks: String =
        body.chars().flat_map(|letter| ['1', '\r', '\n', letter, '\r', '\n']).collect();
    for (said, expected) in [
        (format!("HTTP/1.0 200 OK\r\n\r\n\u{FEFF}{body}"), "good"),
        (format!("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{chunks}0\r\n\r\n"), "good"),
        (
            answer(401, r#"{"error":"invalid_client","error_description":"hush"}"#),
            "401, invalid_client",
        ),
        (
            "HTTP/1.1 302 X\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n".to_owned(),
            "not followed",
        ),
        (answer(200, "<html>hush"), "no JSON"),
        (answer(200, &token("a\x01b")), "has no access_token"),
        (answer(200, &" ".repeat(2 << 20)), "too long"),
    ] {
        with_provider(vec![said], |client| async move {
            let outcome = client.after(1).await;
            assert!(
                outcome.contains(expected) && !outcome.contains("hush"),
                "{expected}: {outcome}"
            );
        });
    }
}

#[test]
fn s4_only_tokens_signed_by_a_key_of_the_set_are_accepted() {
    let [own, other] =
        [1, 2].map(|seed| Ed25519KeyPair::from_seed_unchecked(&[seed; 32]).expect("a key"));
    let key = |id, purpose| {
        json!({
            "kty": "OKP",
            "crv": "Ed25519",
            "kid": id,
            "use": purpose,
            "x": encode_url(own.public_key().as_ref())
        })
    };
    let keys =
        KeySet::of(&json!({ "keys": [7, { "kty": "oct" }, key("a", "sig"), key("b", "enc")] }))
            .expect("keys");

    let signed = |key: &Ed25519KeyPair, header: &str| {
        let signed = format!("{}.{}", encode_url(header.as_bytes()), encode_url(b"{}"));
        format!("{signed}.{}", encode_url(key.sign(signed.as_bytes()).as_ref()))
    };

    for (key, header, expected) in [
        (&own, r#"{"alg":"EdDSA","kid":"a"}"#, Ok(())),
        (&own, r#"{"alg":"EdDSA"}"#, Ok(())),
        (&other, r#"{"alg":"EdDSA","kid":"a"}"#, Err(Unverified::Signature)),
        (&own, r#"{"alg":"EdDSA","kid":"b"}"#, Err(Unverified::Key)),
        (&own, r#"{"alg":"ES256","kid":"a"}"#, Err(Unverified::Key)),
        (&own, r#"{"alg":"none"}"#, Err(Unverified::Algorithm)),
        (&own, r#"{"alg":"HS256","kid":"a"}"#, Err(Unverified::Algorithm)),
        (&own, r#"{"alg":"EdDSA","crit":["x"]}"#, Err(Unverified::Extension)),
    ] {
        assert_eq!(
            keys.verify(&Jwt::parse(&signed(key, header)).expect("a token")),
            expected,
            "{header}"
        );
    }
}
