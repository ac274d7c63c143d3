//! Runs SQL statements on MySQL and MariaDB, and exposes the underlying `mysql_async` connection
//! for reading the binary log.

use std::path::Path;

use mysql_async::consts::{ColumnFlags, ColumnType as Wire};
use mysql_async::prelude::Queryable as _;
use mysql_async::{
    ClientIdentity, Conn, DriverError, OptsBuilder, QueryResult, SslOpts, TextProtocol, Value,
};

use headwater_connector_api::network::resolve;
use headwater_connector_api::silence::SilenceWatch;
use headwater_macros::boxed;

use crate::settings::{KEEPALIVE, read_tls_file};
use crate::{
    Address, Cell, Column, ColumnType, Dialect, Error, ErrorKind, Password, Result, Row,
    ServerSettings, TlsMode, TlsSettings, fence, probe,
};

/// MySQL's id for the `binary` character set, which it reports for binary string, numeric and
/// temporal columns.
const BINARY: u16 = 63;

/// Prepared statements kept per session.
const MAX_STATEMENTS: usize = 64;

/// The MySQL session settings: truncation is an error, an auto-increment id of 0 stays 0, and a
/// cursor may stall for an hour under back-pressure.
const SETUP: &str = "SET NAMES utf8mb4, time_zone = '+00:00', autocommit = 1, net_write_timeout = \
                     3600, sql_mode = CONCAT_WS(',', NULLIF(@@sql_mode, ''), 'STRICT_ALL_TABLES', \
                     'NO_AUTO_VALUE_ON_ZERO')";

const TLS_REMEDIES: &str = "Name the CA's file in the URL's ssl-ca, or accept the risk with \
    sslMode=PREFERRED. Debezium's settings are database.ssl.truststore and database.ssl.mode";

/// The name of the session's user, as the process list has it.
pub(crate) const OWN_USER: &str =
    "LEFT(USER(), CHAR_LENGTH(USER()) - CHAR_LENGTH(SUBSTRING_INDEX(USER(), '@', -1)) - 1)";

/// The driver's connection. Each wait for it must pass the watch.
pub struct Session {
    pub driver: Conn,
    pub watch: SilenceWatch,
}

impl Session {
    pub(crate) async fn open(settings: &ServerSettings) -> Result<Self> {
        settings.try_addresses(|address| Self::open_at(address, settings, None)).await
    }

    async fn open_at(
        address: &Address,
        settings: &ServerSettings,
        max_packet: Option<usize>,
    ) -> Result<Self> {
        let mut driver = connect_to(address, settings, max_packet).await?;
        if let Some(epoch) = settings.epoch {
            match driver.query_drop(fence::mysql_mark(epoch)).await.map_err(Error::from) {
                // Some Galera clusters have no user-level locks, so their sessions stay unmarked.
                Err(error) if error.kind() != ErrorKind::Outage => {}
                outcome => outcome?,
            }
        }

        let watch = probe::watch(Dialect::MySql, (settings, address), driver.id());
        Ok(Self { driver, watch })
    }

    pub(crate) async fn run(&mut self, sql: &str) -> Result<()> {
        Ok(self.watch.answer_to(sql.len(), self.driver.query_drop(sql)).await??)
    }

    pub(crate) async fn execute(&mut self, sql: &str, parameters: &[&Cell]) -> Result<u64> {
        let values: Vec<Value> = parameters.iter().copied().map(value).collect();
        let bytes = sql.len() + parameters.iter().map(|cell| cell.request_bytes()).sum::<usize>();
        self.watch.answer_to(bytes, self.driver.exec_drop(sql, values)).await??;
        Ok(self.driver.affected_rows())
    }

    pub(crate) async fn describe(&mut self, sql: &str) -> Result<Vec<Column>> {
        let statement = self.watch.answer(self.driver.prep(sql)).await??;
        let columns = statement
            .columns()
            .iter()
            .map(|it| Column::new(&it.name_str(), column_type(it)))
            .collect();
        // Close the statement, because a cached one would return stale columns after the table
        // changes.
        self.watch.answer(self.driver.close(statement)).await??;
        Ok(columns)
    }

    pub(crate) async fn rows(&mut self, sql: &str) -> Result<Rows<'_>> {
        let result =
            self.watch.answer_to(sql.len(), self.driver.query_iter(sql.to_owned())).await??;
        let is_binary = result.columns_ref().iter().map(is_binary).collect();
        Ok(Rows { result, watch: &mut self.watch, is_binary })
    }
}

/// Opens a raw MySQL driver connection with the same session settings as [`crate::Connection`]. It
/// accepts packets of any size that the protocol allows, because a binlog event can exceed the
/// server's `max_allowed_packet`.
#[boxed(Send)]
pub async fn connect(settings: &ServerSettings) -> Result<Session> {
    const MAX_PACKET_BYTES: usize = 1 << 30;
    settings
        .try_addresses(|address| Session::open_at(address, settings, Some(MAX_PACKET_BYTES)))
        .await
}

