//! Provides the tools that the selected suites need, before any suite starts.

use std::process::{Command, Stdio};

use super::Directories;
use super::suites::Suite;

struct Tool {
    /// The suite that needs the tool, possibly to install other suites' dependencies.
    suite: &'static str,
    /// A bash command that succeeds if the tool is usable.
    probe: &'static str,
    source: Source,
}

enum Source {
    /// A component of the Rust toolchain, which the user has to add.
    Component(&'static str),
    /// Debian packages, which are installed after the user has agreed.
    Packages(&'static str),
    /// A step of `conformance/lib/install`, which writes only to the cache.
    Step(&'static str),
}

const fn component(probe: &'static str, name: &'static str) -> Tool {
    Tool { suite: "lint", probe, source: Source::Component(name) }
}

const fn packages(probe: &'static str, names: &'static str) -> Tool {
    Tool { suite: "install", probe, source: Source::Packages(names) }
}

const fn step(probe: &'static str, name: &'static str) -> Tool {
    Tool { suite: "install", probe, source: Source::Step(name) }
}

const TOOLS: &[Tool] = &[
    component("cargo clippy --version", "clippy"),
    component("cargo fmt --version", "rustfmt"),
    step("{ echo go1.26; go env GOVERSION || echo; } | sort -VC", "go_toolchain"),
    step("type npm && { echo v20.19; node --version || echo; } | sort -VC", "node_toolchain"),
    packages("type git", "git"),
    packages("type curl", "curl"),
    packages("type openssl", "openssl"),
    packages("type ip", "iproute2"),
    packages("python3 -c 'import ensurepip, venv'", "python3-venv"),
    packages("type java javac", "default-jdk-headless"),
    packages("type mvn", "maven"),
    packages("type systemd-analyze", "systemd"),
    packages("[ $EUID != 0 ] || type mmdebstrap", "mmdebstrap"),
    packages("type kcat", "kcat"),
    packages("type valgrind", "valgrind"),
    packages("type chromium", "chromium fonts-dejavu-core"),
    packages("compgen -G '/usr/lib/postgresql/*/bin/initdb'", "postgresql"),
];

/// Installs the tools that these suites lack, or fails with the command that does.
pub fn provide(places: &Directories, suites: &[&Suite]) -> Result<(), String> {
    let succeeds = |line: &str, output: fn() -> Stdio| {
        let mut bash = Command::new("bash");
        bash.args(["-c", line]).current_dir(&places.root).envs(places.environment());
        bash.stdout(output()).stderr(output()).status().is_ok_and(|status| status.success())
    };

    // Unlike the suites, these commands have the terminal, and can ask the user.
    for line in install_commands(suites, |probe| succeeds(probe, Stdio::null))? {
        if !succeeds(&line, Stdio::inherit) {
            return Err("tools are missing; `./test` without arguments needs none".to_owned());
        }
    }
    Ok(())
}

fn install_commands(
    suites: &[&Suite],
    succeeds: impl Fn(&str) -> bool,
) -> Result<Vec<String>, String> {
    let mut packages = Vec::new();
    let mut steps = Vec::new();

    let needed = TOOLS.iter().filter(|tool| suites.iter().any(|suite| suite.name == tool.suite));
    for tool in needed.filter(|tool| !succeeds(tool.probe)) {
        match tool.source {
            Source::Component(name) => return Err(format!("run: rustup component add {name}")),
            Source::Packages(names) => packages.push(names),
            Source::Step(name) => steps.push(name),
        }
    }

    Ok([("install-packages", packages), ("install", steps)]
        .iter()
        .filter(|(_, names)| !names.is_empty())
        .map(|(script, names)| format!("conformance/lib/{script} {}", names.join(" ")))
        .collect())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::super::selection::Selection;
    use super::super::suites::with_prerequisites;
    use super::*;

    fn commands(name: &str, absent: &[&str]) -> Result<Vec<String>, String> {
        install_commands(&with_prerequisites(|suite| suite.name == name), |probe| {
            !absent.iter().any(|word| probe.contains(word))
        })
    }

    #[test]
    fn only_the_tools_of_selected_suites_are_provided() {
        let absent = ["clippy", "GOVERSION", "kcat", "mvn"];

        assert_eq!(commands("lint", &absent).unwrap_err(), "run: rustup component add clippy");
        assert_eq!(
            commands("kills", &absent).unwrap(),
            ["conformance/lib/install-packages maven kcat", "conformance/lib/install go_toolchain"]
        );
    }

    #[test]
    fn the_basic_suites_need_no_tool() {
        let suites = Selection::Basic.suites(false, None).unwrap();

        assert_eq!(install_commands(&suites, |_| false), Ok(Vec::new()));
    }

    #[test]
    fn only_ci_installs_a_package_without_an_answer() {
        let mocks = headwater_testkit::TempDir::new("apt");
        for name in ["apt-get", "sudo"] {
            symlink("/bin/true", mocks.join(name)).unwrap();
        }
        let path = format!("{}:{}", mocks.display(), std::env::var("PATH").unwrap());

        for (ci, installs) in [("true", true), ("false", false), ("", false)] {
            let script = crate::workspace_root().join("conformance/lib/install-packages");
            let output =
                Command::new(script).arg("kcat").env("PATH", &path).env("CI", ci).output().unwrap();

            let advises = String::from_utf8_lossy(&output.stderr).contains("apt-get install kcat");
            assert_eq!(advises, !installs, "CI={ci}");
        }
    }
}
