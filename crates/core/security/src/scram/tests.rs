//! The example of RFC 7677, and authentication attempts that must fail.

use super::*;
use crate::bearer::InvalidToken;
use crate::{Exchange, Step};

/// A SCRAM credential store for tests, with one user per mechanism.
struct Users(Vec<(SaslMechanism, &'static str, ScramCredential)>);

impl Credentials for Users {
    fn password(&self, user: &str) -> Option<&str> {
        (user == "alice").then_some("alice-secret")
    }

    fn scram(&self, mechanism: SaslMechanism, user: &str) -> Option<ScramCredential> {
        let found = self.0.iter().find(|(of, name, _)| (*of, *name) == (mechanism, user));
        found.map(|(_, _, credential)| credential.clone())
    }

    fn delegation_token(
        &self,
        _: SaslMechanism,
        _: &str,
    ) -> Option<(ScramCredential, Authenticated)> {
        None
    }

    fn bearer(&self, _: &str) -> Result<Authenticated, InvalidToken> {
        Err(InvalidToken::NoValidator)
    }

    fn decoy_key(&self) -> [u8; 16] {
        [1; 16]
    }
}

fn user(mechanism: SaslMechanism, name: &'static str, password: &str) -> Users {
    let salt = base64::decode("W22ZaJ0SNY7soEsUEjb6gQ==").expect("the standard's salt");
    let salted = salted_password(mechanism, password, &salt, 4096);
    Users(vec![(mechanism, name, credential(mechanism, &salted, salt, 4096))])
}

/// Runs a correct client with this password. `edit` may corrupt its final message.
fn log_in(
    mechanism: SaslMechanism,
    users: &Users,
    name: &str,
    password: &str,
    edit: impl Fn(String) -> String,
) -> Result<Step, Refusal> {
    let mut exchange = Exchange::new(mechanism);
    let bare = format!("n={name},r=abc");
    let Step::Continue(answer) = exchange.step(format!("n,,{bare}").as_bytes(), users, [3; 16])?
    else {
        panic!("SCRAM takes two messages");
    };

    let answer = String::from_utf8(answer).expect("text");
    let field =
        |key: &str| answer.split(',').find_map(|field| field.strip_prefix(key)).expect("a field");
    let salt = base64::decode(field("s=")).expect("a salt");
    let salted =
        salted_password(mechanism, password, &salt, field("i=").parse().expect("a number"));

    let without_proof = format!("c=biws,r={}", field("r="));
    let said = format!("{bare},{answer},{without_proof}");
    let client_key = hmac(mechanism, &salted, b"Client Key");
    let signature = hmac(mechanism, &hash(mechanism, &client_key), said.as_bytes());
    let proof: Vec<u8> = client_key.iter().zip(signature).map(|(key, mask)| key ^ mask).collect();

    let last = edit(format!("{without_proof},p={}", base64::encode(&proof)));
    let step = exchange.step(last.as_bytes(), users, [5; 16])?;
    if let Step::Complete { answer, .. } = &step {
        let expected = hmac(mechanism, &hmac(mechanism, &salted, b"Server Key"), said.as_bytes());
        assert_eq!(String::from_utf8_lossy(answer), format!("v={}", base64::encode(&expected)));
    }

    Ok(step)
}

#[test]
fn the_rfc_example_is_accepted() {
    // RFC 7677, section 3. `Exchange` cannot be given the example's server nonce, so build the
    // challenge directly.
    let users = user(SaslMechanism::ScramSha256, "user", "pencil");
    let (_, _, credential) = &users.0[0];
    let nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    let challenge = Challenge {
        mechanism: SaslMechanism::ScramSha256,
        user: "user".to_owned(),
        credential: credential.clone(),
        client: Some(Authenticated::by_scram(SaslMechanism::ScramSha256, "user".to_owned())),
        by_token: false,
        nonce: nonce.to_owned(),
        said: format!("n=user,r=rOprNGfwEbeRWgbNEkqO,r={nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096"),
    };
    let last = format!("c=biws,r={nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
    let (answer, client) = challenge.check(last.as_bytes()).expect("the example's proof");
    assert_eq!(String::from_utf8_lossy(&answer), "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
    assert_eq!(client.user, "user");
}

#[test]
fn s3_only_a_valid_proof_for_this_exchange_is_accepted() {
    for mechanism in [SaslMechanism::ScramSha256, SaslMechanism::ScramSha512] {
        let users = user(mechanism, "a,b=c", "secret");
        let right = log_in(mechanism, &users, "a=2Cb=3Dc", "secret", |last| last);
        assert!(matches!(right, Ok(Step::Complete { client, .. }) if client.user == "a,b=c"));

        let told = |refused: Result<Step, Refusal>| refused.expect_err("refused").told;
        let wrong = told(log_in(mechanism, &users, "a=2Cb=3Dc", "Secret", |last| last));
        assert_eq!(
            wrong,
            format!(
                "Authentication failed during authentication due to invalid credentials with SASL \
                 mechanism {}",
                mechanism.name()
            )
        );
        assert_eq!(
            told(log_in(mechanism, &users, "nobody", "secret", |last| last)),
            wrong,
            "as for a wrong password"
        );

        let edits: [fn(String) -> String; 4] = [
            |last| last.replace("r=abc", "r=abd"),
            |last| last.replace(",p=", "0,p="),
            |last| last.replace("c=biws", "c=eSws"),
            |last| last[..last.len() - 8].to_owned(),
        ];
        for edit in edits {
            assert_eq!(told(log_in(mechanism, &users, "a=2Cb=3Dc", "secret", edit)), wrong);
        }
    }
}

#[test]
fn an_unknown_user_gets_a_stable_salt() {
    let users = user(SaslMechanism::ScramSha256, "alice", "secret");
    let first = |name: &str| {
        let mut exchange = Exchange::new(SaslMechanism::ScramSha256);
        match exchange.step(format!("n,,n={name},r=x").as_bytes(), &users, [7; 16]) {
            Ok(Step::Continue(answer)) => answer,
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(first("nobody"), first("nobody"));
    assert_ne!(first("nobody"), first("anybody"));
}

#[test]
fn invalid_first_messages_are_rejected() {
    let users = user(SaslMechanism::ScramSha256, "alice", "secret");
    let malformed = "Authentication failed during authentication due to invalid credentials with \
                     SASL mechanism SCRAM-SHA-256";
    let other = "Authentication failed: Client requested an authorization id that is different \
                 from username";
    for (message, told) in [
        ("", malformed),
        ("y,,n=alice,r=x", malformed),
        ("p=tls-unique,,n=alice,r=x", malformed),
        ("n,,n=alice", malformed),
        ("n,,n=a=lice,r=x", malformed),
        ("n,,n=,r=x", malformed),
        ("n,,n=alice,r=x,1=2", malformed),
        (&format!("n,,n=alice,r={}", "x".repeat(MAX_FIRST_BYTES)), malformed),
        ("n,a=bob,n=alice,r=x", other),
    ] {
        let mut exchange = Exchange::new(SaslMechanism::ScramSha256);
        let refused = exchange.step(message.as_bytes(), &users, [0; 16]).expect_err(message);
        assert_eq!(refused.told, told, "{message}");
    }
    let mut exchange = Exchange::new(SaslMechanism::ScramSha256);
    assert!(exchange.step(b"n,a=alice,m=x,n=alice,r=x,ext=1", &users, [0; 16]).is_ok());
}

#[test]
fn plain_compares_user_and_password() {
    let users = Users(Vec::new());
    let answer = |message: &str| match Exchange::new(SaslMechanism::Plain).step(
        message.as_bytes(),
        &users,
        [0; 16],
    ) {
        Ok(Step::Complete { client, .. }) => client.user,
        Ok(Step::Continue(_)) => panic!("PLAIN is one message"),
        Err(refusal) => refusal.told,
    };

    let wrong = "Authentication failed: Invalid username or password";
    for (message, expected) in [
        ("\0alice\0alice-secret", "alice"),
        ("alice\0alice\0alice-secret", "alice"),
        ("\0alice\0alice-secreT", wrong),
        ("\0bob\0alice-secret", wrong),
        ("\0bob\0\u{1}", wrong),
        ("\0\0x", "Authentication failed: username not specified"),
        ("\0alice\0", "Authentication failed: password not specified"),
        ("alice", "Invalid SASL/PLAIN response: expected 3 tokens, got 1"),
        ("\0a\0b\0c", "Invalid SASL/PLAIN response: expected 3 tokens, got 4"),
        (
            "bob\0alice\0alice-secret",
            "Authentication failed: Client requested an authorization id that is different from \
             username",
        ),
    ] {
        assert_eq!(answer(message), expected, "{message:?}");
    }
}
