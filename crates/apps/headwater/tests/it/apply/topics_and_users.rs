//! The objects that the brokers have.

use std::os::unix::fs::PermissionsExt as _;

use serde_json::Value;

use super::{MATCHES, Site, resource, start, topic, user};

#[test]
fn a_blocker_stops_the_run_before_its_first_write() {
    let site = Site::start("--override log.retention.hours=1");
    site.write("p/a.yaml", topic("kept", "{partitions: 2, config: {retention.ms: -1}}"));
    site.expect("apply p --check", 3, &["create topic kept"]);
    site.expect("apply p", 0, &["Applied 1 change."]);
    site.feed("produce kept", "one\n");

    site.write("p/a.yaml", topic("kept", "{partitions: 3}") + &topic("new", "{}"));
    let blockers = [
        "p/a.yaml:2: error: Changing retention.ms from -1 to the brokers' default 3600000",
        "--allow-loss kept",
        "--allow-key-moves kept",
        "Nothing was changed.",
    ];
    site.expect("apply p --prune", 1, &blockers);
    site.write("p/b.yaml", topic("invalid", "\n  config:\n    segment.ms: soon"));
    site.expect("apply p --allow-key-moves kept", 1, &["p/b.yaml:7: error:", "Invalid value soon"]);
    assert!(!site.ok("topics").contains("new"));

    // Without --prune, the setting stays and is drift.
    site.write("p/b.yaml", "");
    site.expect("apply p --allow-key-moves kept", 0, &["Applied 2 changes.", "--prune removes: 1"]);
    let report: Value =
        serde_json::from_str(&site.expect("apply p --check --format json", 3, &[])).unwrap();
    assert_eq!(report["undeclared"][0]["message"], "The topic kept has retention.ms=-1.");

    site.write("p/a.yaml", topic("new", "{}"));
    site.expect("apply p --prune", 0, &[MATCHES]);
    assert_eq!(site.ok("consume kept"), "one\n");
}

#[test]
fn the_topics_of_other_writers_are_refused() {
    let site = Site::start("");
    site.ok("topics create copy --config headwater.copy=true");
    site.write("p/a.yaml", ["copy", "_schemas"].map(|name| topic(name, "{}")).concat());

    site.expect(
        "apply p",
        1,
        &["still filling the topic copy", "_schemas has the state of registry"],
    );
    site.write("p/a.yaml", topic("strict", "{config: {min.insync.replicas: 2}}"));
    site.expect("apply p", 1, &["min.insync.replicas=2 is above the replica count of strict, 1."]);
}

#[test]
fn files_are_read_as_editors_and_kubernetes_store_them() {
    let site = Site::start("");
    let text = format!("\u{feff}{}", topic("wide", "{partitions: 2}").replace('\n', "\r\n"));
    site.write("p/..data/A.YML", Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes)));
    std::os::unix::fs::symlink("..data/A.YML", site.0.path("p/A.YML")).unwrap();
    std::os::unix::fs::symlink(".", site.0.path("p/loop")).unwrap();
    site.write("p/b.yaml.txt", topic("missed", "{}"));

    site.expect("apply p", 0, &["create topic wide: partitions=2", "p/b.yaml.txt: note: Skipped"]);
    site.write("empty/README.md", "");
    site.expect("apply empty", 1, &["Nothing is declared"]);

    let pipe = std::process::Command::new("mkfifo").arg(site.0.path("p/c.yaml")).status();
    assert!(pipe.unwrap().success());
    site.expect("apply p", 1, &["p/c.yaml: This is a pipe"]);
}

#[test]
fn a_user_gets_a_password_that_is_never_shown_and_keeps_its_own_acls() {
    let site = Site::start("--secure");
    let rights = [("type: cluster", "All"), ("type: topic, name: a", "All")];
    site.write("p/a.yaml", user("ci", &rights) + &user("ann", &rights[1..]) + &topic("a", "{}"));
    site.expect("apply p --check", 3, &["create user User:ci"]);
    site.expect("apply p", 1, &["The user ann needs a password."]);

    let output = site.ok("apply p --secrets secrets") + &site.export("export");
    let password = site.read("secrets/ci/password");
    assert!(!(output + &site.read("export/users.yaml")).contains(&password));
    let mode = site.0.path("secrets/ci/password").metadata().unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);

    let write_client = |password: &str| {
        let module = "org.apache.kafka.common.security.scram.ScramLoginModule required";
        let login = format!("sasl.jaas.config={module} username=\"ci\" password=\"{password}\";");
        site.write(
            "ci",
            site.read("data/client.properties") + "\nsasl.mechanism=SCRAM-SHA-512\n" + &login,
        );
    };
    write_client(&password);
    site.write("p/a.yaml", user("ci", &[]) + &user("ann", &[]));
    let pruned =
        ["remove ACL ALLOW User:ann ALL on topic a", "Applied 1 change.", "may be your own"];
    site.expect("apply p --prune --command-config ci", 0, &pruned);

    // A topic that the user may not describe does not count as absent.
    site.write("hidden/a.yaml", topic("b", "{}"));
    site.expect("apply hidden --check --command-config ci", 1, &["You need DESCRIBE"]);

    // A check needs only the rights to read.
    let reads = [("type: topic, name: b", "Describe, DescribeConfigs")];
    site.write("reader/a.yaml", user("ci", &reads));
    site.ok("apply reader");
    site.ok("topics create b");
    site.write("hidden/a.yaml", topic("b", "{config: {segment.ms: 5000}}"));
    site.expect("apply hidden --check --command-config ci", 3, &["segment.ms=5000 (unchecked)"]);
    site.expect("apply hidden --command-config ci", 1, &["refuses to change topic b"]);

    site.write("secrets/ci/password", "rotated\r\n");
    write_client("rotated");
    site.expect("apply p --secrets secrets --set-passwords", 0, &["set the password of User:ci"]);
    site.await_output("users --command-config ci", "MECHANISMS");

    std::fs::remove_file(site.0.path("secrets/ann/password")).unwrap();
    site.expect("apply p --secrets secrets --set-passwords", 1, &["would lock out"]);
}

