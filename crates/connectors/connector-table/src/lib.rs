//! The list of built-in connector plugins. To add a connector, add an entry to `CONNECTORS`.
//!
//! The binary passes this list of connectors to the Connect worker, so that editing a connector
//! does not recompile the worker crate.

use headwater_connector_api::Plugin;

/// All connectors of this build.
#[rustfmt::skip]
pub static CONNECTORS: &[Plugin] = &[
    // Connectors that read and write local files.
    Plugin::Source(&headwater_connector_files::FileStreamSource),
    Plugin::Sink(&headwater_connector_files::FileStreamSink),
    Plugin::Source(&headwater_connector_files::DirectorySource),

    // The change data capture (CDC) connector for PostgreSQL.
    Plugin::Source(&headwater_connector_postgres::PostgresConnector),

    // JDBC connectors for SQL databases, and the source connector for transactional outbox tables.
    Plugin::Sink(&headwater_connector_jdbc::JdbcSink),
    Plugin::Sink(&headwater_connector_jdbc::DebeziumJdbcSink),
    Plugin::Source(&headwater_connector_jdbc::JdbcSource),
    Plugin::Source(&headwater_connector_outbox::OutboxSource),

    // The change data capture connectors for MySQL and MariaDB.
    Plugin::Source(&headwater_connector_mysql::BinlogConnector::MySql),
    Plugin::Source(&headwater_connector_mysql::BinlogConnector::MariaDb),

    // The source and sink connectors for MongoDB.
    #[cfg(feature = "mongodb")]
    Plugin::Source(&headwater_connector_mongodb::DebeziumSource),
    #[cfg(feature = "mongodb")]
    Plugin::Source(&headwater_connector_mongodb::MongoSource),
    #[cfg(feature = "mongodb")]
    Plugin::Sink(&headwater_connector_mongodb::MongoSink),

    // The sink connectors for Elasticsearch and OpenSearch.
    Plugin::Sink(&headwater_connector_search::ELASTICSEARCH_SINK),
    Plugin::Sink(&headwater_connector_search::OPENSEARCH_SINK),

    // The connectors for Amazon S3.
    #[cfg(feature = "aws")]
    Plugin::Sink(&headwater_connector_s3::S3Sink),
    #[cfg(feature = "aws")]
    Plugin::Source(&headwater_connector_s3::S3Source),

    // The sink connector for Apache Iceberg tables.
    #[cfg(feature = "iceberg")]
    Plugin::Sink(&headwater_connector_iceberg::IcebergSink),

    // The HTTP sink and source connectors.
    Plugin::Sink(&headwater_connector_http::HttpSink),
    Plugin::Source(&headwater_connector_http::HttpSource),

    // The sink connector that invokes AWS Lambda functions.
    #[cfg(feature = "aws")]
    Plugin::Sink(&headwater_connector_lambda::LambdaSink),

    // The sink connector for Redis.
    Plugin::Sink(&headwater_connector_redis::RedisSink),

    // The source, checkpoint and heartbeat connectors for mirroring between clusters.
    Plugin::Source(&headwater_connector_mirror::MirrorSource),
    Plugin::Source(&headwater_connector_mirror::MirrorCheckpoint),
    Plugin::Source(&headwater_connector_mirror::MirrorHeartbeat),

    // The Salesforce source connector.
    Plugin::Source(&headwater_connector_salesforce::SalesforceSource),

    // The connector that generates sample data.
    Plugin::Source(&headwater_connector_datagen::DatagenSource),
];
