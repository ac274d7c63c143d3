//! JOIN: its condition, its method, and the partitioning of its sides.

use super::from::{Flow, KeyColumn, internal_encoding};
use super::query::Mode;
use super::view::keyed_text;
use super::{Planner, nested, using};
use crate::ast::{self, Comparison, JoinCondition, JoinKind};
use crate::collection::{CollectionKind, KeyWindow};
use crate::error::{Error, Result};
use crate::expr::scope::{Entry, Origin, Scope};
use crate::expr::{Expr, Op};
use crate::plan::{Join, JoinMethod, KeyEncoding, Step};
use crate::types::Type;

/// The condition of a join.
pub(super) struct JoinPredicates {
    /// The join's equality conditions, as pairs of a left-side and a right-side expression. Their
    /// column positions refer to the joined row.
    pub pairs: Vec<(Expr, Expr)>,
    rest: Vec<Expr>,
}

impl JoinPredicates {
    pub fn new(condition: &Expr, left_width: usize) -> JoinPredicates {
        let side = |expr: &Expr| {
            let columns = expr.columns();
            columns
                .first()
                .map(|first| *first >= left_width)
                .filter(|right| columns.iter().all(|it| (*it >= left_width) == *right))
        };
        let mut on = JoinPredicates { pairs: Vec::new(), rest: Vec::new() };
        for part in condition.conjuncts() {
            match (part.as_test(), &part.args[..]) {
                (Some(Op::Compare(Comparison::Equal)), [a, b])
                    if side(a).zip(side(b)).is_some_and(|(a, b)| a != b) =>
                {
                    on.pairs.push(if side(a) == Some(false) {
                        (a.clone(), b.clone())
                    } else {
                        (b.clone(), a.clone())
                    });
                }
                _ => on.rest.push(part.clone()),
            }
        }
        on
    }
}

/// Checks that the right side of a join can be told from the sources before it.
fn check_distinct(left: &Flow, right: &Flow, mode: Mode) -> Result<()> {
    let alias = &right.scope.sources[0];
    let topic = &right.pipeline.source.topic;
    if mode != Mode::History && left.pipeline.all().any(|other| other.source.topic == *topic) {
        return Err(Error::new(format!(
            "A continuous query cannot read the topic {topic} twice. Copy it with CREATE \
             STREAM … AS."
        )));
    } else if left.scope.sources.contains(alias) {
        return Err(Error::new(format!("Two sources have the name {alias}. Give one an alias.")));
    }
    Ok(())
}

fn several_conditions(kind: JoinKind) -> &'static str {
    match kind {
        JoinKind::Inner => {
            "A continuous query joins on one equality. Move the other conditions to WHERE."
        }
        _ => {
            "A continuous query joins on one equality. In WHERE, the other conditions would remove \
             rows that an outer join keeps. Filter the optional side in a subquery instead."
        }
    }
}

