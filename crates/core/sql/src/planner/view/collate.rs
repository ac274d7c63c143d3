//! Makes a bound query compare and sort texts and enums as their database does (decision 161).
//!
//! The operators know only the order of bytes. So wherever another order applies, a value is
//! replaced by a key whose bytes have that order.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::{replace, take};

use super::binder::{Binder, Bound};
use super::calls::by_key;
use super::derivation::{Derived, Labels, Strength, Text};
use super::overloads::TEXT_SEARCHES;
use super::relation::{Aggregate, BoundCall, ColumnId, Join, Relation, Top};
use super::types::{self, call, constant_text, text, unsupported};
use super::{addresses, chars, opaque};
use crate::collation::{Collation, ColumnOrder, Keys};
use crate::collection::Collection;
use crate::error::{Error, Result};
use crate::expr::postgres::{CHAR, CITEXT, ENUM, Function, OPAQUE};
use crate::expr::{Expr, Op};
use crate::plan::view::{AggregateCall, AggregateFunction, View, WindowFunction};
use crate::types::Type;

/// Whether a function looks for equal texts, and does so by their bytes.
pub(crate) fn is_search(function: Function) -> bool {
    const OTHERS: [Function; 7] = [
        Function::StartsWith,
        Function::StringToArray,
        Function::ArrayPosition,
        Function::ArrayRemove,
        Function::ArrayContains,
        Function::InArray,
        Function::ArraysOverlap,
    ];
    TEXT_SEARCHES.contains(&function) || OTHERS.contains(&function)
}

/// What the binding of one query knows about orders.
#[derive(Default)]
pub(super) struct Orders {
    /// The collation of constants, which is that of the first input's database that has one.
    pub default_collation: Option<Collation>,
    /// For the column of each aggregate function that sorts, how many of its sort arguments must
    /// have their database's order, and how many have it if that is known.
    pub sorted_arguments: BTreeMap<ColumnId, [usize; 2]>,
    /// The tables and columns of the enums whose order the query uses.
    pub ordered_enums: BTreeSet<(String, String)>,
    /// The same for texts. A view also uses the order of those that it passes on to its readers.
    pub ordered_texts: BTreeSet<(String, String)>,
    /// The orders of the result's columns, by position.
    pub of_result: BTreeMap<usize, ColumnOrder>,
    columns: BTreeMap<ColumnId, Derived>,
    warnings: BTreeSet<String>,
    /// The operands without columns that belong to an enum, each with the labels of that.
    enum_constants: Vec<(Expr, Vec<String>)>,
}

/// Whether a key is to be equal for the texts that a nondeterministic collation takes for equal.
#[derive(Clone, Copy, PartialEq)]
enum Key {
    Comparable,
    /// The key has its value, which [`Function::TextOfKey`] returns.
    Reversible,
}

/// The refusal of an operation that would compare the bytes of texts with this collation.
fn nondeterministic(what: impl std::fmt::Display, collation: Option<&Collation>) -> Error {
    let collation = collation.map_or("", |it| it.mysql_name().unwrap_or(&it.locale));
    unsupported(format_args!(
        "{what} under the nondeterministic collation {collation}, for which different texts can \
         be equal. To compare their bytes, add COLLATE \"C\" to them, or to their column in a \
         subquery in FROM"
    ))
}

/// Makes a search follow a collation of MySQL or a nondeterministic one, or refuses it.
pub(crate) fn follow_search(
    function: Function,
    search: &mut Expr,
    collation: &Collation,
) -> Result<()> {
    let Some(name) = collation.mysql_name() else {
        return Err(nondeterministic(search, Some(collation)));
    };
    let has_no_letters = (search.args.get(1).and_then(constant_text))
        .is_some_and(|pattern| !pattern.contains(char::is_alphabetic));

    // MySQL's own REPLACE and SUBSTRING_INDEX search by bytes.
    if name.ends_with("_bin") || [Function::Replace, Function::SplitPart].contains(&function) {
        return Ok(());
    }
    match Keys::new(&collation.locale).filter(|_| function == Function::Like) {
        Some(keys) => {
            search.op = Op::Postgres(Function::CollatedLike);
            search.args.extend([text(&collation.locale), text(&keys.fingerprint())]);
            Ok(())
        }
        None if has_no_letters => Ok(()),
        None => Err(nondeterministic(search, Some(collation))),
    }
}

