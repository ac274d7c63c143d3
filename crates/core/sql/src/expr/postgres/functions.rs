//! The table of the functions and operators that the plan of a view can call.
//!
//! It is an allow-list, and a test compares each row with PostgreSQL. Stored plans refer to a row
//! by its name. A view retracts a row by computing it again, so a result may depend only on the
//! arguments, and must never change.

use std::f64::consts::PI;

use serde::{Deserialize, Serialize};

use super::json_path::Answer;
use super::powers::of_doubles;
use super::{
    addresses, arrays, bytea, cast, constant_text, formatting, interval, is_between, is_in, json,
    json_path, json_tree, not_null, numbers, order, powers, ranges, regexp, statistics, string,
    text, time, uuids, zoned,
};
use crate::ast::{Arithmetic, Comparison};
use crate::builtins::{Bound, instr, prepare_exact_parse, split_part, starts_with, text_end};
use crate::error::ValueError;
use crate::expr::{Expr, standard};
use crate::types::Type;
use crate::value::{Outcome, Value};

/// Computes a result of the given type from the arguments.
type Compute = fn(&[Value], &Type) -> Outcome;
/// Makes the function for one call, from the types of its arguments and from its constants.
type Prepare = fn(&Expr) -> Result<Bound, ValueError>;

enum Body {
    Plain(Compute),
    Prepared(Prepare),
    /// The call only passes a fact to a later stage of the planner, which removes it.
    Mark,
}

struct Definition {
    signatures: &'static [&'static str],
    takes_nulls: bool,
    body: Body,
}

impl Definition {
    const fn with_nulls(self) -> Definition {
        Definition { takes_nulls: true, ..self }
    }
}

const fn strict(signatures: &'static [&'static str], body: Compute) -> Definition {
    Definition { signatures, takes_nulls: false, body: Body::Plain(body) }
}

const fn prepared(signatures: &'static [&'static str], body: Prepare) -> Definition {
    Definition { signatures, takes_nulls: false, body: Body::Prepared(body) }
}

const fn taking_nulls(body: Compute) -> Definition {
    strict(&[], body).with_nulls()
}

const MARK: Definition = Definition { signatures: &[], takes_nulls: false, body: Body::Mark };

impl Function {
    /// The functions that a plan can have.
    pub fn all() -> impl Iterator<Item = Function> {
        VARIANTS.iter().copied().filter(|it| !matches!(it.definition().body, Body::Mark))
    }

    fn definition(self) -> &'static Definition {
        &DEFINITIONS[self as usize]
    }

    /// The overloads, such as `text int -> text`, the preferred one first. Without any, the planner
    /// has a rule of its own for the function.
    pub fn signatures(self) -> &'static [&'static str] {
        self.definition().signatures
    }

    /// Whether the body is called when an argument is NULL. Otherwise the result is NULL.
    pub fn takes_nulls(self) -> bool {
        self.definition().takes_nulls
    }

    pub fn comparison(self) -> Option<Comparison> {
        standard::COMPARISONS.iter().find(|it| it.1 == self).map(|it| it.0)
    }

    pub fn bind(self, call: &Expr) -> Result<Bound, ValueError> {
        let ty = call.ty.clone();
        match self.definition().body {
            Body::Plain(compute) => Ok(Box::new(move |args| compute(args, &ty))),
            Body::Prepared(prepare) => prepare(call),
            Body::Mark => {
                Err(ValueError::argument(format!("There is no function {}.", self.name())))
            }
        }
    }
}

/// Looks up a name that a statement or a stored plan has as text.
pub(crate) fn find(name: &str) -> Option<Function> {
    Function::all().find(|function| function.name() == name)
}

