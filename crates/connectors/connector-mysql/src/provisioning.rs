//! Checks a server for a source that the worker configures. That source creates nothing there.

use std::collections::{BTreeMap, BTreeSet};

use headwater_change_events::CommonSettings;
use headwater_change_events::identities;
use headwater_change_events::provisioning::{self, INCLUDED_TABLES, add_to_list, find_table};
use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::provisioning::{
    ColumnOrder, ColumnRequest, Inspection, Provisioner, TableName,
};
use headwater_connector_api::{Context, SourceOffsets, async_trait};
use headwater_database::mysql::{Grants, quote_account};

use crate::address;
use crate::cascades::REMEDY as CASCADE_REMEDY;
use crate::class::BinlogConnector;
use crate::ddl::cascades;
use crate::identity;
use crate::inspection::{log_problems, wrong_variables};
use crate::listed_columns;
use crate::locks::is_denied;
use crate::rds::{self, KEEP_LOG, LOG_NOT_KEPT, Retention, is_rds};
use crate::schema::{TableId, quoted};
use crate::server::{Connection, Server};
use crate::settings::Settings;

#[async_trait]
impl Provisioner for BinlogConnector {
    fn schemes(&self) -> &'static [&'static str] {
        match self {
            Self::MySql => &["mysql"],
            Self::MariaDb => &["mariadb"],
        }
    }

    fn connection_settings(&self) -> [&'static str; 2] {
        provisioning::CONNECTION_SETTINGS
    }

    fn settings(&self, owner: &str) -> Properties {
        let server_id = server_id(owner).to_string();
        let own = [
            ("database.server.id", server_id.as_str()),
            ("include.schema.changes", "false"),
            ("bigint.unsigned.handling.mode", "precise"),
            ("enable.time.adjuster", "false"),
            ("headwater.boolean.as.tinyint", "true"),
        ];
        provisioning::settings(&own)
    }

    fn without_tables(&self, properties: &Properties, tables: &[String]) -> Result<Properties> {
        provisioning::without_tables(properties, tables)
    }

    async fn list_tables(
        &self,
        properties: &Properties,
        context: &Context,
    ) -> Result<Vec<(TableName, bool)>> {
        // The server also marks a unique key without NULL as PRI if the table has no primary key.
        const KEYED: &str = "SELECT DISTINCT table_schema, table_name FROM \
                             information_schema.columns WHERE column_key = 'PRI'";
        let settings = Settings::parse(*self, properties, context)?;
        let Some(database) = &settings.url_database else {
            return Err(ConnectError::config("FOR ALL TABLES needs a database in the URL."));
        };

        let mut connection = Connection::open(&settings).await?;
        let server = Server::inspect(&mut connection).await?;
        let keyed = connection.rows(KEYED).await?.into_iter();
        let keyed =
            BTreeSet::from_iter(keyed.map(|[schema, name]| server.table_id(&schema, &name)));

        let all = connection.tables(&server).await?.into_iter().map(|(id, _)| id);
        let own = all.filter(|id| *id == server.table_id(database, &id.name)).map(|id| {
            let (schema, name) = (Some(id.database.to_string()), id.name.to_string());
            (TableName { schema, name }, keyed.contains(&id))
        });
        Ok(own.collect())
    }

    async fn check_address(
        &self,
        former: &Properties,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: &Context,
    ) -> Result<()> {
        let former = Settings::parse(*self, former, context).ok();
        address::check(former.as_ref(), &Settings::parse(*self, properties, context)?, offsets)
            .await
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
        let mut settings = Settings::parse(*self, properties, context)?;
        let mut connection = Connection::open(&settings).await?;
        let server = Server::inspect(&mut connection).await?;
        let [user] = connection.row("SELECT CURRENT_USER()").await?;
        let grants = Grants(connection.rows::<1>("SHOW GRANTS").await?.concat());
        let account = quote_account(&user);
        let has_column_lists = columns.iter().any(|request| !request.listed.is_empty())
            || settings.common.captured_columns.has_lists();
        let [zone, of_system] =
            connection.row("SELECT @@GLOBAL.time_zone, @@GLOBAL.system_time_zone").await?;
        let mut found = Inspection::default();
        found.time_zone = Some(time_zone(&zone, &of_system));
        let mut inspector =
            Inspector { connection, server, account, grants, has_column_lists, found };

        inspector.check_server();
        inspector.check_retention().await?;
        let tables = inspector.find(wanted, columns, &settings).await?;
        for (id, request) in &tables {
            inspector.check_table(id, request, &mut settings.common).await?;
            let orders = inspector.column_orders(id).await?;
            inspector.found.column_orders.push(orders);
        }
        if !properties.contains_key(INCLUDED_TABLES) {
            inspector.choose_locking(&tables);
        }

        // The log's filters can be read only with the privileges that were just checked.
        let Inspector { mut connection, server, mut found, .. } = inspector;
        if found.refusals.is_empty() {
            let planned = properties.clone().into_iter().chain(found.settings.clone()).collect();
            let settings = Settings::parse(*self, &planned, context)?;
            let problems = log_problems(&mut connection, &settings, &server).await?;
            found
                .refusals
                .extend(problems.into_iter().filter(|it| !it.is_warning).map(|it| it.message));
        }
        Ok(found)
    }
}

