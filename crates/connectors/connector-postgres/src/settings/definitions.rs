//! Defines every setting of Debezium 3.7's PostgreSQL connector. Each is implemented, ignored
//! because it only tunes performance, or rejected.

use std::time::Duration;

use headwater_change_events::definitions::{
    EventsConfig, FailureMode, HeartbeatConfig, IncrementalConfig, KafkaSignalConfig,
    SkippedOperations, SnapshotConfig, TableLists, TopicPrefix, refused, topic_part,
};
use headwater_change_events::provisioning::URL;
use headwater_change_events::time::TimeMode;
use headwater_change_events::values::{BinaryMode, DecimalMode};
use headwater_change_events::{Mappers, Patterns, UnavailableValue};
use headwater_connect_data::{
    ConfigDef, ConfigProblem, ConnectError, FromSetting, Named, Properties, RawValue, Result,
    Secret, choices, settings,
};
use headwater_connector_api::FilePath;

use crate::wire::identifier;

pub fn config_def() -> ConfigDef {
    PostgresConfig::declaration().config_def()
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
        /// The prefix of the topic names, which have the form PREFIX.SCHEMA.TABLE. It is also the
        /// name under which the connector's source offset is stored.
        prefix: TopicPrefix = topic_part("topic.prefix").required();
        /// Whether the connection to PostgreSQL requires TLS, and how the server's certificate is
        /// verified. Unless this is given, a public address has verify-full.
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
        /// A URL that replaces the settings of the host, the port, the user, the database and TLS.
        url: Option<String> = string(URL).low();
        /// SQL to run on each new connection. Write ;; for a semicolon within a statement.
        initial_statements: Option<String> = string("database.initial.statements").low();
    }
}

