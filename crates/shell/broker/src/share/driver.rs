//! The background task of one share partition: loads its state, performs its share state writes,
//! produces its dead letters, and runs its timers.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{ErrorCode, Offset, planted};
use headwater_runtime::sync::{Either, Either3, select2, select3};
use headwater_runtime::{LineLimit, LocalBoxFuture, Tick};
use headwater_share::state::{ReadStateSummary, WriteState};
use headwater_share::{DeadLetter, StateWrite, client_error};

use super::dead_letters::DeadLetterError;
use super::load::{Stored, load};
use super::settings::{DeadLetterTopic, ShareSettings};
use super::{LeaderSharePartition, dead_letters};

/// How long a share partition delays deliveries while it asks the share coordinator whether the
/// group's offsets were reset.
const RESET_CHECK_TIMEOUT: Duration = Duration::from_secs(1);
/// How long redelivery back-offs are kept for a group without consumers. Without a limit, those of
/// a deleted group would never be freed.
const BACKOFF_RETENTION: Duration = Duration::from_hours(7 * 24);

struct Driver<'a> {
    partition: &'a LeaderSharePartition,
    stored: &'a Cell<Stored>,
    write: Option<LocalBoxFuture<'a, Result<(), ErrorCode>>>,
    dead_letters: Option<LocalBoxFuture<'a, Result<(), DeadLetterError>>>,
    /// The letters whose content is kept already, while the group's own topic refuses them.
    kept_letters: Rc<RefCell<Vec<DeadLetter>>>,
    lines: LineLimit,
    was_full: bool,
}

/// Serves a share partition until it is unused, fenced or no longer led. Returns the error for its
/// remaining requests.
pub(super) async fn run(partition: &LeaderSharePartition) -> ErrorCode {
    let serve = async {
        let stored = Cell::new(load(partition).await?);
        let driver = Driver {
            partition,
            stored: &stored,
            write: None,
            dead_letters: None,
            kept_letters: Rc::default(),
            lines: LineLimit::new(),
            was_full: false,
        };
        let (Either::First(ended) | Either::Second(ended)) =
            select2(driver.serve(), detect_reset(partition, &stored)).await;
        ended
    };
    match select2(serve, follow_metadata(partition)).await {
        Either::First(Err(error)) | Either::Second(Err(error)) => error,
        Either::First(Ok(())) | Either::Second(Ok(())) => ErrorCode::NotLeaderOrFollower,
    }
}

/// After a share partition is closed, keeps its records' redelivery back-offs in memory in case it
/// is loaded again. Completes when a new load has taken them over, the leader epoch ends, or
/// `BACKOFF_RETENTION` has passed.
pub(super) async fn keep_backoffs(partition: &LeaderSharePartition) {
    let server = &partition.context.server;
    let mut images = server.quorum.images();
    let deadline = server.runtime.now() + BACKOFF_RETENTION;
    while partition.has_kept_backoffs() && partition.offsets().is_ok() {
        let woken = server
            .runtime
            .timeout_at(deadline, select2(partition.work.notified(), images.changed()));
        if matches!(woken.await, Err(_) | Ok(Either::Second(Err(_)))) {
            return;
        }
    }
}

/// Applies changed group settings to the share partition, until its leader epoch ends.
async fn follow_metadata(partition: &LeaderSharePartition) -> Result<(), ErrorCode> {
    let mut images = partition.context.server.quorum.images();
    // Apply each metadata change until the node stops, which closes the channel.
    while images.changed().await.is_ok() {
        partition.offsets()?;
        let settings = partition.settings();
        partition.step(|active, _| {
            let changed = active.settings != settings;
            if changed {
                active.machine.configure(settings.partition);
                active.settings = settings;
            }
            ((), changed)
        })?;
    }
    Ok(())
}

