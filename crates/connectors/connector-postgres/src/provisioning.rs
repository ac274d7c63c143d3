//! Checks a database for a source that the worker configures, and removes its slot and publication.
//!
//! The connector's own slot and publication have its token in their name. If the user may not
//! create a publication, an administrator creates one whose name has no token, and which stays.

use headwater_change_events::identities;
use headwater_change_events::provisioning::{self, INCLUDED_TABLES, add_to_list, find_table};
use headwater_connect_data::{Properties, Result};
use headwater_connector_api::provisioning::{
    ColumnRequest, Inspection, OWNER, Provisioner, TableName,
};
use headwater_connector_api::{Context, SourceOffsets, async_trait};

use crate::address;
use crate::catalog::{Catalog, TableEntry};
use crate::connector::PostgresConnector;
use crate::hosting::Hosting;
use crate::listed_columns;
use crate::publication::{OPERATIONS, Publication, published_part};
use crate::settings::{PublicationMode, Settings};
use crate::setup::{options, table_list};
use crate::wire::{identifier, literal};

/// The longest name of a slot or a publication.
const MAX_NAME_BYTES: usize = 63;
const EXCLUDED_COLUMNS: &str = "column.exclude.list";

#[async_trait]
impl Provisioner for PostgresConnector {
    fn schemes(&self) -> &'static [&'static str] {
        &["postgresql", "postgres"]
    }

    fn connection_settings(&self) -> [&'static str; 2] {
        provisioning::CONNECTION_SETTINGS
    }

    fn settings(&self, _owner: &str) -> Properties {
        let own = [
            ("headwater.reselect.unchanged.values", "true"),
            ("interval.handling.mode", "string"),
            ("include.unknown.datatypes", "true"),
            ("message.prefix.exclude.list", ".*"),
            ("table.ignore.builtin", "false"),
        ];
        provisioning::settings(&own)
    }

    fn without_tables(&self, properties: &Properties, tables: &[String]) -> Result<Properties> {
        provisioning::without_tables(properties, tables)
    }

    async fn inspect(
        &self,
        properties: &Properties,
        wanted: &[TableName],
        context: &Context,
    ) -> Result<Inspection> {
        self.inspect_columns(properties, wanted, &[], context).await
    }

    async fn inspect_columns(
        &self,
        properties: &Properties,
        wanted: &[TableName],
        columns: &[ColumnRequest],
        context: &Context,
    ) -> Result<Inspection> {
        let settings = Settings::parse(properties, context)?;
        let mut catalog = Catalog::new(settings.connect(false).await?);
        let all = catalog.tables().await?;
        let user = identifier(catalog.connection.query_one("SELECT current_user").await?.text(0));
        let mut inspector = Inspector { settings, catalog, user, found: Inspection::default() };

        let (tables, indexes): (Vec<_>, Vec<_>) =
            inspector.find(wanted, &all).await?.into_iter().unzip();
        if !properties.contains_key("slot.name") {
            inspector.choose_names(&tables).await?;
        }
        inspector.check_server().await?;
        inspector.found.time_zone = Some(inspector.catalog.time_zone().await?);
        inspector.found.locale = Some(inspector.catalog.locale().await?);

        // The statements that give a table its replica identity must precede its publication.
        let existing = Publication::find(&mut inspector.catalog, &inspector.settings).await?;
        let planned = inspector.planned(existing.as_ref(), &tables);
        let mut publishable = Vec::new();
        for (table, index) in tables.into_iter().zip(indexes) {
            inspector
                .found
                .column_orders
                .push(inspector.catalog.column_orders(table.id.oid).await?);
            inspector.found.enum_types.push(inspector.catalog.enum_types(table.id.oid).await?);
            let not_null = inspector.catalog.not_null_columns(table.id.oid).await?;
            inspector.found.not_null_columns.push(not_null);
            let request = columns.get(index).cloned().unwrap_or_default();
            if request.pins_identity {
                identities::pin(&table.id, table.id.oid.to_string(), &mut inspector.found);
            }
            let captured = inspector.choose_columns(table, &request).await?;
            inspector.check_access(table, &captured).await?;
            inspector.exclude_unstreamed_columns(table, &planned).await?;
            if inspector.check_table(table, &all, &planned).await? {
                publishable.push(table);
            }
        }
        inspector.check_publication(existing.as_ref(), &planned, publishable).await?;

        inspector.catalog.connection.close().await;
        Ok(inspector.found)
    }

    async fn list_tables(
        &self,
        properties: &Properties,
        context: &Context,
    ) -> Result<Vec<(TableName, bool)>> {
        let mut catalog = Catalog::new(Settings::parse(properties, context)?.connect(false).await?);
        let all = catalog.tables().await?;
        let sql =
            "SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND deptype = 'e'";
        let rows = catalog.connection.query(sql).await?;
        let of_extensions = rows.iter().map(|row| row.parse(0)).collect::<Result<Vec<u32>>>()?;
        catalog.connection.close().await;

        // The log has no changes of an unlogged table.
        let own = all.into_iter().filter(|table| {
            table.is_logged && table.ancestors.is_empty() && !of_extensions.contains(&table.id.oid)
        });
        let listed = |table: TableEntry| {
            let has_key = table.has_primary_key || table.replica_identity.starts_with("USING");
            let (schema, name) = (Some(table.id.schema.to_string()), table.id.name.to_string());
            (TableName { schema, name }, has_key && table.has_identity)
        };
        Ok(own.map(listed).collect())
    }

    async fn check_address(
        &self,
        former: &Properties,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: &Context,
    ) -> Result<()> {
        let former = Settings::parse(former, context).ok();
        address::check(former.as_ref(), &Settings::parse(properties, context)?, offsets).await
    }

    async fn remove(&self, properties: &Properties, context: &Context) -> Result<()> {
        let settings = Settings::parse(properties, context)?;
        let is_own = |name: &str| properties.get(OWNER).is_some_and(|owner| name.ends_with(owner));
        let mut catalog = Catalog::new(settings.connect(false).await?);

        let slot = &settings.config.slot;
        if is_own(slot) && catalog.slot(slot).await?.is_some() {
            catalog.drop_slot(slot).await?;
        }
        if is_own(&settings.publication) {
            let sql = format!("DROP PUBLICATION IF EXISTS {}", identifier(&settings.publication));
            catalog.connection.query(&sql).await?;
            tracing::info!(sql, "changed the source database");
        }

        catalog.connection.close().await;
        Ok(())
    }
}

