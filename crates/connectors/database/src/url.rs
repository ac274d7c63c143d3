//! JDBC URLs, and the URLs of libpq and the MySQL shell.
//!
//! Each URL parameter is either applied, ignored because it only tunes a Java driver, or rejected
//! with an error that names it. Error messages never include a parameter's value.

use std::path::{Path, PathBuf};
use std::time::Duration;

use percent_encoding::percent_decode_str;

use crate::{Address, Database, Dialect, Error, Password, Result, ServerSettings, TlsMode};

/// Turns the name of a file into the path to open, or says why the file is not allowed.
pub type ResolveFile<'a> = &'a dyn Fn(&Path) -> headwater_connect_data::Result<PathBuf>;

/// The lower-case names of JDBC URL parameters that can be ignored, because they affect neither
/// data nor security in this implementation.
const TUNING: &str = "allowmultiqueries allowpublickeyretrieval assumeminserverversion \
                      autoreconnect autosave binarytransfer busy_timeout cache_size cacheprepstmts \
                      cacheserverconfiguration characterencoding charactersetresults charset \
                      client_encoding connectiontimezone defaultfetchsize defaultrowfetchsize \
                      hostrecheckseconds keepalives loadbalancehosts loggerlevel maxreconnects \
                      nullcatalogmeanscurrent permitmysqlscheme preferquerymode \
                      preparedstatementcachequeries preparethreshold prepstmtcachesize \
                      prepstmtcachesqllimit rewritebatchedinserts rewritebatchedstatements \
                      servertimezone sockettimeout stringtype tcpkeepalive tcpnodelay usebulkstmts \
                      usecompression usecursorfetch usejdbccomplianttimezoneshift \
                      uselegacydatetimecode uselocalsessionstate useserverprepstmts useunicode";

impl Database {
    /// Parses `[jdbc:]postgresql://HOST/DB?…`, `[jdbc:]mysql://…`, `[jdbc:]mariadb://…` or
    /// `[jdbc:]sqlite:FILE`.
    ///
    /// # Errors
    /// The URL is malformed, has an unsupported parameter or names a file that is not allowed.
    pub fn parse(url: &str, resolve: ResolveFile<'_>) -> Result<Self> {
        Self::parse_with(url, &[], resolve)
    }

    /// Like [`Self::parse`], with driver properties. The URL's own parameters take precedence, as
    /// with JDBC.
    ///
    /// # Errors
    /// As for [`Self::parse`].
    pub fn parse_with(
        url: &str,
        properties: &[(&str, &str)],
        resolve: ResolveFile<'_>,
    ) -> Result<Self> {
        let url = url.trim();
        let (is_jdbc, url) = url.strip_prefix("jdbc:").map_or((false, url), |rest| (true, rest));
        let (scheme, rest) = url.split_once(':').unwrap_or_default();
        match scheme.to_ascii_lowercase().as_str() {
            "postgresql" | "postgres" => {
                server(rest, 5432, is_jdbc, properties, resolve).map(Self::Postgres)
            }
            "mysql" | "mariadb" => {
                server(rest, 3306, is_jdbc, properties, resolve).map(Self::MySql)
            }
            "sqlite" => sqlite(rest, resolve).map(Self::Sqlite),
            _ => Err(Error::fatal(
                "the database URL must begin with postgresql://, mysql://, mariadb:// or sqlite:, \
                 with or without jdbc: before it",
            )),
        }
    }
}

impl ServerSettings {
    /// Parses the URL of a server of this dialect. A `password` replaces that of the URL.
    ///
    /// # Errors
    /// As for [`Database::parse`], or the URL is that of another kind of database or has no user.
    pub fn parse(
        url: &str,
        dialect: Dialect,
        password: Option<Password>,
        resolve: ResolveFile<'_>,
    ) -> Result<Self> {
        let server = match (Database::parse(url, resolve)?, dialect) {
            (Database::Postgres(server), Dialect::Postgres)
            | (Database::MySql(server), Dialect::MySql) => server,
            _ => return Err(Error::fatal("the URL is that of another kind of database")),
        };

        if server.user.is_empty() {
            return Err(Error::fatal(
                "the database URL must name a user, as in //USER@HOST/DATABASE",
            ));
        }
        Ok(Self { password: password.or(server.password), ..server })
    }
}

