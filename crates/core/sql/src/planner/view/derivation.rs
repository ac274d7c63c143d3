//! Derives the collation of a text from its operands as PostgreSQL does, and the labels of an enum.

use std::collections::BTreeSet;

use crate::collation::{Collation, ColumnOrder};
use crate::expr::Expr;
use crate::expr::postgres::{CHAR, CITEXT, ENUM, MYSQL_ENUM, OPAQUE, constant_text};
use crate::types::Type;

/// Of two collations in one expression, the stronger one applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Strength {
    Default,
    Column,
    /// That of COLLATE.
    Explicit,
}

#[derive(Clone, PartialEq)]
pub(super) enum Text {
    Collated(Strength, Collation),
    /// The least or greatest text by this collation, which is useless under another one.
    Extreme(Collation),
    /// Two collations of the same strength have met. Only COLLATE can give the text an order.
    Conflict,
}

#[derive(Clone, Default)]
pub(super) struct Labels {
    /// Empty if the order is unknown.
    pub in_order: Vec<String>,
    /// The captured tables and their columns from which the values come.
    pub origins: BTreeSet<(String, String)>,
}

/// The order of the texts and of the enums in a value. A constant has neither.
#[derive(Clone, Default)]
pub(super) struct Derived {
    pub text: Option<Text>,
    pub labels: Option<Labels>,
    /// The captured tables and their columns from which the texts come.
    pub text_origins: BTreeSet<(String, String)>,
    /// The names of the types that its opaque values, or the elements of its arrays, have in their
    /// database.
    pub opaque_types: BTreeSet<String>,
}

impl Text {
    pub fn of_column(collation: Collation) -> Text {
        let strength = if collation.is_default { Strength::Default } else { Strength::Column };
        Text::Collated(strength, collation)
    }

    fn merged(self, other: Text) -> Text {
        use Text::{Collated, Conflict, Extreme};

        match (self, other) {
            (Extreme(own), Collated(strength, other))
            | (Collated(strength, other), Extreme(own))
                if strength == Strength::Default || own.sorts_like(&other) =>
            {
                Extreme(own)
            }
            (Collated(a, first), Collated(b, second)) if a != b => {
                if a > b {
                    Collated(a, first)
                } else {
                    Collated(b, second)
                }
            }
            // No database has the defaults of two, so the first one is as good as any.
            (Collated(strength, first), Collated(_, second))
                if strength == Strength::Default || first.sorts_like(&second) =>
            {
                Collated(strength, first)
            }
            (explicit @ Collated(Strength::Explicit, _), Conflict)
            | (Conflict, explicit @ Collated(Strength::Explicit, _)) => explicit,
            _ => Conflict,
        }
    }
}

impl Labels {
    fn merged(mut self, other: Labels) -> Labels {
        if self.in_order != other.in_order {
            self.in_order.clear();
        }
        self.origins.extend(other.origins);
        self
    }
}

impl Derived {
    /// The order of an enum whose labels a constant lists in JSON.
    pub fn of_labels(list: &Expr) -> Derived {
        let labels = constant_text(list).and_then(|list| serde_json::from_str(list).ok());
        let labels = labels.map(|in_order| Labels { in_order, ..Labels::default() });
        Derived { labels, ..Derived::default() }
    }

    pub fn merged<'a>(all: impl IntoIterator<Item = &'a Derived> + Clone) -> Derived {
        Derived {
            text: all.clone().into_iter().filter_map(|it| it.text.clone()).reduce(Text::merged),
            labels: all
                .clone()
                .into_iter()
                .filter_map(|it| it.labels.clone())
                .reduce(Labels::merged),
            text_origins: all.clone().into_iter().flat_map(|it| it.text_origins.clone()).collect(),
            opaque_types: all.into_iter().flat_map(|it| it.opaque_types.clone()).collect(),
        }
    }

    /// Those of the operands from which this was merged that can be constants of its enum.
    pub fn enum_constants(&self, operands: &[Expr]) -> Vec<(Expr, Vec<String>)> {
        let Some(labels) = self.labels.as_ref().filter(|it| !it.in_order.is_empty()) else {
            return Vec::new();
        };
        let is_constant = |it: &&Expr| *it.ty.item_or_self() == ENUM && it.columns().is_empty();
        operands
            .iter()
            .filter(is_constant)
            .map(|it| (it.clone(), labels.in_order.clone()))
            .collect()
    }

    /// What a result of this type keeps.
    pub fn within(mut self, ty: &Type) -> Derived {
        if !ty.contains(&|it| matches!(*it, Type::String | CHAR | CITEXT | MYSQL_ENUM)) {
            self.text = None;
            self.text_origins.clear();
        }
        self.labels.take_if(|_| !ty.contains(&|it| *it == ENUM));
        if !ty.contains(&|it| *it == OPAQUE) {
            self.opaque_types.clear();
        }
        self
    }

    /// What a column keeps of its expression. COLLATE is explicit only within one expression.
    pub fn into_column(self) -> Derived {
        let text = self.text.map(|text| match text {
            Text::Collated(Strength::Explicit, collation) => Text::of_column(collation),
            other => other,
        });
        Derived { text, ..self }
    }

    pub fn collation(&self) -> Option<&Collation> {
        match self.text.as_ref()? {
            Text::Collated(_, collation) | Text::Extreme(collation) => Some(collation),
            Text::Conflict => None,
        }
    }

    pub fn is_nondeterministic(&self) -> bool {
        self.collation().is_some_and(|collation| !collation.is_deterministic)
    }

    /// The order that a view records for a column, for the queries that read it.
    pub fn recorded(&self) -> Option<ColumnOrder> {
        let labels = self.labels.as_ref().filter(|labels| !labels.in_order.is_empty());
        let labels = labels.map(|labels| ColumnOrder::Labels(labels.in_order.clone()));
        let opaque = || self.opaque_types.last().cloned().map(ColumnOrder::Opaque);
        labels.or_else(opaque).or_else(|| self.collation().cloned().map(ColumnOrder::Collation))
    }
}
