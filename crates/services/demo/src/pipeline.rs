//! The demo's data pipeline: a SQL query that maintains the table `delays`, a sink connector
//! that writes it to SQLite, and the materialized view `airports`.

use headwater_serdes::RegistryClient;
use serde_json::json;

use crate::Result;

const STATEMENTS: &str = include_str!("../data/delays.sql");
/// The view reads the few cancellations. Over the flights it would commit for nearly each of them.
const VIEW: &str = include_str!("../data/airports.sql");
const CONNECTOR: &str = "delays-to-sqlite";
/// Connect's name for the consumer group of [`CONNECTOR`].
pub const SINK_GROUP: &str = "connect-delays-to-sqlite";
/// The SQLite database, relative to the services' directory.
pub const DATABASE_PATH: &str = "connect-files/delays.db";

async fn execute(services_url: &str, statements: &str) -> Result<()> {
    let sql = RegistryClient::builder(&format!("{services_url}/sql")).build_json("SQL service")?;
    sql.call("POST", &["ksql"], "", Some(&json!({ "ksql": statements }))).await?;
    Ok(())
}

/// Does not wait for the view's rows, because a SELECT does that itself.
pub async fn create_view(services_url: &str) -> Result<()> {
    execute(services_url, VIEW).await
}

pub async fn create(services_url: &str) -> Result<()> {
    execute(services_url, STATEMENTS).await?;

    let connector = json!({
        "name": CONNECTOR,
        "config": {
            "connector.class": "io.confluent.connect.jdbc.JdbcSinkConnector",
            "topics": "delays",
            "connection.url": "jdbc:sqlite:delays.db",
            "insert.mode": "upsert",
            "pk.mode": "record_key",
            "pk.fields": "CARRIER",
            "auto.create": "true",
            "key.converter": "org.apache.kafka.connect.storage.StringConverter",
            "value.converter": "io.confluent.connect.avro.AvroConverter",
            "value.converter.schema.registry.url": format!("{services_url}/registry"),
        },
    });
    let connect =
        RegistryClient::builder(&format!("{services_url}/connect")).build_json("Connect worker")?;
    connect.call("POST", &["connectors"], "", Some(&connector)).await?;

    // Send a request to the console to start its sampling of rates and lag.
    RegistryClient::builder(services_url)
        .build_json("console")?
        .call("GET", &["api", "cluster"], "", None)
        .await?;
    Ok(())
}
