//! `consume --key` in a topic with key versions: the broker's index replaces the scan.

use std::collections::VecDeque;
use std::io;

use headwater_client::config::Properties;
use headwater_client::shared::{BaseConfig, ClientThread, EventStore, KeyHistory, KeyStart};
use headwater_client::{Batch, ErrorCode, Runtime};
use headwater_key_marks::ERASED_HEADER;

use super::output::Output;
use super::{Lines, Reader};
use crate::failure::Failure;

impl Reader<'_> {
    /// Prints the selected key's committed records. Returns false, and prints nothing, if the topic
    /// or the arguments need a scan.
    pub(super) async fn read_by_key(
        &mut self,
        runtime: &Runtime,
        given: &Properties,
    ) -> Result<bool, Failure> {
        let arguments = self.arguments;
        let (topics, selected) = (arguments.topics(), &arguments.selection);
        let keys = self.selection.keys.clone();
        let ([_, ..], [topic]) = (&keys[..], &topics[..]) else {
            return Ok(false);
        };
        if arguments.follow || selected.offset.is_some() || !selected.partitions.is_empty() {
            return Ok(false);
        }

        let base = BaseConfig::from_properties(given)?.thread(&ClientThread::on(runtime));
        let store = base.event_store().build()?;
        let start = match selected.tail {
            Some(1) if !self.selection.has_further_conditions() => KeyStart::Last,
            _ => KeyStart::Version(self.selection.from_version),
        };
        let mut pages = Vec::new();
        for key in &keys {
            match store.read_batch(topic, key, start).await {
                // The topic has no key versions, or has keys in other partitions than their own.
                Err(error) if error.is(ErrorCode::InvalidRequest) => return Ok(false),
                Err(error) if error.is(ErrorCode::PolicyViolation) => return Ok(false),
                page => pages.push(page?),
            }
        }

        for (key, page) in keys.iter().zip(pages) {
            self.print_history(&store, (topic, key), page).await?;
        }
        self.warn_of_omissions();
        Ok(true)
    }

    /// Prints the records of one key, from its first page on.
    async fn print_history(
        &mut self,
        store: &EventStore,
        (topic, key): (&str, &[u8]),
        mut page: KeyHistory<Batch>,
    ) -> Result<(), Failure> {
        let arguments = self.arguments;
        let selected = &arguments.selection;
        let mut output = Output::new(io::stdout(), false);
        // With `--tail`, the last pages and their selected offsets wait for the end.
        let mut pending = VecDeque::new();
        loop {
            let mut offsets = VecDeque::new();
            for record in page.records.records() {
                // An import would store the erased key that this tombstone has.
                let is_erasure = record.value().is_none()
                    && record.headers().any(|(name, _)| name == ERASED_HEADER.as_bytes());
                if !(arguments.export && is_erasure) && self.selection.contains(&record).await? {
                    offsets.push_back(record.offset());
                }
            }
            pending.push_back((page.records, offsets));
            if let Some(count) = selected.tail {
                keep_last(&mut pending, count as usize);
            }

            if selected.tail.is_none() || page.next.is_none() {
                for (batch, offsets) in pending.drain(..) {
                    let mut lines = Lines::default();
                    let records = batch.records();
                    let records = records.filter(|it| offsets.binary_search(&it.offset()).is_ok());
                    for record in records.take(usize::try_from(self.left).unwrap_or(usize::MAX)) {
                        self.add_line(&record, &mut lines).await?;
                    }
                    self.deliver(&lines, &mut output).await?;
                }
            }

            match page.next.filter(|_| self.left > 0) {
                Some(next) => page = store.read_batch(topic, key, next).await?,
                None => return Ok(()),
            }
        }
    }
}

/// Keeps the last `count` offsets, and the pages that have any.
fn keep_last<T>(pages: &mut VecDeque<(T, VecDeque<i64>)>, count: usize) {
    let mut left = count;
    for (_, offsets) in pages.iter_mut().rev() {
        offsets.drain(..offsets.len().saturating_sub(left));
        left -= offsets.len();
    }
    pages.retain(|(_, offsets)| !offsets.is_empty());
}
