//! `headwater start --secure`: who has the folder's files comes in, nobody else does, and it stays so.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use crate::living::Home;

const FOLDER: &str = ".local/share/headwater";

/// Starts the node of this home, and gives the address of its first listener, with its protocol.
fn start(home: &Home, more: &str) -> (String, String) {
    let (code, said) = home.run(&format!(
        "start --background --listen 127.0.0.1:0 --override headwater.metrics.listener=127.0.0.1:0 {more}"
    ));
    let line =
        said.lines().find(|line| line.contains("listens on")).unwrap_or_else(|| panic!("{code}: {said}"));
    let listener = line.trim().trim_start_matches("listens on").trim().split(',').next().unwrap();
    let (protocol, address) = listener.split_once("://").unwrap();
    (protocol.to_owned(), address.to_owned())
}

fn stop(home: &Home) {
    let (code, said) = home.run("stop");
    assert_eq!(code, 0, "{said}");
}

#[test]
fn a_folder_that_is_secured_stays_secured_and_keeps_its_topics() {
    let home = Home::new();
    // Such is a folder of somebody who thinks of security later.
    assert_eq!(start(&home, "--topic before").0, "PLAINTEXT");
    stop(&home);

    let (protocol, address) = start(&home, "--secure --topic greetings");
    assert_eq!(protocol, "SASL_SSL");
    for name in ["client.properties", "librdkafka.conf", ".headwater_authority.key", ".headwater_node.pem"] {
        let mode = fs::metadata(home.path(FOLDER).join(name)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "{name}");
    }
    for line in ["topics".to_owned(), format!("kafka-topics --list --bootstrap-server {address}")] {
        let (code, said) = home.run(&line);
        assert!(code == 0 && said.contains("before") && said.contains("greetings"), "{line}: {said}");
    }

    let client = home.path(FOLDER).join("client.properties");
    let with = |edit: &dyn Fn(String) -> String| {
        fs::write(home.path("client"), edit(fs::read_to_string(&client).unwrap())).unwrap();
        home.run(&format!("topics --server {address} --command-config {}", home.path("client").display()))
    };
    // Taken elsewhere, the file is enough.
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
fn metrics_of_a_secured_folder_are_encrypted() {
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
    assert!(code == 1 && said.contains(&format!("say --metrics https://{address}")), "{said}");
    // Somebody else has neither the authority nor the token.
    let (code, said) = Home::new().run(&format!("status --metrics {url}"));
    assert!(code == 1 && said.contains("HEADWATER_METRICS_AUTHORITY"), "{said}");
    stop(&home);
}
