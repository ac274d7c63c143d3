//! Derives the collation of a text from its operands as PostgreSQL does, and the labels of an enum.

use std::collections::BTreeSet;

use crate::collation::{Collation, ColumnOrder};
use crate::expr::postgres::{CHAR, CITEXT, ENUM};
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
    pub fn merged<'a>(all: impl IntoIterator<Item = &'a Derived> + Clone) -> Derived {
        Derived {
            text: all.clone().into_iter().filter_map(|it| it.text.clone()).reduce(Text::merged),
            labels: all.into_iter().filter_map(|it| it.labels.clone()).reduce(Labels::merged),
        }
    }

    /// What a result of this type keeps.
    pub fn within(self, ty: &Type) -> Derived {
        let has_text = ty.contains(&|it| matches!(*it, Type::String | CHAR | CITEXT));
        let has_enum = ty.contains(&|it| *it == ENUM);
        Derived { text: self.text.filter(|_| has_text), labels: self.labels.filter(|_| has_enum) }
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
        labels.or_else(|| self.collation().cloned().map(ColumnOrder::Collation))
    }
}
