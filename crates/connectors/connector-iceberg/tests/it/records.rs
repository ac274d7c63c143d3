//! Types, routes and settings.

use headwater_connect_data::{
    BigDecimal, Schema, SchemaAndValue, SchemaBuilder, SchemaType, Value,
};
use headwater_connector_api::{Connector, Durable, Flush, PutContext};
use headwater_connector_iceberg::IcebergSink;

use crate::{Lake, commit, int, record, row, text};

const RECORD_COLUMNS: (&str, &str) = ("iceberg.tables.record-columns-enabled", "true");

#[tokio::test]
async fn nested_values_survive_a_compaction_after_their_schema_has_changed() {
    let lake = Lake::new(&[RECORD_COLUMNS]);
    let records = Vec::from_iter((0..12).map(|offset| {
        let numbers = SchemaBuilder::array(Schema::optional(SchemaType::Int32)).optional().build();
        let values = [Value::Null, Vec::<Value>::new().into(), vec![Value::Null, 7.into()].into()];
        let mut fields = vec![("numbers", numbers, values[offset % 3].clone())];
        fields.extend((offset > 5).then(|| text("added", "new")));

        let SchemaAndValue { schema, value } = row(&fields);
        let entry = schema.expect("a struct").to_builder().optional().build();
        let entries = [("a".into(), value), ("b".into(), Value::Null)];
        let map = SchemaBuilder::map(Schema::string(), entry).build();
        record(offset, 0, row(&[("map", map, Value::Map(entries[..offset % 5 % 3].to_vec()))]))
    }));

    let mut task = lake.start().await.expect("a task");
    for batch in records.chunks(1) {
        commit(&mut *task, batch).await.expect("a commit");
    }
    assert_eq!(lake.total("shop.items", "data-files"), 3);
    lake.assert_rows(&records, "after the compaction").await;
}

