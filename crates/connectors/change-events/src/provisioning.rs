//! What the change capture connectors share when the worker configures them from a URL.

use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::provisioning::{Inspection, TableName, properties};

use crate::captured_columns::{self, CAPTURED_COLUMNS};
use crate::identities::TABLE_IDENTITY;

/// Why a source cannot get another address while the server at its former one refuses it.
pub const UNINSPECTABLE_FORMER: &str = "The former server responds, but cannot be compared with that one. \
    Stop it, or first set its new password with its former address";

/// The setting that replaces those of the server's address, the user, the database and TLS.
pub const URL: &str = "headwater.database.url";
pub const CONNECTION_SETTINGS: [&str; 2] = [URL, "database.password"];
pub const INCLUDED_TABLES: &str = "table.include.list";

/// The settings with which events have the database's exact values, under names that suit Avro.
pub fn settings(own: &[(&str, &str)]) -> Properties {
    let shared = [
        // A worker of 0.5.0 deletes a truncated table's rows only if it gets this event.
        ("skipped.operations", "none"),
        ("snapshot.mode", "when_needed"),
        ("schema.name.adjustment.mode", "avro"),
        ("field.name.adjustment.mode", "avro"),
        // Each field then has its column's name, which the adjustment may have changed.
        ("column.propagate.source.type", ".*"),
        ("headwater.omit.column.defaults", "true"),
        ("headwater.optional.value.fields", "true"),
        ("headwater.escape.nonlatin.names", "true"),
    ];

    properties(shared.into_iter().chain(own.iter().copied()))
}

/// Values for the required settings `names`, which the connector does not use if it has a [`URL`].
pub fn replaced_by_url(given: &Properties, names: &[&str]) -> Properties {
    properties(names.iter().filter(|_| given.contains_key(URL)).map(|name| (*name, URL)))
}

/// The index of a table among the `existing` schemas and names. A name without a schema is looked
/// up in each schema of the `search_path`. Case matters only if it tells tables apart.
pub fn find_table(
    wanted: &TableName,
    search_path: &[String],
    existing: &[(&str, &str)],
) -> Option<usize> {
    let schemas = if wanted.schema.is_some() { wanted.schema.as_slice() } else { search_path };
    schemas.iter().find_map(|schema| {
        let exact = existing.iter().position(|it| *it == (schema.as_str(), wanted.name.as_str()));
        let folded = |schema: &str, name: &str| (schema.to_lowercase(), name.to_lowercase());
        let mut similar = (0..existing.len()).filter(|index| {
            folded(existing[*index].0, existing[*index].1) == folded(schema, &wanted.name)
        });
        exact.or_else(|| similar.next().filter(|_| similar.next().is_none()))
    })
}

/// Adds a pattern for exactly this `name` to the include or exclude list `setting`.
pub fn add_to_list(inspection: &mut Inspection, given: &Properties, setting: &str, name: &str) {
    let pattern = exact_pattern(name);
    let list = inspection.settings.get(setting).or(given.get(setting));

    let mut patterns = Vec::from_iter(list.into_iter().flat_map(|list| list.split(',')));
    if !patterns.contains(&pattern.as_str()) {
        patterns.push(&pattern);
    }
    let list = patterns.join(",");
    inspection.set(setting, list);
}

fn exact_pattern(name: &str) -> String {
    format!("(?-i){}", regex::escape(name).replace(',', r"\x2C").replace(' ', r"\x20"))
}

/// The include list without the patterns that [`add_to_list`] has added for these tables.
pub fn without_tables(given: &Properties, tables: &[String]) -> Result<Properties> {
    let removed = Vec::from_iter(tables.iter().map(|name| exact_pattern(name)));
    let listed = given.get(INCLUDED_TABLES).into_iter().flat_map(|list| list.split(','));
    let kept = Vec::from_iter(listed.filter(|pattern| removed.iter().all(|it| it != pattern)));

    // An empty list would include every table.
    if kept.is_empty() {
        return Err(ConnectError::config("A source needs at least one table."));
    }

    let mut changes = properties([(INCLUDED_TABLES, kept.join(",").as_str())]);
    let columns = captured_columns::without_tables(given, tables);
    changes.extend(columns.map(|text| (CAPTURED_COLUMNS.to_owned(), text)));
    let identities = tables.iter().map(|table| format!("{TABLE_IDENTITY}{table}"));
    changes.extend(identities.filter(|it| given.contains_key(it)).map(|it| (it, String::new())));
    Ok(changes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Patterns;

    #[test]
    fn case_matters_only_between_similar_tables() {
        let existing = [("app", "Orders"), ("app", "orders"), ("app", "Tags"), ("public", "tags")];
        let path = ["app".to_owned(), "public".to_owned()];
        let find = |schema: Option<&str>, name: &str| {
            let wanted = TableName { schema: schema.map(str::to_owned), name: name.to_owned() };
            find_table(&wanted, &path, &existing)
        };

        assert_eq!(find(None, "orders"), Some(1));
        assert_eq!(find(None, "ORDERS"), None);
        assert_eq!(find(None, "TAGS"), Some(2));
        assert_eq!(find(Some("PUBLIC"), "TAGS"), Some(3));
        assert_eq!(find(Some("public"), "orders"), None);
    }

    #[test]
    fn a_listed_name_matches_only_itself() {
        let names = ["a.b", "a.x, y ", "a.c+(d)$-#&~", "a.größe", "a.b"];
        let mut inspection = Inspection::default();
        for name in names {
            add_to_list(&mut inspection, &Properties::new(), INCLUDED_TABLES, name);
        }

        let list = &inspection.settings[INCLUDED_TABLES];
        let patterns = Patterns::parse(list).unwrap();
        assert_eq!(list.split(',').count(), 4);
        assert!(names.iter().all(|name| patterns.matches(name)));
        assert!(!["a.B", "axb", "a.x, y"].iter().any(|name| patterns.matches(name)));

        let names = names.map(str::to_owned);
        let rest = without_tables(&inspection.settings, &names[1..4]).unwrap();
        assert_eq!(rest[INCLUDED_TABLES], r"(?-i)a\.b");
        assert!(without_tables(&inspection.settings, &names).is_err());
    }
}
