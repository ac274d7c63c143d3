//! Records whose types are not those of their columns, and rare dates and times.

use headwater_connect_data::{
    BigDecimal, Schema, SchemaAndValue, SchemaBuilder, SchemaType, Struct, Value,
};
use headwater_connector_api::tables::Effect;
use headwater_connector_api::{PutContext, SinkConnector, SinkRecord};
use headwater_connector_iceberg::IcebergSink;
use headwater_iceberg::datum::Datum;

use crate::{Lake, STREAM, commit, int, record, row};

const CAPTURED: (&str, &str) = ("headwater.table.follows.migrations", "true");
const UPSERTS: (&str, &str) = ("iceberg.tables.upsert-mode-enabled", "true");

fn debezium(name: &str, ty: SchemaType) -> Schema {
    SchemaBuilder::new(ty).name(format!("io.debezium.{name}")).optional().build()
}

/// A value of each type, with the name of its kind. Most could be mistaken for another type's.
fn samples() -> Vec<(&'static str, Schema, Value)> {
    use SchemaType::{Boolean, Bytes, Float32, Float64, Int32, Int64, String};
    let plain = Schema::optional;
    let list = |ty| SchemaBuilder::array(plain(ty)).optional().build();
    let map = |ty| SchemaBuilder::map(Schema::string(), plain(ty)).optional().build();
    let decimal = SchemaBuilder::decimal(0).parameter("connect.decimal.precision", "9").build();
    let nested = |kind, ty, value| {
        let SchemaAndValue { schema, value } = row(&[("x", plain(ty), value)]);
        (kind, schema.expect("a struct"), value)
    };
    vec![
        ("boolean", plain(Boolean), Value::Boolean(true)),
        ("number", plain(Int32), Value::Int32(7)),
        ("number", plain(Int64), Value::Int64(7)),
        ("number", plain(Float32), Value::Float32(7.0)),
        ("number", plain(Float64), Value::Float64(7.0)),
        ("number", decimal, BigDecimal::from(7).into()),
        ("text", plain(String), "7".into()),
        ("bytes", plain(Bytes), Value::Bytes(vec![7; 16])),
        ("uuid", debezium("data.Uuid", String), "00000000-0000-0000-0000-000000000007".into()),
        ("date", debezium("time.Date", Int32), Value::Int32(0)),
        ("time", debezium("time.MicroTime", Int64), Value::Int64(0)),
        ("timestamp", debezium("time.MicroTimestamp", Int64), Value::Int64(0)),
        ("zoned", debezium("time.ZonedTimestamp", String), "1970-01-01T00:00:00Z".into()),
        ("numbers", list(Int32), vec![Value::Int32(7)].into()),
        ("texts", list(String), vec![Value::from("7")].into()),
        ("map of numbers", map(Int32), Value::Map(vec![("x".into(), 7.into())])),
        ("map of texts", map(String), Value::Map(vec![("x".into(), "7".into())])),
        nested("struct of a number", Int32, Value::Int32(7)),
        nested("struct of a text", String, "7".into()),
    ]
}

/// A record in which the sample is the key, or else is beside the key 1.
fn change(offset: usize, (_, schema, value): &(&str, Schema, Value), is_key: bool) -> SinkRecord {
    let fields = [int("id", 1), ("x", schema.clone(), value.clone())];
    let mut change = record(offset, 1, row(&fields));
    if is_key {
        change.record.key = row(&fields[1..]);
    }
    change
}

fn has_key_type(sample: &(&str, Schema, Value)) -> bool {
    !matches!(sample.2, Value::Array(_) | Value::Map(_) | Value::Struct(_))
}

