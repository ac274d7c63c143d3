//! Tests running the hosted services both as a node's child process and as a standalone command.
//!
//! The service `crashes`, which these tests call, exists only in debug builds and only with
//! `HEADWATER_TEST_CRASHES`.

use std::fs;
use std::io::{BufRead as _, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use headwater_testkit::wait_until;
use headwater_tls::{Authorities, ClientTerms, Connector, Protocols};

use crate::client::{Client, batch};
use crate::living::{Home, signal};

const DATA: &str = ".local/share/headwater";

/// A test home directory whose nodes are stopped on drop.
struct User(Home);

impl User {
    fn new() -> Self {
        Self(Home::new())
    }

    fn command(&self, line: &str) -> Command {
        let mut command = self.0.headwater(line);
        command.env("HEADWATER_TEST_CRASHES", "1").current_dir(self.0.path(""));
        command
    }

    /// Runs a `headwater` command line, asserts that it exits with `code`, and returns its standard
    /// output followed by its standard error.
    #[track_caller]
    fn run(&self, code: i32, line: &str) -> String {
        let output = self.command(line).output().unwrap();
        let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "{line}: {said}");
        said
    }

    /// Starts a node with services on free ports, and returns their URL.
    fn start(&self, more: &str) -> String {
        url_in(&self.run(0, &format!("start --background --listen 0 --services {more}")))
    }

    /// Reads a property from the `.pid` file of the test's only running node.
    fn fact(&self, key: &str) -> String {
        let files = fs::read_dir(self.0.path("run")).unwrap().map(|entry| entry.unwrap().path());
        let file =
            files.into_iter().find(|path| path.extension().is_some_and(|it| it == "pid")).unwrap();
        headwater_base::properties::parse(&fs::read_to_string(file).unwrap())
            .unwrap()
            .remove(key)
            .unwrap()
    }

    /// Waits until the child process that runs the platform services has a process id other than
    /// `old`, and returns the new id.
    fn child_after(&self, old: u32) -> u32 {
        let new = std::cell::Cell::new(old);
        wait_until("the services have a new process", || {
            new.set(self.fact("services.pid").parse().unwrap_or(old));
            new.get() != old
        });
        new.get()
    }

    fn broker(&self) -> String {
        self.fact("listeners").split(',').next().unwrap().split_once("://").unwrap().1.to_owned()
    }
}

impl Drop for User {
    fn drop(&mut self) {
        let _ = self.command("stop --all").output();
    }
}

fn url_in(banner: &str) -> String {
    let line = banner.lines().find_map(|line| line.strip_prefix("  console "));
    line.unwrap_or_else(|| panic!("no services in {banner}")).trim().to_owned()
}

/// Sends an HTTP request and returns the whole response; empty if the server process exited without
/// responding.
fn exchange(mut stream: impl Read + Write, line: &str, header: &str) -> String {
    let request =
        format!("{line} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{header}\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut response = Vec::new();
    let _ = stream.read_to_end(&mut response);
    String::from_utf8(response).unwrap()
}

fn connect(url: &str) -> TcpStream {
    let stream = TcpStream::connect(url.split_once("://").unwrap().1).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    stream
}

pub fn http(url: &str, line: &str) -> String {
    exchange(connect(url), line, "")
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    assert!(parts.iter().all(|part| text.contains(part)), "expected {parts:?} in {text}");
}

fn has_ended(pid: u32) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat")).map_or(true, |stat| stat.contains(") Z "))
}

/// Stops a loop on another thread, also when an assertion fails.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[test]
fn a_kill_a_panic_and_a_stack_overflow_in_the_child_leave_a_producer_undisturbed() {
    let user = User::new();
    let url = user.start("--topic t");

    let is_done = AtomicBool::new(false);
    let sent = AtomicUsize::new(0);
    // Produce on a single connection without retries, so that the test fails if a crash of the
    // services process affects the broker.
    let mut client = Client::connect(user.broker().parse().unwrap());
    std::thread::scope(|scope| {
        let _stop = StopOnDrop(&is_done);
        scope.spawn(|| {
            while !is_done.load(Ordering::Relaxed) {
                assert_eq!(client.produce_one("t", batch(&["a record"])).error_code, 0);
                sent.fetch_add(1, Ordering::Relaxed);
                std::thread::sleep(Duration::from_millis(5));
            }
        });

        let mut child = user.child_after(0);
        assert_has(&http(&url, "POST /crashes/panic"), &["500 Internal Server Error"]);
        assert_eq!(user.child_after(0), child, "a panic in a handler ends only its request");

        for crash in ["kill", "/crashes/client-panic", "/crashes/overflow"] {
            match crash {
                "kill" => signal("-KILL", child),
                path => assert_eq!(http(&url, &format!("POST {path}")), ""),
            }
            child = user.child_after(child);
            assert_has(&http(&url, "POST /crashes/use"), &["200 OK", "ANONYMOUS 1 "]);
            let before = sent.load(Ordering::Relaxed);
            wait_until("the producer goes on", || sent.load(Ordering::Relaxed) > before);
        }
    });

    assert_eq!(client.read_all("t", 0).len(), sent.into_inner());
    let log = user.run(0, "logs");
    assert_has(&log, &["a planted bug", "SIGKILL", "overflowed its stack", "backoff_ms="]);
    assert_eq!(log.matches("Kafka Server started").count(), 1, "{log}");
}