settings! {
    pub struct PostgresConfig {
        connection: ConnectionConfig = ConnectionConfig::declaration();
        .group("Replication");
        /// The output plugin.
        _plugin: String = string("plugin.name").default("pgoutput").one_of(&["pgoutput"]);
        /// The replication slot. Each connector needs its own.
        slot: String = string("slot.name").default("debezium").high().checked_by(check_slot_name);
        /// The publication to stream.
        publication: String = string("publication.name").default("dbz_publication").non_empty();
        /// Which tables to include when the connector creates a missing publication. The value
        /// filtered also updates an existing publication. By default the captured tables are
        /// published, and only a publication that a connector has created is updated.
        publication_mode: Option<PublicationMode> = string("publication.autocreate.mode");
        /// Whether a new publication reports changes of partitions under their root table.
        publishes_via_root: Named<bool> = boolean("publish.via.partition.root").default(false);
        /// The replica identities that the connector sets on tables at startup, as
        /// TABLE_REGEX:IDENTITY pairs. IDENTITY is DEFAULT, FULL, NOTHING, or INDEX followed by an
        /// index name.
        replica_identities: Vec<ReplicaIdentity> = string("replica.identity.autoset.values");
        /// Whether a new slot is synchronized to standbys, from PostgreSQL 17 on.
        slot_fails_over: bool = boolean("slot.failover").default(false);
        /// Whether the slot is dropped when the task stops. Changes until the next start are lost.
        drops_slot_on_stop: bool = boolean("slot.drop.on.stop").default(false);
        /// Additional options to pass to the logical decoding plugin, as NAME=VALUE;NAME=VALUE.
        stream_options: String = string("slot.stream.params").low();
        /// How often the connector reports its WAL position to the server, stores its source offset
        /// while no changes arrive, and checks the publication.
        status_interval: Duration = int("status.update.interval.ms").default(10_000).at_least(1).low();
        /// Whether the connector confirms its position to PostgreSQL. With manual, it never
        /// advances the replication slot.
        flush_mode: FlushMode = string("lsn.flush.mode").default("connector").low();
        /// Whether the connector confirms processed LSNs to the replication slot. Setting it to
        /// false is the same as lsn.flush.mode=manual.
        flushes_lsn: bool = boolean("flush.lsn.source").default(true).low();
        /// What to do if the replication slot is ahead of the stored offset. With trust_slot or
        /// trust_greater_lsn, the connector continues from the slot's position.
        offset_mismatch: OffsetMismatch = string("offset.mismatch.strategy").default("no_validation").low();
        heartbeat: HeartbeatConfig = HeartbeatConfig::declaration();
        .group("Selection");
        /// Regular expressions for the schemas to capture.
        included_schemas: Named<Patterns> = list("schema.include.list");
        /// Regular expressions for the schemas to leave out.
        excluded_schemas: Named<Patterns> = list("schema.exclude.list");
        table_lists: TableLists = TableLists::declaration("SCHEMA");
        /// Regular expressions for the prefixes of logical messages to capture.
        included_messages: Named<Patterns> = list("message.prefix.include.list").low();
        /// Regular expressions for the prefixes of logical messages to leave out.
        excluded_messages: Named<Patterns> = list("message.prefix.exclude.list").low();
        /// Whether PostGIS's table spatial_ref_sys is left out.
        ignores_builtin: bool = boolean("table.ignore.builtin").default(true).low();
        /// The operations for which no change events are emitted: c (insert), u (update), d
        /// (delete), t (truncate), or none. If it is not set, a TRUNCATE becomes deletes or a gap.
        skipped_operations: SkippedOperations = list("skipped.operations").default("t");
        /// Whether updates that change no captured column are left out. Needs REPLICA IDENTITY
        /// FULL.
        skips_unchanged: bool = boolean("skip.messages.without.change").default(false);
        .group("Snapshots");
        /// When existing rows are read.
        snapshot_mode: SnapshotMode = string("snapshot.mode").default("initial").high();
        snapshot: SnapshotConfig = SnapshotConfig::declaration("SCHEMA");
        /// How tables are locked during a snapshot. The value shared prevents changes to their
        /// definitions until the snapshot ends.
        locking_mode: LockingMode = string("snapshot.locking.mode").default("none").low();
        /// How long a snapshot waits to lock its tables, in milliseconds.
        lock_timeout: Duration = long("snapshot.lock.timeout.ms").default(10_000).at_least(0).low();
        incremental: IncrementalConfig = IncrementalConfig::declaration("SCHEMA");
        events: EventsConfig = EventsConfig::declaration();
        .group("Values");
        /// How numeric and money columns are represented in change events. With precise, the values
        /// appear as Base64 in JSON.
        decimal_mode: DecimalMode = string("decimal.handling.mode").default("precise");
        /// How the values of date, time and timestamp columns are represented.
        time_mode: TimeMode = string("time.precision.mode").default("adaptive");
        /// How change events represent the values of bytea columns.
        binary_mode: BinaryMode = string("binary.handling.mode").default("bytes");
        /// How PostgreSQL interval values are represented: as a number of microseconds, or as an
        /// ISO 8601 duration. Unless this is given, an interval with months stops its table.
        interval_mode: Named<IntervalMode> = string("interval.handling.mode")
            .default("numeric")
            .low();
        /// How change events represent the values of hstore columns.
        hstore_mode: HstoreMode = string("hstore.handling.mode").default("json").low();
        /// The number of decimal places in columns of PostgreSQL's money type. Unless this is given,
        /// a value with more stops its table.
        money_digits: Named<i32> = short("money.fraction.digits").default(2).low().between(0, 10);
        /// Whether to include columns whose data type the connector does not support. Their values
        /// are the bytes of PostgreSQL's text representation. Unless this is given, such a value
        /// stops its table.
        includes_unknown: Named<bool> = boolean("include.unknown.datatypes").default(false);
        /// The marker that a change event carries in place of an unchanged TOAST value, which
        /// PostgreSQL does not send. To give it as bytes, write hex: followed by hexadecimal
        /// digits.
        placeholder: Named<UnavailableValue> = string("unavailable.value.placeholder")
            .default("__debezium_unavailable_value")
            .low();
        /// Whether an unchanged TOAST value is read from the table. By default it is, unless
        /// unavailable.value.placeholder is given. If the row has been deleted since then, its
        /// update has the marker by default, and no event with true.
        reselects_unchanged: Option<bool> = boolean("headwater.reselect.unchanged.values").low();
        /// What happens if a column value cannot be converted to its schema's type: it becomes
        /// null, or the task fails. If this is not given, the value stops its table.
        conversion_failures: Option<FailureMode> = string("event.converting.failure.handling.mode")
            .low();
        /// Whether a table may be captured without the tables that inherit from it, whose rows its
        /// topic lacks.
        accepts_uncaptured_children: bool = boolean("headwater.accept.uncaptured.children")
            .default(false)
            .low();
        mappers: Mappers = Mappers::declaration();
        kafka_signals: KafkaSignalConfig = KafkaSignalConfig::declaration();
        properties: Properties = originals();
        .group("Other");
        .ignore(&Vec::from_iter(IGNORED.split(' ')));
        .embed("", refused("io.debezium.connector.postgresql.PostgresSourceInfoStructMaker"));
        .only(
            "database.sslfactory",
            "org.postgresql.ssl.NonValidatingFactory",
            "use database.sslmode and database.sslrootcert."
        );
        .only("xmin.fetch.interval.ms", "0", "events do not carry the slot's xmin.");
        .refuse(&["database.*", "driver.*"], "it is a property of the JDBC driver.");
    }
}

