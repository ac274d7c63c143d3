//! Compares the scripts of `headwater apply` with the catalog, and carries out the differences
//! (decision 156).
//!
//! A plan runs the scripts on a copy of the catalog. To apply a statement, the service compares it
//! again with the real catalog, so that two simultaneous runs do not both make the change.

mod compare;
pub(crate) mod export;
pub(super) mod planned_topics;

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_host::platform::definition::{ApplyStatement, Scripts, Step, Verdict};
use headwater_sql::ast::Statement;
use headwater_sql::{Catalog, PersistentQuery, parse, split, substitute};

use super::{Accepted, Executed, Execution, Session, execute_parsed, owned_topics};
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::properties;
use crate::server::Call;
use planned_topics::PlannedTopics;

/// Whether a query has a property's value whatever its session has set. A view is always exactly
/// once.
fn is_fixed(query: &PersistentQuery, property: &str) -> bool {
    query.plan.is_view() && property == "ksql.streams.processing.guarantee"
}

/// How a statement differs from the catalog.
pub(super) enum Difference {
    None,
    /// `statements` make the change. They are not always the one that was compared.
    Change {
        summary: String,
        statements: Vec<Statement>,
        is_unchecked: bool,
    },
    /// The view is being replaced with this definition.
    Replacing(String),
    /// The source or sink has this definition, but does not run.
    Failed(String),
}

impl Difference {
    pub(super) fn change(summary: String, statement: Statement, is_unchecked: bool) -> Difference {
        Difference::Change { summary, statements: vec![statement], is_unchecked }
    }
}

/// The catalog as the statements so far would leave it.
pub(super) struct DryRun<'a> {
    /// The real catalog.
    pub state: &'a State,
    pub catalog: Catalog,
    topics: PlannedTopics<'a>,
    /// The subjects whose latest schema is not registered yet.
    subjects: BTreeSet<String>,
    /// The streams, tables and views whose columns are known only after a write.
    pub unknown: BTreeSet<String>,
    /// The functions that read such a relation.
    unknown_functions: BTreeSet<String>,
    /// What the statements so far have declared, such as `TYPE POINT`.
    declared: BTreeSet<String>,
}

impl<'a> DryRun<'a> {
    fn new(call: &'a Call, state: &'a State) -> Result<DryRun<'a>> {
        let mut catalog = state.catalog.clone();
        catalog.complete_replacements()?;

        Ok(DryRun {
            state,
            catalog,
            topics: PlannedTopics::new(call),
            subjects: BTreeSet::new(),
            unknown: BTreeSet::new(),
            unknown_functions: BTreeSet::new(),
            declared: BTreeSet::new(),
        })
    }

    /// Refuses a second definition of a name. Each run would replace one with the other.
    pub fn declare(&mut self, kind: &str, name: &str) -> Result<()> {
        match self.declared.insert(format!("{kind} {name}")) {
            true => Ok(()),
            false => Err(Failure::statement(format!("{name} is already declared."))),
        }
    }
}

/// A statement with its place.
struct Located<'a> {
    script: usize,
    lines_before: usize,
    text: &'a str,
}

fn statements(scripts: &[String]) -> Vec<Located<'_>> {
    let mut all = Vec::new();

    for (script, whole) in scripts.iter().enumerate() {
        let (mut counted, mut lines_before) = (0, 0);
        for text in split(whole) {
            let start = text.as_ptr().addr() - whole.as_ptr().addr();
            lines_before +=
                whole[std::mem::replace(&mut counted, start)..start].matches('\n').count();
            all.push(Located { script, lines_before, text });
        }
    }
    all
}

fn new_session(request: &Scripts) -> Result<Session> {
    let variables =
        request.variables.iter().map(|(name, value)| (name.clone(), value.as_str().into()));
    Session::new(Default::default(), variables.collect())
}

/// Carries out DEFINE, SET and their opposites. Returns false for any other statement.
fn change_session(session: &mut Session, statement: &Statement) -> Result<bool> {
    match statement {
        Statement::Define { name, value } => session.define(name, value.clone())?,
        Statement::Undefine(name) => drop(session.variables.remove(&name.to_lowercase())),
        Statement::Set { name, value } => session.set(name, value)?,
        Statement::Unset(name) => properties::unset(&mut session.properties, name)?,
        _ => return Ok(false),
    }
    Ok(true)
}

