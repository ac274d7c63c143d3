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
/// The directories in which no data volume is looked for.
const SYSTEM_DIRECTORIES: [&str; 10] =
    ["bin", "boot", "dev", "etc", "home", "lib", "proc", "run", "sys", "usr"];
/// How many levels below the root a data volume is looked for.
const MAX_VOLUME_DEPTH: usize = 4;

/// Sets `log.dirs` if the user has not. `root` is the root of the file system.
pub(super) fn choose(texts: &mut Texts, has_roles: bool, root: &Path) {
    if texts.contains_key("log.dirs") || (has_roles && texts.contains_key("log.dir")) {
        return;
    }
    // The default log directory of the `apache/kafka` image and of Headwater 0.1.
    let temporary = root.join(if has_roles { "tmp/kafka-logs" } else { "tmp/kraft-combined-logs" });
    let volume = root.join(VOLUME);
    let bitnami = root.join(BITNAMI_DATA);
    let is_bitnami_mounted =
        bitnami.ancestors().take_while(|path| *path != root).any(is_mount_point);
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
        None if is_bitnami_mounted || has_data(&bitnami) => bitnami,
        None if has_data(&debezium) || can_use_debezium() => debezium.clone(),
        None if volume.is_dir() && !is_mount_point(&temporary) => volume,
        None => temporary.clone(),
    };
    if directory == temporary && !is_mount_point(&temporary) {
        tracing::warn!(
            "The data is in {}, and is lost with the container. Set KAFKA_LOG_DIRS to a volume.",
            directory.display()
        );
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
    // Without the image's volume this is no container, and the other mounts are the machine's.
    let unused = root.join(VOLUME).is_dir().then(|| unused_volumes(root, &directory));
    for unused in unused.into_iter().flatten() {
        tracing::warn!(
            "The volume at {} is not used, and the data is in {}. If the volume is meant for the \
             data, set KAFKA_LOG_DIRS to a directory in it that this user may write.",
            unused.display(),
            directory.display()
        );
    }

    texts.insert("log.dirs".to_owned(), directory.display().to_string());
}

/// The mounted volumes whose paths suggest Kafka's data, apart from the image's own volume and the
/// one that has `log_directory`.
fn unused_volumes(root: &Path, log_directory: &Path) -> Vec<PathBuf> {
    let mut volumes = Vec::new();
    let mut unvisited = vec![(root.to_owned(), 0)];

    while let Some((directory, depth)) = unvisited.pop() {
        for entry in directory.read_dir().into_iter().flatten().flatten() {
            let path = entry.path();
            let name = path.strip_prefix(root).unwrap_or(&path).to_string_lossy().to_lowercase();
            if SYSTEM_DIRECTORIES.contains(&name.as_str())
                || !path.is_dir()
                || path == log_directory
            {
                continue;
            }

            if !is_mount_point(&path) {
                unvisited.extend((depth + 1 < MAX_VOLUME_DEPTH).then_some((path, depth + 1)));
            } else if suggests_data(&name) && name != VOLUME && !log_directory.starts_with(&path) {
                volumes.push(path);
            }
        }
    }

    volumes.sort();
    volumes
}

fn suggests_data(path: &str) -> bool {
    let has_any = |words: &[&str]| words.iter().any(|word| path.contains(word));
    has_any(&["kafka", "data"]) && !has_any(&["config", "secret", "cert", "plugin", "jmx"])
}

/// Whether a directory is non-empty. An unreadable directory counts as non-empty, so that startup
/// fails instead of creating an empty node elsewhere.
fn has_data(directory: &Path) -> bool {
    directory.read_dir().map_or_else(|_| directory.exists(), |mut entries| entries.next().is_some())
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

        let unused = |log_directory| unused_volumes(&root, &root.join(log_directory));
        assert_eq!(unused(VOLUME), [root.join("data"), root.join("srv/kafka-logs")]);
        assert_eq!(unused("data/1"), [root.join("srv/kafka-logs")]);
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
