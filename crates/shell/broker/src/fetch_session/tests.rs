use super::*;

fn key(partition: i32) -> PartitionKey {
    PartitionKey { topic_id: Uuid(7), topic: "".into(), partition }
}

fn want(partition: i32, fetch_offset: i64) -> PartitionRequest {
    PartitionRequest {
        key: key(partition),
        fetch_offset,
        max_bytes: 1,
        current_leader_epoch: -1,
        last_fetched_epoch: -1,
        log_start_offset: -1,
    }
}

fn request(session_id: i32, epoch: i32, partitions: Vec<PartitionRequest>) -> Request {
    Request {
        session_id,
        epoch,
        uses_topic_ids: true,
        partitions,
        forgotten: Vec::new(),
        reader: None,
    }
}

fn answer(records_bytes: usize, high_watermark: i64) -> ResponseSummary {
    ResponseSummary {
        error_code: 0,
        records_bytes,
        high_watermark,
        log_start_offset: 0,
        redirects: false,
        may_be_idle: false,
    }
}

fn included(
    sessions: &mut FetchSessions,
    context: Context,
    answers: &[(PartitionKey, ResponseSummary)],
) -> Vec<bool> {
    let outcomes = sessions.finish(context, answers.iter().map(|(key, answer)| (key, *answer)));
    outcomes.iter().map(|outcome| outcome.is_included).collect()
}

/// A cache with session 5, whose partitions 0 and 1 are idle, and which expects epoch 2.
fn with_idle_partitions() -> FetchSessions {
    let mut sessions = FetchSessions::new(10);
    sessions.begin(0, 5, request(0, 0, vec![want(0, 0), want(1, 0)])).expect("opens");
    let (context, _) = sessions.begin(0, 0, request(5, 1, vec![])).expect("epoch 1");

    let nothing = ResponseSummary { may_be_idle: true, ..answer(0, 0) };
    included(&mut sessions, context, &[(key(0), nothing), (key(1), nothing)]);
    sessions
}

#[test]
fn a_fetch_reads_an_idle_partition_only_if_the_request_lists_it() {
    let mut sessions = with_idle_partitions();
    let (context, wanted) = sessions.begin(0, 0, request(5, 2, vec![want(1, 7)])).expect("epoch 2");

    assert_eq!(wanted, [want(1, 7)]);
    assert_eq!(sessions.idle_partitions(context).len(), 1);
    assert_eq!(sessions.refresh(context, 1, None), Refreshed::Unchanged);
}

#[test]
fn another_reader_reads_all_partitions() {
    let mut sessions = with_idle_partitions();
    let bound = FetchBound::LastStable;
    let reader = Some(Reader { version: 17, bound, replica: None, nearby: None, rights: None });
    let (_, wanted) =
        sessions.begin(0, 0, Request { reader, ..request(5, 2, vec![]) }).expect("epoch 2");

    assert_eq!(wanted, [want(0, 0), want(1, 0)]);
}

#[test]
fn an_overtaken_fetch_takes_no_changes_and_makes_no_partition_idle() {
    let mut sessions = with_idle_partitions();
    let (earlier, _) = sessions.begin(0, 0, request(5, 2, vec![want(0, 0)])).expect("epoch 2");
    let (later, _) = sessions.begin(0, 0, request(5, 3, vec![want(0, 3)])).expect("epoch 3");
    assert_eq!(sessions.refresh(earlier, 1, None), Refreshed::Superseded);

    let nothing = ResponseSummary { may_be_idle: true, ..answer(0, 0) };
    included(&mut sessions, earlier, &[(key(0), nothing)]);
    assert_eq!(sessions.refresh(later, 0, None), Refreshed::Active(vec![want(0, 3)]));
}

