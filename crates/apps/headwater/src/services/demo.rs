//! Runs the demo's applications, which are clients of the services.

use headwater_demo::{Addresses, DATABASE_PATH, DEAD_LETTER_TOPIC, Demo};

use super::DemoFacts;
use crate::failure::Failure;

/// Runs the demo's applications until one fails or the future is dropped. `announce` is called once
/// they have produced their first results.
pub async fn run_demo(
    broker: String,
    services: String,
    announce: impl FnOnce(&DemoFacts) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let mut demo = Demo::start(Addresses { broker, services })
        .map_err(|error| Failure::about("threads", error))?;
    demo.ready().await.map_err(|error| Failure::about("The demo cannot start", error))?;
    announce(&DemoFacts { database: DATABASE_PATH, dead_letter_topic: DEAD_LETTER_TOPIC })?;
    Err(Failure::about("The demo has stopped", demo.failure().await))
}
