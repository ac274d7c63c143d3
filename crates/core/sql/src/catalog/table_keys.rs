//! The keys of captured tables that have no name of their own in SQL.

use super::Resolver;
use crate::ast::{TableMapping, default_sql_name};
use crate::identifier::PUBLIC_SCHEMA;

/// Chooses the keys of the tables that a source captures without AS. A table's key has its
/// schema only if another relation has, or could claim, the one without.
pub(crate) fn qualify_tables(resolver: &Resolver, tables: &mut [TableMapping]) {
    let requested = tables.to_vec();

    for (index, mapping) in tables.iter_mut().enumerate() {
        let TableMapping { schema: Some(schema), table, sql_name, .. } = mapping else {
            continue;
        };
        let qualified = default_sql_name(&format!("{schema}.{table}"));
        let is_rival = |(at, other): (usize, &TableMapping)| {
            let is_public = other.schema.as_deref().is_none_or(|it| it == PUBLIC_SCHEMA);
            other.sql_name == *sql_name
                && (&other.schema, &other.table) != (&requested[index].schema, table)
                && (schema != PUBLIC_SCHEMA || is_public && at < index)
        };
        // MySQL may ignore the case of the name that the statement has.
        let is_own = |key: &str| {
            resolver.name_of(key).map(|it| {
                it.schema.eq_ignore_ascii_case(schema) && it.name.eq_ignore_ascii_case(table)
            })
        };

        let is_contested = is_own(&qualified) == Some(true)
            || is_own(sql_name).map_or(requested.iter().enumerate().any(is_rival), |it| !it);
        if is_contested && *sql_name == default_sql_name(table) {
            *sql_name = qualified;
        }
    }
}

/// Whether a key can be that of a captured table without AS.
pub(super) fn is_table_key(key: &str) -> bool {
    key.chars().all(|it| it.is_ascii_alphanumeric() || "._-".contains(it))
}
