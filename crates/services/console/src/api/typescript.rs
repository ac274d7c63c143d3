//! Generates the front end's types. `UPDATE=1 cargo test -p headwater-console typescript` rewrites
//! the file.

use ts_rs::{Config, TS};

use super::*;

macro_rules! declarations {
    ($config:expr; $($name:ty),* $(,)?) => {
        [$(format!("{}export {}\n", <$name>::docs().unwrap_or_default(), <$name>::decl($config))),*]
    };
}

#[test]
fn the_typescript_types_are_current() {
    let config = Config::new().with_large_int("number");
    let declarations = declarations![&config;
        Access, User, SetPassword, UserQuery, Acl, Quota, QuotaEdit, AccessQuery, AccessDecision,
        Verdict, Brokers, Broker,
        LogDirectory, Quorum, QuorumReplica, OutOfSync, Transaction, TransactionPartition, AbortTransaction,
        ClientsQuery, Clients, ClientInstance, ClientMetric,
        Int64, ApiError, ErrorKind, MissingAcl, Span, Chart, Series, HistoryQuery, Setting, SettingChanges,
        GroupQuery, GroupSummary, PartialLag, Pace, Group, Member, GroupPartition, Rebalance, ResetRequest, ResetTarget,
        ResetPlan, OffsetChange, SetOffsets, LastReset, Health, Overview, Problem, FindingsQuery,
        Finding, Link, Rates, ReassignmentTarget, ReplicaChange, BusyTopic, NewRecord, NewHeader,
        Input, Produced, RecordPreview, CopyRecords, RecordId, ImportQuery, DecimalSign, ImportFormat, ProducedMany,
        RedriveRequest, RedriveEvent, DeadLetters, DeadLetterCause, SkippedLetters, RedriveTarget,
        FilterQuery, FilterInfo, FilterKind, Direction, ScanQuery, FormatQuery, DownloadQuery, DownloadFormat,
        DownloadPreview, Format, ScanEvent, Progress, EndReason, TailEvent, Row, TransactionOutcome, Preview, Field, FieldKind,
        HeaderPreview, SchemaRef, Content, Header, RecordDetail, Batch, KeyHistory, KeyVersion, TimelineQuery,
        Timeline, SchemaQuery, SchemaOutline, SchemaField, TopicSchemas, SubjectVersion, Session, SessionDetails, SignIn, Cluster, Names,
        SavedSearch, SavedSearchId, TopicName, TopicStatsRequest, TopicStats, Reader, Topic, TopicTiers,
        PartitionTiers, Partition,
        CreateTopic, AddPartitions, EmptyTopic, TopicGroup, Producer, OpenTransaction,
        KeyToErase, ErasurePreview, EraseKey, Erasure,
    ];

    let header = "// Generated from crates/services/console/src/api, whose headers list the \
                  routes. Do not edit.\n";
    let generated = format!("{header}\n{}", declarations.join("\n"));
    let generated: String = generated.lines().flat_map(|line| [line.trim_end(), "\n"]).collect();

    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../web/src/lib/api/types.ts");
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(path, &generated).expect("a writable file");
    }

    let stored = std::fs::read_to_string(path).unwrap_or_default();
    assert!(
        stored == generated,
        "types.ts is stale: UPDATE=1 cargo test -p headwater-console typescript"
    );
}
