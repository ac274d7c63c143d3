//! `headwater start --secure`: only clients with the data directory's credentials can connect, also
//! after restarts.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use crate::living::Home;

const FOLDER: &str = ".local/share/headwater";

/// Starts a node in the test's home directory, and returns the security protocol and address of its
/// first listener.
fn start(home: &Home, more: &str) -> (String, String) {
    let (code, said) = home.run(&format!(
        "start --background --listen 127.0.0.1:0 --override headwater.metrics.listener=127.0.0.1:0 \
         {more}"
    ));
    let line = said
        .lines()
        .find(|line| line.contains("listens on"))
        .unwrap_or_else(|| panic!("{code}: {said}"));
    let listener = line.trim().trim_start_matches("listens on").trim().split(',').next().unwrap();
    let (protocol, address) = listener.split_once("://").unwrap();
    (protocol.to_owned(), address.to_owned())
}

fn stop(home: &Home) {
    let (code, said) = home.run("stop");
    assert_eq!(code, 0, "{said}");
}

#[test]
fn a_secured_directory_stays_secured_and_keeps_its_topics() {
    let home = Home::new();
    // Start without security, so that an existing directory is secured later.
    assert_eq!(start(&home, "--topic before").0, "PLAINTEXT");
    stop(&home);

    let (protocol, address) = start(&home, "--secure --topic greetings");
    assert_eq!(protocol, "SASL_SSL");
    for name in
        ["client.properties", "librdkafka.conf", ".headwater_authority.key", ".headwater_node.pem"]
    {
        let mode = fs::metadata(home.path(FOLDER).join(name)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "{name}");
    }
    for line in ["topics".to_owned(), format!("kafka-topics --list --bootstrap-server {address}")] {
        let (code, said) = home.run(&line);
        assert!(
            code == 0 && said.contains("before") && said.contains("greetings"),
            "{line}: {said}"
        );
    }

    let client = home.path(FOLDER).join("client.properties");
    let with = |edit: &dyn Fn(String) -> String| {
        fs::write(home.path("client"), edit(fs::read_to_string(&client).unwrap())).unwrap();
        home.run(&format!(
            "topics --server {address} --command-config {}",
            home.path("client").display()
        ))
    };
    // An unmodified copy of `client.properties` in another directory is enough to connect.
    assert_eq!(with(&|text| text).0, 0);
    let (code, said) = with(&|text| text.replace("password\\=\"", "password\\=\"x"));
    assert!(code == 1 && said.contains("Invalid username or password"), "{said}");
    let (code, said) = with(&|_| String::new());
    assert!(code == 1 && said.contains("speaks TLS"), "{said}");
    stop(&home);

    assert_eq!(start(&home, "").0, "SASL_SSL");
    assert_eq!(home.run("topics").0, 0, "the password is the same");
    stop(&home);
    assert_eq!(start(&home, "--insecure").0, "PLAINTEXT");
    assert_eq!(home.run("topics").0, 0);
    assert_eq!(home.run("reset --yes").0, 0);
    assert!(!home.path(FOLDER).exists(), "nothing is left");
}

#[test]
fn a_secured_directory_is_private_and_further_super_users_join_the_first() {
    let home = Home::new();
    let elsewhere = "metadata";
    let mode = |name: &str| fs::metadata(home.path(name)).unwrap().permissions().mode() & 0o777;
    let more = format!(
        "--override super.users=User:ops --override metadata.log.dir={}",
        home.path(elsewhere).display()
    );
    start(&home, &format!("--secure --topic greetings {more}"));
    assert_eq!((mode(FOLDER), mode(elsewhere)), (0o700, 0o700));
    let (code, said) = home.run("topics");
    assert!(code == 0 && said.contains("greetings"), "admin has its rights: {said}");
    stop(&home);

    // Make the data directory world-readable, as an earlier release left it. The next start must
    // make it private again.
    fs::set_permissions(home.path(FOLDER), fs::Permissions::from_mode(0o755)).unwrap();
    start(&home, &more);
    assert_eq!(mode(FOLDER), 0o700);
    stop(&home);
}

