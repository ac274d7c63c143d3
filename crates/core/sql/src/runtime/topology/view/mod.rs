//! Builds the topology of a materialized view.
//!
//! Each operator turns changes of its inputs into changes of its result. That result depends only
//! on the current rows of the inputs, so changes from different partitions can arrive in any order.
//! Stores and repartition topics are named after the index of their operator in the plan.

mod aggregate;
mod changes;
mod clock;
mod combiner;
mod crossing;
mod deferred;
mod failures;
mod held;
mod holds;
mod input;
mod join;
mod multiset;
mod operator;
mod row_ids;
mod steps;
mod top;
mod window;

use std::sync::Arc;

use headwater_topology::graph::{AnyFormat, Flow, Formats};
use headwater_topology::{Bytes, Data, Materialized, Processor, StoreHandle};

use super::{Builder, Rows, with_formats};
use crate::collection::CollectionKind;
use crate::error::Result;
use crate::expr::eval::Program;
use crate::format::internal::Internal;
use crate::plan::view::{Join, Matching, Operator, View};
use crate::plan::{KeyEncoding, Pipeline};
use crate::runtime::source::TopicFormat;
use crate::sortable::DIGEST_BYTES;
use aggregate::Grouping;
use changes::{Changes, ChangesFormat};
use clock::ClockedRows;
use combiner::Combiner;
use crossing::ClockColumn;
use failures::FailureLog;
use held::HeldResults;
use holds::HoldSender;
use input::{InputReader, leading_steps};
use join::JoinSide;
use multiset::Store;
use operator::{Forward, KeyedOperator, Runner, Unnest};
use row_ids::RowIds;
use steps::{Exchange, RowStep, Steps};
use top::FirstRows;
use window::WindowFunctions;

pub use failures::{Completeness, ViewFailures};

/// The changes of a flow after steps that the next processor has yet to compute.
#[derive(Clone)]
struct Stage {
    flow: Flow,
    steps: Steps,
}

impl From<Flow> for Stage {
    fn from(flow: Flow) -> Stage {
        Stage { flow, steps: Steps::default() }
    }
}

impl Stage {
    fn then(&self, step: RowStep) -> Stage {
        assert!(self.steps.exchange.is_none(), "an exchange is the last step");
        let mut stage = self.clone();
        stage.steps.of_rows.push(Arc::new(step));
        stage
    }

    fn keyed(&self, exchange: Exchange) -> Stage {
        let mut stage = self.clone();
        stage.steps.exchange = Some(exchange);
        stage
    }
}

impl Builder {
    pub(super) fn view(&mut self, pipeline: &Pipeline, view: &View) -> Result<Rows> {
        // Timestamps have no effect on a view's rows, so none is a reason to skip a record.
        self.stores_timestamps = false;

        let inputs = pipeline
            .all()
            .enumerate()
            .map(|(index, input)| self.view_input(view, &view.checked_input(input), index));
        let inputs = inputs.collect::<Result<Vec<_>>>()?;
        let has_clock = view.operators.iter().any(|it| matches!(it, Operator::Clock(..)));
        let clock =
            (has_clock && !self.is_partitioned()).then(|| self.view_store(self.options("clock")));

        let of_inputs =
            Vec::from_iter((0..inputs.len()).flat_map(|it| self.steps_of_input(view, it)));
        let mut flows = Vec::<Stage>::new();
        for (index, operator) in view.operators.iter().enumerate() {
            flows.push(match of_inputs.contains(&index) {
                true => flows[operator.inputs()[0]].clone(),
                false => self.view_operator(view, &inputs, &flows, clock)?,
            });
        }
        let result = flows.last().expect("a view has an operator");

        let identified = self.publishable(result, Exchange::Digest(view.unique_key.clone()));
        let store = self.view_store(self.options("ids").without_caching_new_keys());
        let updates = self.run(&identified, Some(store), RowIds(store));
        self.table(
            &Rows::stream(with_formats(updates, Some(AnyFormat::new(Internal))), false),
            None,
        )
    }

