//! Compares certificate verification with Java's. `testdata/trust` contains many kinds of
//! certificates, and lists which peers Java accepts when each of them is the trust store.

mod limbo;

use std::collections::BTreeMap;

use rustls::client::danger::ServerCertVerifier as _;

use super::*;
use crate::client::ServerVerifier;

const CERTIFICATES: &str = include_str!("../../testdata/trust/certificates.pem");
const EXPECTED: &str = include_str!("../../testdata/trust/expected.txt");

fn all() -> BTreeMap<&'static str, CertificateDer<'static>> {
    let named =
        CERTIFICATES.split("name: ").skip(1).map(|part| part.split_once('\n').expect("a line"));
    named.map(|(name, pem)| (name, certificates(pem.as_bytes()).expect("PEM").remove(0))).collect()
}

/// The roles in which a chain is accepted, in the format of Java's recorded verdicts.
fn said(trusted: &CertificateDer<'static>, shown: &[CertificateDer<'static>]) -> String {
    let authorities = Authorities::of(vec![trusted.clone()]);
    let clients = ClientVerifier::new(&authorities, true);
    let servers = ServerVerifier { authorities, checks_names: false };
    let now = UnixTime::now();
    let name = ServerName::try_from("localhost").expect("a name");
    let (own, others) = shown.split_first().expect("a certificate");
    let is_server = servers.verify_server_cert(own, others, &name, &[], now).is_ok();
    let is_client = clients.verify_client_cert(own, others, now).is_ok();
    format!("{} {}", if is_server { "server" } else { "-" }, if is_client { "client" } else { "-" })
}

/// The expected results for the certificate chains that Headwater validates more strictly than
/// Java, which ignores the name constraints of a trusted CA.
const STRICTER: [(&str, &str); 6] = [
    ("constrained\tconstrained/v3", "- -"),
    ("constrained\tconstrained/v3 constrained", "- -"),
    ("constrained\tconstrained/v1", "- client"),
    ("constrained\tconstrained/v1 constrained", "- client"),
    ("constrained\tconstrained/ca", "- -"),
    ("constrained\tconstrained/ca constrained", "- -"),
];

#[test]
fn every_accepted_peer_is_also_accepted_by_java() {
    let expected: BTreeMap<&str, &str> =
        EXPECTED.lines().map(|line| line.rsplit_once('\t').expect("three columns")).collect();
    let all = all();
    let mut believed = 0;
    for (trusted, trusted_certificate) in &all {
        for (shown, certificate) in &all {
            let issuer = shown.split_once('/').map_or("authority", |(issuer, _)| issuer);
            let with_issuer = [certificate.clone(), all[issuer].clone()];
            for (certificates, shown) in [
                (&with_issuer[..1], (*shown).to_owned()),
                (&with_issuer, format!("{shown} {issuer}")),
            ] {
                let case = format!("{trusted}\t{shown}");
                let of_java = expected.get(&*case).copied().unwrap_or("- -");
                let is_twice = shown == format!("{issuer} {issuer}");
                let of_java =
                    STRICTER.iter().find(|(it, _)| *it == case).map_or(of_java, |(_, ours)| ours);
                if !is_twice {
                    assert_eq!(said(trusted_certificate, certificates), of_java, "{case}");
                    believed += usize::from(of_java != "- -");
                }
            }
        }
    }
    assert!(believed > 100, "{believed}");
}

#[test]
fn all_trusted_subjects_are_sent_to_clients() {
    let all = all();
    let authorities = Authorities::of(vec![all["leaf"].clone(), all["authority"].clone()]);
    assert_eq!((authorities.anchors.len(), authorities.known.len()), (1, 2));
    assert_eq!(ClientVerifier::new(&authorities, false).root_hint_subjects().len(), 2);
}

const CHAINS: &str = include_str!("../../testdata/chains/chains.pem");
const CHAINS_IN_JAVA: &str = include_str!("../../testdata/chains/expected.txt");

/// Parses the test certificate chains in `testdata/chains`, by case name. Each has the peer's
/// certificate first and the trusted certificate last.
fn chains() -> BTreeMap<&'static str, Vec<CertificateDer<'static>>> {
    let named = CHAINS.split("case: ").skip(1).map(|part| part.split_once('\n').expect("a line"));
    named.map(|(name, pem)| (name, certificates(pem.as_bytes()).expect("PEM"))).collect()
}

