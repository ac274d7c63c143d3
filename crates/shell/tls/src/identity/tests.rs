//! Tests of common key and certificate formats. `testdata/stores/make` has the commands that made
//! the stores.

use super::*;

/// A certificate of X.509 v1, as `openssl x509 -req` makes it without extensions, and its key.
const V1: &str = include_str!("../../testdata/v1.pem");
const OTHER_KEY: &str = include_str!("../../testdata/other.key");
const LOCKED: &str = include_str!("../../testdata/stores/locked.pem");
const LOCKED_BY_3DES: &str = include_str!("../../testdata/stores/locked-3des.pem");

fn of(chain: &str, key: &str, password: Option<&str>) -> Result<Vec<String>, String> {
    Identity::pem(chain.as_bytes(), key.as_bytes(), password)
        .map(|it| it.names().into_iter().map(|it| it.subject).collect())
        .map_err(|why| why.to_string())
}

#[test]
fn pem_is_read_regardless_of_line_breaks() {
    let localhost = Ok(vec!["CN=localhost".to_owned()]);
    assert_eq!(of(V1, V1, None), localhost);
    let in_one_line = V1.replace('\n', " ");
    assert_eq!(of(&in_one_line, &in_one_line, None), localhost);
    let bags =
        format!("Bag Attributes\n    friendlyName: kafka\nKey Attributes: <No Attributes>\n{V1}");
    assert_eq!(of(&bags, &bags, None), localhost);
}

#[test]
fn a_key_with_a_password_is_opened_by_it() {
    for locked in [LOCKED, LOCKED_BY_3DES] {
        assert_eq!(of(V1, locked, Some("key-secret")), Ok(vec!["CN=localhost".to_owned()]));
        let said = of(V1, locked, Some("wrong")).expect_err("another password");
        assert!(said.contains("its password is wrong"), "{said}");
        assert!(of(V1, locked, None).is_err_and(|said| said.contains("set ssl.key.password")));
    }
}

#[test]
fn unusable_keys_and_certificates_report_the_reason() {
    let why = |chain: &str, key: &str| of(chain, key, None).expect_err("unusable");
    assert_eq!(why(V1, OTHER_KEY), "the first certificate is not that of the private key");
    assert_eq!(why(OTHER_KEY, V1), "there is no certificate in it (BEGIN CERTIFICATE)");
    assert!(why(V1, "").starts_with("there is no private key in it that can be read"));
    let broken = V1.replace("-----BEGIN CERTIFICATE-----", "-----BEGIN CERTIFICATE-----\n!");
    assert!(why(&broken, V1).contains("certificate"));
}

#[test]
fn an_unsupported_key_type_suggests_a_keytool_command() {
    let unknown = "-----BEGIN PRIVATE KEY-----\nMAMCAQA=\n-----END PRIVATE KEY-----\n";
    let said = of(V1, unknown, None).expect_err("no key that can be used");
    assert!(said.contains("keytool -genkeypair -keyalg RSA -keysize 3072"), "{said}");
}
