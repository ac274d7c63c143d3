//! Test connectors: a source that produces numbers, and a sink that stores records in memory. Tests
//! control them by connector name through [`system`].

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_connect_data::{ConfigDef, Record, SchemaAndValue, Setting};
use headwater_connector_api::gaps::{Gap, GapSubject, Repair, RepairOutcome, StoredGap};
use headwater_connector_api::{
    Boundary, Choice, ConnectError, Connector, Context, Durable, Fields, Flush, Plugin, Problem,
    Progress, Properties, PutContext, RecordFailure, Result, SinkConnector, SinkRecord, SinkTask,
    SourceBatch, SourceConnector, SourceOffsets, SourceTask, async_trait,
};

pub static PLUGINS: &[Plugin] = &[Plugin::Source(&Numbers), Plugin::Sink(&Memory)];

/// The mock external system that a test connector reads or writes, with flags that inject faults.
#[derive(Default)]
pub struct System {
    /// The exclusive upper bound of the numbers that each test source task emits as records.
    pub available: i64,
    /// The source's transaction is not complete.
    pub is_in_transaction: bool,
    /// The item number for which the test source emits a record that is too large for Kafka.
    pub oversized: Option<i64>,
    /// The records that the source returns from its next poll, instead of numbers.
    pub prepared: Vec<Record>,
    pub is_down: bool,
    pub panics: bool,
    /// The source's first poll succeeds even during an outage.
    pub starts_idle: bool,
    /// Makes the test connector withhold its task configurations from the leader worker.
    pub withholds_tasks: bool,
    /// The number of stored records at which the test sink fails with a retriable error. Applies
    /// only if its `request.ms` is set.
    pub capacity: Option<usize>,
    /// Makes the test sink keep records in its buffer instead of flushing them.
    pub withholds: bool,
    /// Makes the test sink keep transactions, and yet announce a commit in each `put`.
    pub commits_early: bool,
    /// The numbers that the source no longer has. It reports a gap in place of each.
    pub lost: Vec<i64>,
    /// What repairs those gaps. The task's repair is a record with the value `repair`.
    pub repair: Repair,
    /// A gap that the source reports in its next poll.
    pub gap: Option<Gap>,
    /// Makes the source fail in the poll that reports a gap.
    pub fails_at_gap: bool,
    /// The number of repair requests that the source's tasks have received.
    pub repair_requests: usize,
    pub starts: usize,
    /// Keeps the source's new tasks from completing their start.
    pub holds_starts: bool,
    /// How long the source's tasks take to stop, and how many have stopped.
    pub stop_time: Duration,
    pub stops: usize,
    pub committed: i64,
    pub rejected: Vec<usize>,
    pub buffered: usize,
    pub stored: Vec<String>,
}

pub fn system(connector: &str) -> Arc<Mutex<System>> {
    static SYSTEMS: Mutex<BTreeMap<String, Arc<Mutex<System>>>> = Mutex::new(BTreeMap::new());
    Arc::clone(SYSTEMS.lock().unwrap().entry(connector.to_owned()).or_default())
}

pub fn with<T>(connector: &str, access: impl FnOnce(&mut System) -> T) -> T {
    access(&mut system(connector).lock().unwrap())
}

fn check_reachable(properties: &Properties) -> Result<()> {
    let (is_down, panics) = with(&properties["name"], |system| (system.is_down, system.panics));
    assert!(!panics, "a planted bug");
    let password = properties.get("pin").map_or("", String::as_str);
    if is_down {
        Err(ConnectError::retriable(format!("No connection with pin {password}")))
    } else {
        Ok(())
    }
}

struct Numbers;

#[async_trait]
impl Connector for Numbers {
    fn class(&self) -> &'static str {
        "test.NumbersConnector"
    }

    fn task_class(&self) -> &'static str {
        "test.NumbersTask"
    }

    fn config_def(&self) -> ConfigDef {
        ConfigDef::new()
            .define(Setting::string("topic").required())
            .define(Setting::password("pin"))
            .define(Setting::string("file"))
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let refusal = properties.get("file").and_then(|file| context.allowed_path(file).err());
        Vec::from_iter(refusal.map(|error| Problem::error("file", error.message())))
    }

    async fn task_configs(
        &self,
        _: &Properties,
        max_tasks: usize,
        context: &Context,
    ) -> Result<Vec<Properties>> {
        if with(context.connector_name(), |system| system.withholds_tasks) {
            return Err(ConnectError::retriable("No tasks yet"));
        }
        Ok(vec![Properties::new(); max_tasks])
    }
}

