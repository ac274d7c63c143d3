//! Which services run, and with what settings. Nothing here reads a file or opens a socket.

use headwater_base::config::definition::{
    Definition, NULL, boolean, int, is, list, password, text,
};
use headwater_base::config::host_port::{self, HostPort};
use headwater_client::config::{Properties, properties};
use serde::{Deserialize, Serialize};

use crate::error::StartError;
use crate::loopback::is_loopback;
use crate::oidc::Registration;
use crate::service::Service;
use crate::settings::{Settings, is_in_family};

/// The prefix of the host's own settings.
const PREFIX: &str = "headwater.services.";

/// The port that the services share.
const SHARED_PORT: u16 = 9021;

/// The port that `auto` prefers for a service's `PROTOCOL.listener`.
const PROTOCOL_PORT: u16 = 9432;

/// The host's settings, without their prefix `headwater.services.`.
#[rustfmt::skip]
pub const HOST_SETTINGS: &[Definition] = &[
    text("listener", NULL).doc("Where the services listen, as host:port, or off."),
    text("advertised.listener", NULL).doc("Where other instances reach this one, as host:port. By default the listener's address."),
    boolean("usual.ports", is("false")).doc("Whether each service also listens on its usual port."),
    boolean("allow.public", is("false")).doc("Whether a public address is allowed without authentication and TLS."),
    list("allowed.hosts", is("")).doc("Names that the Host header may have on a loopback connection, besides loopback names."),
    list("access.control.allow.origin", is("")).doc("The origins whose web pages may call the APIs, except the console's (CORS), or *."),
    list("access.control.allow.methods", is("GET,POST,HEAD")).doc("The HTTP methods that those pages may use."),
    text("base.path", NULL).doc("The path under which a reverse proxy serves the console and the services, such as /kafka."),
    text("dir", NULL).doc("The directory for local files. By default DIR.services beside the node's first log directory."),
    text("command.config", NULL).doc("A file with the properties of the services' Kafka clients."),
    list("basic.mechanisms", is("SCRAM-SHA-512,SCRAM-SHA-256,PLAIN")).list_of(&["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"])
        .doc("The SASL mechanisms with which Basic credentials are tried at the broker, in order."),
    text("bearer.sub.claim.name", is("sub")).doc("The claim of a token that names its principal, as on the brokers."),
    text("bearer.groups.claim.name", NULL).doc("The claim of a token that lists its groups, as on the brokers. The registry and SQL apply the ACLs of these groups."),
    text("oidc.issuer.url", NULL).doc("The OpenID provider for single sign-on to the console."),
    text("oidc.console.url", NULL).doc("The URL at which browsers reach the console."),
    text("oidc.client.id", NULL).doc("The console's client id at the provider."),
    password("oidc.client.secret", NULL).doc("Its secret, unless it is a public client."),
    list("oidc.scopes", is("openid,profile,email")).doc("The scopes to request."),
    list("oidc.authorization.parameters", is("")).doc("Further parameters of the authorization request, as NAME=VALUE."),
    text("oidc.token", is("access")).check(headwater_base::config::Check::OneOf(&["access", "id"])).doc("Which token the brokers get."),
    text("oidc.ca.location", NULL).doc("A PEM file with the provider's CAs. By default those of the system."),
    boolean("audit.enable", is("false")).doc("Whether the services write to the audit log. Beside a node, by default as headwater.audit.enable."),
    int("audit.max.events.per.second", is("50")).at_least(1.0).doc("As headwater.audit.max.events.per.second, for the services."),
    int("authentication.cache.ms", is("60000")).at_least(0.0).doc("How long credentials that the broker accepted are not checked again."),
    int("resume.interval.ms", is("2000")).at_least(0.0).doc("How often an unused service looks for work that another instance has stored. With 0, only at the start."),
    int("max.connections", is("1024")).at_least(1.0).doc("The most open connections."),
    int("max.request.bytes", is("8388608")).at_least(1.0).doc("The largest request body."),
    int("request.timeout.ms", is("30000")).at_least(1.0).doc("The time from a request's headers to its response's headers."),
    int("connections.max.idle.ms", is("60000")).at_least(1.0).doc("How long a connection may take to send its next request's headers, or leave a response unread."),
    int("shutdown.timeout.ms", is("10000")).at_least(0.0).doc("How long requests and tasks have to finish at a stop."),
    text("ssl.keystore.type", is("JKS")).doc("JKS, PKCS12 or PEM. With a key store the services use HTTPS."),
    text("ssl.keystore.location", NULL).doc("The key store. It is read again when the file changes."),
    password("ssl.keystore.password", NULL).doc("The password of the key store."),
    password("ssl.keystore.key", NULL).doc("The private key in PEM, in place of a file."),
    password("ssl.keystore.certificate.chain", NULL).doc("The certificate chain in PEM, in place of a file."),
    password("ssl.key.password", NULL).doc("The password of the private key."),
    text("ssl.truststore.type", is("JKS")).doc("JKS, PKCS12 or PEM."),
    text("ssl.truststore.location", NULL).doc("The CAs of other instances. By default those that the Kafka clients trust."),
    password("ssl.truststore.password", NULL).doc("The password of the trust store."),
    password("ssl.truststore.certificates", NULL).doc("The CAs in PEM, in place of a file."),
];

