//! Finds the stored queries whose statements would compute other values today, and the statements
//! that replace them.

use crate::catalog::{Catalog, PersistentQuery};
use crate::dialect::Dialect;
use crate::parser::quoted;

/// How a query's results can differ from those of a new one.
#[derive(Debug, PartialEq, Eq)]
pub struct Outdated {
    /// The former rules that apply to it.
    pub rules: String,
    /// The statements that give it the present rules.
    pub replacement: String,
}

/// A CREATE statement with OR REPLACE; `None` if it does not begin with that word.
fn or_replace(statement: &str) -> Option<String> {
    let (first, rest) = statement.trim_start().split_once(char::is_whitespace)?;
    let has_words = rest.split_whitespace().next()?.eq_ignore_ascii_case("OR");
    let words = if has_words { "" } else { "OR REPLACE " };
    first.eq_ignore_ascii_case("CREATE").then(|| format!("CREATE {words}{rest}"))
}

impl Catalog {
    /// `None` if the query has the present rules, or if its author has chosen the former ones.
    pub fn outdated(&self, query: &PersistentQuery) -> Option<Outdated> {
        let (plan, sink) = (&query.plan, query.plan.sink.as_ref()?);
        let (name, statement) = (quoted(&sink.name), query.statement.trim().trim_end_matches(';'));

        if plan.is_view() {
            let zone = self.ignored_time_zone(plan)?;
            let properties = self.stored_statement(sink)?.properties;
            return properties.iter().all(|(name, _)| name.text != "TIME_ZONE").then(|| Outdated {
                rules: format!("dates are those of UTC, and not of its database's zone {zone}"),
                replacement: format!(
                    "CREATE OR REPLACE MATERIALIZED VIEW {name} WITH (TIME_ZONE = '{zone}') AS its \
                     present query;"
                ),
            });
        }

        let named = query.properties.get(Dialect::PROPERTY).and_then(|it| Dialect::named(it));
        let rules = Vec::from_iter(plan.differences()).join("; ");
        if rules.is_empty() || named == Some(Dialect::Ksqldb) {
            return None;
        }

        let start = |place| format!("SET 'auto.offset.reset' = '{place}'");
        let steps = match (&query.owner, or_replace(statement).filter(|_| !plan.is_stateful())) {
            (None, _) => format!("TERMINATE {}; {}; {statement}", query.id, start("latest")),
            (Some(_), Some(create)) => {
                format!("SET '{}' = 'postgresql'; {create}", Dialect::PROPERTY)
            }
            (Some(_), None) => {
                let kind = sink.kind.to_string().to_uppercase();
                format!("DROP {kind} {name} DELETE TOPIC; {}; {statement}", start("earliest"))
            }
        };
        Some(Outdated { rules, replacement: steps + ";" })
    }
}
