//! Finds markers of unfinished work, and machine-specific paths and host names.

use std::path::Path;

use super::Finding;
use super::source::{relative, walk};

/// Words that say a piece of work is not done, each in two halves so that this file does not find
/// itself.
const UNFINISHED: &[(&str, &str)] = &[
    ("TO", "DO"),
    ("FIX", "ME"),
    ("XX", "X"),
    ("for", " now"),
    ("st", "ub"),
    ("place", "holder"),
    ("not yet", " implemented"),
];

/// The top-level directories whose contents belong to a user.
const HOME_DIRECTORIES: &[&str] = &["home", "root", "Users"];

/// The other top-level directories of the Filesystem Hierarchy Standard and of macOS, whose paths
/// mean the same on every machine.
const SYSTEM_DIRECTORIES: &[&str] = &[
    "bin", "boot", "dev", "etc", "lib", "lib64", "media", "mnt", "opt", "proc", "run", "sbin",
    "srv", "sys", "tmp", "usr", "var", "Library", "System", "private",
];

/// The top-level domains of private networks (RFC 6762, appendix G).
const PRIVATE_DOMAINS: &[&str] = &["corp", "home", "internal", "intranet", "lan", "private"];

/// Pronouns that hide the subject of a sentence. The services were written without them and stay
/// so.
const VAGUE: &[&str] = &["whoever", "nobody", "somebody"];

/// The extensions of the files to check.
const TEXTS: &[&str] = &[
    "rs", "toml", "md", "txt", "py", "java", "go", "js", "mjs", "ts", "svelte", "sh", "yml",
    "yaml", "",
];

/// Directories with built files, which contain other projects' code.
const BUILT: &[&str] = &["crates/services/console/assets/", "web/build/", "web/.svelte-kit/"];

/// Checks every text file of the project.
pub fn check(root: &Path, findings: &mut Vec<Finding>) -> Result<(), String> {
    for file in walk(root)? {
        let extension =
            file.extension().map(|it| it.to_string_lossy().into_owned()).unwrap_or_default();
        let path = relative(root, &file);
        if !TEXTS.contains(&extension.as_str()) || path == "LICENSE" || path == "Cargo.lock" {
            continue;
        }
        if BUILT.iter().any(|directory| path.starts_with(directory)) {
            continue;
        }
        // Skip binary files.
        if let Ok(text) = std::fs::read_to_string(&file) {
            check_text(&path, &text, findings);
        }
    }
    Ok(())
}

fn check_text(path: &str, text: &str, findings: &mut Vec<Finding>) {
    for (index, line) in text.lines().enumerate() {
        let mut find = |rule, what| {
            findings.push(Finding { path: path.to_owned(), line: index + 1, rule, what });
        };
        for (left, right) in UNFINISHED {
            let word = format!("{left}{right}");
            // One of the words is also HTML's attribute for a field's hint.
            let is_attribute = path.ends_with(".svelte") && line.contains(&format!("{word}="));
            if has_word(line, &word) && !is_attribute {
                find("unfinished", format!("`{left}{right}`: finish it, or say what is"));
            }
        }
        if crate::layers::runs_in_services(path) {
            let line = line.to_lowercase();
            for word in VAGUE.iter().filter(|word| has_word(&line, word)) {
                find("vague", format!("`{word}`: name the subject"));
            }
        }
        for directory in local_directories(line, Path::exists) {
            find("machine", format!("`{directory}`: a path of one machine"));
        }
        for host in private_hosts(line) {
            find("machine", format!("`{host}`: a host of a private network"));
        }
    }
}

