//! Chooses the default `log.dirs` in a container. Compose files written for Confluent's image mount
//! its data volume without setting `log.dirs`, so that volume must be detected.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use super::Texts;

const VOLUME: &str = "var/lib/kafka/data";
/// The data directory of Bitnami's image. That image also accepts variables without `CFG_`, so its
/// Compose files may be recognizable only by this volume.
const BITNAMI_DATA: &str = "bitnami/kafka/data";
/// The volume of Debezium's image, which has a directory for each node id.
const DEBEZIUM_VOLUME: &str = "kafka/data";
/// The default log directories of the `apache/kafka` image and of Headwater 0.1, with and without
/// `process.roles`.
const TEMPORARY_DIRECTORIES: [&str; 2] = ["tmp/kafka-logs", "tmp/kraft-combined-logs"];
/// The directories in which no data volume is looked for.
const SYSTEM_DIRECTORIES: [&str; 10] =
    ["bin", "boot", "dev", "etc", "home", "lib", "proc", "run", "sys", "usr"];
/// How many levels below the root a data volume is looked for.
const MAX_VOLUME_DEPTH: usize = 4;

/// Sets `log.dirs` if the user has not, and warns if the data may not be where the user keeps it.
/// `root` is the root of the file system.
pub(super) fn choose(texts: &mut Texts, has_roles: bool, root: &Path) {
    let is_set = texts.contains_key("log.dirs") || (has_roles && texts.contains_key("log.dir"));
    if !is_set {
        let directory = default_directory(texts, has_roles, root);
        texts.insert("log.dirs".to_owned(), directory.display().to_string());
    }

    for warning in volume_warnings(texts, root) {
        tracing::warn!("{warning}");
    }
}

fn default_directory(texts: &Texts, has_roles: bool, root: &Path) -> PathBuf {
    let [with_roles, without_roles] = TEMPORARY_DIRECTORIES.map(|it| root.join(it));
    let (temporary, other_temporary) =
        if has_roles { (with_roles, without_roles) } else { (without_roles, with_roles) };
    let volume = root.join(VOLUME);
    let bitnami = root.join(BITNAMI_DATA);
    let debezium =
        root.join(DEBEZIUM_VOLUME).join(texts.get("node.id").map_or("1", String::as_str));
    // A volume that this user may not write is only named, so that the node still starts.
    let can_use_debezium = || {
        is_mount_point(&root.join(DEBEZIUM_VOLUME)) && std::fs::create_dir_all(&debezium).is_ok()
    };

    let directory = match texts.get("log.dir") {
        _ if has_data(&temporary) => temporary.clone(),
        Some(named) => named.into(),
        None if has_data(&volume) => volume,
        None if has_data(&bitnami) => bitnami,
        None if has_data(&debezium) => debezium.clone(),
        // The node has run in this container before `process.roles` was added or removed.
        None if volume.is_dir() && other_temporary.join("meta.properties").exists() => {
            other_temporary
        }
        None if is_on_volume(root, &bitnami, is_mount_point) => bitnami,
        None if can_use_debezium() => debezium.clone(),
        None if volume.is_dir() && !is_mount_point(&temporary) => volume,
        None => temporary.clone(),
    };

    // In the image, `volume_warnings` says this of any directory.
    if directory == temporary && !root.join(VOLUME).is_dir() && !is_mount_point(&temporary) {
        tracing::warn!("{}", not_on_volume(&directory));
    }
    // A mount at `/tmp` may be meant for the data, or be scratch space beside a read-only root.
    if directory == root.join(VOLUME) && !has_data(&directory) && is_mount_point(&root.join("tmp"))
    {
        tracing::warn!(
            "The data goes to {}. If the volume at /tmp is meant for it, set KAFKA_LOG_DIRS={}.",
            directory.display(),
            temporary.display()
        );
    }
    directory
}

