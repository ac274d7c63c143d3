//! TLS settings.

use crate::config::definition::Check::OneOf;
use crate::config::definition::{Definition, NULL, boolean, class, is, list, password, text};

#[rustfmt::skip]
pub(in crate::config) const ROWS: &[Definition] = &[
    text("ssl.protocol", is("TLSv1.3")).per_broker()
        .doc("Protocol of a new TLS context."),
    text("ssl.provider", NULL).per_broker().restricts()
        .doc("Security provider for TLS."),
    list("ssl.enabled.protocols", is("TLSv1.2,TLSv1.3")).maybe_empty_list_of(&[]).per_broker().used()
        .doc("TLS versions that are allowed."),
    list("ssl.cipher.suites", is("")).maybe_empty_list_of(&[]).per_broker().used()
        .doc("Cipher suites that are allowed."),
    text("ssl.client.auth", is("none")).check(OneOf(&["required", "requested", "none"])).per_broker().used()
        .doc("Whether clients must present a certificate (mutual TLS)."),
    text("ssl.endpoint.identification.algorithm", is("https")).low().per_broker().used()
        .doc("Host name verification of other nodes: https, or none if empty."),
    class("ssl.engine.factory.class", NULL).low().per_broker().restricts()
        .doc("Java class that makes TLS engines."),
    text("ssl.keystore.type", is("JKS")).per_broker().used()
        .doc("Format of the key store: PEM, or one of JKS and PKCS12, which are told apart by what is in the file."),
    text("ssl.keystore.location", NULL).per_broker().used()
        .doc("File of the key store."),
    password("ssl.keystore.password", NULL).per_broker().used()
        .doc("Password of the key store; PEM has none."),
    password("ssl.keystore.key", NULL).per_broker().used()
        .doc("Private key in PEM."),
    password("ssl.keystore.certificate.chain", NULL).per_broker().used()
        .doc("Certificates in PEM."),
    password("ssl.key.password", NULL).per_broker().used()
        .doc("Password of the private key, where it has one of its own."),
    text("ssl.keymanager.algorithm", is("SunX509")).per_broker()
        .doc("Algorithm of the key manager."),
    text("ssl.truststore.type", is("JKS")).per_broker().used()
        .doc("Format of the trust store, as for the key store."),
    text("ssl.truststore.location", NULL).per_broker().used()
        .doc("File of the trust store."),
    password("ssl.truststore.password", NULL).per_broker().used()
        .doc("Password of the trust store; PEM has none."),
    password("ssl.truststore.certificates", NULL).per_broker().used()
        .doc("Trusted certificates in PEM."),
    text("ssl.trustmanager.algorithm", is("PKIX")).per_broker()
        .doc("Algorithm of the trust manager."),
    text("ssl.secure.random.implementation", NULL).low().per_broker()
        .doc("Source of random numbers."),
    text("ssl.principal.mapping.rules", is("DEFAULT")).low().used()
        .doc("Rules that map a certificate's distinguished name to a principal."),
    boolean("ssl.allow.dn.changes", is("false")).low().used()
        .doc("Whether a new certificate may have a different distinguished name."),
    boolean("ssl.allow.san.changes", is("false")).low().used()
        .doc("Whether a new certificate may have different subject alternative names."),
    text("security.providers", NULL).low().restricts()
        .doc("Java classes of further security providers."),
];
