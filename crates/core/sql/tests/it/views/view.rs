//! Runs one view in a test driver, and keeps its topic as a consumer would see it.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_sql::{
    Command, Completeness, Error, Field, JsonStyle, Next, Planned, Run, Tuning, Type, Value,
    ViewFailures, WriteLimits, write_json,
};
use headwater_topology::{InputRecord, Part, RawRecord, TestDriver, Topology};

use crate::world::World;

type NewDriver = fn(Topology) -> TestDriver;

pub struct View {
    pub driver: TestDriver,
    pub columns: Vec<Field>,
    /// The stored command.
    pub json: String,
    inputs: Vec<String>,
    rows: BTreeMap<Vec<u8>, String>,
    failures: Option<ViewFailures>,
}

/// Declares inputs such as `t (id INT PRIMARY KEY)`. One without a primary key is a stream.
pub fn world<'a>(inputs: impl IntoIterator<Item = &'a str>, partitions: u64) -> World {
    let mut world = World::new();
    for input in inputs {
        let kind = if input.contains("PRIMARY KEY") { "TABLE" } else { "STREAM" };
        let (name, _) = input.split_once(' ').expect("a name and columns");
        let with = format!("kafka_topic='{name}', format='JSON', partitions={partitions}");
        world.execute(&format!("CREATE {kind} {input} WITH ({with})")).expect(input);
    }
    world
}

impl View {
    pub fn create(world: &World, query: &str) -> Result<View, Error> {
        View::create_with(world, query, TestDriver::new)
    }

    /// A view that commits only when it is read, so that it can combine the changes in between.
    pub fn with_rare_commits(world: &World, query: &str) -> Result<View, Error> {
        View::create_with(world, query, |topology| TestDriver::with_cache(topology, 1 << 20))
    }

    fn create_with(world: &World, query: &str, driver: NewDriver) -> Result<View, Error> {
        View::plan(world, &format!("CREATE MATERIALIZED VIEW v AS {query}"), driver)
    }

    pub fn of_statement(world: &World, statement: &str) -> Result<View, Error> {
        View::plan(world, statement, TestDriver::new)
    }

    fn plan(world: &World, statement: &str, driver: NewDriver) -> Result<View, Error> {
        let Planned::Command(prepared) = world.plan(statement)? else {
            panic!("CREATE is a command")
        };
        let json = serde_json::to_string(&prepared.command).expect("a command is JSON");
        Ok(View::load_with(
            world,
            json,
            driver,
            Tuning { holds_results: true, ..Tuning::default() },
        ))
    }

    pub fn load(world: &World, json: String) -> View {
        View::load_with(world, json, TestDriver::new, Tuning::default())
    }

    /// Like [`View::load`], in a catalog that has reached format 5.
    pub fn load_holding(world: &World, json: String) -> View {
        let tuning = Tuning { holds_results: true, ..Tuning::default() };
        View::load_with(world, json, TestDriver::new, tuning)
    }

    fn load_with(world: &World, json: String, driver: NewDriver, tuning: Tuning) -> View {
        let command: Command = serde_json::from_str(&json).expect("a stored command");
        let plan = &command.query().expect("a view has a query").plan;
        let built =
            plan.build_tuned("app", &world.host, WriteLimits::NONE, tuning).expect("a valid plan");

        let mut columns = plan.sink.as_ref().expect("a view has a table").fields(Part::Value);
        let stored = serde_json::to_value(plan).expect("a plan is JSON");
        let types =
            stored.pointer("/pipeline_v2/steps/0/View/column_types").expect("a view").clone();
        let types: Vec<Type> = serde_json::from_value(types).expect("types");
        columns.iter_mut().zip(types).for_each(|(column, ty)| column.ty = ty);

        View {
            driver: driver(built.topology),
            columns,
            json,
            inputs: plan.sources().iter().map(|source| source.topic.clone()).collect(),
            rows: BTreeMap::new(),
            failures: None,
        }
    }

    /// Sends a record, if the view reads its topic.
    pub fn send(&mut self, topic: &str, key: impl ToString, value: Option<&str>) {
        if self.inputs.iter().any(|input| input == topic) {
            self.driver.send_raw(topic, record(key, value)).expect("a valid record");
        }
    }

    /// The JSON of the current rows, and the number of those that cannot be computed.
    pub fn read(&mut self) -> (Vec<String>, i64) {
        // Each window function waits for a punctuation.
        for _ in 0..=self.json.matches(r#"{"Window":"#).count() {
            self.driver.commit().expect("a commit succeeds");
            self.driver.advance_clock(Duration::from_secs(2)).expect("punctuations succeed");
        }
        self.read_committed()
    }

    /// Like [`View::read`], but no time passes.
    pub fn read_committed(&mut self) -> (Vec<String>, i64) {
        self.driver.commit().expect("a commit succeeds");
        assert_eq!(self.driver.take_unusable(), []);

        for RawRecord { key, value, .. } in self.driver.read_raw("V") {
            let key = key.expect("a row has a key");
            match value {
                Some(value) => self.rows.insert(key, String::from_utf8(value).expect("JSON")),
                None => self.rows.remove(&key),
            };
        }
        if let Some(last) = self.driver.read_raw(&ViewFailures::topic("app")).pop() {
            self.failures =
                match Completeness::decode(&last.value.expect("a value")).expect("a summary") {
                    Completeness::Failed(failures) => Some(failures),
                    completeness => {
                        assert_eq!(completeness, Completeness::Complete);
                        None
                    }
                };
        }
        (self.rows.values().cloned().collect(), self.failures.as_ref().map_or(0, |it| it.count))
    }
}

pub fn record(key: impl ToString, value: Option<&str>) -> RawRecord {
    let (key, value) = (Some(key.to_string().into()), value.map(Into::into));
    RawRecord { key, value, timestamp: 0, headers: Vec::new() }
}

/// Runs a history query over the topics of `world`, and returns its rows as JSON objects.
pub fn select(world: &World, query: &str, max_bytes: usize) -> Result<Vec<String>, Error> {
    let Planned::Select(select) = world.plan(query)? else { panic!("it is no SELECT") };
    let (mut run, mut rows) = (Run::new(&select, &world.host, max_bytes)?, Vec::new());
    while let next = run.advance()?
        && next != Next::End
    {
        rows.extend(run.take_rows());
        let Next::Read(input) = next else { continue };
        for RawRecord { key, value, .. } in
            &world.topics[&select.inputs[input].source.topic].records
        {
            let record = InputRecord {
                key: key.as_deref(),
                value: value.as_deref(),
                ..InputRecord::default()
            };
            run.feed(input, 0, record)?;
        }
    }

    let ty = Type::Struct(select.columns.clone());
    let rows = rows.into_iter().chain(run.take_rows()).map(|row| {
        let mut json = Vec::new();
        write_json(&Value::structure(row.values), &ty, JsonStyle::Result, &mut json);
        String::from_utf8(json).expect("JSON")
    });
    Ok(rows.collect())
}
