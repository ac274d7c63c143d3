//! Functions of numbers. The descriptions and examples have PostgreSQL's values, and the bodies
//! ksqlDB's. `expr/standard.rs` lists the functions that PostgreSQL's replace.

use bigdecimal::{BigDecimal, RoundingMode, Signed as _};

use super::{double, integer_or, text};
use crate::builtins::Body::{Plain, Prepared};
use crate::builtins::{Bound, Call, Function};
use crate::error::ValueError;
use crate::limits::MAX_PRECISION;
use crate::types::Type;
use crate::value::{Outcome, Value};

const OF_DOUBLE: &[&str] = &["(x DOUBLE) DOUBLE"];
const SAME_TYPE: &[&str] =
    &["(x INT) INT", "(x BIGINT) BIGINT", "(x DECIMAL) DECIMAL", "(x DOUBLE) DOUBLE"];
const ROUNDING: &[&str] = &[
    "(x BIGINT) BIGINT",
    "(x DECIMAL) DECIMAL",
    "(x DOUBLE) BIGINT",
    "(x DECIMAL, places INT) DECIMAL",
    "(x DOUBLE, places INT) DOUBLE",
];

/// Defines a SQL function from DOUBLE to DOUBLE.
macro_rules! real {
    ($name:literal, $description:literal, $example:literal => $result:literal, $body:expr) => {
        Function::new(
            $name,
            OF_DOUBLE,
            $description,
            ($example, $result),
            Plain(|args| apply(args, $body)),
        )
    };
}

#[rustfmt::skip]
pub(super) const ROWS: &[Function] = &[
    Function::new("ABS", SAME_TYPE, "The absolute value.", ("ABS(-1.50)", "1.50"), Plain(abs)),
    real!("ACOS", "The inverse cosine in radians.", "ACOS(1)" => "0.0", f64::acos),
    real!("ASIN", "The inverse sine in radians.", "ASIN(0)" => "0.0", f64::asin),
    real!("ATAN", "The inverse tangent in radians.", "ROUND(ATAN(1), 4)" => "0.7854", f64::atan),
    Function::new("ATAN2", &["(y DOUBLE, x DOUBLE) DOUBLE"], "The angle of the point (x, y) in radians.",
        ("ROUND(ATAN2(1, -1), 4)", "2.3562"), Plain(|args| apply(args, |y| y.atan2(double(args, 1))))),
    real!("CBRT", "The cube root.", "CBRT(-8)" => "-2.0", f64::cbrt),
    Function::new("CEIL", SAME_TYPE, "The least whole number that is not below x.", ("CEIL(1.20)", "2"),
        Plain(|args| Ok(whole(&args[0], RoundingMode::Ceiling, f64::ceil)))),
    real!("COS", "The cosine of an angle in radians.", "COS(PI())" => "-1.0", f64::cos),
    real!("COSH", "The hyperbolic cosine.", "ROUND(COSH(1), 4)" => "1.5431", f64::cosh),
    real!("COT", "The cotangent of an angle in radians.", "ROUND(COT(1), 4)" => "0.6421", |x| x.tan().recip()),
    real!("DEGREES", "Radians as degrees.", "DEGREES(PI())" => "180.0", f64::to_degrees),
    real!("EXP", "The number e to the power of x.", "ROUND(EXP(1), 4)" => "2.7183", f64::exp),
    Function::new("FLOOR", SAME_TYPE, "The greatest whole number that is not above x.", ("FLOOR(-1.2)", "-2"),
        Plain(|args| Ok(whole(&args[0], RoundingMode::Floor, f64::floor)))),
    Function::new("GEO_DISTANCE",
        &["(lat1 DOUBLE, lon1 DOUBLE, lat2 DOUBLE, lon2 DOUBLE) DOUBLE", "(lat1 DOUBLE, lon1 DOUBLE, lat2 DOUBLE, lon2 DOUBLE, unit STRING) DOUBLE"],
        "The great-circle distance between two points in degrees. The unit is 'KM', the default, or 'MILES'.",
        ("ROUND(GEO_DISTANCE(40.64, -73.78, 51.47, -0.45))", "5541.0"), Plain(geo_distance)).taking_nulls(),
    real!("LN", "The natural logarithm.", "LN(1)" => "0.0", f64::ln),
    Function::new("LOG", &["(x DOUBLE) DOUBLE", "(base DOUBLE, x DOUBLE) DOUBLE"], "The logarithm to a base, by default 10.",
        ("LOG(100)", "2.0"), Plain(log)),
    Function::new("PI", &["() DOUBLE"], "The number π.", ("PI()", "3.141592653589793"), Plain(|_| Ok(std::f64::consts::PI.into()))),
    Function::new("POWER", &["(base DOUBLE, exponent DOUBLE) DOUBLE"], "A base to the power of an exponent.",
        ("POWER(10, 7)", "1.0E7"), Plain(|args| apply(args, |base| base.powf(double(args, 1))))),
    real!("RADIANS", "Degrees as radians.", "RADIANS(180)" => "3.141592653589793", f64::to_radians),
    Function::new("RANDOM", &["() DOUBLE"], "A random number that is at least 0 and below 1.", ("FLOOR(RANDOM())", "0.0"), Prepared(random)),
    Function::new("ROUND", ROUNDING, "Rounds to a number of decimal places, by default 0. A half goes away from zero, or for a DOUBLE without places to the even number. Negative places round to tens, hundreds and so on.",
        ("ROUND(-2.5)", "-3"), Plain(round)).typed_by(rounded_type),
    Function::new("SIGN", &["(x DOUBLE) INT"], "-1, 0 or 1.", ("SIGN(-0.5)", "-1"),
        Plain(|args| Ok((i32::from(double(args, 0) > 0.0) - i32::from(double(args, 0) < 0.0)).into()))),
    real!("SIN", "The sine of an angle in radians.", "SIN(PI() / 2)" => "1.0", f64::sin),
    real!("SINH", "The hyperbolic sine.", "ROUND(SINH(1), 4)" => "1.1752", f64::sinh),
    real!("SQRT", "The square root.", "SQRT(9)" => "3.0", f64::sqrt),
    real!("TAN", "The tangent of an angle in radians.", "ROUND(TAN(1), 4)" => "1.5574", f64::tan),
    real!("TANH", "The hyperbolic tangent.", "ROUND(TANH(1), 4)" => "0.7616", f64::tanh),
    Function::new("TRUNC", ROUNDING, "Rounds toward zero, to a number of decimal places, by default 0.",
        ("TRUNC(-12.78, 1)", "-12.7"), Plain(|args| rounded(args, RoundingMode::Down, f64::trunc))).typed_by(rounded_type),
];

