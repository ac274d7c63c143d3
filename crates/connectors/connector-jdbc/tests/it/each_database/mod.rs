mod coercion;
mod evolution;
mod fidelity;
mod narrow_arrays;
mod polled_migrations;
mod sink;
mod source;
mod verification;
mod warnings;

use headwater_connector_api::{Context, FileAccess, Properties};
use headwater_database::Dialect;
use headwater_database::testing::TestDatabase;

async fn databases(table: &str) -> Vec<TestDatabase> {
    TestDatabase::all(env!("CARGO_TARGET_TMPDIR"), table).await
}

async fn server(dialect: Dialect, table: &str) -> TestDatabase {
    let found = databases(table).await.into_iter().find(|it| it.dialect == dialect);
    found.expect("HEADWATER_TEST_DATABASES has a server of this dialect")
}

fn context() -> Context {
    Context::new("test", 0, FileAccess::Unrestricted)
}

fn properties(database: &TestDatabase, settings: &str) -> Properties {
    crate::settings::properties(&format!("connection.url={}; {settings}", database.url))
}