fn sqlite(rest: &str, resolve: ResolveFile<'_>) -> Result<PathBuf> {
    let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
    if let Some((name, _)) = parameters(query).find(|(name, _)| !is_tuning(name)) {
        return Err(unsupported(name));
    }
    let uri_path = path.strip_prefix("file:");
    let path = uri_path.map_or_else(|| Ok(path.to_owned()), |path| decode(path, false))?;
    let path = path.strip_prefix("//").unwrap_or(&path);
    if path.is_empty() || path.starts_with(':') {
        return Err(Error::fatal("a SQLite URL must name a file, as in jdbc:sqlite:orders.db"));
    }
    let resolved = resolve(Path::new(path)).map_err(Error::fatal_from)?;
    // Make the path absolute, because SQLite would read a relative name that begins with `file:` as
    // a URI.
    std::path::absolute(resolved)
        .map_err(|error| Error::fatal(format!("cannot resolve {path}: {error}")).with_source(error))
}

fn server(
    rest: &str,
    default_port: u16,
    is_jdbc: bool,
    properties: &[(&str, &str)],
    resolve: ResolveFile<'_>,
) -> Result<ServerSettings> {
    let rest = rest
        .strip_prefix("//")
        .ok_or_else(|| Error::fatal("the database URL must have //HOST after its scheme"))?;
    let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (authority, database) = rest.split_once('/').unwrap_or((rest, ""));

    // Reject a password with an unescaped `/` or `?`. Part of it would be parsed as a port or a
    // name, and appear in an error message.
    if database.contains('@') || parameters(query).any(|(name, _)| name.contains('@')) {
        return Err(Error::fatal("in the database URL's password, write / as %2F and ? as %3F"));
    }

    let (credentials, hosts) = authority.rsplit_once('@').unwrap_or(("", authority));
    let (user, password) = credentials
        .split_once(':')
        .map_or((credentials, None), |(user, password)| (user, Some(password)));
    let mut settings = ServerSettings {
        addresses: hosts
            .split(',')
            .map(|host| address(host, default_port))
            .collect::<Result<_>>()?,
        database: decode(database, false)?,
        user: decode(user, false)?,
        password: password.map(|text| decode(text, false)).transpose()?.map(Password::new),
        ..ServerSettings::default()
    };

    let mut flags = TlsFlags::default();
    for (name, value) in properties {
        apply(&mut settings, &mut flags, name, (*value).to_owned(), resolve)?;
    }
    for (name, value) in parameters(query) {
        apply(&mut settings, &mut flags, name, decode(value, is_jdbc)?, resolve)?;
    }

    (settings.tls.mode, settings.tls.is_chosen) = (flags.mode(), flags != TlsFlags::default());
    Ok(settings)
}

fn parameters(query: &str) -> impl Iterator<Item = (&str, &str)> {
    query
        .split('&')
        .filter(|pair| !pair.is_empty())
        .map(|pair| pair.split_once('=').unwrap_or((pair, "true")))
}

fn address(text: &str, default_port: u16) -> Result<Address> {
    let (host, port) = match text.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((host, rest)) => (host, rest.strip_prefix(':').unwrap_or(rest)),
        None => text.split_once(':').unwrap_or((text, "")),
    };
    let port = if port.is_empty() { Ok(default_port) } else { port.parse() };
    let is_host = host.chars().all(|c| c.is_ascii_alphanumeric() || ".-_:".contains(c));
    match port {
        Ok(port) if is_host => {
            Ok(Address { host: if host.is_empty() { "localhost" } else { host }.to_owned(), port })
        }
        _ => Err(Error::fatal("the database URL has no valid HOST:PORT")),
    }
}

/// The TLS parameters of a JDBC URL. The legacy boolean parameters apply only if `sslmode` is not
/// set.
#[derive(Default, PartialEq)]
struct TlsFlags {
    mode: Option<TlsMode>,
    /// The legacy boolean URL parameter `ssl` of PostgreSQL's JDBC driver. It applies only if
    /// `sslmode` is not set.
    ssl: Option<bool>,
    /// The URL parameters `useSSL` and `requireSSL` of MySQL's JDBC driver.
    use_ssl: Option<bool>,
    verify: Option<bool>,
}

impl TlsFlags {
    fn mode(&self) -> TlsMode {
        self.mode.unwrap_or(match (self.ssl, self.use_ssl, self.verify) {
            (Some(false), ..) | (_, Some(false), _) => TlsMode::Disable,
            (Some(true), _, None | Some(true)) => TlsMode::VerifyFull,
            (.., Some(true)) => TlsMode::VerifyCa,
            (Some(true), ..) | (_, Some(true), _) => TlsMode::Require,
            _ => TlsMode::Prefer,
        })
    }
}

