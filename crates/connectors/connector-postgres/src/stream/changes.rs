//! Converts `pgoutput` messages to source records, and tracks the replication position that they
//! have reached.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use headwater_change_events::fingerprints::key_fingerprint;
use headwater_change_events::{Batch, Change, Operation, Truncation, gaps};
use headwater_connect_data::{ConnectError, Result, SchemaAndValue, StructTemplate, Value};
use headwater_connector_api::gaps::GapSubject;
use headwater_connector_api::now_us;
use headwater_connector_api::routing::is_outbox;

use super::rows::{changes_key, complete_from_old, reread_unchanged};
use super::shared_keys::{Remainder, SharedKeys};
use crate::catalog::{Relatives, TableDefinition, TableId, showing_wait};
use crate::events::transaction_block;
use crate::incremental::Incremental;
use crate::listed_columns::uncertain_column;
use crate::migrations::{StreamedColumns, StreamedPartition};
use crate::offset::{Position, Step, Transaction};
use crate::publication::unstreamed_columns;
use crate::session::Session;
use crate::settings::Settings;
use crate::source::Source;
use crate::table::{Columns, Table};
use crate::wire::pgoutput::{Message, Relation, RowChange, RowOperation};
use crate::wire::{Cell, Lsn};

/// How many recently streamed transaction ids are kept for visibility checks. No more can be
/// committed but not yet visible, because each such transaction holds a connection.
const RECENT_TRANSACTIONS: usize = 4096;

struct CapturedRelation {
    table: Table,
    definition: TableDefinition,
    source_template: StructTemplate,
    is_signal_table: bool,
    has_full_identity: bool,
    /// Whether the replica identity lacks a column of the record's key.
    lacks_former_key: bool,
    /// A listed column whose name another column may have had, and the position before which the
    /// table's changes are therefore skipped.
    uncertain: Option<(String, Lsn)>,
}

impl CapturedRelation {
    /// If a streamed row has NULL in a NOT NULL column, returns a copy of the table definition in
    /// which that column is nullable. This can happen because NOT NULL comes from the current
    /// catalog, which may be newer than the row. Only complete rows are checked.
    fn relaxed(&self, (old, new): Rows<'_>, session: &Session) -> Result<Option<Self>> {
        let mut definition = None;
        for row in new.into_iter().chain(old.filter(|_| self.has_full_identity)) {
            for (index, (cell, column)) in row.iter().zip(&self.table.columns).enumerate() {
                if column.is_required && *cell == Cell::Null {
                    let column = &mut definition
                        .get_or_insert_with(|| self.definition.clone())
                        .columns[index];
                    column.is_required = false;
                    // Remove the column's default, which a converter would write in place of NULL.
                    column.default = None;
                }
            }
        }
        definition.map(|definition| self.redefined(definition, session)).transpose()
    }

    /// Whether the change at `lsn` is skipped, in which case this reports its gap.
    fn skips(&self, lsn: Lsn, session: &Session) -> bool {
        let Some((column, _)) = self.uncertain.as_ref().filter(|(_, end)| lsn < *end) else {
            return false;
        };

        let id = &self.table.id;
        let reason = session.settings.common.uncertain_column(id, column);
        session.context.report_stopped_table(GapSubject::Table(id.to_string()), &reason);
        true
    }

    /// The same table with other definitions of its columns.
    fn redefined(&self, definition: TableDefinition, session: &Session) -> Result<Self> {
        let table =
            Table::new(definition.clone(), Columns::All, &session.settings, &session.context)?;
        let (source_template, uncertain) = (self.source_template.clone(), self.uncertain.clone());
        Ok(Self { table, definition, source_template, uncertain, ..*self })
    }
}

pub struct Changes {
    pub position: Position,
    pub incremental: Incremental,
    /// The definitions with which rows were sent for the first time since the last poll.
    pub streamed: Vec<StreamedColumns>,
    pub streamed_partitions: Vec<StreamedPartition>,
    /// The OID in the previous message, if that was a Relation message.
    last_relation: Option<u32>,
    /// The column types in each table's last Relation message, until a row follows it.
    described: BTreeMap<u32, BTreeMap<String, u32>>,
    /// The tables by OID; `None` for a table that is published but not captured.
    relations: BTreeMap<u32, Option<Arc<CapturedRelation>>>,
    /// The captured tables whose changes are skipped, with the reason.
    stopped: BTreeMap<u32, (TableId, ConnectError)>,
    /// The position of the current transaction's last replication message, whether its event was
    /// emitted in this run or before a restart.
    step: Step,
    shared_keys: SharedKeys,
    source: Source,
    recent_xids: VecDeque<u32>,
    has_metadata: bool,
}

