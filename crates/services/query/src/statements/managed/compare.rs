//! Compares CREATE SOURCE and CREATE SINK with the catalog and with Connect, for `headwater apply`.
//! An unchanged one needs no connection to its database.

use headwater_host::platform::connect::{ConnectorStatus, RunState};
use headwater_host::platform::provisioning::{Plan, TableColumns};
use headwater_host::{AclOperation, Resource};
use headwater_sql::ast::{
    AllTables, ConnectorKind, DatabaseUrl, Manage, ManageAction, Statement, TableMapping,
};
use headwater_sql::{ConnectorPhase, SinkGroup, SourceOrSink};

use super::connect::{Address, Connector, Settings, missing_connector};
use super::{canonical_url, columns, find, group, require_ready};
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::server::Call;
use crate::statements::Execution;
use crate::statements::definition::{Difference, DryRun};

/// Whether a table of the catalog, which has the database's spelling, is the declared one.
fn is_declared_as(known: &TableMapping, declared: &TableMapping) -> bool {
    let equals = |left: &str, right: &str| left.to_lowercase() == right.to_lowercase();
    let has_schema = |schema: &String| known.schema.as_ref().is_some_and(|it| equals(it, schema));

    equals(&known.table, &declared.table) && declared.schema.as_ref().is_none_or(has_schema)
}

/// The settings with a connector's URL and password.
fn connection(settings: &Settings) -> [Option<&String>; 2] {
    [
        ["headwater.database.url", "connection.url", "iceberg.url"],
        ["database.password", "connection.password", "iceberg.password"],
    ]
    .map(|names| names.iter().find_map(|name| settings.get(*name)))
}

/// Whether the settings show that they were made from this URL. Connect also knows other spellings.
fn has_url(settings: &Settings, url: &str) -> bool {
    match connection(settings) {
        [Some(stored), None] => stored == url,
        [Some(stored), Some(password)] => {
            let encoded = headwater_service_client::percent_encode(password).to_string();
            let with = |password: &str| stored.replacen('@', &format!(":{password}@"), 1);
            stored.contains('@')
                && (url == with(&encoded) || url == with(password) && !password.contains('%'))
        }
        [None, _] => false,
    }
}

/// The address, with the parameters if it is a lake's. Those of a database can have credentials.
fn without_credentials(SourceOrSink { database, .. }: &SourceOrSink, stored: &Settings) -> String {
    match stored.get("iceberg.url").and_then(|url| url.split_once('?')) {
        Some((_, parameters)) => format!("{database}?{parameters}"),
        None => database.clone(),
    }
}

/// The URL that an export gives a sink.
pub(in crate::statements) async fn exported_url(
    call: &Call,
    sink: &SourceOrSink,
) -> Result<String> {
    let stored = match columns::is_iceberg(&sink.database) {
        true => Connector { call, managed: sink }.settings().await?,
        false => Settings::new(),
    };
    Ok(without_credentials(sink, &stored))
}

/// The ALTER statements for these changes, each of which has its words in the plan.
fn alteration(manage: &Manage, changes: Vec<(String, ManageAction)>) -> Difference {
    let (words, actions): (Vec<_>, Vec<_>) = changes.into_iter().unzip();
    let alter = |action| Statement::Manage(Manage { action, ..manage.clone() });
    Difference::Change {
        summary: format!("change {} {}: {}", manage.kind, manage.name.text, words.join(", ")),
        statements: actions.into_iter().map(alter).collect(),
        is_unchecked: false,
    }
}

/// The tables that `own` excludes, and `other` does not.
fn left_out(own: &AllTables, other: &AllTables) -> Vec<TableMapping> {
    let tables = own.excluded.iter().cloned().map(|(schema, table)| TableMapping {
        schema,
        sql_name: table.clone(),
        table,
        columns: Vec::new(),
    });
    tables.filter(|it| !is_excluded(other, it)).collect()
}

pub(in crate::statements) fn is_excluded(all: &AllTables, table: &TableMapping) -> bool {
    all.excludes(table.schema.as_deref().unwrap_or_default(), &table.table)
}

fn names(tables: &[TableMapping]) -> String {
    Vec::from_iter(tables.iter().map(TableMapping::qualified_table)).join(", ")
}

