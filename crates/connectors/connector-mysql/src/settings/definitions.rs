//! Every setting of Debezium 3.7: obeyed, ignored as tuning, or refused.

use std::time::Duration;

use headwater_change_events::definitions::{
    EventsConfig, FailureMode, HeartbeatConfig, IncrementalConfig, KafkaSignalConfig,
    SkippedOperations, SnapshotConfig, TableLists, TopicPrefix, refused, topic_part,
};
use headwater_change_events::provisioning::URL;
use headwater_change_events::time::TimeMode;
use headwater_change_events::values::{BinaryMode, DecimalMode};
use headwater_change_events::{Mappers, Patterns};
use headwater_connect_data::{ConfigDef, Named, Properties, Secret, choices, settings};
use headwater_connector_api::FilePath;

use crate::class::BinlogConnector;

pub const ACCEPT_CASCADES: &str = "headwater.accept.cascades";

pub fn config_def(class: BinlogConnector) -> ConfigDef {
    BinlogConfig::declaration(class).config_def()
}

/// The TLS modes of a connector class. The first is the default.
fn tls_modes(class: BinlogConnector) -> &'static [&'static str] {
    match class {
        BinlogConnector::MySql => {
            &["preferred", "disabled", "required", "verify_ca", "verify_identity"]
        }
        BinlogConnector::MariaDb => &["disable", "trust", "verify-ca", "verify-full"],
    }
}

settings! {
    pub struct ConnectionConfig(connector: BinlogConnector) {
        .group("Connection");
        /// The server's host name or IP address.
        host: String = string("database.hostname").required().non_empty();
        /// The server's port.
        port: u16 = int("database.port").default(3306).between(1, 65_535).high();
        /// A user with SELECT, RELOAD, REPLICATION SLAVE and REPLICATION CLIENT.
        user: String = string("database.user").required().non_empty();
        /// The user's password.
        password: Secret = password("database.password").high();
        /// The connector's id as a replica. No other server or connector may have it.
        server_id: u32 = long("database.server.id").required().between(1, u32::MAX.into());
        /// The prefix of the topic names, which have the form PREFIX.DATABASE.TABLE. It also
        /// identifies the connector's stored source offset.
        prefix: TopicPrefix = topic_part("topic.prefix").required();
        /// Whether TLS is required, and what is verified. Unless this is given, a public address
        /// needs a trusted certificate with its name.
        tls_mode: Named<String> = string("database.ssl.mode")
            .default(tls_modes(connector)[0])
            .one_of(tls_modes(connector));
        /// The trusted CAs, as JKS, PKCS12 or PEM.
        trust_store: Option<FilePath> = string("database.ssl.truststore");
        /// The password of the trust store.
        trust_store_password: Secret = password("database.ssl.truststore.password").low();
        /// The client's certificate and key, as JKS, PKCS12 or PEM.
        key_store: Option<FilePath> = string("database.ssl.keystore");
        /// The password of the key store.
        key_store_password: Secret = password("database.ssl.keystore.password").low();
        /// A URL that replaces the settings of the host, the port, the user, the database and TLS.
        url: Option<String> = string(URL).low();
        /// SQL to run on each new connection. Write ;; for a semicolon within a statement.
        initial_statements: Option<String> = string("database.initial.statements").low();
        /// How long connecting may take.
        connect_timeout: Duration = int("connect.timeout.ms").default(30_000).at_least(1).low();
    }
}

