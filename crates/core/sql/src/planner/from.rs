//! FROM and JOIN: the sources of a query, the columns that they bring into scope, and how their
//! rows are keyed.

use std::collections::BTreeSet;

use headwater_topology::Part;

use super::create::to_columns;
use super::query::Mode;
use super::{Planner, Select, using};
use crate::ast::{self, Comparison, JoinKind, Query, Relation};
use crate::error::{Error, Result, suggestion_with};
use crate::expr::analyze::Analyzer;
use crate::expr::scope::{Entry, Origin, PSEUDO_COLUMNS, Scope};
use crate::expr::{Expr, Op};
use crate::format::{Format, FormatSpec};
use crate::limits::SAMPLE_RECORDS;
use crate::plan::{Join, JoinMethod, KeyEncoding, Pipeline, Step};
use crate::record::infer;
use crate::source::{ColumnRole, KeyWindow, Source, SourceKind};
use crate::types::Type;

/// A partly planned query: its pipeline so far, and the columns, keys and partitioning of the rows
/// that the pipeline produces.
pub(super) struct Flow {
    pub pipeline: Pipeline,
    pub scope: Scope,
    pub width: usize,
    pub kind: SourceKind,
    pub keys: Vec<KeyColumn>,
    /// The key serialization whose hash determines each row's partition; `None` if the rows are not
    /// known to be partitioned by key.
    pub partitioned_by: Option<KeyEncoding>,
    pub window: Option<KeyWindow>,
    /// The topic that determines the partition count; `None` after a repartition, which can choose
    /// any count.
    pub fixed_by: Option<String>,
    /// One entry per source in the FROM clause, left to right: the SELECT branches of a subquery,
    /// or `None` for any other source.
    pub subqueries: Vec<Option<Vec<Select>>>,
}

/// One key column of the stream or table being planned, described by the expressions that are equal
/// to it.
#[derive(Clone)]
pub(super) struct KeyColumn {
    /// The expressions that equal this key column in every row.
    pub equal: Vec<Expr>,
    /// The expressions by which SELECT can refer to this key column, the preferred one first.
    pub names: Vec<Expr>,
}

impl KeyColumn {
    pub fn of(expr: &Expr) -> KeyColumn {
        KeyColumn { equal: vec![expr.clone()], names: vec![expr.clone()] }
    }
}

/// The key encoding of a source's topic. `None` for formats with a schema id prefix, because equal
/// keys can have different schema ids.
pub(super) fn own_encoding(source: &Source) -> Option<KeyEncoding> {
    let mut fields = source.fields(Part::Key);
    // Normalize the key column names unless they are serialized into the key, so that encodings
    // which produce the same bytes compare equal.
    if source.key_format.unwrapped || source.key_format.format != Format::Json {
        fields.iter_mut().enumerate().for_each(|(index, field)| field.name = format!("K{index}"));
    }
    let is_plain = !source.key_format.format.uses_registry() && !fields.is_empty();
    is_plain.then(|| KeyEncoding {
        format: Some((source.key_format.clone(), fields)),
        window: source.window,
    })
}

fn internal_encoding(window: Option<KeyWindow>) -> KeyEncoding {
    KeyEncoding { format: None, window }
}

fn bare_pipeline(source: &Source) -> Pipeline {
    Pipeline {
        source: source.clone(),
        used: vec![false; source.columns.len() + PSEUDO_COLUMNS.len()],
        steps: Vec::new(),
    }
}

/// Plans reading a table into a state store whose keys use `encoding`, by default the table's own
/// key encoding. The store keeps all declared columns, so that a replacement query can select
/// different ones.
pub(super) fn table_pipeline(
    source: &Source,
    own: Option<KeyEncoding>,
    encoding: Option<KeyEncoding>,
) -> Pipeline {
    let mut pipeline = bare_pipeline(source);
    let encoding = encoding.or(own.clone()).unwrap_or(internal_encoding(source.window));
    if own.as_ref().map(|own| &own.format) != Some(&encoding.format) {
        pipeline.steps.push(Step::Repartition { keys: None, encoding });
    }
    pipeline.steps.push(Step::ToTable);
    pipeline.used[..source.columns.len()].fill(true);
    pipeline
}