pub(crate) async fn connect_to(
    address: &Address,
    settings: &ServerSettings,
    max_packet: Option<usize>,
) -> Result<Conn> {
    // The driver must connect to the addresses that have decided on TLS.
    let resolved = resolve(&address.host).await?;
    let tls = settings.tls.for_addresses(&resolved);

    // Set no LOCAL INFILE handler, so that the driver rejects the server's requests for local
    // files.
    let options = OptsBuilder::default()
        .ip_or_hostname(&address.host)
        .resolved_ips(Some(resolved))
        .tcp_port(address.port)
        // Disable `prefer_socket`, or the driver would reconnect to a Unix socket path that the
        // server names.
        .prefer_socket(false)
        .tcp_keepalive(Some(KEEPALIVE))
        .user(Some(&settings.user))
        .pass(settings.password.as_ref().map(|password| password.expose()))
        .db_name(Some(&settings.database).filter(|name| !name.is_empty()))
        .client_found_rows(true)
        .max_allowed_packet(max_packet)
        .stmt_cache_size(MAX_STATEMENTS)
        .init(vec![SETUP]);

    let mut connection = match Conn::new(options.clone().ssl_opts(ssl_options(&tls)?)).await {
        Err(mysql_async::Error::Driver(DriverError::NoClientSslFlagFromServer)) => {
            if tls.mode != TlsMode::Prefer {
                let error = Error::fatal("the server does not offer TLS, which sslMode requires");
                return Err(tls.explain(error, TLS_REMEDIES));
            }
            Conn::new(options).await?
        }
        Err(error @ mysql_async::Error::Io(_)) => {
            return Err(tls.explain(error.into(), TLS_REMEDIES));
        }
        other => other?,
    };
    if settings.primary_only && connection.query_first("SELECT @@read_only + 0").await? == Some(1) {
        return Err(Error::outage("the server is read-only"));
    }

    // Use READ COMMITTED, because the gap locks of REPEATABLE READ would deadlock writers of
    // different rows. A statement-based binlog needs REPEATABLE READ, so the level is then left
    // unchanged.
    if connection.query_first("SELECT @@binlog_format = 'STATEMENT'").await? != Some(1) {
        connection.query_drop("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED").await?;
    }

    Ok(connection)
}

fn ssl_options(settings: &TlsSettings) -> Result<Option<SslOpts>> {
    if settings.mode == TlsMode::Disable {
        return Ok(None);
    }

    let mut options = SslOpts::default()
        .with_danger_accept_invalid_certs(!settings.verifies_certificate())
        .with_danger_skip_domain_validation(settings.mode != TlsMode::VerifyFull);
    if let Some(path) = &settings.root_certificates {
        options = options
            .with_disable_built_in_roots(true)
            .with_root_certs(vec![settings.trusted_certificates(path)?.into()]);
    }
    if let Some(chain) = settings.certificate.as_ref().or(settings.key.as_ref()) {
        options = options.with_client_identity(Some(identity(chain, settings)?));
    }
    Ok(Some(options))
}

fn identity(chain: &Path, settings: &TlsSettings) -> Result<ClientIdentity> {
    let mut store = read_tls_file(chain)?;
    let password = settings.key_password.as_ref().map(Password::expose);
    match settings.key.as_deref().filter(|key| *key != chain).map(read_tls_file).transpose()? {
        Some(key) if password.is_none() => {
            return Ok(ClientIdentity::new(store.into(), key.into()));
        }
        key => store.extend(key.unwrap_or_default()),
    }
    let pem = headwater_tls::key_store_as_pem(&store, password);
    let pem = pem.map_err(|why| Error::fatal_from(why).context(chain.display()))?.into_bytes();
    Ok(ClientIdentity::new(pem.clone().into(), pem.into()))
}

fn value(cell: &Cell) -> Value {
    match cell {
        Cell::Null => Value::NULL,
        Cell::Integer(number) => Value::Int(*number),
        Cell::Float(number) => Value::Double(*number),
        Cell::Text(text) => Value::Bytes(text.as_bytes().to_vec()),
        Cell::Bytes(bytes) => Value::Bytes(bytes.clone()),
    }
}

fn is_binary(column: &mysql_async::Column) -> bool {
    column.column_type() == Wire::MYSQL_TYPE_BIT || column_type(column) == ColumnType::Bytes
}