#[test]
fn the_child_is_part_of_its_node_and_never_outlives_it() {
    let user = User::new();
    let url = user.start("");
    let child = user.child_after(0);
    assert_has(&http(&url, "GET /health"), &["200 OK"]);
    let list = user.run(0, "list");
    assert!(list.lines().count() == 2 && list.contains(&url), "{list}");
    assert_has(&user.run(0, "list --format json"), &[&url, &child.to_string()]);
    assert_has(
        &user.run(0, "status --interval-s 0.1"),
        &[&format!("services  {url}   process {child}")],
    );
    user.run(0, "stop");
    assert!(has_ended(child));
    let log = user.run(0, "logs");
    assert!(
        log.find("services stopped").unwrap() < log.find("headwater::launch: stopped").unwrap(),
        "{log}"
    );

    // An unresponsive services process must be killed, both when the node stops and when the node
    // is killed.
    for node_signal in ["-TERM", "-KILL"] {
        let url = user.start("--override headwater.services.shutdown.timeout.ms=0");
        let node = user.fact("pid").parse().unwrap();
        let child = user.child_after(0);
        assert_has(&http(&url, "GET /health"), &["200 OK"]);
        signal("-STOP", child);
        signal(node_signal, node);
        wait_until("both processes end", || has_ended(child) && has_ended(node));
    }
}