impl Changes {
    pub fn new(settings: &Settings, position: Position, incremental: Incremental) -> Self {
        Self {
            source: Source {
                last_commit: (!position.is_snapshot_end).then_some(position.complete),
                ..Source::default()
            },
            position,
            incremental,
            streamed: Vec::new(),
            streamed_partitions: Vec::new(),
            last_relation: None,
            described: BTreeMap::new(),
            relations: BTreeMap::new(),
            stopped: BTreeMap::new(),
            step: Step::default(),
            shared_keys: SharedKeys::default(),
            recent_xids: VecDeque::new(),
            has_metadata: settings.common.events.has_transaction_metadata,
        }
    }

    pub async fn read_chunk(&mut self, session: &mut Session) -> Result<()> {
        self.incremental.read_chunk(session, self.recent_xids.make_contiguous()).await
    }

    /// Waits for the transactions received from the replication stream to become visible to SQL
    /// queries, and returns whether they are.
    pub async fn are_visible(&mut self, session: &mut Session) -> Result<bool> {
        session.catalog.await_visible(self.recent_xids.make_contiguous()).await
    }

    pub fn send_chunk(&mut self, session: &mut Session, batch: &mut Batch) -> Result<()> {
        self.incremental.send_chunk(self.position.complete, session, batch)
    }

    pub async fn apply(
        &mut self,
        lsn: Lsn,
        message: Message<'_>,
        session: &mut Session,
        batch: &mut Batch,
    ) -> Result<()> {
        self.source.lsn = Some(lsn);
        let last_relation = self.last_relation.take();

        match message {
            Message::Begin { xid, commit_time_us } => {
                self.begin(xid, commit_time_us, lsn, session, batch)
            }
            Message::Commit { end } => {
                let transaction = self.position.transaction.take().filter(|_| self.has_metadata);
                batch.records.extend(
                    transaction.map(|it| session.events.end(&it, end, self.source.time_us)),
                );
                self.shared_keys = SharedKeys::default();
                self.complete(end);
            }
            Message::Origin { name, lsn } => self.source.origin = Some((name.into(), lsn)),
            Message::Relation(relation) => {
                self.last_relation = Some(relation.oid);
                self.define_or_stop(&relation, session).await?;
            }
            Message::Type => {}
            Message::Row(change) => {
                // Before a partition's first row under the name of its root, the server describes
                // the root and then the partition.
                let root = change.relation;
                if let Some(oid) = last_relation.filter(|oid| *oid != root)
                    && self.captured(root)?.is_some()
                {
                    self.streamed_partitions.push(StreamedPartition { root, oid, lsn });
                }
                self.row(lsn, change, session, batch).await?;
            }
            Message::Truncate { relations } => {
                for oid in relations {
                    self.truncate(lsn, oid, session, batch)?;
                }
            }
            Message::Logical { is_transactional, prefix, content } => {
                if is_transactional {
                    self.step = Step { lsn, rows: 0 };
                } else {
                    self.source = Source { time_us: now_us(), lsn: Some(lsn), ..Source::default() };
                    self.complete(lsn);
                }
                if (!is_transactional || self.advance("MESSAGE")?)
                    && session.settings.message_prefixes.accepts(prefix)
                {
                    let block = self.count(&"LOGICAL_DECODING_MESSAGE");
                    batch.records.push(session.events.message(
                        prefix,
                        content,
                        &self.source,
                        block,
                    ));
                }
            }
        }

        Ok(())
    }

    fn begin(&mut self, xid: u32, time_us: i64, lsn: Lsn, session: &Session, batch: &mut Batch) {
        self.source = Source {
            time_us,
            xid: Some(xid.into()),
            last_commit: self.source.last_commit,
            ..Source::default()
        };
        self.step = Step::default();
        if self.recent_xids.len() == RECENT_TRANSACTIONS {
            self.recent_xids.drain(..RECENT_TRANSACTIONS / 4);
        }
        self.recent_xids.push_back(xid);
        if self.position.transaction.as_ref().is_none_or(|stored| stored.xid != xid) {
            let transaction = self.position.transaction.insert(Transaction::begin(xid, lsn));
            batch
                .records
                .extend(self.has_metadata.then(|| session.events.begin(transaction, lsn, time_us)));
        }
    }

    fn complete(&mut self, end: Lsn) {
        self.position.complete = self.position.complete.max(end);
        self.source.last_commit = Some(end);
    }

