//! Runs a SELECT again without parsing and planning it.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_sql::ast::Statement;
use headwater_sql::postgres::{GenericPlan, Parameter};
use headwater_sql::{Planner, Row, Select};
use tokio::time::Instant;

use super::{Executed, Execution, Session, audit, transient_id};
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::Result;
use crate::health::readers;
use crate::properties::{self, Properties};
use crate::server::Call;
use crate::transient::{Lookup, Query};

const MAX_PLANS: usize = 64;
const MAX_TEXT_BYTES: usize = 8 << 10;

struct Kept {
    /// It has the parameters of the first run, so it serves only for its names.
    statement: Statement,
    plan: GenericPlan,
    lookup: Shortcut,
}

enum Shortcut {
    Untried,
    Unsuitable,
    Ready(Box<Lookup>),
}

/// The plans of a connection's SELECTs, by their text.
#[derive(Default)]
pub(crate) struct Plans {
    /// The catalog version and the session's properties with which all were made.
    basis: (u64, Properties),
    effective_properties: Properties,
    kept: HashMap<String, Kept>,
}

/// The execution of a statement that has its plan, and so needs no properties.
fn execution<'a>(
    call: &'a Call,
    text: &'a str,
    statement: &'a Statement,
    host: Arc<QueryHost>,
) -> Execution<'a> {
    let (wait_until, properties) = (Instant::now(), Properties::new());
    Execution { call, text, statement, properties, host, wait_until }
}

impl Plans {
    fn is_valid(&self, state: &State, session: &Session) -> bool {
        self.basis.0 == state.sequence() && self.basis.1 == session.properties
    }

    /// Keeps the plan of a query that has been started with `state`, if it can be used again.
    pub(crate) fn keep(
        &mut self,
        (call, session, state): (&Call, &Session, &State),
        (text, statement, parameters): (&str, Statement, &[Parameter]),
        query: &Query,
    ) {
        // A later run would lack the planner's warnings.
        let Some(select) = query.select_without_warnings() else { return };
        if text.len() > MAX_TEXT_BYTES {
            return;
        }

        if self.kept.is_empty() || !self.is_valid(state, session) {
            let settings = call.server.context.settings();
            *self = Plans {
                basis: (state.sequence(), session.properties.clone()),
                effective_properties: properties::effective(settings, &session.properties),
                kept: HashMap::new(),
            };
        }

        let (host, properties) = (&query.host().as_host(), &self.effective_properties);
        let planner = Planner { catalog: &state.catalog, topics: call, host, properties };
        let Some(plan) = planner.generalize(&statement, parameters, select) else { return };
        if self.kept.len() >= MAX_PLANS && !self.kept.contains_key(text) {
            self.kept.clear();
        }
        self.kept.insert(text.to_owned(), Kept { statement, plan, lookup: Shortcut::Untried });
    }

    /// Makes the next lookups check their rights and their schemas again.
    pub(crate) fn forget_lookups(&mut self) {
        self.kept.values_mut().for_each(|kept| kept.lookup = Shortcut::Untried);
    }

    /// The plan, the rows and the warnings of the SELECT `text`, if it is a [`Lookup`]. Returns `None`
    /// if it must be started.
    pub(crate) async fn look_up(
        &mut self,
        (call, session, state): (&Call, &Session, &State),
        text: &str,
        parameters: &[Parameter],
    ) -> Option<(&Select, Vec<Row>, Vec<String>)> {
        let is_valid = self.is_valid(state, session);
        let (kept, properties) = (self.kept.get_mut(text)?, &self.effective_properties);
        let host = match &kept.lookup {
            _ if !is_valid => return None,
            Shortcut::Unsuitable => return None,
            Shortcut::Untried => QueryHost::of_call(call, &transient_id()),
            Shortcut::Ready(lookup) => Arc::clone(&lookup.host),
        };
        let planner =
            Planner { catalog: &state.catalog, topics: call, host: &host.as_host(), properties };
        let arguments = planner.lookup(&kept.plan, parameters)?;

        // After a failure, the statement runs in the general way until the lookups are forgotten.
        let mut lookup = match std::mem::replace(&mut kept.lookup, Shortcut::Unsuitable) {
            Shortcut::Ready(lookup) => lookup,
            _ => {
                let select = planner.specialize(&kept.plan, parameters)?;
                let execution = execution(call, text, &kept.statement, Arc::clone(&host));
                Box::pin(execution.authorize_planning(state, &kept.statement)).await.ok()?;
                Box::new(Lookup::new((call, state), select, host, properties)?)
            }
        };
        let (rows, warnings) = lookup.run((call, state), arguments).await?;

        kept.lookup = Shortcut::Ready(lookup);
        let Shortcut::Ready(lookup) = &kept.lookup else { unreachable!("it has just been set") };
        Some((&lookup.select, rows, warnings))
    }

    /// Starts the SELECT `text` with its kept plan, after the checks of a statement that is planned.
    /// Returns `None` if it must be planned.
    pub(crate) async fn start(
        &self,
        (call, session, state): (&Call, &Session, &State),
        text: &str,
        parameters: &[Parameter],
    ) -> Result<Option<Box<Query>>> {
        let kept = self.kept.get(text).filter(|_| self.is_valid(state, session));
        let Some(Kept { statement, plan, .. }) = kept else { return Ok(None) };

        let (host, properties) =
            (QueryHost::of_call(call, &transient_id()), &self.effective_properties);
        let planner =
            Planner { catalog: &state.catalog, topics: call, host: &host.as_host(), properties };
        let Some(select) = planner.specialize(plan, parameters) else { return Ok(None) };
        if select.inputs.iter().any(|input| readers::is_building(state, &input.source)) {
            return Ok(None);
        }

        let execution = execution(call, text, statement, host);
        let outcome = async {
            execution.authorize_planning(state, statement).await?;
            let host = execution.host;
            let query = Query::select(call, state, host, text, select.into(), None, properties);
            Ok(Executed::Query(Box::new(query.await?)))
        };
        let outcome = outcome.await;

        audit::record(call, state, statement, &outcome);
        outcome
            .map(|executed| if let Executed::Query(query) = executed { Some(query) } else { None })
    }
}
