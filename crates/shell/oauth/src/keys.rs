//! An identity provider's public keys (RFC 7517), and signature verification (RFC 7518).
//!
//! Only keys that match the token's algorithm are tried. Shared secrets (`HS256`) and `none` are
//! not accepted.

use headwater_base::config::oauth::Endpoint;
use headwater_login::base64;
use headwater_login::jwt::Jwt;
use headwater_runtime::Runtime;
use ring::signature::{
    self, RsaParameters, RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm,
};
use serde_json::Value;

use crate::endpoint::fetch;
use crate::error::{Failure, FailureKind};

/// The maximum number of keys tried for one token, which may have no key id.
const MAX_TRIED: usize = 8;

#[derive(Debug, Default, PartialEq, Eq)]
pub struct KeySet(Vec<Key>);

#[derive(Debug, PartialEq, Eq)]
struct Key {
    id: Option<String>,
    /// The algorithm that the key is restricted to, if any.
    algorithm: Option<String>,
    public: Public,
}

#[derive(Debug, PartialEq, Eq)]
enum Public {
    Rsa { n: Vec<u8>, e: Vec<u8> },
    Point { curve: String, bytes: Vec<u8> },
}

#[derive(Clone, Copy)]
enum Algorithm {
    Rsa(&'static RsaParameters),
    Curve(&'static str, &'static dyn VerificationAlgorithm),
}

/// Why a token's signature was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unverified {
    /// The token's algorithm is not supported.
    Algorithm,
    /// The token's header has extensions that must be understood (`crit`).
    Extension,
    /// No key matches the token's key id and algorithm.
    Key,
    /// The signature does not match the key.
    Signature,
}

impl KeySet {
    /// Fetches the JWKS. Keys that are unsupported or not for signatures are skipped.
    ///
    /// # Errors
    /// If the document cannot be fetched or is not a JWKS.
    pub async fn fetch(runtime: &Runtime, endpoint: &Endpoint) -> Result<Self, Failure> {
        let document = fetch(runtime, endpoint, None).await?;
        Self::of(&document).ok_or_else(|| Failure::new(endpoint, FailureKind::NoKeys))
    }

    /// Reads a JWKS; `None` if the document is not one.
    #[must_use]
    pub fn of(document: &Value) -> Option<Self> {
        Some(Self(document["keys"].as_array()?.iter().filter_map(Key::of).collect()))
    }

    /// The number of keys.
    #[must_use]
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Checks the signature of a token.
    ///
    /// # Errors
    /// The reason for the rejection.
    pub fn verify(&self, token: &Jwt<'_>) -> Result<(), Unverified> {
        let algorithm = Algorithm::of(token.algorithm()).ok_or(Unverified::Algorithm)?;
        if token.header.contains_key("crit") {
            return Err(Unverified::Extension);
        }
        let id = token.header.get("kid");
        let named =
            self.0.iter().filter(|key| id.is_none_or(|id| id.as_str() == key.id.as_deref()));
        let meant =
            named.filter(|key| key.algorithm.as_deref().is_none_or(|it| it == token.algorithm()));
        let mut outcomes = meant
            .filter_map(|key| key.public.has_signed(algorithm, token))
            .take(MAX_TRIED)
            .peekable();
        outcomes.peek().ok_or(Unverified::Key)?;
        if outcomes.any(|has_signed| has_signed) { Ok(()) } else { Err(Unverified::Signature) }
    }
}

impl Key {
    fn of(key: &Value) -> Option<Self> {
        let text = |name: &str| key[name].as_str();
        let verifies =
            key["key_ops"].as_array().is_none_or(|all| all.iter().any(|it| it == "verify"));
        if !verifies || text("use").is_some_and(|purpose| purpose != "sig") {
            return None;
        }

        // Some providers use standard Base64 instead of Base64url, or prefix numbers with a zero
        // byte.
        let bytes = |name| base64::decode_url(&text(name)?.replace('+', "-").replace('/', "_"));
        let number = |name| {
            Some(bytes(name)?.into_iter().skip_while(|byte| *byte == 0).collect::<Vec<u8>>())
        };
        let coordinate = |name, width: usize| {
            let number = number(name)?;
            Some([vec![0; width.checked_sub(number.len())?], number].concat())
        };
        // Encode an elliptic-curve public key as an uncompressed SEC 1 point: the byte 4, then x
        // and y.
        let point =
            |width| Some([vec![4], coordinate("x", width)?, coordinate("y", width)?].concat());

        let curve = text("crv").unwrap_or_default().to_owned();
        let public = match (text("kty")?, curve.as_str()) {
            ("RSA", _) => {
                Public::Rsa { n: number("n").filter(|n| n.len() >= 2_048 / 8)?, e: number("e")? }
            }
            ("EC", "P-256") => Public::Point { curve, bytes: point(32)? },
            ("EC", "P-384") => Public::Point { curve, bytes: point(48)? },
            ("OKP", "Ed25519") => Public::Point { curve, bytes: bytes("x")? },
            _ => return None,
        };

        Some(Self {
            id: text("kid").map(str::to_owned),
            algorithm: text("alg").map(str::to_owned),
            public,
        })
    }
}

impl Public {
    /// Verifies the signature; `None` if the key type does not match the algorithm.
    fn has_signed(&self, algorithm: Algorithm, token: &Jwt<'_>) -> Option<bool> {
        let signed = token.signed.as_bytes();
        let signature = &token.signature;
        match (self, algorithm) {
            (Self::Rsa { n, e }, Algorithm::Rsa(padding)) => {
                Some(RsaPublicKeyComponents { n, e }.verify(padding, signed, signature).is_ok())
            }
            (Self::Point { curve, bytes }, Algorithm::Curve(name, algorithm)) if curve == name => {
                Some(UnparsedPublicKey::new(algorithm, bytes).verify(signed, signature).is_ok())
            }
            _ => None,
        }
    }
}

impl Algorithm {
    fn of(name: &str) -> Option<Self> {
        Some(match name {
            "RS256" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA256),
            "RS384" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA384),
            "RS512" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA512),
            "PS256" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA256),
            "PS384" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA384),
            "PS512" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA512),
            "ES256" => Self::Curve("P-256", &signature::ECDSA_P256_SHA256_FIXED),
            "ES384" => Self::Curve("P-384", &signature::ECDSA_P384_SHA384_FIXED),
            "EdDSA" => Self::Curve("Ed25519", &signature::ED25519),
            _ => return None,
        })
    }
}
