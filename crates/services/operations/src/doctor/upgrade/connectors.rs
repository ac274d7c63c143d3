//! The changes for stored connectors.

use std::net::IpAddr;

use super::{Change, Written};

const CONFLUENT_JDBC_SINK: &str = "io.confluent.connect.jdbc.JdbcSinkConnector";
const DEBEZIUM_JDBC_SINK: &str = "io.debezium.connector.jdbc.JdbcSinkConnector";
const HTTP_SINK: &str = "io.confluent.connect.http.HttpSinkConnector";
const OPENSEARCH_SINK: &str = "io.aiven.kafka.connect.opensearch.OpensearchSinkConnector";
const S3_SINK: &str = "io.confluent.connect.s3.S3SinkConnector";
const S3_SOURCE: &str = "io.confluent.connect.s3.source.S3SourceConnector";
const MIRROR: &str = "org.apache.kafka.connect.mirror.MirrorSourceConnector";
const POSTGRESQL: &str = "io.debezium.connector.postgresql.PostgresConnector";
const MYSQL: &str = "io.debezium.connector.mysql.MySqlConnector";
const MARIADB: &str = "io.debezium.connector.mariadb.MariaDbConnector";
const JDBC_SOURCE: &str = "io.confluent.connect.jdbc.JdbcSourceConnector";
const MONGODB: &str = "io.debezium.connector.mongodb.MongoDbConnector";
const MONGO_SOURCE: &str = "com.mongodb.kafka.connect.MongoSourceConnector";
const REDIS_SINK: &str = "com.redis.kafka.connect.RedisSinkConnector";
const HTTP_SOURCE: &str = "io.confluent.connect.http.HttpSourceConnector";
const FILE_SOURCE: &str = "org.apache.kafka.connect.file.FileStreamSourceConnector";
const DIRECTORY_SOURCE: &str = "headwater.connect.DirectorySourceConnector";

/// The settings with a database's host or URL.
const ADDRESSES: [&str; 7] = [
    "headwater.database.url",
    "database.hostname",
    "connection.url",
    "connection.uri",
    "mongodb.connection.string",
    "redis.uri",
    "redis.host",
];

/// A name can have another address at the worker, so only an address or `localhost` is known.
fn may_be_public(address: &str) -> bool {
    let authority = address.split_once("://").map_or(address, |(_, rest)| rest);
    let authority = authority.split(['/', '?']).next().unwrap_or_default();
    let hosts = authority.rsplit('@').next().unwrap_or_default();

    hosts.split(',').any(|host| {
        let host = host.strip_prefix('[').map_or(host.split(':').next(), |it| it.split(']').next());
        match host.unwrap_or_default().parse() {
            Ok(IpAddr::V4(ip)) => !ip.is_loopback() && !ip.is_private(),
            Ok(IpAddr::V6(ip)) => !ip.is_loopback() && !ip.is_unique_local(),
            Err(_) => host != Some("localhost"),
        }
    })
}

/// Whether a value has a text such as `${a:b:c}` that names none of the built-in config providers.
fn has_unknown_provider(value: &str) -> bool {
    let mut variables = value.split("${").skip(1).filter_map(|it| Some(it.split_once('}')?.0));
    variables.any(|variable| {
        let parts = Vec::from_iter(variable.splitn(3, ':'));
        parts.len() == 3 && !["file", "directory", "env"].contains(&parts[0])
    })
}

impl Written {
    /// Connect also accepts a class without its package, and without `Connector` at its end.
    pub(super) fn is_of(&self, classes: &[&str]) -> bool {
        let given = self.get("connector.class");
        classes.iter().any(|class| {
            let simple = class.rsplit('.').next().unwrap_or(class);
            [class, simple, simple.trim_end_matches("Connector")].contains(&given)
        })
    }

    /// Whether the connector has one of these classes, and leaves `setting` at its default.
    pub(super) fn leaves(&self, classes: &[&str], setting: &str) -> bool {
        self.is_of(classes) && self.lacks(setting)
    }

