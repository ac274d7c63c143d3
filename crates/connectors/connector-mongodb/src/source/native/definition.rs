//! The settings of MongoDB's own source connector.

use headwater_change_events::definitions::{choice, flag};
use headwater_connect_data::{ConfigDef, Setting};

use super::FULL_DOCUMENT_ONLY;
use crate::connection::{self, JAVA_CLASS};

const FORMATS: &[&str] = &["json", "bson", "schema"];
const FORMATTERS: &[&str] = &[
    "com.mongodb.kafka.connect.source.json.formatter.DefaultJson",
    "com.mongodb.kafka.connect.source.json.formatter.ExtendedJson",
    "com.mongodb.kafka.connect.source.json.formatter.SimplifiedJson",
];
const IGNORED: [&str; 8] = [
    "batch.size",
    "poll.max.batch.size",
    "poll.await.time.ms",
    "*copy.existing.max.threads",
    "*copy.existing.queue.size",
    "*copy.existing.allow.disk.use",
    "mongo.errors.log.enable",
    "provider",
];

fn text(name: &str, doc: &str) -> Setting {
    Setting::string(name).doc(doc)
}

pub fn definition() -> ConfigDef {
    let def = connection::definition("mongodb://localhost:27017,localhost:27018,localhost:27019");
    let mapper = Setting::string("topic.mapper")
        .default("com.mongodb.kafka.connect.source.topic.mapping.DefaultTopicMapper");
    output(startup(stream(def))).group("Other").define(mapper.refused(JAVA_CLASS)).ignore(&IGNORED)
}

fn stream(def: ConfigDef) -> ConfigDef {
    def.group("Change stream")
        .define(text("database", "The database to watch. By default the whole deployment is watched.").high())
        .define(
            text("collection", "The collection to watch. By default the whole database is watched.").high(),
        )
        .define(text("pipeline", "Stages for the change events, as a JSON array."))
        .define(text("collation", "The collation of those stages, as JSON.").low())
        .define(choice(
            "change.stream.full.document",
            &["", "default", "updateLookup", "whenAvailable", "required"],
            "The source of an update's document. A lookup can return a later state.",
        ))
        .define(choice(
            "change.stream.full.document.before.change",
            &["", "default", "off", "whenAvailable", "required"],
            "Whether events have the document before the change.",
        ))
        .define(
            flag(
                "change.stream.show.expanded.events",
                false,
                "Whether there are events for indexes and new collections.",
            )
            .low(),
        )
        .define(
            Setting::long("heartbeat.interval.ms")
                .default(0)
                .at_least(0)
                .low()
                .doc("The time between heartbeat records. Offsets advance without them."),
        )
        .define(text("heartbeat.topic.name", "Their topic.").default("__mongodb_heartbeats").low())
        .define(
            text(
                "offset.partition.name",
                "The name of the offset. By default the hosts, database and collection.",
            )
            .low(),
        )
}

fn startup(def: ConfigDef) -> ConfigDef {
    def.group("Start")
        .define(choice(
            "startup.mode",
            &["", "latest", "timestamp", "copy_existing"],
            "Where a connector without an offset starts. By default latest.",
        ))
        .define(
            text(
                "startup.mode.timestamp.start.at.operation.time",
                "Seconds since 1970, an ISO 8601 time or a $timestamp.",
            )
            .low(),
        )
        .define(
            text(
                "startup.mode.copy.existing.pipeline",
                "Stages for the existing documents, as a JSON array.",
            )
            .low(),
        )
        .define(
            text(
                "startup.mode.copy.existing.namespace.regex",
                "A pattern that occurs in each DATABASE.COLLECTION to copy.",
            )
            .low(),
        )
        .define(flag("copy.existing", false, "The former name of startup.mode=copy_existing.").low())
        .define(
            text("copy.existing.pipeline", "The former name of startup.mode.copy.existing.pipeline.").low(),
        )
        .define(
            text(
                "copy.existing.namespace.regex",
                "The former name of startup.mode.copy.existing.namespace.regex.",
            )
            .low(),
        )
}

fn output(def: ConfigDef) -> ConfigDef {
    def.group("Records")
        .define(text("topic.prefix", "The first part of each topic's name."))
        .define(text("topic.suffix", "The last part of each topic's name.").low())
        .define(text("topic.separator", "What separates the parts.").default(".").low())
        .define(
            text(
                "topic.namespace.map",
                "A JSON object from databases, collections, /patterns or * to topics.",
            )
            .low(),
        )
        .define(flag(
            FULL_DOCUMENT_ONLY,
            false,
            "Whether the value is the document instead of the change event.",
        ))
        .define(flag(
            "publish.full.document.only.tombstone.on.delete",
            false,
            "Whether a delete then gives a tombstone.",
        ))
        .define(
            flag(
                "change.stream.document.key.as.key",
                true,
                "Whether the key is the document's key instead of the resume token.",
            )
            .low(),
        )
        .define(choice("output.format.key", FORMATS, "JSON text, BSON bytes, or a struct."))
        .define(choice("output.format.value", FORMATS, "JSON text, BSON bytes, or a struct."))
        .define(choice("output.json.formatter", FORMATTERS, "How BSON types are written as JSON."))
        .define(text("output.schema.key", "The Avro schema of a key that is a struct.").low())
        .define(text("output.schema.value", "The Avro schema of a value that is a struct.").low())
        .define(flag(
            "output.schema.infer.value",
            false,
            "Whether each value gets the schema of its own fields instead.",
        ))
        .define(
            text(
                "mongo.errors.tolerance",
                "Replaces errors.tolerance for documents that do not fit the schema.",
            )
            .one_of(&["none", "all"])
            .low(),
        )
        .define(
            text(
                "mongo.errors.deadletterqueue.topic.name",
                "The topic for such documents. It replaces errors.deadletterqueue.topic.name.",
            )
            .low(),
        )
}
