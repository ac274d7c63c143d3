//! Writes an invoice for each order, exactly once and for up to 64 customers at a time. An order
//! that fails delays only the later orders of its customer, until it goes to `orders-dlt`. The
//! brokers are in `$BOOTSTRAP_SERVERS`.

use std::time::Duration;

use headwater_client::Record;
use headwater_client::typed::{Immediate, format::Json};
use headwater_listener::{Backoff, Failure, Guarantee, Listener, Message};

#[derive(serde::Deserialize)]
struct Order {
    id: u64,
    cents: i64,
}

async fn invoice(message: Message<Order>) -> Result<Record, Failure> {
    let order =
        message.value.ok_or_else(|| Failure::new("an order cannot be deleted").permanent())?;
    if order.cents < 0 {
        return Err(Failure::new(format!("negative total in order {}", order.id)));
    }
    let invoice = format!(r#"{{"order":{},"cents":{}}}"#, order.id, order.cents);
    Ok(Record { key: message.record.key.clone(), ..Record::new("invoices", invoice) })
}

#[tokio::main]
async fn main() -> headwater_client::Result<()> {
    let servers =
        std::env::var("BOOTSTRAP_SERVERS").unwrap_or_else(|_| "localhost:9092".to_owned());
    let listener = Listener::new(&servers, "invoicing", ["orders"])
        .parallel_keys(64)
        .guarantee(Guarantee::ExactlyOnce)
        .retry(Backoff::exponential(Duration::from_millis(100), 2.0, 3));
    listener.start(Immediate(Json), invoice).await?.until_signal().await
}