impl Flow {
    /// Starts planning the rows of one source. `offset` is the position of its columns in the
    /// joined row.
    fn new(source: &Source, alias: &str, offset: usize, is_joined: bool) -> Flow {
        let declared = source.row_columns().into_iter().enumerate().map(|(index, column)| {
            (
                index,
                column.name.as_str(),
                &column.ty,
                if column.role == ColumnRole::Key { Origin::Key } else { Origin::Value },
            )
        });

        let pseudo_columns = PSEUDO_COLUMNS;
        let pseudo = pseudo_columns
            .iter()
            .enumerate()
            .take(if source.window.is_some() { 5 } else { 3 })
            .map(|(index, (name, ty))| {
                (
                    source.columns.len() + index,
                    *name,
                    ty,
                    if index < 3 { Origin::Record } else { Origin::Window },
                )
            });
        let pseudo =
            pseudo.filter(|(_, name, ..)| source.columns.iter().all(|column| column.name != *name));

        let entries = declared.chain(pseudo).map(|(index, name, ty, origin)| {
            let label = if is_joined { format!("{alias}.{name}") } else { name.to_owned() };
            Entry {
                source: alias.to_owned(),
                name: name.to_owned(),
                origin,
                expr: Expr::column(offset + index, label, ty.clone()),
            }
        });
        let scope = Scope {
            entries: entries.collect(),
            sources: vec![alias.to_owned()],
            merged: Vec::new(),
            has_inferred_columns: source.statement.is_empty() || source.value_format.sampled,
        };
        let keys = scope
            .entries
            .iter()
            .filter(|entry| entry.origin == Origin::Key)
            .map(|entry| KeyColumn::of(&entry.expr))
            .collect();

        let pipeline = bare_pipeline(source);
        let partitioned_by = own_encoding(source);
        let fixed_by = Some(source.topic.clone());
        Flow {
            width: pipeline.used.len(),
            pipeline,
            scope,
            kind: source.kind,
            keys,
            partitioned_by,
            window: source.window,
            fixed_by,
            subqueries: vec![None],
        }
    }

    /// Materializes a source topic's records as a table, repartitioning them first if necessary.
    fn materialize(&mut self, encoding: Option<KeyEncoding>) {
        self.pipeline =
            table_pipeline(&self.pipeline.source, self.partitioned_by.clone(), encoding);
        if let Some(Step::Repartition { encoding, .. }) = self.pipeline.steps.first() {
            (self.partitioned_by, self.fixed_by) = (Some(encoding.clone()), None);
        }
    }

    pub fn is_keyed_by(&self, exprs: &[Expr]) -> bool {
        self.keys.len() == exprs.len()
            && self.keys.iter().zip(exprs).all(|(key, expr)| key.equal.contains(expr))
    }

    /// Adds a repartition by `exprs`, unless the rows already have that key and encoding. `local`
    /// has the same expressions with column positions relative to this join input.
    pub fn partition(&mut self, exprs: &[Expr], local: &[Expr], encoding: &KeyEncoding) {
        let is_keyed =
            self.is_keyed_by(exprs) && self.window.is_some() == encoding.window.is_some();
        if !is_keyed || self.partitioned_by.as_ref().is_none_or(|own| own.format != encoding.format)
        {
            self.pipeline.steps.push(Step::Repartition {
                keys: (!is_keyed).then(|| local.to_vec()),
                encoding: encoding.clone(),
            });
            (self.partitioned_by, self.fixed_by, self.window) =
                (Some(encoding.clone()), None, encoding.window);
        }
        if !is_keyed {
            self.keys = exprs.iter().map(KeyColumn::of).collect();
        }
    }
}

/// The condition of a join.
struct JoinPredicates {
    /// The join's equality conditions, as pairs of a left-side and a right-side expression. Their
    /// column positions refer to the joined row.
    pairs: Vec<(Expr, Expr)>,
    rest: Vec<Expr>,
}

