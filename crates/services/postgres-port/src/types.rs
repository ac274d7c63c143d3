//! PostgreSQL's types, and the names and types with which Headwater's columns are presented.

use headwater_sql::{Field, PostgresType, Type as SqlType, presented_name};

use crate::settings::Settings;

/// The OID of a type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Type(pub u32);

/// A row of `pg_type`, and that of its array.
pub(crate) struct Definition {
    pub ty: Type,
    /// 0 if there is none.
    pub array: u32,
    pub name: &'static str,
    /// The name that `format_type` gives.
    pub sql_name: &'static str,
    pub length: i16,
    pub category: &'static str,
    pub receive: &'static str,
}

macro_rules! types {
    ($($constant:ident $oid:literal $array:literal $name:literal $sql_name:literal
        $length:literal $category:literal $receive:literal;)*) => {
        impl Type {
            $(pub const $constant: Type = Type($oid);)*
        }

        pub(crate) const DEFINITIONS: &[Definition] = &[$(Definition {
            ty: Type($oid),
            array: $array,
            name: $name,
            sql_name: $sql_name,
            length: $length,
            category: $category,
            receive: $receive,
        }),*];
    };
}

types! {
    BOOL 16 1000 "bool" "boolean" 1 "B" "boolrecv";
    BYTEA 17 1001 "bytea" "bytea" -1 "U" "bytearecv";
    CHAR 18 1002 "char" "\"char\"" 1 "Z" "charrecv";
    NAME 19 1003 "name" "name" 64 "S" "namerecv";
    INT8 20 1016 "int8" "bigint" 8 "N" "int8recv";
    INT2 21 1005 "int2" "smallint" 2 "N" "int2recv";
    INT2VECTOR 22 0 "int2vector" "int2vector" -1 "A" "int2vectorrecv";
    INT4 23 1007 "int4" "integer" 4 "N" "int4recv";
    REGPROC 24 1008 "regproc" "regproc" 4 "N" "regprocrecv";
    TEXT 25 1009 "text" "text" -1 "S" "textrecv";
    OID 26 1028 "oid" "oid" 4 "N" "oidrecv";
    JSON 114 199 "json" "json" -1 "U" "json_recv";
    FLOAT4 700 1021 "float4" "real" 4 "N" "float4recv";
    FLOAT8 701 1022 "float8" "double precision" 8 "N" "float8recv";
    UNKNOWN 705 0 "unknown" "unknown" -2 "X" "unknownrecv";
    BPCHAR 1042 1014 "bpchar" "character" -1 "S" "bpcharrecv";
    VARCHAR 1043 1015 "varchar" "character varying" -1 "S" "varcharrecv";
    DATE 1082 1182 "date" "date" 4 "D" "date_recv";
    TIME 1083 1183 "time" "time without time zone" 8 "D" "time_recv";
    TIMESTAMP 1114 1115 "timestamp" "timestamp without time zone" 8 "D" "timestamp_recv";
    TIMESTAMPTZ 1184 1185 "timestamptz" "timestamp with time zone" 8 "D" "timestamptz_recv";
    INTERVAL 1186 1187 "interval" "interval" 16 "T" "interval_recv";
    NUMERIC 1700 1231 "numeric" "numeric" -1 "N" "numeric_recv";
    REGPROCEDURE 2202 2207 "regprocedure" "regprocedure" 4 "N" "regprocedurerecv";
    REGCLASS 2205 2210 "regclass" "regclass" 4 "N" "regclassrecv";
    REGTYPE 2206 2211 "regtype" "regtype" 4 "N" "regtyperecv";
    RECORD 2249 2287 "record" "record" -1 "P" "record_recv";
    VOID 2278 0 "void" "void" 4 "P" "void_recv";
    TRIGGER 2279 0 "trigger" "trigger" 4 "P" "trigger_recv";
    UUID 2950 2951 "uuid" "uuid" 16 "U" "uuid_recv";
    JSONB 3802 3807 "jsonb" "jsonb" -1 "U" "jsonb_recv";
    EVENT_TRIGGER 3838 0 "event_trigger" "event_trigger" 4 "P" "event_trigger_recv";
    REGNAMESPACE 4089 4090 "regnamespace" "regnamespace" 4 "N" "regnamespacerecv";
}