#[test]
fn a_session_returns_only_changes_and_rotates_partitions() {
    let mut sessions = FetchSessions::new(10);
    let (context, wanted) =
        sessions.begin(0, 5, request(0, 0, vec![want(0, 0), want(1, 0)])).expect("opens");
    assert_eq!((context, wanted.len()), (Context::Full(5), 2));
    let carried =
        included(&mut sessions, context, &[(key(0), answer(0, 0)), (key(1), answer(0, 0))]);
    assert_eq!(carried, [true, true]);

    let (context, _) = sessions.begin(1, 0, request(5, 1, vec![])).expect("epoch 1");
    assert_eq!(context, Context::Incremental { id: 5, next_epoch: 2 });
    let carried =
        included(&mut sessions, context, &[(key(0), answer(10, 3)), (key(1), answer(0, 0))]);
    assert_eq!(carried, [true, false]);

    let (_, wanted) = sessions.begin(2, 0, request(5, 2, vec![want(0, 3)])).expect("epoch 2");
    let order: Vec<_> = wanted.iter().map(|w| (w.key.partition, w.fetch_offset)).collect();
    assert_eq!(order, [(1, 0), (0, 3)]);
}

#[test]
fn a_partition_is_included_once_its_error_clears() {
    let mut sessions = FetchSessions::new(10);
    let (context, _) = sessions.begin(0, 5, request(0, 0, vec![want(0, 0)])).expect("opens");
    let failed = ResponseSummary { error_code: 3, ..answer(0, 9) };
    included(&mut sessions, context, &[(key(0), failed)]);
    let (context, _) = sessions.begin(0, 0, request(5, 1, vec![])).expect("epoch 1");
    assert_eq!(included(&mut sessions, context, &[(key(0), answer(0, 9))]), [true]);
    let (context, _) = sessions.begin(0, 0, request(5, 2, vec![])).expect("epoch 2");
    assert_eq!(included(&mut sessions, context, &[(key(0), answer(0, 9))]), [false]);
}

#[test]
fn p13_forged_sessions_are_refused() {
    let mut sessions = FetchSessions::new(10);
    sessions.begin(0, 5, request(0, 0, vec![want(0, 0)])).expect("opens");
    let refusal = |sessions: &mut FetchSessions, r| sessions.begin(0, 0, r).expect_err("refused");
    assert_eq!(refusal(&mut sessions, request(6, 1, vec![])), ErrorCode::FetchSessionIdNotFound);
    assert_eq!(refusal(&mut sessions, request(5, 2, vec![])), ErrorCode::InvalidFetchSessionEpoch);
    let by_name = Request { uses_topic_ids: false, ..request(5, 1, vec![]) };
    assert_eq!(refusal(&mut sessions, by_name), ErrorCode::FetchSessionTopicIdError);
}

#[test]
fn p13_a_million_sessions_fit_their_slots() {
    let mut sessions = FetchSessions::new(100);
    for i in 0..1_000_000u64 {
        let (context, _) =
            sessions.begin(i / 100, i, request(0, 0, vec![want(0, 0)])).expect("never an error");
        assert_eq!(context == Context::Sessionless, i >= 100, "{i}");
    }
    assert_eq!(sessions.len(), 100);
    // Once the eviction time has passed, a new fetch session replaces the oldest one in the
    // full cache.
    let (context, _) =
        sessions.begin(EVICTION_MS + 20_000, 1, request(0, 0, vec![want(0, 0)])).expect("opens");
    assert!(matches!(context, Context::Full(_)));
    assert_eq!(sessions.len(), 100);
}

#[test]
fn a_session_ends_with_its_last_partition() {
    let mut sessions = FetchSessions::new(10);
    sessions.begin(0, 5, request(0, 0, vec![want(0, 0)])).expect("opens");
    let forget = Request { forgotten: vec![key(0)], ..request(5, 1, vec![]) };
    assert_eq!(sessions.begin(0, 0, forget).expect("closes").0, Context::Sessionless);
    assert!(sessions.is_empty());
}

#[test]
fn epochs_wrap_to_one() {
    let mut sessions = FetchSessions::new(10);
    sessions.begin(0, 5, request(0, 0, vec![want(0, 0)])).expect("opens");
    sessions.sessions.get_mut(&5).expect("there").epoch = i32::MAX;
    sessions.begin(0, 0, request(5, i32::MAX, vec![])).expect("last epoch");
    assert_eq!(sessions.sessions[&5].epoch, 1);
}
