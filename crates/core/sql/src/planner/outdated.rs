//! Finds the stored queries whose statements would compute other values today, and the statements
//! that replace them.

use crate::catalog::{Catalog, PersistentQuery};
use crate::collation::ColumnOrder;
use crate::collection::Collection;
use crate::dialect::Dialect;
use crate::expr::postgres::{Function, constant_text};
use crate::expr::{Expr, Op};
use crate::plan::Pipeline;
use crate::reserved::quoted;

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
    fn outdated_view(&self, query: &PersistentQuery, view: &Collection) -> Option<Outdated> {
        let properties = self.stored_statement(view)?.properties;
        let names_zone = properties.iter().any(|(name, _)| name.text == "TIME_ZONE");
        let zone = self.ignored_time_zone(&query.plan).filter(|_| !names_zone);

        let dates =
            zone.map(|it| format!("dates are those of UTC, and not of its database's zone {it}"));
        let like =
            self.has_bytewise_like(query).then(|| "LIKE ignores MySQL's collation".to_owned());
        let rules = dates.into_iter().chain(like).reduce(|first, second| first + "; " + &second)?;

        let replacement = match zone {
            Some(zone) => format!(
                "CREATE OR REPLACE MATERIALIZED VIEW {} WITH (TIME_ZONE = '{zone}') AS its present \
                 query;",
                quoted(&view.name)
            ),
            None => or_replace(query.statement.trim().trim_end_matches(';'))? + ";",
        };
        Some(Outdated { rules, replacement })
    }

    /// Whether a view of format 4 or earlier has a LIKE with letters, and reads a text of MySQL whose
    /// collation is not binary. With COLLATE, its author has chosen.
    fn has_bytewise_like(&self, query: &PersistentQuery) -> bool {
        let plan = &query.plan;
        let is_like = |expr: &Expr| {
            expr.op == Op::Postgres(Function::Like)
                && expr.args[0].as_column().is_some()
                && constant_text(&expr.args[1]).is_none_or(|it| it.contains(char::is_alphabetic))
        };
        let is_loose = |order: &ColumnOrder| {
            matches!(order, ColumnOrder::Collation(it)
                if it.mysql_name().is_some_and(|name| !name.ends_with("_bin")))
        };
        let reads_loose = |Pipeline { source, used, .. }: &Pipeline| {
            let view = self.materializer(&source.name).and_then(|it| it.plan.pipeline.view());
            let rules = self.collection(&source.name).and_then(|it| it.capture.as_ref());
            source.row_columns().iter().enumerate().filter(|(at, _)| used[*at]).any(
                |(at, column)| {
                    let of_table = rules.and_then(|it| it.rules.column_orders.get(&column.name));
                    of_table.or_else(|| view?.column_orders.get(&at)).is_some_and(is_loose)
                },
            )
        };

        let operators = plan.pipeline.view().into_iter().flat_map(|view| &view.operators);
        !plan.has_large_rows()
            && !query.statement.to_uppercase().contains("COLLATE")
            && operators.flat_map(|it| it.exprs()).any(|expr| expr.find(&is_like).is_some())
            && plan.pipeline.all().any(reads_loose)
    }

    /// `None` if the query has the present rules, or if its author has chosen the former ones.
    pub fn outdated(&self, query: &PersistentQuery) -> Option<Outdated> {
        let (plan, sink) = (&query.plan, query.plan.sink.as_ref()?);
        let (name, statement) = (quoted(&sink.name), query.statement.trim().trim_end_matches(';'));

        if plan.is_view() {
            return self.outdated_view(query, sink);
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
