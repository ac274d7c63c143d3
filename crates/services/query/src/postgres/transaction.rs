//! Transaction blocks and savepoints. No row is written, so they concern only settings, cursors,
//! what is read, and the definitions that wait for COMMIT.

use headwater_postgres_port::{Error, Isolation, Result, Settings, state};
use pgwire::messages::response::TransactionStatus;

use super::portals::Portals;
use super::queries::Executor;
use crate::transient::PinnedReads;

const MAX_SAVEPOINTS: usize = 1_000;
const MAX_NAME_BYTES: usize = 255;

/// A point to which a rollback returns.
struct Mark {
    name: String,
    settings: Settings,
    scope: u64,
}

#[derive(Default)]
pub(super) struct Transaction {
    /// The start of the transaction, and its savepoints. Empty between transactions.
    marks: Vec<Mark>,
    /// Whether BEGIN has started it. Otherwise it ends with the query string, or at Sync.
    pub is_block: bool,
    /// Whether the statement that runs is the last one of its query string.
    pub ends_now: bool,
    pub has_failed: bool,
    pub has_read: bool,
    /// The number of marks so far.
    pub scope: u64,
}

impl Transaction {
    pub(super) fn status(&self) -> TransactionStatus {
        match (self.is_block, self.has_failed) {
            (false, _) => TransactionStatus::Idle,
            (true, false) => TransactionStatus::Transaction,
            (true, true) => TransactionStatus::Error,
        }
    }

    fn mark(&mut self, name: &str, executor: &Executor) {
        self.scope += 1;
        let settings = executor.settings.borrow().clone();
        self.marks.push(Mark { name: name.to_owned(), settings, scope: self.scope });
    }

    /// Starts a transaction with the session's default modes, unless one is in progress.
    pub(super) fn ensure_started(&mut self, executor: &mut Executor) {
        if !self.marks.is_empty() {
            return;
        }
        self.mark("", executor);

        let settings = executor.settings.get_mut();
        let is_repeatable = settings.has_value("default_transaction_isolation", "repeatable read");
        let is_read_only = settings.has_value("default_transaction_read_only", "on");
        if is_repeatable || is_read_only {
            settings.set_transaction(is_repeatable, is_read_only);
            executor.pinned = is_repeatable.then(PinnedReads::default);
        }
    }

    pub(super) fn set_modes(&self, modes: Isolation, executor: &mut Executor) -> Result<()> {
        let was_repeatable = executor.pinned.is_some();
        let is_repeatable = modes.is_repeatable.unwrap_or(was_repeatable);
        if is_repeatable != was_repeatable {
            if self.has_read {
                let message = "The isolation level must be set before the first query.";
                return Err(Error::new(state::ACTIVE_SQL_TRANSACTION, message));
            }
            executor.pinned = is_repeatable.then(PinnedReads::default);
        }

        let settings = executor.settings.get_mut();
        let was_read_only = settings.has_value("transaction_read_only", "on");
        settings.set_transaction(is_repeatable, modes.is_read_only.unwrap_or(was_read_only));
        Ok(())
    }

    pub(super) fn end(&mut self, commits: bool, executor: &mut Executor, portals: &mut Portals) {
        if !commits && !self.marks.is_empty() {
            self.undo(0, executor, portals);
        }
        portals.open.retain(|_, portal| portal.is_held);
        executor.settings.get_mut().end_transaction();
        (executor.pinned, executor.uncommitted) = (None, None);
        executor.definitions.take();
        *self = Transaction { scope: self.scope, ..Transaction::default() };
    }

    fn undo(&mut self, index: usize, executor: &mut Executor, portals: &mut Portals) {
        self.marks.truncate(index + 1);
        let Mark { settings, scope, .. } = &self.marks[index];
        executor.settings.get_mut().clone_from(settings);
        portals.open.retain(|_, portal| portal.scope < *scope);
        executor.definitions.undo(*scope);
    }

    pub(super) fn require_block(&self, statement: &str) -> Result<()> {
        if self.is_block {
            return Ok(());
        }
        let message = format!("{statement} can only be used in a transaction block.");
        Err(Error::new(state::NO_ACTIVE_SQL_TRANSACTION, message))
    }

    pub(super) fn refuse_block(&self, statement: &str) -> Result<()> {
        if !self.is_block {
            return Ok(());
        }
        let message = format!(
            "{statement} cannot run inside a transaction block, because no ROLLBACK could undo it. \
             Use autocommit."
        );
        Err(Error::new(state::ACTIVE_SQL_TRANSACTION, message))
    }

    pub(super) fn savepoint(&mut self, name: &str, executor: &Executor) -> Result<()> {
        self.require_block("SAVEPOINT")?;
        if self.marks.len() > MAX_SAVEPOINTS || name.len() > MAX_NAME_BYTES {
            let message = format!(
                "A transaction can have {MAX_SAVEPOINTS} savepoints, with names of {MAX_NAME_BYTES} \
                 bytes."
            );
            return Err(Error::new(state::PROGRAM_LIMIT_EXCEEDED, message));
        }
        self.mark(name, executor);
        Ok(())
    }

    fn find(&self, name: &str) -> Result<usize> {
        self.require_block("A savepoint")?;
        let index =
            self.marks.iter().rposition(|mark| mark.name == name).filter(|index| *index > 0);
        index.ok_or_else(|| {
            let message = format!("The savepoint \"{name:.80}\" does not exist.");
            Error::new(state::INVALID_SAVEPOINT_SPECIFICATION, message)
        })
    }

    pub(super) fn release(&mut self, name: &str) -> Result<()> {
        self.find(name).map(|index| self.marks.truncate(index))
    }

    pub(super) fn roll_back_to(
        &mut self,
        name: &str,
        executor: &mut Executor,
        portals: &mut Portals,
    ) -> Result<()> {
        self.undo(self.find(name)?, executor, portals);
        self.has_failed = false;
        Ok(())
    }
}