/// The size of a value's header, which PostgreSQL adds to a type modifier.
pub(crate) const MODIFIER_OFFSET: i32 = 4;
/// PostgreSQL's own objects have lower OIDs.
pub(crate) const FIRST_USER_OID: i64 = 16_384;
/// The engine marks a NUMERIC without a precision by this one or a higher one.
const UNCONSTRAINED_PRECISION: u32 = headwater_sql::limits::MAX_PRECISION - 1;

impl Type {
    /// The type of a parameter that the client leaves to the server.
    pub const UNSPECIFIED: Type = Type(0);

    pub(crate) fn definition(self) -> Option<&'static Definition> {
        DEFINITIONS.iter().find(|it| it.ty == self)
    }

    /// The type of an array's or a vector's elements. The first of a vector has the subscript 0.
    pub(crate) fn element(self) -> Option<Type> {
        if self == Type::INT2VECTOR {
            return Some(Type::INT2);
        }
        DEFINITIONS.iter().find(|it| it.array == self.0 && it.array != 0).map(|it| it.ty)
    }

    /// Whether the type can be an enum of the catalogs.
    pub(crate) fn is_user_defined(self) -> bool {
        i64::from(self.0) >= FIRST_USER_OID
    }

    pub(crate) fn first_subscript(self) -> i64 {
        i64::from(self != Type::INT2VECTOR)
    }

    pub(crate) fn array(self) -> Option<Type> {
        self.definition().filter(|it| it.array != 0).map(|it| Type(it.array))
    }

    /// The type with this name in `pg_type`, or in SQL.
    pub(crate) fn named(name: &str) -> Option<Type> {
        if let Some(element) = name.strip_prefix('_').or_else(|| name.strip_suffix("[]")) {
            return DEFINITIONS.iter().find(|it| it.is_named(element))?.ty.array();
        }
        DEFINITIONS.iter().find(|it| it.is_named(name)).map(|it| it.ty)
    }

    /// The size of a value; negative if that varies.
    pub fn length(self) -> i16 {
        let default = if self.is_user_defined() { 4 } else { -1 };
        self.definition().map_or(default, |it| it.length)
    }

    /// The result of `format_type`.
    pub(crate) fn format(self, modifier: Option<i32>) -> String {
        if let Some(element) = self.element().filter(|_| self.definition().is_none()) {
            return element.format(modifier) + "[]";
        }
        match (self, modifier, modifier.and_then(numeric_digits)) {
            (Type::NUMERIC, _, Some((precision, scale))) => format!("numeric({precision},{scale})"),
            (Type::BPCHAR, Some(-1), _) => "bpchar".to_owned(),
            (Type::BPCHAR | Type::VARCHAR, Some(modifier @ MODIFIER_OFFSET..), _) => {
                format!("{}({})", self.format(None), modifier - MODIFIER_OFFSET)
            }
            (Type::UNSPECIFIED, ..) => "-".to_owned(),
            _ => self.definition().map_or("???", |it| it.sql_name).to_owned(),
        }
    }

    /// The type of a value that is presented as itself; `None` for one that becomes JSON.
    fn of_plain(ty: &SqlType) -> Option<Type> {
        Some(match ty {
            SqlType::Boolean => Type::BOOL,
            SqlType::Integer => Type::INT4,
            SqlType::BigInt => Type::INT8,
            SqlType::Double => Type::FLOAT8,
            SqlType::Decimal { .. } => Type::NUMERIC,
            SqlType::Bytes => Type::BYTEA,
            SqlType::Date => Type::DATE,
            SqlType::Time => Type::TIME,
            SqlType::Timestamp | SqlType::Postgres(PostgresType::LocalTimestamp) => Type::TIMESTAMP,
            SqlType::Postgres(PostgresType::TimestampTz) => Type::TIMESTAMPTZ,
            SqlType::Postgres(PostgresType::Real) => Type::FLOAT4,
            SqlType::Postgres(PostgresType::Interval) => Type::INTERVAL,
            SqlType::Postgres(PostgresType::Jsonb) => Type::JSONB,
            SqlType::Postgres(PostgresType::Char) => Type::BPCHAR,
            SqlType::Postgres(PostgresType::Uuid) => Type::UUID,
            SqlType::Array(item) if !item.is_nested() => Type::of_plain(item)?.array()?,
            SqlType::Array(_) | SqlType::Map(..) | SqlType::Struct(_) => return None,
            SqlType::Null | SqlType::String | SqlType::Postgres(_) => Type::TEXT,
        })
    }

    pub fn of(ty: &SqlType) -> Type {
        Type::of_plain(ty).unwrap_or(Type::JSONB)
    }

    /// The engine's type for a value of this type, if it has one.
    pub(crate) fn to_sql(self) -> Option<SqlType> {
        Some(match self {
            Type::BOOL => SqlType::Boolean,
            Type::INT2 | Type::INT4 => SqlType::Integer,
            Type::INT8 | Type::OID => SqlType::BigInt,
            Type::FLOAT4 => SqlType::Postgres(PostgresType::Real),
            Type::FLOAT8 => SqlType::Double,
            Type::NUMERIC => SqlType::decimal(UNCONSTRAINED_PRECISION, 0),
            Type::TEXT | Type::VARCHAR | Type::NAME | Type::CHAR => SqlType::String,
            Type::BPCHAR => SqlType::Postgres(PostgresType::Char),
            Type::BYTEA => SqlType::Bytes,
            Type::DATE => SqlType::Date,
            Type::TIME => SqlType::Time,
            Type::TIMESTAMP => SqlType::Postgres(PostgresType::LocalTimestamp),
            Type::TIMESTAMPTZ => SqlType::Postgres(PostgresType::TimestampTz),
            Type::INTERVAL => SqlType::Postgres(PostgresType::Interval),
            Type::JSON | Type::JSONB => SqlType::Postgres(PostgresType::Jsonb),
            Type::UUID => SqlType::Postgres(PostgresType::Uuid),
            // The engine has no array whose decimals keep their own scales.
            _ => SqlType::array(self.element().filter(|it| *it != Type::NUMERIC)?.to_sql()?),
        })
    }
}

