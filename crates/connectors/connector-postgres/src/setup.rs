//! Creates or repairs the PostgreSQL publication and sets the tables' replica identities, without
//! causing statements of the database's other clients to fail.

use std::collections::BTreeSet;

use headwater_change_events::{LOCK_BACKOFF, list};
use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::Context;
use headwater_connector_api::routing::makes_events_of_rows;
use tracing::info;

use crate::catalog::{Catalog, TableEntry};
use crate::publication::{CREATED_BY_CONNECTOR, Member, Publication};
use crate::settings::{PublicationMode, ReplicaIdentity, Settings};
use crate::wire::{NO_WAIT, identifier, literal};

/// The database's current tables and publication.
pub struct Setup<'a> {
    pub settings: &'a Settings,
    pub tables: Vec<TableEntry>,
    pub publication: Option<Publication>,
    pub major_version: u32,
    /// The OIDs of tables that appeared after the connector's first start and have never been
    /// replicated. These tables do not make the task fail.
    pub new_tables: BTreeSet<u32>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SetupPhase {
    Start,
    /// A running task's periodic check of the publication. It removes no table from the
    /// publication, and alters only the tables that it adds.
    Interval,
}

pub struct Plan {
    statements: Vec<String>,
    /// Statements with the same effect, each of which locks at most one table.
    steps: Vec<String>,
    /// How many of the last steps add a table to an existing publication.
    addition_count: usize,
    /// The PostgreSQL publication as it will be after the planned setup statements have run.
    pub publication: Publication,
}

impl<'a> Setup<'a> {
    pub async fn read(catalog: &mut Catalog, settings: &'a Settings) -> Result<Self> {
        // Read the tables and the publication in one snapshot, or a concurrent schema migration
        // could make a table appear unpublished.
        catalog
            .connection
            .query("BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ; SET LOCAL jit = off")
            .await?;
        let tables = catalog.tables().await?;
        let publication = Publication::find(catalog, settings).await?;
        catalog.connection.query("COMMIT").await?;
        Ok(Self {
            settings,
            tables,
            publication,
            major_version: catalog.connection.major_version(),
            new_tables: BTreeSet::new(),
        })
    }

    pub fn captured(&self) -> impl Iterator<Item = &TableEntry> {
        self.tables.iter().filter(|table| self.settings.captures(&table.id))
    }

    /// Executes the SQL statements that this setup phase needs in the source database, then reloads
    /// the tables and the publication.
    pub async fn apply(
        &mut self,
        catalog: &mut Catalog,
        phase: SetupPhase,
        context: &Context,
    ) -> Result<()> {
        let Plan { statements, steps, addition_count, .. } = self.plan(phase)?;
        if statements.is_empty() {
            return Ok(());
        }

        // One transaction leaves nothing behind if it fails. But if it held one table's lock while it
        // waited for another's, PostgreSQL could end a deadlock by aborting a migration.
        let sql = statements.join("; ");
        let outcome = match phase {
            _ if self.settings.common.isolates_tables && self.publication.is_some() => {
                let (others, additions) = steps.split_at(steps.len() - addition_count);
                match execute_each(catalog, others).await {
                    Ok(()) => add_unlocked(catalog, additions).await,
                    failure => failure,
                }
            }
            SetupPhase::Start => match catalog.connection.query(&format!("{NO_WAIT}; {sql}")).await
            {
                Err(error) if error.is_retriable() => execute(catalog, &steps).await,
                outcome => outcome.map(drop),
            },
            SetupPhase::Interval => execute(catalog, &steps).await,
        };

        let new_tables = self.new_tables.clone();
        *self = Self { new_tables, ..Self::read(catalog, self.settings).await? };
        match outcome {
            Ok(()) if self.plan(phase).is_ok_and(|plan| plan.statements == statements) => {}
            Ok(()) => info!(sql, "changed the source database"),
            Err(error) if self.plan(phase)?.statements == statements => {
                if statements.iter().any(|statement| statement.starts_with("ALTER TABLE")) {
                    context.postpone_retry(LOCK_BACKOFF);
                }
                return Err(error.context(format_args!(
                    "Cannot prepare the publication {} with {sql}",
                    self.settings.publication
                )));
            }
            // Return a retriable error, because another connector has made the same change to the
            // publication concurrently.
            Err(error) => return Err(error.with_kind(ErrorKind::Retriable)),
        }
        Ok(())
    }