/// Whether a setting in a node's configuration file belongs to the service host or to one of the
/// services in `table`.
#[must_use]
pub fn is_setting(table: &[&Service], key: &str) -> bool {
    let section = key.strip_prefix("headwater.").and_then(|rest| rest.split_once('.'));
    key.starts_with(PREFIX)
        || section.is_some_and(|(name, _)| table.iter().any(|row| row.name == name))
}

/// The host's startup options. They contain secrets, so the type has no `Debug`.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Options {
    /// The names of the services to run; all if empty. If exactly one is named, it is served at the
    /// root URL path instead of under its prefix.
    pub names: Vec<String>,
    /// The settings of the service host (`headwater.services.*`) and of each service
    /// (`headwater.NAME.*`). If only one service is selected, its settings may omit the prefix.
    pub settings: Properties,
    /// The properties of the services' own Kafka clients. With a SASL protocol, callers have to
    /// authenticate.
    pub client: Properties,
}

impl Options {
    /// Creates host options that run all services with default settings, connected to the brokers
    /// at `bootstrap_servers`.
    #[must_use]
    pub fn new(bootstrap_servers: &str) -> Self {
        Self { client: properties([("bootstrap.servers", bootstrap_servers)]), ..Self::default() }
    }

    /// Returns these options with one more setting.
    #[must_use]
    pub fn set(mut self, key: &str, value: &str) -> Self {
        self.settings.insert(key.to_owned(), value.to_owned());
        self
    }
}

/// The service host's configuration, parsed and validated from its [`Options`]: the services to
/// run, their settings and the listener address.
#[derive(Clone)]
pub struct Config {
    pub(crate) options: Options,
    pub(crate) host: Settings,
    pub(crate) services: Vec<(&'static Service, Settings)>,
    /// The only service to run, if exactly one was named. It is served at the root path.
    pub(crate) alone: Option<&'static Service>,
    /// The listener's configured address, or the default.
    pub(crate) listener: HostPort,
    pub(crate) advertised: Option<HostPort>,
    pub(crate) ports: Vec<Port>,
}

/// An address at which a service speaks another protocol than HTTP.
#[derive(Clone)]
pub(crate) struct Port {
    /// The full name of its setting.
    pub(crate) key: String,
    pub(crate) address: HostPort,
    /// Whether a free port replaces one that is taken.
    pub(crate) is_automatic: bool,
}

impl Config {
    /// Builds and validates the host's configuration from `options`. `table` lists the available
    /// services.
    ///
    /// # Errors
    /// An unknown service, an invalid setting, or a public address that is neither secured nor
    /// allowed.
    pub fn read(table: &[&'static Service], options: &Options) -> Result<Self, StartError> {
        let selected = select(table, &options.names)?;
        let alone =
            selected.first().copied().filter(|_| selected.len() == 1 && !options.names.is_empty());
        let given = &options.settings;
        let host = Settings::parse(HOST_SETTINGS, PREFIX, given)?;
        crate::base_path::check(&host, &selected)?;
        let mut services = Vec::new();
        for service in selected {
            let prefix = format!("headwater.{}.", service.name);
            let bare = given.iter().filter(|_| alone.is_some());
            let mut texts: Properties =
                bare.map(|(key, text)| (format!("{prefix}{key}"), text.clone())).collect();
            texts.extend(given.clone());
            services.push((service, Settings::parse(service.settings, &prefix, &texts)?));
        }
        let port = alone.and_then(|service| service.usual_port).unwrap_or(SHARED_PORT);
        let listener = address(&host, PREFIX, "listener")?
            .unwrap_or(HostPort { host: "127.0.0.1".to_owned(), port });
        let advertised = address(&host, PREFIX, "advertised.listener")?;
        let ports = ports(&services)?;
        let options = options.clone();
        let config = Self { options, host, services, alone, listener, advertised, ports };
        config.check_exposure(&config.listener)?;
        config.ports.iter().try_for_each(|port| config.check_exposure(&port.address))?;
        config.oidc_registration()?;
        Ok(config)
    }

    /// The names of unrecognized settings, for a warning. Settings without the `headwater.` prefix
    /// may belong to other programs, so they are reported only when a single service is run alone.
    #[must_use]
    pub fn unknown_keys(&self) -> Vec<&str> {
        let has = |rows: &[Definition], name: &str| {
            rows.iter().any(|row| row.name == name || is_in_family(row, name))
        };
        let is_unknown = |key: &&str| {
            if let Some(name) = key.strip_prefix(PREFIX) {
                return !has(HOST_SETTINGS, name);
            }
            let Some((section, name)) =
                key.strip_prefix("headwater.").and_then(|it| it.split_once('.'))
            else {
                return self.alone.is_some_and(|service| !has(service.settings, key));
            };
            self.services
                .iter()
                .any(|(service, _)| service.name == section && !has(service.settings, name))
        };
        self.options.settings.keys().map(String::as_str).filter(is_unknown).collect()
    }

    /// The path of a service on the main listener.
    pub(crate) fn prefix(&self, service: &Service) -> &'static str {
        if self.alone.is_some() { "" } else { service.prefix }
    }

