//! The writer's side of an outbox: an order and its event are stored in one transaction, and
//! `headwater outbox` sends the event.
//!
//! ```text
//! export DATABASE_URL=sqlite:shop.db        # or postgresql://…, mysql://…
//! cargo run -p headwater-connector-outbox --example place_order -- ann
//! headwater outbox
//! ```

use std::error::Error;
use std::path::Path;

use headwater_connector_outbox::create_table;
use headwater_database::{Cell, Connection, Database, TableName};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let customer = std::env::args().nth(1).ok_or("usage: place_order CUSTOMER")?;
    let database =
        Database::parse(&std::env::var("DATABASE_URL")?, &|path: &Path| Ok(path.to_owned()))?;
    let mut connection = Connection::open_or_create(&database).await?;
    let dialect = database.dialect();

    let outbox = TableName::parse("outbox", dialect)?;
    if connection.table(&outbox).await?.is_none() {
        connection.run(&create_table(&outbox, dialect)).await?;
    }
    connection
        .run(
            "CREATE TABLE IF NOT EXISTS customers (name VARCHAR(255) PRIMARY KEY, orders INTEGER \
             NOT NULL)",
        )
        .await?;

    let name = dialect.literal(&Cell::Text(customer));
    let or_update = dialect.choose([
        "ON CONFLICT (name) DO UPDATE SET",
        "ON DUPLICATE KEY UPDATE",
        "ON CONFLICT (name) DO UPDATE SET",
    ]);
    connection.begin().await?;
    // The aggregate is changed first. Its lock gives this customer's events their sequence numbers
    // in the order of their commits.
    connection
        .run(&format!(
            "INSERT INTO customers VALUES ({name}, 1) {or_update} orders = customers.orders + 1"
        ))
        .await?;
    let orders =
        connection.query_cell(&format!("SELECT orders FROM customers WHERE name = {name}")).await?;
    let payload = dialect
        .literal(&Cell::Text(serde_json::json!({ "order": orders.to_integer() }).to_string()));
    let values = format!("'customer', {name}, 'OrderPlaced', {payload}");
    connection
        .run(&format!(
            "INSERT INTO outbox (aggregatetype, aggregateid, type, payload) VALUES ({values})"
        ))
        .await?;
    Ok(connection.commit().await?)
}
