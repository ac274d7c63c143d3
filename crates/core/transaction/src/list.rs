//! ListTransactions: lists a coordinator's transactions, filtered by producer id, state, duration
//! and transactional id pattern.

use std::collections::BTreeSet;

use headwater_base::ProducerId;
use headwater_base::error_code::ErrorCode;
use regex::{Regex, RegexBuilder};

use crate::operation::Context;
use crate::state::Shard;
use crate::transaction::{Transaction, TransactionState};

/// The most memory that a compiled pattern may take, in bytes.
const MAX_PATTERN_BYTES: usize = 1 << 20;

/// The filters of a ListTransactions request. An unset filter matches all transactions.
#[derive(Clone, Debug, Default)]
pub struct ListTransactions {
    /// The producer ids to match.
    pub producer_ids: BTreeSet<ProducerId>,
    /// The states to match. If [`ListTransactions::filters_states`] is set, an empty list matches
    /// nothing.
    pub states: Vec<TransactionState>,
    /// Whether the request listed any states, even unknown ones.
    pub filters_states: bool,
    /// Matches transactions older than this many milliseconds; a negative value matches all.
    pub duration_ms: i64,
    /// A pattern that the whole transactional id must match.
    pub pattern: Option<Regex>,
}

impl ListTransactions {
    /// Compiles a pattern for transactional ids; `None` if it is empty.
    ///
    /// # Errors
    /// INVALID_REGULAR_EXPRESSION, also for backreferences and lookaround, which only Java
    /// supports.
    pub fn pattern(text: &str) -> Result<Option<Regex>, ErrorCode> {
        if text.is_empty() {
            return Ok(None);
        }
        let whole = format!("^(?:{text})$");
        // Compile the bare pattern too, so that an unbalanced parenthesis cannot close the wrapping
        // group.
        let pattern = Regex::new(text)
            .and_then(|_| RegexBuilder::new(&whole).size_limit(MAX_PATTERN_BYTES).build())
            .map_err(|_| ErrorCode::InvalidRegularExpression)?;
        Ok(Some(pattern))
    }

    fn includes(&self, transaction: &Transaction, wall_ms: i64) -> bool {
        let age_ms = wall_ms.saturating_sub(transaction.start_ms);
        (self.producer_ids.is_empty() || self.producer_ids.contains(&transaction.producer.id))
            && (!self.filters_states || self.states.contains(&transaction.state))
            && (self.duration_ms < 0 || age_ms > self.duration_ms)
            && self.pattern.as_ref().is_none_or(|pattern| pattern.is_match(&transaction.id))
    }
}

/// An entry of a ListTransactions response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedTransaction {
    /// `transactional.id`.
    pub id: String,
    pub producer_id: ProducerId,
    pub state: TransactionState,
    /// The wall-clock start time; −1 before the producer's first transaction.
    pub start_ms: i64,
}

impl Shard {
    pub(crate) fn list(
        &self,
        context: &Context<'_>,
        request: &ListTransactions,
    ) -> Vec<ListedTransaction> {
        let included = self.iter().filter(|it| request.includes(it, context.wall_ms));
        let listed = |it: &Transaction| ListedTransaction {
            id: it.id.to_string(),
            producer_id: it.producer.id,
            state: it.state,
            start_ms: it.start_ms,
        };
        included.map(listed).collect()
    }
}
