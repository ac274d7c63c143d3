//! Bugs that the simulation injects into the product, to verify that its invariants detect them.

/// Whether this build contains the bugs that the simulation can inject. Installs and packages do
/// not. A Cargo feature would make the tests compile every crate a second time.
pub const ENABLED: bool = cfg!(debug_assertions);

/// `planted!(selected, Bug, [condition,] action)` runs the action if that [`PlantedBug`] is
/// selected and the condition is true.
///
/// Without debug assertions, the deliberately faulty code passed to this macro is type-checked but
/// not compiled into the binary.
#[macro_export]
macro_rules! planted {
    ($selected:expr, $($bug:ident)|+, $action:expr) => {
        $crate::planted!($selected, $($bug)|+, true, $action)
    };
    ($selected:expr, $($bug:ident)|+, $condition:expr, $action:expr) => {
        if $crate::planted::ENABLED && matches!($selected, $($crate::PlantedBug::$bug)|+) && $condition {
            $action;
        }
    };
}

/// An injected bug. The simulated runtime backend selects it (`Runtime::planted`), and pure state
/// machines receive it in their configuration. On the real backend it is always
/// [`PlantedBug::Nothing`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PlantedBug {
    /// No bug is injected.
    #[default]
    Nothing,
    /// Injected bug: a quorum voter forgets its vote when it restarts.
    VoteNotPersisted,
    /// Injected bug: a Raft voter grants its vote to every candidate of an epoch, instead of to
    /// only one.
    VotesTwice,
    /// Injected bug: a Raft voter grants its vote by comparing only log end offsets, ignoring the
    /// logs' last epochs.
    VoteByOffsetAlone,
    /// Injected bug: a node whose disk was replaced can still vote as the voter with its old
    /// directory id.
    NewDiskVotes,
    /// Injected bug: the quorum leader resumes leading in the same epoch after a restart.
    LeaderContinuesEpoch,
    /// The quorum's leader counts itself for records that it has not synced.
    LeaderCountsUnsynced,
    /// Injected bug: the quorum leader commits records of an earlier epoch merely because a
    /// majority of voters has them.
    CommitsEarlierEpoch,
    /// Injected bug: the quorum leader counts a voter with a diverged log towards the majority.
    DivergedVoterCounts,
    /// Injected bug: the Raft leader does not resign when a majority of the voters stops fetching
    /// from it.
    NoCheckQuorum,
    /// Injected bug: a voter sends its next fetch before the fetched records are synced to disk.
    VoterFetchesBeforeSync,
    /// A voter whose log has diverged from the leader's truncates to its own high watermark.
    VoterTruncatesToWatermark,
    /// Injected bug: a voter set change begins before the previous one is committed.
    TwoVoterChanges,
    /// Injected bug: a change of the voter set stays in effect after its record is truncated from
    /// the log.
    VotersSurviveTruncation,
    /// A snapshot wrongly stores the voter set at the log's end instead of the voter set at the
    /// snapshot's offset.
    SnapshotWithLatestVoters,
    /// Injected bug: transaction markers are sent before the commit or abort decision is committed.
    MarkersBeforeDecision,
    /// Injected bug: the EndTxn response is sent before the transaction's outcome is committed to
    /// the transaction log.
    AnswersBeforeDecision,
    /// Injected bug: transactional offset commits take effect before the transaction commits.
    OffsetsAtOnce,
    /// Injected bug: the producer epoch is not bumped when a new producer takes over a
    /// transactional id.
    EpochNotRaised,
    /// Injected bug: a timed-out transaction is aborted without fencing its producer.
    TimeoutWithoutFence,
    /// Injected bug: EndTxn changes the outcome of a transaction that is already decided.
    DecidesAnew,
    /// Injected bug: after loading its log, a transaction coordinator does not resend the markers
    /// of prepared transactions.
    PreparedForgotten,
    /// Injected bug: the last stable offset advances past open transactions.
    StablePastOpen,
    /// Injected bug: after a restart, the broker no longer knows which transactions were aborted.
    AbortedForgotten,
    /// Injected bug: a share partition reports acknowledgements as stored without writing them.
    ShareStateNotWritten,
    /// Injected bug: a new share partition leader starts at the last stored offset range, skipping
    /// the unfinished records before it. Also, a partition added to a topic starts at
    /// `share.auto.offset.reset` instead of offset 0.
    ShareHolesSkipped,
    /// Injected bug: a share group's record is archived although writing it to the dead-letter
    /// topic failed.
    ShareArchivesWithoutLetter,
    /// Injected bug: a share partition that was loaded from stored state does not read the record
    /// keys that it needs for per-key ordering.
    ShareKeysForgotten,
    /// Injected bug: a share partition that was loaded from stored state ignores the records'
    /// scheduled delivery times.
    ShareDeliveryTimesForgotten,
    /// Injected bug: closing a share session also releases the records that other members have
    /// acquired.
    ShareReleasesAllMembers,
    /// Injected bug: the controller elects an out-of-sync replica although the topic does not allow
    /// unclean leader election.
    ElectsOutOfSync,
    /// Injected bug: a broker stays an eligible leader replica (ELR) after an unclean shutdown.
    EligibleAfterCrash,
    /// Replicas count as eligible leader replicas (ELR) although the ISR is large enough to commit
    /// records that they lack.
    EligibleWhileCommitting,
    /// Eligible leader replicas are wrongly kept when `min.insync.replicas` changes.
    EligibleUnderOtherMinimum,
    /// Injected bug: a replica that a reassignment has removed stays among the eligible leader
    /// replicas (ELR).
    EligibleWithoutLog,
    /// The controller adds a broker to an ISR although it has restarted since it caught up.
    IsrOfOldIncarnation,
    /// Injected bug: the controller accepts an AlterPartition request with a stale partition epoch.
    IsrOfOldPartitionEpoch,
    /// Injected bug: after a failover, the new active controller creates sessions only for the
    /// brokers that send it a heartbeat.
    FailoverWithoutSessions,
    /// Injected bug: a new active controller does not abort the metadata transaction that its
    /// predecessor left open.
    MetadataTransactionLeftOpen,
    /// Injected bug: a leader commits records that its followers do not have.
    CommitsAlone,
    /// Injected bug: a leader commits records once `min.insync.replicas` replicas have them,
    /// instead of the whole ISR.
    CommitsByCount,
    /// Injected bug: the high watermark advances while fewer replicas are in sync than
    /// `min.insync.replicas`.
    CommitsUnderMinIsr,
    /// Injected bug: a leader commits records that its followers have synced to disk but it has
    /// not.
    CommitsUnheld,
    /// Injected bug: a replica that is joining the ISR counts for the high watermark only after the
    /// controller has confirmed the ISR expansion.
    JoiningNotCounted,
    /// The leader advances the high watermark without waiting for ISR members that have not yet
    /// fetched in its leader epoch.
    UnheardNotCounted,
    /// Injected bug: a replica joins the ISR based on its progress in an earlier broker epoch.
    JoinsWithoutBrokerEpoch,
    /// Injected bug: a replica joins the ISR before it has all records of earlier leader epochs.
    JoinsBeforeEpochStart,
    /// Injected bug: a replica joins the ISR although it lacks records that are committed in the
    /// current leader epoch.
    JoinsBelowWatermark,
    /// Injected bug: a replica that left the ISR rejoins based on its earlier progress, without a
    /// new fetch, even if its log directory has failed.
    RejoinsWithoutFetch,
    /// Injected bug: killed brokers never count as eligible leader replicas, and the last known
    /// leader is elected even though it has lost its log.
    EmptyLastLeaderElected,
    /// Injected bug: the last member of an ISR stays in it although it has lost its log.
    EmptyReplicaStaysInSync,
    /// A leader shrinks the ISR before the controller has confirmed the change.
    ShrinksAlone,
    /// Injected bug: an AlterPartition request without a response is treated as rejected.
    UnansweredForgotten,
    /// The leader assumes that an ISR change was not applied if a retry of its AlterPartition
    /// request is rejected, although the first attempt may have succeeded.
    OutdatedForgotten,
    /// Injected bug: stale metadata overwrites the newer partition state from an AlterPartition
    /// response.
    OlderRegistrationTaken,
    /// A leader proposes an ISR change while another is in flight.
    TwoProposals,
    /// Injected bug: a follower that stops fetching is never removed from the ISR.
    LaggardsStay,
    /// A restarting replica truncates to its own high watermark, as before KIP-101.
    TruncatesToWatermark,
    /// Injected bug: after a log truncation, the producer state keeps the sequence numbers of the
    /// removed batches.
    ProducersOutliveTruncation,
    /// Injected bug: a restarting replica treats its whole log as committed.
    RestartCommitsAll,
    /// Injected bug: a new leader treats its whole log as committed.
    ElectionCommitsAll,
    /// Injected bug: a follower treats its whole log as committed.
    FollowerCommitsAlone,
    /// Injected bug: a leader that becomes a follower still acknowledges its pending produce
    /// requests.
    DeposedAcknowledges,
    /// Injected bug: a broker keeps the log of a replica that was reassigned to another broker.
    ReassignedStays,
    /// Injected bug: with `headwater.acks.all=memory`, a sync due to `flush.messages` acknowledges
    /// a write without waiting for the other replicas.
    FlushForCommit,
    /// Injected bug: a leader that is shutting down does not wait for its followers to catch up.
    StopsUndrained,
    /// Injected bug: a follower of a compacted topic keeps its uncommitted records unless the
    /// leader's high watermark is past its log end.
    UnprovenRecordsKept,
    /// Injected bug: a follower keeps its log although the leader may have removed tombstones or
    /// transaction markers that it has not fetched.
    MissedTombstonesIgnored,
    /// Injected bug: a replica on a full disk keeps its leadership and stays in the ISR.
    FullDiskStaysInIsr,
    /// Injected bug: a follower sends its next fetch before the fetched records are synced to disk.
    FetchesBeforeSync,
    /// Injected bug: a follower omits its last fetched epoch, so the leader cannot detect that its
    /// log has diverged.
    EpochUnsaid,
    /// Injected bug: an idle partition does not tell its fetch sessions of a new high watermark.
    MissedWakeUp,
    /// Logs keep no manifest of their files, so a lost segment is mistaken for retention or
    /// compaction, and transaction indexes have no checksum.
    NoManifest,
    /// A log directory that was restored from an older copy counts as complete.
    RollbackIgnored,
    /// Injected bug: a segment counts as copied to remote storage as soon as its upload starts,
    /// instead of when it finishes.
    StartedCopyCounts,
    /// Injected bug: a segment uploaded to remote storage is marked as copied without being read
    /// back and verified.
    CopyUnverified,
    /// A remote read ignores abort markers in later segments.
    LaterAbortsIgnored,
    /// Injected bug: a follower that starts its local log at the end of the remote log does not
    /// load the producer state from remote storage.
    RemoteProducersForgotten,
    /// Injected bug: the journal takes a log's last batch without the unsynced batches before it.
    JournalSkipsBatches,
    /// Injected bug: journal entries are released although their segment was not synced.
    JournalReleasedUnsynced,
    /// Injected bug: journal entries stay valid when their log is truncated, moved or deleted.
    JournalEntriesKept,
    /// Injected bug: a leader checks key versions against an index that lacks the last records of
    /// its log.
    StaleKeyVersions,
    /// Injected bug: a key index keeps the versions of records that a truncation has removed.
    KeyVersionsOutliveTruncation,
    /// Injected bug: an erasure leaves the key's records in the active segment.
    ErasureSkipsActiveSegment,
}
