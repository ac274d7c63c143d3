//! Bugs that the simulation plants in the product, to see that its invariants find them.

/// A planted bug. The simulated ground says which one there is (`Runtime::planted`), and hands it on in the configurations of
/// pure machines; on the real ground it is always [`PlantedBug::Nothing`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PlantedBug {
    /// None.
    #[default]
    Nothing,
    /// A voter forgets its vote when it starts again.
    VoteNotPersisted,
    /// A voter votes for every candidate of an epoch.
    VotesTwice,
    /// A voter compares the lengths of logs, and not their last epochs.
    VoteByOffsetAlone,
    /// A node with a new disk is asked for the vote of its old one.
    NewDiskVotes,
    /// The quorum's leader goes on in its epoch when it starts again.
    LeaderContinuesEpoch,
    /// The quorum's leader counts itself for records that it has not synced.
    LeaderCountsUnsynced,
    /// The quorum's leader commits records of an earlier epoch because a majority has them.
    CommitsEarlierEpoch,
    /// The quorum's leader counts a voter whose log parts from its own.
    DivergedVoterCounts,
    /// The quorum's leader stays although no majority fetches from it.
    NoCheckQuorum,
    /// A voter fetches on before what came is on disk.
    VoterFetchesBeforeSync,
    /// A voter whose log parts from the leader's cuts it at its own high watermark.
    VoterTruncatesToWatermark,
    /// A change of the voters begins before the last one is committed.
    TwoVoterChanges,
    /// A change of the voters stays in force when its record is truncated.
    VotersSurviveTruncation,
    /// A snapshot has the voters of the log's end, and not those of its own offset.
    SnapshotWithLatestVoters,
    /// Markers leave before the decision is committed that they tell of.
    MarkersBeforeDecision,
    /// EndTxn is answered before its decision is committed.
    AnswersBeforeDecision,
    /// The offsets of a transaction count at once.
    OffsetsAtOnce,
    /// A producer that begins to use a transactional id does not get the next epoch.
    EpochNotRaised,
    /// A transaction that took too long aborts, and its producer may go on.
    TimeoutWithoutFence,
    /// EndTxn decides anew on a transaction that is decided.
    DecidesAnew,
    /// A coordinator that has loaded prepared transactions does not write their markers again.
    PreparedForgotten,
    /// The last stable offset moves past open transactions.
    StablePastOpen,
    /// A restart forgets which transactions were aborted.
    AbortedForgotten,
    /// A share partition reports acknowledgements as stored without writing them.
    ShareStateNotWritten,
    /// A new leader of a share partition starts after the last stored range and skips the unfinished records before it.
    ShareHolesSkipped,
    /// A record is archived although its dead letter could not be written.
    ShareArchivesWithoutLetter,
    /// A share partition that was loaded from stored state does not read keys.
    ShareKeysForgotten,
    /// A share partition that was loaded from stored state does not read delivery times.
    ShareDeliveryTimesForgotten,
    /// A closed share session releases the records of the other members too.
    ShareReleasesAllMembers,
    /// The controller elects a replica that is not in sync, although the topic does not allow it.
    ElectsOutOfSync,
    /// A broker stays an eligible leader replica after a crash.
    EligibleAfterCrash,
    /// Replicas are eligible although the ISR is large enough to commit without them.
    EligibleWhileCommitting,
    /// Replicas stay eligible when `min.insync.replicas` changes.
    EligibleUnderOtherMinimum,
    /// A replica that a reassignment has taken away is eligible.
    EligibleWithoutLog,
    /// The controller takes a broker into an ISR that has started anew since it caught up.
    IsrOfOldIncarnation,
    /// The controller takes an ISR that was asked for before the partition's last change.
    IsrOfOldPartitionEpoch,
    /// A new active controller has sessions only for the brokers that it hears.
    FailoverWithoutSessions,
    /// A new active controller does not abort the transaction that the old one has left in the metadata log.
    MetadataTransactionLeftOpen,
    /// A leader commits records that its followers do not have.
    CommitsAlone,
    /// A leader commits what `min.insync.replicas` replicas hold, and not all that are in sync.
    CommitsByCount,
    /// The high watermark moves while fewer replicas are in sync than `min.insync.replicas`.
    CommitsUnderMinIsr,
    /// A leader commits what its followers have on disk, and itself has not.
    CommitsUnheld,
    /// A replica counts for the high watermark only when the leader has heard that it is in sync.
    JoiningNotCounted,
    /// A replica in sync counts for the high watermark only when it has fetched in this epoch.
    UnheardNotCounted,
    /// A replica joins the ISR for what an earlier process of its broker had.
    JoinsWithoutBrokerEpoch,
    /// A replica joins the ISR without the records of earlier epochs.
    JoinsBeforeEpochStart,
    /// A replica joins the ISR without all that is committed in this epoch.
    JoinsBelowWatermark,
    /// A replica that left the ISR rejoins on the progress that it reported before, also from a failed log directory.
    RejoinsWithoutFetch,
    /// Killed brokers are never eligible, and the last known leader is elected although it has lost its log.
    EmptyLastLeaderElected,
    /// The last member of an ISR stays in it although it has lost its log.
    EmptyReplicaStaysInSync,
    /// A leader takes replicas out of the ISR before the controller has.
    ShrinksAlone,
    /// A proposal without an answer counts as refused.
    UnansweredForgotten,
    /// A proposal counts as refused when its repetition is.
    OutdatedForgotten,
    /// Metadata that are older than the controller's answer replace it.
    OlderRegistrationTaken,
    /// A leader makes a proposal while another is under way.
    TwoProposals,
    /// A replica that does not fetch stays in sync.
    LaggardsStay,
    /// A replica that starts cuts its log at its own high watermark, as before KIP-101.
    TruncatesToWatermark,
    /// A log knows the sequences of batches that were cut off.
    ProducersOutliveTruncation,
    /// A replica that starts takes all of its log for committed.
    RestartCommitsAll,
    /// A new leader takes all of its log for committed.
    ElectionCommitsAll,
    /// A follower takes all that it holds for committed.
    FollowerCommitsAlone,
    /// A leader that becomes a follower acknowledges what producers wait for.
    DeposedAcknowledges,
    /// A replica that is reassigned to another broker leaves its log behind.
    ReassignedStays,
    /// In memory mode the sync that `flush.messages` asks for ends the wait for the other replicas.
    FlushForCommit,
    /// A leader that stops does not wait for its followers.
    StopsUndrained,
    /// A follower of a compacted topic keeps its uncommitted records unless the leader's high watermark is past its log end.
    UnprovenRecordsKept,
    /// A replica on a full disk keeps its leadership and stays in the ISR.
    FullDiskStaysInIsr,
    /// A follower fetches on before what came is on disk.
    FetchesBeforeSync,
    /// A follower does not say of which epoch its last record is, so nobody sees that its log parts from the leader's.
    EpochUnsaid,
    /// A log has no manifest, so a missing segment looks like retention or compaction, and a transaction index has no checksum.
    NoManifest,
    /// A log directory that was restored from an older copy counts as complete.
    RollbackIgnored,
}