/// Refuses a declaration by which a source would capture other tables, now or later. No statement
/// changes FOR ALL TABLES, and an excluded table need not exist, so ADD TABLES could fail.
fn require_same_selection(source: &SourceOrSink, declared: Option<&AllTables>) -> Result<()> {
    let name = &source.name;
    let problem = match (&source.all_tables, declared) {
        (None, None) => return Ok(()),
        (None, Some(_)) => "has a list of tables. Declare that list, or DROP it first".to_owned(),
        (Some(_), None) => {
            "also captures each new table. Declare it FOR ALL TABLES, or DROP it first".to_owned()
        }
        (Some(own), Some(declared)) => {
            let mut unwanted = left_out(declared, own);
            let still_captured = source.tables.iter().filter(|it| is_excluded(own, it));
            unwanted.extend(still_captured.filter(|it| is_excluded(declared, it)).cloned());

            // ADD TABLES takes precedence over an exclusion without a schema.
            let mut lacking = left_out(own, declared);
            lacking.retain(|table| !source.tables.iter().any(|it| is_declared_as(it, table)));

            match (&unwanted[..], &lacking[..]) {
                ([], []) => return Ok(()),
                ([], tables) => format!(
                    "leaves out {}. Declare that in EXCEPT, or run ALTER SOURCE {name} ADD TABLES",
                    names(tables)
                ),
                (tables, _) => format!(
                    "does not leave out {}. Run ALTER SOURCE {name} DROP TABLES, and declare EXCEPT \
                     as in `headwater apply --export`, or DROP the source first",
                    names(tables)
                ),
            }
        }
    };
    Err(Failure::statement(format!("The source {name} {problem}.")))
}