    /// Whether HTTP callers must authenticate. True if the connection to the brokers uses SASL,
    /// because only then can a broker verify their credentials.
    pub(crate) fn authenticates(&self) -> bool {
        let protocol = self.options.client.get("security.protocol");
        protocol.is_some_and(|protocol| protocol.trim().to_ascii_uppercase().starts_with("SASL"))
    }

    /// The OIDC client settings; `None` if single sign-on is not configured.
    pub(crate) fn oidc_registration(&self) -> Result<Option<Registration>, StartError> {
        Registration::read(&self.host, self.authenticates())
    }

    /// Whether the listeners use TLS.
    pub(crate) fn encrypts(&self) -> bool {
        let is_set = |name| self.host.text(name).is_some_and(|text| !text.is_empty());
        is_set("ssl.keystore.location") || is_set("ssl.keystore.key")
    }

    pub(crate) fn scheme(&self) -> &'static str {
        if self.encrypts() { "https" } else { "http" }
    }

    fn check_exposure(&self, address: &HostPort) -> Result<(), StartError> {
        if is_loopback(&address.host) || self.host.boolean("allow.public") {
            return Ok(());
        }
        let (risk, remedy) = match (self.authenticates(), self.encrypts()) {
            (true, true) => return Ok(()),
            (true, false) => (
                "passwords would be sent without TLS",
                "set headwater.services.ssl.keystore.location",
            ),
            (false, _) => ("there is no authentication", "secure the cluster with SASL"),
        };
        Err(StartError::config(format!(
            "The services' address {address} can be reached from other machines, and {risk}.\n\
             Listen on 127.0.0.1, {remedy}, or accept this with --allow-public (in a file: \
             headwater.services.allow.public=true)."
        )))
    }
}

fn select(
    table: &[&'static Service],
    names: &[String],
) -> Result<Vec<&'static Service>, StartError> {
    if let Some(name) = names.iter().find(|name| table.iter().all(|row| row.name != *name)) {
        let known: Vec<_> = table.iter().map(|row| row.name).collect();
        return Err(StartError::config(format!(
            "There is no service {name}. This build has: {}",
            known.join(", ")
        )));
    }
    Ok(table
        .iter()
        .copied()
        .filter(|row| names.is_empty() || names.iter().any(|it| it == row.name))
        .collect())
}

