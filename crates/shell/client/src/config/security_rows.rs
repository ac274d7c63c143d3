//! Definitions of the TLS and SASL settings (`SslConfigs`, `SaslConfigs`).

use headwater_base::config::definition::{NULL, boolean, class, is, list, password, text};
use headwater_base::config::{Definition, kerberos, node, oauth};

#[rustfmt::skip]
const ROWS: &[Definition] = &[
    text("sasl.mechanism", is("GSSAPI")).used(),
    password("sasl.jaas.config", NULL).used(),
    text(kerberos::SERVICE_NAME, NULL).used(),
    class("sasl.client.callback.handler.class", NULL).restricts(),
    class("sasl.login.callback.handler.class", NULL).used(),
    class("sasl.login.class", NULL).restricts(),
    boolean("sasl.oauthbearer.header.urlencode", is("false")).used(),
    list("ssl.cipher.suites", is("")).used(),
    list("ssl.enabled.protocols", is("TLSv1.2,TLSv1.3")).used(),
    text("ssl.endpoint.identification.algorithm", is("https")).used(),
    class("ssl.engine.factory.class", NULL).restricts(),
    password("ssl.key.password", NULL).used(),
    text("ssl.keymanager.algorithm", is("SunX509")),
    password("ssl.keystore.certificate.chain", NULL).used(),
    password("ssl.keystore.key", NULL).used(),
    text("ssl.keystore.location", NULL).used(),
    password("ssl.keystore.password", NULL).used(),
    text("ssl.keystore.type", is("JKS")).used(),
    text("ssl.protocol", is("TLSv1.3")),
    text("ssl.provider", NULL).restricts(),
    text("ssl.secure.random.implementation", NULL),
    text("ssl.trustmanager.algorithm", is("PKIX")),
    password("ssl.truststore.certificates", NULL).used(),
    text("ssl.truststore.location", NULL).used(),
    password("ssl.truststore.password", NULL).used(),
    text("ssl.truststore.type", is("JKS")).used(),
];

/// All security settings. The OAUTHBEARER definitions are shared with the node configuration.
pub(super) fn all() -> impl Iterator<Item = &'static Definition> {
    ROWS.iter().chain(node::definitions().filter(|row| oauth::is_own_key(row.name)))
}

/// Whether a setting has an effect with this `security.protocol` and `sasl.mechanism`.
pub(super) fn has_effect(key: &str, protocol: &str, mechanism: &str) -> bool {
    let protocol = protocol.to_ascii_uppercase();
    if key.starts_with("ssl.") {
        return protocol.ends_with("SSL");
    }
    if key == kerberos::SERVICE_NAME {
        return protocol.starts_with("SASL") && matches!(mechanism, "" | "GSSAPI");
    }
    if key.starts_with("sasl.") {
        let is_of_another = key.starts_with("sasl.kerberos.")
            || (oauth::is_own_key(key) && mechanism != "OAUTHBEARER");
        return protocol.starts_with("SASL") && !is_of_another;
    }
    true
}
