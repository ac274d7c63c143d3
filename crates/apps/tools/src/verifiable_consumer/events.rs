//! Prints consumer events to standard output, one JSON object per line.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use headwater_base::TopicPartition;
use headwater_client::consumer::{Offsets, RebalanceListener};
use headwater_runtime::Runtime;
use headwater_runtime::sync::Notify;

use crate::console::Thrown;
use crate::json::Json;
use crate::output::Output;

/// A buffer of the verifiable consumer's events, which a background task writes to the output.
#[derive(Clone)]
pub(super) struct Events {
    runtime: Runtime,
    shared: Rc<Shared>,
}

#[derive(Default)]
struct Shared {
    pending: RefCell<Vec<u8>>,
    writing: Cell<bool>,
    arrived: Notify,
    written: Notify,
}

impl Events {
    pub(super) fn open(runtime: &Runtime) -> Result<Self, Thrown> {
        let shared = Rc::<Shared>::default();
        let output = Output::open(runtime)?;
        runtime.spawn_detached("events", write(shared.clone(), output));
        Ok(Self { runtime: runtime.clone(), shared })
    }

    /// Emits an event with a timestamp, a name and further fields.
    pub(super) fn tell<const N: usize>(&self, name: &str, more: [(&str, Json); N]) {
        let timestamp = Json::integer(self.runtime.wall_clock_ms());
        let mut members =
            vec![("timestamp".to_owned(), timestamp), ("name".to_owned(), Json::text(name))];
        members.extend(more.map(|(name, value)| (name.to_owned(), value)));
        let line = format!("{}\n", Json::Object(members.into_iter().collect()));
        self.shared.pending.borrow_mut().extend(line.into_bytes());
        self.shared.arrived.notify_one();
    }

    /// Waits until all events are written.
    pub(super) async fn written(&self) {
        loop {
            let written = self.shared.written.notified();
            if self.shared.pending.borrow().is_empty() && !self.shared.writing.get() {
                return;
            }
            written.await;
        }
    }
}

async fn write(shared: Rc<Shared>, mut output: Output) {
    loop {
        let arrived = shared.arrived.notified();
        output.pending = shared.pending.take();
        if output.pending.is_empty() {
            shared.writing.set(false);
            shared.written.notify_waiters();
            arrived.await;
            continue;
        }
        shared.writing.set(true);
        // As in Java, write errors are ignored.
        output.write().await;
    }
}

/// Builds a JSON object with `topic`, `partition` and the numeric fields in `more`.
pub(super) fn partition_json<const N: usize>(
    topic: &str,
    partition: i32,
    more: [(&str, i64); N],
) -> Json {
    let mut members = vec![
        ("topic".to_owned(), Json::text(topic)),
        ("partition".to_owned(), Json::integer(i64::from(partition))),
    ];
    members.extend(more.map(|(name, value)| (name.to_owned(), Json::integer(value))));
    Json::Object(members.into_iter().collect())
}

/// Emits events for assigned and revoked partitions.
pub(super) struct Listener(pub(super) Events);

impl Listener {
    fn tell(&self, name: &str, partitions: &[TopicPartition]) {
        let partitions =
            partitions.iter().map(|it| partition_json(&it.topic, it.partition.0, [])).collect();
        self.0.tell(name, [("partitions", Json::Array(partitions))]);
    }
}

impl RebalanceListener for Listener {
    fn assigned(&mut self, partitions: &[TopicPartition]) {
        self.tell("partitions_assigned", partitions);
    }

    fn revoked(&mut self, partitions: &[TopicPartition]) -> Offsets {
        self.tell("partitions_revoked", partitions);
        Offsets::new()
    }

    /// Reports lost partitions as revoked, like the default
    /// `ConsumerRebalanceListener.onPartitionsLost`.
    fn lost(&mut self, partitions: &[TopicPartition]) {
        self.tell("partitions_revoked", partitions);
    }
}
