//! Tests against a server that a column list keeps a secret out, also if the stream has not read
//! the statements that gave it a listed name.

use headwater_change_events::captured_columns::CAPTURED_COLUMNS;
use headwater_change_events::partition;
use headwater_connector_api::provisioning::OWNER;
use serde_json::json;

use super::database::Database;
use super::migrations::{gaps, run_until};
use crate::listed_columns::baseline;
use crate::server::Server;

const TABLES: &str = "CREATE TABLE users (id int PRIMARY KEY, note text); INSERT INTO users VALUES \
                      (1, 'public'); INSERT INTO t VALUES (0)";
/// Each leaves the table with its former column names in their former order.
const MIGRATIONS: [&str; 2] = [
    "ALTER TABLE users ADD pin text; UPDATE users SET pin = 'secret'; ALTER TABLE users DROP note, \
     RENAME COLUMN pin TO note",
    "CREATE TABLE other LIKE users; INSERT INTO other VALUES (1, 'secret'); DROP TABLE users; \
     RENAME TABLE other TO users",
];

/// The setting that ADD TABLES would store now for `users (id, note)`.
async fn give_list(database: &mut Database, name: &str) -> String {
    let connection = &mut database.connection;
    let server = Server::inspect(connection).await.expect("a server");
    let position = connection.position(&server).await.expect("a position");
    let id = server.table_id(name, "users");
    let (_, definition) = connection.definition(&id).await.expect("a definition");

    let baseline = baseline(&server, &position, &definition);
    json!({ id.to_string(): { "columns": ["id", "note"], "baseline": baseline } }).to_string()
}

/// Inserts `id` into `users` and then into `t`. Returns the events up to the latter's.
async fn events_up_to(database: &mut Database, list: &str, id: u32) -> String {
    let settings = [(OWNER, "token"), (CAPTURED_COLUMNS, list), ("snapshot.mode", "when_needed")];

    // This task fixes the snapshot's position, so the next one continues an interrupted snapshot.
    let mut task = database.start(&settings).await.expect("a task");
    loop {
        let batch = task.poll().await.expect("a batch");
        if !batch.confirm {
            break;
        }
        database.offsets.merge(batch.offsets);
    }
    task.stop().await;
    drop(task);

    database
        .run(&format!("INSERT INTO users VALUES ({id}, 'new'); INSERT INTO t VALUES ({id})"))
        .await;
    let last = format!("c Struct{{id={id}}}");
    run_until(database, &settings, |_, events| events.contains(&last)).await.concat()
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn after_a_lost_log_a_table_with_a_list_stops_until_it_gets_another() {
    for (name, migration) in ["lost_rename", "lost_swap"].into_iter().zip(MIGRATIONS) {
        let mut database = Database::create(name).await;
        database.run(TABLES).await;
        let list = give_list(&mut database, name).await;
        assert!(events_up_to(&mut database, &list, 2).await.contains("note=public"));
        assert_eq!(gaps(&database), [""; 0]);

        database.run(migration).await;
        database.purge_log().await;
        let events = events_up_to(&mut database, &list, 3).await;
        assert!(!events.contains("note="), "{events}");
        assert!(gaps(&database).contains(&"stopped-table users".to_owned()));

        let list = give_list(&mut database, name).await;
        assert!(events_up_to(&mut database, &list, 4).await.contains("id=4,note=new"));
    }
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_task_without_an_offset_searches_the_log_since_the_list_was_given() {
    let mut database = Database::create("unfollowed").await;
    database.run(TABLES).await;
    let list = give_list(&mut database, "unfollowed").await;
    database.run(MIGRATIONS[0]).await;

    let events = events_up_to(&mut database, &list, 2).await;
    assert!(!events.contains("note="), "{events}");
    assert_eq!(gaps(&database), ["stopped-table users"]);
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_table_that_the_snapshot_did_not_see_is_trusted_only_if_it_is_unchanged() {
    for (name, is_migrated) in [("unseen_idle", false), ("unseen_migrated", true)] {
        let mut database = Database::create(name).await;
        database.run(TABLES).await;
        database.read(&[], 2).await.expect("a snapshot");
        database.offsets.set(partition(name).with("database", name).with("table", "users"), None);

        let list = give_list(&mut database, name).await;
        if is_migrated {
            database.run(MIGRATIONS[0]).await;
        }
        let events = events_up_to(&mut database, &list, 2).await;
        assert_eq!(events.contains("note="), !is_migrated, "{events}");
        assert_eq!(gaps(&database).contains(&"stopped-table users".to_owned()), is_migrated);
    }
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_migration_that_is_not_in_the_log_stops_a_table_with_a_list() {
    let mut database = Database::create("unlogged_rename").await;
    database.run(TABLES).await;
    let list = give_list(&mut database, "unlogged_rename").await;
    events_up_to(&mut database, &list, 2).await;

    // The listed names keep their order.
    database
        .run(
            "SET sql_log_bin = 0; ALTER TABLE users ADD pin text AFTER id; UPDATE users SET pin = \
             'secret'; ALTER TABLE users RENAME COLUMN note TO former, RENAME COLUMN pin TO note; \
             SET sql_log_bin = 1; UPDATE users SET former = 'changed'; INSERT INTO t VALUES (3)",
        )
        .await;
    let settings = [(OWNER, "token"), (CAPTURED_COLUMNS, &list), ("snapshot.mode", "when_needed")];
    let is_done = |_: &Database, events: &[String]| events.concat().contains("c Struct{id=3}");
    let events = run_until(&mut database, &settings, is_done).await.concat();

    assert!(!events.contains("secret"), "{events}");
    assert!(gaps(&database).contains(&"stopped-table users".to_owned()));
}
