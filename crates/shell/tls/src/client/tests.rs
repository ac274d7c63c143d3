//! Tests of server certificate verification. They reuse the certificates of the broker's tests.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::*;
use crate::{Acceptor, Clients, certificates, try_handshake};

const NODE: &str = include_str!("../../../broker/testdata/tls/node.pem");
const ALICE: &str = include_str!("../../../broker/testdata/tls/alice.pem");
const AUTHORITY: &str = include_str!("../../../broker/testdata/tls/authority.pem");
const EXPIRED: &str = include_str!("../../../broker/testdata/tls/expired.pem");
const MALLORY: &str = include_str!("../../../broker/testdata/tls/mallory.pem");
/// A certificate of X.509 v1, as `openssl x509 -req` makes it without extensions.
const V1: &str = include_str!("../../testdata/v1.pem");

/// The result of verifying the server certificate `shown` against the trust store `trusted`.
fn told(trusted: &str, shown: &str, host: &str, checks_names: bool) -> Result<(), String> {
    let servers = ServerVerifier {
        authorities: Authorities::pem(trusted.as_bytes()).expect("usable"),
        checks_names,
    };
    let shown = certificates(shown.as_bytes()).expect("a certificate");
    let name = ServerName::try_from(host).expect("a name");
    let verified = servers.verify_server_cert(&shown[0], &shown[1..], &name, &[], UnixTime::now());
    verified.map(drop).map_err(|error| cause::client_message(&error))
}

#[test]
fn a_server_is_verified_by_its_ca_and_host_name() {
    assert_eq!(told(AUTHORITY, NODE, "localhost", true), Ok(()));
    assert_eq!(told(AUTHORITY, NODE, "example.com", false), Ok(()));
    assert_eq!(told(AUTHORITY, V1, "localhost", true), Ok(()), "by the name in its CN");
    for (trusted, shown, host, why) in [
        (AUTHORITY, NODE, "example.com", "does not match the host name"),
        (MALLORY, NODE, "localhost", "unknown CA"),
        (AUTHORITY, EXPIRED, "localhost", "expired"),
        (MALLORY, V1, "localhost", "unknown CA"),
        (MALLORY, AUTHORITY, "localhost", "unknown CA"),
        (V1, V1, "example.com", "does not match the host name"),
    ] {
        let said = told(trusted, shown, host, true).expect_err(why);
        assert!(said.contains(why), "{said}");
    }
}

#[test]
fn a_directly_trusted_certificate_needs_no_ca() {
    assert_eq!(told(AUTHORITY, AUTHORITY, "localhost", false), Ok(()));
    assert_eq!(told(V1, V1, "LOCALHOST", true), Ok(()));
    // Host name verification also applies to a directly trusted certificate.
    assert!(
        told(AUTHORITY, AUTHORITY, "localhost", true)
            .is_err_and(|said| said.contains("does not match the host name"))
    );
}

/// A test clock that holds the time in milliseconds since 1970.
#[derive(Debug)]
struct TestClock(AtomicU64);

impl TimeProvider for TestClock {
    fn current_time(&self) -> Option<UnixTime> {
        Some(UnixTime::since_unix_epoch(Duration::from_millis(self.0.load(Ordering::Relaxed))))
    }
}

#[test]
fn a_session_is_not_resumed_after_a_certificate_has_expired() {
    let identity = |pem: &str| Identity::pem(pem.as_bytes(), pem.as_bytes(), None).expect("usable");
    for (version, expiring) in
        [("TLSv1.2", ALICE), ("TLSv1.3", ALICE), ("TLSv1.2", NODE), ("TLSv1.3", NODE)]
    {
        let until_ms = identity(expiring).first_to_expire().expect("a validity").until_ms;
        let clock = Arc::new(TestClock(AtomicU64::new(until_ms.unsigned_abs() - 60_000)));
        let terms = ClientTerms {
            authorities: Authorities::pem(AUTHORITY.as_bytes()).expect("usable"),
            identity: Some(identity(ALICE)),
            protocols: Protocols::new(&[version.to_owned()], &[]).expect("a version"),
            checks_names: true,
        };
        let clients = (expiring == ALICE).then(|| Clients::new(&terms.authorities, true));
        let mut connector = Connector::with_clock(clock.clone(), &terms);
        if clients.is_some() {
            // Enable session resumption on the client, and give it the real clock so that it still
            // considers the server's certificate valid.
            connector = Connector::with_clock(Arc::new(DefaultTimeProvider), &terms);
            Arc::make_mut(&mut connector.config).resumption = rustls::client::Resumption::default();
        }
        let acceptor =
            Acceptor::with_clock(clock.clone(), &identity(NODE), &terms.protocols, clients);
        try_handshake(&connector, "localhost", &acceptor).expect(version);
        clock.0.fetch_add(120_000, Ordering::Relaxed);
        let refusal = try_handshake(&connector, "localhost", &acceptor).expect_err(version);
        assert!(refusal.to_string().contains("expired"), "{refusal}");
    }
}