    /// Stores the failures among a view's results, and returns the rows that it may publish.
    fn publishable(&mut self, result: &Stage, by_id: Exchange) -> Flow {
        let leaves_out_rows = self.host.skips_errors() || !self.tuning.holds_results;
        if self.plan.sends_holds {
            let identified = self.exchanged_flow(result, by_id, "ids");
            let store = self.view_store(self.options("held").without_cache());
            let passed =
                self.run(&identified, Some(store), HeldResults::new(store, true, leaves_out_rows));
            self.keep_failures(&passed);
            return passed;
        }

        let result = self.flow_of(result);
        let store = self.keep_failures(&result);
        let identified = self.exchanged_flow(&result.into(), by_id, "ids");
        if self.is_partitioned() || !self.tuning.holds_results {
            return identified;
        }
        self.run(&identified, Some(store), HeldResults::new(store, false, leaves_out_rows))
    }

    /// The operators that the reader of an input computes itself.
    fn steps_of_input(&self, view: &View, input: usize) -> Vec<usize> {
        if self.plan.has_large_rows { leading_steps(view, input) } else { Vec::new() }
    }

    fn view_input(&mut self, view: &View, input: &Pipeline, index: usize) -> Result<Flow> {
        let mut formats = TopicFormat::with_microseconds(input, &self.host)?;
        TopicFormat::note_changed_types(&mut formats, &input.source);
        TopicFormat::refuse_invalid_text(&mut formats, input, false);
        for format in &mut formats {
            format.reader.notes_migrations = input.source.capture.is_some();
            format.reader.keeps_end_of_day = view.keeps_end_of_day;
        }

        let is_computed = self.plan.has_large_rows;
        let is_unhashed = self.plan.unhashed_topics.contains(&input.source.topic);
        let reader = InputReader {
            store: None,
            is_computed,
            has_positions: is_computed && is_unhashed && input.source.kind == CollectionKind::Table,
            max_row_bytes: self.plan.max_view_row_bytes(),
        };

        let mut rows = self.read(input, formats)?;
        if is_computed {
            rows.flow = self.compute_rows(&rows.flow, view, index, reader.has_positions)?;
        }
        if input.source.kind == CollectionKind::Stream {
            return Ok(self.run(&rows.flow, None, reader));
        }

        if is_unhashed {
            rows =
                self.repartition(&rows, None, &KeyEncoding { format: None, window: None }, false)?;
        }
        let updates = match (is_computed, is_unhashed) {
            (true, true) => self.position_rows(&rows.flow),
            (true, false) => rows.flow,
            (false, true) => self.order_updates(&rows, &input.source.topic, true),
            (false, false) => self.storable(&rows.flow, false),
        };
        let options = self.options(&format!("input-{index}")).without_caching_new_keys();
        let store = Some(self.view_store(options));
        Ok(self.run(&updates, store, InputReader { store, ..reader }))
    }

