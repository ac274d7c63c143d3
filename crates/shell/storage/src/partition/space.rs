//! A partition's use of its log directory's free space.
//!
//! Records may not use the disk reserve, except those of `__remote_log_metadata`. A full disk can
//! be emptied only by copying segments to remote storage, and each copy must be committed to that
//! topic. So its replicas also stay in the ISR until the reserve itself is used up.

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::planted;

use super::Partition;

impl Partition {
    fn may_use_reserve(&self) -> bool {
        self.name.topic == METADATA_TOPIC
    }

    /// Claims disk space for `bytes` of records, and returns whether they may be appended.
    pub(super) fn take_room(&self, bytes: u64) -> bool {
        let directory = self.directory.load();
        let may_use_reserve = self.may_use_reserve();
        if !may_use_reserve {
            directory.appended_bytes.add_shared(bytes);
        }
        directory.take_room(bytes) || may_use_reserve
    }

    /// Records that the file system had no space for an append of `bytes`.
    pub(super) fn note_no_space(&self, bytes: u64) {
        let directory = self.directory.load();
        if self.may_use_reserve() {
            directory.room.used_up();
        }
        directory.out_of_space(bytes);
    }

    /// Whether the replica has to stay out of the ISR for lack of disk space.
    pub(super) fn is_out_of_space(&self) -> bool {
        planted!(self.settings.load().planted, FullDiskStaysInIsr, return false);
        let directory = self.directory.load();
        if self.may_use_reserve() { directory.is_used_up() } else { directory.is_full() }
    }
}