impl Execution<'_> {
    pub(in crate::statements) async fn compare_managed(
        &self,
        run: &mut DryRun<'_>,
        manage: &Manage,
    ) -> Result<Difference> {
        self.call.caller.require(AclOperation::Alter, Resource::Cluster).await?;

        if let Some((new, url)) = group::declared(manage) {
            return self.compare_group(run, manage, &new, url).await;
        } else if run.state.catalog.sink_group(&manage.name.text).is_some() {
            let name = &manage.name.text;
            return Err(Failure::statement(format!(
                "The sink {name} writes a whole source. DROP it first."
            )));
        }

        let listed = self.tables_of_all(run, manage).await?;
        let (url, tables) = match &manage.action {
            ManageAction::CreateSource { url, all_tables: Some(_), .. } => (url, &listed[..]),
            ManageAction::CreateSource { url, tables, .. } => (url, &tables[..]),
            ManageAction::CreateSink { url, table, .. } => (url, std::slice::from_ref(table)),
            _ => return Err(Failure::statement("This statement cannot be compared.")),
        };
        if manage.kind == ConnectorKind::Source {
            let new = tables.iter().filter(|it| run.catalog.collection(&it.sql_name).is_none());
            run.unknown.extend(Vec::from_iter(new.map(|it| it.sql_name.clone())));
            tables.iter().try_for_each(|table| run.declare("relation", &table.sql_name))?;
        }

        let state = run.state;
        let known = state.catalog.connector(&manage.name.text);
        match known.map(|_| find(state, manage.kind, &manage.name)).transpose()? {
            Some(known) if known.phase != ConnectorPhase::Creating => {
                self.compare_existing(run, manage, known, (url, tables)).await
            }
            // The statement also completes an interrupted creation.
            _ => self.check_new(run, manage, url, tables).await,
        }
    }

    async fn compare_group(
        &self,
        run: &DryRun<'_>,
        manage: &Manage,
        new: &SinkGroup,
        url: &DatabaseUrl,
    ) -> Result<Difference> {
        let (state, name) = (run.state, &new.name);
        let known = state.catalog.sink_group(name);
        known.map_or(Ok(()), |known| group::require_same_group(known, new))?;

        let is_ready = known.is_some_and(|it| it.phase == ConnectorPhase::Ready);
        let Some(model) = group::model(state, name).filter(|_| is_ready) else {
            // An earlier statement of the same files may create the source.
            let is_unchecked = state.catalog.connector(&new.source).is_none();
            if !is_unchecked {
                self.plan_members(state, known.unwrap_or(new), url).await?;
            }
            let summary = format!("create sink {name}");
            return Ok(Difference::change(summary, self.statement.clone(), is_unchecked));
        };

        self.require_adopted(model).await?;
        let members = state.catalog.members_of(name);
        let mut changes = Vec::new();
        for member in &members {
            if member.phase == ConnectorPhase::Ready && self.has_other_url(run, member, url).await?
            {
                changes.push(("set its URL".to_owned(), ManageAction::SetUrl(url.clone())));
                break;
            }
        }

        let left_out = known.iter().flat_map(|it| left_out(&it.tables, &new.tables));
        let left_out = Vec::from_iter(left_out);
        if !left_out.is_empty() {
            let words = format!("add the tables {}", names(&left_out));
            changes.push((words, ManageAction::AddTables(left_out)));
        }
        if !changes.is_empty() {
            return Ok(alteration(manage, changes));
        }

        for member in members {
            if let failed @ Difference::Failed(_) = self.report_failure(member).await? {
                return Ok(failed);
            }
        }
        let reasons = lock(&self.call.server.unwritten_tables).get(name).map(|it| it.join(" "));
        Ok(reasons.filter(|it| !it.is_empty()).map_or(Difference::None, Difference::Failed))
    }

    /// The tables that FOR ALL TABLES would give a new source. An existing one adds its own.
    async fn tables_of_all(&self, run: &DryRun<'_>, manage: &Manage) -> Result<Vec<TableMapping>> {
        let ManageAction::CreateSource { url, all_tables, .. } = &manage.action else {
            return Ok(Vec::new());
        };

        match (run.state.catalog.connector(&manage.name.text), all_tables) {
            (Some(known), _) if known.phase != ConnectorPhase::Creating => {
                find(run.state, manage.kind, &manage.name)?;
                require_same_selection(known, all_tables.as_ref()).map(|()| Vec::new())
            }
            (_, None) => Ok(Vec::new()),
            (_, Some(all)) => {
                let draft = self.draft(run.state, manage.kind, &manage.name).await?;
                let source = SourceOrSink { all_tables: Some(all.clone()), ..draft };
                self.first_tables(run.state, &source, url).await
            }
        }
    }

    async fn check_new(
        &self,
        run: &mut DryRun<'_>,
        Manage { kind, name, action }: &Manage,
        url: &DatabaseUrl,
        tables: &[TableMapping],
    ) -> Result<Difference> {
        let mut draft = self.draft(run.state, *kind, name).await?;
        draft.keeps_history = keeps_history(action);
        let mut is_unchecked = false;

        if *kind == ConnectorKind::Source {
            run.unknown.extend(tables.iter().map(|table| table.sql_name.clone()));
            self.check_tables(&draft, Some(url), tables).await?;
        } else {
            is_unchecked = run.is_unknown(&tables[0].sql_name);

            if !is_unchecked {
                let catalog = &run.catalog;
                let input = catalog.require(&tables[0].sql_name)?;
                columns::require_rows(input, url.expose())?;
                let rows = columns::rows(catalog, input, None)?;
                draft.tables =
                    vec![TableMapping { sql_name: input.name.clone(), ..tables[0].clone() }];
                self.plan_new_sink(run.state, &mut draft, Address::Url(url), (&input.topic, rows))
                    .await?;
            }
        }

        let summary = format!("create {kind} {}", name.text);
        Ok(Difference::change(summary, self.statement.clone(), is_unchecked))
    }

    /// Has Connect check that the database can capture these tables.
    async fn check_tables(
        &self,
        source: &SourceOrSink,
        url: Option<&DatabaseUrl>,
        tables: &[TableMapping],
    ) -> Result<Plan> {
        let columns = tables
            .iter()
            .map(|table| TableColumns { listed: table.columns.clone(), ..TableColumns::default() });
        self.connector(source).plan_source(url, tables, columns.collect()).await
    }

    async fn compare_existing(
        &self,
        run: &mut DryRun<'_>,
        manage: &Manage,
        known: &SourceOrSink,
        (url, tables): (&DatabaseUrl, &[TableMapping]),
    ) -> Result<Difference> {
        self.require_adopted(known).await?;
        let mut changes = Vec::new();

        let has_new_url = self.has_other_url(run, known, url).await?;
        if has_new_url {
            changes.push(("set its URL".to_owned(), ManageAction::SetUrl(url.clone())));
        }

        let added = match known.kind {
            ConnectorKind::Source => added_tables(known, tables)?,
            ConnectorKind::Sink => {
                require_same_table(known, &tables[0], keeps_history(&manage.action))
                    .map(|()| Vec::new())?
            }
        };
        if !added.is_empty() {
            self.check_tables(known, has_new_url.then_some(url), &added).await?;
            let names = Vec::from_iter(added.iter().map(|table| table.sql_name.clone()));
            changes.push((
                format!("add the tables {}", names.join(", ")),
                ManageAction::AddTables(added),
            ));
            run.unknown.extend(names);
        }

        if changes.is_empty() {
            return self.report_failure(known).await;
        }
        Ok(alteration(manage, changes))
    }

    async fn report_failure(&self, known: &SourceOrSink) -> Result<Difference> {
        let status: ConnectorStatus =
            self.connector(known).get("/status").await?.unwrap_or_default();

        Ok(status.first_in(RunState::Failed).map_or(Difference::None, |failed| {
            let cause = Vec::from_iter(failed.causes()).join(" ");
            Difference::Failed(format!("The {} {} has failed: {cause}", known.kind, known.name))
        }))
    }

    /// Whether the connector needs ALTER … SET URL. Fails if it could not continue there.
    async fn has_other_url(
        &self,
        run: &DryRun<'_>,
        known: &SourceOrSink,
        url: &DatabaseUrl,
    ) -> Result<bool> {
        let connector = self.connector(known);
        let stored: Option<Settings> = connector.get("/config").await?;
        let stored = stored.ok_or_else(|| Failure::statement(missing_connector(known)))?;

        // An exported URL says nothing about the credentials.
        let (text, exported) = (url.expose().trim(), without_credentials(known, &stored));
        if canonical_url(text) == canonical_url(&exported) || has_url(&stored, text) {
            return Ok(false);
        } else if text == known.database {
            return Err(Failure::statement(format!(
                "The sink {0} has the URL {exported}. Declare those parameters, or remove them with \
                 ALTER SINK {0} SET URL.",
                known.name
            )));
        }

        let plan = match known.kind {
            ConnectorKind::Source => self.check_tables(known, Some(url), &[]).await?,
            ConnectorKind::Sink => {
                let input = run.catalog.require(&known.tables[0].sql_name)?;
                let rows = columns::rows(&run.catalog, input, None)?;
                connector.plan_sink(Address::Url(url), &input.topic, rows).await?
            }
        };
        if canonical_url(&plan.database) != canonical_url(&known.database) && !plan.can_continue {
            let SourceOrSink { kind, name, .. } = known;
            return Err(Failure::statement(format!(
                "The {kind} {name} cannot continue at {}. {} To begin again there, DROP it first.",
                plan.database,
                plan.address_problem.unwrap_or_default()
            )));
        }
        Ok(connection(&plan.config) != connection(&stored))
    }
}

