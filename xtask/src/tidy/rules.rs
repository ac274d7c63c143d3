//! Calls that are banned in each layer.

use super::Finding;
use super::source::Source;

/// The layer of a source file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Layer {
    /// `types`, `core` and the `machine/` directories of shell crates, which do no I/O.
    Pure,
    /// Shell crates other than `runtime`, and the simulation. They reach the system only through
    /// `runtime`.
    Shell,
    /// The only product crate that calls the operating system and the executor directly.
    Runtime,
    /// Services: they run on tokio in a process of their own, with clocks, files and hash maps.
    Services,
    /// Executables and project tasks.
    Apps,
    /// The load generator. It uses none of our crates, so that it cannot share their bugs, and
    /// makes its own system calls.
    Generator,
}

fn layer(path: &str) -> Layer {
    if path.starts_with("crates/types/")
        || path.starts_with("crates/core/")
        || path.contains("/src/machine/")
    {
        Layer::Pure
    } else if path.starts_with("crates/shell/runtime/") {
        Layer::Runtime
    } else if path.starts_with("crates/shell/") || path.starts_with("crates/testing/sim/") {
        Layer::Shell
    } else if crate::layers::runs_in_services(path) {
        Layer::Services
    } else if path.starts_with("crates/testing/lean/") {
        Layer::Generator
    } else {
        Layer::Apps
    }
}

/// A ban: the rule's name, the banned tokens (matched as whole words), the layers that it applies
/// to, and the alternative.
struct Ban {
    rule: &'static str,
    tokens: &'static [&'static str],
    layers: &'static [Layer],
    instead: &'static str,
}

const BANS: &[Ban] = &[
    Ban {
        rule: "clock",
        tokens: &["Instant::now", "SystemTime"],
        layers: &[Layer::Pure, Layer::Shell],
        instead: "time comes in as a value, from runtime",
    },
    Ban {
        rule: "files",
        tokens: &["std::fs", "File::open", "File::create", "OpenOptions::new"],
        layers: &[Layer::Pure, Layer::Shell],
        instead: "files go through log's Disk, which runtime supplies",
    },
    Ban {
        rule: "sockets",
        tokens: &["TcpStream", "TcpListener", "UdpSocket", "ToSocketAddrs", "socket2"],
        layers: &[Layer::Pure, Layer::Shell],
        instead: "sockets come from runtime",
    },
    Ban {
        rule: "threads",
        tokens: &["std::thread", "thread::spawn", "thread::sleep"],
        layers: &[Layer::Pure, Layer::Shell],
        instead: "threads belong to runtime",
    },
    Ban {
        rule: "random-order",
        tokens: &["HashMap", "HashSet", "RandomState"],
        layers: &[Layer::Pure, Layer::Shell],
        instead: "a map with a fixed order, so that a seed repeats a run",
    },
    Ban {
        rule: "executor",
        tokens: &["tokio", "rustix", "libc", "io_uring"],
        layers: &[Layer::Pure, Layer::Shell, Layer::Apps],
        instead: "only runtime and the services name the system and the executor",
    },
    Ban {
        rule: "async",
        tokens: &["async fn", "async move", "async", ".await"],
        layers: &[Layer::Pure],
        instead: "requests that wait are data here",
    },
    Ban {
        rule: "logging",
        tokens: &["tracing", "println!", "eprintln!", "print!", "eprint!"],
        layers: &[Layer::Pure],
        instead: "return what happened as a value",
    },
    Ban {
        rule: "interior-mutability",
        tokens: &[
            "RefCell",
            "Cell",
            "Mutex",
            "RwLock",
            "OnceLock",
            "OnceCell",
            "LazyLock",
            "UnsafeCell",
            "static mut",
        ],
        layers: &[Layer::Pure],
        instead: "a machine has one owner and changes by &mut self",
    },
    Ban {
        rule: "environment",
        tokens: &["std::env", "std::process"],
        layers: &[Layer::Pure, Layer::Shell],
        instead: "the binary reads the environment",
    },
    Ban {
        rule: "unsafe",
        tokens: &["unsafe"],
        layers: &[Layer::Pure, Layer::Shell, Layer::Services, Layer::Apps, Layer::Generator],
        instead: "only runtime may contain unsafe code",
    },
    Ban {
        rule: "unwrap",
        tokens: &[".unwrap()", "todo!", "unimplemented!", "dbg!"],
        layers: &[
            Layer::Pure,
            Layer::Shell,
            Layer::Runtime,
            Layer::Services,
            Layer::Apps,
            Layer::Generator,
        ],
        instead: "an error, or expect(\"why this cannot be\")",
    },
];