impl Definition {
    fn is_named(&self, name: &str) -> bool {
        let aliases = [("int", "int4"), ("decimal", "numeric"), ("float", "float8")];
        name == self.name || name == self.sql_name || aliases.contains(&(name, self.name))
    }
}

/// The precision and scale in the type modifier of a NUMERIC.
pub(crate) fn numeric_digits(modifier: i32) -> Option<(i32, i32)> {
    let digits = modifier.checked_sub(MODIFIER_OFFSET).filter(|it| *it >= 0)?;
    Some((digits >> 16, digits & 0xffff))
}

/// A column of a result or of a relation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Column {
    pub name: String,
    pub ty: Type,
    /// -1 if the type has none.
    pub modifier: i32,
    /// Whether the column of a relation is declared NOT NULL.
    pub is_not_null: bool,
    /// The type of a struct, map or nested array, which is sent as JSON.
    pub(crate) nested: Option<SqlType>,
    /// Whether the text of an interval is that of ISO 8601.
    pub(crate) has_iso_intervals: bool,
}

impl Column {
    pub fn new(name: impl Into<String>, ty: Type) -> Column {
        let (is_not_null, has_iso_intervals) = (false, false);
        Column { name: name.into(), ty, modifier: -1, is_not_null, nested: None, has_iso_intervals }
    }

    pub fn of(Field { name, ty }: &Field) -> Column {
        let modifier = match *ty {
            SqlType::Decimal { precision, scale } if precision < UNCONSTRAINED_PRECISION => {
                (precision << 16 | scale) as i32 + MODIFIER_OFFSET
            }
            _ => -1,
        };
        let nested = Type::of_plain(ty).is_none().then(|| with_presented_names(ty));
        Column { modifier, nested, ..Column::new(name, Type::of(ty)) }
    }

    /// Makes the text of the column's values follow the settings of a session.
    pub fn follow(&mut self, settings: &Settings) {
        self.has_iso_intervals = self.ty.element().unwrap_or(self.ty) == Type::INTERVAL
            && settings.has_value("IntervalStyle", "iso_8601");
    }
}

fn with_presented_names(ty: &SqlType) -> SqlType {
    let field = |it: &Field| Field::new(presented_name(&it.name), with_presented_names(&it.ty));
    match ty {
        SqlType::Array(item) => SqlType::array(with_presented_names(item)),
        SqlType::Map(key, value) => SqlType::map((**key).clone(), with_presented_names(value)),
        SqlType::Struct(fields) => SqlType::Struct(fields.iter().map(field).collect()),
        plain => plain.clone(),
    }
}