/// A name that is valid for a slot and a publication. The prefix is shortened if necessary.
fn object_name(topic_prefix: &str, suffix: &str) -> String {
    let mut name =
        format!("headwater_{topic_prefix}").to_ascii_lowercase().replace(['.', '-'], "_");
    name.truncate(MAX_NAME_BYTES.saturating_sub(suffix.len()));
    name + suffix
}

struct Inspector {
    settings: Settings,
    catalog: Catalog,
    /// The quoted name of the connector's user.
    user: String,
    found: Inspection,
}

impl Inspector {
    async fn is_true(&mut self, condition: &str) -> Result<bool> {
        Ok(self.catalog.connection.query_one(&format!("SELECT {condition}")).await?.flag(0))
    }

    async fn owns(&mut self, table: &TableEntry) -> Result<bool> {
        let oid = table.id.oid;
        self.is_true(&format!(
            "pg_has_role((SELECT relowner FROM pg_class WHERE oid = {oid}), 'USAGE')"
        ))
        .await
    }

    /// Returns the tables that exist, each with its index in `wanted`.
    async fn find<'a>(
        &mut self,
        wanted: &[TableName],
        all: &'a [TableEntry],
    ) -> Result<Vec<(&'a TableEntry, usize)>> {
        if let Some(path) = &self.settings.server.search_path {
            let sql = format!("SELECT set_config('search_path', {}, false)", literal(path));
            self.catalog.connection.query(&sql).await?;
        }
        let rows = self.catalog.connection.query("SELECT unnest(current_schemas(false))").await?;
        let search_path = Vec::from_iter(rows.iter().map(|row| row.text(0).to_owned()));
        let names = Vec::from_iter(all.iter().map(|it| (&*it.id.schema, &*it.id.name)));

        let mut tables = Vec::new();
        for (place, name) in wanted.iter().enumerate() {
            let Some(table) = find_table(name, &search_path, &names).map(|index| &all[index])
            else {
                let schemas = name.schema.clone().unwrap_or_else(|| search_path.join(" or "));
                self.found.refusals.push(format!(
                    "The schema {schemas} has no table {}. A view cannot be captured.",
                    name.name
                ));
                continue;
            };

            let given = &self.settings.config.properties;
            add_to_list(&mut self.found, given, INCLUDED_TABLES, &table.id.to_string());
            self.found.tables.push((table.id.schema.to_string(), table.id.name.to_string()));
            tables.push((table, place));
        }
        Ok(tables)
    }

    /// Names the slot of a new connector, and decides who creates its publication.
    async fn choose_names(&mut self, tables: &[&TableEntry]) -> Result<()> {
        let mut may_publish = self
            .is_true(
                "has_database_privilege(current_database(), 'CREATE') AND NOT pg_is_in_recovery()",
            )
            .await?;
        for table in tables {
            may_publish &= self.owns(table).await?;
        }

        let Settings { config, common, publication, .. } = &mut self.settings;
        let owner = config.properties.get(OWNER).map_or("", String::as_str);
        config.slot = object_name(&common.prefix, &format!("_{owner}"));
        let mode;
        (*publication, mode) = match may_publish {
            true => (config.slot.clone(), PublicationMode::Filtered),
            false => (object_name(&common.prefix, ""), PublicationMode::Disabled),
        };
        config.publication_mode = Some(mode);

        self.found.set("slot.name", config.slot.as_str());
        self.found.set("publication.name", publication.as_str());
        self.found.set("publication.autocreate.mode", mode.to_string());
        if self.catalog.connection.major_version() >= 13 {
            self.found.set("publish.via.partition.root", "true");
        }
        Ok(())
    }

    async fn check_server(&mut self) -> Result<()> {
        let hosting = Hosting::of(&mut self.catalog.connection).await?;
        if !self.is_true("current_setting('wal_level') = 'logical'").await? {
            let refusal = "The server needs wal_level=logical, and a restart after that change.";
            hosting.require_setting(&mut self.found, refusal, "wal_level", "logical");
        }

        let sql = format!(
            "SELECT count(*), current_setting('max_replication_slots') FROM pg_replication_slots \
             WHERE slot_name <> {}",
            literal(&self.settings.config.slot)
        );
        let slots = self.catalog.connection.query_one(&sql).await?;
        let used: u32 = slots.parse(0)?;
        if used >= slots.parse(1)? {
            let refusal = "The server has no free replication slot. Drop an unused one, or allow \
                           more and restart the server.";
            let slots = (used + 10).to_string();
            hosting.require_setting(&mut self.found, refusal, "max_replication_slots", &slots);
        }

        // Managed services grant replication by a role of their own, so only an attempt can tell.
        let error = match self.settings.connect(true).await {
            Ok(mut connection) => {
                connection.close().await;
                return Ok(());
            }
            Err(error) => error,
        };
        let refusal = format!("Cannot open a replication connection: {error}");
        let (has_right, grant) = hosting.replication_right(&self.user);
        match self.is_true(has_right).await? {
            true => self.found.refusals.push(refusal),
            false => self.found.require(refusal, grant),
        }
        Ok(())
    }

    /// The publication as it will be with these tables.
    fn planned(&self, existing: Option<&Publication>, tables: &[&TableEntry]) -> Publication {
        let version = self.catalog.connection.major_version();
        let mut planned = existing.cloned().unwrap_or_else(|| Publication {
            has_generated_columns: version >= 18,
            ..Publication::default()
        });

        planned.operations = OPERATIONS.map(|(_, name)| name).to_vec();
        planned.is_via_root |=
            version >= 13 && (existing.is_none() || tables.iter().any(|it| it.is_partitioned));
        for table in tables {
            planned.tables.entry(table.id.oid).or_default();
        }
        planned
    }

    /// Returns the captured columns. The list is never put into the publication, because PostgreSQL
    /// would then refuse the updates of a table with REPLICA IDENTITY FULL.
    async fn choose_columns(
        &mut self,
        TableEntry { id, .. }: &TableEntry,
        request: &ColumnRequest,
    ) -> Result<Vec<String>> {
        if !request.listed.is_empty() {
            let baseline = listed_columns::baseline(&mut self.catalog, id).await?;
            self.settings.common.set_baseline(id, baseline, &mut self.found);
        }

        let whole = self.catalog.define(id.clone()).await?;
        let (published, _) = published_part(&mut self.catalog, &self.settings, id).await?;
        if published.key != whole.key {
            self.found.refusals.push(format!(
                "The table {id} cannot be captured: the column list of its publication lacks a \
                 column of its key."
            ));
        }

        let names = Vec::from_iter(published.columns.iter().map(|column| column.name.as_str()));
        let table = (&names[..], &whole.key[..]);
        let captured = self.settings.common.choose_columns(id, table, request, &mut self.found);
        Ok(captured.into_iter().map(str::to_owned).collect())
    }

    async fn check_access(
        &mut self,
        TableEntry { id, .. }: &TableEntry,
        columns: &[String],
    ) -> Result<()> {
        let (user, oid) = (self.user.clone(), id.oid);
        let has_list = !self.settings.common.captured_columns.list(&id.to_string()).is_empty();
        let quoted = Vec::from_iter(columns.iter().map(|name| identifier(name))).join(", ");
        let (scope, advice) = match has_list {
            true => (format!(" ({quoted})"), ""),
            false => (String::new(), " To capture only some columns, list them after its name."),
        };
        let names = Vec::from_iter(columns.iter().map(|name| literal(name))).join(", ");

        let checks = [
            (
                format!("has_schema_privilege({}, 'USAGE')", literal(&id.schema)),
                format!("The user may not use the schema of {id}."),
                format!("GRANT USAGE ON SCHEMA {} TO {user}", identifier(&id.schema)),
            ),
            (
                format!(
                    "coalesce(bool_and(has_column_privilege({oid}::oid, name, 'SELECT')), true) FROM \
                     unnest(ARRAY[{names}]::text[]) name"
                ),
                format!("The user may not read {id}.{advice}"),
                format!("GRANT SELECT{scope} ON {} TO {user}", id.quoted()),
            ),
            (
                format!("NOT row_security_active({oid}::oid)"),
                format!("Row-level security hides rows of {id} from the user."),
                format!("ALTER ROLE {user} BYPASSRLS"),
            ),
        ];

        for (condition, refusal, statement) in checks {
            if !self.is_true(&condition).await? {
                self.found.require(refusal, statement);
            }
        }
        Ok(())
    }

    /// Returns whether the table may be published after the statements that this check adds.
    async fn check_table(
        &mut self,
        table: &TableEntry,
        all: &[TableEntry],
        planned: &Publication,
    ) -> Result<bool> {
        let id = &table.id;
        if let Some(obstacle) = self.obstacle(table, all, planned).await? {
            self.found.refusals.push(format!("The table {id} cannot be captured: {obstacle}."));
            return Ok(false);
        }

        let version = self.catalog.connection.major_version();
        for part in all.iter().filter(|it| it.lineage().any(|ancestor| ancestor == id)) {
            let name = part.id.quoted();
            if !part.is_logged {
                self.found.require(
                    format!("The table {} is unlogged, so its changes cannot be read.", part.id),
                    format!("ALTER TABLE {name} SET LOGGED"),
                );
            }

            let lacks_key = format!(
                "relreplident = 'n' OR relreplident = 'i' AND NOT EXISTS (SELECT FROM pg_index \
                 WHERE indrelid = c.oid AND indisreplident AND (indisprimary OR {})) FROM pg_class \
                 c WHERE c.oid = {}",
                !table.has_primary_key, part.id.oid
            );
            if planned.blocks_writes(part, &part.replica_identity, version)
                || self.is_true(&lacks_key).await?
            {
                self.found.require(
                    format!(
                        "With the replica identity of {}, its deletes would fail or lack its key.",
                        part.id
                    ),
                    format!("ALTER TABLE {name} REPLICA IDENTITY DEFAULT"),
                );
            }
        }
        Ok(true)
    }

    /// Why the table cannot be captured without a decision of its owner.
    async fn obstacle(
        &mut self,
        table: &TableEntry,
        all: &[TableEntry],
        planned: &Publication,
    ) -> Result<Option<&'static str>> {
        let oid = table.id.oid;
        let is_deferrable = format!(
            "EXISTS (SELECT FROM pg_index WHERE indrelid = {oid} AND indisprimary AND NOT \
             indimmediate)"
        );
        let has_children = format!("EXISTS (SELECT FROM pg_inherits WHERE inhparent = {oid})");
        let has_identity_index = table.has_identity
            && table.replica_identity.starts_with("USING")
            && !table.is_partitioned;
        let has_captured_partition =
            all.iter().any(|it| it.ancestors.contains(&table.id) && self.is_captured_already(it));

        let obstacles = [
            (
                self.is_true(&is_deferrable).await?,
                "two rows can share its deferrable primary key. Create the key again without \
                 DEFERRABLE",
            ),
            (
                !table.has_primary_key && !has_identity_index,
                "it has no primary key. Add one with ALTER TABLE … ADD PRIMARY KEY, or choose a \
                 unique index with ALTER TABLE … REPLICA IDENTITY USING INDEX",
            ),
            (
                table.has_generated_key && !planned.has_generated_columns,
                "its key has a generated column, which is not replicated. Give it another key",
            ),
            (
                !table.is_partitioned && self.is_true(&has_children).await?,
                "other tables inherit from it. Capture those instead",
            ),
            (
                table.is_partitioned && !planned.is_via_root,
                "before PostgreSQL 13, only its partitions can be published. Capture those instead",
            ),
            (
                has_captured_partition
                    || planned.delivery(table).is_some_and(|it| *it.table != table.id),
                "one source cannot have both a table and its partition. Use another source",
            ),
            (
                planned.tables.get(&oid).is_some_and(|member| member.has_row_filter),
                "its publication has a row filter. Publish all its rows",
            ),
        ];
        Ok(obstacles.into_iter().find_map(|(applies, reason)| applies.then_some(reason)))
    }

    fn is_captured_already(&self, table: &TableEntry) -> bool {
        !self.settings.common.tables.include.is_empty() && self.settings.captures(&table.id)
    }

    /// A column that only snapshots have would become NULL with the row's first update.
    async fn exclude_unstreamed_columns(
        &mut self,
        TableEntry { id, .. }: &TableEntry,
        planned: &Publication,
    ) -> Result<()> {
        let sql = format!(
            "SELECT attname, attgenerated = 'v' OR attgenerated = 's' AND {} FROM pg_attribute \
             WHERE attrelid = {} AND attnum > 0 AND NOT attisdropped",
            !planned.has_generated_columns, id.oid
        );

        for row in self.catalog.connection.query(&sql).await? {
            let column = format!("{id}.{}", row.text(0));
            if !row.flag(1) {
                self.include_column(&column);
                continue;
            }

            let given = &self.settings.config.properties;
            add_to_list(&mut self.found, given, EXCLUDED_COLUMNS, &column);
            if !self.settings.common.captured_columns.includes(&id.to_string(), row.text(0)) {
                continue;
            }
            self.found.notes.push(format!(
                "The generated column {column} is left out, because PostgreSQL does not replicate \
                 it. A view can compute it."
            ));
        }
        Ok(())
    }

    /// Removes the exclusion of a column that is no longer generated.
    fn include_column(&mut self, column: &str) {
        let given = self.settings.config.properties.get(EXCLUDED_COLUMNS);
        let Some(list) = self.found.settings.get(EXCLUDED_COLUMNS).or(given) else { return };

        // A list of only this column is the pattern that has excluded it.
        let mut single = Inspection::default();
        add_to_list(&mut single, &Properties::new(), EXCLUDED_COLUMNS, column);
        let pattern = &single.settings[EXCLUDED_COLUMNS];

        let kept = list.split(',').filter(|it| !it.is_empty() && it != pattern);
        let kept = Vec::from_iter(kept).join(",");
        self.found.set(EXCLUDED_COLUMNS, kept);
    }

    /// Requires the changes of the publication that the task may not make.
    async fn check_publication(
        &mut self,
        existing: Option<&Publication>,
        planned: &Publication,
        tables: Vec<&TableEntry>,
    ) -> Result<()> {
        let is_own = self.settings.config.publication_mode == Some(PublicationMode::Filtered);
        let mut missing = Vec::new();
        for table in tables {
            let is_published = existing.is_some_and(|it| it.delivery(table).is_some());
            if !(is_published || (is_own && self.owns(table).await?)) {
                missing.push(table);
            }
        }

        let (name, wanted) = (identifier(&self.settings.publication), options(planned));
        if existing.is_some_and(|it| options(it) != wanted) {
            self.found.require(
                format!("The publication {name} does not publish all changes under their tables."),
                format!("ALTER PUBLICATION {name} SET ({wanted})"),
            );
        }
        if let Some(list) = table_list(missing) {
            let statement = match existing {
                None if !is_own => {
                    format!("CREATE PUBLICATION {name} FOR TABLE {list} WITH ({wanted})")
                }
                _ => format!("ALTER PUBLICATION {name} ADD TABLE {list}"),
            };
            self.found.require("The user may not publish the tables.", statement);
        }
        Ok(())
    }
}