fn apply(
    settings: &mut ServerSettings,
    flags: &mut TlsFlags,
    name: &str,
    value: String,
    resolve: ResolveFile<'_>,
) -> Result<()> {
    let file =
        || resolve(Path::new(&value)).map(Some).map_err(|why| Error::fatal_from(why).context(name));
    let invalid = || {
        Error::fatal(format!("the parameter {name} of the database URL has an unsupported value"))
    };
    let flag = || value.to_ascii_lowercase().parse::<bool>().map_err(|_| invalid());

    match name.to_ascii_lowercase().as_str() {
        "user" => settings.user = value,
        "password" => settings.password = Some(Password::new(value)),
        "sslmode" | "ssl-mode" => flags.mode = Some(value.parse()?),
        "ssl" => flags.ssl = Some(flag()?),
        "usessl" => flags.use_ssl = Some(flag()?),
        "requiressl" => flags.use_ssl = flag()?.then_some(true).or(flags.use_ssl),
        "verifyservercertificate" => flags.verify = Some(flag()?),
        "trustservercertificate" => flags.verify = Some(!flag()?),
        "sslfactory" if value == "org.postgresql.ssl.NonValidatingFactory" => {
            flags.verify = Some(false)
        }
        "sslfactory" if value == "org.postgresql.ssl.DefaultJavaSSLFactory" => {}
        "sslrootcert" if value == "system" => flags.ssl = Some(true),
        "sslrootcert" | "ssl-ca" | "serversslcert" => settings.tls.root_certificates = file()?,
        "sslcert" | "ssl-cert" => settings.tls.certificate = file()?,
        "sslkey" | "ssl-key" => settings.tls.key = file()?,
        "sslpassword" => settings.tls.key_password = Some(Password::new(value)),
        "applicationname" | "application_name" => settings.application_name = value,
        "currentschema" => settings.search_path = Some(value),
        "options" => settings.options = Some(value),
        "connecttimeout" | "connect_timeout" | "logintimeout" => {
            // The connect timeout is in seconds for PostgreSQL and in milliseconds for MySQL. Read
            // values below 1000 as seconds, because no useful timeout is near 1000 in either unit.
            settings.connect_timeout = match value.parse().map_err(|_| invalid())? {
                0 => settings.connect_timeout,
                seconds @ ..1000 => Duration::from_secs(seconds),
                milliseconds => Duration::from_millis(milliseconds),
            };
        }
        "targetservertype" | "target_session_attrs" => {
            settings.primary_only = match value.as_str() {
                "primary" | "master" | "read-write" => true,
                "any" => false,
                _ => return Err(invalid()),
            };
        }
        "allowloadlocalinfile" | "allowlocalinfile" | "allowurlinlocalinfile" if !flag()? => {}
        "zerodatetimebehavior"
            if value.to_ascii_lowercase().replace('_', "") == "converttonull" =>
        {
            settings.nulls_zero_dates = true
        }
        _ if is_tuning(name) => {}
        _ => return Err(unsupported(name)),
    }

    Ok(())
}

fn is_tuning(name: &str) -> bool {
    TUNING.split(' ').any(|tuning| tuning.eq_ignore_ascii_case(name))
}

fn unsupported(name: &str) -> Error {
    let lower = name.to_ascii_lowercase();
    if lower.contains("keystore") || lower.contains("truststore") {
        return Error::fatal(format!(
            "the parameter {name} of the database URL is not supported: name PEM files with \
             ssl-ca, ssl-cert and ssl-key"
        ));
    }
    Error::fatal(format!("the parameter {name} of the database URL is not supported"))
}

/// Decodes `%XX`. Java's drivers also read `+` as a space.
fn decode(text: &str, plus_is_space: bool) -> Result<String> {
    let invalid = || Error::fatal("the database URL has invalid percent-encoding: write % as %25");
    // Reject malformed percent escapes, which the decoder would keep as literal text.
    let is_escape = |rest: &str| rest.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
    if !text.split('%').skip(1).all(is_escape) {
        return Err(invalid());
    }
    let text = if plus_is_space { &text.replace('+', " ") } else { text };
    String::from_utf8(percent_decode_str(text).collect()).map_err(|_| invalid())
}
