//! SQL on streams: parsers, types, functions, planners and row formats. Streams and tables have
//! ksqlDB's grammar, and materialized views have PostgreSQL's. Both compute PostgreSQL's values,
//! unless a session asks for ksqlDB's [`Dialect`].
//!
//! [`parse`] turns SQL text into a [`Statement`](ast::Statement), from which a [`Planner`] builds
//! either a catalog command or an in-memory query:
//!
//! - a [`Command`], which changes the [`Catalog`]. It can be stored, and it has the [`Plan`] of a
//!   persistent query, from which [`Plan::build`] makes a topology for the Streams library; or
//! - a [`Select`], which a [`Run`] carries out in memory on the records that its caller reads.
//!
//! Invariants: replaying the same catalog changes gives the same catalog, without access to a
//! registry or a broker. A stored query plan keeps its meaning and the names of its state stores.
//! Only `catalog/upgrade.rs` knows the earlier formats of stored commands.
//! [`Host::unusable`] decides how to handle a record that cannot be processed. Every statement is
//! handled within the [`limits`] on a stack of 2 MiB.
//!
//! The crate has no access to brokers, HTTP, users or clocks except through [`Topics`] and
//! [`Host`]. `docs/reference/sql/language.md` describes the language.

mod aggregation;
pub mod ast;
mod builtins;
mod cast;
mod catalog;
mod cautions;
mod chain;
mod collation;
mod collection;
mod datums;
mod decimal;
mod declaration;
mod dialect;
mod error;
mod expr;
mod format;
pub mod functions;
mod host;
mod identifier;
pub mod limits;
mod parser;
mod plan;
mod planner;
mod policy;
pub mod postgres;
mod record;
mod reference;
mod reserved;
mod runtime;
mod scalar_datum;
mod sortable;
mod temporal;
mod timestamp;
mod types;
mod value;
mod warning;
mod zone;

use std::sync::Arc;

pub use cast::cast;
pub use catalog::{
    Catalog, Change, Command, ConnectorPhase, Consistency, FormerView, Index, IndexColumn,
    Namespace, ObjectChange, PLAN_VERSION, PersistentQuery, PlainView, Replacement, SinkGroup,
    SourceOrSink, SqlFunction, Switch, TopicState, is_mysql,
};
pub use chain::Links;
pub use collation::{Collation, ColumnOrder};
pub use collection::{
    Capture, Collection, CollectionKind, Column, ColumnRole, DatabaseRules, KeyWindow,
    TimestampColumn,
};
pub use decimal::Decimal;
pub use declaration::{ColumnDeclaration, Declarations, DeclaredType, EnumType};
pub use dialect::Dialect;
pub use error::{Error, ErrorKind, Position, ValueError, ValueErrorKind, suggestion};
pub use format::{
    Format, FormatSpec, JsonStyle, ProtobufNulls, TypeSurvey, WriterSchema, read_json, write_json,
};
pub use host::{
    Host, KeyPlacement, ProcessingError, ProcessingErrorKind, SpillFile, TopicInfo, Topics,
};
pub use identifier::{
    PUBLIC_SCHEMA, RelationName, SEARCH_PATH, SearchPath, Spellings, TOPICS_SCHEMA, presented_name,
    written_identifier,
};
pub use parser::{
    KEYWORDS, is_complete, may_have_password, parse, parse_in, split, substitute, without_password,
};
pub use plan::index::{IndexScan, KeyRange};
pub use plan::{Plan, PlanFormat, Tuning};
pub use planner::{
    Bounds, CapturedColumn, Input, Insert, NewTopic, Outdated, PROCESSING_LOG, Planned, Planner,
    Prepared, Select, is_altered, processing_log_collection,
};
pub use policy::{ERROR_POLICY, ErrorPolicy, SKIP_IN_SESSION, continuation, dead_letter_topic};
pub use record::{
    ColumnRemoval, KeyRewriter, QueuedRecord, RecordBlock, RecordQueue, RecordReader, RecordWriter,
    describe_bytes, describe_with_columns,
};
pub use runtime::{
    Built, Completeness, Decoded, IndexKeys, InitialRows, InputDecoder, Interrupter, LeftOut, Next,
    RangeCutoff, ResultRow, Run, TableStore, ViewFailures, WriteLimits,
};
pub use runtime::{
    ColumnEncoder, CopiedColumns, CopiedIndexKeys, CopiedRows, RowKeys, UsedColumns, copied_record,
    write_copied,
};
pub use runtime::{FoundRecord, KeyLookup, RowInput, RowQuery, RowReader};
pub use types::{Field, PostgresType, Type};
pub use value::{JavaDouble, Row, Value};
pub use warning::{Severity, Warning, WarningCode};

/// The value and the type of an expression without columns.
pub fn evaluate(
    expression: &str,
    dialect: Dialect,
    host: &Arc<dyn Host>,
) -> Result<(Value, Type), Error> {
    let parsed = parser::parse_expression(expression)?;
    let typed = planner::check_scalar(
        planner::analyzer::Analyzer::new(&Default::default(), dialect, host).expr(&parsed)?,
        "an expression",
    )?;
    Ok((expr::eval::Program::new(&typed, host)?.try_eval(&[])?, typed.ty))
}
