//! The secret that all servers of a service share. It is the first record of a topic of its own.

use std::sync::{Arc, OnceLock};

use base64::prelude::{BASE64_URL_SAFE_NO_PAD as BASE64, Engine as _};
use headwater_client::shared::LogEntry;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::digest::Digest;
use ring::hmac;
use ring::rand::{SecureRandom as _, SystemRandom};

use super::position::{Point, Position};
use crate::engine::random;
use crate::failure::{Failure, Result};
use crate::server::Server;

const SECRET_BYTES: usize = 32;

pub(crate) struct Keys {
    positions: hmac::Key,
    tokens: LessSafeKey,
}

fn random_bytes<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    SystemRandom::new().fill(&mut bytes).expect("the system has random numbers");
    bytes
}

impl Keys {
    pub(super) fn topic(server: &Server) -> String {
        server.name("secret")
    }

    pub(super) async fn load(server: &Server) -> Result<Keys> {
        let (topic, first) = (Keys::topic(server), Arc::new(OnceLock::new()));
        let found = Arc::clone(&first);
        let builder = server.context.clients().config()?.topic_log(&topic);
        let log = builder.client_id("headwater-sql").open(move |record| {
            if let Some(secret) = record.value.filter(|it| it.len() == SECRET_BYTES) {
                found.get_or_init(|| secret.to_vec());
            }
        });
        let log = log.await?;

        // Each candidate has another key, so that compaction keeps the first of a race.
        if first.get().is_none() {
            log.write(LogEntry::put(random().to_string(), random_bytes::<SECRET_BYTES>())).await?;
        }
        let missing = || Failure::unavailable(format!("The topic {topic} has lost its record."));
        first.get().map(|secret| Keys::new(secret)).ok_or_else(missing)
    }

    fn new(secret: &[u8]) -> Keys {
        let secret = hmac::Key::new(hmac::HMAC_SHA256, secret);
        let [positions, tokens] =
            ["positions", "tokens"].map(|it| hmac::sign(&secret, it.as_bytes()));
        let tokens = UnboundKey::new(&CHACHA20_POLY1305, tokens.as_ref()).expect("it has 256 bits");
        Keys {
            positions: hmac::Key::new(hmac::HMAC_SHA256, positions.as_ref()),
            tokens: LessSafeKey::new(tokens),
        }
    }

    /// The position of a state for the reader and the query that `scope` identifies.
    pub(super) fn position(&self, scope: Digest, point: &Point) -> Position {
        let mut signature = hmac::Context::with_key(&self.positions);
        let parts = [scope.as_ref(), &point.topic_id, &point.digest.to_be_bytes()];
        parts.into_iter().for_each(|part| signature.update(part));
        point.ends.iter().for_each(|end| signature.update(&end.to_be_bytes()));

        let signature = *signature.sign().as_ref().first_chunk().expect("it has 256 bits");
        Position::new(&point.ends, u64::from_be_bytes(signature))
    }

    /// A text for a URL, from which only [`Keys::unseal`] can read the bytes.
    pub(crate) fn seal(&self, mut bytes: Vec<u8>) -> String {
        let nonce = random_bytes::<NONCE_LEN>();
        let unique = Nonce::assume_unique_for_key(nonce);
        self.tokens
            .seal_in_place_append_tag(unique, Aad::empty(), &mut bytes)
            .expect("it is short");
        BASE64.encode([&nonce[..], &bytes].concat())
    }

    pub(crate) fn unseal(&self, token: &str) -> Option<Vec<u8>> {
        let mut bytes = BASE64.decode(token).ok()?;
        let (nonce, sealed) = bytes.split_first_chunk_mut()?;
        let nonce = Nonce::assume_unique_for_key(*nonce);
        Some(self.tokens.open_in_place(nonce, Aad::empty(), sealed).ok()?.to_vec())
    }
}