/// `value COLLATE name`, as a call that [`Binder::collate`] removes.
pub(super) fn collated(value: Expr, name: &str) -> Result<Expr> {
    if !name.eq_ignore_ascii_case("default") && Collation::named(name).is_none() {
        return Err(unsupported(format_args!(
            "the collation \"{name}\". Name a predefined one, such as \"C\" or \"de-DE-x-icu\""
        )));
    }

    let value = types::typed(value);
    let is_text = matches!(value.ty, Type::String | CHAR);
    Ok(if is_text {
        call(Function::Collate, value.ty.clone(), vec![value, text(name)])
    } else {
        value
    })
}

/// Marks the least or greatest text of a subquery, so that it is compared under its own collation.
pub(super) fn as_extreme(value: Expr) -> Expr {
    let is_text = matches!(value.ty, Type::String | CHAR);
    if is_text { call(Function::Collate, value.ty.clone(), vec![value]) } else { value }
}

pub(super) fn without_collation(value: &Expr) -> &Expr {
    types::args_of(Function::Collate, value).map_or(value, |args| &args[0])
}

fn key_of_text(value: Expr, (locale, keys): (&str, &Keys), has_text: bool) -> Expr {
    let args = vec![value, text(locale), text(&keys.fingerprint())];
    call(if has_text { Function::SortKey } else { Function::CollationKey }, Type::Bytes, args)
}

/// The key of a text under a collation that is not bytewise. With `has_text`, it ends with the text.
pub(crate) fn collation_key(value: Expr, collation: &Collation, has_text: bool) -> Result<Expr> {
    match Keys::new(&collation.locale) {
        Some(keys) => Ok(key_of_text(value, (&collation.locale, &keys), has_text)),
        None => Err(unsupported(format_args!(
            "the collation {} of {value}. To compare the bytes, add COLLATE \"C\", or for the order \
             of a language a name such as \"en-US-x-icu\"",
            collation.mysql_name().unwrap_or(&collation.locale)
        ))),
    }
}

/// The value by which a reader sorts `value`, which is a column with this `order` in a relation
/// with this `default` collation. An enum stays its label, because the relation can get labels that
/// it has no rank for.
pub(super) fn ordered_column(
    value: Expr,
    order: Option<&ColumnOrder>,
    default: Option<&Collation>,
) -> Expr {
    let collation = match order {
        Some(ColumnOrder::Collation(own)) => Some(own),
        Some(_) => None,
        None => default,
    };

    match collation.filter(|it| value.ty == Type::String && !it.is_bytewise()) {
        Some(Collation { locale, is_deterministic, .. }) if let Some(keys) = Keys::new(locale) => {
            key_of_text(value, (locale, &keys), *is_deterministic)
        }
        _ => value,
    }
}

/// The text, if `key` is its key under a collation.
pub(crate) fn keyed_text(key: &Expr) -> Option<&Expr> {
    [Function::SortKey, Function::CollationKey]
        .into_iter()
        .find_map(|it| types::args_of(it, key)?.first())
}

