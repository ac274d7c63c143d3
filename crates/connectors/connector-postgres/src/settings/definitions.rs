//! Every setting of Debezium 3.7: obeyed, ignored as tuning, or refused.

use headwater_change_events::definitions::{choice, columns, events, flag, patterns, topic_part};
use headwater_change_events::kafka_signals;
use headwater_connect_data::{ConfigDef, Named, Secret, Setting, Validator, settings};
use headwater_connector_api::FilePath;

pub fn config_def() -> ConfigDef {
    let groups = [
        connection,
        replication,
        selection,
        snapshots,
        events,
        values,
        columns,
        kafka_signals::define,
        ignored,
        refused,
    ];
    groups.into_iter().fold(ConfigDef::new(), |def, add| add(def))
}

fn connection(def: ConfigDef) -> ConfigDef {
    def.embed("", ConnectionConfig::declaration().config_def())
}

settings! {
    pub struct ConnectionConfig {
        .group("Connection");
        /// The server's host name or IP address.
        host: String = string("database.hostname").required().non_empty();
        /// The server's port.
        port: u16 = int("database.port").default(5432).between(1, 65_535).high();
        /// A user with the REPLICATION attribute and SELECT on the captured tables.
        user: String = string("database.user").required().non_empty();
        /// The user's password.
        password: Secret = password("database.password").high();
        /// The database to capture.
        database: String = string("database.dbname").required().non_empty();
        .define(
            topic_part("topic.prefix", "Topics are named PREFIX.SCHEMA.TABLE. The offset is stored under this name.")
                .required()
        );
        /// Whether TLS is required, and what is verified.
        tls_mode: Named<String> = string("database.sslmode")
            .default("prefer")
            .one_of(&["prefer", "disable", "allow", "require", "verify-ca", "verify-full"]);
        /// A PEM file of trusted CA certificates.
        ca_file: Option<FilePath> = string("database.sslrootcert");
        /// A PEM file with the client's certificate.
        certificate_file: Option<FilePath> = string("database.sslcert");
        /// The client's key, as PEM, PKCS #8 or PKCS #12.
        key_file: Option<FilePath> = string("database.sslkey");
        /// The password of the client's key.
        key_password: Secret = password("database.sslpassword");
        /// SQL to run on each new connection. Write ;; for a semicolon within a statement.
        initial_statements: Option<String> = string("database.initial.statements").low();
    }
}

fn replication(def: ConfigDef) -> ConfigDef {
    let slot_name =
        |name: &str| match name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_')) {
            true if (1..=63).contains(&name.len()) => Ok(()),
            _ => Err("A slot name has 1 to 63 lower-case letters, digits and underscores".to_owned()),
        };
    let publication_modes = &["all_tables", "filtered", "no_tables", "disabled"];
    let def =
        def.group("Replication")
            .define(choice("plugin.name", &["pgoutput"], "The output plugin."))
            .define(
                Setting::string("slot.name")
                    .default("debezium")
                    .validator(Validator::Custom(slot_name))
                    .high()
                    .doc("The replication slot. Each connector needs its own."),
            )
            .define(
                Setting::string("publication.name")
                    .default("dbz_publication")
                    .validator(Validator::NonEmpty)
                    .doc("The publication to stream."),
            )
            .define(choice(
                "publication.autocreate.mode",
                publication_modes,
                "Which tables a missing publication gets. filtered also updates an existing one.",
            ))
            .define(flag(
                "publish.via.partition.root",
                false,
                "Whether a new publication reports changes of partitions under their root table.",
            ))
            .define(Setting::string("replica.identity.autoset.values").doc(
                "TABLE_REGEX:IDENTITY pairs to apply at the start: DEFAULT, FULL, NOTHING or INDEX name.",
            ))
            .define(flag(
                "slot.failover",
                false,
                "Whether a new slot is synchronized to standbys, from PostgreSQL 17 on.",
            ))
            .define(flag(
                "slot.drop.on.stop",
                false,
                "Whether the slot is dropped when the task stops. Changes until the next start are lost.",
            ))
            .define(
                Setting::string("slot.stream.params")
                    .low()
                    .doc("Further options of the plugin, as NAME=VALUE;NAME=VALUE."),
            );
    slot_position(def)
}