    /// Plans the creation or repair of the publication. Planning changes nothing, so validation
    /// uses it too.
    pub fn plan(&self, phase: SetupPhase) -> Result<Plan> {
        let plan = match &self.publication {
            None => self.create(phase)?,
            Some(existing) => self.repair(existing, phase)?,
        };
        let blocked: Vec<_> = self
            .newly_blocked(&plan.publication, phase)
            .map(|table| table.id.to_string())
            .collect();
        if !blocked.is_empty() {
            let setting = match plan.publication.has_all_tables {
                true => "publication.autocreate.mode=filtered",
                false => "the include and exclude lists",
            };
            return Err(ConnectError::fatal(format!(
                "The publication {} would make UPDATE and DELETE fail on tables without a usable \
                 replica identity: {}. Give them a primary key or an identity \
                 (replica.identity.autoset.values) whose columns are all published, leave them out \
                 with {setting}, or create the publication yourself.",
                self.settings.publication,
                list(&blocked)
            )));
        }

        // A table needs its replica identity before it is published.
        let (mut statements, mut steps) = (Vec::new(), Vec::new());
        for table in &self.tables {
            let identity = self.identity(table, &plan.publication, phase);
            if identity != table.replica_identity {
                let name = table.id.quoted();
                let statement = format!("ALTER TABLE {name} REPLICA IDENTITY {identity}");
                // The first lock lets reads and writes pass, and waits until autovacuum has given way.
                // A request for the exclusive lock blocks them all, so it is short.
                steps.push(format!(
                    "LOCK ONLY {name} IN SHARE UPDATE EXCLUSIVE MODE; \
                     SET LOCAL lock_timeout = '500ms'; {statement}"
                ));
                statements.push(statement);
            }
        }
        steps.extend(plan.steps);
        statements.extend(plan.statements);
        Ok(Plan { statements, steps, ..plan })
    }

    fn create(&self, phase: SetupPhase) -> Result<Plan> {
        let Settings { publication: name, config, common, .. } = self.settings;
        let mode = config.publication_mode;

        let mut publication = Publication {
            has_all_tables: mode == Some(PublicationMode::AllTables),
            is_via_root: self.wants_root(),
            has_generated_columns: self.major_version >= 18,
            // As in Debezium, the publication includes TRUNCATE by default, although the connector
            // then emits no events for it.
            operations: Vec::from_iter((!common.skipped_operations.is_set).then_some("truncate")),
            is_created_by_connector: true,
            ..Publication::default()
        };
        publication.operations = publication.required_operations(self.settings);

        // A table that is published late is read instead. But an outbox is empty again by then.
        if mode.is_none() && makes_events_of_rows(&config.properties) {
            publication.has_all_tables = true;
            let blocks_none = self.newly_blocked(&publication, phase).next().is_none();
            publication.has_all_tables = blocks_none;
        }

        let added = self.add_captured(&mut publication, phase);
        let tables = match (mode, table_list(added.iter().copied())) {
            (Some(PublicationMode::Disabled), _) => {
                return Err(ConnectError::fatal(format!(
                    "The publication {name} does not exist, and publication.autocreate.mode is \
                     disabled."
                )));
            }
            (Some(PublicationMode::Filtered), None) => {
                return Err(ConnectError::fatal(format!(
                    "No table matches the include lists, so the publication {name} cannot be \
                     created."
                )));
            }
            (_, Some(names)) => format!("FOR TABLE {names}"),
            (_, None) if publication.has_all_tables => "FOR ALL TABLES".to_owned(),
            (_, None) => String::new(),
        };

        let name = identifier(name);
        let creation = |tables: &str| {
            format!(
                "CREATE PUBLICATION {name} {tables} WITH ({}); COMMENT ON PUBLICATION {name} IS {}",
                options(&publication),
                literal(CREATED_BY_CONNECTOR)
            )
        };
        let mut steps = vec![creation(if added.is_empty() { &tables } else { "" })];
        steps.extend(
            each_table("ADD", &added).iter().map(|it| format!("ALTER PUBLICATION {name} {it}")),
        );
        Ok(Plan { statements: vec![creation(&tables)], steps, addition_count: 0, publication })
    }

