//! Checks that the Streams library does not depend on the broker or the services, so that users'
//! projects need not compile them.

use std::process::Command;

#[test]
fn the_library_depends_on_neither_the_broker_nor_the_host() {
    let arguments =
        "tree --offline -p headwater-streams --all-features --edges normal,build --prefix none";
    let mut cargo = Command::new(env!("CARGO"));
    // Override any local setting of workspace-wide feature unification, with which `cargo tree`
    // would list all workspace members.
    cargo.env("CARGO_RESOLVER_FEATURE_UNIFICATION", "selected");
    let output =
        cargo.args(arguments.split(' ')).current_dir(env!("CARGO_MANIFEST_DIR")).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let tree = String::from_utf8(output.stdout).unwrap();
    let crates: Vec<&str> = tree.lines().filter_map(|line| line.split(' ').next()).collect();
    assert!(crates.contains(&"headwater-client") && crates.contains(&"fjall"), "{tree}");
    let ours =
        ["broker", "storage", "log", "raft", "controller", "group", "host", "registry", "console"];
    for name in ours.map(|name| format!("headwater-{name}")).into_iter().chain(["axum".to_owned()])
    {
        assert!(!crates.contains(&name.as_str()), "the library depends on {name}");
    }
}
