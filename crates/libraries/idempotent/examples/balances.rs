//! Adds each payment of the topic `payments` to a balance in PostgreSQL once, also across crashes.
//! A payment with the header `id` is recognized by it, and any other by its offset. The brokers are
//! in `$BOOTSTRAP_SERVERS`, and the database in `$DATABASE_URL`. The claims are in the database, so
//! they also hold for another `$GROUP_ID`.

use std::sync::Arc;
use std::time::Duration;

use headwater_client::typed::{Immediate, format::Json};
use headwater_idempotent::{claim_id, claim_offset, create_tables, forget_ids, is_topic_replaced};
use headwater_listener::{Failure, Listener, Message};
use tokio::sync::{Mutex, mpsc};
use tokio_postgres::{Client, Error, NoTls};

const CONSUMER: &str = "balances";
const ID_RETENTION: Duration = Duration::from_secs(30 * 86_400);

#[derive(serde::Deserialize)]
struct Payment {
    account: String,
    cents: i64,
}

async fn book(database: &mut Client, message: Message<Payment>) -> Result<(), Error> {
    let Some(payment) = message.value else { return Ok(()) };
    let transaction = database.transaction().await?;
    let is_new = match message.record.header("id") {
        Some(id) => claim_id(&transaction, CONSUMER, id).await?,
        None => claim_offset(&transaction, CONSUMER, &message.record).await?,
    };
    if is_new {
        let add = "INSERT INTO balances VALUES ($1, $2) ON CONFLICT (account) DO UPDATE SET cents \
                   = balances.cents + $2";
        transaction.execute(add, &[&payment.account, &payment.cents]).await?;
    }
    transaction.commit().await
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let servers =
        std::env::var("BOOTSTRAP_SERVERS").unwrap_or_else(|_| "localhost:9092".to_owned());
    let (database, connection) =
        tokio_postgres::connect(&std::env::var("DATABASE_URL")?, NoTls).await?;
    let connection = tokio::spawn(connection);
    create_tables(&database).await?;
    forget_ids(&database, CONSUMER, ID_RETENTION).await?;
    database
        .batch_execute(
            "CREATE TABLE IF NOT EXISTS balances (account text PRIMARY KEY, cents bigint NOT NULL)",
        )
        .await?;

    let database = Arc::new(Mutex::new(database));
    let (fatal, mut fatal_errors) = mpsc::channel::<Error>(1);
    let handler = move |message| {
        let database = Arc::clone(&database);
        let fatal = fatal.clone();
        async move {
            let mut database = database.lock().await;
            match book(&mut database, message).await {
                // After these errors every payment would become a dead letter, so the program ends.
                Err(error) if database.is_closed() || is_topic_replaced(&error) => {
                    drop(fatal.try_send(error));
                    std::future::pending().await
                }
                booked => booked.map_err(Failure::from),
            }
        }
    };
    let group = std::env::var("GROUP_ID").unwrap_or_else(|_| CONSUMER.to_owned());
    let listener = Listener::new(&servers, &group, ["payments"]);
    tokio::select! {
        ended = listener.start(Immediate(Json), handler).await?.until_signal() => Ok(ended?),
        Ok(Err(lost)) = connection => Err(lost.into()),
        Some(error) = fatal_errors.recv() => Err(error.into()),
    }
}
