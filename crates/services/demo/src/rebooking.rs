//! A consumer group with dead letters: it rebooks cancelled flights through a simulated booking
//! system, which is down at first.

use std::time::Duration;

use headwater_client::Record;
use headwater_client::typed::Immediate;
use headwater_client::typed::format::Text;
use headwater_listener::{Backoff, Listener, Message};

use crate::Result;
use crate::feed::CANCELLATIONS_TOPIC;

pub const GROUP: &str = "rebooking";
/// The dead-letter topic of the demo topic `cancellations`, named by the listener library's default
/// rule.
pub const DEAD_LETTER_TOPIC: &str = "cancellations-dlt";
const OUTPUT_TOPIC: &str = "rebookings";

#[derive(Debug, thiserror::Error)]
#[error("the booking system does not respond")]
struct BookingSystemDown;

/// Runs the rebooking consumer, which simulates an outage for records before `outage_end_offset`. A
/// redriven record has a later offset, so it succeeds.
pub async fn run(broker: &str, outage_end_offset: i64) -> Result<()> {
    let rebook = move |message: Message<String>| async move {
        if message.record.offset < outage_end_offset {
            return Err(BookingSystemDown.into());
        }
        let output = Record::new(OUTPUT_TOPIC, message.value.unwrap_or_default());
        Ok(Record { key: message.record.key.clone(), ..output })
    };
    let listener = Listener::new(broker, GROUP, [CANCELLATIONS_TOPIC])
        .set("client.id", GROUP)
        .retry(Backoff::fixed(Duration::from_millis(50), 2));
    Ok(listener.start(Immediate(Text), rebook).await?.until(std::future::pending()).await?)
}
