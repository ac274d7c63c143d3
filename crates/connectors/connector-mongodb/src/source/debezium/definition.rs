//! The settings of Debezium's connector.

use std::time::Duration;

use headwater_change_events::definitions::{SkippedOperations, TopicPrefix, topic_part};
use headwater_change_events::{Adjustment, Patterns};
use headwater_connect_data::{Named, Properties, Secret, choices, settings};

use super::{CONNECTION_STRING, HOSTS};
use crate::connection::JAVA_CLASS;
use crate::source::SnapshotMode;
use crate::stores::StoresConfig;

const SIGNALS: &str = "the MongoDB connector has no signals and no incremental snapshots.";
const IGNORED: &str = "connection.validation.timeout.ms cursor.max.await.time.ms \
                       custom.metric.tags custom.sanitize.pattern errors.max.retries \
                       event.processing.failure.handling.mode executor.shutdown.timeout.ms \
                       field.name.adjustment.mode guardrail.collections.max \
                       heartbeat.topics.prefix incremental.snapshot.* internal.* \
                       legacy.snapshot.max.threads max.batch.size max.queue.size \
                       max.queue.size.in.bytes mongodb.heartbeat.frequency.ms \
                       mongodb.poll.interval.ms mongodb.socket.timeout.ms mongodb.ssl.*.type \
                       mongodb.task.id notification.sink.topic.name openlineage.* poll.interval.ms \
                       query.fetch.size retriable.restart.connector.wait.ms signal.emit.failure.* \
                       signal.poll.interval.ms snapshot.delay.ms snapshot.fetch.size \
                       snapshot.max.threads* snapshot.mode.configuration.based.* \
                       snapshot.mode.custom.name statistics.metrics.enabled streaming.delay.ms \
                       topic.cache.size topic.transaction";

choices! {
    pub enum MatchMode {
        Regex = "regex",
        Literal = "literal",
    }
}

choices! {
    pub enum CaptureMode {
        After = "change_streams_update_full",
        Changes = "change_streams",
        Before = "change_streams_with_pre_image",
        BeforeAndAfter = "change_streams_update_full_with_pre_image",
    }
}

impl CaptureMode {
    pub fn has_after(self) -> bool {
        matches!(self, Self::After | Self::BeforeAndAfter)
    }

    pub fn has_before(self) -> bool {
        matches!(self, Self::Before | Self::BeforeAndAfter)
    }
}

choices! {
    pub enum UpdateSource {
        Lookup = "lookup",
        PostImage = "post_image",
    }
}

choices! {
    pub enum CaptureScope {
        Deployment = "deployment",
        Database = "database",
        Collection = "collection",
    }
}

choices! {
    pub enum PipelineOrder {
        InternalFirst = "internal_first",
        UserFirst = "user_first",
        UserOnly = "user_only",
    }
}

choices! {
    pub enum Oversize {
        Split = "split",
        Fail = "fail",
        Skip = "skip",
    }
}

