//! Log directory ids, including the reserved ones (`org.apache.kafka.common.DirectoryId`, KIP-858).

use headwater_base::Uuid;

/// The reserved directory id of a replica that was created before log directories had ids.
pub const MIGRATING: Uuid = Uuid(0);
/// The replica has no log directory yet: the broker chooses one and reports it to the controller.
pub const UNASSIGNED: Uuid = Uuid(1);
/// The reserved directory id of a replica whose log directory is no longer available on its broker.
pub const LOST: Uuid = Uuid(2);

/// True for the first hundred ids, none of which names a real directory.
#[must_use]
pub const fn is_reserved(directory: Uuid) -> bool {
    directory.0 < 100
}

/// Whether a replica's log `directory` counts as online, given the sorted ids of its broker's
/// `online` directories.
#[must_use]
pub fn is_online(directory: Uuid, online: &[Uuid]) -> bool {
    match directory {
        UNASSIGNED | MIGRATING => true,
        LOST => false,
        // Treat every directory as online if the broker registered none, because such a broker
        // predates directory ids.
        _ => online.is_empty() || online.binary_search(&directory).is_ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserved_directories_have_meanings() {
        let online = [Uuid(200), Uuid(300)];
        assert!(is_online(MIGRATING, &online));
        assert!(is_online(UNASSIGNED, &online));
        assert!(!is_online(LOST, &online));
        assert!(!is_online(LOST, &[]));
        assert!(is_online(Uuid(300), &online));
        assert!(!is_online(Uuid(400), &online));
        assert!(is_online(Uuid(400), &[]));
        assert!(is_reserved(Uuid(99)) && !is_reserved(Uuid(100)));
    }
}
