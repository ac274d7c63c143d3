//! SCRAM credentials of users: what is stored is made here, so that a password never leaves this machine.

use headwater_base::ErrorCode;
use headwater_client::{Admin, Target};
use headwater_protocol::messages::alter_user_scram_credentials_request::{
    AlterUserScramCredentialsRequest, ScramCredentialDeletion, ScramCredentialUpsertion,
};
use headwater_protocol::messages::describe_user_scram_credentials_request::{
    DescribeUserScramCredentialsRequest, UserName,
};
use headwater_protocol::messages::describe_user_scram_credentials_response::{
    CredentialInfo, DescribeUserScramCredentialsResult,
};
use headwater_runtime::Runtime;
use sha2::{Sha256, Sha512};

use super::quotas::{checked, execution};
use crate::cluster::code_class;
use crate::console::{Stop, Thrown};
use crate::json::Json;

/// The mechanisms and their numbers.
const MECHANISMS: [(&str, i8); 2] = [("SCRAM-SHA-256", 1), ("SCRAM-SHA-512", 2)];
/// How often the password is hashed when nobody says it, and the least.
const ITERATIONS: i32 = 4096;

/// Whether it is a mechanism's name.
pub(super) fn is_mechanism(key: &str) -> bool {
    MECHANISMS.iter().any(|(name, _)| *name == key)
}

fn number(name: &str) -> i8 {
    MECHANISMS.iter().find(|(it, _)| *it == name).map_or(0, |(_, number)| *number)
}

fn name(number: i8) -> &'static str {
    MECHANISMS.iter().find(|(_, it)| *it == number).map_or("UNKNOWN", |(name, _)| name)
}

/// The credentials of these users, or of all.
pub(super) async fn find(
    admin: &Admin,
    users: &[String],
) -> Result<Vec<DescribeUserScramCredentialsResult>, Stop> {
    let names: Vec<UserName> = users.iter().map(|name| UserName { name: name.clone() }).collect();
    let request = DescribeUserScramCredentialsRequest { users: Some(names).filter(|it| !it.is_empty()) };
    let found = admin.call(&Target::Any, &request).await.map_err(execution)?;
    checked(found.error_code, found.error_message)?;
    let there = |it: &DescribeUserScramCredentialsResult| it.error_code != ErrorCode::ResourceNotFound.code();
    Ok(found.results.into_iter().filter(there).collect())
}

/// The reference's line for a user.
pub(super) fn line(found: &DescribeUserScramCredentialsResult) -> String {
    let user = &found.user;
    match ErrorCode::from_code(found.error_code) {
        ErrorCode::None => {
            let credential =
                |it: &CredentialInfo| format!("{}=iterations={}", name(it.mechanism), it.iterations);
            let all: Vec<String> = found.credential_infos.iter().map(credential).collect();
            format!("SCRAM credential configs for user-principal '{user}' are {}", all.join(", "))
        }
        code => {
            let class = code_class(code);
            let class = class.rsplit('.').next().unwrap_or(&class);
            let message = found.error_message.as_deref().unwrap_or(code.message());
            format!(
                "Error retrieving SCRAM credential configs for user-principal '{user}': {class}: {message}"
            )
        }
    }
}

/// `{user, credentials: [{mechanism, iterations}]}`.
pub(super) fn json(found: &DescribeUserScramCredentialsResult) -> Json {
    let credential = |it: &CredentialInfo| {
        Json::object([
            ("mechanism", Json::text(name(it.mechanism))),
            ("iterations", Json::Number(i64::from(it.iterations))),
        ])
    };
    Json::object([
        ("user", Json::text(&found.user)),
        ("credentials", Json::Array(found.credential_infos.iter().map(credential).collect())),
    ])
}