settings! {
    pub struct BinlogConfig(connector: BinlogConnector) {
        connection: ConnectionConfig = ConnectionConfig::declaration(connector);
        .group("Replication");
        /// Whether to resume streaming from the stored binlog file and position, even if the stored
        /// offset also has GTIDs.
        ignores_gtids: bool = boolean("gtid.ignore.on.recovery").default(false).low();
        /// How long the task waits for a binlog event or server heartbeat before it reconnects, in
        /// milliseconds. It waits at least 5 seconds, and three times as long until it has caught up.
        max_silence: Duration = long("connect.keep.alive.interval.ms").default(20_000).at_least(1).low();
        heartbeat: HeartbeatConfig = HeartbeatConfig::declaration();
        /// Whether change events include the SQL statement that caused them. Requires MySQL with
        /// binlog_rows_query_log_events=ON.
        includes_queries: bool = boolean("include.query").default(false).low();
        .group("Selection");
        /// Regular expressions for the databases to capture.
        included_databases: Named<Patterns> = list("database.include.list").high();
        /// The former name of database.include.list. It applies if that is not set.
        database_whitelist: Option<Patterns> = list("database.whitelist").low();
        /// Regular expressions for the databases to leave out.
        excluded_databases: Named<Patterns> = list("database.exclude.list");
        table_lists: TableLists = TableLists::declaration("DATABASE");
        /// Whether the server's own databases are left out.
        ignores_builtin: bool = boolean("table.ignore.builtin").default(true).low();
        /// The operations for which no change events are emitted: c (create), u (update), d
        /// (delete), t (truncate), or none. If it is not set, a TRUNCATE becomes deletes or a gap.
        skipped_operations: SkippedOperations = list("skipped.operations").default("t");
        /// Whether updates that change no captured column are left out.
        skips_unchanged: bool = boolean("skip.messages.without.change").default(false);
        /// Whether a table is captured although its foreign key cascades and the binary log lacks
        /// the rows that this changes.
        accepts_cascades: bool = boolean(ACCEPT_CASCADES).default(false).low();
        .group("Snapshots");
        /// When the connector takes a snapshot of the tables' existing rows.
        snapshot_mode: SnapshotMode = string("snapshot.mode").default("initial").high();
        snapshot: SnapshotConfig = SnapshotConfig::declaration("DATABASE");
        /// How long a snapshot blocks writes to the database. With minimal, writes are blocked only
        /// while the binlog position is read; with extended, for the whole snapshot.
        locking_mode: LockingMode = string("snapshot.locking.mode").default("minimal");
        /// How long to wait for the database locks that a snapshot needs.
        lock_timeout: Duration = long("snapshot.lock.timeout.ms").default(10_000).at_least(0).low();
        incremental: IncrementalConfig = IncrementalConfig::declaration("DATABASE");
        events: EventsConfig = EventsConfig::declaration();
        .group("Schema changes");
        /// Whether schema changes are written to the topic that topic.prefix names.
        includes_schema_changes: bool = boolean("include.schema.changes").default(true);
        /// Whether stored definitions and schema change events cover only captured tables. If
        /// neither this nor the next setting is given, all definitions are stored, and only
        /// captured tables have events.
        tracks_only_captured_tables: Option<bool> = boolean(
            "schema.history.internal.store.only.captured.tables.ddl"
        )
            .low();
        /// Whether stored definitions and schema change events cover only captured databases.
        tracks_only_captured_databases: Option<bool> = boolean(
            "schema.history.internal.store.only.captured.databases.ddl"
        )
            .low();
        /// Whether a binlog row from a table with an unknown definition fails the task or is
        /// skipped.
        unknown_definitions: FailureMode = string("inconsistent.schema.handling.mode")
            .default("fail")
            .low()
            .one_of(&["fail", "warn", "skip"]);
        .group("Values");
        /// How change events represent DECIMAL values. With precise, they appear as Base64 in JSON.
        decimal_mode: DecimalMode = string("decimal.handling.mode").default("precise");
        /// How BIGINT UNSIGNED values are represented. A value of 2^63 or above stops its table,
        /// unless this is given. With long, it then becomes negative.
        unsigned_mode: Named<UnsignedMode> = string("bigint.unsigned.handling.mode")
            .default("long");
        /// How DATE, TIME and DATETIME columns are represented in change events.
        time_mode: TimeMode = string("time.precision.mode")
            .default("adaptive_time_microseconds")
            .one_of(
                &[
                    "adaptive_time_microseconds",
                    "connect",
                    "isostring",
                    "microseconds",
                    "nanoseconds"
                ]
            );
        /// How the values of BINARY, VARBINARY and BLOB columns are represented in change events.
        binary_mode: BinaryMode = string("binary.handling.mode").default("bytes");
        /// Whether the years 0 to 99 become 1970 to 2069.
        adjusts_years: bool = boolean("enable.time.adjuster").default(false).low();
        /// Whether a BOOLEAN column is always a TINYINT, as in the server's catalog. Otherwise it is
        /// a boolean if its definition came from the binlog. A value other than 0 and 1 then stops
        /// its table, unless this is given.
        has_integer_booleans: Named<bool> = boolean("headwater.boolean.as.tinyint")
            .default(false)
            .low();
        /// What happens if a column value cannot be converted to its schema's type: it becomes
        /// null, or the task fails. If this is not given, the value stops its table.
        conversion_failures: Option<FailureMode> = string("event.converting.failure.handling.mode")
            .low();
        mappers: Mappers = Mappers::declaration();
        kafka_signals: KafkaSignalConfig = KafkaSignalConfig::declaration();
        properties: Properties = originals();
        .group("Other");
        .ignore(&Vec::from_iter(IGNORED.split(' ')));
        .embed("", refused(source_maker(connector)));
        .only("binlog.buffer.size", "0", "transactions are not buffered.");
        .refuse(
            &["gtid.source.includes", "gtid.source.excludes"],
            "the transactions of all sources are captured."
        );
        .refuse(&["database.*", "driver.*"], "it is a property of the JDBC driver.");
    }
}

