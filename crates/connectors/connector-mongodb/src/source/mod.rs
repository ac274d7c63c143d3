//! The MongoDB change data capture connectors, which read an optional snapshot and then follow a
//! change stream.

mod cursor;
mod debezium;
mod gaps;
mod native;
mod position;
mod post_images;
mod snapshot;
mod stream;
mod task;

use std::time::Duration;

use headwater_connect_data::{ConfigDef, ConnectError, Properties, Record, Result, choices};
use headwater_connector_api::{
    Connector, Context, Fields, Problem, SourceConnector, SourceOffsets, SourceTask, async_trait,
};
use mongodb::bson::{Document, RawBsonRef, RawDocument, Timestamp};

use crate::connection::{Deployment, Namespace};
use position::Position;
use stream::{Stream, StreamSpec};
use task::Task;

/// Debezium's `MongoDbConnector`.
pub struct DebeziumSource;

/// MongoDB's `MongoSourceConnector`.
pub struct MongoSource;

choices! {
    /// When a task reads a snapshot. The names are Debezium's.
    pub enum SnapshotMode {
        Initial = "initial",
        InitialOnly = "initial_only",
        Always = "always",
        WhenNeeded = "when_needed",
        NoData = "no_data" | "never",
    }
}

/// The parsed configuration of a MongoDB source connector.
struct Source {
    deployment: Deployment,
    stream: StreamSpec,
    snapshot_mode: SnapshotMode,
    /// Where the stream starts if there is no offset and no snapshot.
    start_time: Option<Timestamp>,
    heartbeat_interval: Option<Duration>,
    format: Box<dyn Format>,
}

/// Builds source records and source offsets in the format of a particular Java MongoDB connector,
/// for compatibility with it.
trait Format: Send + Sync {
    fn partition(&self) -> Fields;

    /// Extracts the change stream position from a source offset. Returns `None` if there is none;
    /// the connector then starts as on its first run.
    fn position(&self, offset: &Fields) -> Result<Option<Position>>;

    /// The source offset for a stream position; `None` if the offset format cannot express it.
    fn offset(&self, position: &Position) -> Option<Fields>;

    /// Whether a snapshot looks for collections in this database.
    fn includes_database(&self, database: &str) -> bool;

    /// Returns the aggregation pipeline stages that a snapshot applies after sorting the collection
    /// by `_id`. Returns `None` if the collection is excluded from the snapshot.
    fn snapshot_stages(&self, namespace: &Namespace) -> Option<Vec<Document>>;

    /// Extracts the document's original `_id` from a result of the snapshot's aggregation pipeline.
    /// If it is unavailable, an interrupted snapshot reads the whole collection again.
    fn snapshot_id<'a>(&self, result: &'a RawDocument) -> Option<RawBsonRef<'a>>;

    fn read(
        &mut self,
        namespace: &Namespace,
        result: &RawDocument,
        is_last: bool,
        out: &mut Vec<Record>,
    ) -> Result<()>;

    fn change(&mut self, event: &RawDocument, out: &mut Vec<Record>) -> Result<()>;

    fn heartbeat(&self, position: &Position) -> Option<Record>;
}

async fn check(source: Source) -> Vec<Problem> {
    let Source { deployment, stream, .. } = source;
    let open = async move |connection| {
        Stream::open(&connection, &stream, None).await.map(drop).map_err(ConnectError::from)
    };
    deployment.check(open).await
}

macro_rules! source_connector {
    ($connector:ty, $flavor:ident, $class:literal, $task_class:literal
        $(, $implied:path, $whole_rows:path)?) => {
        #[async_trait]
        impl Connector for $connector {
            fn class(&self) -> &'static str {
                $class
            }

            fn task_class(&self) -> &'static str {
                $task_class
            }

            fn config_def(&self) -> ConfigDef {
                $flavor::SourceConfig::declaration().config_def()
            }

            $(fn implied_settings(&self, properties: &Properties) -> Properties {
                $implied(properties)
            })?

            fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
                $flavor::parse(properties, context).err().into_iter().collect()
            }

            async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
                match $flavor::parse(properties, context) {
                    Ok(source) => check(source).await,
                    Err(problem) => vec![problem],
                }
            }
        }

        #[async_trait]
        impl SourceConnector for $connector {
            async fn start(
                &self,
                properties: &Properties,
                offsets: &SourceOffsets,
                context: Context,
            ) -> Result<Box<dyn SourceTask>> {
                let source = $flavor::parse(properties, &context)?;
                let mut watch = crate::probe::silence_watch(&source.deployment);
                let task = watch.answer(Task::start(source, offsets, context)).await??;
                Ok(Box::new(task::WatchedTask(task, watch)))
            }

            fn supports_exactly_once(&self, properties: &Properties) -> bool {
                $flavor::supports_exactly_once(properties)
            }

            $(fn writes_whole_rows(&self, properties: &Properties) -> bool {
                $whole_rows(properties)
            })?
        }
    };
}

source_connector!(
    DebeziumSource,
    debezium,
    "io.debezium.connector.mongodb.MongoDbConnector",
    "io.debezium.connector.mongodb.MongoDbConnectorTask",
    debezium::implied_settings,
    debezium::writes_whole_documents
);
source_connector!(
    MongoSource,
    native,
    "com.mongodb.kafka.connect.MongoSourceConnector",
    "com.mongodb.kafka.connect.source.MongoSourceTask"
);
