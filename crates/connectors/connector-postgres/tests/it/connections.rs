use headwater_connector_api::Connector as _;
use headwater_connector_postgres::PostgresConnector;

use crate::database::{Database, ITEMS, context};

/// Tests SCRAM, MD5 and clear-text password authentication. The server's `pg_hba.conf` assigns one
/// method to each test user, and accepts those users only over TLS.
#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn passwords_and_tls() {
    let mut database =
        Database::create("passwords", ITEMS, &[("database.sslmode", "verify-full")]).await;
    database.set("database.sslrootcert", &std::env::var("POSTGRES_CA").expect("the CA's file"));
    database
        .sql("CREATE PUBLICATION dbz_publication FOR TABLE items; GRANT SELECT ON items TO PUBLIC")
        .await;

    for (id, (user, encryption)) in
        [("by_scram", "scram-sha-256"), ("by_md5", "md5"), ("by_password", "md5")]
            .into_iter()
            .enumerate()
    {
        database
            .sql(&format!(
                "SET password_encryption = '{encryption}'; CREATE USER {user} REPLICATION PASSWORD \
                 ' sécret '"
            ))
            .await;

        database.set("database.user", user);
        database.set("database.password", "wrong-secret");
        let failure = database.failure().await;
        assert!(
            failure.contains("authentication failed") && !failure.contains("secret"),
            "{failure}"
        );

        database.set("database.password", " sécret ");
        let mut task = database.start().await;
        database.sql(&format!("INSERT INTO items VALUES ({id})")).await;
        assert_eq!(task.catch_up(&mut database).await.len(), 1, "{user}");
    }

    database.set("database.sslrootcert", "");
    assert!(database.failure().await.contains("TLS"));

    database.set("database.sslmode", "disable");
    assert!(database.failure().await.contains("pg_hba.conf"));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_lost_connection_is_an_outage_and_keeps_the_slot() {
    let mut database = Database::create("outage", ITEMS, &[("slot.drop.on.stop", "true")]).await;
    let mut running = database.start().await;
    running.catch_up(&mut database).await;
    database.slot("pg_terminate_backend(active_pid)").await;
    database.await_inactive_slot().await;
    assert!(running.task.poll().await.expect_err("the poll fails").is_retriable());
    running.task.stop().await;
    assert_eq!(database.slot("count(*)").await, "1");
    database.start().await.task.stop().await;
    assert_eq!(database.slot("count(*)").await, "0");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn validation_warns_of_surprises_and_changes_nothing() {
    let schema = "CREATE TABLE t (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) STORED, state text DEFAULT 'new');
        CREATE TABLE unpublished (id int PRIMARY KEY); CREATE PUBLICATION dbz_publication FOR TABLE t";
    let database = Database::create("validation", schema, &[]).await;
    let problems = PostgresConnector.check(&database.properties, &context()).await;
    assert!(problems.iter().all(|problem| problem.is_warning), "{problems:?}");
    let expected = [
        "stream them: public.t.twice.",
        "publication: public.unpublished.",
        "pg_drop_replication_slot",
    ];
    assert_eq!(problems.len(), expected.len(), "{problems:?}");
    for (problem, words) in problems.iter().zip(expected) {
        assert!(problem.message.contains(words), "{problem:?}");
    }
    assert_eq!(database.slot("count(*)").await, "0");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_table_without_a_key_is_not_published() {
    let mut database = Database::create(
        "keyless",
        &format!("{ITEMS} CREATE TABLE \"Log\" (n int); INSERT INTO \"Log\" VALUES (1)"),
        &[],
    )
    .await;
    assert!(database.failure().await.contains("replica identity: public.Log."));
    database.set("publication.autocreate.mode", "filtered");
    database.set("table.include.list", "public.items");
    database.start().await.catch_up(&mut database).await;
    database.set("table.include.list", "public.items,public.log");
    assert!(database.failure().await.contains("replica identity: public.Log."));
    database.sql("UPDATE \"Log\" SET n = 2").await;
    database.set("replica.identity.autoset.values", "public.log:FULL");
    let mut task = database.start().await;
    database.sql("UPDATE \"Log\" SET n = 3").await;
    assert_eq!(task.catch_up(&mut database).await.len(), 1);
}
