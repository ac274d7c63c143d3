//! Groups of the consumer protocol (KIP-848): the checks of classic groups that hold for them too,
//! and their own.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_client::admin::GroupDescription;
use headwater_client::{Consumer, ErrorKind};

use crate::groups::{self, Log, at, create, fill, make, poll_until, shared};
use crate::{Check, Outcome, World, checks, equal, modern, text};

pub const CHECKS: &[Check] = checks![
    modern::modern_one_member_reads_all,
    modern::modern_members_share_with_every_assignor,
    modern::modern_member_goes_and_another_goes_on,
    modern::modern_listeners_and_commits,
    modern::modern_static_members,
    modern::modern_matching_topics,
    modern::modern_topics_by_pattern,
    modern::modern_another_subscription,
    modern::modern_too_slow,
    modern::modern_long_polls_stay,
    modern::modern_patterns_of_the_coordinator,
    modern::modern_bad_patterns,
    modern::modern_unknown_assignor,
    modern::modern_commits_with_epochs,
    modern::modern_put_out,
    modern::modern_topics_are_made,
];

const CONSUMER: &[(&str, &str)] = &[("group.protocol", "consumer")];

fn with_protocol(world: World) -> World {
    World { member: CONSUMER, ..world }
}

async fn modern_one_member_reads_all(world: World) -> Outcome {
    groups::one_member_reads_all(with_protocol(world)).await
}

async fn modern_member_goes_and_another_goes_on(world: World) -> Outcome {
    groups::a_member_goes_and_another_goes_on(with_protocol(world)).await
}

async fn modern_listeners_and_commits(world: World) -> Outcome {
    groups::listeners_and_commits_at_revocation(with_protocol(world)).await
}

async fn modern_matching_topics(world: World) -> Outcome {
    groups::matching_topics(with_protocol(world)).await
}

async fn modern_topics_by_pattern(world: World) -> Outcome {
    groups::topics_by_pattern(with_protocol(world)).await
}

async fn modern_another_subscription(world: World) -> Outcome {
    groups::another_subscription(with_protocol(world)).await
}

async fn modern_too_slow(world: World) -> Outcome {
    let world = with_protocol(world);
    let topic = world.topic("slow", 2).await?;
    let group = world.fresh("group");
    fill(&world, &topic, 2, 5).await?;
    let consumer =
        make(&world, &group, &[("max.poll.interval.ms", "1500"), ("max.poll.records", "1")])?;
    let log = Log::default();
    consumer.set_listener(log.clone());
    consumer.subscribe(&[&topic]).map_err(text)?;
    let mut seen = BTreeMap::new();
    poll_until(&[&consumer], &mut seen, |seen| seen.len() == 1).await?;
    world.runtime.sleep(Duration::from_millis(2_500)).await;
    equal("out", consumer.membership(), None)?;
    poll_until(&[&consumer], &mut seen, |seen| seen.len() == 10).await?;
    equal(
        "calls",
        log.0.borrow().clone(),
        vec!["assigned 2".into(), "lost 2".into(), "assigned 2".into()],
    )
}

async fn modern_long_polls_stay(world: World) -> Outcome {
    let world = with_protocol(world);
    let topic = world.topic("long", 1).await?;
    let group = world.fresh("group");
    let make = || make(&world, &group, &[("max.poll.interval.ms", "1500")]);
    let (first, second) = (make()?, make()?);
    first.subscribe(&[&topic]).map_err(text)?;
    second.subscribe(&[&topic]).map_err(text)?;
    poll_until(&[&first, &second], &mut BTreeMap::new(), |_| {
        first.assignment().len() + second.assignment().len() == 1 && second.membership().is_some()
    })
    .await?;
    // The member without a partition spends a long time in an empty poll.
    let idle = if first.assignment().is_empty() { &first } else { &second };
    let before = idle.membership();
    idle.poll(Duration::from_millis(4_000)).await.map_err(text)?;
    equal("still a member", idle.membership().map(|it| it.1), before.map(|it| it.1))
}

