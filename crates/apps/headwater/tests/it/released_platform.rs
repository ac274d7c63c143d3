//! Upgrade tests: checks that the services resume from the state that an earlier release stored
//! (`tests/released/*/platform.tar.zst`).

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use headwater_testkit::wait_until;
use rusqlite::{Connection, OpenFlags};

use crate::living::Home;
use crate::released::{KEEP_OFFSETS, compare, in_namespace, unpack};

/// The changelogs of windows have their own retention time, which the archived records exceed.
const RESTORE: &str = "restore backup --execute --allow-expired";
/// How long the services may take to catch up on a busy machine, including the session timeouts of
/// killed group members.
pub const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(240);
const RELEASES: [&str; 5] = ["ec0ba18", "e435415", "b3ce84b", "2863c89", "282f09e"];
const CONNECT_FILES: &str = "platform/node.services/connect-files";
const BROKER: &str = "127.0.0.1:9092";

/// The unpacked data of an earlier release. Its sink connector's settings contain a fixed registry
/// port, so the node must run in its own network namespace.
struct Platform(Home);

fn archive(release: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/released/{release}/platform.tar.zst"))
}

/// Runs the body of the named test for each release, in a network namespace.
fn for_each_release(test: &str, body: impl Fn(&str)) {
    in_namespace(&format!("released_platform::{test}"), || {
        for release in RELEASES {
            eprintln!("release {release}");
            body(release);
        }
    });
}

impl Platform {
    fn unpack(release: &str) -> Self {
        let home = Home::new();
        unpack(&archive(release), &home.path(""));
        Self(home)
    }

    fn start(&self, services: &str) {
        let retention = format!("--override log.retention.ms=-1 --override {KEEP_OFFSETS}");
        self.run(&format!(
            "start --background --data node --listen {BROKER} --services {services} {retention}"
        ));
    }