#[async_trait]
impl SourceConnector for Numbers {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        with(context.connector_name(), |system| system.starts += 1);
        while with(context.connector_name(), |system| system.holds_starts) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }

        let partition = Fields::new().with("task", context.task_id());
        let next = offsets.get(&partition).and_then(|offset| offset.integer("next")).unwrap_or(0);
        Ok(Box::new(NumbersTask {
            properties: properties.clone(),
            context,
            partition,
            next,
            first_of_batch: next,
            has_polled: false,
        }))
    }

    fn defines_transactions(&self, _: &Properties) -> bool {
        true
    }

    fn refuses_expired_records(&self, properties: &Properties) -> bool {
        properties.contains_key("restores")
    }
}

struct NumbersTask {
    properties: Properties,
    context: Context,
    partition: Fields,
    next: i64,
    first_of_batch: i64,
    has_polled: bool,
}

impl NumbersTask {
    /// Reports and returns the lost numbers of the batch that ends before `end`.
    fn report_lost_numbers(&self, end: i64) -> Result<Vec<i64>> {
        let (mut lost, repair, fails) =
            with(self.context.connector_name(), |it| (it.lost.clone(), it.repair, it.fails_at_gap));
        lost.retain(|number| (self.next..end).contains(number));

        let pin = self.properties.get("pin").map_or("none", String::as_str);
        for number in &lost {
            let cause = format!("A number is lost (pin {pin}).");
            let gap = Gap::new(GapSubject::Table("numbers".to_owned()), "lost", cause);
            self.context.report_gap(gap.at(number).repaired_by(repair));
        }

        if fails && !lost.is_empty() { Err(ConnectError::fatal("A gap")) } else { Ok(lost) }
    }

    fn repair(&self, request: &StoredGap, is_in_transaction: bool) -> SourceBatch {
        with(self.context.connector_name(), |system| system.repair_requests += 1);
        self.context.finish_repair(&request.id, request.revision, RepairOutcome::Repaired);

        let topic = self.properties["topic"].as_str();
        let record = Record::new(topic, SchemaAndValue::NULL, SchemaAndValue::string("repair"));
        let boundary = if is_in_transaction { Boundary::Continue } else { Boundary::Commit };
        SourceBatch { records: vec![record], boundary, ..SourceBatch::default() }
    }
}

#[async_trait]
impl SourceTask for NumbersTask {
    async fn poll(&mut self) -> Result<SourceBatch> {
        if !std::mem::replace(&mut self.has_polled, true)
            && with(self.context.connector_name(), |it| it.starts_idle)
        {
            return Ok(SourceBatch::default());
        }

        check_reachable(&self.properties)?;
        let (available, is_open, oversized) = with(self.context.connector_name(), |it| {
            (it.available, it.is_in_transaction, it.oversized)
        });
        if let Some(gap) = with(self.context.connector_name(), |it| it.gap.take()) {
            self.context.report_gap(gap);
        }
        if let Some(request) = self.context.take_repair_requests().pop() {
            return Ok(self.repair(&request, is_open));
        }
        let records = with(self.context.connector_name(), |it| std::mem::take(&mut it.prepared));
        if !records.is_empty() {
            return Ok(SourceBatch { records, ..SourceBatch::default() });
        }
        if self.next >= available {
            tokio::time::sleep(Duration::from_millis(20)).await;
            return Ok(SourceBatch::default());
        }

        let record = |number| {
            let text = if oversized == Some(number) {
                "x".repeat(1 << 21)
            } else {
                format!("{}:{number}", self.context.task_id())
            };
            Record::new(
                self.properties["topic"].as_str(),
                SchemaAndValue::NULL,
                SchemaAndValue::string(text),
            )
        };

        let end = available.min(self.next + 10);
        let lost = self.report_lost_numbers(end)?;
        let mut batch = SourceBatch {
            records: (self.next..end).filter(|it| !lost.contains(it)).map(record).collect(),
            ..SourceBatch::default()
        };
        batch.boundary = if is_open { Boundary::Continue } else { Boundary::Commit };
        batch.confirm = self.properties.contains_key("confirm");
        batch.offsets.set(self.partition.clone(), Fields::new().with("next", end));

        (self.first_of_batch, self.next) = (self.next, end);
        self.context.set_progress(Some(Progress {
            description: "numbers".to_owned(),
            done: end.unsigned_abs(),
            total: None,
        }));
        Ok(batch)
    }