#[tokio::test]
async fn a_record_with_another_kind_of_type_is_refused() {
    let samples = samples();
    for (column, is_key) in samples.iter().flat_map(|it| [(it, false), (it, true)]) {
        if is_key && !has_key_type(column) {
            continue;
        }
        let fixed = ("iceberg.tables.evolve-schema-enabled", "false");
        let id = ("id", Schema::optional(SchemaType::Int32));
        let mut columns = [id, ("x", column.1.clone())];
        columns.rotate_left(usize::from(is_key));

        for lake in [Lake::new(&[UPSERTS, fixed]), Lake::declared(&columns, &[]).await] {
            let all = [column].into_iter().chain(&samples).enumerate();
            let records = Vec::from_iter(all.map(|(at, it)| change(at, it, is_key)));
            let mut put = PutContext::new(true);
            lake.start().await.expect("a task").put(&records, &mut put).await.expect("a put");

            for (at, (kind, ..)) in (1..).zip(&samples) {
                let is_same = *kind == column.0
                    || matches!(
                        (*kind, column.0),
                        ("timestamp", "zoned") | ("zoned", "timestamp") | ("uuid", "text")
                    );
                let is_refused = put.iter().any(|(it, text)| it == at && text.contains("column x"));
                assert_eq!(is_refused, !is_same, "{kind} in {:?}, key: {is_key}", column.1);
            }
        }
    }
}

#[tokio::test]
async fn a_captured_column_with_another_kind_of_type_is_replaced() {
    let samples = samples();
    for (old, is_key) in samples.iter().flat_map(|it| [(it, false), (it, true)]) {
        let others = samples.iter().filter(|new| new.0 != old.0);
        for new in others.filter(|new| !is_key || has_key_type(old) && has_key_type(new)) {
            let what = format!("{} to {}, key: {is_key}", old.0, new.0);
            let lake = Lake::declared(&[("x", old.1.clone())], &[CAPTURED]).await;
            let id = |lake: &Lake| lake.metadata("shop.items").schema().named("x").map(|it| it.id);
            let former_id = id(&lake);

            // The source deletes a former key after it has written the new one.
            let mut records = vec![change(0, old, is_key), change(1, new, is_key)];
            records.extend(is_key.then(|| change(2, old, true)));
            records.iter_mut().skip(2).for_each(|it| it.record.value = SchemaAndValue::NULL);
            commit(&mut *lake.start().await.expect("a task"), &records).await.expect(&what);

            assert!(id(&lake) > former_id, "{what}");
            lake.assert_rows(&records[1..2], &what).await;
            if !is_key {
                let [before, after] =
                    [stored(&lake, &records[0]).await, stored(&lake, &records[1]).await];
                assert!(before != after && before != Some(Value::Null), "verify misses {what}");
            }
        }
    }
}

#[tokio::test]
async fn a_partition_column_with_another_kind_of_type_stops_the_sink() {
    let samples = samples();
    let settings = [CAPTURED, ("iceberg.tables.default-partition-by", "x")];
    let lake = Lake::declared(&[("x", samples[1].1.clone())], &settings).await;
    let records = [change(0, &samples[6], false)];
    let error = commit(&mut *lake.start().await.expect("a task"), &records).await;
    assert!(error.is_err_and(|it| it.message().contains("column x, by which")));
}

/// What the column x gets from a record; `None` if that is refused.
async fn stored(lake: &Lake, record: &SinkRecord) -> Option<Value> {
    let tables = IcebergSink.tables(&lake.settings, &lake.context).await;
    let mut tables = tables.expect("a catalog").expect("it can be verified");
    match tables.effects(std::slice::from_ref(record)).await.expect("effects").pop() {
        Some(Effect::Write(row)) => row.columns.into_iter().find(|it| &*it.0 == "x").map(|it| it.1),
        _ => None,
    }
}

