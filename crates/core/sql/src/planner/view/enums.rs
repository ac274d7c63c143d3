//! Casts to the enums of a source's database.

use super::binder::Binder;
use super::types::{self, call, cast, constant_text, text, unsupported};
use crate::ast::Literal;
use crate::ast::view::CastTarget;
use crate::declaration::EnumType;
use crate::error::Result;
use crate::expr::postgres::{ENUM, Function};
use crate::expr::{Expr, Op};
use crate::identifier::folded_name;
use crate::types::Type;

/// Whether a value is NULL, or consists of string constants.
fn is_constant(value: &Expr) -> bool {
    match &value.op {
        Op::Array | Op::Postgres(Function::Cast) => value.args.iter().all(is_constant),
        op => *op == Op::Literal(Literal::Null) || constant_text(value).is_some(),
    }
}

/// Fails for a text that is no label, and gives the others the enum's order.
fn checked_label(value: Expr, EnumType { labels, .. }: &EnumType) -> Expr {
    let labels = serde_json::to_string(labels).expect("labels are JSON");
    call(Function::CastToEnum, ENUM, vec![value, text(&labels)])
}

impl Binder<'_> {
    /// A constant of the only enum with this name, in a query without a column to take its order from.
    pub(super) fn known_label(&self, constant: &Expr, name: &str) -> Option<Expr> {
        let mut enums = self.planner.catalog.enums();
        enums.retain(|it| folded_name(&it.name) == name);
        let [only] = &enums[..] else { return None };
        Some(checked_label(types::typed(constant.clone()), only))
    }

    /// The cast to a type that is not built in, or to an array of one.
    pub(super) fn cast_to_enum(&self, value: Expr, target: &CastTarget) -> Result<Expr> {
        let (item, ty) = match target {
            CastTarget::Array(item) => (&**item, Type::array(ENUM)),
            _ => (target, ENUM),
        };
        let CastTarget::Named(schema, name) = item else {
            return types::explicit_cast(value, target);
        };

        let enums = self.planner.catalog.enums();
        let mut named = enums.iter().filter(|it| {
            it.name == *name && schema.as_ref().is_none_or(|schema| it.schema == *schema)
        });
        let (known, is_ambiguous) = (named.next(), named.next().is_some());
        if let Some(known) = known.filter(|_| !is_ambiguous && value.ty.item_or_self() != &ENUM)
            && is_constant(&value)
        {
            self.planner.check_labels(&cast(value.clone(), &ty)?, &known.labels)?;
        }

        // The sources of earlier releases have not stored the names of their enums.
        let may_be_enum = known.is_some()
            || schema.is_some()
            || self.columns.iter().any(|it| *it.ty.item_or_self() == ENUM);

        match known.filter(|_| !is_ambiguous && ty == ENUM) {
            _ if !may_be_enum => Err(unsupported(format_args!("a cast to {name}"))),
            _ if value.ty == ty => Ok(value),
            _ if is_constant(&value) && ty != ENUM => cast(value, &ty),
            _ if is_constant(&value) && matches!(value.ty, Type::String | Type::Null) => {
                Ok(call(Function::AsEnum, Type::String, vec![types::typed(value)]))
            }
            Some(known) if value.ty == Type::String => Ok(checked_label(value, known)),
            _ => Err(unsupported(format_args!("a cast from {} to a user-defined type", value.ty))),
        }
    }
}
