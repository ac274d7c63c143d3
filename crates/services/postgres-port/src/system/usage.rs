//! The grants on the relations, their sizes, and the sessions that read them.

use headwater_sql::Value;

use super::casts::quote_identifier;
use super::catalog::{Catalog, Class, Grants, OWNER, Row, Table, oid_of};
use super::rows::{filled, row};
use crate::error::Result;

/// The name of a principal as a role; `None` for PUBLIC.
fn role(principal: &str) -> Option<&str> {
    Some(principal.strip_prefix("User:").unwrap_or(principal)).filter(|name| *name != "*")
}

impl Class {
    fn has_topic(&self) -> bool {
        self.table.is_none() && self.index_of.is_none()
    }
}

impl Catalog<'_> {
    fn grants(&self, class: &Class) -> Result<(Vec<String>, &str)> {
        let Grants { principals, are_own } = match class.has_topic() {
            true => self.session.database.grants(&class.relation)?,
            false => Grants::default(),
        };
        Ok((principals, if are_own { self.session.user } else { OWNER.1 }))
    }

    /// The value of `relacl`, which is NULL without a grant.
    pub(super) fn access_list(&self, class: &Class) -> Result<Value> {
        let (principals, grantor) = self.grants(class)?;
        let item = |principal: &String| {
            let grantee = role(principal).map(quote_identifier).unwrap_or_default();
            format!("{grantee}=r/{}", quote_identifier(grantor)).into()
        };
        Ok((!principals.is_empty()).then(|| Value::array(principals.iter().map(item))).into())
    }

    /// The rows of `table_privileges`, or of `role_table_grants`, which lacks those of PUBLIC.
    pub(super) fn grant_rows(&self, table: &Table) -> Result<Vec<Row>> {
        let mut rows = Vec::new();
        for class in self.classes()?.values() {
            let (principals, grantor) = self.grants(class)?;
            let roles = principals.iter().map(|principal| role(principal));
            for role in roles.filter(|role| role.is_some() || table.name == "table_privileges") {
                rows.push(row!(table,
                    grantor: grantor, grantee: role.unwrap_or("PUBLIC"),
                    table_catalog: self.session.database_name,
                    table_schema: &*class.relation.schema, table_name: &*class.relation.name,
                    privilege_type: "SELECT", is_grantable: "NO", with_hierarchy: "YES",
                ));
            }
        }
        Ok(rows)
    }

    pub(super) fn row_count(&self, class: &Class) -> Result<Option<i64>> {
        if !class.has_topic() {
            return Ok(None);
        }
        self.count_request()?;
        self.session.database.row_count(&class.relation)
    }

    /// The value of `reltuples`, in which -1 means that the number is unknown.
    pub(super) fn tuple_count(&self, class: &Class) -> Result<f64> {
        let count = self.needs_estimates.then(|| self.row_count(class)).transpose()?.flatten();
        Ok(count.map_or(-1.0, |count| f64::from(count as f32)))
    }

    pub(super) fn byte_size(&self, oid: &Value) -> Result<Value> {
        let Some(class) = self.class(oid)?.filter(|class| class.has_topic()) else {
            return Ok(Value::Null);
        };
        self.count_request()?;
        Ok(self.session.database.byte_size(&class.relation)?.into())
    }

    pub(super) fn activity_rows(&self, table: &Table) -> Result<Vec<Row>> {
        let time = |ms: Option<i64>| ms.map(Value::Timestamp);
        let sessions = self.session.database.sessions()?.into_iter();
        Ok(Vec::from_iter(sessions.map(|it| {
            row!(table,
                datid: oid_of("database", &it.database), datname: it.database,
                pid: it.process_id, leader_pid: Value::Null,
                usesysid: if it.user == OWNER.1 { OWNER.0 } else { oid_of("role", &it.user) },
                usename: it.user, application_name: it.application,
                client_addr: it.address.map(|address| address.ip().to_string()),
                client_port: it.address.map(|address| i32::from(address.port())),
                backend_start: time(Some(it.session_start_ms)),
                xact_start: time(it.transaction_start_ms), query_start: time(it.query_start_ms),
                state_change: time(Some(it.state_change_ms)), state: it.state, query: it.query,
                backend_type: "client backend",
            )
        })))
    }
}