/// Finds banned tokens in non-test code.
pub fn check(source: &Source, findings: &mut Vec<Finding>) {
    let layer = layer(&source.path);
    for ban in BANS.iter().filter(|ban| ban.layers.contains(&layer)) {
        for (index, line) in source.product.lines().enumerate() {
            if let Some(token) = ban.tokens.iter().find(|token| has_word(line, token)) {
                findings.push(Finding {
                    path: source.path.clone(),
                    line: index + 1,
                    rule: ban.rule,
                    what: format!("`{token}`: {}", ban.instead),
                });
            }
        }
    }
}

/// Whether `line` contains `token`, other than as part of a longer name.
fn has_word(line: &str, token: &str) -> bool {
    let is_name = |c: char| c.is_alphanumeric() || c == '_';
    line.match_indices(token).any(|(at, _)| {
        let before = line[..at].chars().next_back();
        let after = line[at + token.len()..].chars().next();
        let starts_name = token.starts_with(is_name);
        let ends_name = token.ends_with(is_name);
        !(starts_name && before.is_some_and(is_name) || ends_name && after.is_some_and(is_name))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(path: &str, text: &str) -> Vec<&'static str> {
        let mut findings = Vec::new();
        check(&Source::new(path.to_owned(), text.to_owned()), &mut findings);
        findings.iter().map(|finding| finding.rule).collect()
    }

    #[test]
    fn planted_calls_are_found_where_they_are_banned() {
        let core = "crates/core/raft/src/step.rs";
        let broker = "crates/shell/broker/src/api/fetch.rs";
        let machine = "crates/shell/broker/src/machine/x.rs";
        let runtime = "crates/shell/runtime/src/real.rs";
        let generator = "crates/testing/lean/src/driver.rs";
        let service = "crates/services/host/src/server.rs";

        let cases: [(&str, &str, &[&str]); 17] = [
            (service, "tokio::spawn(async { (Instant::now(), HashMap::new()) })", &[]),
            (service, "unsafe { x.unwrap() }", &["unsafe", "unwrap"]),
            ("crates/services/host/src/machine/x.rs", "Instant::now()", &["clock"]),
            (core, "let t = Instant::now();", &["clock"]),
            (core, "use std::collections::HashMap;", &["random-order"]),
            (core, "async fn x() {}", &["async"]),
            (core, "let x = y.unwrap();", &["unwrap"]),
            (core, "struct MyCell; let unsafe_name = 1;", &[]),
            (core, "#[cfg(test)]\nmod tests { use std::fs; }", &[]),
            (broker, "tokio::spawn(x);", &["executor"]),
            (broker, "async fn x() {}", &[]),
            (broker, "let m: HashMap<u8, u8>;", &["random-order"]),
            (machine, "x.await", &["async"]),
            (runtime, "unsafe { tokio::x() }", &[]),
            (runtime, "x.unwrap()", &["unwrap"]),
            (generator, "unsafe { rustix::x() }", &["unsafe"]),
            ("crates/apps/tools/src/main.rs", "rustix::x()", &["executor"]),
        ];
        for (path, text, expected) in cases {
            assert_eq!(found(path, text), expected, "{path}: {text}");
        }
    }
}
