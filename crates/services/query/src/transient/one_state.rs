//! Chooses the state of each source at which a SELECT reads its tables and the views over them
//! (decision 180).
//!
//! A statement lists the ends of the cut topics first. Each relation is then read at least as new
//! as it was at that moment, so no statement on any server misses what an earlier one has seen.

mod search;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use headwater_sql::{Collection, Host as _, Input, SourceOrSink};
use headwater_table_copy::State as SourceState;

use super::copied::CopyRead;
use crate::catalog::State;
use crate::copies::{Origin, protect_next_states};
use crate::engine::QueryHost;
use crate::failure::{Failure, Result, SNAPSHOT_LOST};
use crate::mutex::lock;
use crate::server::Call;
use search::{Goal, Missing, Reason, Search};

/// By the token of each source, what a connection has read of it.
#[derive(Clone, Default)]
pub(crate) struct SeenStates(Arc<Mutex<BTreeMap<String, Seen>>>);

#[derive(Clone)]
enum Seen {
    /// Only the view with this topic, whose state store never goes back.
    OneView(String),
    /// The position of a state that later statements must not precede.
    State(i64),
}

/// A position that stands for the latest state, after a read whose state is not known.
const LATEST: i64 = i64::MAX;

/// By the token of each source, the state of a transaction with REPEATABLE READ.
#[derive(Default)]
pub(super) struct PinnedStates(Mutex<BTreeMap<String, Pinned>>);

#[derive(Clone)]
enum Pinned {
    At(SourceState),
    /// The relation with this name was read at none of the source's states.
    Alone(String),
}

/// The relations of one source that a statement reads, each with the cut topic of a view.
type Group<'a> = (&'a SourceOrSink, &'a [(&'a Collection, Option<&'a str>)]);

/// By their names, the copies from which a statement reads its relations. The others are read
/// from their state stores or their topics.
pub(super) async fn choose(
    call: &Call,
    state: &State,
    inputs: &[Input],
    pinned: Option<&PinnedStates>,
    host: &QueryHost,
) -> Result<BTreeMap<String, CopyRead>> {
    let tables = inputs.iter().map(|it| &it.source).filter(|_| call.server.copies.are_enabled());
    let origins = tables.filter_map(|it| Some((it, Origin::of(&call.server, state, it)?)));
    let origins = Vec::from_iter(origins);

    let mut groups = BTreeMap::<&str, (&SourceOrSink, Vec<(&Collection, Option<&str>)>)>::new();
    for (table, Origin { source, cut_topic }) in &origins {
        let (_, relations) = groups.entry(&source.token).or_insert((*source, Vec::new()));
        if relations.iter().all(|(known, _)| known.name != table.name) {
            relations.push((*table, cut_topic.as_deref()));
        }
    }

    let mut reads = BTreeMap::new();
    for (source, relations) in groups.values() {
        let group = (*source, &relations[..]);
        if let Some(floor) = floor(call, group, pinned.is_some()) {
            let found = Box::pin(choose_of_source(call, state, group, floor, pinned, host)).await?;
            reads.extend(relations.iter().map(|(table, _)| table.name.clone()).zip(found));
        }
    }
    Ok(reads)
}

/// As [`choose`], for one relation of `source` outside of a transaction with REPEATABLE READ.
pub(super) async fn choose_one(
    call: &Call,
    state: &State,
    source: &SourceOrSink,
    relation: (&Collection, Option<&str>),
    host: &QueryHost,
) -> Result<Option<CopyRead>> {
    let group = (source, std::slice::from_ref(&relation));
    let Some(floor) = floor(call, group, false) else { return Ok(None) };
    Ok(Box::pin(choose_of_source(call, state, group, floor, None, host)).await?.pop())
}

/// The position before which the connection must not read a source; `None` if the statement needs
/// no copy, because it and all earlier ones read the same view.
fn floor(call: &Call, (source, relations): Group<'_>, is_repeatable: bool) -> Option<i64> {
    let mut all = call.extensions.get::<SeenStates>().map(|seen| lock(&seen.0));
    let only_view = match relations {
        [(view, Some(_))] if !is_repeatable => Some(&view.topic),
        _ => None,
    };

    match (all.as_ref().and_then(|all| all.get(&source.token)), only_view) {
        (Some(Seen::State(position)), _) => Some(*position),
        (Some(Seen::OneView(seen)), _) => (only_view != Some(seen)).then_some(LATEST),
        (None, None) => Some(0),
        (None, Some(topic)) => {
            all.as_mut()?.insert(source.token.clone(), Seen::OneView(topic.clone()));
            None
        }
    }
}

/// The copy of each relation, or none if the only one is to be read without it.
async fn choose_of_source(
    call: &Call,
    state: &State,
    (source, relations): Group<'_>,
    floor: i64,
    pinned: Option<&PinnedStates>,
    host: &QueryHost,
) -> Result<Vec<CopyRead>> {
    let first = relations[0].0;
    let known = pinned.and_then(|all| lock(&all.0).get(&source.token).cloned());
    let goal = match known {
        Some(Pinned::At(state)) => Goal::Exactly(state),
        None => Goal::Latest { floor, suits_other_views: pinned.is_some() },
        Some(Pinned::Alone(other)) => {
            let message = format!(
                "{other} was read at no state of the source {}, so {} cannot be read at the same \
                 one. Repeat the transaction.",
                source.name, first.name
            );
            return Err(Failure::new(SNAPSHOT_LOST, message));
        }
    };

    let is_paused = |table: &Collection| {
        state.catalog.materializer(&table.name).is_some_and(|query| query.paused)
    };
    let is_first_read = matches!(goal, Goal::Latest { .. });
    if is_first_read && pinned.is_some() {
        Box::pin(protect_next_states(&call.server, state, source)).await;
    }
    let mut search = Search::new(call, source, relations, goal, is_paused(first));
    let (reads, position, pin) = match search.run().await {
        Ok(found) => (found.reads, found.since.max(found.floor), Pinned::At(found.state)),
        Err(Missing { reason, .. }) if search.is_alone() => {
            if matches!(reason, Reason::ViewBehind) && floor > 0 && !is_paused(first) {
                host.warn(format!(
                    "{} is behind its source, and may lack changes that this connection has seen \
                     elsewhere. See SHOW VIEWS.",
                    first.name
                ));
            }
            (Vec::from_iter(search.read_alone()), LATEST, Pinned::Alone(first.name.clone()))
        }
        Err(missing) => return Err(missing.failure(source, is_first_read)),
    };

    if let Some(seen) = call.extensions.get::<SeenStates>() {
        let position = if is_first_read { position } else { position.max(floor) };
        lock(&seen.0).insert(source.token.clone(), Seen::State(position));
    }
    if let Some(all) = pinned {
        lock(&all.0).insert(source.token.clone(), pin);
    }
    Ok(reads)
}
