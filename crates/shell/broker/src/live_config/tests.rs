//! Dynamic settings take effect for groups as soon as the metadata is applied.

use headwater_base::NodeId;
use headwater_base::config::node::{NodeConfig, start_properties};
use headwater_metadata::{Changes, Image, ResourceType};
use headwater_protocol::metadata::config_record::ConfigRecord;

use super::LiveConfig;

#[test]
fn group_settings_follow_dynamic_changes_and_deletions() {
    let (file, _) = NodeConfig::parse(&start_properties("127.0.0.1:9092", "/data"))
        .expect("what `start` makes");
    let config = LiveConfig::new(file);
    let interval = || config.groups().machine.consumer.assignment_interval_ms.default;
    let before = interval();
    let mut image = Image::default();
    let mut set = |value: Option<&str>| {
        let record = ConfigRecord {
            resource_type: ResourceType::BROKER.0,
            resource_name: String::new(),
            name: "group.consumer.assignment.interval.ms".to_owned(),
            value: value.map(str::to_owned),
        };
        let mut changes = Changes::default();
        image.replay(&record.into(), &mut changes).expect("a known record");
        config.follow(NodeId(1), &image, &changes)
    };
    assert!(set(Some("2345")));
    assert_eq!(interval(), 2345);
    assert!(set(None));
    assert_eq!(interval(), before);
}