#[test]
fn metrics_of_a_secured_node_are_encrypted() {
    let home = Home::new();
    let (code, banner) = home.run("start --background --secure --listen 127.0.0.1:0");
    let url = banner.split_whitespace().find(|word| word.ends_with("/metrics"));
    let url = url.unwrap_or_else(|| panic!("{code}: {banner}"));
    let address = url.strip_prefix("https://").expect(url).trim_end_matches("/metrics");
    for line in ["status".to_owned(), format!("status --metrics {url}")] {
        let (code, said) = home.run(&line);
        assert!(code == 0 && said.contains("latency"), "{line}: {said}");
    }
    let (code, said) = home.run(&format!("status --metrics {address}"));
    assert!(code == 2 && said.contains(&format!("use --metrics https://{address}")), "{said}");
    // `status` fails for another user, who has neither the CA certificate nor the metrics token.
    let (code, said) = Home::new().run(&format!("status --metrics {url}"));
    assert!(code == 2 && said.contains("HEADWATER_METRICS_AUTHORITY"), "{said}");
    stop(&home);
}

#[test]
fn a_copy_without_the_hidden_files_does_not_open() {
    let home = Home::new();
    start(&home, "--secure");
    stop(&home);
    // The node must not start without its CA key, nor if `metrics.token` is missing too, as after
    // an interrupted first start.
    for name in [".headwater_authority.key", "metrics.token"] {
        fs::remove_file(home.path(FOLDER).join(name)).unwrap();
        let (code, said) = home.run("start --background --listen 127.0.0.1:0");
        assert!(code == 1 && said.contains("but not .headwater_authority.key"), "{name}: {said}");
    }
    assert_eq!(start(&home, "--insecure").0, "PLAINTEXT");
    stop(&home);
    assert_eq!(start(&home, "--secure").0, "SASL_SSL");
    assert_eq!(home.run("topics").0, 0);
    stop(&home);
}

#[test]
fn tools_find_credentials_for_any_node_address_and_password_location() {
    let home = Home::new();
    let (_, address) = start(&home, "--secure");

    let (_, endpoints) =
        home.run(&format!("kafka-metadata-quorum --bootstrap-server {address} describe --status"));
    let controller =
        endpoints.split("CONTROLLER://").nth(1).and_then(|rest| rest.split('"').next());
    let controller = controller.map(str::to_owned).expect(&endpoints);

    let client = home.path(FOLDER).join("client.properties");
    let indirect = format!(
        "{}\nsasl.jaas.config=${{file:{}:sasl.jaas.config}}\nconfig.providers=file\n\
         config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n",
        fs::read_to_string(&client).unwrap(),
        client.display()
    );
    fs::write(home.path("indirect"), indirect).unwrap();
    let indirect = format!("--command-config {}", home.path("indirect").display());

    for line in [
        format!("kafka-cluster cluster-id -b {address}"),
        format!("kafka-cluster cluster-id -b {address} -c {}", client.display()),
        format!("kafka-features --bootstrap-controller {controller} describe"),
        format!("kafka-topics --list --bootstrap-server {address},{address}"),
        format!("kafka-topics --list --bootstrap-server {address} {indirect}"),
        format!("kafka-console-producer --topic t --bootstrap-server {address} {indirect}"),
        format!("topics --server {address} {indirect}"),
    ] {
        let (code, said) = home.run(&line);
        assert_eq!(code, 0, "{line}: {said}");
    }

    let (_, said) = home.run("why denied");
    assert!(said.contains("left out of a list"), "{said}");
    stop(&home);
}

