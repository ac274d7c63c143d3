//! Property tests of the parsers for PostgreSQL's text values. `conformance/services/postgres`
//! compares their results with Debezium's.

use headwater_change_events::time::days_from_civil;
use headwater_connect_data::BigDecimal;
use headwater_testkit::{Random, seeds};

use super::*;

const MODES: Modes = Modes {
    decimal: DecimalMode::Precise,
    time: TimeMode::Adaptive,
    binary: BinaryMode::Bytes,
    interval_as_string: false,
    hstore_as_map: true,
    money_digits: 2,
    includes_unknown: true,
    unknown_as_text: false,
};

/// Pairs of a PostgreSQL type name and a valid sample value in that type's text format.
const SAMPLES: [(&str, &str); 26] = [
    ("bool", "t"),
    ("int2", "-32768"),
    ("int8", "9223372036854775807"),
    ("float4", "-1.5e+30"),
    ("numeric", "-1200.500"),
    ("money", "-$1,234.56"),
    ("varbit", "0100000001"),
    ("bytea", "\\x00ff"),
    ("uuid", "76019d1a-ad2e-4b22-96e9-1a6d6543c818"),
    ("hstore", r#""a"=>"b\"", "c"=>NULL"#),
    ("date", "0044-03-15 BC"),
    ("time", "23:59:59.999999"),
    ("timetz", "13:14:15.25+05:30"),
    ("timestamp", "2024-02-29 13:14:15.123456"),
    ("timestamptz", "1900-01-01 00:00:00-00:19:32"),
    ("interval", "-1 years -2 mons +3 days -2562047788:00:54.775807"),
    ("point", "(1.5,-2)"),
    ("circle", "<(1,2),3>"),
    ("box", "(2,3),(0,0)"),
    ("path", "[(0,0),(1,1)]"),
    ("polygon", "((0,0),(1,1),(2,0))"),
    ("geometry", "0101000020E6100000000000000000F03F0000000000000040"),
    ("geography", "0101000020E6100000000000000000F03F0000000000000040"),
    ("halfvec", "[1,-2.5]"),
    ("sparsevec", "{1:1.5,3:2}/5"),
    ("tsquery", "'fat' & 'rat'"),
];

fn pg_type(name: &str, modifier: i32) -> PgType {
    PgType { name: name.to_owned(), modifier, ..PgType::default() }
}

fn parse_as(pg_type: &PgType, modes: &Modes, text: &str) -> Option<Value> {
    let kind = Kind::of(pg_type, modes).expect("a supported type");
    kind.parse(text, &kind.schema().build())
}

fn parse(name: &str, text: &str) -> Option<Value> {
    parse_as(&pg_type(name, -1), &MODES, text)
}

fn random_text(random: &mut Random) -> String {
    let pieces = ["a", "NULL", "\"", "\\", ",", "{", "}", " ", "=>", "é", "😀"];
    (0..random.below(5)).map(|_| *random.pick(&pieces)).collect()
}

fn quote(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

#[test]
fn any_text_gives_no_value_or_one_that_fits_the_schema() {
    use TimeMode::{Adaptive, Connect, IsoString, Microseconds};

    for seed in seeds(4000) {
        let random = &mut Random::new(seed);
        let modes = Modes {
            decimal: *random.pick(&[
                DecimalMode::Precise,
                DecimalMode::Double,
                DecimalMode::String,
            ]),
            time: *random.pick(&[Adaptive, Connect, IsoString, Microseconds]),
            binary: *random.pick(&[BinaryMode::Bytes, BinaryMode::Hex]),
            interval_as_string: random.one_in(2),
            hstore_as_map: random.one_in(2),
            ..MODES
        };

        let ((name, sample), is_array) = (*random.pick(&SAMPLES), random.one_in(3));
        let pg_type = PgType {
            array_delimiter: is_array.then_some(','),
            ..pg_type(name, *random.pick(&[-1, 3, 655_366]))
        };
        let Some(kind) = Kind::of(&pg_type, &modes) else { continue };
        let schema = kind.schema().build();

        let mut text = sample.to_owned();
        if is_array {
            text = format!("{{{},NULL}}", quote(sample));
        }
        let mut values = vec![kind.parse(&text, &schema).expect(sample), kind.zero(&schema)];
        values.extend(kind.placeholder(&UnavailableValue::new(b"unavailable".to_vec())));

        for _ in 0..3 {
            let start = text.floor_char_boundary(random.below(text.len() + 1));
            let end = text.floor_char_boundary(start + random.below(4));
            text.replace_range(
                start..end,
                random.pick::<&str>(&["", "-", ".", ":", " ", "é", "\"", "4294967295", "0"]),
            );
            values.extend(kind.parse(&text, &schema));
        }

        for value in values {
            assert_eq!(value.validate(&schema), Ok(()), "seed {seed}: {name} {text}");
        }
    }
}

#[test]
fn arrays_and_hstores_return_what_was_written() {
    for seed in seeds(1000) {
        let random = &mut Random::new(seed);
        let items: Vec<_> = (0..random.below(4))
            .map(|_| (!random.one_in(4)).then(|| random_text(random)))
            .collect();
        let element = |item: &Option<String>| match item {
            Some(text)
                if !text.is_empty() && !text.contains(['N', '"', '\\', ',', '{', '}', ' ']) =>
            {
                text.clone()
            }
            _ => item.as_deref().map_or("NULL".to_owned(), quote),
        };
        let text = format!("{{{}}}", items.iter().map(element).collect::<Vec<_>>().join(","));
        assert_eq!(literals::array(&text, ',').as_ref(), Some(&items), "seed {seed}");

        let pairs: Vec<_> = items.into_iter().map(|item| (random_text(random), item)).collect();
        let pair = |(key, value): &(String, Option<String>)| {
            format!("{}=>{}", quote(key), value.as_deref().map_or("NULL".to_owned(), quote))
        };
        assert_eq!(
            literals::hstore(&pairs.iter().map(pair).collect::<Vec<_>>().join(", ")),
            Some(pairs),
            "seed {seed}"
        );
    }
    assert_eq!(literals::array("{{1,2},{3,4}}", ','), None);
}

#[test]
fn decimals_keep_every_digit() {
    for seed in seeds(1000) {
        let random = &mut Random::new(seed);
        let sign = *random.pick(&["", "-"]);
        let whole = 1 + random.below(40);
        let scale = random.below(20);
        let mut digits =
            |count| (0..count).map(|_| *random.pick(&['0', '1', '9', '9'])).collect::<String>();
        let text = format!("{sign}{}.{}", digits(whole), digits(scale));
        let text = text.trim_end_matches('.');
        let expected: BigDecimal = text.parse().expect("a decimal");

        let Some(Value::Decimal(fixed)) =
            parse_as(&pg_type("numeric", (70 << 16 | scale as i32) + 4), &MODES, text)
        else {
            panic!("seed {seed}: {text}");
        };
        assert_eq!(
            (&*fixed, fixed.fractional_digit_count()),
            (&expected, scale as i64),
            "seed {seed}"
        );

        let free = parse("numeric", text).expect("a decimal");
        let (Some(Value::Int32(scale)), Some(Value::Bytes(bytes))) =
            (free.get("scale"), free.get("value"))
        else {
            panic!("seed {seed}: {free:?}");
        };
        assert_eq!(
            headwater_connect_data::decimal_from_bytes(bytes, *scale),
            expected,
            "seed {seed}"
        );
    }
}

#[test]
fn money_is_read_in_any_locale() {
    let modes = Modes { decimal: DecimalMode::Double, ..MODES };
    for (text, digits, amount) in [
        ("-$1,234.56", 2, -1234.56),
        ("1.234,56 €", 2, 1234.56),
        ("(Rs. 1,00,000.50)", 2, -100_000.5),
        ("￥1,234", 0, 1234.0),
        ("12.5", 2, 12.5),
        ("د.ك. 1.234", 3, 1.234),
    ] {
        let money = PgType { currency_digits: Some(digits), ..pg_type("money", -1) };
        assert_eq!(parse_as(&money, &modes, text), Some(amount.into()), "{text}");
    }
}

#[test]
fn the_calendar_counts_each_day_once_and_dates_are_written_as_read() {
    let iso = Modes { time: TimeMode::IsoString, ..MODES };
    assert_eq!(days_from_civil(1970, 1, 1), 0);
    for seed in seeds(2000) {
        let random = &mut Random::new(seed);
        let year = *random.pick(&[1, 1, 100]) * (1 + random.below(99) as i64)
            + *random.pick(&[0, 0, 1900]);
        let year = year.min(9999);
        let month = 1 + random.below(12);
        let is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
        let last = [31, 28 + i64::from(is_leap), 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][month - 1];
        let next = days_from_civil(year + month as i64 / 12, month as i64 % 12 + 1, 1);
        let text = format!("{year:04}-{month:02}-{last}");
        assert_eq!(parse("date", &text), Some(Value::Int32(next as i32 - 1)), "{text}");
        assert_eq!(parse_as(&pg_type("date", -1), &iso, &text), Some(format!("{text}Z").into()));
    }
}

#[test]
fn a_time_that_does_not_fit_its_unit_is_not_wrapped() {
    let nanos = Modes { time: TimeMode::Nanoseconds, ..MODES };
    assert_eq!(parse_as(&pg_type("timestamp", -1), &nanos, "2300-01-01 00:00:00"), None);
    assert_eq!(parse("timestamp", "294276-12-31 23:59:59"), None);
}

#[test]
fn types_of_extensions_that_a_stock_server_lacks() {
    let geometry = parse("geometry", "0101000020E6100000000000000000F03F0000000000000040")
        .expect("a geometry");
    assert_eq!(geometry.get("srid"), Some(&Value::Int32(4326)));
    assert_eq!(
        parse("vector", "[1,-2.5]"),
        Some(Value::Array(vec![1.0f64.into(), (-2.5f64).into()]))
    );
    let sparse = parse("sparsevec", "{3:1.5}/5").expect("a vector");
    assert_eq!(sparse.get("dimensions"), Some(&Value::Int16(5)));
    assert_eq!(sparse.get("vector"), Some(&Value::Map(vec![(3i16.into(), 1.5f64.into())])));
}

#[test]
fn money_with_more_decimal_places_than_its_field_has_a_loss() {
    let loss = |digits, modes: &Modes| {
        let money = PgType { currency_digits: Some(digits), ..pg_type("money", -1) };
        Loss::possible(&Kind::of(&money, modes)?, &money)
    };
    assert_eq!(loss(2, &MODES), None);
    assert_eq!(loss(3, &Modes { money_digits: 3, ..MODES }), None);

    let loss = loss(3, &MODES).expect("a loss");
    assert_eq!(["KD 1,000.230", "1,234 KD"].map(|text| loss.affects(text)), [false, true]);
}
