//! The table of connectors. A new connector is a row here.
//!
//! The binary passes this list of connectors to the Connect worker, so that editing a connector does not recompile the worker crate.

use headwater_connector_api::Plugin;

/// All connectors of this build.
#[rustfmt::skip]
pub static CONNECTORS: &[Plugin] = &[
    // Files.
    Plugin::Source(&headwater_connector_files::FileStreamSource),
    Plugin::Sink(&headwater_connector_files::FileStreamSink),
    Plugin::Source(&headwater_connector_files::DirectorySource),

    // PostgreSQL change capture.
    Plugin::Source(&headwater_connector_postgres::PostgresConnector),

    // SQL databases and the outbox relay.
    Plugin::Sink(&headwater_connector_jdbc::JdbcSink),
    Plugin::Sink(&headwater_connector_jdbc::DebeziumJdbcSink),
    Plugin::Source(&headwater_connector_jdbc::JdbcSource),
    Plugin::Source(&headwater_connector_outbox::OutboxSource),

    // MySQL and MariaDB change capture.
    Plugin::Source(&headwater_connector_mysql::BinlogConnector::MySql),
    Plugin::Source(&headwater_connector_mysql::BinlogConnector::MariaDb),

    // MongoDB.
    #[cfg(feature = "mongodb")]
    Plugin::Source(&headwater_connector_mongodb::DebeziumSource),
    #[cfg(feature = "mongodb")]
    Plugin::Source(&headwater_connector_mongodb::MongoSource),
    #[cfg(feature = "mongodb")]
    Plugin::Sink(&headwater_connector_mongodb::MongoSink),

    // The sink connectors for Elasticsearch and OpenSearch.
    Plugin::Sink(&headwater_connector_search::ELASTICSEARCH_SINK),
    Plugin::Sink(&headwater_connector_search::OPENSEARCH_SINK),

    // S3.
    #[cfg(feature = "aws")]
    Plugin::Sink(&headwater_connector_s3::S3Sink),
    #[cfg(feature = "aws")]
    Plugin::Source(&headwater_connector_s3::S3Source),

    // HTTP.
    Plugin::Sink(&headwater_connector_http::HttpSink),
    Plugin::Source(&headwater_connector_http::HttpSource),

    // Lambda.
    #[cfg(feature = "aws")]
    Plugin::Sink(&headwater_connector_lambda::LambdaSink),

    // Redis.
    Plugin::Sink(&headwater_connector_redis::RedisSink),

    // Mirroring.
    Plugin::Source(&headwater_connector_mirror::MirrorSource),
    Plugin::Source(&headwater_connector_mirror::MirrorCheckpoint),
    Plugin::Source(&headwater_connector_mirror::MirrorHeartbeat),

    // Salesforce.
    Plugin::Source(&headwater_connector_salesforce::SalesforceSource),

    // Sample data.
    Plugin::Source(&headwater_connector_datagen::DatagenSource),
];
