//! Binds expressions other than operators.

use std::cell::OnceCell;

use headwater_sql::ast::Literal;
use headwater_sql::ast::view::{CastTarget, Expr, ExprKind, Query, SubqueryKind};
use headwater_sql::{JsonStyle, Type as SqlType, Value, write_json};

use super::{
    Binder, Entry, Origin, Plan, Typed, common_type, get_all, known, mismatch, unsupported,
};
use crate::error::{Error, Result, state};
use crate::system::casts::{self, Family, family, text_array};
use crate::system::catalog::{Catalog, Row, get_or_try_init};
use crate::system::functions::{self, integer, text};
use crate::types::Type;

const SET_FUNCTIONS: [&str; 4] =
    ["unnest", "generate_series", "generate_subscripts", "_pg_expandarray"];

pub(super) fn no_function(name: &str, args: &[Typed<'_>]) -> Error {
    let types = Vec::from_iter(args.iter().take(8).map(|arg| arg.ty.format(None))).join(", ");
    let message = format!("A query of the system catalogs cannot use {name} for ({types}).");
    Error::new(state::UNDEFINED_FUNCTION, message)
}

/// Whether a value is converted without a cast.
fn is_implicit(from: Type, to: Type) -> bool {
    match (family(from), family(to)) {
        _ if let (Some(from), Some(to)) = (from.element(), to.element()) => is_implicit(from, to),
        (Family::Text, _) if to == Type::REGCLASS => true,
        (Family::Other(Type::UNKNOWN), _) | (Family::Integer, Family::Float) => true,
        (from, to) => from == to,
    }
}

pub(super) fn cast_type(target: &CastTarget) -> Result<Type> {
    let (name, ty) = match target {
        CastTarget::Custom(name) => (name, Type::named(name)),
        CastTarget::Array(item) if let CastTarget::Custom(name) = &**item => {
            (name, Type::named(name).and_then(Type::array))
        }
        _ => return Err(unsupported("this type")),
    };
    ty.ok_or_else(|| {
        Error::new(state::UNDEFINED_OBJECT, format!("There is no type \"{name:.80}\"."))
    })
}

fn constant<'a>(literal: &Literal) -> Result<Typed<'a>> {
    let (value, ty) = match literal {
        Literal::Null => (Value::Null, Type::UNKNOWN),
        Literal::Boolean(value) => ((*value).into(), Type::BOOL),
        Literal::Integer(number) => (Value::BigInt((*number).into()), Type::INT4),
        Literal::BigInt(number) => (Value::BigInt(*number), Type::INT8),
        Literal::String(text) => (text.as_str().into(), Type::UNKNOWN),
        Literal::Double(_) | Literal::Decimal(_) => return Err(unsupported("numeric constants")),
    };
    Ok(Typed::constant(value, ty))
}

fn items(array: &Value) -> &[Value] {
    array.as_slice().unwrap_or_default()
}

impl<'a> Binder<'a> {
    pub(super) fn exprs(&mut self, exprs: &[Expr]) -> Result<Vec<Typed<'a>>> {
        exprs.iter().map(|expr| self.expr(expr)).collect()
    }

    pub(super) fn expr(&mut self, Expr { kind, args, .. }: &Expr) -> Result<Typed<'a>> {
        self.nested(|binder| match kind {
            ExprKind::Call(name) => match &*name.to_ascii_lowercase() {
                name if SET_FUNCTIONS.contains(&name) => binder.set_in_select_list(name, args),
                // PostgreSQL takes even `'2'` as a pattern here.
                "substring"
                    if let [_, Expr { kind: ExprKind::Literal(Literal::String(_)), .. }] =
                        &args[..] =>
                {
                    Err(unsupported("substring with a pattern"))
                }
                name => binder.exprs(args).and_then(|args| binder.call(name, args)),
            },
            ExprKind::Case { has_operand } => binder.case(*has_operand, args),
            ExprKind::Subquery(SubqueryKind::Any(operator), query) => {
                binder.any_row(operator, &args[0], query)
            }
            ExprKind::Subquery(kind, query) => binder.subquery(*kind, query),
            ExprKind::Aggregate(call) => binder.aggregate(call, args),
            ExprKind::Window(window) => binder.window(&args[0], window),
            _ => binder.exprs(args).and_then(|args| binder.operation(kind, args)),
        })
    }

    /// Binds an expression whose arguments are bound.
    fn operation(&mut self, kind: &ExprKind, mut args: Vec<Typed<'a>>) -> Result<Typed<'a>> {
        match kind {
            ExprKind::Literal(literal) => constant(literal),
            ExprKind::Parameter(index) => self.parameter(*index),
            ExprKind::Column { relation, name, .. } => {
                self.column(relation.as_ref().map(|it| it.name.as_str()), name)
            }
            ExprKind::Operator(name) => self.operator(name, args),
            ExprKind::Quantified { operator, is_all } => self.quantified(operator, *is_all, args),
            ExprKind::Cast(target, _) => self.cast(args.remove(0), cast_type(target)?),
            ExprKind::Field(name) => self.field(args.remove(0), name),
            ExprKind::Collate(name) if name == "C" || name.eq_ignore_ascii_case("default") => {
                Ok(args.remove(0))
            }
            ExprKind::Collate(_) => Err(unsupported("other collations than \"C\"")),
            _ => Err(unsupported("a row as a value")),
        }
    }

    fn any_row(&mut self, operator: &str, value: &Expr, query: &Query) -> Result<Typed<'a>> {
        let args = vec![self.expr(value)?, self.subquery(SubqueryKind::Array, query)?];
        self.quantified(operator, false, args)
    }

    fn parameter(&mut self, index: usize) -> Result<Typed<'a>> {
        let declared = self.declared.get(index).ok_or_else(|| {
            Error::new(state::UNDEFINED_PARAMETER, format!("There is no parameter ${}.", index + 1))
        })?;
        let text = self.parameters.get(index).and_then(|parameter| parameter.text.as_deref());
        let value = Typed {
            origin: Origin::Parameter(index),
            ..Typed::constant(text.into(), Type::UNKNOWN)
        };
        if *declared == Type::UNSPECIFIED { Ok(value) } else { self.cast(value, *declared) }
    }

    pub(super) fn column(&mut self, relation: Option<&str>, name: &str) -> Result<Typed<'a>> {
        for scope in self.scopes.iter().rev() {
            self.catalog.count_steps(scope.len() / 16)?;
            let mut found = scope.iter().filter(|entry| {
                entry.name == name
                    && relation.map_or(!entry.is_merged, |relation| relation == entry.relation)
            });
            let Some(entry) = found.next() else {
                // Each table has the hidden column `tableoid`, which is NULL where its first is.
                let mut own = scope.iter().filter(|it| relation.is_none_or(|r| r == it.relation));
                if name == "tableoid"
                    && let Some(&Entry { slot, table_oid: Some(oid), .. }) = own.next()
                {
                    self.reads.push((slot, false));
                    let first = vec![Typed::slot(slot, Type::OID)];
                    return Ok(self.strict(Type::OID, first, move |_, _| Ok(oid.into())));
                }
                continue;
            };
            if found.next().is_some() {
                let message = format!("The column {name} is ambiguous.");
                return Err(Error::new(state::AMBIGUOUS_COLUMN, message));
            }

            self.reads.push((entry.slot, false));
            return Ok(Typed::slot(entry.slot, entry.ty));
        }
        Err(Error::new(state::UNDEFINED_COLUMN, format!("There is no column {name}.")))
    }

    pub(super) fn cast(&mut self, value: Typed<'a>, to: Type) -> Result<Typed<'a>> {
        let (catalog, from) = (self.catalog, value.ty);
        match value.origin {
            _ if from == to => return Ok(value),
            Origin::Null => return Ok(Typed { ty: to, ..value }),
            _ if !casts::is_supported(from, to) => return Err(no_function("a cast", &[value])),
            Origin::Parameter(index) if self.parameter_types[index] == Type::UNSPECIFIED => {
                self.parameter_types[index] = if casts::is_named_oid(to) { Type::TEXT } else { to };
            }
            _ => {}
        }

        // A constant is converted once, and only if a row needs it.
        let (is_constant, once) = (from == Type::UNKNOWN, OnceCell::new());
        Ok(Typed::new(to, move |row| {
            let mut convert = || catalog.cast(&value.get(row)?, from, to);
            if is_constant { get_or_try_init(&once, convert).cloned() } else { convert() }
        }))
    }

    /// Converts a value as PostgreSQL does without a cast. A column stays one if its values do.
    pub(super) fn coerce(&mut self, value: Typed<'a>, to: Type) -> Result<Typed<'a>> {
        if !is_implicit(value.ty, to) {
            return Err(mismatch(value.ty, to));
        } else if family(value.ty) == family(to) && to != Type::INT4 {
            return Ok(Typed { ty: to, ..value });
        }
        self.cast(value, to)
    }

    pub(super) fn coerce_all(
        &mut self,
        values: Vec<Typed<'a>>,
        to: Type,
    ) -> Result<Vec<Typed<'a>>> {
        values.into_iter().map(|value| self.coerce(value, to)).collect()
    }

    /// Converts values to their common type.
    pub(super) fn comparable(&mut self, values: Vec<Typed<'a>>) -> Result<Vec<Typed<'a>>> {
        let ty = known(common_type(values.iter().map(|value| value.ty))?);
        self.coerce_all(values, ty)
    }

    /// A function of its arguments' values, which is NULL if one of those is.
    pub(super) fn strict(
        &self,
        ty: Type,
        args: Vec<Typed<'a>>,
        body: impl Fn(&Catalog<'_>, &[Value]) -> Result<Value> + 'a,
    ) -> Typed<'a> {
        self.apply(ty, args, move |catalog, args| {
            if args.iter().any(Value::is_null) { Ok(Value::Null) } else { body(catalog, args) }
        })
    }

    pub(super) fn apply(
        &self,
        ty: Type,
        args: Vec<Typed<'a>>,
        body: impl Fn(&Catalog<'_>, &[Value]) -> Result<Value> + 'a,
    ) -> Typed<'a> {
        let catalog = self.catalog;
        Typed::new(ty, move |row| {
            let args = get_all(&args, row)?;
            args.iter().try_for_each(|arg| catalog.count_value(arg))?;
            let result = body(catalog, &args)?;
            if matches!(result, Value::String(_) | Value::Array(_)) {
                catalog.count_bytes(result.byte_size())?;
            }
            Ok(result)
        })
    }

    /// A field of a result of `_pg_expandarray`, which is the only record.
    fn field(&self, record: Typed<'a>, name: &str) -> Result<Typed<'a>> {
        let index = ["x", "n"].iter().position(|field| *field == name);
        let index = index.filter(|_| record.ty == Type::RECORD).ok_or_else(|| {
            Error::new(state::UNDEFINED_COLUMN, format!("There is no field {name}."))
        })?;
        let field =
            move |_: &Catalog<'_>, args: &[Value]| Ok(items(&args[0]).get(index).cloned().into());
        Ok(self.strict(Type::INT4, vec![record], field))
    }

    fn case(&mut self, has_operand: bool, args: &[Expr]) -> Result<Typed<'a>> {
        let catalog = self.catalog;
        let (branches, [otherwise]) = args[usize::from(has_operand)..].as_chunks() else {
            unreachable!("the last argument of CASE is its ELSE");
        };
        let operand =
            has_operand.then_some(&args[0]).map(|operand| self.expr(operand)).transpose()?;
        let (mut conditions, mut results) = (Vec::new(), vec![self.expr(otherwise)?]);
        for [condition, result] in branches {
            let condition = self.expr(condition)?;
            conditions.push(match &operand {
                Some(operand) => self.operator("=", vec![operand.clone(), condition])?,
                None => self.coerce(condition, Type::BOOL)?,
            });
            results.push(self.expr(result)?);
        }

        let results = self.comparable(results)?;
        Ok(Typed::new(results[0].ty, move |row| {
            for (condition, result) in conditions.iter().zip(&results[1..]) {
                catalog.count_steps(1)?;
                if condition.holds(row)? {
                    return result.get(row);
                }
            }
            results[0].get(row)
        }))
    }

    fn subquery(&mut self, kind: SubqueryKind, query: &Query) -> Result<Typed<'a>> {
        let (mark, first_slot) = (self.reads.len(), self.slot_count);
        let Plan { columns, produce } = self.query(query)?;
        let ty = match (kind, &columns[..]) {
            (SubqueryKind::Exists, _) => Some(Type::BOOL),
            (SubqueryKind::Scalar, [column]) => Some(known(column.ty)),
            (SubqueryKind::Array, [column]) => known(column.ty).array(),
            _ => None,
        };
        let ty = ty.ok_or_else(|| {
            Error::new(state::SYNTAX_ERROR, "A subquery must have one column that is no array.")
        })?;

        let compute = move |row: &mut Row| match (kind, &produce(row)?[..]) {
            (SubqueryKind::Exists, rows) => Ok((!rows.is_empty()).into()),
            (SubqueryKind::Array, rows) => Ok(Value::array(rows.iter().map(|it| it[0].clone()))),
            (SubqueryKind::Scalar, []) => Ok(Value::Null),
            (SubqueryKind::Scalar, [only]) => Ok(only[0].clone()),
            _ => Err(Error::new(state::CARDINALITY_VIOLATION, "A subquery has more than one row.")),
        };
        if self.reads_since(mark).any(|slot| slot < first_slot) {
            return Ok(Typed::new(ty, compute));
        }
        let once = OnceCell::new();
        Ok(Typed::new(ty, move |row| get_or_try_init(&once, || compute(row)).cloned()))
    }

    fn set_in_select_list(&mut self, name: &str, args: &[Expr]) -> Result<Typed<'a>> {
        // The arguments cannot have another set, which would be computed at the same time.
        let stages = self.stages.take();
        let args = self.exprs(args)?;
        self.stages = stages;

        let (array, ty) =
            self.set_function(name, &args)?.ok_or_else(|| no_function(name, &args))?;
        self.selected_set(name, array, ty)
    }

    /// For a function that returns a set, an array with its values, and their type.
    pub(super) fn set_function(
        &mut self,
        name: &str,
        args: &[Typed<'a>],
    ) -> Result<Option<(Typed<'a>, Type)>> {
        let element = args.first().and_then(|array| array.ty.element());
        let (args, ty, body): (_, _, fn(&Catalog<'_>, &[Value]) -> _) = match (name, args, element)
        {
            ("unnest", [array], Some(element)) => return Ok(Some((array.clone(), element))),
            ("generate_series", [_, _], _) => {
                let ty = common_type(args.iter().map(|arg| arg.ty).chain([Type::INT4]))?;
                (self.coerce_all(args.to_vec(), Type::INT8)?, ty, |catalog, args| {
                    let (first, last) = (integer(&args[0]), integer(&args[1]));
                    let count = usize::try_from(last.saturating_sub(first)).unwrap_or(0);
                    catalog.count_bytes(count.saturating_mul(size_of::<Value>()))?;
                    Ok(Value::array((first..=last).map(Value::BigInt)))
                })
            }
            ("generate_subscripts", [array, dimension], Some(_)) => {
                let first = Typed::constant(array.ty.first_subscript().into(), Type::INT4);
                let args = vec![array.clone(), self.coerce(dimension.clone(), Type::INT4)?, first];
                (args, Type::INT4, |_, args| {
                    let count = if integer(&args[1]) == 1 { items(&args[0]).len() } else { 0 };
                    Ok(Value::array((integer(&args[2])..).take(count).map(Value::BigInt)))
                })
            }
            ("_pg_expandarray", [_], Some(Type::INT2 | Type::INT4)) => {
                (args.to_vec(), Type::RECORD, |_, args| {
                    let record =
                        |(it, at): (&Value, i64)| Value::structure([it.clone(), at.into()]);
                    Ok(Value::array(items(&args[0]).iter().zip(1..).map(record)))
                })
            }
            _ => return Ok(None),
        };
        Ok(Some((self.strict(ty, args, body), ty)))
    }

    pub(super) fn call(&mut self, name: &str, args: Vec<Typed<'a>>) -> Result<Typed<'a>> {
        let Some(function) = functions::find(name) else { return self.generic_call(name, args) };
        let accepts = |(parameters, _): &(Vec<Type>, Type)| {
            parameters.len() == args.len()
                && args.iter().zip(parameters).all(|(arg, to)| is_implicit(arg.ty, *to))
        };
        let (parameters, ty) =
            function.overloads().find(accepts).ok_or_else(|| no_function(name, &args))?;

        let args = args.into_iter().zip(parameters).map(|(arg, to)| self.coerce(arg, to));
        let args = args.collect::<Result<_>>()?;
        Ok(match function.takes_nulls {
            true => self.apply(ty, args, function.body),
            false => self.strict(ty, args, function.body),
        })
    }

    /// Binds a function whose parameters can have many types.
    fn generic_call(&mut self, name: &str, mut args: Vec<Typed<'a>>) -> Result<Typed<'a>> {
        let is_array = args.first().is_some_and(|first| first.ty.element().is_some());
        Ok(match (name, args.len()) {
            ("coalesce", 1..) => {
                let (catalog, args) = (self.catalog, self.comparable(args)?);
                Typed::new(args[0].ty, move |row| {
                    catalog.count_steps(args.len())?;
                    let mut values = args.iter().map(|arg| arg.get(row));
                    values.find(|it| !matches!(it, Ok(Value::Null))).unwrap_or(Ok(Value::Null))
                })
            }
            ("nullif", 2) => {
                let args = self.comparable(args)?;
                self.apply(args[0].ty, args, |_, args| {
                    Ok((args[0] != args[1]).then(|| args[0].clone()).into())
                })
            }
            ("array", _) => {
                let args = self.comparable(args)?;
                let ty = args.first().map_or(Some(text_array()), |first| first.ty.array());
                let ty = ty.ok_or_else(|| no_function(name, &args))?;
                self.apply(ty, args, |_, args| Ok(args.to_vec().into()))
            }
            ("cardinality", 1) if is_array => {
                self.strict(Type::INT4, args, |_, args| Ok((items(&args[0]).len() as i64).into()))
            }
            ("array_length" | "array_upper" | "array_lower", 2) if is_array => {
                args[1] = self.coerce(args[1].clone(), Type::INT4)?;
                let (name, first) = (name.to_owned(), args[0].ty.first_subscript());
                self.strict(Type::INT4, args, move |_, args| {
                    let length = items(&args[0]).len() as i64;
                    let exists = length > 0 && integer(&args[1]) == 1;
                    let bound = if name == "array_lower" { first } else { first + length - 1 };
                    Ok(exists.then_some(if name == "array_length" { length } else { bound }).into())
                })
            }
            ("array_to_string", 2) if is_array => {
                args[0] = self.cast(args[0].clone(), text_array())?;
                args[1] = self.coerce(args[1].clone(), Type::TEXT)?;
                self.strict(Type::TEXT, args, |catalog, args| {
                    let parts = Vec::from_iter(items(&args[0]).iter().filter_map(Value::as_str));
                    catalog.count_bytes(parts.len().saturating_mul(text(&args[1]).len()))?;
                    Ok(parts.join(text(&args[1])).into())
                })
            }
            ("array_remove" | "array_position", 2) if let Some(element) = args[0].ty.element() => {
                args[1] = self.coerce(args[1].clone(), element)?;
                let (ty, first) =
                    (element.array().unwrap_or(args[0].ty), args[0].ty.first_subscript());
                match name {
                    "array_remove" => self.apply(ty, args, |_, args| {
                        let kept = items(&args[0]).iter().filter(|it| **it != args[1]).cloned();
                        Ok(if args[0].is_null() { Value::Null } else { Value::array(kept) })
                    }),
                    _ => self.apply(Type::INT4, args, move |_, args| {
                        let position = items(&args[0]).iter().position(|it| *it == args[1]);
                        Ok(position.map(|it| it as i64 + first).into())
                    }),
                }
            }
            ("format" | "concat", 1..) => {
                // Both write `t` for TRUE, unlike a cast.
                if args.iter().any(|arg| arg.ty == Type::BOOL) {
                    return Err(no_function(name, &args));
                }
                let texts = args.into_iter().map(|arg| self.cast(arg, Type::TEXT));
                let texts = texts.collect::<Result<_>>()?;
                match name {
                    "format" => self.apply(Type::TEXT, texts, functions::format),
                    _ => self.apply(Type::TEXT, texts, |_, args| {
                        Ok(String::from_iter(args.iter().filter_map(Value::as_str)).into())
                    }),
                }
            }
            ("json_build_object", count) if count.is_multiple_of(2) => self.json_object(args)?,
            _ => return Err(no_function(name, &args)),
        })
    }

    fn json_object(&mut self, mut args: Vec<Typed<'a>>) -> Result<Typed<'a>> {
        for (index, arg) in args.iter_mut().enumerate() {
            let is_plain = [Type::BOOL, Type::INT2, Type::INT4, Type::INT8].contains(&arg.ty);
            if index.is_multiple_of(2) || !is_plain {
                *arg = self.coerce(arg.clone(), Type::TEXT)?;
            }
        }

        Ok(self.apply(Type::JSON, args, |_, args| {
            let json = |value: &Value| {
                let mut json = Vec::new();
                write_json(value, &SqlType::String, JsonStyle::Result, &mut json);
                String::from_utf8_lossy(&json).into_owned()
            };
            if args.iter().step_by(2).any(Value::is_null) {
                return Err(Error::new(state::INVALID_PARAMETER_VALUE, "A key cannot be NULL."));
            }
            let members = args.chunks(2).map(|it| format!("{} : {}", json(&it[0]), json(&it[1])));
            Ok(format!("{{{}}}", Vec::from_iter(members).join(", ")).into())
        }))
    }
}