/// How the slot's position is advanced.
fn slot_position(def: ConfigDef) -> ConfigDef {
    let strategies = &["no_validation", "trust_offset", "trust_slot", "trust_greater_lsn"];
    def.define(
        Setting::int("status.update.interval.ms")
            .default(10_000)
            .at_least(1)
            .low()
            .doc("How often the position is reported to the server, an idle position is stored, and the publication is checked."),
    )
    .define(
        choice(
            "lsn.flush.mode",
            &["connector", "connector_and_driver", "manual"],
            "With manual, the slot is never advanced.",
        )
        .low(),
    )
    .define(flag("flush.lsn.source", true, "false is the same as lsn.flush.mode=manual.").low())
    .define(
        choice(
            "offset.mismatch.strategy",
            strategies,
            "trust_slot and trust_greater_lsn continue from a slot that is ahead of the offset.",
        )
        .low(),
    )
    .define(
        Setting::int("heartbeat.interval.ms")
            .default(0)
            .at_least(0)
            .doc("How often a heartbeat record is written; 0 for never."),
    )
    .define(Setting::string("heartbeat.action.query").low().doc("SQL to run with each heartbeat."))
}

fn selection(def: ConfigDef) -> ConfigDef {
    let operations = Validator::OneOfIgnoreCase(&["c", "u", "d", "t", "none"]);
    def.group("Selection")
        .define(patterns("schema.include.list", "Regular expressions for the schemas to capture."))
        .define(patterns("schema.exclude.list", "Regular expressions for the schemas to leave out."))
        .define(
            patterns("table.include.list", "Regular expressions for the SCHEMA.TABLE names to capture.")
                .high(),
        )
        .define(patterns(
            "table.exclude.list",
            "Regular expressions for the SCHEMA.TABLE names to leave out.",
        ))
        .define(patterns(
            "column.include.list",
            "Regular expressions for the SCHEMA.TABLE.COLUMN names in values.",
        ))
        .define(patterns(
            "column.exclude.list",
            "Regular expressions for the SCHEMA.TABLE.COLUMN names to leave out of values.",
        ))
        .define(
            patterns(
                "message.prefix.include.list",
                "Regular expressions for the prefixes of logical messages to capture.",
            )
            .low(),
        )
        .define(
            patterns(
                "message.prefix.exclude.list",
                "Regular expressions for the prefixes of logical messages to leave out.",
            )
            .low(),
        )
        .define(
            flag("table.ignore.builtin", true, "Whether PostGIS's table spatial_ref_sys is left out.").low(),
        )
        .define(
            Setting::list("skipped.operations")
                .default("t")
                .validator(operations)
                .doc("Operations without events: c, u, d, t (truncate), or none."),
        )
        .define(flag(
            "skip.messages.without.change",
            false,
            "Whether updates that change no captured column are left out. Needs REPLICA IDENTITY FULL.",
        ))
}