async fn modern_members_share_with_every_assignor(world: World) -> Outcome {
    let world = with_protocol(world);
    for assignor in ["uniform", "range"] {
        let topic = world.topic("share", 6).await?;
        let group = world.fresh("group");
        fill(&world, &topic, 6, 20).await?;
        let pairs = [("group.remote.assignor", assignor)];
        let first = make(&world, &group, &pairs)?;
        first.subscribe(&[&topic]).map_err(text)?;
        let mut seen = BTreeMap::new();
        poll_until(&[&first], &mut seen, |seen| seen.len() == 120).await?;
        let second = make(&world, &group, &pairs)?;
        second.subscribe(&[&topic]).map_err(text)?;
        poll_until(&[&first, &second], &mut seen, |_| shared(&[&first, &second], 6)).await?;
        equal(assignor, (first.assignment().len(), second.assignment().len()), (3, 3))?;
        fill(&world, &topic, 6, 20).await?;
        poll_until(&[&first, &second], &mut seen, |seen| seen.len() == 240).await?;
        equal("once", seen.values().all(|count| *count == 1), true)?;
        let described =
            world.admin().describe_consumer_groups(std::slice::from_ref(&group)).await.remove(0).1;
        let GroupDescription::Consumer(described) = described.map_err(text)? else {
            return Err("not a group of this protocol".to_owned());
        };
        equal("assignor", described.assignor_name, assignor.to_owned())?;
    }
    Ok(())
}

async fn modern_static_members(world: World) -> Outcome {
    let world = with_protocol(world);
    let topic = world.topic("static", 4).await?;
    let group = world.fresh("group");
    let make = |id: &'static str| make(&world, &group, &[("group.instance.id", id)]);
    let (first, second) = (make("one")?, make("two")?);
    first.subscribe(&[&topic]).map_err(text)?;
    second.subscribe(&[&topic]).map_err(text)?;
    let mut seen = BTreeMap::new();
    poll_until(&[&first, &second], &mut seen, |_| shared(&[&first, &second], 4)).await?;
    let before = first.assignment();
    first.close().await.map_err(text)?;
    // The static member's partitions are not reassigned.
    for _ in 0..20 {
        second.poll(Duration::from_millis(50)).await.map_err(text)?;
    }
    equal("not shared out", second.assignment().len(), 2)?;
    let again = make("one")?;
    again.subscribe(&[&topic]).map_err(text)?;
    poll_until(&[&again, &second], &mut seen, |_| shared(&[&again, &second], 4)).await?;
    equal("the same place", again.assignment(), before)?;
    // A second consumer uses the instance id of a live member.
    let twin = make("one")?;
    twin.subscribe(&[&topic]).map_err(text)?;
    let told = first_error(&twin).await?;
    equal("refused", told.code(), Some(ErrorCode::UnreleasedInstanceId))?;
    equal("not a member", twin.membership(), None)
}

async fn first_error(consumer: &Consumer) -> Result<headwater_client::Error, String> {
    for _ in 0..200 {
        if let Err(error) = consumer.poll(Duration::from_millis(50)).await {
            return Ok(error);
        }
    }
    Err("no error came".to_owned())
}

async fn modern_patterns_of_the_coordinator(world: World) -> Outcome {
    let world = with_protocol(world);
    let (prefix, group) = (world.fresh("re"), world.fresh("group"));
    create(&world, format!("{prefix}-a"), 2).await?;
    create(&world, format!("{prefix}-c"), 1).await?;
    let consumer = make(&world, &group, &[])?;
    consumer.subscribe_re2(&format!("{prefix}-[ab]")).map_err(text)?;
    let mut seen = BTreeMap::new();
    poll_until(&[&consumer], &mut seen, |_| consumer.assignment().len() == 2).await?;
    create(&world, format!("{prefix}-b"), 3).await?;
    poll_until(&[&consumer], &mut seen, |_| consumer.assignment().len() == 5).await?;
    // Switch the subscription from a pattern to topic names and back.
    consumer.subscribe(&[format!("{prefix}-c")]).map_err(text)?;
    poll_until(&[&consumer], &mut seen, |_| {
        consumer.assignment() == [at(&format!("{prefix}-c"), 0)]
    })
    .await?;
    consumer.subscribe_re2(&format!("{prefix}-b")).map_err(text)?;
    poll_until(&[&consumer], &mut seen, |_| consumer.assignment().len() == 3).await?;
    let classic = groups::make(&World { member: groups::CLASSIC, ..world.clone() }, &group, &[])?;
    let refused = classic.subscribe_re2("x").err().map(|error| error.kind());
    equal("classic", refused, Some(ErrorKind::UnsupportedVersion))
}

async fn modern_bad_patterns(world: World) -> Outcome {
    let world = with_protocol(world);
    let topic = world.topic("bad", 1).await?;
    let group = world.fresh("group");
    let consumer = make(&world, &group, &[])?;
    consumer.subscribe_re2("[").map_err(text)?;
    let told = first_error(&consumer).await?;
    equal("code", told.code(), Some(ErrorCode::InvalidRegularExpression))?;
    equal("out", consumer.membership(), None)?;
    consumer.subscribe(&[&topic]).map_err(text)?;
    poll_until(&[&consumer], &mut BTreeMap::new(), |_| consumer.assignment().len() == 1).await
}