impl Planner<'_> {
    /// Joins `right`, whose columns start at zero, to `left`. `equalities` are those of WHERE, from
    /// which a join without a condition takes its keys.
    pub(super) fn join(
        &self,
        left: &mut Flow,
        mut right: Flow,
        join: &ast::Join,
        equalities: &[&ast::Expr],
        mode: Mode,
    ) -> Result<()> {
        right.shift(left.width);
        check_distinct(left, &right, mode)?;

        let (on, merged) = match &join.condition {
            JoinCondition::On(on) => (Some(on.clone()), Vec::new()),
            JoinCondition::Using(names) => {
                let (on, merged) = using::expand(names, join.kind, &left.scope, &right.scope)?;
                (Some(on), merged)
            }
            JoinCondition::None => (None, Vec::new()),
        };

        left.subqueries.append(&mut right.subqueries);
        left.scope.append(std::mem::take(&mut right.scope));

        let left_width = left.width;
        let JoinPredicates { pairs, mut rest } = match &on {
            Some(on) => {
                let condition = self.analyzer(&left.scope).condition(on, "ON")?;
                JoinPredicates::new(&condition, left_width)
            }
            None => JoinPredicates {
                pairs: self.join_keys(equalities, &left.scope, left_width),
                rest: Vec::new(),
            },
        };
        let (left_keys, joined_keys): (Vec<Expr>, Vec<Expr>) = pairs.into_iter().unzip();
        let right_keys: Vec<Expr> = joined_keys
            .iter()
            .filter_map(|key| key.moved(|index| Some(index - left_width)))
            .collect();

        let method = match &on {
            Some(on) if left_keys.is_empty() => {
                return Err(Error::at(
                    on.position,
                    "ON needs an equality between the joined source and one before it, as in a.id \
                     = b.id.",
                ));
            }
            _ if mode == Mode::History => {
                left.keys.clear();
                let condition = (rest.len() > 1)
                    .then(|| Expr::new(Op::And, Type::Boolean, std::mem::take(&mut rest)))
                    .or(rest.pop());
                JoinMethod::InMemory { within: join.within, condition }
            }
            None => return Err(Error::new("A continuous query needs JOIN … ON or JOIN … USING.")),
            Some(on) if left_keys.len() + rest.len() > 1 => {
                return Err(Error::at(on.position, several_conditions(join.kind)));
            }
            Some(on) if keyed_text(&left_keys[0]).is_some() => {
                return Err(Error::at(
                    on.position,
                    "A continuous query joins texts by their bytes, but under this collation \
                     different texts can be equal. To accept that, add COLLATE \"C\" to a key in \
                     ON, or else use a materialized view.",
                ));
            }
            Some(on) => {
                self.check_types(&left.scope, on)?;
                let keys = [&left_keys[..], &joined_keys, &right_keys];
                let method = self.align(left, &mut right, join, keys, mode)?;
                if method != JoinMethod::ForeignKey {
                    let sides = [&left_keys[0], &joined_keys[0]];
                    left.set_join_key(join.kind, sides, left_width + right.width);
                }
                method
            }
        };

        left.scope.merged.extend(merged);
        left.width += right.width + 1;
        let join = Join {
            kind: join.kind,
            method,
            right: right.pipeline,
            left_width,
            left_keys,
            right_keys,
        };
        left.pipeline.steps.push(Step::Join(Box::new(join)));
        Ok(())
    }

    /// Checks that both join keys have the same type. Different types serialize differently, so
    /// equal keys would be in different partitions.
    fn check_types(&self, scope: &Scope, on: &ast::Expr) -> Result<()> {
        let mut analyzer = self.analyzer(scope);
        let (a, b) = (analyzer.expr(&on.args[0])?, analyzer.expr(&on.args[1])?);
        if a.ty != b.ty {
            return Err(Error::at(
                on.position,
                format!("{a} is {}, but {b} is {}. CAST one to the other's type.", a.ty, b.ty),
            ));
        } else if a.ty.contains(&|ty| matches!(ty, Type::Map(..))) {
            return Err(Error::at(on.position, "A map cannot be the key of a join."));
        }
        Ok(())
    }

    /// Chooses the join method for a continuous query, and repartitions the inputs as needed to
    /// co-partition them.
    fn align(
        &self,
        left: &mut Flow,
        right: &mut Flow,
        join: &ast::Join,
        [left_key, right_key, local_key]: [&[Expr]; 3],
        mode: Mode,
    ) -> Result<JoinMethod> {
        let method = choose_method(left, right, join, [left_key, right_key])?;
        nested::check_joined(&right.pipeline, method == JoinMethod::StreamTable)?;

        let own = |flow: &Flow, key| flow.partitioned_by.clone().filter(|_| flow.is_keyed_by(key));
        match method {
            JoinMethod::Streams(_) => {
                let encoding = own(left, left_key)
                    .or(own(right, right_key))
                    .unwrap_or(internal_encoding(left.window));
                left.partition(
                    left_key,
                    left_key,
                    &KeyEncoding { window: left.window, ..encoding.clone() },
                );
                right.partition(
                    right_key,
                    local_key,
                    &KeyEncoding { window: right.window, ..encoding },
                );
            }
            JoinMethod::StreamTable => {
                if mode == Mode::Push && left.pipeline.emits_on_close() {
                    self.host.warn(
                        "The outer join of streams delays each record without a partner, so that \
                         record gets the table's row of a later time. Join the table first."
                            .to_owned(),
                    );
                }

                right.materialize(None);
                left.partition(
                    left_key,
                    left_key,
                    right.partitioned_by.as_ref().expect("a table has an encoding"),
                );
            }
            JoinMethod::Tables => right.materialize(left.partitioned_by.clone()),
            _ => {
                right.materialize(None);
                return Ok(method);
            }
        }

        let count =
            |topic: &str| Ok::<_, Error>(self.topics.describe(topic)?.map(|it| it.partitions));
        if let (Some(a), Some(b), Mode::Persistent) = (&left.fixed_by, &right.fixed_by, mode)
            && let (Some(a_count), Some(b_count)) = (count(a)?, count(b)?)
            && a_count != b_count
        {
            let problem = format!(
                "The topic {a} has {a_count} partitions and {b} has {b_count}, but a join needs \
                 the same number"
            );
            return Err(Error::new(format!(
                "{problem}. Copy one with CREATE … WITH (PARTITIONS = {a_count}) AS SELECT."
            )));
        }

        left.fixed_by = left.fixed_by.take().or(right.fixed_by.take());
        Ok(method)
    }
}