impl Orders {
    /// Notes the order of an input's columns. `view` is its plan, if it is a view.
    pub fn add_input(&mut self, source: &Collection, view: Option<&View>, columns: &[Expr]) {
        let rules = source.capture.as_ref().map(|capture| &capture.rules);
        let default = rules.and_then(|it| it.default_collation.as_ref());
        let default = default.or(view.and_then(|it| it.default_collation.as_ref()));
        self.default_collation = self.default_collation.take().or(default.cloned());

        for (index, (stored, column)) in source.row_columns().iter().zip(columns).enumerate() {
            let order = rules.and_then(|it| it.column_orders.get(&stored.name));
            let mut collation = default.cloned().unwrap_or_else(Collation::bytes);
            let (mut labels, mut opaque_types) = (Labels::default(), BTreeSet::new());
            match order.or(view.and_then(|it| it.column_orders.get(&index))) {
                Some(ColumnOrder::Collation(own)) => collation = own.clone(),
                Some(ColumnOrder::Labels(own)) => labels.in_order.clone_from(own),
                Some(ColumnOrder::Opaque(name)) => _ = opaque_types.insert(name.clone()),
                None => {}
            }
            labels.origins.extend(rules.map(|_| (source.name.clone(), stored.name.clone())));

            let derived = Derived {
                text: Some(Text::of_column(collation)),
                text_origins: labels.origins.clone(),
                labels: Some(labels),
                opaque_types,
            };
            self.columns.extend(column.as_column().map(|id| (id, derived.within(&column.ty))));
        }
    }

    /// The name of the type of an input's column, if that is opaque.
    pub fn opaque_type(&self, id: ColumnId) -> Option<String> {
        self.columns.get(&id)?.opaque_types.first().cloned()
    }

    fn constant_collation(&self) -> Collation {
        self.default_collation.clone().unwrap_or_else(Collation::bytes)
    }

    fn note_order_of(&mut self, derived: &Derived) {
        let is_explicit = matches!(derived.text, Some(Text::Collated(Strength::Explicit, _)));
        if !is_explicit {
            self.ordered_texts.extend(derived.text_origins.iter().cloned());
        }
    }

    /// The key of a value; `None` if the value sorts correctly itself.
    fn key(&mut self, value: &Expr, derived: &Derived, kind: Key) -> Result<Option<Expr>> {
        if value.ty == ENUM {
            let labels = derived.labels.as_ref().filter(|it| !it.in_order.is_empty());
            let labels = labels.ok_or_else(|| types::unknown_order(value))?;
            self.ordered_enums.extend(labels.origins.iter().cloned());

            let list = serde_json::to_string(&labels.in_order).expect("labels are JSON");
            return Ok(Some(call(
                Function::EnumKey,
                Type::Bytes,
                vec![value.clone(), text(&list)],
            )));
        } else if value.ty == CITEXT && kind == Key::Comparable {
            return self.compared(&types::group_key(value.clone()), derived).map(Some);
        } else if value.ty == CITEXT {
            return Err(types::unknown_order(value));
        } else if value.ty == OPAQUE {
            let has_text = kind == Key::Reversible;
            return opaque::opaque_key(value, &derived.opaque_types, has_text).map(Some);
        } else if !matches!(value.ty, Type::String | CHAR) {
            return Ok(None);
        } else if derived.text == Some(Text::Conflict) {
            return Err(Error::new(format!(
                "{value} has several collations. Choose one, such as COLLATE \"C\" for bytes."
            )));
        }

        let collation = derived.collation().cloned().unwrap_or_else(|| self.constant_collation());
        self.note_order_of(derived);

        let has_text = collation.is_deterministic || kind == Key::Reversible;
        let key = || collation_key(value.clone(), &collation, has_text);
        (!collation.is_bytewise()).then(key).transpose()
    }

    fn compared(&mut self, value: &Expr, derived: &Derived) -> Result<Expr> {
        Ok(self.key(value, derived, Key::Comparable)?.unwrap_or_else(|| value.clone()))
    }

    /// The value by which equal ones are found.
    fn equated(&mut self, value: &Expr, derived: &Derived) -> Result<Expr> {
        self.warnings.extend(opaque::inexact_equality(value, &derived.opaque_types));
        match derived.is_nondeterministic() {
            true if value.ty.is_nested() => {
                Err(nondeterministic(format_args!("comparing {value}"), derived.collation()))
            }
            true => self.compared(value, derived),
            false => Ok(value.clone()),
        }
    }