/// The first two components of each absolute path that is in a home directory, or that exists on
/// this machine outside the system's directories. Many paths of URLs look like those of files, so
/// the text alone cannot tell.
fn local_directories(line: &str, exists: impl Fn(&Path) -> bool) -> Vec<String> {
    let is_in_path = |character: char| character.is_alphanumeric() || "/._-~}".contains(character);

    let local_directory = |word: &str| {
        let path = word.strip_prefix("///").or_else(|| word.strip_prefix('/'))?;
        let mut components = path.split('/').take_while(|component| !component.is_empty());
        let (top, below) = (components.next()?, components.next()?);
        let directory = format!("/{top}/{below}");

        let is_standard = SYSTEM_DIRECTORIES.contains(&top) || top.starts_with('.');
        let is_local =
            HOME_DIRECTORIES.contains(&top) || (!is_standard && exists(Path::new(&directory)));
        is_local.then_some(directory)
    };

    line.split(|character| !is_in_path(character)).filter_map(local_directory).collect()
}

/// The hosts of the URLs that have a path on a private network, such as that of a package mirror.
fn private_hosts(line: &str) -> impl Iterator<Item = &str> {
    let authorities = line.split("://").skip(1).filter_map(|url| Some(url.split_once('/')?.0));
    let hosts = authorities.filter_map(|authority| authority.rsplit('@').next()?.split(':').next());

    hosts.filter(|host| {
        host.rsplit_once('.').is_some_and(|(_, domain)| PRIVATE_DOMAINS.contains(&domain))
    })
}

fn has_word(line: &str, word: &str) -> bool {
    let is_letter = |c: char| c.is_alphanumeric() || c == '_';
    line.match_indices(word).any(|(at, _)| {
        !line[..at].ends_with(is_letter) && !line[at + word.len()..].starts_with(is_letter)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn vague_pronouns_are_refused_in_services_only() {
        for (path, expected) in
            [("crates/services/host/src/a.rs", 2), ("crates/shell/link/src/a.rs", 0)]
        {
            let mut findings = Vec::new();
            check_text(path, "// Whoever asks, nobody responds.", &mut findings);
            assert_eq!(findings.len(), expected, "{path}");
        }
    }

    #[test]
    fn the_attribute_for_a_hint_is_allowed_in_components_only() {
        for (path, expected) in [("web/src/a.svelte", 0), ("web/src/a.ts", 1)] {
            let mut findings = Vec::new();
            check_text(path, concat!("<input place", "holder=\"Name\">"), &mut findings);
            assert_eq!(findings.len(), expected, "{path}");
        }
    }

    #[test]
    fn paths_of_one_machine_are_found() {
        let exists = |path: &Path| ["/builds/ann", "/usr/lib"].map(Path::new).contains(&path);
        let cases = [
            ("cd |builds|ann|target", 1),
            ("file:|||builds|ann", 1),
            ("PATH=|Users|ann|bin:|root|bin", 2),
            ("|usr|lib|postgresql", 0),
            ("GET |subjects|orders", 0),
            ("${work}|home|ann and a|builds|ann", 0),
        ];
        for (text, expected) in cases {
            // With slashes in the source, the rule would refuse this file.
            let line = text.replace('|', "/");
            assert_eq!(local_directories(&line, exists).len(), expected, "{line}");
        }
    }

    #[test]
    fn hosts_of_private_networks_are_found() {
        let cases = [
            ("ann:secret@packages.internal:8081/npm", Some("packages.internal")),
            ("internal.example.com/lan.corp/", None),
            ("localhost:9021/sql", None),
        ];
        for (url, expected) in cases {
            assert_eq!(private_hosts(&format!("https://{url}")).next(), expected, "{url}");
        }
    }

    #[test]
    fn planted_words_are_found() {
        let join = |(left, right): (&str, &str)| format!("// {left}{right}");
        let cases = [
            (join(("TO", "DO")), 1),
            (join(("works for", " now.")), 1),
            (join(("a st", "ub")), 1),
            (join(("st", "ubborn")), 0),
            (join(("see /", "home/ann")), 1),
            (join(("see https:", "//mirror.corp/simple")), 1),
            ("nothing of the kind".to_owned(), 0),
        ];
        for (text, expected) in cases {
            let mut findings = Vec::new();
            check_text("a.rs", &text, &mut findings);
            assert_eq!(findings.len(), expected, "{text}");
        }
    }
}
