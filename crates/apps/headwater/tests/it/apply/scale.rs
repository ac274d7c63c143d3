//! Definitions of a team's real size, and services that do not respond.

use std::net::TcpListener;

use super::services::subject;
use super::{MATCHES, Site, resource, start, topic, user};

/// More than the 128 operations after which Tokio makes a task yield.
const COUNT: usize = 130;

fn objects(prefix: &str) -> String {
    let of_each_kind = |number| {
        let name = format!("{prefix}{number}");
        let schema =
            format!(r#"type: AVRO, schema: '{{"type": "fixed", "name": "{name}", "size": 1}}'"#);
        let connector = format!(
            "{{class: FileStreamSink, state: stopped, \
             config: {{topics: {name}, file: {name}.txt}}}}"
        );

        topic(&name, "{partitions: 1}")
            + &user(&name, &[(&format!("type: topic, name: {name}"), "Read")])
            + &subject(&name, &schema)
            + &resource("KafkaConnector", &name, &connector)
    };
    (0..COUNT).map(of_each_kind).collect()
}

#[test]
fn hundreds_of_each_kind_are_applied_checked_exported_and_pruned() {
    let site = Site::new();
    site.write("p/a.yaml", objects("a"));
    site.ok(&start("--secure --services --apply p --apply-option=--secrets=secrets"));
    site.expect("apply p --check", 0, &[MATCHES]);

    let without_passwords = objects("a").replace("scram-sha-512", "tls-external");
    site.write("p/a.yaml", without_passwords);
    site.write("p/b.yaml", objects("b"));
    // Each former user gets an ACL, and loses a credential and an ACL.
    let changes = format!("{} changes.", 3 * COUNT + 5 * COUNT);
    site.expect("apply p --check --prune", 3, &[&changes]);
    site.expect("apply p --prune --secrets secrets", 0, &[&changes]);

    site.export("export");
    for file in ["topics", "users", "subjects", "connectors"] {
        let exported = site.read(&format!("export/{file}.yaml"));
        assert_eq!(exported.matches("\nkind: ").count(), 2 * COUNT, "{file}");
    }
}

#[test]
fn a_service_that_never_responds_ends_the_run() {
    let site = Site::start("");
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    site.write("p/a.yaml", resource("KafkaConnector", "c", "{class: A}"));
    site.write("client", "http.read.timeout.ms=200");

    let url = format!("http://{}", silent.local_addr().unwrap());
    let line = format!("apply p --command-config client --connect-url {url}");
    site.expect(&line, 1, &["The Connect worker is not available", "timed out"]);
}