    fn repair(&self, existing: &Publication, phase: SetupPhase) -> Result<Plan> {
        let Settings { publication: name, config, .. } = self.settings;
        let mode = config.publication_mode;
        if mode == Some(PublicationMode::Filtered) && existing.has_all_tables {
            return Err(ConnectError::fatal(format!(
                "The publication {name} is for all tables, so publication.autocreate.mode=filtered \
                 cannot change it. Choose another publication.name."
            )));
        }

        let mut publication = existing.clone();
        let mut clauses = Vec::new();
        if existing.is_created_by_connector
            && !existing.may_be_shared
            && mode != Some(PublicationMode::Disabled)
        {
            publication.operations = existing.required_operations(self.settings);
            publication.is_via_root |= self.wants_root();
            if options(&publication) != options(existing) {
                clauses.push(format!("SET ({})", options(&publication)));
            }
        }

        // By default no table is removed. Connectors share the default name, and one that has just
        // added its tables may have no slot yet.
        if phase == SetupPhase::Start
            && mode == Some(PublicationMode::Filtered)
            && !existing.may_be_shared
            && self.captured().next().is_some()
        {
            let unused = self.tables.iter().filter(|it| {
                !self.settings.captures(&it.id) && publication.tables.remove(&it.id.oid).is_some()
            });
            clauses.extend(each_table("DROP", &Vec::from_iter(unused)));
        }

        let added = self.add_captured(&mut publication, phase);
        clauses.extend(each_table("ADD", &added));

        let statements: Vec<_> = clauses
            .iter()
            .map(|clause| format!("ALTER PUBLICATION {} {clause}", identifier(name)))
            .collect();
        Ok(Plan { steps: statements.clone(), addition_count: added.len(), statements, publication })
    }

    /// Adds missing captured tables to a publication that the connector manages, and returns the
    /// added tables. A new table is not added until it has a replica identity.
    fn add_captured(&self, publication: &mut Publication, phase: SetupPhase) -> Vec<&TableEntry> {
        if !publication.is_managed(self.settings) {
            return Vec::new();
        }
        // PostgreSQL 12 can publish only the partitions of a partitioned table.
        let mut missing: Vec<_> = self
            .captured()
            .filter(|it| !it.is_partitioned || self.major_version >= 13)
            .filter(|it| it.is_logged && publication.delivery(it).is_none())
            .collect();
        publication.tables.extend(missing.iter().map(|table| (table.id.oid, Member::default())));
        let blocked: BTreeSet<u32> = self
            .newly_blocked(publication, phase)
            .flat_map(|table| table.lineage())
            .map(|id| id.oid)
            .collect();
        missing.retain(|table| {
            let may_wait = self.new_tables.contains(&table.id.oid)
                || (self.settings.common.isolates_tables && self.publication.is_some());
            let waits = blocked.contains(&table.id.oid) && may_wait;
            if waits {
                publication.tables.remove(&table.id.oid);
            }
            !waits
        });
        missing
    }

    /// Whether changes to table partitions should be published as changes to their root table. If
    /// `publish.via.partition.root` is not set, this is true when the connector captures root
    /// tables but no individual partitions.
    fn wants_root(&self) -> bool {
        let setting = &self.settings.config.publishes_via_root;
        if setting.is_set || self.major_version < 13 {
            return setting.value;
        }
        self.captured().all(|table| table.ancestors.is_empty())
            && self
                .tables
                .iter()
                .flat_map(|table| &table.ancestors)
                .any(|id| self.settings.captures(id))
    }