fn choose_method(
    left: &Flow,
    right: &Flow,
    join: &ast::Join,
    [left_key, right_key]: [&[Expr]; 2],
) -> Result<JoinMethod> {
    let name = &right.pipeline.source.name;
    if left.window.map(|it| it == KeyWindow::Session)
        != right.window.map(|it| it == KeyWindow::Session)
    {
        return Err(Error::new(
            "Both sides of a join must have no windows, both sessions, or both windows of a fixed \
             size.",
        ));
    } else if left.window.is_some() && !(left.is_keyed_by(left_key) && right.is_keyed_by(right_key))
    {
        return Err(Error::new("Windowed sources can be joined only on their keys."));
    }

    let is_first = left.pipeline.all().count() == 1;
    let message = match (left.kind, right.kind, join.within, join.kind) {
        (CollectionKind::Stream, CollectionKind::Stream, Some(within), _) => {
            return Ok(JoinMethod::Streams(within));
        }
        (CollectionKind::Stream, CollectionKind::Stream, None, _) => {
            "A join of two streams needs a window, as in WITHIN 1 HOUR.".to_owned()
        }
        (CollectionKind::Table, CollectionKind::Stream, ..) => {
            format!("A table cannot be joined with a stream. Put {name} first.")
        }
        (_, _, Some(_), _) => "WITHIN applies only to a join of two streams.".to_owned(),
        _ if !right.is_keyed_by(right_key) => {
            format!(
                "The table {name} can be joined only on its PRIMARY KEY, which must be one column."
            )
        }
        (CollectionKind::Stream, _, _, JoinKind::Inner | JoinKind::Left) => {
            return Ok(JoinMethod::StreamTable);
        }
        (CollectionKind::Stream, ..) => {
            "A stream and a table can be joined only by INNER or LEFT JOIN.".to_owned()
        }
        _ if left.is_keyed_by(left_key) => return Ok(JoinMethod::Tables),
        (_, _, _, JoinKind::Inner | JoinKind::Left) if is_first => {
            return Ok(JoinMethod::ForeignKey);
        }
        _ => "Only the first join, if INNER or LEFT, can be on a column that is not the key or is \
              NULL after an outer join."
            .to_owned(),
    };
    Err(Error::new(message))
}

impl Flow {
    /// Updates the key column after a join on the key. `index` is the position of the join key in
    /// the joined row.
    fn set_join_key(&mut self, kind: JoinKind, [left, right]: [&Expr; 2], index: usize) {
        let KeyColumn { mut equal, mut names } = self.keys.remove(0);
        let copy = Expr::column(index, "ROWKEY", left.ty.clone());
        if matches!(kind, JoinKind::Right | JoinKind::Full) {
            equal.clear();
        }
        equal.extend(matches!(kind, JoinKind::Inner | JoinKind::Right).then(|| right.clone()));
        equal.push(copy.clone());
        names.push(right.clone());
        names.retain(|name| {
            kind != JoinKind::Full
                && self.scope.entry(name).is_some_and(|entry| entry.origin != Origin::JoinKey)
        });
        self.scope.entries.retain(|entry| entry.origin != Origin::JoinKey);
        if names.is_empty() {
            let entry = Entry {
                source: String::new(),
                name: String::new(),
                origin: Origin::JoinKey,
                expr: copy.clone(),
            };
            self.scope.entries.push(entry);
            names.push(copy);
        }
        self.keys = vec![KeyColumn { equal, names }];
    }
}

/// The name of a synthetic join key: ROWKEY, with a higher number appended if source columns have
/// such names.
pub(super) fn join_key_name(scope: &Scope) -> String {
    let number = |name: &str| {
        if name == "ROWKEY" { Some(0) } else { name.strip_prefix("ROWKEY_")?.parse::<u32>().ok() }
    };
    let highest = scope
        .entries
        .iter()
        .filter_map(|entry| number(&entry.name))
        .max()
        .filter(|_| scope.has_name("ROWKEY"));
    highest.map_or("ROWKEY".to_owned(), |highest| format!("ROWKEY_{}", u64::from(highest) + 1))
}
