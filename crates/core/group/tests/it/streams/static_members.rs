//! Tests static membership in streams groups, and the features added in version 1 of
//! StreamsGroupHeartbeat.

use headwater_base::ErrorCode;
use headwater_group::Caller;
use headwater_group::streams::{HeartbeatResult, StreamsGroupHeartbeat};

use super::{App, Request, error, statuses};

impl App {
    fn as_instance(&mut self, member: &str, member_epoch: i32) -> HeartbeatResult {
        self.send(Request {
            instance_id: Some("instance".to_owned()),
            member_epoch,
            ..self.request(member)
        })
    }
}

#[test]
fn a_restarted_static_member_gets_its_tasks_without_a_rebalance() {
    let mut app = App::stateful(4);
    app.as_instance("a1", 0);
    app.beat("b");
    app.settle();
    let tasks = app.active("a1");
    let epoch = app.describe().group_epoch;
    assert_eq!(error(&app.as_instance("a2", 0)), ErrorCode::UnreleasedInstanceId);
    assert_eq!(app.as_instance("a1", -2).response.member_epoch, -2);
    app.world.restart();
    app.beat("b");
    assert_eq!(app.active("b").len(), 2);
    assert_eq!(app.as_instance("a2", 0).response.member_epoch, epoch);
    assert_eq!(app.active("a2"), tasks);
    let group = app.describe();
    assert_eq!((group.group_state.as_str(), group.members.len()), ("Stable", 2));
}

#[test]
fn a_static_member_that_leaves_releases_the_tasks_that_it_was_revoking() {
    let mut app = App::stateful(4);
    app.as_instance("a", 0);
    app.beat("b");
    app.beat("a");
    app.as_instance("a", -2);
    app.beat("b");
    assert_eq!(app.active("b").len(), 2);
    app.as_instance("a", 0);
    app.settle();
    assert_eq!(app.active("a").len(), 2);
}

#[test]
fn missing_client_tags_are_reported_from_version_1() {
    let mut app = App::stateful(1);
    app.world.config.streams.rack_aware_tags = vec!["zone".to_owned()];
    assert!(statuses(&app.beat("a")).is_empty());
    let result = app.run(StreamsGroupHeartbeat {
        request: app.request("a"),
        caller: Caller::default(),
        version: 1,
    });
    assert!(statuses(&result)[0].contains("[zone]"));
}