/// Watches for a reset or deletion of the share group's offsets, and then returns an error, so that
/// the next fetch loads the new state.
///
/// Fails if the group's offsets were reset while this share partition was loaded. A reset needs a
/// group without members, but the share session of an evicted member keeps the partition loaded.
async fn detect_reset(
    partition: &LeaderSharePartition,
    stored: &Cell<Stored>,
) -> Result<(), ErrorCode> {
    let server = &partition.context.server;
    loop {
        partition.check_due.notified().await;
        let known = stored.get();
        let read = partition.context.persist(ReadStateSummary { key: partition.key.clone() });
        match server.runtime.timeout(RESET_CHECK_TIMEOUT, read).await {
            _ if !server.config.groups().share.stores_state => {}
            Ok(Ok(found))
                if found.state_epoch != known.state_epoch
                    || found.start_offset < known.start_offset =>
            {
                return Err(ErrorCode::NotLeaderOrFollower);
            }
            // Ignore share coordinator errors that do not indicate an offset reset. The next write
            // of the share state fails with them too.
            Ok(_) => {}
            Err(_) => partition.check_due.notify_one(),
        }
        partition.step(|active, _| ((), std::mem::take(&mut active.awaits_reset_check)))?;
    }
}

impl<'a> Driver<'a> {
    async fn serve(mut self) -> Result<(), ErrorCode> {
        let partition = self.partition;
        let runtime = &partition.context.server.runtime;
        loop {
            let timer_ms = self.start_work()?;
            if self.write.is_none() && self.dead_letters.is_none() && partition.close_if_unused() {
                return Ok(());
            }
            let due = timer_ms.map_or(Tick::NEVER, |ms| {
                Tick(ms.max(0).cast_unsigned().saturating_mul(1_000_000))
            });
            let woken = runtime.timeout_at(due, partition.work.notified());
            match select3(completion(&mut self.write), completion(&mut self.dead_letters), woken)
                .await
            {
                Either3::First(outcome) => self.write_completed(outcome)?,
                Either3::Second(outcome) => self.dead_letters_completed(&outcome)?,
                Either3::Third(_) => {}
            }
        }
    }

    /// Handles expired timers and starts pending state writes and dead letters. Returns the share
    /// partition's next deadline.
    fn start_work(&mut self) -> Result<Option<i64>, ErrorCode> {
        let work = self.partition.step(|active, now| {
            let is_due = active
                .machine
                .next_deadline_ms(now)
                .is_some_and(|due_ms| due_ms <= now.monotonic_ms);
            if is_due {
                active.machine.expire(now);
            }
            active.drain(now);

            // Keep a running timer even if nothing is due at its deadline any more. New acquisition
            // locks then need not wake this task to set a timer.
            let kept = active.timer_ms.filter(|timer_ms| *timer_ms > now.monotonic_ms);
            active.timer_ms = active.machine.next_deadline_ms(now).into_iter().chain(kept).min();

            let letters = active.dead_letters.take().map(|letters| {
                let ShareSettings { dead_letters, content_letters, .. } = &active.settings;
                (dead_letters.clone(), content_letters.clone(), letters)
            });
            let is_full = active.machine.records_can_wait() && active.machine.stats().window_full;
            ((active.write.take(), letters, active.timer_ms, is_full), is_due)
        })?;

        let (write, letters, timer_ms, is_full) = work.expect("the partition is loaded");
        if let Some(write) = write {
            self.write = Some(self.write_state(write));
        }
        if let Some((topic, content_topic, letters)) = letters {
            self.dead_letters = Some(self.write_dead_letters(topic, content_topic, letters));
        }

        if !std::mem::replace(&mut self.was_full, is_full) && is_full {
            self.warn(
                "share partition is at its limit of unfinished records; later records wait",
                "",
            );
        }
        Ok(timer_ms)
    }

