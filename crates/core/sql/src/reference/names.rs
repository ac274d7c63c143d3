//! The synonyms of functions, and which grammar has a function.

use super::postgres_reference;
use crate::builtins;
use crate::expr::standard;

/// The names that other dialects have for some functions.
const SYNONYMS: [(&str, &str); 17] = [
    ("ARG_MAX", "MAX_BY"),
    ("ARG_MIN", "MIN_BY"),
    ("ARRAY_AGG", "COLLECT_LIST"),
    ("BOOL_AND", "MIN"),
    ("BOOL_OR", "MAX"),
    ("CEILING", "CEIL"),
    ("CHAR_LENGTH", "LEN"),
    ("CORR", "CORRELATION"),
    ("LENGTH", "LEN"),
    ("LOWER", "LCASE"),
    ("POW", "POWER"),
    ("QUANTILE_CONT", "PERCENTILE_CONT"),
    ("QUANTILE_DISC", "PERCENTILE_DISC"),
    ("STDDEV", "STDDEV_SAMPLE"),
    ("SUBSTR", "SUBSTRING"),
    ("UPPER", "UCASE"),
    ("VARIANCE", "VAR_SAMP"),
];

/// The name in the table of built-in functions.
pub(crate) fn own_name(written: &str) -> &str {
    match written {
        "||" => "CONCAT",
        "EXTRACT" => "DATE_PART",
        _ => SYNONYMS.iter().find(|it| it.0 == written).map_or(written, |it| it.1),
    }
}

fn is_of_postgres(name: &str) -> bool {
    postgres_reference().iter().any(|function| function.names.contains(&name))
}

/// Whether PostgreSQL has a function that ksqlDB lacks.
pub(crate) fn is_only_of_views(name: &str) -> bool {
    name != "MOD" && builtins::find(own_name(name)).is_none() && is_of_postgres(name)
}

/// Whether ksqlDB has a function that views lack.
pub(crate) fn is_only_of_streams(name: &str) -> bool {
    let is_shared = ["||", "COUNT_DISTINCT", "IFNULL"].contains(&name)
        || standard::RENAMED.iter().any(|it| it.0 == name);
    !is_shared && !is_of_postgres(name)
}
