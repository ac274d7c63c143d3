//! Tests that deleting a user ends everything that its credentials have opened.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use headwater_testkit::wait_until;

use super::{Platform, create_stream};

/// Starts a consumer of `t` with a client's file, and waits for its first record.
fn follow(platform: &Platform, file: &str, partition: i32) -> Child {
    let line = format!(
        "kafka-console-consumer --bootstrap-server {} --command-config {file} --topic t \
         --partition {partition} --offset earliest --timeout-ms 120000",
        platform.broker
    );
    let mut command = platform.home.headwater(&line);
    command.current_dir(platform.home.path("")).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut consumer = command.spawn().unwrap();

    let mut first = String::new();
    BufReader::new(consumer.stdout.as_mut().unwrap()).read_line(&mut first).unwrap();
    assert_eq!(first, "before\n");
    consumer
}

/// Writes the file `token`, with a delegation token of `ann`.
fn create_token(platform: &Platform) {
    let created = platform
        .ok("kafka-delegation-tokens --create --max-life-time-period -1 --command-config ann");
    let mut words = created.trim().lines().last().unwrap().split_whitespace();
    let (id, hmac) = (words.next().unwrap(), words.next().unwrap());

    platform.write_client_file("token", hmac);
    let path = platform.home.path("token");
    let login = format!("tokenauth=true username=\"{id}\"");
    fs::write(&path, fs::read_to_string(&path).unwrap().replace("username=\"token\"", &login))
        .unwrap();
}

#[test]
fn every_node_closes_the_connections_of_a_deleted_user_and_of_its_tokens() {
    let platform = Platform::start("--cluster 3 --override delegation.token.secret.key=k");
    platform.ok("kafka-topics --create --topic t --replica-assignment 1,2,3");
    let produce = |value: &str| {
        for partition in 0..3 {
            platform.ok_with(&format!("produce t --partition {partition}"), value);
        }
    };
    produce("before");
    for user in ["ann", "bob"] {
        platform.add_user(user, &["--operation Read --topic t --group *"]);
    }
    let is_known = |file: &str| {
        (0..3).all(|it| {
            let line = format!(
                "consume t --partition {it} -s {} --command-config {file}",
                platform.broker
            );
            platform.run(&line, b"").0
        })
    };
    wait_until("the users are known", || is_known("bob"));
    create_token(&platform);
    wait_until("the token is known", || is_known("token"));

    let logins = [("ann", 0), ("ann", 1), ("ann", 2), ("token", 1)];
    let revoked = logins.map(|(file, partition)| follow(&platform, file, partition));
    let mut other = follow(&platform, "bob", 0);

    // A new password leaves a running client alone.
    platform.ok("users password bob");
    platform.ok("users delete ann");
    for mut consumer in revoked {
        wait_until("the consumer fails", || consumer.try_wait().unwrap().is_some());
    }
    assert!(!is_known("token"));

    produce("after");
    let mut next = [0; 5];
    other.stdout.as_mut().unwrap().read_exact(&mut next).unwrap();
    assert_eq!(&next, b"after");
    other.kill().unwrap();
    other.wait().unwrap();
}

#[test]
fn the_services_forget_a_deleted_user_long_before_their_cache_expires() {
    let platform = Platform::start("--topic t");
    platform.expect(200, "admin", &create_stream("t", "t"));
    platform.add_user("ann", &["--operation Read --topic t"]);

    let cached = Instant::now();
    let mut push = platform.open(&platform.authorization("ann"), "SELECT * FROM t EMIT CHANGES;");
    let mut status = [0; 12];
    push.read_exact(&mut status).unwrap();
    assert!(status.ends_with(b"200"));

    platform.ok("users delete ann");
    // The server may close the connection without a TLS alert.
    let _ = push.read_to_end(&mut Vec::new());
    wait_until("the refusal", || platform.request("ann", "GET /services").starts_with("401"));
    assert!(cached.elapsed() < Duration::from_secs(50));
}

#[test]
fn pruning_one_mechanism_and_a_new_password_leave_the_users_other_clients_alone() {
    let platform = Platform::start("--topic t --override delegation.token.secret.key=k");
    platform.ok_with("produce t", "before");
    platform.ok_with("users create ann --password-file -", super::PASSWORD);
    platform.write_client_file("ann", super::PASSWORD);
    let path = |file| platform.home.path(file);
    let sha_512 = fs::read_to_string(path("ann")).unwrap().replace("SHA-256", "SHA-512");
    fs::write(path("sha-512"), sha_512).unwrap();

    let acls = "[{resource: {type: topic, name: t}, operations: [Read]}]";
    let user = format!(
        "apiVersion: kafka.strimzi.io/v1\nkind: KafkaUser\nmetadata: {{name: ann}}\nspec: \
         {{authentication: {{type: scram-sha-512}}, authorization: {{type: simple, acls: {acls}}}}}"
    );
    fs::write(path("ann.yaml"), user).unwrap();
    platform.ok("apply ann.yaml");
    create_token(&platform);
    let reads = |file| platform.run(&format!("consume t --command-config {file}"), b"").0;
    wait_until("the token is known", || reads("token"));

    let [mut pruned, kept @ ..] = ["ann", "sha-512", "token"].map(|it| follow(&platform, it, 0));
    platform.expect(200, "ann", "GET /api/topics/t");
    platform.ok("apply ann.yaml --prune");
    platform.expect(200, "ann", "GET /api/topics/t");
    wait_until("the consumer fails", || pruned.try_wait().unwrap().is_some());

    // From here on, the consumer with the former password could not connect again.
    platform.ok("users password ann");
    wait_until("the former password is refused", || !reads("sha-512"));
    assert!(reads("token"));

    platform.ok_with("produce t", "after");
    for mut consumer in kept {
        let mut next = [0; 5];
        consumer.stdout.as_mut().unwrap().read_exact(&mut next).unwrap();
        assert_eq!(&next, b"after");
        consumer.kill().unwrap();
        consumer.wait().unwrap();
    }
}