/// Sets and removes credentials of one user.
pub(super) async fn alter(
    runtime: &Runtime,
    admin: &Admin,
    user: &str,
    added: &[(String, String)],
    deleted: &[String],
) -> Result<(), Stop> {
    let deletion =
        |mechanism: &String| ScramCredentialDeletion { name: user.to_owned(), mechanism: number(mechanism) };
    let mut upsertions = Vec::new();
    for (mechanism, text) in added {
        let (iterations, password) = parse(mechanism, text)?;
        let salt: Vec<u8> = (0..4).flat_map(|_| runtime.random_u64().to_be_bytes()).collect();
        upsertions.push(ScramCredentialUpsertion {
            name: user.to_owned(),
            mechanism: number(mechanism),
            iterations,
            salted_password: salted(mechanism, password, &salt, iterations),
            salt,
        });
    }
    let request =
        AlterUserScramCredentialsRequest { deletions: deleted.iter().map(deletion).collect(), upsertions };
    let answer = admin.call(&Target::Any, &request).await.map_err(execution)?;
    for result in answer.results {
        checked(result.error_code, result.error_message)?;
    }
    Ok(())
}

/// `[iterations=N,]password=…`.
fn parse<'a>(mechanism: &str, text: &'a str) -> Result<(i32, &'a str), Thrown> {
    let invalid =
        || Thrown::illegal_argument(format!("Invalid credential property {}=[hidden]", constant(mechanism)));
    let (iterations, rest) = match text.strip_prefix("iterations=") {
        Some(rest) => {
            let (digits, rest) = rest.split_once(',').ok_or_else(invalid)?;
            if !digits.strip_prefix('-').unwrap_or(digits).bytes().all(|it| it.is_ascii_digit()) {
                return Err(invalid());
            }
            let number =
                || Thrown::new("java.lang.NumberFormatException", format!("For input string: \"{digits}\""));
            (digits.parse().map_err(|_| number())?, rest)
        }
        None => (-1, text),
    };
    let password = rest.strip_prefix("password=").filter(|it| !it.contains('\n')).ok_or_else(invalid)?;
    let iterations = if iterations == -1 { ITERATIONS } else { iterations };
    if iterations < ITERATIONS {
        let message =
            format!("Iterations {iterations} is less than the minimum {ITERATIONS} required for {mechanism}");
        return Err(Thrown::illegal_argument(message));
    }
    Ok((iterations, password))
}

/// The name of the reference's constant.
fn constant(mechanism: &str) -> String {
    mechanism.replace('-', "_")
}

/// `Hi` of RFC 5802.
fn salted(mechanism: &str, password: &str, salt: &[u8], iterations: i32) -> Vec<u8> {
    let (password, rounds) = (password.as_bytes(), iterations.unsigned_abs());
    if mechanism == "SCRAM-SHA-256" {
        pbkdf2::pbkdf2_hmac_array::<Sha256, 32>(password, salt, rounds).to_vec()
    } else {
        pbkdf2::pbkdf2_hmac_array::<Sha512, 64>(password, salt, rounds).to_vec()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_credential_is_a_password_and_how_often_it_is_hashed() {
        let parsed =
            |text: &'static str| parse("SCRAM-SHA-256", text).map_err(|thrown| thrown.text().to_owned());
        assert_eq!(parsed("password=a,b"), Ok((4096, "a,b")));
        assert_eq!(parsed("iterations=8192,password=x"), Ok((8192, "x")));
        assert_eq!(parsed("iterations=-1,password="), Ok((4096, "")));
        assert_eq!(parsed("x"), Err("Invalid credential property SCRAM_SHA_256=[hidden]".to_owned()));
        assert!(parsed("iterations=10,password=x").is_err_and(|text| text.contains("less than the minimum")));
    }

    #[test]
    fn the_salted_password_is_that_of_the_standard() {
        // RFC 7677, section 3: ServerKey and StoredKey come from this value; RFC 6070's construction with SHA-256.
        let salted = salted("SCRAM-SHA-256", "password", b"salt", 4096);
        let text: String = salted.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(text, "c5e478d59288c841aa530db6845c4c8d962893a001ce4e11a4963873aa98134a");
    }
}