#[tokio::test]
async fn a_value_is_stored_exactly_or_its_record_is_refused() {
    let lake = Lake::new(&[RECORD_COLUMNS]);
    let decimal = SchemaBuilder::decimal(2).parameter("connect.decimal.precision", "4").optional();
    let columns = [
        ("price", decimal.build(), "1.50".parse::<BigDecimal>().expect("a number").into()),
        ("at", SchemaBuilder::timestamp().optional().build(), Value::Null),
        int("count", 1),
    ];
    let mut task = lake.start().await.expect("a task");
    commit(&mut *task, &[record(0, 0, row(&columns))]).await.expect("a commit");

    let cases = [
        (r#"{"price": 99.990}"#, None),
        (r#"{"price": 0e-5}"#, None),
        (r#"{"price": 1.005}"#, Some("price")),
        (r#"{"price": 100}"#, Some("price")),
        (r#"{"price": 1e999999999}"#, Some("price")),
        (r#"{"count": 2.0, "at": "-0043-03-15T12:00:00.000001+01:00"}"#, None),
        (r#"{"count": 2147483648}"#, Some("count")),
        (r#"{"count": 1.5}"#, Some("count")),
        (r#"{"at": "2020-01-01T00:00:00.0000001Z"}"#, Some("at")),
    ];
    let records = Vec::from_iter(
        (1..).zip(cases).map(|(at, (json, _))| record(at, 0, SchemaAndValue::string(json))),
    );

    // The dead letters must be written before a commit passes their records.
    let mut put = PutContext::new(true);
    assert_eq!(task.put(&records, &mut put).await, Ok(Durable::Unchanged));
    assert_eq!(task.flush(Flush::Periodic).await, Ok(Durable::All));
    for (index, (json, column)) in cases.into_iter().enumerate() {
        let message = put.iter().find(|(at, _)| *at == index).map(|(_, message)| message);
        assert_eq!(
            message.and_then(|it| it.split("the column ").nth(1)?.split(' ').next()),
            column,
            "{json}"
        );
    }
    assert_eq!(lake.total("shop.items", "records"), 4);
}

#[tokio::test]
async fn records_are_routed_and_a_field_without_a_column_causes_a_warning() {
    let route = ("iceberg.tables.route-field", "kind");
    let fixed = ("iceberg.tables.evolve-schema-enabled", "false");
    let dynamic = Lake::new(&[
        route,
        fixed,
        ("iceberg.tables", ""),
        ("iceberg.tables.dynamic-enabled", "true"),
    ]);
    let listed = Lake::new(&[
        route,
        fixed,
        ("iceberg.tables", "shop.a, shop.b"),
        ("iceberg.table.shop.a.route-regex", "(?i)shop.a"),
        ("iceberg.table.shop.b.route-regex", "shop.b"),
    ]);
    let records = [
        record(0, 0, row(&[text("kind", "Shop.A")])),
        record(1, 0, row(&[text("kind", "shop.b")])),
        record(2, 0, row(&[text("kind", "shop.b"), int("extra", 1)])),
    ];

    for lake in [&dynamic, &listed] {
        for _ in 0..2 {
            commit(&mut *lake.start().await.expect("a task"), &records).await.expect("a commit");
        }
        assert_eq!(["shop.a", "shop.b"].map(|it| lake.total(it, "records")), [1, 2]);
        assert!(
            matches!(&lake.context.report().warnings[..], [only] if only.contains("field extra"))
        );
    }

    let outside = [record(3, 0, row(&[text("kind", "shop./other")]))];
    let error =
        commit(&mut *dynamic.start().await.expect("a task"), &outside).await.expect_err("a name");
    assert!(error.message().contains("cannot be the name of a table"), "{error}");
}

#[test]
fn settings_that_would_be_ignored_are_refused() {
    for (name, value) in [
        ("consumer.override.isolation.level", "read_uncommitted"),
        ("iceberg.catalog.type", "hive"),
        ("iceberg.catalog.warehouse", "hdfs://host"),
        ("iceberg.catalog.warehouse", "abfss://account.dfs.core.windows.net/lake"),
        ("iceberg.catalog.warehouse", "../outside"),
        ("iceberg.tables", "items"),
        ("iceberg.tables.default-commit-branch", "audit"),
        ("iceberg.table.shop.items.commit-branch", "audit"),
    ] {
        let lake = Lake::new(&[(name, value)]);
        let problems = IcebergSink.validate(&lake.settings, &lake.context);
        assert_eq!(Vec::from_iter(problems.iter().map(|it| &*it.setting)), [name]);
    }
}

#[tokio::test]
async fn an_integer_or_a_decimal_is_not_rounded_to_a_double() {
    let lake = Lake::new(&[RECORD_COLUMNS]);
    let ratio =
        |offset, ty, value| record(offset, 0, row(&[("ratio", Schema::optional(ty), value)]));
    let decimal = |offset, text: &str| {
        let number = text.parse::<BigDecimal>().expect("a number").with_scale(20);
        record(offset, 0, row(&[("ratio", SchemaBuilder::decimal(20).build(), number.into())]))
    };
    let records = [
        ratio(0, SchemaType::Float64, Value::Float64(0.5)),
        ratio(1, SchemaType::Int64, Value::Int64(1 << 62)),
        ratio(2, SchemaType::Int64, Value::Int64((1 << 53) + 1)),
        decimal(3, "0.1"),
        decimal(4, "0.12345678901234567891"),
    ];

    let mut put = PutContext::new(true);
    lake.start().await.expect("a task").put(&records, &mut put).await.expect("a put");
    assert_eq!(Vec::from_iter(put.iter().map(|(index, _)| index)), [2, 4]);
}

#[tokio::test]
async fn a_nested_field_without_a_column_causes_a_warning() {
    let lake = Lake::new(&[RECORD_COLUMNS, ("iceberg.tables.evolve-schema-enabled", "false")]);
    let place = row(&[text("city", "a")]).schema.expect("a struct");
    let places = ("places", SchemaBuilder::array(place).build(), Vec::<Value>::new().into());
    let mut task = lake.start().await.expect("a task");
    commit(&mut *task, &[record(0, 0, row(&[places]))]).await.expect("a commit");

    for (offset, zip, warnings) in [(1, "null", 0), (2, "7", 1)] {
        let json = format!(r#"{{"places": [{{"CITY": "b", "zip": {zip}}}]}}"#);
        let records = [record(offset, 0, SchemaAndValue::string(json))];
        commit(&mut *task, &records).await.expect("a commit");
        assert_eq!(lake.context.report().warnings.len(), warnings);
    }
}

#[tokio::test]
async fn appended_rows_fill_several_row_groups_and_files_of_their_partitions() {
    let lake = Lake::new(&[
        RECORD_COLUMNS,
        ("iceberg.maintenance", "none"),
        ("iceberg.tables.default-partition-by", "region"),
        ("iceberg.tables.auto-create-props.write.target-file-size-bytes", "4000"),
    ]);
    let item =
        |at: usize| record(at, 0, row(&[int("id", at * 7919 % 1000), int("region", at % 2)]));
    let records = Vec::from_iter((0..2000).map(item));

    commit(&mut *lake.start().await.expect("a task"), &records).await.expect("a commit");
    assert!(lake.total("shop.items", "data-files") > 2);
    lake.assert_rows(&records, "after the commit").await;
}

#[tokio::test]
async fn a_null_is_written_unless_the_default_is_chosen() {
    let plan = SchemaBuilder::new(SchemaType::String).optional().default_value("free").build();
    let chosen = [RECORD_COLUMNS, ("iceberg.tables.replace-null-with-default", "true")];
    for (settings, stored) in [(&chosen[..1], Value::Null), (&chosen[..], "free".into())] {
        let lake = Lake::new(settings);
        let mut task = lake.start().await.expect("a task");
        let written = record(0, 0, row(&[("plan", plan.clone(), Value::Null)]));
        commit(&mut *task, &[written]).await.expect("a commit");

        let expected = row(&[("plan", Schema::optional(SchemaType::String), stored)]);
        lake.assert_rows(&[record(0, 0, expected)], "the plan").await;
    }
}