#[test]
fn a_plain_start_runs_services_and_only_a_default_port_gives_way() {
    let user = User::new();
    let free_port = || headwater_testkit::unused_address().port();
    let start =
        |more: &str| user.run(0, &format!("start --background --listen {} {more}", free_port()));
    let first = url_in(&start("--data one"));
    let second = url_in(&start("--data two"));
    assert_ne!(first, second);
    assert_has(&http(&second, "GET /services"), &["200 OK", r#""path":"/crashes""#]);
    assert_has(&http(&second, "GET /"), &["200 OK", "text/html", "frame-ancestors 'none'"]);
    assert_has(&user.run(0, &format!("schemas --url {second}")), &["There are no subjects."]);
    assert!(!start("--data three --services off").contains("  console"));
    let taken =
        format!("start --data four --listen 0 --services {}", first.trim_start_matches("http://"));
    assert_has(&user.run(1, &taken), &["The services cannot listen on 127.0.0.1:"]);
    assert_has(
        &user.run(1, "start --data five --listen 0 --services 0.0.0.0:0"),
        &["--allow-public"],
    );
    assert!(!user.0.path("five").exists());
}

#[test]
fn every_node_of_a_cluster_runs_the_services() {
    let user = User::new();
    let url = url_in(&user.run(0, "start --cluster 2 --background --listen 0 --services"));
    assert_has(&http(&url, "POST /crashes/use"), &["200 OK", "node-1.services"]);
    assert_eq!(user.run(0, "list").matches("http://").count(), 2);
}

#[test]
fn reset_deletes_the_services_state_and_no_file_of_the_user() {
    let user = User::new();
    let url = user.start("");
    let beside = user.0.path(&format!("{DATA}.services"));
    assert!(!beside.exists(), "an unused service writes nothing");
    let response = http(&url, "POST /crashes/use");
    let state = Path::new(response.rsplit(' ').next().unwrap());
    assert!(state.is_dir() && state.starts_with(beside.canonicalize().unwrap()), "{response}");
    fs::write(beside.join("notes.txt"), "mine").unwrap();
    user.run(0, "reset --yes");
    let left: Vec<_> =
        fs::read_dir(&beside).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    assert_eq!(left, ["notes.txt"]);
}

#[test]
fn run_names_the_services_only_when_asked_and_leaves_nothing() {
    let user = User::new();
    assert!(!user.run(0, "run -- env").contains("CRASHES_URL"));
    assert_has(
        &user.run(0, "run --cluster 2 --services -- env"),
        &["CRASHES_URL=http://127.0.0.1:"],
    );
    let mut command = user.command("run --services -- sh -c");
    let command =
        command.arg("echo $CRASHES_URL; read end").stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut run = command.spawn().unwrap();
    let mut output = BufReader::new(run.stdout.take().unwrap()).lines();
    let url = output.next().unwrap().unwrap();
    assert_has(&http(url.strip_suffix("/crashes").unwrap(), "POST /crashes/use"), &["200 OK"]);
    run.stdin.take().unwrap().write_all(b"\n").unwrap();
    assert!(run.wait().unwrap().success() && output.next().is_none());
    assert_eq!(fs::read_dir(user.0.path("tmp")).unwrap().count(), 0);
}

#[test]
fn secure_gives_the_services_https_and_a_principal_also_in_an_existing_directory() {
    let user = User::new();
    user.run(0, "start --background --listen 0 --secure --topic t");
    let add_user = "--alter --entity-type users --entity-name eve --add-config \
                    SCRAM-SHA-256=[password=secret]";
    user.run(0, &format!("kafka-configs --bootstrap-server {} {add_user}", user.broker()));
    user.run(0, "stop");
    let url = user.start("--override super.users=User:admin");
    let terms = ClientTerms {
        authorities: Authorities::pem(&fs::read(user.0.path(DATA).join("authority.pem")).unwrap())
            .unwrap(),
        identity: None,
        protocols: Protocols::new(&[], &[]).unwrap(),
        checks_names: true,
    };
    let https = |url: &str, line: &str, header: &str| {
        assert!(url.starts_with("https://"), "{url}");
        exchange(
            Connector::connect_blocking(&terms, "127.0.0.1", connect(url)).unwrap(),
            line,
            header,
        )
    };
    let eve = "Authorization: Basic ZXZlOnNlY3JldA==\r\n";
    let wrong = "Authorization: Basic ZXZlOndyb25n\r\n";
    assert_has(&https(&url, "POST /crashes/use", ""), &["401 Unauthorized"]);
    // Eve has no ACL, but the service sees the topic because it uses the services' own principal.
    assert_has(&https(&url, "POST /crashes/use", eve), &["200 OK", "eve 1 "]);
    // Change the case of `Basic` to force a new authentication. The SASL mechanism that succeeded
    // before is tried first, so the broker must still count only one failed attempt each for PLAIN
    // and SCRAM-SHA-512.
    assert_has(&https(&url, "GET /services", &eve.replace("Basic", "basic")), &["200 OK"]);
    let denied = user.run(0, "why denied");
    assert_eq!(denied.matches("  once,").count(), 2, "{denied}");
    assert_has(&https(&url, "POST /crashes/use", wrong), &["401 Unauthorized"]);
    let command_line = fs::read(format!("/proc/{}/cmdline", user.child_after(0))).unwrap();
    assert_eq!(command_line, b"headwater\0services\0--of-node\0--log=info\0--log-format=text\0");

    // Run separately, `headwater services` finds the node's security settings, and serves a single
    // named service at the root path.
    let mut command =
        user.command(&format!("services crashes --bootstrap-server {} --listen 0", user.broker()));
    let mut alone = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let ready = BufReader::new(alone.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    let response = https(ready.rsplit(' ').next().unwrap(), "POST /use", eve);
    signal("-TERM", alone.id());
    assert!(alone.wait().unwrap().success());
    assert_has(&response, &["200 OK", "eve 1 "]);
}

#[test]
fn the_command_ignores_a_hangup_under_nohup() {
    let user = User::new();
    let mut command = Command::new("nohup");
    command.arg(env!("CARGO_BIN_EXE_headwater")).current_dir(user.0.path(""));
    user.start("");
    command.args(["services", "--listen", "0", "--bootstrap-server", &user.broker()]);
    let mut alone =
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    BufReader::new(alone.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    let status = fs::read_to_string(format!("/proc/{}/status", alone.id())).unwrap();
    signal("-TERM", alone.id());
    assert!(alone.wait().unwrap().success());
    let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:")).unwrap();
    assert_eq!(u64::from_str_radix(ignored.trim(), 16).unwrap() & 1, 1, "SIGHUP is still ignored");
}

#[test]
fn a_server_runs_services_only_if_its_configuration_has_their_listener() {
    let user = User::new();
    let mut texts = headwater_base::config::node::start_properties(
        "127.0.0.1:0",
        user.0.path(DATA).to_str().unwrap(),
    );
    texts.insert("headwater.metrics.listener".to_owned(), "off".to_owned());
    texts.insert("headwater.services.max.conections".to_owned(), "1".to_owned());
    let file = headwater_base::properties::write(
        texts.iter().map(|(key, text)| (key.as_str(), text.as_str())),
    );
    fs::write(user.0.path("server.properties"), file).unwrap();

    user.run(0, "start --background --listen 0");
    user.run(0, "stop");

    for (more, has_services) in
        [("", false), ("--override headwater.services.listener=127.0.0.1:0", true)]
    {
        let mut command = user.command(&format!(
            "--log warn server --config server.properties --port-file port {more}"
        ));
        let server = command.stderr(Stdio::piped()).spawn().unwrap();
        wait_until("the node is ready", || user.0.path("port").exists());
        let url = user.fact("services");
        assert_eq!(!url.is_empty() && http(&url, "GET /health").contains("200 OK"), has_services);

        user.run(0, "stop");
        let log = String::from_utf8(server.wait_with_output().unwrap().stderr).unwrap();
        assert_eq!(log.matches("max.conections").count(), 1, "{log}");
        assert_has(&log, &["is not a setting of the services"]);
    }
}
