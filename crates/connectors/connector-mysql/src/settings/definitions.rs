//! Every setting of Debezium 3.7: obeyed, ignored as tuning, or refused.

use std::time::Duration;

use headwater_change_events::definitions::{choice, columns, events, flag, patterns, topic_part};
use headwater_change_events::kafka_signals;
use headwater_connect_data::{ConfigDef, Named, Secret, Setting, Validator, settings};
use headwater_connector_api::FilePath;

use crate::connector::BinlogConnector;

pub fn config_def(class: BinlogConnector) -> ConfigDef {
    let groups = [
        replication,
        selection,
        snapshots,
        events,
        schema_changes,
        values,
        columns,
        kafka_signals::define,
        ignored,
    ];
    refused(groups.into_iter().fold(connection(class), |def, add| add(def)), class)
}

fn connection(class: BinlogConnector) -> ConfigDef {
    ConnectionConfig::declaration(class).config_def()
}

/// The TLS modes of a connector class. The first is the default.
fn tls_modes(class: BinlogConnector) -> &'static [&'static str] {
    match class {
        BinlogConnector::MySql => &["preferred", "disabled", "required", "verify_ca", "verify_identity"],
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
        .define(
            topic_part("topic.prefix", "Topics are named PREFIX.DATABASE.TABLE. The offset is stored under this name.")
                .required()
        );
        /// Whether TLS is required, and what is verified.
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
        .define(
            string("database.initial.statements")
                .low()
                .doc("SQL to run on each new connection. Write ;; for a semicolon within a statement.")
        );
        /// How long connecting may take.
        connect_timeout: Duration = int("connect.timeout.ms").default(30_000).at_least(1).low();
    }
}

fn replication(def: ConfigDef) -> ConfigDef {
    def.group("Replication")
        .define(flag("gtid.ignore.on.recovery", false, "Whether the stream continues by file and position although the offset has GTIDs.").low())
        .define(Setting::long("connect.keep.alive.interval.ms").default(60_000).at_least(1).low()
            .doc("After how long without an event or a heartbeat of the server the task connects again; at least 5 s."))
        .define(Setting::int("heartbeat.interval.ms").default(0).at_least(0).doc("How often a heartbeat record is written; 0 for never."))
        .define(Setting::string("heartbeat.action.query").low().doc("SQL to run with each heartbeat."))
        .define(flag("include.query", false, "Whether events have the statement. Needs MySQL with binlog_rows_query_log_events=ON.").low())
}

fn selection(def: ConfigDef) -> ConfigDef {
    let operations = Validator::OneOfIgnoreCase(&["c", "u", "d", "t", "none"]);
    def.group("Selection")
        .define(patterns("database.include.list", "Regular expressions for the databases to capture.").high())
        .define(
            patterns(
                "database.whitelist",
                "The former name of database.include.list. It applies if that is not set.",
            )
            .low(),
        )
        .define(patterns("database.exclude.list", "Regular expressions for the databases to leave out."))
        .define(
            patterns("table.include.list", "Regular expressions for the DATABASE.TABLE names to capture.")
                .high(),
        )
        .define(patterns(
            "table.exclude.list",
            "Regular expressions for the DATABASE.TABLE names to leave out.",
        ))
        .define(patterns(
            "column.include.list",
            "Regular expressions for the DATABASE.TABLE.COLUMN names in values.",
        ))
        .define(patterns(
            "column.exclude.list",
            "Regular expressions for the DATABASE.TABLE.COLUMN names to leave out of values.",
        ))
        .define(flag("table.ignore.builtin", true, "Whether the server's own databases are left out.").low())
        .define(
            Setting::list("skipped.operations")
                .default("t")
                .validator(operations)
                .doc("Operations without events: c, u, d, t (truncate), or none."),
        )
        .define(flag(
            "skip.messages.without.change",
            false,
            "Whether updates that change no captured column are left out.",
        ))
}

fn snapshots(def: ConfigDef) -> ConfigDef {
    let modes = &[
        "initial",
        "initial_only",
        "always",
        "when_needed",
        "no_data",
        "schema_only",
        "recovery",
        "schema_only_recovery",
    ];
    let locking_modes = &["minimal", "minimal_percona", "minimal_percona_no_table_locks", "extended", "none"];
    def.group("Snapshots")
        .define(choice("snapshot.mode", modes, "When existing rows are read.").high())
        .define(patterns(
            "snapshot.include.collection.list",
            "Regular expressions for the captured tables that the snapshot reads.",
        ))
        .define(
            Setting::list("snapshot.select.statement.overrides")
                .low()
                .doc("The DATABASE.TABLE names that have a query of their own."),
        )
        .define(
            Setting::string("snapshot.select.statement.overrides.*")
                .low()
                .doc("The snapshot's query for one table."),
        )
        .define(choice(
            "snapshot.locking.mode",
            locking_modes,
            "minimal blocks writers while the position is read, and extended during the whole snapshot.",
        ))
        .define(
            Setting::long("snapshot.lock.timeout.ms")
                .default(10_000)
                .at_least(0)
                .low()
                .doc("How long to wait for the lock."),
        )
        .define(
            Setting::list("signal.data.collection")
                .doc("The DATABASE.TABLE whose inserted rows start and stop incremental snapshots."),
        )
        .define(
            Setting::list("signal.enabled.channels")
                .default("source")
                .one_of(&["source", "kafka"])
                .low()
                .doc("Where signals come from."),
        )
        .define(
            Setting::int("incremental.snapshot.chunk.size")
                .default(1024)
                .at_least(1)
                .low()
                .doc("The rows that an incremental snapshot reads at once."),
        )
}

