//! The length and scale that PostgreSQL's JDBC driver reports for a column, for
//! `column.propagate.source.type`.

use super::PgType;
use super::numeric::precision_and_scale;

pub fn length_and_scale(pg_type: &PgType) -> (i32, i32) {
    let modifier = Some(pg_type.modifier).filter(|modifier| *modifier >= 0);
    let with_fraction = |length: i32| match modifier.unwrap_or(6) {
        0 => (length, 0),
        digits => (length + 1 + digits.max(2), digits),
    };
    match pg_type.name.as_str() {
        "bool" | "char" => (1, 0),
        "int2" => (5, 0),
        "int4" | "oid" => (10, 0),
        "int8" => (19, 0),
        "float4" => (8, 8),
        "float8" => (17, 17),
        "numeric" => precision_and_scale(pg_type.modifier).unwrap_or((131_089, 0)),
        "varchar" | "bpchar" => (modifier.map_or(i32::MAX, |modifier| modifier - 4), 0),
        "bit" | "varbit" => (modifier.unwrap_or(i32::MAX), 0),
        "date" => (13, 0),
        "time" => with_fraction(8),
        "timetz" => with_fraction(14),
        "timestamp" => with_fraction(22),
        "timestamptz" => with_fraction(28),
        "interval" => (49, modifier.map_or(6, |modifier| modifier & 0xffff)),
        _ => (i32::MAX, 0),
    }
}
