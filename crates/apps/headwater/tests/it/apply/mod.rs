//! `headwater apply`, `start --apply` and the deletion protection, against running nodes.
//! `conformance/scenarios/apply` has generated definitions, Apache Kafka and PostgreSQL.

mod first_start;
mod protection;
#[cfg(feature = "services")]
mod scale;
#[cfg(feature = "services")]
mod services;
#[cfg(feature = "services")]
mod sql;
mod topics_and_users;

use std::fs;
use std::io::Write as _;
use std::process::Stdio;

use headwater_testkit::wait_until;

use crate::living::Home;

const MATCHES: &str = "The cluster matches the files.";

/// A home directory with at most one cluster, which stops on drop.
struct Site(Home);

impl Site {
    fn new() -> Site {
        Site(Home::new())
    }

    fn start(options: &str) -> Site {
        let site = Site::new();
        site.ok(&start(options));
        site
    }

    fn write(&self, path: &str, text: impl AsRef<[u8]>) {
        let path = self.0.path(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.0.path(path)).unwrap()
    }

    /// Runs a command, and returns its exit code and the output of both streams.
    fn run(&self, line: &str, input: &str) -> (i32, String) {
        let mut command = self.0.headwater(line);
        command.current_dir(self.0.path("")).stdin(Stdio::piped());
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();

        let output = child.wait_with_output().unwrap();
        (
            output.status.code().unwrap(),
            String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
        )
    }

    /// Runs a command that must exit with this code, and print each of `parts`.
    #[track_caller]
    fn expect(&self, line: &str, code: i32, parts: &[&str]) -> String {
        let (ended, text) = self.run(line, "");
        assert!(
            ended == code && parts.iter().all(|it| text.contains(it)),
            "{line}: {ended}\n{text}"
        );
        text
    }

    #[track_caller]
    fn ok(&self, line: &str) -> String {
        self.expect(line, 0, &[])
    }

    #[track_caller]
    fn feed(&self, line: &str, input: &str) -> String {
        let (code, text) = self.run(line, input);
        assert_eq!(code, 0, "{line} with {input}: {text}");
        text
    }

    /// Waits until a command prints `part`, as a broker does a moment after a change.
    fn await_output(&self, line: &str, part: &str) {
        wait_until(&format!("`{line}` prints {part}"), || self.run(line, "").1.contains(part));
    }

    /// Exports the cluster into a new directory, and checks that those files plan nothing.
    #[track_caller]
    fn export(&self, directory: &str) -> String {
        let text = self.ok(&format!("apply --export {directory}"));
        self.expect(&format!("apply {directory} --check --prune"), 0, &[MATCHES]);
        text
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        self.run("stop --all", "");
    }
}

fn start(options: &str) -> String {
    format!("start --background --data data --listen 0 {options}")
}

/// A resource of Strimzi. Its `spec` is in flow style, on line 5.
fn resource(kind: &str, name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: kafka.strimzi.io/v1\nkind: {kind}\nmetadata: {{name: {name}}}\nspec: {spec}\n"
    )
}

fn topic(name: &str, spec: &str) -> String {
    resource("KafkaTopic", name, spec)
}

/// A SCRAM user with these ACLs.
fn user(name: &str, rules: &[(&str, &str)]) -> String {
    let rules = rules.iter().map(|(resource, operations)| {
        format!("{{resource: {{{resource}}}, operations: [{operations}]}}")
    });
    let rules = Vec::from_iter(rules).join(", ");
    let spec = format!(
        "{{authentication: {{type: scram-sha-512}}, authorization: {{type: simple, acls: [{rules}]}}}}"
    );
    resource("KafkaUser", name, &spec)
}
