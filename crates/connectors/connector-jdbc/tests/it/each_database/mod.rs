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
use headwater_database::testing::TestDatabase;

async fn databases(table: &str) -> Vec<TestDatabase> {
    TestDatabase::all(env!("CARGO_TARGET_TMPDIR"), table).await
}

fn context() -> Context {
    Context::new("test", 0, FileAccess::Unrestricted)
}

fn properties(database: &TestDatabase, settings: &str) -> Properties {
    crate::settings::properties(&format!("connection.url={}; {settings}", database.url))
}