    /// Adds the next operator. `flows` has the results of the earlier ones, and `clock` is the store of
    /// the time if the view has one task.
    fn view_operator(
        &mut self,
        view: &View,
        inputs: &[Flow],
        flows: &[Stage],
        clock: Option<Store>,
    ) -> Result<Stage> {
        let name = |kind: &str| format!("{kind}-{}", flows.len());
        let max_row_bytes = self.plan.max_view_row_bytes();
        // With several partitions, a repartition topic precedes each join.
        let precedes_fan_out = view.is_read_by(flows.len(), |later| match later {
            Operator::Join(..) => !self.is_partitioned(),
            later => matches!(later, Operator::Unnest(_)),
        });

        let flow = match &view.operators[flows.len()] {
            Operator::Read(input) => inputs[*input].clone(),
            Operator::Filter(input, condition) => {
                let filter = RowStep::Filter(Program::new(condition, &self.host)?);
                return Ok(flows[*input].then(filter));
            }
            Operator::Project(input, columns) => {
                let project = RowStep::Project(Program::all(columns, &self.host)?);
                return Ok(flows[*input].then(project));
            }
            Operator::Empty => self.graph.transform(&inputs[0], false, |_, _| Ok(())),
            Operator::Unnest(input) => self.operate(&flows[*input], None, Unnest),
            Operator::Clock(input, plan) => {
                // A retraction reaches the task of its row, so no exchange is needed.
                let store = self.view_store(self.options(&name("clock")).without_cache());
                let column = ClockColumn::new(plan, &self.host)?;
                let rows = ClockedRows::new(
                    column,
                    [store, clock.unwrap_or(store)],
                    &self.host,
                    max_row_bytes,
                );
                let stores = Vec::from_iter([store].into_iter().chain(clock).map(|it| it.id()));
                let input = self.flow_of(&flows[*input]);
                self.graph.process(&input, false, &stores, move || rows.clone())
            }
            Operator::Window(input, plan) => {
                let name = name("window");
                let grouped =
                    self.exchanged_flow(&flows[*input], Exchange::Prefix(plan.key_count), &name);
                let store = self.view_store(self.options(&name).without_cache());
                self.run(
                    &grouped,
                    Some(store),
                    WindowFunctions::new(plan.clone(), store, max_row_bytes),
                )
            }
            Operator::Union(branches) => {
                // Merging the branches directly would merge their subtopologies, which can have
                // different partition counts, or feed each other.
                let [left, right] = branches.map(|branch| match self.is_partitioned() {
                    true => self.exchanged_flow(
                        &flows[branch],
                        Exchange::Digest(None),
                        &format!("union-{branch}"),
                    ),
                    false => self.flow_of(&flows[branch]),
                });
                self.graph.merge(&left, &right)
            }
            Operator::Join(sides, join) => {
                // The right side of a mark join has only the compared columns, so it has duplicates.
                let mut repeats = sides.map(|side| view.summarizes_rows(side));
                repeats[1] |= join.kind == Matching::Mark;
                self.view_join(sides.map(|side| &flows[side]), repeats, join, &name("join"))?
            }
            Operator::Aggregate(input, plan) => {
                let name = name("aggregate");
                let grouped = self.group(&flows[*input], plan.key_count, &name);
                let store = self.view_store(self.options(&name));
                let grouping = Grouping { plan: plan.clone(), store, precedes_fan_out };
                self.operate(&grouped, Some(store), grouping)
            }
            Operator::Top(input, plan) => {
                let name = name("top");
                let grouped = self.group(&flows[*input], plan.key_count, &name);
                let store = self.view_store(self.options(&name).without_cache());
                let first_rows = FirstRows { plan: plan.clone(), store, precedes_fan_out };
                self.operate(&grouped, Some(store), first_rows)
            }
        };
        Ok(flow.into())
    }

    fn view_join(
        &mut self,
        sides: [&Stage; 2],
        has_repeated_changes: [bool; 2],
        plan: &Join,
        name: &str,
    ) -> Result<Flow> {
        let store = self.view_store(self.options(name).without_cache().suffix_bytes(DIGEST_BYTES));

        let mut results = Vec::new();
        for (side, label) in ["left", "right"].into_iter().enumerate() {
            let key = Exchange::Prefix(plan.key_count);
            let changes = self.exchange(sides[side], key, &format!("{name}-{label}"));
            let condition = plan.condition.as_ref().map(|it| Program::new(it, &self.host));
            let join = JoinSide {
                side,
                plan: plan.clone(),
                condition: condition.transpose()?,
                store,
                has_repeated_changes: has_repeated_changes[side],
            };
            results.push(self.operate(&changes, Some(store), join));
        }
        Ok(self.graph.merge(&results[0], &results[1]))
    }