/// The certificate chains for which Headwater's validation result differs from Java's, with
/// Headwater's expected result. `docs/secure/security.md` lists the differences.
const DIFFERENT_CHAINS: [(&str, &str); 17] = [
    // Unlike Java, reject SHA-1 and RSA-1024 signatures, because they are too weak.
    ("signature P-256 -sha1", "- -"),
    ("signature P-384 -sha1", "- -"),
    ("signature P-521 -sha1", "- -"),
    ("signature RSA-2048 -sha1", "- -"),
    ("signature RSA-1024 -sha256", "- -"),
    // Unlike Java, reject RSA with SHA-224 or SHA3-256, and Ed448, because `ring` does not
    // implement them.
    ("signature RSA-2048 -sha224", "- -"),
    ("signature RSA-2048 -sha3-256", "- -"),
    ("signature ED448", "- -"),
    // Unlike Java, do not accept the Server Gated Cryptography key usage in place of serverAuth.
    ("leaf extendedKeyUsage=msSGC", "- -"),
    // Unlike Java, reject a wildcard name that would match a host which the CA's name constraints
    // exclude.
    (
        "intermediate nameConstraints=critical,excluded;DNS:kafka.example.com, leaf \
         subjectAltName=DNS:*.example.com",
        "- -",
    ),
    // Unlike Java, reject a leaf that has only `anyPolicy` if its CA inhibits `anyPolicy` (RFC
    // 5280, 6.1.3 (d) (2)).
    (
        "intermediate that requires 1.2.3.1 and inhibits anyPolicy, leaf \
         certificatePolicies=2.5.29.32.0",
        "- -",
    ),
    // Like OpenSSL and unlike Java, reject an excluded name even if it is encoded in a different
    // ASN.1 string type.
    ("intermediate that excludes O=Example, leaf MASK:0x4 Example", "- -"),
    ("intermediate that excludes O=Example, leaf MASK:0x800 Example", "- -"),
    // Unlike Java, reject the certificate for a server, because its CN would match a host outside
    // the CA's name constraints.
    ("intermediate for example.com, leaf /CN=svc_orders", "- client"),
    // Unlike Java, do not treat a client's X.509 v1 certificate in the trust store as a CA.
    ("trusted X.509 v1 certificate that is not self-issued", "- -"),
    // Accept critical nsCertType and certificatePolicies extensions. Java knows them, but rejects
    // them here only because they are critical.
    ("leaf nsCertType=critical,client,server", "server client"),
    ("leaf certificatePolicies=critical,@qualified", "server client"),
];

#[test]
fn signature_algorithms_and_extensions_are_judged_as_in_java() {
    let chains = chains();
    let mut wrong = Vec::new();
    for line in CHAINS_IN_JAVA.lines() {
        let (case, of_java) = line.split_once('\t').expect("two columns");
        let different = DIFFERENT_CHAINS.iter().find(|(it, _)| *it == case).map(|(_, ours)| *ours);
        assert_ne!(different, Some(of_java), "{case} is no difference");
        let (trusted, shown) = chains[case].split_last().expect("certificates");
        let ours = said(trusted, shown);
        if ours != different.unwrap_or(of_java) {
            wrong.push(format!("{case}: {ours}; Java: {of_java}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(chains.len() > 100 && chains.len() == CHAINS_IN_JAVA.lines().count());
}

fn rejection(
    trusted: &CertificateDer<'static>,
    shown: &[CertificateDer<'static>],
) -> Option<String> {
    let verdict = Authorities::of(vec![trusted.clone()]).verify(
        &shown[0],
        &shown[1..],
        UnixTime::now(),
        Role::Client,
    );
    verdict.err().map(|error| crate::cause::server_message(&error))
}

#[test]
fn a_rejection_names_the_certificate_and_the_reason() {
    let chains = chains();
    for (case, reason) in [
        (
            "signature RSA-2048 -sha1",
            "\"CN=leaf,O=Example\" is signed with RSA with SHA-1, which is not accepted",
        ),
        ("leaf nsCertType=server", "\"CN=leaf,O=Example\" has an nsCertType that lacks client"),
        ("leaf 1.2.3.4=critical,DER:0500", "has the unsupported critical extension 1.2.3.4"),
        (
            "intermediate keyUsage=digitalSignature, leaf subjectAltName=DNS:kafka.example.com",
            "\"CN=intermediate,O=Example\" has signed another one, but its keyUsage lacks \
             keyCertSign",
        ),
        ("two intermediates, one missing", "did not send the certificate of an intermediate CA"),
    ] {
        let (trusted, shown) = chains[case].split_last().expect("certificates");
        let told = rejection(trusted, shown).expect(case);
        assert!(told.contains(reason), "{told}");
    }
}

/// Changing any byte must invalidate a certificate, because each byte is signed data, part of the
/// signature, or DER structure.
#[test]
fn a_chain_with_any_changed_byte_is_rejected() {
    let chains = chains();
    let case = "intermediate for O=Example and example.com addresses, leaf \
                /O=Example/CN=leaf/emailAddress=a@example.com";
    let (trusted, shown) = chains[case].split_last().expect("certificates");
    assert_eq!(rejection(trusted, shown), None);
    for (index, certificate) in shown.iter().enumerate() {
        for at in 0..certificate.len() {
            let mut changed = shown.to_vec();
            let mut bytes = certificate.to_vec();
            bytes[at] ^= 1 << (at % 8);
            changed[index] = bytes.into();
            assert!(rejection(trusted, &changed).is_some(), "certificate {index}, byte {at}");
        }
    }
}

#[test]
fn a_changed_certificate_with_a_long_pss_salt_is_rejected() {
    let chain = &chains()["signature RSA-2048 -sigopt rsa_padding_mode:pss"];
    assert_eq!(rejection(&chain[1], &chain[..1]), None);
    for at in (0..chain[0].len()).step_by(5) {
        let mut bytes = chain[0].to_vec();
        bytes[at] ^= 1 << (at % 8);
        assert!(rejection(&chain[1], &[bytes.into()]).is_some(), "byte {at}");
    }
}

#[test]
fn the_search_for_a_path_is_bounded() {
    let chains = chains();
    let self_signed = chains.values().filter_map(|chain| chain.last()).filter(|root| {
        Certificate::read(root)
            .and_then(|it| it.name())
            .is_some_and(|name| name == "CN=root,O=Example")
    });
    let mut shown: Vec<_> = self_signed.cloned().collect();
    shown.sort_by(|one, other| one.as_ref().cmp(other.as_ref()));
    shown.dedup();
    // Path building must terminate although each of the many presented certificates could have
    // issued any of the others.
    assert!(shown.len() > 10);
    let told = rejection(&all()["authority"], &shown).expect("no path");
    assert!(told.contains("not in the trust store"), "{told}");
}
