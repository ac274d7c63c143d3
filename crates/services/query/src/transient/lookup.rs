//! Repeats a prepared SELECT of one row of a view or a captured table, without the operators of a
//! history query.
//!
//! It chooses its state as every SELECT does. Whatever else is unusual makes it return `None`, and the
//! statement then runs in the general way.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use headwater_host::AclOperation;
use headwater_sql::postgres::LookupCondition;
use headwater_sql::{ErrorPolicy, FoundRecord, KeyLookup, Row, Select, SourceOrSink};
use tokio::task::block_in_place;

use super::one_state;
use super::pull::Table;
use crate::catalog::State;
use crate::copies::Origin;
use crate::engine::QueryHost;
use crate::health::readers;
use crate::mutex::lock;
use crate::properties::Properties;
use crate::server::Call;

/// How long a lookup relies on a check of its relation's health, most of whose facts are cached for
/// longer anyway.
const HEALTH_LIFETIME: Duration = Duration::from_millis(50);

pub(crate) struct Lookup {
    pub select: Select,
    pub host: Arc<QueryHost>,
    compiled: KeyLookup,
    /// The source whose states the relation has, and the cut topic of a view.
    origin: Option<(SourceOrSink, Option<String>)>,
    /// When the relation was last found healthy.
    checked_at: Option<Instant>,
    /// The state store that a view had then.
    store: Option<Table>,
}

impl Lookup {
    pub(crate) fn new(
        (call, state): (&Call, &State),
        select: Select,
        host: Arc<QueryHost>,
        properties: &Properties,
    ) -> Option<Lookup> {
        let [input] = &select.inputs[..] else { return None };
        let origin = Origin::of(&call.server, state, &input.source);
        let origin = origin.filter(|_| call.server.copies.are_enabled());
        if input.reads_positions || origin.is_none() && !input.source.is_view {
            return None;
        }

        lock(&host.diagnostics).policy = ErrorPolicy::of_select(properties);
        lock(&host.diagnostics).warns_of_nonstandard_results = true;
        let compiled = block_in_place(|| KeyLookup::new(&select, &host.as_host()))?;
        let origin = origin.map(|it| (it.source.clone(), it.cut_topic));
        Some(Lookup { select, host, compiled, origin, checked_at: None, store: None })
    }

    /// The rows of the result, and its warnings.
    pub(crate) async fn run(
        &mut self,
        (call, state): (&Call, &State),
        (key, condition): (Row, LookupCondition),
    ) -> Option<(Vec<Row>, Vec<String>)> {
        self.select.inputs[0].bounds.keys = Some(vec![key]);
        call.require_inputs(AclOperation::Read, state, &self.select).await.ok()?;
        if !call.server.contact.is_confirmed() {
            Box::pin(call.server.contact.require(&call.server.context)).await.ok()?;
        }
        if self.checked_at.is_none_or(|at| at.elapsed() > HEALTH_LIFETIME) {
            Box::pin(self.check(call, state)).await?;
        }

        let found = self.find(call, state).await?;
        let rows = block_in_place(|| self.compiled.run(&condition, found))?;
        let warnings = self.host.take_warnings();
        self.checked_at.take_if(|_| !warnings.is_empty());
        Some((rows, warnings))
    }

    async fn check(&mut self, call: &Call, state: &State) -> Option<()> {
        let (began, input) = (Instant::now(), &self.select.inputs[0]);
        readers::check_input(call, state, input, &*self.host).await.ok()?;

        let name = &input.source.name;
        let is_running = state.catalog.materializer(name).is_some_and(|query| !query.paused);
        self.store = Table::of(call, state, name).filter(|_| input.source.is_view && is_running);
        self.checked_at = Some(began);
        Some(())
    }

    /// The record of the key, if it has one.
    async fn find(&self, call: &Call, state: &State) -> Option<Option<FoundRecord>> {
        let input = &self.select.inputs[0];
        if let Some((source, cut_topic)) = &self.origin
            && let relation = (&input.source, cut_topic.as_deref())
            && let Some(copy) =
                one_state::choose_one(call, state, source, relation, &self.host).await.ok()?
        {
            let key = copy.listed_keys(input)?.pop()?;
            let record = block_in_place(|| copy.get(&key)).ok()?;
            call.server.lookups.local.fetch_add(1, Ordering::Relaxed);
            return Some(record.map(FoundRecord::Copied));
        }

        let mut found = self.store.as_ref()?.find(call, input).await?;
        Some(found.pop().map(|(_, record)| FoundRecord::Stored(record)))
    }
}
