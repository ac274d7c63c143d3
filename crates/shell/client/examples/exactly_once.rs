//! Copies a topic in upper case exactly once, even across crashes of this program and of brokers:
//! one transaction covers the output records and the input offsets. `exactly_once FROM TO GROUP`,
//! with the broker in `$BOOTSTRAP`.
#![allow(clippy::print_stdout)]

use std::time::Duration;

use headwater_client::producer::TransactionalProducer;
use headwater_client::{Consumer, Error, Record, Runtime, config::properties};

struct Copy {
    bootstrap: String,
    from: String,
    to: String,
    group: String,
}

impl Copy {
    /// Copies until a poll times out.
    async fn run(&self, runtime: &Runtime) -> Result<(), Error> {
        // Create the producer first, which ends a previous instance's open transaction before the
        // offsets are read.
        let mut producer = TransactionalProducer::from_properties(
            runtime,
            &properties([
                ("bootstrap.servers", self.bootstrap.as_str()),
                ("transactional.id", self.group.as_str()),
            ]),
        )
        .await?;

        let consumer = Consumer::from_properties(
            runtime,
            &properties([
                ("bootstrap.servers", self.bootstrap.as_str()),
                ("group.id", self.group.as_str()),
                // After a crash the group does not wait for the session of the member that this one
                // replaces.
                ("group.instance.id", self.group.as_str()),
                ("enable.auto.commit", "false"),
            ]),
        )?;
        consumer.subscribe(&[&self.from])?;

        loop {
            let batch = consumer.poll(Duration::from_secs(5)).await?;
            if batch.is_empty() {
                producer.close().await;
                return consumer.close().await;
            }

            let transaction = producer.begin().await?;
            for record in batch.records() {
                let text =
                    String::from_utf8_lossy(record.value().unwrap_or_default()).to_uppercase();
                // The commit waits for the delivery.
                drop(transaction.enqueue(Record::new(&self.to, text)).await?);
            }

            transaction.send_offsets(&consumer.group_metadata()?, consumer.positions()).await?;
            transaction.commit().await?;
            println!("committed");
        }
    }
}

async fn copy(runtime: Runtime, copy: Copy) -> Result<(), Error> {
    while let Err(error) = copy.run(&runtime).await {
        // The last transaction was committed entirely or not at all, so resume from the committed
        // offsets.
        println!("beginning again: {error:#}");
        runtime.sleep(Duration::from_secs(1)).await;
    }
    Ok(())
}

fn main() {
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "localhost:9092".to_owned());
    let [from, to, group] = [1, 2, 3].map(|index| std::env::args().nth(index));
    let (Some(from), Some(to), Some(group)) = (from, to, group) else {
        println!("exactly_once FROM TO GROUP");
        return;
    };
    let task = Copy { bootstrap, from, to, group };
    if let Err(error) = headwater_client::run(|runtime| copy(runtime, task)) {
        println!("{error:#}");
    }
}