/// The addresses in the services' settings named `PROTOCOL.listener`, which also take `auto` and
/// `off`.
fn ports(services: &[(&'static Service, Settings)]) -> Result<Vec<Port>, StartError> {
    let mut ports = Vec::new();
    for (service, settings) in services {
        let prefix = format!("headwater.{}.", service.name);
        for row in service.settings.iter().filter(|row| row.name.ends_with(".listener")) {
            let text = settings.text(row.name).unwrap_or_default().to_ascii_lowercase();
            let address = match text.as_str() {
                "off" => None,
                "auto" => Some(HostPort { host: "127.0.0.1".to_owned(), port: PROTOCOL_PORT }),
                _ => address(settings, &prefix, row.name)?,
            };

            let key = format!("{prefix}{}", row.name);
            ports.extend(address.map(|address| Port {
                key,
                address,
                is_automatic: text == "auto",
            }));
        }
    }
    Ok(ports)
}

/// A setting of the form `HOST:PORT`. A port alone is on 127.0.0.1.
fn address(settings: &Settings, prefix: &str, name: &str) -> Result<Option<HostPort>, StartError> {
    let Some(text) = settings.text(name).filter(|text| !text.is_empty()) else { return Ok(None) };
    if let Ok(port) = text.parse() {
        return Ok(Some(HostPort { host: "127.0.0.1".to_owned(), port }));
    }
    // Reject an address with a URL scheme, which would have no effect: HTTPS is enabled by
    // configuring a key store.
    let address = host_port::split(text).ok().filter(|_| !text.contains("://"));
    let invalid = || {
        StartError::config(format!(
            "{prefix}{name}={text}: expected HOST:PORT, such as 127.0.0.1:9021"
        ))
    };
    address.map(Some).ok_or_else(invalid)
}

#[cfg(test)]
mod tests {
    use super::*;

    static A: Service = Service {
        usual_port: Some(8081),
        settings: &[int("size", is("1")).at_least(1.0), text("client.*", NULL)],
        ..Service::new("a", "/a", |_| axum::Router::new())
    };
    static B: Service = Service::new("b", "/b", |_| axum::Router::new());

    fn read(
        names: &[&str],
        settings: &[(&str, &str)],
        protocol: &str,
    ) -> Result<Config, StartError> {
        let options = Options {
            names: names.iter().map(|name| (*name).to_owned()).collect(),
            settings: properties(settings.iter().copied()),
            client: properties([("security.protocol", protocol)]),
        };
        Config::read(&[&A, &B], &options)
    }

    #[test]
    fn a_service_named_alone_has_the_root_its_usual_port_and_keys_without_prefix() {
        let settings = [
            ("size", "7"),
            ("headwater.a.sise", "1"),
            ("headwater.services.x", "1"),
            ("node.id", "1"),
        ];
        let shared = read(&[], &settings, "PLAINTEXT").expect("valid");
        assert_eq!((shared.listener.port, shared.services[0].1.integer("size")), (9021, 1));
        assert_eq!(shared.prefix(&A), "/a");
        assert_eq!(shared.unknown_keys(), ["headwater.a.sise", "headwater.services.x"]);
        let alone = read(&["a"], &settings, "PLAINTEXT").expect("valid");
        assert_eq!((alone.listener.port, alone.services[0].1.integer("size")), (8081, 7));
        assert_eq!(alone.prefix(&A), "");
        assert_eq!(alone.unknown_keys(), ["headwater.a.sise", "headwater.services.x", "node.id"]);
    }

    #[test]
    fn a_row_with_a_star_takes_all_settings_that_begin_so() {
        let config =
            read(&["a"], &[("client.x", "1"), ("headwater.a.client.y", "2"), ("clients", "3")], "");
        let config = config.expect("valid");
        assert_eq!(
            config.services[0].1.with_prefix("client."),
            properties([("x", "1"), ("y", "2")])
        );
        assert_eq!(config.unknown_keys(), ["clients"]);
    }

    #[test]
    fn invalid_options_are_named() {
        let cases = [
            (read(&["c"], &[], ""), "There is no service c. This build has: a, b"),
            (read(&[], &[("headwater.a.size", "0")], ""), "configuration headwater.a.size"),
            (
                read(&[], &[("headwater.services.listener", "https://localhost:1")], ""),
                "expected HOST:PORT",
            ),
            (
                read(&[], &[("headwater.services.basic.mechanisms", "GSSAPI")], ""),
                "services.basic.mechanisms",
            ),
        ];
        for (outcome, expected) in cases {
            let message = outcome.err().expect(expected).to_string();
            assert!(message.contains(expected), "{message}");
        }
    }

    #[test]
    fn a_public_address_needs_authentication_and_tls_or_permission() {
        let store = ("headwater.services.ssl.keystore.location", "/store");
        let allow = ("headwater.services.allow.public", "true");
        for address in [":9021", "0.0.0.0:9021", "[::]:9021", "example.com:9021"] {
            let public = ("headwater.services.listener", address);
            assert!(read(&[], &[public], "PLAINTEXT").is_err(), "{address}");
            assert!(read(&[], &[public, store], "SSL").is_err(), "{address}");
            assert!(read(&[], &[public], "SASL_SSL").is_err(), "{address}");
            assert!(read(&[], &[public, store], "SASL_SSL").is_ok(), "{address}");
            assert!(read(&[], &[public, allow], "PLAINTEXT").is_ok(), "{address}");
        }
        assert_eq!(read(&[], &[allow], "PLAINTEXT").expect("valid").listener.host, "127.0.0.1");
    }

    #[test]
    fn the_manual_has_every_setting() {
        let page = include_str!("../../../../docs/reference/service-settings.md");
        for row in HOST_SETTINGS {
            assert!(page.contains(&format!("`{}`", row.name)), "{}", row.name);
        }
    }
}
