//! The sink on a directory, with a catalog in memory. `conformance/services/iceberg` has the tests
//! with other engines as readers.

mod clouds;
mod declared;
mod history;
mod hosted;
mod inputs;
mod published;
mod raw;
mod records;
mod rest;
mod shapes;
mod types;
mod upserts;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use headwater_connect_data::{
    ConnectError, Properties, Record, Result, Schema, SchemaAndValue, SchemaBuilder, SchemaType,
    Struct, Value,
};
use headwater_connector_api::catalog::{Catalog, CatalogEntry};
use headwater_connector_api::provisioning::{Column, properties};
use headwater_connector_api::tables::{Effect, TableRow};
use headwater_connector_api::{
    Connector, Context, Durable, FileAccess, Flush, Partition, PutContext, SinkConnector,
    SinkRecord, SinkTask, TopicInfo, async_trait,
};
use headwater_connector_iceberg::IcebergSink;
use headwater_iceberg::metadata::Metadata;
use headwater_testkit::TempDir;

const STREAM: (&str, &str) = ("headwater.table.appends", "true");

#[derive(Debug, Default)]
struct MemoryCatalog {
    entries: Mutex<BTreeMap<String, CatalogEntry>>,
    /// Whether the next swap succeeds and reports an error.
    loses_response: AtomicBool,
}

#[async_trait]
impl Catalog for MemoryCatalog {
    async fn cluster_id(&self) -> Result<String> {
        Ok("cluster".to_owned())
    }

    async fn get(&self, table: &str) -> Result<Option<CatalogEntry>> {
        Ok(self.entries.lock().expect("no panic").get(table).cloned())
    }

    async fn swap(
        &self,
        table: &str,
        expected: Option<&str>,
        new: Option<CatalogEntry>,
    ) -> Result<bool> {
        let mut entries = self.entries.lock().expect("no panic");
        if entries.get(table).map(|entry| &*entry.metadata_location) != expected {
            return Ok(false);
        }

        entries.remove(table);
        entries.extend(new.map(|entry| (table.to_owned(), entry)));
        match self.loses_response.swap(false, Ordering::SeqCst) {
            true => Err(ConnectError::retriable("The response was lost.")),
            false => Ok(true),
        }
    }
}

struct Lake {
    directory: TempDir,
    catalog: Arc<MemoryCatalog>,
    context: Context,
    settings: Properties,
}

impl Lake {
    /// A sink of SQL with these columns, of which the first is the key of a table.
    async fn declared(columns: &[(&str, Schema)], settings: &[(&str, &str)]) -> Self {
        let mut lake = Self::new(&[("headwater.owner", "0123456789abcdef"), ("topics", "items")]);
        lake.declare(columns, settings);
        let provisioner = IcebergSink.provisioner().expect("a provisioner");
        provisioner.prepare(&lake.settings, false, &lake.context).await.expect("a table");
        lake
    }

    fn declare(&mut self, columns: &[(&str, Schema)], settings: &[(&str, &str)]) {
        let columns = columns.iter().enumerate().map(|(at, (name, schema))| Column {
            name: (*name).to_owned(),
            field: (*name).to_owned(),
            schema: schema.clone(),
            is_key: at == 0 && !settings.contains(&STREAM),
        });
        let columns = Column::format_list(&Vec::from_iter(columns)).expect("columns");
        self.settings.remove(STREAM.0);
        self.settings.insert("headwater.table.columns".to_owned(), columns);
        self.settings.extend(properties(settings.iter().copied()));
    }

    fn new(settings: &[(&str, &str)]) -> Self {
        let (directory, catalog) = (TempDir::new("iceberg"), Arc::<MemoryCatalog>::default());
        let context = Context::new("sink", 0, FileAccess::within(directory.to_path_buf()));
        let defaults = [
            ("iceberg.tables", "shop.items"),
            ("iceberg.tables.auto-create-enabled", "true"),
            ("iceberg.tables.evolve-schema-enabled", "true"),
            ("iceberg.catalog.type", "headwater"),
            ("iceberg.catalog.warehouse", "lake"),
            ("iceberg.control.commit.interval-ms", "0"),
        ];
        let settings = properties(defaults.into_iter().chain(settings.iter().copied()));
        Self { directory, context: context.with_catalog(Some(catalog.clone())), catalog, settings }
    }

    async fn start(&self) -> Result<Box<dyn SinkTask>> {
        let mut task = IcebergSink.start(&self.settings, self.context.clone()).await?;
        task.set_topic(TopicInfo { name: "items".into(), id: "first".into(), partitions: 1 });
        Ok(task)
    }

    fn metadata(&self, table: &str) -> Metadata {
        let entries = self.catalog.entries.lock().expect("no panic");
        Metadata::parse(entries[table].metadata.as_bytes()).expect("a table")
    }

    fn total(&self, table: &str, name: &str) -> usize {
        let metadata = self.metadata(table);
        metadata
            .current_snapshot()
            .map_or(0, |it| it.summary[&format!("total-{name}")].parse().expect("a number"))
    }

    /// Asserts that the table has exactly one row for each of these records.
    async fn assert_rows(&self, records: &[SinkRecord], what: &str) {
        let tables = IcebergSink.tables(&self.settings, &self.context).await;
        let mut tables = tables.expect("a catalog").expect("it can be verified");
        let effects = tables.effects(records).await.expect("effects").into_iter();
        let expected = effects.map(|effect| match effect {
            Effect::Write(row) => row,
            other => panic!("{what}: {other:?}"),
        });

        let (sender, mut receiver) = tokio::sync::mpsc::channel(10_000);
        tables.scan(sender).await.expect("a scan");
        let stored = std::iter::from_fn(|| receiver.try_recv().ok()).flatten();
        let sorted = |rows: Vec<TableRow>| {
            let mut texts =
                Vec::from_iter(rows.iter().map(|it| format!("{} {:?}", it.key, it.columns)));
            texts.sort();
            texts
        };
        assert_eq!(sorted(stored.collect()), sorted(expected.collect()), "{what}");
    }
}

fn row(fields: &[(&str, Schema, Value)]) -> SchemaAndValue {
    let schema = fields
        .iter()
        .fold(SchemaBuilder::structure(), |all, (name, it, _)| all.field(*name, it.clone()));
    Struct::from_values(schema.build(), fields.iter().map(|(.., value)| value.clone()).collect())
        .into()
}

fn int(name: &str, number: usize) -> (&str, Schema, Value) {
    (name, Schema::optional(SchemaType::Int32), Value::Int32(number as i32))
}

fn text<'a>(name: &'a str, text: &str) -> (&'a str, Schema, Value) {
    (name, Schema::optional(SchemaType::String), text.into())
}

fn record(offset: usize, id: usize, value: SchemaAndValue) -> SinkRecord {
    let record = Record::new("items", row(&[int("id", id)]), value);
    SinkRecord {
        record,
        partition: Partition { topic: "items".into(), index: 0 },
        offset: offset as i64,
    }
}

async fn commit(task: &mut dyn SinkTask, records: &[SinkRecord]) -> Result<()> {
    task.put(records, &mut PutContext::new(false)).await?;
    assert_eq!(task.flush(Flush::Final).await?, Durable::All);
    Ok(())
}
