//! Parses GROUP BY, and expands ROLLUP and CUBE into grouping sets.

use sqlparser::tokenizer::Token;

use super::ViewParser;
use crate::ast::view::{Expr, ExprKind, GroupBy};
use crate::error::Result;
use crate::limits::MAX_GROUPING_SETS;

type Sets = Vec<Vec<usize>>;

impl ViewParser<'_, '_, '_> {
    pub(super) fn group_by(&mut self) -> Result<GroupBy> {
        let (mut keys, mut sets) = (Vec::new(), vec![Vec::new()]);
        for element in self.separated(|it| it.grouping_element(&mut keys))? {
            sets = self.product(&sets, &element)?;
        }
        Ok(GroupBy { keys, sets })
    }

    fn check_set_count(&self, count: usize) -> Result<()> {
        if count > MAX_GROUPING_SETS {
            return Err(self.refusal(&format!("more than {MAX_GROUPING_SETS} grouping sets")));
        }
        Ok(())
    }

    fn product(&self, left: &[Vec<usize>], right: &[Vec<usize>]) -> Result<Sets> {
        self.check_set_count(left.len() * right.len())?;
        Ok(left.iter().flat_map(|a| right.iter().map(move |b| [&a[..], b].concat())).collect())
    }

    fn grouping_element(&mut self, keys: &mut Vec<Expr>) -> Result<Sets> {
        if self.take("GROUPING SETS") {
            let element = |it: &mut Self| it.nested(|it| it.grouping_element(keys));
            return Ok(self.enclosed(|it| it.separated(element))?.concat());
        }

        let is_cube = self.is("CUBE");
        if *self.peek(1) != Token::LParen || !(self.take("CUBE") || self.take("ROLLUP")) {
            return Ok(vec![self.grouping_set(keys)?]);
        }

        let parts = self.enclosed(|it| it.separated(|it| it.grouping_set(keys)))?;
        self.check_set_count(parts.len())?;
        if is_cube {
            let with_and_without = |sets: Sets, part| self.product(&sets, &[part, Vec::new()]);
            return parts.into_iter().try_fold(vec![Vec::new()], with_and_without);
        }
        Ok((0..=parts.len()).rev().map(|length| parts[..length].concat()).collect())
    }

    /// Adds one expression or a list in parentheses to `keys`, and returns their positions.
    fn grouping_set(&mut self, keys: &mut Vec<Expr>) -> Result<Vec<usize>> {
        if [self.peek(0), self.peek(1)] == [&Token::LParen, &Token::RParen] {
            return self.enclosed(|_| Ok(Vec::new()));
        }

        let first = keys.len();
        match self.expr()? {
            Expr { kind: ExprKind::Row, args, .. } => keys.extend(args),
            key => keys.push(key),
        }
        Ok((first..keys.len()).collect())
    }
}