    fn keep_failures(&mut self, result: &Flow) -> Store {
        let failures = self.graph.transform(result, false, |mut record, out| {
            match record.value.as_mut().filter(|it| !it.get::<Changes>().failures.is_empty()) {
                Some(changes) => changes.get_mut::<Changes>().rows.clear(),
                None => return Ok(()),
            }
            out.emit(record)
        });

        let failures = self.flow_of(&Stage::from(failures).keyed(Exchange::Prefix(0)));
        let failures = self.repartition_changes(failures, failures::STORE_NAME, Some(1));
        let store = self.view_store(self.options(failures::STORE_NAME).without_cache());
        let mut log = FailureLog::new(store, self.sink_topic.clone(), &self.host);
        log.stores_error = self.tuning.holds_results;
        self.run(&failures, Some(store), log);
        store
    }

    fn is_partitioned(&self) -> bool {
        self.plan.partitions != Some(1)
    }

    /// Whether an exchange only gives changes their key, so that the next operator can compute it.
    fn has_local_exchanges(&self) -> bool {
        !self.is_partitioned() && !self.plan.sends_holds
    }

    /// Adds a processor for the steps of a stage, if it has any.
    fn flow_of(&mut self, stage: &Stage) -> Flow {
        if stage.steps.is_empty() { stage.flow.clone() } else { self.operate(stage, None, Forward) }
    }

    /// Gives changes their key, and brings those with equal keys to one task.
    fn exchange(&mut self, changes: &Stage, exchange: Exchange, name: &str) -> Stage {
        if self.has_local_exchanges() {
            return changes.keyed(exchange);
        }
        self.exchanged_flow(changes, exchange, name).into()
    }

    fn exchanged_flow(&mut self, changes: &Stage, exchange: Exchange, name: &str) -> Flow {
        let partitions = matches!(exchange, Exchange::Prefix(0)).then_some(1);
        let keyed = self.flow_of(&changes.keyed(exchange));
        self.repartition_with_holds(keyed, name, partitions)
    }

    /// An exchange by the first `key_count` columns that combines each group's changes. It does not
    /// suit a join, whose limit on the fan-out would apply to all of them together.
    fn group(&mut self, changes: &Stage, key_count: usize, name: &str) -> Stage {
        if !self.is_partitioned() {
            return self.exchange(changes, Exchange::Prefix(key_count), name);
        }

        let keyed = self.flow_of(&changes.keyed(Exchange::Prefix(key_count)));
        let combined = self.run(&keyed, None, Combiner::default());
        self.repartition_with_holds(combined, name, (key_count == 0).then_some(1)).into()
    }

    fn repartition_with_holds(
        &mut self,
        mut keyed: Flow,
        name: &str,
        partitions: Option<i32>,
    ) -> Flow {
        if let Some(count) = partitions.or(self.plan.partitions).filter(|_| self.plan.sends_holds) {
            keyed = self.run(&keyed, None, HoldSender::new(count));
        }
        self.repartition_changes(keyed, name, partitions)
    }

    fn repartition_changes(
        &mut self,
        mut keyed: Flow,
        name: &str,
        partitions: Option<i32>,
    ) -> Flow {
        if !self.is_partitioned() {
            return keyed;
        }

        keyed.key_format = Some(AnyFormat::new(Bytes));
        keyed.value_format = Some(AnyFormat::new(ChangesFormat));
        self.graph.repartition(&keyed, name, partitions)
    }

    fn view_store(&mut self, options: Materialized) -> Store {
        let formats = Formats { key: AnyFormat::new(Bytes), value: AnyFormat::new(Internal) };
        Store::new(self.graph.key_value_store(options, formats))
    }

    fn operate(
        &mut self,
        input: &Stage,
        store: Option<Store>,
        operator: impl KeyedOperator,
    ) -> Flow {
        let runner = Runner::new(input.steps.clone(), operator, self.plan.max_view_row_bytes());
        self.run(&input.flow, store, runner)
    }

    fn run<K: Data, V: Data>(
        &mut self,
        input: &Flow,
        store: Option<Store>,
        processor: impl Processor<K, V> + Clone + Sync,
    ) -> Flow {
        let store = store.map(|store| store.id());
        self.graph.process(input, false, store.as_slice(), move || processor.clone())
    }
}