    async fn stop(&mut self) {
        tokio::time::sleep(with(self.context.connector_name(), |system| system.stop_time)).await;
        with(self.context.connector_name(), |system| system.stops += 1);
    }

    async fn committed(&mut self, offsets: &SourceOffsets) -> Result<()> {
        let next = offsets.get(&self.partition).and_then(|offset| offset.integer("next")).unwrap();
        with(self.context.connector_name(), |system| system.committed = next);
        Ok(())
    }

    async fn rejected(&mut self, failures: &[RecordFailure]) -> Result<()> {
        self.next = self.first_of_batch;
        with(self.context.connector_name(), |system| {
            system.rejected.extend(failures.iter().map(|failure| failure.index));
            system.oversized = None;
        });
        Ok(())
    }
}

struct Memory;

impl Connector for Memory {
    fn class(&self) -> &'static str {
        "test.MemoryConnector"
    }

    fn task_class(&self) -> &'static str {
        "test.MemoryTask"
    }

    fn config_def(&self) -> ConfigDef {
        ConfigDef::new()
    }
}

#[async_trait]
impl SinkConnector for Memory {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        with(context.connector_name(), |system| system.starts += 1);
        Ok(Box::new(MemoryTask { properties: properties.clone(), buffer: Vec::new() }))
    }
}

struct MemoryTask {
    properties: Properties,
    buffer: Vec<String>,
}

impl MemoryTask {
    /// Simulates a slow destination that needs one request per record.
    async fn put_slowly(
        &self,
        records: &[SinkRecord],
        put: &mut PutContext,
        delay: Duration,
    ) -> Result<Durable> {
        for (index, record) in records.iter().enumerate() {
            if put.should_yield() {
                return Ok(put.defer());
            }
            assert!(put.end_offset(&record.partition).await? > Some(record.offset));
            tokio::time::sleep(delay).await;
            with(&self.properties["name"], |system| match record.record.value.value.to_string() {
                _ if system.capacity == Some(system.stored.len()) => {
                    Err(ConnectError::retriable("Full"))
                }
                text if text == "refused" => put.report(index, "The system refuses it."),
                text => {
                    system.stored.push(text);
                    Ok(())
                }
            })?;
            put.acknowledge(index + 1);
        }
        Ok(Durable::All)
    }
}

#[async_trait]
impl SinkTask for MemoryTask {
    fn required_choice(&self, _: &Record, is_update: bool) -> Option<Choice> {
        let values = &[("replace", "replace the item"), ("add", "add one")];
        let choice = Choice { cause: "is an update", setting: "updates", values };
        (is_update && !self.properties.contains_key("updates")).then_some(choice)
    }

    fn writes_keys(&self) -> bool {
        self.properties.contains_key("whole")
    }

    fn writes_headers(&self) -> bool {
        self.properties.contains_key("whole")
    }

    fn keeps_transactions(&self) -> bool {
        with(&self.properties["name"], |system| system.commits_early)
    }

    async fn put(&mut self, records: &[SinkRecord], bad: &mut PutContext) -> Result<Durable> {
        if self.keeps_transactions() {
            bad.confirm_assignment().await?;
        }
        if let Some(ms) = self.properties.get("request.ms") {
            return self.put_slowly(records, bad, Duration::from_millis(ms.parse().unwrap())).await;
        }
        for (index, record) in records.iter().enumerate() {
            match record.record.value.value.to_string() {
                text if text == "refused" => bad.report(index, "The system refuses it.")?,
                _ if self.writes_headers() => {
                    self.buffer
                        .extend(record.record.headers.iter().map(|it| it.value.value.to_string()));
                }
                text => self.buffer.push(text),
            }
        }
        check_reachable(&self.properties)?;
        with(&self.properties["name"], |system| system.buffered = self.buffer.len());
        Ok(Durable::Unchanged)
    }

    async fn flush(&mut self, _: Flush) -> Result<Durable> {
        Ok(with(&self.properties["name"], |system| match system.withholds {
            true => Durable::Unchanged,
            false => {
                system.stored.append(&mut self.buffer);
                Durable::All
            }
        }))
    }
}