    /// Gives a call of LOWER or UPPER the rules of a collation. CITEXT has those of its database.
    fn follow_case_rules(&self, expr: &mut Expr, derived: &Derived) {
        let (plain, by_rules) = match expr.op {
            Op::Postgres(Function::Lower | Function::LowerByRules) => {
                (Function::Lower, Function::LowerByRules)
            }
            Op::Postgres(Function::Upper | Function::UpperByRules) => {
                (Function::Upper, Function::UpperByRules)
            }
            _ => return,
        };
        if expr.args[0].ty == CITEXT {
            return;
        }

        let collation = derived.collation().cloned().unwrap_or_else(|| self.constant_collation());
        let value = expr.args[0].clone();
        *expr = match collation.case_rules() {
            Some(rules) => call(by_rules, Type::String, vec![value, text(rules)]),
            None => call(plain, Type::String, vec![value]),
        };
    }

    /// Rewrites the comparisons in an expression, and returns the order of its result.
    fn resolve(&mut self, expr: &mut Expr) -> Result<Derived> {
        let mut derived = self.resolve_operation(expr)?;
        if *expr.ty.item_or_self() == OPAQUE {
            addresses::unify_addresses([expr], &mut derived.opaque_types);
        }
        Ok(derived)
    }

    fn resolve_operation(&mut self, expr: &mut Expr) -> Result<Derived> {
        if let Some(id) = expr.as_column() {
            return Ok(self.columns.get(&id).cloned().unwrap_or_default());
        }

        let operands = self.resolve_all(expr.args.iter_mut())?;
        let derived = Derived::merged(&operands);
        self.enum_constants.extend(derived.enum_constants(&expr.args));
        let Op::Postgres(function) = expr.op else { return Ok(derived.within(&expr.ty)) };

        // ILIKE has become LIKE of two calls of LOWER, which must have the same rules.
        let is_lowered =
            |arg: &Expr| matches!(arg.op, Op::Postgres(Function::Lower | Function::LowerByRules));
        if function == Function::Like && expr.args.iter().all(is_lowered) {
            expr.args.iter_mut().for_each(|arg| self.follow_case_rules(arg, &derived));
        }

        if function == Function::AsOpaque {
            let opaque_types =
                constant_text(&expr.args[1]).map(str::to_owned).into_iter().collect();
            *expr = expr.args.swap_remove(0);
            return Ok(Derived { opaque_types, ..Derived::default() });
        }

        addresses::respell_addresses(function, &mut expr.args, &derived.opaque_types);
        match function {
            Function::Lower | Function::Upper => self.follow_case_rules(expr, &derived),
            Function::Collate => {
                let text = match expr.args.get(1).and_then(constant_text) {
                    Some(name) => {
                        let collation =
                            Collation::named(name).unwrap_or_else(|| self.constant_collation());
                        Some(Text::Collated(Strength::Explicit, collation))
                    }
                    None if derived.text == Some(Text::Conflict) => derived.text,
                    None => Some(Text::Extreme(
                        derived.collation().cloned().unwrap_or(self.constant_collation()),
                    )),
                };
                *expr = expr.args.swap_remove(0);
                return Ok(Derived { text, ..derived }.within(&expr.ty));
            }
            Function::Less
            | Function::LessOrEqual
            | Function::Greater
            | Function::GreaterOrEqual => {
                for arg in &mut expr.args {
                    *arg = self.compared(arg, &derived)?;
                }
            }
            Function::Equal | Function::NotEqual | Function::In | Function::IsDistinctFrom => {
                self.resolve_equality(expr, &operands, &derived)?;
            }
            Function::Cast if expr.ty == Type::String && derived.opaque_types.contains("INET") => {
                *expr = addresses::address_text(expr.args.swap_remove(0));
            }
            Function::Cast
                if expr.ty == Type::String && derived.opaque_types.contains("HSTORE") =>
            {
                self.warnings.insert(format!("{expr} is JSON, unlike the text of an HSTORE."));
            }
            Function::Greatest | Function::Least
                if self.key(&expr.args[0], &derived, Key::Comparable)?.is_some() =>
            {
                let pairs =
                    expr.args.iter().map(|arg| Ok([self.compared(arg, &derived)?, arg.clone()]));
                let pairs = pairs.collect::<Result<Vec<_>>>()?.concat();
                *expr = call(by_key(function), expr.ty.clone(), pairs);
            }
            Function::GreatestByKey | Function::LeastByKey => {
                for key in expr.args.iter_mut().step_by(2) {
                    *key = self.compared(key, &derived)?;
                }
            }
            Function::JsonbKey if expr.args.len() == 1 => self.add_string_key(expr)?,
            Function::CastToEnum => return Ok(Derived::of_labels(&expr.args[1])),
            Function::ArrayKey if expr.args.len() == 1 => self.add_element_key(expr, &derived)?,
            Function::InArray if expr.args[0].ty == OPAQUE => {
                self.warnings
                    .extend(opaque::inexact_equality(&expr.args[0], &derived.opaque_types));
            }
            Function::AsVarchar => {
                *expr = expr.args.swap_remove(0);
                self.warnings.insert(chars::taken_for_varchar(expr));
            }
            _ if let Some(collation) = derived.collation().filter(|_| is_search(function))
                && (collation.mysql_name().is_some() || !collation.is_deterministic) =>
            {
                follow_search(function, expr, collation)?;
            }
            _ => {}
        }
        Ok(derived.within(&expr.ty))
    }