#[test]
fn overrides_are_not_in_the_command_line_of_a_node_in_the_background() {
    let home = Home::new();
    let (_, address) =
        start(&home, "--override delegation.token.secret.key=s3cret --override=num.partitions=7");
    let folder = home.path(FOLDER).display().to_string();
    let lines = fs::read_dir("/proc")
        .unwrap()
        .filter_map(|it| fs::read_to_string(it.ok()?.path().join("cmdline")).ok());
    let lines: Vec<String> = lines.filter(|line| line.contains(&folder)).collect();
    let (_, said) = home
        .run(&format!("kafka-configs --bootstrap-server {address} --describe --all --broker 1"));
    stop(&home);
    assert!(!lines.is_empty() && !lines.concat().contains("s3cret"), "{lines:?}");
    assert!(said.contains(" num.partitions=7 "), "{said}");
}

#[test]
fn a_user_of_plain_is_added_while_the_node_runs() {
    let home = Home::new();
    let (_, address) = start(&home, "--secure");
    let client = fs::read_to_string(home.path(FOLDER).join("client.properties")).unwrap();
    let module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    let (eve, change) = (home.path("eve"), home.path("change"));
    fs::write(&eve, format!("{client}\nsasl.jaas.config={module} username=eve password=hers;"))
        .unwrap();
    let users = format!("{module} username=eve password=hers user_eve=hers;");
    fs::write(&change, format!("listener.name.sasl_ssl.plain.sasl.jaas.config={users}")).unwrap();
    let comes_in = || {
        home.run(&format!("topics --server {address} --command-config {}", eve.display())).0 == 0
    };
    assert!(!comes_in());
    let alter =
        format!("kafka-configs --bootstrap-server {address} --alter --broker 1 --add-config-file");
    let (code, said) = home.run(&format!("{alter} {}", change.display()));
    assert!(code == 0 && (0..20).any(|_| comes_in()), "{said}");
    stop(&home);
}

#[test]
fn s6_secrets_are_in_no_log_and_no_description() {
    let home = Home::new();
    let (_, address) =
        start(&home, "--secure --log trace --override delegation.token.secret.key=s3cret-key");

    let client = fs::read_to_string(home.path(FOLDER).join("client.properties")).unwrap();
    let first = client
        .split("password\\=\"")
        .nth(1)
        .and_then(|rest| rest.split('"').next())
        .expect(&client);
    fs::write(home.path("wrong"), client.replace(first, "s3cret-wrong")).unwrap();

    let module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    let users = format!("{module} user_admin=\"{first}\" user_bob=s3cret-plain;");
    fs::write(
        home.path("change"),
        format!("listener.name.sasl_ssl.plain.sasl.jaas.config={users}"),
    )
    .unwrap();

    let configs = format!("kafka-configs --bootstrap-server {address}");
    let mut told = String::new();
    for (line, code) in [
        (
            format!(
                "{configs} --alter --user eve --add-config SCRAM-SHA-256=[password=s3cret-scram]"
            ),
            0,
        ),
        (format!("{configs} --alter --broker 1 --add-config ssl.key.password=s3cret-store"), 1),
        (
            format!(
                "{configs} --alter --broker 1 --add-config-file {}",
                home.path("change").display()
            ),
            0,
        ),
        (format!("{configs} --describe --all --broker 1"), 0),
        (format!("{configs} --describe --user eve"), 0),
        (format!("topics --server {address} --command-config {}", home.path("wrong").display()), 1),
        ("status".to_owned(), 0),
        ("why denied".to_owned(), 0),
    ] {
        let (ended, said) = home.run(&line);
        assert_eq!(ended, code, "{line}: {said}");
        told += &said;
    }

    stop(&home);
    told += &fs::read_to_string(home.path(FOLDER).join("headwater.log")).unwrap();
    assert!(told.contains("DEBUG") && told.contains("plain.sasl.jaas.config"), "{told}");
    for line in told.lines() {
        assert!(!line.contains("s3cret") && !line.contains(first), "{line}");
    }
}
