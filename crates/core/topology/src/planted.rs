//! The bugs of Kafka Streams 4.3 that this crate corrects. Its tests plant them again, both to show
//! that each gives a wrong result and to compare all other behaviour with Kafka Streams exactly.
//!
//! They exist only in builds with debug assertions. A Cargo feature would make the tests compile
//! every dependent crate a second time.

/// A bug of Kafka Streams. This type is not part of the supported API.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum KafkaStreamsBug {
    /// A join of tables looks up changes that a cache has not forwarded yet.
    UnforwardedLookup,
    /// A join by key ignores that one update can change both of its sides.
    SharedInput,
    /// An inner foreign-key join does not respond to every subscription without a match.
    MissingResponse,
    /// An inner foreign-key join drops a stale deletion although no newer response will come.
    DroppedDeletion,
    /// An aggregation without a cache forwards its initial value as the old row of a new key.
    InitialValueAsOld,
    /// A suppression forwards an old row that it never emitted.
    SuppressedValueAsOld,
    /// A join of streams emits an unmatched record whose grace period has not ended.
    UnmatchedWithinGrace,
    /// A join of streams expires a record one millisecond before its last possible match.
    EarlyExpiry,
}

impl KafkaStreamsBug {
    /// All bugs.
    pub const ALL: &[Self] = &[
        Self::UnforwardedLookup,
        Self::SharedInput,
        Self::MissingResponse,
        Self::DroppedDeletion,
        Self::InitialValueAsOld,
        Self::SuppressedValueAsOld,
        Self::UnmatchedWithinGrace,
        Self::EarlyExpiry,
    ];
}
