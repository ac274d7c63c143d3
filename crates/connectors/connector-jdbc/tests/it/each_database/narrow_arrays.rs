//! Tests that the elements of a PostgreSQL array are not rounded without a sign.

use headwater_connect_data::{SchemaBuilder, Value};
use headwater_database::Dialect;

use super::evolution::{event, must_refuse, start, wide_values};
use super::server;
use super::sink::{ACCEPTS_CHANGES, DEBEZIUM, put};

#[tokio::test]
#[ignore = "needs the servers of conformance/services/jdbc"]
async fn an_array_column_is_widened_or_its_rounded_elements_are_refused_or_a_gap() {
    for (index, (column, schema, value, text)) in wide_values().into_iter().enumerate() {
        let schema = SchemaBuilder::array(schema.to_builder().optional().build()).build();
        let field = ("v", schema, Value::Array(vec![Value::Null, value]));

        // The database rejects the later values of the list, unless their column is widened.
        let fixed = (index < 4).then_some("primary.key.mode=record_key");
        for settings in fixed.into_iter().chain([DEBEZIUM]) {
            let mut database = server(Dialect::Postgres, "arrays").await;
            database
                .run(&format!("CREATE TABLE arrays (id BIGINT PRIMARY KEY, v {column}[])"))
                .await;
            let record = event("arrays", "c", 1, vec![field.clone()]);
            if settings != DEBEZIUM {
                must_refuse(&mut database, settings, &record, "arrays").await;
            }

            let accepting = format!("{settings}; {ACCEPTS_CHANGES}");
            let (mut task, context) = start(&database, &accepting).await;
            put(&mut *task, vec![record]).await;

            let is_exact = database.rows("SELECT v[2] FROM arrays").await == [text];
            let gaps = Vec::from_iter(context.open_gaps().into_iter().map(|it| it.gap.kind));
            assert_eq!(is_exact, settings == DEBEZIUM, "{column}");
            assert_eq!(gaps, Vec::from_iter((!is_exact).then_some("rounded-values")), "{column}");
        }
    }
}