/// Names the log directories that are lost with the container, and the volumes that stay unused.
fn volume_warnings(texts: &Texts, root: &Path) -> Vec<String> {
    let volume = root.join(VOLUME);
    // Without the image's volume this is no container, and the other mounts are the machine's.
    let Some(listed) = texts.get("log.dirs").or(texts.get("log.dir")).filter(|_| volume.is_dir())
    else {
        return Vec::new();
    };

    let paths = |list: &str| Vec::from_iter(list.split(',').map(|it| root.join(it.trim())));
    let directories = paths(listed);

    // Two volumes can be on one device, so only the mount table tells them apart.
    let table = std::fs::read_to_string(root.join("proc/self/mountinfo")).unwrap_or_default();
    let mounts = Vec::from_iter(table.lines().filter_map(|it| it.split(' ').nth(4)).map(Path::new));
    let is_mounted = |path: &Path| mounts.contains(&path) || is_mount_point(path);

    let lost = directories.iter().filter(|it| !is_on_volume(root, it, is_mounted));
    let mut warnings = Vec::from_iter(lost.map(|it| not_on_volume(it)));

    let is_in_volume = directories.iter().any(|it| it.starts_with(&volume));
    if let Some(hidden) = hidden_volume(root, is_mounted).filter(|_| is_in_volume) {
        warnings.push(format!(
            "The data is in a volume of its own at {}, and not in the volume at {}. If that one \
             is meant for the data, mount it at the first path.",
            volume.display(),
            hidden.display()
        ));
    }

    // Other settings use volumes too, such as `metadata.log.dir` and those of tiered storage.
    let used = Vec::from_iter(
        texts.values().filter(|it| it.starts_with('/')).flat_map(|it| paths(it)).chain(directories),
    );
    warnings.extend(unused_volumes(root, &used).into_iter().map(|unused| {
        format!(
            "The volume at {} is not used, and the data is in {listed}. If the volume is meant for \
             the data, set KAFKA_LOG_DIRS to a directory in it that this user may write.",
            unused.display()
        )
    }));
    warnings
}

/// A volume above the image's own. The container runtime mounts an anonymous volume at the image's
/// path nevertheless, which hides that directory of the user's volume.
fn hidden_volume(root: &Path, is_mounted: impl Fn(&Path) -> bool) -> Option<PathBuf> {
    let volume = root.join(VOLUME);
    let mut above = volume.ancestors().skip(1).take_while(|path| *path != root);
    above.find(|path| is_mounted(&volume) && is_mounted(path)).map(Path::to_owned)
}

fn not_on_volume(directory: &Path) -> String {
    format!(
        "The data is in {}, and is lost with the container. Set KAFKA_LOG_DIRS to a volume.",
        directory.display()
    )
}

/// The mounted volumes whose paths suggest Kafka's data, apart from the image's own volume and those
/// that have one of the `used` paths.
fn unused_volumes(root: &Path, used: &[PathBuf]) -> Vec<PathBuf> {
    let mut volumes = Vec::new();
    let mut unvisited = vec![(root.to_owned(), 0)];

    while let Some((directory, depth)) = unvisited.pop() {
        for entry in directory.read_dir().into_iter().flatten().flatten() {
            let path = entry.path();
            let name = path.strip_prefix(root).unwrap_or(&path).to_string_lossy().to_lowercase();
            if SYSTEM_DIRECTORIES.contains(&name.as_str()) || !path.is_dir() || used.contains(&path)
            {
                continue;
            }

            let is_used = name == VOLUME || used.iter().any(|it| it.starts_with(&path));
            if !is_mount_point(&path) {
                unvisited.extend((depth + 1 < MAX_VOLUME_DEPTH).then_some((path, depth + 1)));
            } else if suggests_data(&name) && !is_used {
                volumes.push(path);
            }
        }
    }

    volumes.sort();
    volumes
}

fn suggests_data(path: &str) -> bool {
    let has_any = |words: &[&str]| words.iter().any(|word| path.contains(word));
    has_any(&["kafka", "kraft", "data"]) && !has_any(&["config", "secret", "cert", "plugin", "jmx"])
}

/// Whether a directory is non-empty. An unreadable directory counts as non-empty, so that startup
/// fails instead of creating an empty node elsewhere.
fn has_data(directory: &Path) -> bool {
    directory.read_dir().map_or_else(|_| directory.exists(), |mut entries| entries.next().is_some())
}

fn is_on_volume(root: &Path, directory: &Path, is_mounted: impl Fn(&Path) -> bool) -> bool {
    directory.ancestors().take_while(|path| *path != root).any(is_mounted)
}

fn is_mount_point(directory: &Path) -> bool {
    let device = |path: &Path| path.metadata().map(|metadata| metadata.dev()).ok();
    device(directory) != device(&directory.join(".."))
}

#[cfg(test)]
mod tests {
    use headwater_testkit::TempDir;

    use super::*;

    #[test]
    fn data_goes_to_the_volume_unless_the_earlier_default_has_some() {
        for (has_roles, earlier) in [(true, "tmp/kafka-logs"), (false, "tmp/kraft-combined-logs")] {
            let root = TempDir::new("log-directory");
            let chosen = |given: &[(&str, &str)]| {
                let mut texts = headwater_client::config::properties(given.iter().copied());
                choose(&mut texts, has_roles, &root);
                root.join(texts.get("log.dirs").or(texts.get("log.dir")).expect("a directory"))
            };
            assert_eq!(chosen(&[]), root.join(earlier), "outside the image there is no volume");
            for directory in [VOLUME, earlier] {
                std::fs::create_dir_all(root.join(directory)).expect("created");
            }
            assert_eq!(chosen(&[]), root.join(VOLUME));
            assert_eq!(chosen(&[("log.dir", "/own")]), Path::new("/own"));
            std::fs::write(root.join(earlier).join("meta.properties"), "").expect("written");
            assert_eq!(chosen(&[]), root.join(earlier));
            assert_eq!(chosen(&[("log.dirs", "/own")]), Path::new("/own"));
        }
    }

