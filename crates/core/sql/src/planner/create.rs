//! Plans CREATE STREAM and CREATE TABLE over a topic, and ALTER. Also has the validation that
//! applies to every stream and table.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_schema::{Schema, SchemaId};
use headwater_topology::Part;

use super::properties::{WithClause, of_part};
use super::rebuild::with_rebuild_steps;
use super::{NewTopic, Planner, Prepared, from};
use crate::ast::{ColumnDefinition, Create, Name};
use crate::catalog::{Change, PersistentQuery};
use crate::collection::{Collection, CollectionKind, Column, ColumnRole};
use crate::dialect::Dialect;
use crate::error::{Error, Result, suggestion};
use crate::expr::postgres::session_zone::TIME_ZONE;
use crate::expr::scope::is_pseudo_column;
use crate::format::{self, Format, FormatSpec, WriterSchema};
use crate::host::TopicInfo;
use crate::limits::{MAX_COLUMNS, SAMPLE_RECORDS};
use crate::plan::Plan;
use crate::record::infer;
use crate::timestamp::TimestampReader;
use crate::types::{Field, Type};

pub(super) fn to_columns(fields: Vec<Field>, part: Part) -> impl Iterator<Item = Column> {
    let role = if part == Part::Key { ColumnRole::Key } else { ColumnRole::Value };
    fields.into_iter().map(move |Field { name, ty }| Column { name, ty, role: role.clone() })
}

fn declared(definitions: &[ColumnDefinition]) -> Result<Vec<Column>> {
    let entry =
        Type::Struct(vec![Field::new("KEY", Type::String), Field::new("VALUE", Type::Bytes)]);
    let headers = Type::array(entry);
    let column = |ColumnDefinition { name, ty, role }: &ColumnDefinition| match role {
        _ if is_pseudo_column(&name.text) => {
            Err(Error::at(name.position, format!("{} is the name of a pseudo column.", name.text)))
        }
        ColumnRole::Headers if *ty != headers => {
            Err(Error::at(name.position, format!("A HEADERS column must be {headers}.")))
        }
        ColumnRole::Header(_) if *ty != Type::Bytes => {
            Err(Error::at(name.position, "A HEADER column must be BYTES."))
        }
        _ => Ok(Column { name: name.text.clone(), ty: ty.clone(), role: role.clone() }),
    };
    definitions.iter().map(column).collect()
}