    /// Advances the position to the current replication message. Returns false if that message was
    /// already sent before a restart.
    fn advance(&mut self, message_type: &'static str) -> Result<bool> {
        let transaction = self.position.transaction.as_mut();
        let transaction = transaction.ok_or_else(|| {
            ConnectError::fatal("PostgreSQL sent a change outside a transaction.")
        })?;
        Ok(transaction.advance(self.step, message_type))
    }

    /// Counts a change event in the current transaction, and returns the event's `transaction`
    /// metadata field; null if transaction metadata is disabled.
    fn count(&mut self, table: &dyn std::fmt::Display) -> Value {
        let Some(transaction) = self.position.transaction.as_mut().filter(|_| self.has_metadata)
        else {
            return Value::Null;
        };
        let order = *transaction
            .counts
            .entry(table.to_string())
            .and_modify(|count| *count += 1)
            .or_insert(1);
        transaction_block(transaction, self.step.lsn, order)
    }

    /// A stopped table stays so until its next Relation message, which follows each migration.
    async fn define_or_stop(
        &mut self,
        relation: &Relation<'_>,
        session: &mut Session,
    ) -> Result<()> {
        let id = TableId {
            oid: relation.oid,
            schema: relation.schema.into(),
            name: relation.name.into(),
        };

        self.stopped.remove(&id.oid);
        match self.define(id.clone(), relation, session).await {
            Err(error) if session.settings.common.isolates(&error) => {
                self.incremental.table_changed(id.oid);
                self.relations.insert(id.oid, None);
                self.stopped.insert(id.oid, (id, error));
                Ok(())
            }
            outcome => outcome,
        }
    }

    fn report_if_stopped(&self, oid: u32, session: &Session) {
        if let Some((id, reason)) = self.stopped.get(&oid) {
            session.context.report_stopped_table(GapSubject::Table(id.to_string()), reason);
        }
    }

    async fn define(
        &mut self,
        id: TableId,
        relation: &Relation<'_>,
        session: &mut Session,
    ) -> Result<()> {
        let mut captured = None;
        if session.settings.captures(&id) {
            // Wait until the current transaction is visible before reading the catalog, because it
            // may have created the table.
            session.catalog.await_visible(self.recent_xids.back().copied().as_slice()).await?;
            let relatives = Relatives::read(&mut session.catalog, &session.settings, &id).await?;
            let query = session.catalog.define_relation(id.clone(), relation);
            let definition = showing_wait(query, &id, &session.context).await?;
            let unstreamed =
                unstreamed_columns(&mut session.catalog, &session.settings, &id).await?;
            let definition = TableDefinition { relatives, unstreamed, ..definition };
            let table =
                Table::new(definition.clone(), Columns::All, &session.settings, &session.context)?;

            let has_identity = relation.columns.iter().any(|column| column.is_in_identity);
            let lacks_former_key = has_identity
                && table.key_columns().any(|index| !relation.columns[index].is_in_identity);
            if lacks_former_key {
                session.context.warn(format!(
                    "The key of {} is not part of its replica identity, so an update of the key \
                     leaves the former one, and a delete stops the table. Set REPLICA IDENTITY \
                     FULL.",
                    table.id
                ));
            }

            // A change after the catalog's present state has the columns that it shows.
            let change = (relation, self.recent_xids.back().copied().unwrap_or_default());
            let Session { catalog, settings, .. } = &mut *session;
            let uncertain = match uncertain_column(catalog, &id, change, settings).await? {
                Some(column) => Some((column, catalog.end_of_inserts().await?)),
                None => None,
            };

            let types = relation.columns.iter().map(|it| (it.name.to_owned(), it.type_oid));
            self.described.insert(relation.oid, types.collect());
            captured = Some(Arc::new(CapturedRelation {
                source_template: session.events.source_template(&table.id),
                is_signal_table: session.settings.common.is_signal_table(&table.id),
                has_full_identity: relation.identity == b'f',
                lacks_former_key,
                uncertain,
                definition,
                table,
            }));
        }

        self.incremental.table_changed(relation.oid);
        self.relations.insert(relation.oid, captured);
        Ok(())
    }

