//! Plans a case's statements, with a schema registry in memory.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use headwater_schema::{Schema, SchemaId};
use headwater_sql::{
    Catalog, Collection, Error, Host, KeyPlacement, PersistentQuery, Planned, Planner,
    ProcessingError, TopicInfo, Topics, WriterSchema, parse,
};
use headwater_streams::topology::RawRecord;

use crate::case::{Case, Partitioner, Query};

/// The format in which plans are stored. The earlier ones have known faults, which show that the
/// checks work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlanFormat {
    First,
    Second,
    /// With ksqlDB's dialect, which accepts every generated query.
    Current,
    /// With the default dialect, for each query that it accepts.
    Standard,
}

#[derive(Default)]
pub struct TestHost {
    schemas: Mutex<Vec<(String, Schema, Arc<WriterSchema>)>>,
    /// The warnings and the processing errors. A correct case has none.
    pub complaints: Mutex<Vec<String>>,
}

impl Host for TestHost {
    fn schema(&self, _: &str, id: SchemaId) -> Result<Option<Arc<WriterSchema>>, Error> {
        let SchemaId::Id(id) = id else { return Ok(None) };
        Ok(self.schemas.lock().unwrap().get(id as usize - 1).map(|(.., it)| Arc::clone(it)))
    }

    fn latest_schema(&self, subject: &str) -> Result<Option<(i32, Schema)>, Error> {
        let schemas = self.schemas.lock().unwrap();
        let index = schemas.iter().rposition(|(known, ..)| known == subject);
        Ok(index.map(|index| (index as i32 + 1, schemas[index].1.clone())))
    }

    fn register_schema(&self, subject: &str, schema: &Schema) -> Result<i32, Error> {
        if let Some((id, known)) = self.latest_schema(subject)?
            && known.canonical() == schema.canonical()
        {
            return Ok(id);
        }

        let mut schemas = self.schemas.lock().unwrap();
        schemas.push((subject.to_owned(), schema.clone(), Arc::new(WriterSchema::new(schema)?)));
        Ok(schemas.len() as i32)
    }

    fn now_ms(&self) -> i64 {
        0
    }

    fn random(&self) -> u64 {
        0
    }

    fn log(&self, error: ProcessingError) {
        self.warn(error.message);
    }

    fn warn(&self, message: String) {
        // The batch evaluation follows these two rules of ksqlDB, so their results are compared.
        let rules = ["is 0 for a group that has only NULLs", "A group that loses its last row"];
        if !rules.iter().any(|rule| message.contains(rule)) {
            self.complaints.lock().unwrap().push(message);
        }
    }
}

/// The topics that exist before the statement of the relation `next`.
struct Existing<'a> {
    case: &'a Case,
    next: usize,
}

fn relation_of(topic: &str) -> usize {
    topic[1..].parse().unwrap()
}

impl Topics for Existing<'_> {
    fn describe(&self, topic: &str) -> Result<Option<TopicInfo>, Error> {
        let info = TopicInfo { partitions: self.case.partitions, replicas: 1 };
        Ok((relation_of(topic) < self.next).then_some(info))
    }

    fn names(&self) -> Result<Vec<String>, Error> {
        Ok((0..self.next).map(|relation| format!("R{relation}")).collect())
    }

    fn sample(&self, _: &str, _: usize) -> Result<Vec<RawRecord>, Error> {
        Ok(Vec::new())
    }

    fn key_placement(&self, topic: &str) -> Result<KeyPlacement, Error> {
        Ok(match self.case.topics.get(relation_of(topic)).map(|it| it.partitioner) {
            Some(Partitioner::Murmur2) => KeyPlacement::Murmur2,
            Some(_) => KeyPlacement::Other,
            None => KeyPlacement::Unknown,
        })
    }

    fn processing_log(&self) -> &str {
        "log"
    }
}

#[derive(Default)]
pub struct Planning {
    pub catalog: Catalog,
    pub host: Arc<TestHost>,
}

impl Planning {
    pub fn of(case: &Case, format: PlanFormat) -> Result<Planning, Error> {
        let mut planning = Planning::default();
        for relation in 0..case.topics.len() + case.queries.len() {
            planning.create(case, relation, format)?;
        }
        Ok(planning)
    }

    pub fn as_host(&self) -> Arc<dyn Host> {
        self.host.clone()
    }

    pub fn collection(&self, relation: usize) -> &Collection {
        self.catalog.collection(&format!("R{relation}")).unwrap()
    }

    pub fn query(&self, relation: usize) -> &PersistentQuery {
        self.catalog.materializer(&format!("R{relation}")).unwrap()
    }

    /// Plans a statement while only the topics of the relations before `next` exist.
    pub fn plan(
        &self,
        case: &Case,
        next: usize,
        text: &str,
        properties: &BTreeMap<String, String>,
    ) -> Result<Planned, Error> {
        let planner = Planner {
            catalog: &self.catalog,
            topics: &Existing { case, next },
            host: &self.as_host(),
            properties,
        };
        planner.plan(&parse(text, &self.catalog)?, text)
    }

    pub fn create(
        &mut self,
        case: &Case,
        relation: usize,
        format: PlanFormat,
    ) -> Result<(), Error> {
        let is_earlier = matches!(format, PlanFormat::First | PlanFormat::Second);
        let mut properties = BTreeMap::from([("ksql.dialect".to_owned(), "ksqldb".to_owned())]);
        // Earlier releases trusted the partitioning of a table that is not joined.
        if is_earlier
            && case
                .query_of(relation)
                .is_some_and(|it| it.joins.is_empty() && case.is_table(it.from))
        {
            properties.insert("ksql.source.partitioner".to_owned(), "murmur2".to_owned());
        }

        let text = case.statement(relation);
        let plan = |properties| self.plan(case, relation, &text, properties);
        let defaults = BTreeMap::new();
        let planned = match (format == PlanFormat::Standard).then(|| plan(&defaults)) {
            // The default dialect refuses to group by the NULLs of an outer join of tables.
            Some(Err(error)) if error.message.contains("without a partner") => plan(&properties),
            standard => standard.unwrap_or_else(|| plan(&properties)),
        };
        let Planned::Command(prepared) = planned? else {
            unreachable!("CREATE changes the catalog")
        };
        for (subject, schema) in &prepared.schemas {
            self.host.register_schema(subject, schema)?;
        }

        let mut stored = serde_json::to_value(&prepared.command).unwrap();
        if let Some(options) = stored.pointer_mut("/change/Create/query/plan/options")
            && is_earlier
            && !case.query_of(relation).is_some_and(Query::is_view)
        {
            options["watermarks"] = (format == PlanFormat::Second).into();
            options["source_order"] = false.into();
            options["followed_topics"] = serde_json::json!([]);
            options["delayed_topics"] = serde_json::json!([]);
        }
        self.catalog.apply(&serde_json::from_value(stored).unwrap())
    }
}