macro_rules! functions {
    ($($(#[$comment:meta])* $variant:ident = $name:literal, $definition:expr;)*) => {
        /// A function or operator. The name of one that only the planner calls has a space.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub(crate) enum Function {
            $($(#[$comment])* #[serde(rename = $name)] $variant,)*
        }

        impl Function {
            pub fn name(self) -> &'static str {
                match self {
                    $(Function::$variant => $name,)*
                }
            }
        }

        const VARIANTS: &[Function] = &[$(Function::$variant),*];
        static DEFINITIONS: &[Definition] = &[$($definition),*];
    };
}

const SIGNED: &[&str] =
    &["int -> int", "bigint -> bigint", "real -> real", "double -> double", "numeric -> same"];
const BITWISE: &[&str] = &["int int -> int", "bigint bigint -> bigint"];
const DOUBLE: &[&str] = &["double -> double"];
const INEXACT: &[&str] = &["double -> double", "numeric -> inexact"];
const LOGARITHM: &[&str] =
    &["double -> double", "numeric -> inexact", "numeric numeric -> inexact"];
const SERIES: &[&str] = &[
    "int int -> series",
    "int int int -> series",
    "bigint bigint -> series",
    "bigint bigint bigint -> series",
    "timestamp timestamp interval -> series",
];
const WHOLE: &[&str] = &["double -> double", "numeric -> whole"];
const ROUNDED: &[&str] = &["double -> double", "numeric -> whole", "numeric int -> rounded"];
const TRIMMED: &[&str] = &["text -> text", "text text -> text"];
const PADDED: &[&str] = &["text int -> text", "text int text -> text"];
const NAMED: &[&str] = &["uuid text -> uuid"];
const EDITED: &[&str] = &["jsonb text[] jsonb -> jsonb", "jsonb text[] jsonb boolean -> jsonb"];
const PATH_TEST: &[&str] = &[
    "jsonb text -> boolean",
    "jsonb text jsonb -> boolean",
    "jsonb text jsonb boolean -> boolean",
];
const PATH_VALUE: &[&str] =
    &["jsonb text -> jsonb", "jsonb text jsonb -> jsonb", "jsonb text jsonb boolean -> jsonb"];
const PATH_ROWS: &[&str] = &[
    "jsonb text -> jsonb[]",
    "jsonb text jsonb -> jsonb[]",
    "jsonb text jsonb boolean -> jsonb[]",
];
const SHIFTED: &[&str] = &["int int -> int", "bigint int -> bigint"];

functions! {
    /// The view's clock, which becomes an operator.
    Now = "NOW", MARK;
    /// A text with the name of its collation. Without a name, it is a subquery's least or greatest.
    Collate = "COLLATE", MARK;
    /// An opaque value with the name of its type.
    AsOpaque = "AS OPAQUE", MARK;
    /// A text beside a CHAR(n) that is taken for a VARCHAR, which becomes a warning.
    AsVarchar = "AS VARCHAR", MARK;

    Equal = "=", strict(&[], |args, _| Ok((args[0] == args[1]).into()));
    NotEqual = "<>", strict(&[], |args, _| Ok((args[0] != args[1]).into()));
    Less = "<", strict(&[], |args, _| Ok((args[0] < args[1]).into()));
    LessOrEqual = "<=", strict(&[], |args, _| Ok((args[0] <= args[1]).into()));
    Greater = ">", strict(&[], |args, _| Ok((args[0] > args[1]).into()));
    GreaterOrEqual = ">=", strict(&[], |args, _| Ok((args[0] >= args[1]).into()));
    IsDistinctFrom = "IS DISTINCT FROM", taking_nulls(|args, _| Ok((args[0] != args[1]).into()));
    In = "IN", taking_nulls(is_in);
    Greatest = "GREATEST", taking_nulls(|args, _| Ok(not_null(args).max().cloned().into()));
    Least = "LEAST", taking_nulls(|args, _| Ok(not_null(args).min().cloned().into()));
    NumNonnulls = "NUM_NONNULLS",
        taking_nulls(|args, _| Ok((not_null(args).count() as i32).into()));
    NumNulls = "NUM_NULLS",
        taking_nulls(|args, _| Ok(((args.len() - not_null(args).count()) as i32).into()));
    OnlyRow = "ONLY ROW", taking_nulls(only_row);
    Cast = "CAST", prepared(&[], |call| {
        let (from, to) = (call.args[0].ty.clone(), call.ty.clone());
        Ok(Box::new(move |args| cast::convert(&args[0], &from, &to)))
    });
    AsSmallint = "AS SMALLINT", strict(&[], cast::to_smallint);
    AsEnum = "AS ENUM", strict(&["text -> text"], |args, _| Ok(args[0].clone()));
    AsResult = "AS RESULT", strict(&[], cast::to_result);
    Add = "+", strict(&[], |args, ty| numbers::arithmetic(Arithmetic::Add, args, ty));
    Subtract = "-", strict(&[], |args, ty| numbers::arithmetic(Arithmetic::Subtract, args, ty));
    Multiply = "*", strict(&[], |args, ty| numbers::arithmetic(Arithmetic::Multiply, args, ty));
    Divide = "/", strict(&[], |args, ty| numbers::arithmetic(Arithmetic::Divide, args, ty));
    Remainder = "%", strict(&[], |args, ty| numbers::arithmetic(Arithmetic::Remainder, args, ty));
    BitAnd = "&", strict(BITWISE, |args, _| numbers::bitwise(args, |a, b| a & b));
    BitOr = "|", strict(BITWISE, |args, _| numbers::bitwise(args, |a, b| a | b));
    UnaryMinus = "UNARY MINUS", strict(SIGNED, numbers::negate);
    Abs = "ABS", strict(SIGNED, numbers::abs);
    Sign = "SIGN", strict(WHOLE, numbers::sign);
    Ceil = "CEIL", strict(WHOLE, numbers::ceil);
    Floor = "FLOOR", strict(WHOLE, numbers::floor);
    Round = "ROUND", strict(ROUNDED, numbers::round);
    Trunc = "TRUNC", strict(ROUNDED, numbers::trunc);
    Div = "DIV", strict(&["numeric numeric -> whole"], numbers::div);
    WidthBucket = "WIDTH_BUCKET",
        strict(&["numeric numeric numeric int -> int"], numbers::width_bucket);
    Sqrt = "SQRT", strict(INEXACT, powers::sqrt);
    Exp = "EXP", strict(INEXACT, powers::exp);
    Ln = "LN", strict(INEXACT, powers::ln);
    Log = "LOG", strict(LOGARITHM, powers::log);
    Power = "POWER",
        strict(&["double double -> double", "numeric numeric -> inexact"], powers::power);
    Cbrt = "CBRT", strict(DOUBLE, |args, _| of_doubles(args, |x, _| libm::cbrt(x)));
    Sin = "SIN", strict(DOUBLE, |args, _| of_doubles(args, |x, _| libm::sin(x)));
    Cos = "COS", strict(DOUBLE, |args, _| of_doubles(args, |x, _| libm::cos(x)));
    Tan = "TAN", strict(DOUBLE, |args, _| of_doubles(args, |x, _| libm::tan(x)));
    Asin = "ASIN", strict(DOUBLE, |args, _| of_doubles(args, |x, _| libm::asin(x)));
    Acos = "ACOS", strict(DOUBLE, |args, _| of_doubles(args, |x, _| libm::acos(x)));
    Atan = "ATAN", strict(DOUBLE, |args, _| of_doubles(args, |x, _| libm::atan(x)));
    Atan2 = "ATAN2", strict(&["double double -> double"], |args, _| of_doubles(args, libm::atan2));
    Radians = "RADIANS", strict(DOUBLE, |args, _| of_doubles(args, |x, _| x * (PI / 180.0)));
    Degrees = "DEGREES", strict(DOUBLE, |args, _| of_doubles(args, |x, _| x / (PI / 180.0)));
    Pi = "PI", strict(&[" -> double"], |_, _| Ok(PI.into()));
    Statistic = "STATISTIC", strict(&[], statistics::statistic);
    Concatenate = "||", strict(&[], text::concatenate);
    Concat = "CONCAT", taking_nulls(|args, _| text::join(args, ""));
    ConcatWs = "CONCAT_WS", taking_nulls(text::concat_ws);
    Like = "LIKE", strict(&["text text -> boolean"], text::like);
    Lower = "LOWER", strict(&["text -> text"], text::lower);
    Upper = "UPPER", strict(&["text -> text"], text::upper);
    Initcap = "INITCAP", strict(&["text -> text"], text::initcap);
    Length = "LENGTH", strict(&["text -> int", "bytea -> int"], text::length);
    Md5 = "MD5", strict(&["text -> text"], text::md5);
    Btrim = "BTRIM", strict(TRIMMED, |args, _| text::trim(args, true, true));
    Ltrim = "LTRIM", strict(TRIMMED, |args, _| text::trim(args, true, false));
    Rtrim = "RTRIM", strict(TRIMMED, |args, _| text::trim(args, false, true));
    Lpad = "LPAD", strict(PADDED, |args, _| text::pad(args, true));
    Rpad = "RPAD", strict(PADDED, |args, _| text::pad(args, false));
    Left = "LEFT", strict(&["text int -> text"], |args, _| Ok(text_end(args, true)));
    Right = "RIGHT", strict(&["text int -> text"], |args, _| Ok(text_end(args, false)));
    Substr = "SUBSTR", strict(&["text int -> text", "text int int -> text"], text::substr);
    Strpos = "STRPOS", strict(&["text text -> int"], text::strpos);
    StartsWith = "STARTS_WITH", strict(&["text text -> boolean"], |args, _| starts_with(args));
    Replace = "REPLACE", strict(&["text text text -> text"], text::replace);
    SplitPart = "SPLIT_PART", strict(&["text text int -> text"], |args, _| split_part(args));
    Reverse = "REVERSE", strict(&["text -> text"], text::reverse);
    Repeat = "REPEAT", strict(&["text int -> text"], text::repeat);
    Translate = "TRANSLATE", strict(&["text text text -> text"], text::translate);
    Ascii = "ASCII", strict(&["text -> int"], text::ascii);
    Chr = "CHR", strict(&["int -> text"], text::chr);
    OctetLength = "OCTET_LENGTH", strict(&["text -> int", "bytea -> int"], text::octet_length);
    RegexpLike = "REGEXP_LIKE",
        prepared(&["text text -> boolean", "text text text -> boolean"], |call| {
            regexp::prepare(call, 2, regexp::is_match)
        });
    RegexpMatch = "REGEXP_MATCH",
        prepared(&["text text -> text[]", "text text text -> text[]"], |call| {
            regexp::prepare(call, 2, regexp::groups)
        });
    RegexpReplace = "REGEXP_REPLACE",
        prepared(&["text text text -> text", "text text text text -> text"], |call| {
            regexp::prepare(call, 3, regexp::replace)
        });
    RegexpMatches = "REGEXP_MATCHES",
        prepared(&["text text -> text[][]", "text text text -> text[][]"], |call| {
            regexp::prepare(call, 2, regexp::all_groups)
        });
    RegexpSplitToArray = "REGEXP_SPLIT_TO_ARRAY", prepared(&["text text -> text[]"], |call| {
        regexp::prepare(call, 2, regexp::split)
    });
    AddDays = "ADD DAYS", strict(&["date int -> date"], time::add_days);
    DaysBetween = "DAYS BETWEEN", strict(&["date date -> int"], time::days_between);
    AddInterval = "ADD INTERVAL",
        strict(&["timestamp interval -> same", "time interval -> time"], time::add_interval);
    DateTrunc = "DATE_TRUNC", strict(&["text timestamp -> timestamp"], time::date_trunc);
    DateBin = "DATE_BIN", strict(&["interval timestamp timestamp -> timestamp"], time::date_bin);
    Extract = "EXTRACT", strict(&[], |args, ty| match args[1] {
        Value::Struct(_) => interval::extract(args, ty),
        _ => time::extract(args, ty),
    });
    Timezone = "TIMEZONE", strict(&["text timestamp -> timestamp"], time::at_time_zone);
    MakeDate = "MAKE_DATE", strict(&["int int int -> date"], time::make_date);
    MakeTime = "MAKE_TIME", strict(&["int int double -> time"], time::make_time);
    Overlaps = "OVERLAPS", taking_nulls(time::overlaps);
    FromEpoch = "FROM EPOCH", strict(&["double -> timestamptz"], time::from_epoch);
    ToChar = "TO_CHAR", strict(&["timestamp text -> text"], formatting::to_char);
    NumberToChar = "NUMBER TO_CHAR",
        strict(&["numeric text -> text", "double text -> text"], formatting::number_to_char);
    ToDate = "TO_DATE", strict(&["text text -> date"], formatting::parse_time);
    ToTimestamp = "TO_TIMESTAMP", strict(&["text text -> timestamptz"], formatting::parse_time);
    Age = "AGE", strict(&["timestamp timestamp -> interval"], interval::age);
    TimeBetween = "TIME BETWEEN",
        strict(&["timestamp timestamp -> interval", "time time -> interval"], interval::between);
    AddIntervals = "ADD INTERVALS", strict(&["interval interval -> interval"], interval::add);
    NegateInterval = "NEGATE INTERVAL", strict(&["interval -> interval"], interval::negate);
    MultiplyInterval = "MULTIPLY INTERVAL",
        strict(&["interval double -> interval"], interval::multiply);
    DivideInterval = "DIVIDE INTERVAL", strict(&["interval double -> interval"], interval::divide);
    MakeInterval = "MAKE_INTERVAL",
        strict(&["int int int int int int double -> interval"], interval::make);
    JustifyHours = "JUSTIFY_HOURS",
        strict(&["interval -> interval"], |args, _| interval::justify(args, false));
    JustifyInterval = "JUSTIFY_INTERVAL",
        strict(&["interval -> interval"], |args, _| interval::justify(args, true));
    IntervalPart = "INTERVAL PART", strict(&[], interval::part);
    IntervalOfParts = "INTERVAL OF PARTS", strict(&[], interval::from_parts);
    ArrayElement = "ARRAY ELEMENT", strict(&["array int -> element"], arrays::element);
    ArraySlice = "ARRAY SLICE", strict(&["array int int -> same"], arrays::slice);
    ArrayCat = "ARRAY_CAT", taking_nulls(arrays::concatenate);
    WithOrdinality = "WITH ORDINALITY", strict(&[], arrays::numbered);
    Cardinality = "CARDINALITY", strict(&["array -> int"], arrays::cardinality);
    ArrayLength = "ARRAY_LENGTH", strict(&["array int -> int"], arrays::length);
    ArrayToString = "ARRAY_TO_STRING", strict(&["text[] text -> text"], arrays::to_string);
    StringToArray = "STRING_TO_ARRAY",
        strict(&["text text -> text[]"], arrays::from_string).with_nulls();
    ArrayPosition = "ARRAY_POSITION", taking_nulls(arrays::position);
    ArrayRemove = "ARRAY_REMOVE", taking_nulls(arrays::remove);
    InArray = "IN ARRAY", taking_nulls(arrays::contains);
    ArrayContains = "ARRAY CONTAINS",
        strict(&[], |args, _| Ok(arrays::found(args).all(|it| it).into()));
    ArraysOverlap = "&&", strict(&[], |args, _| Ok(arrays::found(args).any(|it| it).into()));
    GenerateSeries = "GENERATE_SERIES", strict(SERIES, arrays::series);
    ToJsonb = "TO_JSONB", prepared(&[], |call| {
        let ty = call.args[0].ty.clone();
        Ok(Box::new(move |args| json::encode(&args[0], &ty).map(Value::from)))
    });
    JsonbOfPairs = "JSONB OF PAIRS", strict(&[], json::from_pairs);
    JsonbPart = "->", strict(&["jsonb text -> jsonb", "jsonb int -> jsonb"], json::part);
    JsonbPath = "#>", strict(&["jsonb text[] -> jsonb"], json::part);
    JsonbContains = "@>", strict(&["jsonb jsonb -> boolean"], json::contains);
    JsonbHasKey = "?", strict(&["jsonb text -> boolean"], json::has_key);
    JsonbTypeof = "JSONB_TYPEOF", strict(&["jsonb -> text"], json::type_name);
    JsonbWithoutZeros = "JSONB WITHOUT ZEROS", strict(&[], json::without_zeros);
    JsonbText = "JSONB TEXT", strict(&["jsonb -> text"], json::unquoted);
    JsonbTexts = "JSONB TEXTS", strict(&["jsonb -> text[]"], json::to_texts);
    JsonbElements = "JSONB ELEMENTS", strict(&["jsonb -> jsonb[]"], json::to_array);
    JsonbKeys = "JSONB KEYS",
        strict(&["jsonb -> text[]"], |args, _| json::each(args, |key, _| Ok(key)));
    JsonbMembers = "JSONB MEMBERS", strict(&["jsonb -> key:jsonb[]"], |args, _| {
        json::each(args, |key, value| Ok(Value::structure([key, value])))
    });
    JsonbMemberTexts = "JSONB MEMBER TEXTS", strict(&["jsonb -> key:text[]"], |args, ty| {
        json::each(args, |key, value| Ok(Value::structure([key, json::unquoted(&[value], ty)?])))
    });
    JsonbConcat = "JSONB_CONCAT", strict(&["jsonb jsonb -> jsonb"], json::concatenate);
    JsonbWithoutKey = "JSONB WITHOUT KEY", strict(&["jsonb text -> jsonb"], json::without_key);
    JsonbStripNulls = "JSONB_STRIP_NULLS", strict(&["jsonb -> jsonb"], json::strip_nulls);
    WithOwnInfinity = "WITH OWN INFINITY",
        strict(&[], |args, _| Ok(time::with_own_infinity(&args[0])));
    ShiftLeft = "<<",
        strict(SHIFTED, |args, _| numbers::shift(args, i32::wrapping_shl, i64::wrapping_shl));
    ShiftRight = ">>",
        strict(SHIFTED, |args, _| numbers::shift(args, i32::wrapping_shr, i64::wrapping_shr));
    IntervalTrunc = "INTERVAL TRUNC", strict(&["text interval -> interval"], interval::truncate);
    GreatestByKey = "GREATEST BY KEY", taking_nulls(|args, _| order::extreme(args, true));
    LeastByKey = "LEAST BY KEY", taking_nulls(|args, _| order::extreme(args, false));
    SortKey = "SORT KEY", prepared(&[], |call| order::prepare_key(call, true));
    CollationKey = "COLLATION KEY", prepared(&[], |call| order::prepare_key(call, false));
    EnumKey = "ENUM KEY", prepared(&[], order::prepare_enum_key);
    TextOfKey = "TEXT OF KEY", strict(&[], order::text_of_key);
    ClockValue = "CLOCK VALUE", strict(&[], clock_value);
    InZone = "IN ZONE", strict(&[], zoned::convert);
    AddIntervalInZone = "ADD INTERVAL IN ZONE", strict(&[], zoned::add_interval);
    DateTruncInZone = "DATE_TRUNC IN ZONE",
        strict(&["text text timestamptz -> timestamptz"], zoned::date_trunc);
    SeriesInZone = "SERIES IN ZONE", strict(&[], zoned::series);
    TextInZone = "TEXT IN ZONE", strict(&[], zoned::to_text);
    ParseInZone = "PARSE IN ZONE", strict(&[], zoned::parse);
    LowerByRules = "LOWER BY RULES", strict(&[], |args, _| text::convert_case(args, false));
    UpperByRules = "UPPER BY RULES", strict(&[], |args, _| text::convert_case(args, true));
    AddressText = "ADDRESS TEXT", strict(&[], text::address);
    AddressSpelling = "ADDRESS SPELLING", strict(&[], |args, _| {
        Ok(addresses::respelled(&args[0], args[1] == true.into()))
    });
    ArrayKey = "ARRAY KEY", prepared(&[], order::prepare_array_key);
    RoundTimestamp = "ROUND TIMESTAMP", strict(&[], time::round);
    RealToChar = "REAL TO_CHAR", strict(&["real text -> text"], formatting::real_to_char);
    JsonbHasAnyKey = "?|",
        strict(&["jsonb text[] -> boolean"], |args, _| json::has_keys(args, false));
    JsonbHasAllKeys = "?&",
        strict(&["jsonb text[] -> boolean"], |args, _| json::has_keys(args, true));
    UuidGenerateV3 = "UUID_GENERATE_V3",
        strict(NAMED, |args, _| uuids::of_name::<md5::Md5>(args, 3));
    UuidGenerateV5 = "UUID_GENERATE_V5",
        strict(NAMED, |args, _| uuids::of_name::<sha1::Sha1>(args, 5));
    UuidNsDns = "UUID_NS_DNS", strict(&[" -> uuid"], |_, _| uuids::namespace(0));
    UuidNsUrl = "UUID_NS_URL", strict(&[" -> uuid"], |_, _| uuids::namespace(1));
    UuidNsOid = "UUID_NS_OID", strict(&[" -> uuid"], |_, _| uuids::namespace(2));
    UuidNsX500 = "UUID_NS_X500", strict(&[" -> uuid"], |_, _| uuids::namespace(4));
    ArrayLower = "ARRAY_LOWER", strict(&["array int -> int"], arrays::lower_bound);
    AddressAsInet = "ADDRESS AS INET", strict(&[], addresses::to_inet);
    AddressAsCidr = "ADDRESS AS CIDR", strict(&[], addresses::to_cidr);
    AddressHost = "ADDRESS HOST", strict(&[], addresses::host);
    AddressMasklen = "ADDRESS MASKLEN", strict(&[], addresses::masklen);
    AddressFamily = "ADDRESS FAMILY", strict(&[], addresses::family);
    AddressNetwork = "ADDRESS NETWORK", strict(&[], addresses::network);
    AddressBroadcast = "ADDRESS BROADCAST", strict(&[], addresses::broadcast);
    AddressNetmask = "ADDRESS NETMASK", strict(&[], addresses::netmask);
    AddressHostmask = "ADDRESS HOSTMASK", strict(&[], addresses::hostmask);
    AddressSetMasklen = "ADDRESS SET_MASKLEN", strict(&[], addresses::set_masklen);
    AddressWithin = "ADDRESS WITHIN", strict(&[], addresses::is_within);
    AddressKey = "ADDRESS KEY", strict(&[], addresses::key);
    RangeOfText = "RANGE OF TEXT", strict(&[], ranges::of_text);
    RangeOfBounds = "RANGE OF BOUNDS", taking_nulls(ranges::of_bounds);
    RangeBound = "RANGE BOUND", strict(&[], ranges::bound);
    RangeIncludesBound = "RANGE INCLUDES BOUND", strict(&[], ranges::includes_bound);
    RangeIsUnbounded = "RANGE IS UNBOUNDED", strict(&[], ranges::is_unbounded);
    RangeIsEmpty = "RANGE IS EMPTY", strict(&[], ranges::is_empty);
    RangeContains = "RANGE CONTAINS", strict(&[], ranges::contains);
    RangeBefore = "RANGE BEFORE", strict(&[], ranges::is_before);
    RangeIntersection = "RANGE INTERSECTION", strict(&[], ranges::intersection);
    ArrayText = "ARRAY TEXT", strict(&[], arrays::to_text);
    Encode = "ENCODE", strict(&["bytea text -> text"], text::encode);
    LowerElements = "LOWER ELEMENTS", strict(&[], arrays::lower_case);
    RowText = "ROW TEXT", taking_nulls(text::of_row);
    PaddedArray = "PADDED ARRAY", taking_nulls(arrays::padded);

    // This row and all later ones need format 5.
    Between = "IS BETWEEN", taking_nulls(is_between);
    CastOfParts = "CAST OF PARTS", prepared(&[], cast::prepare_parts);
    InMicroseconds = "IN MICROSECONDS", strict(&[], time::in_microseconds);
    Instr = "INSTR IN CHARACTERS", strict(&[], |args, _| instr(args, |_| 1));
    RoundDouble = "ROUND DOUBLE", strict(&[], numbers::round);
    TruncDouble = "TRUNC DOUBLE", strict(&[], numbers::trunc);
    JsonbKey = "JSONB KEY", prepared(&[], order::prepare_json_key);
    JsonbSet = "JSONB_SET", strict(EDITED, json_tree::set);
    JsonbInsert = "JSONB_INSERT", strict(EDITED, json_tree::insert);
    JsonbWithoutPath = "#-", strict(&["jsonb text[] -> jsonb"], json_tree::without_path);
    JsonbWithoutParts = "JSONB WITHOUT PARTS",
        strict(&["jsonb int -> jsonb", "jsonb text[] -> jsonb"], json_tree::without_parts);
    JsonbPathExists = "JSONB_PATH_EXISTS",
        prepared(PATH_TEST, |call| json_path::prepare(call, Answer::Exists));
    JsonbPathMatch = "JSONB_PATH_MATCH",
        prepared(PATH_TEST, |call| json_path::prepare(call, Answer::Match));
    JsonbPathItems = "JSONB PATH ITEMS",
        prepared(PATH_ROWS, |call| json_path::prepare(call, Answer::Rows));
    JsonbPathQueryArray = "JSONB_PATH_QUERY_ARRAY",
        prepared(PATH_VALUE, |call| json_path::prepare(call, Answer::Array));
    JsonbPathQueryFirst = "JSONB_PATH_QUERY_FIRST",
        prepared(PATH_VALUE, |call| json_path::prepare(call, Answer::First));
    CastToEnum = "CAST TO ENUM", prepared(&[], order::prepare_enum_cast);
    ByteaOfText = "BYTEA OF TEXT", strict(&[], |args, _| bytea::of_text(&args[0]));
    IsoInterval = "ISO INTERVAL", strict(&[], |args, _| Ok(interval::iso_text(&args[0])));
    ArrayInZone = "ARRAY IN ZONE", strict(&[], zoned::parse_array);
    BoundsInZone = "BOUNDS IN ZONE", strict(&[], zoned::bounds_with_offsets);
    JsonbInZone = "JSONB IN ZONE", strict(&[], zoned::to_json);
    CollatedLike = "LIKE BY KEY", prepared(&[], order::prepare_like);
    InMilliseconds = "IN MILLISECONDS", strict(&[], time::in_milliseconds);
    ParseExactly = "PARSE WITH PATTERN", prepared(&[], prepare_parse);
    /// A text with the name of its collation, in the query of a stream.
    Collated = "AS COLLATED", strict(&[], |args, _| Ok(args[0].clone()));
}

fn prepare_parse(call: &Expr) -> Result<Bound, ValueError> {
    let constants = call.args.iter().map(|arg| constant_text(arg).map(Value::from));
    prepare_exact_parse(&Vec::from_iter(constants), &call.ty)
}

/// The value in the column of a clock operator, or its error.
fn clock_value(args: &[Value], _: &Type) -> Outcome {
    match args[0].as_slice() {
        Some([value, Value::Null]) => Ok(value.clone()),
        Some([_, message]) => Err(ValueError::argument(string(message))),
        _ => unreachable!("the operator writes a value and a message"),
    }
}

/// The value of a scalar subquery, from one of its values and the number of its rows.
fn only_row(args: &[Value], _: &Type) -> Outcome {
    if args[1].as_i64() > Some(1) {
        return Err(ValueError::cardinality("A scalar subquery has more than one row."));
    }
    Ok(args[0].clone())
}
