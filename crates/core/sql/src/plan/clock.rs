//! The operator by which the rows of a view follow the clock (decision 159).

use serde::{Deserialize, Serialize};

use crate::expr::Expr;

/// Appends a column that depends on the clock to each row, and changes the row when that changes.
///
/// The column is a struct of the value and of the message of its error. A CASE may never use the
/// value, so only the expression that does can fail.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Clocked {
    /// An expression such as `now() - INTERVAL '1 day'`, whose only column is the view's clock.
    pub reading: Expr,
    /// The column's value, for the row with the reading appended.
    pub value: Expr,
    pub crossing: Crossing,
}

/// The reading at which the value of a row changes. Each variant has an expression of the row.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Crossing {
    /// The value depends on whether the reading is greater than the expression.
    Exceeds(Expr),
    /// The value depends on whether the reading is at least the expression.
    Reaches(Expr),
    Equals(Expr),
    /// The value changes at most once as the reading grows, and a search around the expression
    /// finds where.
    Near(Expr),
    /// Every reading can give another value.
    Everywhere,
}

impl Crossing {
    pub fn expr(&self) -> Option<&Expr> {
        match self {
            Self::Exceeds(it) | Self::Reaches(it) | Self::Equals(it) | Self::Near(it) => Some(it),
            Self::Everywhere => None,
        }
    }

    pub fn expr_mut(&mut self) -> Option<&mut Expr> {
        match self {
            Self::Exceeds(it) | Self::Reaches(it) | Self::Equals(it) | Self::Near(it) => Some(it),
            Self::Everywhere => None,
        }
    }
}
