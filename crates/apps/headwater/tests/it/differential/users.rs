//! SCRAM credentials, and SASL requests on a listener without authentication. Real authentication
//! is compared in `conformance/oracles/logins`.

use headwater_protocol::ApiKey;
use headwater_protocol::messages::alter_user_scram_credentials_request::{
    AlterUserScramCredentialsRequest, ScramCredentialDeletion, ScramCredentialUpsertion,
};
use headwater_protocol::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResponse;
use headwater_protocol::messages::describe_user_scram_credentials_request::{
    DescribeUserScramCredentialsRequest, UserName,
};
use headwater_protocol::messages::describe_user_scram_credentials_response::DescribeUserScramCredentialsResponse;
use headwater_protocol::messages::sasl_authenticate_request::SaslAuthenticateRequest;
use headwater_protocol::messages::sasl_handshake_request::SaslHandshakeRequest;

use super::state::versions;
use super::target::{MAX_POLLS, Target, body};

/// A user, a mechanism, and the iteration count; `None` deletes the credential.
type Change<'a> = (&'a str, i8, Option<i32>);

pub fn chapter(target: &mut Target) {
    let changes: &[(&str, &[Change<'_>])] = &[
        ("nothing", &[]),
        ("a new one", &[("alice", 1, Some(4096))]),
        ("the same again", &[("alice", 1, Some(8192))]),
        ("without a name", &[("", 1, Some(4096))]),
        ("without a name, deleted", &[("", 1, None)]),
        ("no mechanism", &[("bob", 0, Some(4096))]),
        ("an unknown mechanism", &[("bob", 3, Some(4096))]),
        ("an unknown mechanism, deleted", &[("bob", 3, None)]),
        ("too few iterations", &[("bob", 2, Some(4095))]),
        ("too many iterations", &[("bob", 2, Some(16_385))]),
        ("one that is not there, deleted", &[("bob", 1, None)]),
        ("the other mechanism, deleted", &[("alice", 2, None)]),
        ("one twice", &[("bob", 1, Some(4096)), ("bob", 2, Some(4096))]),
        ("one deleted and added", &[("alice", 1, None), ("alice", 2, Some(4096))]),
        ("one three times", &[("alice", 1, None), ("alice", 1, None), ("alice", 1, Some(4096))]),
        ("good and bad", &[("bob", 2, Some(16_384)), ("carol", 9, Some(4096)), ("dave", 1, None)]),
    ];

    for (what, changes) in changes {
        target.ask_raw(
            &format!("alter {what}"),
            ApiKey::AlterUserScramCredentials,
            0,
            &body(&request(changes), 0),
        );
    }
    await_user(target, "bob");

    let asked: &[Option<&[&str]>] =
        &[None, Some(&[]), Some(&["alice"]), Some(&["carol"]), Some(&["bob", "bob"]), Some(&[""])];
    for names in asked {
        let user = |name: &&str| UserName { name: (*name).to_owned() };
        let users = names.map(|names| names.iter().map(user).collect());
        let bytes = body(&DescribeUserScramCredentialsRequest { users }, 0);
        target.ask_raw(
            &format!("describe {names:?}"),
            ApiKey::DescribeUserScramCredentials,
            0,
            &bytes,
        );
    }

    for version in versions::<SaslHandshakeRequest>() {
        let bytes = body(&SaslHandshakeRequest { mechanism: "PLAIN".to_owned() }, version);
        target.ask_raw("handshake out of place", ApiKey::SaslHandshake, version, &bytes);
    }
    for version in versions::<SaslAuthenticateRequest>() {
        let bytes = body(&SaslAuthenticateRequest { auth_bytes: b"\0a\0b".to_vec() }, version);
        target.ask_raw("login out of place", ApiKey::SaslAuthenticate, version, &bytes);
    }
}

/// Waits until the broker has applied all earlier metadata changes, by creating a new user and
/// waiting for it.
pub fn await_metadata(target: &mut Target, new_user: &str) {
    let _: AlterUserScramCredentialsResponse =
        target.call(ApiKey::AlterUserScramCredentials, 0, &request(&[(new_user, 1, Some(4096))]));
    await_user(target, new_user);
}

/// Waits until the broker lists a user, because Kafka responds before its broker has applied the
/// change.
fn await_user(target: &mut Target, user: &str) {
    let request = DescribeUserScramCredentialsRequest { users: None };
    for _ in 0..MAX_POLLS {
        let response: DescribeUserScramCredentialsResponse =
            target.call(ApiKey::DescribeUserScramCredentials, 0, &request);
        if response.results.iter().any(|it| it.user == user) {
            return;
        }
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    panic!("the broker does not list the user {user}");
}

fn request(changes: &[Change<'_>]) -> AlterUserScramCredentialsRequest {
    let mut request = AlterUserScramCredentialsRequest::default();
    for (name, mechanism, iterations) in changes {
        let name = (*name).to_owned();
        let mechanism = *mechanism;
        match *iterations {
            None => request.deletions.push(ScramCredentialDeletion { name, mechanism }),
            Some(iterations) => request.upsertions.push(ScramCredentialUpsertion {
                name,
                mechanism,
                iterations,
                salt: b"salt".to_vec(),
                salted_password: vec![7; 32],
            }),
        }
    }
    request
}