#[test]
fn a_new_password_replaces_that_of_the_other_mechanism_too() {
    let site = Site::start("--secure");
    site.ok("users create eve");
    site.await_output("users", "eve");
    site.write("p/a.yaml", user("eve", &[("type: cluster", "Describe")]));
    site.write("secrets/eve/password", "new");
    site.ok("apply p --secrets secrets --set-passwords");

    let module = "org.apache.kafka.common.security.scram.ScramLoginModule required";
    let login = format!("sasl.jaas.config={module} username=\"eve\" password=\"new\";");
    let client = site.read("data/client.properties") + "\nsasl.mechanism=SCRAM-SHA-256\n";
    site.write("eve", client + &login);
    site.await_output("users --command-config eve", "MECHANISMS");
}

#[test]
fn a_password_that_the_file_no_longer_has_is_drift_and_is_pruned() {
    let site = Site::start("--secure");
    site.feed("users create eve --password-file -", "secret");
    site.await_output("users", "SCRAM-SHA-256,SCRAM-SHA-512");
    site.export("export");
    let scram = user("eve", &[("type: cluster", "Describe")]);
    site.write("p/a.yaml", &scram);
    site.expect("apply p", 0, &["There is the credential SCRAM-SHA-256 of User:eve."]);

    let module = "org.apache.kafka.common.security.scram.ScramLoginModule required";
    let login = format!("sasl.jaas.config={module} username=\"eve\" password=\"secret\";");
    let client = site.read("data/client.properties") + "\nsasl.mechanism=SCRAM-SHA-512\n";
    site.write("eve", client + &login);
    site.expect("apply p --prune --test-cluster", 0, &[MATCHES]);
    site.ok("users --command-config eve");

    site.write("p/a.yaml", resource("KafkaUser", "eve", "{authentication: {type: tls-external}}"));
    site.expect("apply p --check", 3, &["credential SCRAM-SHA-512", "ACL ALLOW User:eve DESCRIBE"]);
    site.expect("apply p --prune", 0, &["Applied 3 changes."]);
    site.expect("apply p --check", 0, &[MATCHES]);
    site.expect("users --command-config eve", 1, &["invalid credentials"]);
}

#[test]
fn a_user_of_the_nodes_configuration_gets_no_second_password() {
    let site = Site::start("--secure");
    site.write("p/a.yaml", user("admin", &[]));

    for line in ["users create admin", "users create headwater-services", "apply p --secrets s"] {
        site.expect(line, 1, &["is in the configuration of the nodes"]);
    }
    site.expect("users", 0, &["There is no SCRAM user."]);
}

#[test]
fn the_password_of_admin_is_rotated_while_the_nodes_are_stopped() {
    for (options, node) in [("--secure", "data"), ("--secure --cluster 2", "data/node-2")] {
        let site = Site::start(options);
        let read = |file: &str| site.read(&format!("{node}/{file}"));
        site.write("former", read("client.properties"));
        let token = read("metrics.token");
        site.expect("users rotate-admin --data data", 1, &["Stop all nodes"]);

        site.ok("stop --all");
        site.write("password", "a\"b");
        site.expect("users rotate-admin --data data --password-file password", 1, &["ASCII"]);
        if node != "data" {
            site.expect(&format!("users rotate-admin --data {node}"), 1, &["has other nodes"]);
        }
        site.ok("users rotate-admin --data data");
        site.write("password", "s3;cret#=");
        site.ok("users rotate-admin --data data --password-file password");

        site.ok(&start(options));
        site.ok("topics create t");
        site.expect("topics --command-config former", 1, &["Authentication failed"]);
        assert!(read("librdkafka.conf").ends_with("=admin\nsasl.password=s3;cret#=\n"));
        assert_ne!(read("metrics.token"), token);
    }
}

#[test]
fn a_rotation_removes_the_delegation_tokens_that_admin_has_created() {
    for cluster in ["", "--cluster 2"] {
        let options = format!("--secure --override delegation.token.secret.key=secret {cluster}");
        let site = Site::start(options.trim());
        let tokens = |arguments: &str| {
            let listing = site.ok("list");
            let mut words = listing.split_whitespace();
            let port: u16 = words.find_map(|it| it.parse().ok()).expect("a port");
            let server = format!("--bootstrap-server 127.0.0.1:{port}");
            site.ok(&format!("kafka-delegation-tokens {server} {arguments}"))
        };
        let create = "--create --max-life-time-period -1";
        tokens(create);
        tokens(&format!("{create} --owner-principal User:ann"));

        site.ok("stop --all");
        site.ok("users rotate-admin --data data");
        site.ok(&start(options.trim()));
        assert!(tokens("--describe").contains("tokens : 0"), "{cluster}");

        tokens(create);
        site.ok("stop --all");
        site.ok(&start(options.trim()));
        assert!(tokens("--describe").contains("tokens : 1"), "{cluster}");
    }
}