settings! {
    pub struct SourceConfig {
        .group("Connection");
        /// The prefix of each topic name. It also identifies the connector's stored source offset.
        prefix: TopicPrefix = topic_part("topic.prefix").required();
        /// The connection string of a replica set or sharded cluster.
        uri: Named<Secret> = string(CONNECTION_STRING).required();
        /// The MongoDB servers, each as HOST:PORT or REPLICA_SET/HOST:PORT. Used only if no
        /// connection string is set.
        _hosts: Vec<String> = list(HOSTS).low();
        /// The user, unless the connection string has one.
        user: Option<String> = string("mongodb.user");
        /// The password of the MongoDB user in mongodb.user.
        password: Named<Secret> = password("mongodb.password");
        /// The authentication database, in which the MongoDB user is defined.
        user_database: String = string("mongodb.authsource").default("admin");
        /// Whether connections use TLS. A TLS option in the connection string takes precedence.
        /// Without either, a public address needs TLS.
        uses_tls: Named<bool> = boolean("mongodb.ssl.enabled").default(false);
        stores: StoresConfig = StoresConfig::declaration(".password").prefixed("mongodb.ssl.");
        /// How long a connection attempt may take.
        connect_timeout: Duration = int("mongodb.connect.timeout.ms").default(10_000).at_least(1).low();
        /// How long to wait for a usable server before a retry.
        selection_timeout: Duration = int("mongodb.server.selection.timeout.ms")
            .default(30_000)
            .at_least(1)
            .low();
        .group("Collections");
        /// The databases to capture.
        included_databases: Named<String> = list("database.include.list");
        /// The databases not to capture.
        excluded_databases: Named<String> = list("database.exclude.list");
        /// The collections to capture, as DATABASE.COLLECTION.
        included_collections: Named<String> = list("collection.include.list").high();
        /// The collections not to capture.
        excluded_collections: Named<String> = list("collection.exclude.list");
        /// Whether the include and exclude lists of databases and collections contain regular
        /// expressions or literal names.
        match_mode: MatchMode = string("filters.match.mode").default("regex").low();
        /// The fields to remove from change events, as DATABASE.COLLECTION.PATH. DATABASE and
        /// COLLECTION may contain the wildcard *.
        excluded_fields: Named<Vec<String>> = list("field.exclude.list");
        /// The fields to rename, as DATABASE.COLLECTION.PATH:NAME.
        renamed_fields: Named<Vec<String>> = list("field.renames");
        /// Determines when the connector takes a snapshot of the existing documents.
        snapshot_mode: SnapshotMode = string("snapshot.mode").default("initial");
        /// The captured collections that a snapshot reads.
        snapshot_collections: Patterns = list("snapshot.include.collection.list").low();
        /// The collections whose snapshot has a filter.
        filtered_collections: Named<Vec<String>> = list("snapshot.collection.filter.overrides").low();
        /// Query filters that select the documents to include in a snapshot. The setting name ends
        /// with the DATABASE.COLLECTION that the filter applies to.
        snapshot_filters: Properties = string("snapshot.collection.filter.overrides.*").low();
        .group("Change stream");
        /// Whether update events include the full document after the change, and whether events
        /// include the document before the change.
        capture_mode: CaptureMode = string("capture.mode").default("change_streams_update_full");
        /// How the full document for an update event is obtained: by a lookup, which can return a
        /// later state of the document, or from the change's post-image. Unless this is given, the
        /// task uses post-images, and fails at an update without one.
        update_source: Option<UpdateSource> = string("capture.mode.full.update.type");
        /// Whether the change stream watches the whole deployment, one database or one collection.
        scope: CaptureScope = string("capture.scope").default("deployment");
        /// The database or collection to watch, as DATABASE or DATABASE.COLLECTION, depending on
        /// capture.scope.
        target: Named<Option<String>> = string("capture.target");
        /// The BSON timestamp, as a number, at which the change stream starts if there is no stored
        /// offset and no snapshot is taken.
        start_time: i64 = long("capture.start.op.time").default(-1).low();
        /// The operation types for which no change events are emitted.
        skipped_operations: SkippedOperations = list("skipped.operations").default("t").low();
        /// More stages for the change stream, as a JSON array.
        pipeline: Named<String> = string("cursor.pipeline").low();
        /// Whether the aggregation stages in cursor.pipeline run after, before or instead of the
        /// connector's own change stream filter.
        pipeline_order: PipelineOrder = string("cursor.pipeline.order").default("internal_first").low();
        /// How a change event larger than 16 MiB is handled. By default, it is split into fragments
        /// if the MongoDB server supports that.
        oversize: Option<Oversize> = string("cursor.oversize.handling.mode").low();
        /// The size in bytes above which a document is skipped, if oversized documents are
        /// configured to be skipped.
        max_document_bytes: Named<i32> = int("cursor.oversize.skip.threshold").default(0).at_least(0).low();
        .group("Events");
        /// Whether a tombstone follows each delete event.
        has_tombstones: bool = boolean("tombstones.on.delete").default(true);
        /// How schema names are made valid for Avro.
        schema_names: Adjustment = string("schema.name.adjustment.mode").default("none");
        /// Whether events have the __debezium.context headers.
        has_context_headers: bool = boolean("extended.headers.enabled").default(true).low();
        /// The delimiter between the parts of a topic name.
        topic_delimiter: String = topic_part("topic.delimiter").default(".").low();
        /// The interval between heartbeat records, in milliseconds. The connector's source offsets
        /// advance even without heartbeats.
        heartbeat_interval: Duration = int("heartbeat.interval.ms").default(0).at_least(0).low();
        /// The first part of the heartbeat topic's name.
        heartbeat_prefix: String = topic_part("topic.heartbeat.prefix").default("__debezium-heartbeat").low();
        /// The whole name of the heartbeat topic.
        heartbeat_topic: Option<String> = topic_part("topic.heartbeat.name").low();
        .group("Other");
        .refuse(&["converters", "post.processors"], JAVA_CLASS);
        .refuse(&["signal.data.collection"], SIGNALS);
        .only("signal.enabled.channels", "source", SIGNALS);
        .only(
            "mongodb.ssl.invalid.hostname.allowed",
            "false",
            "the driver checks host names whenever it checks certificates."
        );
        .only(
            "mongodb.authentication.class",
            "io.debezium.connector.mongodb.connection.DefaultMongoDbAuthProvider",
            JAVA_CLASS
        );
        .only("topic.naming.strategy", "io.debezium.schema.DefaultTopicNamingStrategy", JAVA_CLASS);
        .only(
            "sourceinfo.struct.maker",
            "io.debezium.connector.mongodb.MongoDbSourceInfoStructMaker",
            JAVA_CLASS
        );
        .only(
            "provide.transaction.metadata",
            "false",
            "source.lsid and source.txnNumber identify an event's transaction."
        );
        .only("skip.messages.without.change", "false", "use cursor.pipeline to drop updates.");
        .only(
            "guardrail.collections.limit.action",
            "warn",
            "the number of collections is not limited."
        );
        .only(
            "notification.enabled.channels", "log", "a snapshot's progress is in the task's status."
        );
        .ignore(&Vec::from_iter(IGNORED.split(' ')));
    }
}
