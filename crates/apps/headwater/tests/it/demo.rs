//! Tests of `headwater demo`, and of the JSON that other `headwater` commands print for the demo's
//! data.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _};
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use headwater_testkit::wait_until;
use serde_json::{Value, json};

use crate::living::Home;

struct Demo {
    home: Home,
    process: Child,
    welcome: String,
}

impl Demo {
    fn start() -> Self {
        let home = Home::new();
        let mut command = home.headwater("demo --listen 0");
        command
            .current_dir(home.path("tmp"))
            .process_group(0)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut process = command.spawn().unwrap();
        let lines = BufReader::new(process.stdout.take().unwrap()).lines().map(Result::unwrap);
        let welcome =
            lines.take_while(|line| !line.starts_with("Ctrl-C")).collect::<Vec<_>>().join("\n");
        let mut demo = Self { home, process, welcome };
        assert!(
            demo.welcome.starts_with("The demo is ready. Open the console at http://"),
            "{}",
            demo.log()
        );
        demo
    }

    /// Reads the demo's standard error to its end, which blocks until the demo and all its child
    /// processes have exited.
    fn log(&mut self) -> String {
        let mut log = String::new();
        self.process.stderr.take().unwrap().read_to_string(&mut log).unwrap();
        log
    }

    /// The first line that a command prints with `--format json`.
    #[track_caller]
    fn json(&self, line: &str) -> Value {
        self.json_of(self.home.headwater(line))
    }

    #[track_caller]
    fn json_of(&self, mut command: Command) -> Value {
        let output = command.args(["--format", "json"]).output().unwrap();
        assert!(output.status.success(), "{command:?}: {output:?}");
        serde_json::from_str(String::from_utf8(output.stdout).unwrap().lines().next().unwrap())
            .unwrap()
    }

    fn records(&self, topic: &str) -> i64 {
        let topics = self.json("topics");
        let found = topics.as_array().unwrap().iter().find(|it| it["topic"] == topic);
        found.map_or(0, |it| it["records"].as_i64().unwrap())
    }

    fn database(&self) -> PathBuf {
        self.welcome.lines().find_map(|line| line.split_once("delays to ")).unwrap().1.into()
    }

    fn signal_group(&self, signal: &str) {
        let _ = headwater_testkit::kill_command()
            .args([signal, "--", &format!("-{}", self.process.id())])
            .output();
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        if matches!(self.process.try_wait(), Ok(None)) {
            self.signal_group("-KILL");
            let _ = self.process.wait();
        }
    }
}

#[test]
fn all_parts_work_together_and_ctrl_c_leaves_nothing() {
    let mut demo = Demo::start();
    assert_eq!(demo.json("groups --group billing")[0]["partitions"].as_array().unwrap().len(), 3);
    let flights = demo.records("flights");
    assert!(flights >= 1_196, "{flights}");
    assert_eq!(demo.json("schemas show flights-value")["schemaType"], "AVRO");
    let flight = demo.json("consume --topic flights -n 1");
    assert!(flight["key"].is_string() && flight["value"]["dep_delay"].is_i64(), "{flight}");

    let mut query = demo.home.headwater("sql -e");
    query.arg(
        "SELECT worst_delay FROM delays WHERE carrier = 'MQ' AND worst_delay = 853 EMIT CHANGES \
         LIMIT 1",
    );
    assert_eq!(demo.json_of(query), json!({ "WORST_DELAY": 853 }));

    let mut query = demo.home.headwater("sql -e");
    query.arg("SELECT COUNT(*) AS n, SUM(cancelled) >= 4 AS has_backlog FROM airports");
    assert_eq!(demo.json_of(query), json!({ "N": 3, "HAS_BACKLOG": true }));

    assert_eq!(demo.json("connectors status delays-to-sqlite")["tasks"][0]["state"], "RUNNING");
    assert!(fs::read(demo.database()).unwrap().starts_with(b"SQLite format 3"));
    assert!(demo.json("groups --group billing")[0]["lag"].as_i64().unwrap() > 0);

    assert_eq!(demo.records("cancellations-dlt"), 4);
    let (code, said) = demo.home.run("redrive cancellations-dlt --execute");
    assert!(code == 0 && said.contains("Sent 4 letters to cancellations."), "{said}");
    wait_until("a redriven flight is rebooked", || {
        demo.home.run("consume rebookings").1.contains("B6125")
    });
    wait_until("more flights arrive", || demo.records("flights") > flights);

    demo.signal_group("-INT");
    assert!(demo.process.wait().unwrap().success());
    let log = demo.log();
    assert!(!log.contains("ERROR"), "{log}");
    let names = |directory| {
        fs::read_dir(demo.home.path(directory)).unwrap().map(|it| it.unwrap().file_name())
    };
    assert_eq!(names("tmp").chain(names("run")).collect::<Vec<_>>(), [""; 0]);
    assert_eq!(names("").filter(|name| name != "tmp" && name != "run").count(), 0);
}

#[test]
fn short_commands_print_json() {
    let demo = Demo::start();
    assert_eq!(demo.json("topics create t:2"), json!([{ "topic": "t", "error": null }]));
    let partition =
        json!({ "topic": "t", "partition": 1, "leader": 1, "replicas": [1], "isr": [1] });
    assert_eq!(demo.json("topics describe t")[1], partition);

    fs::write(demo.home.path("input"), b"k\"=caf\xe9\n").unwrap();
    let mut produce = demo.home.headwater("produce -t t --key-separator =");
    produce.stdin(fs::File::open(demo.home.path("input")).unwrap());
    assert_eq!(demo.json_of(produce), json!({ "topic": "t", "records": 1 }));
    let record = demo.json("consume t");
    assert_eq!(
        [&record["key"], &record["valueBase64"], &record["offset"]],
        [&json!("k\""), &json!("Y2Fm6Q=="), &json!(0)]
    );

    let file = demo.home.path("int.avsc");
    fs::write(&file, "\"int\"").unwrap();
    let (code, verdict) =
        demo.home.run(&format!("schemas --format json check flights-value {}", file.display()));
    let verdict: Value = serde_json::from_str(&verdict).unwrap();
    assert!(
        code == 1 && verdict["accepted"] == false && verdict["problems"][0].is_string(),
        "{verdict}"
    );
    assert_eq!(demo.json(&format!("schemas register t-value {}", file.display()))["version"], 1);
    assert_eq!(
        demo.json("connectors pause delays-to-sqlite"),
        json!({ "name": "delays-to-sqlite", "result": "paused" })
    );
    assert_eq!(demo.json("why denied")[0]["denials"], json!([]));

    let address = demo.json("list")[0]["listeners"][0].as_str().unwrap().to_owned();
    assert_eq!(demo.json(&format!("stop --bootstrap-server {address}"))[0]["dataDeleted"], true);
}