    fn resolve_equality(
        &mut self,
        test: &mut Expr,
        operands: &[Derived],
        derived: &Derived,
    ) -> Result<()> {
        if derived.text == Some(Text::Conflict)
            && let Some(loose) = operands.iter().find(|it| it.is_nondeterministic())
        {
            return Err(nondeterministic("a comparison with another collation", loose.collation()));
        }

        let mixes_addresses = addresses::mixes_addresses(&derived.opaque_types);
        for arg in &mut test.args {
            *arg = self.equated(arg, derived)?;
            if mixes_addresses && !arg.ty.is_nested() {
                *arg = addresses::address_text(arg.clone());
            }
        }
        Ok(())
    }

    /// Completes the key of a JSONB, whose strings have the collation of the database.
    fn add_string_key(&mut self, json_key: &mut Expr) -> Result<()> {
        let key = self.key(&text(""), &Derived::default(), Key::Reversible)?;
        json_key.args.extend(key.into_iter().flat_map(|key| key.args).skip(1));
        Ok(())
    }

    /// Completes the key of an array with the function that gives its elements their keys.
    fn add_element_key(&mut self, array_key: &mut Expr, derived: &Derived) -> Result<()> {
        let element = types::null(array_key.args[0].ty.item_or_self());
        if let Some(Expr { op: Op::Postgres(function), args, .. }) =
            self.key(&element, derived, Key::Comparable)?
        {
            array_key.args.push(text(function.name()));
            array_key.args.extend(args.into_iter().skip(1));
        }
        Ok(())
    }

