use headwater_connector_api::gaps::{
    Gap, GapState, GapSubject, MAX_GAPS, Repair, RepairOutcome, StoredGap,
};
use headwater_connector_api::{Context, FileAccess};

fn new_context() -> Context {
    Context::new("shop", 0, FileAccess::Unrestricted)
}

fn truncation(table: &str, position: u32) -> Gap {
    Gap::new(GapSubject::Table(table.into()), "truncated", format!("{table} was truncated."))
        .at(position)
        .repaired_by(Repair::Task)
}

/// Does what the worker does before it stores offsets, and returns the stored gaps.
fn store(context: &Context) -> Vec<StoredGap> {
    context.gap_ledger().mark_stored(&context.gap_ledger().unstored());
    context.gaps()
}

#[test]
fn an_id_depends_only_on_the_subject_and_the_kind() {
    assert_eq!(truncation("orders", 1).id(), "7ab994552831");
    assert_eq!(truncation("orders", 2).id(), "7ab994552831");
}

#[test]
fn equal_reports_merge_and_only_a_new_occurrence_reopens_an_acknowledged_gap() {
    let context = new_context();
    [1, 1, 2].into_iter().for_each(|it| context.report_gap(truncation("orders", it)));
    let [gap] = &store(&context)[..] else { panic!("one gap") };
    assert_eq!((gap.occurrences, &*gap.first_position, &*gap.gap.position), (2, "1", "2"));

    context.gap_ledger().acknowledge(&gap.id);
    let restarted = new_context();
    restarted.gap_ledger().load(context.gaps());
    restarted.report_gap(truncation("orders", 2));
    assert_eq!(restarted.gaps()[0].state, GapState::Acknowledged);
    assert!(restarted.gap_ledger().unstored().is_empty() && restarted.report().warnings.is_empty());

    restarted.report_gap(truncation("orders", 3));
    let [reopened] = &restarted.gap_ledger().unstored()[..] else { panic!("one gap") };
    assert_eq!((reopened.state, reopened.occurrences), (GapState::Open, 1));
    assert!(reopened.revision > gap.revision);
}

#[test]
fn a_repair_does_not_end_an_occurrence_that_came_after_its_start() {
    let context = new_context();
    context.report_gap(truncation("orders", 1));
    context.gap_ledger().request_repair(&context.gaps()[0].id);
    let request = context.take_repair_requests().remove(0);
    assert!(context.take_repair_requests().is_empty());

    context.report_gap(truncation("orders", 2));
    context.finish_repair(&request.id, request.revision, RepairOutcome::Repaired);
    assert_eq!(context.gaps()[0].state, GapState::Open);
}

#[test]
fn a_repair_whose_outcome_was_not_stored_is_requested_again_after_a_restart() {
    let context = new_context();
    let ledger = context.gap_ledger();
    context.report_gap(truncation("orders", 1));
    ledger.request_repair(&context.gaps()[0].id);
    let stored = store(&context);

    let request = context.take_repair_requests().remove(0);
    context.finish_repair(&request.id, request.revision, RepairOutcome::Repaired);
    assert_eq!((ledger.take_finished().len(), ledger.take_finished().len()), (1, 0));
    ledger.load(stored.clone());
    assert!(context.open_gaps().is_empty() && context.take_repair_requests().is_empty());

    ledger.restart();
    ledger.load(stored);
    assert_eq!(context.take_repair_requests(), [request]);
}

#[test]
fn an_occurrence_during_a_write_stays_unstored() {
    let context = new_context();
    let ledger = context.gap_ledger();
    context.report_gap(truncation("orders", 1));
    let written = ledger.unstored();
    context.report_gap(truncation("orders", 2));

    ledger.mark_stored(&written);
    ledger.load(written);
    assert_eq!(ledger.unstored()[0].gap.position, "2");
}

#[test]
fn gaps_beyond_the_limit_are_occurrences_of_one() {
    let context = new_context();
    (0..MAX_GAPS + 3).for_each(|table| context.report_gap(truncation(&table.to_string(), 1)));
    let gaps = context.open_gaps();
    assert_eq!(gaps.len(), MAX_GAPS + 1);
    assert_eq!((&*gaps[MAX_GAPS].gap.kind, gaps[MAX_GAPS].occurrences), ("too-many-gaps", 3));
}

#[test]
fn a_warning_of_a_gap_reopens_it_after_an_acknowledgement() {
    let context = new_context();
    (0..2).for_each(|_| context.warn_of_gap("Rows are missing."));
    let [gap] = &context.open_gaps()[..] else { panic!("one gap") };
    assert_eq!(gap.occurrences, 1);

    context.gap_ledger().acknowledge(&gap.id);
    context.warn_of_gap("Rows are missing.");
    assert_eq!(context.report().warnings, ["Rows are missing."]);
}