    fn write_state(&self, write: StateWrite) -> LocalBoxFuture<'a, Result<(), ErrorCode>> {
        let LeaderSharePartition { key, leader_epoch, context, .. } = self.partition;
        planted!(
            context.server.runtime.planted(),
            ShareStateNotWritten,
            return Box::pin(async { Ok(()) })
        );
        let stored = self.stored;
        let written = Stored { start_offset: write.start_offset, ..stored.get() };
        let write = WriteState {
            key: key.clone(),
            state_epoch: written.state_epoch,
            leader_epoch: *leader_epoch,
            write,
        };
        Box::pin(async move { context.persist(write).await.map(|()| stored.set(written)) })
    }

    /// Handles the result of a state write. Any error except COORDINATOR_NOT_AVAILABLE closes the
    /// share partition, because the stored state no longer matches the loaded one.
    fn write_completed(&mut self, outcome: Result<(), ErrorCode>) -> Result<(), ErrorCode> {
        self.partition.step(|active, now| {
            (active.machine.write_completed(now, outcome.map_err(client_error)), true)
        })?;
        let Err(error) = outcome else { return Ok(()) };
        self.partition.context.metrics.state_write_failures.add_shared(1);
        self.warn("cannot write share state", error.name());
        if error == ErrorCode::CoordinatorNotAvailable {
            Ok(())
        } else {
            Err(ErrorCode::NotLeaderOrFollower)
        }
    }

    /// Writes a share group's pending dead letters to `topic`. Writes nothing if `topic` is `None`,
    /// which means that the group has disabled dead letters in the meantime.
    fn write_dead_letters(
        &self,
        topic: Option<DeadLetterTopic>,
        content_topic: Option<DeadLetterTopic>,
        letters: Vec<DeadLetter>,
    ) -> LocalBoxFuture<'a, Result<(), DeadLetterError>> {
        let (partition, kept) = (self.partition, Rc::clone(&self.kept_letters));
        Box::pin(async move {
            let Some(topic) = topic else { return Ok(()) };
            if let Some(topic) = content_topic {
                let new = unkept(&letters, &kept.borrow());
                if !new.is_empty() {
                    let written = dead_letters::write(partition, &topic, &new).await;
                    written.map_err(|cause| DeadLetterError { topic: topic.name, cause })?;
                }
                kept.replace(letters.clone());
            }

            let written = dead_letters::write(partition, &topic, &letters).await;
            planted!(
                partition.context.server.runtime.planted(),
                ShareArchivesWithoutLetter,
                return Ok(())
            );
            written.map_err(|cause| DeadLetterError { topic: topic.name, cause })
        })
    }

    fn dead_letters_completed(
        &mut self,
        outcome: &Result<(), DeadLetterError>,
    ) -> Result<(), ErrorCode> {
        match outcome {
            Ok(()) => self.kept_letters.borrow_mut().clear(),
            Err(why) => {
                self.partition.context.metrics.dead_letter_failures.add_shared(1);
                self.warn("cannot write dead letters; their records wait", &why.to_string());
            }
        }
        self.partition.step(|active, now| {
            (active.machine.dead_letters_completed(now, outcome.is_ok()), true)
        })?;
        Ok(())
    }

    fn warn(&self, message: &str, why: &str) {
        let LeaderSharePartition { key, log, context, .. } = self.partition;
        if let Some(unlogged) = self.lines.admit(context.server.runtime.now()) {
            let why = Some(why).filter(|why| !why.is_empty());
            tracing::warn!(group = &*key.group, partition = %log.name, why, unlogged, "{message}");
        }
    }
}

/// The parts of `letters` that are not among the `kept` ones. Both are ordered by offset, and a
/// later attempt can have longer ranges than an earlier one.
fn unkept(letters: &[DeadLetter], kept: &[DeadLetter]) -> Vec<DeadLetter> {
    let mut parts = Vec::new();
    for mut rest in letters.iter().copied() {
        let first = kept.partition_point(|it| it.last_offset < rest.first_offset);
        let last_offset = rest.last_offset;
        for done in kept[first..].iter().take_while(|it| it.first_offset <= last_offset) {
            if rest.first_offset < done.first_offset {
                parts.push(DeadLetter { last_offset: Offset(done.first_offset.0 - 1), ..rest });
            }
            rest.first_offset = Offset(done.last_offset.0 + 1);
        }
        parts.extend((rest.first_offset <= last_offset).then_some(rest));
    }
    parts
}

/// Awaits the future in `slot`, then clears the slot. Never completes if the slot is empty.
async fn completion<T>(slot: &mut Option<LocalBoxFuture<'_, T>>) -> T {
    let Some(future) = slot else { return std::future::pending().await };
    let output = future.await;
    *slot = None;
    output
}

#[cfg(test)]
mod tests {
    use headwater_share::DeadLetterCause;

    use super::*;

    #[test]
    fn only_the_offsets_without_a_kept_letter_remain() {
        let letter = |(first, last)| DeadLetter {
            first_offset: Offset(first),
            last_offset: Offset(last),
            delivery_count: 1,
            cause: DeadLetterCause::Rejected,
        };
        let kept = [(2, 3), (5, 5), (9, 12)].map(letter);
        let remaining = unkept(&[(0, 7), (9, 10), (12, 13)].map(letter), &kept);
        assert_eq!(remaining, [(0, 1), (4, 4), (6, 7), (13, 13)].map(letter));
    }
}