    fn resolve_all<'a>(
        &mut self,
        exprs: impl IntoIterator<Item = &'a mut Expr>,
    ) -> Result<Vec<Derived>> {
        exprs.into_iter().map(|expr| self.resolve(expr)).collect()
    }

    fn resolve_sort_key(&mut self, key: &mut Expr) -> Result<()> {
        let derived = self.resolve(key)?;
        self.compared(key, &derived).map(|compared| *key = compared)
    }

    fn define(&mut self, id: ColumnId, expr: &mut Expr) -> Result<Derived> {
        let derived = self.resolve(expr)?;
        self.columns.insert(id, derived.clone().into_column());
        Ok(derived)
    }

    /// A side may have been grouped for the join. Its equality must then be that of its groups.
    fn resolve_join(&mut self, join: &mut Join) -> Result<()> {
        let (keys, _) = join.split_conditions();
        for (left, right) in keys[0].iter().zip(&keys[1]) {
            let operands = self.resolve_all([&mut left.clone(), &mut right.clone()])?;
            let equality = Derived::merged(&operands);

            for ((side, key), operand) in join.sides.iter().zip([left, right]).zip(&operands) {
                let columns = key.columns().into_iter().filter_map(|id| self.columns.get(&id));
                let is_loose = columns.chain([&equality]).any(Derived::is_nondeterministic);
                let is_same =
                    operand.is_nondeterministic() && operand.collation() == equality.collation();

                if is_loose && !is_same && groups_rows(side) {
                    return Err(unsupported(
                        "a join of grouped rows on texts with different collations. To compare \
                         their bytes, add COLLATE \"C\" to both, also where they are grouped",
                    ));
                }
            }
        }
        self.resolve_all(&mut join.conditions).map(drop)
    }
}

fn groups_rows(relation: &Relation) -> bool {
    matches!(relation, Relation::Aggregate(_) | Relation::Top(_))
        || relation.inputs().into_iter().any(groups_rows)
}

