//! Describes and alters users' SCRAM credentials for `kafka-configs`.

use headwater_base::ErrorCode;
use headwater_base::config::node::SaslMechanism;
use headwater_client::admin::{ScramAlteration, ScramCredentialInfo};
use headwater_client::{Admin, Error};

use super::quotas::execution;
use crate::cluster::exception_class;
use crate::console::{Stop, Thrown};
use crate::json::Json;

/// The default and minimum SCRAM iteration count.
const ITERATIONS: i32 = 4096;

/// A user's name and credentials.
type User = (String, Result<Vec<ScramCredentialInfo>, Error>);

/// Whether `key` names a SCRAM mechanism.
pub(super) fn is_mechanism(key: &str) -> bool {
    mechanism(key).is_ok()
}

fn mechanism(name: &str) -> Result<SaslMechanism, Thrown> {
    let scram = SaslMechanism::of(name).filter(|mechanism| mechanism.scram_type().is_some());
    scram.ok_or_else(|| Thrown::illegal_argument(format!("{name} is not a SCRAM mechanism")))
}

fn name(credential: &ScramCredentialInfo) -> &'static str {
    credential.mechanism.map_or("UNKNOWN", SaslMechanism::name)
}

/// Describes the SCRAM credentials of `users`, or of all users if the list is empty.
pub(super) async fn find(admin: &Admin, users: &[String]) -> Result<Vec<User>, Stop> {
    let mut found = admin.describe_user_scram_credentials(users).await.map_err(execution)?;
    found.retain(|(_, result)| {
        !result.as_ref().is_err_and(|error| error.is(ErrorCode::ResourceNotFound))
    });
    Ok(found)
}

/// A user's credentials in Kafka's output format.
pub(super) fn line((user, found): &User) -> String {
    match found {
        Ok(credentials) => {
            let credential =
                |it: &ScramCredentialInfo| format!("{}=iterations={}", name(it), it.iterations);
            let all: Vec<String> = credentials.iter().map(credential).collect();
            format!("SCRAM credential configs for user-principal '{user}' are {}", all.join(", "))
        }
        Err(error) => {
            let class = exception_class(error);
            let class = class.rsplit('.').next().unwrap_or(&class);
            format!(
                "Error retrieving SCRAM credential configs for user-principal '{user}': {class}: \
                 {error}"
            )
        }
    }
}

/// Formats a user's SCRAM credentials as JSON: `{user, credentials: [{mechanism, iterations}]}`.
pub(super) fn json((user, found): &User) -> Json {
    let credential = |it: &ScramCredentialInfo| {
        Json::object([
            ("mechanism", Json::text(name(it))),
            ("iterations", Json::integer(i64::from(it.iterations))),
        ])
    };
    Json::object([
        ("user", Json::text(user)),
        ("credentials", Json::Array(found.iter().flatten().map(credential).collect())),
    ])
}

/// Sets and removes credentials of one user.
pub(super) async fn alter(
    admin: &Admin,
    user: &str,
    added: &[(String, String)],
    deleted: &[String],
) -> Result<(), Stop> {
    let mut alterations = Vec::new();
    for (name, text) in added {
        let (iterations, password) = parse(name, text)?;
        alterations.push(
            ScramAlteration::upsert(user, mechanism(name)?, password).with_iterations(iterations),
        );
    }
    for name in deleted {
        alterations.push(ScramAlteration::delete(user, mechanism(name)?));
    }
    for (_, result) in admin.alter_user_scram_credentials(alterations).await.map_err(execution)? {
        result.map_err(execution)?;
    }
    Ok(())
}

/// Parses `[iterations=N,]password=…`.
fn parse<'a>(mechanism: &str, text: &'a str) -> Result<(i32, &'a str), Thrown> {
    let invalid = || {
        Thrown::illegal_argument(format!(
            "Invalid credential property {}=[hidden]",
            constant(mechanism)
        ))
    };

    let (iterations, rest) = match text.strip_prefix("iterations=") {
        Some(rest) => {
            let (digits, rest) = rest.split_once(',').ok_or_else(invalid)?;
            if !digits.strip_prefix('-').unwrap_or(digits).bytes().all(|it| it.is_ascii_digit()) {
                return Err(invalid());
            }
            let number = || {
                Thrown::new(
                    "java.lang.NumberFormatException",
                    format!("For input string: \"{digits}\""),
                )
            };
            (digits.parse().map_err(|_| number())?, rest)
        }
        None => (-1, text),
    };

    let password =
        rest.strip_prefix("password=").filter(|it| !it.contains('\n')).ok_or_else(invalid)?;
    let iterations = if iterations == -1 { ITERATIONS } else { iterations };
    if iterations < ITERATIONS {
        let message = format!(
            "Iterations {iterations} is less than the minimum {ITERATIONS} required for {mechanism}"
        );
        return Err(Thrown::illegal_argument(message));
    }
    Ok((iterations, password))
}

/// The name of the mechanism's enum constant in Kafka.
fn constant(mechanism: &str) -> String {
    mechanism.replace('-', "_")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_credential_is_parsed_into_iterations_and_password() {
        let parsed = |text: &'static str| {
            parse("SCRAM-SHA-256", text).map_err(|thrown| thrown.text().to_owned())
        };
        assert_eq!(parsed("password=a,b"), Ok((4096, "a,b")));
        assert_eq!(parsed("iterations=8192,password=x"), Ok((8192, "x")));
        assert_eq!(parsed("iterations=-1,password="), Ok((4096, "")));
        assert_eq!(
            parsed("x"),
            Err("Invalid credential property SCRAM_SHA_256=[hidden]".to_owned())
        );
        assert!(
            parsed("iterations=10,password=x")
                .is_err_and(|text| text.contains("less than the minimum"))
        );
    }

    #[test]
    fn the_salted_password_matches_the_test_vector() {
        // Check the salted password, from which ServerKey and StoredKey are derived (RFC 7677,
        // section 3), with RFC 6070's PBKDF2 inputs and SHA-256.
        let salted = headwater_login::scram::salted_password(
            SaslMechanism::ScramSha256,
            "password",
            b"salt",
            4096,
        );
        let text: String = salted.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(text, "c5e478d59288c841aa530db6845c4c8d962893a001ce4e11a4963873aa98134a");
    }
}
