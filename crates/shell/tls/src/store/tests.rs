//! Stores that `keytool` and `openssl` make. `testdata/stores/make` has the commands.

use std::path::Path;

use crate::{Authorities, Identity};

fn store(name: &str) -> Vec<u8> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/stores").join(name);
    std::fs::read(&path).unwrap_or_else(|error| panic!("{name}: {error}"))
}

fn shown(name: &str, password: &str, key_password: Option<&str>) -> Result<Vec<String>, String> {
    let identity = Identity::java(&store(name), password, key_password).map_err(|why| why.0)?;
    Ok(identity.names().into_iter().map(|it| it.subject).collect())
}

#[test]
fn keys_are_read_from_every_kind_of_store() {
    for (name, password, key_password, expected) in [
        ("keytool.jks", "store-secret", Some("key-secret"), "CN=localhost,O=Example"),
        ("keytool.p12", "store-secret", None, "CN=localhost,O=Example"),
        ("keytool-ec.p12", "store-secret", None, "CN=localhost"),
        ("openssl.p12", "store-secret", None, "CN=localhost"),
        ("openssl-old-ciphers.p12", "store-secret", None, "CN=localhost"),
        ("openssl-no-password.p12", "", None, "CN=localhost"),
    ] {
        assert_eq!(shown(name, password, key_password), Ok(vec![expected.to_owned()]), "{name}");
    }
    let several = shown("several.jks", "store-secret", None).expect("read");
    assert_eq!(several, ["CN=third", "CN=first", "CN=second"], "in the order of Java's map");
}

#[test]
fn a_trust_store_has_what_java_trusts() {
    for (name, password, count) in [
        ("trusted.jks", Some("store-secret"), 2),
        ("trusted.jks", None, 2),
        ("trusted.p12", Some("store-secret"), 1),
        ("keytool.jks", Some("store-secret"), 1),
        ("keytool.p12", Some("store-secret"), 1),
    ] {
        let authorities =
            Authorities::java(&store(name), password).unwrap_or_else(|why| panic!("{name}: {why}"));
        assert_eq!(authorities.known.len(), count, "{name}");
    }
}

#[test]
fn unreadable_stores_report_the_reason() {
    let trusted = |bytes: &[u8], password| Authorities::java(bytes, password).expect_err("refused").0;
    for (said, why) in [
        (shown("keytool.jks", "wrong", None).expect_err("refused"), "key store: its password is another one"),
        (shown("keytool.p12", "wrong", None).expect_err("refused"), "key store: its password is another one"),
        (shown("keytool.jks", "store-secret", None).expect_err("refused"), "private key node: its password"),
        (shown("trusted.jks", "store-secret", None).expect_err("refused"), "there is no private key in it"),
        (trusted(&store("trusted.p12"), None), "nothing can be read without its password"),
        (trusted(&store("openssl-only-certificates.p12"), Some("store-secret")), "that Java trusts"),
        (trusted(b"", None), "it is empty"),
        (trusted(b"# mine\n-----BEGIN CERTIFICATE-----", None), "it is in PEM"),
        (trusted(&[0xce; 9], None), "-srcstoretype JCEKS"),
        (trusted(b"other", None), "neither a JKS nor a PKCS12"),
    ] {
        assert!(said.contains(why), "{said}");
    }
}

#[test]
fn truncated_or_corrupt_stores_are_rejected() {
    for name in ["keytool.jks", "keytool.p12"] {
        let whole = store(name);
        for end in (0..whole.len()).step_by(97) {
            assert!(Authorities::java(&whole[..end], Some("store-secret")).is_err(), "{name} {end}");
            let mut damaged = whole.clone();
            damaged[end] ^= 1;
            assert!(Identity::java(&damaged, "store-secret", Some("key-secret")).is_err(), "{name} {end}");
        }
    }
}

#[test]
fn stores_are_converted_to_pem_that_plain_rustls_reads() {
    use rustls::pki_types::PrivateKeyDer;
    use rustls::pki_types::pem::PemObject as _;

    // Test only the `keytool` stores, because plain rustls rejects the X.509 v1 certificates in the stores that OpenSSL made.
    for name in ["keytool.p12", "keytool-ec.p12"] {
        let pem = crate::key_store_as_pem(&store(name), Some("store-secret")).expect(name);
        let key = PrivateKeyDer::from_pem_slice(pem.as_bytes()).expect(name);
        let chain = crate::certificates(pem.as_bytes()).expect(name);
        rustls::sign::CertifiedKey::from_der(chain, key, &crate::provider()).expect(name);
        assert_eq!(crate::key_store_as_pem(pem.as_bytes(), None), Ok(pem));
        assert!(crate::key_store_as_pem(&store(name), Some("wrong")).is_err());
    }
    assert!(crate::key_store_as_pem(&store("several.jks"), Some("store-secret")).is_err());
    let trusted = crate::trust_store_as_pem(&store("trusted.jks"), None).expect("a trust store");
    assert_eq!(Authorities::pem(trusted.as_bytes()).expect("PEM").known.len(), 2);
}
