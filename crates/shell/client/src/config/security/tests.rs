//! Tests of parsing and rejecting security settings.

use super::*;
use crate::config::{ClientConfig, Role, properties};

const AUTHORITY: &str = include_str!("../../../../broker/testdata/tls/authority.pem");
const ALICE: &str = include_str!("../../../../broker/testdata/tls/alice.pem");
const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required \
                     username=\"alice\" password=\"se,cret\";";

fn read(pairs: &[(&str, &str)]) -> Result<Security> {
    let mut given = properties([("bootstrap.servers", "a:1")]);
    given.extend(properties(pairs.iter().copied()));
    ClientConfig::from_properties(&given).map(|(config, _)| config.bootstrap.security.clone())
}

#[test]
fn the_security_protocol_selects_tls_and_sasl() {
    let all = [
        ("ssl.truststore.type", "PEM"),
        ("ssl.truststore.certificates", AUTHORITY),
        ("ssl.keystore.type", "PEM"),
        ("ssl.keystore.key", ALICE),
        ("ssl.keystore.certificate.chain", ALICE),
        ("sasl.mechanism", "PLAIN"),
        ("sasl.jaas.config", PLAIN),
    ];

    for (protocol, is_encrypted, has_login) in [
        ("PLAINTEXT", false, false),
        ("SSL", true, false),
        ("sasl_plaintext", false, true),
        ("SASL_SSL", true, true),
    ] {
        let given = [&[("security.protocol", protocol)], &all[..]].concat();
        let read = read(&given).expect("usable");
        assert_eq!(
            (read.encryption.is_some(), read.login.is_some()),
            (is_encrypted, has_login),
            "{protocol}"
        );
        assert!(!format!("{read:?}").contains("se,cret"), "secrets are not shown");

        if has_login {
            let given = properties([("bootstrap.servers", "a:1")].into_iter().chain(given));
            let loaded = Loaded::parse(Role::Admin, &given).expect("usable");
            let Ok(Login::Password(login)) = login(&loaded) else {
                panic!("{protocol}: no password")
            };
            assert_eq!((login.user.as_str(), login.password.0.as_str()), ("alice", "se,cret"));
        }
        if let Some(terms) = read.encryption {
            assert!(terms.identity.is_some() && terms.checks_names);
        }
    }
}

#[test]
fn errors_name_missing_and_unsupported_settings() {
    let sasl = ("security.protocol", "SASL_PLAINTEXT");
    let ssl = ("security.protocol", "SSL");
    let plain = ("sasl.mechanism", "PLAIN");
    let scram = ("sasl.mechanism", "SCRAM-SHA-256");
    let bearer = ("sasl.mechanism", "OAUTHBEARER");
    let handler = ("sasl.login.callback.handler.class", "org.example.Own");
    let no_password = PLAIN.replace("password", "passwort");
    let pem = ("ssl.truststore.type", "PEM");

    for (given, named) in [
        (&[sasl][..], "sasl.jaas.config is not set: GSSAPI, the default SASL mechanism"),
        (&[sasl, ("sasl.mechanism", "NTLM")], "sasl.mechanism=NTLM is not supported"),
        (&[sasl, bearer], "nothing says where tokens of OAUTHBEARER come from"),
        (
            &[sasl, bearer, ("sasl.oauthbearer.assertion.private.key.passphrase", "se,cret")],
            "is not supported",
        ),
        (&[sasl, bearer, handler], "org.example.Own cannot be loaded"),
        (&[sasl, plain, handler], "org.example.Own cannot be loaded"),
        (&[sasl, plain], "sasl.jaas.config is not set"),
        (&[sasl, plain, ("sasl.jaas.config", "x")], "sasl.jaas.config: Login module control flag"),
        (
            &[sasl, scram, ("sasl.jaas.config", PLAIN)],
            "PlainLoginModule cannot be loaded in this build for SCRAM",
        ),
        (&[sasl, plain, ("sasl.jaas.config", &no_password)], "sasl.jaas.config has no password"),
        (&[ssl, ("ssl.truststore.location", "/x.jks")], "/x.jks: No such file"),
        (&[ssl, ("ssl.keystore.location", "/x.jks")], "key store password is not specified"),
        (
            &[ssl, ("ssl.truststore.location", "/x"), ("ssl.truststore.type", "BCFKS")],
            "-srcstoretype BCFKS",
        ),
        (&[ssl, pem, ("ssl.truststore.location", "/no/such.pem")], "/no/such.pem: No such file"),
        (
            &[ssl, pem, ("ssl.truststore.certificates", "x")],
            "ssl.truststore.certificates: there is no certificate",
        ),
        (&[ssl, ("ssl.enabled.protocols", "TLSv1.1")], "of which nothing is spoken any more"),
        (&[ssl, ("ssl.endpoint.identification.algorithm", "x")], "algorithm=x is not supported"),
        (
            &[ssl, ("ssl.keystore.type", "PEM"), ("ssl.keystore.key", ALICE)],
            "certificate chain is not specified",
        ),
        (&[ssl, ("ssl.cipher.suites", "TLS_X")], "ssl.cipher.suites names TLS_X"),
    ] {
        let refused = read(given).expect_err(named);
        assert!(refused.message().contains(named), "{refused}");
        assert!(!refused.message().contains("se,cret"), "{refused}");
    }
}
