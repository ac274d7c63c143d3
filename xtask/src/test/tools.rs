//! Names the missing tools before any suite starts, each with the command that installs it.

use std::process::{Command, Stdio};

use super::suites::{Suite, When};

struct Tool {
    name: &'static str,
    /// The suite that needs the tool, possibly to install other suites' dependencies.
    suite: &'static str,
    /// A bash command that succeeds if the tool is usable.
    probe: &'static str,
    source: Source,
}

enum Source {
    /// The user has to run this command.
    Command(&'static str),
    /// A Debian package that the suites install themselves if they run as root.
    Package(&'static str),
}

const fn tool(
    name: &'static str,
    suite: &'static str,
    probe: &'static str,
    source: Source,
) -> Tool {
    Tool { name, suite, probe, source }
}

#[rustfmt::skip]
const TOOLS: &[Tool] = &[
    tool("clippy", "lint", "cargo clippy --version", Source::Command("rustup component add clippy")),
    tool("rustfmt", "lint", "cargo fmt --version", Source::Command("rustup component add rustfmt")),
    tool("Go 1.26", "install", "{ echo go1.26; go env GOVERSION || echo; } | sort -VC", Source::Command("sudo snap install --classic go")),
    tool("Node.js 20.19", "install", "type npm && { echo v20.19; node --version || echo; } | sort -VC", Source::Command("sudo snap install --classic node")),
    tool("git", "install", "type git", Source::Command("sudo apt-get install git")),
    tool("curl", "install", "type curl", Source::Command("sudo apt-get install curl")),
    tool("OpenSSL", "install", "type openssl", Source::Command("sudo apt-get install openssl")),
    tool("Python with venv", "install", "python3 -c 'import ensurepip, venv'", Source::Package("python3-venv")),
    tool("a JDK", "install", "type java javac", Source::Package("openjdk-17-jdk-headless")),
    tool("Maven", "install", "type mvn", Source::Package("maven")),
    tool("kcat", "install", "type kcat", Source::Package("kcat")),
    tool("Valgrind", "install", "type valgrind", Source::Package("valgrind")),
    tool("Chromium", "install", "type chromium", Source::Package("chromium")),
    tool("PostgreSQL", "install", "compgen -G '/usr/lib/postgresql/*/bin/initdb'", Source::Package("postgresql")),
];

const CAN_INSTALL_PACKAGES: &str = "[ $EUID = 0 ] && type apt-get";

/// Fails if these suites need a tool that is missing and that they cannot install.
pub fn check(suites: &[&Suite]) -> Result<(), String> {
    let succeeds = |probe: &str| {
        let status = Command::new("bash")
            .args(["-c", probe])
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status();
        status.is_ok_and(|status| status.success())
    };
    if suites.iter().any(|suite| suite.when == When::InRotation) && !succeeds("type micromamba") {
        eprintln!(
            "micromamba is missing, so the Helm chart and the heavy server will be skipped: bash \
             <(curl -L micro.mamba.pm/install.sh)"
        );
    }
    let missing = missing(suites, succeeds);
    if missing.is_empty() {
        Ok(())
    } else {
        Err(format!("tools are missing\n  {}", missing.join("\n  ")))
    }
}

fn missing(suites: &[&Suite], succeeds: impl Fn(&str) -> bool) -> Vec<String> {
    TOOLS
        .iter()
        .filter(|tool| suites.iter().any(|suite| suite.name == tool.suite) && !succeeds(tool.probe))
        .filter_map(|tool| match tool.source {
            Source::Command(command) => Some(format!("{}: {command}", tool.name)),
            Source::Package(_) if succeeds(CAN_INSTALL_PACKAGES) => None,
            Source::Package(package) => {
                Some(format!("{}: sudo apt-get install {package}", tool.name))
            }
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::super::suites::with_prerequisites;
    use super::*;

    fn reported(name: &str, absent: &[&str]) -> Vec<String> {
        missing(&with_prerequisites(|suite| suite.name == name), |probe| {
            !absent.iter().any(|word| probe.contains(word))
        })
    }

    #[test]
    fn only_the_tools_of_selected_suites_are_reported() {
        assert_eq!(
            reported("lint", &["clippy", "GOVERSION"]),
            ["clippy: rustup component add clippy"]
        );
        assert_eq!(
            reported("kills", &["clippy", "GOVERSION"]),
            ["Go 1.26: sudo snap install --classic go"]
        );
    }

    #[test]
    fn a_package_is_reported_unless_the_suites_can_install_it() {
        assert_eq!(reported("kills", &["kcat", "EUID"]), ["kcat: sudo apt-get install kcat"]);
        assert!(reported("kills", &["kcat"]).is_empty());
    }
}
