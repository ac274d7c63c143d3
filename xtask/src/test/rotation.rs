//! The costly suites that take turns in continuous integration, which has an hour on two cores.
//!
//! A run has the group that is nearest to the files changed since the last passing run. A group
//! that has failed is repeated until it passes.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};

use super::Directories;
use super::changed::{files_since, output};

/// The environment variable that selects a group by its name.
const GROUP_VARIABLE: &str = "HEADWATER_TEST_GROUP";

/// The base of the comparison for a clone without local changes or an earlier run.
const RECENT_HISTORY: &str = "HEAD~20";

/// Suites that run together. All groups cost about the same.
#[derive(Debug, PartialEq, Eq)]
pub struct Group {
    pub suites: &'static [&'static str],
    /// Parts of the paths of the files that these suites test most directly.
    paths: &'static [&'static str],
}

/// The first group also runs if no change is near any group.
pub const GROUPS: &[Group] = &[
    Group {
        suites: &["reference"],
        paths: &["crates/types/", "core/log/", "broker/src/api/", "/differential/"],
    },
    Group {
        suites: &["packages", "s3-server", "iceberg"],
        paths: &[
            "packaging/",
            "scenarios/packages/",
            "connector-s3/",
            "connectors/aws/",
            "iceberg",
        ],
    },
    Group {
        suites: &["groups", "mysql-server", "kerberos"],
        paths: &[
            "core/group/",
            "src/coordinator/",
            "scenarios/groups/",
            "mysql",
            "kerberos",
            "gssapi",
        ],
    },
    Group {
        suites: &["command-line", "mongodb-server", "topology"],
        paths: &["apps/tools/", "oracles/command-line/", "mongodb", "core/topology/"],
    },
    Group {
        suites: &["opensearch-server", "streams-groups", "streams-takeover"],
        paths: &["connector-search/", "/streams/", "streams-formats/", "streams-bench/"],
    },
    Group {
        suites: &["command-line-files", "container", "first-hour"],
        paths: &["commands/start/", "test-broker/", "/container/", "scenarios/testing/"],
    },
    Group {
        suites: &["connect", "planted-bugs", "quorum", "tiered-handover"],
        paths: &[
            "core/raft/",
            "core/controller/",
            "core/replica/",
            "core/tier/",
            "core/transaction/",
            "shell/remote/",
            "shell/storage/",
            "testing/sim/",
            "/quorum/",
            "scenarios/connect/",
            "scenarios/tiered/",
        ],
    },
];

impl Group {
    /// Chooses the group of a run.
    pub fn choose(places: &Directories) -> Result<&'static Self, String> {
        match std::env::var(GROUP_VARIABLE) {
            Ok(name) => Self::named(&name).ok_or(format!("{GROUP_VARIABLE}: no group has {name}")),
            Err(_) => Ok(Self::due(places)),
        }
    }

    /// Whether a run with this group has the suite.
    pub fn admits(&self, suite: &str) -> bool {
        Self::named(suite).is_none_or(|group| group == self)
    }

    /// Stores the result of a run with this group, for the choice of the next run.
    pub fn record(&self, places: &Directories, failed_suites: &[&str]) -> std::io::Result<()> {
        let state = state_directory(places);
        std::fs::create_dir_all(&state)?;

        let has_failed = self.suites.iter().any(|suite| failed_suites.contains(suite));
        if has_failed {
            return std::fs::write(self.failure_marker(&state), "");
        }
        if !failed_suites.is_empty() {
            return Ok(());
        }

        if self.failure_marker(&state).exists() {
            std::fs::remove_file(self.failure_marker(&state))?;
        }
        let commit = output(&places.root, "git", &["rev-parse", "HEAD"]).unwrap_or_default();
        std::fs::write(state.join("passed"), commit)
    }

    /// The group that has this suite.
    fn named(suite: &str) -> Option<&'static Self> {
        GROUPS.iter().find(|group| group.suites.contains(&suite))
    }

    fn due(places: &Directories) -> &'static Self {
        let state = state_directory(places);
        if let Some(failed) = GROUPS.iter().find(|group| group.failure_marker(&state).exists()) {
            return failed;
        }

        let passed = std::fs::read_to_string(state.join("passed")).unwrap_or_default();
        let changes = [passed.trim(), "@{upstream}", RECENT_HISTORY]
            .into_iter()
            .filter_map(|base| files_since(&places.root, base).ok())
            .find(|files| !files.is_empty());

        Self::nearest(&changes.unwrap_or_default())
    }

    fn nearest(files: &[String]) -> &'static Self {
        let count = |group: &Self| {
            let code = files.iter().filter(|file| !file.ends_with(".md"));
            code.filter(|file| group.paths.iter().any(|path| file.contains(path))).count()
        };

        GROUPS.iter().min_by_key(|group| Reverse(count(group))).expect("there are groups")
    }

    fn failure_marker(&self, state: &Path) -> PathBuf {
        state.join(format!("failed-{}", self.suites[0]))
    }
}

fn state_directory(places: &Directories) -> PathBuf {
    places.cache.join("rotation")
}

#[cfg(test)]
mod tests {
    use headwater_testkit::TempDir;

    use super::super::suites::SUITES;
    use super::*;

    #[test]
    fn the_changes_choose_the_group_until_one_fails() {
        let (root, cache) = (TempDir::new("checkout"), TempDir::new("cache"));
        let places = Directories {
            root: root.to_path_buf(),
            cache: cache.to_path_buf(),
            target: PathBuf::new(),
        };
        let git = |line: &str| {
            let line = format!("-c user.name=test -c user.email=test@example.com {line}");
            output(&root, "git", &Vec::from_iter(line.split(' '))).unwrap();
        };
        let commit = |directory: &str, files: usize| {
            std::fs::create_dir_all(root.join(directory)).unwrap();
            for number in 0..files {
                std::fs::write(root.join(format!("{directory}/{number}.rs")), "").unwrap();
            }
            git("add .");
            git("commit --no-gpg-sign -m change");
        };
        let due = || Group::due(&places);

        git("init");
        commit("xtask", 1);
        assert_eq!(due(), &GROUPS[0]);
        due().record(&places, &[]).unwrap();

        commit("crates/core/raft", 2);
        commit("crates/core/group", 1);
        git("commit --no-gpg-sign --amend -m reworded");
        assert!(due().admits("quorum") && due().admits("lint") && !due().admits("groups"));

        due().record(&places, &["quorum"]).unwrap();
        commit("crates/apps/tools", 5);
        assert!(due().admits("quorum"));

        due().record(&places, &[]).unwrap();
        commit("crates/connectors/connector-mysql", 1);
        assert!(due().admits("mysql-server"));
    }

    #[test]
    fn the_groups_name_suites_and_files_that_exist() {
        let files = output(&crate::workspace_root(), "git", &["ls-files"]).unwrap();

        for group in GROUPS {
            for name in group.suites {
                assert!(SUITES.iter().any(|suite| suite.name == *name), "{name}");
            }
            for path in group.paths {
                assert!(files.contains(path), "{path}");
            }
        }
    }

    #[test]
    fn the_manual_and_the_workflow_list_the_groups() {
        let page = include_str!("../../../docs/development/testing.md");
        let workflow = include_str!("../../../.github/workflows/ci.yml");

        for Group { suites, .. } in GROUPS {
            assert!(page.contains(&format!("- `{}`\n", suites.join("`, `"))), "{suites:?}");
        }

        let names = Vec::from_iter(GROUPS.iter().map(|group| group.suites[0]));
        assert!(workflow.contains(&format!("group: [{}]\n", names.join(", "))));
    }
}
