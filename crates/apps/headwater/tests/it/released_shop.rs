//! Upgrade tests: the archive `shop`, which has every kind of object of SQL, and plain connectors on
//! their default settings.
//!
//! No database runs. The views and the plain sink were paused before the last changes, and the CSV
//! files have PostgreSQL's results after them.

use std::process::Command;

use headwater_testkit::wait_until;
use rusqlite::{Connection, OpenFlags};

use crate::membership::User;
use crate::released::{KEEP_OFFSETS, in_namespace};
use crate::released_input::user_with;
use crate::released_reports::wait_for_output;

const CONNECT_FILES: &str = "node.services/connect-files";

/// Unpacks the archive at `/mnt`, where the metadata of its Iceberg table expects it.
fn unpack() -> User {
    let user = user_with("282f09e/shop");
    let mount = Command::new("mount").arg("--bind").arg(user.folder.path()).arg("/mnt").status();
    assert!(mount.unwrap().success());
    user
}

fn read(user: &User, file: &str) -> String {
    std::fs::read_to_string(user.folder.path().join(file)).unwrap()
}

/// The only value of a query of a sink's SQLite file.
fn select(user: &User, file: &str, query: &str) -> rusqlite::Result<String> {
    let path = user.folder.path().join(CONNECT_FILES).join(file);
    let database = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
    database.query_row(query, [], |row| row.get(0))
}

fn sql_continues(user: &User) {
    wait_for_output(user, "SELECT SUM(total) FROM revenue", "97.50");
    wait_for_output(user, "SELECT name FROM former_customers", "former");
    wait_for_output(user, "RESUME ALL", "");

    let query = "SELECT name, total FROM revenue ORDER BY total DESC LIMIT 9";
    wait_for_output(user, query, &read(user, "revenue.csv"));
    wait_for_output(user, &format!("EXPLAIN {query}"), "the index BY_TOTAL");
    wait_for_output(user, r#"SELECT * FROM "PaidOrders" ORDER BY id"#, &read(user, "paid.csv"));

    // The stored clicks took 2 and 3 ms.
    wait_for_output(user, "INSERT INTO clicks VALUES ('home', 6)", "");
    wait_for_output(user, "SELECT page, n, mean FROM pages", "home,3,3");
}

fn connectors_continue(user: &User) {
    let names = "SELECT group_concat(name, ' ') FROM (SELECT name FROM revenue ORDER BY name)";
    wait_until("the sink has the new group", || {
        select(user, "report.db", names).is_ok_and(|names| names == "Ann ann bob cy")
    });
    user.until("connectors verify report", "No differences");
    user.until("connectors verify lake", "No differences");

    // This sink only inserts, so it would repeat a row if it had lost its offsets.
    user.ok("connectors resume copy");
    let ids = "SELECT group_concat(id, ' ') FROM plain_public_customers";
    wait_until("the plain sink has each row once", || {
        select(user, "copy.db", ids).is_ok_and(|ids| ids == "1 2 3 4")
    });

    let lines = format!("{CONNECT_FILES}/lines.txt");
    std::fs::write(user.folder.path().join(&lines), read(user, &lines) + "three\n").unwrap();
    let records = user.until("consume lines", "three");
    assert_eq!(records.lines().filter(|line| line.contains("payload")).count(), 3, "{records}");
}

fn continues(user: &User) {
    user.ok(&format!(
        "start --background --data /mnt/node --listen HOST:9092 --services HOST:9021 --override \
         {KEEP_OFFSETS} --override log.retention.ms=-1"
    ));
    sql_continues(user);
    connectors_continue(user);
}

#[test]
#[ignore = "needs user namespaces"]
fn the_shop_continues() {
    in_namespace("released_shop::the_shop_continues", || continues(&unpack()));
}

#[test]
#[ignore = "needs user namespaces"]
fn the_shop_continues_from_its_changelogs() {
    in_namespace("released_shop::the_shop_continues_from_its_changelogs", || {
        let user = unpack();
        std::fs::remove_dir_all("/mnt/node.services/headwater-state").unwrap();
        continues(&user);
    });
}