fn column_type(column: &mysql_async::Column) -> ColumnType {
    let is_unsigned = column.flags().contains(ColumnFlags::UNSIGNED_FLAG);
    let integer = |bits: u8| ColumnType::Integer(if is_unsigned { bits * 2 } else { bits });

    match column.column_type() {
        Wire::MYSQL_TYPE_BIT if column.column_length() == 1 => ColumnType::Boolean,
        Wire::MYSQL_TYPE_TINY => integer(8),
        Wire::MYSQL_TYPE_SHORT => integer(16),
        Wire::MYSQL_TYPE_INT24 | Wire::MYSQL_TYPE_YEAR => ColumnType::Integer(32),
        Wire::MYSQL_TYPE_LONG => integer(32),
        Wire::MYSQL_TYPE_LONGLONG => ColumnType::Integer(64),
        Wire::MYSQL_TYPE_FLOAT => ColumnType::Float(32),
        Wire::MYSQL_TYPE_DOUBLE => ColumnType::Float(64),
        Wire::MYSQL_TYPE_DECIMAL | Wire::MYSQL_TYPE_NEWDECIMAL => {
            // Derive the precision from the column length, which includes the sign and the decimal
            // point.
            let marks = u32::from(!is_unsigned) + u32::from(column.decimals() > 0);
            let precision = u16::try_from(column.column_length().saturating_sub(marks)).ok();
            ColumnType::Decimal(
                precision.map(|precision| (precision, i16::from(column.decimals()))),
            )
        }
        Wire::MYSQL_TYPE_DATE | Wire::MYSQL_TYPE_NEWDATE => ColumnType::Date,
        Wire::MYSQL_TYPE_TIME | Wire::MYSQL_TYPE_TIME2 => ColumnType::Time,
        Wire::MYSQL_TYPE_DATETIME | Wire::MYSQL_TYPE_DATETIME2 => ColumnType::Timestamp,
        Wire::MYSQL_TYPE_TIMESTAMP | Wire::MYSQL_TYPE_TIMESTAMP2 => ColumnType::Instant,
        Wire::MYSQL_TYPE_JSON => ColumnType::Json,
        _ if column.character_set() == BINARY => ColumnType::Bytes,
        _ => ColumnType::Text,
    }
}

pub(crate) struct Rows<'a> {
    result: QueryResult<'a, 'static, TextProtocol>,
    watch: &'a mut SilenceWatch,
    is_binary: Vec<bool>,
}

impl Rows<'_> {
    pub(crate) async fn next(&mut self) -> Result<Option<Row>> {
        let Some(row) = self.watch.answer(self.result.next()).await?? else { return Ok(None) };
        let cell = |(value, is_binary): (Option<Value>, &bool)| match value {
            Some(Value::Bytes(bytes)) if *is_binary => Cell::Bytes(bytes),
            Some(Value::Bytes(bytes)) => String::from_utf8(bytes)
                .map_or_else(|error| Cell::Bytes(error.into_bytes()), Cell::Text),
            // Any non-string value is NULL, because MySQL's text protocol has no other types.
            _ => Cell::Null,
        };
        Ok(Some(row.unwrap_raw().into_iter().zip(&self.is_binary).map(cell).collect()))
    }
}

/// Quotes the result of `CURRENT_USER()` for a GRANT statement.
#[must_use]
pub fn quote_account(account: &str) -> String {
    let (user, host) = account.rsplit_once('@').unwrap_or((account, "%"));
    [user, host].map(|part| crate::Dialect::MySql.quote(part)).join("@")
}

/// The result of SHOW GRANTS, which includes the privileges of the user's active roles.
pub struct Grants(pub Vec<String>);

impl Grants {
    /// Whether the user has one of these privileges on a table. With an empty `table` it must be one
    /// on the whole database, and with an empty `database` a global one.
    #[must_use]
    pub fn has_any(&self, privileges: &[&str], database: &str, table: &str) -> bool {
        let applies = |scope: &str| match scope.replace(['`', '"'], "").rsplit_once('.') {
            Some(("*", "*")) => true,
            Some((pattern, "*")) => {
                !database.is_empty() && is_like(database.as_bytes(), pattern.as_bytes())
            }
            names => names == Some((database, table)),
        };

        let grants = self.0.iter().filter_map(|it| it.strip_prefix("GRANT ")?.split_once(" ON "));
        grants
            .filter(|(_, rest)| rest.split_once(" TO ").is_some_and(|(scope, _)| applies(scope)))
            .flat_map(|(list, _)| list.split(", "))
            .any(|granted| granted == "ALL PRIVILEGES" || privileges.contains(&granted))
    }
}

/// A grant names its database by a pattern of LIKE.
fn is_like(text: &[u8], pattern: &[u8]) -> bool {
    match (pattern, text) {
        ([b'%', rest @ ..], _) => (0..=text.len()).any(|start| is_like(&text[start..], rest)),
        ([b'\\', wanted, rest @ ..], [found, text @ ..]) => wanted == found && is_like(text, rest),
        ([wanted, rest @ ..], [found, text @ ..]) => {
            [*found, b'_'].contains(wanted) && is_like(text, rest)
        }
        _ => pattern.is_empty() && text.is_empty(),
    }
}
