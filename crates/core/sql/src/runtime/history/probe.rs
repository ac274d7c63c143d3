//! Lets a shortcut find out that the general way has something to report.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use headwater_schema::{Schema, SchemaId};

use crate::error::Result;
use crate::format::WriterSchema;
use crate::host::{Host, ProcessingError};

/// A host that only notes whether anything was reported.
pub(super) struct Probe {
    host: Arc<dyn Host>,
    has_problem: AtomicBool,
}

impl Probe {
    pub fn new(host: &Arc<dyn Host>) -> Arc<Probe> {
        Arc::new(Probe { host: Arc::clone(host), has_problem: false.into() })
    }

    pub fn as_host(self: &Arc<Self>) -> Arc<dyn Host> {
        self.clone()
    }

    /// Some warnings are given only once, so this never becomes false again.
    pub fn has_problem(&self) -> bool {
        self.has_problem.load(Ordering::Relaxed)
    }
}

impl Host for Probe {
    fn schema(&self, subject: &str, id: SchemaId) -> Result<Option<Arc<WriterSchema>>> {
        self.host.schema(subject, id)
    }

    fn latest_schema(&self, subject: &str) -> Result<Option<(i32, Schema)>> {
        self.host.latest_schema(subject)
    }

    fn versions(&self, subject: &str) -> Result<Vec<Arc<WriterSchema>>> {
        self.host.versions(subject)
    }

    fn register_schema(&self, subject: &str, schema: &Schema) -> Result<i32> {
        self.host.register_schema(subject, schema)
    }

    fn now_ms(&self) -> i64 {
        self.host.now_ms()
    }

    fn random(&self) -> u64 {
        self.host.random()
    }

    fn log(&self, _: ProcessingError) {
        self.has_problem.store(true, Ordering::Relaxed);
    }

    fn warn(&self, _: String) {
        self.has_problem.store(true, Ordering::Relaxed);
    }

    fn warns_of_nonstandard_results(&self) -> bool {
        self.host.warns_of_nonstandard_results()
    }
}
