//! What a SELECT computes from several rows, or turns into several: aggregates, ROW_NUMBER, and
//! functions that return sets. Each result gets a slot.

use std::collections::{BTreeMap, BTreeSet};

use headwater_sql::Value;
use headwater_sql::ast::Direction;
use headwater_sql::ast::view::{AggregateCall, Expr, ExprKind, SortKey, Window};

use super::{Binder, Typed, compare, directions, get_all, known, unsupported};
use crate::error::{Error, Result, state};
use crate::system::casts::{Family, family, fit_integer};
use crate::system::catalog::{Catalog, Row};
use crate::system::functions::integer;
use crate::types::Type;

struct Order<'a> {
    keys: Vec<Typed<'a>>,
    directions: Vec<Direction>,
}

struct Aggregate<'a> {
    slot: usize,
    name: String,
    is_distinct: bool,
    args: Vec<Typed<'a>>,
    order: Order<'a>,
    filter: Option<Typed<'a>>,
}

struct Numbering<'a> {
    slot: usize,
    partition: Vec<Typed<'a>>,
    order: Order<'a>,
}

pub(super) struct Grouping<'a> {
    pub keys: Vec<Typed<'a>>,
    pub having: Option<Typed<'a>>,
}

#[derive(Default)]
pub(super) struct Stages<'a> {
    aggregates: Vec<Aggregate<'a>>,
    numberings: Vec<Numbering<'a>>,
    /// The slot of each function that returns a set, and the array of its values.
    sets: Vec<(usize, Typed<'a>)>,
}

/// Moves the values of some slots between the statement's row and the rows that a SELECT keeps.
#[derive(Clone, Copy)]
struct Kept<'k> {
    catalog: &'k Catalog<'k>,
    slots: &'k [usize],
}

impl Kept<'_> {
    fn load(self, values: &Row, row: &mut Row) -> Result<()> {
        self.slots.iter().zip(values).for_each(|(slot, value)| row[*slot] = value.clone());
        self.catalog.count_steps(1 + values.len() / 16)
    }

    fn save(self, row: &Row) -> Row {
        self.slots.iter().map(|slot| row[*slot].clone()).collect()
    }
}

impl Aggregate<'_> {
    fn compute(&self, kept: Kept<'_>, group: &[Row], row: &mut Row) -> Result<Value> {
        let (mut inputs, mut seen) = (Vec::new(), BTreeSet::new());
        for values in group {
            kept.load(values, row)?;
            if self.filter.as_ref().map_or(Ok(true), |filter| filter.holds(row))? {
                let args = kept.catalog.keep(get_all(&self.args, row)?)?;
                let counts = self.name == "array_agg" || !args[0].is_null();
                if counts && (!self.is_distinct || seen.insert(args.clone())) {
                    inputs.push((kept.catalog.keep(get_all(&self.order.keys, row)?)?, args));
                }
            }
        }
        if self.is_distinct {
            inputs.sort_by(|first, second| first.1.cmp(&second.1));
        }
        inputs.sort_by(|first, second| compare(&first.0, &second.0, &self.order.directions));

        let mut values = inputs.iter().map(|(_, args)| args[0].clone());
        Ok(match self.name.as_str() {
            "count" => Value::BigInt(inputs.len() as i64),
            _ if inputs.is_empty() => Value::Null,
            "max" | "bool_or" => values.max().into(),
            "min" | "bool_and" => values.min().into(),
            "sum" => fit_integer(
                values.try_fold(0_i64, |sum, it| sum.checked_add(integer(&it))),
                Type::INT8,
            )?,
            "array_agg" => Value::array(values),
            _ => {
                let parts = inputs.iter().flat_map(|(_, args)| [&args[1], &args[0]]).skip(1);
                parts.filter_map(Value::as_str).collect::<String>().into()
            }
        })
    }
}

impl Stages<'_> {
    pub fn has_aggregates(&self) -> bool {
        !self.aggregates.is_empty()
    }

    /// The slots that a kept row needs for the results.
    pub fn slots(&self) -> impl Iterator<Item = usize> {
        let numbers = self.numberings.iter().map(|numbering| numbering.slot);
        self.aggregates.iter().map(|aggregate| aggregate.slot).chain(numbers)
    }

    /// Calls `visit` for each row of the result. `rows` are those of FROM, with the values of `slots`.
    pub fn run(
        &self,
        catalog: &Catalog<'_>,
        grouping: Option<&Grouping<'_>>,
        slots: &[usize],
        mut rows: Vec<Row>,
        row: &mut Row,
        visit: &mut dyn FnMut(&mut Row) -> Result<()>,
    ) -> Result<()> {
        let kept = Kept { catalog, slots };
        if let Some(grouping) = grouping {
            rows = self.group(kept, grouping, rows, row)?;
        }
        for numbering in &self.numberings {
            number(kept, numbering, &mut rows, row)?;
        }

        for values in &rows {
            kept.load(values, row)?;
            let sets =
                self.sets.iter().map(|(_, array)| array.get(row)).collect::<Result<Row>>()?;
            let sets = Vec::from_iter(sets.iter().map(|set| set.as_slice().unwrap_or_default()));
            for index in 0..sets.iter().map(|set| set.len()).max().unwrap_or(1) {
                for ((slot, _), set) in self.sets.iter().zip(&sets) {
                    row[*slot] = set.get(index).cloned().into();
                }
                catalog.count_steps(sets.len())?;
                visit(row)?;
            }
        }
        Ok(())
    }

    fn group(
        &self,
        kept: Kept<'_>,
        Grouping { keys, having }: &Grouping<'_>,
        rows: Vec<Row>,
        row: &mut Row,
    ) -> Result<Vec<Row>> {
        let mut groups = BTreeMap::<Row, Vec<Row>>::new();
        groups.extend(keys.is_empty().then(Default::default));
        for values in rows {
            kept.load(&values, row)?;
            groups.entry(kept.catalog.keep(get_all(keys, row)?)?).or_default().push(values);
        }

        let mut result = Vec::new();
        for group in groups.values() {
            let values = self.aggregates.iter().map(|it| it.compute(kept, group, row));
            let values = values.collect::<Result<Row>>()?;
            if let Some(first) = group.first() {
                kept.load(first, row)?;
            }
            self.aggregates.iter().zip(values).for_each(|(it, value)| row[it.slot] = value);
            if having.as_ref().map_or(Ok(true), |having| having.holds(row))? {
                result.push(kept.save(row));
            }
        }
        Ok(result)
    }
}