    /// SQL gives the connector of a source or sink its settings.
    pub(super) fn is_plain(&self) -> bool {
        self.lacks("headwater.owner")
    }

    /// Whether it may connect to a public address without having chosen a mode of TLS.
    fn has_default_tls(&self) -> bool {
        let Some(address) = ADDRESSES.iter().find_map(|name| self.0.get(*name)) else {
            return false;
        };
        let address = address.to_lowercase();
        let modes = ["ssl=", "tls=", "sslmode=", "ssl-mode=", "rediss:", "+srv:", "jdbc:sqlite:"];
        let settings =
            ["database.sslmode", "database.ssl.mode", "mongodb.ssl.enabled", "redis.tls"];

        may_be_public(&address)
            && !modes.iter().any(|mode| address.contains(mode))
            && settings.iter().all(|name| self.lacks(name))
    }

    fn is_plain_sink(&self) -> bool {
        self.is_plain()
            && !self.is_of(&[MIRROR])
            && (self.has("topics") || self.has("topics.regex"))
    }

    /// Whether it is a sink that leaves `setting` at its default, and that has this converter or the
    /// worker's.
    fn may_read_with(&self, converter: &str, setting: &str) -> bool {
        let has_it = |name| self.lacks(name) || self.get(name).ends_with(converter);
        self.is_plain_sink()
            && self.lacks(setting)
            && ["key.converter", "value.converter"].into_iter().any(has_it)
    }

    fn writes_protobuf(&self) -> bool {
        self.get("value.converter").ends_with("ProtobufConverter")
            && self.lacks("topics")
            && self.lacks("topics.regex")
    }

    fn converts_with_defaults(&self) -> bool {
        let converter = self.get("value.converter");
        let has_no_schema = ["StringConverter", "ByteArrayConverter"];
        !has_no_schema.iter().any(|class| converter.ends_with(class))
            && !self.is("value.converter.schemas.enable", "false")
            && !self.is_of(&[MIRROR])
            || self.is_of(&[POSTGRESQL, MYSQL, MARIADB])
    }
}

