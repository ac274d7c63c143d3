//! `kafka-server-start` and `kafka-server-stop`, called by these names through links.

use std::fs;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use headwater_testkit::wait_until;

use crate::node::TestDir;

/// Builds a command that runs the Kafka-style script `bin/NAME` in the test directory, with its own
/// run and log directories.
fn script(folder: &Path, name: &str) -> Command {
    let mut command = Command::new(folder.join("bin").join(name));
    command
        .env("HEADWATER_RUN_DIR", folder.join("run"))
        .env("LOG_DIR", folder.join("logs"))
        .env_remove("HEADWATER_LOG")
        .stdin(Stdio::null());
    command
}

fn run(folder: &Path, name: &str, arguments: &[&str]) -> Output {
    script(folder, name).args(arguments).output().unwrap()
}

fn said(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Creates a test directory with the installed Kafka tool links, a `server.properties` and
/// formatted storage. Also returns that file's path.
fn prepared() -> (TestDir, String) {
    let folder = TestDir::new();
    let root = folder.path().to_path_buf();
    let installed = Command::new(env!("CARGO_BIN_EXE_headwater"))
        .args(["tools", "install"])
        .arg(root.join("bin"))
        .status()
        .unwrap();
    assert!(installed.success());
    let file = root.join("server.properties");
    let text = format!(
        "process.roles=broker,controller\nnode.id=7\ncontroller.listener.names=CONTROLLER\n\
         listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\n\
         controller.quorum.bootstrap.servers=127.0.0.1:0\nlog.dirs={}\n",
        root.join("data").display()
    );
    fs::write(&file, text).unwrap();
    let file = file.display().to_string();
    let arguments = ["format", "-c", &file, "-t", "MkU3OEVBNTcwNTJENDM2Qg", "--standalone"];
    let formatted = run(&root, "kafka-storage.sh", &arguments);
    assert!(formatted.status.success(), "{formatted:?}");
    (folder, file)
}

#[test]
fn a_daemon_is_found_and_stopped_cleanly() {
    let (folder, file) = prepared();
    let root = folder.path();
    assert_eq!(run(root, "kafka-server-stop", &[]).status.code(), Some(1), "nothing runs yet");

    let log = root.join("logs/kafkaServer.out");
    let logged = |text: &str| fs::read_to_string(&log).is_ok_and(|log| log.contains(text));
    let overrides = ["--override", "headwater.metrics.listener=127.0.0.1:0"];
    let started =
        run(root, "kafka-server-start.sh", &["-daemon", &file, overrides[0], overrides[1]]);
    assert!(started.status.success(), "{started:?}");
    wait_until("it starts", || logged("Kafka Server started"));

    let is_daemon = |line: &String| line.contains(&file);
    let lines = fs::read_dir("/proc").unwrap().flatten().map(|it| it.path().join("cmdline"));
    let line = lines.flat_map(fs::read_to_string).find(is_daemon).expect("its process");
    assert!(
        !line.contains(overrides[1]) && !logged(":9404"),
        "they hold and are not shown: {line}"
    );

    let other = run(root, "kafka-server-stop.sh", &["--node-id=8"]);
    assert_eq!((other.status.code(), said(&other).as_str()), (Some(0), ""));
    let other = run(root, "kafka-server-stop", &["--process-role=broker"]);
    assert_eq!((other.status.code(), said(&other).as_str()), (Some(0), ""));
    assert!(!logged("stopping"), "the others' signals are not for it");

    let stopped = run(root, "kafka-server-stop", &["--node-id=7", "--process-role=broker"]);
    assert!(stopped.status.success());
    assert!(
        said(&stopped).starts_with("When both node-id and process-role are provided"),
        "{stopped:?}"
    );
    wait_until("it stops", || fs::read_dir(root.join("run")).unwrap().next().is_none());
    assert!(logged("stopped") && root.join("data/.kafka_cleanshutdown").exists());
    assert_eq!(said(&run(root, "kafka-server-stop", &[])), "No kafka server to stop\n");
}

#[test]
fn invalid_arguments_start_no_node() {
    let (folder, file) = prepared();
    let root = folder.path();

    let usage = run(root, "kafka-server-start", &[]);
    assert_eq!(usage.status.code(), Some(1));
    let name = root.join("bin/kafka-server-start");
    assert_eq!(
        said(&usage),
        format!(
            "USAGE: {} [-daemon] server.properties [--override property=value]*\n",
            name.display()
        )
    );

    let version = run(root, "kafka-server-start", &["--version"]);
    assert_eq!((version.status.code(), said(&version).as_str()), (Some(0), "4.4.0\n"));

    let cases: [(&[&str], &str); 5] = [
        (
            &["--help"],
            "USAGE: java [options] kafka.Kafka server.properties [--override property=value]*",
        ),
        (
            &["/nowhere"],
            "Exiting Kafka due to fatal exception: java.nio.file.NoSuchFileException: /nowhere",
        ),
        (&[&file, "more"], "Found non argument parameters: more"),
        (
            &[&file, "--no-such"],
            "Exiting Kafka due to fatal exception: joptsimple.UnrecognizedOptionException: no-such \
             is not a recognized option",
        ),
        (
            &["-daemon", "/nowhere"],
            "Exiting Kafka due to fatal exception: java.nio.file.NoSuchFileException: /nowhere",
        ),
    ];
    for (arguments, expected) in cases {
        let output = run(root, "kafka-server-start", arguments);
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(1), "{arguments:?}");
        assert_eq!(error.lines().next(), Some(expected), "{arguments:?}");
    }
    assert!(!root.join("run").exists());
}
