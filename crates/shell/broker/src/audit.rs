//! The node's audit events. Recording one takes a short lock and never waits for the topic;
//! `audit_writer` empties the buffer.

use std::sync::{Arc, Mutex, MutexGuard};

use headwater_audit::{Buffer, Event};
use headwater_base::config::Value;
use headwater_base::config::node::NodeConfig;
use headwater_runtime::sync::{Notify, lock};
use headwater_runtime::{Runtime, Tick};

pub(crate) struct AuditLog {
    runtime: Runtime,
    started: Tick,
    node_id: String,
    buffer: Mutex<Buffer>,
    /// Wakes the task that writes events to the audit topic.
    pub(crate) recorded: Notify,
}

impl AuditLog {
    /// Creates the audit log; `None` unless `headwater.audit.enable` is set.
    pub(crate) fn new(runtime: &Runtime, config: &NodeConfig) -> Option<Arc<Self>> {
        let Value::Integer(rate) = config.value("headwater.audit.max.events.per.second") else {
            unreachable!("the setting is an int with a default")
        };
        (config.value("headwater.audit.enable") == Value::Boolean(true)).then(|| {
            Arc::new(Self {
                runtime: runtime.clone(),
                started: runtime.now(),
                node_id: config.node_id.to_string(),
                buffer: Mutex::new(Buffer::new(rate.unsigned_abs())),
                recorded: Notify::new(),
            })
        })
    }

    pub(crate) fn record(&self, mut event: Event) {
        event.time = self.runtime.wall_clock_ms();
        event.source = "broker".to_owned();
        event.instance.clone_from(&self.node_id);
        self.buffer().push(self.now_ms(), event);
        self.recorded.notify_one();
    }

    pub(crate) fn buffer(&self) -> MutexGuard<'_, Buffer> {
        lock(&self.buffer)
    }

    /// The current monotonic time, as used by the audit event buffer.
    pub(crate) fn now_ms(&self) -> u64 {
        (self.runtime.now() - self.started).as_millis() as u64
    }
}
