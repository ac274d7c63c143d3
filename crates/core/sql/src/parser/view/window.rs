//! Parses the windows of OVER and WINDOW.

use sqlparser::tokenizer::Token;

use super::ViewParser;
use crate::ast::view::{Frame, FrameBound, Window};
use crate::error::Result;

impl ViewParser<'_, '_, '_> {
    pub(super) fn named_window(&mut self) -> Result<(String, Window)> {
        let is_of_streams = ["TUMBLING", "HOPPING", "SESSION"].iter().any(|it| self.is(it));
        if is_of_streams && *self.peek(1) == Token::LParen {
            return Err(self.refusal(
                "ksqlDB's WINDOW clause. Group by DATE_TRUNC or DATE_BIN, or send the SELECT over HTTP",
            ));
        }

        let name = self.identifier()?.text;
        self.expect("AS")?;
        Ok((name, self.window()?))
    }

    pub(super) fn window(&mut self) -> Result<Window> {
        if *self.peek(0) != Token::LParen {
            return Ok(Window { base: Some(self.identifier()?), ..Window::default() });
        }

        self.enclosed(|it| {
            let is_clause = ["PARTITION", "ROWS", "RANGE", "GROUPS"].iter().any(|word| it.is(word));
            let window = Window {
                base: (it.is_identifier() && !is_clause).then(|| it.identifier()).transpose()?,
                partition: it.listed("PARTITION BY", Self::expr)?,
                order: it.listed("ORDER BY", Self::sort_key)?,
                frame: (it.is("ROWS") || it.is("RANGE")).then(|| it.frame()).transpose()?,
            };
            it.refuse_any(&["GROUPS", "EXCLUDE"]).map(|()| window)
        })
    }

    fn frame(&mut self) -> Result<Box<Frame>> {
        let counts_rows = self.choose(&[("ROWS", true), ("RANGE", false)])?;
        let has_end = self.take("BETWEEN");
        let mut bounds = [self.frame_bound("PRECEDING")?, FrameBound::CurrentRow];
        if has_end {
            self.expect("AND")?;
            bounds[1] = self.frame_bound("FOLLOWING")?;
        }
        Ok(Box::new(Frame { counts_rows, bounds }))
    }

    fn frame_bound(&mut self, unbounded_side: &str) -> Result<FrameBound> {
        if self.take("UNBOUNDED") {
            return self.expect(unbounded_side).map(|()| FrameBound::Unbounded);
        } else if self.take("CURRENT ROW") {
            return Ok(FrameBound::CurrentRow);
        }

        let distance = self.expr()?;
        let precedes = self.choose(&[("PRECEDING", true), ("FOLLOWING", false)])?;
        Ok(FrameBound::Offset { distance, precedes })
    }
}