/// A replica id that is as random as the token, and above the small numbers that people choose.
fn server_id(owner: &str) -> u32 {
    let hash =
        owner.bytes().fold(0_u32, |hash, byte| hash.wrapping_mul(131).wrapping_add(byte.into()));
    hash | 1 << 31
}

/// The zone of a server's new sessions, in a spelling of PostgreSQL if there is one.
///
/// Of its machine's zone the server knows only an abbreviation. `CET` or `GMT` does not tell whether
/// that has daylight saving time, so a statement that depends on the zone must then name it.
fn time_zone(zone: &str, of_system: &str) -> String {
    match zone {
        "SYSTEM" if ["UTC", "Coordinated Universal Time"].contains(&of_system) => "UTC".to_owned(),
        "SYSTEM" => format!("SYSTEM ({of_system})"),
        "+00:00" => "UTC".to_owned(),
        // A bare offset would count west of Greenwich.
        _ if let Some(size) = zone.strip_prefix('+') => format!("<+{size}>-{size}"),
        _ if let Some(size) = zone.strip_prefix('-') => format!("<-{size}>+{size}"),
        _ => zone.to_owned(),
    }
}

fn select_list(columns: &[String]) -> String {
    Vec::from_iter(columns.iter().map(|name| quoted(name))).join(", ")
}

struct Inspector {
    connection: Connection,
    server: Server,
    /// The connector's user, as GRANT names it.
    account: String,
    grants: Grants,
    /// Whether a grant on a whole database would reveal columns that a list leaves out.
    has_column_lists: bool,
    found: Inspection,
}

impl Inspector {
    async fn check_retention(&mut self) -> Result<()> {
        match rds::retention(&mut self.connection, &self.server).await? {
            Retention::Sufficient => {}
            Retention::NotSet => self.found.require(LOG_NOT_KEPT, KEEP_LOG),
            Retention::Unknown => self.found.notes.push(format!(
                "Amazon RDS keeps no binary log by default, and the user may not read \
                 mysql.rds_configuration to check that. Unless it is done, run: {KEEP_LOG};"
            )),
        }
        Ok(())
    }

