//! Tests that the shared connector test suite accepts a correct connector and detects deliberate
//! bugs.

use std::sync::{Arc, Mutex};

use headwater_connect_data::{ConfigDef, SchemaAndValue};

use super::*;
use crate::{Fields, Result, async_trait};

/// A fake connector backed by an in-memory list. The same type serves as the connector, its task
/// and the test fixture.
#[derive(Clone, Default)]
struct List {
    items: Arc<Mutex<Vec<u64>>>,
    next: usize,
    /// Enables deliberate bugs that the test suite must detect: as a source the connector skips an
    /// item after a restart, and as a sink it loses the items after an invalid one.
    has_bug: bool,
}

impl List {
    fn items(&self) -> std::sync::MutexGuard<'_, Vec<u64>> {
        self.items.lock().expect("not poisoned")
    }
}

fn record(text: impl ToString) -> Record {
    Record::new("t", SchemaAndValue::NULL, SchemaAndValue::string(text.to_string()))
}

impl Connector for List {
    fn class(&self) -> &'static str {
        "test.List"
    }

    fn task_class(&self) -> &'static str {
        "test.ListTask"
    }

    fn config_def(&self) -> ConfigDef {
        ConfigDef::new()
    }
}

#[async_trait]
impl SourceConnector for List {
    async fn start(
        &self,
        _: &Properties,
        offsets: &SourceOffsets,
        _: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let stored = offsets.get(&Fields::new()).and_then(|offset| offset.integer("next"));
        Ok(Box::new(Self {
            next: stored.map_or(0, |next| next as usize + usize::from(self.has_bug)),
            ..self.clone()
        }))
    }
}

#[async_trait]
impl SourceTask for List {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let records: Vec<_> = self.items().iter().skip(self.next).take(30).map(record).collect();
        self.next += records.len();
        let mut batch = SourceBatch { records, ..SourceBatch::default() };
        batch.offsets.set(Fields::new(), Fields::new().with("next", self.next));
        Ok(batch)
    }
}

impl SourceFixture for List {
    fn properties(&self) -> Properties {
        Properties::new()
    }

    async fn append(&mut self, ids: Range<u64>) {
        self.items().extend(ids);
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        record.value.value.to_string().parse().ok()
    }
}

#[async_trait]
impl SinkConnector for List {
    async fn start(&self, _: &Properties, _: Context) -> Result<Box<dyn SinkTask>> {
        Ok(Box::new(self.clone()))
    }
}

#[async_trait]
impl SinkTask for List {
    async fn put(&mut self, records: &[SinkRecord], bad: &mut PutContext) -> Result<Durable> {
        for (index, record) in records.iter().enumerate() {
            match self.id_of(&record.record) {
                Some(id) => self.items().push(id),
                None if self.has_bug => {
                    return bad.report(index, "no number").map(|()| Durable::All);
                }
                None => bad.report(index, "no number")?,
            }
        }
        Ok(Durable::All)
    }
}

impl SinkFixture for List {
    fn properties(&self) -> Properties {
        Properties::new()
    }

    fn record(&self, id: u64) -> Record {
        record(id)
    }

    fn bad_record(&self) -> Option<Record> {
        Some(record("text"))
    }

    async fn stored(&mut self) -> Vec<u64> {
        self.items().clone()
    }
}

#[tokio::test]
async fn a_correct_connector_passes() {
    let (source, sink) = (List::default(), List::default());
    check_source(&source, &mut source.clone()).await;
    check_sink(&sink, &mut sink.clone()).await;
}

#[tokio::test]
#[should_panic(expected = "continues at its stored offsets")]
async fn a_source_that_skips_an_item_fails() {
    let source = List { has_bug: true, ..List::default() };
    check_source(&source, &mut source.clone()).await;
}

#[tokio::test]
#[should_panic(expected = "its neighbours are stored once")]
async fn a_sink_that_loses_good_records_fails() {
    let sink = List { has_bug: true, ..List::default() };
    check_sink(&sink, &mut sink.clone()).await;
}

impl FaultySinkFixture for List {
    fn set_faults(&mut self, _: Faults) {}
}

#[tokio::test]
#[should_panic(expected = "a put ends after its time budget")]
async fn a_sink_that_ignores_its_time_budget_fails() {
    let sink = List::default();
    check_sink_under_faults(&sink, &mut sink.clone()).await;
}
