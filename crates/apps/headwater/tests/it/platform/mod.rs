//! Multi-user integration tests against nodes that `headwater start --secure` runs with all
//! services enabled.

mod access;
mod audit;
mod commands;
mod deleted_users;
mod failover;
mod names_and_wildcards;
mod query_rights;
mod report;
mod revocation;
mod routes;
mod subject_access;
mod token_groups;

use std::fs;
use std::io::{Read, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_tls::{Authorities, ClientTerms, Connector, Protocols};
use serde_json::json;

use crate::living::Home;

/// The password of all users but `admin`.
const PASSWORD: &str = "s3cret";

/// Secured test nodes with all services. The nodes stop on drop.
struct Platform {
    home: Home,
    /// The first node's data directory.
    data: PathBuf,
    broker: String,
    services: String,
}

impl Platform {
    fn start(more: &str) -> Self {
        Self::start_in(Home::new(), more)
    }

    fn start_in(home: Home, more: &str) -> Self {
        let data = home.path(if more.contains("--cluster") { "data/node-1" } else { "data" });
        let mut platform = Self { home, data, broker: String::new(), services: String::new() };
        platform.launch(more);
        platform
    }

    fn launch(&mut self, more: &str) {
        let banner = self
            .ok(&format!("start --background --secure --data data --listen 0 --services {more}"));
        let address_in = |text: &str| {
            let port = text
                .split_once("127.0.0.1:")
                .unwrap()
                .1
                .split(|it: char| !it.is_ascii_digit())
                .next();
            format!("127.0.0.1:{}", port.unwrap())
        };
        self.broker = address_in(&banner);
        self.services = address_in(banner.split_once("  console ").unwrap().1);
    }

    /// Runs a `headwater` command, and returns whether it succeeded and what it wrote to standard
    /// output and standard error.
    fn run(&self, line: &str, input: &[u8]) -> (bool, String) {
        let mut command = self.home.headwater(line);
        if line.starts_with("kafka-") {
            command.args(["--bootstrap-server", &self.broker]);
        }
        command.current_dir(self.home.path("")).stdin(Stdio::piped());
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        // Ignore write errors, because a rejected command may exit without reading its input.
        let _ = child.stdin.take().unwrap().write_all(input);
        let output = child.wait_with_output().unwrap();
        (
            output.status.success(),
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into(),
        )
    }

    #[track_caller]
    fn ok_with(&self, line: &str, input: &str) -> String {
        let (has_succeeded, output) = self.run(line, input.as_bytes());
        assert!(has_succeeded, "{line}: {output}");
        output
    }

    #[track_caller]
    fn ok(&self, line: &str) -> String {
        self.ok_with(line, "")
    }

    /// Creates a SCRAM user with ACLs, given as options of `kafka-acls`. Writes the user's client
    /// properties to a file named after the user.
    fn add_user(&self, user: &str, acls: &[&str]) {
        self.ok(&format!(
            "kafka-configs --alter --user {user} --add-config SCRAM-SHA-256=[password={PASSWORD}]"
        ));
        self.write_client_file(user, PASSWORD);
        acls.iter().for_each(|acl| self.allow(user, acl));
    }

    fn allow(&self, user: &str, acl: &str) {
        self.ok(&format!("kafka-acls --add --allow-principal User:{user} {acl}"));
    }

    fn deny(&self, user: &str, acl: &str) {
        self.ok(&format!("kafka-acls --add --deny-principal User:{user} {acl}"));
    }

    fn write_client_file(&self, user: &str, password: &str) {
        let admin = fs::read_to_string(self.data.join("client.properties")).unwrap();
        let module = "org.apache.kafka.common.security.scram.ScramLoginModule required";
        let own = format!(
            "sasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config={module} username=\"{user}\" \
             password=\"{password}\";"
        );
        fs::write(self.home.path(user), format!("{admin}\n{own}")).unwrap();
    }

    fn authorization(&self, user: &str) -> String {
        let admin = fs::read_to_string(self.data.join("librdkafka.conf")).unwrap();
        let password = if user == "admin" {
            admin.split_once("password=").unwrap().1.trim()
        } else {
            PASSWORD
        };
        format!("Authorization: Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}")))
    }

    /// Sends `METHOD PATH [BODY]`, or a SQL statement, and returns the connection.
    fn open(&self, header: &str, request: &str) -> impl Read + use<> {
        let request = match request {
            _ if request.starts_with("SELECT") => {
                format!("POST /sql/query {}", json!({"ksql": request}))
            }
            _ if request.ends_with(';') => format!("POST /sql/ksql {}", json!({"ksql": request})),
            _ => request.to_owned(),
        };
        let mut parts = request.splitn(3, ' ');
        let [method, path, body] = [(); 3].map(|()| parts.next().unwrap_or_default());
        let terms = ClientTerms {
            authorities: Authorities::pem(&fs::read(self.data.join("authority.pem")).unwrap())
                .unwrap(),
            identity: None,
            protocols: Protocols::new(&[], &[]).unwrap(),
            checks_names: true,
        };
        let socket = TcpStream::connect(&self.services).unwrap();
        socket.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        let mut stream = Connector::connect_blocking(&terms, "127.0.0.1", socket).unwrap();
        let media_type = match path {
            _ if body.contains(r#""value_schema":"#) && path.starts_with("/rest/") => {
                "vnd.kafka.avro.v2+json"
            }
            _ if path.starts_with("/rest/topics") => "vnd.kafka.json.v2+json",
            _ => "json",
        };
        let text = format!(
            "{method} {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{header}\r\n\
             Content-Type: application/{media_type}\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        stream.write_all(text.as_bytes()).unwrap();
        stream
    }

    /// Sends an HTTP request as `user`, and returns the response text from the status code on.
    fn request(&self, user: &str, request: &str) -> String {
        self.request_with(&self.authorization(user), request)
    }

    fn request_with(&self, header: &str, request: &str) -> String {
        let mut response = Vec::new();
        // Ignore read errors, because the server may close the connection without a TLS alert.
        let _ = self.open(header, request).read_to_end(&mut response);
        String::from_utf8_lossy(&response).trim_start_matches("HTTP/1.1 ").to_owned()
    }

    #[track_caller]
    fn expect(&self, status: u16, user: &str, request: &str) -> String {
        let response = self.request(user, request);
        assert!(response.starts_with(&status.to_string()), "{user}: {request}: {response}");
        response
    }
}

impl Drop for Platform {
    fn drop(&mut self) {
        self.run("stop --all", b"");
    }
}

/// The request that registers an Avro schema.
fn register(subject: &str, schema: &str) -> String {
    format!("POST /registry/subjects/{subject}/versions {}", json!({"schema": schema}))
}

fn create_stream(name: &str, topic: &str) -> String {
    format!("CREATE STREAM {name} (n INT) WITH (kafka_topic='{topic}', value_format='JSON');")
}

/// The request that creates the connector `file`, which appends a topic to `out.txt`.
fn create_file_sink(topic: &str) -> String {
    let config = json!({
        "connector.class": "FileStreamSink", "topics": topic, "file": "out.txt",
        "value.converter": "org.apache.kafka.connect.storage.StringConverter",
        "headers": "Authorization:Bearer t0ken", "url": "https://localhost/a?api_key=t0ken",
    });
    format!("PUT /connect/connectors/file/config {config}")
}