async fn modern_unknown_assignor(world: World) -> Outcome {
    let world = with_protocol(world);
    let topic = world.topic("assignor", 1).await?;
    let group = world.fresh("group");
    let consumer = make(&world, &group, &[("group.remote.assignor", "nobody")])?;
    consumer.subscribe(&[&topic]).map_err(text)?;
    equal("code", first_error(&consumer).await?.code(), Some(ErrorCode::UnsupportedAssignor))
}

async fn modern_commits_with_epochs(world: World) -> Outcome {
    let world = with_protocol(world);
    let topic = world.topic("epoch", 4).await?;
    let group = world.fresh("group");
    fill(&world, &topic, 4, 30).await?;

    let pairs = [("enable.auto.commit", "false"), ("max.poll.records", "5")];
    let mut members = Vec::new();
    let mut seen: BTreeMap<(i32, i64), u32> = BTreeMap::new();
    let mut waited = Vec::new();

    // Each joining member changes the epochs, while all members commit continuously.
    for round in 0.. {
        // On a busy machine the last member is slow to get its assignment.
        if round >= 60 && (seen.len() == 120 || round == 600) {
            break;
        }
        if round % 15 == 0 && members.len() < 4 {
            let member = make(&world, &group, &pairs)?;
            member.subscribe(&[&topic]).map_err(text)?;
            members.push(member);
        }

        for member in &members {
            for record in member.poll(Duration::from_millis(40)).await.map_err(text)?.records() {
                *seen.entry((record.partition, record.offset())).or_default() += 1;
            }
            let begun = world.runtime.now();
            member.commit().await.map_err(text)?;
            waited.push(world.runtime.now().since(begun));
        }
    }

    equal("all", seen.len(), 120)?;
    // Most commits would take half a second if they were queued after long-polling fetches.
    waited.sort_unstable();
    equal("quick", waited[waited.len() / 2] < Duration::from_millis(300), true)?;
    equal("once", seen.values().all(|count| *count == 1), true)?;

    // A non-member's commit is rejected while the group has members.
    let stranger = make(&world, &group, &pairs)?;
    let refused = stranger.commit_offsets(BTreeMap::from([(at(&topic, 0), 1.into())])).await.err();
    equal("stranger", refused.and_then(|error| error.code()), Some(ErrorCode::UnknownMemberId))
}

async fn modern_put_out(world: World) -> Outcome {
    let world = with_protocol(world);
    let topic = world.topic("out", 2).await?;
    let group = world.fresh("group");
    fill(&world, &topic, 2, 5).await?;
    let consumer = make(&world, &group, &[("enable.auto.commit", "false")])?;
    let log = Log::default();
    consumer.set_listener(log.clone());
    consumer.subscribe(&[&topic]).map_err(text)?;
    let mut seen = BTreeMap::new();
    poll_until(&[&consumer], &mut seen, |seen| seen.len() == 10).await?;
    // Remove the member by sending a leave heartbeat with its id.
    let (_, member_id) = consumer.membership().ok_or("no member")?;
    let request =
        headwater_protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest {
            group_id: group.clone(),
            member_id,
            member_epoch: -1,
            ..Default::default()
        };
    let target = headwater_client::Target::Group(group.clone());
    equal("left", world.admin().call(&target, &request).await.map_err(text)?.error_code, 0)?;
    // The member rejoins without partitions if the new assignment is not computed yet.
    let calls =
        || log.0.borrow().iter().filter(|call| *call != "assigned 0").cloned().collect::<Vec<_>>();
    poll_until(&[&consumer], &mut seen, |_| calls().len() == 3).await?;
    equal("calls", calls(), vec!["assigned 2".into(), "lost 2".into(), "assigned 2".into()])
}

async fn modern_topics_are_made(world: World) -> Outcome {
    let world = with_protocol(world);
    let (topic, group) = (world.fresh("made"), world.fresh("group"));
    let consumer = make(&world, &group, &[])?;
    consumer.subscribe(&[&topic]).map_err(text)?;
    poll_until(&[&consumer], &mut BTreeMap::new(), |_| !consumer.assignment().is_empty()).await?;
    let wrong = make(&world, &group, &[])?;
    wrong.subscribe(&["not a name"]).map_err(text)?;
    equal("code", first_error(&wrong).await?.code(), Some(ErrorCode::InvalidTopicException))
}
