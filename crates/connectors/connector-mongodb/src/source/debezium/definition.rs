//! The settings of Debezium's connector.

use headwater_change_events::definitions::{choice, flag, patterns, topic_part};
use headwater_connect_data::{ConfigDef, Setting};

use super::CONNECTION_STRING;
use crate::connection::{JAVA_CLASS, PEM_ONLY};

const IGNORED: &str = "connection.validation.timeout.ms cursor.max.await.time.ms custom.metric.tags custom.sanitize.pattern \
    errors.max.retries event.processing.failure.handling.mode executor.shutdown.timeout.ms field.name.adjustment.mode \
    guardrail.collections.max heartbeat.topics.prefix incremental.snapshot.* internal.* legacy.snapshot.max.threads max.batch.size \
    max.queue.size max.queue.size.in.bytes mongodb.heartbeat.frequency.ms mongodb.poll.interval.ms mongodb.socket.timeout.ms \
    mongodb.ssl.*.type mongodb.task.id notification.sink.topic.name openlineage.* poll.interval.ms query.fetch.size \
    retriable.restart.connector.wait.ms signal.emit.failure.* signal.poll.interval.ms snapshot.delay.ms snapshot.fetch.size \
    snapshot.max.threads* snapshot.mode.configuration.based.* snapshot.mode.custom.name statistics.metrics.enabled \
    streaming.delay.ms topic.cache.size topic.transaction";

pub fn definition() -> ConfigDef {
    let def = events(stream(selection(connection(ConfigDef::new()))));
    refused(def.group("Other")).ignore(&IGNORED.split(' ').collect::<Vec<_>>())
}

fn connection(def: ConfigDef) -> ConfigDef {
    let millis =
        |name: &str, default: i32, doc: &str| Setting::int(name).default(default).at_least(1).low().doc(doc);
    def.group("Connection")
        .define(
            topic_part("topic.prefix", "The first part of each topic's name, and the name of the offset.")
                .required(),
        )
        .define(
            Setting::string(CONNECTION_STRING)
                .required()
                .doc("The connection string of a replica set or sharded cluster."),
        )
        .define(Setting::string("mongodb.user").doc("The user, unless the connection string has one."))
        .define(Setting::password("mongodb.password").doc("That user's password."))
        .define(
            Setting::string("mongodb.authsource")
                .default("admin")
                .doc("The database that defines that user."),
        )
        .define(flag(
            "mongodb.ssl.enabled",
            false,
            "Whether connections use TLS, unless the connection string says.",
        ))
        .define(millis("mongodb.connect.timeout.ms", 10_000, "How long a connection attempt may take."))
        .define(millis(
            "mongodb.server.selection.timeout.ms",
            30_000,
            "How long to wait for a usable server before a retry.",
        ))
}

fn selection(def: ConfigDef) -> ConfigDef {
    let snapshot_modes = &["initial", "initial_only", "always", "when_needed", "no_data", "never"];
    def.group("Collections")
        .define(Setting::list("database.include.list").doc("The databases to capture."))
        .define(Setting::list("database.exclude.list").doc("The databases not to capture."))
        .define(
            Setting::list("collection.include.list")
                .high()
                .doc("The collections to capture, as DATABASE.COLLECTION."),
        )
        .define(Setting::list("collection.exclude.list").doc("The collections not to capture."))
        .define(
            choice(
                "filters.match.mode",
                &["regex", "literal"],
                "Whether those lists have regular expressions or names.",
            )
            .low(),
        )
        .define(
            Setting::list("field.exclude.list")
                .doc("The fields to remove, as DATABASE.COLLECTION.PATH. The first two may have a *."),
        )
        .define(Setting::list("field.renames").doc("The fields to rename, as DATABASE.COLLECTION.PATH:NAME."))
        .define(choice("snapshot.mode", snapshot_modes, "When existing documents are read."))
        .define(
            patterns("snapshot.include.collection.list", "The captured collections that a snapshot reads.")
                .low(),
        )
        .define(
            Setting::list("snapshot.collection.filter.overrides")
                .low()
                .doc("The collections whose snapshot has a filter."),
        )
        .define(
            Setting::string("snapshot.collection.filter.overrides.*")
                .low()
                .doc("The filter for one DATABASE.COLLECTION."),
        )
}