pub(super) const CHANGES: &[Change<Written>] = &[
    Change {
        affects: |it| it.leaves(&[CONFLUENT_JDBC_SINK, DEBEZIUM_JDBC_SINK], "insert.mode"),
        effect: "a JDBC sink without insert.mode stops at an update",
        step: "Set insert.mode=upsert, or keep adding a row with insert.mode=insert.",
    },
    Change {
        affects: |it| it.leaves(&[CONFLUENT_JDBC_SINK, DEBEZIUM_JDBC_SINK], "delete.enabled"),
        effect: "a JDBC sink without delete.enabled stops at a delete",
        step: "Set delete.enabled=true, or keep deleted rows with delete.enabled=false.",
    },
    Change {
        affects: |it| it.leaves(&[CONFLUENT_JDBC_SINK, DEBEZIUM_JDBC_SINK], "truncate.enabled"),
        effect: "a JDBC sink without truncate.enabled stops at a truncate event",
        step: "Set truncate.enabled=true, or keep the rows with truncate.enabled=false.",
    },
    Change {
        affects: |it| it.leaves(&[HTTP_SINK, OPENSEARCH_SINK], "behavior.on.null.values"),
        effect: "an HTTP or OpenSearch sink stops at a tombstone",
        step: "Set behavior.on.null.values=delete, or keep skipping tombstones with \
               behavior.on.null.values=ignore.",
    },
    Change {
        affects: |it| it.leaves(&[S3_SINK], "store.kafka.keys"),
        effect: "an S3 sink stops at a record with a key",
        step: "Set store.kafka.keys=true, or keep dropping keys with store.kafka.keys=false.",
    },
    Change {
        affects: |it| {
            it.is_plain()
                && it.converts_with_defaults()
                && it.lacks("value.converter.replace.null.with.default")
                && it.lacks("value.converter.ignore.default.for.nullables")
        },
        effect: "a converter keeps a null in a field with a default",
        step: "To get the default, name value.converter, and set \
               value.converter.replace.null.with.default=true for JSON, or \
               value.converter.ignore.default.for.nullables=false with a registry. Transforms \
               have replace.null.with.default too.",
    },
    Change {
        affects: |it| {
            it.is_plain() && it.leaves(&[CONFLUENT_JDBC_SINK], "replace.null.with.default")
        },
        effect: "a JDBC sink writes a null instead of its field's default",
        step: "To get the default, set replace.null.with.default=true.",
    },
    Change {
        affects: |it| it.leaves(&[POSTGRESQL, MYSQL, MARIADB], "gaps.auto.repair"),
        effect: "a source repairs a gap by reading its table again, if that deletes nothing",
        step: "To repair only on request, set gaps.auto.repair=false.",
    },
    Change {
        affects: |it| {
            it.leaves(
                &[POSTGRESQL, MYSQL, MARIADB, MONGODB],
                "topic.creation.default.cleanup.policy",
            )
        },
        effect: "the new topic of a captured table with a key is compacted",
        step: "To let its records expire, set topic.creation.default.cleanup.policy=delete, with \
               partitions and replication.factor of that group at -1.",
    },
    Change {
        affects: |it| {
            it.is_plain()
                && it.is_of(&[POSTGRESQL, MYSQL, MARIADB])
                && it.is("gaps.auto.repair", "true")
                && it.has("skipped.operations")
                && !it.get("skipped.operations").contains('t')
        },
        effect: "a source deletes all former rows of a table that is dropped and created again",
        step: "If a copy is an archive, add t to skipped.operations.",
    },
    Change {
        affects: |it| it.is_plain() && it.leaves(&[MYSQL, MARIADB], "headwater.accept.cascades"),
        effect: "a cascading foreign key that the binary log lacks is a gap",
        step: "Remove the cascade, exclude its table, or set headwater.accept.cascades=true.",
    },
    Change {
        affects: |it| it.leaves(&[MYSQL, MARIADB], "bigint.unsigned.handling.mode"),
        effect: "a BIGINT UNSIGNED from 2^63 on stops its table",
        step: "Set bigint.unsigned.handling.mode=precise, or keep the negative numbers with \
               bigint.unsigned.handling.mode=long.",
    },
    Change {
        affects: |it| it.leaves(&[MYSQL, MARIADB], "headwater.boolean.as.tinyint"),
        effect: "a BOOLEAN other than 0 and 1 stops its table",
        step: "Set headwater.boolean.as.tinyint=true, or keep the value true with \
               headwater.boolean.as.tinyint=false.",
    },
    Change {
        affects: |it| {
            it.leaves(&[POSTGRESQL, MYSQL, MARIADB], "event.converting.failure.handling.mode")
        },
        effect: "a value that its event would change, such as NaN or a zero date, stops its table",
        step: "To keep the changed values, set event.converting.failure.handling.mode=warn. A \
               source of SQL can leave the column out.",
    },
    Change {
        affects: |it| it.leaves(&[MYSQL, MARIADB], "enable.time.adjuster"),
        effect: "a year below 100 is kept",
        step: "If such a date is in a key or is a column's default, set enable.time.adjuster=true.",
    },
    Change {
        affects: |it| {
            it.leaves(&[MYSQL, MARIADB], "schema.history.internal.store.only.captured.tables.ddl")
                && !it.is("include.schema.changes", "false")
        },
        effect: "the schema change topic gets only the DDL of captured tables",
        step: "To get all DDL, set schema.history.internal.store.only.captured.tables.ddl=false.",
    },
    Change {
        affects: |it| {
            it.leaves(&[MIRROR], "source.consumer.isolation.level")
                && it.lacks("consumer.isolation.level")
        },
        effect: "a mirror copies no aborted records, and waits for open transactions",
        step: "To copy them, set source.consumer.isolation.level=read_uncommitted.",
    },
    Change {
        affects: |it| it.is_plain_sink() && it.lacks("consumer.override.isolation.level"),
        effect: "a sink gets no aborted records, and waits for open transactions",
        step: "To get them at once, set consumer.override.isolation.level=read_uncommitted.",
    },
    Change {
        affects: |it| it.leaves(&[MIRROR], "replication.factor"),
        effect: "a new topic of a mirror gets three replicas where the brokers allow it",
        step: "To keep two, set replication.factor=2.",
    },
    Change {
        affects: |it| it.leaves(&[MIRROR], "use.defaults.from"),
        effect: "a new topic of a mirror gets a longer retention of the source's brokers",
        step: "To keep the target's, set use.defaults.from=target.",
    },
    Change {
        affects: |it| it.is_of(&[MIRROR]),
        effect: "no pattern makes a mirror copy the services' state",
        step: "Delete the copies ALIAS._headwater-*, and change the secrets that they have. To go \
               on copying such a topic, put its exact name into topics.",
    },
    Change {
        affects: |it| it.leaves(&[DIRECTORY_SOURCE], "file.upload.timeout.ms"),
        effect: "a directory source waits for the line break of a file's last row",
        step: "If files are not renamed after their upload, set file.upload.timeout.ms=60000.",
    },
    Change {
        affects: |it| it.leaves(&[DIRECTORY_SOURCE], "charset"),
        effect: "a directory source refuses text that is not Unicode",
        step: "If it has read files as Windows-1252, set charset=windows-1252.",
    },
    Change {
        affects: |it| it.leaves(&[POSTGRESQL], "interval.handling.mode"),
        effect: "an interval with months stops its table",
        step: "Set interval.handling.mode=string, or keep the approximate number with \
               interval.handling.mode=numeric.",
    },
    Change {
        affects: |it| it.leaves(&[POSTGRESQL], "include.unknown.datatypes"),
        effect: "a value of a composite or another unknown type stops its table",
        step: "Set include.unknown.datatypes=true, or keep omitting it with \
               include.unknown.datatypes=false.",
    },
    Change {
        affects: |it| {
            it.is_plain()
                && it.leaves(&[POSTGRESQL], "headwater.reselect.unchanged.values")
                && it.lacks("unavailable.value.placeholder")
        },
        effect: "an unchanged TOAST value is read from its table",
        step: "To keep the placeholder, set headwater.reselect.unchanged.values=false.",
    },
    Change {
        affects: |it| {
            it.leaves(&[POSTGRESQL, MYSQL, MARIADB], "event.converting.failure.handling.mode")
        },
        effect: "a value that equals the marker for an unchanged TOAST value stops its table",
        step: "Sinks did not write it. Change such values, or keep sending them with \
               event.converting.failure.handling.mode=warn.",
    },
    Change {
        affects: |it| it.is_of(&[POSTGRESQL]) && it.has("message.key.columns"),
        effect: "a delete stops its table if the replica identity lacks a column of \
                 message.key.columns",
        step: "Such a delete had a wrong key. Give the table REPLICA IDENTITY FULL.",
    },
    Change {
        affects: |it| it.0.keys().any(|name| name.starts_with("column.mask.")),
        effect: "a source fails if a mask matches a column that is no text",
        step: "Such a column was sent unmasked. Narrow the pattern, or exclude the column.",
    },
    Change {
        affects: |it| {
            let hides = |name: &String| name.starts_with("column.mask.");
            it.0.keys().any(hides) || it.has("column.exclude.list")
        },
        effect: "a source refuses a table whose key has a masked or excluded column",
        step: "Such a column was sent in the key. To go on, name it in message.key.columns.",
    },
    Change {
        affects: |it| it.leaves(&[JDBC_SOURCE], "timestamp.granularity"),
        effect: "a JDBC source stops at a time with a fraction of a millisecond",
        step: "To keep cutting it off, set timestamp.granularity=connect_logical.",
    },
    Change {
        affects: |it| {
            let url = it.get("connection.url");
            it.is_of(&[JDBC_SOURCE])
                && (url.contains(":mysql:") || url.contains(":mariadb:"))
                && !url.contains("zeroDateTimeBehavior")
        },
        effect: "a JDBC source stops at a zero date",
        step: "To keep the null, add zeroDateTimeBehavior=convertToNull to connection.url.",
    },
    Change {
        affects: |it| {
            it.leaves(&[MONGODB], "capture.mode.full.update.type")
                && (it.lacks("capture.mode") || it.get("capture.mode").contains("update_full"))
        },
        effect: "a MongoDB source stops at an update without a post-image",
        step: "Turn on the collection's post-images, or keep reading the latest document with \
               capture.mode.full.update.type=lookup.",
    },
    Change {
        affects: |it| {
            it.leaves(&[MONGO_SOURCE], "change.stream.full.document")
                && it.is("publish.full.document.only", "true")
        },
        effect: "a source of whole documents stops at an update without a post-image",
        step: "Turn on the collection's post-images, or keep reading the latest document with \
               change.stream.full.document=updateLookup.",
    },
    Change {
        affects: |it| {
            it.leaves(&[MONGO_SOURCE], "publish.full.document.only.tombstone.on.delete")
                && it.is("publish.full.document.only", "true")
        },
        effect: "a source of whole documents stops at a delete",
        step: "Set publish.full.document.only.tombstone.on.delete=true, or keep skipping deletes \
               with false.",
    },
    Change {
        affects: Written::has_default_tls,
        effect: "a database at a public address needs a verified certificate",
        step: "To keep an unverified connection, name the mode: database.sslmode=prefer, \
               database.ssl.mode=preferred, sslmode=prefer in a URL, tls=false for MongoDB, or \
               redis.tls=false.",
    },
    Change {
        affects: |it| {
            it.writes_protobuf()
                && it.lacks("value.converter.optional.for.nullables")
                && it.lacks("value.converter.wrapper.for.nullables")
        },
        effect: "a source that writes Protobuf stops at a null",
        step: "Set value.converter.optional.for.nullables=true, or keep writing zero with false.",
    },
    Change {
        affects: |it| {
            it.writes_protobuf() && it.lacks("value.converter.headwater.null.collections.as.empty")
        },
        effect: "a source that writes Protobuf stops at a null array or map",
        step: "To keep writing an empty one, set \
               value.converter.headwater.null.collections.as.empty=true.",
    },
    Change {
        affects: |it| {
            it.leaves(&[REDIS_SINK], "behavior.on.null.values")
                && ["redis.type", "redis.command"]
                    .iter()
                    .all(|name| it.lacks(name) || it.is(name, "STREAM") || it.is(name, "XADD"))
        },
        effect: "a sink of a Redis stream stops at a tombstone",
        step: "To keep skipping tombstones, set behavior.on.null.values=ignore.",
    },
    Change {
        affects: |it| it.leaves(&[HTTP_SOURCE], "headwater.round.numbers"),
        effect: "an HTTP source stops at a number beyond 64 bits",
        step: "To keep rounding it, set headwater.round.numbers=true.",
    },
    Change {
        affects: |it| it.leaves(&[FILE_SOURCE], "headwater.replace.invalid.bytes"),
        effect: "a file source stops at a line that is not UTF-8",
        step: "To keep replacing such bytes, set headwater.replace.invalid.bytes=true.",
    },
    Change {
        affects: |it| {
            it.leaves(&[CONFLUENT_JDBC_SINK, DEBEZIUM_JDBC_SINK], "headwater.accept.changed.values")
        },
        effect: "a JDBC sink stops at a value that its column would round or store as NULL or \
                 another kind, and at a key that its collation takes for another",
        step: "Change the column's type, or keep such values with \
               headwater.accept.changed.values=true.",
    },
    Change {
        affects: |it| {
            it.leaves(&[JDBC_SOURCE], "headwater.accept.changed.values")
                && it.has("timestamp.granularity")
                && !it.is("timestamp.granularity", "connect_logical")
        },
        effect: "a JDBC source with a fine granularity stops at a TIME that it would cut",
        step: "To keep cutting it to milliseconds, set headwater.accept.changed.values=true.",
    },
    Change {
        affects: |it| {
            it.is_plain() && it.leaves(&[POSTGRESQL], "event.converting.failure.handling.mode")
        },
        effect: "a generated column that PostgreSQL does not stream stops its table",
        step: "Add it to column.exclude.list, or keep it only in snapshots with \
               event.converting.failure.handling.mode=warn.",
    },
    Change {
        affects: |it| it.leaves(&[POSTGRESQL], "money.fraction.digits"),
        effect: "a money value with three decimal places stops its table",
        step: "If lc_monetary has such a currency, set money.fraction.digits=3, and run verify \
               --repair.",
    },
    Change {
        affects: |it| {
            it.is_plain() && it.leaves(&[POSTGRESQL], "headwater.accept.uncaptured.children")
        },
        effect: "the snapshot of a table lacks the rows of the tables that inherit from it",
        step: "Capture those tables too, or set headwater.accept.uncaptured.children=true.",
    },
    Change {
        affects: |it| it.is_plain() && it.leaves(&[POSTGRESQL, MYSQL, MARIADB], "errors.tolerance"),
        effect: "a change that its converter or its size limit refuses stops only its table",
        step: "To keep failing the task, set errors.tolerance=none.",
    },
    Change {
        affects: |it| it.leaves(&[HTTP_SOURCE], "http.key.changes.enable"),
        effect: "an HTTP source stops at a repeated record that has changed, and at a page of over \
                 10,000 records that has changed before its end",
        step: "Set http.key.changes.enable=true, or keep skipping it with false.",
    },
    Change {
        affects: |it| {
            it.leaves(&[JDBC_SOURCE], "headwater.wait.for.writers") && !it.is("mode", "bulk")
        },
        effect: "a JDBC source stops on a replica, or at a DATE column whose changes it could miss",
        step: "If its status has such a warning, keep polling with headwater.wait.for.writers=true \
               on a replica, or with false for a DATE.",
    },
    Change {
        affects: |it| {
            it.leaves(&[REDIS_SINK], "headwater.write.unavailable.values")
                && [
                    ("redis.type", "STRING"),
                    ("redis.type", "JSON"),
                    ("redis.command", "SET"),
                    ("redis.command", "JSONSET"),
                ]
                .iter()
                .any(|(name, value)| it.is(name, value))
        },
        effect: "a sink of Redis strings or documents stops at the placeholder of a TOAST value",
        step: "To keep writing it, set headwater.write.unavailable.values=true.",
    },
    Change {
        affects: |it| {
            it.leaves(&[REDIS_SINK], "headwater.hash.other.fields")
                && (it.is("redis.type", "HASH") || it.is("redis.command", "HSET"))
        },
        effect: "a sink of Redis hashes stops at a record that lacks a field of its hash",
        step: "Set headwater.hash.other.fields=delete, or go on merging the records with keep.",
    },
    Change {
        affects: |it| it.leaves(&[S3_SINK], "store.kafka.headers"),
        effect: "an S3 sink stops at a record with a header",
        step: "Set store.kafka.headers=true, or keep dropping headers with false.",
    },
    Change {
        affects: |it| {
            it.may_read_with("JsonConverter", "headwater.round.numbers")
                && (it.lacks("value.converter") || it.is("value.converter.schemas.enable", "false"))
                || it.may_read_with("JsonSchemaConverter", "headwater.round.numbers")
                || it.may_read_with("ProtobufConverter", "headwater.round.numbers")
        },
        effect: "a sink of JSON or Protobuf stops at a number beyond 64 bits",
        step: "To keep rounding it in the sink, set headwater.round.numbers=true.",
    },
    Change {
        affects: |it| it.may_read_with("ProtobufConverter", "headwater.round.times"),
        effect: "a sink of Protobuf stops at a time with a fraction of a millisecond",
        step: "Set value.converter.headwater.micro.timestamps=true, or go on cutting it with \
               headwater.round.times=true.",
    },
    Change {
        affects: |it| {
            it.may_read_with("JsonSchemaConverter", "headwater.drop.undeclared.properties")
        },
        effect: "a sink with a JSON Schema stops at a property that the schema lacks",
        step: "To keep leaving it out, set headwater.drop.undeclared.properties=true.",
    },
    Change {
        affects: |it| {
            const REPLACES: &str = "headwater.replace.invalid.bytes";
            let reads_text = |name| it.get(name).ends_with("StringConverter");
            let is_of_sql = !it.is_plain() && it.has("topics") && it.lacks(REPLACES);
            it.may_read_with("StringConverter", REPLACES)
                || is_of_sql && ["key.converter", "value.converter"].into_iter().any(reads_text)
        },
        effect: "a sink with StringConverter stops at bytes that are no text",
        step: "To keep replacing them in the sink, set headwater.replace.invalid.bytes=true.",
    },
    Change {
        affects: |it| it.leaves(&[S3_SOURCE], "headwater.allow.expired"),
        effect: "an S3 source stops at a record that its topic's retention would delete at once",
        step: "Raise the retention, or keep restoring it with headwater.allow.expired=true.",
    },
    Change {
        affects: |it| it.0.values().any(|value| has_unknown_provider(value)),
        effect: "a variable of a config provider that the worker lacks fails its connector",
        step: "If the text is no variable, move the value into a file, and refer to it with \
               ${file:PATH:KEY}.",
    },
    Change {
        affects: Written::writes_protobuf,
        effect: "the fields of Protobuf keep their numbers when a table loses a column",
        step: "If that has happened before, generate the consumers' classes from the subject's \
               latest version.",
    },
    Change {
        affects: |it| {
            it.leaves(&[POSTGRESQL, MYSQL, MARIADB], "event.converting.failure.handling.mode")
        },
        effect: "NULL in a unique index that serves as the key stops its table",
        step: "Add a primary key, or keep the rows that share a key with \
               event.converting.failure.handling.mode=warn.",
    },
    Change {
        affects: |it| {
            it.is_plain() && it.leaves(&[MYSQL, MARIADB], "event.converting.failure.handling.mode")
        },
        effect: "a MySQL column whose type has no Connect schema stops its table",
        step: "If the connector has warned of one, exclude it, or set \
               event.converting.failure.handling.mode=warn.",
    },
    Change {
        affects: |it| it.is_of(&[MYSQL, MARIADB]) && it.has("headwater.captured.columns"),
        effect: "a MySQL table with a column list stops if the binary log may lack a migration",
        step: "Check that the listed names are the intended columns, and repeat the ADD TABLES \
               that SHOW SOURCES then prints.",
    },
    Change {
        affects: |it| !it.is_plain() && it.is_of(&[POSTGRESQL, MYSQL, MARIADB]),
        effect: "a SELECT fails at a captured column that was dropped, renamed or retyped, or at a \
                 NUMERIC that has got more places",
        step: "It gave NULL, or a converted or rounded value. After such a migration, run ALTER \
               SOURCE name REFRESH.",
    },
    Change {
        affects: |it| it.is_of(&[POSTGRESQL, MYSQL, MARIADB]),
        effect: "the gauge lag_ms of an idle source is no longer 0",
        step: "Give an alert on lag_ms a threshold above 7,000.",
    },
    Change {
        affects: |it| {
            let urls = ["headwater.database.url", "connection.url"];
            it.is_of(&[POSTGRESQL]) || urls.iter().any(|name| it.get(name).contains("postgres"))
        },
        effect: "the application_name of a task's sessions ends with a mark of the task",
        step: "In a query that finds those sessions, compare only the beginning of the name.",
    },
    Change {
        affects: |it| !it.is_plain(),
        effect: "Connect refuses other topics, tables, URLs or transforms for a connector of SQL",
        step: "Use the SQL statement, or add ?force=true to the request.",
    },
    Change {
        affects: |it| it.is_of(&[DIRECTORY_SOURCE]) && !it.is("format", "jsonl"),
        effect: "a directory source refuses CSV with text after a closing quote, drops the spaces \
                 after the separators of a header such as `id, name` in all rows, and can find a \
                 separator in a file with one column",
        step: "Quote whole cells. For files with one column, set csv.separator.",
    },
];
