//! The settings of MongoDB's own source connector.

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ErrorTolerance, Named, choices, settings};

use crate::connection::{ConnectionConfig, JAVA_CLASS};

const DEFAULT_URI: &str = "mongodb://localhost:27017,localhost:27018,localhost:27019";

choices! {
    pub enum FullDocument {
        Default = "" | "default",
        Lookup = "updateLookup",
        WhenAvailable = "whenAvailable",
        Required = "required",
    }
}

choices! {
    pub enum PreImage {
        Default = "" | "default",
        Off = "off",
        WhenAvailable = "whenAvailable",
        Required = "required",
    }
}

choices! {
    pub enum StartupMode {
        Unset = "",
        Latest = "latest",
        Timestamp = "timestamp",
        CopyExisting = "copy_existing",
    }
}

choices! {
    pub enum OutputFormat {
        Json = "json",
        Bson = "bson",
        Schema = "schema",
    }
}

choices! {
    pub enum JsonFormatter in "com.mongodb.kafka.connect.source.json.formatter." {
        Default = "DefaultJson",
        Extended = "ExtendedJson",
        Simplified = "SimplifiedJson",
    }
}

settings! {
    pub struct SourceConfig {
        connection: ConnectionConfig = ConnectionConfig::declaration(DEFAULT_URI);
        .group("Change stream");
        /// The database to watch. By default the whole deployment is watched.
        database: Named<Option<String>> = string("database").high();
        /// The collection to watch. By default the whole database is watched.
        collection: Option<String> = string("collection").high();
        /// The aggregation pipeline stages to apply to the change events, as a JSON array.
        pipeline: Named<String> = string("pipeline");
        /// The MongoDB collation (string comparison rules) for the stages in the pipeline setting,
        /// as JSON.
        collation: Named<Option<String>> = string("collation").low();
        /// How the full document is obtained for an update event. If it is looked up in the
        /// collection, it can already include later changes. With publish.full.document.only, the
        /// task needs post-images unless this is updateLookup.
        full_document: FullDocument = string("change.stream.full.document").default("");
        /// Whether events have the document before the change.
        pre_image: PreImage = string("change.stream.full.document.before.change").default("");
        /// Whether the change stream also reports index changes and the creation of collections.
        has_expanded_events: bool = boolean("change.stream.show.expanded.events").default(false).low();
        /// The interval between heartbeat records, in milliseconds. The connector's source offsets
        /// advance even without heartbeats.
        heartbeat_interval: Duration = long("heartbeat.interval.ms").default(0).at_least(0).low();
        /// The topic to which heartbeat records are written.
        heartbeat_topic: Arc<str> = string("heartbeat.topic.name").default("__mongodb_heartbeats").low();
        /// The name under which the connector stores its source offset. By default it consists of
        /// the hosts, database and collection.
        partition_name: Option<String> = string("offset.partition.name").low();
        .group("Start");
        /// Where a connector without an offset starts. By default latest.
        startup_mode: StartupMode = string("startup.mode").default("");
        /// Where the change stream starts if startup.mode is timestamp: seconds since 1970, an ISO
        /// 8601 time or an Extended JSON $timestamp.
        start_time: Named<Option<String>> = string(
            "startup.mode.timestamp.start.at.operation.time"
        ).low();
        /// The aggregation pipeline stages that are applied when existing documents are copied at
        /// startup, as a JSON array.
        copy_pipeline: Named<String> = string("startup.mode.copy.existing.pipeline").low();
        /// A regular expression that selects the collections whose existing documents are copied.
        /// It may match any part of DATABASE.COLLECTION.
        copied_namespaces: Named<String> = string(
            "startup.mode.copy.existing.namespace.regex"
        ).low();
        /// The former name of startup.mode=copy_existing.
        former_copy_existing: bool = boolean("copy.existing").default(false).low();
        /// The former name of startup.mode.copy.existing.pipeline.
        former_copy_pipeline: Named<String> = string("copy.existing.pipeline").low();
        /// The former name of startup.mode.copy.existing.namespace.regex.
        former_copied_namespaces: Named<String> = string("copy.existing.namespace.regex").low();
        .group("Records");
        /// The first part of each topic's name.
        topic_prefix: String = string("topic.prefix");
        /// The last part of each topic's name.
        topic_suffix: String = string("topic.suffix").low();
        /// The separator between the parts of a topic name, such as the database and collection
        /// names.
        topic_separator: String = string("topic.separator").default(".").low();
        /// A JSON object that maps MongoDB namespaces to topic names. Each key is a database, a
        /// collection, a regular expression prefixed with /, or *.
        topic_map: Named<Option<String>> = string("topic.namespace.map").low();
        /// Whether the value is the document instead of the change event.
        has_only_documents: bool = boolean("publish.full.document.only").default(false);
        /// Whether a deleted document produces a tombstone when publish.full.document.only is
        /// enabled. Unless this is given, the task then fails at a delete.
        has_tombstones: Named<bool> = boolean(
            "publish.full.document.only.tombstone.on.delete"
        ).default(false);
        /// Whether the key is the document's key instead of the resume token.
        uses_document_key: bool = boolean("change.stream.document.key.as.key").default(true).low();
        /// The format of the record key: JSON text, BSON bytes, or a struct.
        key_format: OutputFormat = string("output.format.key").default("json");
        /// The format of the record value: JSON text, BSON bytes, or a struct.
        value_format: OutputFormat = string("output.format.value").default("json");
        /// How BSON types are written as JSON.
        json_formatter: JsonFormatter = string("output.json.formatter").default(JsonFormatter::Default);
        /// The Avro schema of the record key, if keys are output as structs.
        key_schema: Named<Option<String>> = string("output.schema.key").low();
        /// The Avro schema of a value that is a struct.
        value_schema: Named<Option<String>> = string("output.schema.value").low();
        /// Whether the schema of each record value is inferred from its fields, instead of using
        /// the configured value schema.
        infers_value_schema: bool = boolean("output.schema.infer.value").default(false);
        /// Overrides errors.tolerance for MongoDB documents that do not match the output schema.
        mongo_tolerance: Option<ErrorTolerance> = string("mongo.errors.tolerance")
            .one_of(&["none", "all"])
            .low();
        /// The dead-letter topic for documents that do not match the output schema. It overrides
        /// errors.deadletterqueue.topic.name.
        mongo_dead_letter_topic: Option<Arc<str>> = string("mongo.errors.deadletterqueue.topic.name").low();
        tolerance: ErrorTolerance = ErrorTolerance::declaration();
        dead_letter_topic: Option<Arc<str>> = external("errors.deadletterqueue.topic.name");
        .group("Other");
        .only(
            "topic.mapper",
            "com.mongodb.kafka.connect.source.topic.mapping.DefaultTopicMapper",
            JAVA_CLASS
        );
        .ignore(
            &[
                "batch.size",
                "poll.max.batch.size",
                "poll.await.time.ms",
                "mongo.errors.log.enable",
                "provider"
            ]
        );
        .ignore(
            &[
                "*copy.existing.max.threads",
                "*copy.existing.queue.size",
                "*copy.existing.allow.disk.use"
            ]
        );
    }
}