    /// Gives the enum key columns of altered tables their present labels. No Relation message follows
    /// ALTER TYPE, so a key with an enum would otherwise move at a later restart, after its gap.
    pub async fn refresh_enums(
        &mut self,
        oids: &BTreeSet<u32>,
        session: &mut Session,
    ) -> Result<()> {
        for oid in oids {
            self.incremental.table_changed(*oid);
            let Some(Some(captured)) = self.relations.get_mut(oid) else { continue };
            let is_enum =
                |index: &usize| captured.table.columns[*index].pg_type.enum_labels.is_some();
            let enums = Vec::from_iter(captured.table.key_columns().filter(is_enum));
            if enums.is_empty() {
                continue;
            }

            let present = session.catalog.define(captured.table.id.clone()).await?.columns;
            let mut definition = captured.definition.clone();
            for index in enums {
                let column = &mut definition.columns[index];
                if let Some(it) = present
                    .iter()
                    .find(|it| it.name == column.name && it.pg_type.enum_labels.is_some())
                {
                    column.pg_type.clone_from(&it.pg_type);
                }
            }
            *captured = Arc::new(captured.redefined(definition, session)?);
        }
        Ok(())
    }

    fn captured(&self, oid: u32) -> Result<Option<Arc<CapturedRelation>>> {
        let known = self.relations.get(&oid).cloned();
        known.ok_or_else(|| {
            ConnectError::fatal("PostgreSQL sent a change of a table that it has not described.")
        })
    }

    fn truncate(
        &mut self,
        lsn: Lsn,
        oid: u32,
        session: &mut Session,
        batch: &mut Batch,
    ) -> Result<()> {
        let captured = self.captured(oid)?;
        self.report_if_stopped(oid, session);
        let Some(captured) = captured else { return Ok(()) };
        self.shared_keys.truncate(oid);
        self.step = self.step.next_row(lsn);
        if !self.advance("TRUNCATE")? {
            return Ok(());
        }
        self.incremental.table_changed(oid);
        let xid = self.recent_xids.back().copied().unwrap_or_default();
        if self.incremental.has_change(&captured.table, xid) {
            return Ok(());
        }

        let change =
            Change::new(Operation::Truncate, SchemaAndValue::NULL, Value::Null, Value::Null);
        match session.settings.common.truncation(&session.context) {
            Truncation::Event => self.send(&captured, change, session, batch),
            Truncation::Deletes => self.push(&captured, change, Value::Null, session, batch),
            Truncation::Gap
                if is_outbox(&session.settings.config.properties, &captured.table.topic) => {}
            Truncation::Gap => {
                let gap = gaps::truncated(&captured.table.id);
                session.context.report_gap(gap.at(format_args!("LSN {lsn}")));
            }
            Truncation::Skipped => {}
        }
        Ok(())
    }

    async fn row(
        &mut self,
        lsn: Lsn,
        change: RowChange<'_>,
        session: &mut Session,
        batch: &mut Batch,
    ) -> Result<()> {
        self.step = self.step.next_row(lsn);
        let is_new = self.advance(["INSERT", "UPDATE", "DELETE"][change.operation as usize])?;
        self.report_if_stopped(change.relation, session);
        let Some(captured) = self.captured(change.relation)? else { return Ok(()) };

        let (table, relation) = (&captured.table, change.relation);
        if change.old.iter().chain(&change.new).any(|row| row.len() != table.columns.len()) {
            return Err(ConnectError::fatal(format!(
                "PostgreSQL sent a row of {} with the wrong number of columns.",
                table.id
            )));
        }

        // The rows that were sent before a restart can share a key with the later ones too.
        let remainder = match captured.definition.has_deferrable_key && captured.has_full_identity {
            true => self.shared_keys.apply(table, change.old.as_deref(), change.new.as_deref()),
            false => Remainder::Nothing,
        };
        if !is_new {
            return Ok(());
        }

        self.new_row(lsn, change, captured, session, batch).await?;
        self.restore_shared_key(relation, remainder, session, batch)
    }

    /// Sends the row again that still has the key which the last event has deleted.
    fn restore_shared_key(
        &mut self,
        relation: u32,
        remainder: Remainder,
        session: &mut Session,
        batch: &mut Batch,
    ) -> Result<()> {
        if matches!(remainder, Remainder::Nothing) || session.settings.common.skips('d') {
            return Ok(());
        }
        let Some(captured) = self.captured(relation)? else { return Ok(()) };

        match remainder {
            Remainder::Row(row) if row.len() == captured.table.columns.len() => {
                let row = row.iter().map(|text| text.as_deref().map_or(Cell::Null, Cell::Text));
                let row = Vec::from_iter(row);
                if let Some((key, value)) = captured.table.convert_or_skip(&row)? {
                    let change = Change::new(Operation::Update, key, value.clone(), value);
                    self.send(&captured, change, session, batch);
                }
            }
            _ => {
                let id = &captured.table.id;
                let cause = format!(
                    "A transaction has deleted a deferrable key of {id} that another row may have."
                );
                let xid = self.source.xid.unwrap_or_default();
                let gap = gaps::missed_changes(id, cause).at(format_args!("transaction {xid}"));
                session.context.report_gap(gap);
            }
        }
        Ok(())
    }