fn number(
    kept: Kept<'_>,
    numbering: &Numbering<'_>,
    rows: &mut [Row],
    row: &mut Row,
) -> Result<()> {
    let Numbering { slot, partition, order } = numbering;
    let mut partitions = BTreeMap::<Row, Vec<(Row, &mut Row)>>::new();
    for values in rows {
        kept.load(values, row)?;
        let key = kept.catalog.keep(get_all(&order.keys, row)?)?;
        let partition = kept.catalog.keep(get_all(partition, row)?)?;
        partitions.entry(partition).or_default().push((key, values));
    }

    let position = kept.slots.iter().position(|own| own == slot).expect("the slot is kept");
    for mut members in partitions.into_values() {
        members.sort_by(|first, second| compare(&first.0, &second.0, &order.directions));
        members.into_iter().zip(1..).for_each(|((_, it), at)| it[position] = Value::BigInt(at));
    }
    Ok(())
}

impl<'a> Binder<'a> {
    /// Binds a part that cannot itself contain an aggregate, and adds it to the stages.
    fn staged(
        &mut self,
        name: &str,
        bind: impl FnOnce(&mut Self, &mut Stages<'a>, usize) -> Result<Type>,
    ) -> Result<Typed<'a>> {
        let mut stages = self.stages.take().ok_or_else(|| {
            Error::new(state::GROUPING_ERROR, format!("{name} is not allowed in this place."))
        })?;
        let slot = self.new_slot();
        let ty = bind(self, &mut stages, slot)?;
        self.stages = Some(stages);
        // The slot is not one of FROM, so no index can use it.
        Ok(Typed::new(ty, move |row| Ok(row[slot].clone())))
    }

    fn order(&mut self, keys: &[SortKey]) -> Result<Order<'a>> {
        let bound = keys.iter().map(|(key, _)| self.expr(key)).collect::<Result<_>>()?;
        Ok(Order { keys: bound, directions: directions(keys) })
    }

    pub(super) fn aggregate(&mut self, call: &AggregateCall, args: &[Expr]) -> Result<Typed<'a>> {
        let name = &*call.name.to_ascii_lowercase();
        self.staged(name, |binder, stages, slot| {
            let mark = binder.reads.len();
            let mut args = binder.exprs(args)?;
            let first = args.first().map_or(Type::UNKNOWN, |first| known(first.ty));
            let ty = match (name, args.len(), family(first)) {
                ("count", 1, _) => Some(Type::INT8),
                ("sum", 1, _) if [Type::INT2, Type::INT4].contains(&first) => Some(Type::INT8),
                ("max" | "min", 1, Family::Text) => Some(Type::TEXT),
                ("max" | "min", 1, Family::Integer | Family::Float) => Some(first),
                ("bool_and" | "bool_or", 1, Family::Other(Type::BOOL)) => Some(first),
                ("array_agg", 1, _) => first.array(),
                ("string_agg", 2, _) => {
                    args = binder.coerce_all(args, Type::TEXT)?;
                    Some(Type::TEXT)
                }
                _ => None,
            };
            let ty = ty.ok_or_else(|| super::expr::no_function(name, &args))?;

            let order = binder.order(&call.order_by)?;
            let filter = call.filter.as_ref().map(|filter| binder.predicate(filter)).transpose()?;
            binder.reads[mark..].iter_mut().for_each(|(_, is_aggregated)| *is_aggregated = true);
            let (name, is_distinct) = (name.to_owned(), call.is_distinct);
            stages.aggregates.push(Aggregate { slot, name, is_distinct, args, order, filter });
            Ok(ty)
        })
    }

    pub(super) fn window(&mut self, call: &Expr, window: &Window) -> Result<Typed<'a>> {
        let Window { base: None, partition, order, frame: None } = window else {
            return Err(unsupported("named windows and frames"));
        };
        if !matches!(&call.kind, ExprKind::Call(name) if name == "ROW_NUMBER" && call.args.is_empty())
        {
            return Err(unsupported("other window functions than row_number"));
        }

        self.staged("row_number", |binder, stages, slot| {
            let (partition, order) = (binder.exprs(partition)?, binder.order(order)?);
            stages.numberings.push(Numbering { slot, partition, order });
            Ok(Type::INT8)
        })
    }

    /// Gives the select list a row for each element of `array`.
    pub(super) fn selected_set(
        &mut self,
        name: &str,
        array: Typed<'a>,
        ty: Type,
    ) -> Result<Typed<'a>> {
        self.staged(name, |_, stages, slot| {
            stages.sets.push((slot, array));
            Ok(ty)
        })
    }
}
