//! Produces the demo's flight records: an initial backlog, then a steady stream. The sample data
//! repeats when it runs out.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use headwater_client::Record;
use headwater_client::admin::NewTopic;
use headwater_client::shared::{SharedAdmin, SharedProducer};
use headwater_serdes::{Encoder, IdPlacement, Part, RegistryClient, SchemaText, SchemaType};
use tokio::time::MissedTickBehavior;

use crate::flights::{self, AVRO_SCHEMA, Flight};
use crate::{Addresses, Result};

pub const FLIGHTS_TOPIC: &str = "flights";
pub const FLIGHTS_PARTITIONS: i32 = 3;
pub const CANCELLATIONS_TOPIC: &str = "cancellations";

/// The number of flight records that the demo produces at startup. They include all flights of the
/// sample data's first day.
const BACKLOG: usize = 1_200;
/// The interval between the flight records that the demo produces.
pub const INTERVAL: Duration = Duration::from_millis(100);
/// Topic retention settings that limit the disk usage of a demo that is left running.
const RETENTION: [(&str, &str); 2] =
    [("retention.bytes", "16777216"), ("segment.bytes", "4194304")];

pub struct Feed {
    producer: SharedProducer,
    encoder: Encoder,
}

impl Feed {
    /// Creates the demo's topics and registers the Avro schema of its flight records.
    pub async fn create(admin: &SharedAdmin, addresses: &Addresses) -> Result<Self> {
        for (name, partitions) in [(FLIGHTS_TOPIC, FLIGHTS_PARTITIONS), (CANCELLATIONS_TOPIC, 1)] {
            let configs = RETENTION
                .map(|(setting, value)| (setting.to_owned(), Some(value.to_owned())))
                .into();
            admin
                .create_topic(NewTopic {
                    partitions: Some(partitions),
                    configs,
                    ..NewTopic::new(name)
                })
                .await?;
        }
        let registry = RegistryClient::new(&format!("{}/registry", addresses.services))?;
        let schema = SchemaText::new(SchemaType::Avro, AVRO_SCHEMA);
        let registration =
            registry.register(&format!("{FLIGHTS_TOPIC}-value"), &schema, false).await?;
        let codec = registry.resolve(schema).await?.codec()?.clone();
        Ok(Self {
            producer: SharedProducer::builder(&addresses.broker)
                .set("client.id", "feed")
                .build()?,
            encoder: Encoder::new(codec, registration, Part::Value, IdPlacement::Prefix)?,
        })
    }

    /// Produces the demo's initial flight records, backdated as if they had been streamed at the
    /// normal rate. Returns how many of those flights were cancelled.
    pub async fn send_backlog(&self) -> Result<i64> {
        let mut time =
            SystemTime::now().duration_since(UNIX_EPOCH)? - INTERVAL * u32::try_from(BACKLOG)?;
        let mut deliveries = Vec::new();
        let mut cancellations = 0;
        for flight in flights::sample().take(BACKLOG) {
            let record = self.record(&flight)?.with_timestamp(time.as_millis().try_into()?);
            deliveries.push(self.producer.enqueue(record).await?);
            cancellations += i64::from(flight.is_cancelled());
            time += INTERVAL;
        }
        for delivery in deliveries {
            delivery.await?;
        }
        Ok(cancellations)
    }

    pub async fn run(&self) -> Result<()> {
        let mut ticks = tokio::time::interval(INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        for flight in flights::sample().cycle().skip(BACKLOG) {
            ticks.tick().await;
            self.producer.send(self.record(&flight)?).await?;
        }
        Ok(())
    }

    fn record(&self, flight: &Flight) -> Result<Record> {
        if flight.is_cancelled() {
            return Ok(Record::new(CANCELLATIONS_TOPIC, flight.cancellation().to_string())
                .with_key(flight.designator()));
        }
        let value = self.encoder.encode(&flight.departure().to_string(), &mut Vec::new())?;
        Ok(Record::new(FLIGHTS_TOPIC, value).with_key(flight.tail_number))
    }
}
