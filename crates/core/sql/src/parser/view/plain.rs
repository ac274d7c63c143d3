//! Parses CREATE VIEW, and replaces the name of such a view by its query (decision 181).

use std::sync::Arc;

use sqlparser::tokenizer::Location;

use super::ViewParser;
use crate::ast::view::{Alias, ColumnAlias, FromItem, Mention, Query};
use crate::ast::{Name, ObjectStatement, Statement};
use crate::error::{Error, Result};
use crate::parser::cursor::Cursor;
use crate::parser::parse_nested;

impl Cursor<'_, '_> {
    /// Parses what follows CREATE VIEW.
    pub(in crate::parser) fn create_plain_view(&mut self, or_replace: bool) -> Result<Statement> {
        let start = self.parser.index();
        let (view, name) = self.new_relation_name()?;
        let own = self.mention(start, &view, true);

        let mut parser = ViewParser { mentions: vec![own], ..ViewParser::new(self) };
        let columns = parser.column_names()?;
        parser.expect("AS")?;
        let query = parser.query()?;
        parser.refuse_any(&["EMIT", "WITH"])?;

        let query = Box::new(parser.definition(columns, query));
        Ok(ObjectStatement::CreateView { view, name, or_replace, query }.into())
    }

    /// Describes the name that reaches from the token `start` to the last parsed one.
    pub(super) fn mention(&self, start: usize, name: &Name, has_alias: bool) -> Mention {
        let place = |it: Location| (it.line, it.column);
        let last = self.parser.token_at(self.parser.index() - 1).span;
        let first = self.parser.token_at(start).span;
        let places = [first.start, last.start, last.end].map(place);
        Mention { key: name.text.clone(), places, has_alias }
    }
}

impl ViewParser<'_, '_, '_> {
    /// The subquery that stands for `view`, whose CREATE is `statement`. `own` is its alias,
    /// unless another follows.
    pub(super) fn inlined(&mut self, view: &Name, statement: &str, own: Alias) -> Result<FromItem> {
        // The frames of the second parser count as one more level.
        let (nesting, relation_count) = (self.nesting + 1, self.relation_count);
        let parsed = parse_nested(self.cursor.dialect, statement, |cursor| {
            let mut parser = ViewParser { nesting, relation_count, ..ViewParser::new(cursor) };
            let parts = parser.nested(ViewParser::stored_view)?;
            Ok((parts, parser.inputs, parser.relation_count))
        });
        // The positions in the view's text mean nothing in this statement.
        let ((columns, query), inputs, relation_count) =
            parsed.map_err(|error| Error { position: Some(view.position), ..error })?;

        self.relation_count = relation_count;
        self.inputs.extend(inputs.into_iter().map(|it| Name { position: view.position, ..it }));
        let alias = self.alias_or(Alias { columns, ..own })?;
        // The view's query sees no columns of any enclosing query.
        let view = Some(view.text.as_str().into());
        Ok(FromItem::Subquery { query: Arc::new(query), alias, levels_up: usize::MAX, view })
    }

    /// Parses the columns and the query of a whole CREATE, which has been accepted before.
    fn stored_view(&mut self) -> Result<(Vec<ColumnAlias>, Query)> {
        for words in ["CREATE", "OR REPLACE", "MATERIALIZED", "VIEW", "IF NOT EXISTS"] {
            self.take(words);
        }
        self.dotted_name(Cursor::any_name)?;
        let columns = self.column_names()?;
        self.view_query().map(|(_, query)| (columns, query))
    }
}
