//! The reserved words of the two grammars, and the quotes that a name needs because of them.

/// The words that need quotes as identifiers in ksqlDB's grammar.
#[rustfmt::skip]
pub(crate) const IN_KSQLDB: &[&str] = &[
    "AND", "AS", "BETWEEN", "BY", "CASE", "CAST", "CREATE", "DISTINCT", "ELSE", "EMIT", "END", "FALSE", "FROM", "FULL", "GROUP",
    "HAVING", "IN", "INNER", "IS", "JOIN", "LEFT", "LIKE", "LIMIT", "NOT", "NULL", "ON", "OR", "OUTER", "RIGHT", "SELECT", "THEN",
    "TRUE", "WHEN", "WHERE", "WINDOW", "WITH", "WITHIN",
];

/// The words that need quotes as the name of a column or relation in PostgreSQL's grammar.
pub(crate) const IN_POSTGRES: &str = "ALL AND ANY ARRAY AS ASC CASE CAST COLLATE CROSS DESC \
    DISTINCT ELSE END EXCEPT FALSE FETCH FOR FROM FULL GROUP HAVING ILIKE IN INNER INTERSECT INTO \
    IS ISNULL JOIN LATERAL LEFT LIKE LIMIT NATURAL NOT NOTNULL NULL OFFSET ON ONLY OR ORDER OUTER \
    RIGHT SELECT SIMILAR SOME SYMMETRIC TABLESAMPLE THEN TRUE UNION USING WHEN WHERE WINDOW WITH";

/// A name as a statement must spell it, in backquotes if it needs them.
pub(crate) fn quoted(name: &str) -> String {
    let is_plain = name.starts_with(|first: char| first.is_ascii_uppercase())
        && name.chars().all(|it| it.is_ascii_uppercase() || it.is_ascii_digit() || it == '_')
        && !IN_KSQLDB.contains(&name);
    if is_plain { name.to_owned() } else { format!("`{}`", name.replace('`', "``")) }
}

/// Whether a name in upper case needs no quotes in either grammar.
pub(crate) fn is_plain_name(name: &str) -> bool {
    quoted(name) == name && !IN_POSTGRES.split(' ').any(|word| word == name)
}
