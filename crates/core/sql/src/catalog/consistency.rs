//! Which states of its inputs a view can show (decision 152).
//!
//! That is derived from the catalog and not stored with a plan, so a view gains whole transactions
//! with its state as soon as its source writes cuts.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::managed::SourceOrSink;
use super::{Catalog, PersistentQuery};
use crate::plan::Plan;

/// The guarantee of a view.
#[derive(Clone, Debug, PartialEq)]
pub enum Consistency<'a> {
    /// Each commit is the result for a state that the database of `source` had.
    WholeTransactions {
        source: &'a SourceOrSink,
        /// The queries of the views among the inputs, by their topics.
        upstream: BTreeMap<String, &'a PersistentQuery>,
        /// The topics of the inputs that are [`Consistency::WithoutInput`].
        independent: BTreeSet<String>,
    },
    /// The view reads nothing, or only other such views. Its rows fit every state of a database.
    WithoutInput,
    SeveralSources,
    /// An input is neither a table of a source that writes cuts nor a view of those.
    OtherInput,
    Partitioned,
}

impl Catalog {
    /// The guarantee of the view with this plan.
    pub fn consistency(&self, plan: &Plan) -> Consistency<'_> {
        self.consistency_among(plan, &mut BTreeMap::new())
    }

    /// `known` has the result for each view that was visited, so that shared inputs cost nothing.
    fn consistency_among<'a>(
        &'a self,
        plan: &Plan,
        known: &mut BTreeMap<&'a str, Consistency<'a>>,
    ) -> Consistency<'a> {
        if plan.options.partitions != Some(1) {
            return Consistency::Partitioned;
        }

        let mut sources = BTreeMap::new();
        let mut upstream = BTreeMap::new();
        let mut independent = BTreeSet::new();
        for input in plan.sources() {
            // During a switch a view has only its next query, whose first cut includes the copy.
            let writer = self.keeper(&input.name);
            let writer = writer.filter(|query| query.plan.is_view());
            let source = match (self.capturer(&input.name), writer) {
                (Some(source), _) => source,
                (None, Some(writer)) => {
                    if !known.contains_key(&*writer.id) {
                        // This entry ends a cycle.
                        known.insert(&writer.id, Consistency::OtherInput);
                        let consistency = self.consistency_among(&writer.plan, known);
                        known.insert(&writer.id, consistency);
                    }
                    if known[&*writer.id] == Consistency::WithoutInput {
                        independent.insert(input.topic.clone());
                        continue;
                    }

                    upstream.insert(input.topic.clone(), writer);
                    match &known[&*writer.id] {
                        Consistency::WholeTransactions { source, .. } => *source,
                        Consistency::SeveralSources => return Consistency::SeveralSources,
                        _ => return Consistency::OtherInput,
                    }
                }
                (None, None) => return Consistency::OtherInput,
            };
            sources.insert(&source.name, source);
        }

        match Vec::from_iter(sources.into_values())[..] {
            [source] if source.writes_cuts => {
                Consistency::WholeTransactions { source, upstream, independent }
            }
            [_] => Consistency::OtherInput,
            [] => Consistency::WithoutInput,
            _ => Consistency::SeveralSources,
        }
    }
}

/// The last line of EXPLAIN.
impl fmt::Display for Consistency<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        const EVENTUAL: &str = "Consistency: eventual, because";
        match self {
            Self::WholeTransactions { source, .. } => {
                write!(out, "Consistency: whole transactions of the source {}", source.name)
            }
            Self::WithoutInput => {
                write!(out, "Consistency: independent of all data, because the view reads no table")
            }
            Self::SeveralSources => write!(out, "{EVENTUAL} the view reads several sources"),
            Self::OtherInput => {
                write!(out, "{EVENTUAL} an input does not have the whole transactions of a source")
            }
            Self::Partitioned => write!(
                out,
                "{EVENTUAL} an input has several partitions. A SELECT reads each partition of the \
                 view at a commit of its own"
            ),
        }
    }
}
