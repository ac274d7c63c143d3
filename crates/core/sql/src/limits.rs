//! The limits on statements and values. `docs/reference/sql/language.md` states them.

/// The maximum length of one statement, after variable substitution.
pub const MAX_STATEMENT_BYTES: usize = 256 << 10;
/// The maximum nesting of parentheses, calls and CASE expressions.
pub const MAX_NESTING: usize = 32;
/// The maximum depth of an expression tree. Each operator in a chain such as `a + b + c` adds a
/// level, except in chains of AND or OR.
pub const MAX_EXPRESSION_DEPTH: usize = 128;
/// The maximum number of operators in one statement.
pub const MAX_OPERATORS: usize = 4_000;
/// The maximum nesting of arrays, maps and structs.
pub const MAX_TYPE_DEPTH: usize = 24;
/// The maximum number of columns of a stream, table or result, and of fields in one type, including
/// nested ones.
pub const MAX_COLUMNS: usize = 4_096;
/// The maximum number of streams and tables in one query.
pub const MAX_SOURCES: usize = 16;
/// The maximum number of sources and subqueries in one statement. A WITH query counts once for each
/// use.
pub const MAX_RELATIONS: usize = 64;
/// The maximum nesting of subqueries.
pub const MAX_SUBQUERY_DEPTH: usize = 8;
/// The longest duration in a statement: a thousand years.
pub const MAX_DURATION_MS: i64 = 365_000 * crate::temporal::DAY_MS;
/// The maximum number of digits of a decimal.
pub const MAX_PRECISION: u32 = 1_000;
/// The maximum number of hopping windows that contain one record.
pub const MAX_WINDOWS_PER_RECORD: i64 = 10_000;
/// The maximum length of a STRING or BYTES value that an expression computes.
pub const MAX_VALUE_BYTES: usize = 16 << 20;
/// The maximum number of elements in an array that a function generates, and of rows that a table
/// function produces from one row.
pub const MAX_ELEMENTS: usize = 1 << 20;
/// The maximum number of lambda calls in one expression for one row.
pub const MAX_LAMBDA_CALLS: usize = 4 << 20;
/// The maximum total size of the values that the functions of one expression produce for one row.
pub const MAX_EXPRESSION_BYTES: usize = 256 << 20;
/// The maximum size of a group, join or table key in a persistent query. Stores on disk allow a
/// little more.
pub const MAX_KEY_BYTES: usize = 65_000;
/// The number of records sampled to infer the columns of a JSON topic.
pub const SAMPLE_RECORDS: usize = 200;
/// The highest ROW_NUMBER that a continuous query can keep. One update can move that many rows.
pub const MAX_ROW_NUMBER: u64 = 1_000;
/// The most bytes in the name of a schema, or in the new name of a view.
pub const MAX_NAME_BYTES: usize = 128;
/// The maximum nesting of a view's expressions, joins and subqueries together.
pub const MAX_VIEW_NESTING: usize = 64;
/// The maximum number of operators in the plan of a view.
pub const MAX_VIEW_OPERATORS: usize = 400;
/// The maximum number of those between an input and the result. A record passes them recursively.
pub const MAX_VIEW_DEPTH: usize = 128;
/// The maximum size of a row at any step of a view.
pub const MAX_VIEW_ROW_BYTES: usize = 32 << 20;
/// The same for a plan without `has_large_rows`.
pub const MAX_SMALL_VIEW_ROW_BYTES: usize = 1 << 20;
/// The maximum size of a record in a view's topics. One can have the old and the new row of an update.
pub const MAX_VIEW_RECORD_BYTES: usize = 2 * MAX_VIEW_ROW_BYTES + (8 << 20);
/// The maximum size of a list that a view aggregates, and computes again for each change.
pub const MAX_LIST_BYTES: usize = 1 << 20;
/// The maximum size of the values by which a view joins, groups or sorts one row.
pub const MAX_VIEW_KEY_BYTES: usize = 64_000;
/// The maximum size of the rows that one input record changes in one join of a view.
pub const MAX_FAN_OUT_BYTES: usize = 256 << 20;
/// The maximum number of indexes of one view.
pub const MAX_INDEXES: usize = 16;
/// The maximum number of columns of one index, as in PostgreSQL.
pub const MAX_INDEX_COLUMNS: usize = 32;
/// The maximum number of grouping sets in one GROUP BY.
pub const MAX_GROUPING_SETS: usize = 16;
/// The maximum number of columns of VALUES in a query. Each column of its plan has the types of all.
pub const MAX_VALUES_COLUMNS: usize = 100;
/// The most different rows of the smaller side of a view's join without an equality.
pub const MAX_UNKEYED_JOIN_ROWS: u64 = 10_000;
/// The maximum number of parameters of a function, as in PostgreSQL.
pub const MAX_FUNCTION_PARAMETERS: usize = 100;