choices! {
    pub enum PublicationMode {
        AllTables = "all_tables",
        Filtered = "filtered",
        NoTables = "no_tables",
        Disabled = "disabled",
    }
}

choices! {
    pub enum FlushMode {
        Connector = "connector" | "connector_and_driver",
        Manual = "manual",
    }
}

choices! {
    pub enum OffsetMismatch {
        NoValidation = "no_validation",
        TrustOffset = "trust_offset",
        TrustSlot = "trust_slot",
        TrustGreaterLsn = "trust_greater_lsn",
    }
}

choices! {
    pub enum SnapshotMode {
        Initial = "initial",
        InitialOnly = "initial_only",
        Always = "always",
        WhenNeeded = "when_needed",
        NoData = "no_data" | "never",
    }
}

choices! {
    pub enum LockingMode {
        None = "none",
        Shared = "shared",
    }
}

choices! {
    pub enum IntervalMode {
        Numeric = "numeric",
        String = "string",
    }
}

choices! {
    pub enum HstoreMode {
        Json = "json",
        Map = "map",
    }
}

fn check_slot_name(name: &str) -> Result<()> {
    match name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_')) {
        true if (1..=63).contains(&name.len()) => Ok(()),
        _ => Err(ConnectError::config(
            "A slot name has 1 to 63 lower-case letters, digits and underscores",
        )),
    }
}

/// An entry of `replica.identity.autoset.values`.
pub struct ReplicaIdentity {
    pub tables: Patterns,
    /// The SQL after `REPLICA IDENTITY`.
    pub identity: String,
}

impl FromSetting for ReplicaIdentity {
    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        let (tables, identity) = value.text.rsplit_once(':').unwrap_or_default();
        let (keyword, index) = identity.trim().split_once(' ').unwrap_or((identity.trim(), ""));
        let identity = match (keyword.to_ascii_uppercase().as_str(), index.trim()) {
            (keyword @ ("DEFAULT" | "FULL" | "NOTHING"), "") => keyword.to_owned(),
            ("INDEX", index) if !index.is_empty() => {
                format!("USING INDEX {}", identifier(&index.to_ascii_lowercase()))
            }
            _ => {
                return Err(value.invalid(
                    "Expected TABLE:DEFAULT, TABLE:FULL, TABLE:NOTHING or TABLE:INDEX NAME",
                ));
            }
        };
        Ok(Self {
            tables: Patterns::new([tables]).map_err(|reason| value.invalid(reason))?,
            identity,
        })
    }
}

/// Settings that are accepted but ignored, because they only tune the Java implementation or have
/// no effect in Debezium's PostgreSQL connector either.
const IGNORED: &str = "connection.validation.timeout.ms custom.metric.tags custom.sanitize.pattern \
                       database.ApplicationName database.connectTimeout database.exclude.list \
                       database.history* database.include.list database.loginTimeout \
                       database.names database.serverTimezone database.whitelist \
                       database.query.timeout.ms database.server.id database.server.name \
                       database.socketTimeout database.tcpKeepAlive driver.ApplicationName \
                       driver.connectTimeout driver.loginTimeout driver.socketTimeout \
                       driver.tcpKeepAlive errors.max.retries \
                       event.processing.failure.handling.mode executor.shutdown.timeout.ms \
                       guardrail.collections.max heartbeat.topics.prefix \
                       incremental.snapshot.allow.schema.changes \
                       incremental.snapshot.watermarking.strategy internal.* \
                       legacy.snapshot.max.threads lsn.flush.timeout.* max.batch.size \
                       max.queue.size max.queue.size.in.bytes memory.management.* \
                       notification.http.* notification.sink.topic.name openlineage.* \
                       poll.interval.ms query.fetch.size read.only \
                       retriable.restart.connector.wait.ms schema.refresh.mode \
                       signal.emit.failure.* signal.poll.interval.ms slot.max.retries \
                       slot.retry.delay.ms snapshot.delay.ms snapshot.fetch.size \
                       snapshot.isolation.mode snapshot.locking.mode.custom.name \
                       snapshot.max.threads* snapshot.mode.configuration.based.* \
                       snapshot.mode.custom.name snapshot.query.mode.custom.name \
                       snapshot.tables.order.by.row.count statistics.metrics.enabled \
                       streaming.delay.ms topic.cache.size";
