//! Reports unreachable brokers on standard error while the client retries.
//!
//! Kafka's tools log every failed connection attempt. These tools log nothing for the first second,
//! in case the broker is still starting, and then warn at most every ten seconds.

use std::fmt::{Debug, Write as _};
use std::io::Write as _;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use headwater_client::{CONNECTED, NOT_CONNECTED};
use tracing::field::{Field, Visit};
use tracing::{Event, Metadata, Subscriber, span};

/// How long after its start a tool waits before it first warns about an unreachable broker.
const PATIENCE: Duration = Duration::from_secs(1);
/// The minimum interval between warnings.
const INTERVAL: Duration = Duration::from_secs(10);

/// A `tracing` subscriber for the client's connection events.
pub struct ConnectionLog {
    next: Mutex<Instant>,
    connected: AtomicBool,
    failed: AtomicBool,
}

impl ConnectionLog {
    /// Creates the subscriber and starts the delay before its first connection warning.
    pub fn new() -> Self {
        let next = Mutex::new(Instant::now() + PATIENCE);
        Self { next, connected: AtomicBool::new(false), failed: AtomicBool::new(false) }
    }

    /// Whether a connection attempt failed and none succeeded.
    pub fn reached_nobody(&self) -> bool {
        self.failed.load(Ordering::Relaxed) && !self.connected.load(Ordering::Relaxed)
    }

    fn is_due(&self, now: Instant) -> bool {
        let mut next = self.next.lock().expect("nothing panics with it");
        let due = now >= *next;
        if due {
            *next = now + INTERVAL;
        }
        due
    }
}

impl Subscriber for ConnectionLog {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        [CONNECTED, NOT_CONNECTED].contains(&metadata.name())
    }

    fn event(&self, event: &Event<'_>) {
        if event.metadata().name() == CONNECTED {
            self.connected.store(true, Ordering::Relaxed);
            return;
        }
        self.failed.store(true, Ordering::Relaxed);
        if self.is_due(Instant::now()) {
            let mut message = Message::default();
            event.record(&mut message);
            let _ = writeln!(std::io::stderr(), "WARN {}; trying again", message.0);
        }
    }

    // The span methods are stubs, because this subscriber never enables spans.
    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }
    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}
    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}
    fn enter(&self, _: &span::Id) {}
    fn exit(&self, _: &span::Id) {}
}

/// Collects the `message` field of a `tracing` log event.
#[derive(Default)]
struct Message(String);

impl Visit for Message {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        if field.name() == "message" {
            let _ = write!(self.0, "{value:?}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_start_after_a_second_and_are_rate_limited() {
        let log = ConnectionLog::new();
        let begun = *log.next.lock().expect("free") - PATIENCE;
        let told: Vec<u64> = (0..25_000)
            .step_by(500)
            .filter(|ms| log.is_due(begun + Duration::from_millis(*ms)))
            .collect();
        assert_eq!(told, [1000, 11_000, 21_000]);
    }
}
