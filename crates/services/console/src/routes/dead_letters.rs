//! The dead-letter page: previews and executions of `headwater-redrive`, with the caller's clients.

use std::num::NonZeroU32;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::Path;
use axum::response::Response;
use headwater_base::AclOperation;
use headwater_redrive::{Edit, Options, Report};
use tokio::runtime::Handle;
use tokio::task::spawn_blocking;

use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::records::parse_filter;
use crate::stream::{self, Sender, push_line};

const PROGRESS_INTERVAL: Duration = Duration::from_millis(200);
/// How long a preview waits for the end of a redrive of its topic.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_EDITS: usize = 100;

pub(super) async fn preview(
    call: Call,
    Path(topic): Path<String>,
    Json(request): Json<RedriveRequest>,
) -> Result<Response> {
    start(call, topic, request, false).await
}

pub(super) async fn redrive(
    call: Call,
    Path(topic): Path<String>,
    Json(request): Json<RedriveRequest>,
) -> Result<Response> {
    start(call, topic, request, true).await
}

async fn start(
    call: Call,
    topic: String,
    request: RedriveRequest,
    sends: bool,
) -> Result<Response> {
    call.kafka.require(&call.kafka.topic(&topic).await?, AclOperation::Read)?;
    let mut options = spawn_blocking(move || options(request)).await??;
    options.registry = call.registry().ok().map(|registry| registry.client.clone());
    if !sends {
        // A redrive that was stopped still commits its transaction, which the preview must count.
        let mut running = call.console.redrives.subscribe();
        let has_ended = async { running.wait_for(|topics| !topics.contains(&topic)).await.is_ok() };
        let _ = tokio::time::timeout(STOP_TIMEOUT, has_ended).await;
    }

    let permit = call.console.budget.search().await?;
    let (sender, response) = stream::response(stream::JSON_LINES);
    // Run the redrive on a blocking thread, because slow filters and edits would stall a tokio
    // worker.
    spawn_blocking(move || {
        let event = match Handle::current().block_on(run(&call, &topic, &options, sends, &sender)) {
            Ok(report) => RedriveEvent::End { report: describe(report) },
            Err(error) => RedriveEvent::Error { error },
        };
        drop(permit);
        let _ = sender.blocking_send(Ok(line(&event)));
    });
    Ok(response)
}

fn line(event: &RedriveEvent) -> Vec<u8> {
    let mut line = Vec::new();
    push_line(&mut line, event);
    line
}

async fn run(
    call: &Call,
    topic: &str,
    options: &Options,
    sends: bool,
    sender: &Sender,
) -> Result<Report> {
    let clients = call.caller.clients().config()?;
    let started = Instant::now();
    let mut next_event = Instant::now();

    let on_progress = |headwater_redrive::Progress { read_offsets, total_offsets, sent }| {
        // Drop progress events if the browser does not keep up, so that it cannot delay the
        // redrive.
        if Instant::now() >= next_event {
            next_event = Instant::now() + PROGRESS_INTERVAL;
            let _ = sender.try_send(Ok(line(&RedriveEvent::Progress {
                read_offsets,
                total_offsets,
                sent,
            })));
        }
        let is_overdue = !sends && started.elapsed() > call.console.budget.limits.time;
        match is_overdue || sender.is_closed() || call.console.context.is_stopping() {
            true => ControlFlow::Break(()),
            false => ControlFlow::Continue(()),
        }
    };

    let outcome = match sends {
        true => {
            let running = &call.console.redrives;
            running.send_modify(|topics| topics.push(topic.to_owned()));
            let outcome = headwater_redrive::execute(&clients, topic, options, on_progress).await;
            running.send_modify(|topics| drop(topics.extract_if(.., |it| it == topic).next()));
            outcome
        }
        false => headwater_redrive::preview(&clients, topic, options, on_progress).await,
    };
    outcome.map_err(|error| match error.is_fenced() {
        true => ApiError { kind: ErrorKind::Conflict, ..error.into() },
        false => error.into(),
    })
}

fn options(request: RedriveRequest) -> Result<Options> {
    let texts = request.edits.unwrap_or_default();
    if texts.len() > MAX_EDITS {
        return Err(ApiError::invalid(format!("There can be at most {MAX_EDITS} edits.")));
    }

    let replacement = request.replace.map(|(old, new)| Edit::replace(&old, &new));
    let edits = texts
        .iter()
        .map(|text| if text.contains('=') { Edit::set(text) } else { Edit::unset(text) });
    let edits: std::result::Result<_, _> = replacement.into_iter().chain(edits).collect();

    Ok(Options {
        cause: request.cause,
        source: request.source,
        since_ms: request.since,
        until_ms: request.until,
        filters: request.filter.iter().map(|text| parse_filter(text)).collect::<Result<_>>()?,
        end_offsets: request
            .end_offsets
            .map(|ends| ends.into_iter().map(|(partition, end)| (partition, end.0)).collect()),
        max_letters: None,
        ignores_source: request.to.is_some() && request.ignore_source == Some(true),
        to: request.to,
        earlier_redrives: request.max_redrives.unwrap_or(1).saturating_sub(1),
        trusts_offsets: request.trust_offsets == Some(true),
        allows_duplicates: request.allow_duplicates == Some(true),
        edits: edits.map_err(|error| ApiError::invalid(format!("Invalid edit: {error}.")))?,
        keeps_timestamps: request.keep_timestamps == Some(true),
        rate: request.rate.and_then(NonZeroU32::new),
        registry: None,
    })
}

fn describe(report: Report) -> DeadLetters {
    let cause = |headwater_redrive::Cause {
                     cause,
                     source,
                     message,
                     letters,
                     oldest_ms,
                     newest_ms,
                 }| {
        DeadLetterCause { cause, source, message, letters, oldest: oldest_ms, newest: newest_ms }
    };
    let skipped = |headwater_redrive::Skipped { reason, letters, partition, offset, message }| {
        SkippedLetters { reason, letters, partition, offset: Int64(offset), message }
    };
    let target = |headwater_redrive::Target { topic, records, is_compacted }| RedriveTarget {
        topic,
        records,
        is_compacted,
    };

    DeadLetters {
        warnings: report.warnings(),
        already_sent: report.already_sent,
        filtered_out: report.filtered_out,
        selected: report.selected,
        sent: report.sent,
        causes: report.causes.into_iter().map(cause).collect(),
        skipped: report.skipped.into_iter().map(skipped).collect(),
        targets: report.targets.into_iter().map(target).collect(),
        edit_example: report.edit_example.map(|example| (example.before, example.after)),
        is_complete: report.is_complete,
        end_offsets: report
            .end_offsets
            .into_iter()
            .map(|(partition, end)| (partition, Int64(end)))
            .collect(),
    }
}
