//! Lets all queries of a transaction read each relation as the first of them did.
//!
//! A table's state is pinned by a snapshot, and a topic by its offsets. The first query of a source
//! pins the state of all its tables and of the views over them. Any other relation is pinned when it
//! is first read.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use headwater_sql::{Bounds, Collection, CollectionKind, Input};

use super::history::Read;
use super::one_state::PinnedStates;
use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::{Failure, Result, SNAPSHOT_LOST};
use crate::mutex::lock;
use crate::server::Call;
use crate::topics::offsets::{self, Range};

const MAX_RELATIONS: usize = 256;

#[derive(Clone, Default)]
pub(crate) struct PinnedReads {
    /// By the name and topic of each relation, its definition and its records.
    relations: Arc<Mutex<BTreeMap<(String, String), Pinned>>>,
    states: Arc<PinnedStates>,
}

#[derive(Clone)]
struct Pinned {
    source: Collection,
    read: Read,
}

fn unbounded(input: &Input) -> Input {
    let all = || i64::MIN..=i64::MAX;
    let mut input = input.clone();
    input.bounds = Bounds {
        time: all(),
        offset: all(),
        partition: all(),
        window_start: all(),
        window_end: all(),
        partitions: None,
        keys: None,
    };
    input.index = None;
    input
}

fn ends(ranges: &[Range]) -> Vec<i64> {
    ranges.iter().map(|range| range.end).collect()
}

impl PinnedReads {
    pub(crate) fn is_empty(&self) -> bool {
        lock(&self.relations).is_empty()
    }

    pub(super) async fn choose(
        &self,
        call: &Call,
        state: &State,
        inputs: &[Input],
        host: &Arc<QueryHost>,
    ) -> Result<Vec<Read>> {
        let key = |input: &Input| (input.source.name.clone(), input.source.topic.clone());
        let mut new = BTreeMap::<_, Input>::new();
        for input in inputs {
            let known = lock(&self.relations).get(&key(input)).cloned();
            if let Some(pinned) = known {
                pinned.check(call, state, input).await?;
            } else {
                let whole = new.entry(key(input)).or_insert_with(|| unbounded(input));
                whole.reads_positions |= input.reads_positions;
            }
        }
        if lock(&self.relations).len() + new.len() > MAX_RELATIONS {
            return Err(Failure::statement(format!(
                "A transaction with REPEATABLE READ can read at most {MAX_RELATIONS} relations."
            )));
        }

        let new = Vec::from_iter(new.into_values());
        let chosen = Read::choose_all(call, state, &new, Some(&self.states), host).await?;
        for (input, read) in new.into_iter().zip(chosen) {
            lock(&self.relations).insert(key(&input), Pinned { source: input.source, read });
        }

        let mut reads = Vec::new();
        for input in inputs {
            let whole = lock(&self.relations)[&key(input)].read.clone();
            reads.push(whole.narrowed(call, input, host).await?);
        }
        Ok(reads)
    }
}

impl Pinned {
    async fn check(&self, call: &Call, state: &State, input: &Input) -> Result<()> {
        let source = &input.source;
        let reason = match &self.read {
            _ if !source.is_inferred() && *source != self.source => "has been replaced",
            Read::Store(_) if input.reads_positions => "was first read without its offsets",
            // Compaction can remove a row of the pinned range as soon as the row has changed.
            Read::Topic(ranges, _)
                if source.kind == CollectionKind::Table
                    && ends(&offsets::of_source(call, state, source).await?) != ends(ranges) =>
            {
                "has changed, and its topic may no longer have the earlier rows"
            }
            _ => return Ok(()),
        };
        let message = format!("{} {reason}. Repeat the transaction.", source.name);
        Err(Failure::new(SNAPSHOT_LOST, message))
    }
}
