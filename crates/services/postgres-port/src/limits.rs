//! The limits on statements. `docs/reference/sql/postgresql-port.md` states them.

/// The highest number of a parameter, which is the most that a Bind message can have.
pub const MAX_PARAMETERS: usize = u16::MAX as usize;
/// The longest value of a setting.
pub const MAX_SETTING_BYTES: usize = 1_024;
/// The maximum number of columns of a result, as in PostgreSQL.
pub const MAX_COLUMNS: usize = 1_664;
/// The maximum number of rows and expressions that a query of the system catalogs evaluates.
pub const MAX_STEPS: usize = 20_000_000;
/// The maximum total size of the values that such a query computes and keeps.
pub const MAX_BYTES: usize = 128 << 20;