fn apply(args: &[Value], function: impl Fn(f64) -> f64) -> Outcome {
    Ok(function(double(args, 0)).into())
}

fn abs(args: &[Value]) -> Outcome {
    Ok(match &args[0] {
        Value::Integer(number) => number.wrapping_abs().into(),
        Value::BigInt(number) => number.wrapping_abs().into(),
        Value::Decimal(number) => BigDecimal::abs(&number.big()).into(),
        _ => double(args, 0).abs().into(),
    })
}

/// Rounds a value to a whole number. A decimal keeps its scale.
fn whole(value: &Value, mode: RoundingMode, of_double: fn(f64) -> f64) -> Value {
    match value {
        Value::Decimal(number) => {
            number.big().with_scale_round(0, mode).with_scale(number.scale()).into()
        }
        Value::Double(number) => of_double(*number).into(),
        integer => integer.clone(),
    }
}

fn round(args: &[Value]) -> Outcome {
    let is_positive =
        args[0].as_decimal().map_or_else(|| double(args, 0) > 0.0, |it| it.is_positive());
    let mode = if is_positive { RoundingMode::HalfUp } else { RoundingMode::HalfDown };
    rounded(args, mode, |x| if x - x.floor() >= 0.5 { x.floor() + 1.0 } else { x.floor() })
}

fn rounded(args: &[Value], mode: RoundingMode, of_double: fn(f64) -> f64) -> Outcome {
    // Clamp the decimal places of ROUND: no number has digits beyond the maximum precision.
    let places = integer_or(args, 1, 0).clamp(-i64::from(MAX_PRECISION) - 1, MAX_PRECISION.into());
    Ok(match (&args[0], args.len()) {
        (Value::Decimal(number), 1) => number.big().with_scale_round(0, mode).into(),
        (Value::Decimal(number), _) => {
            number.big().with_scale_round(places, mode).with_scale(number.scale()).into()
        }
        (Value::Double(number), 1) => (of_double(*number) as i64).into(),
        (Value::Double(number), _) => {
            // Round the double's printed decimal form, not its exact binary value.
            let digits: BigDecimal = format!("{number:e}")
                .parse()
                .map_err(|_| ValueError::argument(format!("{number} cannot be rounded.")))?;
            Value::from(digits.with_scale_round(places, mode)).as_f64().into()
        }
        (integer, _) => integer.clone(),
    })
}

fn rounded_type(call: &Call<'_>) -> Result<Type, ValueError> {
    Ok(match call.types {
        [Type::Decimal { precision, scale }] => Type::decimal(precision - scale, 0),
        _ => call.result.clone(),
    })
}

fn log(args: &[Value]) -> Outcome {
    apply(args, |first| match args.len() {
        1 => first.ln(),
        _ if first <= 0.0 || first == 1.0 => f64::NAN,
        _ => double(args, 1).ln() / first.ln(),
    })
}

fn random(call: &Call<'_>) -> Result<Bound, ValueError> {
    let host = call.host.clone();
    Ok(Box::new(move |_| Ok(((host.random() >> 11) as f64 / (1_u64 << 53) as f64).into())))
}

fn geo_distance(args: &[Value]) -> Outcome {
    if args[..4].iter().any(Value::is_null) {
        return Ok(Value::Null);
    }
    let [lat1, lon1, lat2, lon2] = std::array::from_fn(|index| double(args, index));
    if lat1.abs().max(lat2.abs()) > 90.0 || lon1.abs().max(lon2.abs()) > 180.0 {
        return Err(ValueError::argument(
            "A latitude is between -90 and 90, and a longitude between -180 and 180.",
        ));
    }
    let unit = if args.len() > 4 { text(args, 4).trim().to_lowercase() } else { String::new() };
    let radius = match unit.as_str() {
        "" | "km" | "kilometer" | "kilometers" | "kilometre" | "kilometres" => 6371.0,
        "mi" | "mile" | "miles" => 3959.0,
        _ => {
            return Err(ValueError::argument(format!(
                "'{unit}' is not a unit of distance. Use 'KM' or 'MILES'."
            )));
        }
    };
    let haversine = |degrees: f64| (degrees.to_radians() / 2.0).sin().powi(2);
    let sum = haversine(lat2 - lat1)
        + haversine(lon2 - lon1) * lat1.to_radians().cos() * lat2.to_radians().cos();
    Ok((2.0 * sum.sqrt().asin() * radius).into())
}