    fn check_server(&mut self) {
        let scope = if self.server.is_mariadb { "GLOBAL" } else { "PERSIST" };
        for (name, expected) in wrong_variables(&self.server) {
            let refusal = format!("The server needs {name}='{expected}' in its configuration.");
            match name {
                "log_bin" if is_rds(&self.server) => self.found.refusals.push(
                    refusal
                        + " Turn on the automated backups of RDS, or set Aurora's binlog_format.",
                ),
                "log_bin" => self.found.refusals.push(refusal + " Then restart it."),
                _ if is_rds(&self.server) => {
                    self.found.refusals.push(refusal + " Set it in the parameter group of RDS.")
                }
                _ => self.found.require(refusal, format!("SET {scope} {name} = '{expected}'")),
            }
        }

        if !(self.grants.has_any(&["REPLICATION SLAVE", "REPLICATION REPLICA"], "", "")
            && self.grants.has_any(&["REPLICATION CLIENT", "BINLOG MONITOR", "SUPER"], "", ""))
        {
            self.found.require(
                "The user may not read the binary log.",
                format!("GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {}", self.account),
            );
        }
    }

    async fn find(
        &mut self,
        wanted: &[TableName],
        columns: &[ColumnRequest],
        settings: &Settings,
    ) -> Result<Vec<(TableId, ColumnRequest)>> {
        let all = self.connection.tables(&self.server).await?;
        let names = Vec::from_iter(all.iter().map(|(id, _)| (&*id.database, &*id.name)));

        let mut tables = Vec::new();
        for (place, table) in wanted.iter().enumerate() {
            let request = columns.get(place).cloned().unwrap_or_default();
            let Some(database) = table.schema.as_ref().or(settings.url_database.as_ref()) else {
                let name = &table.name;
                self.found
                    .refusals
                    .push(format!("Name the database of {name}, here or in the URL."));
                continue;
            };
            let Some(index) = find_table(table, settings.url_database.as_slice(), &names) else {
                self.require_select(&self.server.table_id(database, &table.name), &request.listed);
                continue;
            };

            let id = &all[index].0;
            add_to_list(
                &mut self.found,
                &settings.config.properties,
                INCLUDED_TABLES,
                &id.to_string(),
            );
            self.found.tables.push((id.database.to_string(), id.name.to_string()));
            tables.push((id.clone(), request));
        }
        Ok(tables)
    }

    /// By name, the text columns of a table that do not compare by their bytes.
    async fn column_orders(&mut self, id: &TableId) -> Result<BTreeMap<String, ColumnOrder>> {
        let sql = format!("SHOW FULL COLUMNS FROM {}", id.quoted());
        let columns = match self.connection.rows::<3>(&sql).await {
            // The check of the table has asked for the privilege.
            Err(error) if is_denied(&error) => Vec::new(),
            outcome => outcome?,
        };

        let is_bytewise = |name: &str| {
            ["", "binary"].contains(&name)
                || name.ends_with("0900_bin")
                || name.ends_with("nopad_bin")
        };
        let orders = columns.into_iter().filter(|[.., collation]| !is_bytewise(collation));
        let orders = orders.map(|[name, _, collation]| {
            let locale = format!("mysql:{collation}");
            (name, ColumnOrder::Collation { locale, is_deterministic: false })
        });
        Ok(orders.collect())
    }

    /// The server hides the tables for which a user has no privilege.
    fn require_select(&mut self, id: &TableId, listed: &[String]) {
        // SHOW CREATE TABLE needs some privilege on the whole table, and SHOW VIEW reveals no row.
        let privileges = match listed {
            [] if self.has_column_lists => format!("SELECT ON {}", id.quoted()),
            [] => format!("SELECT ON {}.*", quoted(&id.database)),
            _ => format!("SELECT ({}), SHOW VIEW ON {}", select_list(listed), id.quoted()),
        };
        match self.grants.has_any(&["SELECT"], &id.database, "") {
            true => self
                .found
                .refusals
                .push(format!("There is no table {id}. A view cannot be captured.")),
            false => self.found.require(
                format!("The table {id} does not exist, or the user may not read it."),
                format!("GRANT {privileges} TO {}", self.account),
            ),
        }
    }

