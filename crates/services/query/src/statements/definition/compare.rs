//! Compares one statement with the catalog, and applies it to the copy of a dry run.

use headwater_host::AclOperation;
use headwater_sql::ast::{
    Create, CreateFunction, CreateIndex, Name, ObjectStatement, Properties, Query, Statement,
    Subject,
};
use headwater_sql::{Collection, Index, PersistentQuery, Planned, Planner, Type, parse};

use super::{Difference, DryRun, is_fixed};
use crate::failure::{Failure, Result};
use crate::persistent::{admission, views};
use crate::properties::{self, OFFSET_RESET, STREAMS};
use crate::statements::{Execution, visible_statement};
use crate::topics::topic_settings::TopicSettings;

const NOT_REPEATABLE: &str = "Only statements that can be repeated belong here: CREATE, COMMENT, \
                              INSERT … SELECT, SET and DEFINE. Run others once, with `headwater sql`.";

/// The properties of WITH that apply only when the statement creates its topic.
const TOPIC_PROPERTIES: [(&str, &str); 2] =
    [("RETENTION_MS", "retention.ms"), ("CLEANUP_POLICY", "cleanup.policy")];

fn property(properties: &Properties, name: &str) -> Option<String> {
    properties.iter().find(|(key, _)| key.text == name).map(|(_, value)| value.text())
}

fn describe(create: &Create) -> String {
    match create.view {
        Some(_) => format!("view {}", create.name.text),
        None => format!("{} {}", create.kind, create.name.text),
    }
}

impl DryRun<'_> {
    /// Whether a name may mean a relation that an earlier statement would create. The parser has not
    /// found that relation, so the name's key can differ from the relation's in its schema and case.
    pub(in crate::statements) fn is_unknown(&self, key: &str) -> bool {
        let identifier = |key: &str| key.rsplit('.').next().unwrap_or(key).to_uppercase();
        let is_similar = |unknown: &String| identifier(unknown) == identifier(key);
        self.unknown.contains(key)
            || self.catalog.collection(key).is_none() && self.unknown.iter().any(is_similar)
    }
}