fn read(
    call: &Call,
    located: &Located<'_>,
    session: &Session,
    catalog: &Catalog,
) -> Result<(String, Statement)> {
    let text = substitute(located.text, &session.variables)?;
    let statement = tokio::task::block_in_place(|| parse(&text, session.namespace(call, catalog)))?;
    Ok((text, statement))
}

async fn compare(
    call: &Call,
    run: &mut DryRun<'_>,
    session: &Session,
    (text, statement): (&str, &Statement),
) -> Result<Difference> {
    let execution = Execution {
        call,
        text,
        statement,
        properties: session.properties.clone(),
        host: QueryHost::of_call(call, "definition"),
        wait_until: call.received_at,
    };
    Box::pin(execution.compare(run)).await
}

/// The catalog, which is empty in a cluster that has never used SQL. Reading it there would create
/// its topic.
async fn existing_state(call: &Call) -> Result<Arc<State>> {
    match owned_topics::has_catalog(&call.server).await? {
        true => call.server.catalog().await?.complete().await,
        false => Ok(Arc::default()),
    }
}

/// The failure's message without its position, which the client prints in its own way.
fn message_of(failure: Failure) -> String {
    failure.cause.map_or(failure.message, |cause| cause.message)
}

pub(crate) async fn plan(call: &Call, request: &Scripts) -> Result<Vec<Step>> {
    let state = existing_state(call).await?;
    let mut session = new_session(request)?;
    let mut run = DryRun::new(call, &state)?;
    run.topics.declare(&request.topics);
    run.subjects.clone_from(&request.subjects);

    let mut steps = Vec::new();
    for (index, located) in statements(&request.scripts).iter().enumerate() {
        let difference = async {
            let (text, statement) = read(call, located, &session, &run.catalog)?;
            if change_session(&mut session, &statement)? {
                return Ok(Difference::None);
            }
            compare(call, &mut run, &session, (&text, &statement)).await
        };

        let mut line = 1;
        let (verdict, text) = match difference.await {
            Ok(Difference::None) => continue,
            Ok(Difference::Change { summary, is_unchecked: true, .. }) => {
                (Verdict::Unchecked, summary)
            }
            Ok(Difference::Change { summary, .. }) => (Verdict::Change, summary),
            Ok(Difference::Replacing(summary)) => (Verdict::Replacing, summary),
            Ok(Difference::Failed(cause)) => (Verdict::Failed, cause),
            Err(failure) => {
                line = failure.line().unwrap_or(1);
                (Verdict::Blocked, message_of(failure))
            }
        };
        let (script, line) = (located.script, located.lines_before + line);
        steps.push(Step { statement: index, script, line, verdict, text });
    }
    Ok(steps)
}

/// Makes the catalog equal to one statement, and returns the warnings.
pub(crate) async fn apply(call: &Call, request: &ApplyStatement) -> Result<Vec<String>> {
    call.require_writable()?;
    let without_position = |failure: Failure| Failure::new(failure.code, message_of(failure));
    apply_statement(call, request).await.map_err(without_position)
}

async fn apply_statement(call: &Call, request: &ApplyStatement) -> Result<Vec<String>> {
    let log = call.server.catalog().await?;
    let state = log.complete().await?;
    let mut run = DryRun::new(call, &state)?;

    let all = statements(&request.definition.scripts);
    let located = all.get(request.statement);
    let located =
        located.ok_or_else(|| Failure::statement("The scripts have no such statement."))?;

    let mut session = new_session(&request.definition)?;
    for earlier in all[..request.statement].iter().filter(|it| is_of_session(it.text)) {
        let (_, statement) = read(call, earlier, &session, &run.catalog)?;
        change_session(&mut session, &statement)?;
    }

    let (text, statement) = read(call, located, &session, &run.catalog)?;
    let Difference::Change { statements, .. } =
        compare(call, &mut run, &session, (&text, &statement)).await?
    else {
        return Ok(Vec::new());
    };

    let mut warnings = Vec::new();
    for statement in &statements {
        let state = log.complete().await?;
        let execution =
            execute_parsed(call, &mut session, &state, &text, statement, Accepted::AllButQueries);
        if let Executed::Entity(result) = Box::pin(execution).await? {
            warnings.extend(result.warnings.into_iter().map(|warning| warning.message));
        }
    }
    Ok(warnings)
}

/// Whether a statement may change the session. Parsing only those keeps a long script's run linear.
fn is_of_session(text: &str) -> bool {
    let begins_with =
        |word: &&str| text.get(..word.len()).is_some_and(|it| it.eq_ignore_ascii_case(word));
    !["CREATE", "COMMENT", "INSERT"].iter().any(begins_with)
}
