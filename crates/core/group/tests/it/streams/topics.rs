//! Partition counts of internal topics, co-partitioning, and invalid topologies.

use headwater_base::ErrorCode;
use headwater_protocol::messages::streams_group_heartbeat_request::{
    CopartitionGroup, Subtopology,
};

use super::{App, error, internal, names, statuses, subtopology};

/// A streams application that repartitions the topic `left` and joins it with the topic `right`.
fn join(fixed_partitions: i32) -> App {
    let group = CopartitionGroup {
        source_topics: vec![0],
        repartition_source_topics: vec![0],
        ..Default::default()
    };
    App::new(vec![
        Subtopology { repartition_sink_topics: names(&["rep"]), ..subtopology("0", &["left"]) },
        Subtopology {
            repartition_source_topics: vec![internal("rep", fixed_partitions)],
            state_changelog_topics: vec![internal("log", 0)],
            copartition_groups: vec![group],
            ..subtopology("1", &["right"])
        },
    ])
}

#[test]
fn a_group_becomes_ready_as_its_topics_appear() {
    let mut app = join(0);
    assert_eq!(statuses(&app.beat("a")), ["Source topics left, right are missing."]);
    app.world.set_topic("left", 2);
    app.world.set_topic("right", 3);
    let result = app.beat("a");
    assert_eq!(statuses(&result), ["Internal topics are missing: log, rep"]);
    assert_eq!(app.describe().group_state, "NotReady");
    for topic in &result.missing_topics {
        assert_eq!((topic.num_partitions, topic.replication_factor), (3, -1), "{}", topic.name);
        app.world.set_topic(&topic.name, 3);
    }
    app.settle();
    assert_eq!(app.active("a"), [0, 1, 0, 1, 2]);
    let described = app.describe().topology.unwrap().subtopologies.unwrap();
    assert_eq!(described[1].state_changelog_topics[0].partitions, 3);

    app.world.set_topic("right", 4);
    assert_eq!(
        statuses(&app.beat("a")),
        ["Existing topic log has different number of partitions: expected 4, found 3"]
    );
    assert!(app.active("a").is_empty());
}

#[test]
fn copartitioned_topics_must_have_the_same_count() {
    let mut app = join(5);
    app.world.set_topic("left", 2);
    app.world.set_topic("right", 3);
    let expected = "Number of partitions [5] of repartition topic [rep] doesn't match number of \
                    partitions [3] of the source topic.";
    assert_eq!(statuses(&app.beat("a")), [expected]);
    app.leave("a");
    let copartition_groups =
        vec![CopartitionGroup { source_topics: vec![0, 1], ..Default::default() }];
    app.topology.subtopologies =
        vec![Subtopology { copartition_groups, ..subtopology("0", &["left", "right"]) }];
    assert_eq!(
        statuses(&app.beat("a")),
        ["Following topics do not have the same number of partitions: [{left=2, right=3}]"]
    );
}

#[test]
fn an_invalid_topology_is_refused_and_creates_no_group() {
    let reads = |topic| Subtopology {
        repartition_source_topics: vec![internal(topic, 0)],
        ..subtopology("0", &[])
    };
    let bad_index = vec![CopartitionGroup { source_topics: vec![1], ..Default::default() }];
    let cases = [
        (vec![Subtopology { repartition_sink_topics: names(&["rep"]), ..reads("rep") }], "loops"),
        (vec![reads("rep")], "never used as a sink"),
        (vec![subtopology("0", &[])], "No source topics"),
        (vec![subtopology("0", &["in"]); 2], "defined twice"),
        (
            vec![Subtopology { copartition_groups: bad_index, ..subtopology("0", &["in"]) }],
            "copartition group",
        ),
        (
            vec![Subtopology { state_changelog_topics: vec![internal("log", 1)], ..reads("rep") }],
            "undefined partition",
        ),
        ((0..2_001).map(|id| subtopology(&id.to_string(), &["in"])).collect(), "at most 2000"),
    ];

    for (subtopologies, expected) in cases {
        let mut app = App::new(subtopologies);
        app.world.set_topic("in", 1);
        let result = app.beat("a");
        assert_eq!(error(&result), ErrorCode::StreamsInvalidTopology, "{expected}");
        assert!(result.response.error_message.unwrap().contains(expected), "{expected}");
        assert!(app.world.log.is_empty());
    }
}