    async fn new_row(
        &mut self,
        lsn: Lsn,
        change: RowChange<'_>,
        mut captured: Arc<CapturedRelation>,
        session: &mut Session,
        batch: &mut Batch,
    ) -> Result<()> {
        let RowChange { relation, operation, old, new } = change;
        let xid = self.recent_xids.back().copied().unwrap_or_default();
        if captured.skips(lsn, session) || self.incremental.has_change(&captured.table, xid) {
            return Ok(());
        }

        if let Some(relaxed) = captured.relaxed((old.as_deref(), new.as_deref()), session)? {
            captured = Arc::new(relaxed);
            self.relations.insert(relation, Some(captured.clone()));
        }

        let table = &captured.table;
        if let Some(types) = self.described.remove(&relation) {
            self.streamed.push(StreamedColumns {
                id: table.id.clone(),
                types,
                key: key_fingerprint(table.key_schema()),
                after: self.position.complete.0,
                xid,
            });
        }

        let superseded = self.incremental.supersede(table, lsn, old.as_deref(), new.as_deref());
        let mut missing = Vec::new();
        // Rebind the new row with a shorter lifetime, so that its cells can borrow from `missing`.
        let mut new: Option<Vec<Cell<'_>>> = new;
        if let Some(new) = new.as_mut().filter(|new| new.contains(&Cell::Unchanged)) {
            complete_from_old(new, old.as_deref());
            let values = match superseded.filter(|_| !session.settings.reselects_unchanged()) {
                None => {
                    reread_unchanged(table, old.as_deref(), new, self.source.xid, session).await?
                }
                values => values,
            };
            match values {
                Some(values) => missing.extend(values),
                // No later event deletes the row's former key.
                None if changes_key(table, old.as_deref(), new) => {
                    let rows = (old.as_deref(), None);
                    return self.send_row(&captured, RowOperation::Delete, rows, session, batch);
                }
                None => return Ok(()),
            }

            for (index, value) in &missing {
                new[*index] = value.as_deref().map_or(Cell::Null, Cell::Text);
            }
        }

        if let Some(signal) =
            new.as_ref().filter(|_| captured.is_signal_table && operation == RowOperation::Insert)
        {
            self.incremental.signal(signal, session).await?;
        }
        self.send_row(&captured, operation, (old.as_deref(), new.as_deref()), session, batch)
    }

    fn send_row(
        &mut self,
        captured: &CapturedRelation,
        operation: RowOperation,
        rows: Rows<'_>,
        session: &mut Session,
        batch: &mut Batch,
    ) -> Result<()> {
        if rows.0.is_some() && captured.lacks_former_key {
            let is_skipped =
                operation == RowOperation::Delete && session.settings.common.skips('d');
            return if is_skipped { Ok(()) } else { captured.table.skip_change_without_key() };
        }

        let convert = |row| captured.table.convert_or_skip(row);
        let (old, new) = (rows.0.map(convert).transpose()?, rows.1.map(convert).transpose()?);
        if matches!(old, Some(None)) || matches!(new, Some(None)) {
            return Ok(());
        }

        let (old, new) = (old.flatten(), new.flatten());
        let operation =
            [Operation::Create, Operation::Update, Operation::Delete][operation as usize];
        for change in session.events.envelopes.changes_of_row(operation, old, new) {
            self.send(captured, change, session, batch);
        }
        Ok(())
    }

    fn send(
        &mut self,
        captured: &CapturedRelation,
        change: Change,
        session: &mut Session,
        batch: &mut Batch,
    ) {
        if !session.settings.common.skips(change.operation.code()) {
            let block = self.count(&captured.table.id);
            self.push(captured, change, block, session, batch);
        }
    }

    /// Adds a change's records to the batch. `block` is the event's `transaction` field.
    fn push(
        &self,
        captured: &CapturedRelation,
        change: Change,
        block: Value,
        session: &mut Session,
        batch: &mut Batch,
    ) {
        let CapturedRelation { table, source_template, .. } = captured;
        let operation = change.operation;
        let source = session.events.streamed_source(&table.id, source_template, &self.source);
        let record = session.events.change(table, change, source, block);
        session.events.envelopes.push(record, operation, &mut batch.records);
    }
}

/// A row's column values before and after a change; either may be absent.
type Rows<'a> = (Option<&'a [Cell<'a>]>, Option<&'a [Cell<'a>]>);
