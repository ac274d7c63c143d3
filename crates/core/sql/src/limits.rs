//! The limits on statements and values. `docs/process/sql-reference.md` states them.

/// The length of one statement, after its variables have been substituted.
pub const MAX_STATEMENT_BYTES: usize = 256 << 10;
/// Parentheses, calls and CASE expressions inside one another.
pub const MAX_NESTING: usize = 32;
/// The height of an expression's tree, which a chain such as `a + b + c` also increases. Chains of AND and OR do not.
pub const MAX_EXPRESSION_DEPTH: usize = 128;
/// The operators in one statement.
pub const MAX_OPERATORS: usize = 4_000;
/// Arrays, maps and structs inside one another.
pub const MAX_TYPE_DEPTH: usize = 24;
/// The columns of a stream, table or result, and the fields of one type with all those inside it.
pub const MAX_COLUMNS: usize = 4_096;
/// The streams and tables of one query.
pub const MAX_SOURCES: usize = 16;
/// The sources and subqueries of one statement. A query of WITH counts each time that it is used.
pub const MAX_RELATIONS: usize = 64;
/// Subqueries inside one another.
pub const MAX_SUBQUERY_DEPTH: usize = 8;
/// A duration: a thousand years.
pub const MAX_DURATION_MS: i64 = 365_000 * crate::temporal::DAY_MS;
/// The digits of a decimal.
pub const MAX_PRECISION: u32 = 1_000;
/// The hopping windows that contain one record.
pub const MAX_WINDOWS_PER_RECORD: i64 = 10_000;
/// The length of a string or of bytes that an expression computes.
pub const MAX_VALUE_BYTES: usize = 16 << 20;
/// The elements of an array that a function generates, and the rows that a table function makes of one.
pub const MAX_ELEMENTS: usize = 1 << 20;
/// The calls of lambdas in one expression for one row.
pub const MAX_LAMBDA_CALLS: usize = 4 << 20;
/// The values that the functions of one expression make for one row.
pub const MAX_EXPRESSION_BYTES: usize = 256 << 20;
/// The key of a group, a join or a table in a persistent query. Stores on disk allow a little more.
pub const MAX_KEY_BYTES: usize = 65_000;
/// The records from which the columns of a JSON topic are inferred.
pub const SAMPLE_RECORDS: usize = 200;