    /// Returns the REPLICA IDENTITY that the table should have after setup. The connector also
    /// applies a parent table's configured identity to its partitions, because PostgreSQL does not.
    fn identity<'t>(
        &'t self,
        table: &'t TableEntry,
        planned: &Publication,
        phase: SetupPhase,
    ) -> &'t str {
        let is_added = planned.delivery(table).is_some()
            && self.publication.as_ref().is_none_or(|it| it.delivery(table).is_none());
        let wanted = table.lineage().find_map(|id| {
            let ReplicaIdentity { identity, .. } =
                self.settings
                    .config
                    .replica_identities
                    .iter()
                    .find(|entry| entry.tables.matches(&id.to_string()))?;
            (self.settings.captures(id) && (*id == table.id || !identity.starts_with("USING")))
                .then_some(identity)
        });
        wanted
            .filter(|_| table.is_logged && (phase == SetupPhase::Start || is_added))
            .unwrap_or(&table.replica_identity)
    }

    pub fn is_blocked(&self, table: &TableEntry) -> bool {
        self.publication
            .as_ref()
            .is_some_and(|it| it.blocks_writes(table, &table.replica_identity, self.major_version))
    }

    fn newly_blocked(
        &self,
        planned: &Publication,
        phase: SetupPhase,
    ) -> impl Iterator<Item = &TableEntry> {
        self.tables.iter().filter(move |table| {
            planned.blocks_writes(table, self.identity(table, planned, phase), self.major_version)
                && !self.is_blocked(table)
        })
    }
}

/// Runs each transaction with a lock timeout. A change of the publication waits only for DDL and
/// vacuum, and its pending request blocks no read or write.
async fn execute(catalog: &mut Catalog, transactions: &[String]) -> Result<()> {
    for sql in transactions {
        catalog.connection.query(&format!("SET LOCAL lock_timeout = '10s'; {sql}")).await?;
    }
    Ok(())
}

/// Like [`execute`], but continues after a refusal, such as that for a table with another owner. The
/// check of the publication then reports that table.
async fn execute_each(catalog: &mut Catalog, transactions: &[String]) -> Result<()> {
    for sql in transactions {
        match execute(catalog, std::slice::from_ref(sql)).await {
            Err(error) if !error.is_retriable() => {
                tracing::debug!(sql, %error, "a statement was refused")
            }
            outcome => outcome?,
        }
    }
    Ok(())
}

/// Leaves a table that is locked, as by the build of an index, to the next check, so that the others
/// keep streaming. The timeout is longer than autovacuum takes to give way.
async fn add_unlocked(catalog: &mut Catalog, additions: &[String]) -> Result<()> {
    for sql in additions {
        let query = format!("SET LOCAL lock_timeout = '2s'; {sql}");
        if let Err(error) = catalog.connection.query(&query).await {
            tracing::debug!(sql, %error, "a table was not added");
            if error.is_retriable() {
                // This fails if the cause was the connection.
                return catalog.connection.query("SELECT").await.map(drop);
            }
        }
    }
    Ok(())
}

/// A clause of ALTER PUBLICATION for each table.
fn each_table(verb: &str, tables: &[&TableEntry]) -> Vec<String> {
    tables.iter().map(|table| format!("{verb} TABLE ONLY {}", table.id.quoted())).collect()
}

pub fn table_list<'a>(tables: impl IntoIterator<Item = &'a TableEntry>) -> Option<String> {
    let names: Vec<_> =
        tables.into_iter().map(|table| format!("ONLY {}", table.id.quoted())).collect();
    (!names.is_empty()).then(|| names.join(", "))
}

pub fn options(publication: &Publication) -> String {
    let mut options = format!("publish = '{}'", publication.operations.join(","));
    options.extend(publication.is_via_root.then_some(", publish_via_partition_root = true"));
    options.extend(
        publication.has_generated_columns.then_some(", publish_generated_columns = stored"),
    );
    options
}