    async fn check_table(
        &mut self,
        id: &TableId,
        request: &ColumnRequest,
        common: &mut CommonSettings,
    ) -> Result<()> {
        // A user who may not read the position has a refusal by now.
        let needs_position = !request.listed.is_empty() || request.pins_identity;
        let position = match needs_position && self.found.refusals.is_empty() {
            true => Some(self.connection.position(&self.server).await?),
            false => None,
        };

        let (sql, definition) = match self.connection.definition(id).await {
            Err(error) if is_denied(&error) => {
                let stored = common.captured_columns.list(&id.to_string());
                self.require_select(
                    id,
                    if request.listed.is_empty() { stored } else { &request.listed },
                );
                return Ok(());
            }
            outcome => outcome?,
        };

        if let Some(position) = position.as_ref().filter(|_| request.pins_identity) {
            identities::pin(id, identity::version(&self.server, position), &mut self.found);
        }
        if let Some(position) = position.filter(|_| !request.listed.is_empty()) {
            let baseline = listed_columns::baseline(&self.server, &position, &definition);
            common.set_baseline(id, baseline, &mut self.found);
        }

        let names = Vec::from_iter(definition.columns.iter().map(|column| column.name.as_str()));
        let captured =
            common.choose_columns(id, (&names, &definition.key), request, &mut self.found);
        let captured = Vec::from_iter(captured.into_iter().map(str::to_owned));
        let query = format!("SELECT {} FROM {} LIMIT 0", select_list(&captured), id.quoted());
        match self.connection.run(&query).await {
            Err(error) if !error.is_retriable() => {
                let has_list = !common.captured_columns.list(&id.to_string()).is_empty();
                self.require_select(id, if has_list { &captured } else { &[] });
                return Ok(());
            }
            outcome => outcome?,
        }

        let is_required = |name: &String| {
            definition.position(name).is_some_and(|it| definition.columns[it].is_required)
        };
        if definition.key.is_empty() || !definition.key.iter().all(is_required) {
            self.found.refusals.push(format!(
                "The table {id} cannot be captured: it has no primary key. Add one with ALTER \
                 TABLE … ADD PRIMARY KEY."
            ));
        }

        for name in cascades(&sql) {
            if !self.server.logs_cascades() {
                self.found.refusals.push(format!(
                    "The table {id} cannot be captured: its foreign key {name} cascades, and the \
                     binary log lacks the rows that a cascade changes. {CASCADE_REMEDY}"
                ));
            }
        }
        Ok(())
    }

    /// Without GTIDs, only a lock gives a snapshot its position. Such a snapshot never starts again
    /// by itself, because it blocks writers.
    fn choose_locking(&mut self, tables: &[(TableId, ColumnRequest)]) {
        if self.server.has_gtids {
            return self.found.set("snapshot.locking.mode", "none");
        }

        self.found.set("snapshot.mode", "initial");
        for (id, request) in tables {
            let scope = format!("{}.*", quoted(&id.database));

            // LOCK TABLES also needs the privilege to read all columns.
            if !request.listed.is_empty()
                && !self.grants.has_any(&["SELECT"], &id.database, &id.name)
            {
                if !self.grants.has_any(&["RELOAD"], "", "") {
                    self.found.require(
                        format!(
                            "Without gtid_mode=ON, the snapshot of {id} must rotate the binary log."
                        ),
                        format!("GRANT RELOAD ON *.* TO {}", self.account),
                    );
                }
            } else if !self.grants.has_any(&["LOCK TABLES", "RELOAD"], &id.database, "") {
                self.found.require(
                    format!("Without gtid_mode=ON, the snapshot must briefly lock {id}."),
                    format!("GRANT LOCK TABLES ON {scope} TO {}", self.account),
                );
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_keeps_its_direction_and_an_abbreviation_is_no_zone() {
        for (zone, of_system, expected) in [
            ("SYSTEM", "UTC", "UTC"),
            ("SYSTEM", "CET", "SYSTEM (CET)"),
            ("+09:00", "UTC", "<+09:00>-09:00"),
            ("-03:30", "UTC", "<-03:30>+03:30"),
            ("Asia/Tokyo", "UTC", "Asia/Tokyo"),
        ] {
            assert_eq!(time_zone(zone, of_system), expected);
        }
    }
}
