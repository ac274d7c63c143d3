//! FROM: the sources of a query, the columns that they bring into scope, and how their
//! rows are keyed.

use std::collections::BTreeSet;

use headwater_topology::Part;

use super::create::to_columns;
use super::declaration::find_topic;
use super::join::join_key_name;
use super::lineage::Lineage;
use super::query::Mode;
use super::{Planner, Select, comma_join};
use crate::ast::{Query, Relation};
use crate::collection::{Collection, CollectionKind, ColumnRole, KeyWindow};
use crate::error::{Condition, Error, Result, suggestion_with};
use crate::expr::Expr;
use crate::expr::scope::{Entry, Origin, PSEUDO_COLUMNS, Scope};
use crate::format::{Format, FormatSpec};
use crate::limits::SAMPLE_RECORDS;
use crate::plan::{KeyEncoding, Pipeline, Step};
use crate::record::infer;

/// A partly planned query: its pipeline so far, and the columns, keys and partitioning of the rows
/// that the pipeline produces.
pub(super) struct Flow {
    pub pipeline: Pipeline,
    pub scope: Scope,
    pub width: usize,
    pub kind: CollectionKind,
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
pub(super) fn own_encoding(source: &Collection) -> Option<KeyEncoding> {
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

pub(super) fn internal_encoding(window: Option<KeyWindow>) -> KeyEncoding {
    KeyEncoding { format: None, window }
}

fn bare_pipeline(source: &Collection) -> Pipeline {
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
    source: &Collection,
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
    /// Starts planning the rows of one source.
    fn new(source: &Collection, alias: &str, is_joined: bool) -> Flow {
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
                expr: Expr::column(index, label, ty.clone()),
            }
        });
        let scope = Scope {
            entries: entries.collect(),
            sources: vec![alias.to_owned()],
            merged: Vec::new(),
            has_inferred_columns: source.has_inferred_columns(),
            meanings: Default::default(),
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

    /// Moves the columns to their place in a joined row, after `offset` others.
    pub fn shift(&mut self, offset: usize) {
        self.scope = self.scope.shifted(offset);
        for key in &mut self.keys {
            key.equal.iter_mut().chain(&mut key.names).for_each(|it| *it = it.shifted(offset));
        }
    }

    /// Materializes a source topic's records as a table, repartitioning them first if necessary.
    /// The result of a subquery is a table already.
    pub fn materialize(&mut self, encoding: Option<KeyEncoding>) {
        if !self.pipeline.steps.is_empty() {
            return encoding.into_iter().for_each(|encoding| self.repartition_table(encoding));
        }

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

impl Planner<'_> {
    /// Plans the reading of one source or subquery in the FROM clause.
    fn flow(
        &self,
        query: &Query,
        relation: &Relation,
        mode: Mode,
        unhashed_topics: &BTreeSet<String>,
    ) -> Result<Flow> {
        let alias = &relation.alias.as_ref().unwrap_or(&relation.name).text;
        let Some(queries) = &relation.subquery else {
            let source = self.relation(relation, mode)?;
            let mut flow = Flow::new(&source, alias, !query.joins.is_empty());
            flow.scope.meanings = Lineage::new(self).of_source(&source);
            flow.partitioned_by.take_if(|_| unhashed_topics.contains(&source.topic));
            // `SELECT *` lists header columns in declaration order. A persistent query keeps them
            // last, because replacing it must not reorder its sink's columns.
            if mode != Mode::Persistent {
                let declared =
                    |entry: &Entry| source.columns.iter().position(|it| it.name == entry.name);
                flow.scope.entries[..source.columns.len()].sort_by_cached_key(declared);
            }
            // The bounds of a window, which are the last two entries, belong to the key.
            if source.window.is_some() && mode == Mode::History {
                flow.scope.entries[source.columns_through_key()..].rotate_right(2);
            }
            // A view's key is selected only by its name, unless the result has tombstones.
            if source.is_view && mode == Mode::History {
                let keys = flow.scope.entries.iter_mut().filter(|it| it.origin == Origin::Key);
                keys.for_each(|key| key.origin = Origin::Record);
            }
            return Ok(flow);
        };

        if mode != Mode::History {
            let is_joined = !query.joins.is_empty();
            return self.nested_flow(queries, (alias, is_joined), mode, unhashed_topics);
        } else if query.window.is_some() || query.joins.iter().any(|join| join.within.is_some()) {
            return Err(Error::new(
                "The rows of a subquery have no timestamp. Move WINDOW or WITHIN into it.",
            ));
        }

        let (source, branches) = self.subquery(alias, queries)?;
        let mut flow = Flow::new(&source, alias, !query.joins.is_empty());
        flow.scope.entries.retain(|entry| entry.origin == Origin::Value);
        flow.scope.meanings = Lineage::new(self).of_branches(&branches);
        let mut inputs = branches.iter().flat_map(|branch| &branch.inputs);
        flow.scope.has_inferred_columns = inputs.any(|it| it.source.has_inferred_columns());
        flow.subqueries = vec![Some(branches)];
        Ok(flow)
    }

    pub(super) fn from(
        &self,
        query: &Query,
        mode: Mode,
        unhashed_topics: &BTreeSet<String>,
        is_nested: bool,
    ) -> Result<Flow> {
        let relation = |relation: &Relation| {
            self.flow(query, relation, mode, unhashed_topics)
                .map_err(|error| error.or_at(relation.name.position))
        };

        let mut flow = relation(&query.from)?;
        // A push query without a join, filter or aggregation does not need a table's old rows, so
        // it needs no state store.
        let is_passed_on = mode == Mode::Push
            && !is_nested
            && query.joins.is_empty()
            && query.filter.is_none()
            && query.group_by.is_empty();
        if flow.kind == CollectionKind::Table && mode != Mode::History && !is_passed_on {
            flow.materialize(None);
        }

        comma_join::check_order(query)?;
        let mut pending = Vec::new();
        for join in &query.joins {
            pending.push((join, relation(&join.relation)?));
        }
        let written_order = [&flow].into_iter().chain(pending.iter().map(|(_, right)| right));
        let written_order = written_order.flat_map(|it| it.scope.sources.clone()).collect();

        // A source after a comma waits until WHERE connects it with one that is joined already.
        let equalities: Vec<_> = query.filter.iter().flat_map(comma_join::equalities).collect();
        while !pending.is_empty() {
            let commas = pending.iter().take_while(|(join, _)| comma_join::is_comma_join(join));
            let next = self.first_with_key(&equalities, &flow, commas.map(|(_, right)| right));
            let (join, right) = pending.remove(next.unwrap_or(0));
            self.join(&mut flow, right, join, &equalities, mode)
                .map_err(|error| error.or_at(join.relation.name.position))?;
        }
        flow.scope.sources = written_order;

        if let Some(key) =
            flow.scope.entries.iter().position(|entry| entry.origin == Origin::JoinKey)
        {
            flow.scope.entries[key].name = join_key_name(&flow.scope);
        }

        Ok(flow)
    }

    /// Resolves a name in FROM to a stream or table in the catalog, or else to a stream over the
    /// topic with that name.
    pub(super) fn relation(&self, relation: &Relation, mode: Mode) -> Result<Collection> {
        let missing = match self.catalog.require(&relation.name.text) {
            Ok(source)
                if mode == Mode::Persistent
                    && source.kind == CollectionKind::Table
                    && source.window.is_some() =>
            {
                return Err(Error::new(format!(
                    "A persistent query cannot read the windowed table {}.",
                    source.name
                )));
            }
            Ok(source) => return Ok(source.clone()),
            Err(plain) if self.catalog.has_relation(&relation.name.text) => return Err(plain),
            Err(missing) => missing,
        };

        if let Some(log) = self.processing_log(relation) {
            return Ok(log);
        }

        let names = self.topics.names()?;
        let Some(topic) = find_topic(&names, &relation.spelling) else {
            let known = self
                .catalog
                .collections()
                .map(|source| source.name.as_str())
                .chain(names.iter().map(String::as_str));
            let name = &relation.spelling;
            let hint = suggestion_with(&relation.name.text, known, "");
            return Err(if mode == Mode::Persistent {
                missing
            } else {
                Error::new(format!("There is no stream, table or topic {name}.{hint}"))
                    .with_cause(Condition::UndefinedRelation)
            });
        };

        self.check_inferable(topic)?;
        if mode == Mode::Persistent {
            return Err(Error::new(format!(
                "A persistent query cannot read the topic {topic} directly. CREATE a STREAM for it \
                 first."
            )));
        }
        self.topic_collection(topic)
    }

    pub(super) fn topic_collection(&self, topic: &str) -> Result<Collection> {
        let records = self.topics.sample(topic, SAMPLE_RECORDS)?;
        let (key_format, mut keys) =
            infer::from_sample(topic, &records, Part::Key, false, self.host)?
                .unwrap_or((FormatSpec::new(Format::None), Vec::new()));
        let value = infer::from_value_subject(topic, &records, self.infers_payloads(), self.host)?;
        let (value_format, values) = value.ok_or_else(|| {
            Error::new(format!(
                "The topic {topic} has no record with a value and no schema to take columns from. \
                 CREATE a STREAM for it."
            ))
        })?;
        if key_format.unwrapped && values.iter().any(|value| value.name == keys[0].name) {
            keys[0].name += "_1";
        }
        let columns = to_columns(keys, Part::Key).chain(to_columns(values, Part::Value)).collect();
        Ok(Collection {
            key_format,
            value_format,
            ..Collection::undeclared(&topic.to_uppercase(), topic, columns)
        })
    }
}