#[tokio::test]
async fn a_text_in_json_must_convert_back_to_itself() {
    let samples = samples();
    for (sample, text, is_stored) in [
        (1, "7", true),
        (1, "007", false),
        (1, "+7", false),
        (1, "7.0", false),
        (4, "0.1", true),
        (4, "NaN", true),
        (4, "9007199254740993", false),
        (5, "7", true),
        (5, "07", false),
        (8, "00000000000000000000000000000007", false),
        (11, "1704067200", false),
        (11, "2024-01-01T00:00:00", true),
    ] {
        let lake = Lake::declared(&[("x", samples[sample].1.clone())], &[STREAM]).await;
        let record = record(0, 0, SchemaAndValue::string(format!(r#"{{"x": "{text}"}}"#)));
        assert_eq!(stored(&lake, &record).await.is_some(), is_stored, "{text}");
    }
}

#[tokio::test]
async fn each_spelling_of_an_infinity_is_stored_alike_and_the_end_of_a_day_is_refused() {
    let date = debezium("time.Date", SchemaType::Int32);
    let micros = debezium("time.MicroTimestamp", SchemaType::Int64);
    let millis = debezium("time.Timestamp", SchemaType::Int64);
    let (text, days) = (Schema::string(), i64::from(i32::MAX));
    let time = debezium("time.MicroTime", SchemaType::Int64);

    for (column, schema, value, expected) in [
        (&date, &date, Value::Int32(2_146_033_979), Some(days)),
        (&date, &date, Value::Int32(-2_147_472_691), Some(-days)),
        (&date, &date, Value::Int32(i32::MIN), Some(-days)),
        (&date, &text, "infinity".into(), Some(days)),
        (&date, &text, "-0043-03-15".into(), Some(-735_160)),
        (&micros, &micros, Value::Int64(i64::MIN), Some(-i64::MAX)),
        (&micros, &millis, Value::Int64(9_223_372_036_825_200_000), Some(i64::MAX)),
        (&micros, &text, "-infinity".into(), Some(-i64::MAX)),
        (&time, &time, Value::Int64(86_400_000_000), None),
        (&time, &text, "24:00:00".into(), None),
    ] {
        let lake = Lake::declared(&[("x", column.clone())], &[STREAM]).await;
        let expected = expected.map(|number| {
            let mut bytes = Vec::new();
            Datum::Integer(number).write_identity(&mut bytes);
            Value::Bytes(bytes)
        });
        let record = change(0, &("", schema.clone(), value.clone()), false);
        assert_eq!(stored(&lake, &record).await, expected, "{value:?}");
    }
}

fn identity(datum: &Datum) -> Value {
    let mut bytes = Vec::new();
    datum.write_identity(&mut bytes);
    Value::Bytes(bytes)
}

#[tokio::test]
async fn a_sink_of_sql_rounds_only_what_is_no_data_unless_a_setting_says_so() {
    let price = SchemaBuilder::decimal(2).parameter("connect.decimal.precision", "8").build();
    let at = debezium("time.MicroTimestamp", SchemaType::Int64);
    let cents = |cents| Some(Datum::decimal(cents));
    for (column, json, rounds, expected) in [
        (&price, "19.990000000000002", "false", cents(1999)),
        (&price, "-0.30000000000000004", "false", cents(-30)),
        (&price, "4.3499999999999996", "false", cents(435)),
        (&price, "19.991", "false", None),
        (&price, "19.9900000000000000001", "false", None),
        (&price, "1e-17", "false", None),
        (&price, "19.995", "true", cents(2000)),
        (&price, "999999.999", "true", None),
        (&price, "1e-999999999", "true", None),
        (&at, r#""1970-01-01T00:00:00.123456789Z""#, "false", Some(Datum::Integer(123_456))),
        (&at, "1704164645123.456", "false", Some(Datum::Integer(1_704_164_645_123_456))),
        (&at, "1704164645123456", "false", None),
        (&at, "1.704164645123456e15", "false", None),
        (&at, "-1704164645123456", "false", None),
        (&at, "9223372036854775807", "false", Some(Datum::Integer(i64::MAX))),
        (&at, r#""1969-12-31T23:59:59.999999999Z""#, "false", Some(Datum::Integer(-1))),
    ] {
        let settings = [STREAM, ("iceberg.tables.round-decimals", rounds)];
        let lake = Lake::declared(&[("x", column.clone())], &settings).await;
        let record = record(0, 0, SchemaAndValue::string(format!(r#"{{"x": {json}}}"#)));
        assert_eq!(stored(&lake, &record).await, expected.as_ref().map(identity), "{json}");
    }
}

#[tokio::test]
async fn a_logical_type_of_avro_has_its_unit_in_a_timestamp_and_stays_a_number_in_a_long() {
    let at = debezium("time.MicroTimestamp", SchemaType::Int64);
    for (column, logical, expected) in [
        (&at, "timestamp-micros", Some(5001)),
        (&at, "local-timestamp-millis", Some(5_001_000)),
        (&at, "timestamp-nanos", Some(5)),
        (&at, "time-micros", None),
        (&Schema::optional(SchemaType::Int64), "timestamp-micros", Some(5001)),
    ] {
        let lake = Lake::declared(&[("x", column.clone())], &[STREAM]).await;
        let schema =
            SchemaBuilder::new(SchemaType::Int64).parameter("headwater.logical.type", logical);
        let record = change(0, &("", schema.build(), Value::Int64(5001)), false);
        let expected = expected.map(|it| identity(&Datum::Integer(it)));
        assert_eq!(stored(&lake, &record).await, expected, "{logical}");
    }
}

/// A value of PostgreSQL's `numeric` without a scale.
fn numeric(text: &str) -> (&'static str, Schema, Value) {
    let schema = SchemaBuilder::structure()
        .name("io.debezium.data.VariableScaleDecimal")
        .field("scale", Schema::optional(SchemaType::Int32))
        .field("value", Schema::optional(SchemaType::Bytes));
    let schema = schema.optional().build();

    let (digits, scale) = text.parse::<BigDecimal>().expect("a number").into_bigint_and_exponent();
    let parts = vec![Value::Int32(scale as i32), Value::Bytes(digits.to_signed_bytes_be())];
    ("numeric", schema.clone(), Struct::from_values(schema, parts).into())
}

#[tokio::test]
async fn a_numeric_without_a_scale_is_exact_text_also_through_migrations_between_numbers() {
    let lake = Lake::declared(&[("x", numeric("0").1)], &[CAPTURED]).await;
    let column = |lake: &Lake| lake.metadata("shop.items").schema().named("x").cloned();
    let (created, samples) = (column(&lake), samples());
    let long = format!("-{0}.{0}", "123456789".repeat(9));

    let cases = [
        (samples[1].clone(), "7"),
        (numeric("0.000033333333333333333333"), "0.000033333333333333333333"),
        (numeric("1000000000000000000"), "1000000000000000000"),
        (numeric("12.500"), "12.5"),
        (numeric("0.00"), "0"),
        (numeric(&long), &long),
        (samples[5].clone(), "7"),
    ];
    for (offset, (sample, text)) in cases.iter().enumerate() {
        let records = [change(offset, sample, false)];
        commit(&mut *lake.start().await.expect("a task"), &records).await.expect(text);
        let expected = identity(&Datum::Text((*text).into()));
        assert_eq!(stored(&lake, &records[0]).await, Some(expected), "{text}");
        lake.assert_rows(&records, text).await;
    }
    assert_eq!(column(&lake), created);
}

#[tokio::test]
async fn a_numeric_keeps_an_existing_decimal_column_and_replaces_a_text() {
    let decimal = SchemaBuilder::decimal(20).parameter("connect.decimal.precision", "38").build();
    for (schema, is_kept, expected) in [
        (decimal, true, Datum::decimal(15 * 10_i128.pow(19))),
        (Schema::string(), false, Datum::Text("1.5".into())),
    ] {
        let lake = Lake::declared(&[("x", schema)], &[CAPTURED]).await;
        let id = |lake: &Lake| lake.metadata("shop.items").schema().named("x").map(|it| it.id);
        let (former_id, records) = (id(&lake), [change(0, &numeric("1.5"), false)]);
        commit(&mut *lake.start().await.expect("a task"), &records).await.expect("a commit");

        assert_eq!(id(&lake) == former_id, is_kept);
        assert_eq!(stored(&lake, &records[0]).await, Some(identity(&expected)));
    }
}

#[tokio::test]
async fn a_sink_of_sql_reads_names_as_a_select_does_and_a_verification_finds_a_missed_one() {
    let number = Schema::optional(SchemaType::Int64);
    let nested = SchemaBuilder::structure().field("ORDER_ID", number.clone()).optional().build();
    let order = |id| Some(identity(&Datum::Nested([Datum::Integer(id)].into())));
    let missed = || Some(Value::from("a value that the sink does not store"));

    for (column, json, expected) in [
        (&nested, r#"{"x": {"ORDER_ID": 2, "order_id": 1}}"#, order(2)),
        (&nested, r#"{"x": {"order_id": 1, "orderId": 2}}"#, order(1)),
        (&nested, r#"{"x": {"orderId": 1}}"#, missed()),
        (&number, r#"{"_x": 1}"#, missed()),
        (&number, r#"{"op": "c", "after": {"x": 1}}"#, Some(Value::Null)),
    ] {
        let lake = Lake::declared(&[("x", column.clone())], &[STREAM]).await;
        let record = record(0, 0, SchemaAndValue::string(json));
        assert_eq!(stored(&lake, &record).await, expected, "{json}");
    }
}