    #[test]
    fn a_data_volume_that_stays_unused_is_named() {
        let root = TempDir::new("unused-volumes");
        // As below, a symlink to `/dev` stands for a mounted volume.
        for path in ["srv/kafka-logs", "data", "opt/kafka/config", "mnt/tools", VOLUME] {
            std::fs::create_dir_all(root.join(path).parent().expect("a parent")).expect("created");
            std::os::unix::fs::symlink("/dev", root.join(path)).expect("linked");
        }

        let unused = |log_directory| unused_volumes(&root, &[root.join(log_directory)]);
        assert_eq!(unused(VOLUME), [root.join("data"), root.join("srv/kafka-logs")]);
        assert_eq!(unused("data/1"), [root.join("srv/kafka-logs")]);
    }

    #[test]
    fn existing_data_is_kept_when_the_roles_are_added_or_removed() {
        for (earlier, has_roles) in TEMPORARY_DIRECTORIES.into_iter().zip([false, true]) {
            let root = TempDir::new("changed-roles");
            for directory in [VOLUME, earlier] {
                std::fs::create_dir_all(root.join(directory)).expect("created");
            }
            std::fs::write(root.join(earlier).join("meta.properties"), "").expect("written");

            assert_eq!(default_directory(&Texts::new(), has_roles, &root), root.join(earlier));
        }
    }

    #[test]
    fn a_configured_directory_is_compared_with_the_volumes() {
        let root = TempDir::new("configured-directory");
        for path in [VOLUME, "tmp/kraft-combined-logs"] {
            std::fs::create_dir_all(root.join(path).parent().expect("a parent")).expect("created");
            std::os::unix::fs::symlink("/dev", root.join(path)).expect("linked");
        }

        let warnings = |directories: &[&str]| {
            let paths = directories.iter().map(|it| root.join(it).display().to_string());
            let texts = Texts::from([("log.dirs".to_owned(), Vec::from_iter(paths).join(","))]);
            volume_warnings(&texts, &root).join("\n")
        };

        assert_eq!(warnings(&[VOLUME, "tmp/kraft-combined-logs/1"]), "");
        assert!(warnings(&[VOLUME]).contains("kraft-combined-logs is not used"));
        assert!(warnings(&["tmp/logs"]).contains("tmp/logs, and is lost with the container"));
    }

    #[test]
    fn a_volume_above_the_images_own_is_hidden() {
        let hidden = |mounts: &[&str]| {
            hidden_volume(Path::new("/"), |path| mounts.iter().any(|it| path == Path::new(it)))
        };

        assert_eq!(
            hidden(&["/var/lib/kafka", "/var/lib/kafka/data"]),
            Some("/var/lib/kafka".into())
        );
        assert_eq!(hidden(&["/var/lib/kafka"]), None);
        assert_eq!(hidden(&["/", "/var/lib/kafka/data"]), None);
    }

    #[test]
    fn debeziums_directory_is_used_unless_the_images_own_volume_has_data() {
        let root = TempDir::new("debezium-directory");
        for (directory, expected) in [("kafka/data/1", "kafka/data/1"), (VOLUME, VOLUME)] {
            std::fs::create_dir_all(root.join(directory)).expect("created");
            std::fs::write(root.join(directory).join("meta.properties"), "").expect("written");

            let mut texts = Texts::new();
            choose(&mut texts, false, &root);
            assert_eq!(root.join(&texts["log.dirs"]), root.join(expected));
        }
    }

    #[test]
    fn data_goes_to_bitnamis_volume_if_it_is_mounted_or_has_data() {
        let root = TempDir::new("bitnami-directory");
        let chosen = || {
            let mut texts = Texts::new();
            choose(&mut texts, true, &root);
            root.join(&texts["log.dirs"])
        };
        std::fs::create_dir_all(root.join(VOLUME)).expect("created");
        // Simulate a mounted volume with a symlink to `/dev`, which is a mount point. The test
        // writes nothing there.
        std::os::unix::fs::symlink("/dev", root.join("bitnami")).expect("linked");
        assert_eq!(chosen(), root.join(BITNAMI_DATA));
        std::fs::remove_file(root.join("bitnami")).expect("removed");
        std::fs::create_dir_all(root.join(BITNAMI_DATA)).expect("created");
        assert_eq!(chosen(), root.join(VOLUME), "the image has the empty directory");
        for directory in [BITNAMI_DATA, VOLUME] {
            std::fs::write(root.join(directory).join("meta.properties"), "").expect("written");
            assert_eq!(chosen(), root.join(directory));
        }
    }
}