choices! {
    pub enum SnapshotMode {
        Initial = "initial",
        InitialOnly = "initial_only",
        Always = "always",
        WhenNeeded = "when_needed",
        NoData = "no_data" | "schema_only",
        /// Resumes from the stored offset with the database's current table definitions. As in
        /// Debezium, they are assumed not to have changed since that offset.
        Recovery = "recovery" | "schema_only_recovery",
    }
}

choices! {
    pub enum LockingMode {
        Minimal = "minimal" | "minimal_percona" | "minimal_percona_no_table_locks",
        Extended = "extended",
        None = "none",
    }
}

choices! {
    pub enum UnsignedMode {
        Long = "long",
        Precise = "precise",
    }
}

/// The Debezium settings that are accepted but ignored. They tune the Java implementation or its
/// schema history, or apply only together with a setting that this connector rejects.
const IGNORED: &str = "binlog.net.* connect.keep.alive connect.keep.alive.max.reconnect.attempts \
                       connection.validation.timeout.ms custom.metric.tags custom.sanitize.pattern \
                       database.allowPublicKeyRetrieval database.connectTimeout \
                       database.connectionTimeZone database.dbname database.history* \
                       database.jdbc.driver database.protocol database.query.timeout.ms \
                       database.server.id.offset database.server.name database.serverTimezone \
                       database.socketTimeout ddl.parser.type driver.allowPublicKeyRetrieval \
                       driver.connectTimeout driver.connectionTimeZone driver.socketTimeout \
                       errors.max.retries event.deserialization.failure.handling.mode \
                       event.processing.failure.handling.mode executor.shutdown.timeout.ms \
                       gtid.source.filter.dml.events guardrail.collections.max \
                       heartbeat.topics.prefix incremental.snapshot.* internal.* database.names \
                       legacy.snapshot.max.threads max.batch.size max.queue.size \
                       max.queue.size.in.bytes memory.management.* min.row.count.to.stream.results \
                       notification.http.* notification.sink.topic.name openlineage.* \
                       poll.interval.ms query.fetch.size read.only \
                       resolve.create.table.like.schema retriable.restart.connector.wait.ms \
                       schema.history.internal* signal.emit.failure.* signal.poll.interval.ms \
                       snapshot.delay.ms snapshot.fetch.size snapshot.locking.mode.custom.name \
                       snapshot.max.threads* snapshot.mode.configuration.based.* \
                       snapshot.mode.custom.name snapshot.query.mode.custom.name \
                       snapshot.tables.order.by.row.count statistics.metrics.enabled \
                       streaming.delay.ms topic.cache.size unavailable.value.placeholder \
                       use.nongraceful.disconnect";

fn source_maker(class: BinlogConnector) -> &'static str {
    match class {
        BinlogConnector::MySql => "io.debezium.connector.mysql.MySqlSourceInfoStructMaker",
        BinlogConnector::MariaDb => "io.debezium.connector.mariadb.MariaDbSourceInfoStructMaker",
    }
}
