//! JSON Web Tokens (RFC 7519) in their compact form: `HEADER.CLAIMS.SIGNATURE`. This module does
//! not validate them.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::config::oauth::Claim;
use serde_json::{Map, Value};

use crate::base64;

/// A parsed token.
pub struct Jwt<'a> {
    /// The JOSE header, which describes the signature.
    pub header: Map<String, Value>,
    /// The token's encoded `header.claims` part, which the signature covers.
    pub signed: &'a str,
    pub signature: Vec<u8>,
    claims: &'a str,
}

/// A token's claims. The accessors return an error if a claim has the wrong type.
pub struct Claims(Map<String, Value>);

impl<'a> Jwt<'a> {
    /// Parses a token; `None` if it is malformed.
    #[must_use]
    pub fn parse(token: &'a str) -> Option<Self> {
        let (signed, signature) = token.rsplit_once('.')?;
        let (header, claims) = signed.split_once('.')?;
        Some(Self {
            header: object(header)?,
            signed,
            signature: base64::decode_url(signature)?,
            claims,
        })
    }

    /// The `alg` header.
    #[must_use]
    pub fn algorithm(&self) -> &str {
        self.header.get("alg").and_then(Value::as_str).unwrap_or_default()
    }

    /// Parses the token's claims without verifying the signature. If the signature must be
    /// verified, do that first.
    #[must_use]
    pub fn claims(&self) -> Option<Claims> {
        object(self.claims).map(Claims)
    }
}

fn object(part: &str) -> Option<Map<String, Value>> {
    serde_json::from_slice(&base64::decode_url(part)?).ok()
}

fn texts(claim: &Value) -> Option<Vec<&str>> {
    match claim {
        Value::Array(items) => items.iter().map(Value::as_str).collect(),
        one => one.as_str().map(|text| vec![text]),
    }
}

/// Why a token's groups cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnknownGroups {
    /// The token has no groups claim: either the user has no groups, or the client requested a
    /// token without them.
    #[error("it has no groups claim (see headwater.oauth.groups.claim.required)")]
    Missing,
    #[error("its groups claim is not a string or a list of strings")]
    WrongType,
    /// The token refers to an external source for its groups claim, as Entra ID does for a user
    /// with many groups.
    #[error("the provider has left out its groups claim (_claim_names)")]
    Distributed,
}

/// The error for a claim with an unexpected JSON type.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("its claim {name} has a wrong type")]
pub struct WrongClaimType {
    pub name: String,
}

impl Claims {
    fn get<'a, T>(
        &'a self,
        name: &str,
        read: impl Fn(&'a Value) -> Option<T>,
    ) -> Result<Option<T>, WrongClaimType> {
        let claim = self.0.get(name).filter(|claim| !claim.is_null());
        claim
            .map(|claim| read(claim).ok_or_else(|| WrongClaimType { name: name.to_owned() }))
            .transpose()
    }

    /// A string claim.
    ///
    /// # Errors
    /// The claim has another type.
    pub fn text(&self, name: &str) -> Result<Option<&str>, WrongClaimType> {
        self.get(name, Value::as_str)
    }

    /// Whether a boolean claim is present and false. Some providers send booleans as strings.
    #[must_use]
    pub fn is_false(&self, name: &str) -> bool {
        self.0.get(name).is_some_and(|claim| claim == false || claim == "false")
    }

    /// Reads a JWT claim whose value is a string or a list of strings.
    ///
    /// # Errors
    /// The claim has another type.
    pub fn texts(&self, name: &str) -> Result<Option<Vec<&str>>, WrongClaimType> {
        self.get(name, texts)
    }

    /// Reads the user's groups from the named claim, sorted and without duplicates. If no claim has
    /// exactly that name, the name is treated as a dotted path into nested objects, as in
    /// `realm_access.roles`.
    ///
    /// # Errors
    /// The token does not show all groups, so a DENY on one of them could be missed.
    pub fn groups(&self, name: &str) -> Result<BTreeSet<&str>, UnknownGroups> {
        if self.0.get("_claim_names").is_some_and(|names| names.get(name).is_some()) {
            return Err(UnknownGroups::Distributed);
        }
        let nested = || {
            let mut path = name.split('.');
            let first = self.0.get(path.next()?)?;
            path.try_fold(first, |object, name| object.get(name))
        };
        match self.0.get(name).or_else(nested) {
            None | Some(Value::Null) => Err(UnknownGroups::Missing),
            Some(claim) => texts(claim).map(BTreeSet::from_iter).ok_or(UnknownGroups::WrongType),
        }
    }

    /// A time claim, in milliseconds since 1970.
    ///
    /// # Errors
    /// The claim is not a number.
    pub fn time_ms(&self, name: &str) -> Result<Option<i64>, WrongClaimType> {
        self.get(name, |claim| claim.as_f64().map(|seconds| (seconds * 1_000.0).round() as i64))
    }
}

/// Whether `text` has the syntax of a bearer token, JWT or not (`b64token` of RFC 6750).
#[must_use]
pub fn is_bearer_token(text: &str) -> bool {
    let text = text.trim_end_matches('=');
    !text.is_empty()
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~+/".contains(&byte))
}

/// Creates an unsigned token.
#[must_use]
pub fn unsecured(claims: &BTreeMap<String, Claim>, now_ms: i64, lifetime_s: i64) -> String {
    let value = |claim: &Claim| match claim.clone() {
        Claim::Text(text) => Value::from(text),
        Claim::Number(number) => Value::from(number),
        Claim::List(texts) => Value::from(texts),
    };
    let mut all: Map<_, _> =
        claims.iter().map(|(name, claim)| (name.clone(), value(claim))).collect();
    let now_s = now_ms / 1_000;
    all.extend([
        ("iat".to_owned(), now_s.into()),
        ("exp".to_owned(), now_s.saturating_add(lifetime_s).into()),
    ]);
    let claims = base64::encode_url(Value::Object(all).to_string().as_bytes());
    format!("{}.{claims}.", base64::encode_url(br#"{"alg":"none"}"#))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_are_read_completely_or_not_at_all() {
        for (json, name, expected) in [
            (r#"{"g": ["/ops", "a b", "/ops"]}"#, "g", Ok(vec!["/ops", "a b"])),
            (r#"{"g": "a,b"}"#, "g", Ok(vec!["a,b"])),
            (r#"{"realm": {"roles": ["a"]}}"#, "realm.roles", Ok(vec!["a"])),
            (r#"{"https://a.test/g": ["a"]}"#, "https://a.test/g", Ok(vec!["a"])),
            (r#"{"g": []}"#, "g", Ok(vec![])),
            ("{}", "g", Err(UnknownGroups::Missing)),
            (r#"{"g": null}"#, "g", Err(UnknownGroups::Missing)),
            (r#"{"realm": {}}"#, "realm.roles", Err(UnknownGroups::Missing)),
            (r#"{"g": ["a", 1]}"#, "g", Err(UnknownGroups::WrongType)),
            (r#"{"_claim_names": {"g": "src1"}}"#, "g", Err(UnknownGroups::Distributed)),
        ] {
            let claims = Claims(serde_json::from_str(json).expect("an object"));
            assert_eq!(claims.groups(name).map(Vec::from_iter), expected, "{json}");
        }
    }
}