impl Binder<'_> {
    /// Applies the orders to the outermost query, after its subqueries have become joins.
    pub fn collate(&mut self, bound: &mut Bound) -> Result<()> {
        self.collate_relation(&mut bound.relation)?;

        let default = ColumnOrder::Collation(self.orders.constant_collation());
        for (index, expr) in bound.exprs.iter_mut().enumerate() {
            let derived = self.orders.resolve(expr)?;
            if !self.is_history() {
                self.orders.note_order_of(&derived);
            }

            let order = derived.recorded().filter(|order| *order != default);
            self.orders.of_result.extend(order.map(|order| (index, order)));
        }
        if self.is_history() {
            bound.order.iter_mut().try_for_each(|(key, _)| self.orders.resolve_sort_key(key))?;
        }

        take(&mut self.orders.warnings).into_iter().for_each(|text| self.planner.host.warn(text));
        let constants = take(&mut self.orders.enum_constants);
        constants.iter().try_for_each(|(value, labels)| self.planner.check_labels(value, labels))
    }

    fn collate_relation(&mut self, relation: &mut Relation) -> Result<()> {
        relation.inputs_mut().into_iter().try_for_each(|input| self.collate_relation(input))?;

        // These columns turn the keys that functions return into texts again.
        let mut texts = Vec::new();
        let orders = &mut self.orders;
        match relation {
            Relation::Extend(_, added) => {
                added.iter_mut().try_for_each(|(id, expr)| orders.define(*id, expr).map(drop))?;
            }
            Relation::Unnest(_, id, array) => _ = orders.define(*id, array)?,
            Relation::Union(branches, ids) => {
                let [(_, left), (_, right)] = &mut **branches;
                for ((id, left), right) in ids.iter().zip(left).zip(right) {
                    let mut derived =
                        Derived::merged(&orders.resolve_all([&mut *left, &mut *right])?);
                    addresses::unify_addresses([left, right], &mut derived.opaque_types);
                    orders.columns.insert(*id, derived.into_column());
                }
            }
            Relation::Join(join) => orders.resolve_join(join)?,
            Relation::Aggregate(aggregate) => self.collate_aggregate(aggregate, &mut texts)?,
            Relation::Top(top) => self.collate_top(top, &mut texts)?,
            _ => _ = orders.resolve_all(relation.exprs_mut())?,
        }

        if !texts.is_empty() {
            *relation = Relation::Extend(Box::new(replace(relation, Relation::Empty)), texts);
        }
        Ok(())
    }

    fn collate_aggregate(
        &mut self,
        Aggregate { keys, calls, .. }: &mut Aggregate,
        texts: &mut Vec<(ColumnId, Expr)>,
    ) -> Result<()> {
        for BoundCall { id, call, args } in calls.iter_mut() {
            texts.extend(self.collate_call(id, call, args)?);
        }

        for (id, value) in keys {
            let derived = self.orders.define(*id, value)?;
            let key = self.orders.equated(value, &derived)?;
            // As for CITEXT, a group shows the least of its equal texts.
            if key != *value {
                let function = AggregateFunction::Min;
                let call = AggregateCall { function, is_distinct: false, ty: value.ty.clone() };
                calls.push(BoundCall { id: *id, call, args: vec![value.clone()] });
                (*id, *value) = (self.new_column(&value.to_string(), &key.ty), key);
            }
        }
        Ok(())
    }

    fn collate_top(&mut self, top: &mut Top, texts: &mut Vec<(ColumnId, Expr)>) -> Result<()> {
        for (key, _) in &mut top.order {
            // DISTINCT ON sorts by its own keys first, which are equal in a partition.
            match top.partition.contains(key) {
                true => self.orders.resolve(key).and_then(|derived| {
                    self.orders.equated(key, &derived).map(|equated| *key = equated)
                })?,
                false => self.orders.resolve_sort_key(key)?,
            }
        }
        for key in &mut top.partition {
            let derived = self.orders.resolve(key)?;
            *key = self.orders.equated(key, &derived)?;
        }

        for bound in &mut top.calls {
            if let WindowFunction::Aggregate(call) = &mut bound.call.function {
                texts.extend(self.collate_call(&mut bound.id, call, &mut bound.args)?);
            } else {
                let derived = Derived::merged(&self.orders.resolve_all(&mut bound.args)?);
                let derived = derived.within(&self.columns[bound.id].ty).into_column();
                self.orders.columns.insert(bound.id, derived);
            }
        }
        Ok(())
    }

    /// Rewrites one aggregate function. If it now returns a key, it gets a new column, and the
    /// result is the expression for its earlier one.
    fn collate_call(
        &mut self,
        id: &mut ColumnId,
        function: &mut AggregateCall,
        args: &mut [Expr],
    ) -> Result<Option<(ColumnId, Expr)>> {
        use AggregateFunction::{ArrayAgg, Count, Mode, StringAgg};

        let orders = &mut self.orders;
        let derived = orders.resolve_all(args.iter_mut())?;
        let values = &derived[..derived.len().min(2)];
        orders.columns.insert(*id, Derived::merged(values).within(&function.ty).into_column());

        let finds_equal = function.is_distinct || matches!(function.function, Mode(_));
        if finds_equal && function.function == Count {
            args[0] = orders.equated(&args[0], &derived[0])?;
        } else if finds_equal && let Some(loose) = values.iter().find(|it| it.is_nondeterministic())
        {
            return Err(nondeterministic(&*function, loose.collation()));
        }

        let Some(&[required, all]) = orders.sorted_arguments.get(id) else { return Ok(None) };
        if matches!(function.function, StringAgg(_) | ArrayAgg(_)) {
            for index in 0..all {
                match orders.compared(&args[2 + index], &derived[2 + index]) {
                    Err(_) if index >= required => {}
                    key => args[2 + index] = key?,
                }
            }
            return Ok(None);
        }

        let Some(key) = orders.key(&args[0], &derived[0], Key::Reversible)? else {
            return Ok(None);
        };
        args[0] = key;
        let ty = replace(&mut function.ty, Type::Bytes);
        let key_id = self.new_column(&self.column(*id).to_string(), &Type::Bytes);
        Ok(Some((replace(id, key_id), call(Function::TextOfKey, ty, vec![self.column(key_id)]))))
    }
}
