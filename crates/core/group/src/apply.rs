//! Applies records, which is the only way that persistent state changes.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_protocol::group::group_metadata_value::GroupMetadataValue;

use crate::classic::ClassicGroup;
use crate::record::GroupRecord;
use crate::state::{Group, Shard};

impl Shard {
    /// Applies one log record. `transaction` is the producer id if the record belongs to an open
    /// transaction, whose offset commits stay pending until it ends.
    pub(crate) fn apply_record(
        &mut self,
        offset: Offset,
        transaction: Option<i64>,
        record: &GroupRecord,
    ) {
        match record {
            GroupRecord::Share(record) => self.apply_to_share_group(record),
            GroupRecord::Group(key, Some(value)) => self.apply_group(&key.group, value),
            GroupRecord::Group(key, None) => {
                if self.classic(&key.group).is_some() {
                    self.forget(&key.group);
                }
            }
            GroupRecord::Offset(key, value) => {
                if value.is_some() && !self.groups.contains_key(key.group.as_str()) {
                    // An offset commit without membership creates a simple group, which has no
                    // protocol type.
                    let id: Arc<str> = Arc::from(key.group.as_str());
                    let group = Group::Classic(Arc::new(ClassicGroup::simple(Arc::clone(&id))));
                    self.groups.insert(id, group);
                }
                self.offsets.apply(offset, transaction, key, value.as_ref());
            }
            GroupRecord::Streams(group, record) => self.apply_to_streams_group(group, record),
            of_consumer => self.apply_to_consumer_group(of_consumer),
        }
    }

    fn apply_group(&mut self, id: &str, value: &GroupMetadataValue) {
        let id =
            self.groups.get_key_value(id).map_or_else(|| Arc::from(id), |(id, _)| Arc::clone(id));
        let group = Group::Classic(Arc::new(ClassicGroup::loaded(Arc::clone(&id), value)));
        self.groups.insert(id, group);
    }
}
