//! Chooses the default `log.dirs` in a container. Compose files written for Confluent's image mount
//! its data volume without setting `log.dirs`, so that volume must be detected.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use super::Texts;

const VOLUME: &str = "var/lib/kafka/data";
/// The data directory of Bitnami's image. That image also accepts variables without `CFG_`, so its
/// Compose files may be recognizable only by this volume.
const BITNAMI_DATA: &str = "bitnami/kafka/data";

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
    let directory = match texts.get("log.dir") {
        _ if has_data(&temporary) => temporary.clone(),
        Some(named) => named.into(),
        None if has_data(&volume) => volume,
        None if is_bitnami_mounted || has_data(&bitnami) => bitnami,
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

    texts.insert("log.dirs".to_owned(), directory.display().to_string());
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