fn stream(def: ConfigDef) -> ConfigDef {
    let modes = &[
        "change_streams_update_full",
        "change_streams",
        "change_streams_with_pre_image",
        "change_streams_update_full_with_pre_image",
    ];
    let orders = &["internal_first", "user_first", "user_only"];
    let oversize = Setting::string("cursor.oversize.handling.mode").one_of(&["split", "fail", "skip"]).low();
    def.group("Change stream")
        .define(choice(
            "capture.mode",
            modes,
            "Whether events have the whole document after and before a change.",
        ))
        .define(choice(
            "capture.mode.full.update.type",
            &["lookup", "post_image"],
            "The source of an update's document. A lookup can return a later state.",
        ))
        .define(choice(
            "capture.scope",
            &["deployment", "database", "collection"],
            "What the change stream watches.",
        ))
        .define(Setting::string("capture.target").doc("The DATABASE or DATABASE.COLLECTION of that scope."))
        .define(
            Setting::long("capture.start.op.time")
                .default(-1)
                .low()
                .doc("Without a snapshot and an offset, the BSON timestamp to start at, as a number."),
        )
        .define(
            Setting::list("skipped.operations")
                .one_of(&["c", "u", "d", "t", "none"])
                .default("t")
                .low()
                .doc("The operations that give no event."),
        )
        .define(
            Setting::string("cursor.pipeline")
                .low()
                .doc("More stages for the change stream, as a JSON array."),
        )
        .define(
            choice(
                "cursor.pipeline.order",
                orders,
                "Where those stages are, relative to the connector's filter.",
            )
            .low(),
        )
        .define(
            oversize.doc("What happens to an event over 16 MiB. By default it is split if the server can."),
        )
        .define(
            Setting::int("cursor.oversize.skip.threshold")
                .default(0)
                .at_least(0)
                .low()
                .doc("The largest document that skip keeps, in bytes."),
        )
}

fn events(def: ConfigDef) -> ConfigDef {
    def.group("Events")
        .define(flag("tombstones.on.delete", true, "Whether a tombstone follows each delete event."))
        .define(choice(
            "schema.name.adjustment.mode",
            &["none", "avro", "avro_unicode"],
            "How schema names are made valid for Avro.",
        ))
        .define(
            flag("extended.headers.enabled", true, "Whether events have the __debezium.context headers.")
                .low(),
        )
        .define(topic_part("topic.delimiter", "What separates the parts of a topic name.").default(".").low())
        .define(
            Setting::int("heartbeat.interval.ms")
                .default(0)
                .at_least(0)
                .low()
                .doc("The time between heartbeat records. Offsets advance without them."),
        )
        .define(
            topic_part("topic.heartbeat.prefix", "The first part of the heartbeat topic's name.")
                .default("__debezium-heartbeat")
                .low(),
        )
        .define(topic_part("topic.heartbeat.name", "The whole name of the heartbeat topic.").low())
}

fn refused(def: ConfigDef) -> ConfigDef {
    const SIGNALS: &str = "the MongoDB connector has no signals and no incremental snapshots.";
    let only =
        |name: &str, default: &str, reason: &str| Setting::string(name).default(default).refused(reason);
    def.refuse(&["converters", "post.processors"], JAVA_CLASS)
        .refuse(&["mongodb.ssl.keystore", "mongodb.ssl.truststore"], PEM_ONLY)
        .refuse(&["mongodb.hosts"], "use mongodb.connection.string.")
        .refuse(&["signal.data.collection"], SIGNALS)
        .define(only("signal.enabled.channels", "source", SIGNALS))
        .define(only(
            "mongodb.ssl.invalid.hostname.allowed",
            "false",
            "the driver checks host names whenever it checks certificates.",
        ))
        .define(only(
            "mongodb.authentication.class",
            "io.debezium.connector.mongodb.connection.DefaultMongoDbAuthProvider",
            JAVA_CLASS,
        ))
        .define(only("topic.naming.strategy", "io.debezium.schema.DefaultTopicNamingStrategy", JAVA_CLASS))
        .define(only(
            "sourceinfo.struct.maker",
            "io.debezium.connector.mongodb.MongoDbSourceInfoStructMaker",
            JAVA_CLASS,
        ))
        .define(only(
            "provide.transaction.metadata",
            "false",
            "source.lsid and source.txnNumber identify an event's transaction.",
        ))
        .define(only("skip.messages.without.change", "false", "use cursor.pipeline to drop updates."))
        .define(only(
            "guardrail.collections.limit.action",
            "warn",
            "the number of collections is not limited.",
        ))
        .define(only(
            "notification.enabled.channels",
            "log",
            "a snapshot's progress is in the task's status.",
        ))
}