impl Execution<'_> {
    pub(super) async fn compare(&self, run: &mut DryRun<'_>) -> Result<Difference> {
        // Authorization comes before planning, because the planner's errors reveal columns.
        for name in self.statement.relations() {
            if let Some(source) = run.catalog.collection(&name.text) {
                self.call.require(AclOperation::Describe, &source.topic).await?;
            }
        }

        match self.statement {
            Statement::Create(create) => {
                run.declare("relation", &create.name.text)?;
                let outcome = self.compare_create(run, create).await;

                // The readers of a blocked statement would only repeat its error.
                if matches!(outcome, Err(_) | Ok(Difference::Change { is_unchecked: true, .. })) {
                    run.unknown.insert(create.name.text.clone());
                }
                outcome
            }
            Statement::InsertSelect { target, properties, query } => {
                self.compare_insert(run, target, properties, query).await
            }
            Statement::CreateType { name, ty, .. } => self.compare_type(run, name, ty).await,
            Statement::CreateIndex(create) => self.compare_index(run, create).await,
            Statement::CreateFunction(create) => self.compare_function(run, create).await,
            Statement::Object(object) => self.compare_object(run, object).await,
            Statement::Manage(manage) if manage.action.verb() == "CREATE" => {
                run.declare("connector", &manage.name.text)?;
                Box::pin(self.compare_managed(run, manage)).await
            }
            Statement::CreateConnector { .. } => {
                Err(Failure::statement("Declare a connector in a file of its own, not in SQL."))
            }
            _ => Err(Failure::statement(NOT_REPEATABLE)),
        }
    }

    fn with_planner<T>(&self, run: &DryRun<'_>, work: impl FnOnce(Planner<'_>) -> T) -> T {
        let properties = properties::stored(self.call.server.context.settings(), &self.properties);
        let host = self.host.as_host();
        let planner = Planner {
            catalog: &run.catalog,
            topics: &run.topics,
            host: &host,
            properties: &properties,
        };
        tokio::task::block_in_place(|| work(planner))
    }

    /// Plans a statement, checks the caller's rights, and applies it to the copy of the catalog.
    /// Returns whether it changes anything.
    async fn rehearse(&self, run: &mut DryRun<'_>, statement: &Statement) -> Result<bool> {
        let planned = self.with_planner(run, |planner| planner.plan(statement, self.text))?;
        let Planned::Command(mut prepared) = planned else { return Ok(false) };
        views::inherit_topic(&self.call.server, &run.catalog, &mut prepared).await?;

        self.authorize_name(run.state, &prepared.command).await?;
        if prepared.command.query().is_some() {
            for topic in &prepared.reads {
                self.call.require(AclOperation::Read, topic).await?;
            }
            for topic in &prepared.writes {
                self.call.require(AclOperation::Write, topic).await?;
            }
        }

        views::check_planned(&self.call.server, &prepared).await?;
        if let Some(query) = prepared.command.query() {
            Box::pin(admission::check(&self.call.server, run.state, query)).await?;
        }

        run.catalog.apply(&prepared.command)?;
        run.catalog.complete_replacements()?;
        prepared.create_topic.iter().for_each(|topic| run.topics.create(topic));
        run.subjects.extend(prepared.schemas.into_iter().map(|(subject, _)| subject));
        Ok(true)
    }

    fn reads_unknown(&self, run: &DryRun<'_>) -> bool {
        let is_unknown = |name: &&Name| run.is_unknown(&name.text);

        // The parser knows only the functions of the catalog, so a call is found by its name.
        let text = self.text.to_uppercase();
        self.statement.relations().iter().any(is_unknown)
            || run.unknown_functions.iter().any(|name| text.contains(&name.to_uppercase()))
    }

    /// Without the property, an INSERT would be accepted only while its input has no records.
    fn require_offset_reset(&self) -> Result<()> {
        match self.properties.contains_key(OFFSET_RESET) {
            true => Ok(()),
            false => Err(Failure::statement(
                "Say where the query starts: SET 'auto.offset.reset' = 'earliest', or 'latest'.",
            )),
        }
    }

    /// Whether a query runs with the properties that the session has set.
    fn has_session_properties(&self, query: &PersistentQuery) -> bool {
        let is_used_at_run_time = |name: &str| {
            name != OFFSET_RESET
                && !is_fixed(query, name)
                && (name.starts_with(STREAMS) || name.starts_with("ksql.errors."))
        };
        let mut set = self.properties.iter().filter(|(name, _)| is_used_at_run_time(name));
        set.all(|(name, value)| query.properties.get(name) == Some(value))
    }

    async fn compare_create(&self, run: &mut DryRun<'_>, create: &Create) -> Result<Difference> {
        let awaits_schema = |topic: String| {
            let lists_values =
                create.columns.iter().any(|it| it.role == headwater_sql::ColumnRole::Value);
            !lists_values && run.subjects.contains(&format!("{topic}-value"))
                || create.columns.is_empty() && run.subjects.contains(&format!("{topic}-key"))
        };
        let is_declaration = create.query.is_none() && create.view.is_none();
        let is_unchecked = self.reads_unknown(run)
            || is_declaration
                && property(&create.properties, "KAFKA_TOPIC").is_some_and(awaits_schema);

        let old = run.catalog.collection(&create.name.text).cloned();
        if let Some(old) = &old
            && self.is_unchanged(run, old, create, is_unchecked).await?
        {
            return self.await_replacement(run, old);
        }

        let statement = Statement::Create(Create { or_replace: old.is_some(), ..create.plain() });
        if !is_unchecked {
            self.rehearse(run, &statement).await?;
        }
        let verb = if old.is_some() { "replace" } else { "create" };
        Ok(Difference::change(format!("{verb} {}", describe(create)), statement, is_unchecked))
    }

    async fn is_unchanged(
        &self,
        run: &DryRun<'_>,
        old: &Collection,
        create: &Create,
        is_unchecked: bool,
    ) -> Result<bool> {
        let name = &old.name;
        self.call.require(AclOperation::Describe, &old.topic).await?;
        if let Some(source) = run.catalog.capturer(name) {
            let source = &source.name;
            return Err(Failure::statement(format!("{name} is a table of the source {source}.")));
        }
        if visible_statement(self.call, run.state, old).await?.is_empty() {
            let message = format!("{name} reads a topic that you may not describe.");
            return Err(Failure::statement(message));
        }

        let stored = run.catalog.stored_statement(old);
        self.require_topic_properties(old, create, stored.as_ref()).await?;

        let query = run.catalog.materializer(name).filter(|_| !old.read_only);
        if query.is_some_and(|query| !self.has_session_properties(query)) {
            return Ok(false);
        }
        if query.is_none() && create.query.is_some() {
            return Err(Failure::statement(format!(
                "{name} has no query: it was terminated, or {name} was created without one. Run \
                 CREATE OR REPLACE with `headwater sql`, after you have chosen where it starts."
            )));
        }

        match is_unchecked {
            true => Ok(stored == Some(create.plain())),
            false => Ok(self.with_planner(run, |planner| planner.is_defined_by(old, create))?),
        }
    }

    /// Refuses a changed property that the existing topic would not get.
    async fn require_topic_properties(
        &self,
        old: &Collection,
        create: &Create,
        stored: Option<&Create>,
    ) -> Result<()> {
        for (name, setting) in TOPIC_PROPERTIES {
            let Some(value) = property(&create.properties, name) else { continue };
            if stored.and_then(|it| property(&it.properties, name)).as_ref() == Some(&value) {
                continue;
            }

            let topic = &old.topic;
            let settings = TopicSettings::read(&self.call.server, topic).await?.unwrap_or_default();
            if settings.get(setting) != value.replace(' ', "") {
                return Err(Failure::statement(format!(
                    "{name} applies only to a new topic. First set {setting}={value} on {topic}."
                )));
            }
        }
        Ok(())
    }

    /// The difference of a view whose latest definition is the declared one.
    fn await_replacement(&self, run: &DryRun<'_>, view: &Collection) -> Result<Difference> {
        let name = &view.name;
        let Some(next) = run.state.catalog.next_query(name) else { return Ok(Difference::None) };

        let id = &next.id;
        let instance = self.call.server.persistent.get(&run.state.application(id));
        match instance.filter(|it| it.is_error_permanent).and_then(|it| it.error) {
            Some(error) => Err(Failure::statement(format!(
                "The replacement of {name} has failed, and TERMINATE {id} cancels it: {error}"
            ))),
            None if next.paused => Err(Failure::statement(format!(
                "The replacement of {name} is paused. Run RESUME {id}."
            ))),
            None => Ok(Difference::Replacing(format!("wait for the replacement of view {name}"))),
        }
    }

    async fn compare_insert(
        &self,
        run: &mut DryRun<'_>,
        target: &Name,
        properties: &Properties,
        select: &Query,
    ) -> Result<Difference> {
        self.require_offset_reset()?;
        let id = property(properties, "QUERY_ID").map(|id| id.to_uppercase());
        if let Some(id) = &id {
            run.declare("query", id)?;
        }

        let equal = self.with_planner(run, |it| it.find_insert(target, select).cloned());
        let named = id.as_ref().and_then(|id| run.catalog.query(id));
        match named.or(equal.as_ref()) {
            Some(query) if Some(query) == equal.as_ref() && self.has_session_properties(query) => {
                return Ok(Difference::None);
            }
            Some(PersistentQuery { id, .. }) => {
                return Err(Failure::statement(format!(
                    "The query {id} differs, and INSERT cannot be replaced. TERMINATE it first."
                )));
            }
            None => {}
        }

        // Without a name, a changed statement would start a second query beside the first.
        let Some(id) = id else {
            let message = "Name the query: INSERT INTO … WITH (QUERY_ID = '…') SELECT ….";
            return Err(Failure::statement(message));
        };
        let is_unchecked = self.reads_unknown(run);
        if !is_unchecked {
            self.rehearse(run, self.statement).await?;
        }
        let summary = format!("create query {id}, which inserts into {}", target.text);
        Ok(Difference::change(summary, self.statement.clone(), is_unchecked))
    }

    async fn compare_type(
        &self,
        run: &mut DryRun<'_>,
        name: &Name,
        ty: &Type,
    ) -> Result<Difference> {
        let name = &name.text;
        run.declare("type", name)?;

        let is_equal = run.catalog.types().find(|(known, _)| known == name).map(|(_, it)| it == ty);
        match is_equal {
            Some(true) => Ok(Difference::None),
            Some(false) => Err(Failure::statement(format!(
                "The type {name} differs, and cannot be replaced. Run DROP TYPE first."
            ))),
            None => {
                self.rehearse(run, self.statement).await?;
                Ok(Difference::change(format!("create type {name}"), self.statement.clone(), false))
            }
        }
    }

    /// The planner finds out whether a schema, a plain view or a comment differs.
    async fn compare_object(
        &self,
        run: &mut DryRun<'_>,
        object: &ObjectStatement,
    ) -> Result<Difference> {
        let (mut object, (_, kind, name)) = (object.clone(), object.summary());
        let (summary, is_unchecked) = match &mut object {
            ObjectStatement::CreateSchema { if_not_exists, .. } => {
                *if_not_exists = true;
                (format!("create schema {name}"), false)
            }
            ObjectStatement::CreateView { or_replace, .. } => {
                run.declare("relation", &name)?;
                *or_replace = run.catalog.has_relation(&name);
                let verb = if *or_replace { "replace" } else { "create" };
                (format!("{verb} view {name}"), self.reads_unknown(run))
            }
            ObjectStatement::Comment { subject, .. } => {
                let column = if let Subject::Column(_, it) = subject {
                    format!(".{it}")
                } else {
                    String::new()
                };
                run.declare(kind, &format!("The comment on {name}{column}"))?;
                let is_unknown = subject.relation().is_some_and(|key| run.is_unknown(key));
                (format!("comment on {} {name}", kind.to_lowercase()), is_unknown)
            }
            _ => return Err(Failure::statement(NOT_REPEATABLE)),
        };

        let changed = object.changed_relation().map(|key| run.catalog.collections_behind(key));
        for source in changed.unwrap_or_default() {
            self.call.require(AclOperation::Describe, &source.topic).await?;
        }
        let is_view = matches!(object, ObjectStatement::CreateView { .. });
        let statement = Statement::from(object);
        if is_unchecked {
            run.unknown.extend(is_view.then_some(name));
        } else if !self.rehearse(run, &statement).await? {
            return Ok(Difference::None);
        }
        Ok(Difference::change(summary, statement, is_unchecked))
    }

    async fn compare_function(
        &self,
        run: &mut DryRun<'_>,
        create: &CreateFunction,
    ) -> Result<Difference> {
        let name = &create.name.text;
        run.declare("function", name)?;

        let old = run.catalog.function(name).map(|old| parse(&old.statement, &run.catalog));
        let with_replace = |function: &CreateFunction, or_replace| {
            let mut function = Box::new(function.clone());
            function.or_replace = or_replace;
            Statement::CreateFunction(function)
        };
        let statement = with_replace(create, old.is_some());
        if matches!(&old, Some(Ok(Statement::CreateFunction(old))) if with_replace(old, true) == statement)
        {
            return Ok(Difference::None);
        }

        let is_unchecked = self.reads_unknown(run);
        match is_unchecked {
            true => drop(run.unknown_functions.insert(name.clone())),
            false => _ = self.rehearse(run, &statement).await?,
        }
        let verb = if old.is_some() { "replace" } else { "create" };
        Ok(Difference::change(format!("{verb} function {name}"), statement, is_unchecked))
    }

    async fn compare_index(
        &self,
        run: &mut DryRun<'_>,
        create: &CreateIndex,
    ) -> Result<Difference> {
        let view = &create.view.text;
        if let Some(source) = run.catalog.collection(view) {
            self.call.require(AclOperation::Describe, &source.topic).await?;
        }

        let is_equal = |index: &Index| {
            let columns = index.columns.iter().map(|it| (&it.name, &it.direction));
            (&index.view, index.is_unique) == (view, create.is_unique)
                && columns.eq(create.columns.iter().map(|(name, it)| (&name.text, it)))
        };
        let existing = match &create.name {
            Some(name) => {
                run.declare("index", &name.text)?;
                run.catalog.index(&name.text)
            }
            None => run.catalog.indexes().find(|index| is_equal(index)),
        };
        match existing {
            Some(index) if is_equal(index) => return Ok(Difference::None),
            Some(Index { name, .. }) => {
                let message = format!("The index {name} differs. Run DROP INDEX first.");
                return Err(Failure::statement(message));
            }
            None => {}
        }

        let summary = format!("create an index of view {view}");
        if run.unknown.contains(view) {
            return Ok(Difference::change(summary, self.statement.clone(), true));
        }

        // With its name fixed, two simultaneous runs cannot both create the index.
        let index = self.with_planner(run, |planner| planner.plan_index(create))?;
        let name = Name { text: index.name.clone(), position: create.view.position };
        run.catalog.create_index(index)?;
        let named = CreateIndex { name: Some(name), ..create.clone() };
        Ok(Difference::change(summary, Statement::CreateIndex(named), false))
    }
}