impl Planner<'_> {
    pub(super) fn create(&self, create: &Create, text: &str) -> Result<Prepared> {
        let with = WithClause::new(&create.properties)?;
        let topic = with
            .text("KAFKA_TOPIC")
            .ok_or_else(|| Error::new("Name the topic: WITH (KAFKA_TOPIC = '…')."))?;
        let spec = |part| {
            let format = with.format(part)?.or(self.default_format(part)?);
            let format = format.ok_or_else(|| {
                Error::new("Name the format of the values, as in WITH (VALUE_FORMAT = 'JSON').")
            })?;
            with.options(part, FormatSpec::new(format))
        };

        let mut source = Collection {
            name: create.name.text.clone(),
            kind: create.kind,
            columns: declared(&create.columns)?,
            topic,
            key_format: spec(Part::Key)?,
            value_format: spec(Part::Value)?,
            window: with.window()?,
            timestamp: with.timestamp()?,
            read_only: create.read_only,
            is_view: false,
            capture: None,
            spellings: Default::default(),
            statement: text.to_owned(),
        };

        let create_topic = self.topic_to_create(&source, with, None)?;

        // A producer registers its key's schema, then its value's, and then creates the topic. In the
        // opposite order, a lookup that finds one of them also finds the earlier ones.
        let latest_value = self.latest_schema(&source, Part::Value)?;
        let latest_key = self.latest_schema(&source, Part::Key)?;

        // Without a registry, the producers' own schema may leave out a 0, which is then no NULL.
        let is_new = create_topic.is_some() && latest_value.is_none();
        if source.value_format.format.uses_registry() {
            self.keep_protobuf_nulls(&source.name, &mut source.value_format, is_new);
        }

        let mut schemas = Vec::new();
        for (part, latest) in [(Part::Key, latest_key), (Part::Value, latest_value)] {
            schemas.extend(self.resolve_columns_and_format(
                &mut source,
                part,
                with,
                latest,
                create_topic.is_none(),
            )?);
        }

        self.check_source(&source)?;
        self.check_replacement(create, &source)?;

        let is_kept =
            create.read_only && create.kind == CollectionKind::Table && source.window.is_none();
        let query = is_kept.then(|| self.new_options(&source)).transpose()?.map(|options| {
            let plan = Plan {
                pipeline: from::table_pipeline(&source, from::own_encoding(&source), None),
                sink: None,
                options,
            };
            Box::new(self.persistent_query(
                format!("CST_{}", source.name),
                plan,
                Some(&source.name),
                text,
            ))
        });

        let message =
            if create.kind == CollectionKind::Stream { "Stream created" } else { "Table created" };
        let prepared = self.prepare(
            Change::Create { source: Box::new(source), query, replace: create.or_replace },
            message,
        )?;
        Ok(Prepared { create_topic, schemas, ..prepared })
    }

    pub(super) fn persistent_query(
        &self,
        prefix: String,
        plan: Plan,
        owner: Option<&str>,
        text: &str,
    ) -> PersistentQuery {
        // The plan has the dialect that applies, and that of a view its time zone. Another query
        // keeps the zone on which it depends as a property, so that an export names it.
        let mut properties = self.properties.clone();
        properties.retain(|name, _| name != Dialect::DEFAULT_PROPERTY && name != TIME_ZONE);
        properties
            .extend(plan.pipeline.time_zone().map(|it| (TIME_ZONE.to_owned(), it.to_owned())));
        PersistentQuery {
            id: format!("{prefix}_{}", self.catalog.started_queries),
            statement: text.to_owned(),
            properties,
            paused: false,
            exactly_once: false,
            topics: Default::default(),
            warnings: Vec::new(),
            owns_topic: false,
            plain_views: Default::default(),
            replacement: None,
            plan,
            owner: owner.map(str::to_owned),
        }
    }

    /// The latest version of the subject of a source's keys or values, if their format needs it.
    fn latest_schema(&self, source: &Collection, part: Part) -> Result<Option<(i32, Schema)>> {
        let spec = source.format(part);
        if !spec.format.uses_registry() || spec.schema_id.is_some() {
            return Ok(None);
        }
        self.host.latest_schema(&format::subject(&source.topic, part))
    }

    /// Completes the key or value definition of a new stream or table: infers the columns if none
    /// are declared, and decides whether a single column is serialized unwrapped. Returns the
    /// schema to register if the subject has none.
    fn resolve_columns_and_format(
        &self,
        source: &mut Collection,
        part: Part,
        with: WithClause<'_>,
        latest: Option<(i32, Schema)>,
        topic_exists: bool,
    ) -> Result<Option<(String, Schema)>> {
        let mut spec = source.format(part).clone();
        let mut fields = source.fields(part);
        let subject = format::subject(&source.topic, part);
        let is_declared = !fields.is_empty();
        let needs_latest = spec.format.uses_registry() && spec.schema_id.is_none();
        let unwrapped = spec.format.has_optional_wrapping()
            && (part == Part::Key || self.unwraps_values(with)?);

        let mut inferred = None;
        match (spec.schema_id, &latest) {
            (Some(_), _) if is_declared => {
                let name = of_part(part, "SCHEMA_ID");
                return Err(with.error(
                    &name,
                    format!("{name} gives the columns of the {part}. Leave out either it or them."),
                ));
            }
            _ if is_declared => {}
            (Some(id), _) => {
                inferred =
                    Some(self.inferred_type(source, &spec, &*self.schema_by_id(&subject, id)?)?)
            }
            (None, Some((id, schema))) => {
                inferred = Some(infer::upper_case(&self.inferred_type(
                    source,
                    &spec,
                    &WriterSchema::new(schema)?,
                )?));
                spec.schema_id = Some(*id);
            }
            (None, None)
                if part == Part::Value
                    && spec.format == Format::Json
                    && topic_exists
                    && !unwrapped =>
            {
                (spec, fields) = self.sample_json(&source.topic)?.unwrap_or((spec, fields));
            }
            (None, None) => {}
        }
        if let Some(ty) = inferred {
            fields = infer::columns(ty, unwrapped, infer::sole_name(part))?;
        }

        if fields.is_empty() && part == Part::Value && (needs_latest || source.columns.is_empty()) {
            let lacks_subject = needs_latest && latest.is_none();
            if lacks_subject
                && topic_exists
                && matches!(self.sample_json(&source.topic), Ok(Some(_)))
            {
                return Err(Error::new(format!(
                    "The records of {} are JSON, and the registry has no subject {subject}. Use \
                     VALUE_FORMAT='JSON', or let the topic's producer write {}.",
                    source.topic,
                    spec.format.name()
                )));
            }

            let reason = if needs_latest && latest.is_some() {
                format!(", and no field in the schema of {subject} has a SQL type")
            } else if needs_latest {
                format!(", and the registry has no subject {subject}")
            } else {
                String::new()
            };
            return Err(Error::new(format!(
                "The statement lists no value columns{reason}. List them after the name."
            )));
        }

        self.wrap(with, part, &mut spec, &fields)?;
        spec.check(&fields)?;
        let derived = if is_declared { format::derive_schema(&spec, &fields)? } else { None };

        if !is_declared {
            let at = if part == Part::Key { 0 } else { source.columns.len() };
            source.columns.splice(at..at, to_columns(fields, part));
        }
        *(if part == Part::Key { &mut source.key_format } else { &mut source.value_format }) = spec;
        Ok(derived
            .filter(|_| needs_latest && latest.is_none() && !source.read_only)
            .map(|schema| (subject, schema)))
    }

    fn sample_json(&self, topic: &str) -> Result<Option<(FormatSpec, Vec<Field>)>> {
        let records = self.topics.sample(topic, SAMPLE_RECORDS)?;
        let inferred =
            infer::from_sample(topic, &records, Part::Value, self.infers_payloads(), self.host)?;
        Ok(inferred.filter(|(spec, _)| spec.format == Format::Json))
    }

    /// Whether inferred columns include the payload's fields of Kafka Connect's JSON envelope.
    pub(super) fn infers_payloads(&self) -> bool {
        let setting = self.properties.get("ksql.source.infer.payload.columns");
        setting.is_none_or(|it| it.eq_ignore_ascii_case("true"))
    }

    pub(super) fn schema_by_id(&self, subject: &str, id: i32) -> Result<Arc<WriterSchema>> {
        let schema = self.host.schema(subject, SchemaId::Id(id))?;
        schema.ok_or_else(|| Error::new(format!("The registry has no schema with the id {id}.")))
    }

    fn inferred_type(
        &self,
        source: &Collection,
        spec: &FormatSpec,
        schema: &WriterSchema,
    ) -> Result<Type> {
        if let Some(warning) = schema.recursion_warning(spec.schema_name.as_deref(), &source.topic)
        {
            self.host.warn(warning);
        }
        self.schema_type(spec, schema)
    }

    pub(super) fn schema_type(&self, spec: &FormatSpec, schema: &WriterSchema) -> Result<Type> {
        if schema.format() != spec.format {
            return Err(Error::new(format!(
                "The schema in the registry is for the format {}, not {}.",
                schema.format().name(),
                spec.format.name()
            )));
        }
        schema.to_type(spec.schema_name.as_deref())
    }

    /// Validates a stream's or table's existing topic against the WITH properties, or returns the
    /// topic to create if it does not exist. `like` is the topic that supplies the defaults.
    pub(super) fn topic_to_create(
        &self,
        source: &Collection,
        with: WithClause<'_>,
        like: Option<TopicInfo>,
    ) -> Result<Option<NewTopic>> {
        let name = &source.topic;
        let partitions = with.number::<i32>("PARTITIONS", 1)?;
        let replicas = with.number::<i16>("REPLICAS", 1)?;
        let is_legal =
            |character: char| character.is_ascii_alphanumeric() || "._-".contains(character);
        if !(1..250).contains(&name.len()) || !name.chars().all(is_legal) {
            return Err(with.error(
                "KAFKA_TOPIC",
                "The name of a topic has 1 to 249 letters, digits, '.', '_' and '-'.",
            ));
        }

        let retention_ms = with.number::<i64>("RETENTION_MS", -1)?;
        if let Some(existing) = self.topics.describe(name)? {
            let sizes = [
                ("PARTITIONS", partitions, existing.partitions),
                ("REPLICAS", replicas.map(i32::from), existing.replicas.into()),
            ];
            return match sizes
                .iter()
                .find(|(_, given, actual)| given.is_some_and(|given| given != *actual))
            {
                Some((property, _, actual)) => Err(with.error(
                    property,
                    format!("The topic {name} exists with {property} = {actual}."),
                )),
                None => Ok(None),
            };
        }

        let Some(partitions) = partitions.or(like.map(|like| like.partitions)) else {
            let names = self.topics.names()?;
            let similar = names.iter().find(|known| !suggestion(name, [known.as_str()]).is_empty());
            let hint =
                similar.map_or(String::new(), |similar| format!(" Did you mean '{similar}'?"));
            return Err(with.error(
                "KAFKA_TOPIC",
                format!("The topic {name} does not exist. Set PARTITIONS to create it.{hint}"),
            ));
        };

        let policy = match (source.kind, source.window) {
            (CollectionKind::Stream, _) => "delete",
            (CollectionKind::Table, None) if retention_ms.is_some() => {
                return Err(with.error(
                    "RETENTION_MS",
                    "A table without windows keeps its rows, so it takes no RETENTION_MS.",
                ));
            }
            (CollectionKind::Table, None) => "compact",
            (CollectionKind::Table, Some(_)) => "compact,delete",
        };
        let mut configs = vec![(
            "cleanup.policy".to_owned(),
            with.text("CLEANUP_POLICY").unwrap_or_else(|| policy.to_owned()),
        )];
        configs.extend(retention_ms.map(|ms| ("retention.ms".to_owned(), ms.to_string())));

        Ok(Some(NewTopic {
            name: name.clone(),
            partitions,
            replicas: replicas.or(like.map(|like| like.replicas)),
            configs,
        }))
    }

    pub(super) fn check_source(&self, source: &Collection) -> Result<()> {
        let keys = source.fields(Part::Key);
        let mut names = BTreeSet::new();
        let mut headers = BTreeSet::new();
        let has_all_headers =
            source.columns.iter().any(|column| column.role == ColumnRole::Headers);
        if source.columns.len() > MAX_COLUMNS {
            return Err(Error::new(format!(
                "A {} can have at most {MAX_COLUMNS} columns.",
                source.kind
            )));
        }

        for Column { name, ty, role } in &source.columns {
            let header = if let ColumnRole::Header(header) = role { Some(header) } else { None };
            let is_header = !matches!(role, ColumnRole::Key | ColumnRole::Value);
            let problem = match role {
                _ if !names.insert(name) => "is there twice. Use an alias",
                _ if is_pseudo_column(name) && *role != ColumnRole::Key => {
                    "has the name of a pseudo column. Use an alias"
                }
                _ if ty.contains(&|ty| *ty == Type::Null) => "has no type. Use CAST(NULL AS type)",
                _ if is_header
                    && (!headers.insert(header) || has_all_headers && header.is_some()) =>
                {
                    "repeats a header of another column"
                }
                ColumnRole::Key if ty.contains(&|ty| matches!(ty, Type::Map(..))) => {
                    "cannot be a key, because a map has no fixed order"
                }
                _ => continue,
            };
            return Err(Error::new(format!("The column {name} {problem}.")));
        }

        if keys.is_empty() && source.kind == CollectionKind::Table {
            return Err(Error::new(
                "A table needs a PRIMARY KEY column, as in (id STRING PRIMARY KEY, …).",
            ));
        } else if keys.is_empty() && source.window.is_some() {
            return Err(Error::new("A windowed stream needs a KEY column."));
        }
        TimestampReader::new(source).map(drop)
    }

    /// Validates CREATE OR REPLACE, which may only append value columns, because the topic keeps
    /// its existing records.
    pub(super) fn check_replacement(&self, create: &Create, new: &Collection) -> Result<()> {
        let old = self.catalog.collection(&new.name).filter(|_| create.or_replace);
        if create.or_replace && (new.read_only || old.is_some_and(|old| old.read_only)) {
            return Err(Error::new("OR REPLACE does not apply to a SOURCE stream or table."));
        }

        let Some(old) = old else { return Ok(()) };
        let formats = |source: &Collection| {
            [&source.key_format, &source.value_format]
                .map(|it| (it.format, it.unwrapped, it.delimiter))
        };
        let changes = [
            ("kind", old.kind != new.kind),
            ("topic", old.topic != new.topic),
            ("format", formats(old) != formats(new)),
            ("window", old.window != new.window),
            ("TIMESTAMP", old.timestamp != new.timestamp),
            ("key columns", old.fields(Part::Key) != new.fields(Part::Key)),
            (
                "existing value columns",
                !new.fields(Part::Value).starts_with(&old.fields(Part::Value)),
            ),
            (
                "query into none",
                create.query.is_none() && self.catalog.materializer(&old.name).is_some(),
            ),
        ];

        match changes.iter().find(|(_, is_changed)| *is_changed) {
            Some((what, _)) => {
                let refusal = format!("OR REPLACE cannot change the {what} of {}.", old.name);
                Err(with_rebuild_steps(Error::new(refusal), self.catalog, &old.name))
            }
            None => Ok(()),
        }
    }

    pub(super) fn alter(
        &self,
        kind: CollectionKind,
        name: &Name,
        added: &[ColumnDefinition],
    ) -> Result<Prepared> {
        let mut source = self.collection_of_kind(kind, name)?.clone();
        if source.read_only || self.catalog.materializer(&source.name).is_some() {
            return Err(Error::at(
                name.position,
                "ALTER does not apply to what was created with SOURCE or AS SELECT.",
            ));
        } else if source.value_format.unwrapped {
            return Err(Error::at(
                name.position,
                "The value is one unwrapped column, so it cannot have more.",
            ));
        }
        source.columns.extend(declared(added)?);
        source.value_format.schema_id = None;
        source.value_format.check(&source.fields(Part::Value))?;
        self.check_source(&source)?;
        let message = format!("Altered the {kind} {}", source.name);
        self.prepare(
            Change::Create { source: Box::new(source), query: None, replace: true },
            message,
        )
    }
}