fn snapshots(def: ConfigDef) -> ConfigDef {
    let modes = &["initial", "initial_only", "always", "when_needed", "no_data", "never"];
    def.group("Snapshots")
        .define(choice("snapshot.mode", modes, "When existing rows are read.").high())
        .define(patterns(
            "snapshot.include.collection.list",
            "Regular expressions for the captured tables that the snapshot reads.",
        ))
        .define(
            Setting::list("snapshot.select.statement.overrides")
                .low()
                .doc("The SCHEMA.TABLE names that have a query of their own."),
        )
        .define(
            Setting::string("snapshot.select.statement.overrides.*")
                .low()
                .doc("The snapshot's query for one table."),
        )
        .define(
            choice(
                "snapshot.locking.mode",
                &["none", "shared"],
                "With shared, the tables' definitions cannot change during the snapshot.",
            )
            .low(),
        )
        .define(
            Setting::long("snapshot.lock.timeout.ms")
                .default(10_000)
                .at_least(0)
                .low()
                .doc("How long to wait for those locks."),
        )
        .define(
            Setting::list("signal.data.collection")
                .doc("The SCHEMA.TABLE whose inserted rows start and stop incremental snapshots."),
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

fn values(def: ConfigDef) -> ConfigDef {
    let time_modes =
        &["adaptive", "adaptive_time_microseconds", "connect", "isostring", "microseconds", "nanoseconds"];
    let failure_modes = &["warn", "fail", "skip"];
    def.group("Values")
        .define(choice(
            "decimal.handling.mode",
            &["precise", "double", "string"],
            "For numeric and money. precise is Base64 in JSON.",
        ))
        .define(choice("time.precision.mode", time_modes, "For date, time and timestamp."))
        .define(choice("binary.handling.mode", &["bytes", "base64", "base64-url-safe", "hex"], "For bytea."))
        .define(
            choice(
                "interval.handling.mode",
                &["numeric", "string"],
                "Microseconds, or an ISO 8601 duration.",
            )
            .low(),
        )
        .define(choice("hstore.handling.mode", &["json", "map"], "For hstore.").low())
        .define(
            Setting::short("money.fraction.digits")
                .default(2)
                .validator(Validator::Between(0, 10))
                .low()
                .doc("The scale of money."),
        )
        .define(flag(
            "include.unknown.datatypes",
            false,
            "Whether columns of other types are included, as the bytes of their text.",
        ))
        .define(
            Setting::string("unavailable.value.placeholder")
                .default("__debezium_unavailable_value")
                .low()
                .doc("What replaces an unchanged TOAST value. Bytes follow hex:."),
        )
        .define(
            choice(
                "event.converting.failure.handling.mode",
                failure_modes,
                "A value that its schema cannot hold becomes null, or fails the task.",
            )
            .low(),
        )
}

/// These tune the Java implementation, or have no effect in Debezium's PostgreSQL connector either.
const IGNORED: &str = "connection.validation.timeout.ms custom.metric.tags custom.sanitize.pattern database.ApplicationName \
    database.connectTimeout database.exclude.list database.history* database.include.list database.loginTimeout \
    database.names database.serverTimezone database.whitelist \
    database.query.timeout.ms database.server.id database.server.name database.socketTimeout database.tcpKeepAlive \
    driver.ApplicationName driver.connectTimeout driver.loginTimeout driver.socketTimeout driver.tcpKeepAlive errors.max.retries \
    event.processing.failure.handling.mode executor.shutdown.timeout.ms guardrail.collections.max heartbeat.topics.prefix \
    incremental.snapshot.allow.schema.changes incremental.snapshot.watermarking.strategy internal.* legacy.snapshot.max.threads \
    lsn.flush.timeout.* max.batch.size max.queue.size max.queue.size.in.bytes memory.management.* notification.http.* \
    notification.sink.topic.name openlineage.* poll.interval.ms query.fetch.size read.only retriable.restart.connector.wait.ms \
    schema.refresh.mode signal.emit.failure.* signal.poll.interval.ms slot.max.retries slot.retry.delay.ms snapshot.delay.ms \
    snapshot.fetch.size snapshot.isolation.mode snapshot.locking.mode.custom.name snapshot.max.threads* \
    snapshot.mode.configuration.based.* snapshot.mode.custom.name snapshot.query.mode.custom.name \
    snapshot.tables.order.by.row.count statistics.metrics.enabled streaming.delay.ms topic.cache.size";

fn ignored(def: ConfigDef) -> ConfigDef {
    def.group("Other").ignore(&IGNORED.split(' ').collect::<Vec<_>>())
}

fn refused(def: ConfigDef) -> ConfigDef {
    let only =
        |name: &str, default: &str, reason: &str| Setting::string(name).default(default).refused(reason);
    headwater_change_events::definitions::refused(
        def,
        "io.debezium.connector.postgresql.PostgresSourceInfoStructMaker",
    )
    .define(only(
        "database.sslfactory",
        "org.postgresql.ssl.NonValidatingFactory",
        "use database.sslmode and database.sslrootcert.",
    ))
    .define(only("xmin.fetch.interval.ms", "0", "events do not carry the slot's xmin."))
    .refuse(&["database.*", "driver.*"], "it is a property of the JDBC driver.")
}