impl JoinPredicates {
    fn new(condition: &Expr, left_width: usize) -> JoinPredicates {
        let side = |expr: &Expr| {
            let columns = expr.columns();
            columns
                .first()
                .map(|first| *first >= left_width)
                .filter(|right| columns.iter().all(|it| (*it >= left_width) == *right))
        };
        let mut on = JoinPredicates { pairs: Vec::new(), rest: Vec::new() };
        for part in condition.conjuncts() {
            match (&part.op, &part.args[..]) {
                (Op::Compare(Comparison::Equal), [a, b])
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

impl Planner<'_> {
    /// Plans the reading of one source or subquery in the FROM clause. Its columns start at index
    /// `offset` in the joined row.
    fn flow(&self, query: &Query, relation: &Relation, offset: usize, mode: Mode) -> Result<Flow> {
        let alias = &relation.alias.as_ref().unwrap_or(&relation.name).text;
        let Some(queries) = &relation.subquery else {
            let source = self.relation(relation, mode)?;
            let mut flow = Flow::new(&source, alias, offset, !query.joins.is_empty());
            // `SELECT *` lists header columns in declaration order. A persistent query keeps them
            // last, because replacing it must not reorder its sink's columns.
            if mode != Mode::Persistent {
                let declared =
                    |entry: &Entry| source.columns.iter().position(|it| it.name == entry.name);
                flow.scope.entries[..source.columns.len()]
                    .sort_by_cached_key(|it| (it.origin == Origin::Key, declared(it)));
            }
            return Ok(flow);
        };

        if mode != Mode::History {
            return Err(Error::new(
                "A continuous query reads FROM streams and tables, without subqueries or UNION. \
                 Create one for the inner query.",
            ));
        } else if query.window.is_some() || query.joins.iter().any(|join| join.within.is_some()) {
            return Err(Error::new(
                "The rows of a subquery have no timestamp. Move WINDOW or WITHIN into it.",
            ));
        }

        let (source, branches) = self.subquery(alias, queries)?;
        let mut flow = Flow::new(&source, alias, offset, !query.joins.is_empty());
        flow.scope.entries.retain(|entry| entry.origin == Origin::Value);
        flow.subqueries = vec![Some(branches)];
        Ok(flow)
    }

    pub(super) fn from(
        &self,
        query: &Query,
        mode: Mode,
        unhashed_topics: &BTreeSet<String>,
    ) -> Result<Flow> {
        let relation = |relation: &Relation, offset| {
            let mut flow = self
                .flow(query, relation, offset, mode)
                .map_err(|error| error.or_at(relation.name.position))?;
            flow.partitioned_by.take_if(|_| unhashed_topics.contains(&flow.pipeline.source.topic));
            Ok::<_, Error>(flow)
        };

        let mut flow = relation(&query.from, 0)?;
        // A push query without a join, filter or aggregation does not need a table's old rows, so
        // it needs no state store.
        let is_passed_on = mode == Mode::Push
            && query.joins.is_empty()
            && query.filter.is_none()
            && query.group_by.is_empty();
        if flow.kind == SourceKind::Table && mode != Mode::History && !is_passed_on {
            flow.materialize(None);
        }

        for join in &query.joins {
            let right = relation(&join.relation, flow.width)?;
            self.join(&mut flow, right, join, mode)
                .map_err(|error| error.or_at(join.relation.name.position))?;
        }
        if let Some(key) =
            flow.scope.entries.iter().position(|entry| entry.origin == Origin::JoinKey)
        {
            flow.scope.entries[key].name = join_key_name(&flow.scope);
        }

        Ok(flow)
    }

    /// Resolves a name in FROM to a stream or table in the catalog, or else to a stream over the
    /// topic with that name.
    fn relation(&self, relation: &Relation, mode: Mode) -> Result<Source> {
        let missing = match self.catalog.require(&relation.name.text) {
            Ok(source)
                if mode == Mode::Persistent
                    && source.kind == SourceKind::Table
                    && source.window.is_some() =>
            {
                return Err(Error::new(format!(
                    "A persistent query cannot read the windowed table {}.",
                    source.name
                )));
            }
            Ok(source) => return Ok(source.clone()),
            Err(missing) => missing,
        };

        if let Some(log) = self.processing_log(relation) {
            return Ok(log);
        }

        let names = self.topics.names()?;
        let similar = names.iter().find(|name| name.eq_ignore_ascii_case(&relation.spelling));
        let Some(topic) = names.iter().find(|name| **name == relation.spelling).or(similar) else {
            let known = self
                .catalog
                .sources()
                .map(|source| source.name.as_str())
                .chain(names.iter().map(String::as_str));
            let name = &relation.spelling;
            let hint = suggestion_with(&relation.name.text, known, "");
            return Err(if mode == Mode::Persistent {
                missing
            } else {
                Error::new(format!("There is no stream, table or topic {name}.{hint}"))
            });
        };

        if mode == Mode::Persistent {
            return Err(Error::new(format!(
                "A persistent query cannot read the topic {topic} directly. CREATE a STREAM for it \
                 first."
            )));
        }
        self.topic_source(topic)
    }

    fn topic_source(&self, topic: &str) -> Result<Source> {
        let records = self.topics.sample(topic, SAMPLE_RECORDS)?;
        let (key_format, mut keys) = infer::from_sample(topic, &records, Part::Key, self.host)?
            .unwrap_or((FormatSpec::new(Format::None), Vec::new()));
        let value = infer::from_value_subject(topic, &records, self.host)?;
        let (value_format, values) = value.ok_or_else(|| {
            Error::new(format!(
                "The topic {topic} has no records and no schema to take columns from. CREATE a \
                 STREAM for it."
            ))
        })?;
        if key_format.unwrapped && values.iter().any(|value| value.name == keys[0].name) {
            keys[0].name += "_1";
        }
        let columns = to_columns(keys, Part::Key).chain(to_columns(values, Part::Value)).collect();
        Ok(Source {
            key_format,
            value_format,
            ..Source::undeclared(&topic.to_uppercase(), topic, columns)
        })
    }

    fn join(&self, left: &mut Flow, mut right: Flow, join: &ast::Join, mode: Mode) -> Result<()> {
        let alias = &right.scope.sources[0];
        let topic = &right.pipeline.source.topic;
        if mode != Mode::History && left.pipeline.all().any(|other| other.source.topic == *topic) {
            return Err(Error::new(format!(
                "A continuous query cannot read the topic {topic} twice. Copy it with CREATE \
                 STREAM … AS."
            )));
        } else if left.scope.sources.contains(alias) {
            return Err(Error::new(format!(
                "Two sources have the name {alias}. Give one an alias."
            )));
        }

        let (on, merged) = match &join.condition {
            ast::JoinCondition::On(on) => (on.clone(), Vec::new()),
            ast::JoinCondition::Using(names) => {
                using::expand(names, join.kind, &left.scope, &right.scope)?
            }
        };

        left.subqueries.append(&mut right.subqueries);
        left.scope.has_inferred_columns |= right.scope.has_inferred_columns;
        left.scope.sources.push(alias.clone());
        left.scope.entries.append(&mut right.scope.entries);

        let left_width = left.width;
        let at_condition = |message: &str| Error::at(on.position, message);
        let JoinPredicates { pairs, mut rest } = JoinPredicates::new(
            &Analyzer::new(&left.scope, self.host).condition(&on, "ON")?,
            left_width,
        );
        let (left_keys, joined_keys): (Vec<Expr>, Vec<Expr>) = pairs.into_iter().unzip();
        let right_keys: Vec<Expr> = joined_keys
            .iter()
            .filter_map(|key| key.moved(|index| Some(index - left_width)))
            .collect();

        let method = if left_keys.is_empty() {
            return Err(at_condition(
                "ON needs an equality between the joined source and one before it, as in a.id = \
                 b.id.",
            ));
        } else if mode == Mode::History {
            left.keys.clear();
            let condition = (rest.len() > 1)
                .then(|| Expr::new(Op::And, Type::Boolean, std::mem::take(&mut rest)))
                .or(rest.pop());
            JoinMethod::InMemory { within: join.within, condition }
        } else if left_keys.len() + rest.len() > 1 {
            return Err(at_condition(
                "A continuous query joins on one equality. Move the other conditions to WHERE.",
            ));
        } else {
            self.check_types(&left.scope, &on)?;
            let method =
                self.align(left, &mut right, join, [&left_keys, &joined_keys, &right_keys], mode)?;
            if method != JoinMethod::ForeignKey {
                left.set_join_key(
                    join.kind,
                    [&left_keys[0], &joined_keys[0]],
                    left_width + right.width,
                );
            }
            method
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
        let mut analyzer = Analyzer::new(scope, self.host);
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
        (SourceKind::Stream, SourceKind::Stream, Some(within), _) => {
            return Ok(JoinMethod::Streams(within));
        }
        (SourceKind::Stream, SourceKind::Stream, None, _) => {
            "A join of two streams needs a window, as in WITHIN 1 HOUR.".to_owned()
        }
        (SourceKind::Table, SourceKind::Stream, ..) => {
            format!("A table cannot be joined with a stream. Put {name} first.")
        }
        (_, _, Some(_), _) => "WITHIN applies only to a join of two streams.".to_owned(),
        _ if !right.is_keyed_by(right_key) => {
            format!(
                "The table {name} can be joined only on its PRIMARY KEY, which must be one column."
            )
        }
        (SourceKind::Stream, _, _, JoinKind::Inner | JoinKind::Left) => {
            return Ok(JoinMethod::StreamTable);
        }
        (SourceKind::Stream, ..) => {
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
fn join_key_name(scope: &Scope) -> String {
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
