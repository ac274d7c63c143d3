//! The remedies on a hosted database, whose provider refuses ALTER SYSTEM.

use headwater_connect_data::Result;
use headwater_connector_api::provisioning::Inspection;

use crate::wire::Connection;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hosting {
    Own,
    /// Amazon RDS or Aurora.
    Amazon,
    CloudSql,
    Azure,
}

/// Each provider creates a role of its own for the customer's administrator.
const ROLES: [(&str, Hosting); 3] = [
    ("rds_superuser", Hosting::Amazon),
    ("cloudsqlsuperuser", Hosting::CloudSql),
    ("azure_pg_admin", Hosting::Azure),
];

impl Hosting {
    pub async fn of(connection: &mut Connection) -> Result<Self> {
        let names = ROLES.map(|(name, _)| name).join("', '");
        let sql = format!("SELECT rolname FROM pg_roles WHERE rolname IN ('{names}')");
        let rows = connection.query(&sql).await?;
        let found = ROLES.iter().find(|(name, _)| rows.iter().any(|row| row.text(0) == *name));
        Ok(found.map_or(Self::Own, |(_, hosting)| *hosting))
    }

    /// Adds a refusal with the way to change one of the server's settings.
    pub fn require_setting(self, found: &mut Inspection, refusal: &str, name: &str, value: &str) {
        let setting = match (self, name) {
            (Self::Amazon, "wal_level") => "rds.logical_replication=1".to_owned(),
            (Self::CloudSql, "wal_level") => "cloudsql.logical_decoding=on".to_owned(),
            _ => format!("{name}={value}"),
        };
        let place = match self {
            Self::Own => {
                return found.require(refusal, format!("ALTER SYSTEM SET {name} = {value}"));
            }
            Self::Amazon => "the parameter group of the RDS instance or the Aurora cluster",
            Self::CloudSql => "the database flags of the Cloud SQL instance",
            Self::Azure => "the server parameters in Azure",
        };
        found.refusals.push(format!("{refusal} Set {setting} in {place}."));
    }

    /// The SQL condition that the current user may replicate, and the statement that allows it.
    pub fn replication_right(self, user: &str) -> (&'static str, String) {
        match self {
            Self::Amazon => (
                "EXISTS (SELECT FROM pg_roles WHERE rolname = 'rds_replication' AND \
                 pg_has_role(oid, 'MEMBER'))",
                format!("GRANT rds_replication TO {user}"),
            ),
            _ => (
                "rolreplication OR rolsuper FROM pg_roles WHERE rolname = user",
                format!("ALTER ROLE {user} REPLICATION"),
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hosted_database_gets_no_statement_that_its_provider_refuses() {
        for (hosting, remedy) in [
            (Hosting::Own, "ALTER SYSTEM SET wal_level = logical"),
            (Hosting::Amazon, "rds.logical_replication=1 in the parameter group"),
            (Hosting::CloudSql, "cloudsql.logical_decoding=on in the database flags"),
            (Hosting::Azure, "wal_level=logical in the server parameters"),
        ] {
            let mut found = Inspection::default();
            hosting.require_setting(&mut found, "No.", "wal_level", "logical");
            assert_eq!(found.statements.is_empty(), hosting != Hosting::Own);
            assert!([found.refusals, found.statements].concat().concat().contains(remedy));
        }
    }
}
