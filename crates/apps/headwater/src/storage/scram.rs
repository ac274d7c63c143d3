//! `--add-scram`: the initial users of a cluster (`org.apache.kafka.metadata.storage.ScramParser`).
//!
//! ```text
//! SCRAM-SHA-256=[name=alice,password=alice-secret]
//! SCRAM-SHA-512=[name=alice,iterations=8192,salt="N3E=",saltedpassword="YCE="]
//! ```

use std::collections::BTreeMap;
use std::io::Read as _;

use headwater_base::config::node::SaslMechanism;
use headwater_protocol::metadata::user_scram_credential_record::UserScramCredentialRecord;
use headwater_security::{base64, scram};

use crate::failure::Failure;

/// Parses one argument. Error messages never contain the password.
pub fn parse(argument: &str) -> Result<UserScramCredentialRecord, Failure> {
    let argument = argument.trim();
    let (name, list) = argument.split_once('=').ok_or_else(|| {
        Failure(
            "Failed to find equals sign in SCRAM argument: it is \
             MECHANISM=[name=NAME,password=PASSWORD]"
                .to_owned(),
        )
    })?;

    let mechanism = SaslMechanism::of(name).and_then(|it| Some((it, it.scram_type()?)));
    let (mechanism, number) = mechanism
        .ok_or_else(|| Failure(format!("The add-scram mechanism {name} is not supported.")))?;
    let list = list
        .strip_prefix('[')
        .ok_or_else(|| Failure("Expected configuration string to start with [".to_owned()))?
        .strip_suffix(']')
        .ok_or_else(|| Failure("Expected configuration string to end with ]".to_owned()))?;

    let mut parts = parts(list)?;
    let user = parts
        .remove("name")
        .ok_or_else(|| Failure("You must supply 'name' to add-scram".to_owned()))?;
    let salt = match parts.remove("salt") {
        Some(text) => Some(decode_base64(text, "Failed to decode given salt")?),
        None => None,
    };
    let iterations = iterations(parts.remove("iterations"), mechanism)?;

    let (password, salted) = (parts.remove("password"), parts.remove("saltedpassword"));
    let (salt, salted) = match (password, salted, salt) {
        (Some(password), _, salt) => {
            let salt = salt.map_or_else(random_salt, Ok)?;
            let salted = scram::salted_password(mechanism, password, &salt, iterations);
            (salt, salted)
        }
        (None, Some(text), Some(salt)) => {
            (salt, decode_base64(text, "Failed to decode given saltedPassword")?)
        }
        (None, Some(_), None) => {
            return Err(Failure(
                "You must supply 'salt' with 'saltedpassword' to add-scram".to_owned(),
            ));
        }
        (None, None, _) => {
            return Err(Failure(
                "You must supply one of 'password' or 'saltedpassword' to add-scram".to_owned(),
            ));
        }
    };
    if !parts.is_empty() {
        let unknown: Vec<&str> = parts.into_keys().collect();
        return Err(Failure(format!("Unknown SCRAM configurations: {}", unknown.join(", "))));
    }

    let credential = scram::credential(mechanism, &salted, salt, iterations);
    Ok(UserScramCredentialRecord {
        name: user.to_owned(),
        mechanism: number,
        salt: credential.salt,
        stored_key: credential.stored_key,
        server_key: credential.server_key,
        iterations,
    })
}

fn parts(list: &str) -> Result<BTreeMap<&str, &str>, Failure> {
    let part = |text| {
        let (key, value): (&str, &str) = str::split_once(text, '=')
            .ok_or_else(|| Failure("No equals sign found in a SCRAM component".to_owned()))?;
        let unquoted = value.strip_prefix('"').and_then(|value| value.strip_suffix('"'));
        Ok((key, unquoted.unwrap_or(value)))
    };
    list.split(',').map(part).collect()
}

fn decode_base64(text: &str, failure: &str) -> Result<Vec<u8>, Failure> {
    base64::decode(text).ok_or_else(|| Failure(failure.to_owned()))
}

fn iterations(text: Option<&str>, mechanism: SaslMechanism) -> Result<i32, Failure> {
    let Some(text) = text else { return Ok(scram::MIN_ITERATIONS) };
    let iterations =
        text.parse().map_err(|_| Failure(format!("Failed to parse iterations count: {text}")))?;
    let refuse = |bound: &str, limit: i32| {
        let name = mechanism.name().replace('-', "_");
        Err(Failure(format!(
            "The 'iterations' value must be {bound} {limit} for add-scram using {name}"
        )))
    };
    match iterations {
        ..scram::MIN_ITERATIONS => refuse(">=", scram::MIN_ITERATIONS),
        scram::MIN_ITERATIONS..=scram::MAX_ITERATIONS => Ok(iterations),
        _ => refuse("<=", scram::MAX_ITERATIONS),
    }
}

/// A random salt of digits and lower-case letters.
pub fn random_salt() -> Result<Vec<u8>, Failure> {
    const SOURCE: &str = "/dev/urandom";
    let mut bytes = [0; 26];
    std::fs::File::open(SOURCE)
        .and_then(|mut file| file.read_exact(&mut bytes))
        .map_err(|error| Failure::about(SOURCE, error))?;
    Ok(scram::salt(&bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_are_read_as_the_reference_reads_them() {
        let parsed = parse(
            "SCRAM-SHA-512=[name=alice,iterations=8192,salt=\"N3E=\",saltedpassword=\"YCE=\"]",
        );
        let record = parsed.expect("the reference's example");
        assert_eq!((record.name.as_str(), record.mechanism, record.iterations), ("alice", 2, 8192));
        assert_eq!((record.salt.as_slice(), record.stored_key.len()), (&b"7q"[..], 64));
        let one = parse(" SCRAM-SHA-256=[name=alice,password=a=b] ").expect("a password");
        let other = parse("SCRAM-SHA-256=[name=alice,password=a=b]").expect("a password");
        assert_ne!(one.salt, other.salt);
    }

    #[test]
    fn errors_match_the_reference_and_contain_no_secrets() {
        for (text, message) in [
            ("SCRAM-SHA-256", "Failed to find equals sign in SCRAM argument"),
            ("PLAIN=[name=a]", "The add-scram mechanism PLAIN is not supported."),
            ("SCRAM-SHA-256=name=a", "Expected configuration string to start with ["),
            ("SCRAM-SHA-256=[name=a", "Expected configuration string to end with ]"),
            ("SCRAM-SHA-256=[password=hidden]", "You must supply 'name' to add-scram"),
            (
                "SCRAM-SHA-256=[name=a]",
                "You must supply one of 'password' or 'saltedpassword' to add-scram",
            ),
            ("SCRAM-SHA-256=[name=a,hidden]", "No equals sign found in a SCRAM component"),
            ("SCRAM-SHA-256=[name=a,password=hidden,x=y]", "Unknown SCRAM configurations: x"),
            (
                "SCRAM-SHA-256=[name=a,password=hidden,iterations=1]",
                "The 'iterations' value must be >= 4096 for add-scram using SCRAM_SHA_256",
            ),
        ] {
            let failure = parse(text).expect_err(text).0;
            assert!(
                failure.starts_with(message) && !failure.contains("hidden"),
                "{text}: {failure}"
            );
        }
    }
}
