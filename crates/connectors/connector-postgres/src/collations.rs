//! Reads the database's time zone, and how it declares and sorts the columns of a table.
//!
//! The catalogs' columns for locales differ between versions, so the queries read them as JSON.
//! An underscore marks a locale of the C library, so those of ICU get hyphens instead.

use std::collections::BTreeMap;

use headwater_connect_data::Result;
use headwater_connector_api::provisioning::ColumnOrder;

use crate::catalog::Catalog;
use crate::wire::identifier;

/// The connection has set its own zone. If the database has none, that of the server's log stands
/// for the server's, because `initdb` writes the same for both.
const TIME_ZONE: &str = "SELECT coalesce(( \
        SELECT substr(setting, 10) FROM pg_db_role_setting, unnest(setconfig) setting \
        WHERE setrole = 0 AND setting ILIKE 'timezone=%' \
          AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())) \
        ORDER BY setdatabase DESC LIMIT 1 \
    ), current_setting('log_timezone'))";

/// The C library of Alpine Linux accepts every locale and sorts by bytes, which `'a' < 'B'` shows.
/// Custom rules of ICU make a locale unknown.
const DATABASE_LOCALE: &str = "SELECT CASE \
        WHEN d->>'daticurules' IS NOT NULL THEN '@rules' \
        WHEN 'a' < 'B' THEN \
            coalesce(replace(coalesce(d->>'datlocale', d->>'daticulocale'), '_', '-'), d->>'datcollate') \
        ELSE 'C' END \
    FROM pg_database, to_jsonb(pg_database) d WHERE datname = current_database()";

impl Catalog {
    pub async fn time_zone(&mut self) -> Result<String> {
        Ok(self.connection.query_one(TIME_ZONE).await?.text(0).to_owned())
    }

    pub async fn locale(&mut self) -> Result<String> {
        Ok(self.connection.query_one(DATABASE_LOCALE).await?.text(0).to_owned())
    }

    /// By name, the columns of a table that have enums, and those with another collation than the
    /// database's.
    pub async fn column_orders(&mut self, oid: u32) -> Result<BTreeMap<String, ColumnOrder>> {
        let mut orders = self.collations(oid).await?;
        let sql = format!(
            "SELECT attname, enumlabel FROM pg_attribute JOIN pg_type t ON t.oid = atttypid \
             LEFT JOIN pg_type element ON element.oid = t.typelem \
             JOIN pg_enum ON enumtypid IN (t.oid, t.typbasetype, element.oid, element.typbasetype) \
             WHERE attrelid = {oid} AND NOT attisdropped ORDER BY enumsortorder"
        );

        for row in self.connection.query(&sql).await? {
            let order = orders.entry(row.text(0).to_owned());
            if let ColumnOrder::Labels(labels) = order.or_insert(ColumnOrder::Labels(Vec::new())) {
                labels.push(row.text(1).to_owned());
            }
        }
        Ok(orders)
    }

    /// By column, the schema and the name of its enum.
    pub async fn enum_types(&mut self, oid: u32) -> Result<BTreeMap<String, (String, String)>> {
        let sql = format!(
            "SELECT attname, nspname, typname FROM pg_attribute JOIN pg_type t ON t.oid = atttypid \
             JOIN pg_namespace n ON n.oid = typnamespace \
             WHERE attrelid = {oid} AND NOT attisdropped AND typtype = 'e'"
        );
        let rows = self.connection.query(&sql).await?;
        let texts = rows.iter().map(|row| [0, 1, 2].map(|index| row.text(index).to_owned()));
        Ok(texts.map(|[column, schema, name]| (column, (schema, name))).collect())
    }

    pub async fn not_null_columns(&mut self, oid: u32) -> Result<Vec<String>> {
        let sql = format!(
            "SELECT attname FROM pg_attribute WHERE attrelid = {oid} AND attnum > 0 AND attnotnull"
        );
        Ok(self.connection.query(&sql).await?.iter().map(|row| row.text(0).to_owned()).collect())
    }

    async fn collations(&mut self, oid: u32) -> Result<BTreeMap<String, ColumnOrder>> {
        let sql = format!(
            "SELECT attname, collname, \
                CASE WHEN c->>'collicurules' IS NOT NULL THEN '@rules' WHEN collprovider = 'b' THEN 'C' \
                WHEN collprovider = 'c' THEN c->>'collcollate' \
                ELSE replace(coalesce(c->>'colllocale', c->>'colliculocale', c->>'collcollate'), \
                    '_', '-') END, \
                c->>'collisdeterministic' IS DISTINCT FROM 'false', \
                collprovider = 'c' AND collnamespace = 'pg_catalog'::regnamespace \
             FROM pg_attribute JOIN pg_collation p ON p.oid = attcollation, to_jsonb(p) c \
             WHERE attrelid = {oid} AND NOT attisdropped AND collprovider <> 'd'"
        );

        let mut orders = BTreeMap::new();
        for row in self.connection.query(&sql).await? {
            let probe = format!("SELECT 'a' < 'B' COLLATE pg_catalog.{}", identifier(row.text(1)));
            let is_bytewise = row.flag(4) && !self.connection.query_one(&probe).await?.flag(0);

            let locale = if is_bytewise { "C" } else { row.text(2) }.to_owned();
            let order = ColumnOrder::Collation { locale, is_deterministic: row.flag(3) };
            orders.insert(row.text(0).to_owned(), order);
        }
        Ok(orders)
    }
}