    /// The standard output of a command that must succeed.
    #[track_caller]
    fn run(&self, line: &str) -> String {
        let output = self.0.headwater(line).current_dir(self.0.path("platform")).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Appends sales 301 to 500 to the source connector's file. The earlier release has already
    /// read the first 300.
    fn append_sales(&self) {
        let sale = |n| {
            format!("{{\"city\":\"c{}\",\"amount\":{n},\"at\":{}000}}\n", n % 3, 1_700_000_000 + n)
        };
        let path = self.0.path(CONNECT_FILES).join("incoming/sales.jsonl");
        let mut file = File::options().append(true).open(path).unwrap();
        file.write_all((301..=500).map(sale).collect::<String>().as_bytes()).unwrap();
    }

    /// Produces and redrives dead letters 6 and 7. The earlier release has already redriven 1 to 5.
    fn redrive_new_dead_letters(&self) {
        let headers = "__connect.errors.topic:jobs,__connect.errors.partition:0";
        std::fs::write(self.0.path("letters"), format!("{headers}\t6\n{headers}\t7\n")).unwrap();
        let mut producer = self.0.headwater(
            "kafka-console-producer --topic jobs-dlt --reader-property parse.headers=true",
        );
        producer
            .args(["--bootstrap-server", BROKER])
            .stdin(File::open(self.0.path("letters")).unwrap());
        assert!(producer.status().unwrap().success());
        self.run("redrive jobs-dlt --execute");
        // Wait for the commit marker: it is written after the commit returns, and `consume` stops
        // at the last stable offset.
        wait_until("the marker is written", || {
            self.run("consume jobs").lines().any(|job| job == "7")
        });
    }

    /// Reads the rows that the JDBC sink has written to the SQLite database `totals.db`.
    fn totals(&self) -> rusqlite::Result<String> {
        let path = self.0.path(CONNECT_FILES).join("totals.db");
        let database = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
        let mut query = database.prepare(
            "SELECT city || '|' || n || '|' || total || '|' || mean FROM totals ORDER BY city",
        )?;
        query.query_map([], |row| Ok(row.get::<_, String>(0)? + "\n"))?.collect()
    }

    /// Runs a pull query on the windowed table `minutes`, and returns its sorted CSV output or its
    /// error message.
    fn windows(&self) -> String {
        let output =
            self.0.headwater("sql --format csv -e").arg("SELECT * FROM minutes").output().unwrap();
        let text = if output.status.success() { output.stdout } else { output.stderr };
        sorted(&String::from_utf8(text).unwrap()).join("\n") + "\n"
    }

    fn schemas(&self) -> String {
        (1..=3).map(|id| self.run(&format!("schemas show --id {id}"))).collect()
    }
}

fn sorted(text: &str) -> Vec<&str> {
    let mut lines: Vec<_> = text.lines().collect();
    lines.sort_unstable();
    lines
}

/// Calls `read` until the counts in column `column` of its output add up to the test's 500 sales
/// records, and returns that output.
fn when_complete(column: usize, read: impl Fn() -> String) -> String {
    let start = Instant::now();
    loop {
        let table = read();
        let counts =
            table.lines().filter_map(|row| row.split(['|', ',']).nth(column)?.parse::<u64>().ok());
        if counts.sum::<u64>() >= 500 {
            return table;
        }
        assert!(start.elapsed() < CATCH_UP_TIMEOUT, "sales are missing from:\n{table}");
        std::thread::sleep(Duration::from_millis(250));
    }
}

#[test]
#[ignore = "needs user namespaces"]
fn the_services_continue_from_the_state_of_a_release() {
    for_each_release("the_services_continue_from_the_state_of_a_release", |release| {
        let platform = Platform::unpack(release);
        platform.start("127.0.0.1:9021");
        platform.append_sales();
        platform.redrive_new_dead_letters();
        let mut found =
            when_complete(1, || platform.totals().unwrap_or_else(|error| error.to_string()));
        found += &when_complete(3, || platform.windows());
        found += &format!("{}\n", platform.run("consume sales").lines().count());
        found += &(Vec::from_iter(platform.run("consume jobs").lines()).join(" ") + "\n");
        // Consume the four remaining jobs; the share group has already acknowledged jobs 1 to 3.
        let options = "--topic jobs --group workers --max-messages 4 --timeout-ms 120000";
        let jobs = platform
            .run(&format!("kafka-console-share-consumer --bootstrap-server {BROKER} {options}"));
        found += &(sorted(&jobs).join(" ") + "\n");
        found += &platform.schemas();
        platform.run("stop --all");
        compare(&archive(release), &found);
    });
}

#[test]
#[ignore = "needs user namespaces"]
fn the_services_continue_from_the_backup_of_a_release() {
    for_each_release("the_services_continue_from_the_backup_of_a_release", |release| {
        let platform = Platform::unpack(release);
        for lost in ["platform/node", "platform/node.services/headwater-state"] {
            std::fs::remove_dir_all(platform.0.path(lost)).unwrap();
        }
        platform.start("off");
        platform.run(RESTORE);
        platform.run("stop --all");
        platform.start("127.0.0.1:9021");
        platform.append_sales();
        let mut tables =
            when_complete(1, || platform.totals().unwrap_or_else(|error| error.to_string()));
        tables += &when_complete(3, || platform.windows());
        let schemas = platform.schemas();
        platform.run("stop --all");
        let expected =
            std::fs::read_to_string(archive(release).with_file_name("platform.expected")).unwrap();
        assert!(expected.starts_with(&tables), "{tables}");
        assert_eq!(schemas, expected.split_once("\n4 5 6 7\n").unwrap().1);
    });
}

#[test]
#[ignore = "needs user namespaces"]
fn the_backup_of_a_release_is_continued() {
    for_each_release("the_backup_of_a_release_is_continued", |release| {
        let platform = Platform::unpack(release);
        platform.start("off");
        platform.redrive_new_dead_letters();
        let contents = || {
            ["sales", "jobs"]
                .map(|topic| sorted(&platform.run(&format!("consume {topic}"))).join("\n"))
        };
        let original = contents();
        platform.run("backup backup");
        platform.run("stop --all");
        std::fs::remove_dir_all(platform.0.path("platform/node")).unwrap();
        platform.start("off");
        platform.run(RESTORE);
        platform.run("redrive jobs-dlt --execute");
        let restored = contents();
        platform.run("stop --all");
        assert_eq!(restored, original);
    });
}