fn schema_changes(def: ConfigDef) -> ConfigDef {
    def.group("Schema changes")
        .define(flag(
            "include.schema.changes",
            true,
            "Whether schema changes are written to the topic that topic.prefix names.",
        ))
        .define(
            flag(
                "schema.history.internal.store.only.captured.tables.ddl",
                false,
                "Whether snapshots and schema change events cover only captured tables.",
            )
            .low(),
        )
        .define(
            flag(
                "schema.history.internal.store.only.captured.databases.ddl",
                false,
                "The same, for captured databases.",
            )
            .low(),
        )
        .define(
            choice(
                "inconsistent.schema.handling.mode",
                &["fail", "warn", "skip"],
                "Rows whose table's definition is not known fail the task, or are left out.",
            )
            .low(),
        )
}

fn values(def: ConfigDef) -> ConfigDef {
    let time_modes = &["adaptive_time_microseconds", "connect", "isostring", "microseconds", "nanoseconds"];
    def.group("Values")
        .define(choice(
            "decimal.handling.mode",
            &["precise", "double", "string"],
            "For DECIMAL. precise is Base64 in JSON.",
        ))
        .define(choice(
            "bigint.unsigned.handling.mode",
            &["long", "precise"],
            "With long, values from 2^63 on are negative.",
        ))
        .define(choice("time.precision.mode", time_modes, "For DATE, TIME and DATETIME."))
        .define(choice(
            "binary.handling.mode",
            &["bytes", "base64", "base64-url-safe", "hex"],
            "For BINARY, VARBINARY and BLOB.",
        ))
        .define(flag("enable.time.adjuster", true, "Whether the years 0 to 99 become 1970 to 2069.").low())
        .define(
            choice(
                "event.converting.failure.handling.mode",
                &["warn", "fail", "skip"],
                "A value that its schema cannot hold becomes null, or fails the task.",
            )
            .low(),
        )
}

/// These tune the Java implementation or its schema history, or apply only with a setting that is refused.
const IGNORED: &str = "binlog.net.* connect.keep.alive connect.keep.alive.max.reconnect.attempts connection.validation.timeout.ms \
    custom.metric.tags custom.sanitize.pattern database.allowPublicKeyRetrieval database.connectTimeout database.connectionTimeZone \
    database.dbname database.history* database.jdbc.driver database.protocol database.query.timeout.ms database.server.id.offset \
    database.server.name database.serverTimezone database.socketTimeout ddl.parser.type \
    driver.allowPublicKeyRetrieval driver.connectTimeout driver.connectionTimeZone driver.socketTimeout errors.max.retries \
    event.deserialization.failure.handling.mode event.processing.failure.handling.mode executor.shutdown.timeout.ms \
    gtid.source.filter.dml.events guardrail.collections.max heartbeat.topics.prefix incremental.snapshot.* internal.* database.names \
    legacy.snapshot.max.threads max.batch.size max.queue.size max.queue.size.in.bytes memory.management.* \
    min.row.count.to.stream.results notification.http.* notification.sink.topic.name openlineage.* poll.interval.ms query.fetch.size \
    read.only resolve.create.table.like.schema retriable.restart.connector.wait.ms schema.history.internal* signal.emit.failure.* \
    signal.poll.interval.ms snapshot.delay.ms snapshot.fetch.size snapshot.locking.mode.custom.name snapshot.max.threads* \
    snapshot.mode.configuration.based.* snapshot.mode.custom.name snapshot.query.mode.custom.name snapshot.tables.order.by.row.count \
    statistics.metrics.enabled streaming.delay.ms topic.cache.size unavailable.value.placeholder use.nongraceful.disconnect";

fn ignored(def: ConfigDef) -> ConfigDef {
    def.group("Other").ignore(&IGNORED.split(' ').collect::<Vec<_>>())
}

fn refused(def: ConfigDef, class: BinlogConnector) -> ConfigDef {
    let only =
        |name: &str, default: &str, reason: &str| Setting::string(name).default(default).refused(reason);
    let source_maker = match class {
        BinlogConnector::MySql => "io.debezium.connector.mysql.MySqlSourceInfoStructMaker",
        BinlogConnector::MariaDb => "io.debezium.connector.mariadb.MariaDbSourceInfoStructMaker",
    };
    headwater_change_events::definitions::refused(def, source_maker)
        .define(only("binlog.buffer.size", "0", "transactions are not buffered."))
        .refuse(
            &["gtid.source.includes", "gtid.source.excludes"],
            "the transactions of all sources are captured.",
        )
        .refuse(&["database.*", "driver.*"], "it is a property of the JDBC driver.")
}