/// The tables for ADD TABLES: new ones, those with another column list, and those of an interrupted
/// statement. A table that is no longer listed stays.
fn added_tables(source: &SourceOrSink, declared: &[TableMapping]) -> Result<Vec<TableMapping>> {
    let mut added = match &source.phase {
        ConnectorPhase::Adding(unfinished) => unfinished.clone(),
        _ => require_ready(source).map(|()| Vec::new())?,
    };

    for table in declared {
        let name = &table.sql_name;
        let problem = match source.table(name) {
            Some(known) if !is_declared_as(known, table) => {
                format!("is {} in the database", known.qualified_table())
            }
            Some(known) if known.columns == table.columns => continue,
            Some(_) if table.columns.is_empty() => "has a column list".to_owned(),
            _ => {
                added.retain(|it| it.sql_name != *name);
                added.push(table.clone());
                continue;
            }
        };

        return Err(Failure::statement(format!(
            "The table {name} {problem}. Keep that, or first run ALTER SOURCE {} DROP TABLES \
             ({name}).",
            source.name
        )));
    }
    Ok(added)
}

fn keeps_history(action: &ManageAction) -> bool {
    matches!(action, ManageAction::CreateSink { keeps_history: true, .. })
}

fn require_same_table(
    sink: &SourceOrSink,
    declared: &TableMapping,
    is_history: bool,
) -> Result<()> {
    require_ready(sink)?;

    let known = &sink.tables[0];
    let has_input = declared.sql_name == known.sql_name && sink.keeps_history == is_history;
    if has_input && (&known.schema, &known.table) == (&declared.schema, &declared.table) {
        return Ok(());
    }
    Err(Failure::statement(format!(
        "The sink {} writes {}{} into {}. Keep that, or DROP it first.",
        sink.name,
        if sink.keeps_history { "the history of " } else { "" },
        known.sql_name,
        known.qualified_table()
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_recognized_with_its_password() {
        let settings = Settings::from([
            ("headwater.database.url".to_owned(), "postgresql://ann@db/shop".to_owned()),
            ("database.password".to_owned(), "a/b".to_owned()),
        ]);

        assert!(has_url(&settings, "postgresql://ann:a%2Fb@db/shop"));
        for other in ["ann:other@db/shop", "ann@db/shop", "bob:a%2Fb@db/shop", "ann:a%2Fb@db/x"] {
            assert!(!has_url(&settings, &format!("postgresql://{other}")), "{other}");
        }
    }
}
