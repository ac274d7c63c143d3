//! Malformed frames at each step of SASL authentication, and malformed TLS handshakes. Each
//! connection then sends a Metadata request.

use std::io::{self, Read, Write as _};
use std::net::Shutdown;
use std::ops::Range;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::metadata_request::MetadataRequest;

use super::ports::{PASSWORD, Ports, authenticate, handshake};
use crate::attack::is_gone;
use crate::corpus::{Corpus, TARGET, framed};
use crate::mutate::mutate;
use crate::random::Random;
use crate::wire;

/// Well-formed SASL exchanges with invalid credentials.
#[rustfmt::skip]
const LOGINS: &[(&str, &[&str])] = &[
    ("PLAIN", &["\0healthy\0wrong"]),
    ("SCRAM-SHA-256", &["n,,n=healthy,r=nonce", "c=biws,r=nonce,p=AAAA"]),
    ("SCRAM-SHA-512", &["n,a=id,n=id,r=nonce,tokenauth=true", "c=biws,r=nonce,p=AAAA"]),
    // The two JWTs have the headers `{"alg":"EdDSA"}` and `{"alg":"none"}`, and the claims
    // `{"sub":"healthy","iat":1,"exp":1e10}`.
    ("OAUTHBEARER", &["n,,\x01auth=Bearer eyJhbGciOiJFZERTQSJ9.eyJzdWIiOiJoZWFsdGh5IiwiaWF0IjoxLCJleHAiOjFlMTB9.AAAA\x01\x01", "\x01"]),
    ("OAUTHBEARER", &["n,,\x01auth=Bearer eyJhbGciOiJub25lIn0.eyJzdWIiOiJoZWFsdGh5IiwiaWF0IjoxLCJleHAiOjFlMTB9.\x01k=v\x01\x01"]),
];

/// Sends a different sequence of hostile frames on a new unauthenticated connection in each round.
/// Returns how many connections wrongly received topic metadata.
pub fn send(ports: &Ports<'_>, corpus: &Corpus, rounds: Range<u64>) -> Result<u64, String> {
    let one = |round| {
        let mut random = Random::of("stranger", 0, round);
        let frames = frames(corpus, round, &mut random);
        match random.below(8) {
            0 => as_they_are(ports.tls, &frames),
            1 | 2 => as_they_are(ports.tls, &damaged(ports.hello()?, &mut random)),
            3 | 4 => encrypted(ports, &frames),
            _ => as_they_are(ports.sasl, &frames),
        }
    };
    rounds
        .map(|round| one(round).map(u64::from).map_err(|why| format!("round {round}: {why}")))
        .sum()
}

/// Whether a client with the correct password is served on both the plaintext and the TLS SASL
/// listener. This shows that the test can detect a served client.
pub fn is_served_with_password(ports: &Ports<'_>) -> Result<bool, String> {
    let frames = [handshake(1, "PLAIN"), authenticate(PASSWORD.to_vec()), topics()].concat();
    Ok(as_they_are(ports.sasl, &frames)? && encrypted(ports, &frames)?)
}

fn topics() -> Vec<u8> {
    let request = MetadataRequest { topics: None, ..MetadataRequest::default() };
    wire::frame(ApiKey::Metadata, 4, 1, &request).expect("it can be written")
}

fn damaged(mut bytes: Vec<u8>, random: &mut Random) -> Vec<u8> {
    (0..random.below(3)).for_each(|_| mutate(&mut bytes, random));
    bytes
}

fn frames(corpus: &Corpus, round: u64, random: &mut Random) -> Vec<u8> {
    let ((mechanism, messages), is_bare) = (LOGINS[random.below(LOGINS.len())], random.one_in(4));
    let mut frames = vec![handshake(i16::from(!is_bare), mechanism)];
    for message in messages {
        let message = damaged(message.as_bytes().to_vec(), random);
        frames.push(if is_bare { framed(&message) } else { authenticate(message) });
    }
    let at = random.below(frames.len());
    match random.below(6) {
        0 => frames.truncate(at),
        1 => frames[at] = damaged(frames[at].clone(), random),
        2 | 3 => frames[at] = corpus.hostile(round),
        _ => {}
    }
    frames.push(topics());
    frames.concat()
}

fn as_they_are(address: &str, bytes: &[u8]) -> Result<bool, String> {
    let mut stream = wire::connect(address)?;
    is_served(stream.write_all(bytes).and_then(|()| stream.shutdown(Shutdown::Write)), stream)
}

fn encrypted(ports: &Ports<'_>, bytes: &[u8]) -> Result<bool, String> {
    let mut stream = ports.encrypted()?;
    let sent = stream.write_all(bytes).and_then(|()| stream.flush());
    is_served(sent.and_then(|()| stream.sock.shutdown(Shutdown::Write)), stream)
}

/// Reads until the broker disconnects, and returns whether a response named the test topic.
fn is_served(sent: io::Result<()>, mut stream: impl Read) -> Result<bool, String> {
    let mut answers = Vec::new();
    let errors = [sent.err(), stream.read_to_end(&mut answers).err()];
    match errors
        .iter()
        .flatten()
        .find(|error| !is_gone(error) && error.kind() != io::ErrorKind::UnexpectedEof)
    {
        Some(error) => Err(format!("neither answered nor hung up: {error}")),
        None => Ok(answers.windows(TARGET.len()).any(|part| part == TARGET.as_bytes())),
    }
}
